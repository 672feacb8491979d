//! The page of the staff, the poster, and the API behind the sign-in.

use std::str::FromStr;
use std::sync::Arc;

use axum::body::{Body, to_bytes};
use axum::extract::rejection::QueryRejection;
use axum::extract::{Path, Query, Request, State};
use axum::http::{HeaderValue, Method, StatusCode, header};
use axum::middleware::{Next, from_fn, from_fn_with_state};
use axum::response::{Html, IntoResponse, Response};
use axum::routing::{delete, get, post};
use axum::{Extension, Json, Router};
use hailmesh_api::{app_file, qr_rows};
use hailmesh_coop::Base64;
use hailmesh_types::PublicKey;
use serde::Deserialize;
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

use super::{ErrorResponse, RouteResult, RouterState, read, sign_in};
use crate::complaints::ComplaintProof;
use crate::lists::Summary;
use crate::messages::{PrintedText, StaffRefusal};
use crate::poster::in_every_language;
use crate::sessions::StaffIdentity;
use crate::{
    AuditEntry, Filed, Member, Office, OfficeError, Overview, Page, Papers, Photo, Waiting, now, read_day,
    web_files,
};

/// Maximum size in bytes of a body with a photograph: 1 MiB in Base64, and the dates.
const PAPERS_BYTES_MAX: usize = 1_368 << 10;
const REASON_BYTES_MAX: usize = 8 << 10;

/// The office, acting under the name of whoever has signed in.
type ActingOffice = Extension<Office>;
pub(super) type ListQueryResult = Result<Query<ListQuery>, QueryRejection>;

/// Which part of a list is wanted.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct ListQuery {
    pub(super) page: u32,
    code: Option<String>,
    pub(super) search: String,
    closed: bool,
    member: Option<String>,
}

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

pub(super) fn routes(state: &Arc<RouterState>) -> Router<Arc<RouterState>> {
    Router::new()
        .route("/staff/api/office", get(overview))
        .route("/staff/api/summary", get(summary))
        .route("/staff/api/applications", get(applications))
        .route("/staff/api/members", get(members))
        .route("/staff/api/members/{serial}", get(member))
        .route("/staff/api/complaints", get(complaints))
        .route("/staff/api/audit", get(audit))
        .route_layer(from_fn(unless_unchanged))
        .route("/staff/api/session", delete(sign_in::sign_out))
        .route("/staff/api/applications/{code}", delete(decline))
        .route("/staff/api/applications/{code}/approve", post(approve))
        .route("/staff/api/members/{serial}/renew", post(renew))
        .route("/staff/api/members/{serial}/revoke", post(revoke))
        .route("/staff/api/members/{serial}/erase", post(erase))
        .route("/staff/api/members/{serial}/photo", get(photo))
        .route("/staff/api/members/{serial}/sticker", get(sticker))
        .route("/staff/api/complaints/{id}/close", post(close))
        .route("/staff/api/complaints/{id}/receipt", get(receipt))
        .route("/staff/api/complaints/{id}/proof", get(proof))
        // It guards the routes above it.
        .route_layer(from_fn_with_state(Arc::clone(state), sign_in::guard))
        .route("/staff/sign-in", post(sign_in::sign_in))
        .route("/staff", get(sign_in::page))
        .route("/staff/languages.json", get(async || Json(web_files::languages())))
        .route("/staff/currency-digits.json", get(async || app_file("currency-digits.json")))
        .route(
            "/staff/drawing/{file}",
            get(async |Path(name): Path<String>| file(&format!("drawing/{name}"))),
        )
        .route("/staff/{file}", get(async |Path(name): Path<String>| file(&name)))
        .route("/staff/words/{file}", get(async |Path(name): Path<String>| file(&format!("words/{name}"))))
        .route(
            "/poster",
            get(async |State(state): State<Arc<RouterState>>| Html(state.office.served_poster())),
        )
}

/// Gives a document an `ETag`, and answers 304 to one who has it already.
pub(super) async fn unless_unchanged(request: Request, next: Next) -> RouteResult<Response> {
    let (is_get, known) =
        (request.method() == Method::GET, request.headers().get(header::IF_NONE_MATCH).cloned());
    let response = next.run(request).await;
    if !is_get || response.status() != StatusCode::OK {
        return Ok(response);
    }
    let (mut head, body) = response.into_parts();
    let failed = |why: &dyn std::fmt::Display| OfficeError::Machine(format!("an answer: {why}"));
    let body = to_bytes(body, usize::MAX).await.map_err(|why| failed(&why))?;
    let tag = format!("\"{}\"", Base64(Sha256::digest(&body)[..15].to_vec()));
    let tag = HeaderValue::try_from(tag).map_err(|why| failed(&why))?;
    if known.as_ref() == Some(&tag) {
        return Ok((StatusCode::NOT_MODIFIED, [(header::ETAG, tag)]).into_response());
    }
    head.headers.insert(header::ETAG, tag);
    Ok(Response::from_parts(head, body.into()))
}

fn file(name: &str) -> RouteResult<Response> {
    let found = web_files::media_type(name).zip(web_files::file(name));
    let (media_type, bytes) =
        found.ok_or_else(|| ErrorResponse::plain(StatusCode::NOT_FOUND, "there is no such file"))?;
    Ok(([(header::CONTENT_TYPE, media_type)], bytes).into_response())
}

async fn overview(Extension(office): ActingOffice) -> RouteResult<Json<Overview>> {
    Ok(Json(office.overview(now()).await?))
}

async fn summary(
    Extension(office): ActingOffice,
    Extension(staff): Extension<StaffIdentity>,
) -> RouteResult<Json<Summary>> {
    let mut summary = office.summary(now()).await?;
    if let StaffIdentity::Clerk(name) = staff {
        summary.clerk = Some(name);
    }
    Ok(Json(summary))
}

