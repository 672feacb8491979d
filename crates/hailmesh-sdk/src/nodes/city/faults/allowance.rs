//! Keeps the faults of a run within what a right program survives.

use std::time::Duration;

use hailmesh_sim::city::OpenRun;

use super::fault::{Fault, FaultKind, Strike};
use super::plan::SHORT_OUTAGE;
use crate::node::RideId;

/// Maximum number of faults in a run.
const FAULTS_MAX: usize = 100;
/// No fault is begun that would end later than this after a waiting passenger's order. That leaves half of an order's
/// default deadline for finding another car. A test that allows longer outages raises it.
const WAIT_MAX: Duration = Duration::from_mins(15);
/// About how long a node takes to give up a car that has vanished.
const VANISHED_CAR_LOSS: Duration = Duration::from_mins(8);
/// Of so many simulated cars, at most one cancels or vanishes.
const CARS_PER_LOST_CAR: usize = 4;

/// Whether a fault that is aimed at this ride may strike now, after the earlier strikes.
pub(super) fn allows(
    run: &OpenRun,
    now: Duration,
    outage_max: Duration,
    earlier: &[Strike],
    (fault, ride): (&Fault, Option<RideId>),
) -> bool {
    let loss_max = WAIT_MAX.max(outage_max.saturating_add(outage_max / 4));
    let ends_in_time = now + fault.length <= Duration::from_millis(run.demand_end_ms());
    let waits =
        run.waiting_orders().filter(|(waiting, _)| !fault.kind.strikes_car() || Some(*waiting) == ride);
    let wait = Duration::from_millis(waits.map(|(_, wait_ms)| wait_ms).max().unwrap_or(0));
    let of_kinds = |kinds: [FaultKind; 2]| {
        earlier.iter().map(|strike| strike.fault).filter(move |it| kinds.contains(&it.kind))
    };
    let has_spare_car = of_kinds([FaultKind::CarCancels, FaultKind::CarVanishes]).count()
        < run.fleet() as usize / CARS_PER_LOST_CAR;
    let outages: Duration =
        of_kinds([FaultKind::Crash, FaultKind::CutLink]).map(|outage| outage.length).sum();
    let is_survivable = match fault.kind {
        FaultKind::Crash | FaultKind::CutLink => {
            let is_short_enough =
                fault.length <= SHORT_OUTAGE.end || wait.max(outages) + fault.length <= loss_max;
            // A node counts only the silence that it has seen, so even a short outage begins that count again.
            is_short_enough
                && wait_for_vanished_car(run, earlier)
                    .is_none_or(|wait| wait + fault.length + VANISHED_CAR_LOSS <= loss_max)
        }
        FaultKind::SlowLink | FaultKind::CarStalls => wait + fault.length <= loss_max,
        FaultKind::CarCancels => has_spare_car && wait <= loss_max,
        FaultKind::CarVanishes => has_spare_car && wait + VANISHED_CAR_LOSS <= loss_max,
    };
    earlier.len() < FAULTS_MAX && ends_in_time && is_survivable
}

/// The longest wait so far of a passenger whose car has vanished.
fn wait_for_vanished_car(run: &OpenRun, earlier: &[Strike]) -> Option<Duration> {
    let has_vanished =
        |ride| earlier.iter().any(|it| it.fault.kind == FaultKind::CarVanishes && it.ride == Some(ride));
    let waits = run.waiting_orders().filter(|(ride, _)| has_vanished(*ride));
    waits.map(|(_, wait_ms)| Duration::from_millis(wait_ms)).max()
}
