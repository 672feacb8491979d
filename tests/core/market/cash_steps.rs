//! Every sum that both sides sign can be paid (P9.9).

use hailmesh_market::coop::{CoopCommand, FareBand, Rules};
use hailmesh_market::{Action, Completion, DriverProfile, RideOrder};
use hailmesh_types::{Amount, CashStep, Class, Currency, Money, Tariff};
use hailmesh_wire::{Complete, Extensions, ItemCode, Request, RideState, Verified};

use crate::coop::{Cooperative, ISSUER, rules};
use crate::prices::priced;
use crate::ride::Pair;
use crate::scenarios::{HERE, NEAR, THERE, receipt};
use crate::world::*;

/// 500 rupiah, the smallest coin.
const COIN: u64 = 50_000;

/// No price of it is a multiple of a coin.
pub(crate) fn rupiah() -> Tariff {
    let (base, per_km, per_min, minimum) = (612_300, 251_700, 33_300, 812_300);
    let currency = "IDR".parse().unwrap();
    Tariff { currency, base, per_km, per_min, minimum, ..Tariff::usual_fees(base, per_min, minimum) }
}

fn minor(minor: u64) -> Amount {
    Amount::from_minor(minor).unwrap()
}

fn quote(world: &mut World, rider: Name) -> Money {
    let now = world.time(rider);
    world.hosts[rider].market.as_mut().unwrap().quote_order(now, &ride_request(NEAR, THERE)).0[0].fare
}

/// A ride in rupiah, and its quote. The rider's limit is that quote, or far above it.
fn booked(seed: u64, limit_quotes: u64, change: impl Fn(&mut RideOrder)) -> (Pair, u64) {
    let mut world = World::of(seed);
    let (driver, rider) = (priced(&mut world, HERE, rupiah()), world.rider());
    world.execute(rider, Action::Move(place(NEAR))).unwrap();
    world.run(1_000);
    let quoted = quote(&mut world, rider);
    let max_fare = Some(Money { amount: minor(quoted.amount.minor() * limit_quotes), ..quoted });
    let mut request = RideOrder { max_fare, ..ride_request(NEAR, THERE) };
    change(&mut request);
    let ride = world.ask(rider, request);
    world.await_car(rider, ride);
    let at_driver = world.last_ride(driver).unwrap().ride;
    (Pair { world, driver, rider, at_driver, ride }, quoted.amount.minor())
}

/// Sends a bill, and returns its total.
fn bill(pair: &mut Pair, figures: Completion) -> u64 {
    pair.drive(|ride| Action::Complete(ride, figures)).unwrap();
    pair.world.run(2_000);
    pair.said::<Complete>().body().total.minor()
}

fn signed_total(pair: &Pair) -> Option<u64> {
    receipt(&pair.world, pair.rider, pair.ride).verify(&[]).unwrap().total.map(Amount::minor)
}

#[test]
fn the_quote_is_round_and_serves_as_limit_fare_and_total() {
    let (mut pair, quoted) = booked(4400, 1, |_| {});
    let view = pair.world.view(pair.rider, pair.ride);
    assert_eq!((quoted % COIN, view.fare.unwrap().0.minor()), (0, quoted));
    let tariff = view.tariff.unwrap();
    assert_eq!((tariff.cancel_fee, tariff.no_show_fee), (450_000, 800_000));
    pair.board();
    assert_eq!(bill(&mut pair, Completion::default()), quoted);
    assert_eq!(signed_total(&pair), Some(quoted));
    assert!(!pair.said::<Complete>().body().amended, "it is the bill of P9.3");
}

