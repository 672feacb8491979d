//! The export of rides, and the erasure of contact details.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::RideJson;

/// What an export holds.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct ExportQuery {
    /// `true` leaves out places, names, phones, notes, vehicles and order keys, as for a token with the scope `read`.
    pub anonymous: Option<bool>,
    /// Only rides that began at this time or later.
    #[param(format = DateTime)]
    pub from: Option<String>,
    /// Only rides that began before this time.
    #[param(format = DateTime)]
    pub to: Option<String>,
}

/// All rides of a node.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct ExportJson {
    /// The rides, newest first.
    pub items: Vec<RideJson>,
}

/// The rides whose contact details are erased; without a parameter, all that have ended.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct EraseQuery {
    /// Only this ride.
    pub ride_id: Option<String>,
    /// Only rides that ended at least this long ago.
    pub older_than_ms: Option<u64>,
}

/// What was erased.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ErasedJson {
    /// Number of rides that held contact details.
    pub rides: u64,
    /// How long after a ride the node erases them by itself: a period such as `30d`, or `never`.
    pub forget_contacts_after: String,
}
