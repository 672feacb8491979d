//! Which rider gets which car, without a dispatcher.

use std::assert_matches;
use std::collections::BTreeSet;
use std::sync::Arc;

use hailmesh_market::matching::{Spot, StraightLine, TravelTime};
use hailmesh_market::{Action, Config, NetworkPath, RideId, RideOrder, Role};
use hailmesh_types::{Class, Duration, GeoPoint, PublicKey, Resolution};
use hailmesh_wire::{Kind, RideState, Subject, Topic};
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use crate::scenarios::{HERE, NEAR, THERE, board, complete, finish, firm_pair};
use crate::world::*;

/// The place at these distances north and east of [`HERE`].
pub(crate) fn off(north_m: f64, east_m: f64) -> String {
    let here: GeoPoint = HERE.parse().unwrap();
    format!("{:.6},{:.6}", here.lat() + north_m / 111_195.0, here.lon() + east_m / 84_230.0)
}

/// A rider who has begun to wait for up to ten minutes.
fn waiting(world: &mut World, from: &str) -> (Name, RideId) {
    let rider = world.rider();
    let request = RideOrder { patience: Duration::from_mins(10), ..ride_request(from, THERE) };
    let ride = world.ask(rider, request);
    (rider, ride)
}

fn is_taken(world: &World, (rider, ride): (Name, RideId)) -> bool {
    matches!(world.state(rider, ride), Some(RideState::Firm | RideState::EnRoute))
}

/// Roads on which the centre of every large cell lies across a river, an hour away.
struct River;

impl TravelTime for River {
    fn drive(&self, _: Spot, to: Spot) -> Duration {
        let is_far = matches!(to, Spot::Cell(cell) if cell.resolution() < Resolution::PICKUP);
        Duration::from_secs(if is_far { 3_600 } else { 60 })
    }
}

#[test]
fn a_driver_takes_riders_whose_destination_has_its_centre_across_a_river() {
    let mut world = World::of(330);
    let (driver, rider) = (world.driver(HERE), world.rider());
    let market = world.hosts[driver].market.take().unwrap();
    world.hosts[driver].market = Some(Box::new(market.with_travel_time(Arc::new(River))));
    world.run(500);
    let ride = world.request(rider, NEAR, THERE);
    world.run(3_000);
    assert!(is_taken(&world, (rider, ride)), "{:?}", world.view(rider, ride));
}

/// Roads on which a ride of more than 5 km is 30 km of motorway in a minute, and a shorter one is a jam.
struct Motorway;

impl TravelTime for Motorway {
    fn drive(&self, _: Spot, _: Spot) -> Duration {
        Duration::from_mins(1)
    }

    fn ride(&self, from: GeoPoint, to: GeoPoint, _: Class) -> Option<(u32, Duration)> {
        let (dist_m, secs) = if from.distance_m(to) > 5_000.0 { (30_000, 60) } else { (4_000, 900) };
        Some((dist_m, Duration::from_secs(secs)))
    }
}

#[test]
fn a_ride_on_a_motorway_is_neither_a_lie_to_a_driver_without_a_map_nor_dear_after_a_slow_one() {
    let mut world = World::of(331);
    let (_, rider) = (world.driver(HERE), world.rider());
    world.hosts[rider].market.as_mut().unwrap().set_travel_time(Arc::new(Motorway));
    world.execute(rider, Action::Move(place(NEAR))).unwrap();
    world.run(1_000);
    let now = world.time(rider);
    let (quotes, _) =
        world.hosts[rider].market.as_mut().unwrap().quote_order(now, &ride_request(NEAR, THERE));
    assert_eq!(quotes[0].dist_m, 4_000);
    let ride = world.ask(rider, RideOrder { max_fare: None, ..ride_request(NEAR, &off(9_000.0, 0.0)) });
    world.run(3_000);
    assert!(is_taken(&world, (rider, ride)), "{:?}", world.view(rider, ride));
}

fn counterparty(world: &World, (rider, ride): (Name, RideId)) -> Option<PublicKey> {
    world.view(rider, ride).counterparty
}

/// A driver who listens at a place and offers nothing yet.
fn parked(world: &mut World, at: &str, config: Config) -> Name {
    let driver = world.join(Some(Role::Driver), config);
    world.execute(driver, Action::Move(place(at))).unwrap();
    driver
}

