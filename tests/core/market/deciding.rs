//! Drivers who decide by hand (P5.8, P5.9, P5.15).

use std::sync::Arc;

use hailmesh_market::matching::StraightLine;
use hailmesh_market::{Action, DriverProfile, RideId, RideOrder, Role, Update};
use hailmesh_types::{Duration, Resolution};
use hailmesh_wire::{AcceptMode, Kind, RideState};

use crate::nearer::Slow;
use crate::paths::set_latency;
use crate::scenarios::{NEAR, THERE, finish};
use crate::world::*;

/// Each is some minutes farther from [`NEAR`] than the one before.
const PLACES: [&str; 5] =
    ["40.7624,-73.9776", "40.7664,-73.9776", "40.7714,-73.9776", "40.7764,-73.9776", "40.7814,-73.9776"];

struct Street {
    world: World,
    drivers: Vec<Name>,
    rider: Name,
    ride: RideId,
}

impl Street {
    /// The rider has just asked, with links as slow as those through a relay.
    fn new(cars: usize) -> Self {
        let mut world = World::of(46);
        world.network.latency_ms = (40, 120);
        let drivers = PLACES[..cars].iter().map(|at| person(&mut world, at)).collect();
        let rider = world.rider();
        world.execute(rider, Action::Move(place(NEAR))).unwrap();
        world.run(5_000);
        let request = RideOrder { patience: Duration::from_mins(10), ..ride_request(NEAR, THERE) };
        let heard = world.hosts[rider].market.as_ref().unwrap().snapshot(world.time(rider)).drivers;
        assert_eq!(heard, cars);
        let ride = world.ask(rider, request);
        Self { world, drivers, rider, ride }
    }

    /// Two phones ring, since the nearest car has come online just after the other one was asked.
    fn with_two_ringing() -> Self {
        let mut street = Self::new(0);
        for at in [PLACES[1], PLACES[0]] {
            let driver = person(&mut street.world, at);
            assert!(street.world.run_until(7_000, |world| shown(world, driver).is_some()));
            street.drivers.insert(0, driver);
        }
        street
    }

    fn ringing(&self) -> Vec<bool> {
        self.drivers.iter().map(|driver| shown(&self.world, *driver).is_some()).collect()
    }

    /// Waits until the driver's phone rings, and answers after so many milliseconds.
    fn answer(&mut self, car: usize, after_ms: u64, answer: fn(RideId) -> Action) {
        let driver = self.drivers[car];
        let rings = self.world.run_until(30_000, |world| shown(world, driver).is_some());
        assert!(rings, "{}", self.world.transcript());
        self.world.run(after_ms);
        self.world.execute(driver, answer(shown(&self.world, driver).unwrap())).unwrap();
    }

    fn is_declined(&self) -> bool {
        let market = self.world.hosts[self.rider].market.as_ref().unwrap();
        market.ride(self.ride, self.world.time(self.rider)).unwrap().details.is_declined
    }

    /// The cars that come to the rider.
    fn coming(&self) -> Vec<usize> {
        let comes = |car: &usize| {
            let rides = self.world.rides(self.drivers[*car]);
            rides.iter().any(|ride| matches!(ride.state, RideState::Firm | RideState::EnRoute))
        };
        (0..self.drivers.len()).filter(comes).collect()
    }
}

/// The driver says yes when its phone rings, and sets out.
pub(crate) fn agree(world: &mut World, driver: Name, rider: Name) {
    assert!(world.run_until(5_000, |world| shown(world, driver).is_some()));
    world.execute(driver, Action::Accept(shown(world, driver).unwrap())).unwrap();
    assert!(world.run_until(5_000, |world| world.last_state(rider) == Some(RideState::EnRoute)));
}

pub(crate) fn person(world: &mut World, at: &str) -> Name {
    world.driver_with(at, |_| {}, |profile| profile.accept_mode = AcceptMode::Ask)
}

/// The request on a driver's screen.
pub(crate) fn shown(world: &World, driver: Name) -> Option<RideId> {
    world.rides(driver).into_iter().rfind(|ride| ride.wanted.is_some()).map(|ride| ride.ride)
}

pub(crate) fn rings(world: &World, driver: Name) -> usize {
    world.hosts[driver].events.iter().filter(|event| matches!(event, Update::Asked { .. })).count()
}

