//! Estimates of a ride: between nodes with different maps, from a rider who lies (P9.8), and after rides that took
//! longer than the map said.

use std::assert_matches;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};

use hailmesh_market::codes::Objection;
use hailmesh_market::matching::{Spot, TravelTime};
use hailmesh_market::{Action, Completion, RideId};
use hailmesh_types::{Amount, Cell, Class, Duration, GeoPoint, Resolution};
use hailmesh_wire::{
    Boarded, Complete, EndReason, FrameContent, Receipt, Reject, RejectReason, Request, RideState, Signed,
    Void,
};

use crate::matching::off;
use crate::ride::{Pair, changed};
use crate::scenarios::{HERE, NEAR, board, complete, receipt};
use crate::world::*;

/// Roads that are so many times the great circle, with so many seconds for each kilometre of it.
struct Map(f64, f64);

/// A changed node.
const LIAR: Map = Map(0.0, 0.0);
const PLAIN: Map = Map(1.3, 240.0);

impl TravelTime for Map {
    fn drive(&self, _: Spot, _: Spot) -> Duration {
        Duration::from_mins(1)
    }

    fn ride(&self, from: GeoPoint, to: GeoPoint, _: Class) -> Option<(u32, Duration)> {
        let metres = from.distance_m(to);
        Some(((metres * self.0).ceil() as u32, Duration::from_millis((metres * self.1) as u32)))
    }

    fn learns(&self) -> bool {
        true
    }
}

fn give(world: &mut World, name: Name, map: Option<Map>) {
    if let Some(map) = map {
        world.hosts[name].market.as_mut().unwrap().set_travel_time(Arc::new(map));
    }
}

fn book(world: &mut World, driver: Name, rider: Name, to: &str) -> (RideId, RideId) {
    let ride = world.ask(rider, hailmesh_market::RideOrder { max_fare: None, ..ride_request(NEAR, to) });
    let is_coming = |world: &World| world.state(rider, ride) == Some(RideState::EnRoute);
    assert!(world.run_until(60_000, is_coming), "{}", world.transcript());
    (world.last_ride(driver).unwrap().ride, ride)
}

fn pair(of_driver: Option<Map>, of_rider: Option<Map>, to: &str) -> Pair {
    let mut world = World::of(360);
    let (driver, rider) = (world.driver(HERE), world.rider());
    give(&mut world, driver, of_driver);
    give(&mut world, rider, of_rider);
    world.run(500);
    let (at_driver, ride) = book(&mut world, driver, rider, to);
    Pair { world, driver, rider, at_driver, ride }
}

#[test]
fn honest_nodes_ride_at_the_agreed_fare_whatever_their_maps() {
    let maps = [|| None, || Some(Map(1.0, 30.0)), || Some(Map(5.0, 600.0))];
    for (of_driver, of_rider) in maps.iter().flat_map(|one| maps.iter().map(move |other| (one, other))) {
        for to in [off(1_000.0, 0.0), off(6_000.0, 3_000.0)] {
            let is_short =
                of_driver().is_some_and(|map| map.0 > 2.0) && of_rider().is_none_or(|map| map.0 < 2.0);
            let Pair { mut world, driver, rider, ride, .. } = pair(of_driver(), of_rider(), &to);
            board(&mut world, driver, rider, ride);
            let request = world.statements::<Request>(rider, Whose::Own).pop().unwrap();
            world.run(u64::from(request.body().ride_time.as_millis()) / 2);
            complete(&mut world, driver, rider, ride);
            let view = world.view(rider, ride);
            assert_eq!(view.total, view.fare.map(|(fare, _)| fare));
            assert!(!is_short || world.warned(driver, "you can ask for as an extra") == 1);
        }
    }
}

#[test]
fn nobody_boards_by_the_code_for_a_ride_of_no_length() {
    let mut pair = pair(None, Some(LIAR), &off(1_200.0, 0.0));
    let code = pair.world.view(pair.rider, pair.ride).boarding_code.unwrap().0;
    pair.drive(|ride| Action::Board(ride, code.clone())).unwrap();
    pair.world.run(1_000);
    assert_eq!(pair.world.state(pair.driver, pair.at_driver), Some(RideState::Cancelled));
    assert!(pair.world.statements::<Boarded>(pair.driver, Whose::Own).is_empty());
    let void = pair.said::<Void>();
    assert_eq!((void.body().reason, void.body().fee), (EndReason::PlaceMismatch, Amount::ZERO));
    assert_eq!(pair.world.warned(pair.driver, "do not drive"), 1);
}

