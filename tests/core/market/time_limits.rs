//! Each time limit of the manual holds in its last hour, in both directions, however the nodes have spent the time (P26.3).

use hailmesh_market::codes::Refusal;
use hailmesh_market::{
    Action, Completion, Correction, Input, MovementEntry, NoteCommand, Origin, RideId, Role,
};
use hailmesh_types::Text;
use hailmesh_wire::{Balance, MovementKind, PaymentMethod, Phrase, Rating, RideAccount};

use crate::ride::Pair;
use crate::scenarios::finish;
use crate::world::*;

const MINUTE_MS: u64 = 60_000;
const HOUR_MS: u64 = 60 * MINUTE_MS;
const DAY_MS: u64 = 24 * HOUR_MS;
/// What the ride of a [`Pair`] costs, in cents.
const FARE: u64 = 686;

/// What the two nodes do until the last hour. After twelve hours the driver has a new key, and a restart gives the rider
/// a new transport identity.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Meanwhile {
    BothRun,
    RiderIsOff,
    BothAreOff,
    /// The reader returns only once the writer has acted, and has started again.
    ReaderReturnsLast,
    /// The two are never online together.
    OnlyMailPasses,
}

const ALL: [Meanwhile; 5] = {
    use Meanwhile::*;
    [BothRun, RiderIsOff, BothAreOff, ReaderReturnsLast, OnlyMailPasses]
};

/// A person's action in a ride.
type Step = (Role, fn(RideId) -> Action);

/// All that both sides of a ride must know alike: its account, and the numbers of its messages, disputes and ratings.
type Knowledge = (Option<RideAccount>, [usize; 3]);

fn correction(ride: RideId, total: u64) -> Action {
    Action::Correct(ride, Correction::new(usd(total).amount))
}

fn payment(ride: RideId, sum: u64) -> Action {
    NoteCommand::Paid(ride, usd(sum).amount, PaymentMethod::Cash).into()
}

fn refund(ride: RideId) -> Action {
    NoteCommand::Record(ride, MovementEntry::new(MovementKind::Refund, PaymentMethod::Cash)).into()
}

fn agreement_to_fare(ride: RideId) -> Action {
    Action::AcceptFare(ride, usd(FARE).amount)
}

const PAYS: Step = (Role::Driver, |ride| payment(ride, FARE));
const LOWERS: Step = (Role::Driver, |ride| correction(ride, 500));

impl Pair {
    /// A ride that both have signed, and whose people have then taken these steps.
    fn after(steps: &[Step]) -> Self {
        let mut pair = Self::under_way(141);
        finish(&mut pair.world, pair.driver, pair.rider, pair.ride);
        pair.world.execute(pair.driver, Action::GoOffline).unwrap();
        for step in steps {
            pair.perform(*step).unwrap();
            pair.world.run(MINUTE_MS);
        }
        pair
    }

    /// A ride whose driver has begun, billed and ended it while the rider's phone was off, as it still is.
    fn with_unheard_bill() -> Self {
        let mut pair = Self::under_way(141);
        pair.world.crash(pair.rider);
        pair.drive(Action::BoardUnconfirmed).unwrap();
        pair.drive(|ride| Action::Complete(ride, Completion::default())).unwrap();
        pair.drive(Action::EndAlone).unwrap();
        pair.world.execute(pair.driver, Action::GoOffline).unwrap();
        pair
    }

    fn perform(&mut self, (role, action): Step) -> Result<(), Refusal> {
        let (name, ride) = self.side(role);
        self.world.execute(name, action(ride)).map(drop)
    }

    fn knowledge(&self, role: Role) -> Knowledge {
        let (name, ride) = self.side(role);
        let view = self.world.view(name, ride);
        let messages = self.world.notes(name, ride).unwrap().messages.len();
        let ratings =
            [Whose::Own, Whose::Theirs].map(|whose| self.world.statements::<Rating>(name, whose).len());
        (view.account, [messages, view.disputes.len(), ratings.iter().sum()])
    }

    fn switch_on(&mut self, name: Name) {
        if !self.world.is_up(name) {
            self.world.start(name);
        }
    }

