//! A durable order, which a rider's node manages until its trip ends.

use std::sync::Arc;

use futures::TryFutureExt as _;
use hailmesh_types::Amount;

use super::cue::Cue;
use super::running::Running;
use super::{Error, Passenger, Ride, Rider, Trip};
use crate::{OrderState, OrderStatus};

const CANCELS: &str = "cancels an order";

/// An order from [`Rider::place_order`]. Until its passenger boards, the node replaces a car that cancels, or that
/// does not come. It pays no fee for that. [`Rider::feed`] reports each car with its code.
///
/// Dropping a `PlacedOrder` does not cancel it.
#[derive(Debug, Clone)]
pub struct PlacedOrder {
    rider: Arc<Running>,
    key: String,
    ignored_fields: Vec<String>,
}

impl Rider {
    /// Stores an order, and returns at once. The node looks for cars until the trip's [deadline](Trip::deadline), and
    /// resumes after a restart if it has a home. Orders run concurrently.
    ///
    /// `key` is an idempotency key of up to 128 letters, digits and `-_.:`. A retry returns the same order, even if
    /// that order has failed or been cancelled. Reusing a key with different places, seats or passenger name returns
    /// [`Error::Invalid`]. At least the last 10,000 keys are remembered.
    ///
    /// If the future is dropped, the order may still be placed.
    pub async fn place_order(
        &self,
        key: &str,
        passenger: &Passenger,
        trip: Trip,
    ) -> Result<PlacedOrder, Error> {
        let order = trip.order(&self.0, passenger)?;
        let placed = self.0.orders.place(key.to_owned(), order, trip.options()).map_err(Error::of_account);
        let cue = Cue::of_order_call("places an order", key);
        let status = self.0.call(Some(cue), placed, |status| vec![cue.returned(Some(status.ride))]).await?;
        Ok(self.order_handle(status))
    }

    /// Returns the open or finished order that was [placed](Self::place_order) with this key.
    ///
    /// This method is cancel safe.
    pub async fn placed_order(&self, key: &str) -> Result<Option<PlacedOrder>, Error> {
        match self.0.orders.status(key).await {
            Err(hailmesh_account::Error::NotFound(_)) => Ok(None),
            found => Ok(Some(self.order_handle(found.map_err(Error::of_account)?))),
        }
    }

    /// [Cancels](PlacedOrder::cancel) the order with this key. If there is none yet, one that is placed under the key
    /// later is cancelled from the start.
    ///
    /// If the future is dropped, the order may still be cancelled. The call is idempotent.
    pub async fn cancel_order(&self, key: &str, fee_max: Amount) -> Result<Option<OrderStatus>, Error> {
        let cancelled = async {
            match self.0.orders.cancel(key.to_owned(), fee_max).await {
                Err(hailmesh_account::Error::NotFound(_)) => Ok(None),
                cancelled => cancelled.map(Some).map_err(Error::of_account),
            }
        };
        let cue = Cue::of_order_call(CANCELS, key);
        self.0
            .call(Some(cue), cancelled, |status| {
                vec![cue.returned(status.as_ref().map(|status| status.ride))]
            })
            .await
    }

    /// Returns the open [orders](Self::place_order), oldest first.
    ///
    /// This method is cancel safe.
    pub async fn open_orders(&self) -> Result<Vec<PlacedOrder>, Error> {
        let open = self.0.orders.open_orders().await.map_err(Error::of_account)?;
        Ok(open.into_iter().map(|status| self.order_handle(status)).collect())
    }

    fn order_handle(&self, status: OrderStatus) -> PlacedOrder {
        PlacedOrder { rider: Arc::clone(&self.0), key: status.key, ignored_fields: status.ignored_fields }
    }
}

impl PlacedOrder {
    /// Returns the order's idempotency key.
    #[must_use]
    pub fn key(&self) -> &str {
        &self.key
    }

    /// Holds `deadline_ms` and `note` if a repeated [`Rider::place_order`] differs in them from the first call. They were
    /// not applied. Any other difference is an error.
    #[must_use]
    pub fn ignored_fields(&self) -> &[String] {
        &self.ignored_fields
    }

    /// Returns a snapshot of the order.
    ///
    /// This method is cancel safe.
    pub async fn status(&self) -> Result<OrderStatus, Error> {
        let orders = &self.rider.orders;
        let read = async { Ok(orders.with_ride(orders.status(&self.key).await?).await?.0) };
        self.rider
            .call(None, read.map_err(Error::of_account), |status| {
                vec![Cue::told(status.ride, status.state.name())]
            })
            .await
    }

    /// Waits until the order has a car, and returns the ride with that car. Another may still replace it.
    ///
    /// This method is cancel safe.
    pub async fn agreed(&self) -> Result<Ride, Error> {
        self.ride_when(|state| state != OrderState::Searching).await
    }

    /// Waits until a car is at the pickup, or has been. Its driver may still cancel.
    ///
    /// This method is cancel safe.
    pub async fn arrived(&self) -> Result<Ride, Error> {
        self.ride_when(|state| matches!(state, OrderState::Arrived | OrderState::InProgress)).await
    }

    /// Waits until the passenger is on board, and returns the ride to [pay](Ride::pay).
    ///
    /// This method is cancel safe.
    pub async fn boarded(&self) -> Result<Ride, Error> {
        self.ride_when(|state| state == OrderState::InProgress).await
    }

    /// Waits until the order is completed, cancelled or failed.
    ///
    /// This method is cancel safe.
    pub async fn ended(&self) -> Result<OrderStatus, Error> {
        self.status_when(OrderState::is_over).await
    }

    /// Cancels the order. If the fee exceeds `fee_max`, the order stays open, and the error is
    /// [`FeeDue`](crate::node::Refusal::FeeDue) with the amount. A finished order is left unchanged.
    ///
    /// If the future is dropped, the order may still be cancelled. The call is idempotent.
    pub async fn cancel(&self, fee_max: Amount) -> Result<OrderStatus, Error> {
        let cancelled = self.rider.orders.cancel(self.key.clone(), fee_max).map_err(Error::of_account);
        let cue = Cue::of_order_call(CANCELS, &self.key);
        self.rider.call(Some(cue), cancelled, |status| vec![cue.returned(Some(status.ride))]).await
    }

    async fn ride_when(&self, is_reached: fn(OrderState) -> bool) -> Result<Ride, Error> {
        let status = self.status_when(is_reached).await?;
        match status.state {
            OrderState::Cancelled | OrderState::Failed => Err(Error::OrderEnded(status.reason)),
            _ => Ok(Ride { rider: Arc::clone(&self.rider), id: status.ride, is_sure: false }),
        }
    }

    async fn status_when(&self, is_reached: fn(OrderState) -> bool) -> Result<OrderStatus, Error> {
        let mut seen = 0;
        loop {
            let status = self.status().await?;
            if is_reached(status.state) || status.state.is_over() {
                return Ok(status);
            }
            seen = self.rider.orders.wait_for_feed(seen).await.map_err(Error::of_account)?;
        }
    }
}
