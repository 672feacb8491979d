//! What a driver has earned, by period.

use axum::Json;
use axum::extract::State;
use hailmesh_account::earnings::{RideEarnings, totals};
use serde::Deserialize;

use crate::account_json::{earned_json, earned_ride_json};
use crate::app::App;
use crate::http::extract::Params;
use crate::schemas::{Code, EarnedJson, EarningsJson, PeriodJson, Problem};

/// Maximum number of times in `split`: the midnights of a year.
const SPLITS_MAX: usize = 366;
/// Maximum number of rides that are listed; the sums count all.
const LISTED_RIDES_MAX: usize = 500;

/// The rides that count, and how they are grouped.
#[derive(Debug, Default, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub(crate) struct EarningsQuery {
    /// Only rides that began at this time or later.
    #[param(format = DateTime)]
    from: Option<String>,
    /// Only rides that began before this time.
    #[param(format = DateTime)]
    to: Option<String>,
    /// Times at which a further period begins, such as local midnights: at most 366, ascending, with commas between.
    #[param(max_length = 16384)]
    split: Option<String>,
}

/// What a driver has earned, with tips and open claims apart. A fare or fee counts once the rider has signed it,
/// also if it is disputed. A claim that only the driver has signed counts as far as the driver has received it.
#[utoipa::path(get, path = "/v1/earnings", tag = "rides", params(EarningsQuery), responses(
    (status = 200, body = EarningsJson),
    (status = 409, description = "This node is no driver", body = Problem)
))]
pub(crate) async fn earnings(
    State(app): State<App>,
    Params(query): Params<EarningsQuery>,
) -> Result<Json<EarningsJson>, Problem> {
    let (from, to) = period(query.from.as_deref(), query.to.as_deref())?;
    let splits =
        query.split.iter().flat_map(|times| times.split_terminator(',')).map(|time| millis("split", time));
    let starts = [Ok(from)].into_iter().chain(splits).collect::<Result<Vec<u64>, _>>()?;
    if starts.len() > SPLITS_MAX + 1 || !starts.iter().chain([&to]).is_sorted() {
        let detail = format!("split: expected at most {SPLITS_MAX} ascending times between from and to");
        return Err(Problem::new(Code::BadParameter, detail));
    }
    let (from, _) = app.shown_part((from, to));
    let rides = app.account.earnings(from, to).await?;
    let ends = starts.iter().skip(1).chain([&to]);
    let periods = starts.iter().zip(ends).map(|(&from_ms, &to_ms)| {
        let within =
            rides.iter().filter(|earned| (from_ms..to_ms).contains(&earned.ride.created.as_millis()));
        PeriodJson { from_ms, totals: totals_json(within) }
    });
    Ok(Json(EarningsJson {
        totals: totals_json(&rides),
        periods: periods.collect(),
        rides: rides.iter().take(LISTED_RIDES_MAX).map(earned_ride_json).collect(),
    }))
}

fn totals_json<'a>(rides: impl IntoIterator<Item = &'a RideEarnings>) -> Vec<EarnedJson> {
    totals(rides).iter().map(earned_json).collect()
}

/// The beginning and the end of a period, ms.
pub(crate) fn period(from: Option<&str>, to: Option<&str>) -> Result<(u64, u64), Problem> {
    let from = from.map_or(Ok(0), |text| millis("from", text))?;
    let to = to.map_or(Ok(u64::MAX), |text| millis("to", text))?;
    if to < from {
        return Err(Problem::new(Code::BadParameter, "to: expected a time after from"));
    }
    Ok((from, to))
}

fn millis(name: &str, text: &str) -> Result<u64, Problem> {
    let time: jiff::Timestamp = text.parse().map_err(|_| {
        Problem::new(Code::BadParameter, format!("{name}: expected a time such as 2026-03-01T00:00:00Z"))
    })?;
    Ok(u64::try_from(time.as_millisecond()).unwrap_or(0))
}
