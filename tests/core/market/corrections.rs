//! Two people correct a ride's ending (P35), and a rider takes its word on the boarding back.

use hailmesh_market::codes::Refusal;
use hailmesh_market::{
    Action, Boarding, Completion, Correction, FareBasis, NoteCommand, PossibleAction, RideDetails, RideId,
};
use hailmesh_types::Amount;
use hailmesh_wire::{
    Balance, Confirm, CorrectionNote, CorrectionStep, Note, NoteContent, PaymentMethod, RideAccount,
    RideEnding, RideState, Verified,
};

use crate::ride::Pair;
use crate::scenarios::{THERE, receipt};
use crate::world::*;

const MINUTE_MS: u64 = 60_000;

fn cents(cents: u64) -> Amount {
    usd(cents).amount
}

fn to(total: u64) -> impl Fn(RideId) -> Action {
    move |ride| Action::Correct(ride, Correction::new(cents(total)))
}

fn accepting(total: u64) -> impl Fn(RideId) -> Action {
    move |ride| Action::AcceptFare(ride, cents(total))
}

impl Pair {
    /// A ride that both have signed with a toll of 2.00. Returns its total.
    fn signed_with_toll() -> (Self, u64) {
        let mut pair = Self::new(121, |_| {});
        let total = pair.bill_with_toll();
        pair.ride(accepting(total)).unwrap();
        pair.world.run(2_000);
        (pair, total)
    }

    fn bill_with_toll(&mut self) -> u64 {
        self.world.run(5_000);
        self.board();
        self.travel_to(THERE);
        self.drive(|ride| {
            Action::Complete(ride, Completion { extra: Some(cents(200)), ..Completion::default() })
        })
        .unwrap();
        self.world.run(2_000);
        self.world.view(self.rider, self.ride).total.unwrap().minor()
    }

    /// A car has arrived, and then its driver's phone has died.
    fn silent_at_the_pickup() -> Self {
        let mut pair = Self::new(121, |_| {});
        pair.world.run(5_000);
        pair.drive(Action::Arrive).unwrap();
        pair.world.run(2_000);
        pair.world.freeze(pair.driver);
        pair
    }

    fn revive(&mut self, name: Name) {
        self.world.thaw(name);
        self.world.reconnect(name);
        self.world.run(MINUTE_MS);
    }

    /// The driver's details, and the rider's.
    fn both_details(&self) -> [RideDetails; 2] {
        [(self.driver, self.at_driver), (self.rider, self.ride)].map(|(name, ride)| {
            self.world.hosts[name].market.as_ref().unwrap().ride(ride, self.world.time(name)).unwrap().details
        })
    }

    /// The driver's account, and the rider's.
    pub(crate) fn both_accounts(&self) -> [RideAccount; 2] {
        [(self.driver, self.at_driver), (self.rider, self.ride)]
            .map(|(name, ride)| self.world.view(name, ride).account.unwrap())
    }

    #[track_caller]
    fn assert_fare(&mut self, basis: FareBasis, total: u64) {
        self.world.run(2_000);
        for fare in self.both_details().map(|details| details.fare.unwrap()) {
            assert_eq!((fare.basis, fare.sum), (basis, Some(usd(total))), "{}", self.world.transcript());
        }
    }
}

#[test]
fn the_riders_node_agrees_only_to_a_lower_sum_and_a_later_correction_replaces_it() {
    let (mut pair, total) = Pair::signed_with_toll();
    let before = receipt(&pair.world, pair.rider, pair.ride).encode();
    pair.drive(to(total - 100)).unwrap();
    pair.assert_fare(FareBasis::Correction, total - 100);
    assert_eq!(
        pair.both_details().map(|details| details.bill.unwrap().extra),
        [usd(200); 2],
        "the toll stays"
    );

    pair.drive(to(total - 50)).unwrap();
    pair.restart_both();
    pair.assert_fare(FareBasis::Claim, total - 50);
    assert_eq!(pair.ride(Action::Accept), Err(Refusal::CorrectionNeedsTotal));
    assert_eq!(pair.ride(accepting(total)), Err(Refusal::OtherTotal));
    pair.ride(accepting(total - 50)).unwrap();
    pair.restart_both();
    pair.assert_fare(FareBasis::Correction, total - 50);

    let after = receipt(&pair.world, pair.rider, pair.ride);
    assert_eq!(after.encode(), before, "nothing that was signed is edited");
    let proof = pair.world.notes(pair.driver, pair.at_driver).unwrap().correction.unwrap();
    let signed = proof.verify(&after.verify(&[]).unwrap()).unwrap().signed;
    assert_eq!(signed, RideEnding::new(true, cents(total - 50), cents(200)));
}

