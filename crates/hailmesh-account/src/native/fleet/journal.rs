//! A fleet's own journal: its cars, and one feed of all their rides.
//!
//! An entry is stored in one transaction with the cursor of the car's feed that it comes from. So a kill at any moment
//! neither loses an entry nor repeats one.

use std::collections::{BTreeMap, VecDeque};
use std::fmt::Display;

use hailmesh_node::orders::{FEED_ENTRIES_KEPT, OrderWrite};
use hailmesh_node::{NodeError, Store};
use serde::{Deserialize, Serialize};
use tokio::sync::{Mutex, MutexGuard, Notify};

use crate::error::Error;
use crate::orders::feed::{ANSWER_ENTRIES_MAX, FeedEntry};
use crate::orders::store::encode;

const VERSION: u32 = 1;

/// An entry of a car's feed, with its number in the fleet's.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct FleetEntry {
    /// The car's name.
    pub car: String,
    /// The change.
    pub entry: FeedEntry,
}

/// Entries of a fleet's feed, the oldest first. The other fields are those of a node's page.
#[derive(Debug, Clone)]
pub struct FleetFeedPage {
    /// The entries.
    pub entries: Vec<FleetEntry>,
    /// The `after` of the next call.
    pub next: u64,
    /// Whether entries were lost.
    pub has_gap: bool,
    /// The id of the feed.
    pub feed_id: String,
}

#[derive(Clone, Default, Serialize, Deserialize)]
struct Header {
    /// The start of a home that is a copy replaces this field.
    feed_id: String,
    fleet_version: u32,
    cars: BTreeMap<String, CarRecord>,
}

#[derive(Clone, Default, Serialize, Deserialize)]
pub(super) struct CarRecord {
    /// False once the car is retired, and until its first offer is stored.
    pub(super) in_service: bool,
    pub(super) cursor: Cursor,
}

/// The last entry of a car's feed that the fleet's has.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(super) struct Cursor {
    pub(super) feed_id: String,
    pub(super) number: u64,
    pub(super) at_ms: u64,
}

#[derive(Default)]
struct Contents {
    header: Header,
    entries: VecDeque<FleetEntry>,
    /// False while it is unknown whether the last write has happened.
    is_current: bool,
}

pub(super) struct FleetJournal {
    store: Store,
    contents: Mutex<Contents>,
    grown: Notify,
    /// Why the last write or check has failed.
    failure: parking_lot::Mutex<Option<String>>,
}

fn unavailable(error: impl Display) -> Error {
    NodeError::Store(error.to_string()).into()
}

impl Contents {
    fn last(&self) -> u64 {
        self.entries.back().map_or(0, |last| last.entry.number)
    }
}

impl FleetJournal {
    /// Reads the journal. One that is new gets this id for its feed.
    pub(super) async fn open(store: Store, feed_id: String) -> Result<Self, Error> {
        let (contents, grown, failure) = Default::default();
        let journal = Self { store, contents, grown, failure };
        let mut contents = journal.lock().await?;
        if contents.header.fleet_version == 0 {
            let header = Header { feed_id, fleet_version: VERSION, cars: BTreeMap::new() };
            journal.write(&mut contents, header, Vec::new()).await?;
        }
        drop(contents);
        Ok(journal)
    }

    pub(super) async fn cars(&self) -> Result<BTreeMap<String, CarRecord>, Error> {
        Ok(self.lock().await?.header.cars.clone())
    }

    pub(super) async fn cursor(&self, car: &str) -> Result<Cursor, Error> {
        Ok(self.lock().await?.header.cars.get(car).map_or_default(|car| car.cursor.clone()))
    }

    pub(super) async fn set_in_service(&self, car: &str, in_service: bool) -> Result<(), Error> {
        let mut contents = self.lock().await?;
        let mut header = contents.header.clone();
        header.cars.entry(car.to_owned()).or_default().in_service = in_service;
        self.write(&mut contents, header, Vec::new()).await
    }

    /// Adds the next entries of a car's feed, which has this id.
    pub(super) async fn append(
        &self,
        car: &str,
        feed_id: &str,
        entries: Vec<FeedEntry>,
    ) -> Result<(), Error> {
        let Some(last) = entries.last() else { return Ok(()) };
        let mut contents = self.lock().await?;
        let mut header = contents.header.clone();
        header.cars.entry(car.to_owned()).or_default().cursor =
            Cursor { feed_id: feed_id.to_owned(), number: last.number, at_ms: last.at.as_millis() };
        // An entry's vehicle is never stored, and an entry must read the same after a restart.
        let numbered = (contents.last() + 1..).zip(entries).map(|(number, entry)| FleetEntry {
            car: car.to_owned(),
            entry: FeedEntry { number, vehicle: None, ..entry },
        });
        self.write(&mut contents, header, numbered.collect()).await
    }

