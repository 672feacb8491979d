//! The rides of a node, page by page: those in memory and older ones from the store.

use std::collections::{BTreeMap, BTreeSet};

use hailmesh_market::{Marketplace, PossibleAction, Record, RideId, RideNotes, RideView, StoredRide};
use hailmesh_types::{Duration, StatementId, Timestamp};
use hailmesh_wire::{RideState, StoredSignatures};

use super::NodeHandle;
use crate::error::NodeError;

/// Maximum number of rides on one page.
pub const RIDES_MAX: usize = 500;

/// Maximum number of older rides that a name finds.
const NAMESAKES_MAX: usize = 20;
/// For so long after its start a ride has its name to itself.
const NAME_LIFE: Duration = Duration::from_hours(24);

/// Rides with something about each, and the `before` of the next page.
type Page<T> = (Vec<(RideView, T)>, Option<RideId>);

/// A page of rides.
#[derive(Debug, Clone, PartialEq)]
pub struct RidesPage {
    /// The rides, newest first. The first page also holds every ride that is not over, however old.
    pub items: Vec<RideView>,
    /// The `before` of the next page; none on the last one.
    pub next: Option<RideId>,
}

impl NodeHandle {
    /// What the node's journal is known to lack.
    #[doc(hidden)]
    #[must_use]
    pub fn losses(&self) -> &crate::Losses {
        &self.shared.losses
    }

    /// Rides that were begun before the ride `before`, or the newest, at most `limit` of
    /// them, 1 to [`RIDES_MAX`].
    ///
    /// # Errors
    /// [`NodeError::BadInput`] for another limit; [`NodeError::Store`] while the store
    /// does not work; [`NodeError::History`] when what it holds cannot be read.
    pub async fn rides_page(&self, before: Option<RideId>, limit: usize) -> Result<RidesPage, NodeError> {
        let (items, next) = self.page_with(before, limit, |_, _, _| (), |_| ()).await?;
        Ok(RidesPage { items: items.into_iter().map(|(view, ())| view).collect(), next })
    }

    /// As [`NodeHandle::rides_page`], each ride with its receipt and its notes, if it has them. The second part is the
    /// `before` of the next page.
    ///
    /// # Errors
    /// As [`NodeHandle::rides_page`].
    pub async fn proven_rides_page(
        &self,
        before: Option<RideId>,
        limit: usize,
    ) -> Result<Page<Option<(Vec<u8>, RideNotes)>>, NodeError> {
        let of_memory = |market: &Marketplace, ride, now| market.receipt(ride).zip(market.notes(ride, now));
        self.page_with(before, limit, of_memory, |stored| {
            Some((stored.receipt(&self.shared.network)?, stored.notes()))
        })
        .await
    }

    /// The rides whose name begins with this text, the newest first: those that are open or began in the last day, or else
    /// up to 20 older ones.
    ///
    /// # Errors
    /// As [`NodeHandle::rides_page`].
    pub async fn rides_named(&self, start: &str) -> Result<Vec<RideId>, NodeError> {
        let Some(requests) = StatementId::spoken_range(start) else { return Ok(Vec::new()) };
        let wanted = requests.clone();
        let (recent, older): (Vec<_>, Vec<_>) = self
            .ask_durably(move |market, now| {
                let named = market
                    .ride_index()
                    .filter(|(.., request)| request.is_some_and(|it| wanted.contains(&it)));
                named.map(|(ride, state, _)| (ride, state)).partition(
                    |(ride, state): &(RideId, RideState)| {
                        state.is_open() || ride.made().is_some_and(|made| now < made + NAME_LIFE)
                    },
                )
            })
            .await?;
        if !recent.is_empty() {
            return Ok(recent.into_iter().map(|(ride, _)| ride).collect());
        }
        let stored =
            self.shared.journal.requested(requests, NAMESAKES_MAX).await.map_err(NodeError::of_store)?;
        let all: BTreeSet<RideId> = older.into_iter().map(|(ride, _)| ride).chain(stored).collect();
        Ok(all.into_iter().rev().take(NAMESAKES_MAX).collect())
    }

    /// The rides in which an action is possible now, the newest first.
    ///
    /// # Errors
    /// [`NodeError::Store`] while the store does not work.
    pub async fn rides_with_action(&self, action: PossibleAction) -> Result<Vec<RideId>, NodeError> {
        self.ask_durably(move |market, now| market.rides_with_action(action, now)).await
    }

    /// A page of rides, each with what the marketplace or else the store has about it. Each ride is read once.
    async fn page_with<T: Send + 'static>(
        &self,
        before: Option<RideId>,
        limit: usize,
        of_memory: fn(&Marketplace, RideId, Timestamp) -> T,
        of_store: impl Fn(&StoredRide) -> T,
    ) -> Result<Page<T>, NodeError> {
        if !(1..=RIDES_MAX).contains(&limit) {
            return Err(NodeError::BadInput(format!("limit {limit}: expected 1 to {RIDES_MAX}")));
        }
        // One more than requested shows whether there are older ones.
        let mut found: BTreeMap<RideId, (RideView, T)> = self
            .ask_durably(move |market, now| {
                let older =
                    market.ride_index().filter(|(ride, ..)| before.is_none_or(|before| *ride < before));
                let wanted = older
                    .enumerate()
                    .filter(|(n, (_, state, _))| *n <= limit || before.is_none() && state.is_open());
                let read = |ride| Some((ride, (market.ride(ride, now)?, of_memory(market, ride, now))));
                wanted.filter_map(|(_, (ride, ..))| read(ride)).collect()
            })
            .await?;
        for records in self.shared.journal.ended(before, limit + 1).await.map_err(NodeError::of_store)? {
            let is_remembered = matches!(records.first(), Some(Record::Bound(bound))
                if found.get(&bound.ride).is_some_and(|(view, _)| !lacks_statements(view)));
            if !is_remembered && let Some(stored) = read_stored(records)? {
                let view = stored.view();
                found.insert(view.ride, (view, of_store(&stored)));
            }
        }
        let mut items: Vec<_> = found.into_values().rev().collect();
        let rest = items.split_off(limit.min(items.len()));
        let next = items.last().map(|(last, _)| last.ride).filter(|_| !rest.is_empty());
        items.extend(rest.into_iter().filter(|(view, _)| before.is_none() && view.state.is_open()));
        Ok((items, next))
    }

    /// Waits for rides that may have changed since the last call. Only the node's account may ask.
    #[doc(hidden)]
    pub async fn changed_rides(&self) -> BTreeSet<RideId> {
        self.shared.log.changed_rides.take().await
    }

    /// A ride that only the store holds.
    pub(crate) async fn stored_ride(&self, ride: RideId) -> Result<Option<StoredRide>, NodeError> {
        read_stored(self.shared.journal.ride(ride).await.map_err(NodeError::of_store)?)
    }
}

fn read_stored(records: Vec<Record>) -> Result<Option<StoredRide>, NodeError> {
    StoredRide::read(records, &StoredSignatures).map_err(|error| NodeError::History(error.to_string()))
}

/// Whether an ended ride in memory has no statements any more.
pub(crate) fn lacks_statements(view: &RideView) -> bool {
    view.agreement.is_none() && !view.state.is_open()
}
