//! The demo in a browser: where the cars are, what was agreed, and the way to a visitor's own app.

use std::sync::Arc;

use axum::extract::{Path, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse as _, Redirect, Response};
use axum::routing::get;
use axum::{Json, Router};
use hailmesh_market::Role;
use hailmesh_node::NodeHandle;
use hailmesh_region::unpacked;
use serde_json::{Value, json};
use tokio::sync::OnceCell;

use super::car::Car;
use super::handshake::Handshake;
use super::people::SharedState;
use super::visitor::Visitor;
use super::watch::point;

/// The page, and the two nodes that its buttons start.
#[derive(Debug)]
pub(super) struct Page {
    stage: Arc<SharedState>,
    rider: OnceCell<Visitor>,
    driver: OnceCell<Visitor>,
}

type PageState = State<Arc<Page>>;

impl Page {
    pub(super) fn new(stage: Arc<SharedState>) -> Arc<Self> {
        Arc::new(Self { stage, rider: OnceCell::new(), driver: OnceCell::new() })
    }

    /// Serves the page on this machine, and returns its address.
    pub(super) async fn serve(self: Arc<Self>) -> std::io::Result<String> {
        let routes = Router::new()
            .route("/city.json", get(city))
            .route("/town.json", get(town))
            .route("/v1/map/squares/{level}/{x}/{y}", get(tile))
            .route("/visit/rider", get(async |page| visit(page, Role::Rider).await))
            .route("/visit/driver", get(async |page| visit(page, Role::Driver).await));
        hailmesh_listener::page::serve("demo/index.html", routes.with_state(self)).await
    }

    /// The node of the visitor in a role, once it runs.
    pub(super) fn visitor_node(&self, role: Role) -> Option<&NodeHandle> {
        Some(&self.visitor(role).get()?.node)
    }

    const fn visitor(&self, role: Role) -> &OnceCell<Visitor> {
        match role {
            Role::Rider => &self.rider,
            Role::Driver => &self.driver,
        }
    }

    /// The visitor's newest ride in a role, and while that is open its car, if the demo moves it.
    async fn visit_json(&self, role: Role) -> Option<(Value, Option<&Car>)> {
        let visitor = self.visitor(role).get()?;
        let view = visitor.ride().await?;
        let handshake = Handshake::of(&visitor.node, &view).await?;
        let open = Some(&view).filter(|view| !view.state.is_over());
        let ends = open.map(|view| [view.pickup, view.drop].map(|end| end.map(|end| point(end.0))));
        let city = &self.stage.city;
        let car = open.and_then(|view| match role {
            Role::Rider => city.cars.get(city.driver_number(view.counterparty.as_ref()?)?),
            Role::Driver => Some(&*visitor.car),
        });
        let line: Value = car.into_iter().flat_map(Car::line).map(point).collect();
        Some((json!({ "role": role.name(), "handshake": handshake, "ends": ends, "line": line }), car))
    }
}

/// Starts the visitor's node if it does not run yet, and sends the browser to its app.
async fn visit(State(page): PageState, role: Role) -> Response {
    page.stage.watch.note_visitor();
    let visitor = page.visitor(role).get_or_try_init(|| Visitor::start(role, &page.stage)).await;
    match async { visitor?.sign_in_link().await }.await {
        Ok(link) => Redirect::to(&link).into_response(),
        Err(why) => {
            (StatusCode::INTERNAL_SERVER_ERROR, format!("your node has not started: {why}")).into_response()
        }
    }
}

/// The city as it is now.
async fn city(State(page): PageState) -> Json<Value> {
    let (ride, own_car) = page.visit_json(Role::Rider).await.unzip();
    let (drive, _) = page.visit_json(Role::Driver).await.unzip();
    let is_own = |car| own_car.flatten().is_some_and(|own| std::ptr::eq(own, car));
    let cars = page.stage.city.cars.iter().map(|car| car_json(car, is_own(car)));
    let mut city = page.stage.watch.json();
    city["cars"] = cars.chain(page.driver.get().map(|visitor| car_json(&visitor.car, true))).collect();
    city["visits"] = ride.into_iter().chain(drive).collect();
    Json(city)
}

fn car_json(car: &Car, is_visitors: bool) -> Value {
    let mut json = point(car.fix().point);
    json["busy"] = car.is_busy().into();
    json["mine"] = is_visitors.into();
    json
}

/// What does not change.
async fn town(State(page): PageState) -> Json<Value> {
    let city = &page.stage.city;
    Json(json!({
        "corners": city.streets.corners().iter().copied().map(point).collect::<Value>(),
        "attribution": city.streets.region().map(|region| &region.about().attribution),
        "suggestion": city.streets.suggestion(),
        "drivers": city.drivers.len(),
    }))
}

async fn tile(State(page): PageState, Path((level, x, y)): Path<(u8, u32, u32)>) -> Response {
    let Some(region) = page.stage.city.streets.region() else { return StatusCode::NOT_FOUND.into_response() };
    match region.tile(level, x, y).await {
        Ok(Some(tile)) => ([(header::CONTENT_TYPE, "application/json")], unpacked(&tile)).into_response(),
        Ok(None) => StatusCode::NO_CONTENT.into_response(),
        Err(_) => StatusCode::INTERNAL_SERVER_ERROR.into_response(),
    }
}
