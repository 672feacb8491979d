//! Converts the small values that many answers share.

use hailmesh_node::wire::VehicleCard;
use hailmesh_types::{Amount, Currency, Timestamp};

use crate::schemas::{Money, VehicleJson};

/// RFC 3339 UTC with milliseconds.
pub(crate) fn time(at: Timestamp) -> String {
    let ms = i64::try_from(at.as_millis()).unwrap_or(i64::MAX);
    match jiff::Timestamp::from_millisecond(ms) {
        Ok(at) => format!("{at:.3}"),
        // Times of the protocol end in 2099, so this never happens.
        Err(_) => String::new(),
    }
}

pub(crate) fn money(amount: Amount, currency: Currency) -> Money {
    Money { amount: amount.minor(), currency: currency.to_string() }
}

pub(crate) fn sum_json(sum: hailmesh_types::Money) -> Money {
    money(sum.amount, sum.currency)
}

pub(crate) fn vehicle(card: &VehicleCard) -> VehicleJson {
    VehicleJson {
        plate: card.plate.to_string(),
        model: card.model.to_string(),
        colour: card.colour.to_string(),
    }
}