#[test]
pub(crate) fn a_freed_car_takes_the_nearest_waiting_rider() {
    for seed in 100..124 {
        let mut world = World::of(seed);
        let (driver, rider, ride) = firm_pair(&mut world);
        // The ride ends some 1,070 m south.
        let far = waiting(&mut world, &off(400.0, 0.0));
        let nearest = waiting(&mut world, &off(-800.0, 100.0));
        let middle = waiting(&mut world, &off(-1_000.0, 900.0));
        world.run(30_000);
        finish(&mut world, driver, rider, ride);
        // The car waits about two seconds for better requests (P5.17).
        assert!(world.run_until(3_000, |world| is_taken(world, nearest)), "{}", world.transcript());
        assert!(!is_taken(&world, far) && !is_taken(&world, middle));
        assert_eq!(counterparty(&world, nearest), counterparty(&world, (rider, ride)));
    }
}

#[test]
fn the_nearer_of_two_riders_gets_the_only_car() {
    for seed in 110..116 {
        let mut world = World::of(seed);
        let driver = parked(&mut world, HERE, Config::default());
        let far = waiting(&mut world, &off(1_000.0, 0.0));
        world.run(seed * 7 % 1_000);
        let near = waiting(&mut world, &off(-150.0, 200.0));
        world.run(20_000);
        world.execute(driver, Action::GoOnline(profile())).unwrap();
        assert!(world.run_until(20_000, |world| is_taken(world, near) || is_taken(world, far)));
        assert!(is_taken(&world, near), "seed {seed}: {}", world.transcript());
        // The other rider goes on waiting, and never hears that it had a car.
        world.run(5_000);
        assert_eq!(world.state(far.0, far.1), Some(RideState::Requested));
    }
}

#[test]
fn a_distant_crowd_does_not_ask_a_car_that_a_near_rider_takes() {
    let mut world = World::of(116);
    let driver = parked(&mut world, HERE, Config::default());
    let near = waiting(&mut world, &off(200.0, 0.0));
    let crowd: Vec<_> = (0..60).map(|i| waiting(&mut world, &off(900.0, 10.0 * f64::from(i))).0).collect();
    world.run(30_000);
    world.execute(driver, Action::GoOnline(profile())).unwrap();
    world.run(30_000);
    assert!(is_taken(&world, near), "{}", world.transcript());
    let asking = crowd.iter().filter(|rider| world.times_sent(**rider, Kind::Request) > 0).count();
    assert_eq!(asking, 0);
}

#[test]
fn a_scarce_car_waits_for_a_near_rider_but_no_rider_starves() {
    // First come, first served would send the car three kilometres away at once.
    let mut world = World::of(120);
    let far: Vec<_> =
        (0..12).map(|i| waiting(&mut world, &off(3_000.0, f64::from(i) * 60.0 - 360.0))).collect();
    world.run(30_000);
    // A node that has just started cannot tell a crowd from one rider: it listens before it
    // offers.
    let driver = parked(&mut world, HERE, Config::default());
    world.run(2_000);
    world.execute(driver, Action::GoOnline(profile())).unwrap();
    world.run(2_000);
    assert!(far.iter().all(|rider| !is_taken(&world, *rider)), "too early for a long drive");
    let newcomer = waiting(&mut world, &off(200.0, 200.0));
    assert!(world.run_until(3_000, |world| is_taken(world, newcomer)), "{}", world.transcript());
    let why = world.view(newcomer.0, newcomer.1).choice.unwrap();
    assert!(why.limit.is_none() && why.candidates == 1, "{why:?}");
    assert_eq!(why.explain.heard, 1);
    finish(&mut world, driver, newcomer.0, newcomer.1);
    // With no rider nearby, the car goes twelve minutes far.
    assert!(world.run_until(90_000, |world| far.iter().any(|rider| is_taken(world, *rider))));
}

#[test]
fn a_pair_that_is_alone_does_not_wait() {
    // One car, five kilometres away: no reason to wait for a better one.
    let mut world = World::of(122);
    world.driver(HERE);
    let rider = world.rider();
    world.execute(rider, Action::Move(place(&off(4_500.0, 2_000.0)))).unwrap();
    world.run(1_000);
    let ride = world.request(rider, &off(4_500.0, 2_000.0), THERE);
    assert!(world.run_until(500, |world| is_taken(world, (rider, ride))), "{}", world.transcript());
}

