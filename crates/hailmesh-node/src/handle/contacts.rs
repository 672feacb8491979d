//! Erases other people's contact details on request.

use hailmesh_market::codes::Refusal;
use hailmesh_wire::RideState;

use super::NodeHandle;
use crate::contacts::{EndedRides, Retention};
use crate::engine::Request;
use crate::error::NodeError;

impl NodeHandle {
    /// Erases other people's contact details from rides that have ended: the passenger's name, phone
    /// and note, the messages, and on a rider's node the car's plate, model and colour. Returns how
    /// many rides had some. Afterwards neither the journal nor this node has them; the rides,
    /// their places, totals and receipts stay.
    ///
    /// # Errors
    /// [`NodeError::Refused`] when [`EndedRides::One`] names a ride that is unknown or open;
    /// [`NodeError::Store`] while the store does not work.
    pub async fn erase_contacts(&self, rides: EndedRides) -> Result<usize, NodeError> {
        // Both questions are answered when the store has every end that the node knows of.
        if let EndedRides::One(ride) = rides {
            let state = self.ride(ride).await?.ok_or(Refusal::UnknownRide { ride })?.state;
            if !state.is_over() {
                let allowed = vec![RideState::Completed, RideState::Cancelled];
                return Err(Refusal::of_state(ride, state, allowed).into());
            }
        } else {
            self.rides().await?;
        }
        self.ask(|reply| Request::EraseContacts(rides, reply)).await?
    }

    /// The retention period in force: the one that the node was started with, or else 30 days.
    #[must_use]
    pub fn retention(&self) -> Retention {
        self.shared.retention
    }

    /// Until when the retention period erases nothing, because the journal's format had no such period.
    #[doc(hidden)]
    #[must_use]
    pub fn contacts_spared_until(&self) -> hailmesh_types::Timestamp {
        self.shared.contacts_spared_until
    }
}
