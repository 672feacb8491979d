//! The place of a test's journal.

use hailmesh_store::{Error, Options, Store, StoreUrl};
use hailmesh_types::PublicKey;
use tempfile::TempDir;

use crate::key_value::Values;
use crate::sample::key;

/// A place for one journal, empty at first.
pub(crate) enum Place {
    /// In memory, for one opening.
    Memory,
    /// A key-value store, as a browser has one.
    Browser(Values),
    /// A file in a folder that is removed with this value.
    Sqlite(TempDir),
    /// A server, and a unique identity.
    Postgres(String, PublicKey),
}

impl Place {
    pub(crate) fn sqlite() -> Self {
        Self::Sqlite(tempfile::tempdir().expect("a folder for temporary files"))
    }

    pub(crate) fn url(&self) -> StoreUrl {
        match self {
            Self::Memory | Self::Browser(_) => StoreUrl::Memory,
            Self::Sqlite(folder) => StoreUrl::Sqlite(folder.path().join("home").join("hailmesh.db")),
            Self::Postgres(url, _) => url.parse().expect("an address"),
        }
    }

    pub(crate) fn identity(&self) -> PublicKey {
        match self {
            Self::Postgres(_, identity) => *identity,
            _ => key(250),
        }
    }

    pub(crate) async fn try_open(&self) -> Result<Store, Error> {
        match self {
            Self::Browser(values) => Store::open_key_value(Box::new(values.clone()), &self.identity()).await,
            _ => Store::open(&self.url(), &self.identity(), Options::default()).await,
        }
    }

    pub(crate) async fn open(&self) -> Store {
        self.try_open().await.expect("the journal can be opened")
    }

    /// The journal after a restart. In memory it is the same one.
    pub(crate) async fn reopen(&self, store: Store) -> Store {
        if self.is_kept() {
            store.close().await;
            self.open().await
        } else {
            store
        }
    }

    pub(crate) fn is_kept(&self) -> bool {
        !matches!(self, Self::Memory)
    }
}
