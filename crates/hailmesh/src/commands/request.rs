//! `hailmesh ride request`: requests a ride and waits until it is confirmed.

use std::io::{self, IsTerminal as _};
use std::time::{Duration, Instant};

use base64::Engine as _;
use hailmesh_api::schemas::{
    CheckJson, DoneJson, ExplainJson, NoMatchJson, PassengerTextJson, QuoteRequestJson, QuotesJson, RideJson,
    RideRequestJson, StateJson, WaypointJson,
};
use hailmesh_market::codes::Reason;
use hailmesh_market::{NoMatch, STOPS_MAX};
use hailmesh_types::{Money, MoneyError, PublicKey, Role};
use hailmesh_wire::RideState;
use serde_json::{Value, json};

use super::locate::{near, waypoint, waypoints};
use super::prompt::{ask, confirm};
use super::ride_action::details;
use super::ride_words::{called, eta, is_confirmed, next_step, refusal, vehicle};
use super::search::{Search, has_ended_for};
use super::select_ride::SelectedRide;
use super::{itinerary, late_car};
use crate::cli::itinerary::{OrderArgs, PassengerArgs, StopArgs};
use crate::cli::place;
use crate::cli::trip::{RequestArgs, TripArgs};
use crate::client::{self, Client, Pick};
use crate::exit::{Exit, Failure};
use crate::homes::Homes;
use crate::output::{self, Output};
use crate::signals::Signals;

/// How often the command asks what its search waits for.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(4);
/// How long, and how often, the command looks for cars to learn the currency of an amount
/// without one.
pub(super) const QUOTE_TIMEOUT: Duration = Duration::from_secs(5);
/// How long after an agreement a driver's node may take to say that it is on its way.
const EN_ROUTE_TIMEOUT: Duration = Duration::from_secs(2);
const POLL_INTERVAL: Duration = Duration::from_millis(200);
const KEY_BYTES_MAX: usize = 128;

pub(super) async fn run(
    homes: &Homes,
    args: &RequestArgs,
    order: &OrderArgs,
    hail: Option<PublicKey>,
    out: Output,
) -> Result<Exit, Failure> {
    let trip = asked(&args.trip)?;
    let node = client::find(homes, Pick::Rider, out).await?;
    let trip = find(&node, trip, &order.stops, out).await?;
    let trip = &Trip { allows_taximeter: order.consent.allow_taximeter, ..trip };
    let key = idempotency_key(args)?;
    let limit = limit(&node, trip, args, out).await?;
    let driver = driver(&node, trip, args.driver.as_deref(), limit).await?;
    let mut body = trip.request();
    body.driver.clone_from(&driver);
    body.max_fare = limit.map(|limit| limit.amount.minor());
    body.currency = limit.map(|limit| limit.currency.to_string());
    body.note.clone_from(&args.note);
    name_passenger(&mut body, &order.person);
    // Signals are caught before the search begins: a user who stops this process must not
    // leave a search behind.
    let mut stop = Signals::new()?;
    let mut search = match Search::begin(&node, body, &key, hail, args.wait).await {
        Ok(search) => search,
        Err(failure) => return Err(node.named(failure).await),
    };
    tokio::select! {
        ended = follow(&node, &mut search, limit.is_some(), out) => ended?,
        () = stop.next() => {
            let now = search.call_off().await?;
            if is_confirmed(&now.summary) {
                out.remark("the ride was confirmed before the search could stop, and it goes on:");
                firm(&node, &now, out).await?;
                out.remark("if you do not want it: `hailmesh ride cancel`");
            } else {
                out.remark("the search has stopped: there is no ride, and nothing to pay");
                out.remark("next: the same command searches again");
            }
            return Ok(Exit::Interrupted);
        }
    }
    let settled = search.call_off().await?;
    if is_confirmed(&settled.summary) {
        firm(&node, &settled, out).await?;
        if driver.is_some() && driver != settled.summary.counterparty {
            out.remark("the driver of your choice did not take the ride: this is the next one");
        }
        if hail.is_some() {
            out.remark("stickers can be swapped: check the plate before you give the boarding code");
        } else if driver.is_none() && order.person.passenger.is_none() {
            let terms = if settled.taximeter { "with no higher estimate" } else { "for no more money" };
            out.remark(format!(
                "a nearer car may still come instead, {terms}: `hailmesh ride show` says which"
            ));
        }
        return Ok(Exit::Ok);
    }
    if has_clock_jumped(&settled) && !out.json {
        out.remark(format!("the search has ended, because {}", Reason::ClockJumped));
        out.remark("next: if the time is right now, the same command searches again");
        return Ok(Exit::NoMatch);
    }
    if hail.is_some() && !out.json && !settled.no_match.as_ref().is_some_and(needs_taximeter) {
        out.line("that car has not taken the ride: its driver may be offline, busy, blocked or no member")?;
        out.remark("next: ask the driver to go online, or take any car with `hailmesh ride request`");
        return Ok(Exit::NoMatch);
    }
    refused(&node, &settled, out).await?;
    Ok(Exit::NoMatch)
}

