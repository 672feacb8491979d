//! Cars that tell an asking rider their drive (P5.20), and the one time to a pickup that both sides see.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use hailmesh_market::matching::{Spot, StraightLine, TravelTime};
use hailmesh_market::{Action, RideOrder};
use hailmesh_types::{Cell, Duration, GeoPoint, Resolution};
use hailmesh_wire::{
    AcceptMode, AnyStatement, DriverOffer, EnRoute, Extensions, Kind, RejectReason, RideState, Signed,
};

use crate::deciding::{agree, rings, shown};
use crate::scenarios::{HERE, THERE};
use crate::start_cells::north;
use crate::world::*;

const LINE: StraightLine = StraightLine { speed_kmh: 20 };

/// A driver who decides, with a real node's settings, whose shift begins there.
pub(crate) fn starting(world: &mut World, at: &str) -> Name {
    world.driver_with(
        at,
        |config| config.hide_start = true,
        |profile| (profile.accept_mode, profile.precision) = (AcceptMode::Ask, Resolution::DRIVER),
    )
}

/// A driver who decides, with a real node's settings, away from where the shift began.
pub(crate) fn standing(world: &mut World, at: &str) -> Name {
    world.driver_with(
        at,
        |_| {},
        |profile| (profile.accept_mode, profile.precision) = (AcceptMode::Ask, Resolution::DRIVER),
    )
}

/// A rider who has heard the cars around that place.
pub(crate) fn listening(world: &mut World, at: &str) -> Name {
    let rider = world.rider();
    world.execute(rider, Action::Move(place(at))).unwrap();
    world.run(15_000);
    rider
}

fn drive(from: &str, to: &str) -> Duration {
    LINE.drive(Spot::Point(from.parse().unwrap()), Spot::Point(to.parse().unwrap()))
}

fn is_within_s(time: Duration, of: Duration, seconds: u32) -> bool {
    time.as_millis().abs_diff(of.as_millis()) <= seconds * 1_000
}

fn offer(world: &World, driver: Name) -> DriverOffer {
    Signed::<DriverOffer>::decode(world.hosts[driver].offer.clone().unwrap()).unwrap().body().clone()
}

/// The drives that a driver has named in its REJECTs.
fn told(world: &World, driver: Name) -> Vec<Vec<u8>> {
    let drive = |frame: &[u8]| match statement(frame)? {
        AnyStatement::Reject(reject) => reject.body().ext.get(0x005b).map(<[u8]>::to_vec),
        _ => None,
    };
    world.sent.iter().filter(|(from, ..)| *from == driver).filter_map(|(.., frame)| drive(frame)).collect()
}

/// How many different REQUESTs with a pickup limit of zero a rider has sent.
fn probe_count(world: &World, rider: Name) -> usize {
    let probe = |frame: &[u8]| match statement(frame)? {
        AnyStatement::Request(request) => (request.body().ext.get(0x0051)? == [0; 4]).then(|| request.id()),
        _ => None,
    };
    let sent = world.sent.iter().filter(|(from, ..)| *from == rider);
    sent.filter_map(|(.., frame)| probe(frame)).collect::<BTreeSet<_>>().len()
}

/// A rider whose node takes every car for a near one, and so asks what a prying stranger would.
fn stranger(world: &mut World) -> Name {
    let rider = listening(world, &north(0.0));
    world.hosts[rider].market.as_mut().unwrap().set_travel_time(Arc::new(StraightLine { speed_kmh: 2_000 }));
    rider
}

/// Asks for a car that must be there at once, so that a phone rings only at the very place.
fn ask_from(world: &mut World, rider: Name, at: &str) {
    let pickup_within = Some(Duration::from_secs(30));
    let ride = world.ask(rider, RideOrder { pickup_within, ..ride_request(at, THERE) });
    world.run(2_000);
    world.execute(rider, Action::Cancel(ride)).unwrap();
}

