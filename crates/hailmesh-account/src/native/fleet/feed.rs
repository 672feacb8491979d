//! One feed of all cars' rides, which only the journal holds.
//!
//! A ride gets an entry when it differs from its last one. A car keeps a changed ride loaded until that entry is durable,
//! and each start compares all loaded rides. So a kill at any moment neither loses an entry nor repeats one.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures::future::join_all;
use hailmesh_node::fleet::Entries;
use hailmesh_node::market::RideId;
use hailmesh_node::orders::OrderWrite;
use hailmesh_order::RideReport;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::sync::Notify;

use super::journal::Journal;
use super::plates::Plates;
use super::record::{damaged, unavailable};
use crate::account::Account;
use crate::error::Error;
use crate::orders::feed::{ANSWER_ENTRIES_MAX, Feed, FeedEntry};
use crate::orders::store::encode;

/// Maximum number of rides whose entries are written together.
const BATCH_RIDES_MAX: usize = 256;

/// A change of a car's ride.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct FleetEntry {
    /// The car's name.
    pub car: String,
    /// The entry's number in that car's own feed.
    #[serde(default)]
    pub car_number: u64,
    /// The label of the shift in which the ride began.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub driver: Option<String>,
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

/// Where a reader is in the feed.
#[derive(Debug, Clone, Copy)]
pub struct FeedCursor<'a> {
    /// The number of its last entry.
    pub after: u64,
    /// The feed that this number belongs to. Another feed is read from its start, with a gap.
    pub feed_id: Option<&'a str>,
    /// The car whose own feed it reads, which has its own numbers.
    pub car: Option<&'a str>,
}

pub(super) struct FleetFeed {
    journal: Arc<Journal>,
    pub(super) id: String,
    /// The rides that may differ from their last entries, each with its car and a count of its changes.
    changed: Mutex<BTreeMap<RideId, (Arc<str>, u64)>>,
    pub(super) has_work: Notify,
    grown: Notify,
}

impl FleetFeed {
    pub(super) fn new(journal: Arc<Journal>, id: String) -> Self {
        Self { journal, id, changed: Mutex::default(), has_work: Notify::new(), grown: Notify::new() }
    }

    /// A ride has changed, or else is loaded at a start.
    pub(super) fn note(&self, car: &Arc<str>, ride: RideId, has_changed: bool) {
        self.changed.lock().entry(ride).or_insert_with(|| (Arc::clone(car), 0)).1 += u64::from(has_changed);
        self.has_work.notify_one();
    }

    pub(super) fn lacks(&self, ride: RideId) -> bool {
        self.changed.lock().contains_key(&ride)
    }

    pub(super) async fn entries(&self, wanted: Entries<'_>) -> Result<Vec<FleetEntry>, Error> {
        let bodies = self.journal.store.fleet_entries(wanted).await.map_err(unavailable)?;
        bodies.iter().map(|body| serde_json::from_str(body).map_err(|_| damaged("the feed"))).collect()
    }

    async fn first(&self) -> Result<Option<FeedEntry>, Error> {
        Ok(self.entries(Entries::After { number: 0, car: None, limit: 1 }).await?.pop().map(|it| it.entry))
    }

    /// The entries of the fleet's feed or of a car's, with the numbers that they have there.
    async fn numbered(&self, wanted: Entries<'_>, car: Option<&str>) -> Result<Vec<FleetEntry>, Error> {
        let mut entries = self.entries(wanted).await?;
        entries.iter_mut().filter(|_| car.is_some()).for_each(|it| it.entry.number = it.car_number);
        Ok(entries)
    }

    async fn last_number(&self, car: Option<&str>) -> Result<u64, Error> {
        Ok(self.numbered(Entries::Last(car), car).await?.pop().map_or(0, |last| last.entry.number))
    }

