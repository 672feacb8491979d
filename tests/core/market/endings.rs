//! Rides that go wrong: claims, refusals, revocations, lost connections and impossible positions.

use std::assert_matches;

use hailmesh_market::codes::Objection;
use hailmesh_market::coop::CoopCommand;
use hailmesh_market::{Action, Completion, Input, Origin, RideDetails, RideId, Update};
use hailmesh_types::{Amount, Text};
use hailmesh_wire::{AcceptMode, Kind, Receipt, ReceiptFacts, RideState};

use crate::coop::*;
use crate::matching::off;
use crate::ride::Pair;
use crate::scenarios::{HERE, NEAR, THERE};
use crate::world::*;

const ABROAD: Origin = Origin::Prefix([192, 0, 2, 7, 0, 0, 0, 0]);

fn sum(minor: u64) -> Amount {
    Amount::from_minor(minor).unwrap()
}

fn details(world: &World, name: Name, ride: RideId) -> RideDetails {
    world.hosts[name].market.as_ref().unwrap().ride(ride, world.time(name)).unwrap().details
}

impl Pair {
    fn details(&self) -> [RideDetails; 2] {
        [details(&self.world, self.driver, self.at_driver), details(&self.world, self.rider, self.ride)]
    }

    /// What the receipts of the driver and the rider prove.
    fn proven(&self) -> [ReceiptFacts; 2] {
        [(self.driver, self.at_driver), (self.rider, self.ride)].map(|(name, ride)| {
            let bytes = self.world.hosts[name].market.as_ref().unwrap().receipt(ride).unwrap();
            Receipt::decode(&bytes).unwrap().verify(&[]).unwrap()
        })
    }

    fn send_bill(&mut self, toll: u64) {
        let figures = Completion { extra: Some(sum(toll)), ..Completion::default() };
        self.drive(|ride| Action::Complete(ride, figures)).unwrap();
        self.world.run(1_000);
    }

    /// The driver ends the ride while the rider's page is closed, and the rider opens it again. Returns the claim.
    fn claim(&mut self, is_no_show: bool) -> Amount {
        if is_no_show {
            self.arrive_at_pickup();
            self.world.run(900_000);
            self.world.crash(self.rider);
            self.drive(Action::NoShow).unwrap();
        } else {
            self.board();
            self.part();
            self.world.crash(self.rider);
            self.send_bill(300);
            self.drive(Action::EndAlone).unwrap();
        }
        self.world.run(60_000);
        self.world.start(self.rider);
        self.world.run(30_000);
        let [claimed, heard] = self.both(|view| view.claimed);
        assert_eq!(claimed, heard, "{}", self.world.transcript());
        claimed.unwrap()
    }
}

#[test]
fn a_rider_agrees_to_a_claim_after_the_end_and_contradicts_nothing() {
    for is_no_show in [false, true] {
        let mut pair = Pair::under_way(1100);
        let claimed = pair.claim(is_no_show);
        let notes = pair.world.notes(pair.rider, pair.ride).unwrap();
        let account = notes.account.unwrap();
        assert_eq!(
            (account.claim().map(|it| it.total.amount), notes.may_agree, account.owed),
            (Some(claimed), true, None)
        );
        assert!(!pair.world.notes(pair.driver, pair.at_driver).unwrap().may_agree);
        assert!(pair.ride(Action::Accept).is_err(), "the user names the sum that it has seen");
        assert!(pair.ride(|ride| Action::AcceptFare(ride, sum(claimed.minor() + 1))).is_err());

        // The driver is away, and the rider's page closes again.
        pair.world.crash(pair.driver);
        for _ in 0..2 {
            pair.ride(|ride| Action::AcceptFare(ride, claimed)).unwrap();
        }
        pair.world.crash(pair.rider);
        pair.world.start(pair.driver);
        pair.world.start(pair.rider);
        pair.world.run(60_000);
        let cost = |view: hailmesh_market::RideView| {
            (view.claimed, view.total.filter(|_| view.signed), view.conceded)
        };
        let signed = (None, (!is_no_show).then_some(claimed), is_no_show.then_some(claimed));
        assert_eq!(pair.both(cost), [signed; 2], "{}", pair.world.transcript());
        let account = pair.world.view(pair.driver, pair.at_driver).account.unwrap();
        assert_eq!((account.owed.map(|it| it.total.amount), account.claim()), (Some(claimed), None));
        assert_eq!(pair.world.times_sent(pair.rider, Kind::Cosign), 0, "it would contradict the RELEASE");
        assert_eq!(pair.proven().map(|facts| facts.fee_claimed), [Some(claimed); 2]);
    }
}

