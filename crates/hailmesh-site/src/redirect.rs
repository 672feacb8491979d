//! Leads browsers to `https`. A poster prints the bare name, for which some of them try port 80.

use axum::Router;
use axum::http::{HeaderValue, Uri, header};
use axum::middleware::map_response;
use axum::response::{Redirect, Response};
use hailmesh_api::listen_everywhere;
use hailmesh_listener::server;
use tokio::net::TcpListener;

use crate::Link;

const HTTP_PORT: u16 = 80;
/// A year, and not for subdomains, which may serve something else.
const STRICT_TRANSPORT_SECURITY: &str = "max-age=31536000";

/// Binds port 80. The site works without it.
pub(crate) async fn bind() -> Option<TcpListener> {
    let bound = listen_everywhere(HTTP_PORT).await.inspect_err(|error| {
        tracing::warn!(%error, "port 80 does not lead to the site; --web-no-redirect leaves it alone");
    });
    bound.ok()
}

/// Sends every request on to the link, whatever its `Host` says.
pub(crate) async fn answer(listener: Option<TcpListener>, link: &Link) {
    let (Some(listener), site) = (listener, link.to_string()) else { return };
    let redirect = move |url: Uri| {
        let path = url.path_and_query().map(|path| path.as_str()).filter(|path| path.starts_with('/'));
        std::future::ready(Redirect::permanent(&format!("{site}{}", path.unwrap_or("/"))))
    };
    server::serve(listener, &|| None, Router::new().fallback(redirect)).await;
}

/// Tells browsers never to ask for this name without TLS (HSTS).
pub(crate) fn require_tls(router: Router) -> Router {
    router.layer(map_response(async |mut response: Response| {
        let value = HeaderValue::from_static(STRICT_TRANSPORT_SECURITY);
        response.headers_mut().insert(header::STRICT_TRANSPORT_SECURITY, value);
        response
    }))
}
