//! The position of this node, quotes, and requests for rides.

use std::time::Duration;

use axum::Json;
use axum::extract::{Extension, State};
use axum::http::{HeaderMap, StatusCode};
use hailmesh_node::market::{Action, RideOrder, Role};
use hailmesh_node::roads::Trip;
use hailmesh_types::{Tariff, Timestamp};

use super::bookings::pickup_at_ms;
use super::drivers::hail;
use super::me::fit_saved;
use super::rides::{RideAnswer, ride_answer};
use super::routes::or_fallback;
use hailmesh_account::Account;
use hailmesh_types::{GeoPoint, Place};

use crate::app::App;
use crate::auth::{Caller, Scope};
use crate::http::extract::{Body, Params, QuoteQuery, WaitQuery};
use crate::http::idempotency;
use crate::json::from_json::{check_long, order_from_json, point, quoted_request};
use crate::json::to_json::{money, over_or_firm, quote_json, quotes_json};
use crate::schemas::{
    Code, CoopFareJson, DoneJson, FarCarJson, Point, PositionJson, Problem, QuoteRequestJson, QuotesJson,
    RideJson, RideRequestJson,
};

/// Sets the position of this node. `share` says whether the driver of a rider's confirmed ride
/// sees it (P8.10), until that ride ends. Without `share` that stays unchanged; the default
/// is no. The rider of a confirmed ride always sees the driver's position.
#[utoipa::path(put, path = "/v1/position", tag = "offers", request_body = PositionJson, responses(
    (status = 200, body = DoneJson),
    (status = 409, description = "`share` is for riders", body = Problem),
    (status = 422, description = "Not a position", body = Problem)
))]
pub(crate) async fn position(
    State(app): State<App>,
    Body(body, _): Body<PositionJson>,
) -> Result<Json<DoneJson>, Problem> {
    let PositionJson { lat, lon, sure, share } = body;
    let place = Point { lat, lon, sure };
    if app.account.is_in_fleet() && share.is_none() {
        return report_car(&app.account, place, None).await.map(|()| Json(DoneJson {}));
    }
    let point = point(place, app.known_near(place).await?)?;
    let sharing = share.map(Action::SharePosition);
    // A rider withdraws consent before the position is set, and gives it afterwards. Other
    // nodes get an error before anything changes.
    let given = share == Some(true) && app.node.role() == Some(Role::Rider);
    let (before, after) = if given { (None, sharing) } else { (sharing, None) };
    if let Some(withdrawal) = before {
        app.node.execute(withdrawal).await?;
    }
    app.account.report_fix(Place { point, sure }, None).await?;
    if let Some(consent) = after {
        app.node.execute(consent).await?;
    }
    app.account.note_place(point).await;
    Ok(Json(DoneJson {}))
}

/// Takes a fix of a fleet's car. An earlier fix in another town may be the wrong one, so it refuses none.
pub(crate) async fn report_car(account: &Account, place: Point, at_ms: Option<u64>) -> Result<(), Problem> {
    let known = match GeoPoint::from_degrees(place.lat, place.lon) {
        Ok(point) => account.has_fix_near(point).await.then_some(point),
        Err(_) => None,
    };
    match point(place, known) {
        Ok(point) => Ok(account.report_fix(Place { point, sure: place.sure }, at_ms).await?),
        Err(problem) => {
            account.note_refused_fix("its coordinates are no position, or look exchanged").await;
            Err(problem)
        }
    }
}

/// Stops showing this rider's position to the driver of a confirmed ride (P8.10).
#[utoipa::path(delete, path = "/v1/position", tag = "offers", responses(
    (status = 200, body = DoneJson),
    (status = 409, description = "This is for riders", body = Problem)
))]
pub(crate) async fn hide(State(app): State<App>) -> Result<Json<DoneJson>, Problem> {
    app.node.execute(Action::SharePosition(false)).await?;
    Ok(Json(DoneJson {}))
}

/// Quotes the fare of a ride with each car that this node would ask. The node asks no driver.
///
/// A node without a near car asks its peers for far ones, which later quotes show.
#[utoipa::path(post, path = "/v1/quotes", tag = "rides", params(QuoteQuery), request_body = QuoteRequestJson, responses(
    (status = 200, body = QuotesJson),
    (status = 409, description = "Street hails are not allowed", body = Problem),
    (status = 422, description = "A value is not allowed", body = Problem)
))]
pub(crate) async fn quotes(
    State(app): State<App>,
    Extension(Caller(scope)): Extension<Caller>,
    Params(query): Params<QuoteQuery>,
    Body(mut body, _): Body<QuoteRequestJson>,
) -> Result<Json<QuotesJson>, Problem> {
    body.class = body.class.or_else(|| app.usual_class());
    let known = app.known_near(body.from).await?;
    let mut trip = order_from_json(&quoted_request(body), &app.rider, known)?;
    trip = hail(&app, query.hail.as_deref(), trip).await?;
    let start_ms = query.pickup_at.as_deref().map(pickup_at_ms).transpose()?;
    trip.priced_at = start_ms.and_then(|ms| Timestamp::from_millis(ms).ok());
    let mut quotes = quoted(&app, trip.clone()).await?;
    if query.probe == Some(true) {
        probe(&app, scope, &trip).await?;
    }
    if quotes.items.is_empty() {
        quotes.hint = obstacle(&app, &trip).await?;
        if quotes.hint.is_none() && !trip.allows_taximeter && quotes.explain.excluded.contains_key("fare") {
            quotes.hint = taximeter_hint(&app, &trip).await?;
        }
        let far = app.account.map().exactly(|| app.node.far_car(trip.clone())).await?;
        quotes.far_car = far.map(|(car, can_ask)| FarCarJson { quote: quote_json(&car), can_ask });
    }
    Ok(Json(QuotesJson { coop_fare: coop_fare(&app, &trip).await?, ..quotes }))
}

