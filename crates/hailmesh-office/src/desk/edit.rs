//! A clerk's edit changes only what the clerk has changed, so that it undoes no edit of another clerk.

use hailmesh_coop::booking::{BookingId, Desk, Order, Place};
use hailmesh_types::Timestamp;
use serde_json::{Value, json};

use super::DeskService;
use super::changes::ClerkAct;
use crate::bookings::short_id;
use crate::error::{OfficeError, Result};
use crate::messages::{Action, AuditDetail, DeskRefusal};
use crate::time::{column, shown};
use crate::{Office, now};

const TIME_FIELD: &str = "pickup_at";
/// Each field of an order, with its name in the audit log. The log outlasts a booking, so it has no details.
const FIELDS: [(&str, &str); 13] = [
    (TIME_FIELD, "time"),
    ("from", "pickup"),
    ("via", "stops"),
    ("to", "destination"),
    ("class", "vehicle"),
    ("seats", "seats"),
    ("name", "name"),
    ("phone", "phone"),
    ("note", "note"),
    ("features", "terms"),
    ("max_fare", "terms"),
    ("allows_next_ride", "terms"),
    ("allows_taximeter", "terms"),
];

impl DeskService {
    /// Applies what differs between the order that a clerk has seen and the one that it wants.
    pub(super) async fn edit(
        &self,
        clerk: Office,
        id: BookingId,
        seen: Option<&Order>,
        wanted: &Order,
    ) -> Result<()> {
        let before = self.booking(id).await?;
        let mut order = merged(&before.order, seen.unwrap_or(&before.order), wanted)?;
        self.phones().clean(&mut order).map_err(OfficeError::invalid)?;
        let pickup_at = order.pickup_at.and_then(|ms| Timestamp::from_millis(ms).ok()).unwrap_or_else(now);
        let clock = self.office.town_clock().unwrap_or_default();
        let change = |(field, part)| {
            if field == TIME_FIELD {
                let [before, after] = [before.status.pickup_at, pickup_at]
                    .map(|at| clock.wall(shown(column(at))).strftime("%F %R").to_string());
                AuditDetail::PickupTime { before, after }
            } else {
                AuditDetail::OrderPart { part }
            }
        };
        let mut changes: Vec<_> = differences(&before.order, &order).into_iter().map(change).collect();
        changes.dedup();
        if changes.is_empty() {
            return Ok(());
        }
        let quote = self.quote(&order).await?;
        let detail = AuditDetail::BookingEdit { booking: short_id(id), changes };
        let edit = |desk: &mut Desk| {
            if desk.get(id).is_some_and(|present| !differences(&present.order, &before.order).is_empty()) {
                return Err(OfficeError::conflict(DeskRefusal::EditedMeanwhile));
            }
            desk.edit(now(), id, order, quote).map_err(OfficeError::invalid)?;
            self.office.review_time_zone(desk);
            Ok(())
        };
        self.change_as(ClerkAct { detail, ..ClerkAct::new(clerk, Action::EditedBooking, id) }, edit).await
    }
}

/// The present order with the clerk's changes, unless another clerk has given one of those fields another value.
fn merged(present: &Order, seen: &Order, wanted: &Order) -> Result<Order> {
    let (mut merged, values) = (json!(present), json!(wanted));
    for field in differences(seen, wanted) {
        if [seen, wanted].iter().all(|order| differences(order, present).contains(&field)) {
            return Err(OfficeError::conflict(DeskRefusal::EditedMeanwhile));
        }
        // A flag that is off is left out.
        merged[field.0] = values.get(field.0).cloned().unwrap_or(Value::Bool(false));
    }
    serde_json::from_value(merged).map_err(|_| OfficeError::damaged("a booking"))
}

/// The entries of [`FIELDS`] in which two orders differ.
fn differences(first: &Order, second: &Order) -> Vec<(&'static str, &'static str)> {
    let [first, second] = [first, second].map(comparable);
    FIELDS.into_iter().filter(|(field, _)| first[*field] != second[*field]).collect()
}

/// An order with its places to a centimetre, since a coordinate can lose its last digit in JSON.
fn comparable(order: &Order) -> Value {
    let mut order = order.clone();
    for Place { lat, lon, .. } in [&mut order.from, &mut order.to].into_iter().chain(&mut order.via) {
        [*lat, *lon] = [*lat, *lon].map(|degrees| (degrees * 1e7).round());
    }
    json!(order)
}
