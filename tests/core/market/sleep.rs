//! A phone's screen is locked at any moment of a ride (P8.17).

use hailmesh_market::{Action, Completion, RideId, Update};
use hailmesh_wire::{EndReason, Kind, RideState, Void};

use crate::ride::changed;
use crate::scenarios::{HERE, NEAR, THERE, board, finish};
use crate::world::*;

const SHORT_MS: u64 = 7_000;
const LONG_MS: u64 = 300_000;
/// How long a phone needs for its connections after it wakes.
const RECONNECT_MS: u64 = 3_000;

struct Trip {
    world: World,
    driver: Name,
    rider: Name,
    ride: RideId,
}

impl Trip {
    /// A ride that has just reached a state at the rider. A relay keeps both sides company.
    fn at(state: RideState) -> Self {
        let mut world = World::of(700);
        world.join(None, hailmesh_market::Config::default());
        let (driver, rider) = (world.driver(HERE), world.rider());
        let ride = world.request(rider, NEAR, THERE);
        assert!(world.run_until(20_000, |world| world.state(rider, ride) == Some(state)));
        Self { world, driver, rider, ride }
    }

    fn drivers_ride(&self) -> RideId {
        self.world.last_ride(self.driver).unwrap().ride
    }

    fn sleep(&mut self, name: Name, ms: u64) {
        self.world.freeze(name);
        self.world.run(ms);
        self.wake(name);
    }

    fn wake(&mut self, name: Name) {
        self.world.thaw(name);
        self.world.run(RECONNECT_MS);
        self.world.reconnect(name);
        self.world.run(30_000);
    }

    fn assert_both(&self, state: RideState) {
        let Self { world, driver, rider, ride } = self;
        let states = [world.state(*rider, *ride), world.last_state(*driver)];
        assert_eq!(states, [Some(state); 2], "{}", world.transcript());
        assert_eq!(world.times_sent(*rider, Kind::Release), 0, "{}", world.transcript());
        assert_eq!(world.checker.violations, []);
    }

    fn type_code(&mut self, code: &str) {
        self.world.execute(self.driver, Action::Board(self.drivers_ride(), code.to_owned())).unwrap();
    }

    fn code(&mut self) -> String {
        self.world.view(self.rider, self.ride).boarding_code.unwrap().0
    }

    fn refusals(&self) -> Vec<String> {
        let reason = |event: &Update| match event {
            Update::BoardingRefused { refusal, .. } => Some(refusal.to_string()),
            _ => None,
        };
        self.world.hosts[self.driver].events.iter().filter_map(reason).collect()
    }

    fn finish(mut self) {
        self.assert_both(RideState::EnRoute);
        finish(&mut self.world, self.driver, self.rider, self.ride);
        self.assert_both(RideState::Completed);
    }
}

#[test]
fn a_rider_that_sleeps_when_the_ride_is_firm_does_not_blame_its_driver() {
    let mut trip = Trip::at(RideState::Firm);
    trip.sleep(trip.rider, 6_000);
    trip.finish();
}

/// The pickup does not reach the driver, whose node gives up waiting for it. Meanwhile a farther car goes online.
fn miss_the_pickup(go_away: fn(&mut World, Name), come_back: fn(&mut World, Name)) -> Trip {
    let mut trip = Trip::at(RideState::Committed);
    trip.world.network.drops = Some(|kind, _| kind == Kind::Confirm);
    assert!(trip.world.run_until(1_000, |world| world.state(trip.rider, trip.ride) == Some(RideState::Firm)));
    go_away(&mut trip.world, trip.rider);
    trip.world.driver(THERE);
    let has_given_up = |world: &World| world.last_state(trip.driver) == Some(RideState::Cancelled);
    assert!(trip.world.run_until(15_000, has_given_up), "{}", trip.world.transcript());
    trip.world.network.drops = None;
    come_back(&mut trip.world, trip.rider);
    trip.world.run(30_000);
    trip
}

#[test]
fn a_rider_that_slept_through_the_wait_for_its_pickup_gets_the_same_car_again() {
    let trip = miss_the_pickup(World::freeze, |world, rider| {
        world.thaw(rider);
        world.reconnect(rider);
    });
    assert_eq!(trip.world.last_state(trip.driver), Some(RideState::EnRoute), "{}", trip.world.transcript());
}