#[test]
pub(crate) fn of_the_cars_in_one_fine_cell_only_the_nearest_rings() {
    let middle = Cell::at(north(0.0).parse().unwrap(), Resolution::DRIVER).centre();
    let at = |north_m: f64| format!("{},{}", middle.lat() + north_m / 111_200.0, middle.lon());
    for (pickup_m, nearest) in [(-400.0, 0), (400.0, 1)] {
        let mut world = World::of(59);
        let cars = [-50.0, 50.0].map(|metres| standing(&mut world, &at(metres)));
        let rider = listening(&mut world, &at(pickup_m));
        assert_eq!(offer(&world, cars[0]).cell, offer(&world, cars[1]).cell);
        let ride = world.request(rider, &at(pickup_m), THERE);
        world.run(3_000);
        assert_eq!(cars.map(|car| rings(&world, car)), [0, 1].map(|car| usize::from(car == nearest)));
        assert_eq!(world.view(rider, ride).asked, 1, "probes are not shown as requests");
    }
}

#[test]
fn a_crowd_gets_a_bounded_number_of_probes_and_silence_costs_under_two_seconds() {
    let mut world = World::of(59);
    let cars: Vec<_> =
        (0..60).map(|car| standing(&mut world, &north(f64::from(car) * 2.0 + 100.0))).collect();
    let rider = listening(&mut world, &north(-400.0));
    world.freeze(cars[0]);
    world.request(rider, &north(-400.0), THERE);
    assert_eq!(probe_count(&world, rider), 16);
    assert!(world.run_until(1_800, |world| cars.iter().any(|car| rings(world, *car) > 0)));
    world.run(1_000);
    assert!((17..=48).contains(&probe_count(&world, rider)));
}

#[test]
fn two_equal_cars_ring_together_and_a_third_waits() {
    let mut world = World::of(59);
    let cars = [0; 3].map(|_| standing(&mut world, &north(0.0)));
    let rider = listening(&mut world, &north(300.0));
    world.request(rider, &north(300.0), THERE);
    world.run(4_000);
    assert_eq!(cars.iter().map(|car| rings(&world, *car)).sum::<usize>(), 2);
}

#[test]
fn quote_request_agreement_and_map_show_one_time_on_the_first_pickup_of_a_shift() {
    // The middle of the cell is three minutes from the first pickup, and the car is beside it.
    for (home_m, pickup_m) in [(430.0, 470.0), (-430.0, 900.0)] {
        let (mut world, home, pickup) = (World::of(59), north(home_m), north(pickup_m));
        let driver = starting(&mut world, &home);
        let rider = listening(&mut world, &pickup);
        let (request, now, real) = (ride_request(&pickup, THERE), world.time(rider), drive(&home, &pickup));
        let market = world.hosts[rider].market.as_mut().unwrap();
        let quote = market.quote_order(now, &request).0.remove(0);
        let [least, most] = quote.drive_range.unwrap();
        assert!(
            !is_within_s(quote.drive, real, 60)
                && least <= real
                && real <= most.saturating_add(Duration::from_mins(1))
        );

        let ride = world.ask(rider, request);
        assert!(world.run_until(5_000, |world| shown(world, driver).is_some()));
        let asked = shown(&world, driver).unwrap();
        let on_screen = world.view(driver, asked).wanted.unwrap().pickup;
        assert!(is_within_s(on_screen, real, 45), "{on_screen:?} for {real:?}");
        world.execute(driver, Action::Accept(asked)).unwrap();
        for (state, seconds) in [(RideState::Firm, 45), (RideState::EnRoute, 1)] {
            assert!(world.run_until(2_000, |world| world.state(rider, ride) == Some(state)));
            assert!(is_within_s(world.view(rider, ride).eta.unwrap(), real, seconds), "{state:?}");
        }
    }
}

