//! A driver's shift in a fleet's car, and the token that reaches only that car and that shift.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::Json;
use axum::extract::{Extension, Request, State};
use axum::http::{Method, StatusCode};
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Response};
use data_encoding::HEXLOWER;
use hailmesh_account::{Account, DriverShift};
use hailmesh_node::market::RideId;
use hailmesh_types::Timestamp;
use parking_lot::Mutex;
use tokio::sync::Semaphore;
use tokio_util::sync::CancellationToken;

use super::{Cars, car_and_rest};
use crate::app::{App, STREAMS_MAX, Shared};
use crate::auth::{Scope, digest};
use crate::http::extract::{Body, PathParams};
use crate::json::values::time;
use crate::router::guard::presented;
use crate::schemas::{Code, DoneJson, JoinJson, JoinedJson, NewShiftJson, Problem, SessionJson, ShiftJson};

/// The resources that a shift's token may use, and those that it may only read. All others are the company's.
const USED: [&str; 14] = [
    "desk",
    "earnings",
    "events",
    "me",
    "money",
    "offer",
    "open-bookings",
    "places",
    "position",
    "preferences",
    "promises",
    "rides",
    "route",
    "quotes",
];
const READ: [&str; 13] = [
    "coop",
    "diagnostics",
    "district",
    "export",
    "hours",
    "map",
    "node",
    "offers",
    "payee",
    "plan",
    "state",
    "statement",
    "street",
];

/// The streams of each car's present driver, and what ends them.
#[derive(Default)]
pub(super) struct Leases(Mutex<BTreeMap<String, (Arc<Semaphore>, CancellationToken)>>);

impl Leases {
    fn of(&self, car: &str, account: &Account) -> (Arc<Semaphore>, CancellationToken) {
        let new = || (Arc::new(Semaphore::new(STREAMS_MAX)), account.closing().child_token());
        let mut leases = self.0.lock();
        let lease = leases.entry(car.to_owned()).or_insert_with(new);
        // The car has started again.
        if lease.1.is_cancelled() {
            *lease = new();
        }
        lease.clone()
    }

    pub(super) fn end(&self, car: &str) {
        self.0.lock().remove(car).into_iter().for_each(|(_, ended)| ended.cancel());
    }
}

/// The car's name in hexadecimal digits, and a secret that follows from the administrator's token and the shift.
fn token_of(app: &App, car: &str, shift: &DriverShift) -> String {
    let secret = app.tokens().admin.derive_for(&format!("shift\0{car}\0{}", shift.nonce));
    format!("{}_{}", HEXLOWER.encode(car.as_bytes()), secret.expose())
}

fn car_in(token: &str) -> Option<String> {
    String::from_utf8(HEXLOWER.decode(token.split_once('_')?.0.as_bytes()).ok()?).ok()
}

fn ended() -> Problem {
    Problem::new(Code::Unauthorised, "this shift has ended: ask your company for the link of the next one")
}

/// The state for the requests of a shift's token.
fn sign_in(cars: &Cars, car: &str, token: &str) -> Result<(App, DriverShift), Problem> {
    cars.fleet.car(car).map_err(|_| ended())?;
    let account = cars.fleet.account(car)?;
    // The lease comes first, so that a shift that ends now still ends this request's stream.
    let (streams, closing) = cars.leases.of(car, &account);
    // Comparing hashes tells nothing of use by its time.
    let is_its = |shift: &DriverShift| digest(&token_of(&cars.app, car, shift)) == digest(token);
    let shift = account.driver_shift()?.filter(is_its).ok_or_else(ended)?;
    let shared = Shared { closing, shift_from_ms: Some(shift.from_ms), ..cars.app.of_car(account, streams) };
    Ok((App(Arc::new(shared)), shift))
}

/// Passes a request with a shift's token to its car, under `/v1` as under `/v1/cars/{car}`.
pub(super) async fn intercept(State(cars): State<Cars>, request: Request, next: Next) -> Response {
    let token = presented(request.headers()).filter(|_| request.uri().path() != "/v1/sessions");
    match token.and_then(|token| Some((car_in(token)?, token.to_owned()))) {
        Some((car, token)) => serve(&cars, &car, &token, request).await.into_response(),
        None => next.run(request).await,
    }
}

