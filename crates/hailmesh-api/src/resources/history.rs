//! Exports all rides, and erases other people's contact details from them.

use std::collections::BTreeMap;

use axum::Json;
use axum::extract::{Extension, State};
use axum::http::{HeaderMap, header};
use axum::response::{IntoResponse, Response};
use hailmesh_node::RIDES_MAX;
use hailmesh_node::contacts::EndedRides;
use hailmesh_types::{Amount, Money, Role, Timestamp, csv_field};

use super::earnings::period;
use crate::app::App;
use crate::auth::Caller;
use crate::auth::Scope;
use crate::http::extract::{Params, accepts_json};
use crate::schemas::{self, Code, EraseQuery, ErasedJson, ExportJson, ExportQuery, Point, Problem, RideJson};

/// The heading of a column, and its value for a ride.
pub(crate) type Column<Row = RideJson> = (&'static str, fn(&Row) -> Option<String>);

const COLUMNS: [Column; 9] = [
    ("time", |ride| Some(ride.created.clone())),
    ("ride", |ride| ride.summary.name.clone()),
    ("total", |ride| number(total(ride)?)),
    ("currency", |ride| total(ride).map(|total| total.currency.clone())),
    ("signed_by_rider", |ride| total(ride).map(|_| ride.summary.claimed.is_none().to_string())),
    ("disputed", |ride| Some(ride.summary.disputed.to_string())),
    ("state", |ride| Some(ride.summary.state.clone())),
    ("role", |ride| Some(ride.summary.role.clone())),
    ("ride_id", |ride| Some(ride.summary.ride_id.clone())),
];

const PERSONAL_COLUMNS: [Column; 8] = [
    ("pickup", |ride| ride.pickup.map(place)),
    ("destination", |ride| ride.drop.map(place)),
    ("name", |ride| Some(ride.contact.as_ref()?.name.clone())),
    ("phone", |ride| Some(ride.contact.as_ref()?.phone.clone())),
    ("note", |ride| Some(ride.contact.as_ref()?.note.clone())),
    ("plate", |ride| Some(ride.vehicle.as_ref()?.plate.clone())),
    ("model", |ride| Some(ride.vehicle.as_ref()?.model.clone())),
    ("colour", |ride| Some(ride.vehicle.as_ref()?.colour.clone())),
];

const ACCOUNT_COLUMNS: [Column; 7] = [
    ("tip", |ride| number(&ride.account.as_ref()?.tip)),
    ("paid", |ride| number(ride.account.as_ref()?.paid.as_ref()?)),
    ("refunded", |ride| number(ride.account.as_ref()?.refunded.as_ref()?)),
    ("balance", |ride| Some(ride.summary.balance.as_ref()?.state.clone())),
    ("open", |ride| number(ride.summary.balance.as_ref()?.sum.as_ref()?)),
    ("extras", |ride| number(extras(ride)?)),
    ("agreement", |ride| ride.summary.agreement.clone()),
];

const ORDER_COLUMN: Column = ("order_key", |ride| ride.order_key.clone());
const TAXIMETER_COLUMN: Column = ("taximeter", |ride| Some(ride.taximeter.to_string()));
const CORRECTED_COLUMN: Column = ("corrected", |ride| Some(ride.corrected.to_string()));

/// The rides of this node, newest first, however many: a table for spreadsheets, or JSON if `Accept` asks for
/// it. Sums in the table are in whole units. If a fare came from a taximeter, the table has a further column `taximeter`,
/// and if an ending was corrected, a column `corrected`. The last columns are `tip`, `paid`, `refunded`, the state of the
/// `balance`, the sum that is `open`, the `extras` in the total, the `agreement`, which is the same in the other side's books, and the
/// `order_key`.
#[utoipa::path(get, path = "/v1/export", tag = "rides", params(ExportQuery), responses(
    (status = 200, description = "All rides", content((String = "text/csv"), (ExportJson = "application/json")))
))]
pub(crate) async fn export(
    State(app): State<App>,
    Extension(Caller(scope)): Extension<Caller>,
    headers: HeaderMap,
    Params(query): Params<ExportQuery>,
) -> Result<Response, Problem> {
    let reveal = scope != Scope::Read && query.anonymous != Some(true);
    let (from_ms, to_ms) = period(query.from.as_deref(), query.to.as_deref())?;
    let has_orders = reveal && app.node.role() == Some(Role::Rider);
    let mut keys =
        if has_orders { app.account.orders().await.keys_by_ride().await? } else { BTreeMap::new() };
    let (mut items, mut before) = (Vec::new(), None);
    loop {
        let page = app.node.rides_page(before, RIDES_MAX).await?;
        // An old ride that is still open comes with the first page, and again on its own.
        let own = page.items.iter().filter(|ride| page.next.is_none_or(|last| ride.ride >= last));
        let wanted = own.filter(|ride| (from_ms..to_ms).contains(&ride.created.as_millis()));
        items.extend(
            wanted.map(|ride| RideJson { order_key: keys.remove(&ride.ride), ..RideJson::new(ride, reveal) }),
        );
        before = page.next;
        if before.is_none() {
            break;
        }
    }
    if accepts_json(&headers) {
        return Ok(Json(ExportJson { items }).into_response());
    }
    Ok(csv(&columns(&items, reveal), &items))
}

