//! The car that comes must be that of the credential (P27.3), and its driver hands over its card (P27.4).

use std::sync::Arc;

use hailmesh_types::{AgreementId, Duration, PeerKey, Role};
use hailmesh_wire::{CardFrame, RejectReason, RideState, VehicleCard};

use super::Vouched;
use super::credential::credential_of;
use crate::codes::Notice;
use crate::exchange::{About, Responder};
use crate::journal::{SecretPurpose, SlotRef};
use crate::output::{Event, Output};
use crate::ride::Agreement;
use crate::ride::agreement::CardState;
use crate::shared::Shared;

/// How long the rider does not ask that driver again, and how many such drivers it remembers.
pub(super) const MISSTATED_BAN_TIME: Duration = Duration::from_secs(3_600);
const MISSTATED_MAX: usize = 256;
/// A driver that still speaks so long after the ACK, and has not shown its vehicle, withholds it.
const VEHICLE_TIMEOUT: Duration = Duration::from_secs(25);
/// Least time between two questions for the card.
const CARD_RETRY_INTERVAL: Duration = Duration::from_secs(3);

pub(crate) fn vouched(one: &Agreement) -> Option<Vouched> {
    let credential = credential_of(&one.offer)?;
    let promised = credential.body().vehicle_commit;
    let shown = one.opening(SecretPurpose::Vehicle).and_then(|it| VehicleCard::from_opening(&it).ok());
    Some(Vouched {
        identity: credential.body().subject,
        issuer: *credential.signer(),
        vehicle: shown.filter(|shown| promised.is_some() && shown.credential_commit() == promised),
        card: match &one.card {
            CardState::Known(card) => Some(Arc::clone(card)),
            CardState::Unasked | CardState::Asked(_) | CardState::Wrong => None,
        },
        is_revoked: false,
    })
}

impl Shared {
    /// Whether the issuer has revoked the credential of this agreement's driver.
    pub(crate) fn is_revoked(&self, one: &Agreement) -> bool {
        let certificates = self.admission.certificates();
        credential_of(&one.offer).is_some_and(|it| certificates.is_revoked(it.signer(), it.body().serial))
    }

    /// Whether an issuer of this rider vouches for the driver, and for the vehicle that it has shown.
    pub(crate) fn is_vetted(&self, one: &Agreement) -> bool {
        let has_shown_vehicle = || vouched(one).is_some_and(|vouched| vouched.vehicle.is_some());
        one.is_driver_vouched && has_shown_vehicle() && !self.is_revoked(one)
    }

    /// P27.6: tells a rider, once, that the driver of its firm ride is revoked.
    pub(crate) fn warn_if_revoked(&mut self, slot: SlotRef) {
        let is_news = |one: &&Agreement| one.is_firm() && !one.was_told_revoked && self.is_revoked(one);
        let Some(one) = self.agreements.get(&slot).filter(is_news) else { return };
        let ride = self.name_of(one.bound.ride);
        let notice = if one.is_in_progress() {
            Notice::DriverRevokedOnBoard { ride }
        } else {
            Notice::DriverRevoked { ride }
        };
        if let Some(one) = self.agreements.get_mut(&slot) {
            one.was_told_revoked = true;
        }
        self.tell(notice);
    }

    /// The vehicle of a driver's profile, with what ties it to the credential.
    pub(crate) fn vehicle_to_show(&self, vehicle: &VehicleCard) -> VehicleCard {
        let Some(member) = &self.coop.member else { return vehicle.clone() };
        let (photo, credential_salt) = (Some(member.card.hash()), Some(*member.salt.expose()));
        VehicleCard { photo, credential_salt, ..vehicle.clone() }
    }

    /// A rider checks the car of its slot, and asks for the card while it lacks it. Returns whether it must leave
    /// that car.
    pub(crate) fn is_other_vehicle(&mut self, slot: SlotRef) -> bool {
        let now = self.now;
        let Some(one) = self.agreements.get_mut(&slot).filter(|one| one.is_firm()) else { return false };
        let is_bound = credential_of(&one.offer).is_some_and(|it| it.body().vehicle_commit.is_some());
        if !is_bound || matches!(one.card, CardState::Known(_) | CardState::Wrong) {
            return false;
        }
        let Some(Vouched { identity, vehicle, .. }) = vouched(one) else { return false };
        if let Some(vehicle) = vehicle {
            let is_due = !matches!(one.card, CardState::Asked(at) if now < at + CARD_RETRY_INTERVAL);
            if is_due && vehicle.photo.is_some() {
                one.card = CardState::Asked(now);
                let (peer, addrs, who) = (one.peer(), one.addrs.clone(), CardFrame::Who(one.bound.agreement));
                self.begin_exchange(peer, addrs, who.encode(), About::Card(slot));
            }
            return false;
        }
        // The rider is about to get in when the car is there.
        let is_withheld = one.phase == RideState::Arrived
            || one.firm_at.is_some_and(|at| one.heard > at.max(self.started) + VEHICLE_TIMEOUT);
        if one.is_in_progress() || !(is_withheld || one.secrets.contains_key(&SecretPurpose::Vehicle)) {
            return false;
        }
        if self.coop.misstated.len() >= MISSTATED_MAX {
            self.coop.misstated.pop_front();
        }
        self.coop.misstated.push_back((identity, now));
        true
    }

    /// A driver answers WHO, to the rider of a firm ride alone.
    pub(crate) fn answer_who(&mut self, to: &mut Responder, peer: PeerKey, agreement: &AgreementId) {
        if !self.exchanges.begun.take(&peer, self.now) {
            return to.refuse(RejectReason::Rate);
        }
        let one = self.slot_by_agreement(agreement).and_then(|slot| self.agreements.get(&slot));
        let one = one.filter(|one| one.role() == Role::Driver && one.is_firm() && one.peer() == peer);
        let (Some(one), Some(member)) = (one, &self.coop.member) else {
            return to.refuse(RejectReason::Unknown);
        };
        if !self.exchanges.statuses.take(&one.counterparty(), self.now) {
            return to.refuse(RejectReason::Rate);
        }
        let frame = CardFrame::Card(member.card.clone()).encode();
        if let Some(exchange) = to.defer() {
            self.out(Output::Reply { exchange, frame });
        }
    }

    /// A rider takes the card that the checked vehicle names.
    pub(crate) fn take_card(&mut self, slot: SlotRef, frame: &[u8]) {
        let Ok(CardFrame::Card(card)) = CardFrame::decode(frame) else { return };
        let Some(one) = self.agreements.get_mut(&slot) else { return };
        if vouched(one).and_then(|it| it.vehicle?.photo) == Some(card.hash()) {
            one.card = CardState::Known(Arc::new(card));
            let ride = one.bound.ride;
            self.notify(Event::Seen { ride });
        } else if matches!(one.card, CardState::Asked(_)) {
            one.card = CardState::Wrong;
        }
    }
}