/// The time until the second car rings or agrees, after this has happened to the first.
fn time_to_second_car(mode: AcceptMode, leave: fn(&mut World, Name)) -> u64 {
    let mut world = World::of(48);
    world.network.latency_ms = (80, 80);
    let [first, second] =
        [0, 1].map(|car| world.driver_with(PLACES[car], |_| {}, |profile| profile.accept_mode = mode));
    let rider = world.rider();
    world.execute(rider, Action::Move(place(NEAR))).unwrap();
    world.run(60_000);
    leave(&mut world, first);
    world.run(5_000);
    world.freeze(first);
    let start = world.clock();
    world.request(rider, NEAR, THERE);
    assert!(world.run_until(30_000, |world| world.last_ride(second).is_some()));
    world.clock().millis_since(start)
}

#[test]
fn a_hidden_page_that_stops_without_notice_costs_a_rider_no_time() {
    for mode in [AcceptMode::Ask, AcceptMode::Auto] {
        let offline =
            time_to_second_car(mode, |world, car| _ = world.execute(car, Action::GoOffline).unwrap());
        let hidden =
            time_to_second_car(mode, |world, car| _ = world.execute(car, Action::Background(true)).unwrap());
        let in_front = time_to_second_car(mode, |_, _| {});
        println!("{mode:?}: {offline} ms if offline, {hidden} ms if hidden, {in_front} ms if in front");
        assert!(hidden <= offline && hidden < in_front);
    }
}

#[test]
fn a_hidden_page_is_listed_while_it_runs_and_for_30_s_more() {
    let mut world = World::of(48);
    let (driver, rider) = (person(&mut world, PLACES[0]), world.rider());
    world.execute(rider, Action::Move(place(NEAR))).unwrap();
    world.run(60_000);
    let is_gone =
        |world: &World| world.hosts[rider].market.as_ref().unwrap().snapshot(world.time(rider)).drivers == 0;
    world.execute(driver, Action::Background(true)).unwrap();
    assert!(!world.run_until(45_000, is_gone));
    world.freeze(driver);
    world.run(30_000);
    assert!(is_gone(&world));
}

#[test]
fn a_prompt_yes_rings_no_other_phone() {
    let mut street = Street::new(4);
    street.answer(0, 3_000, Action::Accept);
    street.world.run(30_000);
    assert_eq!(street.coming(), [0]);
    let rung: Vec<_> = street.drivers.iter().map(|driver| rings(&street.world, *driver)).collect();
    assert_eq!(rung, [1, 0, 0, 0]);
}

#[test]
fn three_who_do_not_look_delay_the_fourth_by_seconds_and_then_stop_ringing() {
    let mut street = Street::new(5);
    let asked_ms = street.world.now_ms;
    street.answer(3, 3_000, Action::Accept);
    assert_eq!(street.ringing(), [true, true, true, false, false], "at most four at once");
    let (rider, ride) = (street.rider, street.ride);
    assert!(street.world.run_until(2_000, |world| world.state(rider, ride) == Some(RideState::Firm)));
    let took_ms = street.world.now_ms - asked_ms;
    assert!(took_ms <= 11_600, "{took_ms} ms");
    assert_eq!(street.ringing(), [false; 5]);
    street.world.run(1_000);
    finish(&mut street.world, street.drivers[3], rider, ride);
    assert_eq!(street.world.checker.violations, []);
}

#[test]
fn a_yes_waits_briefly_for_a_better_car() {
    for (nearest, winner) in [(Some(Action::Accept as fn(_) -> _), 0), (Some(Action::Decline), 1), (None, 1)]
    {
        let mut street = Street::with_two_ringing();
        street.answer(1, 0, Action::Accept);
        street.world.run(400);
        assert_eq!(street.coming(), [0_usize; 0]);
        if let Some(answer) = nearest {
            street.answer(0, 0, answer);
        }
        street.world.run(if nearest.is_some() { 1_000 } else { 8_000 });
        assert_eq!(street.coming(), [winner], "{}", street.world.transcript());
        // A better driver who has not answered yet can still be the nearer car.
        assert_eq!(street.ringing(), [nearest.is_none(), false]);
        assert_eq!(street.world.statements::<hailmesh_wire::Confirm>(street.rider, Whose::Own).len(), 1);
    }
}