    /// Waits until the last hour before a limit, and takes a step. Returns whether the other side has learned of it.
    fn delivers_in_last_hour(&mut self, limit_ms: u64, meanwhile: Meanwhile, step: Step) -> bool {
        let readers_role = if step.0 == Role::Driver { Role::Rider } else { Role::Driver };
        let [writer, reader] = [step.0, readers_role].map(|role| self.side(role).0);
        let before = self.knowledge(readers_role);
        if meanwhile != Meanwhile::BothRun {
            self.world.crash(self.rider);
        }
        if !matches!(meanwhile, Meanwhile::BothRun | Meanwhile::RiderIsOff) {
            self.world.crash(self.driver);
        }
        self.world.run(limit_ms - HOUR_MS);
        if meanwhile == Meanwhile::OnlyMailPasses {
            self.world.add_mail_relay();
        } else if meanwhile != Meanwhile::ReaderReturnsLast {
            self.switch_on(reader);
        }
        self.switch_on(writer);
        self.world.run(MINUTE_MS);
        self.perform(step).unwrap();
        self.world.run(MINUTE_MS);
        let written = self.knowledge(step.0);
        if !self.world.is_up(reader) {
            self.world.crash(writer);
            self.world.start(reader);
        }
        if meanwhile == Meanwhile::ReaderReturnsLast {
            self.world.start(writer);
        }
        self.world.run(4 * MINUTE_MS);
        let read = self.knowledge(readers_role);
        read != before && read == if self.world.is_up(writer) { self.knowledge(step.0) } else { written }
    }
}

/// Checks a step that follows the earlier ones in the last hour before its limit.
#[track_caller]
fn assert_delivered(earlier: &[Step], limit_ms: u64, step: Step) {
    let is_lost =
        |meanwhile: &Meanwhile| !Pair::after(earlier).delivers_in_last_hour(limit_ms, *meanwhile, step);
    assert_eq!(Vec::from_iter(ALL.into_iter().filter(is_lost)), [], "the step of the {:?} is lost", step.0);
}

/// Checks that a step is also refused in the hour after its limit.
#[track_caller]
fn assert_limit(earlier: &[Step], limit_ms: u64, step: Step, refusal: Refusal) {
    assert_delivered(earlier, limit_ms, step);
    let mut pair = Pair::after(earlier);
    pair.world.run(limit_ms);
    assert_eq!(pair.perform(step), Err(refusal));
}

#[test]
fn either_side_proposes_a_correction_for_a_day() {
    for role in [Role::Driver, Role::Rider] {
        assert_limit(&[], DAY_MS, (role, |ride| correction(ride, 800)), Refusal::CorrectionExpired);
    }
}

#[test]
fn either_side_answers_a_correction_for_a_day() {
    for (proposer, role) in [(Role::Driver, Role::Rider), (Role::Rider, Role::Driver)] {
        let proposal: Step = (proposer, |ride| correction(ride, 800));
        let answer: Step = (role, |ride| Action::AcceptFare(ride, usd(800).amount));
        assert_limit(&[proposal], DAY_MS, answer, Refusal::CorrectionExpired);
    }
}

#[test]
fn either_side_sends_a_message_for_a_day() {
    for role in [Role::Driver, Role::Rider] {
        let message: Step = (role, |ride| NoteCommand::Phrase(ride, Phrase::Okay).into());
        assert_limit(&[], DAY_MS, message, Refusal::MessagesClosed);
    }
}

#[test]
fn a_tip_and_a_first_payment_pass_for_a_day() {
    let tip: Step = (Role::Rider, |ride| NoteCommand::Tip(ride, usd(100).amount).into());
    assert_limit(&[], DAY_MS, tip, Refusal::MessagesClosed);
    assert_limit(&[], DAY_MS, PAYS, Refusal::PaymentExpired);
}

#[test]
fn the_payment_of_a_settled_ride_is_corrected_for_a_day() {
    let lower: Step =
        (Role::Driver, |ride| NoteCommand::CorrectPayment(ride, usd(500).amount, PaymentMethod::Cash).into());
    assert_limit(&[PAYS], DAY_MS, lower, Refusal::PaymentExpired);
}

#[test]
fn the_rest_of_a_payment_passes_for_a_week() {
    let rest: Step = (Role::Driver, |ride| {
        let entry = MovementEntry::new(MovementKind::Payment, PaymentMethod::Cash);
        NoteCommand::Record(ride, entry.after(usd(400).amount)).into()
    });
    assert_limit(&[(Role::Driver, |ride| payment(ride, 400))], 7 * DAY_MS, rest, Refusal::PaymentExpired);
}

#[test]
fn a_refund_and_its_confirmation_pass_for_a_week() {
    let returns: Step = (Role::Driver, refund);
    let confirms: Step =
        (Role::Rider, |ride| NoteCommand::ConfirmRefund(ride, usd(FARE - 500).amount).into());
    assert_limit(&[PAYS, LOWERS], 7 * DAY_MS, returns, Refusal::PaymentExpired);
    assert_limit(&[PAYS, LOWERS, returns], 7 * DAY_MS, confirms, Refusal::PaymentExpired);
}

