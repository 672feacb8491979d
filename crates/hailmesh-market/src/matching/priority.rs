//! Which rider a car serves first (P5.17): the one with the least *weighted drive*.
//!
//! The nearest rider frees the car soonest, so all riders together wait least if it wins.

use hailmesh_types::Duration;

use super::TOLD_DRIVE_STEP;

/// The drive to a rider without a car counts as this much longer.
const BASE_DRIVE: Duration = Duration::from_secs(30);
/// A rider who can spare less time than this may get no later car, so its drive weighs up to so many percent less.
const SPARE_TIME_MAX: Duration = Duration::from_mins(15);
const URGENT_RELIEF_PERCENT: u64 = 40;
/// The weight of the drive to a rider who changes its car, percent. That frees another car.
const CHANGE_WEIGHT_PERCENT: u64 = 70;
/// A driver believes a weighted drive down to this part of its own estimate, less what a cell hides.
const CREDIBLE_DIVISOR: u32 = 3;
const PICKUP_CELL_DRIVE: Duration = Duration::from_mins(2);
/// A turn is the geometric mean of the weighted drive and this time: a second for 100 s, two for 400 s.
const TURN_SCALE: Duration = Duration::from_millis(10);
/// What a REQUEST takes over a new connection through a relay.
const REQUEST_LATENCY: Duration = Duration::from_secs(1);
/// Among many riders a car is taken before the farther ones are needed. For each other rider, they ask a second
/// later for every so many seconds beyond the nearby drive.
const CROWD_DIVISOR: u64 = 2_000;
const NEARBY_DRIVE_MAX: Duration = Duration::from_secs(50);
/// The maximum number of other nodes that delay a turn: they may not exist.
const COUNTED_NODES_MAX: usize = 100;

/// The weighted drive to a rider who has no car, and needs one within `limit`.
pub(crate) fn weighted_drive(drive: Duration, limit: Duration) -> Duration {
    let plain = ms(drive.saturating_add(BASE_DRIVE));
    // A drive that only just fits may be in vain, so it weighs up to four times as much.
    let needed_percent = (plain * 100 / ms(limit).max(1)).min(100);
    let risk_percent = 100 + 3 * (needed_percent.pow(5) / 100_u64.pow(4)).pow(2) / 100;
    let spare = limit.saturating_sub(drive);
    let relief_percent =
        URGENT_RELIEF_PERCENT * ms(SPARE_TIME_MAX.saturating_sub(spare)) / ms(SPARE_TIME_MAX);
    time(plain * risk_percent * (100 - relief_percent) / 10_000)
}

/// The weighted drive to a rider who would leave another car.
pub(crate) fn weighted_change(drive: Duration) -> Duration {
    time(ms(drive) * CHANGE_WEIGHT_PERCENT / 100)
}

/// A drive as one node tells it to another.
pub(crate) fn rounded(drive: Duration) -> Duration {
    time((ms(drive) + ms(TOLD_DRIVE_STEP.half())) / ms(TOLD_DRIVE_STEP) * ms(TOLD_DRIVE_STEP))
}

/// The weighted drive that counts for a driver with this estimate of the drive.
pub(crate) fn credible(told: Option<Duration>, drive: Duration) -> Duration {
    let least = drive.saturating_sub(PICKUP_CELL_DRIVE).as_millis() / CREDIBLE_DIVISOR;
    told.map_or(drive.saturating_add(BASE_DRIVE), |told| told.max(Duration::from_millis(least)))
}

/// How long after a car has become free a rider asks it, among so many other riders.
pub(crate) fn ask_delay(weighted: Duration, riders: usize) -> Duration {
    let beyond = ms(weighted.saturating_sub(NEARBY_DRIVE_MAX));
    let in_crowd = beyond * riders.min(COUNTED_NODES_MAX) as u64 / CROWD_DIVISOR;
    time((ms(weighted) * ms(TURN_SCALE)).isqrt().max(in_crowd))
}

/// How long after a car has become free its node shows a REQUEST: by then the better ones have arrived.
pub(crate) fn show_delay(weighted: Duration) -> Duration {
    ask_delay(weighted.saturating_mul(2), 0).saturating_add(REQUEST_LATENCY)
}

fn ms(time: Duration) -> u64 {
    time.as_millis().into()
}

fn time(ms: u64) -> Duration {
    Duration::from_millis(u32::try_from(ms).unwrap_or(u32::MAX))
}
