//! One statement for all cars.

use axum::Json;
use axum::extract::Extension;
use axum::http::HeaderMap;
use axum::response::{IntoResponse, Response};
use hailmesh_account::earnings::RideEarnings;
use hailmesh_account::{Car, Fleet, Plates};
use hailmesh_node::market::RideView;
use hailmesh_node::wire::RideState;
use serde::Deserialize;

use crate::http::extract::{Params, accepts_json};
use crate::resources::earnings::period;
use crate::resources::table::csv;
use crate::schemas::{Code, FleetStatementJson, FleetStatementRowJson as Row, Problem};

/// Maximum number of rides in one statement.
const ROWS_MAX: usize = 500_000;

const HEADINGS: [&str; 21] = [
    "time",
    "car",
    "plate",
    "ride",
    "ride_id",
    "agreement",
    "state",
    "currency",
    "total",
    "signed_by_rider",
    "extras",
    "tip",
    "paid",
    "refunded",
    "balance",
    "open",
    "disputed",
    "taximeter",
    "corrected",
    "earned",
    "claimed",
];

/// The rides of a statement.
#[derive(Debug, Default, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub(super) struct FleetStatementQuery {
    /// Only rides that began at this time or later.
    #[param(format = DateTime)]
    from: Option<String>,
    /// Only rides that began before this time.
    #[param(format = DateTime)]
    to: Option<String>,
    /// The cars to leave out, with commas between their names.
    #[param(max_length = 16384)]
    without: Option<String>,
}

/// The rides of all cars that have ended with a sum, also those of retired cars, oldest first.
///
/// A free cancellation has no row. The answer is a table for spreadsheets, with sums in whole units, or JSON if `Accept`
/// asks for it. It is refused while the rides of a car cannot be read, unless `without` names that car.
#[utoipa::path(get, path = "/v1/statement", tag = "rides", params(FleetStatementQuery), responses(
    (status = 200, description = "The statement", content((String = "text/csv"), (FleetStatementJson = "application/json"))),
    (status = 409, description = "The books of a car are not whole", body = Problem)
))]
pub(super) async fn statement(
    Extension(fleet): Extension<Fleet>,
    headers: HeaderMap,
    Params(query): Params<FleetStatementQuery>,
) -> Result<Response, Problem> {
    let (from_ms, to_ms) = period(query.from.as_deref(), query.to.as_deref())?;
    let (mut cars, mut items) = (fleet.cars(), Vec::new());
    let without: Vec<&str> = query.without.iter().flat_map(|names| names.split_terminator(',')).collect();
    if let Some(unknown) = without.iter().find(|name| cars.iter().all(|car| car.name() != **name)) {
        return Err(Problem::new(Code::BadParameter, format!("without: the fleet has no car {unknown:?}")));
    }
    cars.retain(|car| !without.contains(&car.name()));
    for car in cars {
        items.extend(rows(&car, from_ms, to_ms).await.map_err(|why| {
            let name = car.name();
            Problem::new(
                Code::WrongState,
                format!("car {name}: {why}. To leave its rides out, add without={name}"),
            )
        })?);
        if items.len() > ROWS_MAX {
            let detail = format!("from, to: a statement holds {ROWS_MAX} rides; choose a shorter period");
            return Err(Problem::new(Code::BadParameter, detail));
        }
    }
    items.sort_by(|a, b| (&a.time, &a.ride_id).cmp(&(&b.time, &b.ride_id)));
    if accepts_json(&headers) {
        return Ok(Json(FleetStatementJson { items }).into_response());
    }
    Ok(csv(&HEADINGS, items, Row::cell))
}

async fn rows(car: &Car, from_ms: u64, to_ms: u64) -> Result<Vec<Row>, String> {
    let account = car.account()?;
    let plates = Plates::of(&account).map_err(|error| error.to_string())?;
    let rides = account.rides_of_period(from_ms, to_ms).await.map_err(|error| error.to_string())?;
    let row = |ride: &RideView| {
        let earned = RideEarnings::of(ride.clone()).filter(|earned| !earned.is_void());
        (earned.is_some() || ride.state == RideState::Unknown).then(|| Row {
            car: car.name().to_owned(),
            plate: plates.in_ride(ride.ride).to_owned(),
            ..Row::new(ride, earned.as_ref())
        })
    };
    Ok(rides.iter().filter_map(row).collect())
}
