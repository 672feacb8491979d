//! Money as the node reads and shows it, so that no client needs rules of its own.

use axum::Json;
use hailmesh_types::{Currency, Message, Money, MoneyError};

use crate::http::extract::Params;
use crate::http::refusal::ApiRefusal;
use crate::schemas::{Code, MoneyQuery, Problem, ReadMoneyJson};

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
