//! What a rider of a co-op checks and chooses: class, fare, vehicle, card, and its own drivers (P27.2 to P27.5).

use std::assert_matches;
use std::collections::BTreeMap;
use std::sync::Arc;

use hailmesh_market::codes::Refusal;
use hailmesh_market::coop::{Choices, CoopCommand, Ineligibility, Rules};
use hailmesh_market::{Action, DriverProfile, RideId, RideOrder, Role};
use hailmesh_sim::cluster::Arrival;
use hailmesh_types::{AgreementId, Class, NetworkName, PeerKey, Tariff, Text};
use hailmesh_wire::{
    Accept, AcceptMode, AnyStatement, Attachment, CardFrame, EndReason, FareKind, Frame, FrameContent, Kind,
    MemberCard, NetworkId, RejectReason, Release, RideState, Verified,
};

use crate::common::secs;
use crate::coop::*;
use crate::scenarios::{HERE, NEAR, THERE, finish};
use crate::world::*;

/// About 3 km from `NEAR`.
const FAR: &str = "40.7850,-73.9600";

/// Lets time pass while a cheat changes the frames on their way.
fn run_altering(world: &mut World, ms: u64, alter: impl Fn(&[u8]) -> Option<Vec<u8>>) {
    let end_ms = world.now_ms + ms;
    loop {
        let flights: Vec<_> =
            (0..world.network.len()).rev().filter_map(|at| world.network.take(at)).collect();
        for mut flight in flights.into_iter().rev() {
            if let Arrival::Request { frame, .. } | Arrival::Response { frame, .. } = &mut flight.arrival
                && let Some(altered) = alter(frame)
            {
                *frame = altered;
            }
            world.network.put(flight.at_ms, flight.to, flight.arrival);
        }
        if !world.step(end_ms) {
            return world.now_ms = end_ms;
        }
    }
}

fn without_vehicle(frame: &[u8]) -> Option<Vec<u8>> {
    let mut frame = Frame::decode(frame).ok()?;
    frame.attachments.retain(|attachment| !matches!(attachment, Attachment::VehicleOpening(_)));
    Some(frame.encode())
}

/// The rider has left one car for its vehicle, owes nothing, has told its user, and asks that driver no more.
fn assert_left_free(world: &mut World, rider: Name) {
    let releases = world.statements::<Release>(rider, Whose::Own);
    let ends: Vec<_> = releases.iter().map(|end| (end.body().reason, end.body().fee.minor())).collect();
    assert_eq!(ends, [(EndReason::VehicleMismatch, 0)], "{}", world.transcript());
    assert_eq!(world.warned(rider, "do not get in"), 1);
    world.run(5_000);
    assert_eq!(world.coop_view(rider).passed_over, BTreeMap::from([(Ineligibility::OtherVehicle, 1)]));
}

fn answers(world: &mut World, rider: Name, ride: RideId) -> Vec<String> {
    assert!(
        world.run_until(61_000, |world| world.view(rider, ride).state.is_over()),
        "{}",
        world.transcript()
    );
    world.view(rider, ride).no_match.expect("no car").answers.into_keys().collect()
}

#[test]
fn another_class_and_prices_outside_the_band_are_not_asked() {
    let mut world = World::of(4100);
    let (driver, rider) = (world.member(HERE), world.coop_rider());
    let priced = |tariff| DriverProfile { tariff, ..profile() };
    for (offered, flaw) in [
        (DriverProfile { class: Class::PREMIUM, ..profile() }, Some(Ineligibility::OtherClass)),
        (priced(tariff(79)), Some(Ineligibility::OutsideBand)),
        (priced(tariff(121)), Some(Ineligibility::OutsideBand)),
        (priced(Tariff { surge: 1_300, ..tariff(100) }), Some(Ineligibility::OutsideBand)),
        (
            priced(Tariff { currency: "EUR".parse().unwrap(), ..tariff(100) }),
            Some(Ineligibility::OutsideBand),
        ),
        (priced(tariff(80)), None),
        (priced(tariff(120)), None),
    ] {
        let wanted = RideOrder { class: offered.class, ..ride_request(NEAR, THERE) };
        world.go_online_at(driver, HERE, offered);
        world.run(12_000);
        assert_eq!(world.coop_view(rider).passed_over.into_keys().next(), flaw);
        let now = world.time(rider);
        let (quotes, _) = world.hosts[rider].market.as_mut().unwrap().quote_order(now, &wanted);
        assert_eq!(quotes.is_empty(), flaw.is_some(), "{flaw:?}");
    }
    world.book(rider);
}

