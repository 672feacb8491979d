//! How a ride's balance stands in stored and sent JSON: `{"state": "rider_owes", "sum": {"amount": 684, "currency":
//! "EUR"}}`. A field takes part by `#[serde(with = "balance")]`.

use hailmesh_types::{Amount, Money};
use hailmesh_wire::Balance;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

#[derive(Serialize, Deserialize)]
struct Form {
    state: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    sum: Option<SumForm>,
}

#[derive(Serialize, Deserialize)]
struct SumForm {
    amount: u64,
    currency: String,
}

/// Writes a balance.
///
/// # Errors
/// Those of the serializer.
pub fn serialize<S: Serializer>(balance: &Balance, out: S) -> Result<S::Ok, S::Error> {
    let sum = balance
        .amount()
        .map(|sum| SumForm { amount: sum.amount.minor(), currency: sum.currency.to_string() });
    Form { state: balance.name().to_owned(), sum }.serialize(out)
}

/// Reads a balance. One that this release cannot read is unknown.
///
/// # Errors
/// When the value is no such object.
pub fn deserialize<'de, D: Deserializer<'de>>(input: D) -> Result<Balance, D::Error> {
    let Form { state, sum } = Form::deserialize(input)?;
    let read = |sum: SumForm| {
        Some(Money { amount: Amount::from_minor(sum.amount).ok()?, currency: sum.currency.parse().ok()? })
    };
    Ok(Balance::from_parts(&state, sum.and_then(read)).unwrap_or_default())
}
