//! Where idle cars wait: in the middle of districts of equal demand, and at remote places such as an airport.

use super::{Scenario, TripRequest};
use crate::roads::Junction;

/// The number of latest pickups that stands follow.
const RECENT_PICKUPS: usize = 256;
/// Fewer pickups are not divided among stands, so that no car waits at a place of one trip.
const DIVIDED_PICKUPS_MIN: usize = 8;
/// Remote places get cars of their own while more of the pickups are out of reach.
const UNREACHED_PERCENT_MAX: usize = 3;
/// A car covers the straight line to any pickup at this speed or faster, metres a second.
const SPEED_MIN_MPS: f64 = 2.5;

/// The stand of each of so many cars; none before the first request.
pub(super) fn at(scenario: &Scenario, notices_ms: &[u64], cars: usize, at_ms: u64) -> Vec<Junction> {
    let past = scenario.requests.partition_point(|request| request.t_ms < at_ms);
    let recent = past.saturating_sub(RECENT_PICKUPS)..past;
    let mut pickups = scenario.requests[recent.clone()].to_vec();
    let stands = districts(&mut pickups, cars);

    // A booked car leaves in time from anywhere.
    let unbooked = recent.filter(|index| notices_ms.get(*index).is_none_or(|ms| *ms == 0));
    let mut distinct = stands.clone();
    distinct.dedup();
    let unreached =
        unbooked.map(|index| scenario.requests[index]).filter(|trip| !is_reached(scenario, &distinct, trip));
    let remote =
        remote_stands(scenario, unreached.collect(), pickups.len() * UNREACHED_PERCENT_MAX / 100, cars / 2);
    if remote.is_empty() {
        return stands;
    }
    pickups.retain(|trip| !remote.iter().any(|stand| is_near(scenario, *stand, trip)));
    [districts(&mut pickups, cars - remote.len()), remote].concat()
}

/// Up to `count_max` stands, each at the largest group of pickups that remains, until only `tolerated` pickups do.
fn remote_stands(
    scenario: &Scenario,
    mut pickups: Vec<TripRequest>,
    tolerated: usize,
    count_max: usize,
) -> Vec<Junction> {
    let mut stands = Vec::new();
    while pickups.len() > tolerated && stands.len() < count_max {
        let demand = |stand: &Junction| pickups.iter().filter(|trip| is_near(scenario, *stand, trip)).count();
        let Some(stand) = pickups.iter().map(|trip| trip.from_junction).max_by_key(demand) else { break };
        pickups.retain(|trip| !is_near(scenario, stand, trip));
        stands.push(stand);
    }
    stands
}

/// Whether a car from the nearest of these stands comes before the customer gives up.
fn is_reached(scenario: &Scenario, stands: &[Junction], trip: &TripRequest) -> bool {
    let nearest = stands.iter().min_by_key(|stand| scenario.roads.line_m(**stand, trip.from_junction));
    nearest.is_some_and(|stand| {
        is_near(scenario, *stand, trip)
            || u64::from(scenario.roads.drive_at(*stand, trip.from_junction, trip.t_ms).ms)
                <= scenario.patience_ms
    })
}

fn is_near(scenario: &Scenario, stand: Junction, trip: &TripRequest) -> bool {
    f64::from(scenario.roads.line_m(stand, trip.from_junction))
        <= SPEED_MIN_MPS * scenario.patience_ms as f64 / 1e3
}

/// The middles of one district for each car, found by cutting the pickups across their longer side again and again.
fn districts(pickups: &mut [TripRequest], cars: usize) -> Vec<Junction> {
    if cars < 2 || pickups.len() < DIVIDED_PICKUPS_MIN {
        return middle(pickups).map_or_default(|stand| vec![stand; cars]);
    }
    let quarter = pickups.len() / 4;
    let spread = |sorted: &[TripRequest], degrees: fn(&TripRequest) -> f64| {
        degrees(&sorted[3 * quarter]) - degrees(&sorted[quarter])
    };
    pickups.sort_by_key(|trip| trip.from.lon_e7());
    let width = spread(pickups, |trip| trip.from.lon()) * pickups[0].from.lat().to_radians().cos();
    pickups.sort_by_key(|trip| trip.from.lat_e7());
    if width > spread(pickups, |trip| trip.from.lat()) {
        pickups.sort_by_key(|trip| trip.from.lon_e7());
    }
    let half = cars / 2;
    let (first, second) = pickups.split_at_mut(pickups.len() * half / cars);
    [districts(first, half), districts(second, cars - half)].concat()
}

/// The pickup nearest to the median latitude and longitude of all.
pub fn middle(pickups: &mut [TripRequest]) -> Option<Junction> {
    let half = pickups.len().checked_sub(1)? / 2;
    let lat = pickups.select_nth_unstable_by_key(half, |trip| trip.from.lat_e7()).1.from.lat_e7();
    let lon = pickups.select_nth_unstable_by_key(half, |trip| trip.from.lon_e7()).1.from.lon_e7();
    let distance = |trip: &TripRequest| {
        trip.from.lat_e7().abs_diff(lat).saturating_add(trip.from.lon_e7().abs_diff(lon))
    };
    pickups.iter().map(|trip| (distance(trip), trip.from_junction)).min().map(|(_, junction)| junction)
}
