//! Which bills a rider's node auto-accepts, and which ones it shows to its user (P9.4).

use std::assert_matches;

use hailmesh_market::codes::Objection;
use hailmesh_market::{Action, Completion, Disputed, RideId, Update};
use hailmesh_types::{Amount, Duration, Tariff, Text};
use hailmesh_wire::{AcceptMode, Arrived, Complete, Cosign, FareItem, ItemCode, RideState};

use crate::ride::Pair;
use crate::scenarios::{HERE, NEAR, THERE};
use crate::world::*;

/// Charges this for waiting on top of the bill as it is, and says that it took so long.
fn charge_waiting(bill: &mut Complete, minor: u64, wait: Duration) {
    let amount = Amount::from_minor(minor).unwrap();
    bill.items.retain(|item| item.code != ItemCode::Waiting);
    bill.items.push(FareItem { code: ItemCode::Waiting, amount });
    bill.items.sort_by_key(|item| item.code);
    bill.total = bill.total.checked_add(amount).unwrap();
    bill.wait = wait;
}

fn objections(pair: &Pair) -> Vec<Objection> {
    let events = &pair.world.hosts[pair.rider].events;
    let objection = |event: &Update| match event {
        Update::FareDisputed { objection, .. } => Some(*objection),
        _ => None,
    };
    events.iter().filter_map(objection).collect()
}

#[test]
fn waiting_without_an_arrival_is_never_signed() {
    // An hour at the default rate, 57 min of it charged, of a car that was never there.
    let mut pair = Pair::new(300, |_| {});
    pair.board();
    pair.cut();
    pair.drive(|ride| Action::Complete(ride, Completion::default())).unwrap();
    let honest = pair.said::<Complete>();
    pair.heal();
    let hour = Duration::from_hours(1);
    let invented = pair.sign(&honest, |bill| charge_waiting(bill, 57 * 30, hour));
    pair.say(&invented);
    assert_eq!(objections(&pair), [Objection::NotArrived { sum: usd(1_710) }]);
    assert_eq!((pair.state(), pair.replies::<Cosign>()), (RideState::InProgress, 0));
    // The user cannot agree to it, either: its receipt would be invalid.
    let total = invented.body().total;
    let error = pair.ride(|ride| Action::AcceptFare(ride, total)).unwrap_err();
    assert!(error.to_string().contains("never said that the car had arrived"), "{error}");
    pair.say(&honest);
    assert_eq!(pair.state(), RideState::Completed);
}

#[test]
fn a_total_is_needed_only_after_a_second_bill() {
    for extras in [&[100][..], &[100, 900]] {
        let mut pair = Pair::new(309, |_| {});
        pair.board();
        for extra in extras {
            let figures = Completion { extra: Amount::from_minor(*extra).ok(), ..Completion::default() };
            pair.drive(|ride| Action::Complete(ride, figures).confirmed()).unwrap();
            pair.world.run(2_000);
        }
        let refusal = pair.ride(Action::Accept).err().map(|error| error.to_string());
        pair.world.run(1_000);
        if extras.len() == 1 {
            assert_eq!((refusal, pair.state()), (None, RideState::Completed));
        } else {
            assert!(refusal.unwrap().contains("more than one bill"));
            assert_eq!(pair.state(), RideState::InProgress);
        }
    }
}

#[test]
fn a_node_counts_the_waiting_itself() {
    // The car waits for a minute, of which none is charged; the driver says an hour.
    let mut pair = Pair::new(301, |_| {});
    // The driver has promised to be there by then.
    pair.world.run(180_000);
    pair.drive(Action::Arrive).unwrap();
    pair.world.run(60_000);
    pair.board();
    pair.cut();
    pair.drive(|ride| Action::Complete(ride, Completion::default())).unwrap();
    let honest = pair.said::<Complete>();
    pair.heal();
    pair.say(&pair.sign(&honest, |bill| charge_waiting(bill, 57 * 30, Duration::from_hours(1))));
    let [objection @ Objection::Waiting { charged_ms: charged, counted_ms: counted }] = objections(&pair)[..]
    else {
        panic!("{:?}", objections(&pair))
    };
    assert_eq!(charged, Duration::from_hours(1));
    assert!((59_500..61_000).contains(&counted.as_millis()), "{counted:?}");
    assert!(objection.to_string().starts_with("the bill charges 60:00 min of waiting, but"), "{objection}");
    assert_eq!(pair.replies::<Cosign>(), 0);
}

