//! Boarding: the code that the rider says, and the secret that shows that the two met (P8.4, P8.6, P8.19).

use hailmesh_types::{Duration, PeerKey, Timestamp, ascii_digit, visible};
use hailmesh_wire::{Attachment, BoardAsk, Boarded, Extensions, Fault, Frame, Kind, RideState, board_hash};

use super::Driver;
use crate::action::Response;
use crate::codes::{BoardingRefusal, Notice, Refusal};
use crate::context::Context;
use crate::handshake::DriverEvent;
use crate::journal::{Record, RideId, SecretPurpose, SlotRef};
use crate::peers::{About, Peers, Responder};
use crate::ride::possible::PossibleAction;
use crate::ride::{Agreement, MarketMut, Rides, read_boarding_secret};
use crate::timers::Timer;
use crate::update::Update;

/// How long a BOARD_ASK is repeated: a phone that was unlocked to show its code is still reconnecting.
const BOARD_ASK_TIMEOUT: Duration = Duration::from_secs(10);
/// The pause before a BOARD_ASK that did not get through is repeated.
const BOARD_ASK_RETRY_DELAY: Duration = Duration::from_secs(1);

/// The repetition of the BOARD_ASK with the code that was typed last.
pub(super) struct PendingBoardAsk {
    slot: SlotRef,
    code: [u8; 6],
    until: Timestamp,
    stage: AskStage,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum AskStage {
    Sent,
    /// The user has been told that the rider's node does not answer.
    Waiting,
    /// The rider's node has been heard since.
    Resumed,
}

impl Driver {
    /// P8.6: with six digits the node asks the rider's node for the secret; 26 characters are the
    /// secret.
    pub(super) fn board(
        &mut self,
        shared: &mut MarketMut<'_>,
        ride: RideId,
        code: &str,
    ) -> Result<Response, Refusal> {
        let seen = visible(code);
        let text: String =
            seen.chars().filter(|c| !matches!(c, ' ' | '-')).map(|c| ascii_digit(c).unwrap_or(c)).collect();
        if self.has_boarded_late(shared.rides, ride, &text) {
            return Ok(Response::Ride(ride));
        }
        let slot = shared.view().permit(ride, PossibleAction::Board)?;
        self.end_ride_on_board(shared);
        if let Some(secret) = read_boarding_secret(&text) {
            return if self.boarded(shared, slot, secret, shared.context.now()) {
                Ok(Response::Ride(ride))
            } else {
                Err(Refusal::WrongSecret)
            };
        }
        let digits: Option<[u8; 6]> = text.as_bytes().try_into().ok();
        let Some(code) = digits.filter(|digits| digits.iter().all(u8::is_ascii_digit)) else {
            return Err(Refusal::MalformedCode { length: text.chars().count() });
        };
        let agreement = shared.rides.agreement(&slot).ok_or(Refusal::UnknownRide { ride })?;
        let body = BoardAsk {
            to: agreement.counterparty(),
            issued: shared.context.now(),
            agreement_id: agreement.bound.agreement,
            code,
            ext: Extensions::NONE,
        };
        let ask = shared.signing.sign(&self.shift.signer, body);
        // Waiting has ended when the code was first typed.
        if agreement.typed_code().is_none_or(|typed| typed.body().code != code) {
            keep_code(shared.context, shared.rides, slot, ask.bytes().to_vec());
        } else if shared.peers.exchanges().has_open_board_ask(shared.context.now() - BOARD_ASK_RETRY_DELAY) {
            // A repeated tap shares the answer to the first.
            return Ok(Response::Ride(ride));
        }
        let until = shared.context.now() + BOARD_ASK_TIMEOUT;
        self.asking = Some(PendingBoardAsk { slot, code, until, stage: AskStage::Sent });
        self.send_code(shared.context, shared.peers, shared.rides);
        Ok(Response::Ride(ride))
    }