/// Erases other people's contact details from rides that have ended: name, phone and note on a driver's node,
/// the vehicle on a rider's. Rides, places, totals and receipts stay.
#[utoipa::path(delete, path = "/v1/contacts", tag = "rides", params(EraseQuery), responses(
    (status = 200, body = ErasedJson),
    (status = 404, description = "No such ride", body = Problem),
    (status = 409, description = "The ride has not ended", body = Problem)
))]
pub(crate) async fn erase(
    State(app): State<App>,
    Params(query): Params<EraseQuery>,
) -> Result<Json<ErasedJson>, Problem> {
    let bad = |what: String| Problem::new(Code::BadParameter, what);
    let rides = match (query.ride_id, query.older_than_ms) {
        (Some(_), Some(_)) => return Err(bad("expected ride_id or older_than_ms, not both".to_owned())),
        (Some(ride), None) => {
            EndedRides::One(ride.parse().map_err(|error| bad(format!("ride_id: {error}")))?)
        }
        (None, Some(age)) => EndedRides::Before(
            Timestamp::from_millis(app.node.now().await?.as_millis().saturating_sub(age))
                .unwrap_or(Timestamp::MIN),
        ),
        (None, None) => EndedRides::All,
    };
    let before = match rides {
        EndedRides::All => Some(Timestamp::MAX),
        EndedRides::Before(time) => Some(time),
        _ => None,
    };
    let rides = match (rides, app.account.desk()) {
        (EndedRides::One(ride), Ok(desk)) if desk.ride(ride, |copy| copy.ended_ms).flatten().is_some() => {
            desk.erase_contacts_of(ride).await.map(|()| 1)?
        }
        (rides, _) => app.node.erase_contacts(rides).await? as u64,
    };
    if let (Ok(desk), Some(before)) = (app.account.desk(), before) {
        desk.erase_contacts(before).await?;
    }
    if app.node.losses().has_earlier_store {
        return Err(Problem::with_message(
            Code::WrongState,
            hailmesh_account::AccountRefusal::EarlierStoreNotErased,
        ));
    }
    Ok(Json(ErasedJson { rides, forget_contacts_after: app.node.retention().to_string() }))
}

fn columns(rides: &[RideJson], reveal: bool) -> Vec<Column> {
    let taximeter = rides.iter().any(|ride| ride.taximeter).then_some(TAXIMETER_COLUMN);
    let corrected = rides.iter().any(|ride| ride.corrected).then_some(CORRECTED_COLUMN);
    let personal = PERSONAL_COLUMNS.into_iter().filter(|_| reveal);
    let last = ACCOUNT_COLUMNS.into_iter().chain(reveal.then_some(ORDER_COLUMN));
    COLUMNS.into_iter().chain(personal).chain(taximeter).chain(corrected).chain(last).collect()
}

/// A table for spreadsheets.
pub(crate) fn csv<Row>(columns: &[Column<Row>], rows: &[Row]) -> Response {
    let line = |fields: Vec<String>| fields.join(",") + "\n";
    let field = |value: Option<String>| csv_field(&value.unwrap_or_default()).into_owned();
    let mut table = line(columns.iter().map(|(heading, _)| (*heading).to_owned()).collect());
    table.extend(rows.iter().map(|row| line(columns.iter().map(|(_, value)| field(value(row))).collect())));
    ([(header::CONTENT_TYPE, "text/csv; charset=utf-8")], table).into_response()
}

pub(crate) fn total(ride: &RideJson) -> Option<&schemas::Money> {
    ride.summary.claimed.as_ref().or(ride.summary.cost.as_ref())
}

pub(crate) fn extras(ride: &RideJson) -> Option<&schemas::Money> {
    Some(&ride.account.as_ref()?.owed.as_ref()?.extras)
}

pub(crate) fn number(money: &schemas::Money) -> Option<String> {
    Some(
        Money { amount: Amount::from_minor(money.amount).ok()?, currency: money.currency.parse().ok()? }
            .number(),
    )
}

/// A `geo:` URI (RFC 5870). A bare position could begin with a minus, like a formula.
fn place(point: Point) -> String {
    format!("geo:{},{}", point.lat, point.lon)
}
