//! The partners of the node's relays, with which it starts while its own relay is down (P15.19).

use super::home::{Home, read_small, write_small};

const RELAYS_FILE: &str = "relays";

impl Home {
    /// What the network has last reported. It checks the content itself.
    pub(crate) fn stored_relays(&self) -> Vec<u8> {
        read_small(&self.dir().join(RELAYS_FILE)).ok().flatten().unwrap_or_default()
    }

    /// A node runs without the file, too.
    pub(crate) fn store_relays(&self, record: &[u8]) {
        if let Err(error) = write_small(&self.dir().join(RELAYS_FILE), record) {
            tracing::warn!(%error, "storing the list of relays failed");
        }
    }
}
