//! A user's preferences, which outlast a restart.

use hailmesh_node::market::{Action, Preferences};
use serde::{Deserialize, Serialize};

use super::Account;
use crate::error::Error;

const VERSION: u32 = 1;

/// What `preferences.json` holds.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct SavedPreferences {
    version: u32,
    far_pickups: bool,
    next_ride: Option<bool>,
    taximeter: bool,
}

impl Account {
    /// Changes the preferences that are given, also for the next start of the node.
    ///
    /// # Errors
    /// When the preferences are not stored.
    pub async fn prefer(
        &self,
        far_pickups: Option<bool>,
        next_ride: Option<bool>,
    ) -> Result<Preferences, Error> {
        let mut preferences = self.node().preferences().await?;
        preferences.far_pickups = far_pickups.unwrap_or(preferences.far_pickups);
        preferences.next_ride = next_ride.or(preferences.next_ride);
        self.0.preferences.change(|saved| {
            let next_ride = next_ride.or(saved.next_ride);
            let far_pickups = preferences.far_pickups;
            *saved = SavedPreferences { version: VERSION, far_pickups, next_ride, ..*saved };
            Ok(())
        })?;
        self.node().execute(Action::Prefer(preferences)).await?;
        Ok(preferences)
    }

    /// Chooses between a fixed price and the taximeter for a driver's later rides, also for the next start of the node.
    ///
    /// # Errors
    /// When the choice is not stored.
    pub async fn use_taximeter(&self, taximeter: bool) -> Result<(), Error> {
        let mut preferences = self.node().preferences().await?;
        preferences.taximeter = taximeter;
        self.0.preferences.change(|saved| {
            *saved = SavedPreferences { version: VERSION, taximeter, ..*saved };
            Ok(())
        })?;
        self.node().execute(Action::Prefer(preferences)).await?;
        Ok(())
    }

    /// Gives the node the saved preferences that its settings leave open. A damaged file may have held a refusal.
    pub(super) async fn restore_preferences(&self) {
        let cautious = SavedPreferences { next_ride: Some(false), ..SavedPreferences::default() };
        let saved = self.0.preferences.get().unwrap_or(cautious);
        if saved != SavedPreferences::default()
            && let Ok(mut preferences) = self.node().preferences().await
        {
            preferences.far_pickups = saved.far_pickups;
            preferences.next_ride = preferences.next_ride.or(saved.next_ride);
            preferences.taximeter |= saved.taximeter;
            let _stopped = self.node().execute(Action::Prefer(preferences)).await;
        }
    }
}