/// Waits for the end of the search, and says what it waits for, whenever that has changed.
async fn follow(node: &Client, search: &mut Search<'_>, has_limit: bool, out: Output) -> Result<(), Failure> {
    let (mut said, mut asked_at) = (None, Instant::now());
    while search.goes_on().await? {
        if asked_at.elapsed() < PROGRESS_INTERVAL || is_confirmed(&search.ride.summary) {
            continue;
        }
        asked_at = Instant::now();
        let ride = &search.ride.summary;
        // The wait for the search itself reports a node that fails.
        let Ok(details) = details(node, &ride.ride_id).await else { continue };
        let dearer_car = late_car::dearer_car(ride, details.waits_for.as_ref()).filter(|_| !has_limit);
        let why =
            refusal(&details).or(dearer_car).or_else(|| details.waits_for.map(|waits_for| waits_for.text));
        if let Some(why) = why.filter(|why| said.as_ref() != Some(why)) {
            let hint = if said.is_none() { "; Ctrl-C stops the search" } else { "" };
            out.remark(format!("still looking: {why}{hint}"));
            said = Some(why);
        }
    }
    Ok(())
}

pub(super) fn name_passenger(request: &mut RideRequestJson, person: &PassengerArgs) {
    request.name = person.passenger.clone().unwrap_or_default();
    request.phone = person.passenger_phone.clone().unwrap_or_default();
    request.for_passenger = person.passenger.is_some();
    request.allow_next_ride = person.allow_next_ride;
}

/// A trip whose places are known.
pub(super) struct Trip {
    args: TripArgs,
    pub(super) from: WaypointJson,
    pub(super) via: Vec<WaypointJson>,
    pub(super) to: Option<WaypointJson>,
    pub(super) allows_taximeter: bool,
}

impl Trip {
    /// A request for this trip, with defaults for the rest.
    pub(super) fn request(&self) -> RideRequestJson {
        let mut request = RideRequestJson::at(self.from.point());
        request.to = self.to.as_ref().map(WaypointJson::point);
        request.via.clone_from(&self.via);
        request.class = self.args.class.map(|class| class.to_string());
        request.allow_taximeter = self.allows_taximeter;
        request.seats = self.args.seats;
        request.pickup_within_ms = pickup_within_ms(&self.args);
        request
    }
}

/// The places that the user names. If the pickup is missing, the user is asked for them.
pub(super) fn asked(args: &TripArgs) -> Result<TripArgs, Failure> {
    let mut args = args.clone();
    if args.from.is_none() {
        if !io::stdin().is_terminal() {
            return Err(Failure::usage("add --from PLACE, the pickup"));
        }
        let read = |text: &str| match text {
            "" => Err(Failure::usage("no pickup: type a street, or LAT,LON")),
            _ => place::spot(text).map_err(Failure::usage),
        };
        args.from = Some(read(&ask("pickup (a street, or LAT,LON): ")?)?);
        if args.to.is_none() {
            let to = ask("destination (or nothing for a metered ride): ")?;
            args.to = Some(to).filter(|text| !text.is_empty()).map(|text| read(&text)).transpose()?;
        }
    }
    Ok(args)
}

/// Finds the places of a trip.
pub(super) async fn find(
    node: &Client,
    args: TripArgs,
    stops: &StopArgs,
    out: Output,
) -> Result<Trip, Failure> {
    match stops.via.len() + usize::from(stops.returns) {
        1.. if args.to.is_none() => {
            return Err(Failure::usage("--via and --return need a destination: add --to PLACE"));
        }
        0..=STOPS_MAX => {}
        count => {
            let more = if stops.returns { ", and with --return the destination is one" } else { "" };
            return Err(Failure::usage(format!("{count} stops: a ride has at most {STOPS_MAX}{more}")));
        }
    }
    let from = args.from.as_ref().ok_or_else(|| Failure::usage("the pickup is missing"))?;
    let from = waypoint(node, from, None, out).await?;
    let mut via = waypoints(node, &stops.via, near(&from), out).await?;
    let mut to = match &args.to {
        Some(to) => Some(waypoint(node, to, near(&from), out).await?),
        None => None,
    };
    if stops.returns {
        via.extend(to.replace(from.clone()));
    }
    Ok(Trip { args, from, via, to, allows_taximeter: false })
}