#[test]
fn no_node_agrees_for_a_driver_nor_to_a_sum_below_a_mere_claim() {
    let (mut pair, total) = Pair::signed_with_toll();
    pair.ride(to(total + 100)).unwrap();
    pair.assert_fare(FareBasis::Agreed, total);
    pair.drive(Action::Decline).unwrap();
    pair.assert_fare(FareBasis::Agreed, total);
    assert_eq!(pair.world.warned(pair.rider, "has declined your correction"), 1);

    let mut pair = Pair::new(121, |_| {});
    let claim = pair.bill_with_toll() - 200;
    pair.drive(to(claim - 100)).unwrap();
    pair.assert_fare(FareBasis::Claim, claim - 100);
    pair.ride(Action::Decline).unwrap();
    pair.assert_fare(FareBasis::Claim, claim - 100);
    pair.ride(accepting(claim - 100)).unwrap();
    pair.assert_fare(FareBasis::Correction, claim - 100);
}

#[test]
fn a_withdrawn_proposal_is_no_claim_and_the_other_side_is_told() {
    let (mut pair, total) = Pair::signed_with_toll();
    pair.drive(to(total + 100)).unwrap();
    pair.assert_fare(FareBasis::Claim, total + 100);
    pair.drive(Action::Decline).unwrap();
    pair.assert_fare(FareBasis::Agreed, total);
    assert_eq!(pair.world.warned(pair.rider, "has withdrawn the correction"), 1);
}

#[test]
fn proposals_and_agreements_that_cross_leave_both_sides_with_the_lower_sum() {
    let (mut pair, total) = Pair::signed_with_toll();
    pair.drive(to(total + 300)).unwrap();
    pair.ride(to(total + 100)).unwrap();
    pair.world.run(2_000);
    pair.drive(accepting(total + 100)).unwrap();
    pair.ride(accepting(total + 300)).unwrap();
    pair.assert_fare(FareBasis::Correction, total + 100);
}

#[test]
fn a_side_has_four_proposals_and_a_day_and_can_still_answer() {
    let (mut pair, total) = Pair::signed_with_toll();
    (1..=4).for_each(|more| pair.drive(to(total + more)).unwrap());
    assert_eq!(pair.drive(to(total + 5)), Err(Refusal::TooManyCorrections));
    assert!(!pair.both_details()[0].actions.contains(&PossibleAction::Correct));
    pair.world.run(2_000);
    pair.ride(to(total + 5)).unwrap();
    pair.world.run(2_000);
    pair.drive(accepting(total + 5)).unwrap();
    pair.assert_fare(FareBasis::Correction, total + 5);

    pair.world.run(24 * 60 * MINUTE_MS);
    assert_eq!(pair.ride(to(total)), Err(Refusal::CorrectionExpired));
}

#[test]
fn a_proposal_with_a_number_that_none_could_follow_is_ignored() {
    let (mut pair, total) = Pair::signed_with_toll();
    let confirm = pair.world.statements::<Confirm>(pair.rider, Whose::Own).pop().unwrap();
    let ending = RideEnding::new(true, cents(1), Amount::ZERO).unwrap();
    let content =
        NoteContent::Correction(CorrectionNote { step: CorrectionStep::Proposes, number: u8::MAX, ending });
    let note = Note::new(confirm.body().to, pair.world.clock(), confirm.body().agreement_id, 0, &content);
    let note = Verified::sign(&pair.world.secret(pair.rider, confirm.signer()), confirm.network(), note);
    pair.world.say(pair.world.peer(pair.rider), pair.driver, &note);
    assert_eq!(pair.both_details()[0].corrections.asked, None);
    pair.assert_fare(FareBasis::Agreed, total);
}

