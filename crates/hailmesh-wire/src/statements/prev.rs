//! How the previous slot ended (P3.5), and the checks on its face (P3.8).

use std::cell::RefCell;
use std::collections::VecDeque;

use hailmesh_types::StatementId;

use super::{Cosign, Outcome, Release};
use crate::codec::{Bytes, record};
use crate::limits::PROOF_BYTES_MAX;
use crate::{Body, DecodeError, Kind, SignatureTag, Signatures, Signed};

/// The clause that errors of this file name.
const CLAUSE: &str = "P3.8";
/// Bytes of a boarding secret.
const SECRET_BYTES: usize = 16;

record! {
    /// How the previous slot of the same chain ended.
    ///
    /// Decoding checks its form only: a `prev` that is not valid on its face must still
    /// decode, because it is evidence (E4d).
    pub struct Prev ("P3.5") {
        /// How the previous slot ended; NONE or KEY_REPLACED for slot 0.
        pub outcome: Outcome,
        /// The ACCEPT that bound the previous slot.
        pub accept_id: Option<StatementId>,
        /// In a driver's chain: the RELEASE or COSIGN that ended the previous slot, or the boarding secret.
        /// At most 320 bytes.
        pub proof: Option<Vec<u8>> as Option<Bytes<PROOF_BYTES_MAX>>,
    }
}

/// Good proofs that a thread remembers. A node checks the proof in one ACCEPT up to four times:
/// before it takes the ACCEPT, and when it compares it with others.
const PROOF_CACHE_SIZE: usize = 16;

/// The bytes of a proof, as which kind they were read, and by which signatures.
type Proof = (SignatureTag, Kind, [u8; 32]);

thread_local! {
    static GOOD: RefCell<VecDeque<(Proof, StatementId)>> = const { RefCell::new(VecDeque::new()) };
}

impl Prev {
    /// The value for slot 0.
    pub const FIRST: Self = Self { outcome: Outcome::None, accept_id: None, proof: None };

    /// Whether this `prev` is valid on its face in the ACCEPT of `slot` (P3.8). A proof is decoded and its
    /// signature verified: about 40 µs for outcomes 2, 3 and 5 the first time.
    ///
    /// It does not check who signed the proof. Only a node that has the ACCEPT of
    /// `accept_id` can check that its rider did (E4b).
    ///
    /// # Errors
    /// P3.8 with what is wrong.
    pub fn check_driver(&self, slot: u64, signatures: &dyn Signatures) -> Result<(), DecodeError> {
        self.check_place(slot)?;
        match self.outcome {
            Outcome::NotChosen | Outcome::RiderReleased => {
                self.names(self.ended::<Release>(signatures, |release| release.accept_id)?)
            }
            Outcome::Completed => self.names(self.ended::<Cosign>(signatures, |cosign| cosign.accept_id)?),
            Outcome::CompletedUnilateral => match self.proof()?.len() {
                SECRET_BYTES => Ok(()),
                found => Err(refuse(format!("a boarding secret of {found} bytes: expected {SECRET_BYTES}"))),
            },
            Outcome::None
            | Outcome::HoldLapsed
            | Outcome::DriverCancelled
            | Outcome::NoShowClaimed
            | Outcome::KeyReplaced => self.without_proof(),
            Outcome::CounterpartyVoid | Outcome::NoAck | Outcome::RiderCancelled => {
                Err(refuse(format!("{} ends no slot of a driver", self.outcome)))
            }
        }
    }

    /// Whether this `prev` is valid on its face in the CONFIRM of `slot` (P3.8).
    ///
    /// # Errors
    /// P3.8 with what is wrong.
    pub fn check_rider(&self, slot: u64) -> Result<(), DecodeError> {
        self.check_place(slot)?;
        match self.outcome {
            Outcome::None
            | Outcome::Completed
            | Outcome::CounterpartyVoid
            | Outcome::NoAck
            | Outcome::CompletedUnilateral
            | Outcome::NoShowClaimed
            | Outcome::RiderCancelled => self.without_proof(),
            Outcome::HoldLapsed
            | Outcome::NotChosen
            | Outcome::RiderReleased
            | Outcome::DriverCancelled
            | Outcome::KeyReplaced => Err(refuse(format!("{} ends no slot of a rider", self.outcome))),
        }
    }

    /// The rule for both sides: slot 0 has no previous slot, every other slot has one.
    fn check_place(&self, slot: u64) -> Result<(), DecodeError> {
        let is_first = matches!(self.outcome, Outcome::None | Outcome::KeyReplaced);
        if is_first != (slot == 0) {
            return Err(refuse(format!("outcome {} before slot {slot}", self.outcome)));
        }
        if self.accept_id.is_some() == is_first {
            let found = if is_first { "present" } else { "missing" };
            return Err(refuse(format!("accept_id is {found} with outcome {}", self.outcome)));
        }
        Ok(())
    }

    /// The ACCEPT that the proof ends, by a statement of this kind with a good signature.
    fn ended<T: Body>(
        &self,
        signatures: &dyn Signatures,
        accept_id: impl Fn(&T) -> StatementId,
    ) -> Result<StatementId, DecodeError> {
        let proof = self.proof()?;
        let key = (signatures.tag(), T::KIND, *blake3::hash(proof).as_bytes());
        let known = GOOD.with_borrow(|good| good.iter().find(|(known, _)| *known == key).map(|(_, id)| *id));
        if let Some(id) = known {
            return Ok(id);
        }
        let statement = Signed::<T>::decode(proof)
            .and_then(|statement| statement.verify_with(signatures))
            .map_err(broken)?;
        let id = accept_id(statement.body());
        GOOD.with_borrow_mut(|good| {
            good.truncate(PROOF_CACHE_SIZE - 1);
            good.push_front((key, id));
        });
        Ok(id)
    }

    fn proof(&self) -> Result<&[u8], DecodeError> {
        self.proof.as_deref().ok_or_else(|| refuse(format!("outcome {} without its proof", self.outcome)))
    }

    fn without_proof(&self) -> Result<(), DecodeError> {
        match self.proof {
            None => Ok(()),
            Some(_) => Err(refuse(format!("a proof with outcome {}, which has none", self.outcome))),
        }
    }

    fn names(&self, accept_id: StatementId) -> Result<(), DecodeError> {
        if self.accept_id == Some(accept_id) {
            Ok(())
        } else {
            Err(refuse("the proof names another ACCEPT".to_owned()))
        }
    }
}

fn refuse(what: String) -> DecodeError {
    DecodeError::new(CLAUSE, format!("prev: {what}"))
}

fn broken(error: DecodeError) -> DecodeError {
    refuse(format!("the proof is broken: {error}"))
}
