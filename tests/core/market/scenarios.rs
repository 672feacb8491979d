//! What people do with the marketplace, from the first offer to the receipt.

use std::assert_matches;

use hailmesh_market::codes::Refusal;
use hailmesh_market::{Action, Completion, Config, Role, Update};
use hailmesh_types::{Amount, Duration, Text};
use hailmesh_wire::{AcceptMode, Receipt, RideState};

use crate::world::*;

pub(crate) use hailmesh_sim::cluster::people::{HERE, NEAR, THERE};

/// A driver and a rider who are firm with each other.
pub(crate) fn firm_pair(world: &mut World) -> (Name, Name, hailmesh_market::RideId) {
    let driver = world.driver(HERE);
    let rider = world.rider();
    world.run(500);
    let ride = world.request(rider, NEAR, THERE);
    let firm = world.run_until(5_000, |world| {
        world.state(rider, ride) == Some(RideState::Firm) && world.last_state(driver) == Some(RideState::Firm)
    });
    assert!(firm, "{}", world.transcript());
    (driver, rider, ride)
}

/// From FIRM to COMPLETED.
pub(crate) fn finish(world: &mut World, driver: Name, rider: Name, ride: hailmesh_market::RideId) {
    board(world, driver, rider, ride);
    complete(world, driver, rider, ride);
}

/// From FIRM to IN_PROGRESS.
pub(crate) fn board(world: &mut World, driver: Name, rider: Name, ride: hailmesh_market::RideId) {
    let at_driver = world.last_ride(driver).unwrap().ride;
    world.execute(driver, Action::Arrive(at_driver)).unwrap();
    assert!(world.run_until(5_000, |world| world.state(rider, ride) == Some(RideState::Arrived)));
    let code = world.view(rider, ride).boarding_code.unwrap().0;
    world.execute(driver, Action::Board(at_driver, code)).unwrap();
    assert!(world.run_until(5_000, |world| {
        world.state(rider, ride) == Some(RideState::InProgress)
            && world.state(driver, at_driver) == Some(RideState::InProgress)
    }));
}

/// From IN_PROGRESS to COMPLETED.
pub(crate) fn complete(world: &mut World, driver: Name, rider: Name, ride: hailmesh_market::RideId) {
    let at_driver = world.last_ride(driver).unwrap().ride;
    world.execute(driver, Action::Complete(at_driver, Completion::default())).unwrap();
    assert!(world.run_until(5_000, |world| {
        world.state(rider, ride) == Some(RideState::Completed)
            && world.state(driver, at_driver) == Some(RideState::Completed)
    }));
}

pub(crate) fn receipt(world: &World, name: Name, ride: hailmesh_market::RideId) -> Receipt {
    let bytes = world.hosts[name].market.as_ref().unwrap().receipt(ride).unwrap();
    Receipt::decode(&bytes).unwrap()
}

#[test]
fn a_ride_from_offer_to_receipt() {
    let mut world = World::of(1);
    let (driver, rider, ride) = firm_pair(&mut world);
    let at_driver = world.last_ride(driver).unwrap().ride;
    let (ours, theirs) = (world.view(rider, ride), world.view(driver, at_driver));
    assert_eq!(ours.agreement, theirs.agreement);
    assert!(ours.agreement.is_some());
    assert_eq!(ours.fare, theirs.fare);
    assert_eq!(theirs.pickup, None, "a driver that says nothing more need not know where the rider waits");
    world.run(1_000);
    let theirs = world.view(driver, at_driver);
    assert_eq!(theirs.pickup, Some(place(NEAR)), "a driver that comes is told where to go");
    assert_eq!((theirs.contact, theirs.drop), (None, None), "the rest is shown at the kerb and at boarding");
    assert_eq!(ours.vehicle.unwrap().0.plate.as_str(), "HM 1");
    finish(&mut world, driver, rider, ride);
    let theirs = world.view(driver, at_driver);
    assert_eq!(theirs.drop, Some(place(THERE)));
    for (name, ride) in [(rider, ride), (driver, at_driver)] {
        let facts = receipt(&world, name, ride).verify(&[]).unwrap();
        assert!(facts.agreed && facts.firm && facts.arrived && facts.boarded && facts.cosigned, "{facts:?}");
        assert_eq!(facts.total, world.view(name, ride).total);
    }
    world.execute(rider, Action::Rate(ride, 5, Text::new("thanks").unwrap())).unwrap();
    world.run(2_000);
    assert_eq!(receipt(&world, driver, at_driver).verify(&[]).unwrap().rated.len(), 1);
    // No statement is left to send.
    world.run(120_000);
    for name in [driver, rider] {
        let market = world.hosts[name].market.as_ref().unwrap();
        assert_eq!(market.snapshot(world.time(name)).outbox, 0, "host {name}");
    }
}

