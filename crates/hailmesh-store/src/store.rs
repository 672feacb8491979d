//! The store that the node uses, for all three kinds of journal.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use hailmesh_market::journal::{Record, RideId};
use hailmesh_types::{PeerKey, PublicKey};

use crate::memory::Memory;
use crate::sql::Database;
use crate::sqlite::Sqlite;
use crate::{CONTACTS_KEPT, EndedRides, Error, StoreUrl};

/// The options for opening a store.
#[derive(Debug, Clone)]
pub struct Options {
    /// Most bytes the database file may grow to (SQLite, in pages of 4,096 bytes; the
    /// write-ahead log of up to some MiB comes on top). Beyond it appends fail with
    /// [`Error::Unavailable`], and the stored data stays. Without a value there is no
    /// limit. Memory and Postgres ignore it.
    pub max_bytes: Option<u64>,
    /// Timeout of connecting to a database server and of each statement (Postgres). The
    /// default is 10 s.
    pub timeout: Duration,
}

impl Default for Options {
    fn default() -> Self {
        Self { max_bytes: None, timeout: Duration::from_secs(10) }
    }
}

/// An open journal of one node. Clones share it; calls run one at a time.
///
/// Call [`Store::close`] at the end: a dropped store closes in the background, and the
/// journal cannot be opened again for a moment. No data is lost either way.
#[derive(Clone)]
pub struct Store {
    place: Arc<Place>,
}

enum Place {
    Memory(tokio::sync::Mutex<Memory>),
    Sqlite(Database<Sqlite>),
    #[cfg(feature = "postgres")]
    Postgres(Database<crate::postgres::Postgres>),
}

/// Runs the same call on any kind of journal.
macro_rules! on_place {
    ($store:expr, $memory:ident => $in_memory:expr, $database:ident => $in_database:expr) => {
        match &*$store.place {
            Place::Memory($memory) => $in_memory,
            Place::Sqlite($database) => $in_database,
            #[cfg(feature = "postgres")]
            Place::Postgres($database) => $in_database,
        }
    };
}

impl Store {
    /// Opens the journal of `identity`, creates it if there is none, and updates its
    /// schema.
    ///
    /// A new SQLite file gets mode 0600, missing folders above it 0700.
    ///
    /// # Errors
    /// Any but [`Error::Conflict`]. Existing data is never removed or replaced.
    pub async fn open(url: &StoreUrl, identity: &PublicKey, options: Options) -> Result<Self, Error> {
        let identity = *identity.as_bytes();
        let place = match url {
            StoreUrl::Memory => Place::Memory(tokio::sync::Mutex::default()),
            StoreUrl::Sqlite(path) => {
                Place::Sqlite(Database::open(Sqlite::new(path, options.max_bytes)?, identity).await?)
            }
            #[cfg(feature = "postgres")]
            StoreUrl::Postgres(address) => {
                let server =
                    crate::postgres::Postgres::new(address.expose(), url, &identity, options.timeout)?;
                Place::Postgres(Database::open(server, identity).await?)
            }
            #[cfg(not(feature = "postgres"))]
            StoreUrl::Postgres(_) => return Err(without_postgres(url)),
        };
        Ok(Self { place: Arc::new(place) })
    }

    /// A journal in memory, which is lost at the end of the process (P11.7).
    #[must_use]
    pub fn memory() -> Self {
        Self { place: Arc::new(Place::Memory(tokio::sync::Mutex::default())) }
    }

    /// Everything that a marketplace needs to continue, in the order of [`Record`].
    ///
    /// Of ended slots it holds the newest
    /// [`ENDED_SLOTS_KEPT`](hailmesh_market::journal::ENDED_SLOTS_KEPT) and the last of
    /// each key that is not erased. An erased key comes as `Key` with a secret of zeros,
    /// directly followed by its `KeyErased`; only those that a slot refers to and the
    /// newest [`ERASED_KEYS_KEPT`](crate::ERASED_KEYS_KEPT) come at all.
    ///
    /// # Errors
    /// [`Error::Corrupt`] when a row is invalid; [`Error::Unavailable`]; [`Error::InUse`]
    /// when another node took the journal over meanwhile.
    pub async fn load(&self) -> Result<Vec<Record>, Error> {
        on_place!(self, memory => Ok(memory.lock().await.load()), database => database.load().await)
    }

    /// Stores a batch, all of it or nothing; durable when this returns.
    ///
    /// Records that are already stored with the same content are accepted: a key, a firm
    /// slot, an end, a statement, an outbox row, evidence. If a statement of the other side
    /// is stored with other bytes (another signature), the first one stays.
    ///
    /// # Errors
    /// [`Error::Conflict`]: no record was stored. [`Error::Unavailable`] and others: it is
    /// unknown whether they were, see the documentation of the crate.
    pub async fn append(&self, records: &[Record]) -> Result<(), Error> {
        self.append_records(&[records]).await
    }

    /// Stores several batches, in order, in *one* transaction (group commit).
    ///
    /// # Errors
    /// As [`Store::append`]; a conflict in any batch refuses all of them.
    pub async fn append_all(&self, batches: &[Vec<Record>]) -> Result<(), Error> {
        let batches: Vec<&[Record]> = batches.iter().map(Vec::as_slice).collect();
        self.append_records(&batches).await
    }

    async fn append_records(&self, batches: &[&[Record]]) -> Result<(), Error> {
        if batches.iter().all(|batch| batch.is_empty()) {
            return Ok(());
        }
        on_place!(self, memory => memory.lock().await.append(batches), database => database.append(batches).await)
    }

