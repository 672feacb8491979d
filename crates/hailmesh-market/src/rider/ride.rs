//! The driver's statements during a ride, as the rider's node handles them (P8).

use hailmesh_types::{AgreementId, Duration, PublicKey, Role, StatementId};
use hailmesh_wire::{
    Arrived, Attachment, BoardAsk, Boarded, EnRoute, Fault, Frame, FrameContent, Kind, RejectReason,
    RideState, Verified,
};
use subtle::ConstantTimeEq;

use super::Rider;
use crate::codes::Notice;
use crate::context::Context;
use crate::handshake::RiderEvent;
use crate::journal::{Record, SecretPurpose, SlotRef};
use crate::peers::Responder;
use crate::peers::frames::Rejection;
use crate::ride::agreement::RightCode;
use crate::ride::ending::EndingTerms;
use crate::ride::openings::Stage;
use crate::ride::{Rides, RidesMut};
use crate::shared::Shared;
use crate::update::Update;

/// The slot of ours that a driver's statement about an agreement belongs to.
pub(super) fn rider_slot(
    rides: &Rides,
    to: &mut Responder,
    agreement: &AgreementId,
    signer: &PublicKey,
) -> Option<SlotRef> {
    let slot = rides.slot_by_agreement(agreement).filter(|slot| {
        let agreement = rides.agreement(slot);
        agreement
            .is_some_and(|agreement| agreement.role() == Role::Rider && agreement.counterparty() == *signer)
    });
    if slot.is_none() {
        to.refuse(RejectReason::Unknown, Fault::new("P5.6", "agreement_id"));
    }
    slot
}

/// Compares the code in a driver's statement, and counts a wrong one (P8.6). Returns the boarding secret.
pub(super) fn check_code(
    context: &mut Context,
    rides: &mut Rides,
    slot: SlotRef,
    typed: [u8; 6],
    statement: StatementId,
) -> Result<[u8; 16], RejectReason> {
    let most = context.config().limits.wrong_codes;
    let agreement = rides.agreement_mut(&slot).ok_or(RejectReason::Unknown)?;
    let (code, secret) = agreement
        .secrets
        .get(&SecretPurpose::Code)
        .zip(agreement.boarding_secret())
        .ok_or(RejectReason::Unknown)?;
    if agreement.wrong_codes >= most {
        return Err(RejectReason::Rate);
    }
    if bool::from(code.expose().as_slice().ct_eq(&typed)) {
        return Ok(secret);
    }
    let slip = is_single_slip(code.expose(), &typed).then(|| agreement.keep_mistyped_code());
    let is_new = agreement.wrong_ask.replace(statement) != Some(statement);
    agreement.wrong_codes += u8::from(is_new);
    let is_last = agreement.wrong_codes >= most;
    let ride = agreement.bound.ride;
    let record = Record::Progress {
        slot,
        phase: agreement.phase,
        wrong_codes: agreement.wrong_codes,
        at: context.now(),
    };
    context.persist(std::iter::once(record).chain(slip.into_iter().flatten()));
    is_new.then(|| rides.name_earlier_code(slot, typed, context));
    if is_last {
        context.tell(Notice::BoardingLocked { ride: rides.name_of(ride), count: most });
    }
    Err(RejectReason::Bad)
}

/// Whether a typed code differs from the right one in one digit, or by a swap of two neighbours. Of a million guesses,
/// at most 59 do.
fn is_single_slip(code: &[u8], typed: &[u8]) -> bool {
    let wrong: Vec<usize> = (0..typed.len()).filter(|at| code.get(*at) != typed.get(*at)).collect();
    match wrong[..] {
        [_] => true,
        [left, right] => {
            left + 1 == right && code.get(left) == typed.get(right) && code.get(right) == typed.get(left)
        }
        _ => false,
    }
}

