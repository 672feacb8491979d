//! The desk of the co-op, and a rider's bookings.

use std::sync::Arc;

use axum::Json;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use hailmesh_account::DeskClient;
use hailmesh_coop::booking::{LEAD_TIME_MAX, LEAD_TIME_MIN, Order, Place, Quote, RETENTION_TIME};
use hailmesh_node::market::codes::Refusal;
use hailmesh_types::Duration;

use super::me::fit_saved;
use crate::app::App;
use crate::http::extract::{Body, BookingPath, Params};
use crate::http::idempotency;
use crate::json::bookings::booking_json;
use crate::json::from_json::{amount, check_long, order_from_json};
use crate::json::itinerary::sum;
use crate::schemas::{
    BookingJson, BookingRequestJson, BookingsJson, CancelQuery, Code, DeskJson, DeskPushJson, DoneJson,
    Problem, RefreshQuery, RideRequestJson, WaypointJson,
};

/// Returns the status of the co-op's desk, or its last known status.
#[utoipa::path(get, path = "/v1/desk", tag = "bookings", responses(
    (status = 200, body = DeskJson),
    (status = 409, description = "There is no co-op, it takes no bookings, or it has never answered", body = Problem)
))]
pub(crate) async fn desk(State(app): State<App>) -> Result<Json<DeskJson>, Problem> {
    let info = app.account.desk()?.info().await?;
    Ok(Json(DeskJson {
        time_zone: info.time_zone,
        offsets: info.offsets,
        lead_min_ms: LEAD_TIME_MIN.as_millis(),
        lead_max_ms: LEAD_TIME_MAX.as_millis(),
        retention_days: RETENTION_TIME.as_millis() / 86_400_000,
    }))
}

/// Sets where the desk pushes the news of this node's bookings or promises.
#[utoipa::path(put, path = "/v1/desk/push", tag = "bookings", request_body = DeskPushJson,
    responses((status = 200, body = DoneJson), (status = 409, description = "There is no co-op", body = Problem)))]
pub(crate) async fn set_push(
    State(app): State<App>,
    Body(body, _): Body<DeskPushJson>,
) -> Result<Json<DoneJson>, Problem> {
    app.account.desk()?.set_push(body.subscription.map(|it| serde_json::json!(it))).await?;
    Ok(Json(DoneJson {}))
}

/// Books a ride for later at the co-op's desk, which reads all of it. The node stores it, waits up to 8 s for the desk,
/// and then retries in the background: see `state`. Each update arrives as a notice.
#[utoipa::path(post, path = "/v1/bookings", tag = "bookings", request_body = BookingRequestJson,
    params(("Idempotency-Key" = String, Header, description = "The same key and body again give the same booking, also after a restart")),
    responses(
        (status = 201, body = BookingJson),
        (status = 409, description = "Not a rider, no desk, too many bookings, or the key belongs to another body", body = Problem)
    ))]
pub(crate) async fn book(
    State(app): State<App>,
    headers: HeaderMap,
    Body(body, _): Body<BookingRequestJson>,
) -> Result<(StatusCode, Json<BookingJson>), Problem> {
    let key = idempotency::key_of(&headers)?;
    let (is_for_passenger, follows, order) = (body.for_passenger, body.follows, order(&app, body).await?);
    let desk = riders_desk(&app)?;
    let own = desk.book(key, order.clone(), is_for_passenger, follows).await?;
    if own.question.order != order {
        return Err(idempotency::reused(key));
    }
    Ok((StatusCode::CREATED, Json(booking_json(desk, &own))))
}

/// Checks a booking as a request for now is checked.
async fn order(app: &App, body: BookingRequestJson) -> Result<Order, Problem> {
    let BookingRequestJson {
        pickup_at,
        from,
        via,
        to,
        class,
        seats,
        features,
        max_fare,
        name,
        phone,
        note,
        for_passenger,
        allow_next_ride,
        allow_taximeter,
        ..
    } = body;
    let pickup_at = pickup_at_ms(&pickup_at)?;
    let mut json = RideRequestJson {
        to: Some(to.point()),
        class: class.or_else(|| app.usual_class()),
        via,
        for_passenger,
        seats,
        features,
        name,
        phone,
        note,
        ..RideRequestJson::at(from.point())
    };
    fit_saved(&mut json, &app.account.details());
    let checked = order_from_json(&json, &app.rider, app.known_near(json.from).await?)?;
    match max_fare {
        Some(minor) => _ = amount("max_fare", minor)?,
        None => check_long(&checked)?,
    }
    let (place, request) = (|WaypointJson { lat, lon, label, .. }| Place { lat, lon, label }, checked);
    let order = Order {
        pickup_at: Some(pickup_at),
        from: place(from),
        via: json.via.into_iter().map(place).collect(),
        to: place(to),
        class: request.class,
        seats: request.party.get(),
        features: request.features.bits(),
        max_fare,
        name: request.name.to_string(),
        phone: request.phone.to_string(),
        note: request.note.to_string(),
        allows_next_ride: allow_next_ride,
        allows_taximeter: allow_taximeter,
    };
    order.ride_order().map_err(|error| Problem::with_message(Code::BadValue, error))?;
    if let Some(coop) = app.account.coop() {
        // What the desk would refuse at any length is not sent.
        let at = order.pickup_at.and_then(|ms| hailmesh_types::Timestamp::from_millis(ms).ok());
        Quote::new(&coop.price_list(), &order, at.unwrap_or_else(hailmesh_account::now), (0, Duration::ZERO))
            .map_err(|refusal| Problem::with_message(Code::BadValue, refusal))?;
    }
    Ok(order)
}

