//! Converts the small values that many answers share.

use hailmesh_node::wire::VehicleCard;
use hailmesh_types::{Amount, Currency};

use crate::schemas::{Money, VehicleJson};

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
