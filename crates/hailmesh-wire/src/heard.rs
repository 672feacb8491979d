//! A gossip message that several hosts of one process share.

use std::fmt;
use std::sync::{Arc, OnceLock};

use crate::{AnyStatement, DecodeError, Header};

/// A gossip message as received. Its parts are decoded on first use and only once. Clones
/// are cheap and share the decoded parts and the result of the signature check, which helps
/// when one process simulates many hosts.
///
/// Whether a node accepts the message depends on topic, time and node, and admission
/// decides it (P13.7). Two messages are equal when their bytes are.
#[derive(Clone)]
pub struct Heard(Arc<Message>);

struct Message {
    bytes: Arc<[u8]>,
    header: OnceLock<Result<Header, DecodeError>>,
    statement: OnceLock<Result<AnyStatement, DecodeError>>,
}

impl Heard {
    /// A message of any bytes. Nothing is decoded yet.
    #[must_use]
    pub fn new(bytes: impl Into<Arc<[u8]>>) -> Self {
        let (header, statement) = (OnceLock::new(), OnceLock::new());
        Self(Arc::new(Message { bytes: bytes.into(), header, statement }))
    }

    /// The bytes of the gossip message as received.
    #[must_use]
    pub fn bytes(&self) -> &Arc<[u8]> {
        &self.0.bytes
    }

    /// The envelope: [`Header::peek`].
    ///
    /// # Errors
    /// P2.1 to P2.4 for its form, P4.1 for its size.
    pub fn header(&self) -> Result<&Header, &DecodeError> {
        self.0.header.get_or_init(|| Header::peek(&self.0.bytes)).as_ref()
    }

    /// The whole statement: [`AnyStatement::decode`].
    ///
    /// # Errors
    /// The first clause that the bytes break.
    pub fn statement(&self) -> Result<&AnyStatement, &DecodeError> {
        let read = || {
            let header = self.header().map_err(Clone::clone)?;
            AnyStatement::decode_peeked(Arc::clone(self.bytes()), header.clone())
        };
        self.0.statement.get_or_init(read).as_ref()
    }
}

impl PartialEq for Heard {
    fn eq(&self, other: &Self) -> bool {
        self.0.bytes == other.0.bytes
    }
}

impl Eq for Heard {}

impl From<Vec<u8>> for Heard {
    fn from(bytes: Vec<u8>) -> Self {
        Self::new(bytes)
    }
}

impl From<Arc<[u8]>> for Heard {
    fn from(bytes: Arc<[u8]>) -> Self {
        Self::new(bytes)
    }
}

impl fmt::Debug for Heard {
    /// Leaves out the bytes: they may hold an offer, which shows where its author is.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Heard").field("bytes", &self.0.bytes.len()).finish_non_exhaustive()
    }
}
