//! The metrics of a fleet. Their number does not depend on that of the cars.

use axum::extract::{Extension, State};
use axum::http::HeaderMap;
use axum::response::Response;
use futures::future::join_all;
use hailmesh_account::Fleet;
use prometheus_client::encoding::text::encode_registry;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::{ConstGauge, Gauge};
use prometheus_client::registry::Registry;

use super::cars::{car_json, outage};
use super::health::{CarHealth, cars_check, shared_checks};
use crate::app::App;
use crate::resources::health::metrics_response;
use crate::schemas::{CarJson, Code, Problem};

const STATES: [&str; 6] = ["free", "held", "firm", "paused", "offline", "failed"];

type Gauges = Family<[(&'static str, String); 1], Gauge>;

/// Metrics of all cars together, in the text format of Prometheus. No label holds a car, a place or a key.
#[utoipa::path(get, path = "/metrics", tag = "health", responses(
    (status = 200, description = "OpenMetrics text, labelled as plain text if `Accept` is exactly `text/plain`",
        content((String = "application/openmetrics-text"), (String = "text/plain")))
))]
pub(super) async fn metrics(
    State(app): State<App>,
    Extension(fleet): Extension<Fleet>,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let (mut checks, all) = (shared_checks(&app, &fleet).await?, fleet.cars());
    let outage = outage(&checks);
    let cars = join_all(all.iter().filter(|car| car.is_in_service()).map(async |car| {
        let health = CarHealth::of(&fleet, car).await;
        (car_json(car, &health, outage.as_deref(), false).await, health)
    }))
    .await;
    checks.push(cars_check(cars.iter().map(|(_, health)| health)));
    let sum = |count: &dyn Fn(&CarJson, &CarHealth) -> usize| {
        i64::try_from(cars.iter().map(|(car, health)| count(car, health)).sum::<usize>()).unwrap_or(i64::MAX)
    };
    let rides = |car: &CarJson| car.open_rides.as_ref().map_or(0, Vec::len);
    let is_lost = |health: &CarHealth| health.status.as_ref().is_some_and(|status| !status.is_positioned);
    let online = cars.iter().filter(|(car, _)| car.state != "offline");
    let oldest_ms = online.filter_map(|(car, _)| car.position_age_ms).max().unwrap_or_default();

    let (mut registry, by_state, by_check) =
        (Registry::with_prefix("hailmesh"), Gauges::default(), Gauges::default());
    for state in STATES {
        by_state
            .get_or_create(&[("state", state.to_owned())])
            .set(sum(&|car, _| (car.state == state).into()));
    }
    for check in checks {
        let level = ["ok", "warning", "failed"].iter().zip(0..).find(|(result, _)| **result == check.result);
        by_check.get_or_create(&[("check", check.name)]).set(level.map_or(0, |(_, level)| level));
    }
    registry.register("fleet_cars", "Cars in service, by state", by_state);
    registry.register("check_status", "The checks of `hailmesh doctor`: 0 ok, 1 warning, 2 failed", by_check);
    for (name, help, value) in [
        ("fleet_cars_offered", "Cars that riders can find", sum(&|car, _| car.offered.into())),
        (
            "fleet_cars_with_problem",
            "Online cars with a problem of their own",
            sum(&|_, health| health.is_troubled().into()),
        ),
        ("fleet_rides_open", "Open rides and requests", sum(&|car, _| rides(car))),
        (
            "fleet_rides_without_position",
            "Open rides whose car has no fresh fix",
            sum(&|car, health| if is_lost(health) { rides(car) } else { 0 }),
        ),
        (
            "fleet_oldest_fix_seconds",
            "Age of the oldest last fix of an online car",
            i64::try_from(oldest_ms / 1_000).unwrap_or(i64::MAX),
        ),
    ] {
        registry.register(name, help, ConstGauge::new(value));
    }
    let mut text = String::new();
    encode_registry(&mut text, &registry).map_err(|error| Problem::new(Code::Internal, error.to_string()))?;
    Ok(metrics_response(&headers, text + &app.node.metrics_text()))
}