#[test]
fn after_the_secret_such_a_ride_ends_at_the_kerb_and_nobody_owes_anything() {
    let mut pair = pair(None, Some(LIAR), &off(1_200.0, 0.0));
    let secret = pair.secret();
    pair.drive(|ride| Action::Board(ride, secret.clone())).unwrap();
    pair.world.run(1_000);
    let view = pair.world.view(pair.driver, pair.at_driver);
    assert_eq!((view.state.is_over(), view.total, view.claimed), (true, Some(Amount::ZERO), None));
    assert_eq!(pair.said::<Void>().body().reason, EndReason::PlaceMismatch);
    let receipt: Receipt = receipt(&pair.world, pair.driver, pair.at_driver);
    receipt.verify(&[]).unwrap();
}

#[test]
fn a_rider_that_holds_back_its_destination_is_billed_for_the_real_ride() {
    let to = off(1_200.0, 0.0);
    let honest = pair(None, None, &to);
    let worth = honest.world.view(honest.rider, honest.ride).fare.unwrap().0;
    for is_opened_later in [true, false] {
        let mut pair = pair(None, Some(LIAR), &to);
        let secret = pair.secret();
        pair.cut();
        pair.world.network.cut.insert((pair.rider, pair.driver));
        pair.drive(|ride| Action::Board(ride, secret.clone())).unwrap();
        pair.world.run(40_000);
        if is_opened_later {
            pair.heal();
        }
        pair.world.run(60_000);
        pair.world.execute(pair.driver, Action::Move(place(&to))).unwrap();
        assert_eq!(pair.world.warned(pair.driver, "cannot be true"), usize::from(is_opened_later));
        pair.drive(|ride| Action::Complete(ride, Completion::default())).unwrap();
        assert_eq!(pair.said::<Complete>().body().total, worth);
        pair.heal();
        pair.world.run(30_000);
        assert_matches!(pair.world.view(pair.rider, pair.ride).doubt, Some(Objection::Amended { .. }));
    }
}

#[test]
fn a_fixed_fare_needs_a_fine_cell_of_the_destination() {
    let mut pair = pair(None, None, &off(1_200.0, 0.0));
    let request = pair.world.statements::<Request>(pair.rider, Whose::Own).pop().unwrap();
    let key = pair.world.secret(pair.rider, request.signer());
    pair.ride(Action::Cancel).unwrap();
    pair.world.run(15_000);
    let (driver, now, peer) = (pair.driver, pair.world.time(pair.driver), pair.world.peer(pair.rider));
    let coarse = changed(&key, &request, |body| {
        body.issued = now;
        body.drop_cell = body.drop_cell.map(|cell: Cell| cell.parent(Resolution::PROVIDER));
    });
    let FrameContent::Statement(bytes) = pair.world.say(peer, driver, &coarse).unwrap().content else {
        panic!("a REJECT is a statement");
    };
    assert_eq!(Signed::<Reject>::decode(bytes).unwrap().body().reason, RejectReason::Bad);
}

#[test]
fn rides_in_a_jam_change_the_pace_over_a_restart_and_never_the_price() {
    let to = off(2_500.0, 0.0);
    let mut world = World::of(361);
    let (driver, rider) = (world.driver(HERE), world.rider());
    give(&mut world, rider, Some(PLAIN));
    let ride_in = |world: &mut World, minutes: u64| {
        world.run(1_000);
        let (_, ride) = book(world, driver, rider, &to);
        board(world, driver, rider, ride);
        world.run(minutes * 60_000);
        complete(world, driver, rider, ride);
        world.execute(driver, Action::Move(place(HERE))).unwrap();
        world.statements::<Request>(rider, Whose::Own).pop().unwrap().body().ride_time.as_millis() / 1_000
    };
    let stated = [15, 15, 15].map(|minutes| ride_in(&mut world, minutes));
    assert_eq!(stated, [stated[0]; 3]);
    let pace = |world: &World| world.hosts[rider].market.as_ref().unwrap().pace();
    let learned = pace(&world);
    assert!((1.4..1.7).contains(&learned), "{learned}");
    world.crash(rider);
    world.start(rider);
    give(&mut world, rider, Some(PLAIN));
    assert!((pace(&world) - learned).abs() < 0.01);
}

