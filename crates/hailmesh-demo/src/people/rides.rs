//! What simulated people ask their nodes about a ride.

use std::time::Duration;

use hailmesh_market::{Action, NoteCommand, RideId, RideOrder, RideView};
use hailmesh_node::NodeHandle;
use hailmesh_types::{GeoPoint, Private, Text};
use hailmesh_wire::RideState;

/// Timeout of a step of a ride that waits for no person and no drive.
pub(super) const STEP_TIMEOUT: Duration = Duration::from_secs(20);
/// How long a rider searches for a driver.
pub(super) const SEARCH_TIMEOUT: Duration = Duration::from_secs(20);

/// The order of a simulated rider.
pub fn ride_request(from: GeoPoint, to: GeoPoint) -> RideOrder {
    RideOrder {
        patience: hailmesh_types::Duration::from_millis(SEARCH_TIMEOUT.as_millis() as u32),
        ..RideOrder::new(from, Some(to))
    }
}

/// Waits for the bill, and returns the ride once the rider has signed it.
pub async fn pay(node: &NodeHandle, ride: RideId) -> Result<RideView, String> {
    pay_within(node, ride, STEP_TIMEOUT).await
}

/// [`pay`] for a bill that may take this long to come.
pub(super) async fn pay_within(node: &NodeHandle, ride: RideId, wait: Duration) -> Result<RideView, String> {
    // The node asks its user about a ride that ends early, as each longer one does in compressed time, and about a toll.
    let is_billed = |view: &RideView| view.state == RideState::Completed || view.doubt.is_some();
    let bill = reach_within(node, ride, is_billed, wait).await?;
    if let Some(total) = bill.total.filter(|_| bill.doubt.is_some() && !bill.signed) {
        node.execute(Action::AcceptFare(ride, total)).await.map_err(said)?;
    }
    reach(node, ride, |view| view.state == RideState::Completed).await
}

/// Where a driver's ride leads next: to the pickup, a stop or the destination.
pub(crate) async fn next_place(node: &NodeHandle, view: &RideView) -> Option<GeoPoint> {
    match view.state {
        RideState::Firm | RideState::EnRoute | RideState::Arrived => Some(view.pickup?.0),
        RideState::InProgress => {
            let itinerary = node.itinerary(view.ride).await.ok()?;
            Some(itinerary.ahead().next().map(|place| place.point).or(view.drop)?.0)
        }
        _ => None,
    }
}

/// Sends a message to the other side of a ride. Its node may take none.
pub(super) async fn write(node: &NodeHandle, ride: RideId, text: &str) {
    let _refused = node.execute(NoteCommand::Text(ride, Private(Text::new(text).unwrap_or_default()))).await;
}

/// A ride as its node shows it.
pub async fn known(node: &NodeHandle, ride: RideId) -> Result<RideView, String> {
    node.ride(ride).await.map_err(said)?.ok_or_else(|| "the ride is unknown".to_owned())
}

/// Waits until a ride is in the wanted state.
pub async fn reach(
    node: &NodeHandle,
    ride: RideId,
    wanted: impl Fn(&RideView) -> bool,
) -> Result<RideView, String> {
    reach_within(node, ride, wanted, STEP_TIMEOUT).await
}

/// [`reach`] for a state that may take this long to come.
pub(super) async fn reach_within(
    node: &NodeHandle,
    ride: RideId,
    wanted: impl Fn(&RideView) -> bool,
    wait: Duration,
) -> Result<RideView, String> {
    let view = node.wait_ride(ride, |view| wanted(view) || view.state.is_over(), wait).await.map_err(said)?;
    let view = view.ok_or_else(|| "the ride is unknown".to_owned())?;
    if wanted(&view) { Ok(view) } else { Err(format!("the ride got no further than {}", view.state)) }
}

/// Why a search has found no car, in one line.
pub fn reasons(view: &RideView) -> String {
    let Some(no_match) = &view.no_match else { return "no reason was given".to_owned() };
    let answers: Vec<String> = no_match.answers.iter().map(|(reason, n)| format!("{n} × {reason}")).collect();
    let found = &no_match.explain;
    format!(
        "{} offers heard, {} in range, {} asked, answers: {}",
        found.heard,
        found.in_range,
        no_match.asked,
        if answers.is_empty() { "none".to_owned() } else { answers.join(", ") }
    )
}

/// The text of an error.
pub fn said(error: impl std::fmt::Display) -> String {
    error.to_string()
}
