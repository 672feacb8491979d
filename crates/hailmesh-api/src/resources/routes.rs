//! Routes on the map of the town.

use axum::Json;
use hailmesh_node::roads::{NoRoute, Trip};
use hailmesh_region::MissingRoads;
use hailmesh_types::GeoPoint;

use super::places::point;
use crate::current_map::CurrentMap;
use crate::http::error::ApiError;
use crate::http::extract::Params;
use crate::http::problem::Problem;
use crate::json::from_json::class;
use crate::types::{DirectionsQuery, Extended, Fallback, Point, RouteEstimate, RouteJson, RouteStep};

/// The quickest way between two places, by the map of this node. Nobody else learns of it.
#[utoipa::path(get, path = "/v1/route", tag = "places", params(DirectionsQuery), responses(
    (status = 200, body = RouteJson),
    (status = 422, description = "No such class", body = Problem)
))]
pub(crate) async fn route(
    CurrentMap(map): CurrentMap,
    Params(query): Params<DirectionsQuery>,
) -> Result<Json<Extended<RouteJson, RouteEstimate>>, ApiError> {
    let (from, to) = (point(&query.from)?, point(&query.to)?);
    let trip =
        Trip { is_ride: query.moving != Some(true), ..Trip::ride(from, to, class(query.class.as_deref())?) };
    let route = or_fallback(async { map.roads?.route(trip, query.heading.map(f64::from)).await }.await);
    let json = |point: &GeoPoint| Point { lat: point.lat(), lon: point.lon(), sure: false };
    let found = route.as_ref().ok().map(|directions| &directions.route);
    // The straight line stops at two hours, and a ride may take longer.
    let line_ms =
        (f64::from(map.line.over(1_000.0).as_millis()) * from.distance_m(to) / 1_000.0).ceil() as u32;
    let estimate_ms = found.map_or(line_ms, |route| route.time.as_millis());
    let released = RouteJson {
        line: found.map_or(&[from, to][..], |route| &route.line).iter().map(json).collect(),
        dist_m: found.map(|route| route.dist_m),
        time_ms: found.map(|route| route.time.as_millis()),
        fallback: route.as_ref().err().copied(),
    };
    let steps = (query.steps == Some(true)).then(|| route.as_ref().map(RouteStep::all).unwrap_or_default());
    Ok(Json(Extended(released, RouteEstimate { estimate_ms, steps })))
}

pub(super) fn or_fallback<T>(found: Result<Result<T, NoRoute>, MissingRoads>) -> Result<T, Fallback> {
    Err(match found {
        Ok(Ok(found)) => return Ok(found),
        Ok(Err(NoRoute::OffRoad)) => Fallback::OffRoad,
        Ok(Err(NoRoute::NoConnection)) => Fallback::NoConnection,
        Err(MissingRoads::NoMap) => Fallback::NoMap,
        Err(MissingRoads::OldMap) => Fallback::OldMap,
        Err(MissingRoads::NoRoads) => Fallback::NoRoads,
    })
}
