//! Converts fares and corrections to JSON.

use hailmesh_node::market::{Corrections, Fare, OtherCar, PossibleAction, RideView};
use hailmesh_node::wire::RideEnding;
use hailmesh_types::{Currency, Role};

use super::account::account_json;
use super::values::{money, sum_json, vehicle};
use crate::schemas::{CorrectionJson, EndingJson, OtherCarJson, PriceJson};

pub(crate) fn price_json(fare: &Fare) -> PriceJson {
    PriceJson {
        basis: fare.basis.name().to_owned(),
        sum: fare.sum.map(sum_json),
        period: fare.period.clone(),
    }
}

pub(crate) fn action_names(actions: &[PossibleAction]) -> Vec<String> {
    actions.iter().map(|action| action.name().to_owned()).collect()
}

/// The corrections of a ride's own car. The other side of a booked ride's driver is the co-op's desk.
pub(crate) fn ride_correction_json(ride: &RideView) -> CorrectionJson {
    let is_with_desk = ride.role == Role::Driver && ride.details.pickup_at.is_some();
    correction_json(&ride.details.corrections, ride.fare.map(|(_, currency)| currency), is_with_desk)
}

/// The corrections of an agreement with this currency.
fn correction_json(
    corrections: &Corrections,
    currency: Option<Currency>,
    is_with_desk: bool,
) -> CorrectionJson {
    let ending_json = |ending: Option<RideEnding>, by_coop| {
        let (ending, currency) = ending.zip(currency)?;
        let [total, extras] = [ending.total, ending.extras].map(|amount| money(amount, currency));
        Some(EndingJson { took_place: ending.took_place, total, extras, by_coop })
    };
    CorrectionJson {
        signed: ending_json(corrections.signed, is_with_desk),
        asked: ending_json(corrections.asked, is_with_desk),
        proposed: ending_json(corrections.proposed, false),
        declined: ending_json(corrections.declined, false),
        before: corrections.before.map(sum_json),
    }
}

/// Without `reveal` the car has no plate.
pub(crate) fn other_car_json(car: &OtherCar, reveal: bool) -> OtherCarJson {
    OtherCarJson {
        agreement: car.agreement.to_string(),
        name: car.name.clone(),
        vehicle: car.vehicle.as_ref().filter(|_| reveal).map(|card| vehicle(card.expose())),
        state: car.state.name().to_owned(),
        boarding: car.boarding.name().to_owned(),
        price: price_json(&car.fare),
        paid: car.account.paid().map(sum_json),
        account: Some(account_json(&car.account)),
        correction: correction_json(&car.corrections, Some(car.account.currency()), false),
        actions: action_names(&car.actions),
    }
}