#[test]
fn a_restart_in_the_wait_for_the_pickup_is_not_held_against_the_driver() {
    let stop = |world: &mut World, rider| {
        world.down_ms = None;
        world.crash(rider);
    };
    let Trip { mut world, driver, rider, ride } = miss_the_pickup(stop, World::start);
    assert_eq!(world.state(rider, ride), Some(RideState::Cancelled), "{}", world.transcript());
    world.request(rider, NEAR, THERE);
    world.run(30_000);
    assert_eq!(world.last_state(driver), Some(RideState::EnRoute), "{}", world.transcript());
}

#[test]
fn a_driver_cannot_blame_a_rider_that_was_never_away() {
    let Trip { mut world, driver, rider, ride } = Trip::at(RideState::EnRoute);
    let far = world.driver(THERE);
    world.network.drops = Some(|kind, _| kind == Kind::Void);
    world.execute(driver, Action::Cancel(world.last_ride(driver).unwrap().ride)).unwrap();
    let void = world.statements::<Void>(driver, Whose::Own).remove(0);
    let key = world.secret(driver, void.signer());
    let blaming = changed(&key, &void, |void| void.reason = EndReason::Unreachable);
    world.say(world.peer(driver), rider, &blaming);
    world.run(30_000);
    assert_eq!(world.last_state(far), Some(RideState::EnRoute), "{}", world.transcript());

    world.network.drops = None;
    world.execute(far, Action::Cancel(world.last_ride(far).unwrap().ride)).unwrap();
    world.run(5_000);
    assert_eq!(
        world.state(rider, ride),
        Some(RideState::Cancelled),
        "the second cancellation ends the search"
    );
}

#[test]
fn once_the_car_is_on_its_way_either_side_may_sleep_at_any_moment() {
    for (is_rider, ms) in [(true, SHORT_MS), (true, LONG_MS), (false, SHORT_MS), (false, LONG_MS)] {
        for steps in 0..30 {
            let mut trip = Trip::at(RideState::EnRoute);
            (0..steps).for_each(|_| assert!(trip.world.step(u64::MAX)));
            let name = if is_rider { trip.rider } else { trip.driver };
            trip.sleep(name, ms);
            assert_eq!(trip.world.warned(name, "out of reach"), 0, "{}", trip.world.transcript());
            trip.finish();
        }
    }
}

#[test]
fn a_node_that_wakes_still_leaves_a_driver_that_is_gone() {
    let mut trip = Trip::at(RideState::Firm);
    trip.world.freeze(trip.rider);
    trip.world.network.deaf.insert(trip.rider);
    trip.world.down_ms = None;
    trip.world.crash(trip.driver);
    trip.world.network.drops = Some(|_, _| true);
    trip.world.run(SHORT_MS);
    trip.wake(trip.rider);
    assert_eq!(trip.world.warned(trip.rider, "has said nothing"), 1, "{}", trip.world.transcript());
}

#[test]
fn a_rider_that_wakes_no_longer_sees_a_car_that_has_gone_offline() {
    let mut world = World::of(701);
    world.join(None, hailmesh_market::Config::default());
    let (leaves, returns, rider) = (world.driver(HERE), world.driver(HERE), world.rider());
    let cars =
        |world: &World| world.hosts[rider].market.as_ref().unwrap().snapshot(world.time(rider)).drivers;
    world.execute(rider, Action::Move(place(NEAR))).unwrap();
    world.run(30_000);
    assert_eq!(cars(&world), 2);

    world.freeze(rider);
    for driver in [leaves, returns] {
        world.execute(driver, Action::GoOffline).unwrap();
    }
    world.run(1_000);
    world.execute(returns, Action::GoOnline(profile())).unwrap();
    world.run(SHORT_MS);
    world.thaw(rider);
    assert_eq!(cars(&world), 2);
    world.reconnect(rider);
    world.run(RECONNECT_MS);
    assert_eq!(cars(&world), 1);
}

