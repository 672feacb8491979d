//! Who is shown what, and when: the pickup, names, the destination and the car (P8.7).
//!
//! Both sides have committed to these places and cards in what they signed. An opening shows what is behind
//! such a commitment.

use hailmesh_types::Role;
use hailmesh_wire::{
    Attachment, ContactCard, DecodeError, DropPlace, Fault, Frame, FrameContent, Kind, Opening, PickupPlace,
    Purpose, VehicleCard, commit, short_form,
};

use super::agreement::{Agreement, opening_bytes};
use super::{Rides, RidesView};
use crate::context::Context;
use crate::journal::{SecretPurpose, SlotRef};
use crate::peers::Responder;
use crate::timers::Timer;
use crate::update::Update;

/// How far a driver has come, as its rider's node knows. It sees what belongs to that stage and what came
/// before, for it may have missed that.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Stage {
    /// Its node has asked where to come.
    Coming,
    /// It is at the pickup.
    There,
    /// The rider has boarded.
    OnBoard,
}

impl Agreement {
    /// What a rider shows its driver at this stage.
    pub(crate) fn shown(&self, stage: Stage) -> impl Iterator<Item = Attachment> {
        let pickup = self.opening(SecretPurpose::Pickup).map(Attachment::PickupOpening);
        // Who asks for someone else may be asleep when the car arrives (P30.12).
        let contact =
            self.opening(SecretPurpose::Contact).filter(|_| stage >= Stage::There || self.is_for_passenger());
        let contact = both_forms(Purpose::Contact, contact).map(Attachment::ContactOpening);
        let drop = self.opening(SecretPurpose::Drop).map(Attachment::DropOpening);
        pickup.into_iter().chain(contact).chain(drop.filter(|_| stage == Stage::OnBoard))
    }

    /// What a driver shows its rider.
    pub(crate) fn vehicle_shown(&self) -> impl Iterator<Item = Attachment> {
        both_forms(Purpose::Vehicle, self.opening(SecretPurpose::Vehicle)).map(Attachment::VehicleOpening)
    }

    /// The opening in an attachment, if this side lacks it. It must be what the other side has committed to.
    fn lacking<'a>(&self, attachment: &'a Attachment) -> Option<Result<(SecretPurpose, &'a Opening), Fault>> {
        let confirm = self.confirm.as_ref().map(|confirm| confirm.body());
        let (purpose, promised, kept, opening, field) = match (self.role(), attachment) {
            (Role::Driver, Attachment::PickupOpening(opening)) => {
                if let Err(error) = PickupPlace::from_opening(opening) {
                    return Some(Err((&error).into()));
                }
                (Purpose::Pickup, confirm?.pickup_commit, SecretPurpose::Pickup, opening, "pickup_commit")
            }
            (Role::Driver, Attachment::ContactOpening(opening)) => (
                Purpose::Contact,
                self.pickup()?.contact,
                SecretPurpose::Contact,
                opening,
                "contact commitment",
            ),
            (Role::Driver, Attachment::DropOpening(opening)) => {
                (Purpose::Drop, confirm?.drop_commit?, SecretPurpose::Drop, opening, "drop_commit")
            }
            (Role::Rider, Attachment::VehicleOpening(opening)) => (
                Purpose::Vehicle,
                self.accept.body().vehicle_commit,
                SecretPurpose::Vehicle,
                opening,
                "vehicle_commit",
            ),
            _ => return None,
        };
        let checked = || {
            (commit(purpose, opening) == promised).then_some((kept, opening)).ok_or(Fault::new("P5.3", field))
        };
        (!self.secrets.contains_key(&kept)).then(checked)
    }
}

/// Why the content of an opening cannot be read. It is kept all the same: the commitment allows no other.
fn content_fault(purpose: SecretPurpose, opening: &Opening) -> Option<Fault> {
    let (name, error) = match purpose {
        SecretPurpose::Contact => ("contact", ContactCard::from_opening(opening).err()?),
        SecretPurpose::Drop => ("drop", DropPlace::from_opening(opening).err()?),
        SecretPurpose::Vehicle => ("vehicle", VehicleCard::from_opening(opening).err()?),
        _ => return None,
    };
    Some(Fault::from(&DecodeError::new(error.clause, format!("{name} {}", error.what))))
}