#[test]
fn a_car_that_cannot_be_there_in_time_is_not_asked() {
    let mut world = World::of(123);
    world.driver(HERE);
    let rider = world.rider();
    world.execute(rider, Action::Move(place(NEAR))).unwrap();
    world.run(1_000);
    // The drive takes about four minutes.
    let hurried = RideOrder { pickup_within: Some(Duration::from_mins(2)), ..ride_request(NEAR, THERE) };
    let ride = world.ask(rider, hurried);
    world.run(61_000);
    let view = world.view(rider, ride);
    assert_eq!((view.state, view.asked), (RideState::Expired, 0));
    assert_eq!(view.no_match.unwrap().explain.excluded_by_name().get("too_far"), Some(&1));
    let content = RideOrder { pickup_within: Some(Duration::from_mins(5)), ..ride_request(NEAR, THERE) };
    let ride = world.ask(rider, content);
    assert!(world.run_until(2_000, |world| is_taken(world, (rider, ride))));
}

#[test]
fn an_unheard_car_finds_its_rider() {
    // The rider never hears gossip from the driver, but the driver hears the rider.
    let mut world = World::of(124);
    let rider = waiting(&mut world, NEAR);
    world.run(15_000);
    world.network.deaf.insert(rider.0);
    let driver = world.driver(HERE);
    // The driver is no peer of the rider either, so it gets no question for cars.
    world.input(rider.0, hailmesh_market::Input::PeerGone { peer: world.peer(driver) });
    let flights: Vec<_> = std::iter::from_fn(|| world.network.take(0)).collect();
    flights.into_iter().filter(|flight| flight.from == Some(driver)).for_each(|flight| world.arrive(flight));
    assert!(world.run_until(8_000, |world| is_taken(world, rider)), "{}", world.transcript());
    assert!(world.transcript().contains("INVITE"));
}

#[test]
fn the_smaller_side_is_served_over_a_lossy_network() {
    for (riders, drivers, seed) in [(8, 5, 130), (5, 8, 131), (7, 7, 132)] {
        let mut world = World::of(seed);
        let mut places = ChaCha8Rng::seed_from_u64(seed);
        let mut place =
            || off(places.random_range(-1_500.0..1_500.0), places.random_range(-1_500.0..1_500.0));
        world.network.loss = 0.1;
        world.network.latency_ms = (50, 200);
        world.network.duplication = 0.1;
        let waiting: Vec<(Name, RideId)> = (0..riders)
            .map(|_| {
                let rider = world.join(Some(Role::Rider), Config::default());
                let request =
                    RideOrder { patience: Duration::from_mins(10), ..ride_request(&place(), THERE) };
                let ride = world.ask(rider, request);
                (rider, ride)
            })
            .collect();
        world.run(12_000);
        let cars: Vec<Name> = (0..drivers).map(|_| world.driver(&place())).collect();
        let most = riders.min(drivers);
        let served = |world: &World| waiting.iter().filter(|rider| is_taken(world, **rider)).count() == most;
        assert!(world.run_until(120_000, served), "seed {seed}");
        world.network.loss = 0.0;
        world.run(60_000);
        assert!(served(&world), "seed {seed}");
        let taken: Vec<_> = waiting.iter().copied().filter(|rider| is_taken(&world, *rider)).collect();
        let partners: BTreeSet<_> = taken.iter().filter_map(|rider| counterparty(&world, *rider)).collect();
        assert_eq!(partners.len(), most, "no party is in two agreements");
        let busy = cars.iter().filter(|car| world.last_state(**car) == Some(RideState::EnRoute));
        assert_eq!(busy.count(), most);
    }
}

/// A world in which busy drivers stop listening although it is small.
fn firm_pair_in_a_crowd(world: &mut World) -> (Name, Name, RideId) {
    let crowded = |config: &mut Config| config.listen_crowd = 0;
    let driver = world.driver_with(HERE, crowded, |_| {});
    let rider = world.rider();
    world.execute(rider, Action::Move(place(NEAR))).unwrap();
    world.driver(&off(2_000.0, 0.0));
    world.run(1_000);
    // Two kilometres and a half: about eight minutes after a pickup of four.
    let ride = world.request(rider, NEAR, &off(-1_000.0, -1_500.0));
    assert!(world.run_until(5_000, |world| world.last_state(driver) == Some(RideState::Firm)));
    (driver, rider, ride)
}