#[test]
fn waiting_is_charged_in_coins_and_signed_without_a_question() {
    let (mut pair, quoted) = booked(4401, 2, |_| {});
    pair.drive(|_| Action::Move(place(NEAR))).unwrap();
    pair.drive(Action::Arrive).unwrap();
    pair.world.run(600_000);
    pair.board();
    let total = bill(&mut pair, Completion::default());
    let sent = pair.said::<Complete>();
    let waiting =
        sent.body().items.iter().find(|item| item.code == ItemCode::Waiting).unwrap().amount.minor();
    assert_eq!((waiting % COIN, total), (0, quoted + waiting));
    assert!(sent.body().amended, "a node without cash steps verifies it as an amended bill");
    assert_eq!(signed_total(&pair), Some(total));
}

#[test]
fn a_metered_fare_is_round() {
    let (mut pair, _) = booked(4402, 100, |request| request.to = None);
    pair.board();
    let total = bill(&mut pair, Completion { dist_m: Some(2_345), ..Completion::default() });
    assert_eq!(total, 1_200_000, "6,123 + 2.345 km at 2,517, and some seconds");
    pair.ride(Action::Accept).unwrap();
    assert_eq!(signed_total(&pair), Some(total));
}

#[test]
fn a_toll_and_a_discount_leave_a_round_total_and_only_the_toll_lapses() {
    let (mut pair, quoted) = booked(4403, 1, |_| {});
    pair.board();
    let figures =
        Completion { extra: Some(minor(725_000)), discount: Some(minor(100_000)), ..Completion::default() };
    assert_eq!(bill(&mut pair, figures), quoted + 600_000);
    assert_eq!(pair.state(), RideState::InProgress, "a toll needs the rider's consent");
    let (rider, ride) = (pair.rider, pair.ride);
    assert!(pair.world.run_until(600_000, |world| world.state(rider, ride) == Some(RideState::Completed)));
    assert_eq!(signed_total(&pair), Some(quoted - 100_000));
}

#[test]
fn a_request_cannot_name_a_step_of_its_own() {
    let (mut pair, _) = booked(4404, 1, |_| {});
    let honest = pair.world.statements::<Request>(pair.rider, Whose::Own).pop().unwrap();
    let other = priced(&mut pair.world, HERE, rupiah());
    pair.world.run(1_000);
    let offer = pair.world.offer(other);
    let key = pair.world.secret(pair.rider, honest.signer());
    // A rider that names no step gets a round fare all the same.
    for (step, is_taken) in [(1_000_000, false), (1, true)] {
        let request = Request {
            to: *offer.signer(),
            offer_id: offer.id(),
            issued: pair.world.clock(),
            max_fare: minor(5_000_000),
            ext: Extensions::of_cash_step(CashStep::from_minor(step).unwrap()),
            ..honest.body().clone()
        };
        let request = Verified::sign(&key, honest.network(), request);
        pair.world.say(pair.world.peer(pair.rider), other, &request);
        pair.world.run(500);
        let fare = pair.world.last_ride(other).and_then(|ride| ride.fare);
        assert_eq!(fare.map(|(fare, _)| fare.minor() % COIN), is_taken.then_some(0), "step {step}");
    }
}

#[test]
fn a_co_op_with_one_tariff_rounds_to_its_own_step() {
    let mut world = World::of(4405);
    let (driver, rider) = (world.member(HERE), world.coop_rider());
    let tariff = Tariff::default();
    let bands = vec![FareBand { class: Class::STANDARD, least: tariff, most: tariff }];
    for name in [driver, rider] {
        world.tell_coop(name, CoopCommand::Rules(Rules { bands: bands.clone(), ..rules(ISSUER) })).unwrap();
    }
    world.go_online_at(driver, HERE, DriverProfile { tariff, ..profile() });
    assert_eq!(quote(&mut world, rider), usd(686));
    for name in [driver, rider] {
        world.tell_coop(name, CoopCommand::CashStep(Currency::USD, Some(50))).unwrap();
    }
    world.run(30_000);
    assert_eq!(quote(&mut world, rider), usd(650));
    let ride = world.book(rider);
    assert_eq!(world.view(rider, ride).fare.unwrap().0, usd(650).amount);
}
