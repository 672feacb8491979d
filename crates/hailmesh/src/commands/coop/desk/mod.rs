//! `hailmesh coop desk`: a client of the desk in the running `hailmesh coop serve`.

mod print;

use std::path::Path;
use std::time::Duration;

use hailmesh_coop::Refusal;
use hailmesh_coop::booking::{BookingQuestion, BookingState, Order, Place, TownClock};
use hailmesh_node::home::{Existing, write_private};
use hailmesh_office::{ACTOR_HEADER, ClerkAction, ClerkBooking, DESK_FOLDER, Office, Page, TimeReading};
use hailmesh_sdk::joining::cause;
use hailmesh_types::{Class, Hash, Money};
use reqwest::{Method, RequestBuilder, StatusCode};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use crate::cli::coop::{BookArgs, DeskAction, EditArgs};
use crate::cli::place::Spot;
use crate::client::{Client, CodedFailure};
use crate::commands::{locate, unusual};
use crate::exit::{Exit, Failure};
use crate::output::Output;

const BOOKINGS_PATH: &str = "/desk/bookings";
const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// How long a command waits for a cancellation or a signature to take effect.
const EFFECT_TIMEOUT: Duration = Duration::from_secs(10);
/// The desk gives up a search earlier.
const SEARCH_TIMEOUT: Duration = Duration::from_mins(10);

pub(super) async fn run(
    office: &Office,
    home: &Path,
    action: DeskAction,
    out: Output,
) -> Result<Exit, Failure> {
    let opened = Client::open(&home.join(DESK_FOLDER)).await.map_err(|failure| {
        Failure::new(failure.exit, "the desk does not answer").hint(
            "it needs `hailmesh coop serve`, with api.enabled; if that runs, `hailmesh doctor` says more",
        )
    });
    let (desk, mut exit) = (DeskClient(opened?.0), Exit::Ok);
    // The desk may run with another TZ than this command, so its offsets count.
    let own = TownClock::of(&office.time_zone()?, jiff::Timestamp::now());
    let mut summary: Value = answer(desk.request(Method::GET, "/desk/summary")).await?;
    let clock = serde_json::from_value(summary["offsets"].take()).unwrap_or(own);
    let booking = match action {
        DeskAction::List { search, list } => {
            return print::list(&desk.list(search.unwrap_or_default(), list.page).await?, &clock, out)
                .map(|()| exit);
        }
        DeskAction::Book(args) => {
            let booking = desk.book(office, *args, out).await?;
            if booking.status.state == BookingState::Failed {
                exit = Exit::NoMatch;
            }
            booking
        }
        DeskAction::Show { booking, receipt } => {
            let mut booking = desk.find(&booking).await?;
            if let Some(file) = receipt {
                // The desk stores the receipt a moment after the driver has seen the ride end.
                booking = desk
                    .wait(booking, EFFECT_TIMEOUT, |booking| {
                        booking.ride.receipt.is_some()
                            || !(BookingState::Firm..=BookingState::Completed).contains(&booking.status.state)
                    })
                    .await?;
                save_receipt(&booking, &file, out)?;
            }
            booking
        }
        DeskAction::Cancel { booking, fee } => desk.cancel(&desk.find(&booking).await?, fee).await?,
        DeskAction::Acknowledge { booking } => {
            let booking = desk.find(&booking).await?;
            let (news_count, messages) = (booking.status.news_count, booking.exchange.messages.len());
            desk.act(
                &booking,
                ClerkAction::Acknowledge { news_count, messages, alerts: Some(booking.alert_count) },
            )
            .await?
        }
        DeskAction::Edit(args) => desk.edit(*args, out).await?,
        DeskAction::Requote { booking, max_fare } => {
            let booking = desk.find(&booking).await?;
            desk.act(&booking, ClerkAction::Requote { max_fare: minor(&booking, &max_fare)? }).await?
        }
        DeskAction::Trips { file } => return desk.save_trips(&file, out).await.map(|()| exit),
        DeskAction::Erase { which } => return desk.erase(&which, out).await.map(|()| exit),
        DeskAction::Accept { booking, total } => {
            let booking = desk.find(&booking).await?;
            let signed =
                desk.act(&booking, ClerkAction::AcceptBill { total: minor(&booking, &total)? }).await?;
            desk.wait(signed, EFFECT_TIMEOUT, |booking| booking.status.state.is_over()).await?
        }
        DeskAction::Decline { booking } => {
            desk.act(&desk.find(&booking).await?, ClerkAction::DeclineBill).await?
        }
        DeskAction::Correct(args) => {
            let booking = desk.find(&args.booking).await?;
            let total = minor(&booking, &args.total)?;
            let extras = args.extra.map(|extra| minor(&booking, &extra)).transpose()?;
            let correct = async |sure| {
                let action = ClerkAction::Correct { total, extras, took_place: args.took_place, sure };
                coded_answer(desk.about(Method::POST, &booking).json(&action)).await
            };
            let proposed = unusual::send(args.sure, correct).await.map_err(|refused| refused.failure)?;
            // A correction of a waiting bill ends the ride.
            desk.wait(proposed, EFFECT_TIMEOUT, |booking| booking.status.state.is_over()).await?
        }
    };
    print::booking(&booking, &clock, out).map(|()| exit)
}

