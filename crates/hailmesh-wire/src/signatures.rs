//! Signature schemes for statements.
//!
//! Nodes use [`Ed25519`] (P2.5, P2.8), which is the default everywhere. A simulation of a
//! whole city in one process would spend nearly all of its time on it, and may use
//! [`SimulatedSignatures`] instead: only the 64 bytes of the signature differ.

use std::fmt::{self, Debug};
use std::sync::LazyLock;

use curve25519_dalek::constants::EIGHT_TORSION;
use ed25519_dalek::{Signature, Signer, SigningKey, Verifier};
use hailmesh_types::PublicKey;

/// Identifies a scheme, so that a statement checked with one scheme never counts as checked
/// with another.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SignatureTag(u64);

impl SignatureTag {
    /// The tag of [`Ed25519`].
    const REAL: Self = Self(0);
}

/// A signature scheme. The message is everything that is signed, including the prefix
/// (P2.5).
pub trait Signatures: Debug + Send + Sync {
    /// Identifies the scheme and its secrets.
    fn tag(&self) -> SignatureTag;

    /// Signs a message. The same key and message give the same bytes.
    fn sign(&self, key: &SigningKey, message: &[u8]) -> [u8; 64];

    /// Whether the holder of `key` has signed the message.
    fn verify(&self, key: &PublicKey, message: &[u8], signature: &[u8; 64]) -> bool;
}

/// The signatures of the protocol: Ed25519, verified strictly (P2.8).
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Ed25519;

/// For showing old rides from a node's own journal, whose signatures it has verified before it stored them. It takes every
/// signature, so the reader compares each statement's id with the stored one instead.
#[derive(Debug, Clone, Copy)]
pub struct StoredSignatures;

impl Signatures for StoredSignatures {
    fn tag(&self) -> SignatureTag {
        SignatureTag(u64::MAX)
    }

    fn sign(&self, key: &SigningKey, message: &[u8]) -> [u8; 64] {
        Ed25519.sign(key, message)
    }

    fn verify(&self, _: &PublicKey, _: &[u8], _: &[u8; 64]) -> bool {
        true
    }
}

/// The canonical encodings of the points of small order.
static SMALL_ORDER: LazyLock<[[u8; 32]; 8]> =
    LazyLock::new(|| EIGHT_TORSION.map(|point| point.compress().to_bytes()));

impl Signatures for Ed25519 {
    fn tag(&self) -> SignatureTag {
        SignatureTag::REAL
    }

    fn sign(&self, key: &SigningKey, message: &[u8]) -> [u8; 64] {
        key.sign(message).to_bytes()
    }

    fn verify(&self, key: &PublicKey, message: &[u8], signature: &[u8; 64]) -> bool {
        // The same verdict as `verify_strict`, which spends a tenth of its time on decompressing R to learn
        // its order. `verify` passes only a canonical R, so its bytes tell. `point` refuses weak keys.
        let signature = Signature::from_bytes(signature);
        !SMALL_ORDER.contains(signature.r_bytes())
            && key.point().is_ok_and(|point| point.verify(message, &signature).is_ok())
    }
}

/// Signatures for simulations, some hundred times faster than Ed25519: a hash over a secret
/// of the run, the public key and the message.
///
/// **They prove nothing outside one process.** With the secret one can sign for every key,
/// so a node on a network must never use them; a test of the repository keeps the name out
/// of the crates of the node. Within a run they detect changed bytes and wrong keys as
/// Ed25519 does.
#[derive(Clone)]
pub struct SimulatedSignatures {
    secret: [u8; 32],
    tag: SignatureTag,
}

impl SimulatedSignatures {
    /// The scheme of a run with this secret.
    #[must_use]
    pub fn new(secret: [u8; 32]) -> Self {
        let digest = blake3::derive_key("hailmesh simulated signatures: tag", &secret);
        let mut first = [0; 8];
        first.copy_from_slice(&digest[..8]);
        // The lowest bit distinguishes the tag from that of Ed25519.
        Self { secret, tag: SignatureTag(u64::from_le_bytes(first) | 1) }
    }

