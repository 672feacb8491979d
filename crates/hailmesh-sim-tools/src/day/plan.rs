//! The demand and the faults of a day, drawn from a seed.

use hailmesh_sim::cluster::{Name, StoreFault};
use hailmesh_sim::draws::Draws;
use hailmesh_types::GeoPoint;

use super::MINUTE_MS;
use super::car::Habits;
use super::passenger::Trip;
use super::report::DayReport;
use super::town::Town;

/// The town is a square of 6 km from this corner, degrees.
const CORNER: (f64, f64) = (40.73, -74.02);
const SIZE: (f64, f64) = (0.054, 0.071);
/// The shares of trips with stops, with a return, with a change, and of those that are cancelled.
const STOPS_SHARE: f64 = 0.15;
const RETURN_SHARE: f64 = 0.05;
const CHANGE_SHARE: f64 = 0.1;
const CANCELLED_SHARE: f64 = 0.08;
/// How far ahead people book, minutes.
const LEAD_MINUTES: (u32, u32) = (30, 480);
/// How long the last rides may take after the day.
const RUN_OUT_MS: u64 = 240 * MINUTE_MS;
/// One in so many crashes is the desk's.
const DESK_CRASH_INTERVAL: u32 = 5;
/// New prices lie between these shares of the first ones, percent.
const PRICE_PERCENT: (u32, u32) = (60, 180);
/// The co-op's periods: name, hours, and prices in percent of the usual ones.
const PERIODS: [(&str, [&str; 2], u32); 2] =
    [("rush", ["09:00", "10:00"], 120), ("night", ["21:00", "06:00"], 150)];
/// By how much the desk's clock may be ahead, and for how long at most.
const CLOCK_ERRORS_MINUTES: [i32; 4] = [-60, 60, 24 * 60, 365 * 24 * 60];
const WRONG_CLOCK_S_MAX: u32 = 240;
/// The greatest age of a backup that is restored.
const BACKUP_AGE_S_MAX: u32 = 7_200;

/// A day of a co-op. Demand is even in time and space.
#[derive(Debug, Clone, PartialEq)]
#[non_exhaustive]
pub struct Day {
    /// The seed of demand and faults; the same seed gives the same day.
    pub seed: u64,
    /// The length of the day in hours, 1 to 144: a member's credential lasts a week.
    pub hours: u32,
    /// The number of members, all online.
    pub cars: u32,
    /// How the members behave.
    pub habits: Habits,
    /// Rides that need no desk.
    pub street_rides: u32,
    /// Calls for a car at once.
    pub calls: u32,
    /// Bookings ahead. Every second one comes by telephone.
    pub bookings: u32,
    /// The share of messages that are lost, 0 to 1. As many requests arrive twice.
    pub loss: f64,
    /// Crashes and failed writes, each at one of the next writes of a host.
    pub crashes: u32,
    /// How long the desk is off from the middle of the day, minutes.
    pub desk_off_minutes: u32,
    /// Changes under open bookings, in turn: a revocation, a vehicle, the prices, the desk's clock, a restore.
    pub changes: u32,
}

impl Default for Day {
    fn default() -> Self {
        Self {
            seed: 0,
            hours: 24,
            cars: 30,
            habits: Habits::CO_OP,
            street_rides: 400,
            calls: 120,
            bookings: 120,
            loss: 0.05,
            crashes: 100,
            desk_off_minutes: 60,
            changes: 5,
        }
    }
}

enum Step {
    Request(Trip),
    Call(Trip),
    Book(Trip),
    Crash { is_desk: bool },
    DeskOff,
    Revoke,
    ChangeVehicle,
    SetPrices,
    WrongClock,
    BackUp,
    Restore,
}

impl Day {
    /// Runs the day, and then until its last ride is over.
    #[must_use]
    pub fn run(&self) -> DayReport {
        let (mut town, mut draws) = (Town::new(self.seed), Draws::of(self.seed, 4, 0, 0));
        (town.cluster.network.loss, town.cluster.network.duplication) = (self.loss, self.loss);
        for (name, hours, percent) in PERIODS {
            town.add_period(name, hours, percent).ok();
        }
        for _ in 0..self.cars {
            town.add_car(point(&mut draws), self.habits);
        }
        for (at_s, step) in self.steps(&mut draws) {
            while town.cluster.now_ms < u64::from(at_s) * 1_000 {
                town.tick();
            }
            match step {
                Step::Request(trip) => _ = town.request(trip),
                Step::Call(trip) => _ = town.call(trip),
                Step::Book(trip) => _ = town.book(trip),
                Step::Crash { is_desk } => crash(&mut town, is_desk, &mut draws),
                Step::DeskOff => town.switch_off(town.desk(), self.desk_off_minutes),
                Step::Revoke => next_driver(&town).into_iter().for_each(|car| town.revoke(car)),
                Step::ChangeVehicle => {
                    next_driver(&town).into_iter().for_each(|car| town.change_vehicle(car))
                }
                Step::SetPrices => town.set_prices(draws.between(PRICE_PERCENT.0, PRICE_PERCENT.1)),
                Step::WrongClock => {
                    let ahead = CLOCK_ERRORS_MINUTES[draws.next() as usize % CLOCK_ERRORS_MINUTES.len()];
                    town.run_with_wrong_clock(ahead, draws.between(1, WRONG_CLOCK_S_MAX));
                }
                Step::BackUp => town.back_up(),
                Step::Restore => town.restore(),
            }
        }
        let end_ms = u64::from(self.length_s()) * 1_000;
        let limit_ms = end_ms + u64::from(self.desk_off_minutes) * MINUTE_MS + RUN_OUT_MS;
        while town.cluster.now_ms < if town.is_settled() { end_ms } else { limit_ms } {
            town.tick();
        }
        town.report()
    }