#[test]
fn a_counter_offer_stays_in_the_band_on_both_sides() {
    let asked = |seed| {
        let mut world = World::of(seed);
        let driver = world.member(HERE);
        world.go_online_at(driver, HERE, DriverProfile { accept_mode: AcceptMode::Ask, ..profile() });
        let rider = world.coop_rider();
        let ride = world.request(rider, NEAR, THERE);
        world.run(1_000);
        let pending = world.last_ride(driver).unwrap();
        let part = move |percent| usd(pending.wanted.unwrap().by_tariff.minor() * percent / 100).amount;
        (world, driver, rider, ride, pending.ride, part)
    };
    let (mut world, driver, rider, ride, pending, part) = asked(4101);
    let refused = world.execute(driver, Action::Counter(pending, part(70)));
    assert_matches!(refused, Err(Refusal::FareBelowBand));
    world.execute(driver, Action::Counter(pending, part(85))).unwrap();
    world.await_car(rider, ride);
    assert_eq!(world.view(rider, ride).fare.unwrap().0, part(85));

    // A driver whose node ignores the band.
    let (mut world, driver, rider, ride, pending, part) = asked(4102);
    world.tell_coop(driver, CoopCommand::Rules(Rules { bands: Vec::new(), ..rules(ISSUER) })).unwrap();
    world.execute(driver, Action::Counter(pending, part(70))).unwrap();
    assert!(answers(&mut world, rider, ride).contains(&"a_fare_outside_the_band".to_owned()));
    assert_eq!(world.times_sent(rider, Kind::Confirm), 0);
}

#[test]
fn another_vehicle_ends_the_ride_free_before_the_pickup_is_shown_and_the_search_goes_on() {
    let mut world = World::of(4103);
    let (cheat, honest) = (world.member(NEAR), world.member(HERE));
    world.go_online_at(cheat, NEAR, with_plate("HM 2"));
    let rider = world.coop_rider();
    let ride = world.book(rider);
    assert_left_free(&mut world, rider);
    assert_eq!(world.vouched(rider, ride).identity, world.identity(honest));
    assert_eq!(
        world.last_ride(cheat).map(|ride| (ride.state, ride.pickup)),
        Some((RideState::Cancelled, None))
    );
}

#[test]
fn a_withheld_vehicle_ends_the_ride_free_after_a_while_or_when_the_car_is_there() {
    for arrives in [false, true] {
        let mut world = World::of(4104);
        let (driver, rider) = (world.member(HERE), world.coop_rider());
        let ride = world.request(rider, NEAR, THERE);
        run_altering(&mut world, 3_000, without_vehicle);
        assert_eq!(
            (world.state(rider, ride), world.vouched(rider, ride).vehicle),
            (Some(RideState::EnRoute), None)
        );
        if arrives {
            world.execute(driver, Action::Arrive(world.last_ride(driver).unwrap().ride)).unwrap();
        }
        run_altering(&mut world, if arrives { 500 } else { 35_000 }, without_vehicle);
        assert_left_free(&mut world, rider);
    }
}

#[test]
fn a_driver_whose_new_vehicle_is_approved_agrees_to_nothing_under_the_old_credential() {
    let mut world = World::of(4105);
    let driver = world.member(HERE);
    let deciding = |car| DriverProfile { accept_mode: AcceptMode::Ask, ..car };
    world.go_online_at(driver, HERE, deciding(profile()));
    let rider = world.coop_rider();
    world.request(rider, NEAR, THERE);
    world.run(1_000);
    // The key stays while a request waits for the user.
    world.present(driver, ISSUER, world.credential(driver, &with_plate("HM 2")));
    world.go_online_at(driver, HERE, deciding(with_plate("HM 2")));
    world.execute(driver, Action::Accept(world.last_ride(driver).unwrap().ride)).ok();
    world.run(1_000);
    assert_eq!((world.times_sent(driver, Kind::Accept), world.warned(rider, "do not get in")), (0, 0));
}

