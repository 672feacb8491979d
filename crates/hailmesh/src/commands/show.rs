//! `hailmesh ride show` and `hailmesh ride watch`.

use std::time::Duration;

use hailmesh_api::schemas::{ContactJson, MessagesJson, OrderJson, OrdersJson, RideJson, StateJson};
use hailmesh_types::Role;
use hailmesh_wire::{HandoverCause, RideState};

use super::ride_action::{details, next_step_on};
use super::ride_words::{
    FINISHING, UNDELIVERED, balance, bill_items, called, commands_for, corrections, cost, eta, next_step,
    objections, other_car, refusal, state, state_in_words, vehicle, wanted,
};
use super::search::is_looking;
use super::select_ride::SelectedRide;
use super::{drivers, itinerary, late_car, notes, payment};
use crate::exit::{Exit, Failure};
use crate::output::{self, Output};
use crate::signals::Signals;

/// How often `watch` looks at the ride.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Prints a ride as text or JSON.
pub(super) async fn run(found: &SelectedRide, out: Output) -> Result<(), Failure> {
    let ride: &RideJson = &found.node.get(&format!("/v1/rides/{}", found.ride.ride_id)).await?;
    // A search has none.
    let messages: Option<MessagesJson> = found.node.get(&found.path("messages")).await.ok();
    let driver = match ride.summary.role() {
        Some(Role::Rider) => drivers::of_ride(&found.node, &ride.summary.ride_id).await,
        _ => None,
    };
    let route = itinerary::of(found).await?;
    let details = details(&found.node, &ride.summary.ride_id).await?;
    if out.json {
        let mut document = serde_json::json!(ride);
        if let Some(delay_ms) = details.delay_ms {
            document["delay_ms"] = serde_json::json!(delay_ms);
        }
        if let Some(waits_for) = &details.waits_for {
            document["waits_for"] = serde_json::json!(waits_for);
        }
        if let Some(handover) = &details.handover {
            document["handover"] = serde_json::json!(handover);
        }
        if !itinerary::fields(&route).is_empty() {
            document["itinerary"] = serde_json::json!(route);
        }
        if let Some(driver) = &driver {
            document["driver"] = serde_json::json!(driver);
        }
        if let Some(messages) = messages.filter(|messages| !messages.items.is_empty()) {
            document["messages"] = serde_json::json!(messages.items);
        }
        return out.document(&document);
    }
    let summary = &ride.summary;
    let cost = cost(summary, ride.price.as_ref());
    let warning = warning(found, ride).await;
    let mut lines = vec![
        ("ride", summary.name.clone().unwrap_or_default()),
        ("id", summary.ride_id.clone()),
        ("role", summary.role.clone()),
        ("state", state(summary)),
    ];
    let mut add = |name, value: Option<String>| lines.extend(value.map(|value| (name, value)));
    add("with", summary.counterparty.clone());
    add("agreement", summary.agreement.clone());
    add("fare", output::fare_of(ride).map(|fare| output::with_period(fare, ride.period.as_deref())));
    add("meter", details.metered_fare.as_ref().map(|sum| format!("{} so far", output::money(sum))));
    add("total", ride.total.as_ref().map(output::money).filter(|_| summary.is_open()));
    add("cost", (!summary.is_open()).then_some(cost));
    add("items", details.bill.as_ref().and_then(bill_items));
    if let Some(account) = &ride.account {
        add("tip", (account.tip.amount > 0).then(|| output::money(&account.tip)));
        payment::movements(account).for_each(|(name, line)| add(name, Some(line)));
    }
    add("balance", balance(summary));
    for correction in corrections(&details.correction) {
        add("correction", Some(correction));
    }
    for objection in objections(ride, &details) {
        add("question", Some(objection));
    }
    for bill in &details.settled {
        add(
            "declined",
            Some(format!("a bill of {} was declined before the fare was signed", output::money(bill))),
        );
    }
    add("refused", refusal(&details));
    add("warning", warning.map(str::to_owned));
    add("warning", (details.undelivered && !summary.is_open()).then(|| UNDELIVERED.to_owned()));
    for dispute in &ride.disputes {
        add("disputed", Some(format!("by the {}: {}", dispute.by, output::theirs(&dispute.text))));
    }
    add("eta", arrival(ride).filter(|_| summary.is_open()));
    add("delay", late_car::delay(details.delay_ms));
    add("dearer car", late_car::dearer_car(summary, details.waits_for.as_ref()));
    let relayed = ride.relayed.then_some("over a relay, which cannot read it");
    add("connection", silence(ride).or(relayed).map(str::to_owned));
    add("asked for", ride.wanted.as_ref().map(|asked| wanted(asked, ride.price.as_ref())));
    add(
        "boarding code",
        ride.boarding_code
            .as_ref()
            .or(ride.boarding_secret.as_ref())
            .filter(|_| summary.is_open())
            .map(|code| format!("{code} (tell it only to your driver)")),
    );
    add("driver", driver.as_ref().map(drivers::in_words));
    add("driver's key", driver.as_ref().map(|driver| driver.key.clone()));
    add("complaint", driver.and_then(|driver| driver.complaint));
    add("vehicle", ride.vehicle.as_ref().map(vehicle));
    if let Some(handover) = &details.handover {
        add("handed over", Some(handover_cause(&handover.cause).to_owned()));
        add("replaces", Some(format!("agreement {}", handover.replaces)));
    }
    add("earlier car", details.earlier_car.as_ref().and_then(|car| car.vehicle.as_ref()).map(vehicle));
    for car in &details.other_cars {
        add("other car", Some(other_car(car, called(summary))));
    }
    let contact = |part: fn(&ContactJson) -> &String| ride.contact.as_ref().map(|c| output::theirs(part(c)));
    add("rider", contact(|contact| &contact.name));
    add("phone", contact(|contact| &contact.phone));
    add("call", messages.as_ref().and_then(|it| it.phone.clone()));
    add("note", contact(|contact| &contact.note));
    add("pickup", ride.pickup.map(|point| format!("{},{}", point.lat, point.lon)));
    add("pickup name", messages.as_ref().and_then(|it| it.pickup.as_deref()).map(output::theirs));
    add("seen at", seen_at(ride));
    add("shared", ride.sharing.then(|| "the other side sees the position of this node".to_owned()));
    for (name, value) in itinerary::fields(&route) {
        add(name, Some(value));
    }
    add("destination", ride.drop.map(|point| format!("{},{}", point.lat, point.lon)));
    add("going to", messages.as_ref().and_then(|it| it.drop.as_deref()).map(output::theirs));
    for message in messages.iter().flat_map(|it| &it.items) {
        add("message", Some(notes::message_line(message)));
    }
    let is_too_old = messages.is_some_and(|it| !it.supported);
    add("messages", is_too_old.then(|| "the other side's app is too old to take them".to_owned()));
    add(
        "cancelling",
        ride.cancel_fee.as_ref().map(|fee| {
            let late = ride.late_at.as_deref().map(output::clock);
            match (fee.amount, late) {
                (0, _) => "costs nothing now".to_owned(),
                (_, Some(late)) => {
                    format!(
                        "costs {} now, and nothing after {late} if the car has not come",
                        output::money(fee)
                    )
                }
                (_, None) => format!("costs {} now", output::money(fee)),
            }
        }),
    );
    add("possible now", Some(commands_for(&details.actions)));
    output::fields(out, lines)?;
    for step in &ride.history {
        let reason = step.reason.as_ref().map_or_default(|reason| format!(" ({reason})"));
        let state = state_in_words(&step.state, None);
        out.line(format!("  {} {state}{reason}", output::dated_clock(&step.at)))?;
    }
    if let Some(no_match) = &ride.no_match {
        for line in output::explain(&no_match.explain) {
            out.line(line)?;
        }
        let next = next_step(ride).unwrap_or_else(|| output::no_match_hint(&no_match.explain));
        out.remark(format!("next: {next}"));
    } else if let Some(next) = next_step_on(ride, &route) {
        out.remark(format!("next: {next}"));
    }
    Ok(())
}

