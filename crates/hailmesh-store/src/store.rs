//! The store that the node uses, for all kinds of journal.

use std::fmt;
use std::ops::RangeInclusive;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use hailmesh_market::journal::{Record, RideId};
use hailmesh_types::{PeerKey, PublicKey, StatementId, Timestamp};
use hailmesh_wire::SigningKey;

use crate::journal::Journal;
use crate::key_value::{KeyValue, Rows};
use crate::memory::Memory;
use crate::orders::{KeyRecord, OrderKey, OrderRows, OrderWrite, StoredOrders};
use crate::{EndedRides, Error, StoreUrl, platform};

/// The options for opening a store.
#[derive(Debug, Clone)]
pub struct Options {
    /// Maximum number of bytes the database file may grow to (SQLite, in pages of 4,096 bytes; the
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
    journal: Arc<dyn Journal>,
    /// The journal that has the orders and the feed, if `journal` is in memory and they must outlast it.
    order_journal: Option<Arc<dyn Journal>>,
    key_record: Option<Arc<dyn KeyRecord>>,
    kind: &'static str,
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
        let (journal, kind) = match url {
            StoreUrl::Memory => return Ok(Self::memory()),
            StoreUrl::Sqlite(path) => (platform::open_sqlite(path, identity, &options).await?, "sqlite"),
            StoreUrl::Postgres(address) => {
                (platform::open_postgres(address.expose(), url, identity, &options).await?, "postgres")
            }
        };
        Ok(Self { journal, order_journal: None, key_record: None, kind })
    }

    /// Opens the journal of `identity` in a key-value store, and creates it if the store is empty. Like one in
    /// memory it keeps the newest 4,096 ended slots.
    ///
    /// # Errors
    /// As [`Store::open`].
    pub async fn open_key_value(values: Box<dyn KeyValue>, identity: &PublicKey) -> Result<Self, Error> {
        Ok(Self {
            journal: Arc::new(Rows::open(values, identity).await?),
            order_journal: None,
            key_record: None,
            kind: "browser",
        })
    }

    /// A journal in memory, which is lost at the end of the process (P11.7).
    #[must_use]
    pub fn memory() -> Self {
        Self {
            journal: Arc::new(tokio::sync::Mutex::new(Memory::default())),
            order_journal: None,
            key_record: None,
            kind: "memory",
        }
    }

    /// A journal in memory, whose orders and feed are in an SQLite journal at this path. Orders belong to a home, so
    /// that file opens under any identity.
    ///
    /// # Errors
    /// As [`Store::open`].
    #[doc(hidden)]
    pub async fn memory_with_orders_at(path: &Path, options: Options) -> Result<Self, Error> {
        let any_identity = SigningKey::from_bytes(&[0; 32]).verifying_key().into();
        let order_journal = platform::open_sqlite(path, &any_identity, &options).await?;
        Ok(Self { order_journal: Some(order_journal), ..Self::memory() })
    }

    /// Tells a record of every order that this store gets or loses from now on.
    #[doc(hidden)]
    #[must_use]
    pub fn with_key_record(self, record: Arc<dyn KeyRecord>) -> Self {
        Self { key_record: Some(record), ..self }
    }

    /// Whether orders and the feed outlast the process.
    #[doc(hidden)]
    #[must_use]
    pub fn has_durable_orders(&self) -> bool {
        self.kind != "memory" || self.order_journal.is_some()
    }

    fn journal_of_orders(&self) -> &dyn Journal {
        &**self.order_journal.as_ref().unwrap_or(&self.journal)
    }

    /// Everything that a marketplace needs to continue, in the order of [`Record`].
    ///
    /// Of ended slots it holds the newest
    /// [`ENDED_SLOTS_KEPT`](hailmesh_market::journal::ENDED_SLOTS_KEPT), the rides that may
    /// still have mail, and the last of
    /// each key that is not erased. An erased key comes as `Key` with a secret of zeros,
    /// directly followed by its `KeyErased`; only those that a slot refers to and the
    /// newest [`ERASED_KEYS_KEPT`](crate::ERASED_KEYS_KEPT) come at all.
    ///
    /// # Errors
    /// [`Error::Corrupt`] when a row is invalid; [`Error::Unavailable`]; [`Error::InUse`]
    /// when another node took the journal over meanwhile.
    pub async fn load(&self) -> Result<Vec<Record>, Error> {
        self.journal.load().await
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
        self.append_records(&[records], &[]).await
    }

    /// Stores several batches, in order, in *one* transaction (group commit).
    ///
    /// # Errors
    /// As [`Store::append`]; a conflict in any batch refuses all of them.
    pub async fn append_all(&self, batches: &[Vec<Record>]) -> Result<(), Error> {
        self.append_with_orders(batches, &[]).await
    }

    /// As [`Store::append_all`], with changes of orders and of the feed in the same transaction.
    #[doc(hidden)]
    pub async fn append_with_orders(
        &self,
        batches: &[Vec<Record>],
        orders: &[OrderWrite],
    ) -> Result<(), Error> {
        let batches: Vec<&[Record]> = batches.iter().map(Vec::as_slice).collect();
        self.append_records(&batches, orders).await
    }

    async fn append_records(&self, batches: &[&[Record]], orders: &[OrderWrite]) -> Result<(), Error> {
        if orders.is_empty() && batches.iter().all(|batch| batch.is_empty()) {
            return Ok(());
        }
        self.key_record.iter().for_each(|record| record.before(orders));
        match &self.order_journal {
            None => self.journal.append(batches, orders).await?,
            Some(order_journal) => {
                if !orders.is_empty() {
                    order_journal.append(&[], orders).await?;
                }
                self.journal.append(batches, &[]).await?;
            }
        }
        self.key_record.iter().for_each(|record| record.after(orders));
        Ok(())
    }

    /// The open orders and the feed.
    #[doc(hidden)]
    pub async fn orders(&self) -> Result<StoredOrders, Error> {
        let missing = self.key_record.as_ref().map(|record| record.missing().to_vec()).unwrap_or_default();
        Ok(StoredOrders { missing, ..self.journal_of_orders().orders().await? })
    }

    /// All orders and the feed of a database, to move them to another one.
    #[doc(hidden)]
    pub async fn order_rows(&self) -> Result<OrderRows, Error> {
        self.journal_of_orders().order_rows().await
    }

    /// Deletes all orders and the feed of a database, and their traces.
    #[doc(hidden)]
    pub async fn clear_orders(&self) -> Result<(), Error> {
        self.journal_of_orders().clear_orders().await?;
        self.erase_contacts(EndedRides::Before(Timestamp::MIN), &[]).await.map(drop)
    }

    /// The last order that has ended under this key.
    #[doc(hidden)]
    pub async fn ended_order(&self, key: OrderKey) -> Result<Option<String>, Error> {
        self.journal_of_orders().ended_order(key).await
    }

    /// Rides all of whose slots have ended, newest ride first, at most `limit`, only
    /// those made before the ride `before`. Each comes with all its slots, oldest first,
    /// in the order described at [`Record`].
    ///
    /// # Errors
    /// As [`Store::load`].
    pub async fn ended(&self, before: Option<RideId>, limit: usize) -> Result<Vec<Vec<Record>>, Error> {
        self.journal.ended(before, limit).await
    }

    /// The newest rides that have one of these REQUESTs, at most `limit`.
    ///
    /// # Errors
    /// As [`Store::load`].
    pub async fn requested(
        &self,
        requests: RangeInclusive<StatementId>,
        limit: usize,
    ) -> Result<Vec<RideId>, Error> {
        self.journal.requested(requests, limit).await
    }

    /// All slots of one ride, ended or not, oldest first; empty for an unknown ride.
    ///
    /// # Errors
    /// As [`Store::load`].
    pub async fn ride(&self, ride: RideId) -> Result<Vec<Record>, Error> {
        self.journal.ride(ride).await
    }

    /// Erases other people's contact details
    /// ([`SecretPurpose::of_counterparty`](hailmesh_market::journal::SecretPurpose::of_counterparty))
    /// and those of a rider's passenger from the chosen rides, except those in `spared`. Returns the rides that had some, oldest
    /// first. A ride with a live slot stays as it is, and so does every other record.
    ///
    /// SQLite keeps no trace of them in its files. Postgres rewrites the table, but its
    /// write-ahead log and its backups keep them for as long as the server is set to.
    ///
    /// # Errors
    /// As [`Store::append`].
    pub async fn erase_contacts(&self, rides: EndedRides, spared: &[RideId]) -> Result<Vec<RideId>, Error> {
        if let Some(order_journal) = &self.order_journal {
            // That journal has no rides, but may have traces of ended orders.
            order_journal.erase_contacts(rides, spared).await?;
        }
        self.journal.erase_contacts(rides, spared).await
    }

    /// How long this journal keeps other people's contact details unless its user sets a period:
    /// [`CONTACTS_KEPT`](crate::CONTACTS_KEPT) if it was created with that default, and none (for ever) if release
    /// 3337542 or 9cefeb8 created it. The store has no clock, so its caller does the erasing.
    ///
    /// # Errors
    /// As [`Store::load`].
    pub async fn contacts_kept(&self) -> Result<Option<Duration>, Error> {
        self.journal.contacts_kept().await
    }

    /// Addresses of good peers, the most recently good ones first (P15.1).
    ///
    /// # Errors
    /// As [`Store::load`].
    pub async fn peers(&self) -> Result<Vec<(PeerKey, String)>, Error> {
        self.journal.peers().await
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
        self.journal.remember_peers(&peers).await
    }

    /// The mark of the last start (P11.8); none in a new journal.
    ///
    /// # Errors
    /// As [`Store::load`].
    pub async fn start_mark(&self) -> Result<Option<[u8; 32]>, Error> {
        self.journal.start_mark().await
    }

    /// Replaces the mark of the last start (P11.8); durable when this returns.
    ///
    /// # Errors
    /// As [`Store::append`].
    pub async fn set_start_mark(&self, mark: [u8; 32]) -> Result<(), Error> {
        self.journal.set_start_mark(mark).await
    }

    /// Whether the disk has room for new promises and their later records, as far as the
    /// file system says (SQLite). It writes nothing and is fast.
    ///
    /// # Errors
    /// [`Error::Unavailable`] when the disk is nearly full.
    pub fn room(&self) -> Result<(), Error> {
        self.journal.room()
    }

    /// Whether the store works: writes as much as a ride does, durably, and removes it
    /// again. Connects again if the connection was lost.
    ///
    /// # Errors
    /// As [`Store::append`]. [`Error::Unavailable`] also when there is so little room that
    /// [`Store::room`] would soon fail.
    pub async fn check(&self) -> Result<(), Error> {
        self.journal.check().await
    }

    /// Connects to a server again if that has ended the session, and so takes the journal's lock again. Call it every
    /// few seconds. A failure is left to the next read or write.
    #[doc(hidden)]
    pub async fn keep_alive(&self) {
        if self.kind == "postgres" {
            let _left_to_the_next_call = self.journal.start_mark().await;
        }
    }

    /// `memory`, `sqlite`, `postgres` or `browser`.
    #[must_use]
    pub fn kind(&self) -> &'static str {
        self.kind
    }

    /// Closes the store for this and all its clones, and frees its lock. Later calls fail
    /// with [`Error::Unavailable`]; a journal in memory continues to work.
    pub async fn close(&self) {
        if let Some(order_journal) = &self.order_journal {
            order_journal.close().await;
        }
        self.journal.close().await;
    }
}

impl fmt::Debug for Store {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Store").field(&self.kind()).finish()
    }
}
