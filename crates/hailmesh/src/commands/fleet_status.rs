//! `hailmesh status` for a fleet.

use hailmesh_api::schemas::{CarJson, CarsJson, DiagnosticsJson, NodeJson};
use serde_json::json;

use crate::client::Client;
use crate::exit::{Exit, Failure};
use crate::output::{self, Output};

/// Where the table has the drivers, if any shift names one.
const DRIVER_COLUMN: usize = 2;

pub(super) async fn run(client: &Client, node: &NodeJson, out: Output) -> Result<Exit, Failure> {
    let CarsJson { items: cars } = client.get("/v1/cars").await?;
    let mut checks = client.get::<DiagnosticsJson>("/v1/diagnostics").await?.checks;
    checks.retain(|check| check.result != "ok");
    if out.json {
        let NodeJson { version, role, network, uptime_ms, store, store_healthy, .. } = node;
        out.document(&json!({
            "version": version,
            "role": role,
            "network": network,
            "uptime_ms": uptime_ms,
            "store": store,
            "store_healthy": store_healthy,
            "checks": checks,
            "cars": cars,
        }))?;
        return Ok(Exit::Ok);
    }
    let (up, offered) = (output::span(node.uptime_ms), cars.iter().filter(|car| car.offered).count());
    let outage = if node.store_healthy { "" } else { ", which fails: `hailmesh doctor` says why" };
    let mut lines = vec![
        ("home", client.home().display().to_string()),
        ("node", format!("fleet on network {}, version {}, up {up}", node.network, node.version)),
        ("store", format!("{}{outage}", node.store)),
        ("cars", format!("{} in service, {offered} on offer", cars.len())),
    ];
    for check in &checks {
        let result = if check.result == "failed" { "FAILED" } else { "warning" };
        let hint = check.hint.as_ref().map_or_default(|hint| format!("\n→ {hint}"));
        lines.push((result, format!("{}: {}{hint}", check.name, check.detail)));
    }
    output::fields(out, lines)?;
    if !cars.is_empty() {
        out.line("")?;
        let has_drivers = cars.iter().any(|car| car.driver.is_some());
        let mut columns = vec!["CAR", "PLATE", "STATE", "LAST FIX", "OPEN RIDES", "PROBLEM"];
        if has_drivers {
            columns.insert(DRIVER_COLUMN, "DRIVER");
        }
        out.table(&columns, cars.iter().map(|car| row(car, has_drivers)).collect())?;
    }
    Ok(Exit::Ok)
}

fn row(car: &CarJson, has_drivers: bool) -> Vec<String> {
    let vehicle = car.offer.as_ref().and_then(|offer| offer.vehicle.as_ref());
    let mut row = vec![
        car.car.clone(),
        vehicle.map_or_default(|vehicle| output::theirs(&vehicle.plate)),
        car.state.clone(),
        car.position_age_ms.map_or_else(|| "none".to_owned(), |ms| format!("{} ago", output::span(ms))),
        car.open_rides.as_ref().map_or_else(|| "unknown".to_owned(), |rides| rides.len().to_string()),
        car.problem.clone().unwrap_or_default(),
    ];
    if has_drivers {
        row.insert(DRIVER_COLUMN, car.driver.as_deref().map_or_default(output::theirs));
    }
    row
}
