//! A driver who is going somewhere (P32.6), and a car whose receiver has no fix.

use std::sync::Arc;

use hailmesh_market::route::{ChangeState, NewRoute, RouteCommand};
use hailmesh_market::rules::{DriverRule, Heading, NodeRules, Request, Surroundings};
use hailmesh_market::{Action, RideOrder, SideState, Waypoint};
use hailmesh_sim::cluster::people::was_firm;
use hailmesh_types::{Amount, Cell, Duration, GeoPoint, Resolution, Text};
use hailmesh_wire::Kind;

use crate::scenarios::{HERE, NEAR, board};
use crate::world::*;

/// 12 km north of [`HERE`].
pub(crate) const GOAL: &str = "40.866,-73.9855";
const NORTH: &str = "40.81,-73.9855";
const SOUTH: &str = "40.71,-73.9855";

pub(crate) fn head_for(world: &mut World, car: Name, goal: GeoPoint, goes_offline: bool) {
    let mut heading = Heading::toward(goal, world.time(car));
    heading.goes_offline = goes_offline;
    world.execute(car, Action::Head(Some(heading))).unwrap();
}

fn car_toward(goal: GeoPoint) -> (World, Name) {
    let mut world = World::of(108);
    let car = world.driver(HERE);
    head_for(&mut world, car, goal, false);
    world.run(30_000);
    (world, car)
}

fn gets_ride(world: &mut World, request: RideOrder) -> bool {
    let rider = world.rider();
    let ride = world.ask(rider, request);
    world.run(65_000);
    was_firm(&world.view(rider, ride))
}

#[test]
fn two_goals_in_one_cell_give_the_same_answers() {
    let middle = Cell::at(place(GOAL).0, Resolution::TOPIC).centre();
    let goals =
        [-0.006, 0.006].map(|by| GeoPoint::from_degrees(middle.lat() + by, middle.lon() + by).unwrap());
    let mut open_ended = ride_request(NEAR, NORTH);
    open_ended.to = None;
    open_ended.max_fare = Some(usd(5_000));
    for (request, fits) in [
        (ride_request(NEAR, NORTH), true),
        (ride_request(NEAR, GOAL), true),
        (ride_request(NEAR, SOUTH), false),
        (ride_request(NEAR, "40.758,-74.06"), false),
        // The ride leads north, but begins too far south.
        (ride_request("40.73,-73.9855", "40.775,-73.9855"), false),
        (open_ended, false),
    ] {
        let [one, other] = goals.map(|goal| {
            let (mut world, car) = car_toward(goal);
            assert_eq!(gets_ride(&mut world, request.clone()), fits, "{}", world.transcript());
            assert_eq!(world.times_sent(car, Kind::Reject) > 0, !fits);
            (world.sent, world.hosts[car].offer.clone())
        });
        assert!(one == other, "the car's frames depend on the exact goal");
    }
}

#[test]
fn a_refused_rider_asks_once_and_takes_another_car_at_once() {
    let (mut world, car) = car_toward(place(GOAL).0);
    assert!(!gets_ride(&mut world, ride_request(NEAR, SOUTH)));
    assert_eq!(world.times_sent(car, Kind::Reject), 1, "{}", world.transcript());

    let farther = world.driver("40.775,-73.9776");
    let rider = world.rider();
    world.execute(rider, Action::Move(place(NEAR))).unwrap();
    world.run(40_000);
    world.request(rider, NEAR, SOUTH);
    assert!(
        world.run_until(2_000, |world| world.rides(farther).iter().any(was_firm)),
        "{}",
        world.transcript()
    );
    assert_eq!(world.times_sent(car, Kind::Reject), 2);
}

struct LongRides;

impl DriverRule for LongRides {
    fn takes(&self, request: &Request, _: &Surroundings<'_>) -> bool {
        request.fare.amount > Amount::from_minor(2_000).unwrap()
    }
}

#[test]
fn a_ride_must_fit_both_the_heading_and_the_drivers_own_rule() {
    let (mut world, car) = car_toward(place(GOAL).0);
    let mut rules = NodeRules::default();
    rules.driver = Some(Arc::new(LongRides));
    world.hosts[car].market.as_mut().unwrap().set_rules(rules);
    let fits = [NORTH, "40.65,-73.9855", GOAL].map(|to| gets_ride(&mut world, ride_request(NEAR, to)));
    assert_eq!(fits, [false, false, true]);
}

