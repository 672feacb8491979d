//! What a driver has earned. The app and the command line show these sums, and add none of their own.

use axum::Json;
use axum::extract::State;
use hailmesh_node::market::RideView;
use hailmesh_node::wire::RideState;
use hailmesh_types::{Amount, Role};
use serde::Deserialize;

use super::payment::cash_step;
use crate::app::App;
use crate::http::extract::Params;
use crate::http::problem::{Code, Problem};
use crate::json::to_json::summary_json;
use crate::types::{EarnedJson, EarnedRideJson, EarningsJson, Money, PeriodJson};

/// Most times in `split`: the midnights of a year.
const SPLITS_MAX: usize = 366;
/// Most rides that are listed; the sums count all.
const LISTED_MAX: usize = 500;
/// Rides that are read at a time. The app asks for a week after every event.
const PAGE_RIDES: usize = 100;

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
    let periods = starts.iter().map(|start| PeriodJson { from_ms: *start, totals: Vec::new() }).collect();
    let mut all = EarningsJson { totals: Vec::new(), periods, rides: Vec::new() };
    for ride in ended_rides(&app, from, to).await? {
        let Some(earned) = earned_by(&app, &ride).await? else { continue };
        let is_completed = ride.state == RideState::Completed;
        add(&mut all.totals, &earned, is_completed);
        if let Some(period) = all.periods.iter_mut().rfind(|period| period.from_ms <= earned.created_ms) {
            add(&mut period.totals, &earned, is_completed);
        }
        if all.rides.len() < LISTED_MAX {
            all.rides.push(earned);
        }
    }
    Ok(Json(all))
}

/// The beginning and the end of a period, ms.
pub(super) fn period(from: Option<&str>, to: Option<&str>) -> Result<(u64, u64), Problem> {
    let from = from.map_or(Ok(0), |text| millis("from", text))?;
    let to = to.map_or(Ok(u64::MAX), |text| millis("to", text))?;
    if to < from {
        return Err(Problem::new(Code::BadParameter, "to: expected a time after from"));
    }
    Ok((from, to))
}

/// The rides that this driver began in a period and that are over, newest first.
pub(super) async fn ended_rides(app: &App, from: u64, to: u64) -> Result<Vec<RideView>, Problem> {
    if app.node.role() != Some(Role::Driver) {
        return Err(Problem::new(Code::WrongRole, "only a driver has earnings and a statement"));
    }
    let counts = |ride: &RideView| {
        ride.role == Role::Driver && ride.state.is_over() && (from..to).contains(&ride.created.as_millis())
    };
    let (mut rides, mut before) = (Vec::new(), None);
    loop {
        let page = app.node.rides_page(before, PAGE_RIDES).await?;
        before = page.next.filter(|last| last.made().is_none_or(|made| made.as_millis() >= from));
        rides.extend(page.items.into_iter().filter(counts));
        if before.is_none() {
            return Ok(rides);
        }
    }
}

/// None for a ride that was never agreed.
async fn earned_by(app: &App, ride: &RideView) -> Result<Option<EarnedRideJson>, Problem> {
    let summary = summary_json(ride);
    let Some((_, currency)) = ride.fare.filter(|_| summary.cost.is_some() || summary.claimed.is_some())
    else {
        return Ok(None);
    };
    let notes = app.node.notes(ride.ride).await?;
    let [signed, claim] = [summary.cost, summary.claimed].map(|sum| sum.map_or(0, |sum| sum.amount));
    let paid = notes.paid.map(|paid| paid.amount.amount.minor());
    let total = signed.max(claim.min(paid.unwrap_or(0)));
    // What is rounded off a payment is no open claim, and no smaller tip.
    let step = cash_step(app, currency);
    let is_paid = |sum: u64| {
        let least = Amount::from_minor(sum).map_or(sum, |sum| step.round(sum).minor());
        paid.is_some_and(|paid| (least..=sum).contains(&paid))
    };
    let promised = notes.tip.minor();
    let tip = paid.filter(|_| !is_paid(total + promised)).map_or(promised, |paid| paid.saturating_sub(total));
    let claimed = if is_paid(claim) { 0 } else { claim.saturating_sub(total) };
    let money = |amount| Money { amount, currency: currency.to_string() };
    Ok(Some(EarnedRideJson {
        ride_id: summary.ride_id,
        name: summary.name,
        state: summary.state,
        created_ms: summary.created_ms,
        total: money(total),
        tip: money(tip),
        claimed: money(claimed),
    }))
}

fn add(totals: &mut Vec<EarnedJson>, ride: &EarnedRideJson, is_completed: bool) {
    let (rides, completed) =
        (u64::from(ride.total.amount + ride.claimed.amount > 0), u64::from(is_completed));
    match totals.iter_mut().find(|sum| sum.total.currency == ride.total.currency) {
        Some(sum) => {
            sum.rides += rides;
            sum.completed += completed;
            sum.total.amount += ride.total.amount;
            sum.tips.amount += ride.tip.amount;
            sum.claimed.amount += ride.claimed.amount;
        }
        None => {
            let [total, tips, claimed] = [&ride.total, &ride.tip, &ride.claimed].map(Money::clone);
            totals.push(EarnedJson { rides, completed, total, tips, claimed });
        }
    }
}

fn millis(name: &str, text: &str) -> Result<u64, Problem> {
    let time: jiff::Timestamp = text.parse().map_err(|_| {
        Problem::new(Code::BadParameter, format!("{name}: expected a time such as 2026-03-01T00:00:00Z"))
    })?;
    Ok(u64::try_from(time.as_millisecond()).unwrap_or(0))
}
