//! The payment file: the driver's word that a ride is paid, and to whom (P26.7). It stands beside the receipt,
//! which is complete before the payment.

use std::sync::Arc;

use hailmesh_types::{Money, Private, PublicKey, Timestamp};

use crate::codec::{self, Bytes, U8, record};
use crate::limits::STATEMENT_BYTES_MAX;
use crate::{
    DecodeError, MovementKind, NetworkId, Note, NoteContent, PaymentMethod, PaymentTotals, ReceiptFacts,
    Signed, Verified,
};

const CLAUSE: &str = "P26.7";

/// A payment file: the paid and payee notes, byte for byte. **[`Payment::verify`] checks them**, decoding does not.
#[derive(Clone, PartialEq, Eq)]
pub struct Payment {
    /// The driver's last note about the payment.
    pub paid: Arc<[u8]>,
    /// The driver's last note that records a payment, if `paid` records a refund.
    pub before_refund: Option<Arc<[u8]>>,
    /// The driver's first payee note, if there was one and it is not erased.
    pub payee: Option<Arc<[u8]>>,
}

record! {
    /// A payment file as encoded.
    struct RawPayment ("P26.7") {
        /// The version of the container.
        version: u8 as U8<1, 1>,
        /// An envelope.
        paid: Vec<u8> as Bytes<STATEMENT_BYTES_MAX>,
        /// An envelope.
        payee: Option<Vec<u8>> as Option<Bytes<STATEMENT_BYTES_MAX>>,
    }
}

record! {
    /// A payment file whose last note records a refund, as encoded.
    struct RawRefundedPayment ("P26.7") {
        /// The format tag; a change file begins with 2, and a correction file with 3.
        format: u8 as U8<4, 4>,
        /// An envelope.
        paid: Vec<u8> as Bytes<STATEMENT_BYTES_MAX>,
        /// An envelope.
        before_refund: Vec<u8> as Bytes<STATEMENT_BYTES_MAX>,
        /// An envelope.
        payee: Option<Vec<u8>> as Option<Bytes<STATEMENT_BYTES_MAX>>,
    }
}

/// The driver's signed claims in a verified payment file. No bank has confirmed them.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct PaymentFacts {
    /// All that the driver has received.
    pub amount: Money,
    /// The method of the last payment. None if the file holds only the note of a refund.
    pub method: Option<PaymentMethod>,
    /// When the driver signed the paid note.
    pub at: Timestamp,
    /// The payee code that the driver gave for transfers.
    pub payee: Option<Private<String>>,
}

impl Payment {
    /// The bytes of the file.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        let payee = self.payee.as_deref().map(<[u8]>::to_vec);
        let paid = self.paid.to_vec();
        match self.before_refund.as_deref().map(<[u8]>::to_vec) {
            None => codec::encode::<RawPayment>(&RawPayment { version: 1, paid, payee }),
            Some(before_refund) => codec::encode::<RawRefundedPayment>(&RawRefundedPayment {
                format: 4,
                paid,
                before_refund,
                payee,
            }),
        }
    }

    /// Decodes a payment file without verifying its notes.
    ///
    /// # Errors
    /// When it is not the canonical encoding of a payment file.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        if let Ok(raw) = codec::decode::<RawRefundedPayment>(bytes) {
            let before_refund = Some(raw.before_refund.into());
            return Ok(Self { paid: raw.paid.into(), before_refund, payee: raw.payee.map(Arc::from) });
        }
        let raw = codec::decode::<RawPayment>(bytes)?;
        Ok(Self { paid: raw.paid.into(), before_refund: None, payee: raw.payee.map(Arc::from) })
    }

    /// Checks the file against the receipt of its ride.
    ///
    /// # Errors
    /// When a note is not the driver's about that ride, the payee is not the one that the paid note names, or the
    /// refund does not follow that payment.
    pub fn verify(&self, receipt: &ReceiptFacts) -> Result<PaymentFacts, DecodeError> {
        let paid = drivers_note(&self.paid, receipt)?;
        let Some(PaymentTotals { kind, received: amount, method, payee: named, .. }) = totals_of(&paid)
        else {
            return Err(DecodeError::new(CLAUSE, "its first note is no paid note"));
        };
        let method =
            match self.before_refund.as_ref().map(|bytes| drivers_note(bytes, receipt)).transpose()? {
                None => (kind == MovementKind::Payment).then_some(method),
                Some(note) => {
                    let is_refunded = |payment: &PaymentTotals| {
                        (payment.kind, kind) == (MovementKind::Payment, MovementKind::Refund)
                            && payment.received == amount
                            && note.body().counter < paid.body().counter
                    };
                    let mismatch = || DecodeError::new(CLAUSE, "its refund does not follow its payment");
                    Some(totals_of(&note).filter(is_refunded).ok_or_else(mismatch)?.method)
                }
            };
        let payee = match self.payee.as_ref().map(|bytes| drivers_note(bytes, receipt)).transpose()? {
            None => None,
            Some(note) => match note.body().read() {
                Some(NoteContent::Payee(code)) if named == Some(note.id()) => Some(Private(code)),
                _ => {
                    return Err(DecodeError::new(
                        CLAUSE,
                        "the payee is not the one that the paid note names",
                    ));
                }
            },
        };
        let amount = Money { amount, currency: receipt.fare.1 };
        Ok(PaymentFacts { amount, method, at: paid.body().issued, payee })
    }
}

/// Whether a note is about the ride of a receipt, from the first key to the second.
pub(crate) fn is_between(note: &Verified<Note>, receipt: &ReceiptFacts, keys: [PublicKey; 2]) -> bool {
    note.network() == NetworkId::of(&receipt.network)
        && note.body().agreement_id == receipt.agreement
        && [*note.signer(), note.body().to] == keys
}

fn totals_of(note: &Verified<Note>) -> Option<PaymentTotals> {
    note.body().read()?.payment()
}

fn drivers_note(bytes: &Arc<[u8]>, receipt: &ReceiptFacts) -> Result<Verified<Note>, DecodeError> {
    let note = Signed::<Note>::decode(Arc::clone(bytes))?.verify()?;
    if is_between(&note, receipt, [receipt.driver, receipt.rider]) {
        Ok(note)
    } else {
        Err(DecodeError::new(CLAUSE, "a note is not by the driver of this receipt, or about another ride"))
    }
}

impl std::fmt::Debug for Payment {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Payment").finish_non_exhaustive()
    }
}
