//! The choices that a user switches while the node runs.

use hailmesh_types::Duration;

use crate::marketplace::{Marketplace, Side};
use crate::shared::Shared;

/// The longest drive to a pickup of a driver who takes far ones.
const FAR_PICKUP_MAX: Duration = Duration::from_secs(3_600);

/// A user's choices, for [`Action::Prefer`](crate::Action::Prefer).
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Preferences {
    /// Whether a driver takes pickups up to an hour away, beyond [`Config::pickup_max`](crate::Config::pickup_max).
    pub far_pickups: bool,
    /// Whether a driver takes a next ride with a passenger on board, or a rider allows its driver that (P34). Without
    /// a choice, a driver takes none and a rider allows it.
    pub next_ride: Option<bool>,
}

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

impl Shared {
    /// The longest drive to a pickup that this driver takes.
    pub(crate) fn pickup_limit(&self) -> Duration {
        let usual = self.config.pickup_max;
        if self.preferences.far_pickups { usual.max(FAR_PICKUP_MAX) } else { usual }
    }
}