fn topics(world: &World, name: Name) -> usize {
    world.hosts[name].market.as_ref().unwrap().snapshot(world.time(name)).topics
}

#[test]
fn a_rider_who_has_stopped_listening_hears_of_new_cars_after_a_quote() {
    let mut world = World::of(150);
    world.driver(HERE);
    let rider = world.join(Some(Role::Rider), Config { listen_crowd: 0, ..Config::default() });
    world.execute(rider, Action::Move(place(NEAR))).unwrap();
    world.run(1_000);
    let order = RideOrder { change_car: false, ..ride_request(NEAR, THERE) };
    world.execute(rider, order.clone()).unwrap();
    assert!(world.run_until(60_000, |world| topics(world, rider) == 1));
    world.driver(&off(300.0, 0.0));
    let quote = |world: &mut World| {
        world.run(15_000);
        let now = world.time(rider);
        let count = world.hosts[rider].market.as_mut().unwrap().quote_order(now, &order).0.len();
        world.execute(rider, Action::Move(place(NEAR))).unwrap();
        count
    };
    let known = quote(&mut world);
    assert_eq!(quote(&mut world), known + 1);
    assert!(world.run_until(60_000, |world| topics(world, rider) == 1), "it stops listening again");
}

#[test]
fn a_busy_driver_listens_again_before_its_ride_ends() {
    let mut world = World::of(150);
    let (driver, _, _) = firm_pair_in_a_crowd(&mut world);
    assert!(topics(&world, driver) > 7);
    assert!(world.run_until(6_000, |world| topics(world, driver) == 1), "evidence is still heard");
    world.run(300_000);
    // Moving does not bring it back.
    world.execute(driver, Action::Move(place(NEAR))).unwrap();
    assert_eq!(topics(&world, driver), 1);
    let begun = world.now_ms;
    assert!(world.run_until(900_000, |world| topics(world, driver) > 7));
    assert!(world.now_ms > begun);
    assert_eq!(world.last_state(driver), Some(RideState::EnRoute), "still busy");
}

#[test]
fn behind_a_relay_a_busy_driver_stops_listening_also_in_a_small_town() {
    for has_relay in [true, false] {
        let mut world = World::of(152);
        let (driver, rider) = (world.driver(HERE), world.rider());
        let path = NetworkPath::new(Duration::from_millis(40), has_relay);
        world.hosts[driver].market.as_mut().unwrap().set_path(path);
        world.run(1_000);
        world.request(rider, NEAR, &off(-1_000.0, -1_500.0));
        assert_eq!(world.run_until(20_000, |world| topics(world, driver) == 1), has_relay);
    }
}

#[test]
fn a_ride_that_ends_early_finds_the_driver_listening() {
    let mut world = World::of(151);
    let (driver, rider, ride) = firm_pair_in_a_crowd(&mut world);
    assert!(world.run_until(6_000, |world| topics(world, driver) == 1));
    let next = waiting(&mut world, &off(100.0, 100.0));
    world.run(2_000);
    // The other car is gone: only this one can serve the next rider.
    for other in 0..world.hosts.len() {
        if other != driver && world.hosts[other].role == Some(Role::Driver) {
            world.crash(other);
        }
    }
    if !is_taken(&world, next) {
        board(&mut world, driver, rider, ride);
        world.run(200_000);
        complete(&mut world, driver, rider, ride);
        assert!(topics(&world, driver) > 7);
        assert!(world.run_until(20_000, |world| is_taken(world, next)), "{}", world.transcript());
    }
}

/// Whether a node listens to drivers, and whether it does to riders.
fn listens(world: &World, name: Name) -> (bool, bool) {
    let subjects = || world.hosts[name].topics.iter().map(Topic::subject);
    let (mut drivers, mut riders) = (subjects(), subjects());
    (
        drivers.any(|subject| matches!(subject, Subject::Drivers(_))),
        riders.any(|subject| matches!(subject, Subject::Riders(_))),
    )
}

