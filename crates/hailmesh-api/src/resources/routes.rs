//! Routes on the map of the town.

use axum::Json;
use axum::extract::State;
use hailmesh_node::roads::{NoRoute, Roads, Route, Vehicle};
use hailmesh_types::GeoPoint;

use super::places::point;
use crate::account_json::fallback;
use crate::app::App;
use crate::http::error::ApiError;
use crate::http::extract::Params;
use crate::http::problem::Problem;
use crate::json::from_json::class;
use crate::types::{Extended, Fallback, Point, RouteEstimate, RouteJson, RouteQuery};

/// The quickest way between two places, by the map of this node. Nobody else learns of it.
#[utoipa::path(get, path = "/v1/route", tag = "places", params(RouteQuery), responses(
    (status = 200, body = RouteJson),
    (status = 422, description = "No such class", body = Problem)
))]
pub(crate) async fn route(
    State(app): State<App>,
    Params(query): Params<RouteQuery>,
) -> Result<Json<Extended<RouteJson, RouteEstimate>>, ApiError> {
    let (from, to) = (point(&query.from)?, point(&query.to)?);
    let vehicle = Vehicle::of(class(query.class.as_deref())?);
    let search = if query.moving == Some(true) { Roads::drive } else { Roads::ride };
    let route = find(&app, move |roads| search(roads, from, to, vehicle)).await;
    let json = |point: &GeoPoint| Point { lat: point.lat(), lon: point.lon(), sure: false };
    let found = route.as_ref().ok();
    let estimate = found.map_or_else(|| app.node.time_without_route(from, to), |route| route.time);
    let released = RouteJson {
        line: found.map_or(&[from, to][..], |route| &route.line).iter().map(json).collect(),
        dist_m: found.map(|route| route.dist_m),
        time_ms: found.map(|route| route.time.as_millis()),
        fallback: route.as_ref().err().copied(),
    };
    Ok(Json(Extended(released, RouteEstimate { estimate_ms: estimate.as_millis() })))
}

/// Searches the roads beside the threads that answer others.
pub(super) async fn find(
    app: &App,
    search: impl FnOnce(&Roads) -> Result<Route, NoRoute> + Send + 'static,
) -> Result<Route, Fallback> {
    let roads = app.account.map().roads().await.map_err(fallback)?;
    match hailmesh_rt::spawn_blocking(move || search(&roads)).await {
        Ok(Ok(route)) => Ok(route),
        Ok(Err(NoRoute::OffRoad)) => Err(Fallback::OffRoad),
        Ok(Err(NoRoute::NoConnection)) | Err(_) => Err(Fallback::NoConnection),
    }
}