#[test]
fn a_rider_that_gives_up_clears_the_screens_and_releases_a_waiting_yes() {
    let mut street = Street::with_two_ringing();
    street.answer(1, 0, Action::Accept);
    street.world.run(300);
    street.world.execute(street.rider, Action::Cancel(street.ride)).unwrap();
    street.world.run(300);
    assert_eq!(street.ringing(), [false; 2]);
    assert!(street.world.last_state(street.drivers[1]).unwrap().is_over());
}

#[test]
fn a_request_that_is_on_its_way_when_its_rider_gives_up_is_withdrawn_too() {
    let mut street = Street::new(1);
    assert_eq!(street.world.times_sent(street.rider, Kind::Request), 1);
    street.world.execute(street.rider, Action::Cancel(street.ride)).unwrap();
    street.world.run(500);
    assert_eq!((rings(&street.world, street.drivers[0]), street.ringing()), (1, vec![false]));
}

#[test]
fn a_rider_whom_all_have_declined_is_told_at_once_and_gets_the_next_car() {
    let mut street = Street::new(2);
    street.answer(0, 1_000, Action::Decline);
    street.answer(1, 1_000, Action::Decline);
    assert!(!street.is_declined());
    street.world.run(200);
    assert!(street.is_declined());
    street.world.run(120_000);
    assert_eq!(street.world.warned(street.rider, "no driver near you has taken the ride"), 1);
    assert_eq!(street.world.times_sent(street.rider, Kind::Request), 2);
    street.drivers.push(person(&mut street.world, NEAR));
    street.answer(2, 3_000, Action::Accept);
    assert!(!street.is_declined());
    street.world.run(1_000);
    assert_eq!(street.coming(), [2]);
}

#[test]
fn a_phone_that_nobody_looks_at_rings_ever_more_seldom() {
    let mut street = Street::new(1);
    street.world.run(16_000);
    assert!(street.is_declined());
    let rung = [9_000, 281_000, 300_000].map(|ms| {
        street.world.run(ms);
        rings(&street.world, street.drivers[0])
    });
    assert_eq!(rung, [2, 6, 7], "soon again, and only once in the last five minutes");
}

#[test]
fn a_driver_who_takes_a_ride_or_goes_offline_sends_the_other_riders_on() {
    for answer in [Action::Accept as fn(_) -> _, |_| Action::GoOffline] {
        let mut street = Street::new(2);
        let other = street.world.rider();
        street.world.execute(other, Action::Move(place(NEAR))).unwrap();
        street.world.run(1_500);
        street.world.request(other, NEAR, THERE);
        street.answer(0, 1_000, answer);
        assert_eq!(rings(&street.world, street.drivers[0]), 1);
        street.world.run(600);
        assert!(!street.ringing()[0]);
        let refused = street.world.transcript().matches("REJECT busy").count();
        assert!(refused >= 1, "{}", street.world.transcript());
    }
}

#[test]
fn a_nearer_car_whose_driver_decides_replaces_the_first_only_with_a_yes() {
    for (answer, winner) in [(Action::Accept as fn(_) -> _, 1), (Action::Decline, 0)] {
        let mut street = Street::new(0);
        street.drivers.push(person(&mut street.world, PLACES[2]));
        street.answer(0, 3_000, Action::Accept);
        street.world.run(2_000);
        street.drivers.push(person(&mut street.world, NEAR));
        street.answer(1, 6_000, answer);
        assert_eq!(street.coming(), [0]);
        street.world.run(1_500);
        assert_eq!(street.coming(), [winner]);
        let first = street.world.last_ride(street.drivers[0]).unwrap();
        assert_eq!(first.cancelled_by, (winner == 1).then_some(Role::Rider));
    }
}

#[test]
fn a_driver_who_lets_real_riders_wait_does_not_take_them_for_fakes() {
    let mut street = Street::new(1);
    for _ in 0..5 {
        let rider = street.world.rider();
        let request = RideOrder { patience: Duration::from_mins(10), ..ride_request(NEAR, THERE) };
        street.world.ask(rider, request);
    }
    street.world.run(100_000);
    assert_eq!(street.world.warned(street.drivers[0], "may not exist"), 0);
}

#[test]
fn a_rider_that_waits_behind_another_asks_the_next_car_at_once() {
    let mut street = Street::new(2);
    let other = street.world.rider();
    street.world.execute(other, Action::Move(place(NEAR))).unwrap();
    street.world.run(1_500);
    assert_eq!(street.ringing(), [true, false]);
    street.world.request(other, NEAR, THERE);
    street.world.run(2_000);
    assert_eq!(street.ringing(), [true, true]);
}

