//! Orders that the node looks after, and the feed of its rides.

use axum::Json;
use axum::extract::State;
use hailmesh_account::orders::{DEADLINE_DEFAULT, FeedEntry, OrderOptions, OrderStatus, check_key};
use hailmesh_rt::time::timeout;
use hailmesh_types::{Duration, Money};
use serde::Deserialize;
use utoipa::IntoParams;

use super::trips::requested_trip;
use crate::app::App;
use crate::http::extract::{Body, Params, PathParams, wait_duration};
use crate::json::account::known_balance_json;
use crate::json::to_json::{money, time, vehicle};
use crate::schemas::RideJson;
use crate::schemas::{
    CancelQuery, Code, FeedEntryJson, FeedJson, OrderJson, OrderRequestJson, OrdersJson, Problem,
};

/// Places a durable order under an idempotency key.
///
/// Until the passenger boards, the node replaces a car that cancels, or that does not come, also after a restart.
/// It pays no fee for that. Up to 200 orders run concurrently, and `GET /v1/feed` reports each change. A retry with the
/// same key returns the same order, even if that order has failed or been cancelled. A retry with other terms is refused.
/// Only its deadline, `pickup_within_ms` and note may differ. They are then not applied, and listed in `ignored_fields`.
#[utoipa::path(put, path = "/v1/orders/{order_key}", tag = "orders", params(("order_key" = String, Path, description = "Your name for the order")), request_body = OrderRequestJson,
    responses((status = 200, body = OrderJson), (status = 409, body = Problem, description = "The key belongs to another trip, passenger or terms, the user has another ride, or the node is no rider")))]
pub(crate) async fn place(
    State(app): State<App>,
    PathParams(key): PathParams<String>,
    Body(body, _): Body<OrderRequestJson>,
) -> Result<Json<OrderJson>, Problem> {
    let key = checked(key)?;
    if body.trip.patience_ms.is_some() {
        return Err(Problem::new(Code::BadValue, "trip.patience_ms: an order has `deadline_ms` instead"));
    }
    // The currency of the cars around may be unknown when the call is repeated.
    if body.trip.max_fare.is_some() && body.trip.currency.is_none() {
        return Err(Problem::new(Code::BadValue, "trip.max_fare: add its `currency`"));
    }
    let options =
        OrderOptions { is_personal: body.personal == Some(true), is_class_open: body.trip.class.is_none() };
    let mut trip = requested_trip(&app, body.trip, None).await?;
    trip.patience = body.deadline_ms.map_or(DEADLINE_DEFAULT, Duration::from_millis);
    let placed = app.account.orders().await.place(key, trip, options).await.map_err(|error| {
        match Problem::from(error) {
            problem if problem.code == Code::IdempotencyKeyReused => {
                Problem { title: "The key belongs to another order".into(), ..problem }
            }
            problem => problem,
        }
    });
    order_json(&app, placed?).await.map(Json)
}

/// Returns an open or finished order. The node retains at least the last 10,000.
#[utoipa::path(get, path = "/v1/orders/{order_key}", tag = "orders", params(("order_key" = String, Path, description = "Your name for the order")),
    responses((status = 200, body = OrderJson), (status = 404, body = Problem, description = "No such order")))]
pub(crate) async fn show(
    State(app): State<App>,
    PathParams(key): PathParams<String>,
) -> Result<Json<OrderJson>, Problem> {
    order_json(&app, app.account.orders().await.status(&checked(key)?).await?).await.map(Json)
}

/// Lists the open orders.
#[utoipa::path(get, path = "/v1/orders", tag = "orders", responses((status = 200, body = OrdersJson)))]
pub(crate) async fn list(State(app): State<App>) -> Result<Json<OrdersJson>, Problem> {
    let mut items = Vec::new();
    for status in app.account.orders().await.open_orders().await? {
        items.push(order_json(&app, status).await?);
    }
    Ok(Json(OrdersJson { items }))
}

/// How an order gives its car up.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct OrderEndQuery {
    /// The fee that the user has seen (`cancel_fee` of the ride), minor units. Without it, only a
    /// ride that costs nothing to cancel is cancelled.
    fee: Option<u64>,
    /// Gives the car up as the ride's `leave` does: only at no cost, and without denying that the passenger is in it.
    /// The order asks no other car. Use it before you place an order in place of this one.
    leave: Option<bool>,
}

/// Cancels an order. If a fee is due, the request must state its amount. A finished order is left unchanged.
///
/// An unknown key returns 404 and leaves a tombstone: an order that arrives later with that key is `cancelled` from the
/// start.
#[utoipa::path(post, path = "/v1/orders/{order_key}/cancel", tag = "orders", params(("order_key" = String, Path, description = "Your name for the order"), OrderEndQuery),
    responses((status = 200, body = OrderJson), (status = 404, body = Problem, description = "No such order"), (status = 409, body = Problem, description = "The passenger is on board, or `fee_due`: it costs more than the request names")))]
