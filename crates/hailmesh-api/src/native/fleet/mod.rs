//! The API of a fleet: its own resources, and those of a driver under `/v1/cars/{car}`.
//!
//! All cars share one router. A request carries its car's [`App`], which takes the place of the fleet's in the handler.

mod backup;
mod cars;
mod document;
mod feed;
mod health;
mod metrics;
mod positions;
mod rides;
mod shifts;
mod statement;

use std::sync::Arc;

use axum::Router;
use axum::extract::{DefaultBodyLimit, Extension, Request};
use axum::http::Method;
use axum::middleware::{from_fn, from_fn_with_state};
use axum::response::Response;
use axum::routing::{MethodFilter, get, on};
use hailmesh_account::{Account, Fleet};
use tokio::sync::{Semaphore, watch};
use tower::ServiceExt as _;
use utoipa::OpenApi;

pub use self::document::fleet_openapi_json;
pub use self::positions::POSITIONS_BYTES_MAX;
pub use self::statement::WorkbookWriter;
use super::web_files;
use crate::app::{App, Shared};
use crate::embedded::Embedded;
use crate::resources::{network, node, places};
use crate::router::{self, Access, guard, guarded, operations};
use crate::schemas::{Code, Problem};

/// Maximum number of streams and waiting calls of all cars together. Those of the backend count apart from them.
pub(super) const CAR_STREAMS_MAX: usize = 4_096;
/// The paths of a node that lack `/v1`.
const UNVERSIONED_PATHS: [&str; 3] = ["healthz", "readyz", "metrics"];
/// The resources of a node that no car has, because they would open all cars.
const FLEETS_OWN: [&str; 3] = ["links", "sessions", "tokens"];

operations! {
    /// Operations that answer at once.
    immediate {
        health::healthz => Anyone,
        health::readyz => Anyone,
        health::node => Read,
        health::diagnostics => Read,
        metrics::metrics => Read,
        shifts::join => Anyone,
        node::tokens => Admin,
        network::list => Read,
        network::add => Admin,
        network::invite => Read,
        cars::list => Read,
        cars::show => Read,
        cars::put => Drive,
        cars::retire => Drive,
        shifts::put => Drive,
        shifts::end => Drive,
        rides::list => Read,
    }
    /// The one operation with a large body.
    in_bulk {
        positions::put => Drive,
    }
    /// Operations that may wait on purpose, with timeouts of their own.
    long_running {
        feed::feed => Drive,
        feed::events => Read,
        statement::statement => Read,
        rides::hand_over => Drive,
        rides::erase => Admin,
        backup::backup => Admin,
        places::set_map => Admin,
    }
}

/// What a request needs to reach a car; cloning shares it.
#[derive(Clone)]
struct Cars {
    /// The state of the fleet's own node.
    app: App,
    fleet: Fleet,
    /// The resources of a driver.
    router: Router,
    streams: Arc<Semaphore>,
    leases: Arc<shifts::Leases>,
}

/// The resources of a fleet. `app` is that of its own node, and has the tokens.
pub(super) fn router(app: App, fleet: Fleet, workbook: WorkbookWriter) -> Router {
    let cars = Cars {
        router: router::router_with(app.clone(), Router::new(), CAR_STREAMS_MAX),
        app: app.clone(),
        fleet: fleet.clone(),
        streams: Arc::new(Semaphore::new(CAR_STREAMS_MAX)),
        leases: Arc::default(),
    };
    let methods = MethodFilter::GET.or(MethodFilter::PUT).or(MethodFilter::POST).or(MethodFilter::DELETE);
    let routes = immediate(&app)
        .merge(in_bulk(&app).layer(DefaultBodyLimit::max(POSITIONS_BYTES_MAX)))
        .layer(from_fn(guard::deadline))
        .merge(long_running(&app))
        .merge(web_files::routes())
        .route("/v1/cars/{car}/{*rest}", guarded(on(methods, forward), Access::Read, &app))
        .route("/v1/cars/{car}/feed", guarded(get(feed::feed_of_car), Access::Drive, &app))
        .layer(Extension(cars.clone()))
        .layer(Extension(workbook))
        .layer(Extension(fleet));
    let unknown =
        "no such path in a fleet: name a car, with --car or under /v1/cars/{car}; see docs/fleet.md";
    router::with_guards(routes, app, unknown, CAR_STREAMS_MAX)
        .layer(from_fn_with_state(cars, shifts::intercept))
}

/// The car that a path names, and what follows its name.
fn car_and_rest(target: &str) -> Option<(&str, &str)> {
    target.strip_prefix("/v1/cars/")?.split_once('/')
}

/// Passes a request on to the handlers of a driver, with the account of its car.
async fn forward(Extension(cars): Extension<Cars>, request: Request) -> Result<Response, Problem> {
    let target = request.uri().path_and_query().map_or("", |target| target.as_str()).to_owned();
    let (car, rest) = car_and_rest(&target).unwrap_or_default();
    match rest.split(['/', '?']).next().unwrap_or_default() {
        first if FLEETS_OWN.contains(&first) => {
            let detail = "a car has no tokens of its own: PUT /v1/cars/{car}/shift gives one to its driver";
            return Err(Problem::new(Code::NotFound, detail));
        }
        // A retired car only settles its rides.
        "offer" | "position" => drop(cars.fleet.car(car)?),
        _ => {}
    }
    cars.pass(cars.app_of(car)?, rest, request).await
}

impl Cars {
    /// The state for a request to a car, which may be retired.
    fn app_of(&self, car: &str) -> Result<App, Problem> {
        Ok(App(Arc::new(self.app.of_car(self.fleet.any_account(car)?, Arc::clone(&self.streams)))))
    }

    /// Lets a driver's handler answer. `rest` is the path behind `/v1/`, with its query.
    async fn pass(&self, app: App, rest: &str, request: Request) -> Result<Response, Problem> {
        let (mut head, body) = request.into_parts();
        let is_position = rest.split('?').next() == Some("position");
        if is_position {
            self.fleet.health()?;
        }
        let may_store = head.method != Method::GET && !is_position;
        let prefix = if UNVERSIONED_PATHS.contains(&rest) { "" } else { "/v1" };
        let uri = format!("{prefix}/{rest}").parse();
        head.uri = uri.map_err(|_| Problem::new(Code::NotFound, "no such path"))?;
        // They hold the parameters of this route, which the driver's would take for its own.
        head.extensions.clear();
        head.extensions.insert(app);
        let Ok(response) = self.router.clone().oneshot(Request::from_parts(head, body)).await;
        if may_store {
            self.fleet.flush().await?;
        }
        Ok(response)
    }
}

impl App {
    /// The state for a request to a car of this fleet. Tokens and sessions stay the fleet's.
    fn of_car(&self, account: Account, streams: Arc<Semaphore>) -> Shared {
        Shared {
            node: account.node().clone(),
            closing: account.closing().clone(),
            account,
            hosts: self.hosts.clone(),
            origins: Vec::new(),
            public_origin: None,
            granted: Arc::clone(&self.granted),
            rider: self.rider.clone(),
            sessions: Arc::clone(&self.sessions),
            importer: None,
            streams,
            checks: watch::Sender::default(),
            shift_from_ms: None,
        }
    }
}

impl Embedded {
    /// The service that answers the requests to a fleet, whose own node is this API's.
    pub fn fleet_router(&self, fleet: Fleet, workbook: WorkbookWriter) -> Router {
        router(self.app.clone(), fleet, workbook)
    }
}
