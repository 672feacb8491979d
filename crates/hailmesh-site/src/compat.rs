//! Superseded names that released programs use. The note of each says what replaces it.
#![expect(missing_docs, reason = "superseded names")]

use std::time::Duration;

use crate::HANDSHAKE_TIMEOUT;

#[deprecated(note = "use `HANDSHAKE_TIMEOUT`")]
pub const GREETING: Duration = HANDSHAKE_TIMEOUT;