async fn serve(cars: &Cars, car: &str, token: &str, request: Request) -> Result<Response, Problem> {
    let (app, shift) = sign_in(cars, car, token)?;
    let target = request.uri().path_and_query().map_or("", |target| target.as_str());
    let own = car_and_rest(target).filter(|(named, _)| *named == car).map(|(_, rest)| rest);
    let rest = own.or_else(|| target.strip_prefix("/v1/")).unwrap_or_default().to_owned();
    let parts: Vec<&str> = rest.split('?').next().unwrap_or_default().split('/').collect();
    let is_allowed = match parts[..] {
        ["rides", _, "hand-over"] => false,
        ["coop", "refresh"] => true,
        [first, ..] => USED.contains(&first) || READ.contains(&first) && request.method() == Method::GET,
        [] => false,
    };
    if !is_allowed {
        return Err(Problem::new(
            Code::ScopeMissing,
            format!("this token is only for driving car {car} in one shift"),
        ));
    }
    if let ["rides", id, ..] = parts[..] {
        let unknown = || Problem::new(Code::NotFound, "this shift has no such ride");
        let ride = app.node.ride(id.parse::<RideId>().map_err(|_| unknown())?).await?;
        ride.filter(|ride| ride.created.as_millis() >= shift.from_ms).ok_or_else(unknown)?;
    }
    cars.pass(app, &rest, request).await
}

/// Gives a car to a driver, and puts it online. That ends the shift before, and its token.
///
/// The car's rides and hours carry the label from now on. Repeating the call gives the same token.
#[utoipa::path(put, path = "/v1/cars/{car}/shift", tag = "cars", request_body = NewShiftJson,
    params(("car" = String, Path, description = "Your name for the car")),
    responses((status = 200, body = ShiftJson), (status = 404, description = "No such car", body = Problem),
        (status = 409, description = "The car has an open ride", body = Problem)))]
pub(super) async fn put(
    Extension(cars): Extension<Cars>,
    PathParams(car): PathParams<String>,
    Body(body, _): Body<NewShiftJson>,
) -> Result<Json<ShiftJson>, Problem> {
    let shift = change(&cars, &car, Some(body.driver)).await?.ok_or_else(ended)?;
    let (app, token) = (&cars.app, token_of(&cars.app, &car, &shift));
    let link =
        app.public_origin.as_ref().or(app.origins.first()).map(|origin| format!("{origin}/#join={token}"));
    Ok(Json(ShiftJson { since: since(&shift), driver: shift.driver, car, token, link }))
}

/// Ends a car's shift and its token, and takes the car offline.
#[utoipa::path(delete, path = "/v1/cars/{car}/shift", tag = "cars", params(("car" = String, Path, description = "Your name for the car")),
    responses((status = 200, body = DoneJson), (status = 404, description = "No such car", body = Problem),
        (status = 409, description = "The car has an open ride", body = Problem)))]
pub(super) async fn end(
    Extension(cars): Extension<Cars>,
    PathParams(car): PathParams<String>,
) -> Result<Json<DoneJson>, Problem> {
    change(&cars, &car, None).await?;
    Ok(Json(DoneJson {}))
}

async fn change(cars: &Cars, car: &str, driver: Option<String>) -> Result<Option<DriverShift>, Problem> {
    let (cars, car) = (cars.clone(), car.to_owned());
    // In a task, so that a caller who leaves keeps no earlier driver's stream open.
    let changing = hailmesh_rt::spawn(async move {
        let account = cars.fleet.account(&car)?;
        let nonce = || account.driver_shift().map(|shift| shift.map(|shift| shift.nonce));
        let before = nonce()?;
        let changed = match driver {
            Some(driver) => account.begin_driver_shift(&driver).await.map(Some),
            None => account.end_driver_shift().await.map(|()| None),
        };
        if nonce()? != before {
            cars.leases.end(&car);
        }
        cars.fleet.flush().await.and(changed)
    });
    Ok(changing.await.map_err(|error| Problem::new(Code::Internal, error.to_string()))??)
}

fn since(shift: &DriverShift) -> String {
    Timestamp::from_millis(shift.from_ms).map_or_default(time)
}

/// Signs the driver's app in with the code of a shift's link. It needs no token.
#[utoipa::path(post, path = "/v1/sessions", tag = "app", security(()), request_body = JoinJson, responses(
    (status = 201, description = "Signed in", body = JoinedJson),
    (status = 401, description = "The shift has ended", body = Problem)
))]
pub(super) async fn join(
    Extension(cars): Extension<Cars>,
    Body(JoinJson { code: token, device }, _): Body<JoinJson>,
) -> Result<(StatusCode, Json<JoinedJson>), Problem> {
    let (_, shift) = sign_in(&cars, &car_in(&token).ok_or_else(ended)?, &token)?;
    let (id, scope) = (HEXLOWER.encode(&digest(&token)[..6]), Scope::Drive.name().to_owned());
    let session = SessionJson { id, scope, device, since: since(&shift), used: since(&shift), own: true };
    Ok((StatusCode::CREATED, Json(JoinedJson { token, session })))
}
