//! `hailmesh app` and `hailmesh map`.

use std::path::Path;

use hailmesh_api::schemas::{DoneJson, LinkJson, LinkRequestJson, MeJson, SavedPlaceJson};
use hailmesh_node::home::Home;
use hailmesh_region::{PACK_LIMIT, Region};
use hailmesh_roads::{SPEEDS_LIMIT, Speeds};

use super::links::{drawn, open};
use super::locate::locate;
use super::node;
use crate::cli::app::{AppArgs, Kept, MapCommand};
use crate::cli::driver::ShiftArgs;
use crate::cli::place::Spot;
use crate::cli::{DriverArgs, Global, RiderArgs, RoleArg};
use crate::client::{self, Client, Pick};
use crate::exit::{Exit, Failure};
use crate::fleet_home;
use crate::homes::Homes;
use crate::output::Output;

pub(super) async fn run(
    global: &Global,
    homes: &Homes,
    args: &AppArgs,
    out: Output,
) -> Result<Exit, Failure> {
    let role = if args.drive { RoleArg::Driver } else { RoleArg::Rider };
    if fleet_home::is_fleet(&homes.of(role)) {
        return Err(Failure::usage("a fleet has no app of its own")
            .hint("PUT /v1/cars/CAR/shift answers with a link to the driver's app for that car"));
    }
    let node = match Client::open(&homes.of(role)).await {
        Ok((node, _)) => node,
        Err(failure) if failure.exit != Exit::Unreachable || args.print || args.phone => return Err(failure),
        // No node runs yet, so this process runs one.
        Err(_) if args.drive => {
            return node::driver(global, homes, &DriverArgs::default(), ShiftArgs::default(), true, out)
                .await;
        }
        Err(_) => return node::rider(global, homes, &RiderArgs::default(), true, out).await,
    };
    let wanted = LinkRequestJson { phone: args.phone, ..LinkRequestJson::default() };
    let link: LinkJson = node.post("/v1/links", &wanted).await?;
    if args.phone {
        out.picture(&drawn(&link.qr));
    }
    if args.print || args.phone {
        out.line(link.url)?;
    } else {
        open(&link.url, out);
    }
    Ok(Exit::Ok)
}

async fn save(homes: &Homes, name: Kept, spot: &Spot, out: Output) -> Result<Exit, Failure> {
    let node = client::find(homes, Pick::Rider, out).await?;
    let at = locate(&node, spot, None, out).await?.point;
    let label = if name == Kept::Home { "home" } else { "work" };
    let name = match spot {
        Spot::Named(name) => name.clone(),
        Spot::Point(place) => place.to_string(),
    };
    let mut me: MeJson = node.get("/v1/me").await?;
    me.places.retain(|saved| saved.label != label);
    me.places.push(SavedPlaceJson { label: label.to_owned(), name, lat: at.lat(), lon: at.lon() });
    let _: DoneJson = node.put("/v1/me", &me).await?;
    out.remark(format!("`--from {label}` and `--to {label}` now mean this place"));
    Ok(Exit::Ok)
}

pub(super) async fn map(
    global: &Global,
    homes: &Homes,
    action: &MapCommand,
    out: Output,
) -> Result<Exit, Failure> {
    let (extract, speeds, target, rights, times) = match action {
        MapCommand::Import { extract, speeds, out, rights, times } => {
            (extract, speeds, out, rights.rights(), times)
        }
        MapCommand::Save { name, place } => return save(homes, *name, place, out).await,
        MapCommand::Pack { file } => return pack(homes, file, out).await,
    };
    let target = target.clone().unwrap_or_else(|| homes.map());
    if target.is_dir() {
        return Err(Failure::usage(format!("--out {}: this is a folder; name a file", target.display())));
    }
    if !extract.is_file() {
        // An extract is read more than once, which a pipe does not allow.
        let what = if extract.exists() { "this is no regular file" } else { "there is no such file" };
        return Err(Failure::usage(format!("{}: {what}", extract.display())));
    }
    speeds.iter().chain(&times.trips).chain([extract]).for_each(|input| crate::output::file::protect(input));
    let target = crate::output::file::beside_inputs(&target);
    let speeds = speeds.as_deref().map(read_speeds).transpose()?.unwrap_or_default();
    if let Some(dir) = target.parent().filter(|dir| !dir.as_os_str().is_empty() && !dir.exists()) {
        // It may become the home of a node.
        Home::open(dir).map_err(Failure::failed)?;
    }
    let is_staged = super::coop::prepare_import(global, homes, &target).await?;
    if target.is_file() && Region::open(&target).await.is_err() {
        crate::output::file::save_aside(&target)?;
    }
    out.remark(format!("reading {}; a large town takes a minute", extract.display()));
    let failed = |error| Failure::failed(format!("{}: {error}", extract.display()));
    let draft = hailmesh_region::Draft::read(extract, &speeds, rights).map_err(failed)?;
    let times = super::sim::times_for(&draft, &target, times, out).await?;
    let made = draft.write(times, &target).await.map_err(failed)?;
    out.remark(match made.roads_m {
        Ok(metres) => format!("fares and times follow {:.0} km of roads", metres / 1_000.0),
        Err(why) => format!("fares and times follow the straight line: {why}"),
    });
    if made.unknown_speeds > 0 {
        out.remark(format!(
            "speeds that belong to no road of this map are left out: {}",
            made.unknown_speeds
        ));
    }
    out.remark(format!("{} places can be found by name; the map is {}", made.about.places, target.display()));
    if is_staged {
        out.remark("the co-op serves its signed map until you run `hailmesh coop sign --root-key FILE`");
    }
    Ok(Exit::Ok)
}

async fn pack(homes: &Homes, file: &Path, out: Output) -> Result<Exit, Failure> {
    let map = homes.map();
    if file.canonicalize().is_ok_and(|file| map.canonicalize().is_ok_and(|map| map == file)) {
        return Err(Failure::usage(format!("{}: this is the map itself; name another file", file.display())));
    }
    let region = Region::open(&map).await.map_err(Failure::failed)?;
    let bytes = region.pack().await.map_err(Failure::failed)?.to_bytes();
    let failed = |why: &dyn std::fmt::Display| Failure::failed(format!("{}: {why}", file.display()));
    PACK_LIMIT.check(bytes.len() as u64).map_err(|error| failed(&error))?;
    crate::output::file::write(file, &bytes)?;
    out.remark(format!("{} holds the town in {:.1} MB", file.display(), bytes.len() as f64 / 1e6));
    Ok(Exit::Ok)
}

fn read_speeds(path: &Path) -> Result<Speeds, Failure> {
    let refused = |why: &dyn std::fmt::Display| Failure::usage(format!("--speeds {}: {why}", path.display()));
    let bytes = std::fs::File::open(path).and_then(|file| SPEEDS_LIMIT.read(file));
    Speeds::parse(&bytes.map_err(|error| refused(&error))?).map_err(|error| refused(&error))
}