    /// P8.19: begins the ride without the secret. The lane stays as it is, since its ends after boarding need the secret.
    pub(super) fn board_unconfirmed(
        &mut self,
        shared: &mut MarketMut<'_>,
        ride: RideId,
    ) -> Result<Response, Refusal> {
        if shared.rides.firm_slot(ride, &[RideState::InProgress]).is_ok() {
            return Ok(Response::Ride(ride));
        }
        let slot = shared.view().permit(ride, PossibleAction::BoardUnconfirmed)?;
        if shared.view().permit_in(slot, PossibleAction::Arrive).is_ok() {
            self.arrive(shared, ride)?;
        }
        let boarded_at = typed_at(shared.context, shared.rides, slot);
        let progress = begin_trip(shared.rides, slot, boarded_at);
        shared.context.persist(progress);
        shared.rides_mut().send_status(slot);
        let now = shared.context.now();
        shared.rides_mut().post_unless_delivered(slot, Kind::BoardAsk, now);
        shared.rides.arm_outbox(shared.context);
        self.expect_end(shared.context, shared.peers, shared.offers, shared.rides, slot);
        shared.rides.set_ride(ride, RideState::InProgress, None, shared.context);
        Ok(Response::Ride(ride))
    }

    /// P35.7: the rider has confirmed the boarding, or has taken that back. A car that has not arrived waits for its
    /// driver, because a trip would show the rider where a hidden car is.
    pub(crate) fn follow_riders_word(&mut self, shared: &mut MarketMut<'_>, slot: SlotRef) {
        let is_unproven =
            |agreement: &&Agreement| agreement.is_firm() && agreement.boarding_secret().is_none();
        let Some(agreement) = shared.rides.agreement(&slot).filter(is_unproven) else { return };
        let ride = shared.rides.name_of(agreement.bound.ride);
        if agreement.is_confirmed() {
            shared.context.tell(Notice::BoardingConfirmed { ride });
            return self.begin_on_riders_word(shared, slot);
        }
        shared.context.tell(Notice::BoardingTakenBack { ride });
        if agreement.is_in_progress() && !agreement.was_billed() {
            shared.rides.undo_boarding(slot, shared.context);
            self.apply_deferred_release(shared);
        }
    }

    /// Begins the trip of a car at the pickup, from the moment at which its rider has confirmed the boarding.
    pub(super) fn begin_on_riders_word(&mut self, shared: &mut MarketMut<'_>, slot: SlotRef) {
        let Some(agreement) =
            shared.rides.agreement(&slot).filter(|agreement| agreement.phase == RideState::Arrived)
        else {
            return;
        };
        let Some(at) = agreement.confirmed_at() else { return };
        let ride = agreement.bound.ride;
        let progress = begin_trip(shared.rides, slot, at.min(shared.context.now()));
        shared.context.persist(progress);
        self.expect_end(shared.context, shared.peers, shared.offers, shared.rides, slot);
        shared.rides.set_ride(ride, RideState::InProgress, None, shared.context);
    }

    /// The rider's node has confirmed the boarding, so the lane learns of it, and of the bills since.
    pub(super) fn confirm_boarding(&mut self, shared: &mut MarketMut<'_>, slot: SlotRef) {
        let bills = shared.rides.agreement(&slot).map_or_default(Agreement::completes);
        let bills = bills.into_iter().map(|complete| DriverEvent::Complete { complete });
        for event in [DriverEvent::Boarded].into_iter().chain(bills) {
            self.apply(shared, &mut Responder::none(), slot.key, event);
        }
    }

    /// Whether this code has begun the ride after its user was told to try again. That try is no mistake.
    fn has_boarded_late(&self, rides: &Rides, ride: RideId, code: &str) -> bool {
        let slot = rides.firm_slot(ride, &[RideState::InProgress]).ok();
        self.asking.as_ref().is_some_and(|asking| {
            asking.stage == AskStage::Resumed && Some(asking.slot) == slot && asking.code == code.as_bytes()
        })
    }

