//! Import, routes, the ranking of cars and memory, beside OSRM in the same run.
//!
//! `cargo bench -p hailmesh-region --bench osrm -- TOWN.osm.pbf`, with absolute path and a `python3` that has the
//! package `osrm-bindings`. Both use one thread and the same places, and both snap them to the road.

use std::error::Error;
use std::hint::black_box;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Instant;

use hailmesh_region::Region;
use hailmesh_roads::{Roads, Vehicle};
use hailmesh_types::{Duration, GeoPoint};

type Outcome<T> = Result<T, Box<dyn Error>>;

/// The cars of a ranking. Routes lead from each to the next.
const CARS: usize = 300;
/// As in `run_osrm.py`.
const PICKUPS: u32 = 20;
/// Places are at most so far from the middle of the map, in degrees.
const RADIUS_DEGREES: f64 = 0.05;
const FIGURES: [&str; 4] = ["import, s", "a route, ms", "ranking 300 cars, ms", "memory, MB"];

#[tokio::main(flavor = "current_thread")]
async fn main() -> Outcome<()> {
    let Some(given) = std::env::args().skip(1).find(|argument| argument != "--bench") else {
        println!("skipped: name an extract");
        return Ok(());
    };
    let folder = tempfile::tempdir()?;
    let extract = folder.path().join("town.osm.pbf");
    std::fs::copy(given, &extract)?;
    let (ours, places) = ours(&extract).await?;
    let theirs = theirs(&extract, &places)?;
    println!("{:22}{:>10}{:>10}{:>8}", "", "Hailmesh", "OSRM", "ratio");
    for ((name, ours), theirs) in FIGURES.iter().zip(ours).zip(theirs) {
        println!("{name:22}{ours:10.2}{theirs:10.2}{:8.2}", ours / theirs);
    }
    Ok(())
}

async fn ours(extract: &Path) -> Outcome<([f64; 4], Vec<GeoPoint>)> {
    let map = extract.with_file_name("town.map");
    let began = Instant::now();
    hailmesh_region::import(extract, &map).await?;
    let import_s = began.elapsed().as_secs_f64();

    let region = Region::open(&map).await?;
    let before = resident_mb()?;
    let roads = Roads::new(region.roads().await?.ok_or("the map has no roads")?, 20);
    let places = places(&roads, region.about().middle().ok_or("the map has no bounds")?)?;
    let began = Instant::now();
    let mut routes = 0;
    for [before, after] in places.array_windows() {
        black_box(roads.ride(*before, *after, Vehicle::Car)?);
        routes += 1;
    }
    let route_ms = began.elapsed().as_secs_f64() * 1e3 / f64::from(routes);

    let began = Instant::now();
    for pickup in &places[..PICKUPS as usize] {
        let mut approaches = roads.approaches(*pickup, Vehicle::Car, Duration::from_hours(2))?;
        for car in &places {
            black_box(roads.approach(*car, &mut approaches)?);
        }
    }
    let rank_ms = began.elapsed().as_secs_f64() * 1e3 / f64::from(PICKUPS);
    Ok(([import_s, route_ms, rank_ms, resident_mb()? - before], places))
}

/// Places by a road, evenly spread by an additive recurrence.
fn places(roads: &Roads, centre: GeoPoint) -> Outcome<Vec<GeoPoint>> {
    let offset = |n: u32, step: f64| RADIUS_DEGREES * (2.0 * (f64::from(n) * step).fract() - 1.0);
    let spread = (0..100_000).filter_map(|n| {
        GeoPoint::from_degrees(centre.lat() + offset(n, 0.754_877), centre.lon() + offset(n, 0.569_84)).ok()
    });
    let mut places = Vec::new();
    for place in spread {
        let route = roads.ride(places.last().copied().unwrap_or(place), place, Vehicle::Car);
        places.extend(route.ok().and_then(|mut route| route.line.pop()));
        if places.len() == CARS {
            return Ok(places);
        }
    }
    Err("too few roads around the middle of the map".into())
}

fn theirs(extract: &Path, places: &[GeoPoint]) -> Outcome<[f64; 4]> {
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("benches/run_osrm.py");
    let mut child = Command::new("python3")
        .arg(script)
        .arg(extract)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()?;
    let places: Vec<[f64; 2]> = places.iter().map(|place| [place.lon(), place.lat()]).collect();
    serde_json::to_writer(child.stdin.take().ok_or("no input")?, &places)?;
    Ok(serde_json::from_slice(&child.wait_with_output()?.stdout).map_err(|_| "OSRM has failed")?)
}

fn resident_mb() -> Outcome<f64> {
    let status = std::fs::read_to_string("/proc/self/status")?;
    let kb = status.split("VmRSS:").nth(1).and_then(|rest| rest.split_whitespace().next());
    Ok(kb.ok_or("no VmRSS")?.parse::<f64>()? / 1e3)
}
