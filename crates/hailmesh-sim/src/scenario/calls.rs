//! When a car is called for each request, alike under every policy.
//!
//! A street ride is called at its time. For bookings, a plan is made each minute: in the order of their times, each
//! gets the nearest car that can be punctual, even one that has another trip first. A booking is called once its
//! planned car is free and has to leave. The policy then chooses the car.

use std::collections::BTreeSet;

use hailmesh_market::matching::DRIVE_MAX;

use super::{DEFAULT_SEATS, Operations, Scenario, TripRequest};
use crate::roads::{Junction, Roads};

/// The maximum time between the call of a booked car and its pickup.
pub const CALL_LEAD_MAX_MS: u64 = DRIVE_MAX.as_millis() as u64;
/// A booked car has this time to spare, and this part of its drive.
const CALL_MARGIN_MS: u64 = 300_000;
const DRIVE_MARGIN_DIVISOR: u64 = 5;
const PLAN_INTERVAL_MS: u64 = 60_000;
/// The maximum number of bookings in a plan. A taxi company with more within a few minutes has cars near all of them.
const PLANNED_BOOKINGS_MAX: usize = 256;
/// The maximum number of cars whose drive to one booking is routed, the nearest.
const ROUTED_CARS_MAX: usize = 8;

/// Where and when a car is free.
#[derive(Clone, Copy)]
struct PlannedCar {
    at: Junction,
    free_ms: u64,
    seats: u8,
}

/// The requests of a run for which no car has been called yet.
pub(crate) struct Calls {
    /// Each request after the time of its call. Until a plan brings it forward, that of a booking is the latest.
    queue: BTreeSet<(u64, u32)>,
    times_ms: Vec<u64>,
    /// The bookings in the queue that no plan has called.
    bookings: BTreeSet<u32>,
    /// The cars of the called requests, at their destinations.
    busy_cars: Vec<PlannedCar>,
    next_plan_ms: u64,
}

impl Calls {
    pub(crate) fn new(scenario: &Scenario, operations: &Operations) -> Self {
        let latest_ms = |(request, trip): (u32, &TripRequest)| {
            trip.t_ms.saturating_sub(operations.notice_ms(request).min(CALL_MARGIN_MS))
        };
        let times_ms: Vec<u64> = (0..).zip(&scenario.requests).map(latest_ms).collect();
        Self {
            queue: times_ms.iter().copied().zip(0..).collect(),
            bookings: (0..)
                .take(times_ms.len())
                .filter(|request| operations.notice_ms(*request) > 0)
                .collect(),
            times_ms,
            busy_cars: Vec::new(),
            next_plan_ms: 0,
        }
    }

    pub(crate) fn next_call_ms(&self) -> Option<u64> {
        self.queue.first().map(|(at_ms, _)| *at_ms)
    }

    /// When [`Calls::plan`] is due; never, without bookings.
    pub(crate) fn next_plan_ms(&self) -> Option<u64> {
        let first = *self.bookings.first()?;
        Some(self.next_plan_ms.max(self.times_ms[first as usize].saturating_sub(CALL_LEAD_MAX_MS)))
    }

    pub(crate) fn is_called(&self, request: u32) -> bool {
        self.times_ms.get(request as usize).is_some_and(|at_ms| !self.queue.contains(&(*at_ms, request)))
    }

    /// Takes the request of the next call.
    pub(crate) fn pop(&mut self, scenario: &Scenario, operations: &Operations) -> Option<u32> {
        let (_, request) = self.queue.pop_first()?;
        self.bookings.remove(&request);
        if !self.bookings.is_empty() {
            let TripRequest { to_junction: at, party, .. } = scenario.requests[request as usize];
            self.busy_cars.push(PlannedCar {
                at,
                free_ms: operations.end_ms(scenario, request),
                seats: party.max(DEFAULT_SEATS),
            });
        }
        Some(request)
    }

    /// Calls the bookings whose cars have to leave now. `free_cars` are the places and seats of the idle cars at work.
    pub(crate) fn plan(
        &mut self,
        scenario: &Scenario,
        operations: &Operations,
        now_ms: u64,
        free_cars: impl Iterator<Item = (Junction, u8)>,
    ) {
        self.next_plan_ms = now_ms + PLAN_INTERVAL_MS;
        self.busy_cars.retain(|car| car.free_ms > now_ms);
        let mut cars: Vec<_> =
            free_cars.map(|(at, seats)| PlannedCar { at, free_ms: now_ms, seats }).collect();
        cars.extend(&self.busy_cars);
        let lead_ms = |request: u32| scenario.requests[request as usize].t_ms.saturating_sub(now_ms);
        let upcoming =
            self.bookings.iter().copied().take_while(|request| lead_ms(*request) <= CALL_LEAD_MAX_MS);
        let known = upcoming.filter(|request| lead_ms(*request) <= operations.notice_ms(*request));
        for request in known.take(PLANNED_BOOKINGS_MAX).collect::<Vec<_>>() {
            let trip = &scenario.requests[request as usize];
            let Some((car, drive_ms)) = choose_car(&scenario.roads, &mut cars, trip) else { continue };
            if car.free_ms == now_ms
                && lead_ms(request) <= drive_ms + drive_ms / DRIVE_MARGIN_DIVISOR + CALL_MARGIN_MS
            {
                self.call(request, now_ms);
            }
            let late_ms = (car.free_ms + drive_ms).saturating_sub(trip.t_ms);
            car.free_ms = operations.end_ms(scenario, request) + late_ms;
            car.at = trip.to_junction;
        }
    }

    fn call(&mut self, request: u32, at_ms: u64) {
        let latest_ms = std::mem::replace(&mut self.times_ms[request as usize], at_ms);
        self.bookings.remove(&request);
        self.queue.remove(&(latest_ms, request));
        self.queue.insert((at_ms, request));
    }
}

/// The nearest car that can be punctual for a trip, or else the least late one, with its drive in milliseconds.
fn choose_car<'c>(
    roads: &Roads,
    cars: &'c mut [PlannedCar],
    trip: &TripRequest,
) -> Option<(&'c mut PlannedCar, u64)> {
    let mut fitting: Vec<_> =
        cars.iter_mut().filter(|car| car.seats >= trip.party && car.free_ms <= trip.t_ms).collect();
    fitting
        .sort_by_cached_key(|car| (roads.line_m(car.at, trip.from_junction), car.free_ms, car.at, car.seats));
    let mut late = Vec::new();
    for car in fitting.into_iter().take(ROUTED_CARS_MAX) {
        let drive_ms = u64::from(roads.drive_at(car.at, trip.from_junction, car.free_ms).ms);
        if car.free_ms + drive_ms <= trip.t_ms {
            return Some((car, drive_ms));
        }
        late.push((car, drive_ms));
    }
    late.into_iter().min_by_key(|(car, drive_ms)| car.free_ms + drive_ms)
}