    fn length_s(&self) -> u32 {
        self.hours.clamp(1, 144) * 3_600
    }

    /// What happens at which second, in order.
    fn steps(&self, draws: &mut Draws) -> Vec<(u32, Step)> {
        let (length_s, mut steps) = (self.length_s(), Vec::new());
        steps.extend(
            (0..self.street_rides).map(|_| (draws.between(0, length_s), Step::Request(trip(draws, 0)))),
        );
        steps.extend((0..self.calls).map(|_| (draws.between(0, length_s), Step::Call(trip(draws, 0)))));
        let crash = |number| Step::Crash { is_desk: number % DESK_CRASH_INTERVAL == 0 };
        steps.extend((0..self.crashes).map(|number| (draws.between(0, length_s), crash(number))));
        steps.extend((self.desk_off_minutes > 0).then_some((length_s / 2, Step::DeskOff)));
        for number in 0..self.bookings {
            let pickup_s = draws.between(LEAD_MINUTES.0 * 60, length_s);
            let lead = draws.between(LEAD_MINUTES.0, LEAD_MINUTES.1.min(pickup_s / 60));
            let trip = trip(draws, lead).in_minutes(lead);
            steps.push((
                pickup_s - lead * 60,
                if number % 2 == 0 { Step::Book(trip) } else { Step::Call(trip) },
            ));
        }
        for number in 0..self.changes {
            let at_s = draws.between(0, length_s);
            let step = match number % 5 {
                0 => Step::Revoke,
                1 => Step::ChangeVehicle,
                2 => Step::SetPrices,
                3 => Step::WrongClock,
                _ => {
                    steps.push((at_s.saturating_sub(draws.between(0, BACKUP_AGE_S_MAX)), Step::BackUp));
                    Step::Restore
                }
            };
            steps.push((at_s, step));
        }
        steps.sort_by_key(|(at_s, _)| *at_s);
        steps
    }
}

fn next_driver(town: &Town) -> Option<Name> {
    let key = town.office.next_driver()?;
    town.cars.iter().map(|car| car.host).find(|host| town.cluster.identity(*host) == key)
}

fn point(draws: &mut Draws) -> GeoPoint {
    GeoPoint::from_degrees(CORNER.0 + SIZE.0 * draws.unit(), CORNER.1 + SIZE.1 * draws.unit())
        .expect("on the globe")
}

fn trip(draws: &mut Draws, lead_minutes: u32) -> Trip {
    let (from, to) = (point(draws), point(draws));
    let mut trip = Trip::new(from, to);
    if draws.chance(RETURN_SHARE) {
        trip = Trip::new(from, from).via(to);
    } else if draws.chance(STOPS_SHARE) {
        trip = (0..draws.between(1, 3)).fold(trip, |trip, _| trip.via(point(draws)));
    }
    if draws.chance(CHANGE_SHARE) {
        trip = trip.changed_to(point(draws));
    }
    if draws.chance(CANCELLED_SHARE) {
        trip.cancelled_after_s(draws.between(0, lead_minutes.max(2) * 60))
    } else {
        trip
    }
}

fn crash(town: &mut Town, is_desk: bool, draws: &mut Draws) {
    use StoreFault::{CrashAfter, CrashAfterSends, CrashBefore, Fails, FailsAndKeeps};
    let mut index = |count: usize| draws.between(0, u32::MAX) as usize % count;
    let faults = [Fails, FailsAndKeeps, CrashBefore, CrashAfter, CrashAfterSends];
    let host = if is_desk { town.desk() } else { index(town.cluster.hosts.len()) };
    // A ride takes about so many writes.
    town.cluster.hosts[host].storage.fail(index(10), faults[index(faults.len())]);
}
