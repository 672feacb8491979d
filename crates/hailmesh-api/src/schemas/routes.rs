//! Routes on the map of the town.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::Point;
use super::directions::RouteStep;

/// Why the straight line stands in for a route.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Fallback {
    /// The node has no map.
    NoMap,
    /// The node's map was made before maps had routes; a new import brings them.
    OldMap,
    /// The node's map has no roads that can be used.
    NoRoads,
    /// A place is more than 300 m from every road of the map.
    OffRoad,
    /// No road of the map leads from one place to the other.
    NoConnection,
}

/// The places of a route, and the vehicle.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct DirectionsQuery {
    /// `LAT,LON`.
    pub(crate) from: String,
    /// `LAT,LON`.
    pub(crate) to: String,
    /// Up to three stops: `LAT,LON;LAT,LON`. The steps have an `arrive` at each.
    pub(crate) via: Option<String>,
    /// Class of vehicle; the default is standard.
    pub(crate) class: Option<String>,
    /// Whether the vehicle is under way, so that the route may begin on a motorway or in a tunnel.
    pub(crate) moving: Option<bool>,
    /// Where it heads, degrees clockwise from north, modulo 360. The route sets off that way if a road within 30 m does.
    #[param(maximum = 65535)]
    pub(crate) heading: Option<u16>,
    /// Whether the answer has `steps`.
    pub(crate) steps: Option<bool>,
}

/// Returns the fastest route between two places.
#[derive(Debug, Serialize, ToSchema)]
#[non_exhaustive]
pub struct RouteJson {
    /// The route's course; with a `fallback`, only the places.
    pub line: Vec<Point>,
    /// The route's length; null with a `fallback`.
    pub dist_m: Option<u32>,
    /// The route's expected time; null with a `fallback`.
    pub time_ms: Option<u32>,
    /// Why there is no route by road.
    pub fallback: Option<Fallback>,
    /// `time_ms`, or with a `fallback` the time that the node assumes without a route.
    pub estimate_ms: u32,
    /// With `steps=true`: the manoeuvres from departure to arrival; empty with a `fallback`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(inline)]
    pub(crate) steps: Option<Vec<RouteStep>>,
}