#[test]
fn waiting_before_the_promised_time_is_free() {
    // "Here", says a driver two seconds after it has promised to come in minutes.
    let mut pair = Pair::new(306, |_| {});
    let promised = pair.world.view(pair.driver, pair.at_driver).eta.unwrap();
    pair.drive(|_| Action::Move(place(NEAR))).unwrap();
    pair.drive(Action::Arrive).unwrap();
    pair.world.run(u64::from(promised.as_millis()) + 170_000);
    pair.board();
    pair.drive(|ride| Action::Complete(ride, Completion::default())).unwrap();
    let bill = pair.said::<Complete>();
    assert!(bill.body().wait <= Duration::from_secs(171), "{:?}", bill.body().wait);
    assert_eq!(bill.body().total.minor(), 686, "of which three minutes are free");
}

#[test]
fn honest_waiting_is_paid_up_to_the_limit() {
    // 3 min are free, then a minute costs 0.30 of a fare of 6.86.
    for (wait_s, asked) in [(170, false), (400, false), (600, true)] {
        let mut pair = Pair::new(302, |_| {});
        pair.world.run(180_000);
        pair.drive(|_| Action::Move(place(NEAR))).unwrap();
        pair.drive(Action::Arrive).unwrap();
        pair.world.run(wait_s * 1_000);
        pair.board();
        pair.drive(|ride| Action::Complete(ride, Completion::default())).unwrap();
        pair.world.run(2_000);
        let expected = if asked { RideState::InProgress } else { RideState::Completed };
        assert_eq!(pair.state(), expected, "{wait_s} s: {:?}", objections(&pair));
        if asked {
            let view = pair.world.view(pair.rider, pair.ride);
            assert_matches!(view.doubt, Some(Objection::AboveLimit { .. }));
            pair.ride(|ride| Action::AcceptFare(ride, view.total.unwrap())).unwrap();
            pair.world.run(1_000);
            assert_eq!(pair.state(), RideState::Completed);
        }
    }
}

#[test]
fn an_arrival_that_comes_late_is_in_the_receipt_and_starts_no_clock() {
    let mut pair = Pair::new(303, |_| {});
    pair.world.run(2_000);
    pair.cut();
    pair.drive(|_| Action::Move(place(NEAR))).unwrap();
    pair.drive(Action::Arrive).unwrap();
    let arrived = pair.said::<Arrived>();
    let secret = pair.secret();
    pair.world.run(600_000);
    pair.drive(|ride| Action::Board(ride, secret.clone())).unwrap();
    pair.drive(|ride| Action::Complete(ride, Completion::default())).unwrap();
    let bill = pair.said::<Complete>();
    pair.heal();
    pair.say(&bill);
    assert_matches!(objections(&pair)[..], [Objection::NotArrived { .. }]);
    pair.say(&arrived);
    let view = pair.world.view(pair.rider, pair.ride);
    assert_matches!(view.doubt, Some(Objection::WaitingUnwitnessed { counted_ms: Duration::ZERO, .. }));
    pair.ride(|ride| Action::AcceptFare(ride, view.total.unwrap())).unwrap();
    pair.world.run(1_000);
    let facts = crate::scenarios::receipt(&pair.world, pair.rider, pair.ride).verify(&[]).unwrap();
    assert!(facts.arrived && facts.cosigned);
}

