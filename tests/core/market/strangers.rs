//! Cars that do not exist, beside some that do (P5.14), and riders that do not want a car (P20.2).

use hailmesh_market::{Action, Config, Input, Origin, Role, SideState};
use hailmesh_sim::adversary::{Attacker, Behaviour, SHOWN, Setup};
use hailmesh_types::{Cell, Duration, NetworkName, Resolution};
use hailmesh_wire::{Address, AnyStatement, DriverOffer, Kind, RideState, Signed};

use crate::matching::off;
use crate::scenarios::{HERE, THERE, board, complete};
use crate::world::*;

/// Honest cars, a few hundred metres from the rider.
const HONEST: [&str; 5] =
    ["40.7625,-73.9785", "40.7560,-73.9900", "40.7540,-73.9840", "40.7600,-73.9800", "40.7615,-73.9900"];

/// A rider, silent cars within so many metres of it, and the honest ones. None of them are connected, and no
/// address tells them apart.
fn street(seed: u64, fakes: usize, radius_m: f64) -> (World, Name) {
    let mut world = World::of(seed);
    world.network.latency_ms = (20, 100);
    let rider = world.rider();
    world.execute(rider, Action::Move(place(HERE))).unwrap();
    for at in HONEST {
        world.driver(at);
    }
    for number in 0..fakes {
        // Evenly, as the seeds of a sunflower.
        let (away_m, angle) = (radius_m * (number as f64 / fakes as f64).sqrt(), 2.4 * number as f64);
        let fake = world.driver(&off(away_m * angle.sin(), away_m * angle.cos()));
        world.network.deaf.insert(fake);
        world.network.cut.insert((rider, fake));
    }
    let all = HONEST.len() + fakes;
    let known = |world: &World| {
        world.hosts[rider].market.as_ref().unwrap().snapshot(world.time(rider)).drivers == all
    };
    assert!(world.run_until(20_000, known), "the rider hears of all cars");
    // They have not all come in this second.
    world.run(15_000);
    (world, rider)
}

/// How long a rider searches among so many fakes, milliseconds.
fn search(seed: u64, fakes: usize, radius_m: f64) -> u64 {
    let (mut world, rider) = street(seed, fakes, radius_m);
    let asked_ms = world.now_ms;
    world.ask(rider, ride_request(HERE, THERE));
    let is_firm = |world: &World| world.last_state(rider) == Some(RideState::Firm);
    assert!(world.run_until(60_000, is_firm), "seed {seed}: no car found");
    world.now_ms - asked_ms
}

#[test]
fn forty_silent_cars_hide_no_honest_one() {
    let mut took: Vec<u64> = (0..10).map(|seed| search(400 + seed, 40, 0.0)).collect();
    took.sort_unstable();
    println!("firm after {took:?} ms");
    assert!(took[8] < 3_000, "{took:?}");
}

#[test]
fn nor_do_four_hundred() {
    let took = search(420, 400, 0.0);
    println!("firm after {took} ms");
    assert!(took < 6_000, "{took}");
}

#[test]
fn nor_do_silent_cars_all_over_the_district() {
    for (cars, radius_m) in [(40, 600.0), (40, 2_000.0), (400, 600.0)] {
        let took = search(470, cars, radius_m);
        println!("{cars} within {radius_m} m: firm after {took} ms");
        assert!(took < 6_000, "{took}");
    }
}

fn rider_among_silent_cars() -> (World, Name) {
    let (mut world, rider) = street(410, 40, 0.0);
    // Its relay answers, so the rider knows that it has a signal.
    let relay = world.join(None, Default::default());
    world.execute(relay, Action::Move(place(HERE))).unwrap();
    world.network.cut.extend((1..=HONEST.len()).map(|honest| (rider, rider + honest)));
    (world, rider)
}

