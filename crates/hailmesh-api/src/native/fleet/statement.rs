//! One statement for all cars.

use axum::Json;
use axum::extract::Extension;
use axum::http::{HeaderMap, header};
use axum::response::{IntoResponse, Response};
use hailmesh_account::earnings::RideEarnings;
use hailmesh_account::{Car, Fleet, Plates};
use hailmesh_node::market::RideView;
use hailmesh_node::wire::RideState;
use jiff::civil::Date;
use jiff::tz::TimeZone;
use serde::Deserialize;

use crate::http::extract::{Params, accepts_json};
use crate::resources::earnings::period;
use crate::resources::table::csv;
use crate::schemas::{Code, FleetStatementJson, FleetStatementRowJson as Row, Problem};

/// Writes the columns with these headings as a workbook. The program brings it, so that the demo builds no library for it.
pub type WorkbookWriter = fn(&[&str], &[Row]) -> Result<Vec<u8>, String>;

const WORKBOOK_MEDIA_TYPE: &str = "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet";
/// Maximum number of rides in one statement.
const ROWS_MAX: usize = 500_000;

const HEADINGS: [&str; 31] = [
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
    "local_time",
    "driver",
    "paid_cash",
    "paid_transfer",
    "paid_card",
    "paid_account",
    "refunded_cash",
    "refunded_transfer",
    "refunded_card",
    "refunded_account",
];

/// The rides of a statement.
#[derive(Debug, Default, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub(super) struct FleetStatementQuery {
    /// Only rides that began at this time or later, or on this day or later, such as 2027-03-01.
    #[param(pattern = "^[0-9]{4}-[0-9]{2}-[0-9]{2}")]
    from: Option<String>,
    /// Only rides that began before this time, or up to and on this day.
    #[param(pattern = "^[0-9]{4}-[0-9]{2}-[0-9]{2}")]
    to: Option<String>,
    /// `xlsx` for a workbook, whose sums are numbers in every language.
    #[param(pattern = "^xlsx$")]
    format: Option<String>,
    /// The cars to leave out, with commas between their names.
    #[param(max_length = 16384)]
    without: Option<String>,
}

/// The rides of all cars that have ended with a sum, also those of retired cars, oldest first.
///
/// A free cancellation has no row. The answer is a table for spreadsheets, with sums in whole units, or JSON if `Accept`
/// asks for it. Days count in the zone of `driver.time_zone`, of the co-op, or else of the machine.
/// It is refused while the rides of a car cannot be read, unless `without` names that car.
#[utoipa::path(get, path = "/v1/statement", tag = "rides", params(FleetStatementQuery), responses(
    (status = 200, description = "The statement", content((String = "text/csv"), (FleetStatementJson = "application/json"),
        (Vec<u8> = "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet"))),
    (status = 409, description = "The books of a car are not whole", body = Problem)
))]
pub(super) async fn statement(
    Extension(fleet): Extension<Fleet>,
    Extension(write_workbook): Extension<WorkbookWriter>,
    headers: HeaderMap,
    Params(query): Params<FleetStatementQuery>,
) -> Result<Response, Problem> {
    if query.format.as_ref().is_some_and(|format| format != "xlsx") {
        return Err(Problem::new(Code::BadParameter, "format: expected xlsx"));
    }
    let (mut cars, mut items) = (fleet.cars(), Vec::new());
    let zone = match cars.iter().find_map(|car| car.account().ok()?.time_zone()) {
        Some(name) => {
            TimeZone::get(&name).map_err(|error| Problem::new(Code::WrongState, error.to_string()))?
        }
        None => TimeZone::system(),
    };
    let (from, to) = (
        query.from.map(|from| as_time(from, &zone, Ok)),
        query.to.map(|to| as_time(to, &zone, Date::tomorrow)),
    );
    let (from_ms, to_ms) = period(from.as_deref(), to.as_deref())?;
    let without: Vec<&str> = query.without.iter().flat_map(|names| names.split_terminator(',')).collect();
    if let Some(unknown) = without.iter().find(|name| cars.iter().all(|car| car.name() != **name)) {
        return Err(Problem::new(Code::BadParameter, format!("without: the fleet has no car {unknown:?}")));
    }
    cars.retain(|car| !without.contains(&car.name()));
    for car in cars {
        items.extend(rows(&car, from_ms, to_ms, &zone).await.map_err(|why| {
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
    if query.format.is_some() {
        let failed = |error: String| Problem::new(Code::Internal, error);
        let written = hailmesh_rt::spawn_blocking(move || write_workbook(&HEADINGS, &items)).await;
        let bytes = written.map_err(|it| failed(it.to_string()))?.map_err(failed)?;
        return Ok(([(header::CONTENT_TYPE, WORKBOOK_MEDIA_TYPE)], bytes).into_response());
    }
    if accepts_json(&headers) {
        let time_zone = zone.iana_name().map(str::to_owned);
        return Ok(Json(FleetStatementJson { items, time_zone }).into_response());
    }
    Ok(csv(&HEADINGS, items, Row::cell))
}

/// The midnight that a day stands for. Any other text stays as it is.
fn as_time(text: String, zone: &TimeZone, meant: fn(Date) -> Result<Date, jiff::Error>) -> String {
    let midnight =
        Date::strptime("%Y-%m-%d", &text).and_then(|day| meant(day)?.to_zoned_datetime(zone.clone()));
    midnight.map_or(text, |midnight| midnight.timestamp().to_string())
}

async fn rows(car: &Car, from_ms: u64, to_ms: u64, zone: &TimeZone) -> Result<Vec<Row>, String> {
    let account = car.account()?;
    let plates = Plates::of(&account).map_err(|error| error.to_string())?;
    let rides = account.rides_of_period(from_ms, to_ms).await.map_err(|error| error.to_string())?;
    let first_ms = rides.iter().map(|ride| ride.created.as_millis()).min().unwrap_or(u64::MAX);
    let shifts = account.driver_shifts_since(first_ms).await.map_err(|error| error.to_string())?;
    let row = |ride: &RideView| {
        let began =
            jiff::Timestamp::from_millisecond(ride.created.as_millis().cast_signed()).unwrap_or_default();
        let earned = RideEarnings::of(ride.clone()).filter(|earned| !earned.is_void());
        (earned.is_some() || ride.state == RideState::Unknown).then(|| Row {
            car: car.name().to_owned(),
            plate: plates.in_ride(ride.ride).to_owned(),
            local_time: zone.to_datetime(began).strftime("%Y-%m-%d %H:%M:%S").to_string(),
            driver: shifts.driver_at(ride.created.as_millis()).map(str::to_owned),
            ..Row::new(ride, earned.as_ref())
        })
    };
    Ok(rides.iter().filter_map(row).collect())
}
