//! Where a driver is going, across restarts.

use hailmesh_node::NodeEvent;
use hailmesh_node::market::codes::Notice;
use hailmesh_node::market::rules::Heading;
use hailmesh_node::market::{Action, Update};
use hailmesh_types::{GeoPoint, Timestamp, visible};
use serde::{Deserialize, Serialize};
use tokio::sync::{Mutex, MutexGuard, OnceCell};

use super::Account;
use crate::error::Error;

const FILE: &str = "heading.json";
const VERSION: u32 = 1;
const NAME_CHARS_MAX: usize = 128;

/// The heading of the file. It is read once, and locked while the file and the node differ.
#[derive(Default)]
pub(super) struct HeadingStore(OnceCell<Mutex<Option<SavedHeading>>>);

/// What `heading.json` holds.
#[derive(Serialize, Deserialize)]
pub(crate) struct HeadingFile {
    version: u32,
    heading: Option<SavedHeading>,
}

#[derive(Clone, Serialize, Deserialize)]
struct SavedHeading {
    name: String,
    /// The middle of the goal's cell, 1e-7 degrees.
    goal: (i32, i32),
    until_ms: u64,
    goes_offline: bool,
}

impl SavedHeading {
    fn new(heading: Heading, name: &str) -> Self {
        Self {
            name: visible(name).chars().take(NAME_CHARS_MAX).collect(),
            goal: (heading.goal().lat_e7(), heading.goal().lon_e7()),
            until_ms: heading.until.as_millis(),
            goes_offline: heading.goes_offline,
        }
    }

    fn heading(&self) -> Option<Heading> {
        let until = Timestamp::from_millis(self.until_ms).ok()?;
        let mut heading = Heading::toward(GeoPoint::from_e7(self.goal.0, self.goal.1).ok()?, until);
        heading.until = until;
        heading.goes_offline = self.goes_offline;
        Some(heading)
    }
}

impl Account {
    /// Where this driver is going, and what it calls that place.
    ///
    /// # Errors
    /// When the node is no driver.
    pub async fn heading(&self) -> Result<Option<(Heading, String)>, Error> {
        self.require_driver()?;
        let now = self.node().now().await?;
        let name = self.saved_heading().await.as_ref().map_or_default(|saved| saved.name.clone());
        Ok(self.node().heading().await?.filter(|heading| now < heading.until).map(|heading| (heading, name)))
    }

    /// Takes only rides toward a place, also after a restart, until the car arrives or two hours have passed.
    ///
    /// # Errors
    /// When the node is no driver, or the heading is not stored.
    pub async fn head_for(&self, place: GeoPoint, name: &str, goes_offline: bool) -> Result<(), Error> {
        let mut heading = Heading::toward(place, self.node().now().await?);
        heading.goes_offline = goes_offline;
        self.set_heading(Some(heading), name).await
    }

    /// Takes rides in all directions again.
    ///
    /// # Errors
    /// When the node is no driver, or the change is not stored.
    pub async fn end_heading(&self) -> Result<(), Error> {
        self.set_heading(None, "").await
    }

    async fn set_heading(&self, heading: Option<Heading>, name: &str) -> Result<(), Error> {
        self.require_driver()?;
        let mut saved = self.saved_heading().await;
        self.save_heading(&mut saved, heading.map(|heading| SavedHeading::new(heading, name)))?;
        self.node().execute(Action::Head(heading)).await?;
        Ok(())
    }

    fn save_heading(&self, saved: &mut Option<SavedHeading>, new: Option<SavedHeading>) -> Result<(), Error> {
        self.document(FILE)
            .write(&HeadingFile { version: VERSION, heading: new.clone() })
            .map_err(Error::Storage)?;
        *saved = new;
        Ok(())
    }

    /// Locks the saved heading. The first call reads it, and gives it to the node.
    async fn saved_heading(&self) -> MutexGuard<'_, Option<SavedHeading>> {
        let restore = || async {
            let saved = self.document(FILE).read::<HeadingFile>().and_then(|file| file.heading);
            if let Some(heading) = saved.as_ref().and_then(SavedHeading::heading) {
                let _stopped = self.node().execute(Action::Head(Some(heading))).await;
            }
            Mutex::new(saved)
        };
        self.0.heading.0.get_or_init(restore).await.lock().await
    }

    /// Restores the heading at the node's start, and stores each end.
    pub(super) async fn follow_heading(self) {
        let mut updates = self.node().updates(None);
        let mut may_have_ended = true;
        loop {
            if may_have_ended && let Err(error) = self.store_end_of_heading().await {
                tracing::warn!(%error, "the end of the heading is not stored");
            }
            let Some(Some(next)) = self.closing().run_until_cancelled(updates.next()).await else { return };
            may_have_ended = matches!(
                next.event,
                NodeEvent::Lagged { .. }
                    | NodeEvent::Market(Update::Notice(Notice::HeadingReached | Notice::HeadingExpired))
            );
        }
    }

    async fn store_end_of_heading(&self) -> Result<(), Error> {
        let mut saved = self.saved_heading().await;
        if saved.is_none() || self.node().heading().await?.is_some() {
            return Ok(());
        }
        if saved.as_ref().is_some_and(|ended| ended.goes_offline) && !self.is_online().await? {
            self.end_shift().await?;
        }
        self.save_heading(&mut saved, None)
    }
}