#[test]
fn a_rider_who_cannot_see_the_car_counts_down_its_real_drive() {
    // Twice as quick as expected, and so slow that the car is hidden for seven minutes.
    for step_m in [86.0, 20.0] {
        let (mut world, pickup) = (World::of(59), north(2_000.0));
        let driver = starting(&mut world, &north(-430.0));
        let rider = listening(&mut world, &pickup);
        let ride = world.request(rider, &pickup, THERE);
        agree(&mut world, driver, rider);
        for car_m in (1..).map(|step| f64::from(step) * step_m - 430.0).take_while(|metres| *metres < 400.0) {
            world.execute(driver, Action::Move(place(&north(car_m)))).unwrap();
            world.run(10_000);
            let eta = world.view(rider, ride).eta.unwrap();
            assert!(is_within_s(eta, drive(&north(car_m), &pickup), 45), "{eta:?} at {car_m} m");
            let now = world.time(rider);
            let area = world.hosts[rider].market.as_ref().unwrap().ride(ride, now).unwrap().details.car_area;
            assert!(area.unwrap().until > now, "the app would warn of a missing position");
        }
    }
}

/// A map on another thread, whose roads are three times as long as it guesses at first.
#[derive(Default)]
struct Late(AtomicBool, AtomicU64);

impl TravelTime for Late {
    fn drive(&self, from: Spot, to: Spot) -> Duration {
        let is_known = self.0.load(Ordering::Relaxed);
        self.1.fetch_add((!is_known).into(), Ordering::Relaxed);
        LINE.drive(from, to).saturating_mul(if is_known { 3 } else { 1 })
    }

    fn guesses(&self) -> u64 {
        self.1.load(Ordering::Relaxed)
    }
}

#[test]
fn the_request_and_the_first_time_of_arrival_wait_for_their_routes() {
    let (mut world, map) = (World::of(59), Arc::<Late>::default());
    let (home, pickup) = (north(0.0), north(700.0));
    let driver = starting(&mut world, &home);
    world.hosts[driver].market.as_mut().unwrap().set_travel_time(map.clone());
    let rider = listening(&mut world, &pickup);
    let by_road = drive(&home, &pickup).saturating_mul(3);
    world.request(rider, &pickup, THERE);
    world.run(500);
    map.0.store(true, Ordering::Relaxed);
    assert!(world.run_until(2_000, |world| shown(world, driver).is_some()));
    let asked = shown(&world, driver).unwrap();
    assert!(is_within_s(world.view(driver, asked).wanted.unwrap().pickup, by_road, 60));

    map.0.store(false, Ordering::Relaxed);
    world.execute(driver, Action::Accept(asked)).unwrap();
    world.run(1_000);
    map.0.store(true, Ordering::Relaxed);
    world.run(1_000);
    assert_eq!(world.statements::<EnRoute>(driver, Whose::Own)[0].body().eta, by_road);
}

/// What a listener hears of thirty shifts that begin and end at a home, and in which riders ask nearby.
fn thirty_shifts(home: &str, hides: bool) -> Vec<(Cell, Extensions)> {
    let mut world = World::of(59);
    let driver = starting(&mut world, home);
    world.execute(driver, Action::HideStart(hides)).unwrap();
    let profile = hailmesh_market::DriverProfile {
        accept_mode: AcceptMode::Ask,
        precision: Resolution::DRIVER,
        ..profile()
    };
    let rider = stranger(&mut world);
    let mut heard = Vec::new();
    for shift in 0..30 {
        world.go_online_at(driver, home, profile.clone());
        for at in [home, &north(2_000.0 + f64::from(shift) * 50.0), home] {
            world.execute(driver, Action::Move(place(at))).unwrap();
            world.run(15_000);
            ask_from(&mut world, rider, &north(f64::from(shift % 5) * 30.0 + 800.0));
            let offer = offer(&world, driver);
            heard.push((offer.cell, offer.ext));
        }
        world.execute(driver, Action::GoOffline).unwrap();
        world.run(3_600_000);
    }
    assert!(told(&world, driver).len() >= 30 || !hides, "the riders got answers");
    heard
}

