//! What nodes ask, from any origin (P28.4 to P28.6).

use std::net::SocketAddr;
use std::sync::Arc;

use axum::body::Body;
use axum::extract::{ConnectInfo, State};
use axum::http::{StatusCode, header};
use axum::middleware::map_response;
use axum::response::{IntoResponse as _, Response};
use axum::routing::{get, post};
use axum::{Json, Router};
use hailmesh_coop::{
    COMPLAINT_PROOF_PATH, COMPLAINTS_PATH, MAP_PATH, MEMBER_PATH, MemberStatus, NEWS_PATH, News,
};
use serde_json::{Value, json};
use tokio_util::io::ReaderStream;

use super::{ErrorResponse, RouteResult, RouterState, read};
use crate::{OfficeError, now};

const QUESTION_BYTES_MAX: usize = 8 << 10;
const COMPLAINT_BYTES_MAX: usize = 64 << 10;

pub(super) fn routes() -> Router<Arc<RouterState>> {
    Router::new()
        .route(NEWS_PATH, get(news))
        .route(MEMBER_PATH, post(member))
        .route(COMPLAINTS_PATH, post(complain))
        .route(COMPLAINT_PROOF_PATH, post(update_complaints))
        .route_layer(map_response(for_any_origin))
        .route(MAP_PATH, get(map))
}

pub(super) async fn for_any_origin(response: Response) -> Response {
    ([(header::ACCESS_CONTROL_ALLOW_ORIGIN, "*")], response).into_response()
}

async fn news(State(state): State<Arc<RouterState>>) -> RouteResult<Json<News>> {
    let _permit = state.permit().await?;
    Ok(Json(state.office.news(now()).await?))
}

async fn member(
    State(state): State<Arc<RouterState>>,
    ConnectInfo(from): ConnectInfo<SocketAddr>,
    body: Body,
) -> RouteResult<Json<MemberStatus>> {
    let question = read(body, QUESTION_BYTES_MAX).await?;
    let _permit = state.permit().await?;
    Ok(Json(state.office.answer_question(now(), from.ip(), &question).await?))
}

async fn complain(
    State(state): State<Arc<RouterState>>,
    ConnectInfo(from): ConnectInfo<SocketAddr>,
    body: Body,
) -> RouteResult<Json<Value>> {
    let complaint = read(body, COMPLAINT_BYTES_MAX).await?;
    let _permit = state.permit().await?;
    state.office.file_complaint(now(), from.ip(), &complaint).await?;
    Ok(Json(json!({})))
}

async fn update_complaints(State(state): State<Arc<RouterState>>, body: Body) -> RouteResult<Json<Value>> {
    let proof = read(body, COMPLAINT_BYTES_MAX).await?;
    let _permit = state.permit().await?;
    state.office.update_complaints(&proof).await?;
    Ok(Json(json!({})))
}

async fn map(State(state): State<Arc<RouterState>>) -> RouteResult<Response> {
    let path = state.maps.iter().find(|path| path.is_file());
    let path = path.ok_or_else(|| ErrorResponse::plain(StatusCode::NOT_FOUND, "this co-op has no map"))?;
    let file = tokio::fs::File::open(path).await.map_err(OfficeError::io(path))?;
    let length = file.metadata().await.map_err(OfficeError::io(path))?.len();
    let headers = [
        (header::CONTENT_TYPE, "application/octet-stream".to_owned()),
        (header::CONTENT_LENGTH, length.to_string()),
    ];
    Ok((headers, Body::from_stream(ReaderStream::with_capacity(file, 32 << 10))).into_response())
}
