//! What rests on the driver's word alone, because the rider's node was off: a boarding (P8.19), and the times of
//! the pickup (P8.20).

use std::sync::Arc;

use hailmesh_types::{Duration, Role, Timestamp};
use hailmesh_wire::{Ack, Arrived, BoardAsk, Boarded, Kind, RideState, Signed, Status, Verified};

use super::Rides;
use super::agreement::{Agreement, decoded};
use super::boarding::Boarding;
use crate::codes::Notice;
use crate::context::Context;
use crate::journal::{SecretPurpose, SlotRef};
use crate::update::Update;

/// A rider has not witnessed a step whose statement has come so much later than it was signed.
const WITNESS_DELAY_MAX: Duration = Duration::from_secs(15);

impl Agreement {
    /// Whether the ride is under way, and only the driver says that the passenger is in the car.
    pub(crate) fn runs_on_word(&self) -> bool {
        self.is_firm() && self.boarding() == Boarding::DriversWord
    }

    /// The BOARD_ASK with the code that this driver has typed last, while it has no answer.
    pub(crate) fn typed_code(&self) -> Option<Signed<BoardAsk>> {
        let envelope = self.secrets.get(&SecretPurpose::Code).filter(|_| self.boarding_secret().is_none())?;
        Signed::decode(Arc::<[u8]>::from(envelope.expose().as_slice())).ok()
    }

    /// When the driver says that the car arrived, if this rider has heard it only later.
    pub(crate) fn unwitnessed_arrival(&self) -> Option<Timestamp> {
        let arrived = decoded::<Arrived>(self.last_statement(Kind::Arrived, false)?)?;
        // The wait of a car that was elsewhere also begins long after its ARRIVED.
        let said_at = self.if_heard_late(arrived.body().issued, self.arrived_at?);
        said_at.filter(|_| !self.was_elsewhere)
    }

    /// When the driver says that the rider boarded, if this rider has heard it only later.
    pub(crate) fn unwitnessed_boarding(&self) -> Option<Timestamp> {
        let boarded = self.last_statement(Kind::Boarded, false).and_then(decoded::<Boarded>);
        let bill = self.complete.as_ref().map(|bill| bill.body().issued);
        let issued =
            self.right_code.map(|code| code.typed_at).or(boarded.map(|it| it.body().issued)).or(bill)?;
        self.if_heard_late(issued, self.boarded_at?)
    }

    /// A time of the driver's clock on the rider's, if it is long before `heard_at`. The ACK shows how the clocks differ.
    fn if_heard_late(&self, issued: Timestamp, heard_at: Timestamp) -> Option<Timestamp> {
        let ack = decoded::<Ack>(self.last_statement(Kind::Ack, false)?)?;
        let at = self.firm_at? + Duration::between(ack.body().issued, issued);
        (at + WITNESS_DELAY_MAX < heard_at).then_some(at)
    }
}

impl Rides {
    /// A rider keeps the first STATUS by which its driver has begun the ride, unless the boarding is proven.
    pub(crate) fn note_drivers_word(
        &mut self,
        slot: SlotRef,
        status: &Verified<Status>,
        context: &mut Context,
    ) {
        let Some(agreement) = self.agreements.get(&slot).filter(|agreement| agreement.role() == Role::Rider)
        else {
            return;
        };
        let mut entries =
            status.body().entries.iter().filter(|entry| entry.agreement_id == agreement.bound.agreement);
        // A statement that the rider lacks may be the BOARDED.
        let has_begun = entries.any(|entry| {
            entry.state == RideState::InProgress
                && (agreement.ended.is_some() || agreement.knows(&entry.own_last))
        });
        let is_first = agreement.firm_at.is_some() && agreement.count_heard(Kind::Status) == 0;
        let is_question = agreement.boarding() == Boarding::No;
        if !has_begun
            || !is_first
            || !(is_question || agreement.is_firm() && agreement.rests_on_riders_word())
        {
            return;
        }
        let ride = agreement.bound.ride;
        let is_open = agreement.is_firm();
        let record = self.note_theirs(slot, status, context);
        context.persist(record);
        context.tell(Update::Seen { ride });
        self.correct_end(slot, context);
        if is_open && is_question {
            context.tell(Notice::BoardingUnconfirmed { ride: self.name_of(ride) });
        }
    }
}
