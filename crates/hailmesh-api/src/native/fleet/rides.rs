//! The rides of all cars: their list, their handover, and the erasure of their contact details.

use axum::Json;
use axum::extract::{Extension, State};
use hailmesh_account::{Fleet, FleetEntry, HandoverOutcome};
use hailmesh_node::wire::HandoverCause;

use super::Cars;
use crate::auth::{Caller, Scope};
use crate::http::extract::{Body, PageQuery, Params, PathParams, RidePath};
use crate::json::to_json::listed_ride_json;
use crate::resources::history;
use crate::schemas::{
    Code, EraseQuery, ErasedJson, HandOverJson, HandedOverJson, ListedRideJson, ListedRidesJson, Problem,
    RideJson,
};

/// The agreed rides of all cars that run, newest first, as far as the feed goes back.
#[utoipa::path(get, path = "/v1/rides", tag = "rides", params(PageQuery), responses((status = 200, body = ListedRidesJson)))]
pub(super) async fn list(
    Extension(fleet): Extension<Fleet>,
    Extension(Caller(scope)): Extension<Caller>,
    Params(query): Params<PageQuery>,
) -> Result<Json<ListedRidesJson>, Problem> {
    if query.name.is_some() || query.action.is_some() {
        return Err(Problem::new(
            Code::BadParameter,
            "name, action: name the car, with --car or under /v1/cars/{car}",
        ));
    }
    let (before, limit) = query.page()?;
    let mut entries = fleet.rides(before, limit + 1).await?;
    let has_more = entries.len() > limit;
    entries.truncate(limit);
    let next = entries.last().filter(|_| has_more).map(|last| last.entry.ride.to_string());
    let mut items = Vec::new();
    for FleetEntry { car, driver, entry, .. } in entries {
        let Ok(account) = fleet.any_account(&car) else { continue };
        items.extend(account.node().ride(entry.ride).await?.map(|view| {
            let pickup = RideJson::new(&view, scope != Scope::Read).pickup;
            ListedRideJson { car: Some(car), driver, pickup, ..listed_ride_json(&view) }
        }));
    }
    Ok(Json(ListedRidesJson { items, next }))
}

/// Hands an agreed ride to another car before boarding, at no higher fare. It waits about 20 s for the rider.
///
/// After a `breakdown`, the first car cancels and goes offline. For a `nearer` car, it drives on until the rider agrees.
#[utoipa::path(post, path = "/v1/cars/{car}/rides/{id}/hand-over", tag = "rides", request_body = HandOverJson,
    params(("car" = String, Path, description = "Your name for the car that has the ride"), ("id" = String, Path, description = "Ride id")),
    responses((status = 200, body = HandedOverJson), (status = 404, description = "No such car or ride", body = Problem),
        (status = 409, description = "The passenger has boarded, or the other car is busy or does not fit", body = Problem)))]
pub(super) async fn hand_over(
    Extension(fleet): Extension<Fleet>,
    PathParams((car, id)): PathParams<(String, String)>,
    Body(body, _): Body<HandOverJson>,
) -> Result<Json<HandedOverJson>, Problem> {
    let RidePath(ride) = id.parse()?;
    let cause = HandoverCause::ALL.iter().find(|cause| cause.name() == body.cause);
    let cause = cause.ok_or_else(|| Problem::new(Code::BadValue, "cause: expected breakdown or nearer"))?;
    let (outcome, ride_id) = match fleet.hand_over((&car, ride), &body.car, *cause).await? {
        HandoverOutcome::Taken(ride) => ("taken", Some(ride.to_string())),
        HandoverOutcome::Kept => ("kept", None),
        HandoverOutcome::Waiting => ("waiting", None),
        HandoverOutcome::Ended => ("ended", None),
    };
    fleet.flush().await?;
    Ok(Json(HandedOverJson { outcome: outcome.to_owned(), ride_id }))
}

/// Erases the riders' contact details from the ended rides of all cars, also of retired ones.
#[utoipa::path(delete, path = "/v1/contacts", tag = "rides", params(EraseQuery), responses(
    (status = 200, body = ErasedJson),
    (status = 404, description = "No such ride", body = Problem),
    (status = 409, description = "The ride has not ended", body = Problem)
))]
pub(super) async fn erase(
    Extension(cars): Extension<Cars>,
    Params(query): Params<EraseQuery>,
) -> Result<Json<ErasedJson>, Problem> {
    let names = match &query.ride_id {
        Some(id) => {
            let unknown = || Problem::new(Code::NotFound, "the feed has no such ride: name its car");
            vec![cars.fleet.car_of(id.parse::<RidePath>()?.0).await?.ok_or_else(unknown)?]
        }
        None => cars.fleet.cars().iter().map(|car| car.name().to_owned()).collect(),
    };
    let (mut all, mut failure) =
        (ErasedJson { rides: 0, forget_contacts_after: cars.app.node.retention().to_string() }, None);
    // A car that fails keeps no other's details.
    for name in names {
        match async { history::erase(State(cars.app_of(&name)?), Params(query.clone())).await }.await {
            Ok(Json(erased)) => all = ErasedJson { rides: all.rides + erased.rides, ..erased },
            Err(problem) => failure = failure.or(Some(problem)),
        }
    }
    failure.map_or(Ok(Json(all)), Err)
}