/// The whole key of the driver to ask first.
async fn driver(
    node: &Client,
    trip: &Trip,
    key: Option<&str>,
    limit: Option<Money>,
) -> Result<Option<String>, Failure> {
    let Some(key) = key else { return Ok(None) };
    let of = |quotes: &QuotesJson| quotes.items.iter().find(|quote| quote.driver.starts_with(key)).cloned();
    let quotes = quotes(node, trip, false, QUOTE_TIMEOUT, |quotes| of(quotes).is_some()).await?;
    let found = of(&quotes).ok_or_else(|| {
        Failure::usage(format!("--driver {key}: no such driver would come"))
            .hint("`hailmesh quote` lists them; one with a taximeter needs --allow-taximeter")
    })?;
    if let Some(limit) = limit.filter(|limit| found.fare.amount > limit.amount.minor()) {
        let text =
            format!("--driver {key}: this ride costs {}, more than {limit}", output::money(&found.fare));
        return Err(Failure::usage(text).hint("raise --max-fare, or leave it out"));
    }
    Ok(Some(found.driver))
}

fn pickup_within_ms(args: &TripArgs) -> Option<u32> {
    args.pickup_within.and_then(|span| u32::try_from(span.as_millis()).ok())
}

/// The fare with each car that the node would ask. If `is_enough` says no, the node listens
/// around the pickup for a moment.
pub(super) async fn quotes(
    node: &Client,
    trip: &Trip,
    probes: bool,
    patience: Duration,
    is_enough: impl Fn(&QuotesJson) -> bool,
) -> Result<QuotesJson, Failure> {
    let body = QuoteRequestJson::from(trip.request());
    let path = if probes { "/v1/quotes?probe=true" } else { "/v1/quotes" };
    let mut quotes: QuotesJson = node.post(path, &body).await?;
    if !is_enough(&quotes) {
        let _: DoneJson = node.put("/v1/position", &trip.from.point()).await?;
        let until = Instant::now() + QUOTE_TIMEOUT.min(patience);
        while Instant::now() < until && !is_enough(&quotes) {
            tokio::time::sleep(POLL_INTERVAL).await;
            quotes = node.post(path, &body).await?;
        }
    }
    Ok(quotes)
}

/// Shows unusual terms of the first car, and reads the user's limit. An amount without a
/// currency is in that of the cars, so the command waits until it hears some.
async fn limit(
    node: &Client,
    trip: &Trip,
    args: &RequestArgs,
    out: Output,
) -> Result<Option<Money>, Failure> {
    let read = |quotes: &QuotesJson| {
        let currency = quotes.currency.as_deref().and_then(|currency| currency.parse().ok());
        args.max_fare.as_deref().map(|text| Money::read(text, currency)).transpose()
    };
    let may_ask = args.max_fare.is_none() && io::stdin().is_terminal();
    let is_enough = |quotes: &QuotesJson| match read(quotes) {
        Err(MoneyError::NoCurrency(_)) => false,
        _ => !may_ask || !quotes.items.is_empty(),
    };
    let quotes = quotes(node, trip, false, args.wait, is_enough).await?;
    if let Some(line) = quotes.items.first().and_then(|first| output::terms(&first.tariff)) {
        out.remark(line);
    }
    match quotes.explain.passed_over.as_ref().filter(|_| may_ask && quotes.items.is_empty()) {
        Some(cheapest) => agreed(&output::money(cheapest)),
        None => read(&quotes).map_err(|error| Failure::usage(format!("--max-fare: {error}"))),
    }
}

/// Asks the user about a fare above what the node auto-accepts. After a no, it looks for a cheaper car.
fn agreed(fare: &str) -> Result<Option<Money>, Failure> {
    let is_yes =
        confirm(&format!("the cheapest car asks {fare}, more than your node expects; pay up to that?"))?;
    is_yes.then(|| Money::read(fare, None).map_err(Failure::failed)).transpose()
}

/// The time to the pickup of a ride that has just become confirmed. An agreement may know only the car's cell, so the
/// command waits a moment for the driver's node to say the real drive.
async fn pickup_eta_ms(node: &Client, ride: &RideJson) -> Option<u64> {
    let (until, mut latest) = (Instant::now() + EN_ROUTE_TIMEOUT, ride.clone());
    while latest.summary.state() == Some(RideState::Firm) && Instant::now() < until {
        tokio::time::sleep(POLL_INTERVAL).await;
        let Ok(next) = node.get(&format!("/v1/rides/{}", ride.summary.ride_id)).await else { break };
        latest = next;
    }
    latest.eta_ms.or(ride.eta_ms)
}

