//! The desk over HTTP: what nodes ask (P31), and what clerks do.

use std::net::SocketAddr;
use std::sync::Arc;

use axum::body::Body;
use axum::extract::{ConnectInfo, Path, Request, State};
use axum::http::StatusCode;
use axum::middleware::{from_fn, from_fn_with_state, map_response};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use axum::{Extension, Json, Router};
use hailmesh_api::map_router;
use hailmesh_coop::booking::{
    BOOKINGS_PATH, Board, BookingAnswer, BookingId, BookingQuestion, BookingRefusal, DESK_PATH, DeskInfo,
    PROMISES_PATH, Quote, Source,
};
use serde_json::{Value, json};
use tower::ServiceExt as _;

use super::public::for_any_origin;
use super::staff::{ListQueryResult, query, unless_unchanged};
use super::{ErrorResponse, RouteResult, RouterState, read, sign_in};
use crate::error::{CodedError, CodedResult};
use crate::messages::{DeskRefusal, MemberRefusal};
use crate::{ClerkBooking, DeskService, OfficeError, Page, now};

const ORDER_BYTES_MAX: usize = 16 << 10;
const PROMISES_BYTES_MAX: usize = 48 << 10;

type DeskState = State<Arc<DeskService>>;
type Permits = Extension<Arc<RouterState>>;

impl DeskService {
    /// Its routes on the site. Requests must carry `ConnectInfo<SocketAddr>`.
    pub fn routes(self: &Arc<Self>) -> Router {
        let state = || RouterState::new(self.office.clone(), Vec::new());
        Router::new()
            .route(DESK_PATH, get(info))
            .route(BOOKINGS_PATH, post(rider))
            .route(PROMISES_PATH, post(member))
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
            .route("/quote", post(quote))
            .route("/bookings", get(list).post(book))
            .route("/bookings/{id}", get(show).post(act))
            .route("/bookings/{id}/quote", post(quote_change))
            .route_layer(from_fn(unless_unchanged))
            .route("/v1/{*resource}", get(map))
            .with_state(Arc::clone(self))
    }
}

async fn info(State(desk): DeskState) -> RouteResult<Json<DeskInfo>> {
    Ok(Json(DeskInfo { time_zone: desk.office.time_zone_name()? }))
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

async fn member(State(desk): DeskState, Extension(permits): Permits, body: Body) -> RouteResult<Json<Board>> {
    let question = read(body, PROMISES_BYTES_MAX).await?;
    let _permit = permits.permit().await?;
    let board = desk.answer_member(&question).await?;
    board.map(Json).ok_or_else(|| ErrorResponse::new(StatusCode::FORBIDDEN, MemberRefusal::NotAMember))
}

/// It answers also while the desk fails, to say so.
async fn summary(State(desk): DeskState) -> Json<Value> {
    let profile = desk.office.profile();
    Json(json!({
        "now": now().as_millis(),
        "time_zone": desk.office.time_zone_name().ok(),
        "classes": profile.fares.iter().map(|fares| fares.class.to_string()).collect::<Vec<_>>(),
        "waiting": desk.waiting().await.unwrap_or_default().len(),
        "problem": desk.problem(),
    }))
}

async fn quote(State(desk): DeskState, body: Body) -> RouteResult<Json<Quote>> {
    Ok(Json(desk.quote(&read(body, ORDER_BYTES_MAX).await?).await?))
}

async fn list(State(desk): DeskState, asked: ListQueryResult) -> RouteResult<Json<Page<ClerkBooking>>> {
    let asked = query(asked)?;
    Ok(Json(desk.list(&asked.search, asked.page).await?))
}

/// The same secret books once.
async fn book(State(desk): DeskState, body: Body) -> RouteResult<Json<ClerkBooking>> {
    let BookingQuestion { secret, order, .. } = read(body, ORDER_BYTES_MAX).await?;
    let id = BookingId::of(&secret);
    desk.book(id, order, Source::Clerk).await.map_err(with_cause)?;
    Ok(Json(desk.show(id).await?))
}

async fn show(State(desk): DeskState, Path(id): Path<String>) -> RouteResult<Json<ClerkBooking>> {
    Ok(Json(desk.show(booking_id(&id)?).await?))
}

async fn act(State(desk): DeskState, Path(id): Path<String>, body: Body) -> RouteResult<Json<ClerkBooking>> {
    let id = booking_id(&id)?;
    desk.act(id, read(body, ORDER_BYTES_MAX).await?).await.map_err(with_cause)?;
    Ok(Json(desk.show(id).await?))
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
fn with_cause(coded: CodedError) -> ErrorResponse {
    match coded.error {
        OfficeError::Machine(why) => {
            ErrorResponse::new(StatusCode::SERVICE_UNAVAILABLE, DeskRefusal::Failed { why })
        }
        _ => coded.into(),
    }
}

fn booking_id(text: &str) -> CodedResult<BookingId> {
    Ok(BookingId(text.parse().map_err(|_| BookingRefusal::Unknown)?))
}