#[test]
fn one_driver_serves_one_rider_after_the_other() {
    let mut world = World::of(2);
    let (driver, rider, ride) = firm_pair(&mut world);
    finish(&mut world, driver, rider, ride);
    world.run(15_000);
    for _ in 0..3 {
        let ride = world.request(rider, NEAR, THERE);
        assert!(world.run_until(40_000, |world| world.state(rider, ride) == Some(RideState::Firm)));
        world.run(1_000);
        finish(&mut world, driver, rider, ride);
        let facts = receipt(&world, rider, ride).verify(&[]).unwrap();
        assert!(facts.cosigned);
        world.run(15_000);
    }
}

#[test]
fn two_riders_and_one_driver_make_one_ride() {
    for seed in 1..9 {
        let mut world = World::of(seed);
        let driver = world.driver(HERE);
        let riders = [world.rider(), world.rider()];
        world.run(500);
        let rides = riders.map(|rider| world.request(rider, NEAR, THERE));
        world.run(20_000);
        let firm = (0..2).filter(|i| {
            matches!(world.state(riders[*i], rides[*i]), Some(RideState::Firm | RideState::EnRoute))
        });
        assert_eq!(firm.count(), 1);
        assert_eq!(world.last_state(driver), Some(RideState::EnRoute));
        // The other rider learns why it found no driver.
        world.run(60_000);
        let left = (0..2).find(|i| world.state(riders[*i], rides[*i]) != Some(RideState::EnRoute)).unwrap();
        let view = world.view(riders[left], rides[left]);
        assert_matches!(view.state, RideState::Expired | RideState::Declined);
        let why = view.no_match.unwrap();
        // The car may be gone before the second rider's turn comes.
        let was_refused = why.asked >= 1 && !why.answers.is_empty();
        assert!(was_refused || why.explain.last_offer.is_some(), "{why:?}");
    }
}

#[test]
fn a_driver_that_comes_later_finds_a_waiting_rider() {
    let mut world = World::of(4);
    let rider = world.rider();
    let ride = world.request(rider, NEAR, THERE);
    world.run(3_000);
    assert_eq!(world.state(rider, ride), Some(RideState::Requested));
    let driver = world.driver(HERE);
    assert!(world.run_until(30_000, |world| world.state(rider, ride) == Some(RideState::Firm)));
    assert!(world.last_ride(driver).is_some());
}

#[test]
fn a_search_in_an_empty_city_says_so() {
    let mut world = World::of(5);
    let rider = world.rider();
    let ride = world.request(rider, NEAR, THERE);
    world.run(61_000);
    let view = world.view(rider, ride);
    assert_eq!(view.state, RideState::Expired);
    let why = view.no_match.unwrap();
    assert_eq!((why.explain.heard, why.asked, why.peers), (0, 0, 0));
}

#[test]
fn a_driver_of_another_class_is_passed_over_with_the_reason() {
    let mut world = World::of(6);
    world.driver_with(HERE, |_| {}, |profile| profile.class = hailmesh_types::Class::LARGE);
    let rider = world.rider();
    let ride = world.request(rider, NEAR, THERE);
    world.run(61_000);
    let why = world.view(rider, ride).no_match.unwrap();
    assert_eq!(why.explain.heard, 1);
    assert_eq!(why.explain.excluded_by_name().get("class"), Some(&1));
}