fn state(world: &World, car: Name) -> SideState {
    world.hosts[car].market.as_ref().unwrap().snapshot(world.time(car)).state
}

#[test]
fn a_heading_ends_on_arrival_or_after_two_hours_and_then_the_driver_has_its_choice() {
    for goes_offline in [false, true] {
        for (at, minutes, said) in [(GOAL, 1, "reached the area"), (NORTH, 3, "two hours have passed")] {
            let (mut world, car) = car_toward(place(GOAL).0);
            head_for(&mut world, car, place(GOAL).0, goes_offline);
            world.run(119 * 60_000);
            assert_eq!(world.warned(car, "heading has ended"), 0);
            world.execute(car, Action::Move(place(at))).unwrap();
            world.run(minutes * 60_000);
            assert_eq!(
                (world.warned(car, said), state(&world, car) == SideState::Offline),
                (1, goes_offline)
            );
            assert_eq!(gets_ride(&mut world, ride_request(at, HERE)), !goes_offline);
        }
    }
}

#[test]
fn a_car_that_stands_at_its_goal_has_arrived_also_at_the_edge_of_the_goals_cell() {
    let places =
        (0..400).map(|step| GeoPoint::from_degrees(40.866 + 0.0003 * f64::from(step), -73.9855).unwrap());
    let is_at_edge = |goal: &GeoPoint| {
        let centre = Cell::at(*goal, profile().precision).centre();
        Cell::at(centre, Resolution::TOPIC) != Cell::at(*goal, Resolution::TOPIC)
    };
    let goals: Vec<GeoPoint> = places.filter(is_at_edge).take(3).collect();
    assert_eq!(goals.len(), 3);
    for goal in goals {
        let (mut world, car) = car_toward(goal);
        world.execute(car, Action::Move(hailmesh_types::Private(goal))).unwrap();
        world.run(60_000);
        assert_eq!(world.warned(car, "reached the area"), 1);
    }
}

#[test]
fn a_heading_that_ran_out_during_a_break_does_not_end_the_next_shift() {
    let (mut world, car) = car_toward(place(GOAL).0);
    head_for(&mut world, car, place(GOAL).0, true);
    world.execute(car, Action::GoOffline).unwrap();
    world.run(3 * 3_600_000);
    world.go_online_at(car, HERE, profile());
    assert!(gets_ride(&mut world, ride_request(NEAR, SOUTH)));
}

#[test]
fn a_car_without_a_fix_takes_no_ride_until_its_next_position() {
    let mut world = World::of(108);
    let car = world.driver(HERE);
    world.run(30_000);
    world.execute(car, Action::LosePosition).unwrap();
    assert!(!gets_ride(&mut world, ride_request(NEAR, SOUTH)));
    world.execute(car, Action::Move(place(HERE))).unwrap();
    assert!(gets_ride(&mut world, ride_request(NEAR, SOUTH)));
}

#[test]
fn a_refused_rider_is_invited_when_the_heading_ends() {
    let (mut world, car) = car_toward(place(GOAL).0);
    let rider = world.rider();
    let ride = world.ask(rider, RideOrder { patience: Duration::from_mins(10), ..ride_request(NEAR, SOUTH) });
    world.run(40_000);
    world.execute(car, Action::Head(None)).unwrap();
    world.run(15_000);
    assert!(was_firm(&world.view(rider, ride)), "{}", world.transcript());
}

#[test]
fn the_driver_decides_on_a_change_that_leads_away_from_its_goal() {
    for (destination, state) in [(SOUTH, ChangeState::Pending), (GOAL, ChangeState::Accepted)] {
        let (mut world, car) = car_toward(place(GOAL).0);
        let rider = world.rider();
        let ride = world.request(rider, NEAR, NORTH);
        world.run(30_000);
        board(&mut world, car, rider, ride);
        let route = NewRoute::new(Vec::new(), Some(Waypoint::new(place(destination).0, Text::default())));
        let now = world.time(rider);
        let quote = world.hosts[rider].market.as_mut().unwrap().quote_change(now, ride, &route).unwrap();
        world.execute(rider, RouteCommand::Change(ride, route, quote.total.amount)).unwrap();
        world.run(10_000);
        let itinerary = world.hosts[rider].market.as_ref().unwrap().itinerary(ride, world.time(rider));
        assert_eq!(itinerary.unwrap().change.unwrap().state, state);
    }
}