struct DeskClient(Client);

impl DeskClient {
    async fn book(&self, office: &Office, args: BookArgs, out: Output) -> Result<ClerkBooking, Failure> {
        let pickup_at = self.pickup_at(args.pickup_at).await?;
        let (mut via, mut near) = (Vec::new(), None);
        for spot in [&args.from].into_iter().chain(&args.via).chain([&args.to]) {
            let place = locate::waypoint(&self.0, spot, near, out).await?;
            near = locate::near(&place);
            via.push(Place { lat: place.lat, lon: place.lon, label: place.label });
        }
        let from = via.remove(0);
        let order = Order {
            pickup_at,
            to: via.pop_if(|_| !args.returns).unwrap_or_else(|| from.clone()),
            from,
            via,
            class: args
                .class
                .or(office.profile().fares.first().map(|it| it.class))
                .unwrap_or(Class::STANDARD),
            seats: args.seats,
            features: 0,
            max_fare: None,
            name: args.name.unwrap_or_default(),
            phone: args.phone.unwrap_or_default(),
            note: args.note.unwrap_or_default(),
            allows_next_ride: args.allow_next_ride,
            allows_taximeter: args.consent.allow_taximeter,
        };
        let mut secret = [0; 32];
        getrandom::fill(&mut secret).map_err(Failure::failed)?;
        let question = BookingQuestion::new(Hash::from_bytes(secret), order);
        let booking: ClerkBooking = answer(self.request(Method::POST, BOOKINGS_PATH).json(&question)).await?;
        if question.order.phone.is_empty() {
            out.remark("without --phone nobody can tell this caller if the car does not come");
        }
        if args.no_wait || pickup_at.is_some() {
            return Ok(booking);
        }
        booking.remarks.iter().for_each(|remark| out.remark(format!("check: {remark}")));
        out.remark(format!(
            "looking for a car for booking {}; the desk goes on if you leave",
            print::id(&booking)
        ));
        self.wait(booking, SEARCH_TIMEOUT, |booking| booking.status.state != BookingState::Searching).await
    }

    /// Has the desk read a typed time.
    async fn pickup_at(&self, text: Option<String>) -> Result<Option<u64>, Failure> {
        let Some(text) = text else { return Ok(None) };
        let reading =
            answer::<TimeReading>(self.request(Method::POST, "/desk/time").json(&json!({ "text": text })));
        let at = reading.await.and_then(|reading| reading.instant().map_err(Failure::usage));
        let at = at
            .map_err(|failure| Failure { message: format!("--pickup-at: {}", failure.message), ..failure })?;
        Ok(Some(at.as_millisecond().try_into().unwrap_or(0)))
    }

