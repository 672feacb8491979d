//! Cars, waiting requests, and sending one to the other.

pub(crate) mod batch;
mod offers;
mod rules;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap};

use hailmesh_market::matching::NEXT_RIDE_LEAD_MAX;
use hailmesh_types::Duration;

use self::offers::Offers;
use super::Dispatched;
use super::fleet::Fleet;
use super::toward::toward;
use crate::draws::Draws;
use crate::driver_model::DriverModel;
use crate::outcome::{RideOutcome, RunOutcome};
use crate::policy::Policy;
use crate::scenario::{Calls, Operations, Scenario, TripRequest};
use crate::unserved::Refusals;

/// How often idle cars look whether to move, and how long a car is idle before it does,
/// milliseconds.
const REPOSITION_INTERVAL_MS: u64 = 20_000;
/// How long a rider has waited before idle cars come nearer, milliseconds.
const REPOSITION_WAIT_MIN_MS: u64 = 10_000;

/// The state of a run with a dispatcher.
pub(super) struct Dispatch<'a> {
    scenario: &'a Scenario,
    seed: u64,
    /// Whether a car on its way can still be sent elsewhere.
    rematches: bool,
    pub(super) has_next_rides: bool,
    pub(super) search_limit_ms: Option<u32>,
    first_car_ms: BTreeMap<u32, u64>,
    /// Whether each request's fare is above its rider's limit.
    too_dear: Vec<bool>,
    fleet: Fleet<'a>,
    /// Idle cars, in no order.
    idle: Vec<u32>,
    /// Since when each car is idle, if it is.
    idle_since: Vec<u64>,
    /// When idle cars look next whether to move; none: they never do.
    next_look: Option<u64>,
    /// Cars at work and when they are idle again.
    busy: BinaryHeap<Reverse<(u64, u32)>>,
    /// Requests without a car, the oldest first.
    waiting: Vec<u32>,
    /// Requests with a car on its way that can still be sent elsewhere.
    coming: Vec<u32>,
    offers: Offers,
    calls: Calls,
    operations: &'a Operations,
    /// When each car last looked whether to return to its stand.
    looked_ms: Vec<u64>,
    rides: Vec<RideOutcome>,
    events: u64,
    trace: blake3::Hasher,
}

/// What happens, for the trace.
#[derive(Clone, Copy)]
enum Event {
    Requested,
    Sent,
    PickedUp,
    Idle,
    Lost,
    Moved,
    Offered,
}

const NONE: u32 = u32::MAX;

impl<'a> Dispatch<'a> {
    pub(super) fn new(
        (scenario, operations): (&'a Scenario, &'a Operations),
        fleet: Fleet<'a>,
        seed: u64,
        rematches: bool,
        too_dear: Vec<bool>,
        moves: bool,
        drivers: Option<(DriverModel, u8)>,
    ) -> Self {
        let cars = fleet.size() as usize;
        let rides = scenario.requests.iter().zip(0..).map(|(request, number)| RideOutcome {
            request: number,
            requested_ms: request.t_ms,
            vehicle: None,
            matched_ms: None,
            changes: 0,
            promised_ms: None,
            picked_up_ms: None,
            dropped_ms: None,
            set_out: None,
            from: request.from_junction,
            to: request.to_junction,
            pickup_m: 0,
            pickup_ms: 0,
            trip_m: 0,
            trip_ms: 0,
        });
        Self {
            scenario,
            seed,
            rematches,
            has_next_rides: false,
            search_limit_ms: None,
            first_car_ms: BTreeMap::new(),
            too_dear,
            fleet,
            idle: (0..).take(cars).collect(),
            idle_since: vec![0; cars],
            next_look: moves.then_some(REPOSITION_INTERVAL_MS),
            busy: BinaryHeap::new(),
            waiting: Vec::new(),
            coming: Vec::new(),
            offers: Offers::new(scenario.requests.len(), cars, drivers),
            calls: Calls::new(scenario, operations),
            operations,
            looked_ms: vec![0; cars],
            rides: rides.collect(),
            events: 0,
            trace: blake3::Hasher::new(),
        }
    }

    pub(super) fn finish(mut self, policy: Policy) -> Dispatched {
        let end_ms = self.scenario.end_ms();
        self.pick_up_until(end_ms);
        self.fleet.advance(end_ms);
        for number in std::mem::take(&mut self.waiting) {
            self.note(Event::Lost, end_ms, number, NONE);
        }
        let outcome = RunOutcome {
            policy,
            fleet: self.fleet.size(),
            seed: self.seed,
            rides: self.rides,
            patience_ms: self.scenario.patience_ms,
            run_ms: end_ms,
            empty_m: self.fleet.empty_m,
            full_m: self.fleet.full_m,
            traffic: None,
            moments: Vec::new(),
            events: self.events,
            trace_hash: *self.trace.finalize().as_bytes(),
        };
        let too_dear =
            (0..).zip(&self.too_dear).filter(|(_, is_too_dear)| **is_too_dear).map(|(number, _)| number);
        let refusals = Refusals { declined: self.offers.refused, too_dear: too_dear.collect() };
        Dispatched { outcome, asked: self.offers.counts, refusals, first_car_ms: self.first_car_ms }
    }

