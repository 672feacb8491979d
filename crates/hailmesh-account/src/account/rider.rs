//! A rider's favourite and blocked drivers.

use hailmesh_node::market::Role;
use hailmesh_types::PublicKey;

use super::Account;
use crate::error::{AccountRefusal, Error};
use crate::user::choices::ChosenDriver;

impl Account {
    /// Checks that the node is a rider.
    ///
    /// # Errors
    /// [`Error::WrongRole`].
    pub fn require_rider(&self) -> Result<(), Error> {
        if self.node().role() == Some(Role::Rider) {
            Ok(())
        } else {
            Err(Error::WrongRole("only the rider can say that"))
        }
    }

    /// The favourite and blocked drivers, the latest choice last.
    ///
    /// # Errors
    /// When their document is damaged.
    pub fn chosen_drivers(&self) -> Result<Vec<ChosenDriver>, Error> {
        self.0.choices.get()
    }

    /// Saves what the rider thinks of a driver, and tells the node; with none, forgets the driver.
    ///
    /// # Errors
    /// When the node is no rider or has no issuers, or the list is full or not stored.
    pub async fn choose_driver(&self, key: &PublicKey, chosen: Option<ChosenDriver>) -> Result<(), Error> {
        self.require_rider()?;
        if chosen.is_some() && self.node().coop_view().await?.issuers.is_empty() {
            return Err(Error::WrongState(AccountRefusal::BlockWithoutIssuers.into()));
        }
        self.0.choices.set(key, chosen)?;
        self.0.choices.apply_to_node(self.node()).await
    }

    pub(super) async fn restore_choices(self) {
        if let Err(error) = self.0.choices.apply_to_node(self.node()).await {
            tracing::warn!(%error, "favourite and blocked drivers are not used");
        }
    }
}
