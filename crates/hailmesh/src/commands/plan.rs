//! A driver's plan in the terminal: which of two rides comes first, and which one a command means.

use std::io::{self, IsTerminal as _};

use hailmesh_api::schemas::{PlanJson, PlannedRideJson, RideJson, RideSummary};
use hailmesh_market::DriverStep;
use hailmesh_types::Role;

use super::prompt::ask;
use super::ride_words::{called, next_step};
use crate::client::Client;
use crate::exit::Failure;

/// A driver's rides in the order in which it serves them; empty for another node.
pub(super) async fn of(node: &Client) -> Result<Vec<PlannedRideJson>, Failure> {
    Ok(node.get::<PlanJson>("/v1/plan").await?.items)
}

fn step_of(planned: &PlannedRideJson) -> Option<DriverStep> {
    DriverStep::ALL.iter().copied().find(|step| step.name() == planned.step)
}

/// Who waits for the driver in an open ride that is agreed.
fn party(planned: &PlannedRideJson) -> Option<&'static str> {
    match step_of(planned).filter(|_| planned.ride.is_open())? {
        DriverStep::DriveToDestination => Some("your passenger"),
        DriverStep::AwaitSignature => Some("your passenger, who has the bill"),
        DriverStep::DriveToPickup | DriverStep::Board => Some("your next rider"),
        _ => None,
    }
}

/// Asks which ride a command means that cannot be undone, if the driver has two. A script is refused.
pub(super) fn ask_which(plan: &[PlannedRideJson], action: &str) -> Result<Option<String>, Failure> {
    let rides: Vec<_> =
        plan.iter().filter_map(|ride| Some(format!("{} ({})", called(&ride.ride), party(ride)?))).collect();
    let [first, second] = &rides[..] else { return Ok(None) };
    let both = format!("you have two rides: first {first}, then {second}");
    if !io::stdin().is_terminal() {
        return Err(Failure::usage(both).hint(format!("name one of them: `hailmesh ride {action} NAME`")));
    }
    let name = ask(&format!("{both}\nname of the ride for `{action}`: "))?;
    if name.is_empty() { Err(Failure::usage("no ride is named, so nothing is done")) } else { Ok(Some(name)) }
}

/// The ride of the driver's passenger among the open ones.
pub(super) fn on_board(plan: &[PlannedRideJson]) -> Option<&RideSummary> {
    let has_passenger = |ride: &&PlannedRideJson| {
        ride.ride.is_open()
            && matches!(step_of(ride), Some(DriverStep::DriveToDestination | DriverStep::AwaitSignature))
    };
    plan.iter().find(has_passenger).map(|ride| &ride.ride)
}

/// The driver's next step, if another ride than this one comes first.
pub(super) async fn step_of_other_ride(node: &Client, ride: &RideSummary) -> Result<Option<String>, Failure> {
    let plan = if ride.role() == Some(Role::Driver) { of(node).await? } else { Vec::new() };
    let other = plan.first().filter(|first| first.ride.ride_id != ride.ride_id && party(first).is_some());
    let Some(PlannedRideJson { ride: first, .. }) = other else { return Ok(None) };
    let whole: RideJson = node.get(&format!("/v1/rides/{}", first.ride_id)).await?;
    Ok(next_step(&whole).map(|next| format!("ride {}: {next}", called(first))))
}