#[test]
fn a_correction_goes_by_mail_between_phones_that_are_never_on_together() {
    let mut pair = Pair::new(121, |_| {});
    pair.world.add_mail_relay();
    let total = pair.bill_with_toll();
    pair.ride(accepting(total)).unwrap();
    pair.world.run(2_000);
    let [driver, rider] = [pair.driver, pair.rider];
    pair.world.crash(rider);
    pair.drive(to(total - 100)).unwrap();
    for (off, on) in [(driver, rider), (rider, driver)] {
        pair.world.run(MINUTE_MS);
        pair.world.crash(off);
        pair.world.start(on);
    }
    pair.world.run(MINUTE_MS);
    assert_eq!(pair.world.view(driver, pair.at_driver).total, Some(cents(total - 100)));
    assert!(pair.world.view(driver, pair.at_driver).signed);
}

#[test]
fn an_answer_reaches_a_driver_who_has_a_new_key_without_a_relay() {
    for is_correction in [false, true] {
        let mut pair = Pair::new(121, |_| {});
        let claim = pair.bill_with_toll() - 200;
        pair.drive(Action::EndAlone).unwrap();
        let first_key = pair.world.peer(pair.driver);
        pair.world.run(14 * 60 * MINUTE_MS);
        assert_ne!(pair.world.peer(pair.driver), first_key);
        // A real node makes its connections anew with its key.
        pair.world.reconnect(pair.driver);
        let total = if is_correction { claim + 100 } else { claim };
        if is_correction {
            pair.drive(to(total)).unwrap();
        }
        pair.world.run(2_000);
        pair.ride(accepting(total)).unwrap();
        pair.assert_fare(if is_correction { FareBasis::Correction } else { FareBasis::Agreed }, total);
        assert!(!pair.both_details()[1].is_undelivered);
    }
}

#[test]
fn a_total_of_nothing_for_a_ride_that_took_place_is_questioned() {
    let (mut pair, total) = Pair::signed_with_toll();
    let free = |ride| Action::Correct(ride, Correction::new(cents(0)).with_extras(cents(0)).took_place(true));
    let question = Refusal::SumUnusual { sum: usd(0), expected: usd(total) };
    assert_eq!(pair.drive(free), Err(question.clone()));
    assert_eq!(pair.ride(free), Err(question));
    pair.drive(|ride| free(ride).confirmed()).unwrap();
}

#[test]
fn a_driver_corrects_a_payment_takes_it_back_and_records_it_again() {
    let (mut pair, total) = Pair::signed_with_toll();
    let paid = |sum| move |ride| NoteCommand::Paid(ride, cents(sum), PaymentMethod::Cash).into();
    let corrected =
        |sum| move |ride| NoteCommand::CorrectPayment(ride, cents(sum), PaymentMethod::Cash).into();
    assert_eq!(pair.drive(paid(50_000)), Err(Refusal::SumUnusual { sum: usd(50_000), expected: usd(total) }));
    pair.drive(|ride| Action::confirmed(paid(50_000)(ride))).unwrap();
    assert_eq!(pair.drive(paid(total)), Err(Refusal::AlreadyPaid));
    pair.drive(corrected(0)).unwrap();
    pair.world.run(2_000);
    assert_eq!(pair.both_accounts().map(|account| account.paid()), [None; 2]);
    pair.drive(paid(total + 1)).unwrap();
    pair.drive(corrected(total + 2)).unwrap();
    pair.drive(corrected(total)).unwrap();
    assert_eq!(pair.drive(corrected(total + 3)), Err(Refusal::TooManyPaymentCorrections));
    pair.restart_both();
    assert_eq!(pair.both_accounts().map(|account| account.paid()), [Some(usd(total)); 2]);
    let facts = receipt(&pair.world, pair.rider, pair.ride).verify(&[]).unwrap();
    let proof = pair.world.notes(pair.rider, pair.ride).unwrap().payment.unwrap();
    assert_eq!(proof.verify(&facts).unwrap().amount, usd(total));
}

