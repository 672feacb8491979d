//! A user's preferences, which outlast a restart.

use hailmesh_node::market::{Action, Preferences};
use serde::{Deserialize, Serialize};

use super::Account;
use crate::error::Error;

const VERSION: u32 = 1;

/// What `preferences.json` holds.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct SavedPreferences {
    version: u32,
    far_pickups: bool,
}

impl Account {
    /// The user's preferences. A damaged file gives the defaults.
    #[must_use]
    pub fn preferences(&self) -> Preferences {
        let mut preferences = Preferences::default();
        preferences.far_pickups = self.0.preferences.get().is_ok_and(|saved| saved.far_pickups);
        preferences
    }

    /// Replaces the preferences, also for the next start of the node.
    ///
    /// # Errors
    /// When the preferences are not stored.
    pub async fn set_preferences(&self, preferences: Preferences) -> Result<(), Error> {
        self.0.preferences.change(|saved| {
            *saved = SavedPreferences { version: VERSION, far_pickups: preferences.far_pickups };
            Ok(())
        })?;
        self.node().execute(Action::Prefer(preferences)).await?;
        Ok(())
    }

    /// Gives the node the saved preferences at its start.
    pub(super) async fn restore_preferences(self) {
        if self.preferences() != Preferences::default() {
            let _stopped = self.node().execute(Action::Prefer(self.preferences())).await;
        }
    }
}