    /// Writes the entries of all changed rides. Returns false if some have to be tried again.
    pub(super) async fn catch_up(&self, account_of: impl Fn(&str) -> Option<Account>) -> bool {
        let changed = Vec::from_iter(self.changed.lock().clone());
        for batch in changed.chunks(BATCH_RIDES_MAX) {
            let reports = join_all(batch.iter().map(async |(ride, (car, count))| {
                let account = account_of(car)?;
                let view = account.node().ride(*ride).await.ok()?;
                Some(((*ride, *count), car, account, view))
            }));
            let (mut noted, mut entries) = (Vec::new(), Vec::new());
            for (change, car, account, view) in reports.await.into_iter().flatten() {
                let began_ms = view.as_ref().map_or(u64::MAX, |view| view.created.as_millis());
                let Ok(driver) = account.driver_at(began_ms).await else { continue };
                let report = view.map(|view| RideReport { view, driver: None });
                let Ok(entry) = self.entry_of(&account, report, change.1 == 0).await else { continue };
                entries.extend(entry.map(|entry| FleetEntry {
                    car: car.to_string(),
                    car_number: 0,
                    driver,
                    entry,
                }));
                noted.push(change);
            }
            if self.append(entries).await.is_err() {
                return false;
            }
            let mut changed = self.changed.lock();
            for (ride, count) in &noted {
                if changed.get(ride).is_some_and(|(_, now)| now == count) {
                    changed.remove(ride);
                }
            }
        }
        let left = self.changed.lock();
        changed.iter().all(|(ride, before)| left.get(ride) != Some(before))
    }

    /// The entry that a ride needs, if any.
    async fn entry_of(
        &self,
        car: &Account,
        report: Option<RideReport>,
        is_first_look: bool,
    ) -> Result<Option<FeedEntry>, Error> {
        let Some(report) = report.filter(RideReport::was_firm) else { return Ok(None) };
        let before = self.entries(Entries::LastOf(report.view.ride)).await?.pop().map(|it| it.entry);
        // A start also looks at rides whose entries have been deleted for their age.
        if before.is_none()
            && is_first_look
            && let Some((first, end)) = self.first().await?.zip(report.view.history.last())
            && first.number > 1
            && report.view.state.is_over()
            && end.at < first.at
        {
            return Ok(None);
        }
        let entry = Feed::next_entry(before, car.node().now().await?, &report);
        Plates::note(car, entry.as_slice())?;
        Ok(entry)
    }

    async fn append(&self, entries: Vec<FleetEntry>) -> Result<(), Error> {
        if entries.is_empty() {
            return Ok(());
        }
        // The plates must be durable before the entries that end the search for them.
        self.journal.flush().await?;
        let has_lost_entries = self.first().await?.is_some_and(|first| first.number > 1);
        let (mut last_of, mut writes) = (BTreeMap::new(), Vec::new());
        for (number, mut new) in (self.last_number(None).await? + 1..).zip(entries) {
            let last = match last_of.get(&new.car) {
                Some(last) => *last,
                None => self.last_number(Some(&new.car)).await?,
            };
            // A car whose entries have all been deleted must not use their numbers again.
            new.car_number = if last == 0 && has_lost_entries { number } else { last + 1 };
            new.entry.number = number;
            writes.push(OrderWrite::FleetEntry(number, encode(&new)));
            last_of.insert(new.car, new.car_number);
        }
        let written = self.journal.append(&writes).await;
        self.grown.notify_waiters();
        written
    }

    /// `own_id` is that of the wanted feed.
    pub(super) async fn page(
        &self,
        FeedCursor { after, feed_id, car }: FeedCursor<'_>,
        own_id: &str,
    ) -> Result<FleetFeedPage, Error> {
        let is_other_feed = feed_id.is_some_and(|id| id != own_id) || after > self.last_number(car).await?;
        let start = if is_other_feed { 0 } else { after };
        let entries =
            self.numbered(Entries::After { number: start, car, limit: ANSWER_ENTRIES_MAX }, car).await?;
        Ok(FleetFeedPage {
            next: entries.last().map_or(start, |last| last.entry.number),
            has_gap: is_other_feed || entries.first().is_some_and(|first| start + 1 < first.entry.number),
            feed_id: own_id.to_owned(),
            entries,
        })
    }

    /// Waits until [`Self::page`] has an entry or a gap.
    pub(super) async fn wait(&self, cursor: FeedCursor<'_>, own_id: &str) -> Result<(), Error> {
        loop {
            let grown = self.grown.notified();
            let page = self.page(cursor, own_id).await?;
            if page.has_gap || !page.entries.is_empty() {
                return Ok(());
            }
            grown.await;
        }
    }
}
