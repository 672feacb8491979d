//! Statements about an agreement: signed, stored, and sent until they arrive.

use hailmesh_types::{AgreementId, PeerKey, Role, Text};
use hailmesh_wire::{Body, Dispute, Extensions, Fault, Kind, Rating, RejectReason, RideState, Verified};

use super::possible::PossibleAction;
use super::{Rides, RidesMut};
use crate::action::Response;
use crate::codes::{Notice, Refusal};
use crate::context::Context;
use crate::journal::{Record, RideId, SlotRef};
use crate::peers::Responder;

/// Maximum number of statements that a slot keeps of a kind that one party signs once. One more shows a
/// contradiction; those after it show nothing new.
const SINGLE_MAX: usize = 3;

impl Rides {
    /// The ride is in another phase, which neither binds nor frees a slot.
    pub(crate) fn enter(&mut self, slot: SlotRef, phase: RideState, context: &Context) -> Option<Record> {
        let agreement = self.agreements.get_mut(&slot)?;
        agreement.phase = phase;
        Some(Record::Progress { slot, phase, wrong_codes: agreement.wrong_codes, at: context.now() })
    }

    /// Keeps a statement of the other side with the slot, unless it is there already or there are
    /// enough of its kind.
    pub(crate) fn note_theirs<T: Body>(
        &mut self,
        slot: SlotRef,
        statement: &Verified<T>,
        context: &Context,
    ) -> Option<Record> {
        let agreement = self.agreements.get_mut(&slot)?;
        agreement.heard = context.now();
        // The other kinds have limits of their own (P20).
        let is_single =
            matches!(T::KIND, Kind::Confirm | Kind::Release | Kind::Void | Kind::Cosign | Kind::Boarded);
        if is_single && agreement.count_heard(T::KIND) >= SINGLE_MAX {
            return None;
        }
        agreement.note(statement, false)
    }
}