#[test]
fn a_new_rider_takes_the_pace_of_two_drivers_for_the_pickup_and_not_for_the_fare() {
    let to = off(3_000.0, 0.0);
    let quoted = |slower_percents: &[u64]| {
        let mut world = World::of(360);
        let rider = world.rider();
        give(&mut world, rider, Some(PLAIN));
        let mut drivers = Vec::new();
        for slower_percent in slower_percents {
            let driver = world.driver(HERE);
            give(&mut world, driver, Some(PLAIN));
            world.run(2_000);
            let first = world.hosts[driver].market.as_ref().unwrap().snapshot(world.time(driver)).key;
            let ride = world.ask(
                rider,
                hailmesh_market::RideOrder {
                    max_fare: None,
                    first,
                    change_car: false,
                    ..ride_request(NEAR, &to)
                },
            );
            world.run(5_000);
            board(&mut world, driver, rider, ride);
            let planned = world.statements::<Request>(rider, Whose::Own)[0].body().ride_time;
            let boarding_ms = 30_000;
            world.run(boarding_ms + u64::from(planned.as_millis()) * (100 + slower_percent) / 100);
            complete(&mut world, driver, rider, ride);
            world.execute(driver, Action::Move(place(HERE))).unwrap();
            drivers.push(driver);
        }
        let new = world.rider();
        give(&mut world, new, Some(PLAIN));
        world.execute(new, Action::Move(place(NEAR))).unwrap();
        world.run(90_000);
        let (_, ride) = book(&mut world, drivers[0], new, &to);
        let view = world.view(new, ride);
        (view.choice.unwrap().drive.as_millis() / 1_000, view.fare)
    };
    let quotes = [&[0, 0][..], &[100], &[50, 100], &[250, 250]].map(quoted);
    assert_eq!(quotes, [60, 60, 90, 120].map(|drive_s| (drive_s, quotes[0].1)));
}

/// A map on another thread: it guesses until it has its routes.
#[derive(Default)]
struct Late(OnceLock<Map>, AtomicU64);

impl TravelTime for Late {
    fn drive(&self, from: Spot, to: Spot) -> Duration {
        PLAIN.drive(from, to)
    }

    fn ride(&self, from: GeoPoint, to: GeoPoint, class: Class) -> Option<(u32, Duration)> {
        self.1.fetch_add(self.0.get().is_none().into(), Ordering::Relaxed);
        self.0.get()?.ride(from, to, class)
    }

    fn guesses(&self) -> u64 {
        self.1.load(Ordering::Relaxed)
    }
}

#[test]
fn no_fare_and_no_warning_rests_on_a_guess() {
    let mut world = World::of(361);
    let (driver, rider) = (world.driver(HERE), world.rider());
    let (of_driver, of_rider) = (Arc::<Late>::default(), Arc::<Late>::default());
    let tell = |world: &mut World, name: Name, late: &Arc<Late>| {
        world.hosts[name].market.as_mut().unwrap().set_travel_time(late.clone());
        world.run(2_000);
    };
    tell(&mut world, driver, &of_driver);
    tell(&mut world, rider, &of_rider);
    let to = off(3_000.0, 0.0);
    let ride = world.ask(rider, hailmesh_market::RideOrder { max_fare: None, ..ride_request(NEAR, &to) });
    world.run(3_000);
    assert!(world.statements::<Request>(rider, Whose::Own).is_empty());

    of_rider.0.get_or_init(|| Map(2.0, 300.0));
    tell(&mut world, rider, &of_rider);
    assert!(world.run_until(60_000, |world| world.state(rider, ride) == Some(RideState::EnRoute)));
    assert!(world.statements::<Request>(rider, Whose::Own).iter().all(|request| request.body().dist > 5_000));
    board(&mut world, driver, rider, ride);
    world.run(2_000);
    of_driver.0.get_or_init(|| Map(5.0, 600.0));
    tell(&mut world, driver, &of_driver);
    world.run(60_000);
    assert_eq!(world.warned(driver, "you can ask for as an extra"), 1);
}

#[test]
fn a_quote_tells_the_time_over_a_fast_road() {
    let mut world = World::of(360);
    world.driver(HERE);
    let rider = crate::probes::listening(&mut world, NEAR);
    give(&mut world, rider, Some(Map(1.0, 45.0)));
    let request = hailmesh_market::RideOrder { max_fare: None, ..ride_request(NEAR, &off(20_000.0, 0.0)) };
    world.run(500);
    let now = world.time(rider);
    let quote = world.hosts[rider].market.as_mut().unwrap().quote_order(now, &request).0.remove(0);
    assert_eq!((quote.ride_time.as_millis() + 30_000) / 60_000, 15);
}
