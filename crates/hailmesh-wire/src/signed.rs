//! Signed statements: decoded ([`Signed`]) and with a checked signature ([`Verified`]).

use std::fmt::{self, Debug};
use std::ops::Deref;
use std::sync::{Arc, OnceLock};

use ed25519_dalek::SigningKey;
use hailmesh_types::{PublicKey, StatementId, Timestamp};

use crate::claim::SlotClaim;
use crate::envelope::{Header, VERSION, check_size};
use crate::signatures::{Ed25519, SignatureTag, Signatures};
use crate::statements::DriverOffer;
use crate::{AnyStatement, DecodeError, Extensions, Kind, NetworkId};

/// The body of a kind of statement.
pub trait Body: Clone + Debug + PartialEq + Eq {
    /// The statement's kind.
    const KIND: Kind;

    /// The code of the statement's kind on the wire.
    const CODE: u8 = Self::KIND.code();

    /// The canonical encoding.
    fn encode_body(&self) -> Vec<u8>;

    /// Reads the canonical encoding of a value within the bounds of P4.
    ///
    /// # Errors
    /// The first clause that the bytes break.
    fn decode_body(bytes: &[u8]) -> Result<Self, DecodeError>;

    /// Decodes a body from a journal or a receipt, which keeps the bounds under which it was signed.
    ///
    /// # Errors
    /// The first clause that the bytes break.
    fn decode_kept_body(bytes: &[u8]) -> Result<Self, DecodeError> {
        Self::decode_body(bytes)
    }

    /// The addressee of a direct statement.
    fn to(&self) -> Option<&PublicKey>;

    /// The issue time that the statement claims; EVIDENCE has none.
    fn issued(&self) -> Option<Timestamp>;

    /// The statement's extensions (P2.11).
    fn ext(&self) -> &Extensions;

    /// The envelopes of certificates inside the statement (P13.10).
    fn certs(&self) -> &[Vec<u8>];
}

/// A statement that is well formed and within bounds. **Its signature is not checked**, so
/// its author is unknown.
///
/// Cloning is cheap, and the value keeps the received bytes (P2.10). Two statements are
/// equal when their bytes are.
pub struct Signed<T> {
    inner: Arc<Inner<T>>,
}

struct Inner<T> {
    bytes: Arc<[u8]>,
    header: Header,
    signer: PublicKey,
    /// The hash, made on first use. Most statements that pass through a node are never named.
    id: OnceLock<StatementId>,
    body: T,
    /// The result of the signature check. The bytes never change, so the hosts of a
    /// simulation that share a statement check it once.
    checked: OnceLock<(SignatureTag, bool)>,
    /// The certificates of the body, each decoded on first use.
    certs: OnceLock<Box<[ReadOnce]>>,
    /// The slot claim of a driver's offer, made on first use.
    claim: OnceLock<Arc<SlotClaim>>,
}

/// A statement inside another one, decoded on first use.
type ReadOnce = OnceLock<Result<AnyStatement, DecodeError>>;

impl<T> Inner<T> {
    fn new(bytes: Arc<[u8]>, header: Header, signer: PublicKey, body: T) -> Self {
        let (id, checked, certs, claim) = Default::default();
        Self { bytes, header, signer, id, body, checked, certs, claim }
    }

    fn id(&self) -> &StatementId {
        self.id.get_or_init(|| self.header.id(&self.bytes[self.header.body.clone()]))
    }
}

impl<T: Body> Signed<T> {
    /// Reads a statement of this kind: envelope (P2.1, P2.4), form of the signer's key
    /// (P2.8), body (P4).
    ///
    /// # Errors
    /// The first clause that the bytes break; P4.1 when it is of another kind.
    pub fn decode(bytes: impl Into<Arc<[u8]>>) -> Result<Self, DecodeError> {
        let bytes = bytes.into();
        let header = Header::peek(&bytes)?;
        Self::from_header(bytes, header)
    }

    /// Reads the rest of a statement whose header is known.
    pub(crate) fn from_header(bytes: Arc<[u8]>, header: Header) -> Result<Self, DecodeError> {
        Self::read(bytes, header, T::decode_body)
    }