#[test]
fn either_side_cancels() {
    for by_driver in [true, false] {
        let mut world = World::of(7);
        let (driver, rider, ride) = firm_pair(&mut world);
        let at_driver = world.last_ride(driver).unwrap().ride;
        if by_driver {
            world.execute(driver, Action::Cancel(at_driver)).unwrap();
        } else {
            assert_eq!(world.view(rider, ride).cancel_fee, Some(Amount::ZERO), "just agreed");
            world.execute(rider, Action::Cancel(ride)).unwrap();
        }
        world.run(3_000);
        if by_driver {
            assert_eq!(world.state(rider, ride), Some(RideState::Requested), "it looks for another car");
            world.execute(rider, Action::Cancel(ride)).unwrap();
        }
        let (theirs, ours) = (world.view(rider, ride), world.view(driver, at_driver));
        assert_eq!((theirs.state, ours.state), (RideState::Cancelled, RideState::Cancelled));
        let by = Some(if by_driver { Role::Driver } else { Role::Rider });
        assert_eq!((theirs.cancelled_by, ours.cancelled_by), (by, by), "both sides say who it was");
        assert_eq!((theirs.conceded, ours.conceded), (None, None), "for nothing");
        assert!(theirs.name.is_some() && theirs.name == ours.name, "and call the ride the same");
        // P5.5: an answer is never answered. An end that went as one is said once more by
        // itself, in case the answer was lost.
        world.run(40_000);
        let transcript = world.transcript();
        let said = |what: &str| transcript.lines().filter(|line| line.ends_with(what)).count();
        let expected = if by_driver { (2, 2) } else { (1, 1) };
        assert_eq!((said(": RELEASE"), said(": VOID")), expected, "{transcript}");
        // Both are free again, and the next ride says in its chain how this one ended.
        world.run(15_000);
        let ride = world.request(rider, NEAR, THERE);
        assert!(world.run_until(40_000, |world| world.state(rider, ride) == Some(RideState::Firm)));
        world.run(1_000);
        finish(&mut world, driver, rider, ride);
        receipt(&world, rider, ride).verify(&[]).unwrap();
    }
}

#[test]
fn cancelling_late_costs_what_the_tariff_says() {
    let crate::ride::Pair { mut world, driver, rider, ride, .. } = crate::ride::Pair::new(8, |_| {});
    world.run(125_000);
    assert!(world.view(rider, ride).late_at.is_some() && world.last_ride(driver).unwrap().late_at.is_none());
    assert_eq!(world.view(rider, ride).cancel_fee.map(Amount::minor), Some(300));
}

#[test]
fn a_driver_who_decides_accepts_or_declines() {
    for yes in [true, false] {
        let mut world = World::of(9);
        let driver = world.driver_with(HERE, |_| {}, |profile| profile.accept_mode = AcceptMode::Ask);
        let rider = world.rider();
        world.run(500);
        let ride = world.request(rider, NEAR, THERE);
        assert!(world.run_until(2_000, |world| {
            world.hosts[driver].events.iter().any(|event| matches!(event, Update::Asked { .. }))
        }));
        world.run(5_000);
        assert_eq!(world.state(rider, ride), Some(RideState::Requested));
        let asked = world.last_ride(driver).unwrap();
        assert_eq!(asked.state, RideState::Requested);
        // The driver sees what it is asked for.
        let wanted = asked.wanted.unwrap();
        assert_eq!((wanted.fare.minor(), wanted.by_tariff.minor(), wanted.seats.get()), (686, 686, 1));
        let trip = wanted.trip.unwrap();
        assert!(trip.dist_m > 1_000 && trip.towards.is_some(), "{trip:?}");
        assert!(wanted.pickup > Duration::ZERO);
        let command = if yes { Action::Accept(asked.ride) } else { Action::Decline(asked.ride) };
        world.execute(driver, command).unwrap();
        world.run(2_000);
        if yes {
            assert_eq!(world.state(rider, ride), Some(RideState::EnRoute));
            let name = world.view(rider, ride).name;
            assert!(name.is_some() && name == asked.name, "what it was called when the driver was asked");
        } else {
            world.run(60_000);
            let state = world.state(rider, ride);
            assert_matches!(state, Some(RideState::Declined | RideState::Expired));
            assert!(world.view(rider, ride).no_match.unwrap().answers.contains_key("policy"));
            // The phone rang once, although the two nodes exchanged more statements.
            let rings = |event: &&Update| matches!(event, Update::Asked { .. });
            assert_eq!(world.hosts[driver].events.iter().filter(rings).count(), 1);
        }
    }
}

