//! Routes on the map of the town.

use axum::Json;
use hailmesh_account::OpenMap;
use hailmesh_node::market::STOPS_MAX;
use hailmesh_node::market::codes::Refusal;
use hailmesh_node::market::matching::TravelTime as _;
use hailmesh_node::roads::{Directions, NoRoute, Trip};
use hailmesh_region::MissingRoads;
use hailmesh_types::GeoPoint;

use super::places::point;
use crate::current_map::CurrentMap;
use crate::http::extract::Params;
use crate::json::from_json::class;
use crate::schemas::{Code, DirectionsQuery, Fallback, Point, Problem, RouteJson, RouteStep};

/// Returns the fastest route between two places, by the map of this node. Nobody else learns of it.
#[utoipa::path(get, path = "/v1/route", tag = "places", params(DirectionsQuery), responses(
    (status = 200, body = RouteJson),
    (status = 422, description = "No such class", body = Problem)
))]
pub(crate) async fn route(
    CurrentMap(map): CurrentMap,
    Params(query): Params<DirectionsQuery>,
) -> Result<Json<RouteJson>, Problem> {
    let via: Vec<&str> = query.via.iter().flat_map(|via| via.split(';')).collect();
    if via.len() > STOPS_MAX {
        return Err(Problem::with_message(Code::BadParameter, Refusal::BadStops { count: via.len() }));
    }
    let places = [&*query.from]
        .into_iter()
        .chain(via)
        .chain([&*query.to])
        .map(point)
        .collect::<Result<Vec<_>, _>>()?;
    let (class, mut legs) = (class(query.class.as_deref())?, Vec::new());
    let (mut from, mut heading) = (places[0], query.heading.map(f64::from));
    for &to in &places[1..] {
        let is_moving = legs.is_empty() && query.moving == Some(true);
        let trip = Trip { is_ride: !is_moving, ..Trip::ride(from, to, class) };
        let leg = or_fallback(directions(&map, trip, heading).await);
        // The vehicle leaves a stop from where it stands, in the direction in which it came.
        let arrival = leg.as_ref().ok().and_then(|leg| Some((*leg.route.line.last()?, leg.final_heading)));
        (from, heading) = arrival.unwrap_or((to, None));
        legs.push(leg);
    }
    let legs: Result<Vec<_>, _> = legs.into_iter().collect();
    let routes = || legs.as_ref().ok().map(|legs| legs.iter().map(|leg| &leg.route));
    let time_ms = routes().map(|all| all.map(|route| route.time.as_millis()).fold(0, u32::saturating_add));
    let line_m: f64 = places.array_windows().map(|[from, to]| from.distance_m(*to)).sum();
    // The straight line stops at two hours, and a ride may take longer.
    let line_ms = (f64::from(map.line.over(1_000.0).as_millis()) * line_m / 1_000.0).ceil() as u32;
    let estimate_ms = time_ms.unwrap_or(line_ms);
    let line = routes().map_or(places, |all| all.flat_map(|route| &route.line).copied().collect());
    let json = |point: GeoPoint| Point { lat: point.lat(), lon: point.lon(), sure: false };
    Ok(Json(RouteJson {
        line: line.into_iter().map(json).collect(),
        dist_m: routes().map(|all| all.map(|route| route.dist_m).sum()),
        time_ms,
        fallback: legs.as_ref().err().copied(),
        estimate_ms,
        steps: (query.steps == Some(true)).then(|| legs.iter().flatten().flat_map(RouteStep::all).collect()),
    }))
}

/// The directions for a trip that starts now, with the times that a quote would have.
async fn directions(
    map: &OpenMap,
    trip: Trip,
    heading: Option<f64>,
) -> Result<Result<Directions, NoRoute>, MissingRoads> {
    let roads = map.roads.clone()?;
    Ok(roads.route(trip, heading).await?.map(|found| {
        let time =
            roads.by_road().in_traffic([trip.from, trip.to], hailmesh_account::now(), found.route.time);
        found.taking(time)
    }))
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