    /// The entries after one of the feed with this id. Another feed is read from its start.
    pub(super) async fn page(&self, after: u64, feed_id: Option<&str>) -> Result<FleetFeedPage, Error> {
        let contents = self.lock().await?;
        let is_other_feed =
            feed_id.is_some_and(|id| id != contents.header.feed_id) || after > contents.last();
        let start = if is_other_feed { 0 } else { after };
        let first = contents.entries.partition_point(|it| it.entry.number <= start);
        let entries: Vec<_> = contents.entries.range(first..).take(ANSWER_ENTRIES_MAX).cloned().collect();
        let next = entries.last().map_or(start, |last| last.entry.number);
        let has_gap = is_other_feed || start + entries.len() as u64 != next;
        Ok(FleetFeedPage { entries, next, has_gap, feed_id: contents.header.feed_id.clone() })
    }

    /// Waits until [`Self::page`] has an entry or a gap.
    pub(super) async fn wait(&self, after: u64, feed_id: Option<&str>) -> Result<(), Error> {
        loop {
            let grown = self.grown.notified();
            let page = self.page(after, feed_id).await?;
            if page.has_gap || !page.entries.is_empty() {
                return Ok(());
            }
            grown.await;
        }
    }

    /// Fails while the journal is known not to take writes.
    pub(super) fn health(&self) -> Result<(), Error> {
        self.failure().as_ref().map_or(Ok(()), |why| Err(unavailable(why)))
    }

    /// Checks that the journal is still there and this fleet's, or that it works again.
    pub(super) async fn check(&self) {
        let checked =
            if self.health().is_ok() { self.store.verify().await } else { self.store.check().await };
        self.note(checked.and_then(|()| self.store.room()).err());
    }

    pub(super) fn kind(&self) -> &'static str {
        self.store.kind()
    }

    pub(super) async fn close(&self) {
        self.store.close().await;
    }

    fn failure(&self) -> parking_lot::MutexGuard<'_, Option<String>> {
        self.failure.lock()
    }

    fn note(&self, failure: Option<impl Display>) {
        let failure = failure.map(|error| error.to_string());
        match (std::mem::replace(&mut *self.failure(), failure.clone()), failure) {
            (None, Some(error)) => tracing::warn!(error, "the fleet's journal fails, so its cars pause"),
            (Some(_), None) => tracing::warn!("the fleet's journal works again"),
            _ => {}
        }
    }

    async fn lock(&self) -> Result<MutexGuard<'_, Contents>, Error> {
        let mut contents = self.contents.lock().await;
        if !contents.is_current {
            *contents = self.read().await?;
            self.grown.notify_waiters();
        }
        Ok(contents)
    }

    async fn read(&self) -> Result<Contents, Error> {
        let stored = self.store.orders().await.map_err(unavailable)?;
        let damaged = |_| {
            let remedy =
                "to build it anew from the cars' journals, remove it and run `hailmesh store forget`";
            Error::Storage(format!("the fleet's journal is damaged; {remedy}"))
        };
        let header = stored.header.as_deref().map(serde_json::from_str::<Header>).transpose();
        let header = header.map_err(damaged)?.unwrap_or_default();
        if header.fleet_version > VERSION {
            return Err(Error::Storage(format!(
                "a fleet of version {} needs a later release",
                header.fleet_version
            )));
        }
        let entries = stored.feed.iter().map(|body| serde_json::from_str(body)).collect::<Result<_, _>>();
        Ok(Contents { header, entries: entries.map_err(damaged)?, is_current: true })
    }

    async fn write(
        &self,
        contents: &mut Contents,
        header: Header,
        entries: Vec<FleetEntry>,
    ) -> Result<(), Error> {
        let writes = entries.iter().map(|it| OrderWrite::Entry(it.entry.number, encode(it)));
        let writes: Vec<_> = writes.chain([OrderWrite::Header(encode(&header))]).collect();
        contents.is_current = false;
        if let Err(error) = self.store.append_with_orders(&[], &writes).await {
            self.note(Some(&error));
            return Err(unavailable(error));
        }
        (contents.header, contents.is_current) = (header, true);
        contents.entries.extend(entries);
        while contents.entries.len() as u64 > FEED_ENTRIES_KEPT {
            contents.entries.pop_front();
        }
        self.grown.notify_waiters();
        Ok(())
    }
}
