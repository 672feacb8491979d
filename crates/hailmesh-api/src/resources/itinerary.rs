//! The stops of a ride, and changes on the way (P30).

use axum::Json;
use axum::extract::State;
use axum::http::header;
use axum::response::{IntoResponse as _, Response};
use hailmesh_node::NodeError;
use hailmesh_node::market::RideId;
use hailmesh_node::market::codes::Refusal;
use hailmesh_node::market::route::{Itinerary, NewRoute, RouteCommand};

use crate::app::App;
use crate::http::extract::{Body, PathParams, RidePath};
use crate::json::from_json::{amount, waypoint};
use crate::json::itinerary::{itinerary_json, sum_json};
use crate::schemas::{
    ChangeQuoteJson, ChangeRequestJson, Code, ItineraryJson, NewRouteJson, PassedJson, Problem,
};

type Answer = Result<Json<ItineraryJson>, Problem>;

/// The stops, the destination and the total that are in force, and the last change. An event `seen` follows each
/// change of them.
#[utoipa::path(get, path = "/v1/rides/{id}/itinerary", tag = "rides", params(("id" = String, Path, description = "Ride id")),
    responses((status = 200, body = ItineraryJson), (status = 404, body = Problem, description = "No such ride")))]
pub(crate) async fn show(State(app): State<App>, RidePath(ride): RidePath) -> Answer {
    let view = super::rides::view_of(&app, ride).await?;
    let route = match app.node.itinerary(ride).await {
        // A search that the node has lost at a restart has no route any more.
        Err(NodeError::Refused(Refusal::UnknownRide { .. })) => Itinerary::default(),
        route => route?,
    };
    Ok(Json(itinerary_json(&route, view.details.pickup_at)))
}

/// Reports how many stops the car has passed. A driver's node also sees that from its position.
#[utoipa::path(put, path = "/v1/rides/{id}/passed", tag = "rides", params(("id" = String, Path, description = "Ride id")), request_body = PassedJson,
    responses((status = 200, body = ItineraryJson), (status = 404, body = Problem, description = "No such ride"), (status = 409, body = Problem, description = "Not on board, or no such stop")))]
pub(crate) async fn passed(
    State(app): State<App>,
    RidePath(ride): RidePath,
    Body(body, _): Body<PassedJson>,
) -> Answer {
    act(app, ride, RouteCommand::Passed(ride, body.count.into())).await
}

/// What a ride in progress would cost with other stops or another destination. Nothing is sent. The last quote holds
/// for two minutes.
#[utoipa::path(post, path = "/v1/rides/{id}/change-quote", tag = "rides", params(("id" = String, Path, description = "Ride id")), request_body = NewRouteJson,
    responses((status = 200, body = ChangeQuoteJson), (status = 404, body = Problem, description = "No such ride"), (status = 409, body = Problem, description = "This ride cannot change now")))]
pub(crate) async fn quote(
    State(app): State<App>,
    RidePath(ride): RidePath,
    Body(body, _): Body<NewRouteJson>,
) -> Result<Json<ChangeQuoteJson>, Problem> {
    let route = new_route(&app, ride, body).await?;
    let quote = app.account.map().exactly(|| app.node.quote_change(ride, route.clone())).await?;
    Ok(Json(ChangeQuoteJson {
        total: sum_json(quote.total),
        before: sum_json(quote.before),
        dist_m: quote.dist_m,
        ride_time_ms: quote.ride_time.as_millis(),
        supported: quote.is_supported,
    }))
}

/// Signs a change with its quoted total. It is `pending` until the driver answers; another one replaces it.
#[utoipa::path(post, path = "/v1/rides/{id}/change", tag = "rides", params(("id" = String, Path, description = "Ride id")), request_body = ChangeRequestJson,
    responses((status = 200, body = ItineraryJson), (status = 404, body = Problem, description = "No such ride"), (status = 409, body = Problem, description = "This ride cannot change now"), (status = 422, body = Problem, description = "The total is not that of the quote, or a place is not allowed")))]