#[test]
fn a_claim_keeps_the_warning_of_a_short_ride_and_can_be_agreed_to_for_a_day() {
    let mut pair = Pair::of(1101, |_| {}, |request| request.to = Some(place("40.6413,-73.7781")));
    pair.world.run(2_000);
    let claimed = pair.claim(false);
    assert_matches!(pair.details()[1].objections[..], [Objection::Early { .. }]);
    // The key of the ride has outlived its time, and waits for the claim.
    pair.world.crash(pair.driver);
    pair.world.run(24 * 3_600_000 - 60_000);
    pair.world.crash(pair.rider);
    pair.world.start(pair.rider);
    assert!(pair.world.notes(pair.rider, pair.ride).unwrap().may_agree);
    pair.world.run(60_000);
    assert!(!pair.world.notes(pair.rider, pair.ride).unwrap().may_agree);
    let late = pair.ride(|ride| Action::AcceptFare(ride, claimed)).unwrap_err();
    assert!(late.to_string().contains("you can still pay"), "{late}");
}

#[test]
fn a_toll_hides_no_warning_and_has_its_line() {
    let mut pair = Pair::under_way(1102);
    pair.board();
    pair.part();
    pair.send_bill(300);
    let objections = pair.details()[1].objections.clone();
    assert_matches!(objections[..], [Objection::Amended { .. }, Objection::Early { .. }]);
    let total = pair.both(|view| view.total)[1].unwrap();
    pair.ride(|ride| Action::AcceptFare(ride, total)).unwrap();
    pair.world.run(1_000);
    for details in pair.details() {
        let bill = details.bill.unwrap();
        let parts = [bill.ride, bill.waiting, bill.extra, bill.discount].map(|part| part.amount.minor());
        assert_eq!((parts, details.objections), ([total.minor() - 300, 0, 300, 0], Vec::new()));
    }
}

#[test]
fn a_signed_fare_settles_a_declined_bill_and_no_other_dispute() {
    let mut pair = Pair::under_way(1103);
    pair.board();
    pair.send_bill(300);
    let declined = pair.both(|view| view.total)[1].unwrap();
    pair.ride(Action::Decline).unwrap();
    pair.world.run(1_000);
    assert_eq!(pair.both(|view| view.disputes.len()), [1, 1]);
    pair.send_bill(0);
    assert_eq!(pair.both(|view| (view.signed, view.disputes.len())), [(true, 0); 2]);
    assert_eq!(
        pair.details().map(|details| details.settled),
        [vec![usd(declined.minor())], vec![usd(declined.minor())]]
    );
    assert_eq!(pair.proven().map(|facts| facts.disputes.len()), [0, 0]);

    pair.ride(|ride| Action::Dispute(ride, Text::new("no seat belts").unwrap())).unwrap();
    pair.world.run(1_000);
    assert_eq!(pair.both(|view| view.disputes.len()), [1, 1]);
    assert_eq!(pair.proven().map(|facts| facts.disputes.len()), [1, 1]);
}

#[test]
fn a_refused_rider_learns_at_once_until_when_and_is_served_from_then_on() {
    let mut world = World::of(1104);
    let (driver, rider) = (world.driver(HERE), world.rider());
    world.input(driver, Input::PeerConnected { peer: world.peer(rider), origin: ABROAD });
    world.execute(rider, Action::Move(place(NEAR))).unwrap();
    for kept_ms in [20_000, 150_000] {
        world.run(15_000);
        let ride = world.request(rider, NEAR, THERE);
        world.await_car(rider, ride);
        world.run(kept_ms);
        world.execute(rider, Action::Cancel(ride)).unwrap();
    }
    world.run(15_000);
    let ride = world.request(rider, NEAR, THERE);
    assert!(world.run_until(2_000, |world| details(world, rider, ride).is_refused), "{}", world.transcript());
    let told = details(&world, rider, ride);
    let left_ms = told.refused_until.unwrap().millis_since(world.time(rider));
    assert!(!told.is_asking && left_ms > 600_000, "longer than the field of a REJECT holds: {left_ms}");

    world.run(left_ms - 1_000);
    assert!(details(&world, rider, ride).is_refused);
    assert_eq!(world.warned(rider, "refuses your requests for 15 min"), 1);
    world.run(1_000);
    assert!(!details(&world, rider, ride).is_refused);
    let ride = world.request(rider, NEAR, THERE);
    world.await_car(rider, ride);
}

