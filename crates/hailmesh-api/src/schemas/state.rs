//! Parts of the answer of `/v1/state`.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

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
