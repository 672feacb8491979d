//! Parts of the answer of `/v1/state`.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The later fields of a [`StateJson`](super::StateJson).
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct StateFields {
    /// Deprecated, and always absent: see `advice`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) busy_area: Option<AdviceJson>,
    /// How many times as long as by its map this node expects a drive to take (P14.10). The times that a driver tells
    /// its rider include this factor; those of `/v1/route` do not.
    pub(crate) pace: f64,
}

/// Where to drive: toward a shortage of cars. The place is the centre of a cell.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct AdviceJson {
    /// Latitude.
    pub lat: f64,
    /// Longitude.
    pub lon: f64,
    /// The drive there, milliseconds.
    pub drive_ms: u32,
    /// How many wait there. 0: this is the way back, because no rider has taken the car.
    pub riders: u32,
}