#[test]
fn a_rider_whose_pings_are_late_is_told_of_its_link_and_not_of_false_cars() {
    let (mut world, rider) = rider_among_silent_cars();
    let set_ping = |world: &mut World, round_trip_ms| {
        let path =
            hailmesh_market::NetworkPath::new(hailmesh_types::Duration::from_millis(round_trip_ms), true);
        world.hosts[rider].market.as_mut().unwrap().set_path(path);
    };
    set_ping(&mut world, 100);
    world.ask(rider, ride_request(HERE, THERE));
    world.run(300);
    set_ping(&mut world, 1_500);
    world.run(40_000);
    assert_eq!(["overloaded", "may not exist"].map(|text| world.warned(rider, text)), [1, 0]);
}

#[test]
fn a_rider_whom_silent_cars_keep_waiting_is_told_once() {
    let (mut world, rider) = rider_among_silent_cars();
    world.ask(rider, ride_request(HERE, THERE));
    assert!(world.run_until(5_000, |world| world.warned(rider, "may not exist") > 0));
    world.run(20_000);
    assert_eq!(world.warned(rider, "may not exist"), 1);
}

/// A search among cars that agree and vanish, all of one person with several addresses.
/// Returns how long the rider searches, and how many of them it has trusted.
fn search_among_vanishing(behaviour: Behaviour, cars: u32, addresses: u8) -> (u64, usize) {
    let seed = 425;
    let (mut world, rider) = street(seed, 0, 0.0);
    let address = |last| Address::new([4, 192, 0, 2, last]).unwrap();
    for (driver, last) in (rider + 1..world.hosts.len()).zip(200..) {
        world.input(driver, Input::Addresses(vec![address(last)]));
    }
    for car in 0..cars {
        let mut secret = [7; 32];
        secret[..4].copy_from_slice(&car.to_le_bytes());
        let setup = Setup {
            network: NetworkName::default(),
            signatures: world.signatures.clone(),
            seed: secret,
            place: *place(HERE).expose(),
            addrs: vec![address((car % u32::from(addresses)) as u8)],
        };
        let now = world.clock();
        world.add_attacker(Attacker::new(behaviour, setup, now));
        // As fast as nodes judge the offers of strangers.
        world.run(10);
    }
    world.run(1_000);
    let asked_ms = world.now_ms;
    let ride = world.ask(rider, ride_request(HERE, THERE));
    let honest = rider + 1..world.hosts.len();
    let comes = |world: &World| {
        world.state(rider, ride) == Some(RideState::Firm)
            && honest.clone().any(|driver| world.last_state(driver) == Some(RideState::Firm))
    };
    assert!(world.run_until(120_000, comes), "{}", world.transcript());
    assert_eq!(world.heard_by_attackers(SHOWN), 0, "none of them may know where the rider waits");
    (world.now_ms - asked_ms, world.times_sent(rider, Kind::Confirm))
}

#[test]
fn cars_that_agree_and_vanish_do_not_hold_a_rider_up_for_long() {
    for behaviour in [Behaviour::AcceptAndVanish, Behaviour::AckAndVanish] {
        for (cars, addresses) in [(40, 1), (2_000, 1), (2_000, 4)] {
            let (took, confirms) = search_among_vanishing(behaviour, cars, addresses);
            println!(
                "{behaviour}, {cars} cars with {addresses} addresses: firm after {took} ms, {confirms} CONFIRMs"
            );
            assert!(took > 5_000 && took < 15_000, "{took}");
        }
    }
}

/// How long a rider takes to be firm, milliseconds.
fn firm_after(world: &mut World, rider: Name) -> u64 {
    let asked_ms = world.now_ms;
    world.ask(rider, ride_request(HERE, THERE));
    let is_firm = |world: &World| world.last_state(rider) == Some(RideState::Firm);
    assert!(world.run_until(10_000, is_firm), "{}", world.transcript());
    world.now_ms - asked_ms
}

fn is_held(world: &World, driver: Name) -> bool {
    world.hosts[driver].market.as_ref().unwrap().snapshot(world.time(driver)).state == SideState::Held
}

/// Another rider asks every second. Returns the share of the time that the drivers are held, per cent.
fn held_for_a_minute(world: &mut World, drivers: &[Name], riders: &[Name]) -> usize {
    let (mut held, looks) = (0, 600);
    for look in 0..looks {
        if look % 10 == 0 {
            world.ask(riders[look / 10], ride_request(HERE, THERE));
        }
        world.run(100);
        held += drivers.iter().filter(|driver| is_held(world, **driver)).count();
    }
    held * 100 / (looks * drivers.len())
}

