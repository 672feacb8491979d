//! The paths for a monitor on another machine. They tell a stranger whether the site works, and not why.

use std::future::ready;

use axum::Router;
use axum::http::StatusCode;
use axum::routing::get;
use tokio::sync::watch;

pub(crate) fn routes(is_ready: watch::Receiver<bool>) -> Router {
    let readyz = move || {
        let not_ready = (StatusCode::SERVICE_UNAVAILABLE, "not ready\n");
        ready(if *is_ready.borrow() { (StatusCode::OK, "ready\n") } else { not_ready })
    };
    Router::new().route("/healthz", get(async || "ok\n")).route("/readyz", get(readyz))
}