async fn firm(node: &Client, ride: &RideJson, out: Output) -> Result<(), Failure> {
    let (summary, eta_ms) = (&ride.summary, pickup_eta_ms(node, ride).await);
    let found = SelectedRide::new(node.clone(), summary.clone(), None);
    let route = itinerary::of(&found).await?;
    // The ride is confirmed all the same if this fails.
    let text: Option<PassengerTextJson> = if route.for_passenger {
        node.post(&found.path("passenger-text"), &json!({})).await.ok()
    } else {
        None
    };
    if out.json {
        let receipt = node.receipt(&summary.ride_id).await?;
        let mut document = json!({
            "ride_id": summary.ride_id,
            "name": summary.name,
            "state": RideState::Firm.name(),
            "driver": summary.counterparty,
            "fare": summary.fare,
            "eta_s": eta_ms.map(|ms| ms / 1_000),
            "settle_ms": ride.settle_ms,
            "asked": ride.asked,
            "receipt": base64::engine::general_purpose::STANDARD.encode(receipt),
        });
        if let Some(period) = &ride.period {
            document["period"] = json!(period);
        }
        if ride.taximeter {
            document["taximeter"] = json!(true);
        }
        if let Some(text) = text {
            document["passenger_text"] = json!(text);
        }
        return out.document(&document);
    }
    let most = if ride.drop.is_none() && !ride.taximeter { "by the meter, at most " } else { "" };
    let fare = output::fare_of(ride).unwrap_or_else(|| "metered".to_owned());
    let fare = output::with_period(fare, ride.period.as_deref());
    let eta = eta_ms.map_or_default(|ms| format!(", there in {}", eta(ms)));
    let took = ride.settle_ms.map_or_default(|ms| format!(", agreed in {ms} ms"));
    out.line(format!("ride {} is confirmed: {most}{fare}{eta}{took}", called(summary)))?;
    if ride.finishing_another_ride {
        out.line(super::ride_words::FINISHING)?;
    }
    let details = details(node, &summary.ride_id).await?;
    let dearer_car = late_car::dearer_car(summary, details.waits_for.as_ref());
    for line in late_car::delay(details.delay_ms).into_iter().chain(dearer_car) {
        out.line(line)?;
    }
    if let Some(driver) = &summary.counterparty {
        out.line(format!("driver {driver}"))?;
    }
    if let Some(driver) = super::drivers::of_ride(node, &summary.ride_id).await {
        out.line(super::drivers::in_words(&driver))?;
    }
    if let Some(vehicle) = ride.vehicle.as_ref().map(vehicle).filter(|words| !words.is_empty()) {
        out.line(format!("vehicle {}", vehicle.replace('\n', "\n        ")))?;
    }
    if let Some(line) = ride.tariff.as_ref().and_then(output::terms) {
        out.line(line)?;
    }
    for (name, value) in itinerary::fields(&route) {
        out.line(format!("{name}: {value}"))?;
    }
    if let Some(text) = text {
        out.line(format!("pass this on to the passenger:\n{}", text.text))?;
        itinerary::remark_on_link(&text, out);
        out.remark(
            "leave your node running until the ride ends; if another car comes, `hailmesh ride passenger-text` has the new text",
        );
    } else if let Some(next) = next_step(ride) {
        out.line(format!("next: {next}"))?;
    }
    Ok(())
}

fn has_clock_jumped(ride: &RideJson) -> bool {
    has_ended_for(ride, &Reason::ClockJumped)
}

fn needs_taximeter(no_match: &NoMatchJson) -> bool {
    no_match.answers.contains_key(NoMatch::TAXIMETER)
}

/// The state in which a search ended without a ride; none if no driver matched.
fn verdict(ride: &RideJson) -> Option<RideState> {
    let asked = ride.asked.max(ride.no_match.as_ref().map_or(0, |no_match| no_match.asked));
    ride.summary.state().filter(|state| match state {
        RideState::Declined | RideState::Expired | RideState::Released => asked > 0,
        RideState::Cancelled => ride.summary.cancelled_by() == Some(Role::Driver),
        _ => false,
    })
}