async fn applications(
    Extension(office): ActingOffice,
    asked: ListQueryResult,
) -> RouteResult<Json<Page<Waiting>>> {
    let ListQuery { code, page, .. } = query(asked)?;
    Ok(Json(office.waiting_page(now(), code.as_deref(), page).await?))
}

async fn members(Extension(office): ActingOffice, asked: ListQueryResult) -> RouteResult<Json<Page<Member>>> {
    let ListQuery { search, page, .. } = query(asked)?;
    Ok(Json(office.members_page(now(), &search, page).await?))
}

/// By its key, which outlasts its serials.
async fn member(Extension(office): ActingOffice, Path(name): Path<String>) -> RouteResult<Json<Member>> {
    Ok(Json(office.member_with_key(now(), &key(&name)?).await?))
}

async fn complaints(
    Extension(office): ActingOffice,
    asked: ListQueryResult,
) -> RouteResult<Json<Page<Filed>>> {
    let ListQuery { closed, page, .. } = query(asked)?;
    Ok(Json(office.complaints(closed, page).await?))
}

async fn audit(
    Extension(office): ActingOffice,
    asked: ListQueryResult,
) -> RouteResult<Json<Page<AuditEntry>>> {
    let ListQuery { member, page, .. } = query(asked)?;
    let member = member.as_deref().map(key).transpose()?;
    Ok(Json(office.audit_log(member.as_ref(), page).await?))
}

async fn approve(
    Extension(office): ActingOffice,
    Path(code): Path<String>,
    body: Body,
) -> RouteResult<Json<Member>> {
    let papers = papers(body).await?;
    Ok(Json(office.approve_application(now(), &code, papers).await?))
}

async fn decline(Extension(office): ActingOffice, Path(code): Path<String>) -> RouteResult<Json<Value>> {
    office.decline_application(now(), &code).await?;
    Ok(Json(json!({})))
}

async fn renew(
    Extension(office): ActingOffice,
    Path(serial): Path<String>,
    body: Body,
) -> RouteResult<Json<Member>> {
    let papers = papers(body).await?;
    Ok(Json(office.renew_member(now(), number(&serial)?, papers).await?))
}

async fn revoke(
    Extension(office): ActingOffice,
    Path(serial): Path<String>,
    body: Body,
) -> RouteResult<Json<Member>> {
    let ReasonJson { reason } = read(body, REASON_BYTES_MAX).await?;
    Ok(Json(office.revoke_member(now(), number(&serial)?, &reason.unwrap_or_default()).await?))
}

async fn erase(Extension(office): ActingOffice, Path(serial): Path<String>) -> RouteResult<Json<Member>> {
    Ok(Json(office.erase_member(now(), number(&serial)?).await?))
}

async fn photo(
    Extension(office): ActingOffice,
    Path(serial): Path<String>,
) -> RouteResult<impl IntoResponse> {
    Ok(([(header::CONTENT_TYPE, "image/jpeg")], office.member_photo(number(&serial)?).await?))
}

async fn sticker(Extension(office): ActingOffice, Path(serial): Path<String>) -> RouteResult<Json<Value>> {
    let link = office.member_sticker(number(&serial)?).await?.to_string();
    let words = in_every_language([PrintedText::Heading]).into_iter();
    let words: Vec<_> =
        words.map(|(language, [text])| json!({ "language": language, "text": text })).collect();
    Ok(Json(json!({ "qr": qr_rows(&link), "link": link, "words": words })))
}

async fn close(Extension(office): ActingOffice, Path(id): Path<String>) -> RouteResult<Json<Value>> {
    office.settle_complaint(number(&id)?).await?;
    Ok(Json(json!({})))
}

async fn proof(Extension(office): ActingOffice, Path(id): Path<String>) -> RouteResult<Json<ComplaintProof>> {
    Ok(Json(office.complaint_proof(number(&id)?).await?))
}

async fn receipt(Extension(office): ActingOffice, Path(id): Path<String>) -> RouteResult<Vec<u8>> {
    Ok(office.complaint_receipt(number(&id)?).await?)
}

pub(super) fn query(asked: ListQueryResult) -> RouteResult<ListQuery> {
    asked
        .map(|Query(query)| query)
        .map_err(|why| ErrorResponse::plain(StatusCode::BAD_REQUEST, why.body_text()))
}

fn key(text: &str) -> RouteResult<PublicKey> {
    text.parse().map_err(|_| ErrorResponse::plain(StatusCode::NOT_FOUND, "expected the key of a member"))
}

fn number<T: FromStr>(text: &str) -> RouteResult<T> {
    text.parse().map_err(|_| ErrorResponse::plain(StatusCode::NOT_FOUND, "expected a number in the path"))
}

async fn papers(body: Body) -> RouteResult<Papers> {
    let PapersJson { photo, licence_ends, insurance_ends } = read(body, PAPERS_BYTES_MAX).await?;
    let day = |field, text: Option<String>| {
        text.as_deref()
            .map(read_day)
            .transpose()
            .map_err(|_| OfficeError::invalid(StaffRefusal::BadDay { field }))
    };
    let (licence_ends, insurance_ends) =
        (day("licence_ends", licence_ends)?, day("insurance_ends", insurance_ends)?);
    let shrunk =
        tokio::task::spawn_blocking(|| photo.map(|file| Photo::from_jpeg(&file.0)).transpose()).await;
    let photo = shrunk.map_err(|_| OfficeError::invalid(StaffRefusal::BadPhoto))?;
    let photo = photo.map_err(|why| OfficeError::invalid(StaffRefusal::BadPhoto.message().with_text(why)))?;
    Ok(Papers { licence_ends, insurance_ends, photo })
}
