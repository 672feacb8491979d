//! The choices that a user switches while the node runs.

use hailmesh_types::Duration;

/// The longest drive to a pickup of a driver who takes far ones.
pub(crate) const FAR_PICKUP_MAX: Duration = Duration::from_hours(1);

/// A user's choices, for [`Action::Prefer`](crate::Action::Prefer).
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Preferences {
    /// Whether a driver takes pickups up to an hour away, beyond [`Config::pickup_max`](crate::Config::pickup_max).
    pub far_pickups: bool,
    /// Whether a driver takes a next ride with a passenger on board, or a rider allows its driver that (P34). Without
    /// a choice, a driver takes none and a rider allows none.
    pub next_ride: Option<bool>,
    /// Whether a driver charges by its taximeter, so that its tariff gives only an estimate (P9.15). A co-op can
    /// also decide that for a class.
    pub taximeter: bool,
}