impl RidesMut<'_> {
    /// Signs a statement about an agreement, stores it, and sends it until it arrives. Does nothing
    /// if the key of the slot signs no more.
    pub(crate) fn sign_and_send<T: Body>(
        &mut self,
        slot: SlotRef,
        body: T,
        more: impl IntoIterator<Item = Record>,
    ) -> Option<Verified<T>> {
        let signer = self.signing.signer(&slot.key)?;
        let statement = self.signing.sign(&signer, body);
        let mut records: Vec<Record> = Vec::new();
        records.extend(
            self.rides.agreements.get_mut(&slot).and_then(|agreement| agreement.note(&statement, true)),
        );
        records.extend(more);
        records.extend(self.queue(slot, T::KIND, statement.id(), statement.bytes(), self.context.now()));
        self.context.persist(records);
        self.send_stored(&mut Responder::none(), slot, statement.id());
        Some(statement)
    }

    /// The other side of a slot now uses this peer. Its signature proves it, so answers go there,
    /// also after a restart (W12). If it moves more often than P20 allows, a later statement moves
    /// it.
    pub(crate) fn follow_peer(&mut self, slot: SlotRef, peer: Option<PeerKey>) {
        let (Some(peer), Some(agreement)) = (peer, self.rides.agreements.get(&slot)) else { return };
        // A statement of the rider's earlier run may come late, and must not lead away from the present run.
        let is_stale = !self.peers.is_connected(&peer) && self.peers.is_connected(&agreement.bound.peer);
        // A driver's transport identity is its key (P3.1): no other peer speaks for it.
        if agreement.role() == Role::Driver && !is_stale {
            self.move_peer(slot, peer);
        }
    }

    /// P26.3: after the end, a driver may have a new key, and so another transport identity. Only a statement that no
    /// stranger can have seen proves that: a fresh STATUS, or a new note.
    pub(crate) fn follow_new_key(&mut self, slot: SlotRef, peer: Option<PeerKey>) {
        let (Some(peer), Some(agreement)) = (peer, self.rides.agreements.get(&slot)) else { return };
        if agreement.role() == Role::Rider
            && agreement.ended.is_some()
            && !self.peers.is_connected(&agreement.peer())
        {
            self.move_peer(slot, peer);
        }
    }

    pub(super) fn move_peer(&mut self, slot: SlotRef, peer: PeerKey) {
        let Some(agreement) = self.rides.agreements.get_mut(&slot) else { return };
        if agreement.bound.peer != peer && self.peers.allows_move(&agreement.bound.counterparty, self.context)
        {
            agreement.bound.peer = peer;
            self.rides.outbox.redirect(&slot, peer, self.context.now());
            self.context.persist([Record::Peer { slot, peer }]);
            self.rides.arm_outbox(self.context);
        }
    }

    /// NO_SHOW, DISPUTE and RATING of the other side become part of the receipt (P6.19).
    pub(crate) fn on_opinion<T: Body>(
        &mut self,
        to: &mut Responder,
        agreement: &AgreementId,
        statement: &Verified<T>,
    ) {
        let limits = &self.context.config().limits;
        let most = usize::from(if T::KIND == Kind::Rating { limits.ratings } else { limits.disputes });
        let slot = self.rides.slot_by_agreement(agreement);
        let agreement = slot.and_then(|slot| self.rides.agreements.get(&slot));
        let Some(agreement) = agreement.filter(|agreement| agreement.counterparty() == *statement.signer())
        else {
            return to.refuse(RejectReason::Unknown, Fault::new("P5.6", "agreement_id"));
        };
        if !agreement.knows(&statement.id()) && agreement.count_heard(T::KIND) >= most {
            return to.refuse(RejectReason::Rate, Fault::new("P20", "number for this agreement"));
        }
        let (slot, ride, role) = (agreement.slot(), agreement.bound.ride, agreement.role());
        self.follow_peer(slot, to.peer);
        let record = self.rides.note_theirs(slot, statement, self.context);
        if T::KIND == Kind::Dispute && record.is_some() {
            let by = if role == Role::Driver { Role::Rider } else { Role::Driver };
            self.context.tell(Notice::Disputed { ride: self.rides.name_of(ride), by });
        }
        self.context.persist(record);
        self.rides.correct_end(slot, self.context);
        to.nothing();
    }

    /// P8.14: the user disputes a ride, during it or afterwards.
    pub(crate) fn dispute_ride(&mut self, ride: RideId, text: Text<256>) -> Result<Response, Refusal> {
        let slot = self.view().permit(ride, PossibleAction::Dispute)?;
        if self.dispute(slot, text) { Ok(Response::Ride(ride)) } else { Err(Refusal::TooManyDisputes) }
    }

    /// Signs a DISPUTE of the driver's bill, or else of the last statement of the other side, unless
    /// there were too many.
    pub(crate) fn dispute(&mut self, slot: SlotRef, text: Text<256>) -> bool {
        let Some(agreement) = self.rides.agreements.get(&slot).filter(|it| self.view().may_dispute(it))
        else {
            return false;
        };
        let bill = agreement.complete.as_ref().filter(|_| agreement.role() == Role::Rider);
        let about = bill.map(|bill| bill.id()).or_else(|| agreement.last_heard().map(|stored| stored.id));
        let Some(about) = about else { return false };
        let body = Dispute {
            to: agreement.counterparty(),
            issued: self.context.now(),
            agreement_id: agreement.bound.agreement,
            about,
            code: 1,
            text,
            ext: Extensions::NONE,
        };
        let is_signed = self.sign_and_send(slot, body, []).is_some();
        self.rides.correct_end(slot, self.context);
        is_signed
    }

    /// P8.12: rates the other side, once per ride.
    pub(crate) fn rate(&mut self, ride: RideId, stars: u8, text: Text<140>) -> Result<Response, Refusal> {
        if !(1..=5).contains(&stars) {
            return Err(Refusal::StarsOutOfBounds { value: stars });
        }
        let slot = self.view().permit(ride, PossibleAction::Rate)?;
        let agreement = self.rides.agreements.get(&slot).ok_or(Refusal::UnknownRide { ride })?;
        let body = Rating {
            to: agreement.counterparty(),
            issued: self.context.now(),
            agreement_id: agreement.bound.agreement,
            complete_id: agreement.complete.as_ref().map(|complete| complete.id()),
            stars,
            tags: 0,
            text,
            ext: Extensions::NONE,
        };
        match self.sign_and_send(slot, body, []) {
            Some(_) => Ok(Response::Ride(ride)),
            None => Err(Refusal::KeyErased),
        }
    }
}