    /// Rides all of whose slots have ended, newest ride first, at most `limit`, only
    /// those made before the ride `before`. Each comes with all its slots, oldest first,
    /// in the order described at [`Record`].
    ///
    /// # Errors
    /// As [`Store::load`].
    pub async fn ended(&self, before: Option<RideId>, limit: usize) -> Result<Vec<Vec<Record>>, Error> {
        on_place!(self, memory => Ok(memory.lock().await.ended(before, limit)), database => database.ended(before, limit).await)
    }

    /// All slots of one ride, ended or not, oldest first; empty for an unknown ride.
    ///
    /// # Errors
    /// As [`Store::load`].
    pub async fn ride(&self, ride: RideId) -> Result<Vec<Record>, Error> {
        on_place!(self, memory => Ok(memory.lock().await.ride(ride)), database => database.ride(ride).await)
    }

    /// Erases other people's contact details
    /// ([`SecretPurpose::of_counterparty`](hailmesh_market::journal::SecretPurpose::of_counterparty))
    /// from the chosen rides, except those in `spared`. Returns the rides that had some, oldest
    /// first. A ride with a live slot stays as it is, and so does every other record.
    ///
    /// SQLite keeps no trace of them in its files. Postgres rewrites the table, but its
    /// write-ahead log and its backups keep them for as long as the server is set to.
    ///
    /// # Errors
    /// As [`Store::append`].
    pub async fn erase_contacts(&self, rides: EndedRides, spared: &[RideId]) -> Result<Vec<RideId>, Error> {
        on_place!(self,
            memory => Ok(memory.lock().await.erase_contacts(rides, spared)),
            database => database.erase_contacts(rides, spared).await)
    }

    /// How long this journal keeps other people's contact details unless its user sets a period:
    /// [`CONTACTS_KEPT`] if it was created with that default, and none (for ever) if release
    /// 3337542 or 9cefeb8 created it. The store has no clock, so its caller does the erasing.
    ///
    /// # Errors
    /// As [`Store::load`].
    pub async fn contacts_kept(&self) -> Result<Option<Duration>, Error> {
        on_place!(self, _memory => Ok(Some(CONTACTS_KEPT)), database => database.contacts_kept().await)
    }

    /// Addresses of good peers, the most recently good ones first (P15.1).
    ///
    /// # Errors
    /// As [`Store::load`].
    pub async fn peers(&self) -> Result<Vec<(PeerKey, String)>, Error> {
        on_place!(self, memory => Ok(memory.lock().await.peers()), database => database.peers().await)
    }

    /// Stores addresses as the most recently good ones, the last one first. The oldest
    /// beyond [`PEERS_KEPT`](crate::PEERS_KEPT) are removed; an address longer than
    /// [`PEER_ADDRESS_BYTES_MAX`](crate::PEER_ADDRESS_BYTES_MAX) is ignored.
    ///
    /// # Errors
    /// As [`Store::append`].
    pub async fn remember_peers(&self, peers: &[(PeerKey, String)]) -> Result<(), Error> {
        let fits = |address: &str| !address.is_empty() && address.len() <= crate::PEER_ADDRESS_BYTES_MAX;
        let peers: Vec<_> = peers.iter().filter(|(_, address)| fits(address)).cloned().collect();
        if peers.is_empty() {
            return Ok(());
        }
        on_place!(self,
            memory => { memory.lock().await.remember_peers(&peers); Ok(()) },
            database => database.remember_peers(&peers).await)
    }

    /// The mark of the last start (P11.8); none in a new journal.
    ///
    /// # Errors
    /// As [`Store::load`].
    pub async fn start_mark(&self) -> Result<Option<[u8; 32]>, Error> {
        on_place!(self, memory => Ok(memory.lock().await.start_mark), database => database.start_mark().await)
    }

    /// Replaces the mark of the last start (P11.8); durable when this returns.
    ///
    /// # Errors
    /// As [`Store::append`].
    pub async fn set_start_mark(&self, mark: [u8; 32]) -> Result<(), Error> {
        on_place!(self,
            memory => { memory.lock().await.start_mark = Some(mark); Ok(()) },
            database => database.set_start_mark(mark).await)
    }

    /// Whether the disk has room for new promises and their later records, as far as the
    /// file system says (SQLite). It writes nothing and is fast.
    ///
    /// # Errors
    /// [`Error::Unavailable`] when the disk is nearly full.
    pub fn room(&self) -> Result<(), Error> {
        on_place!(self, _memory => Ok(()), database => database.room())
    }

    /// Whether the store works: writes as much as a ride does, durably, and removes it
    /// again. Connects again if the connection was lost.
    ///
    /// # Errors
    /// As [`Store::append`]. [`Error::Unavailable`] also when there is so little room that
    /// [`Store::room`] would soon fail.
    pub async fn check(&self) -> Result<(), Error> {
        on_place!(self, _memory => Ok(()), database => database.check().await)
    }

    /// `memory`, `sqlite` or `postgres`.
    #[must_use]
    pub fn kind(&self) -> &'static str {
        match &*self.place {
            Place::Memory(_) => "memory",
            Place::Sqlite(_) => "sqlite",
            #[cfg(feature = "postgres")]
            Place::Postgres(_) => "postgres",
        }
    }

    /// Closes the store for this and all its clones, and frees its lock. Later calls fail
    /// with [`Error::Unavailable`]; a journal in memory continues to work.
    pub async fn close(&self) {
        on_place!(self, _memory => (), database => database.close().await);
    }
}

#[cfg(not(feature = "postgres"))]
pub(crate) fn without_postgres(url: &StoreUrl) -> Error {
    let detail = "this program was built without Postgres (cargo feature `postgres`)".to_owned();
    Error::BadUrl { value: url.to_string(), detail }
}

impl fmt::Debug for Store {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Store").field(&self.kind()).finish()
    }
}