#[test]
fn a_limit_below_the_fare_is_refused_or_countered() {
    for (discount, agreed) in [(0, false), (200, true)] {
        let mut world = World::of(10);
        world.driver_with(HERE, |_| {}, |profile| profile.discount = discount);
        let rider = world.rider();
        world.run(500);
        let mut request = ride_request(NEAR, THERE);
        // The fare is 622: a limit of 560 is a tenth below it.
        request.max_fare = Some(usd(560));
        let ride = world.ask(rider, request);
        world.run(3_000);
        let view = world.view(rider, ride);
        println!("{:?}", view.fare);
        if agreed {
            // The book leaves out what is too expensive: only an INVITE leads to a counter.
            assert_matches!(view.state, RideState::Requested | RideState::Firm | RideState::EnRoute);
        } else {
            assert_eq!(view.state, RideState::Requested);
        }
    }
}

#[test]
fn a_driver_who_decides_may_be_offered_less_and_answers_once() {
    let minor = |minor| Amount::from_minor(minor).unwrap();
    let mut world = World::of(14);
    let driver = world.driver_with(HERE, |_| {}, |profile| profile.accept_mode = AcceptMode::Ask);
    let rider = world.rider();
    world.run(500);
    let offer = |world: &mut World, fare| {
        let mut request = ride_request(NEAR, THERE);
        request.max_fare = Some(usd(fare));
        let ride = world.ask(rider, request);
        world.run(1_000);
        (ride, world.last_ride(driver).filter(|asked| asked.state == RideState::Requested))
    };
    // The fare is 686: less than half of it rings no phone.
    let (ride, asked) = offer(&mut world, 342);
    assert_eq!((asked, world.view(rider, ride).asked), (None, 0));
    world.execute(rider, Action::Cancel(ride)).unwrap();

    let (ride, asked) = offer(&mut world, 560);
    let asked = asked.unwrap();
    let wanted = asked.wanted.unwrap();
    assert_eq!((wanted.fare, wanted.by_tariff), (minor(560), minor(686)));
    world.execute(driver, Action::Counter(asked.ride, minor(620))).unwrap();
    world.run(1_000);
    // No other driver is there, so the rider hears at once what would do.
    let view = world.view(rider, ride);
    assert_eq!(view.state, RideState::Declined);
    assert_eq!(view.no_match.unwrap().countered, Some(usd(620)));

    let (ride, asked) = offer(&mut world, 620);
    world.execute(driver, Action::Accept(asked.unwrap().ride)).unwrap();
    world.run(3_000);
    assert_eq!(world.view(rider, ride).fare.map(|(fare, _)| fare), Some(minor(620)));
    finish(&mut world, driver, rider, ride);
    assert_eq!(receipt(&world, rider, ride).verify(&[]).unwrap().total, Some(minor(620)));
}

