//! Health checks and metrics.

use axum::extract::State;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use hailmesh_types::Role;

use super::diagnostics::finding_check;
use crate::app::App;
use crate::schemas::{CheckJson, Code, Problem};

/// Liveness probe: succeeds while the process responds. It needs no token.
#[utoipa::path(get, path = "/healthz", tag = "health", security(()), responses((status = 200, description = "`ok`", body = String)))]
pub(crate) async fn healthz() -> &'static str {
    "ok\n"
}

/// Readiness probe: succeeds while the node runs, its store works, and no health check of a relay fails. A driver also
/// needs a right clock, a relay that answers, and a fix from its receiver. It needs no token.
#[utoipa::path(get, path = "/readyz", tag = "health", security(()), responses(
    (status = 200, description = "`ready`", body = String),
    (status = 503, description = "The store does not work, or a check fails", body = Problem)
))]
pub(crate) async fn readyz(State(app): State<App>) -> Result<&'static str, Problem> {
    let status = app.node.status().await?;
    match status.snapshot.halted {
        None if status.store_healthy => {}
        None => return Err(Problem::new(Code::StoreUnavailable, "the store is unavailable")),
        Some(why) => return Err(Problem::new(Code::StoreUnavailable, why)),
    }
    let orders = crate::resources::diagnostics::failed_orders(&app).await;
    let outages = status.findings.iter().filter(|found| found.is_outage && status.role == Some(Role::Driver));
    let reported = app.checks.borrow().clone();
    readiness(&Vec::from_iter(outages.map(|found| finding_check(found, true)).chain(reported).chain(orders)))
}

/// The answer of a readiness probe. It has only the names of the failed checks, since their details hold paths.
pub(crate) fn readiness(checks: &[CheckJson]) -> Result<&'static str, Problem> {
    let failed: Vec<&str> =
        checks.iter().filter(|check| check.result == "failed").map(|check| check.name.as_str()).collect();
    if failed.is_empty() {
        return Ok("ready\n");
    }
    let detail = format!("these checks fail: {}; `hailmesh doctor` says why", failed.join(", "));
    Err(Problem { title: "The node is not ready".into(), ..Problem::new(Code::StoreUnavailable, detail) })
}

/// Metrics in the text format of Prometheus. No label holds a place or a key.
#[utoipa::path(get, path = "/metrics", tag = "health", responses(
    (status = 200, description = "OpenMetrics text, labelled as plain text if `Accept` is exactly `text/plain`",
        content((String = "application/openmetrics-text"), (String = "text/plain"))),
    (status = 401, description = "Token missing", body = Problem)
))]
pub(crate) async fn metrics(State(app): State<App>, headers: HeaderMap) -> Response {
    metrics_response(&headers, app.node.metrics_text())
}

pub(crate) fn metrics_response(headers: &HeaderMap, text: String) -> Response {
    let kind = match headers.get(header::ACCEPT) {
        Some(accepted) if accepted == "text/plain" => "text/plain; charset=utf-8",
        _ => "application/openmetrics-text; version=1.0.0; charset=utf-8",
    };
    (StatusCode::OK, [(header::CONTENT_TYPE, kind)], text).into_response()
}
