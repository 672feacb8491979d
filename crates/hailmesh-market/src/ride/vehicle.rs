//! The car that comes must be that of the credential (P27.3), and its driver hands over its card (P27.4).

use std::sync::Arc;

use hailmesh_types::{AgreementId, Duration, PeerKey, Role};
use hailmesh_wire::{CardFrame, Fault, RejectReason, RideState, VehicleCard};

use super::agreement::CardState;
use super::{Agreement, Rides, RidesMut, RidesView};
use crate::codes::Notice;
use crate::context::Context;
use crate::coop::credential::credential_of;
use crate::coop::{Coop, Vouched};
use crate::journal::{SecretPurpose, SlotRef};
use crate::output::Output;
use crate::peers::{About, Peers, Responder};
use crate::update::Update;

/// A driver that still speaks so long after the ACK, and has not shown its vehicle, withholds it.
const VEHICLE_TIMEOUT: Duration = Duration::from_secs(25);
/// Minimum time between two questions for the card.
const CARD_RETRY_INTERVAL: Duration = Duration::from_secs(3);

pub(crate) fn vouched(agreement: &Agreement) -> Option<Vouched> {
    let credential = credential_of(&agreement.offer)?;
    let promised = credential.body().vehicle_commit;
    let shown = agreement.opening(SecretPurpose::Vehicle).and_then(|it| VehicleCard::from_opening(&it).ok());
    Some(Vouched {
        identity: credential.body().subject,
        issuer: *credential.signer(),
        vehicle: shown.filter(|shown| promised.is_some() && shown.credential_commit() == promised),
        card: match &agreement.card {
            CardState::Known(card) => Some(Arc::clone(card)),
            CardState::Unasked | CardState::Asked(_) | CardState::Wrong => None,
        },
        is_revoked: false,
    })
}

impl Rides {
    /// A rider takes the card that the checked vehicle names.
    pub(crate) fn take_card(&mut self, slot: SlotRef, frame: &[u8], context: &mut Context) {
        let Ok(CardFrame::Card(card)) = CardFrame::decode(frame) else { return };
        let Some(agreement) = self.agreements.get_mut(&slot) else { return };
        if vouched(agreement).and_then(|it| it.vehicle?.photo) == Some(card.hash()) {
            agreement.card = CardState::Known(Arc::new(card));
            let ride = agreement.bound.ride;
            context.tell(Update::Seen { ride });
        } else if matches!(agreement.card, CardState::Asked(_)) {
            agreement.card = CardState::Wrong;
        }
    }

    /// A rider checks the car of its slot, and asks for the card while it lacks it. Returns whether it must leave
    /// that car.
    pub(crate) fn is_other_vehicle(
        &mut self,
        slot: SlotRef,
        context: &mut Context,
        coop: &mut Coop,
        peers: &mut Peers,
    ) -> bool {
        let now = context.now();
        let Some(agreement) = self.agreements.get_mut(&slot).filter(|agreement| agreement.is_firm()) else {
            return false;
        };
        let is_bound = credential_of(&agreement.offer).is_some_and(|it| it.body().vehicle_commit.is_some());
        if !is_bound || matches!(agreement.card, CardState::Known(_) | CardState::Wrong) {
            return false;
        }
        let Some(Vouched { identity, vehicle, .. }) = vouched(agreement) else { return false };
        if let Some(vehicle) = vehicle {
            let is_due = !matches!(agreement.card, CardState::Asked(at) if now < at + CARD_RETRY_INTERVAL);
            if is_due && vehicle.photo.is_some() {
                agreement.card = CardState::Asked(now);
                let (peer, addrs, who) =
                    (agreement.peer(), agreement.addrs.clone(), CardFrame::Who(agreement.bound.agreement));
                peers.begin_exchange(peer, addrs, who.encode(), About::Card(slot), context);
            }
            return false;
        }
        // The rider is about to get in when the car is there.
        let is_withheld = agreement.phase == RideState::Arrived
            || agreement
                .firm_at
                .is_some_and(|at| agreement.heard > at.max(context.started()) + VEHICLE_TIMEOUT);
        if agreement.is_in_progress()
            || !(is_withheld || agreement.secrets.contains_key(&SecretPurpose::Vehicle))
        {
            return false;
        }
        coop.note_misstated(identity, context);
        true
    }
}

impl RidesView<'_> {
    /// Whether the issuer has revoked the credential of this agreement's driver.
    pub(crate) fn is_revoked(&self, agreement: &Agreement) -> bool {
        let certificates = self.offers.admission().certificates();
        credential_of(&agreement.offer)
            .is_some_and(|it| certificates.is_revoked(it.signer(), it.body().serial))
    }

    /// Whether an issuer of this rider vouches for the driver, and for the vehicle that it has shown.
    pub(crate) fn is_vetted(&self, agreement: &Agreement) -> bool {
        let has_shown_vehicle = || vouched(agreement).is_some_and(|vouched| vouched.vehicle.is_some());
        agreement.is_driver_vouched && has_shown_vehicle() && !self.is_revoked(agreement)
    }
}

impl RidesMut<'_> {
    /// P27.6: tells a rider, once, that the driver of its firm ride is revoked.
    pub(crate) fn warn_if_revoked(&mut self, slot: SlotRef) {
        let is_news = |agreement: &&Agreement| {
            agreement.is_firm() && !agreement.has_warned_of_revocation && self.view().is_revoked(agreement)
        };
        let Some(agreement) = self.rides.agreements.get(&slot).filter(is_news) else { return };
        let ride = self.rides.name_of(agreement.bound.ride);
        let notice = if agreement.is_in_progress() {
            Notice::DriverRevokedOnBoard { ride }
        } else {
            Notice::DriverRevoked { ride }
        };
        if let Some(agreement) = self.rides.agreements.get_mut(&slot) {
            agreement.has_warned_of_revocation = true;
        }
        self.context.tell(notice);
    }

    /// A driver answers WHO, to the rider of a firm ride alone. WHO may also bring the alias of an ended ride.
    pub(crate) fn answer_who(&mut self, to: &mut Responder, peer: PeerKey, agreement: &AgreementId) {
        if !self.peers.allows_exchange(&peer, self.context) {
            return to.refuse(RejectReason::Rate, Fault::new("P20", "rate of exchanges"));
        }
        if self.follow_seeker(peer, agreement) {
            // The seeker asks again until the STATUS has reached it.
            return to.refuse(RejectReason::Busy, Fault::new("P26.3", "a STATUS follows"));
        }
        let agreement =
            self.rides.slot_by_agreement(agreement).and_then(|slot| self.rides.agreements.get(&slot));
        let agreement = agreement.filter(|agreement| {
            agreement.role() == Role::Driver && agreement.is_firm() && agreement.peer() == peer
        });
        let (Some(agreement), Some(member)) = (agreement, self.coop.member()) else {
            return to.refuse(RejectReason::Unknown, Fault::new("P27.4", "agreement_id"));
        };
        if !self.peers.allows_status(&agreement.counterparty(), self.context) {
            return to.refuse(RejectReason::Rate, Fault::new("P20", "rate of WHO"));
        }
        let frame = CardFrame::Card(member.card.clone()).encode();
        if let Some(exchange) = to.defer() {
            self.context.out(Output::Reply { exchange, frame });
        }
    }
}
