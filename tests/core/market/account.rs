//! The account of a ride between two marketplaces (P36): what reaches the other side, and who is charged for waiting.

use std::assert_matches;

use hailmesh_market::codes::Refusal;
use hailmesh_market::{Action, Completion, Correction, MovementEntry, NoteCommand, RideId};
use hailmesh_wire::{Balance, Complete, MovementKind, PaymentMethod, RideState};

use crate::matching::off;
use crate::ride::Pair;
use crate::scenarios::{HERE, NEAR, THERE, finish};
use crate::world::*;

const HOUR_MS: u64 = 3_600_000;
/// What the ride of a [`Pair`] costs, in cents.
const FARE: u64 = 686;

fn to(total: u64) -> impl Fn(RideId) -> Action {
    move |ride| Action::Correct(ride, Correction::new(usd(total).amount))
}

fn moving(kind: MovementKind, sum: u64, after: u64) -> impl Fn(RideId) -> Action {
    let entry = MovementEntry::new(kind, PaymentMethod::Cash).of(usd(sum).amount).after(usd(after).amount);
    move |ride| NoteCommand::Record(ride, entry).into()
}

impl Pair {
    fn ended() -> Self {
        let mut pair = Self::under_way(131);
        finish(&mut pair.world, pair.driver, pair.rider, pair.ride);
        pair
    }

    /// Both sides have the same account, with this balance.
    #[track_caller]
    fn assert_balance(&mut self, balance: Balance) {
        self.world.run(60_000);
        let [drivers, riders] = self.both_accounts();
        assert_eq!((drivers.balance, &drivers), (balance, &riders));
    }
}

#[test]
fn a_correction_arrives_without_a_relay_for_the_whole_day() {
    let mut pair = Pair::ended();
    pair.world.run(23 * HOUR_MS);
    pair.ride(to(500)).unwrap();
    pair.world.run(60_000);
    pair.drive(|ride| Action::AcceptFare(ride, usd(500).amount)).unwrap();
    pair.assert_balance(Balance::RiderOwes(usd(500)));
}

#[test]
fn a_correction_arrives_without_a_relay_after_both_have_new_identities() {
    let mut pair = Pair::ended();
    pair.world.run(20 * HOUR_MS);
    pair.restart_both();
    pair.ride(to(500)).unwrap();
    pair.world.run(60_000);
    pair.drive(|ride| Action::AcceptFare(ride, usd(500).amount)).unwrap();
    pair.assert_balance(Balance::RiderOwes(usd(500)));
}

#[test]
fn a_refund_waits_for_a_rider_who_is_away_for_days() {
    let mut pair = Pair::ended();
    pair.drive(moving(MovementKind::Payment, FARE, 0)).unwrap();
    pair.drive(to(500)).unwrap();
    pair.world.run(60_000);
    pair.world.crash(pair.rider);
    pair.drive(moving(MovementKind::Refund, 186, 0)).unwrap();
    pair.world.run(3 * 24 * HOUR_MS);
    pair.world.start(pair.rider);
    pair.assert_balance(Balance::Settled);
}

#[test]
fn a_restarted_rider_hears_of_every_ride_of_the_day() {
    let mut pair = Pair::ended();
    pair.world.go_online_at(pair.driver, HERE, profile());
    pair.world.run(5_000);
    let second = pair.world.request(pair.rider, NEAR, THERE);
    assert!(
        pair.world.run_until(60_000, |world| world.state(pair.rider, second) == Some(RideState::EnRoute))
    );
    finish(&mut pair.world, pair.driver, pair.rider, second);
    pair.world.crash(pair.rider);
    pair.world.start(pair.rider);
    pair.drive(to(500)).unwrap();
    pair.drive(moving(MovementKind::Payment, 500, 0)).unwrap();
    pair.assert_balance(Balance::Settled);
}

#[test]
fn a_rest_and_a_refund_can_follow_for_a_week() {
    for (paid, kind, sum, after) in
        [(400, MovementKind::Payment, 100, 400), (FARE, MovementKind::Refund, 186, 0)]
    {
        let mut pair = Pair::ended();
        pair.drive(moving(MovementKind::Payment, paid, 0)).unwrap();
        pair.drive(to(500)).unwrap();
        pair.world.run(6 * 24 * HOUR_MS);
        pair.restart_both();
        pair.drive(moving(kind, sum, after)).unwrap();
        pair.drive(moving(kind, sum, after)).unwrap();
        pair.assert_balance(Balance::Settled);
        assert_eq!(pair.drive(to(400)), Err(Refusal::CorrectionExpired));
    }
}

#[test]
fn a_tip_that_crosses_the_payment_is_left_to_pay_on_both_sides() {
    let mut pair = Pair::ended();
    pair.world.freeze(pair.driver);
    pair.ride(|ride| NoteCommand::Tip(ride, usd(200).amount).into()).unwrap();
    pair.world.freeze(pair.rider);
    pair.world.thaw(pair.driver);
    pair.drive(moving(MovementKind::Payment, FARE, 0)).unwrap();
    pair.world.thaw(pair.rider);
    [pair.driver, pair.rider].into_iter().for_each(|name| pair.world.reconnect(name));
    pair.assert_balance(Balance::RiderOwes(usd(200)));
}

#[test]
fn a_withdrawal_that_comes_too_late_gives_no_notice() {
    let mut pair = Pair::ended();
    pair.ride(to(500)).unwrap();
    pair.world.run(2_000);
    pair.world.network.cut.extend([(pair.rider, pair.driver), (pair.driver, pair.rider)]);
    pair.ride(Action::Decline).unwrap();
    pair.drive(|ride| Action::AcceptFare(ride, usd(500).amount)).unwrap();
    pair.heal();
    pair.assert_balance(Balance::RiderOwes(usd(500)));
    assert_eq!(pair.world.warned(pair.driver, "withdrawn"), 0);
}

#[test]
fn waiting_and_a_no_show_count_only_at_the_pickup_also_for_a_hidden_car() {
    for away_m in [300.0, 780.0] {
        let mut world = World::of(131);
        let (driver, rider) = (world.driver(&off(away_m, 0.0)), world.rider());
        world.run(500);
        let ride = world.request(rider, HERE, THERE);
        world.run(5_000);
        let mut pair = Pair { at_driver: world.last_ride(driver).unwrap().ride, world, driver, rider, ride };
        pair.drive(Action::Arrive).unwrap();
        pair.world.run(600_000);
        assert_eq!(pair.world.warned(driver, "waiting counts only once the car is there"), 1);
        assert_matches!(pair.drive(Action::NoShow), Err(Refusal::NotAtPickup { .. }));

        pair.drive(|_| Action::Move(place(HERE))).unwrap();
        pair.world.run(20_000);
        assert_matches!(pair.drive(Action::NoShow), Err(Refusal::TooEarly { .. }));
        pair.world.run(220_000);
        pair.board();
        pair.drive(|ride| Action::Complete(ride, Completion::default())).unwrap();
        pair.world.run(2_000);
        assert_eq!(pair.said::<Complete>().body().wait.as_millis() / 1_000, 240);
        assert_eq!(pair.state(), RideState::Completed, "the rider's node has counted the same");
    }
}