#[test]
fn a_free_car_among_many_listens_to_riders_only_and_looks_again() {
    let mut world = World::of(153);
    let cars: Vec<Name> = (0..5)
        .map(|i| world.driver_with(&off(100.0 * f64::from(i), 0.0), |config| config.idle_crowd = 3, |_| {}))
        .collect();
    let resting = |world: &World| cars.iter().filter(|car| listens(world, **car) == (false, true)).count();
    assert!(world.run_until(40_000, |world| resting(world) >= 3), "{}", world.transcript());
    // A node that comes now hears their offers.
    let rider = world.rider();
    world.execute(rider, Action::Move(place(NEAR))).unwrap();
    let ride = world.request(rider, NEAR, THERE);
    assert!(world.run_until(65_000, |world| is_taken(world, (rider, ride))), "{}", world.transcript());
    // They look again after a while, and find that nothing has changed.
    assert!(world.run_until(60_000, |world| resting(world) >= 3));
    assert!(world.run_until(250_000, |world| resting(world) < 3));
    assert!(world.run_until(60_000, |world| resting(world) >= 3));
}

#[test]
fn a_car_that_ignores_other_cars_still_takes_riders() {
    let mut world = World::of(154);
    let cars: Vec<Name> = (0..3)
        .map(|i| world.driver_with(&off(100.0 * f64::from(i), 0.0), |config| config.idle_crowd = 2, |_| {}))
        .collect();
    assert!(world.run_until(40_000, |world| cars.iter().all(|car| listens(world, *car) == (false, true))));
    let rider = waiting(&mut world, NEAR);
    assert!(world.run_until(5_000, |world| is_taken(world, rider)), "{}", world.transcript());
    // A rider whom no car reaches in time does not ask: it is invited.
    let impatient = world.rider();
    let request =
        RideOrder { pickup_within: Some(Duration::from_secs(1)), ..ride_request(&off(3_000.0, 0.0), THERE) };
    world.ask(impatient, request);
    let invites = |world: &World| cars.iter().map(|car| world.times_sent(*car, Kind::Invite)).sum::<usize>();
    let before = invites(&world);
    assert!(world.run_until(50_000, |world| invites(world) > before), "{}", world.transcript());
}

#[test]
fn a_car_that_stands_for_long_goes_on_inviting() {
    let mut world = World::of(157);
    world.driver(HERE);
    // Riders whom no car reaches in time are invited, and do not ask.
    for _ in 0..11 {
        for i in 0..28 {
            let rider = world.rider();
            let impatient = ride_request(&off(3_000.0, f64::from(i) * 20.0 - 500.0), THERE);
            let (patience, pickup_within) = (Duration::from_secs(140), Some(Duration::from_secs(1)));
            world.ask(rider, RideOrder { patience, pickup_within, ..impatient });
        }
        world.run(150_000);
    }
    let invited = world.transcript().matches("INVITE").count();
    assert!(invited > 256, "{invited} of 308");
}

#[test]
fn en_route_tells_the_arrival_from_the_exact_places() {
    let mut world = World::of(156);
    let (_, rider, ride) = firm_pair(&mut world);
    assert!(world.run_until(5_000, |world| world.state(rider, ride) == Some(RideState::EnRoute)));
    let place = |text: &str| Spot::Point(text.parse::<GeoPoint>().unwrap());
    let speed_kmh = Config::default().speed_kmh;
    let drive = StraightLine { speed_kmh }.drive(place(HERE), place(NEAR));
    assert_eq!(world.view(rider, ride).eta, Some(drive));
}

#[test]
fn in_a_small_network_every_node_listens() {
    let mut world = World::of(152);
    let (driver, _, _) = firm_pair(&mut world);
    world.run(30_000);
    assert!(topics(&world, driver) > 7);
}

#[test]
fn a_somewhat_nearer_rider_comes_before_one_that_has_waited_for_minutes() {
    let mut world = World::of(341);
    let join = |world: &mut World, from: &str| {
        let rider = world.rider();
        (
            rider,
            world.ask(rider, RideOrder { patience: Duration::from_mins(15), ..ride_request(from, THERE) }),
        )
    };
    join(&mut world, &off(1_500.0, 0.0));
    world.run(400_000);
    // Riders who know of others wait for their turn.
    let mut nearer = Vec::new();
    for _ in 0..4 {
        join(&mut world, &off(1_500.0, 0.0));
        nearer.push(join(&mut world, &off(-1_000.0, 0.0)));
    }
    world.run(15_000);
    world.driver(HERE);
    let has_car = |world: &World| nearer.iter().any(|rider| is_taken(world, *rider));
    assert!(world.run_until(60_000, has_car), "{}", world.transcript());
}