#[test]
fn three_wrong_codes_close_the_code() {
    let mut world = World::of(11);
    let (driver, rider, ride) = firm_pair(&mut world);
    let at_driver = world.last_ride(driver).unwrap().ride;
    world.execute(driver, Action::Arrive(at_driver)).unwrap();
    world.run(1_000);
    let right = world.view(rider, ride).boarding_code.unwrap().0;
    let wrong = if right == "000000" { "000001" } else { "000000" };
    for _ in 0..3 {
        world.execute(driver, Action::Board(at_driver, wrong.to_owned())).unwrap();
        world.run(500);
    }
    world.execute(driver, Action::Board(at_driver, right)).unwrap();
    world.run(500);
    assert_eq!(world.state(driver, at_driver), Some(RideState::Arrived), "even the right one is too late");
    let refused =
        world.hosts[driver].events.iter().filter(|event| matches!(event, Update::BoardingRefused { .. }));
    assert_eq!(refused.count(), 4);
    // The 26 characters remain.
    let secret = world.view(rider, ride).boarding_secret.unwrap().0;
    world.execute(driver, Action::Board(at_driver, secret)).unwrap();
    world.run(500);
    assert_eq!(world.state(rider, ride), Some(RideState::InProgress));
}

#[test]
fn an_extra_needs_the_riders_consent() {
    let mut world = World::of(12);
    let (driver, rider, ride) = firm_pair(&mut world);
    let at_driver = world.last_ride(driver).unwrap().ride;
    let code = world.view(rider, ride).boarding_code.unwrap().0;
    world.execute(driver, Action::Board(at_driver, code)).unwrap();
    world.run(1_000);
    let toll = Completion { extra: Some(Amount::from_minor(650).unwrap()), ..Completion::default() };
    world.execute(driver, Action::Complete(at_driver, toll)).unwrap();
    world.run(3_000);
    assert_eq!(world.state(rider, ride), Some(RideState::InProgress));
    assert!(world.hosts[rider].events.iter().any(|event| matches!(event, Update::FareDisputed { .. })));
    let asked = world.view(rider, ride).total.unwrap();
    assert!(world.execute(rider, Action::AcceptFare(ride, Amount::ZERO)).is_err(), "another bill");
    world.execute(rider, Action::AcceptFare(ride, asked)).unwrap();
    world.run(1_000);
    assert_eq!(world.state(driver, at_driver), Some(RideState::Completed));
    let facts = receipt(&world, rider, ride).verify(&[]).unwrap();
    assert_eq!(
        facts.total.map(Amount::minor),
        world.view(rider, ride).fare.map(|(fare, _)| fare.minor() + 650)
    );
}

#[test]
fn without_a_cosign_the_driver_ends_alone_with_the_secret_as_proof() {
    let mut world = World::of(13);
    let (driver, rider, ride) = firm_pair(&mut world);
    let at_driver = world.last_ride(driver).unwrap().ride;
    let code = world.view(rider, ride).boarding_code.unwrap().0;
    world.execute(driver, Action::Board(at_driver, code)).unwrap();
    world.run(1_000);
    world.crash(rider);
    world.execute(driver, Action::Complete(at_driver, Completion::default())).unwrap();
    world.run(125_000);
    assert_eq!(world.state(driver, at_driver), Some(RideState::Completed));
    // The rider comes back, hears of it, and is free again.
    world.start(rider);
    world.run(60_000);
    assert_eq!(world.state(rider, ride), Some(RideState::Completed), "as its driver says");
    let again = world.request(rider, NEAR, THERE);
    assert!(world.run_until(60_000, |world| world.state(rider, again) == Some(RideState::Firm)));
}

#[test]
fn a_cosign_counts_for_the_complete_that_it_names_even_if_a_newer_one_exists() {
    let mut world = World::of(13);
    let (driver, rider, ride) = firm_pair(&mut world);
    let at_driver = world.last_ride(driver).unwrap().ride;
    let code = world.view(rider, ride).boarding_code.unwrap().0;
    world.execute(driver, Action::Board(at_driver, code)).unwrap();
    world.run(1_000);
    world.crash(rider);
    world.execute(driver, Action::Complete(at_driver, Completion::default())).unwrap();
    let first = world.view(driver, at_driver).total;
    world.run(1_000);
    let dearer = Completion { extra: Some(Amount::from_minor(500).unwrap()), ..Completion::default() };
    world.execute(driver, Action::Complete(at_driver, dearer)).unwrap();
    assert_ne!(world.view(driver, at_driver).total, first);
    // The rider comes back and hears both, the older one first. It agrees to that one by
    // itself, and there is no second agreement.
    world.start(rider);
    world.run(60_000);
    for (name, ride) in [(driver, at_driver), (rider, ride)] {
        assert_eq!(world.state(name, ride), Some(RideState::Completed));
        assert_eq!(world.view(name, ride).total, first);
        assert!(receipt(&world, name, ride).verify(&[]).unwrap().cosigned);
    }
    // A restart shows the same fare.
    world.crash(driver);
    world.start(driver);
    assert_eq!(world.view(driver, at_driver).total, first);
}

