//! The fixes of many cars in one call.

use std::collections::BTreeMap;

use axum::Json;
use axum::extract::Extension;
use futures::future::join_all;
use hailmesh_account::Fleet;
use serde_json::Value;

use crate::http::extract::Body;
use crate::json::from_json::point;
use crate::schemas::{Code, FixJson, Point, PositionsJson, Problem, RefusedFixJson, TakenPositionsJson};

/// The longest body of `PUT /v1/positions`.
pub const POSITIONS_BYTES_MAX: usize = 1 << 20;
/// Maximum number of fixes in one call.
const FIXES_MAX: usize = 5_000;

/// Reports where cars are. A car is offered only while its last fix is fresh.
///
/// An item that is refused stops no other, and the answer names it.
#[utoipa::path(put, path = "/v1/positions", tag = "cars", request_body = PositionsJson, responses(
    (status = 200, body = TakenPositionsJson),
    (status = 413, description = "The body is larger than 1 MiB", body = Problem)
))]
pub(super) async fn put(
    Extension(fleet): Extension<Fleet>,
    body: Result<Body<PositionsJson>, Problem>,
) -> Result<Json<TakenPositionsJson>, Problem> {
    let Body(PositionsJson { items }, _) = body.map_err(|problem| match problem.code {
        Code::TooLarge => {
            Problem::new(problem.code, format!("this body may hold {POSITIONS_BYTES_MAX} bytes"))
        }
        _ => problem,
    })?;
    if items.len() > FIXES_MAX {
        let detail = format!("items: expected at most {FIXES_MAX}, not {}", items.len());
        return Err(Problem::new(Code::BadValue, detail));
    }
    fleet.health()?;
    // A car whose journal is slow delays no other.
    let mut by_car: BTreeMap<Option<&str>, Vec<(u64, &Value)>> = BTreeMap::new();
    for (index, item) in (0..).zip(&items) {
        by_car.entry(item["car"].as_str()).or_default().push((index, item));
    }
    let reports = by_car.into_iter().map(|(car, fixes)| report_all(&fleet, car, fixes)).collect::<Vec<_>>();
    let mut refused = join_all(reports).await.concat();
    refused.sort_by_key(|fix| fix.index);
    Ok(Json(TakenPositionsJson { accepted: (items.len() - refused.len()) as u64, refused }))
}

async fn report_all(fleet: &Fleet, car: Option<&str>, fixes: Vec<(u64, &Value)>) -> Vec<RefusedFixJson> {
    let mut refused = Vec::new();
    for (index, item) in fixes {
        if let Err(Problem { code, detail, .. }) = report(fleet, item).await {
            refused.push(RefusedFixJson { index, car: car.map(str::to_owned), code, detail });
        }
    }
    refused
}

async fn report(fleet: &Fleet, item: &Value) -> Result<(), Problem> {
    if !item.is_object() {
        return Err(Problem::new(Code::BadBody, "expected an object with car, lat and lon"));
    }
    let FixJson { car, lat, lon, at_ms, sure } = serde_path_to_error::deserialize(item)
        .map_err(|error| Problem::new(Code::BadBody, error.to_string()))?;
    let account = fleet.account(&car)?;
    let known = account.last_fix().await.filter(|fix| fix.is_fresh).map(|fix| fix.point.0);
    Ok(account.report_fix(point(Point { lat, lon, sure }, known)?, at_ms).await?)
}