#[test]
fn a_toll_that_is_paid_after_its_bill_has_run_out_is_no_tip() {
    // Without an answer, the bill is sent again without the toll after two minutes.
    for (is_rider_off, wait_ms, tip) in [(true, 0, 0), (true, 6 * MINUTE_MS, 0), (false, 6 * MINUTE_MS, 100)]
    {
        let mut pair = Pair::new(121, |_| {});
        let total = pair.bill_with_toll();
        if is_rider_off {
            pair.world.freeze(pair.rider);
        }
        pair.world.run(wait_ms);
        if wait_ms == 0 {
            pair.drive(Action::EndAlone).unwrap();
        }
        pair.drive(|ride| NoteCommand::Paid(ride, cents(total + tip), PaymentMethod::Cash).into()).unwrap();
        if is_rider_off {
            pair.revive(pair.rider);
        }
        pair.world.run(2_000);
        pair.restart_both();
        let facts = receipt(&pair.world, pair.driver, pair.at_driver).verify(&[]).unwrap();
        let notes = pair.world.notes(pair.driver, pair.at_driver).unwrap();
        let payment = notes.payment.unwrap();
        let envelopes =
            notes.correction.iter().flat_map(|proof| proof.envelopes()).chain([&payment.paid[..]]);
        let proven = RideAccount::of_receipt(&facts, envelopes).unwrap();
        for account in pair.both_accounts().into_iter().chain([proven]) {
            let earned = account.earned_sum().unwrap();
            assert_eq!((earned.total, earned.extras, account.tip), (usd(total), cents(200), usd(tip)));
            assert!(account.is_paid() && account.is_income_unsigned(), "{account:?}");
        }
    }
}

#[test]
fn a_surplus_stays_a_tip_if_it_is_promised_or_less_than_the_toll_or_the_toll_is_declined() {
    for (promised, surplus, declines) in [(200, 200, false), (0, 100, false), (0, 200, true)] {
        let mut pair = Pair::new(121, |_| {});
        let fare = pair.bill_with_toll() - 200;
        if declines {
            pair.ride(Action::Decline).unwrap();
            pair.world.run(2_000);
        }
        let without_toll = Completion { extra: Some(Amount::ZERO), ..Completion::default() };
        pair.drive(|ride| Action::Complete(ride, without_toll)).unwrap();
        pair.world.run(2_000);
        if pair.state() != RideState::Completed {
            pair.ride(accepting(fare)).unwrap();
        }
        pair.ride(|ride| NoteCommand::Tip(ride, cents(promised)).into()).unwrap();
        pair.world.run(2_000);
        pair.drive(|ride| NoteCommand::Paid(ride, cents(fare + surplus), PaymentMethod::Cash).into())
            .unwrap();
        pair.assert_fare(FareBasis::Agreed, fare);
        assert_eq!(pair.both_accounts().map(|account| account.tip), [usd(surplus); 2]);
    }
}

#[test]
fn a_corrected_payment_that_includes_the_toll_claims_it_too() {
    let mut pair = Pair::new(121, |_| {});
    let total = pair.bill_with_toll();
    pair.world.run(6 * MINUTE_MS);
    pair.drive(|ride| NoteCommand::Paid(ride, cents(total - 200), PaymentMethod::Cash).into()).unwrap();
    pair.drive(|ride| NoteCommand::CorrectPayment(ride, cents(total), PaymentMethod::Cash).into()).unwrap();
    pair.assert_fare(FareBasis::Claim, total);
    assert_eq!(pair.both_accounts().map(|account| (account.tip, account.is_paid())), [(usd(0), true); 2]);
}

#[test]
fn a_denial_after_the_fare_is_signed_is_a_proposal_and_its_refusal_leaves_the_fare() {
    for agrees in [false, true] {
        let mut pair = Pair::silent_at_the_pickup();
        let fare = pair.world.view(pair.rider, pair.ride).fare.unwrap().0.minor();
        pair.ride(|ride| Action::AnswerBoarding(ride, true)).unwrap();
        pair.ride(Action::EndAsAgreed).unwrap();
        pair.revive(pair.driver);
        pair.drive(|ride| NoteCommand::Paid(ride, cents(fare), PaymentMethod::Cash).into()).unwrap();
        pair.world.run(2_000);
        assert!(!pair.both_details()[1].is_on_riders_word);
        pair.ride(|ride| Action::AnswerBoarding(ride, false)).unwrap();
        pair.world.run(2_000);
        assert_eq!(pair.both_details()[0].corrections.asked, Some(RideEnding::NO_RIDE));
        pair.drive(|ride| if agrees { accepting(0)(ride) } else { Action::Decline(ride) }).unwrap();
        pair.world.run(2_000);
        pair.restart_both();
        let (state, balance) = if agrees {
            (RideState::Cancelled, Balance::DriverOwes(usd(fare)))
        } else {
            (RideState::Completed, Balance::Settled)
        };
        assert_eq!([pair.state(), pair.world.state(pair.driver, pair.at_driver).unwrap()], [state; 2]);
        assert_eq!(pair.both_accounts().map(|account| account.balance), [balance; 2]);
    }
}