async fn refused(node: &Client, ride: &RideJson, out: Output) -> Result<(), Failure> {
    let no_match = match &ride.no_match {
        Some(no_match) => no_match.clone(),
        // The search was stopped before the node gave a reason: ask for the present one.
        None => {
            let state: StateJson = node.get("/v1/state").await?;
            let explain = ExplainJson {
                heard: state.drivers,
                in_range: 0,
                peers: state.peers,
                last_offer_ms: state.last_offer_ms,
                ..ExplainJson::default()
            };
            NoMatchJson { explain, asked: ride.asked, ..NoMatchJson::default() }
        }
    };
    let verdict = verdict(ride);
    let obstacles = node.obstacles().await?;
    if out.json {
        return out.document(&document(ride, verdict, &no_match, &obstacles));
    }
    if ride.summary.state() == Some(RideState::Cancelled) && ride.summary.cancelled_by() == Some(Role::Rider)
    {
        out.remark("you have stopped the search");
        return Ok(());
    }
    let why = match verdict {
        Some(RideState::Declined) => "no driver agreed",
        Some(RideState::Expired) => "the time ran out before a driver agreed",
        Some(RideState::Cancelled) => "the driver cancelled",
        Some(RideState::Released) => "the driver did not confirm in time",
        _ => "no match",
    };
    out.remark(format!("{why}; drivers asked: {}", no_match.asked));
    for (reason, count) in &no_match.answers {
        out.remark(match reason.as_str() {
            "slow_link" => format!("  {count} got no answer through your overloaded connection"),
            "no_answer" => format!("  {count} did not answer"),
            "policy" => format!("  {count} declined"),
            NoMatch::TAXIMETER => "  a car that charges by its taximeter was passed over".to_owned(),
            reason => format!("  {count} answered: {}", reason.replace('_', " ")),
        });
    }
    for line in output::explain(&no_match.explain) {
        out.remark(line);
    }
    for obstacle in &obstacles {
        out.remark(format!("{}: {}", obstacle.name, obstacle.detail));
    }
    let refusal = refusal(&details(node, &ride.summary.ride_id).await?);
    let next = match (&no_match.countered, verdict) {
        (Some(fare), _) => {
            let fare = output::money(fare);
            out.remark(format!("a driver offers the ride for {fare}"));
            format!("try again with --max-fare {}", fare.replace(' ', ""))
        }
        _ if needs_taximeter(&no_match) => {
            "only cars with a taximeter are free: to take one, add --allow-taximeter".to_owned()
        }
        _ if refusal.is_some() => format!("try again later: {}", refusal.unwrap_or_default()),
        _ if !obstacles.is_empty() => obstacles[0].hint.clone().unwrap_or_default(),
        _ if no_match.answers.keys().eq(["too_far"]) => {
            "no driver comes from that far away: try again when a car is nearer".to_owned()
        }
        _ if no_match.answers.keys().eq(["busy"]) => {
            "each car near you has another rider now: try again in some minutes".to_owned()
        }
        (None, None) => output::no_match_hint(&no_match.explain),
        _ => "try again; a higher --max-fare or a longer --wait may help".to_owned(),
    };
    out.remark(format!("next: {next}"));
    Ok(())
}

fn document(
    ride: &RideJson,
    verdict: Option<RideState>,
    no_match: &NoMatchJson,
    obstacles: &[CheckJson],
) -> Value {
    json!({
        "ride_id": ride.summary.ride_id,
        "state": verdict.map_or("no_match", RideState::name),
        "reasons": {
            "heard": no_match.explain.heard,
            "in_range": no_match.explain.in_range,
            "excluded": no_match.explain.excluded,
            "peers": no_match.explain.peers,
            "last_offer_ms": no_match.explain.last_offer_ms,
            "nearest_m": no_match.explain.nearest_m,
            "passed_over": no_match.explain.passed_over,
            "asked": no_match.asked,
            "answers": no_match.answers,
            "countered": no_match.countered,
            "obstacles": obstacles,
            "clock_jumped": has_clock_jumped(ride),
        },
    })
}

pub(super) fn idempotency_key(args: &RequestArgs) -> Result<String, Failure> {
    if let Some(key) = &args.idempotency_key {
        if key.is_empty() || key.len() > KEY_BYTES_MAX || !key.bytes().all(|byte| byte.is_ascii_graphic()) {
            let expected = format!("expected 1 to {KEY_BYTES_MAX} visible ASCII characters");
            return Err(Failure::usage(format!("--idempotency-key {key:?}: {expected}")));
        }
        return Ok(key.clone());
    }
    let mut bytes = [0; 16];
    getrandom::fill(&mut bytes).map_err(|error| Failure::failed(format!("no random numbers: {error}")))?;
    Ok(data_encoding::HEXLOWER.encode(&bytes))
}
