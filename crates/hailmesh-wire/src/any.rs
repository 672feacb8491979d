//! A statement whose kind is not known beforehand.

use std::sync::Arc;

use hailmesh_types::{PublicKey, StatementId, Timestamp};

use crate::envelope::Header;
use crate::signatures::{Ed25519, Signatures};
use crate::statements::{
    Accept, Ack, Arrived, BoardAsk, Boarded, Complete, Confirm, Cosign, Counter, Credential, Dispute,
    DriverOffer, EnRoute, Evidence, Invite, NoShow, Note, Rating, Reject, Release, Request, Revocation,
    RiderOffer, ShiftCert, Status, Void,
};
use crate::{Body, DecodeError, Extensions, Kind, NetworkId, Signed, Verified};

macro_rules! any {
    ($($kind:ident),* $(,)?) => {
        /// A well-formed statement of any kind. **Its signature is not checked.**
        #[derive(Debug, Clone, PartialEq, Eq)]
        #[expect(missing_docs, reason = "each variant is the statement of its name")]
        pub enum AnyStatement {
            $( $kind(Signed<$kind>), )*
        }

        /// A statement of any kind whose signature has been checked.
        #[derive(Debug, Clone, PartialEq, Eq)]
        #[expect(missing_docs, reason = "each variant is the statement of its name")]
        pub enum AnyVerified {
            $( $kind(Verified<$kind>), )*
        }

        impl AnyStatement {
            /// Reads a statement of any kind.
            ///
            /// # Errors
            /// The first clause that the bytes break.
            pub fn decode(bytes: impl Into<Arc<[u8]>>) -> Result<Self, DecodeError> {
                let bytes = bytes.into();
                let header = Header::peek(&bytes)?;
                Self::decode_peeked(bytes, header)
            }

            /// Decodes a statement from a journal or a receipt, within the wider bounds of stored data.
            pub(crate) fn decode_kept(bytes: Arc<[u8]>) -> Result<Self, DecodeError> {
                match Header::peek(&bytes)?.kind()? {
                    $( Kind::$kind => Signed::decode_kept(bytes).map(Self::$kind), )*
                }
            }

            /// Reads the rest of a statement from the header that [`Header::peek`] found
            /// in the same bytes.
            ///
            /// # Errors
            /// The first clause that the bytes break.
            pub fn decode_peeked(bytes: Arc<[u8]>, header: Header) -> Result<Self, DecodeError> {
                match header.kind()? {
                    $( Kind::$kind => Signed::from_header(bytes, header).map(Self::$kind), )*
                }
            }

            /// Checks the signature (P2.5, P2.8).
            ///
            /// # Errors
            /// P2.5 when it does not fit.
            pub fn verify(self) -> Result<AnyVerified, DecodeError> {
                self.verify_with(&Ed25519)
            }

            /// Checks the statement's signature with the given signature scheme.
            ///
            /// # Errors
            /// P2.5 when it does not fit.
            pub fn verify_with(self, signatures: &dyn Signatures) -> Result<AnyVerified, DecodeError> {
                match self {
                    $( Self::$kind(statement) => statement.verify_with(signatures).map(AnyVerified::$kind), )*
                }
            }
        }

        impl AnyVerified {
            /// Reads a statement that this node has verified or signed before, and
            /// verifies it again.
            ///
            /// # Errors
            /// As [`AnyStatement::decode`] and [`AnyStatement::verify`].
            pub fn from_own_journal(
                bytes: impl Into<Arc<[u8]>>,
                signatures: &dyn Signatures,
            ) -> Result<Self, DecodeError> {
                AnyStatement::decode_kept(bytes.into())?.verify_with(signatures)
            }

            /// The statement without the proof that its signature was checked.
            #[must_use]
            pub fn into_statement(self) -> AnyStatement {
                match self {
                    $( Self::$kind(statement) => AnyStatement::$kind(statement.into_signed()), )*
                }
            }
        }

        any!(@accessors AnyStatement: $($kind),*);
        any!(@accessors AnyVerified: $($kind),*);

        $(
            impl From<Signed<$kind>> for AnyStatement {
                fn from(statement: Signed<$kind>) -> Self {
                    Self::$kind(statement)
                }
            }

            impl From<Verified<$kind>> for AnyVerified {
                fn from(statement: Verified<$kind>) -> Self {
                    Self::$kind(statement)
                }
            }

            impl TryFrom<AnyStatement> for Signed<$kind> {
                type Error = DecodeError;

                fn try_from(statement: AnyStatement) -> Result<Self, DecodeError> {
                    match statement {
                        AnyStatement::$kind(statement) => Ok(statement),
                        other => Err(wrong_kind(other.kind(), Kind::$kind)),
                    }
                }
            }

            impl TryFrom<AnyVerified> for Verified<$kind> {
                type Error = DecodeError;

                fn try_from(statement: AnyVerified) -> Result<Self, DecodeError> {
                    match statement {
                        AnyVerified::$kind(statement) => Ok(statement),
                        other => Err(wrong_kind(other.kind(), Kind::$kind)),
                    }
                }
            }
        )*
    };
    (@accessors $any:ident: $($kind:ident),*) => {
        impl $any {
            /// The statement's kind.
            #[must_use]
            pub const fn kind(&self) -> Kind {
                match self {
                    $( Self::$kind(_) => Kind::$kind, )*
                }
            }

            /// The key that signed the statement, or claims to have signed it.
            #[must_use]
            pub fn signer(&self) -> &PublicKey {
                match self {
                    $( Self::$kind(statement) => statement.signer(), )*
                }
            }

            /// The network that the statement was signed for.
            #[must_use]
            pub fn network(&self) -> NetworkId {
                match self {
                    $( Self::$kind(statement) => statement.network(), )*
                }
            }

            /// The statement's id (P2.6).
            #[must_use]
            pub fn id(&self) -> StatementId {
                match self {
                    $( Self::$kind(statement) => statement.id(), )*
                }
            }

            /// The envelope as received.
            #[must_use]
            pub fn bytes(&self) -> &Arc<[u8]> {
                match self {
                    $( Self::$kind(statement) => statement.bytes(), )*
                }
            }

            /// The addressee of a direct statement.
            #[must_use]
            pub fn to(&self) -> Option<&PublicKey> {
                match self {
                    $( Self::$kind(statement) => statement.body().to(), )*
                }
            }

            /// The issue time that the statement claims; EVIDENCE has none.
            #[must_use]
            pub fn issued(&self) -> Option<Timestamp> {
                match self {
                    $( Self::$kind(statement) => statement.body().issued(), )*
                }
            }

            /// The statement's extensions (P2.11).
            #[must_use]
            pub fn ext(&self) -> &Extensions {
                match self {
                    $( Self::$kind(statement) => statement.body().ext(), )*
                }
            }
        }
    };
}

any! {
    DriverOffer, RiderOffer, Request, Accept, Confirm, Ack, Void, Release, Reject, Counter, Status, Invite,
    EnRoute, Arrived, BoardAsk, Boarded, Complete, Cosign, NoShow, Dispute, Rating, Evidence, Revocation, Credential,
    ShiftCert, Note,
}

fn wrong_kind(found: Kind, expected: Kind) -> DecodeError {
    DecodeError::new("P4.1", format!("a {found}: expected a {expected}"))
}