    /// Decodes a statement from a journal or a receipt, within the wider bounds of stored data.
    pub(crate) fn decode_kept(bytes: Arc<[u8]>) -> Result<Self, DecodeError> {
        let header = Header::peek(&bytes)?;
        Self::read(bytes, header, T::decode_kept_body)
    }

    fn read(
        bytes: Arc<[u8]>,
        header: Header,
        decode_body: impl FnOnce(&[u8]) -> Result<T, DecodeError>,
    ) -> Result<Self, DecodeError> {
        if (header.version, header.kind_code) != (VERSION, T::CODE) {
            let kind = header.kind()?;
            return Err(DecodeError::new("P4.1", format!("a {kind}: expected a {}", T::KIND)));
        }
        check_size(&bytes, T::KIND.bytes_max())?;
        let raw = &bytes[header.body.clone()];
        // The body comes first: refusing it is cheaper than decompressing a key.
        let body = decode_body(raw)?;
        let signer = PublicKey::from_bytes(&header.signer)
            .map_err(|error| DecodeError::new("P2.8", format!("signer: {error}")))?;
        Ok(Self { inner: Arc::new(Inner::new(bytes, header, signer, body)) })
    }

    /// The decoded body of the statement.
    #[must_use]
    pub fn body(&self) -> &T {
        &self.inner.body
    }

    /// The key that claims to have signed.
    #[must_use]
    pub fn signer(&self) -> &PublicKey {
        &self.inner.signer
    }

    /// The network that the statement was signed for.
    #[must_use]
    pub fn network(&self) -> NetworkId {
        self.inner.header.network
    }

    /// The statement's id (P2.6).
    #[must_use]
    pub fn id(&self) -> StatementId {
        *self.inner.id()
    }

    /// The statement's id (P2.6), by reference.
    #[must_use]
    pub fn id_ref(&self) -> &StatementId {
        self.inner.id()
    }

    /// The envelope as received.
    #[must_use]
    pub fn bytes(&self) -> &Arc<[u8]> {
        &self.inner.bytes
    }

    /// The certificate with this index inside the body, decoded on first use; none beyond
    /// the last.
    ///
    /// # Errors
    /// The first clause that its bytes break.
    #[must_use]
    pub fn certificate(&self, index: usize) -> Option<Result<&AnyStatement, &DecodeError>> {
        let certs = self.inner.body.certs();
        let bytes = certs.get(index)?;
        let read = self.inner.certs.get_or_init(|| certs.iter().map(|_| OnceLock::new()).collect());
        Some(read.get(index)?.get_or_init(|| AnyStatement::decode(bytes.as_slice())).as_ref())
    }

    /// Checks the signature over the received body (P2.5, P2.8). It takes some tens of microseconds.
    ///
    /// # Errors
    /// P2.5 when it does not fit.
    pub fn verify(self) -> Result<Verified<T>, DecodeError> {
        self.verify_with(&Ed25519)
    }

    /// Checks the statement's signature with the given signature scheme.
    ///
    /// # Errors
    /// P2.5 when it does not fit.
    pub fn verify_with(self, signatures: &dyn Signatures) -> Result<Verified<T>, DecodeError> {
        self.verify_signature(signatures)?;
        Ok(Verified { signed: self })
    }

    /// Checks the signature with the given scheme, and that the signer is `expected` (P5.6). The signer is
    /// compared first, because that costs nothing.
    ///
    /// # Errors
    /// P5.6 for another signer, P2.5 for a signature that does not fit.
    pub fn verify_by(
        self,
        expected: &PublicKey,
        signatures: &dyn Signatures,
    ) -> Result<Verified<T>, DecodeError> {
        if self.signer() != expected {
            // The message names only one key, because a log line must not link two (P17.3).
            return Err(DecodeError::new("P5.6", format!("this {} is not by {expected}", T::KIND)));
        }
        self.verify_with(signatures)
    }

    pub(crate) fn verify_signature(&self, signatures: &dyn Signatures) -> Result<(), DecodeError> {
        let tag = signatures.tag();
        let (checked_by, fits) = *self.inner.checked.get_or_init(|| (tag, self.fits(signatures)));
        // A statement that was checked with another scheme is checked again.
        let fits = if checked_by == tag { fits } else { self.fits(signatures) };
        if fits {
            Ok(())
        } else {
            Err(DecodeError::new("P2.5", format!("the signature of this {} does not fit", T::KIND)))
        }
    }

