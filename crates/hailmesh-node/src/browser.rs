//! A node in a browser has no files: its caller gives it settings and a key.

/// The folder with the files of a node, which a browser does not have.
pub mod home {
    use std::path::Path;

    use hailmesh_market::mail::StoredMessage;
    use hailmesh_net::Multiaddr;
    use hailmesh_store::{Options, Store, StoreUrl};
    use hailmesh_types::PublicKey;

    use crate::error::StartError;
    pub use crate::home_types::{HomeError, STORE_FILE};
    use crate::home_types::{Losses, Mark};

    /// An uninhabited stand-in for the home folder, which a browser lacks.
    #[derive(Debug, Clone, PartialEq, Eq)]
    pub enum Home {}

    pub(crate) type HomeLock = Box<Home>;

    impl Home {
        pub(crate) const fn dir(&self) -> &Path {
            match *self {}
        }

        pub(crate) async fn open_store(
            &self,
            _: &StoreUrl,
            _: &PublicKey,
            _: Options,
        ) -> Result<(Store, Losses), StartError> {
            match *self {}
        }

        pub(crate) const fn lock(&self) -> Result<HomeLock, HomeError> {
            match *self {}
        }

        pub(crate) const fn is_on_new_host(&self) -> Result<bool, StartError> {
            match *self {}
        }

        pub(crate) const fn with_last_ports(&self, _: &[Multiaddr]) -> Vec<Multiaddr> {
            match *self {}
        }

        pub(crate) const fn set_last_ports(&self, _: &[Multiaddr], _: &[Multiaddr]) {
            match *self {}
        }

        pub(crate) const fn stored_relays(&self) -> Vec<u8> {
            match *self {}
        }

        pub(crate) const fn store_relays(&self, _: &[u8]) {
            match *self {}
        }

        pub(crate) const fn letters(&self) -> Vec<StoredMessage> {
            match *self {}
        }

        pub(crate) const fn set_letter(&self, _: &StoredMessage) -> std::io::Result<()> {
            match *self {}
        }

        pub(crate) const fn start_marks(&self) -> Result<Vec<Mark>, StartError> {
            match *self {}
        }

        pub(crate) const fn set_start_marks(&self, _: &[Mark]) -> Result<(), StartError> {
            match *self {}
        }
    }
}
