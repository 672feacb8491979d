//! A fare by the taximeter: the consent, the driver's sum, and who signs it (P9.15).

use std::assert_matches;

use hailmesh_market::codes::{Objection, Refusal, WaitsFor};
use hailmesh_market::route::{NewRoute, RouteCommand};
use hailmesh_market::{
    Action, Completion, Config, NoMatch, Preferences, RideDetails, RideOrder, Role, TaximeterReading,
};
use hailmesh_types::{Amount, Tariff};
use hailmesh_wire::{Accept, AnyStatement, Complete, Extensions, RejectReason, RideState};

use crate::cash_steps::rupiah;
use crate::common::key;
use crate::coop::Cooperative;
use crate::matching::off;
use crate::prices::priced;
use crate::ride::{Pair, changed};
use crate::scenarios::{HERE, NEAR, THERE, receipt};
use crate::stops::{AIRPORT, PHARMACY, named};
use crate::world::*;

fn minor(minor: u64) -> Amount {
    Amount::from_minor(minor).unwrap()
}

fn with_taximeter() -> Preferences {
    let mut preferences = Preferences::default();
    preferences.taximeter = true;
    preferences
}

fn taxi(world: &mut World, at: &str, tariff: Tariff) -> Name {
    let driver = priced(world, at, tariff);
    world.execute(driver, Action::Prefer(with_taximeter())).unwrap();
    driver
}

fn consenting() -> RideOrder {
    let mut order = ride_request(NEAR, THERE);
    order.allows_taximeter = true;
    order
}

/// A car with a taximeter is on its way for a consenting order.
fn coming(tariff: Tariff, change: impl FnOnce(&mut RideOrder)) -> Pair {
    let mut world = World::of(118);
    let (driver, rider) = (taxi(&mut world, HERE, tariff), world.rider());
    world.run(10_000);
    let mut order = consenting();
    change(&mut order);
    world.execute(rider, order).unwrap();
    assert!(world.run_until(60_000, |world| world.last_state(rider) == Some(RideState::EnRoute)));
    let [at_driver, ride] = [driver, rider].map(|name| world.last_ride(name).unwrap().ride);
    Pair { world, driver, rider, at_driver, ride }
}

fn at_destination(change: impl FnOnce(&mut RideOrder)) -> Pair {
    let mut pair = coming(profile().tariff, change);
    pair.board();
    pair.travel_to(THERE);
    pair
}

impl Pair {
    fn riders_details(&self) -> RideDetails {
        let market = self.world.hosts[self.rider].market.as_ref().unwrap();
        market.ride(self.ride, self.world.time(self.rider)).unwrap().details
    }

    fn estimate(&self) -> u64 {
        self.riders_details().estimate.unwrap().amount.minor()
    }

    fn bill_sum(&mut self, reading: TaximeterReading, figures: Completion) -> Result<(), Refusal> {
        self.drive(|ride| Action::CompleteByTaximeter(ride, reading, figures))?;
        self.world.run(2_000);
        Ok(())
    }

    fn type_sum(&mut self, sum: u64) -> Result<(), Refusal> {
        self.bill_sum(TaximeterReading::new(minor(sum)), Completion::default())
    }

    /// The total that both have signed, by a verified receipt that names the taximeter.
    fn signed_total(&self) -> Option<u64> {
        let facts = receipt(&self.world, self.rider, self.ride).verify(&[]).unwrap();
        assert!(facts.is_by_taximeter);
        facts.total.map(Amount::minor)
    }

    #[track_caller]
    fn sign_total(&mut self, total: u64) {
        assert_eq!(self.state(), RideState::InProgress, "the node has signed by itself");
        self.ride(|ride| Action::AcceptFare(ride, minor(total))).unwrap();
        self.world.run(2_000);
        assert_eq!(self.signed_total(), Some(total));
    }
}

