//! The cars of a fleet.

use std::sync::Arc;

use axum::Json;
use axum::extract::{Extension, State};
use futures::future::join_all;
use hailmesh_account::{Account, Car, Error, Fleet, plate_key};
use hailmesh_node::market::SideState;

use super::Cars;
use super::health::{CarHealth, shared_checks};
use crate::app::App;
use crate::auth::{Caller, Scope};
use crate::http::extract::{Body, Params, PathParams};
use crate::resources::offer::{OfferChange, change_offer, shown_profile};
use crate::schemas::{CarJson, CarsJson, CheckJson, DoneJson, OfferQuery, Point, Problem, ProfileJson};

/// Lists the cars in service.
#[utoipa::path(get, path = "/v1/cars", tag = "cars", responses((status = 200, body = CarsJson)))]
pub(super) async fn list(
    State(app): State<App>,
    Extension(fleet): Extension<Fleet>,
    Extension(Caller(scope)): Extension<Caller>,
) -> Result<Json<CarsJson>, Problem> {
    let mut cars = fleet.cars();
    cars.retain(|car| car.is_in_service());
    Ok(Json(CarsJson { items: cars_json(&app, &fleet, &cars, scope).await? }))
}

/// Returns a car in service.
#[utoipa::path(get, path = "/v1/cars/{car}", tag = "cars", params(("car" = String, Path, description = "Your name for the car")),
    responses((status = 200, body = CarJson), (status = 404, description = "No such car", body = Problem)))]
pub(super) async fn show(
    State(app): State<App>,
    Extension(fleet): Extension<Fleet>,
    Extension(Caller(scope)): Extension<Caller>,
    PathParams(name): PathParams<String>,
) -> Result<Json<CarJson>, Problem> {
    Ok(Json(cars_json(&app, &fleet, &[fleet.car(&name)?], scope).await?.remove(0)))
}

/// Adds a car, or changes its offer.
///
/// Missing fields stay unchanged, and follow the fleet's settings until the car is given its own. A new car is offered
/// from its first fix. A car that is offline stays so, unless `online` is `true`. A retired car returns with its keys and
/// its rides; with another plate it has no payee and no values of its own. One that has failed is started again.
#[utoipa::path(put, path = "/v1/cars/{car}", tag = "cars", request_body = ProfileJson,
    params(("car" = String, Path, description = "Your name for the car"),
        ("online" = Option<bool>, Query, description = "`true` begins the car's shift. With `false`, a new car is offline"),
        ("sure" = Option<bool>, Query, description = "`true` confirms prices that are refused as a likely slip")),
    responses((status = 200, body = CarJson),
        (status = 409, description = "Another car has the plate, or the car has no prices, or no valid credential to go online", body = Problem)))]
pub(super) async fn put(
    State(app): State<App>,
    Extension(fleet): Extension<Fleet>,
    Extension(Caller(scope)): Extension<Caller>,
    PathParams(name): PathParams<String>,
    Params(query): Params<OfferQuery>,
    body: Body<ProfileJson>,
) -> Result<Json<CarJson>, Problem> {
    let change = move |account: Account, is_new: bool| async move {
        let plate = body
            .over(&ProfileJson {
                vehicle: shown_profile(&account).and_then(|it| it.vehicle),
                ..ProfileJson::default()
            })?
            .vehicle;
        let is_other = plate
            .zip(account.offer())
            .is_some_and(|(new, old)| plate_key(&new.plate) != plate_key(old.vehicle.plate.as_str()));
        let change = OfferChange {
            go_online: query.online == Some(true),
            is_sure: query.sure == Some(true),
            is_other_vehicle: is_new && is_other,
        };
        change_offer(&account, body, change).await?;
        match (account.chosen_offer().filter(|_| is_new), query.online) {
            (Some(_), Some(false)) => account.end_shift().await?,
            (Some(offer), None) => match account.change_offer(offer, true).await {
                // A car that returns without a credential must be able to enrol. The answer says that it is offline.
                Err(Error::WrongState(_)) if !account.lacks_prices() => {}
                started => started?,
            },
            _ => {}
        }
        Ok::<_, Problem>(())
    };
    fleet.put_car(&name, change).await?;
    Ok(Json(cars_json(&app, &fleet, &[fleet.car(&name)?], scope).await?.remove(0)))
}

/// Retires a car that has no open ride. Its rides stay in the statement.
#[utoipa::path(delete, path = "/v1/cars/{car}", tag = "cars", params(("car" = String, Path, description = "Your name for the car")),
    responses((status = 200, body = DoneJson), (status = 404, description = "No such car", body = Problem),
        (status = 409, description = "The car has an open ride", body = Problem)))]
pub(super) async fn retire(
    Extension(cars): Extension<Cars>,
    PathParams(name): PathParams<String>,
) -> Result<Json<DoneJson>, Problem> {
    cars.fleet.retire_car(&name).await?;
    cars.leases.end(&name);
    Ok(Json(DoneJson {}))
}

/// What keeps all cars from rides.
pub(super) fn outage(checks: &[CheckJson]) -> Option<String> {
    checks.iter().find(|check| check.result == "failed").map(|check| check.detail.clone())
}

async fn cars_json(
    app: &App,
    fleet: &Fleet,
    cars: &[Arc<Car>],
    scope: Scope,
) -> Result<Vec<CarJson>, Problem> {
    let outage = outage(&shared_checks(app, fleet).await?);
    let json = async |car: &Arc<Car>| {
        car_json(car, &CarHealth::of(fleet, car).await, outage.as_deref(), scope != Scope::Read).await
    };
    Ok(join_all(cars.iter().map(json)).await)
}

pub(super) async fn car_json(car: &Car, health: &CarHealth, outage: Option<&str>, reveal: bool) -> CarJson {
    let failed = CarJson {
        car: car.name().to_owned(),
        state: "failed".to_owned(),
        problem: health.problem.clone(),
        ..CarJson::default()
    };
    let (Some(status), Ok(account)) = (&health.status, car.account()) else { return failed };
    let fix = account.last_fix().await;
    let state = match status.snapshot.state {
        _ if status.open_rides.is_none() => "failed",
        SideState::Free if !status.is_positioned => "paused",
        state => state.name(),
    };
    let alone = (status.snapshot.peers == 0).then_some("it is connected to no other node");
    CarJson {
        state: state.to_owned(),
        offered: status.snapshot.offer.is_some() && !health.is_blocked && outage.or(alone).is_none(),
        problem: outage.or(health.problem.as_deref()).or(alone).map(str::to_owned),
        key: status.snapshot.key.map(|key| key.to_string()),
        driver: account.driver_shift().ok().flatten().map(|shift| shift.driver),
        position: fix.filter(|_| reveal).map(|fix| Point {
            lat: fix.point.0.lat(),
            lon: fix.point.0.lon(),
            sure: false,
        }),
        position_age_ms: fix.map(|fix| u64::try_from(fix.age.as_millis()).unwrap_or(u64::MAX)),
        open_rides: status
            .open_rides
            .as_ref()
            .map(|rides| rides.iter().rev().map(ToString::to_string).collect()),
        offer: shown_profile(&account),
        ..failed
    }
}
