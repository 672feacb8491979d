//! Stops and changes. [`NodeHandle::execute`] takes their commands.

use hailmesh_market::codes::Refusal;
use hailmesh_market::route::{ChangeQuote, Itinerary, NewRoute};
use hailmesh_market::{RideId, RideOrder};

use super::NodeHandle;
use crate::error::NodeError;
use crate::search::QuoteAnswer;

impl NodeHandle {
    /// The fare of a ride with stops, for each car that this node would ask.
    ///
    /// # Errors
    /// [`NodeError::Stopped`].
    pub async fn quote_order(&self, order: RideOrder) -> Result<QuoteAnswer, NodeError> {
        self.ask_engine(move |engine| engine.quote(&order)).await
    }

    /// What a ride would cost with another route from here on. The last quote can be signed for two minutes.
    ///
    /// # Errors
    /// Why the ride cannot be changed so.
    pub async fn quote_change(&self, ride: RideId, route: NewRoute) -> Result<ChangeQuote, NodeError> {
        Ok(self.ask_market(move |market, now| market.quote_change(now, ride, &route)).await??)
    }

    /// Where a ride goes, and its last change.
    ///
    /// # Errors
    /// As [`NodeHandle::notes`].
    pub async fn itinerary(&self, ride: RideId) -> Result<Itinerary, NodeError> {
        if let Some(itinerary) = self.ask_durably(move |market, now| market.itinerary(ride, now)).await? {
            return Ok(itinerary);
        }
        if let Some(stored) = self.stored_ride(ride).await? {
            return Ok(stored.itinerary());
        }
        self.ride(ride).await?.ok_or(Refusal::UnknownRide { ride })?;
        Ok(Itinerary::default())
    }
}
