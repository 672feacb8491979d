//! Converts between the types of the account and the JSON of the API.

use hailmesh_account::earnings::{RideEarnings, Totals};
use hailmesh_account::{self as account, ChosenDriver, PayeeCard, SavedPlace, UserDetails};
use hailmesh_types::Currency;

use crate::json::account::known_balance_json;
use crate::schemas::{
    Choice, ChosenJson, Code, DriverCardJson, EarnedJson, EarnedRideJson, MeJson, Money, Problem,
    SavedPlaceJson,
};

impl From<account::Error> for Problem {
    fn from(error: account::Error) -> Self {
        let code = match error {
            account::Error::Node(error) => return error.into(),
            account::Error::NoCoop | account::Error::NotFound(_) => Code::NotFound,
            account::Error::KeyReused { .. } => Code::IdempotencyKeyReused,
            account::Error::WrongRole(_) => Code::WrongRole,
            account::Error::BadValue(_) => Code::BadValue,
            account::Error::WrongState(_) => Code::WrongState,
            account::Error::Storage(_) => Code::StoreUnavailable,
            _ => Code::Internal,
        };
        Self::with_message(code, error.message())
    }
}

pub(crate) fn me_json(details: UserDetails) -> MeJson {
    let UserDetails { name, phone, places, recent, seen, favourites } = details;
    let place = |SavedPlace { label, name, lat, lon }| SavedPlaceJson { label, name, lat, lon };
    let [places, recent] = [places, recent].map(|list| list.into_iter().map(place).collect());
    MeJson { name, phone, places, recent, seen, favourites }
}

pub(crate) fn details_from_json(json: MeJson) -> UserDetails {
    let MeJson { name, phone, places, recent, seen, favourites } = json;
    let place = |SavedPlaceJson { label, name, lat, lon }| SavedPlace { label, name, lat, lon };
    let [places, recent] = [places, recent].map(|list| list.into_iter().map(place).collect());
    UserDetails { name, phone, places, recent, seen, favourites }
}

pub(crate) fn card_json(PayeeCard { code, phone }: PayeeCard) -> DriverCardJson {
    DriverCardJson { code, phone }
}

pub(crate) fn card_from_json(DriverCardJson { code, phone }: DriverCardJson) -> PayeeCard {
    PayeeCard { code, phone }
}

pub(crate) fn chosen_json(ChosenDriver { key, choice, name, plate }: ChosenDriver) -> ChosenJson {
    let choice = match choice {
        account::Choice::Favourite => Choice::Favourite,
        account::Choice::Blocked => Choice::Blocked,
    };
    ChosenJson { key, choice, name, plate }
}

pub(crate) const fn choice_from_json(choice: Choice) -> account::Choice {
    match choice {
        Choice::Favourite => account::Choice::Favourite,
        Choice::Blocked => account::Choice::Blocked,
    }
}

pub(crate) fn earned_ride_json(earned: &RideEarnings) -> EarnedRideJson {
    let RideEarnings { ride, currency, .. } = earned;
    let [total, tip, claimed] = sums(*currency, [earned.total, earned.tip, earned.claimed]);
    EarnedRideJson {
        ride_id: ride.ride.to_string(),
        name: ride.name.clone(),
        state: ride.state.name().to_owned(),
        created_ms: ride.created.as_millis(),
        total,
        tip,
        claimed,
        driver_signed: earned.is_driver_signed,
        taximeter: earned.is_by_taximeter,
        corrected: earned.is_corrected,
        stars: earned.stars,
        balance: known_balance_json(earned.balance),
    }
}

pub(crate) fn earned_json(totals: &Totals) -> EarnedJson {
    let [total, tips, claimed] = sums(totals.currency, [totals.total, totals.tips, totals.claimed]);
    let [driver_signed, by_taximeter, taximeter_sum, corrected, left_to_pay, to_refund] = [
        totals.driver_signed,
        totals.by_taximeter,
        totals.taximeter_sum,
        totals.corrected,
        totals.left_to_pay,
        totals.to_refund,
    ]
    .map(|amount| (amount > 0).then(|| Money { amount, ..total.clone() }));
    let Totals { rides, completed, .. } = *totals;
    EarnedJson {
        rides,
        completed,
        total,
        tips,
        claimed,
        driver_signed,
        by_taximeter,
        taximeter_sum,
        corrected,
        left_to_pay,
        to_refund,
    }
}

fn sums(currency: Currency, amounts: [u64; 3]) -> [Money; 3] {
    amounts.map(|amount| Money { amount, currency: currency.to_string() })
}
