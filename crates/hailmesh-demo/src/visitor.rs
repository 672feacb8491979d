//! A visitor's own node, with the ordinary app and API on a port of its own.
//!
//! A desk has no GPS, so the app's page gets one more script, `demo/gps.js`, which stands in for the browser's
//! geolocation. The app and the node do not know that they are in a demo.

use std::net::Ipv4Addr;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use axum::body::{Body, to_bytes};
use axum::extract::{Path, Request};
use axum::http::{Method, header};
use axum::response::Response;
use axum::routing::get;
use axum::{Json, Router};
use hailmesh_account::{Account, AccountSetup};
use hailmesh_api::{Embedded, Token, app_file};
use hailmesh_listener::local_names::require_local_host;
use hailmesh_market::{RideView, Role};
use hailmesh_node::{Node, NodeConfig, NodeHandle, StartOptions};
use hailmesh_region::Region;
use hailmesh_wire::RideState;
use serde_json::{Value, json};
use tokio::net::TcpListener;
use tower::ServiceExt as _;

use super::car::Car;
use super::people::{SharedState, next_place, said};

/// How often the visitor's car checks where its driver's ride leads.
const STEERING_INTERVAL: Duration = Duration::from_millis(250);
/// The app's first module, as its page names it.
const MAIN_MODULE: &str = "/app/main.js";
const GPS_MODULE: &str = "/app/demo/gps.js";

#[derive(Debug)]
pub(super) struct Visitor {
    pub(super) node: NodeHandle,
    /// A driver's car. That of a rider is only its position, and never moves.
    pub(super) car: Arc<Car>,
    api: Router,
    host: String,
    token: Token,
}

impl Visitor {
    /// Starts the node at the town's entrance. A driver is offline, and decides on each request.
    pub(super) async fn start(role: Role, stage: &Arc<SharedState>) -> Result<Self, String> {
        let city = &stage.city;
        let mut settings = city.settings_of_newcomer();
        settings.driver.accept = "ask".to_owned();
        settings.driver.vehicle.plate = "VISITOR".to_owned();
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.map_err(said)?;
        let host = listener.local_addr().map_err(said)?.to_string();
        let token = Token::random().map_err(said)?;
        let mut setup = AccountSetup::default();
        setup.offer = (role == Role::Driver).then(|| settings.driver.profile()).transpose().map_err(said)?;

        let mut options = StartOptions::default();
        options.is_offline = true;
        let config = NodeConfig::ephemeral(Some(role), settings).map_err(said)?;
        let (node, _task) = Node::start_with_options(config, options, |_| {}).await.map_err(said)?;
        setup.map =
            Arc::new(city.streets.region().cloned().map_or_else(OnceLock::new, OnceLock::<Region>::from));
        let account = Account::start(node.clone(), setup, stage.closing.clone());
        let api = Embedded::for_pages(account, token.clone(), &host).router();
        let car = Arc::new(Car::at(city.streets.entrance()));
        let visitor = Self { node, car, api, host, token };

        let server = axum::serve(listener, visitor.routes()).into_future();
        tokio::spawn(stage.closing.clone().run_until_cancelled_owned(server));
        if role == Role::Driver {
            visitor.node.net().reserve_at_bootstrap_relays().await;
            // The station is no driver's home.
            visitor.call(Method::PUT, "/v1/offer/start", json!({ "hidden": false })).await?;
            tokio::spawn(steer(visitor.node.clone(), Arc::clone(&visitor.car), Arc::clone(stage)));
        } else {
            tokio::spawn(say_codes(visitor.node.clone(), Arc::clone(stage)));
        }
        Ok(visitor)
    }

    /// A link that signs one browser in, as that of `hailmesh app` does.
    pub(super) async fn sign_in_link(&self) -> Result<String, String> {
        let link = self.call(Method::POST, "/v1/links", json!({})).await?;
        link["url"].as_str().map(str::to_owned).ok_or_else(|| format!("the node gave no link: {link}"))
    }

    /// The newest ride with an agreement.
    pub(super) async fn ride(&self) -> Option<RideView> {
        let rides = self.node.rides().await.ok()?;
        rides.into_iter().filter(|view| view.has_receipt).max_by_key(|view| view.created)
    }

    fn routes(&self) -> Router {
        let car = Arc::clone(&self.car);
        let pages = Router::new()
            .route("/", get(page_with_gps))
            .route("/app/{*path}", get(async |Path(path): Path<String>| app_file(&path)))
            .route("/demo/position", get(async move || position(&car)));
        require_local_host(pages).fallback_service(self.api.clone())
    }

    /// Calls the node's API as its administrator.
    async fn call(&self, method: Method, path: &str, body: Value) -> Result<Value, String> {
        let request = Request::builder()
            .method(method)
            .uri(path)
            .header(header::HOST, &self.host)
            .header(header::AUTHORIZATION, format!("Bearer {}", self.token.expose()))
            .header(header::CONTENT_TYPE, "application/json")
            .body(Body::from(body.to_string()));
        let Ok(response) = self.api.clone().oneshot(request.map_err(said)?).await;
        let is_success = response.status().is_success();
        let body = to_bytes(response.into_body(), usize::MAX).await.map_err(said)?;
        let answer: Value = serde_json::from_slice(&body).map_err(said)?;
        if is_success { Ok(answer) } else { Err(format!("{path}: {}", answer["detail"])) }
    }
}

async fn page_with_gps() -> Response {
    let (head, body) = app_file("index.html").into_parts();
    let page = to_bytes(body, usize::MAX).await.unwrap_or_default();
    let page = String::from_utf8_lossy(&page).replace(MAIN_MODULE, &format!("{GPS_MODULE} {MAIN_MODULE}"));
    Response::from_parts(head, page.into())
}

/// A fix, with the names that browsers give its parts.
fn position(car: &Car) -> Json<Value> {
    let fix = car.fix();
    Json(json!({
        "latitude": fix.point.lat(),
        "longitude": fix.point.lon(),
        "heading": fix.heading,
        "speed": fix.speed_m_per_s,
    }))
}

/// Drives the visitor's car along the route that its app guides it on, until the node ends.
async fn steer(node: NodeHandle, car: Arc<Car>, stage: Arc<SharedState>) {
    while let Ok(plan) = node.plan().await {
        let goal = match plan.first() {
            Some((_, view)) => next_place(&node, view).await,
            None => None,
        };
        car.set_busy(plan.iter().any(|(_, view)| view.agreement.is_some() && view.state.is_open()));
        match goal {
            Some(goal) => car.head_for(goal, |fix| stage.city.streets.course(fix.point, fix.heading, goal)),
            None => car.stop(),
        }
        tokio::time::sleep(STEERING_INTERVAL).await;
    }
}

/// Tells a simulated driver the visitor's boarding code at the pickup, until the node ends.
async fn say_codes(node: NodeHandle, stage: Arc<SharedState>) {
    let mut events = node.updates(None);
    while events.next().await.is_some() {
        let rides = node.rides().await.unwrap_or_default();
        rides.iter().filter(|view| view.state == RideState::Arrived).for_each(|view| stage.meeting.say(view));
    }
}