#[test]
fn a_rider_whose_driver_is_revoked_is_warned_and_leaves_for_free() {
    let mut world = World::of(1105);
    let (driver, office) = (world.join_coop(Some(hailmesh_market::Role::Driver)), world.join_coop(None));
    let mut car = profile();
    with_early_fee(&mut car);
    world.enrol(driver);
    world.go_online_at(driver, HERE, car);
    let rider = world.coop_rider();
    let ride = world.book(rider);
    world.run(125_000);
    assert!(
        world.view(rider, ride).cancel_fee > Some(Amount::ZERO) && !world.vouched(rider, ride).is_revoked
    );
    world.tell_coop(office, CoopCommand::Revocation(world.revocation(1, &[driver]))).unwrap();
    world.run(15_000);
    assert!(world.vouched(rider, ride).is_revoked);
    assert_eq!(world.warned(rider, "has been revoked; do not get in"), 1);
    world.execute(rider, Action::Cancel(ride)).unwrap();
    world.run(1_000);
    for view in [world.view(rider, ride), world.last_ride(driver).unwrap()] {
        assert_eq!((view.state, view.conceded, view.claimed), (RideState::Cancelled, None, None));
    }
}

/// A rider has asked a driver who decides in person, and the REQUEST is on its way for so long.
fn delayed_request(seed: u64, ms: u64) -> (World, Name, Name, RideId) {
    let mut world = World::of(seed);
    let driver = world.driver_with(HERE, |_| {}, |profile| profile.accept_mode = AcceptMode::Ask);
    let rider = world.rider();
    world.execute(rider, Action::Move(place(NEAR))).unwrap();
    world.run(5_000);
    let (mut wanted, first) = (ride_request(NEAR, THERE), Some(*world.offer(driver).signer()));
    (wanted.first, wanted.open, wanted.patience) = (first, false, crate::common::secs(120));
    let ride = world.ask(rider, wanted);
    assert_eq!(world.times_sent(rider, Kind::Request), 1);
    for flight in (0..world.network.len()).rev().filter_map(|at| world.network.take(at)).collect::<Vec<_>>() {
        world.network.put(flight.at_ms + ms, flight.to, flight.arrival);
    }
    (world, driver, rider, ride)
}

#[test]
fn a_driver_decides_once_on_a_request_that_was_long_on_its_way() {
    // The driver answers before the rider asks again, or after that.
    for thinks_ms in [500, 14_000] {
        let (mut world, driver, rider, ride) = delayed_request(1106, 16_000);
        world.run(16_100 + thinks_ms);
        let asked = world.rides(driver);
        assert_eq!(asked.len(), 1, "{}", world.transcript());
        assert_eq!(world.times_sent(rider, Kind::Request), if thinks_ms == 500 { 1 } else { 2 });
        world.execute(driver, Action::Accept(asked[0].ride)).unwrap();
        world.run(1_000);
        assert_eq!(world.state(rider, ride), Some(RideState::EnRoute), "{}", world.transcript());
    }
}

#[test]
fn a_rider_that_was_cut_off_asks_again_as_soon_as_it_is_back() {
    let mut world = World::of(1107);
    let (_, rider) = (world.driver(HERE), world.rider());
    world.execute(rider, Action::Move(place(NEAR))).unwrap();
    world.run(5_000);
    world.freeze(rider);
    world.thaw(rider);
    let mut wanted = ride_request(NEAR, THERE);
    (wanted.open, wanted.patience) = (false, crate::common::secs(120));
    let ride = world.ask(rider, wanted);
    world.run(40_000);
    world.reconnect(rider);
    world.run(3_000);
    assert_eq!(world.state(rider, ride), Some(RideState::EnRoute), "{}", world.transcript());
}

#[test]
fn out_of_reach_ends_when_the_other_side_is_heard() {
    let mut pair = Pair::under_way(1108);
    pair.world.freeze(pair.rider);
    pair.world.run(65_000);
    assert!(pair.details()[0].is_out_of_reach);
    pair.world.thaw(pair.rider);
    pair.world.reconnect(pair.rider);
    pair.world.run(1_000);
    assert_eq!(pair.details().map(|details| details.is_out_of_reach), [false; 2]);
}

#[test]
fn an_impossible_position_counts_only_when_the_next_one_is_there_too() {
    let mut pair = Pair::under_way(1109);
    let mut seen_after = |north_m| {
        let at = place(&off(north_m, 0.0));
        pair.world.execute(pair.driver, Action::Move(at)).unwrap();
        pair.world.run(6_000);
        pair.world.view(pair.rider, pair.ride).seen_at.map(|(point, _)| point) == Some(at)
    };
    let seen = [100.0, 5_000.0, 200.0, 5_000.0, -5_000.0, 5_000.0, 5_100.0].map(&mut seen_after);
    assert_eq!(seen, [true, false, true, false, false, false, true]);
}

#[test]
fn a_signature_that_comes_after_the_end_is_news_to_the_driver() {
    let mut pair = Pair::under_way(1111);
    pair.board();
    pair.world.network.cut.insert((pair.rider, pair.driver));
    pair.send_bill(0);
    pair.drive(Action::EndAlone).unwrap();
    pair.world.hosts[pair.driver].events.clear();
    pair.heal();
    pair.world.run(60_000);
    assert_eq!(pair.both(|view| (view.signed, view.claimed)), [(true, None); 2]);
    assert!(pair.world.hosts[pair.driver].events.contains(&Update::Seen { ride: pair.at_driver }));
}

