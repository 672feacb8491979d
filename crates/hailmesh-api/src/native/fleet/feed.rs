//! The feed and the events of all cars, each under one cursor.

use axum::Json;
use axum::extract::{Extension, State};
use hailmesh_account::{FeedCursor, Fleet, FleetEntry, FleetEvent, FleetFeedPage};
use hailmesh_node::NodeEvent;
use hailmesh_rt::time::timeout;

use super::Cars;
use crate::app::App;
use crate::auth::{Caller, Scope};
use crate::http::extract::{Params, PathParams, wait_duration};
use crate::json::event::update_event;
use crate::json::to_json::area_json;
use crate::resources::events::EventPageQuery;
use crate::resources::orders::{FeedQuery, entry_json};
use crate::schemas::{
    EventJson, FeedJson, FleetEventJson, FleetEventPageJson, FleetFeedEntryJson, FleetFeedJson, LaggedJson,
    Problem,
};

/// Reads the feed: a durable log of the changes to all cars' rides, each exactly once.
///
/// Pass the cursor `next` of each response as `after` in the following request. It remains valid when either side restarts.
#[utoipa::path(get, path = "/v1/feed", tag = "rides", params(FeedQuery), responses((status = 200, body = FleetFeedJson)))]
pub(super) async fn feed(
    State(app): State<App>,
    Extension(fleet): Extension<Fleet>,
    Params(query): Params<FeedQuery>,
) -> Result<Json<FleetFeedJson>, Problem> {
    let page = page(&app, &fleet, &query, None).await?;
    let item =
        |FleetEntry { car, driver, entry, .. }| FleetFeedEntryJson { car, driver, entry: entry_json(entry) };
    let items = page.entries.into_iter().map(item).collect();
    Ok(Json(FleetFeedJson { items, next: page.next, has_gap: page.has_gap, feed_id: page.feed_id }))
}

async fn page(
    app: &App,
    fleet: &Fleet,
    query: &FeedQuery,
    car: Option<&str>,
) -> Result<FleetFeedPage, Problem> {
    let wait = wait_duration(query.wait.as_deref())?;
    let cursor = FeedCursor { after: query.after.unwrap_or(0), feed_id: query.feed_id.as_deref(), car };
    if !wait.is_zero() {
        let _permit = app.stream_permit()?;
        timeout(wait, fleet.wait_for_feed(cursor)).await.ok().transpose()?;
    }
    Ok(fleet.feed(cursor).await?)
}

/// A driver's feed in a fleet: the entries of one car, with numbers of their own.
pub(super) async fn feed_of_car(
    Extension(cars): Extension<Cars>,
    PathParams(car): PathParams<String>,
    Params(query): Params<FeedQuery>,
) -> Result<Json<FeedJson>, Problem> {
    let page = page(&cars.app_of(&car)?, &cars.fleet, &query, Some(&car)).await?;
    let items = page.entries.into_iter().map(|it| entry_json(it.entry)).collect();
    Ok(Json(FeedJson { items, next: page.next, has_gap: page.has_gap, feed_id: page.feed_id }))
}

/// The events of all cars, except those about peers and offers, by long polling. The answer comes as soon as there is one.
///
/// The fleet keeps its last 16,384 events, and only in memory.
#[utoipa::path(get, path = "/v1/events/page", tag = "rides", params(EventPageQuery), responses((status = 200, body = FleetEventPageJson)))]
pub(super) async fn events(
    State(app): State<App>,
    Extension(fleet): Extension<Fleet>,
    Extension(Caller(scope)): Extension<Caller>,
    Params(query): Params<EventPageQuery>,
) -> Result<Json<FleetEventPageJson>, Problem> {
    let (wait, offset) = (wait_duration(query.wait.as_deref())?, app.node.event_id_offset());
    let mut next = query.after.unwrap_or(0);
    // An id of another run becomes one that the fleet has not reached.
    let after = if next == 0 { 0 } else { next.wrapping_sub(offset) };
    if !wait.is_zero() {
        let _permit = app.stream_permit()?;
        let _no_event = timeout(wait, fleet.wait_for_events(after)).await;
    }
    let (page, mut items) = (fleet.events(after), Vec::new());
    let mut lost = page.missed;
    if lost.is_some() {
        next = 0;
    }
    for FleetEvent { car, update, pickup } in page.events {
        next = update.id + offset;
        if let NodeEvent::Lagged { missed } = update.event {
            *lost.get_or_insert(0) += missed;
        } else {
            let pickup_area = pickup.filter(|_| scope != Scope::Read).map(area_json);
            items.push(FleetEventJson {
                car,
                pickup_area,
                event: EventJson { id: next, ..update_event(&update) },
            });
        }
    }
    Ok(Json(FleetEventPageJson { items, next, lagged: lost.map(|missed| LaggedJson { missed }) }))
}
