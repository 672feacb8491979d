//! Sends an action on a ride to the node, and prints its result.

use std::time::Duration;

use hailmesh_api::schemas::{ItineraryJson, RideDetailsJson, RideJson, RideSummary};
use hailmesh_types::Role;
use hailmesh_wire::RideState;
use serde::Serialize;

use super::ride_words::{
    UNDELIVERED, bill_items, called, commands_for, cost, is_confirmed, next_step, state,
};
use super::select_ride::{self, SelectedRide};
use super::{itinerary, plan, unusual};
use crate::client::{Client, CodedFailure};
use crate::exit::{Exit, Failure};
use crate::output::{self, Output};

/// How often, and how many times, a command looks whether its note has arrived.
const DELIVERY_POLL_INTERVAL: Duration = Duration::from_millis(250);
const DELIVERY_POLLS_MAX: usize = 12;

pub(super) async fn details(node: &Client, ride: &str) -> Result<RideDetailsJson, Failure> {
    node.get(&format!("/v1/rides/{ride}/details")).await
}

/// Sends an action. A refusal names the ride as its user does, and says the next step.
pub(super) async fn post(
    found: &SelectedRide,
    action: &str,
    body: &impl Serialize,
) -> Result<RideJson, Failure> {
    post_sum(found, action, body, false).await
}

/// As [`post`], for an action with a sum that its user may have confirmed.
pub(super) async fn post_sum(
    found: &SelectedRide,
    action: &str,
    body: &impl Serialize,
    is_sure: bool,
) -> Result<RideJson, Failure> {
    let SelectedRide { node, ride, .. } = found;
    let path = format!("/v1/rides/{}", ride.ride_id);
    let (refused, code) = match unusual::post(found, action, body, is_sure).await {
        Ok(after) => return Ok(after),
        Err(CodedFailure { failure, code }) => (node.named(failure).await, code),
    };
    if code == "busy"
        && let Some(first) = plan::on_board(&plan::of(node).await?).map(called)
    {
        let text = format!("another ride is under way: ride {first} comes first, and has no bill yet");
        return Err(Failure { message: text, ..refused }
            .hint(format!("`hailmesh ride complete {first}` sends the bill")));
    }
    if refused.exit != Exit::Failed || refused.hint.is_some() {
        return Err(refused);
    }
    // The ride's next step is no hint for a refused rating.
    if action == "rate" {
        return Err(refused);
    }
    let Ok(now) = node.get::<RideJson>(&path).await else { return Err(refused) };
    if matches!(code.as_str(), "several_bills" | "claim_needs_total")
        && let Some(bill) = now.summary.claimed.as_ref().or(now.total.as_ref())
    {
        let sum = output::money(bill).replace(' ', "");
        return Err(Failure::usage(format!("{}: add --total {sum}", refused.message)));
    }
    if code == "rider_unreachable" {
        return Err(refused.hint("ask the rider to open the app: the ride begins when it answers"));
    }
    if action == "board" && select_ride::fits("board", &now.summary) {
        return Err(refused.hint("ask the rider for the code again"));
    }
    let possible = commands_for(&details(node, &ride.ride_id).await?.actions);
    Err(match next_step(&now) {
        Some(next) => refused.hint(next),
        None if !possible.is_empty() && now.summary.state() != Some(RideState::InProgress) => {
            refused.hint(format!("possible now: {possible}"))
        }
        None if now.summary.state() == Some(RideState::InProgress) => {
            refused.hint("the driver ends the ride; `hailmesh ride end` ends it without the driver")
        }
        None if now.summary.is_open() => refused.hint("`hailmesh ride show` says how it stands"),
        None => refused.hint("it is over; `hailmesh ride list` shows all rides"),
    })
}

/// Prints the state of a ride after an action, and the user's next step.
pub(super) async fn print_step(
    found: &SelectedRide,
    action: &str,
    after: &RideJson,
    out: Output,
) -> Result<(), Failure> {
    let is_answer = ["accept", "correct", "decline"].iter().any(|answer| action.starts_with(answer));
    let delivered =
        if is_answer && !found.ride.is_open() { Some(await_delivery(found, out).await?) } else { None };
    let after = delivered.as_ref().unwrap_or(after);
    if out.json {
        out.document(after)?;
        return unanswered(action, &after.summary);
    }
    if action == "rate" {
        return out.line(format!("ride {} is rated", called(&after.summary)));
    }
    out.line(format!("ride {} is {}", called(&after.summary), state(&after.summary)))?;
    unanswered(action, &after.summary)?;
    if action == "complete"
        && let Some(total) = &after.total
    {
        let items = details(&found.node, &found.ride.ride_id).await?.bill.as_ref().and_then(bill_items);
        let items = items.map_or_default(|items| format!(" ({items})"));
        out.remark(format!("your bill is {}{items}", output::money(total)));
    } else if after.corrected && is_answer {
        out.remark(format!("its cost is {}", cost(&after.summary, after.price.as_ref())));
    }
    if let Some(next) = next_step_on(after, &itinerary::of(found).await?) {
        out.remark(format!("next: {next}"));
    }
    if let Some(next) = plan::step_of_other_ride(&found.node, &after.summary).await? {
        out.remark(format!("next: {next}"));
    }
    Ok(())
}

/// The user's next step in a ride with stops and changes.
pub(super) fn next_step_on(ride: &RideJson, route: &ItineraryJson) -> Option<String> {
    let is_driving = ride.total.is_none() && ride.next.as_ref()?.action.as_deref() == Some("complete");
    itinerary::drivers_step(route, called(&ride.summary)).filter(|_| is_driving).or_else(|| next_step(ride))
}

/// Gives a note about an ended ride a moment to arrive and to be answered. Returns the ride as it stands then, and
/// tells the user if the other side does not have the note.
async fn await_delivery(found: &SelectedRide, out: Output) -> Result<RideJson, Failure> {
    let mut is_delivered = false;
    for _ in 0..DELIVERY_POLLS_MAX {
        is_delivered = !details(&found.node, &found.ride.ride_id).await?.undelivered;
        tokio::time::sleep(DELIVERY_POLL_INTERVAL).await;
        if is_delivered {
            break;
        }
    }
    if !is_delivered {
        out.remark(format!("warning: {UNDELIVERED}"));
    }
    found.node.get(&format!("/v1/rides/{}", found.ride.ride_id)).await
}

/// The failure of an action that the node has accepted, but that the other side has not
/// answered as it must.
fn unanswered(action: &str, after: &RideSummary) -> Result<(), Failure> {
    match action {
        "board" if !matches!(after.state(), Some(RideState::InProgress | RideState::Completed)) => {
            Err(Failure::failed("the rider's node has not confirmed the code yet")
                .hint("your node retries automatically; `hailmesh ride show` says when it has the answer"))
        }
        "accept" if after.role() == Some(Role::Rider) => Ok(()),
        "accept" if after.state() == Some(RideState::Released) => Err(Failure::new(
            Exit::NoMatch,
            "the rider does not need your car any more, and has perhaps taken another: you are free again",
        )),
        "accept" if !is_confirmed(after) && !after.is_open() => {
            Err(Failure::new(Exit::NoMatch, "the rider has not confirmed in time: you are free again"))
        }
        _ => Ok(()),
    }
}
