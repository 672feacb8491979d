//! A home has one store. A start refuses any other, and also its own if that may be a copy or has lost writes, until the
//! user has said what has happened (P11.8).
//!
//! * `record`: the store's address, and what it is known to lack; `last_run`: what tells it from a copy.
//! * `commands`: moves the journal, and takes in the further stores that a record of version 1 lists.

mod commands;
mod last_run;
mod record;

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;

use hailmesh_store::orders::{ENDED_ORDERS_KEPT, OrderWrite};
use hailmesh_store::{Error, FileId, Options, Store, StoreUrl};
use hailmesh_types::PublicKey;

use self::commands::Deletion;
pub use self::commands::{ClearedStore, StoreReport};
use self::last_run::{LastRun, Run};
use self::record::{OWN_JOURNAL, Record, UsedStore};
use super::home::{Home, ORDERS_FILE};
use crate::clock::Clock;
use crate::error::StartError;
use crate::feed_id::with_new_feed_id;
use crate::home_types::{ABSENT_MARK, Losses, MARK_BYTES, Mark, agree, is_later};

/// Stands in the home for the start mark once its keys are to be replaced. It agrees with no journal, so a start that is
/// killed before it has replaced them leaves that to the next one.
const GIVEN_UP_MARK: Mark = [0xff; MARK_BYTES];

const GAP_REMEDY: &str = "recent rides and orders may be missing, so their sums and keys are refused: use the \
                          newest journal, or stop the node and accept the loss with `hailmesh store forget`";

/// Why the keys in a store may have signed more than the store holds.
#[derive(Clone, Copy)]
enum Doubt {
    /// The files are not those of the last run.
    Copy,
    /// The journal and the home are not of the same run, or the journal lacks a write.
    Older,
    /// The journal has had further starts since the last one that the home knows.
    OlderHome,
}

/// The stores of one home and identity. The orders of [`StoreUrl::Memory`] are in [`ORDERS_FILE`].
struct Stores<'a> {
    home: &'a Home,
    identity: &'a PublicKey,
    options: Options,
    /// The store that the settings name. Only this address has its password.
    named: &'a StoreUrl,
}

impl Home {
    /// Opens the home's one store. If the user has declared that a copy, the start marks disagree afterwards.
    pub(crate) async fn open_store(
        &self,
        url: &StoreUrl,
        identity: &PublicKey,
        options: Options,
    ) -> Result<(Store, Losses), StartError> {
        let stores = Stores { home: self, identity, options, named: url };
        let mut record = Record::read(self, url)?;
        // Opening a store writes to it, and a copy of a home shares its server with the original.
        self.check_files(url, &record)?;
        let (store, is_known) = stores.open_own(&record).await?;
        let begun = stores.begin_run(&store, is_known, &mut record).await;
        if begun.is_ok() && record.earlier.is_empty() {
            return stores.witnessed(store, begun?, &record);
        }
        store.close().await;
        let last_run = begun?;
        let taken = stores.take_in_earlier(url, &mut record, Deletion::InHome).await?;
        for ClearedStore { address, outcome } in taken {
            match outcome {
                Ok(()) => {
                    tracing::warn!("the earlier store {address} is deleted: this home's store has its rides")
                }
                Err(error) => tracing::warn!("{}", commands::earlier_notice(&address, Some(&error))),
            }
        }
        for used in record.earlier.iter().filter(|used| used.is_copy) {
            tracing::warn!("{}", commands::copied_notice(&self.name_of(&used.address)));
        }
        if std::mem::take(&mut record.forgets_missing) {
            record.write(self)?;
        }
        stores.witnessed(stores.open(url, false).await?, last_run, &record)
    }

    /// None for a server.
    fn file_of(&self, url: &StoreUrl) -> Option<PathBuf> {
        match url {
            StoreUrl::Memory => Some(self.dir().join(ORDERS_FILE)),
            StoreUrl::Sqlite(path) => Some(path.clone()),
            StoreUrl::Postgres(_) => None,
        }
    }

    fn file_id_of(&self, url: &StoreUrl) -> Option<FileId> {
        FileId::at(&self.file_of(url)?)
    }

    fn is_at(&self, used: &UsedStore, url: &StoreUrl) -> bool {
        let file = self.store_at(&used.address).ok().and_then(|used| self.file_id_of(&used));
        used.address == self.address_of(url) || file.is_some() && file == self.file_id_of(url)
    }

    /// Whether the files of the home or of its journal are not those of the last run.
    fn is_copy(&self, url: &StoreUrl, record: &Record) -> Result<bool, StartError> {
        Ok(match LastRun::read(self)? {
            Some(last) => last.is_copy || last.journal.is_some_and(|id| Some(id) != self.file_id_of(url)),
            None => false,
        } && record.last.is_some())
    }