pub(crate) async fn change(
    State(app): State<App>,
    RidePath(ride): RidePath,
    Body(ChangeRequestJson { via, to, total }, _): Body<ChangeRequestJson>,
) -> Answer {
    let (total, route) = (amount("total", total)?, new_route(&app, ride, NewRouteJson { via, to }).await?);
    act(app, ride, RouteCommand::Change(ride, route, total)).await
}

/// Sends the places and the total as a message, for a driver whose node takes no change. It binds nobody.
#[utoipa::path(post, path = "/v1/rides/{id}/change-message", tag = "rides", params(("id" = String, Path, description = "Ride id")), request_body = NewRouteJson,
    responses((status = 200, body = ItineraryJson), (status = 404, body = Problem, description = "No such ride"), (status = 409, body = Problem, description = "This ride cannot change now, or the driver's node takes no messages")))]
pub(crate) async fn send_as_message(
    State(app): State<App>,
    RidePath(ride): RidePath,
    Body(body, _): Body<NewRouteJson>,
) -> Answer {
    let route = new_route(&app, ride, body).await?;
    act(app, ride, RouteCommand::SendAsText(ride, route)).await
}

/// Accepts a change and its total. For drivers.
#[utoipa::path(post, path = "/v1/rides/{id}/changes/{number}/accept", tag = "rides", params(("id" = String, Path, description = "Ride id"), ("number" = u8, Path, description = "That of the change", maximum = 255)),
    responses((status = 200, body = ItineraryJson), (status = 404, body = Problem, description = "No such ride"), (status = 409, body = Problem, description = "It is not pending")))]
pub(crate) async fn accept(
    State(app): State<App>,
    PathParams((ride, number)): PathParams<(String, u8)>,
) -> Answer {
    let RidePath(ride) = ride.parse()?;
    act(app, ride, RouteCommand::Accept(ride, number)).await
}

/// Declines a change: route and total stay. For drivers.
#[utoipa::path(post, path = "/v1/rides/{id}/changes/{number}/decline", tag = "rides", params(("id" = String, Path, description = "Ride id"), ("number" = u8, Path, description = "That of the change", maximum = 255)),
    responses((status = 200, body = ItineraryJson), (status = 404, body = Problem, description = "No such ride"), (status = 409, body = Problem, description = "It is not pending")))]
pub(crate) async fn decline(
    State(app): State<App>,
    PathParams((ride, number)): PathParams<(String, u8)>,
) -> Answer {
    let RidePath(ride) = ride.parse()?;
    act(app, ride, RouteCommand::Decline(ride, number)).await
}

/// The change file, which can be checked offline together with the receipt. It names no places.
#[utoipa::path(get, path = "/v1/rides/{id}/change-proof", tag = "rides", params(("id" = String, Path, description = "Ride id")),
    responses(
        (status = 200, content((Vec<u8> = "application/octet-stream"))),
        (status = 404, description = "No such ride, or no change was accepted", body = Problem)
    ))]
pub(crate) async fn proof(State(app): State<App>, RidePath(ride): RidePath) -> Result<Response, Problem> {
    let proof = app.node.itinerary(ride).await?.proof;
    let proof = proof.ok_or_else(|| Problem::new(Code::NoReceipt, "no change of this ride was accepted"))?;
    let name = format!("attachment; filename=\"{ride}.receipt.change\"");
    Ok(([(header::CONTENT_DISPOSITION, name)], proof.encode()).into_response())
}

async fn new_route(app: &App, ride: RideId, json: NewRouteJson) -> Result<NewRoute, Problem> {
    let before = app.node.itinerary(ride).await?;
    let known = before.to.map(|to| to.point.0);
    let via = match json.via {
        Some(via) => via.iter().map(|stop| waypoint(stop, known)).collect::<Result<_, _>>()?,
        None => before.via.into_iter().skip(before.passed).collect(),
    };
    Ok(NewRoute::new(via, json.to.map(|to| waypoint(&to, known)).transpose()?))
}

async fn act(app: App, ride: RideId, command: RouteCommand) -> Answer {
    app.node.execute(command).await?;
    show(State(app), RidePath(ride)).await
}
