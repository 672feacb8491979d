//! A node as a client of its co-op's desk (P31).
//!
//! * `bookings`: a rider's; `own_booking`: one of them; `rides`: their rides; `promises`: a member's.
//! * `records`: their document; `polling`: when the desk is asked; `notice`: what the user is told.

mod bookings;
pub(crate) mod notice;
pub(crate) mod own_booking;
mod polling;
mod promises;
mod records;
pub(crate) mod rides;

pub(crate) use records::Records;

use std::sync::Arc;

use futures::future::join;
use hailmesh_coop::booking::{DESK_PATH, DeskInfo, OpenBooking, TownClock};
use hailmesh_node::NodeHandle;
use hailmesh_node::market::coop::PromisedTime;
use hailmesh_rt::time::{Duration, Instant, timeout};
use hailmesh_types::{Message, Timestamp};
use parking_lot::{Mutex, MutexGuard};
use serde_json::Value;
use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;

use crate::clock::now;
use crate::coop::Coop;
use crate::coop::office::SyncError;
use crate::error::{AccountRefusal, Error};
use crate::storage::Document;
use notice::BookingNotice;
use records::SavedRecords;

/// How long the node waits for the [`DeskInfo`].
const INFO_TIMEOUT: Duration = Duration::from_secs(5);
/// The longest push subscription, as JSON.
const SUBSCRIPTION_BYTES_MAX: usize = 4_096;

/// The bookings of a rider, or the promises of a member.
pub struct DeskClient {
    node: NodeHandle,
    coop: Arc<Coop>,
    records: SavedRecords,
    rides: rides::RideCopies,
    state: Mutex<State>,
    /// Held during a question, so that answers are taken in their order.
    asking: tokio::sync::Mutex<()>,
    /// The times that the node is known to keep free.
    reserved: tokio::sync::Mutex<Option<Vec<PromisedTime>>>,
    /// The time of the next question may have changed.
    changed: Notify,
}

/// What is not stored.
#[derive(Default)]
struct State {
    watched_until: Option<Instant>,
    silence: Option<(Timestamp, Message)>,
    /// The open bookings that the member has seen, the latest first.
    listed: Vec<OpenBooking>,
    /// Those that are due, and given.
    reminders: Vec<BookingNotice>,
}

impl DeskClient {
    /// Follows what is stored, until `closing`.
    pub(crate) fn start(
        node: NodeHandle,
        coop: Arc<Coop>,
        document: impl Fn(&str) -> Document,
        closing: CancellationToken,
    ) -> Arc<Self> {
        let desk = Arc::new(Self {
            records: SavedRecords::open(document("bookings.json"), coop.root()),
            rides: rides::RideCopies::open(document("booked-rides.json")),
            node,
            coop,
            state: Mutex::default(),
            asking: tokio::sync::Mutex::default(),
            reserved: tokio::sync::Mutex::default(),
            changed: Notify::new(),
        });
        let running = Arc::clone(&desk);
        hailmesh_rt::spawn(async move {
            closing.run_until_cancelled(join(running.follow(), running.expire_contacts())).await
        });
        desk
    }

    /// What the desk says of itself now, or else what it has said last.
    ///
    /// # Errors
    /// When the desk has never answered.
    pub async fn info(&self) -> Result<DeskInfo, Error> {
        let refusal = match timeout(INFO_TIMEOUT, self.coop.get::<DeskInfo>(DESK_PATH)).await {
            Ok(Ok(info)) => return self.records.update(|records| records.desk.insert(info).clone()).await,
            Ok(Err(error)) => error.message(),
            Err(_) => AccountRefusal::CoopUnreachable.into(),
        };
        self.records.read(|records| records.desk.clone())?.ok_or(Error::WrongState(refusal))
    }

    /// The town's time zone, once the desk has named it.
    #[must_use]
    pub fn time_zone(&self) -> Option<String> {
        Some(self.records.read(|records| records.desk.clone()).ok()??.time_zone)
    }

    /// The offsets of the town's time zone by the desk's rules, once the desk has named them.
    #[must_use]
    pub fn offsets(&self) -> TownClock {
        self.records.read(|records| Some(records.desk.clone()?.offsets)).ok().flatten().unwrap_or_default()
    }

    /// Since when questions have failed, and why the last one has.
    #[must_use]
    pub fn silence(&self) -> Option<(Timestamp, Message)> {
        self.state().silence.clone()
    }

    /// Keeps a page's push subscription for all further questions.
    ///
    /// # Errors
    /// When it is too long, or not stored.
    pub async fn set_push(self: &Arc<Self>, subscription: Option<Value>) -> Result<(), Error> {
        if subscription.as_ref().is_some_and(|it| it.to_string().len() > SUBSCRIPTION_BYTES_MAX) {
            let text = format!("subscription: expected at most {SUBSCRIPTION_BYTES_MAX} bytes");
            return Err(Error::BadValue(Message::plain(text)));
        }
        let before =
            self.records.commit(|records| Ok(std::mem::replace(&mut records.push, subscription.clone())));
        if before.await? != subscription {
            self.refresh().await;
        }
        Ok(())
    }

    async fn require_desk(&self) -> Result<(), Error> {
        if self.offsets().is_stale(now().as_millis()) { self.info().await.map(drop) } else { Ok(()) }
    }

    fn note_outcome(&self, failure: Option<&SyncError>) {
        let silence = &mut self.state().silence;
        let since = silence.as_ref().map_or_else(now, |(since, _)| *since);
        *silence = failure.map(|error| (since, error.message()));
    }

    fn tell(&self, notices: impl IntoIterator<Item = impl Into<Message>>) {
        notices.into_iter().for_each(|notice| self.node.tell(notice.into()));
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }
}
