//! Where a free driver would be of more use.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The later fields of a [`StateJson`](super::StateJson).
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct BusyAreaField {
    /// Where a free driver who decides is likely to get a ride sooner. Here `riders` have looked for a car in the
    /// last five minutes, and may have one by now. Show it in place of `advice`. A token with the scope `read` does
    /// not get it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) busy_area: Option<AdviceJson>,
}

/// Where to drive: to riders to whom this node knows no nearer free car. The place is the centre of a cell.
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
