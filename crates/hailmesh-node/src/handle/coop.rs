//! Issuers and their members.

use hailmesh_market::RideId;
use hailmesh_market::coop::{CoopCommand, CoopView, Vouched};
use tokio::sync::oneshot;

use super::NodeHandle;
use crate::engine::{Lookup, Request};
use crate::error::NodeError;

impl NodeHandle {
    /// As [`NodeHandle::command`], for issuers and their members. The node forgets it when it stops.
    ///
    /// # Errors
    /// Why it is refused; [`NodeError::Store`] when its effects may not be durable.
    pub async fn coop(&self, command: CoopCommand) -> Result<(), NodeError> {
        let (reply, answer) = oneshot::channel();
        self.send(Request::Coop(Box::new(command), reply)).await?;
        answer.await.unwrap_or(Err(NodeError::Stopped))
    }

    /// What this node knows of its issuers and their members.
    ///
    /// # Errors
    /// [`NodeError::Stopped`].
    pub async fn coop_view(&self) -> Result<CoopView, NodeError> {
        self.read(Lookup::Coop).await
    }

    /// The signature of a rider's complaint by the key of its ride; none once that key is erased.
    ///
    /// # Errors
    /// [`NodeError::Stopped`].
    #[doc(hidden)]
    pub async fn sign_complaint(
        &self,
        ride: RideId,
        content: Vec<u8>,
    ) -> Result<Option<[u8; 64]>, NodeError> {
        self.read(|reply| Lookup::ComplaintSignature(ride, content, reply)).await
    }

    /// Who stands behind the driver of a ride; none for an unknown ride, and for a driver without a credential.
    ///
    /// # Errors
    /// [`NodeError::Store`] while the store does not work.
    pub async fn vouched(&self, ride: RideId) -> Result<Option<Vouched>, NodeError> {
        if let Some(vouched) = self.read(|reply| Lookup::Vouched(ride, reply)).await? {
            return Ok(Some(vouched));
        }
        let stored = self.stored_ride(ride).await?.filter(|stored| stored.view().state.is_over());
        Ok(stored.and_then(|stored| stored.vouched()))
    }
}