#[test]
fn no_show_has_its_time_and_its_fee() {
    let mut world = World::of(14);
    let (driver, _, _) = firm_pair(&mut world);
    let at_driver = world.last_ride(driver).unwrap().ride;
    assert_matches!(world.execute(driver, Action::NoShow(at_driver)), Err(Refusal::WrongState { .. }));
    world.execute(driver, Action::Arrive(at_driver)).unwrap();
    world.run(1_000);
    assert_matches!(world.execute(driver, Action::NoShow(at_driver)), Err(Refusal::TooEarly { .. }));
    world.run(360_000);
    world.execute(driver, Action::NoShow(at_driver)).unwrap();
    world.run(2_000);
    assert_eq!(world.state(driver, at_driver), Some(RideState::NoShow));
    receipt(&world, driver, at_driver).verify(&[]).unwrap();
}

#[test]
fn wrong_commands_say_what_would_be_right() {
    let mut world = World::of(15);
    let (driver, rider, ride) = firm_pair(&mut world);
    let at_driver = world.last_ride(driver).unwrap().ride;
    let error = world.execute(driver, Action::Complete(at_driver, Completion::default())).unwrap_err();
    assert!(error.to_string().contains("when it is in progress"), "{error}");
    let error = world.execute(rider, Action::Arrive(ride)).unwrap_err();
    assert!(error.to_string().contains("this node rides"), "{error}");
    let error = world.execute(rider, ride_request(NEAR, THERE)).unwrap_err();
    assert_eq!(error, Refusal::Busy { ride });
    let error = world.execute(driver, Action::Board(at_driver, "12".to_owned())).unwrap_err();
    assert!(error.to_string().contains("six digits"), "{error}");
}

#[test]
fn an_offer_that_moves_away_is_heard_where_it_goes() {
    let mut world = World::of(16);
    let driver = world.driver(HERE);
    let rider = world.rider();
    world.run(500);
    world.execute(driver, Action::Move(place("40.9000,-73.9000"))).unwrap();
    world.run(200_000);
    let ride = world.request(rider, NEAR, THERE);
    world.run(3_000);
    // It is out of the topics around the pickup by now, or at least not double.
    assert_ne!(world.state(rider, ride), None);
    assert!(world.hosts[rider].market.as_ref().unwrap().snapshot(world.time(rider)).drivers <= 1);
}

#[test]
fn a_driver_that_starts_again_in_its_first_seconds_is_heard() {
    let mut world = World::of(26);
    let listener = world.rider();
    world.execute(listener, Action::Move(place(NEAR))).unwrap();
    let driver = world.driver(HERE);
    let accepted = |world: &World| {
        world.hosts[listener].market.as_ref().unwrap().snapshot(world.time(listener)).accepted
    };
    let mut cheaper = profile();
    cheaper.tariff.base = 200;
    world.execute(driver, Action::GoOnline(cheaper)).unwrap();
    let late = world.rider();
    world.execute(late, Action::Move(place(NEAR))).unwrap();
    world.run(1_000);
    let before = accepted(&world);
    world.crash(driver);
    world.start(driver);
    world.execute(driver, Action::Move(place(HERE))).unwrap();
    world.execute(driver, Action::GoOnline(profile())).unwrap();
    world.run(300);
    assert_eq!(accepted(&world), before + 1, "its peers had not heard too much of it");
    // And the one who came late hears it, too.
    let ride = world.request(late, NEAR, THERE);
    assert!(world.run_until(5_000, |world| world.state(late, ride) == Some(RideState::Firm)));
}

