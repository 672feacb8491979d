//! The earlier ways to order. Each is a single search, which is over with its first car.
#![expect(deprecated, reason = "one calls another")]

use tokio::time::timeout;

use super::{Error, Passenger, Ride, Rider, Trip};
use crate::node::RideOrder;
use crate::node::RideState::{Arrived, Completed, EnRoute, Firm, InProgress};

impl Rider {
    /// Begins to look for a car for the rider itself, and returns at once. [`Ride::agreed`] waits for the car. A person
    /// must watch such a ride, and there is one at a time; a backend should use [`place_order`](Self::place_order).
    ///
    /// `key` is an idempotency key, such as your order number, and survives a crash if the node has a home. A retry
    /// returns the key's ride if that is open or has had a car, and otherwise searches again. Reusing a key with
    /// different places, seats or passenger name returns [`Error::Invalid`]. At least the last 10,000 keys are
    /// remembered.
    ///
    /// If the future is dropped, the order may still be placed, and [`ride_of`](Self::ride_of) finds it.
    #[deprecated(since = "0.1.5", note = "use `place_order`, which also replaces a lost car")]
    pub async fn begin(&self, key: &str, trip: Trip) -> Result<Ride, Error> {
        self.search(Some(key), trip.order(&self.0, None)?).await
    }

    /// As [`begin`](Self::begin), for someone else, such as a hotel's guest. Such rides run concurrently.
    ///
    /// If the future is dropped, the order may still be placed.
    #[deprecated(since = "0.1.5", note = "use `place_order`, which also replaces a lost car")]
    pub async fn begin_for(&self, passenger: &Passenger, key: &str, trip: Trip) -> Result<Ride, Error> {
        self.search(Some(key), trip.order(&self.0, Some(passenger))?).await
    }

    /// Returns when a driver has agreed, or [`Error::NoCar`] after the trip's patience. [`begin`](Self::begin) is the
    /// call to use where a timeout or a crash may come between.
    ///
    /// If the future is dropped, the search goes on, and [`open_ride`](Self::open_ride) finds it.
    #[deprecated(since = "0.1.5", note = "use `place_order`, which also replaces a lost car")]
    pub async fn request(&self, trip: Trip) -> Result<Ride, Error> {
        self.order(trip.order(&self.0, None)?).await
    }

    /// As [`request`](Self::request), with every field, such as for a ride without a destination.
    ///
    /// If the future is dropped, the search goes on.
    #[deprecated(since = "0.1.5", note = "use `place_order`, which also replaces a lost car")]
    pub async fn order(&self, order: RideOrder) -> Result<Ride, Error> {
        let limit = self.0.timeout.saturating_add(order.request.patience.into());
        let ride = self.search(None, order).await?;
        self.0
            .until(ride.id, &[Firm, EnRoute, Arrived, InProgress, Completed], "an agreement", limit)
            .await?;
        // The vehicle may follow the agreement by a message. The ride is the caller's in any case.
        let _vehicle_shown = timeout(self.0.timeout, ride.agreed()).await;
        Ok(ride)
    }

    async fn search(&self, key: Option<&str>, order: RideOrder) -> Result<Ride, Error> {
        // Whoever has chosen the id of a ride keeps its order, too.
        if let Some(id) = order.desk.as_ref().map(|desk| desk.ride).or(order.id) {
            self.0.execute(order).await?;
            return Ok(self.handle(id));
        }
        let id = self.0.orders.search(key.map(str::to_owned), order).await.map_err(Error::of_account)?;
        Ok(self.handle(id))
    }
}