    /// A frame has come. If it is of a rider whose node did not answer the last code, that code goes again.
    pub(crate) fn resume_code(
        &mut self,
        context: &mut Context,
        peers: &mut Peers,
        rides: &Rides,
        sender: Option<PeerKey>,
    ) {
        let slot = self.slot_ref(self.chain.lane.slot);
        let is_asking = self
            .asking
            .as_ref()
            .is_some_and(|asking| asking.slot == slot && asking.stage != AskStage::Waiting);
        let agreement =
            rides.agreement(&slot).filter(|agreement| !is_asking && Some(agreement.peer()) == sender);
        if let Some(ask) = agreement.and_then(Agreement::typed_code) {
            let until = context.now() + BOARD_ASK_TIMEOUT;
            self.asking =
                Some(PendingBoardAsk { slot, code: ask.body().code, until, stage: AskStage::Resumed });
            self.send_code(context, peers, rides);
        }
    }

    /// Sends the last BOARD_ASK, unless it has an answer or the ride has ended.
    pub(super) fn send_code(&self, context: &mut Context, peers: &mut Peers, rides: &Rides) {
        context.clear_timer(Timer::Code);
        let Some(PendingBoardAsk { slot, .. }) = self.asking else { return };
        if let Some(agreement) = rides.agreement(&slot).filter(|agreement| agreement.is_firm())
            && let Some(ask) = agreement.typed_code()
        {
            peers.begin_exchange(
                agreement.peer(),
                agreement.addrs.clone(),
                Frame::statement(ask.bytes()).encode(),
                About::Board(slot),
                context,
            );
        }
    }

    /// A BOARD_ASK, or its answer, was lost.
    pub(crate) fn on_code_lost(&mut self, context: &mut Context, rides: &mut Rides, slot: SlotRef) {
        self.repeat_code(context, rides, slot, BoardingRefusal::RiderUnreachable);
    }

    /// The rider's node answers RATE when it takes no more codes, and also to too many exchanges. The second passes.
    pub(crate) fn on_code_limited(&mut self, context: &mut Context, rides: &mut Rides, slot: SlotRef) {
        let most = context.config().limits.wrong_codes;
        if rides.agreement(&slot).is_some_and(|agreement| agreement.wrong_codes >= most) {
            boarding_refused(context, rides, slot, BoardingRefusal::NoMoreCodes);
        } else {
            self.repeat_code(context, rides, slot, BoardingRefusal::NoMoreCodes);
        }
    }

    /// Repeats the BOARD_ASK soon, or tells the user `refusal` once its time is over.
    fn repeat_code(
        &mut self,
        context: &mut Context,
        rides: &mut Rides,
        slot: SlotRef,
        refusal: BoardingRefusal,
    ) {
        let next = context.now() + BOARD_ASK_RETRY_DELAY;
        match self.asking.as_mut().filter(|asking| asking.slot == slot) {
            Some(asking) if next <= asking.until => return context.set_timer(Timer::Code, next),
            Some(asking) if refusal == BoardingRefusal::RiderUnreachable => asking.stage = AskStage::Waiting,
            _ => {}
        }
        boarding_refused(context, rides, slot, refusal);
    }

    /// The rider's node gave the secret for the code.
    pub(crate) fn on_board_answer(&mut self, shared: &mut MarketMut<'_>, slot: SlotRef, answer: &Responder) {
        let secret = secret_in(answer);
        // The destination first: a rider who has misstated the ride must not board.
        shared.rides.take_openings(slot, answer, shared.context);
        if !self.end_if_misstated(shared)
            && !secret.is_some_and(|secret| {
                self.boarded(shared, slot, secret, typed_at(shared.context, shared.rides, slot))
            })
        {
            shared.context.note_refusal("frame", Fault::new("P8.6", "boarding secret"));
            boarding_refused(shared.context, shared.rides, slot, BoardingRefusal::NoSecret);
        }
    }

    /// P8.21: a rider who has confirmed the boarding sends the secret with its STATUS.
    pub(crate) fn take_secret(&mut self, shared: &mut MarketMut<'_>, status: &Responder) {
        let slot = self.slot_ref(self.chain.lane.slot);
        if let Some(secret) = secret_in(status)
            && shared.rides.agreement(&slot).is_some_and(Agreement::drives_without_secret)
        {
            self.boarded(shared, slot, secret, shared.context.now());
        }
    }

