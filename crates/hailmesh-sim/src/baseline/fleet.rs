//! Where the cars are, and what they have driven.

use hailmesh_types::{Duration, GeoPoint};

use crate::roads::{Drive, Junction};
use crate::scenario::{TripRequest, VehicleStart};
use crate::traffic::{Stretch, Traffic};

/// The cars of a run.
pub(super) struct Fleet<'a> {
    pub(super) traffic: Traffic<'a>,
    cars: &'a [VehicleStart],
    whereabouts: Vec<CarPosition>,
    /// Road driven without a passenger, metres.
    pub(super) empty_m: u64,
    /// Road driven with one, metres.
    pub(super) full_m: u64,
}

/// A car between two junctions counts as being at the next one, later.
#[derive(Clone, Copy)]
struct CarPosition {
    at: Junction,
    /// When it is there, milliseconds.
    from_ms: u64,
    /// Where it drives from there.
    goal: Option<Junction>,
    stretch: Stretch,
    /// When its last passenger gets out, and the expected time of that trip over the real one.
    drop_off_ms: u64,
    expected_share: f64,
}

impl<'a> Fleet<'a> {
    pub(super) fn new(traffic: Traffic<'a>, cars: &'a [VehicleStart]) -> Self {
        let whereabouts = cars.iter().map(|car| CarPosition {
            at: car.junction,
            from_ms: 0,
            goal: None,
            stretch: Stretch::NONE,
            drop_off_ms: 0,
            expected_share: 1.0,
        });
        Self { traffic, cars, whereabouts: whereabouts.collect(), empty_m: 0, full_m: 0 }
    }

    /// Number of cars.
    pub(super) fn size(&self) -> u32 {
        u32::try_from(self.cars.len()).expect("cars have numbers")
    }

    pub(super) fn has_seats(&self, car: u32, request: &TripRequest) -> bool {
        self.cars[car as usize].has_seats_for(request)
    }

    pub(super) fn seats(&self, car: u32) -> u8 {
        self.cars[car as usize].seats
    }

    pub(super) fn place(&self, car: u32) -> GeoPoint {
        self.traffic.roads.point(self.whereabouts[car as usize].at)
    }

    pub(super) fn junction(&self, car: u32) -> Junction {
        self.whereabouts[car as usize].at
    }

    pub(super) fn is_moving(&self, car: u32) -> bool {
        self.whereabouts[car as usize].goal.is_some()
    }

    /// How long the car is expected to take from now until it could be there.
    pub(super) fn reach_ms(&self, car: u32, now: u64, to: Junction) -> u32 {
        let car = self.whereabouts[car as usize];
        let rest = u32::try_from(car.from_ms.saturating_sub(now)).expect("a link takes minutes");
        let rest = if now < car.drop_off_ms { (f64::from(rest) * car.expected_share) as u32 } else { rest };
        rest + self.traffic.roads.drive_at(car.at, to, now).ms
    }

    /// Sets out, and says from where and when, and what the drive takes. A car that drives
    /// already turns at the next junction.
    pub(super) fn set_out(&mut self, car: u32, now: u64, to: Junction) -> (Junction, u64, Drive) {
        let car = &mut self.whereabouts[car as usize];
        car.from_ms = car.from_ms.max(now);
        car.goal = Some(to);
        let (drive, stretch) = self.traffic.stretched_drive(car.at, to, car.from_ms);
        car.stretch = stretch;
        (car.at, car.from_ms, drive)
    }

    /// Stops at the next junction.
    pub(super) fn stop(&mut self, car: u32) {
        self.whereabouts[car as usize].goal = None;
    }

    /// Moves all cars that drive without a passenger.
    pub(super) fn advance(&mut self, now: u64) {
        for car in 0..self.size() {
            self.advance_car(car, now);
        }
    }

    /// Moves one car, if it drives without a passenger.
    pub(super) fn advance_car(&mut self, car: u32, now: u64) {
        let car = &mut self.whereabouts[car as usize];
        let Some(goal) = car.goal.filter(|_| car.from_ms < now) else { return };
        let driven = car.stretch.street_ms(now - car.from_ms);
        let (next, ms) = self.traffic.roads.junction_ahead(car.at, goal, driven);
        self.empty_m += u64::from(self.traffic.roads.drive(car.at, next).m);
        *car = CarPosition {
            at: next,
            from_ms: car.from_ms + car.stretch.real_ms(ms),
            goal: car.goal.filter(|goal| *goal != next),
            ..*car
        };
    }

    /// Drives the rest of the way to a pickup and then the trip, from `left_ms` to `done_ms`.
    pub(super) fn serve(&mut self, car: u32, request: &TripRequest, left_ms: u64, done_ms: u64) {
        let car = &mut self.whereabouts[car as usize];
        self.empty_m += u64::from(self.traffic.roads.drive(car.at, request.from_junction).m);
        self.full_m += u64::from(self.traffic.roads.drive(request.from_junction, request.to_junction).m);
        let expected = self.traffic.roads.drive_at(request.from_junction, request.to_junction, left_ms);
        let expected_share = f64::from(expected.ms.max(1)) / (done_ms - left_ms).max(1) as f64;
        *car = CarPosition {
            at: request.to_junction,
            from_ms: done_ms,
            goal: None,
            drop_off_ms: done_ms,
            expected_share,
            ..*car
        };
    }

    /// From when on the car is expected to drop off its last passenger within this time.
    pub(super) fn nears_drop_off_ms(&self, car: u32, within: Duration) -> u64 {
        let car = self.whereabouts[car as usize];
        car.drop_off_ms.saturating_sub((f64::from(within.as_millis()) / car.expected_share) as u64)
    }
}
