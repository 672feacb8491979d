//! The choices that a user switches while the node runs.

use hailmesh_types::Duration;

use crate::shared::Shared;

/// The longest drive to a pickup of a driver who takes far ones.
const FAR_PICKUP_MAX: Duration = Duration::from_secs(3_600);

/// A user's choices, for [`Action::Prefer`](crate::Action::Prefer).
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Preferences {
    /// Whether a driver takes pickups up to an hour away, beyond [`Config::pickup_max`](crate::Config::pickup_max).
    pub far_pickups: bool,
}

impl Shared {
    /// The longest drive to a pickup that this driver takes.
    pub(crate) fn pickup_limit(&self) -> Duration {
        let usual = self.config.pickup_max;
        if self.preferences.far_pickups { usual.max(FAR_PICKUP_MAX) } else { usual }
    }
}
