//! The desk over HTTP: what nodes ask (P31), and what clerks do.

use std::convert::Infallible;
use std::net::SocketAddr;
use std::sync::Arc;

use axum::body::Body;
use axum::extract::{ConnectInfo, FromRequestParts, Path, Request, State};
use axum::http::StatusCode;
use axum::http::request::Parts;
use axum::middleware::{from_fn, from_fn_with_state, map_response};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use axum::{Extension, Json, Router};
use hailmesh_api::map_router;
use hailmesh_coop::booking::{
    BOOKINGS_PATH, Board, BookingAnswer, BookingId, BookingQuestion, BookingRefusal, DESK_PATH, DeskInfo,
    PROMISES_PATH, RIDE_PATH, RideAnswer,
};
use serde_json::{Value, json};
use tower::ServiceExt as _;

use super::public::for_any_origin;
use super::staff::{ListQueryResult, query, unless_unchanged};
use super::{ErrorResponse, RouteResult, RouterState, read, sign_in};
use crate::bookings::short_id;
use crate::messages::{DeskRefusal, MemberRefusal};
use crate::time::{column, shown};
use crate::{
    ACTOR_HEADER, ClerkAction, ClerkBooking, DeskService, Office, OfficeError, Page, PickupTime, TimeReading,
    now,
};

const ORDER_BYTES_MAX: usize = 16 << 10;
const PROMISES_BYTES_MAX: usize = 48 << 10;

type DeskState = State<Arc<DeskService>>;
type Permits = Extension<Arc<RouterState>>;

/// A text as a clerk has typed it.
#[derive(serde::Deserialize)]
struct Typed {
    text: String,
}

/// The office that acts under the name of a request's sender.
struct Clerk(Office);

impl FromRequestParts<Arc<DeskService>> for Clerk {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, desk: &Arc<DeskService>) -> Result<Self, Infallible> {
        let named = parts.headers.get(ACTOR_HEADER).and_then(|name| str::from_utf8(name.as_bytes()).ok());
        let of_session = parts.extensions.get::<Office>().cloned();
        Ok(Self(of_session.unwrap_or_else(|| desk.office.acting_as(named.unwrap_or("program")))))
    }
}

impl DeskService {
    /// Its routes on the site. Requests must carry `ConnectInfo<SocketAddr>`.
    pub fn routes(self: &Arc<Self>) -> Router {
        let state = || RouterState::new(self.office.clone(), Vec::new());
        Router::new()
            .route(DESK_PATH, get(info))
            .route(BOOKINGS_PATH, post(rider))
            .route(PROMISES_PATH, post(member))
            // Rides have permits of their own, so that they hold up no booking.
            .route(RIDE_PATH, post(ride).route_layer(Extension(state())))
            .route_layer(map_response(for_any_origin))
            .route_layer(Extension(state()))
            .with_state(Arc::clone(self))
            .nest(
                "/staff/api/desk",
                self.clerk_routes().route_layer(from_fn_with_state(state(), sign_in::guard)),
            )
    }

    /// What clerks do. The caller must guard these.
    pub fn clerk_routes(self: &Arc<Self>) -> Router {
        Router::new()
            .route("/summary", get(summary))
            .route("/trips", get(trips))
            .route("/time", post(read_time))
            .route("/push", post(subscribe))
            .route("/erase", post(erase_caller))
            .route("/quote", post(quote))
            .route("/bookings", get(list).post(book))
            .route("/bookings/{id}", get(show).post(act))
            .route("/bookings/{id}/quote", post(quote_change))
            .route_layer(from_fn(unless_unchanged))
            .route("/v1/{*resource}", get(map))
            .with_state(Arc::clone(self))
    }
}

async fn trips(State(desk): DeskState) -> RouteResult<Json<Vec<String>>> {
    Ok(Json(desk.recorded_trips().await?))
}

async fn info(State(desk): DeskState) -> RouteResult<Json<DeskInfo>> {
    Ok(Json(DeskInfo { time_zone: desk.office.time_zone_name()?, offsets: desk.office.town_clock()? }))
}

async fn rider(
    State(desk): DeskState,
    Extension(permits): Permits,
    ConnectInfo(from): ConnectInfo<SocketAddr>,
    body: Body,
) -> RouteResult<Json<BookingAnswer>> {
    let question = read(body, ORDER_BYTES_MAX).await?;
    let _permit = permits.permit().await?;
    Ok(Json(desk.answer_rider(from.ip(), question).await?))
}

async fn ride(
    State(desk): DeskState,
    Extension(permits): Permits,
    ConnectInfo(from): ConnectInfo<SocketAddr>,
    body: Body,
) -> RouteResult<Json<RideAnswer>> {
    let question = read(body, ORDER_BYTES_MAX).await?;
    let _permit = permits.permit().await?;
    Ok(Json(desk.answer_ride(from.ip(), question).await?))
}

async fn member(State(desk): DeskState, Extension(permits): Permits, body: Body) -> RouteResult<Json<Board>> {
    let question = read(body, PROMISES_BYTES_MAX).await?;
    let _permit = permits.permit().await?;
    let board = desk.answer_member(&question).await?;
    board.map(Json).ok_or_else(|| ErrorResponse::new(StatusCode::FORBIDDEN, MemberRefusal::NotAMember))
}

