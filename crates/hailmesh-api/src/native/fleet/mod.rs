//! The API of a fleet: its own resources, and those of a driver under `/v1/cars/{car}`.
//!
//! All cars share one router. A request carries its car's [`App`], which takes the place of the fleet's in the handler.

mod cars;
mod feed;
mod health;
mod positions;
mod statement;

use std::sync::Arc;

use axum::Router;
use axum::extract::{DefaultBodyLimit, Extension, Request, State};
use axum::middleware::from_fn;
use axum::response::Response;
use axum::routing::{MethodFilter, on};
use hailmesh_account::{Account, Fleet};
use tokio::sync::watch;
use tower::ServiceExt as _;
use utoipa::OpenApi;

pub use self::positions::POSITIONS_BYTES_MAX;
use crate::app::{App, Shared};
use crate::embedded::Embedded;
use crate::openapi;
use crate::resources::{network, node, places};
use crate::router::{self, Access, BearerToken, document_text, guard, guarded, operations};
use crate::schemas::{Code, Problem};

const CAR_NAME_PATTERN: &str = "^[0-9A-Za-z][0-9A-Za-z_-]{0,63}$";
/// The paths of a node that lack `/v1`.
const UNVERSIONED_PATHS: [&str; 3] = ["healthz", "readyz", "metrics"];

#[derive(OpenApi)]
#[openapi(
    info(
        title = "Hailmesh fleet",
        version = "1",
        description = "The API of `hailmesh fleet`, with the conventions of a node's API. Each car also has a driver's \
                       routes of openapi.json, with /v1/cars/{car} in place of /v1.",
        license(name = "MIT OR Apache-2.0", identifier = "MIT OR Apache-2.0")
    ),
    components(schemas(Problem, crate::schemas::EventJson, crate::json::event::EventFields)),
    modifiers(&BearerToken),
    security(("token" = [])),
    servers((url = "http://127.0.0.1", description = "The address is in api.json of the fleet's home"))
)]
struct Document;

operations! {
    /// Operations that answer at once.
    immediate {
        health::healthz => Anyone,
        health::readyz => Anyone,
        health::node => Read,
        health::diagnostics => Read,
        node::tokens => Admin,
        network::list => Read,
        network::add => Admin,
        network::invite => Read,
        cars::list => Read,
        cars::show => Read,
        cars::put => Drive,
        cars::retire => Drive,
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
        places::set_map => Admin,
    }
}

/// The resources of a fleet. `app` is that of its own node, and has the tokens.
pub(super) fn router(app: App, fleet: Fleet) -> Router {
    let of_cars = Extension(router::router(app.clone(), Router::new()));
    let methods = MethodFilter::GET.or(MethodFilter::PUT).or(MethodFilter::POST).or(MethodFilter::DELETE);
    let routes = immediate(&app)
        .merge(in_bulk(&app).layer(DefaultBodyLimit::max(POSITIONS_BYTES_MAX)))
        .layer(from_fn(guard::deadline))
        .merge(long_running(&app))
        .route("/v1/cars/{car}/{*rest}", guarded(on(methods, forward).layer(of_cars), Access::Read, &app))
        .layer(Extension(fleet));
    let unknown = "no such path in a fleet: a driver's routes are under /v1/cars/{car}; see docs/fleet.md";
    router::with_guards(routes, app, unknown)
}

/// Passes a request on to the handlers of a driver, with the account of its car.
async fn forward(
    State(app): State<App>,
    Extension(fleet): Extension<Fleet>,
    Extension(of_cars): Extension<Router>,
    request: Request,
) -> Result<Response, Problem> {
    let (mut head, body) = request.into_parts();
    let target = head.uri.path_and_query().map_or("", |target| target.as_str());
    let (car, rest) = target.strip_prefix("/v1/cars/").and_then(|it| it.split_once('/')).unwrap_or_default();
    let account = fleet.account(car)?;
    if rest.split('?').next() == Some("position") {
        fleet.health()?;
    }
    let prefix = if UNVERSIONED_PATHS.contains(&rest) { "" } else { "/v1" };
    let uri = format!("{prefix}/{rest}").parse();
    head.uri = uri.map_err(|_| Problem::new(Code::NotFound, "no such path"))?;
    // They hold the parameters of this route, which the driver's would take for its own.
    head.extensions.clear();
    head.extensions.insert(app.of_car(account));
    let Ok(response) = of_cars.oneshot(Request::from_parts(head, body)).await;
    Ok(response)
}

impl App {
    /// The state for a request to a car of this fleet. Tokens, sessions and the limit of streams stay the fleet's.
    fn of_car(&self, account: Account) -> Self {
        Self(Arc::new(Shared {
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
            streams: Arc::clone(&self.streams),
            checks: watch::Sender::default(),
        }))
    }
}

impl Embedded {
    /// The service that answers the requests to a fleet, whose own node is this API's.
    pub fn fleet_router(&self, fleet: Fleet) -> Router {
        router(self.app.clone(), fleet)
    }
}

/// The OpenAPI 3.1 document of a fleet, as committed in `docs/fleet-openapi.json`.
#[must_use]
pub fn fleet_openapi_json() -> String {
    let mut document = Document::openapi().merge_from(Operations::openapi());
    openapi::complete(&mut document, &[("car", CAR_NAME_PATTERN), ("NodeJson.role", "^fleet$")]);
    document_text(&document)
}
