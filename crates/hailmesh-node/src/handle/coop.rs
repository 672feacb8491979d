//! Issuers and their members.

use hailmesh_market::coop::{CoopView, Vouched};
use hailmesh_market::{RideId, Update};
use hailmesh_types::Message;

use super::NodeHandle;
use crate::clock::Clock;
use crate::error::NodeError;
use crate::events::NodeEvent;

impl NodeHandle {
    /// Puts a notice into the stream of events, with the machine's time.
    #[doc(hidden)]
    pub fn tell(&self, message: Message) {
        self.shared.log.push(Clock::start().now(), NodeEvent::Market(Update::Message(message)));
    }

    /// What this node knows of its issuers and their members.
    ///
    /// # Errors
    /// [`NodeError::Stopped`].
    pub async fn coop_view(&self) -> Result<CoopView, NodeError> {
        self.ask_market(|market, now| market.coop_view(now)).await
    }

    /// Who vouches for the driver of a ride; none for an unknown ride, and for a driver without a credential.
    ///
    /// # Errors
    /// [`NodeError::Store`] while the store does not work.
    pub async fn vouched(&self, ride: RideId) -> Result<Option<Vouched>, NodeError> {
        if let Some(vouched) = self.ask_durably(move |market, _| market.vouched(ride)).await? {
            return Ok(Some(vouched));
        }
        let stored = self.stored_ride(ride).await?.filter(|stored| stored.view().state.is_over());
        Ok(stored.and_then(|stored| stored.vouched()))
    }
}