    /// The rider's node did not take the boarding code (P8.6).
    pub(crate) fn on_reject(&self, context: &mut Context, rides: &mut Rides, from: &mut Responder) {
        match from.about {
            Some(About::Board(slot)) => {
                let most = context.config().limits.wrong_codes;
                let agreement = rides.agreement_mut(&slot);
                let tried = agreement.map_or(0, |agreement| {
                    agreement.wrong_codes = agreement.wrong_codes.saturating_add(1);
                    agreement.wrong_codes
                });
                let reason = match most.saturating_sub(tried) {
                    0 => BoardingRefusal::NoMoreCodes,
                    left => BoardingRefusal::WrongCode { left },
                };
                boarding_refused(context, rides, slot, reason);
            }
            _ => from.nothing(),
        }
    }

    /// P8.4: the secret shows that the parties met, `at` this time. Returns whether it was the right one.
    fn boarded(
        &mut self,
        shared: &mut MarketMut<'_>,
        slot: SlotRef,
        secret: [u8; 16],
        at: Timestamp,
    ) -> bool {
        let now = shared.context.now();
        let Some(agreement) = shared.rides.agreement_mut(&slot).filter(|agreement| agreement.is_firm())
        else {
            return false;
        };
        if agreement.board_hash() != Some(board_hash(&secret)) {
            return false;
        }
        if agreement.boarding_secret().is_some() {
            return true;
        }
        let (ride, to, agreement_id) =
            (agreement.bound.ride, agreement.counterparty(), agreement.bound.agreement);
        let kept = agreement.keep(SecretPurpose::Boarding, secret.to_vec());
        let progress = begin_trip(shared.rides, slot, at);
        let body = Boarded { to, issued: now, agreement_id, board_secret: secret, ext: Extensions::NONE };
        shared.rides_mut().sign_and_send(slot, body, [kept].into_iter().chain(progress));
        shared.context.clear_timer(Timer::EnRoute(slot));
        self.confirm_boarding(shared, slot);
        self.drop_off = None;
        // The offer of the free car may not have been withdrawn yet.
        self.withdraw(&mut shared.offers_mut());
        self.follow_drop_off(&mut shared.offers_mut());
        self.expect_end(shared.context, shared.peers, shared.offers, shared.rides, slot);
        shared.rides.set_ride(ride, RideState::InProgress, None, shared.context);
        true
    }
}

fn secret_in(frame: &Responder) -> Option<[u8; 16]> {
    frame.attachments.iter().find_map(|attachment| match attachment {
        Attachment::BoardingSecret(secret) => Some(*secret),
        _ => None,
    })
}

/// Ends the waiting at this time, unless the trip has begun already.
fn begin_trip(rides: &mut Rides, slot: SlotRef, at: Timestamp) -> Option<Record> {
    let agreement = rides.agreement_mut(&slot).filter(|agreement| !agreement.is_in_progress())?;
    let at = at.max(agreement.arrived_at.unwrap_or(at));
    agreement.phase = RideState::InProgress;
    agreement.boarded_at = Some(at);
    Some(Record::Progress { slot, phase: agreement.phase, wrong_codes: agreement.wrong_codes, at })
}

/// When the driver has typed the code that waits; without one, now.
fn typed_at(context: &Context, rides: &Rides, slot: SlotRef) -> Timestamp {
    let ask = rides.agreement(&slot).and_then(Agreement::typed_code);
    ask.map_or(context.now(), |ask| ask.body().issued.min(context.now()))
}

fn keep_code(context: &mut Context, rides: &mut Rides, slot: SlotRef, envelope: Vec<u8>) {
    let record = rides.agreement_mut(&slot).map(|agreement| agreement.keep(SecretPurpose::Code, envelope));
    context.persist(record);
}

/// Tells the user why the boarding code was not taken.
pub(crate) fn boarding_refused(
    context: &mut Context,
    rides: &mut Rides,
    slot: SlotRef,
    refusal: BoardingRefusal,
) {
    if refusal != BoardingRefusal::RiderUnreachable {
        keep_code(context, rides, slot, vec![0]);
    }
    if let Some(ride) = rides.agreement(&slot).map(|agreement| agreement.bound.ride) {
        context.tell(Update::BoardingRefused { ride, refusal });
    }
}
