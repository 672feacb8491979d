//! Superseded names that released programs use. The note of each says what replaces it.
#![expect(deprecated, missing_docs, reason = "superseded names")]

use crate::{DecodeError, Header};

#[deprecated(note = "use `Header::kind`")]
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum AddedStatement {
    Unknown(Header),
}

impl AddedStatement {
    pub fn decode(bytes: &[u8]) -> Option<Result<Self, DecodeError>> {
        Header::peek(bytes).ok().filter(|header| header.kind().is_err()).map(Self::Unknown).map(Ok)
    }
}