#[test]
fn a_node_asks_its_user_about_a_total_above_the_limit() {
    let mut pair = Pair::with_request(304, |request| request.max_fare = Some(usd(700)));
    pair.world.run(180_000);
    pair.drive(|_| Action::Move(place(NEAR))).unwrap();
    pair.drive(Action::Arrive).unwrap();
    pair.world.run(300_000);
    pair.board();
    pair.drive(|ride| Action::Complete(ride, Completion::default())).unwrap();
    pair.world.run(1_000);
    // 6.86 and two minutes of waiting.
    assert_eq!(objections(&pair), [Objection::AboveLimit { sum: usd(700) }]);
}

#[test]
fn the_user_confirms_the_fare_of_a_ride_without_a_destination() {
    let mut pair = Pair::with_request(305, |request| request.to = None);
    pair.board();
    pair.world.run(600_000);
    let hour = Some(Duration::from_hours(1));
    let figures = Completion { dist_m: Some(29_000), ride_time: hour, ..Completion::default() };
    pair.drive(|ride| Action::Complete(ride, figures)).unwrap();
    pair.world.run(1_000);
    let [objection @ Objection::Metered { dist_m: 29_000, .. }] = objections(&pair)[..] else {
        panic!("{:?}", objections(&pair))
    };
    assert!(
        objection.to_string().ends_with("60:00 min are billed, and you were on board for 10:00 min"),
        "{objection}"
    );
    assert_eq!(pair.state(), RideState::InProgress);
}

#[test]
fn a_tariff_with_absurd_waiting_is_refused() {
    let greedy = Tariff { wait_per_min: 10_000_000, wait_free: Duration::ZERO, ..Tariff::default() };
    let mut world = World::of(306);
    let driver = world.join(Some(hailmesh_market::Role::Driver), hailmesh_market::Config::default());
    let mut profile = profile();
    profile.tariff = greedy;
    let error = world.execute(driver, Action::GoOnline(profile)).unwrap_err();
    assert!(error.to_string().contains("wait_per_min"), "{error}");
}

#[test]
fn waiting_of_a_car_that_was_elsewhere_is_questioned() {
    let mut pair = Pair::new(307, |_| {});
    // The driver's position comes a second after FIRM: the car is almost a kilometre away.
    pair.world.run(2_000);
    pair.arrive_falsely();
    pair.world.run(400_000);
    pair.board();
    pair.drive(|ride| Action::Complete(ride, Completion::default())).unwrap();
    pair.world.run(1_000);
    assert_matches!(objections(&pair)[..], [Objection::Elsewhere { away_m: 500..2_000, .. }]);
    assert_eq!(notices(&pair, "but its car was"), 1);
}

fn notices(pair: &Pair, text: &str) -> usize {
    pair.told(|event| matches!(event, Update::Notice(told) if told.to_string().contains(text)))
}

fn dispute(text: &str) -> impl Fn(RideId) -> Action {
    let text = Text::new(text).unwrap();
    move |ride| Action::Dispute(ride, text.clone())
}

#[test]
fn after_a_dispute_the_user_decides_on_the_bill() {
    let mut pair = Pair::new(308, |_| {});
    pair.board();
    pair.ride(dispute("he drove off without me")).unwrap();
    pair.world.run(1_000);
    pair.drive(|ride| Action::Complete(ride, Completion::default())).unwrap();
    pair.world.run(1_000);
    assert_eq!((objections(&pair), pair.state()), (vec![Objection::Disputed], RideState::InProgress));
    let view = pair.world.view(pair.driver, pair.at_driver);
    let text = "he drove off without me".to_owned();
    assert_eq!(view.disputes, [Disputed { by: hailmesh_market::Role::Rider, text, reason: None }]);
}

