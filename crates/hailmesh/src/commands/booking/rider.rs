//! A rider books, follows and cancels.

use std::path::Path;
use std::time::Duration;

use hailmesh_api::schemas::{BookingJson, BookingRequestJson, BookingsJson, CoopJson, DeskJson};
use hailmesh_coop::booking::TownClock;
use hailmesh_office::PickupTime;
use hailmesh_types::{Money, Role};
use jiff::tz::TimeZone;
use serde_json::json;

use super::{select, short, silence, town_clock, town_time};
use crate::cli::itinerary::OrderArgs;
use crate::cli::trip::RequestArgs;
use crate::client::{self, Client, CodedFailure, Pick};
use crate::commands::itinerary::{place, place_name};
use crate::commands::receipt;
use crate::commands::request::{asked, find, idempotency_key};
use crate::commands::ride_words::{eta, vehicle};
use crate::commands::sums::agree_to_fee;
use crate::exit::{Exit, Failure};
use crate::homes::Homes;
use crate::output::{self, Output};

/// How often, and at which interval, `cancel` asks whether the desk has finished.
const CANCEL_POLLS_MAX: usize = 10;
const POLL_INTERVAL: Duration = Duration::from_secs(1);

pub(in crate::commands) async fn book(
    homes: &Homes,
    args: &RequestArgs,
    order: &OrderArgs,
    time: PickupTime,
    out: Output,
) -> Result<Exit, Failure> {
    let node = client::find(homes, Pick::Rider, out).await?;
    let desk = desk(&node).await?;
    let trip = find(&node, asked(&args.trip)?, &order.stops, out).await?;
    let currency = node.get::<CoopJson>("/v1/coop").await?.currency;
    let limit = args.max_fare.as_deref().map(|text| Money::read(text, currency.parse().ok())).transpose();
    let limit = limit.map_err(|error| Failure::usage(format!("--max-fare: {error}")))?;
    if limit.is_some_and(|limit| limit.currency.as_str() != currency) {
        return Err(Failure::usage(format!("--max-fare: the co-op's fares are in {currency}")));
    }
    let body = BookingRequestJson {
        pickup_at: instant(time, &desk).map_err(|error| Failure::usage(format!("--pickup-at: {error}")))?,
        from: trip.from,
        via: trip.via,
        to: trip.to.ok_or_else(|| Failure::usage("a booking needs a destination: add --to PLACE"))?,
        class: args.trip.class.map(|class| class.to_string()),
        seats: args.trip.seats,
        features: Vec::new(),
        max_fare: limit.map(|limit| limit.amount.minor()),
        name: order.person.passenger.clone().unwrap_or_default(),
        phone: order.person.passenger_phone.clone().unwrap_or_default(),
        note: args.note.clone(),
        for_passenger: order.person.passenger.is_some(),
        follows: false,
        allow_next_ride: order.person.allow_next_ride == Some(true),
        allow_taximeter: order.consent.allow_taximeter,
    };
    let booking: BookingJson =
        node.post_once("/v1/bookings", &body, &idempotency_key(args)?, Duration::ZERO).await?;
    print(&booking, &town_clock(&desk.offsets, Some(&desk.time_zone)), out)?;
    if let Some(refusal) = booking.refusal {
        return Err(Failure::failed(format!("nothing is booked: {refusal}")));
    }
    let (id, days) = (short(&booking.booking_id), desk.retention_days);
    out.remark(format!("the co-op reads this booking, and erases it {days} days after its end"));
    warn_of_duplicates(&node, &booking).await;
    if booking.phone.is_empty() {
        out.remark(
            "nobody can call you about it: --passenger NAME --passenger-phone NUMBER books with a number",
        );
    }
    if booking.state == "unsent" {
        return Err(Failure::failed("the desk does not answer: do not count on this ride yet")
            .hint(format!("your node keeps trying while it runs, until `hailmesh booking cancel {id}`")));
    }
    out.remark(format!("next: `hailmesh booking show {id}` says how it stands; your node need not stay on"));
    Ok(Exit::Ok)
}

/// A party may want two cars, so the second booking stands.
async fn warn_of_duplicates(node: &Client, new: &BookingJson) {
    let Ok(all) = node.get::<BookingsJson>("/v1/bookings").await else { return };
    for other in all
        .items
        .iter()
        .filter(|it| !it.over && it.booking_id != new.booking_id && it.pickup_at == new.pickup_at)
    {
        let id = short(&other.booking_id);
        output::say(format!(
            "warning: you have booked another car for that time; `hailmesh booking cancel {id}` cancels it"
        ));
    }
}

async fn desk(node: &Client) -> Result<DeskJson, Failure> {
    node.coded_answer(node.request(reqwest::Method::GET, "/v1/desk")).await.map_err(
        |CodedFailure { failure, code }| match code.as_str() {
            "booking_needs_coop" => {
                failure.hint("`hailmesh join LINK` joins one; without --pickup-at a car comes now")
            }
            _ => failure.hint("nothing is booked; without --pickup-at a car comes now"),
        },
    )
}

