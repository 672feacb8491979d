//! Diagnostics of the node.

use axum::Json;
use axum::extract::State;
use hailmesh_account::PeriodZone;
use hailmesh_node::{Finding, NodeStatus};
use hailmesh_types::GeoPoint;

use crate::app::App;
use crate::schemas::{CheckJson, DiagnosticsJson, Problem};

/// Checks the parts of the node and gives a hint for each problem.
#[utoipa::path(get, path = "/v1/diagnostics", tag = "node", responses((status = 200, body = DiagnosticsJson)))]
pub(crate) async fn diagnostics(State(app): State<App>) -> Result<Json<DiagnosticsJson>, Problem> {
    let status = app.node.status().await?;
    let mut checks = checks(&status);
    let place = status.snapshot.cell.map(|cell| cell.0.centre());
    checks.extend(app.account.period_zone().map(|zone| zone_check(&zone, place)));
    checks.extend(failed_orders(&app).await);
    let reported = app.checks.borrow().clone();
    checks.retain(|own| reported.iter().all(|other| other.name != own.name));
    checks.extend(reported);
    Ok(Json(DiagnosticsJson { ok: checks.iter().all(|check| check.result != "failed"), checks }))
}

/// The check of the zone in which the periods of a car at a place count.
#[must_use]
pub fn zone_check(zone: &PeriodZone, place: Option<GeoPoint>) -> CheckJson {
    let doubt = zone.doubt(place);
    CheckJson {
        name: "time zone".to_owned(),
        result: if doubt.is_some() { "warning" } else { "ok" }.to_owned(),
        hint: doubt.as_ref().map(|_| zone.remedy().to_owned()),
        detail: doubt.unwrap_or_else(|| format!("periods count in {zone}")),
    }
}

/// The failed check of a node that cannot read its orders or its feed.
pub(crate) async fn failed_orders(app: &App) -> Option<CheckJson> {
    app.node.role()?;
    let error = app.account.orders().await.feed_id().await.err()?;
    Some(CheckJson {
        name: "orders".to_owned(),
        result: "failed".to_owned(),
        detail: error.to_string(),
        hint: Some("restore the damaged data from a backup, and start the node again".to_owned()),
    })
}

/// Every finding of the node, after a line for each part without one.
fn checks(status: &NodeStatus) -> Vec<CheckJson> {
    let snapshot = &status.snapshot;
    let heard = format!("{} heard, {} live", snapshot.heard, snapshot.drivers + snapshot.riders);
    let parts = [
        ("store", format!("{} works", status.store)),
        ("signing", "the node signs".to_owned()),
        ("files", "the limit of open files is high enough".to_owned()),
        ("limits", "no limit of the network was reached lately".to_owned()),
        ("clock", "it agrees with the clocks of other nodes".to_owned()),
        ("reach", reach(status)),
        ("peers", format!("{} connected", status.peers)),
        ("offers", heard),
        ("cells", format!("{} topics joined", snapshot.topics)),
    ];
    let has = |name: &str| status.findings.iter().any(|found| found.name == name);
    let whole = parts.into_iter().filter(|(name, _)| !has(name)).map(|(name, detail)| ok(name, detail));
    let mut checks: Vec<CheckJson> = whole.collect();
    checks.extend(status.findings.iter().map(|found| finding_check(found, found.blocks)));
    if let Some(problem) = &status.last_error {
        checks.push(CheckJson {
            name: "last error".to_owned(),
            result: "warning".to_owned(),
            detail: problem.what.clone(),
            hint: Some(problem.hint.clone()),
        });
    }
    checks
}

/// How others reach the node, and why some connections stay on relays.
fn reach(status: &NodeStatus) -> String {
    let why = status.hindrance.map_or_default(|why| format!("; {why}, so some rides stay on a relay"));
    format!("reachable: {}{why}", status.reachability)
}

pub(crate) fn finding_check(found: &Finding, has_failed: bool) -> CheckJson {
    CheckJson {
        name: found.name.to_owned(),
        result: if has_failed { "failed" } else { "warning" }.to_owned(),
        detail: found.what.clone(),
        hint: Some(found.hint.clone()),
    }
}

pub(crate) fn ok(name: &str, detail: String) -> CheckJson {
    CheckJson { name: name.to_owned(), result: "ok".to_owned(), detail, hint: None }
}