#[test]
fn a_search_without_consent_passes_a_taximeter_over_and_says_so_if_no_other_car_is_free() {
    let mut world = World::of(1);
    let (metered, rider) = (taxi(&mut world, NEAR, profile().tariff), world.rider());
    world.run(10_000);
    let ride = world.request(rider, NEAR, THERE);
    world.run(4_000);
    let details = world.hosts[rider].market.as_ref().unwrap().ride(ride, world.time(rider)).unwrap().details;
    assert_matches!(details.waits_for, Some(WaitsFor::TaximeterCar { .. }));
    world.run(600_000);
    assert!(world.view(rider, ride).no_match.unwrap().answers.contains_key(NoMatch::TAXIMETER));

    let fixed = world.driver(HERE);
    world.run(10_000);
    let ride = world.request(rider, NEAR, THERE);
    world.await_car(rider, ride);
    assert!(world.last_ride(fixed).is_some() && world.last_ride(metered).is_none());
}

#[test]
fn a_car_refuses_a_request_without_consent() {
    for has_consent in [false, true] {
        let mut world = World::of(2);
        let (driver, rider) = (taxi(&mut world, HERE, profile().tariff), world.rider());
        world.run(10_000);
        world.network.cut.insert((rider, driver));
        world.execute(rider, consenting()).unwrap();
        let sent = |world: &World| {
            world.sent.iter().find_map(|(.., frame)| match statement(frame)? {
                AnyStatement::Request(request) => Some(request),
                _ => None,
            })
        };
        assert!(world.run_until(10_000, |world| sent(world).is_some()));
        // The REQUEST of a rider that knows no taximeters lacks only the consent.
        let request = changed(&key(7), &sent(&world).unwrap(), |body| {
            if !has_consent {
                body.ext = Extensions::default();
            }
        });
        let answer = world.say(world.peer(rider), driver, &request).and_then(|it| statement(&it.encode()));
        world.run(1_500);
        let is_refused = matches!(answer, Some(AnyStatement::Reject(reject)) if reject.body().reason == RejectReason::Tariff);
        let accepts = world.statements::<Accept>(driver, Whose::Own).len();
        assert_eq!((is_refused, accepts), (!has_consent, usize::from(has_consent)));
    }
}

#[test]
fn the_user_signs_every_sum_without_a_limit_also_after_a_restart() {
    for percent in [80, 100, 120] {
        let mut pair = at_destination(|_| {});
        assert_eq!(
            pair.drive(|it| Action::Complete(it, Completion::default())),
            Err(Refusal::TaximeterSumMissing)
        );
        pair.restart_both();
        let (estimate, sum) = (usd(pair.estimate()), usd(pair.estimate() * percent / 100));
        pair.type_sum(sum.amount.minor()).unwrap();
        pair.restart_both();
        assert_eq!(pair.riders_details().objections, [Objection::Taximeter { sum, estimate }]);
        pair.sign_total(sum.amount.minor());
    }
}

#[test]
fn a_node_signs_by_itself_only_within_its_users_limit_and_near_the_estimate() {
    let estimate = at_destination(|_| {}).estimate();
    for (limit_percent, sum_percent, signs) in [(130, 130, true), (130, 135, false), (300, 160, false)] {
        let (limit, sum) = (estimate * limit_percent / 100, estimate * sum_percent / 100);
        let mut pair = at_destination(|order| order.max_fare = Some(usd(limit)));
        pair.type_sum(sum).unwrap();
        let warns = matches!(pair.riders_details().objections[..], [Objection::TaximeterHigh { .. }]);
        assert_eq!(warns, sum_percent > 150);
        if signs { assert_eq!(pair.signed_total(), Some(sum)) } else { pair.sign_total(sum) }
    }
}

#[test]
fn a_sum_far_from_the_estimate_is_billed_only_once_the_driver_confirms_it() {
    let estimate = at_destination(|_| {}).estimate();
    for (sum, is_unusual) in
        [(2 * estimate, false), (2 * estimate + 1, true), (estimate.div_ceil(2), false), (estimate / 3, true)]
    {
        let mut pair = at_destination(|_| {});
        let refusal = Refusal::TaximeterSumUnusual { sum: usd(sum), estimate: usd(estimate) };
        assert_eq!(pair.type_sum(sum).err(), is_unusual.then_some(refusal));
        pair.bill_sum(TaximeterReading::new(minor(sum)).confirmed(), Completion::default()).unwrap();
        assert_eq!(pair.world.statements::<Complete>(pair.driver, Whose::Own).len(), 1);
        pair.sign_total(sum);
    }
}

