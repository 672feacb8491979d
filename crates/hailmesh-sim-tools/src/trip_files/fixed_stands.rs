//! Stands that are chosen from all trips of a file, so that enough cars reach every pickup in time.

use hailmesh_sim::roads::Junction;
use hailmesh_sim::scenario::{
    CALL_LEAD_MAX_MS, DEFAULT_SEATS, Operations, Scenario, TripRequest, VehicleStart,
};

use super::cars::needs_large_cars;
use crate::fit::median;

/// The maximum number of pickups that are tried as the stand of each car.
const CANDIDATES_MAX: usize = 24;
/// The share of the allowed wait that a drive may take. The rest is for the agreement.
const DRIVE_SHARE: f64 = 0.9;
/// A drive is routed only if its estimate is within this multiple of the time that it may take.
const ESTIMATE_ERROR_MAX: u64 = 2;

/// A request, with how long it keeps its car and how long before its time a car may leave.
struct Job {
    trip: TripRequest,
    length_ms: u64,
    lead_ms: u64,
}

/// Cars at stands, which together pick up every request within a time if each returns after each ride.
/// The greedy choice gives each car the stand from which it serves most of the requests that remain. Some cars are
/// larger if four seats suffice for less than `seated_share` of the trips.
#[must_use]
pub fn plan_stands(
    operations: &Operations,
    scenario: &Scenario,
    within_ms: u64,
    seated_share: f64,
) -> Vec<VehicleStart> {
    let roads = &scenario.roads;
    let job = |(request, trip): (u32, &TripRequest)| Job {
        trip: *trip,
        length_ms: operations.end_ms(scenario, request) - trip.t_ms,
        lead_ms: operations.notice_ms(request).min(CALL_LEAD_MAX_MS),
    };
    let mut jobs: Vec<Job> = (0..).zip(&scenario.requests).map(job).collect();
    let routed_ms = |from, to, at_ms| u64::from(roads.drive_at(from, to, at_ms).ms);
    let pace = |&TripRequest { from_junction: from, to_junction: to, t_ms, .. }: &TripRequest| {
        routed_ms(from, to, t_ms) as f64 / f64::from(roads.line_m(from, to))
    };
    let pace_ms_per_m = median(scenario.requests.iter().map(pace)).unwrap_or_default();
    let estimate_ms = |from, to, _| (f64::from(roads.line_m(from, to)) * pace_ms_per_m) as u64;
    let reach_ms = (within_ms as f64 * DRIVE_SHARE) as u64;
    let needs_large_cars = needs_large_cars(scenario, seated_share);

    let mut cars = Vec::new();
    while let Some(stand) = (jobs.iter().step_by(jobs.len().div_ceil(CANDIDATES_MAX).max(1)))
        .map(|job| job.trip)
        .max_by_key(|trip| {
            let mut serves = shuttle(trip.from_junction, reach_ms, estimate_ms);
            jobs.iter().filter(|job| serves(job)).count()
        })
    {
        let mut serves = shuttle(stand.from_junction, reach_ms, routed_ms);
        let is_near = |job: &Job| {
            estimate_ms(stand.from_junction, job.trip.from_junction, 0)
                <= ESTIMATE_ERROR_MAX * (reach_ms + job.lead_ms)
        };
        let party = jobs.extract_if(.., |job| is_near(job) && serves(job)).map(|job| job.trip.party).max();
        let seats = party.filter(|_| needs_large_cars).unwrap_or_default().max(DEFAULT_SEATS);
        cars.push(VehicleStart { point: stand.from, junction: stand.from_junction, seats });
    }
    cars
}

/// A function that offers a car jobs in the order of their times, and says whether it takes one from its stand.
fn shuttle(
    stand: Junction,
    reach_ms: u64,
    drive_ms: impl Fn(Junction, Junction, u64) -> u64,
) -> impl FnMut(&Job) -> bool {
    let mut back_ms = 0;
    move |Job { trip, length_ms, lead_ms }| {
        let leave_ms = back_ms.max(trip.t_ms.saturating_sub(*lead_ms));
        let latest_ms = trip.t_ms + reach_ms;
        let arrival_ms =
            (leave_ms <= latest_ms).then(|| leave_ms + drive_ms(stand, trip.from_junction, leave_ms));
        let Some(arrival_ms) = arrival_ms.filter(|ms| *ms <= latest_ms) else { return false };
        let end_ms = arrival_ms.max(trip.t_ms) + length_ms;
        back_ms = end_ms + drive_ms(trip.to_junction, stand, end_ms);
        true
    }
}