#[test]
fn a_rider_among_many_riders_listens_as_far_as_one_who_is_alone() {
    let mut world = World::of(59);
    let (first, _) = waiting(&mut world, NEAR);
    let alone = topics(&world, first);
    (0..12).for_each(|_| _ = waiting(&mut world, NEAR));
    world.run(25_000);
    assert_eq!(world.hosts[first].market.as_ref().unwrap().snapshot(world.time(first)).riders, 12);
    assert_eq!(topics(&world, first), alone);
}

fn cars_known(world: &World, name: Name) -> usize {
    world.hosts[name].market.as_ref().unwrap().snapshot(world.time(name)).drivers
}

#[test]
fn a_rider_that_has_missed_a_withdrawal_forgets_the_offer_at_its_drivers_refusal() {
    let mut world = World::of(59);
    let (driver, rider) = (world.driver(HERE), world.rider());
    world.execute(rider, Action::Move(place(NEAR))).unwrap();
    world.run(5_000);
    world.network.cut.insert((driver, rider));
    world.execute(driver, Action::GoOffline).unwrap();
    world.run(2_000);
    world.network.cut.clear();
    assert_eq!(cars_known(&world, rider), 1);
    world.request(rider, NEAR, THERE);
    assert!(world.run_until(5_000, |world| cars_known(world, rider) == 0));
}

#[test]
fn among_waiting_riders_a_node_passes_on_no_car_of_a_topic_that_it_has_left() {
    use hailmesh_types::{Cell, Resolution, Role};
    use hailmesh_wire::{Frame, FrameContent, Near};

    let cell = Cell::at(NEAR.parse().unwrap(), Resolution::TOPIC);
    let far = cell.disk(2).into_iter().find(|other| !cell.disk(1).contains(other)).unwrap().centre();
    for (riders, offers) in [(0, 10), (8, 9)] {
        let mut world = World::of(59);
        let (far_car, listener) = (world.driver(&format!("{},{}", far.lat(), far.lon())), world.rider());
        world.execute(listener, Action::Move(place(NEAR))).unwrap();
        world.run(5_000);
        (0..9).for_each(|_| _ = world.driver(&off(1_500.0, 0.0)));
        for _ in 0..riders {
            let (rider, pickup_within) = (world.rider(), Some(Duration::from_secs(1)));
            world.ask(rider, RideOrder { pickup_within, ..ride_request(NEAR, THERE) });
        }
        world.run(15_000);
        world.execute(listener, Action::Move(place(NEAR))).unwrap();
        assert!(cars_known(&world, listener) == 10 && topics(&world, listener) < 19);
        let near = Frame::new(FrameContent::Near(Near { side: Role::Driver, cell, skip: 0 }));
        let answer = world.say_frame(world.peer(far_car), listener, near.encode()).unwrap().content;
        assert_matches!(answer, FrameContent::Offers(told) if told.len() == offers, "{riders} riders");
    }
}

#[test]
fn invitations_of_many_cars_at_one_address_meet_no_limit() {
    let mut world = World::of(125);
    for car in 0..14 {
        world.driver(&off(700.0, f64::from(car) * 10.0));
    }
    let rider = world.rider();
    world.run(30_000);
    world.ask(rider, RideOrder { pickup_within: Some(Duration::from_mins(1)), ..ride_request(HERE, THERE) });
    world.run(59_000);
    let transcript = world.transcript();
    assert!(
        transcript.matches("INVITE").count() > 10 && !transcript.to_lowercase().contains("refused(rate"),
        "{transcript}"
    );
}

#[test]
fn a_driver_who_publishes_as_often_as_it_may_loses_no_offer_to_jitter() {
    let mut world = World::of(126);
    world.network.latency_ms = (5, 900);
    let rider = world.rider();
    world.execute(rider, Action::Move(place(HERE))).unwrap();
    let driver = world.driver_with(HERE, |config| config.timers.offer_change = Duration::ZERO, |_| {});
    for step in 0..1_000 {
        let mut dearer = profile();
        dearer.tariff.base += step;
        world.execute(driver, Action::GoOnline(dearer)).unwrap();
        world.run(if step < 3 { 2_000 } else { 200 });
    }
    let stats = world.hosts[rider].market.as_ref().unwrap().admission_stats();
    assert_eq!(stats.count(hailmesh_market::admission::Stop::AuthorRate), 0);
    assert!(stats.accepted() > 15);
}