pub(crate) async fn cancel(
    State(app): State<App>,
    PathParams(key): PathParams<String>,
    Params(query): Params<OrderEndQuery>,
) -> Result<Json<OrderJson>, Problem> {
    let key = checked(key)?;
    let orders = app.account.orders().await;
    let ended = if query.leave == Some(true) {
        orders.leave(key).await
    } else {
        orders.cancel(key, CancelQuery { fee: query.fee }.fee_max()).await
    };
    order_json(&app, ended?).await.map(Json)
}

/// Where to go on in the feed.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct FeedQuery {
    /// Entries after this one: `next` of the previous answer. The default is 0, the start.
    pub(crate) after: Option<u64>,
    /// The `feed_id` of the answer that gave `after`. If the node has another feed, that begins at its start, with `has_gap`.
    pub(crate) feed_id: Option<String>,
    /// Wait for the first entry at most this long: a number with `ms`, `s` or `m`, at most two minutes.
    pub(crate) wait: Option<String>,
}

/// Reads the feed: a durable log of changes to the node's orders and rides.
///
/// Pass the cursor `next` of each response as `after` in the following request. Entries are persisted before they are
/// returned, so the cursor remains valid when either side restarts.
#[utoipa::path(get, path = "/v1/feed", tag = "orders", params(FeedQuery), responses((status = 200, body = FeedJson)))]
pub(crate) async fn feed(
    State(app): State<App>,
    Params(query): Params<FeedQuery>,
) -> Result<Json<FeedJson>, Problem> {
    let wait = wait_duration(query.wait.as_deref())?;
    let orders = app.account.orders().await;
    let feed_id = orders.feed_id().await?;
    let is_other_feed = query.feed_id.is_some_and(|known| known != feed_id);
    let after = query.after.filter(|_| !is_other_feed).unwrap_or(0);
    if !wait.is_zero() && !is_other_feed {
        let _permit = app.stream_permit()?;
        timeout(wait, orders.wait_for_feed(after)).await.ok().transpose()?;
    }
    let page = orders.feed(after).await?;
    Ok(Json(FeedJson {
        items: page.entries.into_iter().map(entry_json).collect(),
        next: page.next,
        has_gap: page.has_gap || is_other_feed,
        feed_id,
    }))
}

fn checked(key: String) -> Result<String, Problem> {
    check_key(&key).map(|()| key).map_err(|error| Problem::new(Code::BadParameter, error.to_string()))
}

async fn order_json(app: &App, status: OrderStatus) -> Result<OrderJson, Problem> {
    let (status, ride) = app.account.orders().await.with_ride(status).await?;
    Ok(OrderJson {
        order_key: status.key,
        order_state: status.state.name().to_owned(),
        order_reason: status.reason.map(|reason| reason.name().to_owned()),
        detail: status.reason.map(|reason| reason.to_string()),
        delay_ms: status.delay.map(|time| time.as_millis().into()),
        waits_for: status.waits_for.map(Into::into),
        deadline: time(status.deadline),
        ride: ride.map(|ride| RideJson::new(&ride, true)),
        personal: status.is_personal,
        ignored_fields: status.ignored_fields,
    })
}

pub(crate) fn entry_json(entry: FeedEntry) -> FeedEntryJson {
    let sum = |sum: Option<Money>| sum.map(|sum| money(sum.amount, sum.currency));
    FeedEntryJson {
        number: entry.number,
        at: time(entry.at),
        ride_id: entry.ride.to_string(),
        state: entry.state.name().to_owned(),
        order_key: entry.order_key,
        order_state: entry.order_state.map(|state| state.name().to_owned()),
        order_reason: entry.order_reason.map(|reason| reason.name().to_owned()),
        agreement: entry.agreement.map(|id| id.to_string()),
        vehicle: entry.vehicle.as_ref().map(vehicle),
        boarding_code: entry.boarding_code,
        boarding_secret: entry.boarding_secret,
        fare: sum(entry.fare),
        bill: sum(entry.bill),
        signed: sum(entry.signed),
        claimed: sum(entry.claimed),
        paid: sum(entry.paid),
        boarding: entry.boarding.map(|boarding| boarding.name().to_owned()),
        objections: entry.objections,
        taximeter: entry.is_by_taximeter,
        corrected: entry.is_corrected,
        tip: sum(entry.tip),
        refunded: sum(entry.refunded),
        refund_confirmed: entry.is_refund_confirmed,
        asked: sum(entry.asked),
        proposed: sum(entry.proposed),
        balance: known_balance_json(entry.balance),
        disputed: entry.is_disputed,
        messages: entry.messages.filter(|count| *count > 0),
        handover: entry.handover,
        replaces: entry.replaces.map(|id| id.to_string()),
    }
}