#[test]
fn a_bill_that_was_declined_is_not_signed_when_it_comes_again() {
    let mut pair = Pair::new(320, |_| {});
    pair.part();
    pair.board();
    pair.drive(|ride| Action::Complete(ride, Completion::default())).unwrap();
    pair.world.run(1_000);
    assert_matches!(objections(&pair)[..], [Objection::Early { .. }]);
    pair.ride(Action::Decline).unwrap();
    // The rider has got out, but for its node the time on board goes on.
    let again = Completion { extra: Some(Amount::ZERO), ..Completion::default() };
    for _ in 0..3 {
        pair.world.run(60_000);
        pair.drive(|ride| Action::Complete(ride, again)).unwrap();
    }
    pair.world.run(1_000);
    assert_matches!(objections(&pair).last(), Some(Objection::Declined { .. }), "{:?}", objections(&pair));
    let discount = Completion { discount: Amount::from_minor(300).ok(), ..Completion::default() };
    pair.drive(|ride| Action::Complete(ride, discount)).unwrap();
    pair.world.run(1_000);
    assert_eq!(pair.state(), RideState::Completed, "a lower one is as good as agreed");
}

#[test]
fn a_slip_at_the_end_of_a_ride_costs_the_driver_nothing() {
    let mut pair = Pair::new(321, |_| {});
    pair.board();
    let figures = |extra, discount| Completion {
        extra: Amount::from_minor(extra).ok().filter(|sum| *sum > Amount::ZERO),
        discount: Amount::from_minor(discount).ok().filter(|sum| *sum > Amount::ZERO),
        ..Completion::default()
    };
    let error = pair.drive(|ride| Action::Complete(ride, figures(0, 10_000))).unwrap_err();
    assert!(error.to_string().contains("100.00 USD on a fare of 6.86 USD"), "{error}");
    pair.drive(|ride| Action::Complete(ride, figures(300, 0))).unwrap();
    pair.world.run(1_000);
    // Pressed twice: the tolls are still on the bill.
    pair.drive(|ride| Action::Complete(ride, Completion::default())).unwrap();
    pair.world.run(1_000);
    let view = pair.world.view(pair.driver, pair.at_driver);
    assert_eq!((view.total.map(Amount::minor), pair.state()), (Some(986), RideState::InProgress));
}

#[test]
fn a_dispute_arrives_after_the_end_too() {
    let mut pair = Pair::new(309, |_| {});
    pair.board();
    pair.drive(|ride| Action::Complete(ride, Completion::default())).unwrap();
    pair.world.run(1_000);
    // Ended at once after boarding: the bill is signed, and the user hears how soon that was.
    assert_eq!((pair.state(), notices(&pair, "s after you boarded")), (RideState::Completed, 1));
    pair.world.network.cut.insert((pair.rider, pair.driver));
    pair.ride(dispute("this is not where I wanted to go")).unwrap();
    pair.world.run(5_000);
    pair.heal();
    pair.world.run(60_000);
    let facts = crate::scenarios::receipt(&pair.world, pair.driver, pair.at_driver).verify(&[]).unwrap();
    assert_eq!(facts.disputes.len(), 1);
    assert!(facts.cosigned);
}

#[test]
fn a_rider_that_leaves_without_paying_is_named_in_the_receipt() {
    let mut pair = Pair::new(310, |_| {});
    pair.board();
    pair.ride(Action::EndAlone).unwrap();
    pair.world.run(5_000);
    for (name, ride) in [(pair.rider, pair.ride), (pair.driver, pair.at_driver)] {
        let view = pair.world.view(name, ride);
        assert_eq!(view.claimed.map(Amount::minor), Some(686), "the agreed fare");
        let facts = crate::scenarios::receipt(&pair.world, name, ride).verify(&[]).unwrap();
        assert_eq!(facts.ended.map(|(role, _)| role), Some(hailmesh_market::Role::Rider));
        assert_eq!(facts.fee_claimed.map(Amount::minor), Some(686));
    }
    // The passenger may still be in the car.
    let offers = |pair: &Pair| {
        pair.world.hosts[pair.driver].market.as_ref().unwrap().snapshot(pair.world.time(pair.driver)).offer
    };
    assert_eq!(offers(&pair), None);
    pair.world.run(310_000);
    assert!(offers(&pair).is_some());
}

