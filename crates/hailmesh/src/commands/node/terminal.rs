//! What a running node prints about its rides.

use std::io::IsTerminal as _;

use hailmesh_api::schemas::RideJson;
use hailmesh_api::update_event;
use hailmesh_market::{RideView, Role};
use hailmesh_node::home::Home;
use hailmesh_node::{NodeEvent, NodeHandle};
use hailmesh_wire::RideState;

use super::write_api_file;
use crate::commands::ride_words::{called, next_step_of};
use crate::commands::{events, itinerary};
use crate::output::Output;

/// Prints events: JSON lines on stdout, or text on stderr.
pub(super) async fn tell(
    node: NodeHandle,
    mut events: hailmesh_node::UpdateStream,
    home: Home,
    url: Option<String>,
    out: Output,
) {
    while let Some(update) = events.next().await {
        if let NodeEvent::Lagged { .. } = update.event {
            continue;
        }
        let mut event = update_event(&update);
        event.id += node.event_id_offset();
        // A new shift key is a new peer id (P17.4).
        if event.kind == "key_replaced"
            && let Some(url) = url.clone()
            && let Err(failure) = write_api_file(&node, &home, url).await
        {
            tracing::warn!("{}", failure.message);
        }
        if out.json {
            if out.document(&event).is_err() {
                return;
            }
        } else if !is_noise(&event)
            && matches!(
                event.kind.as_str(),
                "ride"
                    | "asked"
                    | "fare_disputed"
                    | "boarding_refused"
                    | "problem"
                    | "notice"
                    | "cloned"
                    | "evidence"
            )
        {
            out.remark(events::in_words(&with_price(&node, event.clone()).await));
            if let Some(more) = itinerary::of_event(&node, &event).await {
                out.remark(format!("         {more}"));
            }
            if let Some(next) = next(&node, &event).await {
                out.remark(format!("         next: {next}"));
            }
        }
    }
}

/// Adds to the event of a request what its fare means.
async fn with_price(
    node: &NodeHandle,
    mut event: hailmesh_api::schemas::EventJson,
) -> hailmesh_api::schemas::EventJson {
    if event.kind == "asked"
        && let Some(ride) = event.fields.get("ride_id").and_then(|ride| ride.as_str()?.parse().ok())
        && let Ok(Some(view)) = node.ride(ride).await
    {
        event.fields.insert("price".to_owned(), serde_json::json!(RideJson::new(&view, false).price));
    }
    event
}

/// The next step for the user of this node after a change of a ride.
async fn next(node: &NodeHandle, event: &hailmesh_api::schemas::EventJson) -> Option<String> {
    if let Some(step) = itinerary::step_after(node, event).await {
        return Some(step);
    }
    let ride = event.fields.get("ride_id")?.as_str()?.parse().ok()?;
    if !matches!(event.kind.as_str(), "ride" | "asked") {
        return None;
    }
    let ride = node.ride(ride).await.ok()??;
    let (_, own) = with_step(&ride).unzip();
    let plan = node.plan().await.unwrap_or_default();
    // When a ride ends, the driver goes on with its next one.
    let Some((_, first)) = plan.first().filter(|(_, first)| ride.state.is_over() && first.state.is_open())
    else {
        return own;
    };
    let (first, step) = with_step(first)?;
    let lines = own.into_iter().chain([format!("ride {}: {step}", called(&first.summary))]);
    Some(lines.collect::<Vec<_>>().join("\n         next: "))
}

/// The open rides, a driver's in the order of its plan, each with the user's next step.
pub(super) async fn open_rides(node: &NodeHandle) -> Vec<(RideJson, String)> {
    let mut rides: Vec<_> = node.plan().await.unwrap_or_default().into_iter().map(|(_, ride)| ride).collect();
    if rides.is_empty() {
        rides = node.rides().await.unwrap_or_default();
    }
    let mut steps = Vec::new();
    for ride in rides.iter().filter(|ride| ride.state.is_open()) {
        steps.extend(with_step(ride));
    }
    steps
}

/// A ride for the terminal, and its next step. They leave out codes when stderr is not a terminal, because it may end
/// up in a log.
fn with_step(ride: &RideView) -> Option<(RideJson, String)> {
    let shown = RideJson::new(ride, std::io::stderr().is_terminal());
    next_step_of(&shown, ride.drop.is_some()).map(|step| (shown, step))
}

/// Events that would repeat another line.
fn is_noise(event: &hailmesh_api::schemas::EventJson) -> bool {
    event.kind == "ride" && event.role() == Some(Role::Driver) && event.state() == Some(RideState::Requested)
}
