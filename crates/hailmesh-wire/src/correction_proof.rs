//! The file that proves a correction (P35.6).

use hailmesh_types::PublicKey;

use crate::codec::{self, Bytes, U8, record};
use crate::correction::{CorrectionStep, RideEnding};
use crate::limits::STATEMENT_BYTES_MAX;
use crate::payment::is_between;
use crate::{DecodeError, Note, NoteContent, ReceiptFacts, Signed};

const CLAUSE: &str = "P35.6";

record! {
    /// A correction file. **[`CorrectionProof::verify`] checks its notes**, decoding does not.
    pub struct CorrectionProof ("P35.6") {
        /// The format tag, 3; a payment file begins with 1, and a change file with 2.
        format: u8 as U8<3, 3>,
        drivers: Option<Vec<u8>> as Option<Bytes<STATEMENT_BYTES_MAX>>,
        riders: Option<Vec<u8>> as Option<Bytes<STATEMENT_BYTES_MAX>>,
        claim: Option<Vec<u8>> as Option<Bytes<STATEMENT_BYTES_MAX>>,
    }
}

/// What a verified correction file proves. The file cannot show that no later correction exists.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct CorrectionFacts {
    /// The ending that both sides have signed. It replaces that of the receipt.
    pub signed: Option<RideEnding>,
    /// A later ending that only the driver has signed.
    pub claimed: Option<RideEnding>,
}

impl CorrectionProof {
    /// Builds a file from envelopes: the driver's and the rider's note of a signed correction, and a later proposal of
    /// the driver.
    #[must_use]
    pub fn new(signed: Option<[&[u8]; 2]>, claim: Option<&[u8]>) -> Self {
        let [drivers, riders] = [0, 1].map(|side| signed.map(|notes| notes[side].to_vec()));
        Self { format: 3, drivers, riders, claim: claim.map(<[u8]>::to_vec) }
    }

    /// The envelopes of the file's notes.
    pub fn envelopes(&self) -> impl Iterator<Item = &[u8]> {
        [&self.drivers, &self.riders, &self.claim].into_iter().filter_map(Option::as_deref)
    }

    /// The bytes of the file.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        codec::encode::<Self>(self)
    }

    /// Decodes a correction file without verifying its notes.
    ///
    /// # Errors
    /// When the bytes are not the canonical encoding of a correction file.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        codec::decode::<Self>(bytes)
    }

    /// Checks the file against the receipt of its ride.
    ///
    /// # Errors
    /// When a note is not that side's about that ride, or the two sides have not signed the same ending.
    pub fn verify(&self, receipt: &ReceiptFacts) -> Result<CorrectionFacts, DecodeError> {
        let read = |note: &Option<Vec<u8>>, keys| {
            note.as_ref().map(|note| signed_ending(note, receipt, keys)).transpose()
        };
        let drivers = read(&self.drivers, [receipt.driver, receipt.rider])?;
        let riders = read(&self.riders, [receipt.rider, receipt.driver])?;
        let claim = read(&self.claim, [receipt.driver, receipt.rider])?;
        if drivers != riders {
            return Err(DecodeError::new(CLAUSE, "driver and rider have not signed the same ending"));
        }
        let [signed_number, claim_number] = [drivers, claim].map(|said| said.map(|(number, _)| number));
        if claim_number <= signed_number && (claim.is_some() || drivers.is_none()) {
            return Err(DecodeError::new(
                CLAUSE,
                "it holds no correction, or a claim that a correction has replaced",
            ));
        }
        let [signed, claimed] = [drivers, claim].map(|said| said.map(|(_, ending)| ending));
        Ok(CorrectionFacts { signed, claimed })
    }
}

/// The number and the ending that a note from the first key to the second signs.
fn signed_ending(
    bytes: &[u8],
    receipt: &ReceiptFacts,
    keys: [PublicKey; 2],
) -> Result<(u8, RideEnding), DecodeError> {
    let note = Signed::<Note>::decode(bytes.to_vec())?.verify()?;
    if !is_between(&note, receipt, keys) {
        return Err(DecodeError::new(CLAUSE, "a note is by the wrong side, or about another ride"));
    }
    match note.body().read() {
        Some(NoteContent::Correction(said)) if said.step != CorrectionStep::Declines => {
            Ok((said.number, said.ending))
        }
        _ => Err(DecodeError::new(CLAUSE, "a note signs no ending")),
    }
}
