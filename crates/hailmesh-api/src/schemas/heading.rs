//! Where a driver is going.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::Point;

/// A driver's goal.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct NewHeadingJson {
    /// The node keeps only the cell of 5 km² around this place, and publishes nothing of it.
    pub(crate) to: Point,
    /// What the driver calls the place.
    pub(crate) name: Option<String>,
    /// Whether the car goes offline when the heading ends by itself. The default is no.
    pub(crate) go_offline: Option<bool>,
}

/// Where a driver is going.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct OwnHeadingJson {
    /// Null while the car takes rides in all directions.
    pub heading: Option<HeadingJson>,
}

/// A heading that has not ended.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct HeadingJson {
    /// What the driver calls the place, or empty.
    pub name: String,
    /// When the heading ends without an arrival, Unix milliseconds.
    pub until_ms: u64,
    /// Whether the car then goes offline.
    pub go_offline: bool,
}