    fn fits(&self, signatures: &dyn Signatures) -> bool {
        let inner = &*self.inner;
        let Ok(signature) = inner.bytes[inner.header.signature.clone()].try_into() else { return false };
        let message = inner.header.signed_bytes(&inner.bytes[inner.header.body.clone()]);
        signatures.verify(&inner.signer, &message, signature)
    }
}

impl<T> Clone for Signed<T> {
    fn clone(&self) -> Self {
        Self { inner: Arc::clone(&self.inner) }
    }
}

impl<T> PartialEq for Signed<T> {
    fn eq(&self, other: &Self) -> bool {
        self.inner.bytes == other.inner.bytes
    }
}

impl<T> Eq for Signed<T> {}

impl<T: Debug> Debug for Signed<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Signed")
            .field("id", self.inner.id())
            .field("signer", &self.inner.signer)
            .field("body", &self.inner.body)
            .finish()
    }
}

/// A statement with a valid signature of its signer, for its network and kind. Only a
/// signature check or signing with the secret key makes one.
pub struct Verified<T> {
    signed: Signed<T>,
}

impl<T: Body> Verified<T> {
    /// Signs a body. Ed25519 is deterministic: the same body gives the same bytes.
    ///
    /// The body must keep the bounds of P4, because every receiver refuses it otherwise.
    /// Debug builds panic if it does not.
    #[must_use]
    pub fn sign(key: &SigningKey, network: NetworkId, body: T) -> Self {
        Self::sign_with(&Ed25519, key, network, body)
    }

    /// Signs a body like [`Verified::sign`], with the given signature scheme.
    #[must_use]
    pub fn sign_with(signatures: &dyn Signatures, key: &SigningKey, network: NetworkId, body: T) -> Self {
        let raw = body.encode_body();
        #[cfg(debug_assertions)]
        if let Err(error) = T::decode_body(&raw) {
            panic!("signing a {} that breaks the protocol: {error}", T::KIND);
        }
        let signer = PublicKey::from(key.verifying_key());
        let sign = |message: &[u8]| signatures.sign(key, message);
        let (header, bytes) = Header::seal(T::CODE, network, *signer.as_bytes(), &raw, sign);
        debug_assert!(bytes.len() <= T::KIND.bytes_max(), "a {} of {} bytes", T::KIND, bytes.len());
        Self { signed: Signed { inner: Arc::new(Inner::new(bytes.into(), header, signer, body)) } }
    }

    /// Reads a statement that this node has verified or signed before. It is decoded and
    /// verified again.
    ///
    /// # Errors
    /// As [`Signed::decode`] and [`Signed::verify`].
    pub fn from_own_journal(
        bytes: impl Into<Arc<[u8]>>,
        signatures: &dyn Signatures,
    ) -> Result<Self, DecodeError> {
        Signed::decode_kept(bytes.into())?.verify_with(signatures)
    }

    /// The statement without the proof that its signature was checked.
    #[must_use]
    pub fn into_signed(self) -> Signed<T> {
        self.signed
    }
}

impl Verified<DriverOffer> {
    /// The slot claim of this offer; all callers share one.
    #[must_use]
    pub fn slot_claim(&self) -> &Arc<SlotClaim> {
        self.inner.claim.get_or_init(|| Arc::new(SlotClaim::of(self)))
    }
}

impl<T> Deref for Verified<T> {
    type Target = Signed<T>;

    fn deref(&self) -> &Signed<T> {
        &self.signed
    }
}

impl<T> Clone for Verified<T> {
    fn clone(&self) -> Self {
        Self { signed: self.signed.clone() }
    }
}

impl<T> PartialEq for Verified<T> {
    fn eq(&self, other: &Self) -> bool {
        self.signed == other.signed
    }
}

impl<T> Eq for Verified<T> {}

impl<T: Debug> Debug for Verified<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        Debug::fmt(&self.signed, f)
    }
}