    /// Refuses a home whose files may be copies. A store that is missing, or is not the home's, has its own refusal.
    fn check_files(&self, url: &StoreUrl, record: &Record) -> Result<(), StartError> {
        let is_own = record.last.as_ref().is_some_and(|last| self.is_at(last, url));
        if is_own && self.file_of(url).is_none_or(|file| file.exists()) && self.is_copy(url, record)? {
            return self.require_consent(Doubt::Copy, record);
        }
        Ok(())
    }

    /// Refuses to give up keys and rides unless the user has run `store forget`, and has done so on these very files.
    fn require_consent(&self, doubt: Doubt, record: &Record) -> Result<(), StartError> {
        if record.forgets_missing && LastRun::read(self)?.is_none_or(|last| !last.is_copy) {
            return Ok(());
        }
        let home = self.dir().display();
        let choice = match doubt {
            Doubt::Copy => format!(
                "this home or its journal is a copy, or was moved. If it was moved, and its original has not run \
                 since, run `hailmesh store adopt --home {home}`: the node then keeps its keys and its open rides. \
                 If it is a copy or a restored backup,"
            ),
            Doubt::OlderHome => {
                "this home is older than its journal, which another copy of the home has started since. Stop that \
                 one, copy its home here, and run `hailmesh store adopt`. If it is lost for good,"
                    .to_owned()
            }
            Doubt::Older => {
                "the journal is older than the node's last run, or the home is older than its journal. \
                             Put the newest files back. If they are lost for good,"
                    .to_owned()
            }
        };
        Err(StartError::Journal(format!(
            "{choice} run `hailmesh store forget --home {home}`: the node then takes new keys, gives up its open \
             rides and orders, and leaves the rides that it lacks out of its sums"
        )))
    }

    fn name_of(&self, address: &str) -> String {
        let file = self.store_at(address).ok().and_then(|url| self.file_of(&url));
        file.map_or_else(|| address.to_owned(), |path| path.display().to_string())
    }

    fn missing(&self, address: &str) -> StartError {
        StartError::Journal(format!(
            "the journal of this home, {}, is missing. Mount its disk, or name its place with --store; if it is lost \
             for good, run `hailmesh store forget` to start without its rides",
            self.name_of(address)
        ))
    }

    fn other_store(&self, own: &str, url: &StoreUrl) -> StartError {
        let start =
            if own == OWN_JOURNAL { "without --store".to_owned() } else { format!("with `--store {own}`") };
        let other = self.address_of(url);
        let or_move = if *url == StoreUrl::Memory {
            String::new()
        } else {
            format!(", or first run `hailmesh store move {other}`")
        };
        StartError::OtherStore(format!(
            "this home keeps its journal in {}, not in {}. Start the node {start}{or_move}",
            self.name_of(own),
            self.name_of(&other)
        ))
    }
}