    async fn edit(&self, args: EditArgs, out: Output) -> Result<ClerkBooking, Failure> {
        let booking = self.find(&args.booking).await?;
        let old = booking.order.clone();
        let place = async |spot: Option<Spot>, old: Place| {
            let Some(spot) = spot else { return Ok::<_, Failure>(old) };
            let found = locate::waypoint(&self.0, &spot, None, out).await?;
            Ok(Place { lat: found.lat, lon: found.lon, label: found.label })
        };
        let order = Box::new(Order {
            pickup_at: self.pickup_at(args.pickup_at).await?.or(old.pickup_at),
            from: place(args.from, old.from).await?,
            to: place(args.to, old.to).await?,
            seats: args.seats.unwrap_or(old.seats),
            name: args.name.unwrap_or(old.name),
            phone: args.phone.unwrap_or(old.phone),
            note: args.note.unwrap_or(old.note),
            ..old
        });
        if *order == booking.order {
            return Err(
                Failure::usage("nothing would change").hint("give a new value, such as --pickup-at 05:30")
            );
        }
        self.act(&booking, ClerkAction::Edit { seen: Some(Box::new(booking.order.clone())), order }).await
    }

    async fn save_trips(&self, file: &Path, out: Output) -> Result<(), Failure> {
        let lines: Vec<String> = answer(self.request(Method::GET, "/desk/trips")).await?;
        write_private(file, (lines.join("\n") + "\n").as_bytes(), Existing::Keep)
            .map_err(|error| Failure::failed(format!("{}: {error}", file.display())))?;
        out.remark(format!("trips written to {}: {}", file.display(), lines.len().saturating_sub(1)));
        out.remark("the file shows where passengers went: remove it after `hailmesh map import --trips`");
        Ok(())
    }

    async fn erase(&self, which: &str, out: Output) -> Result<(), Failure> {
        let outcome: Value = if let Ok(booking) = self.find(which).await {
            answer::<()>(self.about(Method::POST, &booking).json(&ClerkAction::Erase)).await?;
            json!({ "erased": 1 })
        } else {
            answer(self.request(Method::POST, "/desk/erase").json(&json!({ "text": which }))).await?
        };
        let similar: Vec<&str> =
            outcome["similar"].as_array().into_iter().flatten().filter_map(Value::as_str).collect();
        if !similar.is_empty() {
            crate::output::say(format!(
                "warning: these bookings have a similar number, and are not erased: {}; erase those of the same caller \
                 by their ids",
                similar.join(", ")
            ));
        }
        if outcome["erased"] == 0 {
            return Err(Failure::failed("no booking has this id or this number"));
        }
        out.remark("earlier backups and the phones of its drivers may still hold the details");
        if out.json {
            out.document(&outcome)
        } else {
            out.line(format!("bookings erased: {}", outcome["erased"]))
        }
    }

    fn request(&self, method: Method, path: &str) -> RequestBuilder {
        self.0.request(method, path).header(ACTOR_HEADER, super::staff::actor())
    }

    async fn cancel(&self, booking: &ClerkBooking, fee: Option<String>) -> Result<ClerkBooking, Failure> {
        let fee = fee.map_or(Ok(0), |fee| minor(booking, &fee))?;
        if let Some(due) =
            booking.ride.cancel_fee.filter(|due| *due > fee).map(|due| print::money(booking, due))
        {
            let hint = format!("if the caller agrees, add --fee {}", due.number());
            return Err(Failure::failed(format!("cancelling costs {due}")).hint(hint));
        }
        self.wait(self.act(booking, ClerkAction::Cancel { fee }).await?, EFFECT_TIMEOUT, |booking| {
            !booking.status.is_cancelling
        })
        .await
    }

    async fn list(&self, search: String, page: u32) -> Result<Page<ClerkBooking>, Failure> {
        answer(self.0.query_request(BOOKINGS_PATH, &[("search", search), ("page", page.to_string())])?).await
    }