    fn hash(&self, key: &[u8; 32], message: &[u8]) -> [u8; 64] {
        let mut hasher = blake3::Hasher::new_keyed(&self.secret);
        hasher.update(key).update(message);
        let mut signature = [0; 64];
        hasher.finalize_xof().fill(&mut signature);
        signature
    }
}

impl Signatures for SimulatedSignatures {
    fn tag(&self) -> SignatureTag {
        self.tag
    }

    fn sign(&self, key: &SigningKey, message: &[u8]) -> [u8; 64] {
        self.hash(key.verifying_key().as_bytes(), message)
    }

    fn verify(&self, key: &PublicKey, message: &[u8], signature: &[u8; 64]) -> bool {
        self.hash(key.as_bytes(), message) == *signature
    }
}

impl Debug for SimulatedSignatures {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SimulatedSignatures").finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use curve25519_dalek::{EdwardsPoint, Scalar};
    use ed25519_dalek::VerifyingKey;
    use sha2::{Digest, Sha512};

    use super::*;

    fn check(signatures: &dyn Signatures) {
        let (key, other) = (SigningKey::from_bytes(&[1; 32]), SigningKey::from_bytes(&[2; 32]));
        let public = |key: &SigningKey| PublicKey::from(key.verifying_key());
        let signature = signatures.sign(&key, b"a message");
        assert_eq!(signature, signatures.sign(&key, b"a message"));
        assert!(signatures.verify(&public(&key), b"a message", &signature));
        assert!(!signatures.verify(&public(&other), b"a message", &signature));
        assert!(!signatures.verify(&public(&key), b"a messagE", &signature));
        for byte in [0, 31, 32, 63] {
            let mut broken = signature;
            broken[byte] ^= 1;
            assert!(!signatures.verify(&public(&key), b"a message", &broken), "byte {byte}");
        }
    }

    #[test]
    fn only_the_holder_of_a_key_signs() {
        check(&Ed25519);
        check(&SimulatedSignatures::new([9; 32]));
    }

    /// Only a cheat makes keys and nonces with a part of small order, and on these verifiers differ.
    #[test]
    fn the_verdict_is_that_of_verify_strict_for_points_of_every_order() {
        let mut only_lax = std::collections::BTreeSet::new();
        let scalars = [Scalar::ZERO, Scalar::from(7_u8)];
        let points = || scalars.into_iter().flat_map(|scalar| EIGHT_TORSION.map(|small| (scalar, small)));
        let encoded =
            |scalar, small: EdwardsPoint| (EdwardsPoint::mul_base(&scalar) + small).compress().to_bytes();
        for (secret, small) in points() {
            let key = VerifyingKey::from_bytes(&encoded(secret, small)).unwrap();
            for (nonce, small) in points() {
                let r = encoded(nonce, small);
                for message in (0..16).map(|number| [number]) {
                    let hash = Sha512::digest([&r[..], key.as_bytes(), &message].concat());
                    let s = nonce + Scalar::from_bytes_mod_order_wide(&hash.into()) * secret;
                    let signature = Signature::from_components(r, s.to_bytes());
                    let is_valid = key.verify_strict(&message, &signature).is_ok();
                    assert_eq!(Ed25519.verify(&key.into(), &message, &signature.to_bytes()), is_valid);
                    if !is_valid && !key.is_weak() && key.verify(&message, &signature).is_ok() {
                        only_lax.insert(r);
                    }
                }
            }
        }
        assert_eq!(only_lax.len(), 8, "each R of small order was tried in a signature that fits");
    }

    #[test]
    fn no_scheme_takes_the_signatures_of_another() {
        let key = SigningKey::from_bytes(&[1; 32]);
        let public = PublicKey::from(key.verifying_key());
        let (real, run, other) =
            (Ed25519, SimulatedSignatures::new([9; 32]), SimulatedSignatures::new([8; 32]));
        let schemes: [&dyn Signatures; 3] = [&real, &run, &other];
        for (number, signer) in schemes.iter().enumerate() {
            let signature = signer.sign(&key, b"a message");
            for (checker, scheme) in schemes.iter().enumerate() {
                assert_eq!(scheme.verify(&public, b"a message", &signature), checker == number);
                assert_eq!(scheme.tag() == signer.tag(), checker == number);
            }
        }
    }
}
