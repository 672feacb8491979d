//! Keeps the pages of other sites away from a server on loopback, which the user's browser can reach for them.

use std::net::IpAddr;

use axum::Router;
use axum::extract::Request;
use axum::http::{HeaderValue, StatusCode, Uri, header};
use axum::middleware::{Next, from_fn};
use axum::response::IntoResponse as _;

/// Refuses requests for any host but this machine. A foreign page that rebinds its name to 127.0.0.1 could read the
/// answers.
pub fn require_local_host(routes: Router) -> Router {
    routes.layer(from_fn(async |request: Request, next: Next| {
        if !request.headers().get(header::HOST).is_some_and(is_local) {
            return (StatusCode::FORBIDDEN, "Open the link that the program has printed.\n").into_response();
        }
        next.run(request).await
    }))
}

/// Refuses the WebSockets of pages that are not from this machine (RFC 6455, 10.2). Other programs name no origin.
pub fn require_local_origin(routes: Router) -> Router {
    routes.layer(from_fn(async |request: Request, next: Next| {
        let headers = request.headers();
        if headers.contains_key(header::UPGRADE) && !headers.get_all(header::ORIGIN).iter().all(is_local) {
            return (StatusCode::FORBIDDEN, "This socket is for pages on localhost.\n").into_response();
        }
        next.run(request).await
    }))
}

/// Whether a host or an origin names this machine in a way that no name server can change.
fn is_local(value: &HeaderValue) -> bool {
    let Ok(url) = Uri::try_from(value.as_bytes()) else { return false };
    let host = url.host().unwrap_or_default().trim_matches(['[', ']']);
    host.rsplit('.').next().is_some_and(|last| last.eq_ignore_ascii_case("localhost"))
        || host.parse::<IpAddr>().is_ok_and(|ip| ip.is_loopback())
}