#[test]
fn a_listener_to_thirty_shifts_cannot_tell_two_homes_of_one_coarse_cell_apart() {
    let homes = [north(-400.0), north(400.0)];
    let [one, other] = homes.each_ref().map(|home| thirty_shifts(home, true));
    assert_eq!(one, other);
    assert_eq!(one[0].0, Cell::at(HERE.parse().unwrap(), Resolution::RIDER));
    let at_rank = thirty_shifts(&homes[0], false);
    assert_eq!(
        at_rank[0].0,
        Cell::at(homes[0].parse().unwrap(), Resolution::DRIVER),
        "the test finds what is shown"
    );
}

#[test]
fn a_stranger_who_asks_cannot_tell_two_homes_of_one_coarse_cell_apart() {
    let answers = |home_m: f64, accept_mode, precision| {
        let mut world = World::of(59);
        let driver = world.driver_with(
            &north(home_m),
            |config| config.hide_start = true,
            |profile| (profile.accept_mode, profile.precision) = (accept_mode, precision),
        );
        let rider = stranger(&mut world);
        for pickup_m in [-1_200.0, -700.0, -400.0, 400.0, 900.0, 1_500.0] {
            ask_from(&mut world, rider, &north(pickup_m));
        }
        told(&world, driver)
    };
    for mode in [AcceptMode::Ask, AcceptMode::Auto] {
        let [one, other] = [-400.0, 400.0].map(|home_m| answers(home_m, mode, Resolution::DRIVER));
        assert!(one == other && one.len() >= 6 && one.first() != one.last(), "{one:?} {other:?}");
        assert!(answers(400.0, mode, Resolution::RIDER).is_empty());
    }
}

#[test]
fn a_car_that_is_at_home_or_offline_answers_alike_at_any_distance() {
    for (is_home, distance_m) in [(true, 3_000.0), (true, 30_000.0), (false, 3_000.0), (false, 30_000.0)] {
        let (mut world, start, end) = (World::of(59), north(0.0), north(distance_m));
        let driver = world.driver_with(
            &start,
            |config| config.home = is_home.then(|| Cell::at(end.parse().unwrap(), Resolution::TOPIC)),
            |profile| (profile.accept_mode, profile.precision) = (AcceptMode::Ask, Resolution::DRIVER),
        );
        let rider = listening(&mut world, &start);
        // The REQUEST is on its way while the car disappears.
        world.ask(rider, ride_request(&start, THERE));
        world.execute(driver, Action::Move(place(&end))).unwrap();
        if !is_home {
            world.execute(driver, Action::GoOffline).unwrap();
        }
        world.run(2_000);
        let reason = |frame: &[u8]| match statement(frame)? {
            AnyStatement::Reject(reject) => Some(reject.body().reason),
            _ => None,
        };
        let mut reasons: Vec<_> = world.sent.iter().filter_map(|(.., frame)| reason(frame)).collect();
        reasons.dedup();
        assert_eq!(reasons, [RejectReason::Busy], "at home: {is_home}, {distance_m} m");
    }
}

#[test]
fn a_driver_at_a_rank_shows_the_place_and_can_hide_it_again() {
    let mut world = World::of(59);
    let driver = starting(&mut world, HERE);
    for (hides, resolution) in [(false, Resolution::DRIVER), (true, Resolution::RIDER)] {
        world.execute(driver, Action::HideStart(hides)).unwrap();
        world.run(15_000);
        assert_eq!(offer(&world, driver).cell, Cell::at(HERE.parse().unwrap(), resolution));
    }
}

#[test]
fn a_hidden_car_keeps_its_range_in_a_quote_and_learns_nothing_of_the_pickup() {
    for mode in [AcceptMode::Ask, AcceptMode::Auto] {
        let mut world = World::of(59);
        let driver = world.driver_with(
            &north(430.0),
            |config| config.hide_start = true,
            |profile| (profile.accept_mode, profile.precision) = (mode, Resolution::DRIVER),
        );
        let rider = listening(&mut world, &north(470.0));
        let request = ride_request(&north(470.0), THERE);
        world.execute(rider, Action::Probe(Box::new(request.clone()))).unwrap();
        world.run(2_000);
        let now = world.time(rider);
        let market = world.hosts[rider].market.as_mut().unwrap();
        let quote = market.quote_order(now, &request).0.remove(0);
        assert!(quote.drive_range.is_some());
        assert_eq!((world.times_sent(rider, Kind::Request), told(&world, driver).len()), (0, 0));
    }
}

