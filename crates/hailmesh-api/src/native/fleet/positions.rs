//! The fixes of many cars in one call.

use std::collections::BTreeMap;

use axum::Json;
use axum::extract::Extension;
use futures::future::join_all;
use hailmesh_account::Fleet;
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::value::RawValue;

use crate::http::extract::{JsonBytes, parse};
use crate::resources::trips::report_car;
use crate::schemas::{Code, FixJson, Point, PositionsJson, Problem, RefusedFixJson, TakenPositionsJson};

/// The longest body of `PUT /v1/positions`.
pub const POSITIONS_BYTES_MAX: usize = 1 << 20;
/// Maximum number of fixes in one call.
const FIXES_MAX: usize = 5_000;

/// The body, as [`PositionsJson`] describes it.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Items<T> {
    items: T,
}

#[derive(Deserialize)]
struct Named {
    car: String,
}

/// Reports where cars are. A car is offered only while its last fix is fresh.
///
/// An item that is refused stops no other, and the answer names it.
#[utoipa::path(put, path = "/v1/positions", tag = "cars", request_body = PositionsJson, responses(
    (status = 200, body = TakenPositionsJson),
    (status = 413, description = "The body is larger than 1 MiB", body = Problem)
))]
pub(super) async fn put(
    Extension(fleet): Extension<Fleet>,
    body: Result<JsonBytes, Problem>,
) -> Result<Json<TakenPositionsJson>, Problem> {
    let JsonBytes(bytes) = body.map_err(|problem| match problem.code {
        Code::TooLarge => {
            Problem::new(problem.code, format!("this body may hold {POSITIONS_BYTES_MAX} bytes"))
        }
        _ => problem,
    })?;
    let text =
        str::from_utf8(&bytes).map_err(|error| Problem::new(Code::BadBody, format!("body: {error}")))?;
    let bytes = without_nan(text);
    if bytes.trim_ascii_start().starts_with(b"[") {
        return Err(Problem::new(Code::BadBody, r#"body: a list: expected an object, {"items": [...]}"#));
    }
    // Counting allocates nothing, and the items then stay text until each is read.
    let Items::<Vec<IgnoredAny>> { items } = parse(&bytes)?;
    if items.len() > FIXES_MAX {
        let detail = format!("items: expected at most {FIXES_MAX}, not {}", items.len());
        return Err(Problem::new(Code::BadValue, detail));
    }
    let Items::<Vec<&RawValue>> { items } = parse(&bytes)?;
    fleet.health()?;
    // A car whose journal is slow delays no other.
    let mut by_car: BTreeMap<Option<String>, Vec<(u64, &RawValue)>> = BTreeMap::new();
    for (index, item) in (0..).zip(&items) {
        let named = serde_json::from_str::<Named>(item.get()).ok().filter(|_| item.get().starts_with('{'));
        by_car.entry(named.map(|named| named.car)).or_default().push((index, item));
    }
    let reports = by_car.into_iter().map(|(car, fixes)| report_all(&fleet, car, fixes)).collect::<Vec<_>>();
    let mut refused = join_all(reports).await.concat();
    refused.sort_by_key(|fix| fix.index);
    Ok(Json(TakenPositionsJson { accepted: (items.len() - refused.len()) as u64, refused }))
}

async fn report_all(fleet: &Fleet, car: Option<String>, fixes: Vec<(u64, &RawValue)>) -> Vec<RefusedFixJson> {
    let mut refused = Vec::new();
    for (index, item) in fixes {
        if let Err(Problem { code, detail, .. }) = report(fleet, car.as_deref(), item).await {
            refused.push(RefusedFixJson { index, car: car.clone(), code, detail });
        }
    }
    refused
}

async fn report(fleet: &Fleet, car: Option<&str>, item: &RawValue) -> Result<(), Problem> {
    if !item.get().starts_with('{') {
        return Err(Problem::new(Code::BadBody, "expected an object with car, lat and lon"));
    }
    let read = serde_path_to_error::deserialize(&mut serde_json::Deserializer::from_str(item.get())).map_err(
        |error| Problem::new(Code::BadBody, error.to_string().split(" at line ").next().unwrap_or_default()),
    );
    if read.is_err()
        && let Some(account) = car.and_then(|car| fleet.account(car).ok())
    {
        account.note_refused_fix("it lacks a number, or has an unknown field").await;
    }
    let FixJson { car, lat, lon, at_ms, sure } = read?;
    report_car(&fleet.account(&car)?, Point { lat, lon, sure }, at_ms.map(|at_ms| at_ms as u64)).await
}

/// Python writes a missing number as `NaN`, which is no JSON. As a text, it costs only its own item.
fn without_nan(body: &str) -> Vec<u8> {
    body.replace(": NaN", r#": "NaN""#).replace(":NaN", r#":"NaN""#).into_bytes()
}
