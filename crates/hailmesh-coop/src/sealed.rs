//! A signed JSON document (P28.1).

use std::marker::PhantomData;

use hailmesh_types::PublicKey;
use hailmesh_wire::{Ed25519, Signatures as _, SigningKey, prefixed};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::text::{self, Base64};

/// What can be signed.
pub trait Sealable: Serialize + DeserializeOwned {
    /// Keeps the signature of one kind of document from counting for another.
    const PREFIX: &'static str;
}

/// A document as the very text that was signed, so that fields of later releases are covered and kept.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct Sealed<T> {
    /// The key that is said to have signed it.
    #[serde(with = "text")]
    pub signer: PublicKey,
    /// The document as JSON.
    pub text: String,
    /// The signature.
    pub signature: Base64,
    #[serde(skip)]
    kind: PhantomData<T>,
}

impl<T: Sealable> Sealed<T> {
    /// Signs a document.
    ///
    /// # Panics
    /// Never: the documents are plain data.
    #[must_use]
    pub fn new(key: &SigningKey, document: &T) -> Self {
        Self::of_extended(key, document)
    }

    /// Signs a document that has the fields of `T`, and perhaps more.
    pub(crate) fn of_extended(key: &SigningKey, document: &impl Serialize) -> Self {
        let text = serde_json::to_string(document).expect("a document is plain data");
        let signature = Base64(Ed25519.sign(key, &prefixed(T::PREFIX, &[text.as_bytes()])).into());
        Self { signer: key.verifying_key().into(), text, signature, kind: PhantomData }
    }

    /// The document, if `signer` has signed it; an error if it cannot be read then.
    #[must_use]
    pub fn open(&self) -> Option<serde_json::Result<T>> {
        let signature = self.signature.0.as_slice().try_into().ok()?;
        let is_signed =
            Ed25519.verify(&self.signer, &prefixed(T::PREFIX, &[self.text.as_bytes()]), signature);
        is_signed.then(|| serde_json::from_str(&self.text))
    }
}

impl<T> std::fmt::Debug for Sealed<T> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "<{} signed bytes>", self.text.len())
    }
}
