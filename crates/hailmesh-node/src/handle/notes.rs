//! Messages, payment and estimates.

use hailmesh_market::codes::Refusal;
use hailmesh_market::{Completion, Preferences, Quote, RideId, RideNotes, RideOrder, TaximeterReading};
use hailmesh_types::{Class, Duration, GeoPoint, Money, Timestamp};

use super::NodeHandle;
use crate::error::NodeError;

impl NodeHandle {
    /// What the two sides of a ride have told each other.
    ///
    /// # Errors
    /// [`NodeError::Refused`] for an unknown ride; [`NodeError::Store`] while the store does not work.
    pub async fn notes(&self, ride: RideId) -> Result<RideNotes, NodeError> {
        if let Some(notes) = self.ask_durably(move |market, now| market.notes(ride, now)).await? {
            return Ok(notes);
        }
        if let Some(stored) = self.stored_ride(ride).await? {
            return Ok(stored.notes());
        }
        self.ride(ride).await?.ok_or(Refusal::UnknownRide { ride })?;
        Ok(RideNotes::default())
    }

    /// The total that a bill with these figures would have now, and that total before it is rounded. Nothing is sent.
    ///
    /// # Errors
    /// Why no such bill can be sent.
    pub async fn preview_bill(
        &self,
        ride: RideId,
        reading: Option<TaximeterReading>,
        figures: Completion,
    ) -> Result<[Money; 2], NodeError> {
        Ok(self.ask_market(move |market, _| market.preview_bill(ride, reading, figures)).await??)
    }

    /// The length in metres and the time by which this node would price a ride.
    ///
    /// # Errors
    /// When the node has stopped.
    #[doc(hidden)]
    pub async fn estimate_ride(
        &self,
        points: Vec<GeoPoint>,
        class: Class,
    ) -> Result<(u32, Duration), NodeError> {
        self.estimate_ride_at(points, class, self.now().await?).await
    }

    /// Estimates the metres and the duration of a ride that starts at this time.
    ///
    /// # Errors
    /// When the node has stopped.
    #[doc(hidden)]
    pub async fn estimate_ride_at(
        &self,
        points: Vec<GeoPoint>,
        class: Class,
        start: Timestamp,
    ) -> Result<(u32, Duration), NodeError> {
        self.ask_market(move |market, _| market.estimate_ride_at(&points, class, start)).await
    }

    /// The nearest fitting car without the order's pickup limit, and whether its driver comes that far.
    ///
    /// # Errors
    /// When the node has stopped.
    #[doc(hidden)]
    pub async fn far_car(&self, order: RideOrder) -> Result<Option<(Quote, bool)>, NodeError> {
        self.ask_market(move |market, now| market.far_car(now, order)).await
    }

    /// The user's present choices.
    ///
    /// # Errors
    /// When the node has stopped.
    pub async fn preferences(&self) -> Result<Preferences, NodeError> {
        self.ask_market(|market, _| market.preferences()).await
    }

    /// Where a driver is going, until that ends.
    ///
    /// # Errors
    /// When the node has stopped.
    pub async fn heading(&self) -> Result<Option<hailmesh_market::rules::Heading>, NodeError> {
        self.ask_market(|market, _| market.heading()).await
    }

    /// The cells in which this driver's shifts began, the latest first (P14.9).
    ///
    /// # Errors
    /// When the node has stopped.
    #[doc(hidden)]
    pub async fn shift_starts(&self) -> Result<Vec<hailmesh_types::Cell>, NodeError> {
        self.ask_market(|market, _| market.shift_starts().to_vec()).await
    }

    /// The ratio of the drive time that this node expects to the time by its map (P14.10).
    ///
    /// # Errors
    /// When the node has stopped.
    #[doc(hidden)]
    pub async fn pace(&self) -> Result<f64, NodeError> {
        self.ask_market(|market, _| market.pace()).await
    }
}