fn instant(time: PickupTime, desk: &DeskJson) -> Result<String, String> {
    if desk.offsets.0.is_empty() && time.needs_zone() && TimeZone::get(&desk.time_zone).is_err() {
        let zone = output::theirs(&desk.time_zone);
        return Err(format!(
            "this machine does not know the time zone {zone}: install tzdata, or give an offset"
        ));
    }
    let clock = town_clock(&desk.offsets, Some(&desk.time_zone));
    Ok(time.read(jiff::Timestamp::now(), &clock).instant()?.to_string())
}

pub(super) async fn bookings(node: &Client) -> Result<BookingsJson, Failure> {
    node.get("/v1/bookings?refresh=true").await
}

pub(super) async fn show(node: &Client, given: Option<&str>, out: Output) -> Result<(), Failure> {
    let all = bookings(node).await?;
    print(
        select(&all.items, |booking| &booking.booking_id, given, |booking| !booking.over)?,
        &town_clock(&all.offsets, all.time_zone.as_deref()),
        out,
    )
}

pub(super) async fn cancel(
    node: &Client,
    given: Option<&str>,
    agreed: Option<&str>,
    out: Output,
) -> Result<(), Failure> {
    let all = bookings(node).await?;
    let before = select(&all.items, |booking| &booking.booking_id, given, |booking| !booking.over)?;
    let fee = agree_to_fee(before.cancel_fee.as_ref(), agreed)?;
    let mut after: BookingJson =
        node.post(&format!("/v1/bookings/{}/cancel?fee={fee}", before.booking_id), &json!({})).await?;
    // The desk has to end the ride first, if there is one.
    for _ in 0..CANCEL_POLLS_MAX {
        if !after.cancelling || after.desk_silent_since.is_some() {
            break;
        }
        tokio::time::sleep(POLL_INTERVAL).await;
        after = node.get(&format!("/v1/bookings/{}?refresh=true", before.booking_id)).await?;
    }
    if out.json {
        out.document(&after)?;
    } else {
        let owed = after
            .fare
            .as_ref()
            .filter(|_| after.over)
            .map(|owed| format!(", and costs {}", output::money(owed)));
        out.line(format!(
            "booking {} is {}{}",
            short(&after.booking_id),
            state(&after),
            owed.unwrap_or_default()
        ))?;
    }
    match after.state.as_str() {
        "cancelled" | "refused" | "failed" => Ok(()),
        _ if after.cancelling => {
            Err(Failure::failed("the desk has not confirmed the cancellation: a car may still come")
                .hint("your node keeps trying while it runs; or telephone the co-op"))
        }
        _ => Err(Failure::failed("it is too late to cancel")),
    }
}

pub(super) async fn receipt(
    node: &Client,
    given: Option<&str>,
    file: Option<&Path>,
    out: Output,
) -> Result<(), Failure> {
    let all = bookings(node).await?;
    let booking = select(&all.items, |booking| &booking.booking_id, given, |booking| booking.has_receipt)?;
    let id = &booking.booking_id;
    let bytes = receipt::fetch(node, &format!("/v1/bookings/{id}/receipt")).await?;
    let ride = booking.ride_id.as_deref().unwrap_or_default();
    let correction = match receipt::fetch(node, &format!("/v1/rides/{ride}/correction-proof")).await {
        Err(failure) if booking.fare_basis.as_deref() == Some("correction") => return Err(failure),
        fetched => fetched.ok(),
    };
    let payment = receipt::fetch(node, &format!("/v1/rides/{ride}/payment-proof")).await.ok();
    let companions = [None, correction.as_deref(), payment.as_deref()];
    receipt::deliver(&format!("booking {}", short(id)), &bytes, companions, file, out)
}

pub(super) fn print_list(all: &BookingsJson, out: Output) -> Result<(), Failure> {
    if all.items.is_empty() {
        out.remark("you have booked nothing; `hailmesh ride request --pickup-at TIME` books a ride");
        return Ok(());
    }
    let clock = &town_clock(&all.offsets, all.time_zone.as_deref());
    let row = |booking: &BookingJson| {
        let limit = booking.max_fare.as_ref().filter(|_| !booking.over);
        let limit = limit.map(|most| format!("at most {}", output::money(most)));
        let fare = fare(booking).or(limit);
        let fare = fare.unwrap_or_default();
        vec![
            short(&booking.booking_id),
            town_time(&booking.pickup_at, clock),
            place_name(&booking.from),
            place_name(&booking.to),
            fare,
            state(booking),
        ]
    };
    out.table(&["BOOKING", "PICKUP AT", "FROM", "TO", "FARE", "STATE"], all.items.iter().map(row).collect())?;
    if let Some(warning) =
        silence(all.items.iter().find_map(|booking| booking.desk_silent_since.as_deref()), clock)
    {
        output::say(format!("warning: {warning}"));
    }
    Ok(())
}