#[test]
fn a_rider_that_wakes_after_the_end_signs_the_bill_whenever_it_wakes() {
    for asleep_ms in (1_000..90_000).step_by(3_700) {
        let mut pair = Pair::under_way(1112);
        pair.board();
        pair.cut();
        pair.send_bill(0);
        pair.drive(Action::EndAlone).unwrap();
        pair.world.run(asleep_ms);
        pair.heal();
        let (peer, origin) = (pair.world.peer(pair.rider), Origin::Loopback);
        pair.world.input(pair.driver, Input::PeerConnected { peer, origin });
        pair.world.run(60_000);
        assert_eq!(pair.both(|view| (view.signed, view.claimed)), [(true, None); 2], "after {asleep_ms} ms");
    }
}

#[test]
fn a_bill_that_is_declined_on_the_way_does_not_end_the_ride() {
    for (car, state) in [(NEAR, RideState::InProgress), (THERE, RideState::Completed)] {
        let mut pair = Pair::under_way(1113);
        pair.board();
        pair.drive(|_| Action::Move(place(car))).unwrap();
        pair.send_bill(300);
        pair.ride(Action::Decline).unwrap();
        pair.world.run(600_000);
        assert_eq!(pair.state(), state);
        pair.world.run(3_600_000);
        assert_eq!(pair.state(), RideState::Completed);
    }
}

#[test]
fn a_bill_that_is_withdrawn_is_gone_on_both_sides_also_after_a_restart() {
    for is_declined in [false, true] {
        let mut pair = Pair::under_way(7450);
        pair.board();
        pair.part();
        pair.send_bill(300);
        if is_declined {
            pair.ride(Action::Decline).unwrap();
            pair.world.run(1_000);
        }
        assert!(pair.both(|view| view.total).iter().all(Option::is_some));
        pair.drive(Action::WithdrawBill).unwrap();
        for restarted in [pair.driver, pair.rider] {
            pair.world.run(600_000);
            let shown = pair.both(|view| (view.state, view.total, view.declined));
            assert_eq!(shown, [(RideState::InProgress, None, false); 2], "{}", pair.world.transcript());
            pair.world.crash(restarted);
            pair.world.start(restarted);
        }
        pair.world.run(30_000);
        assert!(pair.ride(Action::Accept).is_err(), "no bill is open");
        pair.send_bill(100);
        let total = pair.world.view(pair.rider, pair.ride).total.unwrap();
        pair.ride(|ride| Action::AcceptFare(ride, total)).unwrap();
        pair.world.run(1_000);
        let [at_driver, at_rider] = pair.both(|view| (view.state, view.total, view.signed));
        assert_eq!((at_driver, at_rider.0, at_rider.2), (at_rider, RideState::Completed, true));
        assert_eq!(pair.world.checker.violations, []);
    }
}

#[test]
fn a_driver_without_the_code_can_cancel_after_withdrawing_its_bill_and_a_signature_that_crosses_stands() {
    for rider_signs in [false, true] {
        let mut pair = Pair::under_way(7452);
        pair.part();
        pair.drive(Action::BoardUnconfirmed).unwrap();
        pair.send_bill(300);
        pair.drive(Action::Cancel).unwrap_err();
        pair.drive(Action::WithdrawBill).unwrap();
        pair.drive(Action::Cancel).unwrap();
        if rider_signs {
            pair.ride(Action::Accept).unwrap();
        }
        pair.world.run(10_000);
        let [at_driver, at_rider] =
            pair.both(|view| (view.state, view.account.and_then(|account| account.owed)));
        if rider_signs {
            assert_eq!(at_driver, at_rider);
            assert_matches!(at_rider, (RideState::Completed, Some(_)));
        } else {
            assert_eq!([at_driver, at_rider], [(RideState::Cancelled, None), (RideState::Requested, None)]);
        }
        assert_eq!(pair.world.checker.violations, []);
    }
}

#[test]
fn a_signature_that_crosses_the_withdrawal_of_its_bill_stands() {
    let mut pair = Pair::under_way(7451);
    pair.board();
    pair.part();
    pair.send_bill(300);
    pair.drive(Action::WithdrawBill).unwrap();
    pair.ride(Action::Accept).unwrap();
    pair.world.run(10_000);
    let [at_driver, at_rider] = pair.both(|view| (view.state, view.total, view.signed));
    assert_eq!((at_driver, at_rider.0, at_rider.2), (at_rider, RideState::Completed, true));
    assert_eq!(pair.world.checker.violations, []);
}
