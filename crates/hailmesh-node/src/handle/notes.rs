//! Messages, payment, the details of a ride, and estimates.

use hailmesh_market::codes::Refusal;
use hailmesh_market::{
    Completion, Preferences, Quote, QuotedCar, RideDetails, RideId, RideNotes, RideOrder, RideRequest,
    RideView, TaximeterReading,
};
use hailmesh_types::{Class, Duration, GeoPoint, Money, PublicKey, Timestamp};

use super::NodeHandle;
use super::history::lacks_statements;
use crate::error::NodeError;
use crate::search::QuoteAnswer;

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

    /// The warnings about a ride, and what its bill is made of.
    ///
    /// # Errors
    /// As [`NodeHandle::notes`].
    pub async fn details(&self, ride: RideId) -> Result<RideDetails, NodeError> {
        if let Some(details) = self.ask_durably(move |market, now| market.details(ride, now)).await? {
            return Ok(details);
        }
        if let Some(stored) = self.stored_ride(ride).await? {
            return Ok(stored.details());
        }
        self.ride(ride).await?.ok_or(Refusal::UnknownRide { ride })?;
        Ok(RideDetails::default())
    }

    /// A ride together with its details and its fare, all of one moment.
    ///
    /// # Errors
    /// [`NodeError::Store`] while the store does not work.
    pub async fn ride_with_details(
        &self,
        ride: RideId,
    ) -> Result<Option<(RideView, RideDetails)>, NodeError> {
        let remembered = self
            .ask_durably(move |market, now| Some((market.ride(ride, now)?, market.details(ride, now))))
            .await?;
        let is_whole = remembered.as_ref().is_some_and(|(view, _)| !lacks_statements(view));
        if !is_whole && let Some(stored) = self.stored_ride(ride).await? {
            return Ok(Some((stored.view(), stored.details())));
        }
        Ok(remembered.map(|(view, details)| (view, details.unwrap_or_default())))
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

    /// The quotes for an order, and each of them with the meaning of its fare and more about its car, all of one moment.
    ///
    /// # Errors
    /// When the node has stopped.
    pub async fn quote_cars(&self, order: RideOrder) -> Result<(QuoteAnswer, Vec<QuotedCar>), NodeError> {
        self.ask_engine(move |engine| {
            let answer = engine.quote(&order);
            let (market, now) = engine.market_now();
            let cars =
                answer.items.iter().map(|quote| market.quoted_car(now, quote.clone(), &order)).collect();
            (answer, cars)
        })
        .await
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
        Ok(self.far_quoted_car(order).await?.map(|(car, comes)| (car.quote, comes)))
    }

    /// As [`NodeHandle::far_car`], with the meaning of the car's fare.
    ///
    /// # Errors
    /// When the node has stopped.
    #[doc(hidden)]
    pub async fn far_quoted_car(&self, order: RideOrder) -> Result<Option<(QuotedCar, bool)>, NodeError> {
        self.ask_market(move |market, now| {
            let (quote, comes) = market.far_car(now, order.clone())?;
            Some((market.quoted_car(now, quote, &order), comes))
        })
        .await
    }

    /// The shortest and longest likely drive to the pickup, for each car with a coarse cell and no answered probe.
    ///
    /// # Errors
    /// When the node has stopped.
    #[doc(hidden)]
    pub async fn drive_ranges(
        &self,
        drivers: Vec<PublicKey>,
        request: RideRequest,
    ) -> Result<Vec<Option<[Duration; 2]>>, NodeError> {
        self.ask_market(move |market, _| market.drive_ranges(&drivers, &request)).await
    }

    /// When each of these quoted cars drops off its passenger; none for a free car.
    ///
    /// # Errors
    /// When the node has stopped.
    pub async fn drop_off_times(&self, drivers: Vec<PublicKey>) -> Result<Vec<Option<Timestamp>>, NodeError> {
        self.ask_market(move |market, _| market.drop_off_times(&drivers)).await
    }

    /// Whether each of these cars charges by its taximeter, so that its quote is an estimate (P9.15).
    ///
    /// # Errors
    /// When the node has stopped.
    pub async fn have_taximeters(&self, drivers: Vec<PublicKey>) -> Result<Vec<bool>, NodeError> {
        self.ask_market(move |market, _| market.have_taximeters(&drivers)).await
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