#[test]
fn a_ride_that_ends_long_before_its_time_is_questioned() {
    // 6 min to the next district, and about 26 min downtown.
    let (near, far) = (THERE, "40.7061,-74.0087");
    for (to, on_board_s, asked) in
        [(near, 2, true), (near, 130, false), (far, 2, true), (far, 480, true), (far, 540, false)]
    {
        let mut pair = Pair::with_request(311, |request| request.to = Some(place(to)));
        pair.part();
        pair.board();
        pair.world.run(on_board_s * 1_000);
        pair.drive(|ride| Action::Complete(ride, Completion::default())).unwrap();
        pair.world.run(1_000);
        let told = objections(&pair);
        assert_eq!(matches!(told[..], [Objection::Early { .. }]), asked, "{on_board_s} s: {told:?}");
        assert_eq!(pair.replies::<Cosign>(), usize::from(!asked));
    }
}

#[test]
fn a_driver_may_charge_less() {
    for (off, total) in [(500, 186), (686, 0)] {
        let figures = Completion { discount: Amount::from_minor(off).ok(), ..Completion::default() };
        let mut pair = Pair::new(318, |_| {});
        pair.board();
        pair.drive(|ride| Action::Complete(ride, figures).confirmed()).unwrap();
        pair.world.run(1_000);
        assert_eq!((pair.state(), objections(&pair)), (RideState::Completed, vec![]));
        let facts = crate::scenarios::receipt(&pair.world, pair.rider, pair.ride).verify(&[]).unwrap();
        assert_eq!(facts.total.map(Amount::minor), Some(total));
    }
}

#[test]
fn leaving_is_free_when_the_car_is_not_there_or_silent() {
    let fee = |pair: &Pair| pair.world.view(pair.rider, pair.ride).cancel_fee.map(Amount::minor);
    let mut pair = Pair::new(312, |_| {});
    pair.world.run(150_000);
    assert_eq!(fee(&pair), Some(300));
    pair.world.crash(pair.driver);
    pair.world.run(80_000);
    assert_eq!(fee(&pair), Some(0));

    let mut pair = Pair::new(313, |_| {});
    pair.world.run(2_000);
    pair.drive(Action::Arrive).unwrap();
    pair.world.run(150_000);
    assert_eq!(fee(&pair), Some(0));

    // The driver says that the car is there, and the rider sees none.
    let mut pair = Pair::new(319, |_| {});
    pair.world.run(150_000);
    pair.drive(Action::Arrive).unwrap();
    pair.world.run(1_000);
    assert_eq!(fee(&pair), Some(300));
    pair.ride(dispute("there is no car")).unwrap();
    assert_eq!(fee(&pair), Some(0));

    // The driver has gone to another town.
    let mut pair = Pair::new(316, |_| {});
    pair.world.run(150_000);
    assert_eq!(fee(&pair), Some(300));
    pair.world.execute(pair.driver, Action::Move(place("40.9,-73.9"))).unwrap();
    pair.world.run(60_000);
    assert_eq!(fee(&pair), Some(0));
}

