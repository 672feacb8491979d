//! Passes the encrypted reports of a ride on to the viewers of its link (P29.7).

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::{ConnectInfo, DefaultBodyLimit, Path, State};
use axum::http::StatusCode;
use axum::routing::{get, post};
use axum::{Json, Router};
use hailmesh_node::wire::site::public_token;
use serde_json::{Value, json};
use tokio::sync::Mutex;
use tokio::time::Instant;

use crate::table::{Refusal, Table, token};

/// Maximum number of links, ended ones included.
const LINKS_MAX: usize = 4_096;
/// A link is forgotten so long after the last request of a writer.
const LINK_LIFETIME: Duration = Duration::from_hours(1);
/// Maximum size in bytes of a report.
const REPORT_BYTES_MAX: usize = 2_048;

const ENDED: Refusal = (StatusCode::GONE, "This ride is no longer shared.\n");
/// The body of an `end` at the destination, and of the answers that follow it (P29.6).
const ARRIVED: &str = "arrived";

/// The last report of each side, and when it came.
#[derive(Default)]
struct Reports {
    driver: Option<(String, Instant)>,
    rider: Option<(String, Instant)>,
}

/// An ended link has only its answer to viewers, and takes no reports.
type Links = Arc<Mutex<Table<Result<Reports, Refusal>>>>;

pub(crate) fn routes() -> Router {
    Router::new()
        .route("/live/{token}", get(read))
        .route("/live/{token}/{action}", post(write))
        .layer(DefaultBodyLimit::max(REPORT_BYTES_MAX))
        .with_state(Arc::new(Mutex::new(Table::new(LINKS_MAX, LINK_LIFETIME))))
}

async fn read(State(links): State<Links>, Path(id): Path<String>) -> Result<Json<Value>, Refusal> {
    let (mut links, now) = (links.lock().await, Instant::now());
    let link =
        links.get(&token(&id)?, now).ok_or((StatusCode::NOT_FOUND, "This site knows no such link.\n"))?;
    let Reports { driver, rider } = link.as_ref().map_err(|end| *end)?;
    let aged =
        |(report, at): &(String, Instant)| json!({ "report": report, "age_ms": (now - *at).as_millis() });
    Ok(Json(json!({ "driver": driver.as_ref().map(aged), "rider": rider.as_ref().map(aged) })))
}

async fn write(
    State(links): State<Links>,
    ConnectInfo(from): ConnectInfo<SocketAddr>,
    Path((secret, action)): Path<(String, String)>,
    report: String,
) -> Result<StatusCode, Refusal> {
    let (mut links, now) = (links.lock().await, Instant::now());
    let link = links.renew(public_token(&token(&secret)?), from.ip(), now, || Ok(Reports::default()));
    let has_arrived = report == ARRIVED || matches!(link, Err((_, ARRIVED)));
    let report = (!report.is_empty()).then_some((report, now));
    match action.as_str() {
        "driver" => link.as_mut().map_err(|end| *end)?.driver = report,
        "rider" => link.as_mut().map_err(|end| *end)?.rider = report,
        "end" => *link = Err(if has_arrived { (StatusCode::GONE, ARRIVED) } else { ENDED }),
        _ => return Err((StatusCode::BAD_REQUEST, "Expected driver, rider or end.\n")),
    }
    Ok(StatusCode::NO_CONTENT)
}
