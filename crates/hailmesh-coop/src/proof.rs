//! The signed files that prove a ride's account to a co-op, in a statement and with a complaint.

use std::fmt;
use std::str::FromStr;

use hailmesh_market::RideNotes;
use hailmesh_wire::{CorrectionProof, DecodeError, Receipt, ReceiptFacts, RideAccount};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::{Base64, text};

/// Maximum number of notes beside the correction file: the agreement to a claim, the tip and the payment.
const NOTES_MAX: usize = 3;

/// A receipt with the notes about its money. As text it has each part in Base64, with a space between.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct RideProof {
    /// The receipt.
    pub receipt: Vec<u8>,
    /// The envelopes of notes.
    pub notes: Vec<Vec<u8>>,
    /// The correction file, if the ride's ending was corrected.
    pub correction: Option<CorrectionProof>,
}

impl RideProof {
    /// A receipt alone.
    #[must_use]
    pub const fn new(receipt: Vec<u8>) -> Self {
        Self { receipt, notes: Vec::new(), correction: None }
    }

    /// Proves the whole account of a ride.
    #[must_use]
    pub fn of_account(receipt: Vec<u8>, notes: &RideNotes) -> Self {
        Self::of(receipt, notes, true)
    }

    /// Proves what the driver has earned. It shows the payment and the tip only if that sum rests on them.
    #[must_use]
    pub fn of_income(receipt: Vec<u8>, notes: &RideNotes) -> Self {
        Self::of(receipt, notes, notes.account.as_ref().is_some_and(RideAccount::is_income_unsigned))
    }

    fn of(receipt: Vec<u8>, notes: &RideNotes, shows_payment: bool) -> Self {
        let payment = notes.tip_note.iter().chain(notes.payment.as_ref().map(|payment| &payment.paid));
        let shown = notes.agreed_note.iter().chain(payment.filter(|_| shows_payment));
        Self {
            receipt,
            notes: shown.map(|note| note.to_vec()).collect(),
            correction: notes.correction.clone(),
        }
    }

    /// Verifies all parts, whatever the receipt's issuer.
    ///
    /// # Errors
    /// When a part is not valid, or is about another ride.
    pub fn verify(&self) -> Result<(ReceiptFacts, RideAccount), DecodeError> {
        let facts = Receipt::decode(&self.receipt)?.verify(&[])?;
        self.correction.as_ref().map(|correction| correction.verify(&facts)).transpose()?;
        let corrections = self.correction.iter().flat_map(CorrectionProof::envelopes);
        let account =
            RideAccount::of_receipt(&facts, self.notes.iter().map(Vec::as_slice).chain(corrections))?;
        Ok((facts, account))
    }
}

impl fmt::Display for RideProof {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let correction = self.correction.as_ref().map(CorrectionProof::encode);
        write!(f, "{}", Base64(self.receipt.clone()))?;
        self.notes.iter().chain(&correction).try_for_each(|part| write!(f, " {}", Base64(part.clone())))
    }
}

impl FromStr for RideProof {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let damaged = "the receipt is missing or damaged";
        let bytes =
            |text: &str| text.parse::<Base64>().ok().map(|part| part.0).filter(|part| !part.is_empty());
        let mut parts = text.splitn(NOTES_MAX + 3, ' ').map(bytes);
        let receipt = parts.next().flatten().ok_or(damaged)?;
        let mut notes: Vec<Vec<u8>> = parts.collect::<Option<_>>().ok_or(damaged)?;
        let correction = notes.last().and_then(|last| CorrectionProof::decode(last).ok());
        notes.truncate(notes.len() - usize::from(correction.is_some()));
        (notes.len() <= NOTES_MAX).then_some(Self { receipt, notes, correction }).ok_or(damaged)
    }
}

impl Serialize for RideProof {
    fn serialize<S: Serializer>(&self, out: S) -> Result<S::Ok, S::Error> {
        out.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for RideProof {
    fn deserialize<D: Deserializer<'de>>(input: D) -> Result<Self, D::Error> {
        text::deserialize(input)
    }
}