/// A warning that the driver of a rider's ride is revoked, or that this node is cut off.
async fn warning(found: &SelectedRide, ride: &RideJson) -> Option<&'static str> {
    let summary = Some(&ride.summary).filter(|summary| summary.is_open())?;
    if summary.role() == Some(Role::Rider)
        && drivers::of_ride(&found.node, &summary.ride_id).await.is_some_and(|driver| driver.revoked)
    {
        return Some(if summary.state() == Some(RideState::InProgress) {
            "the credential of your driver has been revoked: ask to get out where it is safe"
        } else {
            "the credential of your driver has been revoked: do not get in; `hailmesh ride cancel` is free"
        });
    }
    let state: StateJson = found.node.get("/v1/state").await.ok()?;
    (state.peers == 0).then_some("your node is connected to no peer: check your own network")
}

fn handover_cause(cause: &str) -> &str {
    if cause == HandoverCause::Breakdown.name() {
        "the first car has had a breakdown"
    } else if cause == HandoverCause::Nearer.name() {
        "this car was nearer than the first"
    } else {
        cause
    }
}

fn seen_at(ride: &RideJson) -> Option<String> {
    let (point, at) = ride.seen_at.zip(ride.seen.as_ref())?;
    Some(format!("{},{} at {}", point.lat, point.lon, output::dated_clock(at)))
}

