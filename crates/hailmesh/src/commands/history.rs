//! `hailmesh export` and `hailmesh erase`.

use std::time::Duration;

use hailmesh_api::schemas::{ErasedJson, ExportJson, HoursJson, NodeJson};
use hailmesh_node::home::{Existing, write_private};
use jiff::civil::Date;
use jiff::tz::TimeZone;

use super::select_ride;
use super::statement::{check_order, midnight, zone_of_days};
use crate::cli::RoleArg;
use crate::cli::history::{EraseArgs, ExportArgs};
use crate::client::{self, Client};
use crate::exit::{Exit, Failure};
use crate::homes::Homes;
use crate::output::{self, Output};

/// How long a node may take to read all its rides.
const EXPORT_TIMEOUT: Duration = Duration::from_hours(1);

pub(super) async fn export(homes: &Homes, args: &ExportArgs, out: Output) -> Result<Exit, Failure> {
    args.from.zip(args.to).map(|(first, last)| check_order(first, last)).transpose()?;
    let nodes = client::running(homes).await?;
    if args.fleet.car.is_none() {
        check_all_run(homes, &nodes)?;
    }
    let zone = zone_of_nodes(&nodes).await?;
    let mut path = format!("/v1/export?anonymous={}", args.anonymous);
    let end = args.to.map(Date::tomorrow).transpose().map_err(Failure::usage)?;
    for (name, day) in [("from", args.from), ("to", end)] {
        let at = day.map(|day| midnight(day, &zone)).transpose().map_err(Failure::usage)?;
        path.extend(at.map(|at| format!("&{name}={at}")));
    }
    let (mut table, mut all) = (String::new(), ExportJson::default());
    // A driver and a rider may run on one machine: their rides go into one file.
    for (node, _) in &nodes {
        if out.json {
            let bytes = node.file_at(&path, "application/json", EXPORT_TIMEOUT).await?;
            all.items.extend(serde_json::from_slice::<ExportJson>(&bytes).map_err(Failure::failed)?.items);
        } else {
            let bytes = node.file_at(&path, "text/csv", EXPORT_TIMEOUT).await?;
            let part = String::from_utf8_lossy(&bytes);
            if table.lines().next().is_some_and(|headings| Some(headings) != part.lines().next()) {
                return Err(Failure::failed(
                    "the nodes run different releases, whose tables have other columns",
                )
                .hint("restart the older node, or choose one node with --home"));
            }
            table.extend(part.split_inclusive('\n').skip(usize::from(!table.is_empty())));
        }
    }
    let rides = if out.json { all.items.len() } else { table.lines().count().saturating_sub(1) };
    let Some(file) = &args.out else {
        if out.json {
            out.document(&all)?
        } else {
            out.line(table.trim_end())?
        }
        return Ok(Exit::Ok);
    };
    let bytes = if out.json {
        serde_json::to_vec(&all).map_err(Failure::failed)?
    } else {
        // Without a byte order mark, Excel does not read the names as UTF-8.
        format!("\u{feff}{table}").into_bytes()
    };
    write_private(file, &bytes, Existing::Keep).map_err(|error| match error.kind() {
        std::io::ErrorKind::AlreadyExists => {
            Failure::failed(format!("{} exists already and is not overwritten", file.display()))
        }
        _ => Failure::failed(format!("{}: {error}", file.display())),
    })?;
    out.remark(format!("wrote {} to {}", output::count(rides as u64, "ride"), file.display()));
    Ok(Exit::Ok)
}

/// Refuses an export of the default homes that would lack the rides of a stopped node.
fn check_all_run(homes: &Homes, nodes: &[(Client, NodeJson)]) -> Result<(), Failure> {
    for home in [RoleArg::Driver, RoleArg::Rider].map(|role| homes.of(role)) {
        let has_run = !homes.is_named() && home.join("api-token").exists();
        if has_run && nodes.iter().all(|(node, _)| node.home() != home) {
            let why = format!("the node in {} does not run, so its rides would be missing", home.display());
            return Err(Failure::new(Exit::Unreachable, why).hint("start it, or choose one node with --home"));
        }
    }
    Ok(())
}

/// The zone of the driver's statement, or else that of the rider's co-op, or else this machine's.
async fn zone_of_nodes(nodes: &[(Client, NodeJson)]) -> Result<TimeZone, Failure> {
    let driver = nodes.iter().find(|(_, status)| status.role == "driver");
    match driver.or_else(|| nodes.iter().find(|(_, status)| status.role == "rider")) {
        Some((node, _)) => zone_of_days(&node.get::<HoursJson>("/v1/hours").await?),
        None => Ok(TimeZone::system()),
    }
}

pub(super) async fn erase(homes: &Homes, args: &EraseArgs, out: Output) -> Result<Exit, Failure> {
    let (nodes, query): (Vec<Client>, String) = if let Some(ride) = &args.ride {
        let found = select_ride::find(&homes.or_car(&args.fleet), Some(ride), "erase").await?;
        (vec![found.node], format!("?ride_id={}", found.ride.ride_id))
    } else {
        let older = args.older_than.map(|age| format!("?older_than_ms={}", age.as_millis()));
        let nodes = client::running(&homes.or_fleet_or_car(&args.fleet)).await?;
        (nodes.into_iter().map(|(node, _)| node).collect(), older.unwrap_or_default())
    };
    let mut all = ErasedJson { rides: 0, forget_contacts_after: String::new() };
    for node in nodes {
        let erased = match node.delete::<ErasedJson>(&format!("/v1/contacts{query}")).await {
            Ok(erased) => erased,
            Err(failure) => return Err(node.named(failure).await),
        };
        if erased.forget_contacts_after == "never" {
            out.remark(format!(
                "the node in {} erases nothing automatically; for that, set store.forget_contacts_after = \"30d\"",
                node.home().display()
            ));
        }
        all = ErasedJson { rides: all.rides + erased.rides, ..erased };
    }
    if out.json {
        out.document(&all)?;
    } else {
        out.line(format!(
            "erased the other person's contact details from {}",
            output::count(all.rides, "ride")
        ))?;
    }
    Ok(Exit::Ok)
}