/// It answers also while the desk fails, to say so.
async fn summary(State(desk): DeskState) -> Json<Value> {
    let profile = desk.office.profile();
    let zone_misfit = desk.zone_misfit().await.map(|why| why.message());
    Json(json!({
        "now": now().as_millis(),
        "time_zone": desk.office.time_zone_name().ok(),
        "offsets": desk.office.town_clock().unwrap_or_default(),
        "classes": profile.fares.iter().map(|fares| fares.class.to_string()).collect::<Vec<_>>(),
        "taximeter_classes": desk.office.price_list().taximeter_classes().map(|class| class.to_string()).collect::<Vec<_>>(),
        "waiting": desk.waiting().await.unwrap_or_default().len(),
        "problem": desk.problem(),
        "zone_misfit": zone_misfit,
    }))
}

async fn quote(State(desk): DeskState, body: Body) -> RouteResult<Json<Value>> {
    let (quote, remarks) = desk.preview(read(body, ORDER_BYTES_MAX).await?).await?;
    let mut answer = json!(quote);
    answer["remarks"] = json!(remarks);
    Ok(Json(answer))
}

async fn read_time(State(desk): DeskState, body: Body) -> RouteResult<Json<TimeReading>> {
    let Typed { text } = read(body, ORDER_BYTES_MAX).await?;
    let time: PickupTime = text.parse().map_err(|_| OfficeError::invalid(DeskRefusal::BadTime))?;
    if let Some(why) = desk.zone_misfit().await.filter(|_| time.needs_zone()) {
        return Err(OfficeError::conflict(why).into());
    }
    Ok(Json(time.read(shown(column(now())), &desk.office.town_clock()?)))
}

async fn subscribe(State(desk): DeskState, body: Body) -> RouteResult<Json<Value>> {
    Ok(Json(json!({ "pushes": desk.subscribe_clerk(&read(body, ORDER_BYTES_MAX).await?).await })))
}

/// Erases all bookings with a phone number, unless one is open, and names those with a similar number.
async fn erase_caller(State(desk): DeskState, Clerk(clerk): Clerk, body: Body) -> RouteResult<Json<Value>> {
    let Typed { text } = read(body, ORDER_BYTES_MAX).await?;
    let found = desk.of_caller(&text).await?;
    if let Some(open) = found.iter().find(|booking| !booking.status.state.is_over()) {
        let why =
            format!("booking {} of this caller is still open: cancel it first", short_id(open.status.id));
        return Err(OfficeError::conflict(BookingRefusal::Open.message().with_text(why)).into());
    }
    for booking in &found {
        desk.act(clerk.clone(), booking.status.id, ClerkAction::Erase).await.map_err(with_cause)?;
    }
    let similar: Vec<String> = desk.of_similar_caller(&text).await?.into_iter().map(short_id).collect();
    Ok(Json(json!({ "erased": found.len(), "similar": similar })))
}

async fn list(State(desk): DeskState, asked: ListQueryResult) -> RouteResult<Json<Page<ClerkBooking>>> {
    let asked = query(asked)?;
    Ok(Json(desk.list(&asked.search, asked.page).await?))
}

/// The same secret books once.
async fn book(State(desk): DeskState, Clerk(clerk): Clerk, body: Body) -> RouteResult<Json<ClerkBooking>> {
    let BookingQuestion { secret, order, .. } = read(body, ORDER_BYTES_MAX).await?;
    let id = BookingId::of(&secret);
    desk.book_call(clerk, secret, order).await.map_err(with_cause)?;
    Ok(Json(desk.show(id).await?))
}

async fn show(State(desk): DeskState, Path(id): Path<String>) -> RouteResult<Json<ClerkBooking>> {
    Ok(Json(desk.show(booking_id(&id)?).await?))
}

/// Answers with the booking, or with null once it is erased.
async fn act(
    State(desk): DeskState,
    Clerk(clerk): Clerk,
    Path(id): Path<String>,
    body: Body,
) -> RouteResult<Json<Option<ClerkBooking>>> {
    let (id, action) = (booking_id(&id)?, read(body, ORDER_BYTES_MAX).await?);
    let is_erasure = matches!(action, ClerkAction::Erase);
    desk.act(clerk, id, action).await.map_err(with_cause)?;
    Ok(Json(if is_erasure { None } else { Some(desk.show(id).await?) }))
}

async fn quote_change(
    State(desk): DeskState,
    Path(id): Path<String>,
    body: Body,
) -> RouteResult<Json<Value>> {
    let to = read(body, ORDER_BYTES_MAX).await?;
    Ok(Json(json!({ "total": desk.quote_change(booking_id(&id)?, &to).await? })))
}

/// The resources of a node's API that read only the map.
async fn map(State(desk): DeskState, mut request: Request) -> RouteResult<Response> {
    // The parameter of this route would count as one of theirs.
    request.extensions_mut().clear();
    Ok(map_router(desk.account()?.map().open().await).oneshot(request).await.into_response())
}

/// Unlike a stranger, a clerk is told what has failed.
fn with_cause(error: OfficeError) -> ErrorResponse {
    match error {
        OfficeError::Machine(why) => {
            ErrorResponse::new(StatusCode::SERVICE_UNAVAILABLE, DeskRefusal::Failed { why })
        }
        _ => error.into(),
    }
}

fn booking_id(text: &str) -> Result<BookingId, OfficeError> {
    Ok(BookingId(text.parse().map_err(|_| BookingRefusal::Unknown)?))
}