/// A driver of whom an attacker asks rides with a new key every second, and never confirms. Returns the
/// share of the time that it was held, per cent, and by how much later another rider gets it, milliseconds.
fn kept_busy(seed: u64) -> (usize, u64) {
    let mut world = World::of(seed);
    let driver = world.driver(HERE);
    world.run(1_000);
    let riders: Vec<Name> = (0..61).map(|_| world.rider()).collect();
    let honest = world.rider();
    for rider in riders.iter().chain([&honest]) {
        world.execute(*rider, Action::Move(place(HERE))).unwrap();
    }
    world.run(10_000);
    world.network.cut.extend(riders.iter().map(|rider| (driver, *rider)));
    let held = held_for_a_minute(&mut world, &[driver], &riders);
    // A rider from another address asks at the worst moment: when the driver has just been held again.
    let (peer, origin) = (world.peer(honest), Origin::Prefix([192, 0, 2, 7, 0, 0, 0, 0]));
    world.input(driver, Input::PeerConnected { peer, origin });
    world.ask(riders[60], ride_request(HERE, THERE));
    assert!(world.run_until(60_000, |world| is_held(world, driver)), "{}", world.transcript());
    let took = firm_after(&mut world, honest);
    let mut quiet = World::of(seed);
    quiet.driver(HERE);
    let alone = quiet.rider();
    quiet.execute(alone, Action::Move(place(HERE))).unwrap();
    quiet.run(10_000);
    (held, took - firm_after(&mut quiet, alone))
}

#[test]
fn riders_that_never_confirm_keep_a_driver_for_less_than_a_third_of_the_time() {
    for (held, later) in (431..441).map(kept_busy) {
        println!("held for {held} % of the time; another rider is firm {later} ms later");
        assert!((8..30).contains(&held), "{held}");
        assert!(later <= 2_000, "{later}");
    }
}

#[test]
fn nor_do_they_keep_four_drivers() {
    let mut world = World::of(433);
    let drivers = [(); 4].map(|()| world.driver(HERE));
    let riders: Vec<Name> = (0..60).map(|_| world.rider()).collect();
    for rider in &riders {
        world.execute(*rider, Action::Move(place(HERE))).unwrap();
    }
    world.run(10_000);
    world.network.cut.extend(riders.iter().flat_map(|rider| drivers.map(|driver| (driver, *rider))));
    let held = held_for_a_minute(&mut world, &drivers, &riders);
    println!("four drivers are held for {held} % of the time");
    assert!((8..30).contains(&held), "{held}");
}

#[test]
fn nor_do_riders_that_confirm_and_vanish() {
    let mut world = World::of(432);
    let driver = world.driver(HERE);
    world.run(1_000);
    let riders: Vec<Name> = (0..60).map(|_| world.rider()).collect();
    for rider in &riders {
        let (peer, origin) = (world.peer(*rider), Origin::Prefix([192, 0, 2, 7, 0, 0, 0, 0]));
        world.input(driver, Input::PeerConnected { peer, origin });
        world.execute(*rider, Action::Move(place(HERE))).unwrap();
    }
    world.run(10_000);
    let is_bound = |world: &World| {
        let state = world.hosts[driver].market.as_ref().unwrap().snapshot(world.time(driver)).state;
        matches!(state, SideState::Held | SideState::Firm)
    };
    let (mut bound, looks) = (0, 1_200);
    for look in 0..looks {
        if look % 20 == 0 {
            world.ask(riders[look / 20], ride_request(HERE, THERE));
        }
        world.run(100);
        for rider in &riders[..=look / 20] {
            if world.is_up(*rider) && world.last_state(*rider) == Some(RideState::Firm) {
                world.crash(*rider);
            }
        }
        bound += usize::from(is_bound(&world));
    }
    let share = bound * 100 / looks;
    println!("bound for {share} % of the time");
    assert!((5..30).contains(&share), "{share}");
}

