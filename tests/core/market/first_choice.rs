//! A search's first car is a good one, and a free car can be had.

use std::sync::Arc;

use hailmesh_market::matching::{Spot, StraightLine, TravelTime};
use hailmesh_market::{Action, Config, DriverProfile, RideOrder};
use hailmesh_types::{Cell, Duration, GeoPoint, Private, Resolution, Tariff};
use hailmesh_wire::{DriverOffer, Kind, RideState, Signed};

use crate::deciding::{person, shown};
use crate::matching::off;
use crate::paths::set_latency;
use crate::prices::priced;
use crate::scenarios::{HERE, THERE};
use crate::signal_gaps::cut_off;
use crate::world::*;

fn patient() -> RideOrder {
    RideOrder { patience: Duration::from_mins(10), change_car: false, ..ride_request(HERE, THERE) }
}

fn listening(world: &mut World) -> Name {
    let rider = world.rider();
    world.execute(rider, Action::Move(place(HERE))).unwrap();
    world.run(30_000);
    rider
}

#[test]
fn a_rider_whose_question_for_cars_was_lost_does_not_take_the_first_that_gossip_brings() {
    for gap_ms in (1_000..5_000).step_by(250).chain([8_000, 12_000]) {
        let mut world = World::of(1_241);
        world.join(None, Config::default());
        let near = world.driver(&off(200.0, 0.0));
        let far = world.driver(&off(2_500.0, 0.0));
        world.run(30_000);
        let rider = world.rider();
        set_latency(&mut world, 600);
        world.run(1_000);
        cut_off(&mut world, rider);
        world.ask(rider, patient());
        world.run(gap_ms);
        world.network.cut.clear();
        // A new tariff makes the far car publish at once.
        world.go_online_at(far, &off(2_500.0, 0.0), DriverProfile { discount: 1, ..profile() });
        world.run(20_000);
        assert_eq!(world.last_state(near), Some(RideState::EnRoute), "{gap_ms} ms\n{}", world.transcript());
    }
}

#[test]
fn after_a_decline_an_automatic_car_is_asked_before_a_farther_driver() {
    let mut world = World::of(1_242);
    let [first, second] = [100.0, 400.0].map(|metres| person(&mut world, &off(metres, 0.0)));
    let automatic = world.driver(&off(1_500.0, 0.0));
    let far = person(&mut world, &off(3_000.0, 0.0));
    let rider = listening(&mut world);
    world.ask(rider, patient());
    assert!(world.run_until(5_000, |world| shown(world, first).is_some()));
    world.run(5_000);
    world.execute(first, Action::Decline(shown(&world, first).unwrap())).unwrap();
    assert!(world.run_until(5_000, |world| shown(world, second).is_some()));
    assert!(
        world.run_until(20_000, |world| [automatic, far].iter().any(|car| world.last_ride(*car).is_some()))
    );
    assert!(world.last_ride(automatic).is_some() && world.last_ride(far).is_none());
}

#[test]
fn a_rider_who_knows_the_cars_asks_one_with_a_high_fare_at_once() {
    let mut world = World::of(1_243);
    priced(&mut world, HERE, Tariff { base: 1_600, minimum: 1_600, ..Tariff::default() });
    let rider = listening(&mut world);
    world.ask(rider, RideOrder { max_fare: None, ..patient() });
    assert!(world.run_until(2_000, |world| world.times_sent(rider, Kind::Request) > 0));
}

#[test]
fn a_free_car_leaves_a_published_cell_at_once_if_its_streets_lead_away() {
    /// Every way from the middle of this cell takes twenty minutes.
    struct OneWay(Cell);
    impl TravelTime for OneWay {
        fn drive(&self, from: Spot, to: Spot) -> Duration {
            let plain = StraightLine { speed_kmh: 30 }.drive(from, to);
            if matches!(from, Spot::Cell(cell) if cell == self.0) { Duration::from_mins(20) } else { plain }
        }
    }
    let behind = Cell::at(place(HERE).0, Resolution::DRIVER);
    let east = |metres: u32| {
        GeoPoint::from_degrees(behind.centre().lat(), behind.centre().lon() + f64::from(metres) / 84_000.0)
    };
    let kerb = (0..)
        .map(|step| east(5 * step).unwrap())
        .find(|point| Cell::at(*point, Resolution::DRIVER) != behind)
        .unwrap();
    for is_cut_off in [true, false] {
        let mut world = World::of(1_244);
        let car = world.driver_with(HERE, |_| {}, |profile| profile.precision = Resolution::DRIVER);
        world.run(30_000);
        if is_cut_off {
            world.hosts[car].market.as_mut().unwrap().set_travel_time(Arc::new(OneWay(behind)));
        }
        world.execute(car, Action::Move(Private(kerb))).unwrap();
        world.run(15_000);
        let offer = Signed::<DriverOffer>::decode(world.hosts[car].offer.clone().unwrap()).unwrap();
        assert_eq!(offer.body().cell != behind, is_cut_off);
    }
}
