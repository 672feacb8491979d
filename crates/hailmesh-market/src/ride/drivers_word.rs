//! What rests on the driver's word alone, because the rider's node was off: a boarding (P8.19), and the times of
//! the pickup (P8.20).

use std::sync::Arc;

use hailmesh_types::{Duration, Role, Timestamp};
use hailmesh_wire::{Ack, Arrived, BoardAsk, Boarded, Kind, RideState, Signed, Void};

use super::agreement::{Agreement, decoded};
use crate::journal::SecretPurpose;

/// A rider has not witnessed a step whose statement has come so much later than it was signed.
const WITNESS_DELAY_MAX: Duration = Duration::from_secs(15);

impl Agreement {
    /// Whether this driver has begun the ride, and lacks the boarding secret.
    pub(crate) fn is_unconfirmed(&self) -> bool {
        self.role() == Role::Driver && self.is_boarded() && self.boarding_secret().is_none()
    }

    /// The BOARD_ASK with the code that this driver has typed last, while it has no answer.
    pub(crate) fn typed_code(&self) -> Option<Signed<BoardAsk>> {
        let envelope = self.secrets.get(&SecretPurpose::Code).filter(|_| self.boarding_secret().is_none())?;
        Signed::decode(Arc::<[u8]>::from(envelope.expose().as_slice())).ok()
    }

    /// Whether the driver's VOID ends a ride that took place, by the boarding secret or by the driver's word.
    pub(crate) fn is_ridden(&self) -> bool {
        let void = self.last_statement(Kind::Void, self.role() == Role::Driver).and_then(decoded::<Void>);
        void.is_some_and(|void| {
            let secret = void.body().board_secret;
            void.body().ends_unconfirmed_ride() || secret.is_some() && secret == self.boarding_secret()
        })
    }

    /// Shows a ride as completed whose rider has cancelled while it boarded. Returns whether that is a change.
    pub(crate) fn follow_void(&mut self) -> bool {
        let is_ridden = self.is_ridden();
        let ended = self.ended.as_mut().filter(|_| is_ridden);
        ended.is_some_and(|ended| {
            std::mem::replace(&mut ended.shown, RideState::Completed) != RideState::Completed
        })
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
