//! Waiting and a no-show count only the time that the car spends at the pickup (P9.3, P9.6).

use std::assert_matches;

use hailmesh_market::codes::{Objection, Refusal};
use hailmesh_market::seeded_bug::ServiceBug;
use hailmesh_market::{Action, Completion};
use hailmesh_types::{Amount, Duration, GeoPoint};
use hailmesh_wire::{Complete, NoShow, RideState};

use crate::ride::Pair;
use crate::scenarios::{HERE, NEAR};
use crate::world::*;

/// The place so many metres north of the pickup.
fn north(metres: f64) -> String {
    let pickup: GeoPoint = NEAR.parse().unwrap();
    format!("{:.6},{:.6}", pickup.lat() + metres / 111_195.0, pickup.lon())
}

/// A car whose waiting has just begun to count.
fn arrived(seed: u64) -> Pair {
    arrived_from_start(seed, false)
}

fn arrived_from_start(seed: u64, hides: bool) -> Pair {
    let mut pair =
        Pair::of(seed, |config| config.hide_start = hides, |request| request.max_fare = Some(usd(4_000)));
    pair.world.run(8_000);
    pair.arrive_at_pickup();
    let (since, _) = pair.world.notes(pair.driver, pair.at_driver).unwrap().waiting.unwrap();
    pair.world.run(since.millis_since(pair.world.time(pair.driver)));
    pair.fix(0.0, 1);
    pair
}

impl Pair {
    /// The car's receiver reports this distance from the pickup every five seconds.
    fn stand(&mut self, away_m: f64, seconds: u64) {
        for _ in 0..seconds / 5 {
            self.fix(away_m, 5);
        }
    }

    fn fix(&mut self, away_m: f64, then_s: u64) {
        self.world.execute(self.driver, Action::Move(place(&north(away_m)))).unwrap();
        self.world.run(then_s * 1_000);
    }

    fn restart_rider_and_car(&mut self, car_at: &str) {
        self.world.crash(self.rider);
        self.world.start(self.rider);
        self.restart_car(car_at);
    }

    fn restart_car(&mut self, at: &str) {
        self.world.crash(self.driver);
        self.world.start(self.driver);
        self.world.go_online_at(self.driver, at, profile());
        self.world.run(15_000);
    }

    /// Boards and bills. Returns the waiting in the bill, seconds.
    fn billed_wait_s(&mut self) -> u32 {
        self.board();
        self.bill_waiting()
    }

    fn bill_waiting(&mut self) -> u32 {
        self.drive(|ride| Action::Complete(ride, Completion::default())).unwrap();
        self.world.run(2_000);
        self.said::<Complete>().body().wait.as_millis() / 1_000
    }

    fn riders_objections(&self) -> Vec<Objection> {
        self.world.view(self.rider, self.ride).details.objections
    }

    fn is_car_elsewhere(&self) -> bool {
        self.world.view(self.rider, self.ride).details.watch.is_car_elsewhere
    }
}

#[track_caller]
fn assert_near(seconds: u32, expected: u32) {
    assert!(seconds.abs_diff(expected) <= 6, "{seconds} s instead of {expected} s");
}

#[test]
fn a_code_that_is_typed_at_the_destination_earns_no_waiting() {
    let drives: [fn(&mut Pair); 3] = [
        |pair| (1..=72).for_each(|step| pair.fix(f64::from(step) * 40.0, 5)),
        |pair| pair.fix(2_500.0, 360),
        |pair| {
            pair.world.run(360_000);
            pair.fix(2_500.0, 0);
        },
    ];
    for drive in drives {
        let mut pair = arrived(720);
        drive(&mut pair);
        assert!(pair.billed_wait_s() <= 30);
        assert_eq!(pair.state(), RideState::Completed);
        assert_eq!(pair.said::<Complete>().body().total, pair.both(|view| view.fare)[1].unwrap().0);
    }
}

#[test]
fn the_time_before_and_after_an_absence_counts_also_through_restarts() {
    for restarts in [false, true] {
        let mut pair = arrived(721);
        pair.stand(0.0, 200);
        pair.stand(400.0, 300);
        assert_eq!(pair.world.notes(pair.driver, pair.at_driver).unwrap().waiting, None);
        if restarts {
            pair.restart_rider_and_car(&north(400.0));
        }
        pair.stand(0.0, 100);
        let (since, _) = pair.world.notes(pair.driver, pair.at_driver).unwrap().waiting.unwrap();
        assert_near(Duration::between(since, pair.world.time(pair.driver)).as_millis() / 1_000, 296);
        if restarts {
            pair.restart_rider_and_car(NEAR);
        }
        assert_near(pair.billed_wait_s(), if restarts { 311 } else { 296 });
        assert_eq!(pair.state(), RideState::Completed, "the rider's node has counted no less");
    }
}

