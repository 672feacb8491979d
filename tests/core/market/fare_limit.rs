//! One rule says what an order may cost (P14.7).

use std::assert_matches;

use hailmesh_market::codes::WaitsFor;
use hailmesh_market::{Action, RideId, RideOrder};
use hailmesh_types::{Duration, Tariff};
use hailmesh_wire::RideState;

use crate::matching::off;
use crate::prices::priced;
use crate::scenarios::HERE;
use crate::world::*;

fn by_distance(per_km: u32, minimum: u32) -> Tariff {
    let currency = "JPY".parse().unwrap();
    Tariff { currency, base: 70, per_km, per_min: 0, minimum, no_show_fee: 300, ..Tariff::default() }
}

fn listening(world: &mut World) -> Name {
    let rider = world.rider();
    world.execute(rider, Action::Move(place(HERE))).unwrap();
    world.run(30_000);
    rider
}

fn quote_short_trip(world: &mut World, rider: Name) {
    let now = world.time(rider);
    let order = ride_request(HERE, &off(400.0, 0.0));
    assert!(!world.hosts[rider].market.as_mut().unwrap().quote_order(now, &order).0.is_empty());
}

fn long_trip() -> RideOrder {
    RideOrder { patience: Duration::from_mins(10), ..ride_request(HERE, &off(-6_000.0, 0.0)) }
}

fn waits_for(world: &World, rider: Name, ride: RideId) -> Option<WaitsFor> {
    world.hosts[rider].market.as_ref().unwrap().waits_for(ride).cloned()
}

#[test]
fn the_quote_for_a_short_trip_does_not_make_a_long_one_too_dear() {
    let mut world = World::of(1_141);
    priced(&mut world, HERE, by_distance(392, 500));
    let rider = listening(&mut world);
    quote_short_trip(&mut world, rider);
    let ride = world.ask(rider, long_trip());
    world.run(20_000);
    assert_eq!(world.state(rider, ride), Some(RideState::EnRoute), "{:?}", waits_for(&world, rider, ride));
}

#[test]
fn false_cars_that_are_cheap_for_short_trips_do_not_raise_the_limit_for_a_long_one() {
    let mut world = World::of(1_142);
    let honest = priced(&mut world, HERE, by_distance(150, 500));
    let rider = listening(&mut world);
    quote_short_trip(&mut world, rider);
    world.execute(honest, Action::GoOffline).unwrap();
    for minimum in (300..480).rev().step_by(30) {
        (0..2).for_each(|_| _ = priced(&mut world, HERE, by_distance(420, minimum)));
        world.run(10_000);
        quote_short_trip(&mut world, rider);
    }
    let ride = world.ask(rider, long_trip());
    world.run(20_000);
    assert_matches!(waits_for(&world, rider, ride), Some(WaitsFor::CarTooDear { .. }));
}

#[test]
fn a_stalled_car_is_left_for_a_dearer_one_within_the_users_limit_but_a_moving_one_is_not() {
    for (is_stalled, base, limit, changes) in [
        (true, 350, Some(5_000), true),
        (true, 350, None, false),
        (true, 3_000, None, false),
        (true, 3_000, Some(5_000), true),
        (false, 350, Some(5_000), false),
    ] {
        let mut world = World::of(1_143);
        let far = world.driver(&off(3_000.0, 0.0));
        let rider = listening(&mut world);
        world.ask(rider, RideOrder { max_fare: limit.map(usd), ..long_trip() });
        world.run(20_000);
        let near = priced(&mut world, &off(200.0, 0.0), Tariff { base, ..Tariff::default() });
        for step in 1..20 {
            let driven_m = if is_stalled { 0.0 } else { 90.0 * f64::from(step) };
            world.execute(far, Action::Move(place(&off(3_000.0 - driven_m, 0.0)))).unwrap();
            world.run(15_000);
        }
        assert_eq!(
            world.last_state(near) == Some(RideState::EnRoute),
            changes,
            "{is_stalled} {base} {limit:?}"
        );
    }
}

#[test]
fn a_silent_car_does_not_hide_the_free_one_that_is_too_dear() {
    let mut world = World::of(1_144);
    let silent = world.driver(HERE);
    priced(&mut world, &off(300.0, 0.0), Tariff { base: 2_500, ..Tariff::default() });
    let rider = listening(&mut world);
    world.freeze(silent);
    let ride = world.ask(rider, long_trip());
    world.run(10_000);
    for _ in 0..30 {
        world.run(1_000);
        let reason = waits_for(&world, rider, ride);
        assert_matches!(reason, Some(WaitsFor::CarTooDear { .. }));
    }
}