impl Stores<'_> {
    fn url_of(&self, used: &UsedStore) -> Result<StoreUrl, Error> {
        if self.home.is_at(used, self.named) {
            Ok(self.named.clone())
        } else {
            self.home.store_at(&used.address)
        }
    }

    async fn open(&self, url: &StoreUrl, creates: bool) -> Result<Store, Error> {
        let options = self.options.clone();
        match url {
            StoreUrl::Memory => {
                Store::memory_with_orders_at(&self.home.dir().join(ORDERS_FILE), options, creates).await
            }
            _ => Store::open_as(url, self.identity, options, creates).await,
        }
    }

    /// Opens the named store if it is the home's. Returns whether the home has run on it before.
    async fn open_own(&self, record: &Record) -> Result<(Store, bool), StartError> {
        let (home, url, marks) = (self.home, self.named, self.home.start_marks()?);
        let other = record.last.as_ref().filter(|last| !home.is_at(last, url));
        // An identity without a mark is imported, and a home may have no file after a run in memory.
        let is_new = marks.is_empty() || marks.contains(&ABSENT_MARK) || *url == StoreUrl::Memory;
        let is_free = match other {
            Some(last) => record.forgets_missing && !self.is_there(last).await,
            None => record.forgets_missing || record.last.is_none() && is_new,
        };
        let store = match self.open(url, false).await {
            Err(Error::Missing { .. }) if is_free => return Ok((self.open(url, true).await?, false)),
            Err(Error::Missing { .. }) => {
                return Err(match other {
                    Some(last) => self.refuse_other_than(last).await,
                    None => home.missing(&home.address_of(url)),
                });
            }
            Err(error @ Error::Corrupt { .. }) => {
                let remedy = "To start without its rides, move it away and run `hailmesh store forget`";
                return Err(StartError::Journal(format!("{error}. {remedy}")));
            }
            opened => opened?,
        };
        let Some(last) = other.filter(|_| !is_free) else {
            return Ok((store, record.last.is_some() || !is_new));
        };
        // A journal is known by its mark under any address, unless it is a copy of a file that is still there.
        let has_original =
            record.is_current() && self.url_of(last).is_ok_and(|last| home.file_id_of(&last).is_some());
        if !has_original && matches!(store.start_mark().await, Ok(Some(mark)) if marks.contains(&mark)) {
            return Ok((store, true));
        }
        store.close().await;
        Err(self.refuse_other_than(last).await)
    }

    /// A refusal must not send its user to a store that is gone.
    async fn refuse_other_than(&self, own: &UsedStore) -> StartError {
        if let Ok(url) = self.url_of(own) {
            match self.archive(&url, false).await {
                Ok(journal) => journal.close().await,
                Err(Error::Missing { .. }) => return self.home.missing(&own.address),
                Err(_) => {}
            }
        }
        self.home.other_store(&own.address, self.named)
    }

    async fn is_there(&self, used: &UsedStore) -> bool {
        let Ok(url) = self.url_of(used) else { return false };
        match self.open(&url, false).await {
            Ok(store) => {
                store.close().await;
                true
            }
            Err(error) => matches!(error, Error::InUse { .. }),
        }
    }

    /// Why the node cannot trust the keys in its store, if it cannot.
    async fn examine(
        &self,
        store: &Store,
        url: &StoreUrl,
        record: &Record,
    ) -> Result<Option<Doubt>, StartError> {
        let marks = self.home.start_marks()?;
        let of_journal = store.start_mark().await?;
        let mut is_older = *url != StoreUrl::Memory && marks != [GIVEN_UP_MARK] && !agree(of_journal, &marks);
        if is_older && is_later(of_journal, &marks) {
            return Ok(Some(Doubt::OlderHome));
        }
        if let Some((slot, id)) = LastRun::read(self.home)?.and_then(|last| last.statement) {
            is_older |= store.lacks_statement(slot, id).await?;
        }
        Ok(if is_older { Some(Doubt::Older) } else { self.home.is_copy(url, record)?.then_some(Doubt::Copy) })
    }

    /// Notes what the store lacks, and makes it the home's. Returns the file `last-run`.
    async fn begin_run(
        &self,
        store: &Store,
        is_known: bool,
        record: &mut Record,
    ) -> Result<std::fs::File, StartError> {
        let (home, url) = (self.home, self.named);
        let doubt = if is_known { self.examine(store, url, record).await? } else { None };
        if let Some(doubt) = doubt {
            home.require_consent(doubt, record)?;
        }
        let stored = store.order_keys().await?;
        let mut keys: BTreeSet<_> = stored.open.iter().chain(&stored.ended).copied().collect();
        let last = record.last.take();
        let mut writes = Vec::new();
        if record.forgets_missing {
            record.gap = None;
            let missing = std::mem::take(&mut record.missing_orders);
            // An order that is open in a copy may have had its car since.
            let outdated: Vec<_> =
                stored.open.iter().filter(|key| doubt.is_some() || missing.contains(*key)).copied().collect();
            keys.retain(|key| !outdated.contains(key));
            writes.extend(outdated.into_iter().map(OrderWrite::Close));
        } else if let Some(last) = &last {
            // A full store has deleted its oldest orders.
            let is_full = stored.ended.len() as u64 >= ENDED_ORDERS_KEPT;
            record.missing_orders.extend(last.keys.difference(&keys).filter(|_| !is_full));
        }
        if doubt.is_some() || !agree(store.start_mark().await?, &home.start_marks()?) {
            home.set_start_marks(&[GIVEN_UP_MARK])?;
        }
        if doubt.is_some() {
            writes.extend(with_new_feed_id(store).await?);
        }
        // A record that was removed may have named a gap.
        if is_known && record.is_absent() && LastRun::read(home)?.is_some() {
            record.gap = Some((0, Clock::start().now().as_millis()));
        }
        if record.gap.is_some() || !record.missing_orders.is_empty() {
            tracing::warn!("{}: {GAP_REMEDY}", home.dir().display());
        }
        // A move was killed just before its end, or a record of version 1 lists the home's own files.
        let interrupted = record
            .earlier
            .extract_if(.., |used| home.is_at(used, url) && (used.is_copy || used.marks.is_empty()))
            .last();
        if let Some((target, source)) =
            interrupted.filter(|it| it.is_copy).zip(last).filter(|(_, last)| !home.is_at(last, url))
        {
            record.earlier.push(UsedStore { address: source.address, ..target });
        }
        record.forgets_missing &= !record.earlier.is_empty();
        record.last = Some(UsedStore { keys, ..UsedStore::at(home.address_of(url)) });
        store.append_with_orders(&[], &writes).await?;
        let last_run = LastRun::write(home, home.file_id_of(url), None)?;
        record.write(home)?;
        Ok(last_run)
    }

    fn witnessed(
        &self,
        store: Store,
        last_run: std::fs::File,
        record: &Record,
    ) -> Result<(Store, Losses), StartError> {
        let run = Run::new(self.home, last_run, record.missing_orders.iter().copied().collect())?;
        Ok((store.with_witness(Arc::new(run)), record.losses()))
    }
}