#[test]
fn a_confirmation_begins_the_drivers_ride_and_ends_the_waiting() {
    let mut pair = Pair::silent_at_the_pickup();
    let fare = pair.world.view(pair.rider, pair.ride).fare.unwrap().0;
    pair.ride(|ride| Action::AnswerBoarding(ride, true)).unwrap();
    pair.world.run(15 * MINUTE_MS);
    pair.revive(pair.driver);
    assert_eq!(pair.world.state(pair.driver, pair.at_driver), Some(RideState::InProgress));
    assert!(pair.drive(Action::NoShow).is_err());
    pair.restart_both();
    pair.send_plain_bill();
    pair.assert_fare(FareBasis::Agreed, fare.minor());
    assert_eq!(pair.state(), RideState::Completed);
}

#[test]
fn a_confirmation_is_taken_back_on_both_phones_and_the_ride_goes_on() {
    let mut pair = Pair::silent_at_the_pickup();
    pair.ride(|ride| Action::AnswerBoarding(ride, true)).unwrap();
    pair.revive(pair.driver);
    pair.restart_both();
    pair.ride(|ride| Action::AnswerBoarding(ride, false)).unwrap();
    pair.world.run(2_000);
    pair.restart_both();
    assert_eq!(pair.both_details().map(|details| details.boarding), [Boarding::No; 2]);
    assert_eq!(
        [pair.state(), pair.world.state(pair.driver, pair.at_driver).unwrap()],
        [RideState::Arrived; 2]
    );

    pair.board();
    pair.restart_both();
    assert_eq!(pair.ride(|ride| Action::AnswerBoarding(ride, false)), Err(Refusal::NoBoardingToAnswer));
}

#[test]
fn a_rider_who_has_confirmed_a_car_by_mistake_gets_another_when_its_driver_cancels() {
    let mut pair = Pair::silent_at_the_pickup();
    let other = pair.world.driver(crate::scenarios::HERE);
    pair.ride(|ride| Action::AnswerBoarding(ride, true)).unwrap();
    pair.revive(pair.driver);
    pair.drive(Action::Cancel).unwrap();
    assert!(pair.world.run_until(2 * MINUTE_MS, |world| world.last_state(other) == Some(RideState::EnRoute)));
    assert_eq!(pair.both_details()[1].boarding, Boarding::No);
}

#[test]
fn both_people_are_asked_once_about_a_ride_that_the_driver_has_forgotten() {
    let mut pair = Pair::new(121, |_| {});
    pair.board();
    pair.world.run(10 * MINUTE_MS);
    assert_eq!(pair.both_details().map(|details| details.is_overdue), [false; 2]);
    pair.world.run(30 * MINUTE_MS);
    assert_eq!(pair.both_details().map(|details| details.is_overdue), [true; 2]);
    assert_eq!([pair.driver, pair.rider].map(|name| pair.world.warned(name, "should be over")), [1; 2]);
    assert!(pair.both_details()[1].actions.contains(&PossibleAction::EndAsAgreed));
}

#[test]
fn a_code_is_read_in_other_digits_and_between_direction_marks() {
    let mut pair = Pair::new(121, |_| {});
    pair.world.run(5_000);
    let code = pair.world.view(pair.rider, pair.ride).boarding_code.unwrap().0;
    let arabic: String =
        code.chars().map(|digit| char::from_u32(0x660 + digit.to_digit(10).unwrap()).unwrap()).collect();
    pair.drive(|ride| Action::Board(ride, format!("\u{200f}{arabic}\u{200e}"))).unwrap();
    pair.world.run(2_000);
    assert_eq!(pair.state(), RideState::InProgress);
}