#[test]
fn a_code_that_is_typed_once_waits_for_the_riders_phone() {
    for (away_ms, refusals) in [(RECONNECT_MS, vec![]), (20_000, vec!["the rider cannot be reached"])] {
        let mut trip = Trip::at(RideState::EnRoute);
        let code = trip.code();
        trip.world.down_ms = Some(away_ms);
        trip.world.crash(trip.rider);
        trip.type_code(&code);
        trip.world.run(30_000);
        trip.assert_both(RideState::InProgress);
        // A driver who types it once more has made no mistake.
        if !refusals.is_empty() {
            trip.type_code(&code);
        }
        assert_eq!(trip.refusals(), refusals, "{}", trip.world.transcript());
    }
}

#[test]
fn a_wrong_code_that_arrives_twice_costs_one_try() {
    let mut trip = Trip::at(RideState::EnRoute);
    let right = trip.code();
    let wrong = if right == "000000" { "000001" } else { "000000" };
    trip.world.network.duplication = 1.0;
    for code in [wrong, wrong, &right] {
        trip.type_code(code);
        trip.world.run(3_000);
    }
    trip.assert_both(RideState::InProgress);
}

#[test]
fn a_code_that_is_entered_many_times_at_once_is_sent_once() {
    let mut trip = Trip::at(RideState::EnRoute);
    let code = trip.code();
    (0..50).for_each(|_| trip.type_code(&code));
    trip.world.run(1_000);
    assert_eq!(trip.world.times_sent(trip.driver, Kind::BoardAsk), 1);
    trip.assert_both(RideState::InProgress);
}

#[test]
fn a_rider_boards_with_the_long_code_and_sleeps_through_the_ride() {
    let mut trip = Trip::at(RideState::EnRoute);
    let (driver, rider, ride) = (trip.driver, trip.rider, trip.drivers_ride());
    let code = trip.world.view(rider, trip.ride).boarding_secret.unwrap().0;
    trip.world.freeze(rider);
    trip.world.run(60_000);
    trip.world.execute(driver, Action::Arrive(ride)).unwrap();
    trip.world.execute(driver, Action::Board(ride, code)).unwrap();
    trip.world.run(LONG_MS);
    trip.world.execute(driver, Action::Complete(ride, Completion::default())).unwrap();
    trip.world.run(SHORT_MS);
    trip.wake(rider);
    // Its node saw nothing of the ride, so it may ask the user.
    let view = trip.world.view(rider, trip.ride);
    if let (Some(_), Some(total)) = (view.doubt, view.total) {
        trip.world.execute(rider, Action::AcceptFare(trip.ride, total)).unwrap();
        trip.world.run(1_000);
    }
    trip.assert_both(RideState::Completed);
}

#[test]
fn a_bill_is_signed_by_both_when_either_side_sleeps_through_its_deadline() {
    for is_rider in [false, true] {
        let mut trip = Trip::at(RideState::EnRoute);
        let (driver, rider, ride) = (trip.driver, trip.rider, trip.drivers_ride());
        board(&mut trip.world, driver, rider, trip.ride);
        trip.world.run(LONG_MS);
        trip.world.execute(driver, Action::Complete(ride, Completion::default())).unwrap();
        trip.sleep(if is_rider { rider } else { driver }, LONG_MS);
        trip.assert_both(RideState::Completed);
        assert_eq!(trip.world.times_sent(rider, Kind::Cosign).min(1), 1, "{}", trip.world.transcript());
        if !is_rider {
            assert_eq!(trip.world.times_sent(driver, Kind::Void), 0, "{}", trip.world.transcript());
        }
    }
}

#[test]
fn on_board_one_status_exchange_serves_both_sides_until_the_driver_falls_silent() {
    let mut world = World::of(59);
    let (driver, rider, ride) = crate::scenarios::firm_pair(&mut world);
    crate::scenarios::board(&mut world, driver, rider, ride);
    world.run(15_000);
    let sent = |world: &World| world.times_sent(rider, hailmesh_wire::Kind::Status);
    let before = sent(&world);
    world.run(100_000);
    assert_eq!(sent(&world) - before, 5, "only answers");
    world.network.cut.insert((driver, rider));
    assert!(world.run_until(26_000, |world| sent(world) - before > 5), "the rider asks");
}
