//! The rides of a node, page by page: those in memory and older ones from the store.

use std::collections::{BTreeMap, BTreeSet};

use hailmesh_market::{Fare, Record, RideId, RideView, StoredRide};

use super::NodeHandle;
use crate::error::NodeError;

/// Maximum number of rides on one page.
pub const RIDES_MAX: usize = 500;

/// A page of rides.
#[derive(Debug, Clone, PartialEq)]
pub struct RidesPage {
    /// The rides, newest first. The first page also holds every ride that is not over, however old.
    pub items: Vec<RideView>,
    /// The `before` of the next page; none on the last one.
    pub next: Option<RideId>,
}

/// A page of rides, each with its fare.
#[derive(Debug, Clone, PartialEq)]
#[non_exhaustive]
pub struct PricedRidesPage {
    /// The rides, as in a [`RidesPage`]. A search has no fare.
    pub items: Vec<(RideView, Option<Fare>)>,
    /// The `before` of the next page; none on the last one.
    pub next: Option<RideId>,
}

impl NodeHandle {
    /// Rides that were begun before the ride `before`, or the newest, at most `limit` of
    /// them, 1 to [`RIDES_MAX`].
    ///
    /// # Errors
    /// [`NodeError::BadInput`] for another limit; [`NodeError::Store`] while the store
    /// does not work; [`NodeError::History`] when what it holds cannot be read.
    pub async fn rides_page(&self, before: Option<RideId>, limit: usize) -> Result<RidesPage, NodeError> {
        let PricedRidesPage { items, next } = self.priced_rides_page(before, limit).await?;
        Ok(RidesPage { items: items.into_iter().map(|(view, _)| view).collect(), next })
    }

    /// As [`NodeHandle::rides_page`], each ride with its fare.
    ///
    /// # Errors
    /// As [`NodeHandle::rides_page`].
    pub async fn priced_rides_page(
        &self,
        before: Option<RideId>,
        limit: usize,
    ) -> Result<PricedRidesPage, NodeError> {
        if !(1..=RIDES_MAX).contains(&limit) {
            return Err(NodeError::BadInput(format!("limit {limit}: expected 1 to {RIDES_MAX}")));
        }
        let remembered: Vec<(RideView, Option<Fare>)> = self
            .ask_durably(|market, now| {
                let with_fare = |view: RideView| {
                    let fare = market.fare(view.ride);
                    (view, fare)
                };
                market.rides(now).into_iter().map(with_fare).collect()
            })
            .await?;
        let mut found = BTreeMap::new();
        // One more than requested shows whether there are older ones.
        for records in self.shared.journal.ended(before, limit + 1).await.map_err(NodeError::of_store)? {
            if let Some(stored) = self.read_stored(records)? {
                let view = stored.view();
                found.insert(view.ride, (view, Some(stored.fare())));
            }
        }
        for (view, fare) in &remembered {
            let is_there = found.get(&view.ride).is_some_and(|_| lacks_statements(view));
            if !is_there && before.is_none_or(|before| view.ride < before) {
                found.insert(view.ride, (view.clone(), fare.clone()));
            }
        }
        let mut items: Vec<_> = found.into_values().rev().collect();
        let more = items.len() > limit;
        items.truncate(limit);
        let next = items.last().map(|(last, _)| last.ride).filter(|_| more);
        if let (None, Some(next)) = (before, next) {
            let open = remembered.into_iter().filter(|(view, _)| view.ride < next && view.state.is_open());
            items.extend(open);
        }
        Ok(PricedRidesPage { items, next })
    }

    /// Waits for rides that may have changed since the last call. Only the node's account may ask.
    #[doc(hidden)]
    pub async fn changed_rides(&self) -> BTreeSet<RideId> {
        self.shared.log.changed_rides.take().await
    }

    /// A ride that only the store holds.
    pub(crate) async fn stored_ride(&self, ride: RideId) -> Result<Option<StoredRide>, NodeError> {
        self.read_stored(self.shared.journal.ride(ride).await.map_err(NodeError::of_store)?)
    }

    fn read_stored(&self, records: Vec<Record>) -> Result<Option<StoredRide>, NodeError> {
        StoredRide::read(records, self.signatures()).map_err(|error| NodeError::History(error.to_string()))
    }
}

/// Whether an ended ride in memory has no statements any more.
pub(crate) fn lacks_statements(view: &RideView) -> bool {
    view.agreement.is_none() && !view.state.is_open()
}
