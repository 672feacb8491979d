//! Cars that show a coarse cell where their shift began (P14.9), with drivers who decide.

use std::sync::Arc;

use hailmesh_market::matching::{Spot, StraightLine, TravelTime};
use hailmesh_market::{Action, RideOrder};
use hailmesh_types::{Cell, Duration, Resolution};
use hailmesh_wire::{AcceptMode, DriverOffer, RideState, Signed};

use crate::deciding::{agree, person, shown};
use crate::scenarios::{HERE, THERE, board, complete};
use crate::world::*;

/// A place so far north of the middle of a coarse cell.
pub(crate) fn north(metres: f64) -> String {
    let middle = Cell::at(HERE.parse().unwrap(), Resolution::RIDER).centre();
    format!("{:.6},{:.6}", middle.lat() + metres / 111_200.0, middle.lon())
}

fn hidden(world: &mut World, at: &str) -> Name {
    world.driver_with(at, |config| config.hide_start = true, |profile| profile.accept_mode = AcceptMode::Ask)
}

fn published(world: &mut World, driver: Name) -> Resolution {
    world.run(30_000);
    Signed::<DriverOffer>::decode(world.hosts[driver].offer.clone().unwrap())
        .unwrap()
        .body()
        .cell
        .resolution()
}

#[test]
fn a_car_shows_where_its_rider_got_out_but_never_its_home_nearby() {
    let (home, destination) = (north(-300.0), north(300.0));
    let (fine, coarse) = (profile().precision, Resolution::RIDER);
    for (billed_at, resolution, stays) in
        [(&destination, fine, false), (&destination, fine, true), (&home, coarse, false)]
    {
        let mut world = World::of(46);
        let (driver, rider) = (hidden(&mut world, &home), world.rider());
        let ride = world.request(rider, &home, &destination);
        agree(&mut world, driver, rider);
        board(&mut world, driver, rider, ride);
        world.run(60_000);
        world.execute(driver, Action::Move(place(billed_at))).unwrap();
        complete(&mut world, driver, rider, ride);
        assert_eq!(published(&mut world, driver), resolution);
        if stays {
            world.execute(driver, Action::GoOffline).unwrap();
            world.execute(driver, Action::GoOnline(profile())).unwrap();
        } else {
            world.execute(driver, Action::Move(place(&home))).unwrap();
        }
        assert_eq!(published(&mut world, driver), coarse);
    }
}

#[test]
fn a_car_that_proves_far_within_its_cell_makes_the_rider_ask_a_nearer_one_at_once() {
    let mut world = World::of(46);
    let (far, near) = (hidden(&mut world, &north(-400.0)), person(&mut world, &north(300.0)));
    let rider = world.rider();
    world.execute(rider, Action::Move(place(&north(150.0)))).unwrap();
    world.run(30_000);
    world.request(rider, &north(150.0), THERE);
    agree(&mut world, far, rider);
    assert!(world.run_until(2_000, |world| shown(world, near).is_some()));
    assert_eq!(world.last_state(rider), Some(RideState::EnRoute));
}

/// Streets in which it takes this much longer to leave the outer parts of the coarse cell.
struct Detour(Duration);

impl TravelTime for Detour {
    fn drive(&self, from: Spot, to: Spot) -> Duration {
        let from_middle_m = from.centre().distance_m(north(0.0).parse().unwrap());
        let detour = if (200.0..500.0).contains(&from_middle_m) { self.0 } else { Duration::ZERO };
        StraightLine { speed_kmh: 20 }.drive(from, to).saturating_add(detour)
    }
}

#[test]
fn a_hidden_car_is_compared_by_its_whole_cell_and_not_by_the_middle() {
    for (detour, is_shown_car_asked) in [(Duration::from_mins(6), true), (Duration::ZERO, false)] {
        let mut world = World::of(46);
        let hiding = world.driver_with(&north(-400.0), |config| config.hide_start = true, |_| {});
        let showing = world.driver(&north(900.0));
        let rider = world.rider();
        world.hosts[rider].market.as_mut().unwrap().set_travel_time(Arc::new(Detour(detour)));
        world.run(30_000);
        world.ask(rider, RideOrder { change_car: false, ..ride_request(&north(0.0), THERE) });
        world.run(10_000);
        let has_ride = [showing, hiding].map(|car| world.last_ride(car).is_some());
        assert_eq!(has_ride, [is_shown_car_asked, !is_shown_car_asked], "{detour:?}");
    }
}

#[test]
fn a_crowd_in_one_coarse_cell_does_not_hide_the_other_cars() {
    let mut world = World::of(46);
    for _ in 0..70 {
        hidden(&mut world, &north(0.0));
    }
    person(&mut world, &north(200.0));
    let rider = world.rider();
    world.execute(rider, Action::Move(place(&north(0.0)))).unwrap();
    world.run(15_000);
    let ride = world.request(rider, &north(0.0), THERE);
    world.run(2_000);
    // Two equal cars ring together, and the second is chosen from all but the first.
    assert_eq!(world.view(rider, ride).choice.unwrap().candidates, 70);
}

#[test]
fn a_jump_from_a_wrong_first_position_reveals_no_home() {
    let home = north(0.0);
    for wrong in [
        vec![north(1_300.0)],
        vec![north(900_000.0), north(-5_000.0)],
        vec![north(5_000.0), home.clone(), north(9_000.0)],
    ] {
        let mut world = World::of(46);
        let driver = hidden(&mut world, &wrong[0]);
        for at in wrong.iter().chain([&home]) {
            world.run(3_000);
            world.execute(driver, Action::Move(place(at))).unwrap();
        }
        assert_eq!(published(&mut world, driver), Resolution::RIDER, "{wrong:?}");
        // Once the car has driven off, a jump is no start.
        world.run(300_000);
        for at in [north(2_500.0), north(20_000.0)] {
            world.execute(driver, Action::Move(place(&at))).unwrap();
            assert_eq!(published(&mut world, driver), profile().precision, "{wrong:?}");
        }
    }
}