impl Rider {
    pub(crate) fn on_en_route(
        &self,
        shared: &mut RidesMut<'_>,
        to: &mut Responder,
        en_route: &Verified<EnRoute>,
    ) {
        let body = en_route.body();
        let Some(slot) = rider_slot(shared.rides, to, &body.agreement_id, en_route.signer()) else { return };
        shared.note_lateness(slot);
        let most = usize::from(shared.context.config().limits.en_route);
        let Some(agreement) = shared.rides.agreement_mut(&slot) else { return };
        if agreement.ended.is_some() || agreement.knows(&en_route.id()) {
            return to.nothing();
        }
        if !matches!(agreement.phase, RideState::Firm | RideState::EnRoute) {
            // Before FIRM, a refusal makes the driver repeat it. Later, an empty answer ends that.
            return if agreement.firm_at.is_none() {
                to.refuse(RejectReason::Busy, Fault::new("P8.2", "the ride is not firm"))
            } else {
                to.nothing()
            };
        }
        if agreement.count_heard(Kind::EnRoute) >= most {
            return to.refuse(RejectReason::Rate, Fault::new("P20", "number for this agreement"));
        }
        // If one EN_ROUTE has overtaken another, the later one counts.
        if agreement.en_route_at.is_none_or(|at| at <= body.issued) {
            agreement.en_route_at = Some(body.issued);
            agreement.eta = Some(body.eta);
            // The car may be much farther than its cell seemed (P7.25).
            shared.context.wake_search(agreement.bound.ride, shared.context.now());
        }
        let ride = agreement.bound.ride;
        let record = shared.rides.note_theirs(slot, en_route, shared.context);
        let progress = shared.rides.enter(slot, RideState::EnRoute, shared.context);
        shared.context.persist(record.into_iter().chain(progress));
        to.nothing();
        shared.rides.set_ride(ride, RideState::EnRoute, None, shared.context);
    }

    pub(crate) fn on_arrived(
        &self,
        shared: &mut RidesMut<'_>,
        to: &mut Responder,
        arrived: &Verified<Arrived>,
    ) {
        let Some(slot) = rider_slot(shared.rides, to, &arrived.body().agreement_id, arrived.signer()) else {
            return;
        };
        shared.note_lateness(slot);
        let most = usize::from(shared.context.config().limits.arrived);
        let now = shared.context.now();
        let Some(agreement) = shared.rides.agreement_mut(&slot) else { return };
        if agreement.firm_at.is_none() {
            return to.refuse(RejectReason::Busy, Fault::new("P8.3", "the ride is not firm"));
        }
        if agreement.ended.is_some() {
            return to.nothing();
        }
        if agreement.knows(&arrived.id()) {
            return shared.view().answer_with_opening(to, slot);
        }
        if agreement.count_heard(Kind::Arrived) >= most {
            return to.refuse(RejectReason::Rate, Fault::new("P20", "number for this agreement"));
        }
        let arrival = agreement.note_arrival(now, Some(arrived.body().cell));
        let ride = agreement.bound.ride;
        let is_late = agreement.is_in_progress();
        let elsewhere_m = agreement.elsewhere_m;
        shared.view().answer_with_opening(to, slot);
        let records = shared.rides.note_theirs(slot, arrived, shared.context).into_iter().chain(arrival);
        if is_late {
            // The ride went on without the ARRIVED; the receipt needs it where waiting is charged.
            return shared.context.persist(records);
        }
        let progress = shared.rides.enter(slot, RideState::Arrived, shared.context);
        shared.context.persist(records.chain(progress));
        shared.rides.set_ride(ride, RideState::Arrived, None, shared.context);
        if let Some(away_m) = elsewhere_m {
            shared.context.tell(Notice::ArrivedElsewhere { ride: shared.rides.name_of(ride), away_m });
        }
    }

