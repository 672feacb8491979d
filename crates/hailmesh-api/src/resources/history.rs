//! Exports all rides, and erases other people's contact details from them.

use std::collections::BTreeMap;

use axum::Json;
use axum::extract::{Extension, State};
use axum::http::HeaderMap;
use axum::response::{IntoResponse, Response};
use hailmesh_account::earnings::RideEarnings;
use hailmesh_node::contacts::EndedRides;
use hailmesh_node::market::RideView;
use hailmesh_types::{Role, Timestamp};

use super::earnings::period;
use super::table::csv;
use crate::app::App;
use crate::auth::Caller;
use crate::auth::Scope;
use crate::http::extract::{Params, accepts_json};
use crate::schemas::{
    Code, EraseQuery, ErasedJson, ExportJson, ExportQuery, FleetStatementRowJson as Row, Point, Problem,
    RideJson,
};

const FIRST_HEADINGS: [&str; 9] =
    ["time", "ride", "total", "currency", "signed_by_rider", "disputed", "state", "role", "ride_id"];
const PERSONAL_HEADINGS: [&str; 8] =
    ["pickup", "destination", "name", "phone", "note", "plate", "model", "colour"];
const ACCOUNT_HEADINGS: [&str; 7] = ["tip", "paid", "refunded", "balance", "open", "extras", "agreement"];
const LAST_HEADINGS: [&str; 4] = ["taximeter", "corrected", "earned", "claimed"];

/// The rides of this node, newest first, however many: a table for spreadsheets, or JSON if `Accept` asks for
/// it. The table always has the same columns, but for the personal ones that an anonymous export leaves out. Its sums are
/// in whole units, and mean the same as in a fleet's statement. The column `earned` adds up to the driver's earnings,
/// and the `agreement` is the same in the other side's books.
#[utoipa::path(get, path = "/v1/export", tag = "rides", params(ExportQuery), responses(
    (status = 200, description = "All rides", content((String = "text/csv"), (ExportJson = "application/json"))),
    (status = 409, description = "The journal may lack rides of the period", body = Problem)
))]
pub(crate) async fn export(
    State(app): State<App>,
    Extension(Caller(scope)): Extension<Caller>,
    headers: HeaderMap,
    Params(query): Params<ExportQuery>,
) -> Result<Response, Problem> {
    let reveal = scope != Scope::Read && query.anonymous != Some(true);
    let (from_ms, to_ms) = app.shown_part(period(query.from.as_deref(), query.to.as_deref())?);
    let has_orders = reveal && app.node.role() == Some(Role::Rider);
    let mut keys =
        if has_orders { app.account.orders().await.keys_by_ride().await? } else { BTreeMap::new() };
    let rides = app.account.rides_of_period(from_ms, to_ms).await?;
    let mut shown =
        |ride: &RideView| RideJson { order_key: keys.remove(&ride.ride), ..RideJson::new(ride, reveal) };
    if accepts_json(&headers) {
        return Ok(Json(ExportJson { items: rides.iter().map(shown).collect() }).into_response());
    }
    let row = |ride: &RideView| (shown(ride), Row::new(ride, RideEarnings::of(ride.clone()).as_ref()));
    Ok(csv(&headings(reveal), rides.iter().map(row), cell))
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

fn headings(reveal: bool) -> Vec<&'static str> {
    let personal = PERSONAL_HEADINGS.into_iter().filter(|_| reveal);
    let last = ACCOUNT_HEADINGS.into_iter().chain(reveal.then_some("order_key")).chain(LAST_HEADINGS);
    FIRST_HEADINGS.into_iter().chain(personal).chain(last).collect()
}

fn cell((ride, row): &(RideJson, Row), heading: &str) -> Option<String> {
    match heading {
        "role" => Some(ride.summary.role.clone()),
        "order_key" => ride.order_key.clone(),
        "pickup" => ride.pickup.map(place),
        "destination" => ride.drop.map(place),
        "name" => Some(ride.contact.as_ref()?.name.clone()),
        "phone" => Some(ride.contact.as_ref()?.phone.clone()),
        "note" => Some(ride.contact.as_ref()?.note.clone()),
        "plate" => Some(ride.vehicle.as_ref()?.plate.clone()),
        "model" => Some(ride.vehicle.as_ref()?.model.clone()),
        "colour" => Some(ride.vehicle.as_ref()?.colour.clone()),
        _ => row.cell(heading),
    }
}

/// A `geo:` URI (RFC 5870). A bare position could begin with a minus, like a formula.
fn place(point: Point) -> String {
    format!("geo:{},{}", point.lat, point.lon)
}
