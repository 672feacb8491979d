//! `hailmesh sim serve`: an open city behind HTTP (ADR 0047).
//!
//! The city has a thread of its own, on which it takes one call at a time. Sockets stay on the program's runtime, so
//! their timing never reaches the city.
//!
//! * `city`: that thread, and the added nodes; `nodes`: the ordinary API of each; `fleet`: many cars as one.
//! * `control`, `schemas`: the routes of a test; `document`: their OpenAPI document.

mod city;
mod control;
mod document;
mod fleet;
mod nodes;
mod schemas;

use std::net::Ipv4Addr;
use std::sync::Arc;

use hailmesh_api::Token;
use hailmesh_sim::city::Settings;
use hailmesh_sim::{City, Policy};
use hailmesh_types::GeoPoint;
use tokio::net::TcpListener;

use self::city::CityHandle;
use super::preset::Setup;
use super::runner::Runner;
use crate::cli::sim::{Signatures, SimRunArgs};
use crate::cli::sim_serve::SimServeArgs;
use crate::exit::{Exit, Failure};
use crate::output::{self, Output};
use crate::signals::Signals;

pub(super) async fn run(args: &SimServeArgs, out: Output) -> Result<Exit, Failure> {
    if args.openapi {
        out.raw(document::json().as_bytes())?;
        return Ok(Exit::Ok);
    }
    hailmesh_rt::fd_limit::raise_limit();
    let port = args.port.unwrap_or(0);
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port))
        .await
        .map_err(|error| Failure::failed(format!("port {port}: {error}")))?;
    let url = format!("http://{}", listener.local_addr().map_err(Failure::failed)?);
    let token = Token::random().map_err(Failure::failed)?;
    let (city, middle) = tokio::task::block_in_place(|| described_city(args, out))?;
    let lacks_signatures = args.conditions.signatures != Signatures::Real;
    let city = CityHandle::start(city, middle, lacks_signatures, args.speed).await?;
    let mut signals = Signals::new()?;
    if out.json {
        out.document(&serde_json::json!({ "url": url, "token": token.expose() }))?;
    } else {
        output::fields(out, vec![("url", url), ("token", token.expose().to_owned())])?;
        out.remark("the city is open: POST /v1/nodes adds a node, and Ctrl-C ends the city");
    }
    tokio::select! {
        served = axum::serve(listener, control::router(city, &token)) => served.map_err(Failure::failed)?,
        () = signals.next() => {}
    }
    Ok(Exit::Ok)
}

/// The city that `hailmesh sim run` would run with these flags, and a place in its middle.
fn described_city(args: &SimServeArgs, out: Output) -> Result<(City, GeoPoint), Failure> {
    if !args.demand.sweep.is_empty() {
        return Err(Failure::usage(
            "--sweep is for `hailmesh sim run`: a served city has one value of each flag",
        ));
    }
    let run = SimRunArgs {
        scenario: args.scenario.clone(),
        fleet: args.fleet.map(|cars| cars.max(1)).into_iter().collect(),
        seed: vec![args.seed],
        policy: vec![Policy::PeerToPeer],
        uniform_speed: None,
        knowledge: None,
        conditions: args.conditions.clone(),
        assertions: Vec::new(),
        out: None,
    };
    let setup = Setup::of_run(run, &args.drivers, &args.demand)?;
    let Runner { mut scenario, reading, .. } = Runner::new(&setup, out)?;
    if reading.operations.returns {
        crate::output::say(
            "warning: in a served city, idle cars stay where they are, and shifts and bookings do not count",
        );
    }
    if args.no_riders {
        Arc::make_mut(&mut scenario).requests.clear();
    }
    let middle = scenario.roads.downtown();
    let city = City::from_scenario(scenario)
        .mail(true)
        .seed(args.seed)
        .with_options(setup.options)
        .with(|settings| *settings = Settings { verify_receipts: true, ..setup.settings });
    Ok((args.fleet.into_iter().fold(city, City::drivers), middle))
}