#[test]
fn the_first_probes_wait_briefly_for_the_routes_that_describe_the_pickup() {
    /// Knows the ride from a quote, but no drive.
    struct Quoted(Late);
    impl TravelTime for Quoted {
        fn drive(&self, from: Spot, to: Spot) -> Duration {
            if matches!(from, Spot::Cell(_)) { self.0.drive(from, to) } else { LINE.drive(from, to) }
        }
        fn guesses(&self) -> u64 {
            self.0.guesses()
        }
    }
    for (is_found, after_ms) in [(true, 100), (false, 400)] {
        let (mut world, map) = (World::of(59), Arc::new(Quoted(Late::default())));
        let _cars = [-20.0, 20.0].map(|metres| standing(&mut world, &north(metres)));
        let rider = listening(&mut world, &north(300.0));
        world.hosts[rider].market.as_mut().unwrap().set_travel_time(map.clone());
        world.request(rider, &north(300.0), THERE);
        world.run(200);
        assert_eq!(probe_count(&world, rider), 0);
        map.0.0.store(is_found, Ordering::Relaxed);
        world.run(after_ms);
        assert_eq!(probe_count(&world, rider), 2);
    }
}

/// A town with a part that takes ten minutes to enter or to leave.
struct Divided<F>(F);

impl<F: Fn(GeoPoint) -> bool + Send + Sync> TravelTime for Divided<F> {
    fn drive(&self, from: Spot, to: Spot) -> Duration {
        let crosses = self.0(from.centre()) != self.0(to.centre());
        LINE.drive(from, to).saturating_add(Duration::from_secs(if crosses { 600 } else { 0 }))
    }
}

fn divide(world: &mut World, is_inside: impl Fn(GeoPoint) -> bool + Send + Sync + 'static) {
    let map = Arc::new(Divided(is_inside));
    for host in &mut world.hosts {
        host.market.as_mut().unwrap().set_travel_time(map.clone());
    }
}

#[test]
fn a_car_or_a_pickup_beside_a_railway_counts_on_its_own_side() {
    // The railway runs between the middle of a fine cell and the place 40 m north of it.
    let middle = Cell::at(north(0.0).parse().unwrap(), Resolution::DRIVER).centre();
    let at = |north_m: f64| format!("{},{}", middle.lat() + north_m / 111_200.0, middle.lon());
    for (near_m, other_m, pickup_m) in [(40.0, -300.0, 300.0), (300.0, -200.0, 40.0)] {
        let mut world = World::of(59);
        let cars = [near_m, other_m].map(|metres| standing(&mut world, &at(metres)));
        let rider = listening(&mut world, &at(pickup_m));
        divide(&mut world, move |place| place.lat() > middle.lat() + 20.0 / 111_200.0);
        world.request(rider, &at(pickup_m), THERE);
        world.run(3_000);
        assert_eq!(cars.map(|car| rings(&world, car)), [1, 0]);
    }
}

#[test]
fn a_driver_whose_yes_shows_that_the_car_is_too_far_is_not_rung_again() {
    let (mut world, yard) = (World::of(59), north(30.0));
    let driver = starting(&mut world, &yard);
    let rider = listening(&mut world, &north(400.0));
    divide(&mut world, move |place| place == yard.parse().unwrap());
    let limit = Duration::from_secs(400);
    world.ask(
        rider,
        RideOrder { pickup_within: Some(limit), patience: limit, ..ride_request(&north(400.0), THERE) },
    );
    assert!(world.run_until(5_000, |world| shown(world, driver).is_some()));
    world.execute(driver, Action::Accept(shown(&world, driver).unwrap())).unwrap();
    world.run(90_000);
    assert_eq!(rings(&world, driver), 1);
}

