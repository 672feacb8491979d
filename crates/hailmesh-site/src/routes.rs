//! The paths of the site.

use std::sync::Arc;

use axum::extract::ws::WebSocketUpgrade;
use axum::extract::ws::rejection::WebSocketUpgradeRejection;
use axum::extract::{Path, State};
use axum::http::{HeaderMap, HeaderValue, StatusCode, Uri, header};
use axum::middleware::map_response;
use axum::response::{IntoResponse as _, Response};
use axum::routing::get;
use axum::{Extension, Json, Router};
use hailmesh_api::other_digits;
use hailmesh_net::{BRIDGE_PATH, BridgeTarget};
use hailmesh_node::NodeHandle;

use crate::crowd::Crowd;
use crate::server::Visitor;
use crate::socket::{self, BRIDGES_MAX};
use crate::town::Town;
use crate::{Bundle, Link};

struct Parts {
    bundle: Bundle,
    town: Town,
    node: NodeHandle,
    bridges: Crowd,
}

type Shared = State<Arc<Parts>>;

pub(crate) fn router(link: &Link, bundle: Bundle, town: Town, node: NodeHandle, office: Router) -> Router {
    // The page loads code from this site alone, and its node may dial other relays and ask its co-op.
    let policy = format!(
        "default-src 'none'; script-src 'self' 'wasm-unsafe-eval'; worker-src 'self'; style-src 'self'; \
         img-src 'self' data: blob:; connect-src 'self' wss:{}{}; manifest-src 'self'; form-action 'none'; \
         base-uri 'none'; frame-ancestors 'none'",
        if link.is_tls { "" } else { " ws://localhost:*" },
        town.office().map_or_else(String::new, |office| format!(" {office}"))
    );
    let headers = [
        (header::CONTENT_SECURITY_POLICY, policy),
        (header::REFERRER_POLICY, "no-referrer".to_owned()),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff".to_owned()),
    ];
    let finish = move |mut response: Response| {
        response.headers_mut().entry(header::CACHE_CONTROL).or_insert(HeaderValue::from_static("no-cache"));
        std::future::ready((headers.clone(), response))
    };
    let parts = Arc::new(Parts { bundle, town, node, bridges: Crowd::new(BRIDGES_MAX) });
    // The first visitor need not wait for the map to be packed.
    tokio::spawn(describe(State(Arc::clone(&parts))));
    Router::new()
        .route("/", get(root))
        .route("/drive", get(page))
        .route("/town.json", get(describe))
        .route("/map/{hash}", get(map))
        .route("/app/currency-digits.json", get(async || Json(other_digits())))
        .route(&format!("{BRIDGE_PATH}{{target}}"), get(bridge))
        .fallback(get(file))
        .with_state(parts)
        .merge(office)
        .layer(map_response(finish))
}

/// The page, and the WebSocket of its node.
async fn root(
    State(parts): Shared,
    Extension(visitor): Extension<Visitor>,
    headers: HeaderMap,
    upgrade: Result<WebSocketUpgrade, WebSocketUpgradeRejection>,
) -> Response {
    match upgrade {
        Ok(upgrade) => socket::peer(upgrade, visitor, parts.node.net()),
        Err(_) => page(State(parts), headers).await,
    }
}

async fn page(State(parts): Shared, headers: HeaderMap) -> Response {
    parts.bundle.answer("index.html", &headers).unwrap_or_else(missing)
}

async fn file(State(parts): Shared, url: Uri, headers: HeaderMap) -> Response {
    parts.bundle.answer(url.path().trim_start_matches('/'), &headers).unwrap_or_else(missing)
}

async fn describe(State(parts): Shared) -> Response {
    Json(parts.town.describe().await).into_response()
}

async fn map(State(parts): Shared, Path(hash): Path<String>, headers: HeaderMap) -> Response {
    parts.town.map(&hash).await.map_or_else(missing, |map| map.answer("application/octet-stream", &headers))
}

async fn bridge(
    State(parts): Shared,
    Extension(visitor): Extension<Visitor>,
    url: Uri,
    upgrade: WebSocketUpgrade,
) -> Response {
    let bridge = |target| socket::bridge(upgrade, &visitor, &parts.bridges, parts.node.net(), target);
    BridgeTarget::of(url.path()).map_or_else(missing, bridge)
}

fn missing() -> Response {
    (StatusCode::NOT_FOUND, "This site has no such page.\n").into_response()
}
