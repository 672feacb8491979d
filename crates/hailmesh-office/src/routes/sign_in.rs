//! How a clerk signs in, and stays so, beside the public app on one origin.
//!
//! The API takes a secret in `Authorization` only, and the staff page holds it in memory only. For a reload it is
//! also in a cookie that scripts cannot read. That cookie opens nothing but the page, and only when the browser says
//! that it loads the page into a tab, which no script can claim. The page's opener policy then cuts it off from a
//! page that has opened it.

use std::net::SocketAddr;
use std::sync::Arc;

use axum::body::Body;
use axum::extract::{ConnectInfo, Request, State};
use axum::http::{HeaderMap, HeaderName, StatusCode, header};
use axum::middleware::Next;
use axum::response::{Html, IntoResponse, Response};
use axum::{Extension, Json};
use serde::Deserialize;
use serde_json::json;

use super::{ErrorResponse, RouteResult, RouterState, read};
use crate::messages::StaffRefusal;
use crate::sessions::SESSION_LIFETIME;
use crate::{Office, now, web_files};

const COOKIE_NAME: &str = "hailmesh-staff";
const CODE_BYTES_MAX: usize = 1 << 10;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct CodeJson {
    code: String,
}

/// Lets staff through, with their name and with an office that acts under it.
pub(super) async fn guard(
    State(state): State<Arc<RouterState>>,
    ConnectInfo(from): ConnectInfo<SocketAddr>,
    mut request: Request,
    next: Next,
) -> RouteResult<Response> {
    let why = StaffRefusal::SignInNeeded;
    let Some(secret) = bearer(request.headers()) else { return Ok(unauthorised(why)) };
    let permit = state.permit().await?;
    let Some(staff) = state.office.staff_with(now(), &secret).await? else {
        return Ok(wrong_sign_in(&state, from, why).await);
    };
    drop(permit);
    request.extensions_mut().insert(state.office.acting_as(&staff.actor()));
    request.extensions_mut().insert(staff);
    Ok(([(header::CACHE_CONTROL, "no-store")], next.run(request).await).into_response())
}

/// The staff page, with the secret of the browser's session if it is loaded into a tab.
pub(super) async fn page(headers: HeaderMap) -> impl IntoResponse {
    let says = |name: &str, value: &str| headers.get(name).is_some_and(|said| said == value);
    let is_tab = says("sec-fetch-dest", "document") && says("sec-fetch-mode", "navigate");
    let cookies = headers.get_all(header::COOKIE).iter().filter_map(|line| line.to_str().ok());
    let secret = cookies
        .flat_map(|line| line.split(';'))
        .filter_map(|cookie| cookie.trim().strip_prefix(COOKIE_NAME)?.strip_prefix('='))
        .find(|secret| is_tab && secret.bytes().all(|byte| byte.is_ascii_hexdigit()));
    let page = web_files::file("staff.html").unwrap_or_default();
    let page = String::from_utf8_lossy(&page).replace("{{session}}", secret.unwrap_or_default());
    let opener_policy = HeaderName::from_static("cross-origin-opener-policy");
    ([(header::CACHE_CONTROL, "no-store"), (opener_policy, "same-origin")], Html(page))
}

pub(super) async fn sign_in(
    State(state): State<Arc<RouterState>>,
    ConnectInfo(from): ConnectInfo<SocketAddr>,
    body: Body,
) -> RouteResult<Response> {
    let CodeJson { code } = read(body, CODE_BYTES_MAX).await?;
    let _permit = state.permit().await?;
    let Some(secret) = state.office.sign_in(now(), &code).await? else {
        return Ok(wrong_sign_in(&state, from, StaffRefusal::WrongLink).await);
    };
    let cookie = cookie(&state, &secret, SESSION_LIFETIME.as_millis() / 1_000);
    let headers = [(header::SET_COOKIE, cookie), (header::CACHE_CONTROL, "no-store".to_owned())];
    Ok((headers, Json(json!({ "token": secret }))).into_response())
}

pub(super) async fn sign_out(
    State(state): State<Arc<RouterState>>,
    Extension(office): Extension<Office>,
    headers: HeaderMap,
) -> RouteResult<impl IntoResponse> {
    office.end_session(now(), &bearer(&headers).unwrap_or_default()).await?;
    Ok(([(header::SET_COOKIE, cookie(&state, "", 0))], Json(json!({}))))
}

fn bearer(headers: &HeaderMap) -> Option<String> {
    let (scheme, secret) = headers.get(header::AUTHORIZATION)?.to_str().ok()?.split_once(' ')?;
    scheme.eq_ignore_ascii_case("bearer").then(|| secret.trim().to_owned())
}

fn cookie(state: &RouterState, secret: &str, life_s: u32) -> String {
    let secure = if state.office.profile().url.starts_with("https:") { "; Secure" } else { "" };
    format!("{COOKIE_NAME}={secret}; Path=/staff; Max-Age={life_s}; HttpOnly; SameSite=Lax{secure}")
}

async fn wrong_sign_in(state: &RouterState, from: SocketAddr, why: StaffRefusal) -> Response {
    if let Err(error) = state.office.log_wrong_sign_in(now(), from.ip()).await {
        tracing::debug!(%error, "a wrong sign-in is not in the audit log");
    }
    unauthorised(why)
}

fn unauthorised(why: StaffRefusal) -> Response {
    ([(header::WWW_AUTHENTICATE, "Bearer")], ErrorResponse::new(StatusCode::UNAUTHORIZED, why))
        .into_response()
}
