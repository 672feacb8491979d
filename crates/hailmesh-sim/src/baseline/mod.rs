//! Dispatchers that see everything: how good matches could be with central control.
//!
//! # The rules
//!
//! All cars stand idle at their start at time 0, and later where their last rider got out. A car
//! that is sent at `t` and takes `d` to the pickup is there at `t + d`, leaves when boarding is
//! over, and is idle again, at the destination, the moment it gets there. A car may be sent only
//! if it is in time: `t + d ≤ requested + patience`, the last millisecond included, and not after
//! the end of the run, and only if it has enough seats. A match is final, except with *rematch*.
//!
//! * **first-come**: a request takes the idle car with the least drive, at once, if it is
//!   in time; otherwise it waits. A car that gets idle goes to the oldest waiting request
//!   for which it is in time. At the same millisecond cars get idle first, then requests
//!   arrive in their order.
//! * **batched** and **nearest-pair**: at every whole multiple of the batch length after 0,
//!   the end of the run included. A batch knows the requests made and the cars that got
//!   idle before that millisecond, and leaves out the pairs that would be late. *batched*
//!   takes an assignment of maximum size and, among those, least total drive;
//!   *nearest-pair* takes the pair with the least drive, strikes both out, and so on.
//! * **rematch**: as *batched*, but a match is final only at the pickup. Each batch matches
//!   again the riders whose cars are still on their way, and these cars, from the next
//!   junction on. A rider who has a car keeps it or gets another, without exception; the
//!   other one may come later than the first, but in time. A car counts as 5 s nearer to the
//!   rider to whom it drives, so that riders do not change for nothing. A car that is not needed
//!   any more stops at the next junction and is idle.
//!
//! Ties go to the older request, then to the car with the lower index in the fleet. A
//! batch is the best *per batch*: nothing here looks ahead, so none is best over time.
//!
//! An idle car stands. With **+move** behind any of these names, every 20 s each car that
//! has been idle for as long may set out toward a rider who has waited for 10 s without a
//! car (`toward.rs` has the rule). It can be sent anywhere from the next junction on, and
//! otherwise stops where that rider waited.
//!
//! # Drivers who decide
//!
//! With [`run_with`] a rule's choice is an *offer* to a driver of the [`DriverModel`], and the car sets out at
//! the yes. Offers and answers take no time on a link.
//!
//! * A driver has one offer at a time. It expires as a node's request does. After a decline or an expiry the
//!   ride and the car are in the next batch, or with *first-come* are matched again at once.
//! * A ride goes to one driver, or to several: the assigned one and the nearest unassigned idle cars that are
//!   at most 20 s farther away. The first yes wins and clears the other screens.
//! * With *rematch* a rider's car is let go only at the yes of the next. A driver on the way to a pickup can be
//!   offered another rider, and turns once the first rider has another car. A change must also gain the mean
//!   time to decide.
//! * With *+move* drivers follow their share of the advice.
//!
//! # How far figures can be trusted
//!
//! When cars are scarce a run is chaotic: a tie the other way, or boarding that takes a few
//! milliseconds more, changes who is where an hour later. On a recorded rush hour such
//! changes move the mean wait by up to one per cent and the share served by 0.1 points.
//! Compare policies over several seeds.

mod assign;
mod dispatcher;
mod fleet;
mod toward;

use crate::city::SettingsError;
use crate::driver_model::{DriverCounts, DriverModel};
use crate::outcome::RunOutcome;
use crate::policy::{DISPATCHERS, Policy};
use crate::scenario::{Scenario, ScenarioError};

/// The most drivers who get the same offer, when several do. With two or five, riders wait about as long or
/// longer.
pub const SEVERAL_DRIVERS: u8 = 3;

/// Why a dispatcher with drivers who decide cannot run.
#[derive(Debug, Clone, PartialEq, thiserror::Error)]
#[non_exhaustive]
pub enum OfferError {
    /// The dispatcher cannot run, whatever the driver model.
    #[error(transparent)]
    Baseline(#[from] BaselineError),
    /// A value of the driver model is outside its bounds.
    #[error(transparent)]
    Drivers(#[from] SettingsError),
}

/// Why a dispatcher cannot run.
#[derive(Debug, Clone, PartialEq, thiserror::Error)]
pub enum BaselineError {
    /// The scenario does not have the fleet.
    #[error(transparent)]
    Scenario(#[from] ScenarioError),
    /// The policy has no dispatcher.
    #[error("policy {0} has no dispatcher: expected one of {known}", known = DISPATCHERS)]
    NotCentral(Policy),
}

/// Runs a scenario with a dispatcher. The seed chooses the fleet ([`Scenario::fleet`]) and
/// where idle cars go; nothing else is left to chance.
///
/// # Errors
/// When the fleet is none or larger than the scenario's, or the policy is `p2p`.
pub fn run(scenario: &Scenario, fleet: u32, seed: u64, policy: Policy) -> Result<RunOutcome, BaselineError> {
    dispatch(scenario, fleet, seed, policy, None).map(|(outcome, _)| outcome)
}

/// Runs a dispatcher with drivers who decide; at most `offer_to` get the same offer. With `None` it runs with one
/// and with [`SEVERAL_DRIVERS`], and returns the run with the shorter mean wait, lost requests included.
///
/// # Errors
/// The errors of [`run`], or a value of the driver model outside its bounds.
pub fn run_with(
    scenario: &Scenario,
    fleet: u32,
    seed: u64,
    policy: Policy,
    drivers: &DriverModel,
    offer_to: Option<u8>,
) -> Result<(RunOutcome, DriverCounts), OfferError> {
    drivers.check()?;
    let run = |most: u8| dispatch(scenario, fleet, seed, policy, Some((*drivers, most.max(1))));
    if let Some(most) = offer_to {
        return Ok(run(most)?);
    }
    let waited_ms = |(run, _): &(RunOutcome, DriverCounts)| -> u64 {
        run.rides.iter().map(|ride| ride.wait_ms().unwrap_or(run.patience_ms)).sum()
    };
    Ok(std::cmp::min_by_key(run(1)?, run(SEVERAL_DRIVERS)?, waited_ms))
}

fn dispatch(
    scenario: &Scenario,
    fleet: u32,
    seed: u64,
    policy: Policy,
    drivers: Option<(DriverModel, u8)>,
) -> Result<(RunOutcome, DriverCounts), BaselineError> {
    let Policy::Dispatcher { rule, moves } = policy else { return Err(BaselineError::NotCentral(policy)) };
    let cars = scenario.fleet(fleet, seed)?;
    let mut dispatcher = dispatcher::Dispatcher::new(scenario, &cars, seed, rule, moves, drivers);
    dispatcher.run();
    Ok(dispatcher.finish(policy))
}