/// What keeps the node from hearing cars at the pickup. A quote changes nothing, so it sets no position itself.
async fn obstacle(app: &App, order: &RideOrder) -> Result<Option<String>, Problem> {
    const NO_POSITION: &str = "this node hears cars only around its position, and has none near the pickup: \
                               set it with `PUT /v1/position`, then ask again";
    const IN_A_RIDE: &str = "this node does not listen to cars at the pickup while a ride is under way";
    let status = app.node.status().await?;
    if status.role != Some(Role::Rider) || app.node.hears_cars_at(*order.from.expose()).await? {
        return Ok(status.obstacle().map(ToString::to_string));
    }
    Ok(Some(if status.snapshot.open_rides > 0 { IN_A_RIDE } else { NO_POSITION }.to_owned()))
}

/// Names the best car that an order without any other would get if it allowed a taximeter.
async fn taximeter_hint(app: &App, order: &RideOrder) -> Result<Option<String>, Problem> {
    let mut allowing = order.clone();
    allowing.allows_taximeter = true;
    let best = app.node.quote_order(allowing).await?.items.into_iter().next();
    Ok(best.map(|car| {
        format!("a car costs about {}, by the taximeter: set `allow_taximeter` to get it", car.fare)
    }))
}

/// Connects to the best cars of a quote.
async fn probe(app: &App, scope: Scope, order: &RideOrder) -> Result<(), Problem> {
    if !scope.allows(&[Scope::Ride]) {
        return Err(Problem::new(Code::ScopeMissing, "`probe` dials drivers, so it needs the scope `ride`"));
    }
    // A node that has halted dials no driver, and still quotes.
    let _halted = app.node.execute(Action::Probe(Box::new(order.clone()))).await;
    Ok(())
}

async fn coop_fare(app: &App, order: &RideOrder) -> Result<Option<CoopFareJson>, Problem> {
    let class = order.class;
    let list = app.account.coop().map(|coop| coop.price_list());
    let Some((prices, points)) = list.as_ref().and_then(|list| list.of(class)).zip(order.points()) else {
        return Ok(None);
    };
    let start = order.priced_at.unwrap_or(app.node.now().await?);
    let (dist_m, time) = app.node.estimate_ride_at(points, class, start).await?;
    let by = |tariff: Tariff| {
        let fare = tariff.fare(dist_m, time, hailmesh_types::Duration::ZERO).ok()?;
        Some(money(app.account.cash_step(tariff.currency).round(fare.total), tariff.currency))
    };
    let period = prices.periods.at(start).map(|period| period.name().to_owned());
    let fares = by(prices.periods.tariff_at(&prices.usual, start)).zip(by(prices.band_at([start]).most));
    Ok(fares.map(|(usual, most)| CoopFareJson {
        usual,
        most,
        dist_m,
        ride_time_ms: time.as_millis(),
        period,
        taximeter: prices.has_taximeter,
    }))
}

async fn quoted(app: &App, trip: RideOrder) -> Result<QuotesJson, Problem> {
    let (map, mut fallback) = (app.account.map(), None);
    for [from, to] in trip.points().unwrap_or_default().array_windows() {
        fallback = fallback.or(or_fallback(map.estimate(Trip::ride(*from, *to, trip.class)).await).err());
    }
    let answer = map.exactly(|| app.node.quote_order(trip.clone())).await?;
    let own = app.rider.hour_value().ok().flatten();
    Ok(QuotesJson { fallback, ..quotes_json(&answer, own.map(|hour| hour.currency)) })
}

/// Requests a ride. With `wait` the answer comes when the ride is confirmed or the search has ended; otherwise at once. A
/// person must watch such a ride: a backend should use `PUT /v1/orders/{order_key}`.
#[utoipa::path(post, path = "/v1/rides", tag = "rides", request_body = RideRequestJson,
    params(WaitQuery, ("Idempotency-Key" = String, Header, description = "The same key and body again give the same ride, until a day after its end")),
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
    Body(body, bytes): Body<RideRequestJson>,
) -> Result<(StatusCode, RideAnswer), Problem> {
    let patience = wait.duration()?;
    let key = idempotency::key_of(&headers)?;
    let text = String::from_utf8_lossy(&bytes);
    let orders = app.account.orders().await;
    let mut view = match orders.requested(key, &text).await? {
        Some(view) => view,
        None => {
            let trip = requested_trip(&app, body, wait.hail.as_deref()).await?;
            orders.request(key.to_owned(), text.into_owned(), trip).await?
        }
    };
    if patience > Duration::ZERO {
        view = app.node.wait_ride(view.ride, over_or_firm, patience).await?.unwrap_or(view);
    }
    Ok((StatusCode::CREATED, ride_answer(scope, &view)))
}

/// The trip of a request, with the node's defaults.
pub(super) async fn requested_trip(
    app: &App,
    mut body: RideRequestJson,
    hailed: Option<&str>,
) -> Result<RideOrder, Problem> {
    body.class = body.class.or_else(|| app.usual_class());
    fit_saved(&mut body, &app.account.details());
    let known = app.known_near(body.from).await?;
    if body.max_fare.is_some() && body.currency.is_none() {
        let any_fare = RideRequestJson { max_fare: None, ..body.clone() };
        body.currency = quoted(app, order_from_json(&any_fare, &app.rider, known)?).await?.currency;
    }
    let mut trip = order_from_json(&body, &app.rider, known)?;
    trip = hail(app, hailed, trip).await?;
    check_long(&trip)?;
    // A map that was just imported counts for this ride.
    app.account.map().open().await;
    Ok(trip)
}