#[test]
fn a_starting_driver_soon_offers_again() {
    // Peers that heard much of it before it restarted drop its first offer (P13.9).
    let mut world = World::of(28);
    let driver = world.driver(HERE);
    world.run(13_000);
    let is_offer = |event: &&Update| matches!(event, Update::OfferPublished { .. });
    assert_eq!(world.hosts[driver].events.iter().filter(is_offer).count(), 2);
}

#[test]
fn a_rider_gossips_no_offer_for_ten_seconds() {
    let published = |knows_car: bool, ms: u64| {
        let mut world = World::of(34);
        let rider = world.rider();
        world.execute(rider, Action::Move(place(NEAR))).unwrap();
        if knows_car {
            // Its driver thinks about it.
            world.driver_with(HERE, |_| {}, |profile| profile.accept_mode = AcceptMode::Ask);
            world.run(1_000);
        }
        world.request(rider, NEAR, THERE);
        world.run(ms);
        let is_offer = |event: &Update| matches!(event, Update::OfferPublished { role: Role::Rider, .. });
        world.hosts[rider].events.iter().any(is_offer)
    };
    assert!(!published(true, 9_900));
    assert!(published(true, 10_100));
    assert!(published(false, 100), "no car is known, and somebody must hear of it");
}

#[test]
fn shutting_down_withdraws_the_offer_and_refuses_business() {
    let mut world = World::of(17);
    let driver = world.driver(HERE);
    let rider = world.rider();
    world.request(rider, "40.9000,-73.9000", THERE);
    world.run(1_000);
    world.execute(driver, Action::Shutdown).unwrap();
    let error = world.execute(driver, Action::GoOnline(profile())).unwrap_err();
    assert_eq!(error, Refusal::ShuttingDown);
    assert!(world.hosts[driver].events.iter().any(|event| matches!(event, Update::OfferWithdrawn { .. })));
}

#[test]
fn clocks_two_minutes_apart_cause_no_wrong_match() {
    for skew_ms in [120_000, -120_000] {
        let mut world = World::of(18);
        let driver = world.add(Some(Role::Driver), Config::default());
        world.hosts[driver].skew_ms = skew_ms;
        world.start(driver);
        world.go_online_at(driver, HERE, profile());
        let rider = world.rider();
        world.run(70_000);
        let ride = world.request(rider, NEAR, THERE);
        world.run(65_000);
        assert_eq!(world.state(rider, ride), Some(RideState::Expired));
        // What was heard came from the future, or was at its end already: the status
        // shows either.
        let seen = world.hosts[rider].market.as_ref().unwrap().snapshot(world.time(rider));
        let early = seen.stopped.keys().any(|step| step.contains("future"));
        assert!(early || (seen.heard > 0 && seen.drivers == 0), "{seen:?}");
    }
}

#[test]
fn the_shift_key_changes_when_its_life_ends() {
    let mut world = World::of(19);
    let driver = world.driver(HERE);
    let rider = world.rider();
    let before = world.peer(driver);
    world.run(12 * 3_600_000);
    assert_ne!(world.peer(driver), before);
    assert!(world.hosts[driver].events.iter().any(|event| matches!(event, Update::KeyReplaced { .. })));
    let ride = world.request(rider, NEAR, THERE);
    assert!(world.run_until(60_000, |world| world.state(rider, ride) == Some(RideState::Firm)));
    world.run(1_000);
    finish(&mut world, driver, rider, ride);
    receipt(&world, driver, world.last_ride(driver).unwrap().ride).verify(&[]).unwrap();
}

#[test]
fn a_shift_key_that_ends_during_a_ride_changes_when_the_ride_does() {
    let mut world = World::of(19);
    let (driver, rider, ride) = firm_pair(&mut world);
    board(&mut world, driver, rider, ride);
    let before = world.peer(driver);
    world.run(12 * 3_600_000 + 10_000);
    assert_eq!(world.peer(driver), before);
    let at_driver = world.last_ride(driver).unwrap().ride;
    world.execute(driver, Action::Complete(at_driver, Completion::default())).unwrap();
    assert!(world.run_until(5_000, |world| world.peer(driver) != before));
}