/// The fare with its meaning, so that neither an estimate nor a claim is read as a price.
fn fare(booking: &BookingJson) -> Option<String> {
    if booking.taximeter && !booking.over {
        return Some(output::fare(booking.fare.as_ref().or(booking.usual_fare.as_ref())?, true));
    }
    let sum = booking.fare.as_ref().map(output::money);
    let sum = match booking.fare_basis.as_deref() {
        None | Some("agreed") => sum?,
        Some("correction") => format!("{}, corrected", sum.as_deref().unwrap_or("nothing")),
        Some("estimate") => format!("about {}, an estimate, unsigned", sum?),
        Some("discount") => format!("{}, lowered by the driver", sum.as_deref().unwrap_or("nothing")),
        Some(_) => format!("{}, unsigned", sum?),
    };
    let balance = booking.balance.as_ref().and_then(|it| it.balance().in_words(Some(Role::Rider)));
    let asked = booking
        .asked_by_coop
        .as_ref()
        .map(|sum| format!("the co-op asks you to accept {}", output::money(sum)));
    Some([Some(sum), balance, asked].into_iter().flatten().collect::<Vec<_>>().join("; "))
}

fn state(booking: &BookingJson) -> String {
    match booking.state.as_str() {
        _ if booking.cancelling => "not cancelled yet",
        "unsent" => "not confirmed by the desk",
        "noted" => "noted, no driver yet",
        "promised" => "promised, not confirmed yet",
        "firm" => "confirmed",
        "searching" => "looking for a car",
        "in_progress" => "in progress",
        other => other,
    }
    .to_owned()
}

fn print(booking: &BookingJson, clock: &TownClock, out: Output) -> Result<(), Failure> {
    if out.json {
        return out.document(booking);
    }
    let (mut lines, pickup_at) = (Vec::new(), town_time(&booking.pickup_at, clock));
    let mut add = |name, value: Option<String>| lines.extend(value.map(|value| (name, value)));
    add("booking", Some(short(&booking.booking_id)));
    add("state", Some(state(booking)));
    add("reason", booking.refusal.as_ref().map(ToString::to_string));
    add("warning", silence(booking.desk_silent_since.as_deref(), clock));
    add("pickup at", Some(pickup_at.clone()));
    add("pickup", Some(place(&booking.from)));
    booking.via.iter().for_each(|stop| add("stop", Some(place(stop))));
    add("destination", Some(place(&booking.to)));
    add("passenger", Some(output::theirs(&format!("{} {}", booking.name, booking.phone))));
    let range = booking.usual_fare.as_ref().zip(booking.max_fare.as_ref()).filter(|_| !booking.over);
    let range = range
        .map(|(usual, most)| format!("usually {}, at most {}", output::money(usual), output::money(most)));
    let fare = fare(booking).or(range);
    let period = booking.period.as_deref().filter(|_| !booking.over);
    add(if booking.over { "cost" } else { "fare" }, fare.map(|fare| output::with_period(fare, period)));
    let unanswered = |sum, side| format!("{}; {side} has not agreed to it", output::money(sum));
    add("driver asks", booking.claimed.as_ref().map(|sum| unanswered(sum, "the desk")));
    add("proposed", booking.proposed.as_ref().map(|sum| unanswered(sum, "the driver")));
    add("vehicle", booking.vehicle.as_ref().map(vehicle));
    add("driver", booking.driver_name.as_deref().map(output::theirs));
    add("seats", (booking.seats > 1).then(|| booking.seats.to_string()));
    add("call", booking.driver_phone.as_deref().map(output::theirs));
    add("eta", booking.eta_ms.map(|ms| eta(ms.into())));
    add(
        "boarding code",
        booking.boarding_code.as_ref().map(|code| format!("{code} (tell it only to your driver)")),
    );
    add("long code", booking.boarding_secret.clone());
    add("live link", booking.live_link.clone());
    let fee = booking.cancel_fee.as_ref().filter(|fee| fee.amount > 0);
    add("cancelling", fee.map(|fee| format!("costs {} now", output::money(fee))));
    let news = booking.news.iter().filter(|news| news.code != "booking_noted");
    add("news", Some(news.map(|news| format!("{news}\n")).collect()));
    let text = booking.passenger_text.as_ref().filter(|_| booking.for_passenger);
    add("to pass on", text.map(|it| format!("Pickup: {pickup_at}. {}", it.text)));
    output::fields(out, lines)?;
    if booking.has_receipt {
        out.remark(format!("next: `hailmesh booking receipt {} --out FILE`", short(&booking.booking_id)));
    }
    Ok(())
}