#[test]
fn the_refusal_of_a_refund_on_the_second_day_says_when_a_week_is_allowed() {
    let mut pair = Pair::after(&[PAYS]);
    pair.world.run(26 * HOUR_MS);
    let refusal = pair.perform((Role::Driver, refund)).unwrap_err().to_string();
    assert!(
        refusal.ends_with("for a week only if the ride is partly paid or the driver owes money"),
        "{refusal}"
    );
}

#[test]
fn either_sides_rating_arrives_for_a_day() {
    for role in [Role::Driver, Role::Rider] {
        assert_delivered(&[], DAY_MS, (role, |ride| Action::Rate(ride, 4, Text::default())));
    }
}

#[test]
fn either_sides_dispute_arrives_for_a_day() {
    for role in [Role::Driver, Role::Rider] {
        assert_delivered(&[], DAY_MS, (role, |ride| Action::Dispute(ride, Text::new("a detour").unwrap())));
    }
}

#[test]
fn a_bill_reaches_a_rider_who_returns_in_the_last_hour_and_is_signed() {
    let mut pair = Pair::with_unheard_bill();
    pair.world.run(DAY_MS - HOUR_MS);
    pair.world.start(pair.rider);
    pair.world.run(4 * MINUTE_MS);
    pair.perform((Role::Rider, agreement_to_fare)).unwrap();
    pair.world.run(MINUTE_MS);
    assert_eq!(pair.both_accounts().map(|account| account.balance), [Balance::RiderOwes(usd(FARE)); 2]);
}

/// The rider's day begins when its node learns of the end, so it outlasts the driver's.
#[test]
fn a_rider_who_hears_of_a_claim_hours_later_has_a_day_to_sign_it() {
    let with_claim = || {
        let mut pair = Pair::with_unheard_bill();
        pair.world.run(10 * HOUR_MS);
        pair.world.start(pair.rider);
        pair.world.run(MINUTE_MS);
        pair
    };
    for meanwhile in ALL {
        let is_signed =
            with_claim().delivers_in_last_hour(DAY_MS, meanwhile, (Role::Rider, agreement_to_fare));
        assert!(is_signed, "{meanwhile:?}");
    }
    let mut pair = with_claim();
    pair.world.run(DAY_MS);
    assert_eq!(pair.perform((Role::Rider, agreement_to_fare)), Err(Refusal::ClaimExpired));
}

#[test]
fn a_payment_of_the_last_minutes_reaches_a_rider_who_returns_hours_later() {
    let mut pair = Pair::after(&[]);
    pair.world.crash(pair.rider);
    pair.world.run(DAY_MS - 5 * MINUTE_MS);
    pair.perform(PAYS).unwrap();
    pair.world.run(20 * HOUR_MS);
    pair.world.start(pair.rider);
    pair.world.run(4 * MINUTE_MS);
    assert_eq!(pair.both_accounts().map(|account| account.balance), [Balance::Settled; 2]);
}

/// A node may take a killed peer's connection for alive until that times out.
#[test]
fn a_correction_arrives_once_the_driver_has_noticed_that_the_riders_earlier_run_is_gone() {
    let mut pair = Pair::after(&[]);
    let earlier_run = pair.world.peer(pair.rider);
    pair.world.crash(pair.rider);
    pair.world.run(15 * HOUR_MS);
    pair.world.input(pair.driver, Input::PeerConnected { peer: earlier_run, origin: Origin::Loopback });
    pair.world.start(pair.rider);
    pair.ride(|ride| correction(ride, 500)).unwrap();
    pair.world.run(MINUTE_MS);
    pair.world.input(pair.driver, Input::PeerGone { peer: earlier_run });
    pair.world.run(MINUTE_MS);
    assert_eq!(pair.world.warned(pair.driver, "accept or decline this correction"), 1);
}

#[test]
fn a_correction_arrives_although_only_its_writer_uses_a_relay() {
    let mut pair = Pair::after(&[]);
    pair.world.crash(pair.rider);
    pair.world.run(15 * HOUR_MS);
    let relay = pair.world.add_mail_relay();
    pair.world.network.cut.extend([(pair.driver, relay), (relay, pair.driver)]);
    pair.world.start(pair.rider);
    pair.ride(|ride| correction(ride, 500)).unwrap();
    pair.world.run(20 * MINUTE_MS);
    assert_eq!(pair.world.warned(pair.driver, "accept or decline this correction"), 1);
}
