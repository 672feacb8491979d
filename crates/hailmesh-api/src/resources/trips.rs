//! The position of this node, quotes, and requests for rides.

use std::time::Duration;

use axum::Json;
use axum::extract::{Extension, State};
use axum::http::{HeaderMap, StatusCode};
use hailmesh_node::market::codes::Refusal;
use hailmesh_node::market::{Command, Response, RideRequest, Role};
use hailmesh_node::roads::Trip;
use hailmesh_types::{Private, Tariff};

use super::drivers::hail;
use super::me::fit_saved;
use super::rides::{RideAnswer, ride_answer};
use super::routes::or_fallback;
use crate::app::App;
use crate::auth::Caller;
use crate::http::error::ApiError;
use crate::http::extract::{Body, HailQuery, Params, WaitQuery};
use crate::http::problem::{Code, Problem};
use crate::json::from_json::{check_long, point, quote_from_json, request_from_json};
use crate::json::to_json::{money, over_or_firm, quotes_json};
use crate::types::{
    CoopFareJson, CoopQuote, DoneJson, Extended, Point, PositionJson, QuoteRequestJson, QuotesJson, RideJson,
    RideRequestJson,
};

/// Sets the position of this node. `share` says whether the driver of a rider's firm ride
/// sees it (P8.10), until that ride ends. Without `share` that stays unchanged; the default
/// is no. The rider of a firm ride always sees the driver's position.
#[utoipa::path(put, path = "/v1/position", tag = "offers", request_body = PositionJson, responses(
    (status = 200, body = DoneJson),
    (status = 409, description = "`share` is for riders", body = Problem),
    (status = 422, description = "Not a position", body = Problem)
))]
pub(crate) async fn position(
    State(app): State<App>,
    Body(body, _): Body<PositionJson>,
) -> Result<Json<DoneJson>, ApiError> {
    let PositionJson { lat, lon, sure, share } = body;
    let place = Point { lat, lon, sure };
    let place = Command::Move(Private(point(place, app.known_near(place).await?)?));
    let sharing = share.map(Command::SharePosition);
    // A rider withdraws consent before the position is set, and gives it afterwards. Other
    // nodes get an error before anything changes.
    let given = share == Some(true) && app.node.role() == Some(Role::Rider);
    let (first, then) = if given { (Some(place), sharing) } else { (sharing, Some(place)) };
    for command in first.into_iter().chain(then) {
        app.node.execute(command).await?;
    }
    Ok(Json(DoneJson {}))
}

/// Stops showing this rider's position to the driver of a firm ride (P8.10).
#[utoipa::path(delete, path = "/v1/position", tag = "offers", responses(
    (status = 200, body = DoneJson),
    (status = 409, description = "This is for riders", body = Problem)
))]
pub(crate) async fn hide(State(app): State<App>) -> Result<Json<DoneJson>, ApiError> {
    app.node.execute(Command::SharePosition(false)).await?;
    Ok(Json(DoneJson {}))
}

/// The fare of a ride with each car that this node would ask. The node sends no messages.
#[utoipa::path(post, path = "/v1/quotes", tag = "rides", params(HailQuery), request_body = QuoteRequestJson, responses(
    (status = 200, body = QuotesJson),
    (status = 409, description = "Street hails are not allowed", body = Problem),
    (status = 422, description = "A value is not allowed", body = Problem)
))]
pub(crate) async fn quotes(
    State(app): State<App>,
    Params(query): Params<HailQuery>,
    Body(mut body, _): Body<QuoteRequestJson>,
) -> Result<Json<Extended<QuotesJson, CoopQuote>>, ApiError> {
    body.class = body.class.or_else(|| app.usual_class());
    let known = app.known_near(body.from).await?;
    let trip = hail(&app, query.hail.as_deref(), quote_from_json(body, &app.rider, known)?).await?;
    let quotes = quoted(&app, trip.clone()).await?;
    Ok(Json(Extended(quotes, CoopQuote { coop_fare: coop_fare(&app, &trip).await? })))
}

