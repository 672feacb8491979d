//! The change file: a rider's change and the driver's acceptance of it (P30.10). It stands beside the receipt.

use std::sync::Arc;

use hailmesh_types::{Duration, Money, PublicKey, Timestamp};

use crate::codec::{self, Bytes, U8, record};
use crate::limits::STATEMENT_BYTES_MAX;
use crate::route::RouteNote;
use crate::{Complete, DecodeError, NetworkId, Note, NoteContent, Receipt, Signed};

record! {
    /// A change file: the change note and its answer. **[`ChangeProof::verify`] checks them**, decoding does not.
    pub struct ChangeProof ("P30.10") {
        /// The format tag, 2; a payment file begins with 1.
        format: u8 as U8<2, 2>,
        change: Vec<u8> as Bytes<STATEMENT_BYTES_MAX>,
        answer: Vec<u8> as Bytes<STATEMENT_BYTES_MAX>,
    }
}

/// What both sides have signed in a change.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct ChangeFacts {
    /// The number of the change within its ride, from 1.
    pub number: u8,
    /// The fare of the whole ride, without waiting.
    pub total: Money,
    /// The fare of the ACCEPT.
    pub before: Money,
    /// The length of the whole ride, metres.
    pub dist_m: u32,
    /// The expected duration of the whole ride.
    pub ride_time: Duration,
    /// When the rider signed the change, by the rider's clock.
    pub asked_at: Timestamp,
    /// When the driver accepted the change, by the driver's clock.
    pub accepted_at: Timestamp,
}

impl ChangeProof {
    /// Builds a change file from the envelopes of the change note and its answer.
    #[must_use]
    pub fn new(change: &[u8], answer: &[u8]) -> Self {
        Self { format: 2, change: change.to_vec(), answer: answer.to_vec() }
    }

    /// The bytes of the file.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        codec::encode::<Self>(self)
    }

    /// Decodes a change file without verifying its notes.
    ///
    /// # Errors
    /// When it is not the canonical encoding of a change file.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        codec::decode::<Self>(bytes)
    }

    /// Checks the file against the receipt of its ride.
    ///
    /// # Errors
    /// When the receipt is invalid, the notes are no accepted change of that ride, or its bill rests on another.
    pub fn verify(&self, receipt: &Receipt) -> Result<ChangeFacts, DecodeError> {
        let refusal = |what| DecodeError::new("P30.10", what);
        let facts = receipt.verify(&[])?;
        let note = |bytes: &[u8], from: PublicKey, to: PublicKey| {
            let note = Signed::<Note>::decode(bytes)?.verify()?;
            let found = (note.network(), *note.signer(), note.body().to, note.body().agreement_id);
            let is_of_ride = found == (NetworkId::of(&facts.network), from, to, facts.agreement);
            is_of_ride
                .then_some(note)
                .ok_or_else(|| refusal("a note is by somebody else, or about another ride"))
        };
        let asked = note(&self.change, facts.rider, facts.driver)?;
        let answer = note(&self.answer, facts.driver, facts.rider)?;
        let Some(NoteContent::Route(RouteNote::Change(change))) = asked.body().read() else {
            return Err(refusal("its first note is no change"));
        };
        if answer.body().read() != Some(NoteContent::Route(RouteNote::Answer(asked.id(), true))) {
            return Err(refusal("its second note does not accept the change"));
        }
        let mut bills =
            receipt.statements.iter().filter_map(|it| Signed::<Complete>::decode(Arc::clone(it)).ok());
        // A bill that names no change does not undo the driver's acceptance.
        if bills.any(|bill| bill.body().ext.billed_change().is_some_and(|billed| billed != asked.id())) {
            return Err(refusal("the bill rests on another change"));
        }
        let money = |amount| Money { amount, currency: facts.fare.1 };
        Ok(ChangeFacts {
            number: change.number,
            total: money(change.total),
            before: money(facts.fare.0),
            dist_m: change.dist,
            ride_time: change.ride_time,
            asked_at: asked.body().issued,
            accepted_at: answer.body().issued,
        })
    }
}
