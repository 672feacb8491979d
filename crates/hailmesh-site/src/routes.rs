//! The paths of the site.

use std::sync::Arc;
use std::time::SystemTime;

use axum::extract::ws::WebSocketUpgrade;
use axum::extract::ws::rejection::WebSocketUpgradeRejection;
use axum::extract::{Path, State};
use axum::http::{HeaderMap, HeaderValue, StatusCode, Uri, header};
use axum::middleware::map_response;
use axum::response::{IntoResponse as _, Redirect, Response};
use axum::routing::get;
use axum::{Extension, Json, Router};
use hailmesh_api::{app_file, media_type};
use hailmesh_listener::limiter::ConnectionLimiter;
use hailmesh_listener::server::Visitor;
use hailmesh_listener::socket;
use hailmesh_listener::socket::BRIDGES_MAX;
use hailmesh_net::{BRIDGE_PATH, BridgeTarget};
use hailmesh_node::NodeHandle;
use serde_json::Value;

use crate::town::Town;
use crate::{Bundle, Link};

const FOR_ANY_ORIGIN: [(header::HeaderName, &str); 2] =
    [(header::CACHE_CONTROL, "no-store"), (header::ACCESS_CONTROL_ALLOW_ORIGIN, "*")];

struct RouterState {
    bundle: Bundle,
    town: Town,
    node: NodeHandle,
    bridges: ConnectionLimiter,
}

type SharedState = State<Arc<RouterState>>;

pub(crate) fn router(link: &Link, bundle: Bundle, town: Town, node: NodeHandle, office: Router) -> Router {
    // The page loads code from this site alone, and its node may dial other relays, ask them for the time, and
    // ask its co-op.
    let policy = format!(
        "default-src 'none'; script-src 'self' 'wasm-unsafe-eval'; worker-src 'self'; style-src 'self'; \
         img-src 'self' data: blob:; connect-src 'self' wss: https:{}{}; manifest-src 'self'; \
         form-action 'none'; base-uri 'none'; frame-ancestors 'none'",
        if link.is_tls { "" } else { " ws://localhost:* http://localhost:*" },
        town.office().map_or_default(|office| format!(" {office}"))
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
    let parts = Arc::new(RouterState { bundle, town, node, bridges: ConnectionLimiter::new(BRIDGES_MAX) });
    // The first visitor need not wait for the map to be packed.
    tokio::spawn(describe(State(Arc::clone(&parts))));
    Router::new()
        .route("/", get(root))
        .route("/drive", get(page))
        .route("/live", get(viewer))
        .route("/viewer/{*name}", get(viewer_file))
        .route(
            "/ride.webmanifest",
            get(async |State(parts): SharedState| manifest(&parts, "app/manifest.webmanifest")),
        )
        .route(
            "/drive.webmanifest",
            get(async |State(parts): SharedState| manifest(&parts, "node/drive.webmanifest")),
        )
        .route("/town.json", get(describe))
        .route("/map/{hash}", get(map))
        .route("/app/currency-digits.json", get(async || app_file("currency-digits.json")))
        .route(&format!("{BRIDGE_PATH}{{target}}"), get(bridge))
        .fallback(get(file))
        .with_state(parts)
        .merge(office)
        .layer(map_response(finish))
}

/// Lets pages of other relays read the answers, and no cache keep them.
pub(crate) fn for_any_origin(routes: Router) -> Router {
    routes.layer(map_response(async |response: Response| (FOR_ANY_ORIGIN, response)))
}

/// The page, and the WebSocket of its node.
async fn root(
    State(parts): SharedState,
    Extension(visitor): Extension<Visitor>,
    headers: HeaderMap,
    upgrade: Result<WebSocketUpgrade, WebSocketUpgradeRejection>,
) -> Response {
    match upgrade {
        Ok(upgrade) => socket::peer(upgrade, visitor, parts.node.net()),
        Err(_) => page(State(parts), headers).await,
    }
}

async fn page(State(parts): SharedState, headers: HeaderMap) -> Response {
    parts.bundle.answer("index.html", &headers).unwrap_or_else(missing)
}

async fn viewer(State(parts): SharedState, headers: HeaderMap) -> Response {
    parts.bundle.answer("node/live.html", &headers).unwrap_or_else(missing)
}

/// Under the usual paths a service worker would mix in the files of an earlier bundle.
async fn viewer_file(State(parts): SharedState, Path(name): Path<String>, headers: HeaderMap) -> Response {
    parts.bundle.answer(&name, &headers).unwrap_or_else(missing)
}

async fn file(State(parts): SharedState, url: Uri, headers: HeaderMap) -> Response {
    let redirect = || Some(Redirect::temporary(&meant_page(url.path())?).into_response());
    parts
        .bundle
        .answer(url.path().trim_start_matches('/'), &headers)
        .or_else(redirect)
        .unwrap_or_else(missing)
}

/// The page of a link to which a messenger has added punctuation, or whose `#` it has encoded.
fn meant_page(path: &str) -> Option<String> {
    let path = path.to_ascii_lowercase();
    let (path, keys) = path.split_once("%23").map_or((&*path, None), |(path, keys)| (path, Some(keys)));
    let mut pieces = path.split('%');
    let (first, escaped) = (pieces.next(), pieces.map(|piece| piece.get(2..).unwrap_or_default()));
    let name: String =
        first.into_iter().chain(escaped).flat_map(str::chars).filter(char::is_ascii_alphanumeric).collect();
    let fragment = keys.map_or_default(|keys| format!("#{keys}"));
    (["", "drive"].contains(&name.as_str()) && fragment.is_ascii()).then(|| format!("/{name}{fragment}"))
}

/// An app on the home screen of iOS has a storage of its own, so its first address must name the co-op.
fn manifest(parts: &RouterState, name: &str) -> Response {
    let read = parts.bundle.bytes(name).and_then(|bytes| serde_json::from_slice::<Value>(bytes).ok());
    let Some(mut manifest) = read else { return missing() };
    if let (Some(Value::String(start)), Some(root)) = (manifest.get_mut("start_url"), parts.town.root()) {
        *start = format!("{start}#{root}");
    }
    ([(header::CONTENT_TYPE, media_type(name))], manifest.to_string()).into_response()
}

/// The town, and the time at which the answer leaves. Pages of other relays of the town may read it.
async fn describe(State(parts): SharedState) -> Response {
    let mut town = parts.town.describe().await;
    let since = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    town["now_ms"] = u64::try_from(since.as_millis()).unwrap_or(u64::MAX).into();
    (FOR_ANY_ORIGIN, Json(town)).into_response()
}

async fn map(State(parts): SharedState, Path(hash): Path<String>, headers: HeaderMap) -> Response {
    parts.town.map(&hash).await.map_or_else(missing, |map| map.answer("application/octet-stream", &headers))
}

async fn bridge(
    State(parts): SharedState,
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn trailing_punctuation_in_a_path_is_ignored() {
        for (path, meant) in [
            ("/drive/", "/drive"),
            ("/Drive).", "/drive"),
            ("/drive%E2%80%8E", "/drive"),
            ("/),", "/"),
            ("//", "/"),
            ("/%2E%", "/"),
            ("/%23ab12%26hail%3Dcd34", "/#ab12%26hail%3dcd34"),
            ("/drive%23ab12", "/drive#ab12"),
        ] {
            assert_eq!(meant_page(path).as_deref(), Some(meant), "{path}");
        }
        for path in ["/drivers", "/app/drive.js", "//example.org", "/v1/node%23ab12", "/%23\u{e9}"] {
            assert_eq!(meant_page(path), None, "{path}");
        }
    }
}