/// Riders of one address book a car one after the other, and cancel after so many milliseconds. Returns the
/// share of the time that it was booked, per cent, and whether its driver was told.
fn booked_and_cancelled(after_ms: u64) -> (u64, bool) {
    let mut world = World::of(430);
    let driver = world.driver(HERE);
    let riders: Vec<Name> = (0..110).map(|_| world.rider()).collect();
    world.run(10_000);
    for rider in &riders {
        let (peer, origin) = (world.peer(*rider), Origin::Prefix([192, 0, 2, 7, 0, 0, 0, 0]));
        world.input(driver, Input::PeerConnected { peer, origin });
        world.execute(*rider, Action::Move(place(HERE))).unwrap();
    }
    world.run(1_000);
    let began_ms = world.now_ms;
    let mut held_ms = 0;
    for rider in riders.iter().copied() {
        let ride = world.ask(rider, ride_request(HERE, THERE));
        if world.run_until(15_000, |world| world.state(rider, ride) == Some(RideState::Firm)) {
            // The next one does not wait for a new offer.
            world.network.deaf.extend(&riders);
            world.run(after_ms);
            world.network.deaf.clear();
            held_ms += after_ms;
        }
        world.execute(rider, Action::Cancel(ride)).unwrap();
        world.run(100);
    }
    let share = held_ms * 100 / (world.now_ms - began_ms);
    println!("cancelled after {after_ms} ms: booked for {share} % of the time");
    (share, world.warned(driver, "share an address") > 0)
}

#[test]
fn nor_do_riders_that_cancel_while_it_is_free() {
    // By the tariff cancelling costs nothing for two minutes.
    let (share, is_told) = booked_and_cancelled(100_000);
    assert!((10..30).contains(&share), "{share}");
    assert!(is_told, "the driver wonders why nobody comes");
}

#[test]
fn nor_do_riders_that_cancel_within_a_second() {
    let (share, _) = booked_and_cancelled(800);
    assert!((5..30).contains(&share), "{share}");
}

#[test]
fn a_car_is_not_shown_near_its_drivers_home() {
    let mut world = World::of(440);
    let home = hailmesh_types::Cell::at(*place(HERE).expose(), hailmesh_types::Resolution::TOPIC);
    let driver = world.driver_with(HERE, |config| config.home = Some(home), |_| {});
    let rider = world.rider();
    world.execute(rider, Action::Move(place(HERE))).unwrap();
    let known =
        |world: &World| world.hosts[rider].market.as_ref().unwrap().snapshot(world.time(rider)).drivers;
    world.run(30_000);
    assert_eq!((known(&world), world.warned(driver, "")), (0, 1));
    // On the way to work it appears, and on the way home it disappears.
    world.execute(driver, Action::Move(place("40.7061,-74.0087"))).unwrap();
    world.execute(rider, Action::Move(place("40.7061,-74.0087"))).unwrap();
    assert!(world.run_until(20_000, |world| known(world) == 1));
    world.execute(driver, Action::Move(place(HERE))).unwrap();
    assert!(world.run_until(20_000, |world| known(world) == 0));
}

/// The cells that a listener hears of one shift, from home to work and back.
fn followed(seed: u64, configure: impl Fn(&mut Config)) -> Vec<Cell> {
    let mut world = World::of(seed);
    let driver = world.driver_with(HERE, configure, |profile| profile.precision = Resolution::DRIVER);
    let way = ["40.7625,-73.9785", "40.7700,-73.9700", "40.7061,-74.0087", "40.7700,-73.9700", HERE];
    let mut cells = Vec::new();
    for stop in [HERE].into_iter().chain(way) {
        world.execute(driver, Action::Move(place(stop))).unwrap();
        for _ in 0..10 {
            world.run(6_000);
            let offer = world.hosts[driver].offer.clone().map(|bytes| AnyStatement::decode(bytes).unwrap());
            if let Some(AnyStatement::DriverOffer(offer)) = offer
                && offer.body().is_live()
            {
                cells.push(offer.body().cell);
            }
        }
    }
    cells.dedup();
    cells
}