#[test]
fn a_declined_sum_can_be_corrected() {
    let mut pair = at_destination(|_| {});
    let estimate = pair.estimate();
    pair.type_sum(estimate + 300).unwrap();
    pair.ride(Action::Decline).unwrap();
    pair.world.run(2_000);
    pair.type_sum(estimate + 30).unwrap();
    pair.sign_total(estimate + 30);
}

#[test]
fn a_fixed_fare_takes_no_sum() {
    let mut pair = Pair::new(3, |_| {});
    pair.board();
    assert_eq!(pair.type_sum(900), Err(Refusal::TaximeterNotAgreed));
}

#[test]
fn a_toll_is_added_and_waiting_is_not() {
    let mut pair = coming(profile().tariff, |order| order.max_fare = Some(usd(9_000)));
    pair.drive(Action::Arrive).unwrap();
    pair.world.run(600_000);
    pair.board();
    pair.travel_to(THERE);
    let sum = pair.estimate() + 100;
    let toll = Completion { extra: Some(minor(250)), ..Completion::default() };
    pair.bill_sum(TaximeterReading::new(minor(sum)), toll).unwrap();
    let bill = pair.riders_details().bill.unwrap();
    assert_eq!((bill.ride, bill.waiting, bill.extra), (usd(sum), usd(0), usd(250)));
    pair.sign_total(sum + 250);
}

#[test]
fn the_total_can_be_paid_in_coins() {
    let mut pair = coming(rupiah(), |_| {});
    pair.board();
    pair.travel_to(THERE);
    let estimate = pair.estimate();
    pair.type_sum(estimate + 62_300).unwrap();
    pair.sign_total(estimate + 50_000);
}

#[test]
fn a_stop_and_a_new_destination_change_the_estimate_and_not_the_limit() {
    let mut pair = coming(profile().tariff, |order| {
        order.via = vec![named(PHARMACY)];
        order.max_fare = Some(usd(2_000));
    });
    pair.board();
    pair.travel_to(PHARMACY);
    let route = NewRoute::new(Vec::new(), Some(named(AIRPORT)));
    let total = pair.quote(&route).unwrap().total.amount;
    pair.world.execute(pair.rider, RouteCommand::Change(pair.ride, route, total)).unwrap();
    pair.world.run(600_000);
    pair.travel_to(AIRPORT);
    assert!(pair.estimate() == total.minor() && total.minor() > 2_000, "{total:?}");
    pair.type_sum(total.minor() + 70).unwrap();
    pair.sign_total(total.minor() + 70);
}

#[test]
fn a_ride_without_a_destination_has_an_estimate_only_with_its_bill() {
    let mut pair = coming(profile().tariff, |order| order.to = None);
    pair.board();
    pair.travel_to(THERE);
    assert_eq!((pair.riders_details().estimate, pair.riders_details().metered_fare), (None, None));
    pair.bill_sum(
        TaximeterReading::new(minor(870)),
        Completion { dist_m: Some(3_000), ..Completion::default() },
    )
    .unwrap();
    assert!((600..900).contains(&pair.estimate()), "{}", pair.estimate());
    pair.sign_total(870);
}

#[test]
fn a_sum_that_a_dark_phone_has_not_signed_is_a_claim_until_its_user_signs_it() {
    let mut pair = at_destination(|_| {});
    let sum = pair.estimate() + 120;
    pair.world.freeze(pair.rider);
    pair.type_sum(sum).unwrap();
    pair.world.run(600_000);
    let at_driver = pair.world.view(pair.driver, pair.at_driver);
    assert_eq!((at_driver.state, at_driver.claimed), (RideState::Completed, Some(minor(sum))));

    pair.world.thaw(pair.rider);
    pair.world.reconnect(pair.rider);
    pair.world.run(120_000);
    let view = pair.world.view(pair.rider, pair.ride);
    assert_eq!((view.signed, view.claimed), (false, Some(minor(sum))));
    assert_matches!(pair.riders_details().objections[..], [Objection::Taximeter { .. }]);
    pair.ride(|ride| Action::AcceptFare(ride, minor(sum))).unwrap();
}

