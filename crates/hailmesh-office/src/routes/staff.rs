//! The page of the staff, the poster, and the API behind the sign-in.

use std::str::FromStr;
use std::sync::Arc;

use axum::body::Body;
use axum::extract::{Path, Request, State};
use axum::http::{StatusCode, header};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{Html, IntoResponse, Response};
use axum::routing::{delete, get, post};
use axum::{Json, Router};
use hailmesh_api::qr_rows;
use hailmesh_coop::Base64;
use serde::Deserialize;
use serde_json::{Value, json};

use super::{Answer, Desk, Refused, read};
use crate::{Member, OfficeError, Overview, Papers, Photo, now, read_day, web_files};

/// Most bytes of a body with a photograph: 1 MiB in Base64, and the dates.
const PAPERS_BYTES_MAX: usize = 1_368 << 10;
const REASON_BYTES_MAX: usize = 8 << 10;

type Shared = State<Arc<Desk>>;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct PapersJson {
    photo: Option<Base64>,
    licence_ends: Option<String>,
    insurance_ends: Option<String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ReasonJson {
    reason: Option<String>,
}

pub(super) fn routes(desk: &Arc<Desk>) -> Router<Arc<Desk>> {
    Router::new()
        .route("/staff/api/office", get(overview))
        .route("/staff/api/applications/{code}", delete(decline))
        .route("/staff/api/applications/{code}/approve", post(approve))
        .route("/staff/api/members/{serial}/renew", post(renew))
        .route("/staff/api/members/{serial}/revoke", post(revoke))
        .route("/staff/api/members/{serial}/photo", get(photo))
        .route("/staff/api/members/{serial}/sticker", get(sticker))
        .route("/staff/api/complaints/{id}/close", post(close))
        .route("/staff/api/complaints/{id}/receipt", get(receipt))
        // It guards the routes above it.
        .route_layer(from_fn_with_state(Arc::clone(desk), signed_in))
        .route("/staff", get(async || file("staff.html")))
        .route("/staff/{file}", get(async |Path(name): Path<String>| file(&name)))
        .route("/poster", get(async |State(desk): Shared| Html(desk.office.served_poster())))
}

async fn signed_in(State(desk): Shared, request: Request, next: Next) -> Answer<Response> {
    let given = request.headers().get(header::AUTHORIZATION).and_then(|value| value.to_str().ok());
    let is_staff = match given.and_then(|value| value.split_once(' ')) {
        Some((scheme, token)) if scheme.eq_ignore_ascii_case("bearer") => {
            let _turn = desk.turn().await?;
            desk.office.is_staff(token.trim()).await?
        }
        _ => false,
    };
    if !is_staff {
        let why = "sign in with the link that `hailmesh coop staff` prints";
        return Ok(([(header::WWW_AUTHENTICATE, "Bearer")], Refused::new(StatusCode::UNAUTHORIZED, why))
            .into_response());
    }
    Ok(([(header::CACHE_CONTROL, "no-store")], next.run(request).await).into_response())
}

fn file(name: &str) -> Answer<Response> {
    let found = web_files::media_type(name).zip(web_files::file(name));
    let (media_type, bytes) =
        found.ok_or_else(|| Refused::new(StatusCode::NOT_FOUND, "there is no such file"))?;
    Ok(([(header::CONTENT_TYPE, media_type)], bytes).into_response())
}

async fn overview(State(desk): Shared) -> Answer<Json<Overview>> {
    Ok(Json(desk.office.overview(now()).await?))
}

async fn approve(State(desk): Shared, Path(code): Path<String>, body: Body) -> Answer<Json<Member>> {
    let papers = papers(body).await?;
    Ok(Json(desk.office.approve(now(), &code, papers).await?))
}

async fn decline(State(desk): Shared, Path(code): Path<String>) -> Answer<Json<Value>> {
    desk.office.decline(now(), &code).await?;
    Ok(Json(json!({})))
}

async fn renew(State(desk): Shared, Path(serial): Path<String>, body: Body) -> Answer<Json<Member>> {
    let papers = papers(body).await?;
    Ok(Json(desk.office.renew(now(), number(&serial)?, papers).await?))
}

async fn revoke(State(desk): Shared, Path(serial): Path<String>, body: Body) -> Answer<Json<Member>> {
    let ReasonJson { reason } = read(body, REASON_BYTES_MAX).await?;
    Ok(Json(desk.office.revoke(now(), number(&serial)?, &reason.unwrap_or_default()).await?))
}

async fn photo(State(desk): Shared, Path(serial): Path<String>) -> Answer<impl IntoResponse> {
    Ok(([(header::CONTENT_TYPE, "image/jpeg")], desk.office.photo(number(&serial)?).await?))
}

async fn sticker(State(desk): Shared, Path(serial): Path<String>) -> Answer<Json<Value>> {
    let link = desk.office.sticker(number(&serial)?).await?.to_string();
    Ok(Json(json!({ "qr": qr_rows(&link), "link": link })))
}

async fn close(State(desk): Shared, Path(id): Path<String>) -> Answer<Json<Value>> {
    desk.office.close_complaint(number(&id)?).await?;
    Ok(Json(json!({})))
}

async fn receipt(State(desk): Shared, Path(id): Path<String>) -> Answer<Vec<u8>> {
    Ok(desk.office.receipt(number(&id)?).await?)
}

fn number<T: FromStr>(text: &str) -> Answer<T> {
    text.parse().map_err(|_| Refused::new(StatusCode::NOT_FOUND, "expected a number in the path"))
}

async fn papers(body: Body) -> Answer<Papers> {
    let PapersJson { photo, licence_ends, insurance_ends } = read(body, PAPERS_BYTES_MAX).await?;
    let day = |field: &str, text: Option<String>| {
        text.as_deref()
            .map(read_day)
            .transpose()
            .map_err(|why| OfficeError::Invalid(format!("{field}: {why}")))
    };
    let (licence_ends, insurance_ends) =
        (day("licence_ends", licence_ends)?, day("insurance_ends", insurance_ends)?);
    let shrunk =
        tokio::task::spawn_blocking(|| photo.map(|file| Photo::from_jpeg(&file.0)).transpose()).await;
    let photo =
        shrunk.map_err(|_| OfficeError::Invalid("photo: this JPEG file cannot be read".to_owned()))??;
    Ok(Papers { licence_ends, insurance_ends, photo })
}