async fn coop_fare(app: &App, trip: &RideRequest) -> Result<Option<CoopFareJson>, ApiError> {
    let (Some(profile), Some(to)) = (app.account.coop().map(|coop| coop.profile()), &trip.to) else {
        return Ok(None);
    };
    let Some(fares) = profile.fares.iter().find(|fares| fares.class == trip.class) else { return Ok(None) };
    let (dist_m, time) = app.node.estimate_ride(vec![trip.from.0, to.0], trip.class).await?;
    let by = |tariff: Tariff| {
        let fare = tariff.fare(dist_m, time, hailmesh_types::Duration::ZERO).ok()?;
        Some(money(app.account.cash_step(tariff.currency).round(fare.total), tariff.currency))
    };
    let prices = by(fares.tariff(profile.currency)).zip(by(fares.band(profile.currency).most));
    Ok(prices.map(|(usual, most)| CoopFareJson { usual, most, dist_m, ride_time_ms: time.as_millis() }))
}

async fn quoted(app: &App, trip: RideRequest) -> Result<QuotesJson, ApiError> {
    let (from, map) = (*trip.from.expose(), app.account.map());
    let fallback = match trip.to.as_ref().map(|to| *to.expose()) {
        Some(to) => or_fallback(map.estimate(Trip::ride(from, to, trip.class)).await).err(),
        None => None,
    };
    let answer = map.exactly(|| app.node.quote(trip.clone())).await?;
    let own = app.rider.hour_value().ok().flatten();
    Ok(QuotesJson { fallback, ..quotes_json(&answer, own.map(|hour| hour.currency)) })
}

/// Requests a ride. With `wait` the answer comes when the ride is firm or the search has
/// ended; otherwise at once.
#[utoipa::path(post, path = "/v1/rides", tag = "rides", request_body = RideRequestJson,
    params(WaitQuery, ("Idempotency-Key" = String, Header, description = "The same key and body again give the same ride")),
    responses(
        (status = 201, description = "The ride, as far as it is", body = RideJson),
        (status = 400, description = "No Idempotency-Key", body = Problem),
        (status = 409, description = "A ride is under way, or the key belongs to another body", body = Problem),
        (status = 422, description = "A value is not allowed", body = Problem)
    )
)]
pub(crate) async fn request(
    State(app): State<App>,
    Extension(Caller(scope)): Extension<Caller>,
    headers: HeaderMap,
    Params(wait): Params<WaitQuery>,
    Body(mut body, bytes): Body<RideRequestJson>,
) -> Result<(StatusCode, RideAnswer), ApiError> {
    let (wait, hailed) = (wait.duration()?, wait.hail);
    body.class = body.class.or_else(|| app.usual_class());
    let key = headers.get("idempotency-key").map(|value| value.to_str().unwrap_or_default());
    let key = key.ok_or_else(|| {
        ApiError::new(Code::IdempotencyKeyMissing, "send a new random Idempotency-Key with every new request")
    })?;
    fit_saved(&mut body, &app.account.details());
    let known = app.known_near(body.from).await?;
    if body.max_fare.is_some() && body.currency.is_none() {
        let any_fare = RideRequestJson { max_fare: None, ..body.clone() };
        body.currency = quoted(&app, request_from_json(&any_fare, &app.rider, known)?).await?.currency;
    }
    let trip = hail(&app, hailed.as_deref(), request_from_json(&body, &app.rider, known)?).await?;
    check_long(&trip)?;
    // A map that was just imported counts for this ride.
    app.account.map().open().await;
    let entry = app.keys.entry(key, &bytes)?;
    let ride = *entry
        .ride
        .get_or_try_init(|| async {
            match app.node.execute(Command::RequestRide(Box::new(trip))).await? {
                Response::Ride(ride) => Ok(ride),
                _ => Err(ApiError::new(Code::Internal, "the node has returned no ride")),
            }
        })
        .await?;
    let view = if wait > Duration::ZERO {
        app.node.wait_ride(ride, over_or_firm, wait).await?
    } else {
        app.node.ride(ride).await?
    };
    let view = view.ok_or(Refusal::UnknownRide { ride })?;
    Ok((StatusCode::CREATED, ride_answer(&app, scope, &view).await))
}