#[test]
fn no_phone_rings_for_a_pickup_that_its_car_would_be_late_for() {
    let mut world = World::of(46);
    let (driver, rider) = (person(&mut world, PLACES[0]), world.rider());
    let market = world.hosts[driver].market.take().unwrap();
    world.hosts[driver].market = Some(Box::new(market.with_travel_time(Arc::new(Slow))));
    for (within_s, rung) in [(240, 0), (360, 1)] {
        let pickup_within = Some(Duration::from_secs(within_s));
        let ride = world.ask(rider, RideOrder { pickup_within, ..ride_request(NEAR, THERE) });
        world.run(3_000);
        assert_eq!((world.view(rider, ride).asked, rings(&world, driver)), (1, rung));
        world.execute(rider, Action::Cancel(ride)).unwrap();
    }
}

#[test]
fn after_two_declines_three_phones_ring_at_once() {
    let mut street = Street::new(5);
    street.answer(0, 1_000, Action::Decline);
    street.world.run(1_000);
    assert_eq!(street.ringing(), [false, true, false, false, false]);
    street.answer(1, 1_000, Action::Decline);
    street.world.run(2_000);
    assert_eq!(street.ringing(), [false, false, true, true, true]);
}

#[test]
fn the_copy_of_a_released_yes_does_not_displace_the_one_that_waits() {
    let mut street = Street::new(4);
    let slow = street.drivers[2];
    let tells_drive =
        DriverProfile { precision: Resolution::DRIVER, accept_mode: AcceptMode::Ask, ..profile() };
    street.world.execute(slow, Action::GoOnline(tells_drive)).unwrap();
    street.world.run(7_500);
    let market = street.world.hosts[slow].market.as_mut().unwrap();
    market.set_travel_time(Arc::new(StraightLine { speed_kmh: 8 }));
    let rings = street.world.run_until(30_000, |world| shown(world, street.drivers[3]).is_some());
    assert!(rings);
    street.answer(2, 0, Action::Accept);
    street.answer(3, 300, Action::Accept);
    street.world.run(300);
    assert!(street.world.last_state(slow).unwrap().is_over(), "{}", street.world.transcript());
    let released = street.world.statements::<hailmesh_wire::Accept>(slow, Whose::Own).remove(0);
    let peer = street.world.peer(slow);
    street.world.say(peer, street.rider, &released);
    street.world.run(4_000);
    assert_eq!(street.coming(), [3], "{}", street.world.transcript());
}

#[test]
fn a_far_better_car_that_turns_up_while_a_yes_waits_is_asked_first() {
    let mut street = Street::new(4);
    street.answer(3, 0, Action::Accept);
    street.world.run(200);
    street.drivers.push(street.world.driver_with(NEAR, |_| {}, |_| {}));
    street.world.run(5_000);
    assert_eq!(street.coming(), [4], "{}", street.world.transcript());
    assert_eq!(street.world.statements::<hailmesh_wire::Confirm>(street.rider, Whose::Own).len(), 1);
}

/// The seeded bug delays a search by at most 5 s, which the checks of service allow.
#[test]
pub(crate) fn a_new_offer_wakes_a_search() {
    let mut street = Street::new(0);
    street.world.run(16_000);
    let driver = person(&mut street.world, NEAR);
    assert!(street.world.run_until(1_500, |world| shown(world, driver).is_some()));
}

#[test]
fn four_declines_on_a_slow_link_leave_the_fifth_driver_ringing_within_30_s() {
    let mut street = Street::new(5);
    set_latency(&mut street.world, 700);
    let start_ms = street.world.now_ms;
    let mut rung_ms = [None; 4];
    while !street.ringing()[4] {
        assert!(street.world.now_ms < start_ms + 30_000, "{}", street.world.transcript());
        for (driver, rung_ms) in street.drivers.iter().zip(&mut rung_ms) {
            if let Some(ride) = shown(&street.world, *driver)
                && street.world.now_ms >= *rung_ms.get_or_insert(street.world.now_ms) + 6_000
            {
                street.world.execute(*driver, Action::Decline(ride)).unwrap();
            }
        }
        street.world.run(100);
    }
}