#[test]
fn an_accept_that_would_leave_the_rider_without_a_receipt_to_complain_with_is_not_taken() {
    let tricks: [fn(&mut Accept); 2] =
        [|accept| accept.issued = accept.issued - secs(600), |accept| accept.fare_kind = FareKind::Fixed];
    for trick in tricks {
        let mut world = World::of(4106);
        let (driver, rider) = (world.member(HERE), world.coop_rider());
        let key = world.secret(driver, world.offer(driver).signer());
        let ride = world.ask(rider, RideOrder { to: None, ..ride_request(NEAR, THERE) });
        run_altering(&mut world, 61_000, |frame| {
            let AnyStatement::Accept(accept) = statement(frame)? else { return None };
            let mut body = accept.body().clone();
            trick(&mut body);
            let changed = Verified::sign(&key, NetworkId::of(&NetworkName::default()), body);
            Some(Frame::statement(changed.bytes()).encode())
        });
        assert!(answers(&mut world, rider, ride).contains(&"no_valid_receipt".to_owned()));
        assert_eq!(world.times_sent(rider, Kind::Confirm), 0);
    }
}

#[test]
fn the_card_goes_to_the_rider_of_a_firm_ride_and_nowhere_else() {
    let mut world = World::of(4107);
    let (driver, rider, other) = (world.member(HERE), world.coop_rider(), world.coop_rider());
    let offer = world.offer(driver);
    let ride = world.book(rider);
    let vouched = world.vouched(rider, ride);
    assert_eq!(
        (vouched.vehicle.unwrap().plate, vouched.card),
        (profile().vehicle.plate, Some(Arc::new(card())))
    );

    let agreement = world.view(rider, ride).agreement.unwrap();
    let refuses = |world: &mut World, peer: PeerKey, agreement| {
        let answer = world.say_frame(peer, driver, CardFrame::Who(agreement).encode()).unwrap();
        assert_eq!(answer.content, FrameContent::Refused(RejectReason::Unknown));
    };
    let (own, stranger) = (world.peer(rider), world.peer(other));
    refuses(&mut world, stranger, agreement);
    refuses(&mut world, own, AgreementId::from_bytes([1; 32]));
    finish(&mut world, driver, rider, ride);
    refuses(&mut world, own, agreement);

    let personal = [&b"Driver One"[..], b"a photograph", card().hash().as_bytes()].map(<[u8]>::to_vec);
    let tells = |bytes: &[u8]| personal.iter().any(|part| bytes.windows(part.len()).any(|it| it == part));
    assert!(
        !tells(offer.bytes()) && !tells(&world.hosts[rider].market.as_ref().unwrap().receipt(ride).unwrap())
    );
    assert!(world.sent.iter().all(|(_, to, frame)| *to == own || !tells(frame)));
    assert!(!format!("{:?}", world.vouched(rider, ride)).contains("Driver One"));

    let who = Vec::from_iter(
        (0..50).map(|_| world.say_frame(stranger, driver, CardFrame::Who(agreement).encode())),
    );
    assert_eq!(who[49].as_ref().unwrap().content, FrameContent::Refused(RejectReason::Rate));
    assert_eq!(world.checker.violations, []);
}

#[test]
fn a_card_that_the_credential_does_not_name_is_not_taken_nor_asked_for_again() {
    let mut world = World::of(4108);
    let (_, rider) = (world.member(HERE), world.coop_rider());
    let ride = world.request(rider, NEAR, THERE);
    let other = CardFrame::Card(MemberCard { name: Text::new("Driver Two").unwrap(), ..card() });
    let swap =
        |frame: &[u8]| matches!(CardFrame::decode(frame), Ok(CardFrame::Card(_))).then(|| other.encode());
    run_altering(&mut world, 30_000, swap);
    assert_eq!((world.state(rider, ride), world.vouched(rider, ride).card), (Some(RideState::EnRoute), None));
    let questions =
        world.sent.iter().filter(|(from, _, frame)| *from == rider && CardFrame::decode(frame).is_ok());
    assert_eq!(questions.count(), 1);
}

