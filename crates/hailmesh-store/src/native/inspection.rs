//! What a journal holds, read without changing it.

use hailmesh_market::journal::Record;
use hailmesh_types::PublicKey;

use super::sqlite::Sqlite;
use crate::{Error, Options, Store, StoreUrl};

/// What the next [`Store::open`] does with a journal that it accepts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Condition {
    /// There is none: it creates one.
    Absent,
    /// It has an earlier format: it migrates it.
    Outdated,
    /// It opens it as it is.
    Current,
    /// The server answers, but only the identity tells which of its journals is meant.
    Unknown,
}

/// The result of [`Store::inspect`].
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Inspection {
    /// What the next opening does.
    pub condition: Condition,
    /// The records that a node starts from, as stored: see [`Store::load`].
    pub records: Vec<Record>,
}

impl Inspection {
    pub(crate) const fn empty(condition: Condition) -> Self {
        Self { condition, records: Vec::new() }
    }
}

impl Store {
    /// Reads a journal as [`Store::open`] and [`Store::load`] would, but creates, migrates
    /// and changes nothing. Without `identity` it does not check whose journal it is.
    ///
    /// # Errors
    /// Those that opening and loading would give; [`Error::InUse`] while a node runs on it.
    pub async fn inspect(
        url: &StoreUrl,
        identity: Option<&PublicKey>,
        options: Options,
    ) -> Result<Inspection, Error> {
        let identity = identity.map(PublicKey::as_bytes);
        match url {
            StoreUrl::Memory => Ok(Inspection::empty(Condition::Absent)),
            StoreUrl::Sqlite(path) => Sqlite::new(path, options.max_bytes)?.inspect(identity).await,
            #[cfg(feature = "postgres")]
            StoreUrl::Postgres(address) => {
                let owner = identity.unwrap_or(&[0; 32]);
                let server = super::postgres::Postgres::new(address.expose(), url, owner, options.timeout)?;
                server.inspect(identity).await
            }
            #[cfg(not(feature = "postgres"))]
            StoreUrl::Postgres(_) => Err(super::without_postgres(url)),
        }
    }
}