    fn request(&self, number: u32) -> &'a TripRequest {
        &self.scenario.requests[number as usize]
    }

    /// The last moment at which a car may be at the pickup.
    fn limit(&self, number: u32) -> u64 {
        (self.request(number).t_ms + self.scenario.patience_ms).min(self.scenario.end_ms())
    }

    /// The last moment at which a rider takes a car.
    fn search_end_ms(&self, number: u32) -> u64 {
        let limit_ms = self.search_limit_ms.filter(|_| !self.first_car_ms.contains_key(&number));
        limit_ms.map_or(u64::MAX, |ms| self.request(number).t_ms + u64::from(ms)).min(self.limit(number))
    }

    fn plan_calls(&mut self, now: u64) {
        self.fleet.advance(now);
        let is_free =
            |car: &&u32| self.idle_since[**car as usize] <= now && self.operations.works(**car, now);
        let free =
            self.idle.iter().filter(is_free).map(|car| (self.fleet.junction(*car), self.fleet.seats(*car)));
        self.calls.plan(self.scenario, self.operations, now, free);
    }

    fn receive(&mut self, now: u64) -> u32 {
        let number = self.calls.pop(self.scenario, self.operations).expect("the caller saw one");
        self.note(Event::Requested, now, number, NONE);
        number
    }

    fn free_one(&mut self, now: u64) -> u32 {
        let Reverse((at, car)) = self.busy.pop().expect("the caller saw one");
        self.idle_since[car as usize] = at.max(self.fleet.nears_drop_off_ms(car, Duration::ZERO));
        self.offers.sent_to[car as usize] = None;
        self.note(Event::Idle, now, NONE, car);
        car
    }

    fn lose_the_late(&mut self, now: u64) {
        let waiting = std::mem::take(&mut self.waiting);
        let (kept, late) = waiting
            .into_iter()
            .partition(|&number| self.search_end_ms(number) >= now && !self.too_dear[number as usize]);
        self.waiting = kept;
        let late: Vec<u32> = late;
        for number in late {
            self.note(Event::Lost, now, number, NONE);
        }
    }

    /// How long this car takes to this request, milliseconds, if it works, is in time and has the seats.
    fn in_time(&self, now: u64, car: u32, number: u32) -> Option<u32> {
        let request = self.request(number);
        let has_seats = self.fleet.has_seats(car, request);
        let is_coming = self.rides[number as usize].vehicle == Some(car);
        let works = is_coming || self.operations.works(car, now);
        let ms = (has_seats && works).then(|| self.fleet.reach_ms(car, now, request.from_junction))?;
        (is_coming || now + u64::from(ms) <= self.limit(number)).then_some(ms)
    }

    /// A car's drive to a request, milliseconds, if it can get the ride. A driver who decides must be free, with time.
    fn drive_ms(&self, now: u64, car: u32, number: u32) -> Option<u32> {
        match &self.offers.drivers {
            Some(drivers) if self.rides[number as usize].vehicle != Some(car) => {
                let ms = self.offers.allows(number, car).then(|| self.in_time(now, car, number))??;
                (now + u64::from(drivers.decision_ms.0) + u64::from(ms) <= self.limit(number)).then_some(ms)
            }
            _ => self.in_time(now, car, number),
        }
    }

    /// Sends an idle car, which is then no longer idle, and whose rider no longer waits for one.
    fn take_and_send(&mut self, now: u64, number: u32, car: u32) {
        self.waiting.retain(|other| *other != number);
        if let Some(index) = self.idle.iter().position(|other| *other == car) {
            self.idle.swap_remove(index);
        }
        self.offers.sent_to[car as usize] = Some(number);
        self.send(now, number, car);
    }

    fn send(&mut self, now: u64, number: u32, car: u32) {
        let request = self.request(number);
        let expected_ms = now + u64::from(self.fleet.reach_ms(car, now, request.from_junction));
        let (set_out, left_ms, pickup) = self.fleet.set_out(car, now, request.from_junction);
        self.note(Event::Sent, now, number, car);
        self.first_car_ms.entry(number).or_insert(now.saturating_sub(request.t_ms));
        let ride = &mut self.rides[number as usize];
        ride.changes += u32::from(ride.vehicle.is_some());
        ride.vehicle = Some(car);
        ride.matched_ms = Some(now);
        let picked_up_ms = request.t_ms.max(left_ms + u64::from(pickup.ms));
        ride.promised_ms.get_or_insert(request.t_ms.max(expected_ms));
        ride.picked_up_ms = Some(picked_up_ms);
        ride.set_out = Some(set_out);
        (ride.pickup_m, ride.pickup_ms) = (pickup.m, pickup.ms);
        if self.rematches {
            self.coming.push(number);
        } else {
            self.pick_up(number, car, picked_up_ms);
        }
    }

    /// From here on nothing can change.
    fn pick_up(&mut self, number: u32, car: u32, picked_up_ms: u64) {
        if picked_up_ms > self.limit(number) {
            return self.miss(number, car);
        }
        let request = self.request(number);
        let left_ms = picked_up_ms + self.scenario.boarding_ms;
        let trip = self.fleet.traffic.drive(request.from_junction, request.to_junction, left_ms);
        let hire_ms = self.operations.hire_ms(number);
        let dropped_ms = left_ms + u64::from(trip.ms) + hire_ms;
        self.note(Event::PickedUp, picked_up_ms, number, car);
        let ride = &mut self.rides[number as usize];
        ride.dropped_ms = (dropped_ms <= self.scenario.end_ms()).then_some(dropped_ms);
        (ride.trip_m, ride.trip_ms) = (trip.m, trip.ms);
        self.fleet.serve(car, request, left_ms, dropped_ms);
        let lead = if self.has_next_rides && hire_ms == 0 { NEXT_RIDE_LEAD_MAX } else { Duration::ZERO };
        self.busy.push(Reverse((self.fleet.nears_drop_off_ms(car, lead).max(picked_up_ms), car)));
    }

    /// Traffic delays a car beyond its rider's patience.
    fn miss(&mut self, number: u32, car: u32) {
        let left_ms = self.limit(number);
        self.note(Event::Lost, left_ms, number, car);
        let ride = &mut self.rides[number as usize];
        *ride = RideOutcome {
            vehicle: None,
            matched_ms: None,
            picked_up_ms: None,
            set_out: None,
            pickup_m: 0,
            pickup_ms: 0,
            ..*ride
        };
        self.fleet.advance_car(car, left_ms);
        self.fleet.stop(car);
        self.busy.push(Reverse((left_ms, car)));
    }

    /// Picks up everybody whose car is there by now.
    fn pick_up_until(&mut self, now: u64) {
        for number in std::mem::take(&mut self.coming) {
            let ride = self.rides[number as usize];
            match ride.vehicle.zip(ride.picked_up_ms) {
                Some((car, at)) if at.min(self.limit(number)) <= now => self.pick_up(number, car, at),
                _ => self.coming.push(number),
            }
        }
    }

    /// Idle cars set out toward people who wait.
    fn look(&mut self, now: u64) {
        self.next_look = Some(now + REPOSITION_INTERVAL_MS);
        let waited = |number: &&u32| self.request(**number).t_ms + REPOSITION_WAIT_MIN_MS <= now;
        let waited: Vec<u32> = self.waiting.iter().filter(waited).copied().collect();
        for index in 0..self.idle.len() {
            let car = self.idle[index];
            if self.fleet.is_moving(car)
                || !self.operations.works(car, now)
                || now < self.idle_since[car as usize] + REPOSITION_INTERVAL_MS
            {
                continue;
            }
            let draws = Draws::of(self.seed, 0xf011, now, car.into());
            if self.offers.has_car(car) || self.offers.drivers.is_some_and(|drivers| !drivers.follows(draws))
            {
                continue;
            }
            let riders: Vec<&TripRequest> = waited.iter().map(|&number| self.request(number)).collect();
            let riders: Vec<&TripRequest> =
                riders.into_iter().filter(|request| self.fleet.has_seats(car, request)).collect();
            let drives_ms: Vec<u32> =
                riders.iter().map(|request| self.fleet.reach_ms(car, now, request.from_junction)).collect();
            let drawn = Draws::of(self.seed, 0x1d1e, now, car.into()).next();
            if let Some(rider) = toward(&drives_ms, self.idle.len(), drawn) {
                self.note(Event::Moved, now, NONE, car);
                self.fleet.set_out(car, now, riders[rider].from_junction);
            }
        }
    }

    /// When this idle car next looks whether to return to its stand.
    fn return_ms(&self, car: u32) -> u64 {
        self.operations.return_ms(self.idle_since[car as usize], self.looked_ms[car as usize])
    }

    fn return_to_stands(&mut self, now: u64) {
        let due: Vec<u32> = self.idle.iter().copied().filter(|car| self.return_ms(*car) <= now).collect();
        for car in due {
            self.looked_ms[car as usize] = now;
            self.fleet.advance_car(car, now);
            let stand =
                self.operations.stand(self.scenario, self.fleet.size(), car, self.fleet.junction(car), now);
            if let Some(stand) = stand.filter(|_| !self.fleet.is_moving(car)) {
                self.note(Event::Moved, now, NONE, car);
                self.fleet.set_out(car, now, stand);
            }
        }
    }

    fn note(&mut self, event: Event, at_ms: u64, request: u32, car: u32) {
        self.events += 1;
        self.trace.update(&[event as u8]);
        self.trace.update(&at_ms.to_le_bytes());
        self.trace.update(&request.to_le_bytes());
        self.trace.update(&car.to_le_bytes());
    }
}