#[test]
fn a_driver_claims_only_what_was_agreed() {
    // A bill with an invented toll, and one by the meter that never came.
    let mut pair = Pair::new(320, |_| {});
    pair.board();
    let figures = Completion { extra: Amount::from_minor(50_000).ok(), ..Completion::default() };
    pair.drive(|ride| Action::Complete(ride, figures).confirmed()).unwrap();
    pair.world.run(1_000);
    assert_matches!(objections(&pair)[..], [Objection::Amended { sum: more }] if more == usd(50_000));
    pair.drive(Action::EndAlone).unwrap();
    pair.world.run(1_000);
    assert_eq!(pair.world.view(pair.rider, pair.ride).claimed.map(Amount::minor), Some(686));
    assert!(pair.drive(Action::EndAlone).is_err(), "it has ended");

    let mut pair = Pair::with_request(321, |request| request.to = None);
    pair.board();
    pair.world.run(60_000);
    pair.ride(Action::EndAlone).unwrap();
    pair.world.run(5_000);
    let minimum = pair.world.view(pair.rider, pair.ride).claimed.map(Amount::minor);
    assert_eq!(minimum, Some(500), "for a minute on board");
    // The car has driven 9 km, and its rider leaves before the driver can write that down.
    let mut pair = Pair::with_request(321, |request| request.to = None);
    pair.board();
    pair.world.run(600_000);
    pair.world.execute(pair.driver, Action::Move(place("40.8396,-73.9845"))).unwrap();
    pair.ride(Action::EndAlone).unwrap();
    pair.world.run(5_000);
    let claimed = pair.world.view(pair.rider, pair.ride).claimed.map(Amount::minor);
    assert!(claimed.is_some_and(|claimed| claimed > 1_500), "{claimed:?}");
}

#[test]
fn leaving_never_costs_more_than_the_ride() {
    let mut world = World::of(317);
    let driver = world.driver_with(
        HERE,
        |_| {},
        |profile| {
            profile.accept_mode = AcceptMode::Ask;
            let fee = 1_300;
            let free = Duration::from_secs(30);
            let dear = Tariff {
                minimum: fee,
                cancel_fee: fee,
                no_show_fee: fee,
                cancel_free: free,
                ..Tariff::default()
            };
            profile.tariff = dear;
        },
    );
    let rider = world.rider();
    world.run(500);
    let mut request = ride_request(NEAR, THERE);
    request.max_fare = Some(usd(686));
    let ride = world.ask(rider, request);
    world.run(1_000);
    let asked = world.last_ride(driver).unwrap().ride;
    world.execute(driver, Action::Accept(asked)).unwrap();
    world.run(40_000);
    assert_eq!(world.view(rider, ride).cancel_fee.map(Amount::minor), Some(686));
    world.execute(driver, Action::Move(place(NEAR))).unwrap();
    world.execute(driver, Action::Arrive(asked)).unwrap();
    world.run(360_000);
    world.execute(driver, Action::NoShow(asked)).unwrap();
    world.run(1_000);
    for view in [world.view(driver, asked), world.view(rider, ride)] {
        assert_eq!(view.claimed.map(Amount::minor), Some(686), "{:?} knows the claim", view.role);
    }
}

#[test]
fn a_bill_that_is_dated_ahead_is_still_early() {
    let mut pair = Pair::with_request(314, |request| request.to = Some(place("40.6413,-73.7781")));
    pair.board();
    pair.cut();
    pair.drive(|ride| Action::Complete(ride, Completion::default())).unwrap();
    let honest = pair.said::<Complete>();
    pair.heal();
    pair.say(&pair.sign(&honest, |bill| bill.issued = bill.issued + Duration::from_hours(2)));
    assert_matches!(objections(&pair)[..], [Objection::Early { .. }]);
    assert_eq!(pair.replies::<Cosign>(), 0);
}

#[test]
fn a_second_arrival_does_not_hide_that_the_first_was_false() {
    let mut pair = Pair::new(315, |_| {});
    pair.world.run(2_000);
    pair.arrive_falsely();
    pair.world.run(400_000);
    let first = pair.said::<Arrived>();
    pair.say(&pair.sign(&first, |body| body.issued = body.issued + Duration::from_secs(400)));
    pair.world.run(1_000);
    pair.board();
    pair.drive(|ride| Action::Complete(ride, Completion::default())).unwrap();
    pair.world.run(1_000);
    let [Objection::Waiting { counted_ms: counted, .. }] = objections(&pair)[..] else {
        panic!("{:?}", objections(&pair))
    };
    assert!(counted < Duration::from_secs(10), "{counted:?}");
}
