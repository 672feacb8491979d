//! Reads and changes the preferences of a running marketplace.

use super::Preferences;
use crate::marketplace::{Marketplace, Side};

impl Marketplace {
    /// The user's present choices.
    #[must_use]
    pub const fn preferences(&self) -> Preferences {
        self.shared.preferences
    }

    /// Replaces the user's choices. Agreed rides stay as they are.
    pub fn set_preferences(&mut self, preferences: Preferences) {
        self.shared.preferences = preferences;
        if let Side::Driver(driver) = &mut self.side {
            driver.follow_drop_off(&mut self.shared);
            driver.offer_changed(&mut self.shared);
        }
    }
}
