//! The store that the node uses, for all kinds of journal.

use std::fmt;
use std::ops::RangeInclusive;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use hailmesh_market::journal::{Record, RideId, RideName, SlotRef};
use hailmesh_types::{PeerKey, PublicKey, StatementId, Timestamp};
use hailmesh_wire::SigningKey;
use parking_lot::Mutex;

use crate::fleet::{CarDocument, Entries, EvictedRide};
use crate::journal::Journal;
use crate::key_value::{KeyValue, Rows};
use crate::memory::Memory;
use crate::orders::{OrderKey, OrderKeys, OrderWrite, StoredOrders};
use crate::{EndedRides, Error, StoreUrl, Witness, platform};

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
    witness: Option<Arc<dyn Witness>>,
    /// Why the journal is not the one that this store has written to, while that is so.
    doubt: Arc<Mutex<Option<Error>>>,
    kind: &'static str,
    file: Option<Arc<Path>>,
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
        Self::open_as(url, identity, options, true).await
    }

    /// As [`Store::open`], but it creates a journal only if `creates` says so.
    ///
    /// # Errors
    /// As [`Store::open`], and [`Error::Missing`].
    pub async fn open_as(
        url: &StoreUrl,
        identity: &PublicKey,
        options: Options,
        creates: bool,
    ) -> Result<Self, Error> {
        let (journal, kind) = match url {
            StoreUrl::Memory => return Ok(Self::memory()),
            StoreUrl::Sqlite(path) => {
                (platform::open_sqlite(path, identity, &options, creates).await?, "sqlite")
            }
            StoreUrl::Postgres(address) => (
                platform::open_postgres(address.expose(), url, identity, &options, creates).await?,
                "postgres",
            ),
        };
        let file = if let StoreUrl::Sqlite(path) = url { Some(path.as_path().into()) } else { None };
        Ok(Self { file, ..Self::of(journal, kind) })
    }

    /// Opens the journal of `identity` in a key-value store, and creates it if the store is empty. Like one in
    /// memory it keeps the newest 4,096 ended slots.
    ///
    /// # Errors
    /// As [`Store::open`].
    pub async fn open_key_value(values: Box<dyn KeyValue>, identity: &PublicKey) -> Result<Self, Error> {
        Ok(Self::of(Arc::new(Rows::open(values, identity).await?), "browser"))
    }

    /// A journal in memory, which is lost at the end of the process (P11.7).
    #[must_use]
    pub fn memory() -> Self {
        Self::of(Arc::new(tokio::sync::Mutex::new(Memory::default())), "memory")
    }

    fn of(journal: Arc<dyn Journal>, kind: &'static str) -> Self {
        Self { journal, order_journal: None, witness: None, doubt: Arc::default(), kind, file: None }
    }

    /// The rows of one car in this fleet's journal; none unless that is a database. All parts share their commits.
    /// Closing a part closes nothing.
    #[must_use]
    pub fn part(&self, car: &str) -> Option<Self> {
        Some(Self { journal: self.journal.part(car)?, ..self.clone() })
    }

    /// The documents of this part, or only the one with this `name`. The whole journal gives those of that name in all parts.
    pub async fn documents(&self, name: Option<&'static str>) -> Result<Vec<CarDocument>, Error> {
        self.journal.documents(name).await
    }

    /// All slots of a ride of this part, and then its rows of the outbox; empty for an unknown ride.
    pub async fn named_ride(&self, name: RideName) -> Result<Vec<Record>, Error> {
        self.journal.named_ride(name).await
    }

    /// The last evicted rides of all cars that were firm and have ended in a period, the latest first.
    pub async fn evicted_rides(
        &self,
        ended: RangeInclusive<Timestamp>,
        limit: usize,
    ) -> Result<Vec<EvictedRide>, Error> {
        self.journal.evicted_rides(ended, limit).await
    }

    /// Entries of a fleet's feed, the oldest first unless [`Entries`] names another order.
    pub async fn fleet_entries(&self, wanted: Entries<'_>) -> Result<Vec<String>, Error> {
        self.journal.fleet_entries(wanted).await
    }

    /// Writes a consistent copy of the whole journal to a new or empty file, while all other calls wait. A new file
    /// gets mode 0600. The caller syncs the copy, or removes it after a failure.
    ///
    /// # Errors
    /// [`Error::Unavailable`] when the journal is not in SQLite, or the file cannot be written.
    pub async fn copy_to(&self, path: &Path) -> Result<(), Error> {
        self.journal.copy_to(path).await
    }

    /// The identity of a journal that has only orders. They belong to a home, whatever its identity.
    #[must_use]
    pub fn identity_of_orders() -> PublicKey {
        SigningKey::from_bytes(&[0; 32]).verifying_key().into()
    }

    /// A journal in memory, whose orders and feed are in an SQLite journal at this path.
    ///
    /// # Errors
    /// As [`Store::open_as`].
    pub async fn memory_with_orders_at(path: &Path, options: Options, creates: bool) -> Result<Self, Error> {
        let orders = platform::open_sqlite(path, &Self::identity_of_orders(), &options, creates).await?;
        Ok(Self { order_journal: Some(orders), file: Some(path.into()), ..Self::memory() })
    }

    /// Tells a witness of every write from now on.
    #[must_use]
    pub fn with_witness(self, witness: Arc<dyn Witness>) -> Self {
        Self { witness: Some(witness), ..self }
    }

    fn check_witness(&self) -> Result<(), Error> {
        self.witness.as_ref().map_or(Ok(()), |witness| witness.check())
    }

    /// Whether orders and the feed outlast the process.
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
        self.doubt.lock().clone().map_or(Ok(()), Err)?;
        self.check_witness()?;
        self.witness.iter().for_each(|witness| witness.before(orders));
        match &self.order_journal {
            None => self.journal.append(batches, orders).await?,
            Some(order_journal) => {
                if !orders.is_empty() {
                    order_journal.append(&[], orders).await?;
                }
                self.journal.append(batches, &[]).await?;
            }
        }
        self.witness.iter().for_each(|witness| witness.after(batches, orders));
        Ok(())
    }

    /// The open orders and the feed.
    pub async fn orders(&self) -> Result<StoredOrders, Error> {
        let missing = self.witness.as_ref().map_or_default(|it| it.missing_orders().to_vec());
        Ok(StoredOrders { missing, ..self.journal_of_orders().orders().await? })
    }

    /// The keys of a database's orders.
    pub async fn order_keys(&self) -> Result<OrderKeys, Error> {
        self.journal_of_orders().order_keys().await
    }

    /// Whether a database lacks a statement. It never removes one, so it is then older than it has been.
    pub async fn lacks_statement(&self, slot: SlotRef, id: StatementId) -> Result<bool, Error> {
        self.journal.lacks_statement(slot, id).await
    }

    /// The last order that has ended under this key.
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

    /// Until when other people's contact details stay whatever their age, unless the user sets a period. The first
    /// two formats have no such period, so their journals get [`CONTACTS_KEPT`](crate::CONTACTS_KEPT) from the
    /// first such call. For any other journal, the time is past. The store has no clock, so its caller does the erasing.
    ///
    /// # Errors
    /// As [`Store::append`].
    pub async fn contacts_spared_until(&self, now: Timestamp) -> Result<Timestamp, Error> {
        self.journal.contacts_spared_until(now).await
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
        self.verify().await?;
        self.journal.check().await
    }

    /// Checks that the journal is still the one that this store has written to. It connects to a server again if that has
    /// ended the session, and so takes the journal's lock again.
    ///
    /// # Errors
    /// As [`Store::load`], and [`Error::Missing`].
    pub async fn verify(&self) -> Result<(), Error> {
        self.check_witness()?;
        let Some((slot, id)) = self.witness.as_ref().and_then(|witness| witness.last_statement()) else {
            return self.journal_of_orders().start_mark().await.map(drop);
        };
        let missing = || Error::Missing { what: "the newest part of the journal".to_owned() };
        let doubt = self.lacks_statement(slot, id).await?.then(missing);
        // No other part may write on a journal that has lost statements.
        self.doubt.lock().clone_from(&doubt);
        doubt.map_or(Ok(()), Err)
    }

    /// The SQLite file of the journal or of its orders.
    #[must_use]
    pub fn file(&self) -> Option<&Path> {
        self.file.as_deref()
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