#[test]
fn stray_fixes_cost_no_waiting() {
    let mut pair = arrived(722);
    for stray_m in [250.0, 450.0, 3_000.0] {
        pair.stand(120.0, 100);
        pair.stand(stray_m, 20);
    }
    // A tracker reports once a minute, and the last stray lasts beyond the boarding.
    for away_m in [0.0, 300.0, 0.0] {
        pair.fix(away_m, 60);
    }
    pair.stand(250.0, 15);
    pair.board();
    pair.stand(120.0, 20);
    assert_near(pair.bill_waiting(), 556);
    assert_eq!(pair.state(), RideState::Completed);
}

#[test]
fn a_rider_that_has_slept_since_a_stray_fix_signs_the_waiting() {
    let mut pair = arrived(723);
    pair.fix(300.0, 6);
    pair.world.freeze(pair.rider);
    pair.stand(0.0, 400);
    pair.world.thaw(pair.rider);
    pair.world.reconnect(pair.rider);
    pair.stand(0.0, 20);
    assert_near(pair.billed_wait_s(), 427);
    assert_eq!(pair.state(), RideState::Completed);
}

#[test]
fn the_place_in_a_drivers_settings_does_not_end_the_wait_at_a_restart() {
    let mut pair = arrived(724);
    pair.stand(0.0, 100);
    pair.restart_car(HERE);
    pair.world.run(300_000);
    assert_near(pair.billed_wait_s(), 416);
    assert_eq!(pair.state(), RideState::Completed);
}

#[test]
fn a_rider_is_asked_about_waiting_that_its_positions_contradict() {
    for (hides, restarts) in [(false, false), (false, true), (true, false)] {
        let mut pair = arrived_from_start(725, hides);
        pair.stand(0.0, 30);
        // The driver's node alone has the bug, because the rider's node runs only between the commands.
        for _ in 0..72 {
            let (driver, away) = (pair.driver, Action::Move(place(HERE)));
            ServiceBug::WaitsAnywhere.during(|| pair.world.execute(driver, away)).unwrap();
            pair.world.run(5_000);
        }
        if restarts {
            pair.world.crash(pair.rider);
            pair.world.start(pair.rider);
            pair.world.run(15_000);
        }
        assert!(pair.billed_wait_s() >= 390);
        let objections = pair.riders_objections();
        assert_matches!(objections[..], [Objection::Waiting { .. }]);
        assert_eq!(pair.state(), RideState::InProgress);
    }
}

#[test]
fn a_no_show_needs_the_whole_wait_at_the_pickup() {
    let mut pair = arrived(726);
    pair.stand(0.0, 100);
    pair.stand(1_000.0, 300);
    assert_matches!(pair.drive(Action::NoShow), Err(Refusal::NotAtPickup { away_m: 990..1_010 }));
    assert_eq!(pair.both(|view| view.cancel_fee)[1], Some(Amount::ZERO));
    pair.stand(0.0, 60);
    assert_matches!(pair.drive(Action::NoShow), Err(Refusal::TooEarly { .. }));
    pair.stand(0.0, 40);
    // A driver who has waited may press the button on the way home.
    pair.stand(1_000.0, 120);
    assert_ne!(pair.both(|view| view.cancel_fee)[1], Some(Amount::ZERO));
    pair.drive(Action::NoShow).unwrap();
    pair.world.run(2_000);
    assert_near(pair.said::<NoShow>().body().waited.as_millis() / 1_000, 191);
    assert_eq!((pair.state(), pair.riders_objections()), (RideState::NoShow, Vec::new()));
    assert!(!pair.is_car_elsewhere());
}

#[test]
fn a_rider_questions_the_no_show_of_a_car_that_it_has_seen_leave() {
    let mut pair = arrived(727);
    for _ in 0..40 {
        let (driver, away) = (pair.driver, Action::Move(place(&north(450.0))));
        ServiceBug::WaitsAnywhere.during(|| pair.world.execute(driver, away)).unwrap();
        pair.world.run(5_000);
    }
    pair.drive(Action::NoShow).unwrap();
    pair.world.run(2_000);
    assert_matches!(pair.riders_objections()[..], [Objection::LeftEarly { .. }]);
    assert!(pair.is_car_elsewhere(), "so an order looks for another car");
}

#[test]
fn a_car_that_comes_and_goes_without_end_fills_nothing() {
    let mut pair = arrived(728);
    for _ in 0..20 {
        pair.stand(0.0, 10);
        pair.stand(300.0, 100);
    }
    pair.stand(0.0, 5);
    // Of the twenty stays, the first eight count, and the absences after them are one.
    assert!(pair.billed_wait_s() <= 8 * 10 + 6);
}
