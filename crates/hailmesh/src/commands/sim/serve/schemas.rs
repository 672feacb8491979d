//! The JSON of the control API.

use std::collections::BTreeMap;

use hailmesh_api::schemas::Point;
use hailmesh_sdk::Builder;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The side of a node.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub(super) enum NodeRole {
    Driver,
    Rider,
    Fleet,
}

/// A node to add.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewNode {
    /// The name of the node in this API: 1 to 64 letters, digits, `-` and `_`. A fleet's car is then named `NAME.CAR`.
    pub(super) name: String,
    /// A driver goes online at once. A fleet has the API of `fleet-openapi.json`, and no cars yet.
    pub(super) role: NodeRole,
    /// Where the node is, or a fleet's cars are before their first fixes. The grid reaches from 40.000,-74.000 to about 40.036,-73.930.
    pub(super) at: Point,
    /// Keys of `config.toml` with their values as text, such as `{"driver.vehicle.plate": "HM 1"}`. Those of a fleet hold for its cars.
    #[serde(default)]
    pub(super) settings: BTreeMap<String, String>,
}

impl NewNode {
    /// Gives a builder these settings.
    pub(super) fn configure<Side>(&self, builder: Builder<Side>) -> Builder<Side> {
        self.settings.iter().fold(builder, |builder, (key, value)| builder.set(key, value))
    }
}

/// Where a node's ordinary API is. Both values outlast its restarts.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub(super) struct NodeAccess {
    /// The address.
    pub(super) url: String,
    /// The bearer token.
    pub(super) token: String,
}

/// The city's time.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub(super) struct Clock {
    /// The time of day, which the nodes show too (RFC 3339).
    pub(super) now: String,
    /// The time since the city opened.
    pub(super) elapsed_ms: u64,
}

/// A span of simulated time.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Span {
    /// Milliseconds, at most a day.
    #[schema(maximum = 86400000)]
    pub(super) ms: u32,
}

/// Where a car drives.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Destination {
    /// The place.
    pub(super) to: Point,
}

/// What a passenger tells the driver.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct GivenCode {
    /// The `boarding_code` or `boarding_secret` of the ride.
    pub(super) code: String,
}

/// What a simulated passenger answers.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub(super) struct PassengerAnswer {
    /// The code for the node's `POST /v1/rides/{id}/board`.
    pub(super) code: String,
    /// Where to go, if the ride has no destination. Its bill then needs `dist_m`.
    pub(super) direction: Option<Point>,
}

/// A check that has failed.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub(super) struct Finding {
    /// The name of the check, such as `S1` or `served`.
    pub(super) check: String,
    /// When the check failed, since the city opened.
    pub(super) elapsed_ms: u64,
    /// What happened.
    pub(super) detail: String,
}

/// What the checks have found so far.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub(super) struct Report {
    /// Broken guarantees, such as a double booking. A test expects none.
    pub(super) safety_faults: Vec<Finding>,
    /// Riders who waited beside a free car, got a far one, or were struck by a defence. A test expects none.
    pub(super) service_faults: Vec<Finding>,
    /// Agreements that both sides have come to hold, in the whole city.
    pub(super) agreements: u64,
    /// A hash of all messages so far. The same seed and calls give the same hash.
    pub(super) trace: String,
    /// Up to four rides of the added nodes, step by step, for the message of a failed test.
    pub(super) stories: String,
}