#[test]
fn five_days_of_offers_do_not_show_a_drivers_home() {
    let home = *place(HERE).expose();
    let is_near = |cell: &Cell| cell.centre().distance_m(home) < 1_000.0;
    let days = |configure: fn(&mut Config)| {
        let mut found = 0;
        let mut finest = None;
        for day in 0..5 {
            let cells = followed(450 + day, configure);
            let near =
                cells.iter().filter(|cell| is_near(cell) && **cell == Cell::at(home, cell.resolution()));
            let near = near.map(|cell| cell.resolution()).max();
            found += usize::from(near == Some(Resolution::DRIVER));
            finest = finest.max(near);
        }
        (found, finest)
    };
    let before = days(|_| {});
    let after = days(|config| config.hide_start = true);
    let named = days(|config| {
        config.hide_start = true;
        config.home = Some(Cell::at(*place(HERE).expose(), Resolution::TOPIC));
    });
    println!(
        "home found on {} of 5 days; with a hidden start on {}; named as home on {}",
        before.0, after.0, named.0
    );
    assert_eq!(before, (5, Some(Resolution::DRIVER)), "the test finds what is shown");
    assert_eq!(after, (0, Some(Resolution::RIDER)));
    assert_eq!(named, (0, None));
}

#[test]
fn a_node_that_runs_for_days_hides_where_each_shift_begins() {
    let mut world = World::of(455);
    let driver = world.driver_with(THERE, |config| config.hide_start = true, |_| {});
    for (break_ms, shown) in [(600_000, profile().precision), (3_600_000, Resolution::RIDER)] {
        world.execute(driver, Action::GoOffline).unwrap();
        world.run(break_ms);
        world.go_online_at(driver, HERE, profile());
        let offer = Signed::<DriverOffer>::decode(world.hosts[driver].offer.clone().unwrap()).unwrap();
        assert_eq!(offer.body().cell, Cell::at(*place(HERE).expose(), shown), "after {break_ms} ms");
    }
    world.execute(driver, Action::Move(place(THERE))).unwrap();
    world.run(60_000);
    let offer = Signed::<DriverOffer>::decode(world.hosts[driver].offer.clone().unwrap()).unwrap();
    assert_eq!(
        offer.body().cell,
        Cell::at(*place(THERE).expose(), Resolution::RIDER),
        "the first start, too"
    );
}

#[test]
fn bad_luck_is_not_malice() {
    let pair = |seed| {
        let mut world = World::of(seed);
        let (driver, rider) = (world.driver(HERE), world.rider());
        world.execute(rider, Action::Move(place(HERE))).unwrap();
        world.run(10_000);
        (world, driver, rider)
    };
    let is_served = |world: &mut World, rider| {
        world.run_until(15_000, |world| world.last_state(rider) == Some(RideState::Firm))
            && world.warned(rider, "may not exist") == 0
    };
    // The car is in a tunnel when it is asked.
    let (mut world, driver, rider) = pair(460);
    world.network.cut.insert((rider, driver));
    world.ask(rider, ride_request(HERE, THERE));
    world.run(5_000);
    world.network.cut.clear();
    assert!(is_served(&mut world, rider), "{}", world.transcript());
    // Its node starts again at that moment.
    let (mut world, driver, rider) = pair(461);
    world.down_ms = Some(3_000);
    world.ask(rider, ride_request(HERE, THERE));
    world.crash(driver);
    world.run(3_500);
    world.go_online_at(driver, HERE, profile());
    assert!(is_served(&mut world, rider), "{}", world.transcript());
    // Every answer takes longer than a silent car is given.
    let (mut world, _, rider) = pair(462);
    world.network.latency_ms = (600, 900);
    world.ask(rider, ride_request(HERE, THERE));
    assert!(is_served(&mut world, rider), "{}", world.transcript());
    // Two riders have one address, and the phone of the first dies as soon as a car is held for it.
    let (mut world, driver, unlucky) = pair(463);
    let rider = world.rider();
    world.execute(rider, Action::Move(place(HERE))).unwrap();
    for name in [unlucky, rider] {
        let (peer, origin) = (world.peer(name), Origin::Prefix([192, 0, 2, 7, 0, 0, 0, 0]));
        world.input(driver, Input::PeerConnected { peer, origin });
    }
    world.network.cut.insert((driver, unlucky));
    world.ask(unlucky, ride_request(HERE, THERE));
    assert!(world.run_until(20_000, |world| world.last_state(driver) == Some(RideState::Expired)));
    world.ask(rider, ride_request(HERE, THERE));
    assert!(is_served(&mut world, rider), "{}", world.transcript());
}

