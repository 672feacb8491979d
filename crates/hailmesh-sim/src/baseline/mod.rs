//! Dispatchers that see everything: how good matches could be with central control.
//!
//! # The rules
//!
//! All cars stand idle at their start at time 0, and later where their last rider got out. A car
//! that is sent at `t` and takes `d` to the pickup is there at `t + d`, leaves when boarding is
//! over, and is idle again, at the destination, the moment it gets there. A car may be sent only
//! if it is in time: `t + d ≤ requested + patience`, the last millisecond included, and not after
//! the end of the run, and only if it has enough seats. A match is final, except with *rematch*.
//! In traffic, `d` is only expected. A rider whose car is not there in time is lost, and that car stops.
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
//! batch is the best *per batch*: no rule foresees a request, so none is best over time.
//!
//! An idle car stands, unless a taxi company's [`Operations`] return it.
//! With **+move** behind any of these names, every 20 s each car that
//! has been idle for as long may set out toward a rider who has waited for 10 s without a
//! car (`toward.rs` has the rule). It can be sent anywhere from the next junction on, and
//! otherwise stops where that rider waited.
//!
//! With *next rides*, a car counts as idle from ten minutes before its expected drop-off, and the rest of its ride is
//! part of `d`.
//!
//! # Drivers who decide
//!
//! With [`Options::drivers`] a rule's choice is an *offer* to a driver who decides, and the car sets out at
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
pub(crate) mod dispatcher;
mod fleet;
mod toward;

use crate::city::{Options, RunError, SettingsError};
use crate::driver_model::DriverCounts;
use crate::outcome::RunOutcome;
use crate::policy::{DISPATCHERS, Policy, Rule};
use crate::scenario::{Operations, Scenario};
use crate::traffic::Traffic;
use crate::unserved::Refusals;
use crate::{BuiltIn, Dispatcher};

/// The most drivers who get the same offer, when several do. With two or five, riders wait about as long or
/// longer.
pub const SEVERAL_DRIVERS: u8 = 3;

/// Runs a scenario with a dispatcher. The seed chooses the fleet ([`Scenario::fleet`]) and
/// where idle cars go; nothing else is left to chance.
///
/// # Errors
/// When the fleet is none or larger than the scenario's, or the policy is `p2p`.
pub fn run(scenario: &Scenario, fleet: u32, seed: u64, policy: Policy) -> Result<RunOutcome, RunError> {
    let ran = best_run((scenario, &Operations::default()), fleet, seed, policy, &Options::default(), None);
    ran.map(|ran| ran.outcome)
}

/// What came of a dispatcher's run.
pub(crate) struct Dispatched {
    pub(crate) outcome: RunOutcome,
    pub(crate) asked: DriverCounts,
    pub(crate) refusals: Refusals,
    pub(crate) first_car_ms: std::collections::BTreeMap<u32, u64>,
}

/// Runs a dispatcher with the drivers and prices of `options`; at most `offer_to` drivers get the same offer.
/// With `None` it runs with one and with [`SEVERAL_DRIVERS`], and returns the run with the shorter mean wait, lost
/// requests included.
pub(crate) fn best_run(
    firm: (&Scenario, &Operations),
    fleet: u32,
    seed: u64,
    policy: Policy,
    options: &Options,
    offer_to: Option<u8>,
) -> Result<Dispatched, RunError> {
    let run = |most: u8| dispatch(firm, fleet, seed, policy, options, most.max(1), None);
    if offer_to.is_some() || options.drivers.is_none() {
        return run(offer_to.unwrap_or(1));
    }
    let waited_ms = |Dispatched { outcome: run, .. }: &Dispatched| -> u64 {
        run.rides.iter().map(|ride| ride.wait_ms().unwrap_or(run.patience_ms)).sum()
    };
    Ok(std::cmp::min_by_key(run(1)?, run(SEVERAL_DRIVERS)?, waited_ms))
}

/// One run at the times of the policy, with its dispatcher or the user's `own`.
pub(crate) fn dispatch(
    (scenario, operations): (&Scenario, &Operations),
    fleet: u32,
    seed: u64,
    policy: Policy,
    options: &Options,
    offer_to: u8,
    own: Option<&mut dyn Dispatcher>,
) -> Result<Dispatched, RunError> {
    let Policy::Dispatcher { rule, moves } = policy else {
        return Err(SettingsError { what: "policy", value: policy.to_string(), expected: DISPATCHERS }.into());
    };
    options.check_prices()?;
    let cars = scenario.fleet(fleet, seed)?;
    let (mut built_in, every_s) = match rule {
        Rule::FirstCome => (BuiltIn::FirstCome, None),
        Rule::Batched { seconds } => (BuiltIn::Batched, Some(seconds)),
        Rule::NearestPair { seconds } => (BuiltIn::NearestPair, Some(seconds)),
        Rule::Rematch { seconds } => (BuiltIn::Rematch, Some(seconds)),
    };
    let by: &mut dyn Dispatcher = if let Some(own) = own { own } else { &mut built_in };
    let too_dear = (0..)
        .take(scenario.requests.len())
        .map(|rider| options.is_too_dear((scenario, operations), seed, rider))
        .collect();
    let drivers = options.drivers.map(|drivers| (drivers, offer_to));
    let mut run = dispatcher::Dispatch::new(
        (scenario, operations),
        fleet::Fleet::new(
            Traffic { roads: &scenario.roads, seed: options.has_traffic.then_some(seed) },
            &cars,
        ),
        seed,
        by.rematches(),
        too_dear,
        moves,
        drivers,
    );
    run.has_next_rides = options.has_next_rides && by.looks_ahead();
    run.search_limit_ms = options.search_limit_ms;
    match every_s {
        Some(seconds) => run.in_batches(seconds, by)?,
        None => run.first_come(),
    }
    Ok(run.finish(policy))
}