    /// By the start of its id.
    async fn find(&self, id: &str) -> Result<ClerkBooking, Failure> {
        let id = id.trim().to_ascii_lowercase();
        let mut found = self.list(id.clone(), 1).await?.items;
        found.retain(|booking| id.starts_with(&print::id(booking)));
        let [booking] = &found[..] else {
            return Err(Failure::failed(format!("{id:?} is not the id of one booking"))
                .hint("`hailmesh coop desk list` shows them; give all eight characters"));
        };
        answer(self.about(Method::GET, booking)).await
    }

    async fn act(&self, booking: &ClerkBooking, action: ClerkAction) -> Result<ClerkBooking, Failure> {
        answer(self.about(Method::POST, booking).json(&action)).await
    }

    /// The booking once it is as wanted, or as it is when the time is over.
    async fn wait(
        &self,
        mut booking: ClerkBooking,
        most: Duration,
        is_wanted: fn(&ClerkBooking) -> bool,
    ) -> Result<ClerkBooking, Failure> {
        let began = std::time::Instant::now();
        while !is_wanted(&booking) && began.elapsed() < most {
            tokio::time::sleep(POLL_INTERVAL).await;
            booking = answer(self.about(Method::GET, &booking)).await?;
        }
        Ok(booking)
    }

    fn about(&self, method: Method, booking: &ClerkBooking) -> RequestBuilder {
        self.request(method, &format!("{BOOKINGS_PATH}/{}", booking.status.id.0))
    }
}

async fn answer<T: DeserializeOwned>(request: RequestBuilder) -> Result<T, Failure> {
    coded_answer(request).await.map_err(|refused| refused.failure)
}

async fn coded_answer<T: DeserializeOwned>(request: RequestBuilder) -> Result<T, CodedFailure> {
    let lost = |error| {
        Failure::new(Exit::Unreachable, format!("the desk does not answer: {}", cause(error)))
            .hint("once it runs again, `hailmesh coop desk list` shows what it has stored")
    };
    let response = request.send().await.map_err(lost)?;
    let exit = match response.status() {
        StatusCode::OK => return Ok(response.json().await.map_err(lost)?),
        StatusCode::UNPROCESSABLE_ENTITY => Exit::Usage,
        _ => Exit::Failed,
    };
    let refusal: Refusal = response.json().await.map_err(lost)?;
    let code = refusal.message.map_or_default(|message| message.code.to_string());
    Err(CodedFailure { failure: Failure::new(exit, refusal.detail), code })
}

fn minor(booking: &ClerkBooking, text: &str) -> Result<u64, Failure> {
    let currency = booking.new_quote.as_ref().unwrap_or(&booking.status.quote).currency;
    let sum = Money::read(text, Some(currency)).map_err(Failure::usage)?;
    (sum.currency == currency)
        .then_some(sum.amount.minor())
        .ok_or_else(|| Failure::usage(format!("expected a sum in {currency}")))
}

fn save_receipt(booking: &ClerkBooking, file: &Path, out: Output) -> Result<(), Failure> {
    let receipt =
        booking.ride.receipt.as_ref().ok_or_else(|| Failure::failed("this booking has no receipt"))?;
    let save = |file: &Path, bytes: &[u8]| {
        write_private(file, bytes, Existing::Keep)
            .map_err(|error| Failure::failed(format!("{}: {error}", file.display())))
    };
    save(file, &receipt.0)?;
    out.remark(format!("wrote {}; `hailmesh verify` checks it", file.display()));
    for (kind, bytes) in [("correction", &booking.ride.correction), ("payment", &booking.ride.payment)] {
        let Some(bytes) = bytes else { continue };
        let beside = file.with_added_extension(kind);
        save(&beside, &bytes.0)?;
        out.remark(format!("wrote its {kind} to {}: keep the files together", beside.display()));
    }
    Ok(())
}