/// The bookings of this rider. For 30 s after each call, the node polls the desk every 3 s.
#[utoipa::path(get, path = "/v1/bookings", tag = "bookings", params(RefreshQuery), responses((status = 200, body = BookingsJson)))]
pub(crate) async fn list(
    State(app): State<App>,
    Params(query): Params<RefreshQuery>,
) -> Result<Json<BookingsJson>, Problem> {
    let Ok(desk) = riders_desk(&app) else { return Ok(Json(BookingsJson::default())) };
    look(desk, &query).await;
    Ok(Json(BookingsJson {
        items: desk.bookings()?.iter().map(|own| booking_json(desk, own)).collect(),
        time_zone: desk.time_zone(),
        offsets: desk.offsets(),
    }))
}

/// One booking.
#[utoipa::path(get, path = "/v1/bookings/{booking_id}", tag = "bookings", params(("booking_id" = String, Path, description = "Booking id"), RefreshQuery),
    responses((status = 200, body = BookingJson), (status = 404, body = Problem, description = "No such booking"), (status = 409, body = Problem, description = "Not a rider of a co-op")))]
pub(crate) async fn show(
    State(app): State<App>,
    BookingPath(id): BookingPath,
    Params(query): Params<RefreshQuery>,
) -> Result<Json<BookingJson>, Problem> {
    let desk = riders_desk(&app)?;
    look(desk, &query).await;
    Ok(Json(booking_json(desk, &desk.booking(id)?)))
}

/// Cancels a booking before boarding. If a fee is due, the request must state its amount. It is `cancelling` until the
/// desk has confirmed.
#[utoipa::path(post, path = "/v1/bookings/{booking_id}/cancel", tag = "bookings", params(("booking_id" = String, Path, description = "Booking id"), CancelQuery),
    responses((status = 200, body = BookingJson), (status = 404, body = Problem, description = "No such booking"), (status = 409, body = Problem, description = "Too late, or `fee_due`")))]
pub(crate) async fn cancel(
    State(app): State<App>,
    BookingPath(id): BookingPath,
    Params(query): Params<CancelQuery>,
) -> Result<Json<BookingJson>, Problem> {
    let desk = riders_desk(&app)?;
    if desk.booking(id)?.live.silent_since.is_none() {
        // The ride may have become confirmed while the device slept.
        desk.refresh().await;
    }
    let due =
        booking_json(desk, &desk.booking(id)?).cancel_fee.filter(|due| due.amount > query.fee.unwrap_or(0));
    if let Some(sum) = due.as_ref().and_then(sum) {
        return Err(Refusal::FeeDue { sum }.into());
    }
    Ok(Json(booking_json(desk, &desk.cancel(id).await?)))
}

/// The receipt of a booked ride that has ended. The desk has signed it as the rider.
#[utoipa::path(get, path = "/v1/bookings/{booking_id}/receipt", tag = "bookings", params(("booking_id" = String, Path, description = "Booking id")),
    responses(
        (status = 200, content((Vec<u8> = "application/octet-stream"))),
        (status = 404, description = "No such booking, or no receipt", body = Problem),
        (status = 409, description = "Not a rider of a co-op", body = Problem)
    ))]
pub(crate) async fn receipt(
    State(app): State<App>,
    BookingPath(id): BookingPath,
) -> Result<Response, Problem> {
    let receipt = riders_desk(&app)?.booking(id)?.answer.and_then(|answer| answer.ride.receipt);
    let receipt = receipt
        .ok_or_else(|| Problem::new(Code::NoReceipt, "a booking has a receipt only after its ride"))?;
    let name = format!("attachment; filename=\"{:.8}.receipt\"", id.0.to_string());
    Ok(([(header::CONTENT_DISPOSITION, name)], receipt.0).into_response())
}

fn riders_desk(app: &App) -> Result<&Arc<DeskClient>, Problem> {
    app.account.require_rider()?;
    Ok(app.account.desk()?)
}

pub(super) async fn look(desk: &Arc<DeskClient>, query: &RefreshQuery) {
    if query.refresh == Some(true) { desk.refresh().await } else { desk.watch() }
}

/// Reads the time of a pickup as milliseconds since 1970.
pub(super) fn pickup_at_ms(text: &str) -> Result<u64, Problem> {
    const EXPECTED: &str = "pickup_at: expected a time with an offset, such as 2027-03-28T05:00:00+01:00";
    let at: jiff::Timestamp = text.parse().map_err(|_| Problem::new(Code::BadValue, EXPECTED))?;
    Ok(at.as_millisecond().try_into().unwrap_or(0))
}