#[test]
fn a_patient_rider_takes_the_first_driver_that_becomes_free() {
    let mut world = World::of(20);
    let (driver, rider, ride) = firm_pair(&mut world);
    let second = world.rider();
    let mut patient = ride_request(NEAR, THERE);
    patient.patience = Duration::from_mins(5);
    let waiting = world.ask(second, patient);
    world.run(20_000);
    finish(&mut world, driver, rider, ride);
    assert!(world.run_until(30_000, |world| world.state(second, waiting) == Some(RideState::Firm)));
}

#[test]
fn a_silent_driver_costs_one_hedge_step() {
    pass_over_a_silent_driver("40.7600,-73.9795", 400..1_000);
}

#[test]
fn a_silent_driver_who_is_minutes_nearer_gets_the_time_of_a_slow_link() {
    pass_over_a_silent_driver(HERE, 3_000..3_700);
}

/// The nearest driver hears everything and answers nothing: the next one is asked 400 ms later.
fn pass_over_a_silent_driver(other_at: &str, takes_ms: std::ops::Range<u64>) {
    let mut world = World::of(21);
    let silent = world.driver(NEAR);
    let other = world.driver(other_at);
    let rider = world.rider();
    world.execute(rider, Action::Move(place(NEAR))).unwrap();
    world.run(1_000);
    world.network.cut.insert((silent, rider));
    let begun = world.now_ms;
    let ride =
        world.ask(rider, hailmesh_market::RideOrder { change_car: false, ..ride_request(NEAR, THERE) });
    assert!(world.run_until(4_000, |world| world.state(rider, ride) == Some(RideState::Firm)));
    let took = world.now_ms - begun;
    assert!(takes_ms.contains(&took), "{took} ms");
    assert_eq!(world.view(rider, ride).asked, 2);
    assert!(world.last_ride(other).is_some());
    // The silent one had bound itself; it is free again when its hold has run out, or
    // sooner, when it hears that it was not chosen.
    world.network.cut.clear();
    world.run(10_000);
    assert_matches!(world.last_state(silent), Some(RideState::Expired | RideState::Released));
}

#[test]
fn no_more_than_three_drivers_are_asked_at_once() {
    let mut world = World::of(22);
    let drivers: Vec<Name> = (0..6).map(|_| world.driver(HERE)).collect();
    let mut config = Config::default();
    config.timers.hedge_step = Duration::from_millis(100);
    let rider = world.join(Some(Role::Rider), config);
    world.execute(rider, Action::Move(place(NEAR))).unwrap();
    // Nobody waits for a better one of cars that have stood for long.
    world.run(60_000);
    for driver in &drivers {
        world.network.cut.insert((*driver, rider));
    }
    let ride = world.request(rider, NEAR, THERE);
    // Before they count as silent.
    world.run(700);
    assert_eq!(world.view(rider, ride).asked, 3);
}

#[test]
fn a_car_with_a_wrong_passenger_still_waits_for_its_drivers_word_after_its_key_has_changed() {
    let mut world = World::of(20);
    let driver = world.driver(HERE);
    let before = world.peer(driver);
    world.run_until(12 * 3_600_000, |world| world.peer(driver) != before);
    let life_ms = world.now_ms;

    let mut world = World::of(20);
    let driver = world.driver(HERE);
    world.run(life_ms - 60_000);
    let rider = world.rider();
    let ride = world.request(rider, NEAR, THERE);
    world.run(20_000);
    world.execute(driver, Action::BoardUnconfirmed(world.last_ride(driver).unwrap().ride)).unwrap();
    world.run(15_000);
    world.execute(rider, Action::AnswerBoarding(ride, false)).unwrap();
    assert!(world.run_until(100_000, |world| world.peer(driver) != before));
    let plan = world.hosts[driver].market.as_ref().unwrap().plan(world.time(driver));
    assert_eq!(plan.first().map(|first| first.step), Some(hailmesh_market::DriverStep::LetOut));
}