#[test]
fn riders_behind_one_address_pay_for_each_other() {
    let mut world = World::of(464);
    let driver = world.driver(HERE);
    let riders: Vec<Name> = (0..28).map(|_| world.rider()).collect();
    for rider in &riders {
        let (peer, origin) = (world.peer(*rider), Origin::Prefix([192, 0, 2, 7, 0, 0, 0, 0]));
        world.input(driver, Input::PeerConnected { peer, origin });
        world.execute(*rider, Action::Move(place(HERE))).unwrap();
    }
    world.run(10_000);
    for (turn, rider) in riders.into_iter().enumerate() {
        let ride = world.ask(rider, ride_request(HERE, THERE));
        let is_firm = |world: &World| world.state(rider, ride) == Some(RideState::Firm);
        assert!(world.run_until(5_000, is_firm), "rider {turn} gets no car\n{}", world.transcript());
        // Some find a nearer car a minute later, now and then two in a row.
        world.run(60_000);
        if matches!(turn % 14, 3 | 10 | 11) {
            world.execute(rider, Action::Cancel(ride)).unwrap();
            world.run(1_000);
        } else {
            board(&mut world, driver, rider, ride);
            world.run(480_000);
            complete(&mut world, driver, rider, ride);
        }
        // The driver is in the same place again when its next offer goes out.
        world.execute(driver, Action::Move(place(HERE))).unwrap();
        world.run(15_000);
    }
}

#[test]
fn a_car_that_is_silent_from_the_agreement_on_is_left_and_the_search_goes_on() {
    let mut world = World::of(440);
    let silent = world.driver(HERE);
    let mut config = Config::default();
    // A node that asks its partners seldom asks this one early all the same.
    (config.timers.status, config.timers.unreach) = (Duration::from_mins(1), Duration::from_mins(3));
    let rider = world.join(Some(Role::Rider), config);
    world.run(500);
    let ride = world.request(rider, HERE, THERE);
    assert!(world.run_until(5_000, |world| world.state(rider, ride) == Some(RideState::Firm)));
    world.crash(silent);
    let other = world.driver(HONEST[0]);
    let is_firm = |world: &World| {
        world.last_state(other).is_some() && world.state(rider, ride) == Some(RideState::Firm)
    };
    assert!(world.run_until(13_000, is_firm), "{}", world.transcript());
    assert!(world.checker.violations.is_empty(), "{:?}", world.checker.violations);
}

#[test]
fn a_rude_browser_answers_for_itself_until_several_at_one_address_are_rude() {
    let mut world = World::of(465);
    let driver = world.driver(HERE);
    let riders: Vec<Name> = (0..5).map(|_| world.rider()).collect();
    for rider in &riders {
        let (peer, origin) = (world.peer(*rider), Origin::Prefix([192, 0, 2, 7, 0, 0, 0, 0]));
        world.input(driver, Input::PeerConnected { peer, origin });
        world.execute(*rider, Action::Move(place(HERE))).unwrap();
    }
    world.run(10_000);
    let mut books_and_leaves = |rider: usize| {
        let ride = world.ask(riders[rider], ride_request(HERE, THERE));
        let is_served =
            world.run_until(5_000, |world| world.state(riders[rider], ride) == Some(RideState::Firm));
        world.run(if is_served { 20_000 } else { 0 });
        world.execute(riders[rider], Action::Cancel(ride)).unwrap();
        world.run(15_000);
        is_served
    };
    assert_eq!(
        [0, 0, 0, 1, 2, 3, 4].map(&mut books_and_leaves),
        [true, true, false, true, true, true, false]
    );
}
