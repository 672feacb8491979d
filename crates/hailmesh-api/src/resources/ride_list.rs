//! Lists rides: a page of them, or those with a name or a possible action.

use axum::Json;
use axum::extract::{Extension, State};
use hailmesh_account::DeskClient;
use hailmesh_node::market::{PossibleAction, RideId};

use crate::app::App;
use crate::auth::{Caller, Scope};
use crate::http::extract::{PageQuery, Params};
use crate::json::to_json::listed_ride_json;
use crate::schemas::{Code, ListedRideJson, ListedRidesJson, Problem};

/// Maximum number of rides that the beginning of an id finds.
const ID_MATCHES_MAX: usize = 20;
/// The length of a ride's id.
const ID_CHARACTERS: usize = 26;

/// Rides of this node, newest first. The first page also holds every ride that has not
/// ended; `next` leads to the following page.
#[utoipa::path(get, path = "/v1/rides", tag = "rides", params(PageQuery), responses(
    (status = 200, body = ListedRidesJson),
    (status = 400, description = "Not a ride id, or not a limit", body = Problem)
))]
pub(crate) async fn list(
    State(app): State<App>,
    Extension(Caller(scope)): Extension<Caller>,
    Params(query): Params<PageQuery>,
) -> Result<Json<ListedRidesJson>, Problem> {
    let (before, limit) = query.page()?;
    if let Some(found) = find(&app, &query).await? {
        let mut items = Vec::new();
        for ride in found.into_iter().take(limit) {
            items.extend(
                app.node
                    .ride(ride)
                    .await?
                    .as_ref()
                    .filter(|view| app.shows(view.created))
                    .map(listed_ride_json),
            );
        }
        return Ok(Json(ListedRidesJson { items, next: None }));
    }
    let mut page = app.node.rides_page(before, limit).await?;
    page.next.take_if(|_| page.items.iter().any(|view| !app.shows(view.created)));
    page.items.retain(|view| app.shows(view.created));
    let items = page.items.iter().map(listed_ride_json).collect();
    let mut page = ListedRidesJson { items, next: page.next.map(|ride| ride.to_string()) };
    if query.booked == Some(true)
        && scope.allows(&[Scope::Ride])
        && let Ok(desk) = app.account.desk()
    {
        add_booked(&mut page, desk, before, limit);
    }
    Ok(Json(page))
}

/// Adds the booked rides that began within the time of a page.
fn add_booked(page: &mut ListedRidesJson, desk: &DeskClient, before: Option<RideId>, limit: usize) {
    let before = before.map(|ride| ride.to_string());
    let booked =
        desk.rides().into_iter().filter_map(|ride| serde_json::from_value::<ListedRideJson>(ride).ok());
    page.items
        .extend(booked.filter(|ride| before.as_ref().is_none_or(|before| ride.summary.ride_id < *before)));
    page.items.sort_by(|ride, other| other.summary.ride_id.cmp(&ride.summary.ride_id));
    if page.items.len() > limit {
        page.items.truncate(limit);
        page.next = page.items.last().map(|last| last.summary.ride_id.clone());
    }
}

/// The rides that a query seeks by name or action, the newest first. None if it asks for a page.
async fn find(app: &App, query: &PageQuery) -> Result<Option<Vec<RideId>>, Problem> {
    Ok(Some(match (&query.name, &query.action) {
        (None, None) => return Ok(None),
        (Some(name), None) => named(app, name).await?,
        (None, Some(name)) => {
            let action = PossibleAction::ALL.iter().find(|action| action.name() == name);
            let unknown = || {
                Problem::new(Code::BadParameter, "action: expected one of a ride's actions, such as accept")
            };
            app.node.rides_with_action(*action.ok_or_else(unknown)?).await?
        }
        (Some(_), Some(_)) => {
            return Err(Problem::new(Code::BadParameter, "expected name or action, not both"));
        }
    }))
}

async fn named(app: &App, start: &str) -> Result<Vec<RideId>, Problem> {
    // Only ids begin with a digit.
    if !start.starts_with(|first: char| first.is_ascii_digit()) {
        return Ok(app.node.rides_named(&start.to_lowercase()).await?);
    }
    let start = start.to_uppercase();
    let Ok(last) = format!("{start:Z<ID_CHARACTERS$}").parse::<RideId>() else { return Ok(Vec::new()) };
    let before = u128::from_be_bytes(last.to_bytes()).saturating_add(1);
    let page = app.node.rides_page(Some(RideId::from_bytes(before.to_be_bytes())), ID_MATCHES_MAX).await?;
    Ok(page.items.iter().map(|view| view.ride).filter(|ride| ride.to_string().starts_with(&start)).collect())
}
