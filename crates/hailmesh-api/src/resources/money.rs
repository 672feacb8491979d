//! Money as the node reads and shows it, so that no client needs rules of its own.

use axum::Json;
use axum::extract::State;
use hailmesh_types::{Currency, Message, Money, MoneyError};
use serde::Deserialize;
use utoipa::IntoParams;

use crate::app::App;
use crate::http::extract::{Params, RidePath, TaximeterQuery};
use crate::http::refusal::ApiRefusal;
use crate::json::from_json::{completion_from_json, reading_from_query, total_from_query};
use crate::json::to_json::{money, sum_json};
use crate::schemas::{Code, CompleteJson, MoneyQuery, Problem, ReadMoneyJson, TotalJson};

/// Maximum length in characters of a typed amount.
const TYPED_CHARACTERS_MAX: usize = 64;

/// Parses an amount that a user has typed, by the same rules as the command line.
#[utoipa::path(get, path = "/v1/money", tag = "app", params(MoneyQuery), responses(
    (status = 200, body = ReadMoneyJson),
    (status = 400, description = "No amount in that currency, or one that can mean two", body = Problem)
))]
pub(crate) async fn read(Params(query): Params<MoneyQuery>) -> Result<Json<ReadMoneyJson>, Problem> {
    let bad = |why: Message| Problem::with_message(Code::BadParameter, why);
    if query.typed.chars().count() > TYPED_CHARACTERS_MAX {
        return Err(bad(Message::plain(format!(
            "typed: expected at most {TYPED_CHARACTERS_MAX} characters"
        ))));
    }
    let currency: Currency = query.currency.parse().map_err(|error: MoneyError| bad(error.into()))?;
    let money = Money::read(&query.typed, Some(currency)).map_err(|error| bad(error.into()))?;
    if money.currency != currency {
        return Err(bad(ApiRefusal::OtherCurrency { sum: money, currency }.into()));
    }
    Ok(Json(ReadMoneyJson {
        amount: money.amount.minor(),
        currency: query.currency,
        digits: currency.digits(),
        text: money.to_string(),
    }))
}

/// The parts of a total, minor units.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct TotalQuery {
    /// ISO 4217.
    currency: String,
    /// The fare or the fee.
    fare: u64,
    /// Tolls and other additions.
    extra: Option<u64>,
}

/// Adds up the total of a correction, and rounds it as the node does. Nothing is signed.
#[utoipa::path(get, path = "/v1/money/total", tag = "app", params(TotalQuery), responses(
    (status = 200, body = TotalJson),
    (status = 400, description = "No such currency, or a sum is too large", body = Problem)
))]
pub(crate) async fn total(
    State(app): State<App>,
    Params(query): Params<TotalQuery>,
) -> Result<Json<TotalJson>, Problem> {
    let bad = |error: MoneyError| Problem::with_message(Code::BadParameter, error);
    let currency: Currency = query.currency.parse().map_err(bad)?;
    let exact = total_from_query(query.fare.saturating_add(query.extra.unwrap_or(0)))?;
    let [total, exact] =
        [app.account.cash_step(currency).round(exact), exact].map(|amount| money(amount, currency));
    Ok(Json(TotalJson { total, exact }))
}

/// The figures of a bill, as in `complete`.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub(crate) struct PreviewQuery {
    /// The sum that the taximeter shows, minor units.
    meter: Option<u64>,
    /// Distance driven, metres.
    dist_m: Option<u32>,
    /// Tolls and agreed additions, minor units.
    extra: Option<u64>,
    /// What the driver takes off the fare, minor units.
    discount: Option<u64>,
}

/// The total that a bill with these figures would have now. Nothing is signed. For drivers.
#[utoipa::path(get, path = "/v1/rides/{id}/bill-preview", tag = "rides", params(("id" = String, Path, description = "Ride id"), PreviewQuery),
    responses((status = 200, body = TotalJson), (status = 404, body = Problem, description = "No such ride"), (status = 409, body = Problem, description = "No such bill can be sent"),
        (status = 422, body = Problem, description = "A sum is too large")))]
pub(crate) async fn preview_bill(
    State(app): State<App>,
    RidePath(ride): RidePath,
    Params(PreviewQuery { meter, dist_m, extra, discount }): Params<PreviewQuery>,
) -> Result<Json<TotalJson>, Problem> {
    let reading = reading_from_query(&TaximeterQuery { meter, sure: None })?;
    let figures = completion_from_json(&CompleteJson { dist_m, ride_time_ms: None, extra, discount })?;
    let [total, exact] = app.node.preview_bill(ride, reading, figures).await?.map(sum_json);
    Ok(Json(TotalJson { total, exact }))
}