#[test]
fn a_street_hail_asks_that_member_alone() {
    let mut world = World::of(4109);
    let (nearer, hailed, rider) = (world.member(NEAR), world.member(HERE), world.coop_rider());
    let identity = world.identity(hailed);
    let hail = RideOrder { first: Some(identity), ..ride_request(NEAR, THERE) };
    world.tell_coop(rider, CoopCommand::Hail(identity)).unwrap();
    let ride = world.ask(rider, hail.clone());
    world.await_car(rider, ride);
    world.run(10_000);
    assert_eq!(world.vouched(rider, ride).identity, identity);
    finish(&mut world, hailed, rider, ride);

    // No other car stands in for it, even if the user looks at another sticker meanwhile.
    world.execute(hailed, Action::GoOffline).unwrap();
    let ride = world.ask(rider, hail);
    world.tell_coop(rider, CoopCommand::Hail(world.identity(nearer))).unwrap();
    answers(&mut world, rider, ride);
    assert_eq!(world.last_ride(nearer), None);
    assert_eq!(world.would_ask(rider), [*world.offer(nearer).signer()]);
}

#[test]
fn a_favourite_is_taken_if_it_costs_at_most_five_minutes_more() {
    for (at, is_taken) in [(HERE, true), (FAR, false)] {
        let mut world = World::of(4110);
        let (nearest, favourite, rider) = (world.member(NEAR), world.member(at), world.coop_rider());
        assert_eq!(world.would_ask(rider), [nearest, favourite].map(|name| *world.offer(name).signer()));
        let choices = Choices { favourites: [world.identity(favourite)].into(), ..Choices::default() };
        world.tell_coop(rider, CoopCommand::Choices(choices)).unwrap();
        let ride = world.book(rider);
        // It is not left for the nearer car either.
        world.run(20_000);
        let expected = if is_taken { favourite } else { nearest };
        assert_eq!(world.vouched(rider, ride).identity, world.identity(expected));
    }
}

#[test]
fn a_blocked_driver_stays_blocked_under_its_next_key() {
    let mut world = World::of(4111);
    let (driver, rider) = (world.member(HERE), world.coop_rider());
    let before = *world.offer(driver).signer();
    let choices = Choices { blocked: [world.identity(driver)].into(), ..Choices::default() };
    world.tell_coop(rider, CoopCommand::Choices(choices)).unwrap();
    world.execute(driver, Action::GoOffline).unwrap();
    world.run(12 * 3_600_000);
    world.go_online_at(driver, HERE, profile());
    assert_ne!(*world.offer(driver).signer(), before);
    // The rider's offer brings an INVITE, too.
    let ride = world.request(rider, NEAR, THERE);
    answers(&mut world, rider, ride);
    assert_eq!(world.times_sent(rider, Kind::Request), 0);
    let other = world.join_coop(Some(Role::Rider));
    world.book(other);
}

#[test]
fn a_member_gets_the_riders_number_with_the_pickup_and_a_stranger_does_not() {
    for is_member in [true, false] {
        let mut world = World::of(7460);
        let driver = if is_member { world.member(FAR) } else { world.driver(FAR) };
        let rider = if is_member { world.coop_rider() } else { world.rider() };
        let phone = Text::new("+351 912 000 111").unwrap();
        let ride = world.ask(rider, RideOrder { phone, ..ride_request(NEAR, THERE) });
        assert!(world.run_until(60_000, |world| world.state(rider, ride) == Some(RideState::EnRoute)));
        world.freeze(rider);
        world.run(60_000);
        let shown = world.last_ride(driver).unwrap();
        assert!(shown.pickup.is_some());
        let number = shown.contact.map(|contact| contact.0[1].clone());
        assert_eq!(number.as_deref(), is_member.then_some("+351 912 000 111"));
    }
}
