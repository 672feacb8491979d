//! The row of a ride, and the tables for spreadsheets that are made of such rows.

use axum::http::header;
use axum::response::{IntoResponse, Response};
use hailmesh_account::earnings::RideEarnings;
use hailmesh_node::market::RideView;
use hailmesh_node::wire::{MovementKind, PaymentMethod};
use hailmesh_types::{Amount, Money, csv_field};

use crate::json::account::known_balance_json;
use crate::json::values::{money, sum_json, time};
use crate::schemas::{self, FleetStatementRowJson as Row};

impl Row {
    /// The row of a ride, without what only a fleet knows. Its sums are those of the ride's earnings, if it has any.
    pub(crate) fn new(ride: &RideView, earned: Option<&RideEarnings>) -> Self {
        let sum = |minor: fn(&RideEarnings) -> u64| {
            earned
                .map(|earned| schemas::Money { amount: minor(earned), currency: earned.currency.to_string() })
        };
        let account = ride.account.as_ref();
        let balance = account.and_then(|account| known_balance_json(account.balance));
        let moved = |kind: MovementKind, method: PaymentMethod| {
            let account = account?;
            let alike = account
                .movements
                .iter()
                .filter(|it| it.kind == kind && it.method.unwrap_or(PaymentMethod::Cash) == method);
            let amount =
                alike.fold(Amount::ZERO, |total, movement| total.saturating_add(movement.sum.amount));
            (amount > Amount::ZERO).then(|| money(amount, account.currency()))
        };
        Self {
            time: time(ride.created),
            car: String::new(),
            plate: String::new(),
            ride: ride.name.clone(),
            ride_id: ride.ride.to_string(),
            agreement: ride.agreement.map(|id| id.to_string()),
            state: ride.state.name().to_owned(),
            currency: ride.fare.map_or_default(|(_, currency)| currency.to_string()),
            total: sum(|earned| earned.total + earned.claimed),
            earned: sum(|earned| earned.total),
            claimed: sum(|earned| earned.claimed),
            signed_by_rider: earned.is_some_and(|earned| !earned.is_driver_signed && earned.claimed == 0),
            extras: account
                .and_then(|account| account.owed)
                .map(|owed| money(owed.extras, owed.total.currency)),
            tip: account.map(|account| sum_json(account.tip)),
            paid: account.and_then(|account| account.paid().map(sum_json)),
            refunded: account.and_then(|account| account.refunded().map(sum_json)),
            open: balance.as_ref().and_then(|balance| balance.sum.clone()),
            balance: balance.map(|balance| balance.state),
            disputed: !ride.disputes.is_empty(),
            taximeter: earned.map_or(ride.details.is_by_taximeter, |earned| earned.is_by_taximeter),
            corrected: account.is_some_and(|account| account.is_corrected),
            local_time: String::new(),
            driver: None,
            paid_cash: moved(MovementKind::Payment, PaymentMethod::Cash),
            paid_transfer: moved(MovementKind::Payment, PaymentMethod::Transfer),
            paid_card: moved(MovementKind::Payment, PaymentMethod::Card),
            paid_account: moved(MovementKind::Payment, PaymentMethod::Account),
            refunded_cash: moved(MovementKind::Refund, PaymentMethod::Cash),
            refunded_transfer: moved(MovementKind::Refund, PaymentMethod::Transfer),
            refunded_card: moved(MovementKind::Refund, PaymentMethod::Card),
            refunded_account: moved(MovementKind::Refund, PaymentMethod::Account),
        }
    }

    /// The sum under a heading.
    #[must_use]
    pub fn sum(&self, heading: &str) -> Option<&schemas::Money> {
        match heading {
            "total" => self.total.as_ref(),
            "earned" => self.earned.as_ref(),
            "claimed" => self.claimed.as_ref(),
            "extras" => self.extras.as_ref(),
            "tip" => self.tip.as_ref(),
            "paid" => self.paid.as_ref(),
            "refunded" => self.refunded.as_ref(),
            "open" => self.open.as_ref(),
            "paid_cash" => self.paid_cash.as_ref(),
            "paid_transfer" => self.paid_transfer.as_ref(),
            "paid_card" => self.paid_card.as_ref(),
            "paid_account" => self.paid_account.as_ref(),
            "refunded_cash" => self.refunded_cash.as_ref(),
            "refunded_transfer" => self.refunded_transfer.as_ref(),
            "refunded_card" => self.refunded_card.as_ref(),
            "refunded_account" => self.refunded_account.as_ref(),
            _ => None,
        }
    }

    /// The cell under a heading, with sums in whole units. It is none where the value is unknown.
    #[must_use]
    pub fn cell(&self, heading: &str) -> Option<String> {
        match heading {
            "time" => Some(self.time.clone()),
            "car" => Some(self.car.clone()),
            "plate" => Some(self.plate.clone()),
            "ride" => self.ride.clone(),
            "ride_id" => Some(self.ride_id.clone()),
            "agreement" => self.agreement.clone(),
            "state" => Some(self.state.clone()),
            "currency" => Some(self.currency.clone()),
            "signed_by_rider" => self.total.as_ref().map(|_| self.signed_by_rider.to_string()),
            "balance" => self.balance.clone(),
            "disputed" => Some(self.disputed.to_string()),
            "taximeter" => Some(self.taximeter.to_string()),
            "corrected" => Some(self.corrected.to_string()),
            "local_time" => Some(self.local_time.clone()),
            "driver" => self.driver.clone(),
            _ => {
                let sum = self.sum(heading)?;
                Some(
                    Money {
                        amount: Amount::from_minor(sum.amount).ok()?,
                        currency: sum.currency.parse().ok()?,
                    }
                    .number(),
                )
            }
        }
    }
}

/// A table for spreadsheets. It has a column for each heading, whatever its rows hold.
pub(crate) fn csv<R>(
    headings: &[&str],
    rows: impl IntoIterator<Item = R>,
    cell: impl Fn(&R, &str) -> Option<String>,
) -> Response {
    let mut table = headings.join(",") + "\n";
    for row in rows {
        let field = |heading: &&str| csv_field(&cell(&row, heading).unwrap_or_default()).into_owned();
        table += &Vec::from_iter(headings.iter().map(field)).join(",");
        table.push('\n');
    }
    ([(header::CONTENT_TYPE, "text/csv; charset=utf-8")], table).into_response()
}