/// When the car is at the pickup, as far as its driver has said.
fn arrival(ride: &RideJson) -> Option<String> {
    // In whole minutes, so that `watch` does not print every second.
    let left = match ride.eta_ms?.div_ceil(60_000) {
        0 => format!("in {}", eta(0)),
        minutes => format!("in {minutes} min"),
    };
    Some(match ride.summary.role() {
        Some(Role::Rider) if ride.finishing_another_ride => format!("{FINISHING}, and is there {left}"),
        Some(Role::Rider) => format!("the car is there {left}"),
        _ => left,
    })
}

/// What a user must know while the node of the other side is not connected.
fn silence(ride: &RideJson) -> Option<&'static str> {
    let is_rider = ride.summary.role() == Some(Role::Rider);
    ride.silent.then_some(if is_rider && ride.summary.state() == Some(RideState::InProgress) {
        "the driver's node does not answer now.\n\
         When you are there, `hailmesh ride end` ends the ride without it"
    } else if is_rider {
        "the driver's node does not answer now.\n\
         The ride stays agreed: wait, or use `hailmesh ride cancel`"
    } else {
        "the rider's node does not answer now.\n\
         The ride stays agreed: go on, or call the rider"
    })
}

/// Prints a line for every change of a ride until it is over. If the user's own order replaces the ride, it goes on with
/// the next one.
pub(super) async fn watch(mut found: SelectedRide, out: Output) -> Result<Exit, Failure> {
    let mut stop = Signals::new()?;
    let order_path = personal_order(&found).await.map(|order| format!("/v1/orders/{}", order.order_key));
    let mut ticks = tokio::time::interval(POLL_INTERVAL);
    ticks.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    let mut before = String::new();
    loop {
        tokio::select! {
            _ = ticks.tick() => {}
            () = stop.next() => {
                out.remark(format!(
                    "ride {} goes on without this command; `hailmesh ride watch` follows it again",
                    called(&found.ride)
                ));
                return Ok(Exit::Interrupted);
            }
        }
        let ride: RideJson = found.node.get(&format!("/v1/rides/{}", found.ride.ride_id)).await?;
        let order: Option<OrderJson> = match &order_path {
            Some(path) if !ride.summary.is_open() => Some(found.node.get(path).await?),
            _ => None,
        };
        let is_order_looking = order.as_ref().is_some_and(is_looking);
        let next_ride =
            order.and_then(|order| order.ride).filter(|next| next.summary.ride_id != found.ride.ride_id);
        let mut line = format!("ride {} is {}", called(&ride.summary), state(&ride.summary));
        let fare = output::fare_of(&ride).filter(|_| ride.summary.state() == Some(RideState::Firm));
        line.extend(fare.map(|fare| format!(", for {fare}")));
        line.extend(arrival(&ride).map(|arrival| format!("; {arrival}")));
        let details = details(&found.node, &found.ride.ride_id).await?;
        line.extend(
            details
                .objections
                .iter()
                .map(ToString::to_string)
                .chain(refusal(&details))
                .chain(late_car::delay(details.delay_ms))
                .chain(late_car::dearer_car(&ride.summary, details.waits_for.as_ref()))
                .map(|text| format!("\n{text}")),
        );
        line.extend(warning(&found, &ride).await.map(|warning| format!("\n{warning}")));
        line.extend(silence(&ride).map(|silence| format!("\n{silence}")));
        let route = itinerary::of(&found).await?;
        line.extend(itinerary::fields(&route).iter().map(|(name, value)| format!("\n{name}: {value}")));
        if is_order_looking || next_ride.is_some() {
            line.push_str("\nyour node looks for another car");
        } else {
            line.extend(next_step_on(&ride, &route).map(|next| format!("\nnext: {next}")));
        }
        if line != before {
            if out.json {
                out.document(&ride)?;
            } else {
                out.line(&line)?;
            }
            before = line;
        }
        if let Some(next) = next_ride {
            found = SelectedRide::new(found.node, next.summary, next.price);
        } else if !ride.summary.is_open() && !is_order_looking {
            return Ok(Exit::Ok);
        }
    }
}

/// The open personal order that follows a ride, if the node can tell.
async fn personal_order(found: &SelectedRide) -> Option<OrderJson> {
    let orders: OrdersJson = found.node.get("/v1/orders").await.ok()?;
    let follows = |ride: &RideJson| ride.summary.ride_id == found.ride.ride_id;
    orders.items.into_iter().find(|order| order.personal && order.ride.as_ref().is_some_and(follows))
}