/// A card behind its short form, if it has one. A reader that counts bytes takes the first, others the last.
fn both_forms(purpose: Purpose, card: Option<Opening>) -> impl Iterator<Item = Opening> {
    card.as_ref().and_then(|card| short_form(purpose, card)).into_iter().chain(card)
}

impl Rides {
    /// Takes the openings that this side lacks: the pickup comes with the answer to the driver's first STATUS, the
    /// contact with that to ARRIVED, the destination with boarding, the vehicle with ACK, and all with a later
    /// STATUS when the message that should have brought them was lost.
    pub(crate) fn take_openings(&mut self, slot: SlotRef, from: &Responder, context: &mut Context) {
        // An answer may come after the end. Then nobody goes there any more.
        let Some(agreement) = self.agreements.get_mut(&slot).filter(|agreement| agreement.is_firm()) else {
            return;
        };
        let mut records = Vec::new();
        // The pickup commits to the contact, so it comes first. Of a card, the last form is the whole one.
        let (pickups, others): (Vec<_>, Vec<_>) = from
            .attachments
            .iter()
            .partition(|attachment| matches!(attachment, Attachment::PickupOpening(_)));
        for attachment in pickups.into_iter().chain(others.into_iter().rev()) {
            let Some(checked) = agreement.lacking(attachment) else { continue };
            let Ok((purpose, opening)) = checked.map_err(|fault| context.note_refusal("opening", fault))
            else {
                continue;
            };
            if let Some(fault) = content_fault(purpose, opening) {
                context.note_refusal("opening", fault);
            }
            records.push(agreement.keep(purpose, opening_bytes(opening)));
            agreement.has_new_place |= matches!(purpose, SecretPurpose::Pickup | SecretPurpose::Drop);
            if let Some(place) = agreement.pickup().filter(|_| purpose == SecretPurpose::Pickup) {
                agreement.addrs = place.addrs.clone();
                context.set_timer(Timer::EnRoute(slot), context.now());
                context.set_timer(Timer::Status(slot), context.now() + context.config().timers.status);
            }
        }
        if !records.is_empty() {
            let ride = agreement.bound.ride;
            context.persist(records);
            context.tell(Update::Seen { ride });
        }
    }
}

impl RidesView<'_> {
    /// What the peer needs at this stage of the ride (P8.7), as far as it may have it.
    pub(super) fn due_openings(&self, slot: SlotRef, to: &Responder) -> Vec<Attachment> {
        let Some(agreement) = self.rides.agreements.get(&slot).filter(|agreement| agreement.is_firm()) else {
            return Vec::new();
        };
        let soon = self.context.config().timers.status;
        match agreement.role() {
            Role::Rider if to.peer != Some(agreement.counterparty().to_peer_key()) => Vec::new(),
            Role::Rider if agreement.is_in_progress() => {
                // P8.21: a driver who has begun on its own word lacks the secret. The rider's word alone gives none.
                let is_due = !agreement.rests_on_riders_word() || agreement.has_drivers_word();
                let secret = agreement
                    .boarding_secret()
                    .filter(|_| is_due && agreement.count_heard(Kind::Boarded) == 0);
                agreement.shown(Stage::OnBoard).chain(secret.map(Attachment::BoardingSecret)).collect()
            }
            // The rider's phone may be locked when the car arrives, and an issuer knows who this driver is.
            Role::Rider if self.is_vetted(agreement) => agreement.shown(Stage::There).collect(),
            // A stranger who is not here yet need not know who waits. Nor does a car that is here at once,
            // for the next STATUS brings it: names would cost a collector nothing but a lie.
            Role::Rider
                if agreement.is_car_there()
                    && agreement.firm_at.is_some_and(|at| at + soon <= self.context.now()) =>
            {
                agreement.shown(Stage::There).collect()
            }
            Role::Rider => agreement.shown(Stage::Coming).collect(),
            Role::Driver if to.peer == Some(agreement.peer()) => agreement.vehicle_shown().collect(),
            Role::Driver => Vec::new(),
        }
    }

    /// A statement about a slot has arrived: answers with the openings that are due.
    pub(crate) fn answer_with_opening(&self, to: &mut Responder, slot: SlotRef) {
        let frame = Frame::new(FrameContent::None);
        to.answer(self.due_openings(slot, to).into_iter().fold(frame, Frame::with));
    }
}
