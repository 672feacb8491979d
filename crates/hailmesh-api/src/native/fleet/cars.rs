//! The cars of a fleet.

use axum::Json;
use axum::extract::Extension;
use futures::future::join_all;
use hailmesh_account::{Account, Car, Error, Fleet};
use hailmesh_node::market::SideState;

use crate::http::extract::{Body, Params, PathParams};
use crate::resources::offer::{change_offer, shown_profile};
use crate::schemas::{CarJson, CarsJson, DoneJson, OfferQuery, Problem, ProfileJson};

/// Lists the cars in service.
#[utoipa::path(get, path = "/v1/cars", tag = "cars", responses((status = 200, body = CarsJson)))]
pub(super) async fn list(Extension(fleet): Extension<Fleet>) -> Json<CarsJson> {
    let cars = fleet.cars();
    let in_service = cars.iter().filter(|car| car.is_in_service());
    Json(CarsJson { items: join_all(in_service.map(|car| car_json(car))).await })
}

/// Returns a car in service.
#[utoipa::path(get, path = "/v1/cars/{car}", tag = "cars", params(("car" = String, Path, description = "Your name for the car")),
    responses((status = 200, body = CarJson), (status = 404, description = "No such car", body = Problem)))]
pub(super) async fn show(
    Extension(fleet): Extension<Fleet>,
    PathParams(name): PathParams<String>,
) -> Result<Json<CarJson>, Problem> {
    Ok(Json(car_json(&*fleet.car(&name)?).await))
}

/// Adds a car, or changes its offer.
///
/// Missing fields stay unchanged, and follow the fleet's settings until the car is given its own. A new car is offered
/// from its first fix. A car that is offline stays so, unless `online` is `true`. A retired car returns with its keys and
/// its rides, and one that has failed is started again.
#[utoipa::path(put, path = "/v1/cars/{car}", tag = "cars", request_body = ProfileJson,
    params(("car" = String, Path, description = "Your name for the car"),
        ("online" = Option<bool>, Query, description = "`true` begins the car's shift. With `false`, a new car is offline"),
        ("sure" = Option<bool>, Query, description = "`true` confirms prices that are refused as a likely slip")),
    responses((status = 200, body = CarJson),
        (status = 409, description = "The car has no prices, or no valid credential to go online", body = Problem)))]
pub(super) async fn put(
    Extension(fleet): Extension<Fleet>,
    PathParams(name): PathParams<String>,
    Params(query): Params<OfferQuery>,
    body: Body<ProfileJson>,
) -> Result<Json<CarJson>, Problem> {
    let change = move |account: Account, is_new: bool| async move {
        change_offer(&account, body, query.online == Some(true), query.sure == Some(true)).await?;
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
    Ok(Json(car_json(&*fleet.car(&name)?).await))
}

/// Retires a car that has no open ride. Its rides stay in the statement.
#[utoipa::path(delete, path = "/v1/cars/{car}", tag = "cars", params(("car" = String, Path, description = "Your name for the car")),
    responses((status = 200, body = DoneJson), (status = 404, description = "No such car", body = Problem),
        (status = 409, description = "The car has an open ride", body = Problem)))]
pub(super) async fn retire(
    Extension(fleet): Extension<Fleet>,
    PathParams(name): PathParams<String>,
) -> Result<Json<DoneJson>, Problem> {
    fleet.retire_car(&name).await?;
    Ok(Json(DoneJson {}))
}

async fn car_json(car: &Car) -> CarJson {
    let running = match car.account() {
        Ok(account) => running_car_json(&account).await.map_err(|error| error.to_string()),
        Err(why) => Err(why),
    };
    let failed = |why| CarJson { state: "failed".to_owned(), problem: Some(why), ..CarJson::default() };
    CarJson { car: car.name().to_owned(), ..running.unwrap_or_else(failed) }
}

async fn running_car_json(account: &Account) -> Result<CarJson, Error> {
    let (node, fix) = (account.node(), account.last_fix().await);
    let (status, rides) = (node.status().await?, node.rides().await?);
    let state = match status.snapshot.state {
        SideState::Free if !fix.is_some_and(|fix| fix.is_fresh) => "paused",
        state => state.name(),
    };
    let flaw = node.coop_view().await?.flaw.map(|flaw| flaw.to_string());
    let alone = (status.peers == 0).then(|| "it is connected to no other node".to_owned());
    // A simulated car, whose journal is in memory, is reached without an address.
    let is_hidden = status.addresses.is_empty() && status.listen.is_empty() && node.is_journal_durable();
    let hidden = is_hidden.then(|| "no relay makes it reachable, and it has no port".to_owned());
    let problem = status.snapshot.halted.map(str::to_owned).or(flaw).or(alone).or(hidden);
    Ok(CarJson {
        state: state.to_owned(),
        offered: status.snapshot.offer.is_some() && problem.is_none(),
        problem,
        position_age_ms: fix.map(|fix| u64::try_from(fix.age.as_millis()).unwrap_or(u64::MAX)),
        open_rides: rides.iter().filter(|ride| ride.state.is_open()).map(|it| it.ride.to_string()).collect(),
        offer: shown_profile(account),
        ..CarJson::default()
    })
}