    /// P8.6: the driver typed what the rider said.
    pub(crate) fn on_board_ask(&mut self, shared: &mut Shared, to: &mut Responder, ask: &Verified<BoardAsk>) {
        let Some(slot) = rider_slot(&shared.rides, to, &ask.body().agreement_id, ask.signer()) else {
            return;
        };
        let Some(agreement) = shared.rides.agreement_mut(&slot).filter(|agreement| agreement.is_firm())
        else {
            return to.refuse(RejectReason::Ended, Fault::new("P8.6", "the ride is not firm"));
        };
        // Only to the driver itself: a replayed question must not fetch the secret.
        if to.peer.is_some_and(|peer| peer != agreement.counterparty().to_peer_key()) {
            return to.refuse(RejectReason::Policy, Fault::new("P5.4", "peer"));
        }
        agreement.heard = shared.context.now();
        match (
            check_code(&mut shared.context, &mut shared.rides, slot, ask.body().code, ask.id()),
            shared.signing.signer(&slot.key),
        ) {
            (Ok(secret), _) => {
                let Some(agreement) = shared.rides.agreement_mut(&slot) else { return };
                agreement
                    .right_code
                    .get_or_insert(RightCode { typed_at: ask.body().issued, heard_at: shared.context.now() });
                let frame = Frame::new(FrameContent::None).with(Attachment::BoardingSecret(secret));
                to.answer(agreement.shown(Stage::OnBoard).fold(frame, Frame::with));
                // P8.19: a code comes by mail only from a driver who has driven off.
                if to.peer.is_none() {
                    self.enter_car(shared, to, slot, None);
                }
            }
            (Err(reason @ RejectReason::Bad), Some(signer)) => {
                let refusal = Rejection {
                    to: *ask.signer(),
                    about: ask.id(),
                    reason,
                    slot: None,
                    retry: Duration::ZERO,
                };
                to.note_fault(Fault::new("P8.6", "code"));
                shared.peers.reject(to, &signer, &refusal, &mut shared.context, &shared.signing);
            }
            (Err(reason), _) => to.refuse(reason, Fault::new("P8.6", "code")),
        }
    }

    pub(crate) fn on_boarded(
        &mut self,
        shared: &mut Shared,
        to: &mut Responder,
        boarded: &Verified<Boarded>,
    ) {
        let body = boarded.body();
        let Some(slot) = rider_slot(&shared.rides, to, &body.agreement_id, boarded.signer()) else { return };
        let Some(agreement) = shared.rides.agreement(&slot) else { return };
        if agreement.firm_at.is_none() {
            return to.refuse(RejectReason::Busy, Fault::new("P8.4", "the ride is not firm"));
        }
        if agreement.boarding_secret().is_none_or(|own| !bool::from(own.ct_eq(&body.board_secret))) {
            return to.refuse(RejectReason::Bad, Fault::new("P8.4", "board_secret"));
        }
        let to_driver = to.peer == Some(agreement.counterparty().to_peer_key());
        let shown = to_driver.then(|| agreement.shown(Stage::OnBoard)).into_iter().flatten();
        to.answer(shown.fold(Frame::new(FrameContent::None), Frame::with));
        let is_first = agreement.count_heard(Kind::Boarded) == 0;
        let record = is_first.then(|| shared.rides.note_theirs(slot, boarded, &shared.context)).flatten();
        self.enter_car(shared, to, slot, record);
    }

    /// The rider has boarded, as a right code, the driver's BOARDED or its COMPLETE shows.
    pub(super) fn enter_car(
        &mut self,
        shared: &mut Shared,
        to: &mut Responder,
        slot: SlotRef,
        record: Option<Record>,
    ) {
        let now = shared.context.now();
        let Some(agreement) = shared.rides.agreement_mut(&slot) else { return };
        let (ride, accept) = (agreement.bound.ride, agreement.bound.accept);
        if agreement.is_in_progress() {
            return shared.context.persist(record);
        }
        if agreement.ended.is_some() {
            // P8.22: the cancellation has crossed the boarding.
            agreement.boarded_at.get_or_insert(now);
            shared.context.persist(record);
            shared.rides.correct_end(slot, &mut shared.context);
            return shared.context.tell(Update::Seen { ride });
        }
        Self::begin_trip(&mut shared.rides_mut(), slot, record);
        self.apply(shared, to, slot, RiderEvent::Boarded { accept }, None, EndingTerms::default());
    }

    /// The ride is in progress from now on. `record` is stored with that.
    pub(super) fn begin_trip(shared: &mut RidesMut<'_>, slot: SlotRef, record: Option<Record>) {
        let Some(agreement) = shared.rides.agreement_mut(&slot) else { return };
        agreement.boarded_at.get_or_insert(shared.context.now());
        let ride = agreement.bound.ride;
        let progress = shared.rides.enter(slot, RideState::InProgress, shared.context);
        shared.context.persist(record.into_iter().chain(progress));
        shared.rides.set_ride(ride, RideState::InProgress, None, shared.context);
        shared.send_stops(slot);
    }
}
