//! `hailmesh status` for a fleet.

use hailmesh_api::schemas::{CarJson, CarsJson, NodeJson};
use serde_json::json;

use crate::client::Client;
use crate::exit::{Exit, Failure};
use crate::output::{self, Output};

pub(super) async fn run(client: &Client, node: &NodeJson, out: Output) -> Result<Exit, Failure> {
    let CarsJson { items: cars } = client.get("/v1/cars").await?;
    if out.json {
        let NodeJson { version, role, network, uptime_ms, store, store_healthy, .. } = node;
        out.document(&json!({
            "version": version,
            "role": role,
            "network": network,
            "uptime_ms": uptime_ms,
            "store": store,
            "store_healthy": store_healthy,
            "cars": cars,
        }))?;
        return Ok(Exit::Ok);
    }
    let (up, offered) = (output::span(node.uptime_ms), cars.iter().filter(|car| car.offered).count());
    let outage = if node.store_healthy { "" } else { ", which fails: `hailmesh doctor` says why" };
    let lines = vec![
        ("home", client.home().display().to_string()),
        ("node", format!("fleet on network {}, version {}, up {up}", node.network, node.version)),
        ("store", format!("{}{outage}", node.store)),
        ("cars", format!("{} in service, {offered} on offer", cars.len())),
    ];
    output::fields(out, lines)?;
    if !cars.is_empty() {
        out.line("")?;
        out.table(
            &["CAR", "PLATE", "STATE", "LAST FIX", "OPEN RIDES", "PROBLEM"],
            cars.iter().map(row).collect(),
        )?;
    }
    Ok(Exit::Ok)
}

fn row(car: &CarJson) -> Vec<String> {
    let vehicle = car.offer.as_ref().and_then(|offer| offer.vehicle.as_ref());
    vec![
        car.car.clone(),
        vehicle.map_or_default(|vehicle| output::theirs(&vehicle.plate)),
        car.state.clone(),
        car.position_age_ms.map_or_else(|| "none".to_owned(), |ms| format!("{} ago", output::span(ms))),
        if car.offer.is_some() { car.open_rides.len().to_string() } else { "unknown".to_owned() },
        car.problem.clone().unwrap_or_default(),
    ]
}