#[test]
fn a_nearer_taximeter_replaces_a_taximeter_and_no_fixed_fare() {
    for is_first_fixed in [true, false] {
        let mut world = World::of(4);
        let first =
            if is_first_fixed { world.driver(THERE) } else { taxi(&mut world, THERE, profile().tariff) };
        let rider = world.rider();
        world.run(10_000);
        let order = RideOrder { allows_taximeter: true, change_car: true, ..ride_request(NEAR, HERE) };
        world.execute(rider, order).unwrap();
        assert!(world.run_until(10_000, |world| world.last_state(first) == Some(RideState::EnRoute)));
        let nearer = world.join(Some(Role::Driver), Config::default());
        world.execute(nearer, Action::Prefer(with_taximeter())).unwrap();
        world.go_online_at(nearer, NEAR, profile());
        world.run(60_000);
        assert_eq!(world.last_ride(nearer).is_none(), is_first_fixed);
    }
}

#[test]
fn a_new_sum_keeps_the_toll_and_no_claim_is_above_its_bill() {
    let mut pair = at_destination(|_| {});
    let figures = Completion { extra: Some(minor(250)), discount: Some(minor(100)), ..Completion::default() };
    pair.bill_sum(TaximeterReading::new(minor(830)), figures).unwrap();
    pair.type_sum(630).unwrap();
    assert_eq!(pair.world.view(pair.rider, pair.ride).total, Some(minor(630 + 250 - 100)));
    pair.world.run(300_000);
    assert_eq!(pair.world.view(pair.rider, pair.ride).claimed, Some(minor(630 - 100)));
}

#[test]
fn a_ride_that_ends_before_its_bill_claims_no_estimate_and_its_payment_is_no_tip() {
    let mut pair = at_destination(|_| {});
    pair.ride(Action::EndAlone).unwrap();
    pair.world.run(2_000);
    assert!(
        pair.world.view(pair.rider, pair.ride).account.unwrap().lacks_sum()
            && pair.world.view(pair.rider, pair.ride).claimed.is_none()
    );
    assert_eq!(pair.riders_details().fare.unwrap().basis, hailmesh_market::FareBasis::Estimate);
    assert_eq!(pair.world.warned(pair.driver, "state what it costs"), 1);

    let paid = |ride| {
        hailmesh_market::NoteCommand::Paid(ride, minor(2_460), hailmesh_wire::PaymentMethod::Cash).into()
    };
    pair.drive(|ride| Action::confirmed(paid(ride))).unwrap();
    pair.world.run(2_000);
    assert_eq!(pair.world.view(pair.rider, pair.ride).claimed, Some(minor(2_460)));
}

#[test]
fn an_estimate_sets_no_limit_for_fixed_prices() {
    let fixed = Tariff { base: 400, per_km: 260, ..Tariff::default() };
    for has_agreed in [false, true] {
        let mut world = World::of(1_245);
        let cab = taxi(&mut world, HERE, Tariff::default());
        let rider = world.rider();
        world.execute(rider, Action::Move(place(NEAR))).unwrap();
        world.run(20_000);
        let order =
            RideOrder { allows_taximeter: true, max_fare: None, ..ride_request(NEAR, &off(-9_000.0, 0.0)) };
        let now = world.time(rider);
        assert_eq!(world.hosts[rider].market.as_mut().unwrap().quote_order(now, &order).0.len(), 1);
        if has_agreed {
            world.execute(rider, order.clone()).unwrap();
            world.run(10_000);
        }
        world.execute(cab, Action::GoOffline).unwrap();
        (0..3).for_each(|_| _ = priced(&mut world, HERE, fixed));
        world.run(5_000);
        match world.last_ride(cab) {
            Some(job) => world.execute(cab, Action::Cancel(job.ride)).unwrap(),
            None => world.execute(rider, order).unwrap(),
        };
        world.run(20_000);
        let view = world.last_ride(rider).unwrap();
        assert_eq!((view.state, view.tariff), (RideState::EnRoute, Some(fixed)), "{has_agreed}");
    }
}