/// An automatic driver with a real node's settings, whose shift begins there.
fn automatic(world: &mut World, at: &str) -> Name {
    world.driver_with(at, |config| config.hide_start = true, |profile| profile.precision = Resolution::DRIVER)
}

#[test]
fn a_lone_rider_beside_an_automatic_car_is_firm_after_two_round_trips() {
    let mut world = World::of(59);
    world.network.latency_ms = (300, 300);
    let _cars = [400.0, 800.0].map(|metres| automatic(&mut world, &north(metres)));
    let rider = listening(&mut world, &north(400.0));
    let ride = world.request(rider, &north(400.0), THERE);
    assert!(
        world.run_until(1_200, |world| world.state(rider, ride) == Some(RideState::Firm)),
        "{}",
        world.transcript()
    );
}

#[test]
fn an_automatic_car_waits_for_its_route_and_names_a_drive_beyond_its_own_limit() {
    let mut world = World::of(59);
    let map = Arc::<Late>::default();
    let driver = automatic(&mut world, &north(0.0));
    world.hosts[driver].market.as_mut().unwrap().set_travel_time(map.clone());
    let rider = listening(&mut world, &north(3_500.0));
    let ride = world.request(rider, &north(3_500.0), THERE);
    world.run(300);
    map.0.store(true, Ordering::Relaxed);
    world.run(55_000);
    assert_eq!((world.view(rider, ride).asked, told(&world, driver).len()), (1, 1), "{}", world.transcript());
}

#[test]
fn a_car_that_has_moved_may_name_its_drive_again_without_being_passed_over() {
    let mut world = World::of(59);
    let driver = starting(&mut world, &north(-400.0));
    let rider = stranger(&mut world);
    let pickup_within = Some(Duration::from_secs(150));
    world.ask(rider, RideOrder { pickup_within, open: false, ..ride_request(&north(900.0), THERE) });
    world.run(1_000);
    world.execute(driver, Action::Move(place(&north(2_500.0)))).unwrap();
    assert!(world.run_until(40_000, |world| told(world, driver).len() == 2), "{}", world.transcript());
    world.run(60_000);
    let answers = world.last_ride(rider).unwrap().no_match.unwrap().answers;
    assert!(answers.is_empty(), "{answers:?}");
}

#[test]
fn a_probe_that_is_answered_after_the_request_has_left_brings_no_backoff() {
    let mut world = World::of(59);
    let cars = [380.0, 390.0].map(|metres| standing(&mut world, &north(metres)));
    let rider = listening(&mut world, &north(-400.0));
    world.network.latency_ms = (700, 700);
    world.request(rider, &north(-400.0), THERE);
    let ring = |world: &World| cars.iter().all(|car| rings(world, *car) > 0);
    assert!(world.run_until(14_000, ring), "{}", world.transcript());
}

#[test]
fn a_late_car_does_not_exclude_the_other_cars_of_its_coarse_cell() {
    let mut world = World::of(59);
    let late = starting(&mut world, &north(-400.0));
    let rider = listening(&mut world, &north(400.0));
    let pickup_within = Some(Duration::from_mins(5));
    let request = RideOrder { pickup_within, change_car: false, ..ride_request(&north(400.0), THERE) };
    let ride = world.ask(rider, request.clone());
    agree(&mut world, late, rider);
    let beside = starting(&mut world, &north(400.0));
    // The car drives away from its rider.
    for step in 1..=10 {
        world.execute(late, Action::Move(place(&north(-400.0 - 200.0 * f64::from(step))))).unwrap();
        world.run(15_000);
    }
    assert!(world.view(rider, ride).eta > pickup_within);
    world.execute(rider, Action::Cancel(ride)).unwrap();
    world.ask(rider, request);
    assert!(world.run_until(5_000, |world| rings(world, beside) > 0), "{}", world.transcript());
}
