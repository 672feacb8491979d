//! The single searches of `POST /v1/rides`. Their keys outlast a restart, and they are over with their first car.

use std::sync::Arc;

use hailmesh_node::market::{RideId, RideOrder, RideView};
use hailmesh_order::{Order, OrderKind, digests};
use hailmesh_types::Duration;

use super::Orders;
use super::store::OrderStore;
use crate::error::Error;

/// The idempotency key of a request expires so long after its ride has ended.
const REQUEST_KEY_TTL: Duration = Duration::from_hours(24);

impl Orders {
    /// The last ride that was begun under a key.
    pub async fn ride_of(&self, key: &str) -> Result<Option<RideId>, Error> {
        let store = self.lock().await?;
        store.check()?;
        Ok(store.find(key).await?.map(|order| order.ride))
    }

    /// Begins a search, unless a request with this key has, however that has ended.
    ///
    /// A restart ends this search, since its user has seen it fail. Only repeating the request takes it up again.
    pub async fn request(
        self: &Arc<Self>,
        key: String,
        body: String,
        trip: RideOrder,
    ) -> Result<RideView, Error> {
        self.change(|orders, mut store| async move {
            let ride = match orders.find_request(&store, &key, &body).await? {
                Some(known) if !known.is_interrupted => return orders.view_of(&known).await,
                Some(known) => known.ride,
                None => orders.node.new_ride_id().await?,
            };
            let order = Order::single_search(ride, Some(digests(&key, &body)), None);
            orders.begin(&mut store, &order, trip, false).await?;
            orders.view_of(&order).await
        })
        .await
    }

    /// The ride of an earlier [`Orders::request`].
    pub async fn requested(&self, key: &str, body: &str) -> Result<Option<RideView>, Error> {
        let known = self.find_request(&*self.lock().await?, key, body).await?;
        let Some(order) = known.filter(|order| !order.is_interrupted) else { return Ok(None) };
        self.view_of(&order).await.map(Some)
    }

    /// A search that the node has lost at a restart, by its last entry in the feed.
    pub async fn lost_search(&self, ride: RideId) -> Option<RideView> {
        let store = self.lock().await.ok()?;
        let entry =
            store.feed.latest_of(ride).filter(|entry| entry.agreement.is_none() && entry.state.is_over())?;
        Some(RideView::of_ended_search(ride, entry.state))
    }

    async fn view_of(&self, order: &Order) -> Result<RideView, Error> {
        let known = self.node.ride(order.ride).await?;
        Ok(known.unwrap_or_else(|| RideView::of_ended_search(order.ride, order.search_state())))
    }

    async fn find_request(&self, store: &OrderStore, key: &str, body: &str) -> Result<Option<Order>, Error> {
        let Some(order) = store.find_readable(key).await? else { return Ok(None) };
        let view = self.view_of(&order).await?;
        let expires_at = view.history.last().map_or(view.created, |step| step.at) + REQUEST_KEY_TTL;
        if order.kind() == OrderKind::SingleSearch
            && view.state.is_over()
            && self.node.now().await? >= expires_at
        {
            return Ok(None);
        }
        if order.digests == Some(digests(key, body)) { Ok(Some(order)) } else { Err(Error::other_trip(key)) }
    }
}
