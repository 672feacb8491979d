//! `hailmesh sim import`.

use std::fs::{self, File};
use std::io::BufReader;
use std::path::Path;

use hailmesh_node::home::open_within;
use hailmesh_sim::import;
use hailmesh_sim::import::{Area, EXTRACT_LIMIT, EXTRACT_WITH_AREA_LIMIT};
use hailmesh_sim::scenario::{EDGES, NODES, REQUESTS, TABLE_LIMIT, VEHICLES};
use hailmesh_sim_tools::tlc::{self, TRIPS_LIMIT, Window};
use hailmesh_types::FileLimit;
use serde_json::json;

use super::scenario;
use super::wanted::bad;
use crate::cli::sim::{ImportFormat, SimImportArgs};
use crate::exit::{Exit, Failure};
use crate::output::file::{self, Draft, unwritable};
use crate::output::{Output, say};

pub(super) fn run(args: &SimImportArgs, out: Output) -> Result<Exit, Failure> {
    let folder = match &args.format {
        ImportFormat::Osm { out: folder, file, area } => {
            roads(file, folder, *area, out)?;
            folder
        }
        ImportFormat::Tlc { out: folder, file, from, hours, area, seed } => {
            let area = area.map_or_else(|| area_of_roads(folder), |area| Ok(Some(area)))?;
            let window = Window { from: from.clone(), hours: *hours, area, seed: *seed };
            demand(file, folder, &window, out)?;
            folder
        }
    };
    let missing: Vec<&str> =
        [NODES, EDGES, REQUESTS, VEHICLES].into_iter().filter(|file| !folder.join(file).is_file()).collect();
    if missing.is_empty() {
        // Roads and demand come from two sources: a mismatch must show now, not at the
        // first run.
        scenario::load(&folder.display().to_string(), None, out)?;
        out.remark(format!("{} is complete; run it with: hailmesh sim run {0}", folder.display()));
    } else {
        out.remark(format!("{} still lacks {}", folder.display(), missing.join(", ")));
    }
    Ok(Exit::Ok)
}

fn roads(file: &Path, folder: &Path, area: Option<Area>, out: Output) -> Result<(), Failure> {
    let name = file.display().to_string();
    let limit = if area.is_some() { EXTRACT_WITH_AREA_LIMIT } else { EXTRACT_LIMIT };
    let made = import::roads(&name, open(file, limit)?, area).map_err(bad)?;
    write(folder, [(NODES, &made.nodes), (EDGES, &made.edges)])?;
    if made.may_lack_roads {
        out.remark(format!(
            "{name}: nothing follows its roads, as relations do in a whole extract: if it is a download that \
             stopped early, roads are missing; compare its size with that of the source"
        ));
    }
    if out.json {
        return out.document(&json!({
            "junctions": made.junctions, "links": made.links, "junctions_cut_off": made.cut_off,
            "roads_closed": made.closed, "barriers": made.barriers, "roads_broken": made.broken,
            "may_lack_roads": made.may_lack_roads,
        }));
    }
    out.line(format!(
        "{} junctions and {} links; left out {} junctions without a way there and back",
        made.junctions, made.links, made.cut_off
    ))?;
    for (count, what) in [
        (made.closed, "roads left out because they are closed to cars"),
        (made.barriers, "barriers at which roads end"),
        (made.broken, "roads cut short because the extract lacks some of their points"),
    ] {
        if count > 0 {
            out.line(format!("{what}: {count}"))?;
        }
    }
    Ok(())
}

fn demand(file: &Path, folder: &Path, window: &Window, out: Output) -> Result<(), Failure> {
    let name = file.display().to_string();
    let made = tlc::trips(&name, open(file, TRIPS_LIMIT)?, window).map_err(bad)?;
    if let Some(warning) = &made.warning {
        say(format!("warning: {warning}"));
    }
    if window.from.is_none() && made.skipped.other_time > made.trips {
        return Err(Failure::usage(format!(
            "{name}: the window from the earliest trip, at {}, holds only {} of {} trips: choose its start with --from, \
             and its length with --hours",
            made.from,
            made.trips,
            made.trips + made.skipped.other_time
        )));
    }
    write(folder, [(REQUESTS, &made.requests), (VEHICLES, &made.vehicles)])?;
    let skipped = &made.skipped;
    if out.json {
        return out.document(&json!({
            "from": made.from, "hours": window.hours, "trips": made.trips, "cars": made.cars,
            "skipped": {
                "without_position": skipped.without_position,
                "other_time": skipped.other_time,
                "other_place": skipped.other_place,
            },
            "left_out": made.left_out,
        }));
    }
    out.line(format!(
        "{} trips and {} cars of {} h from {}; skipped: {} without a position, {} at other times, {} elsewhere",
        made.trips,
        made.cars,
        window.hours,
        made.from,
        skipped.without_position,
        skipped.other_time,
        skipped.other_place
    ))?;
    made.left_out.iter().try_for_each(|rows| out.line(rows.to_string()))
}

/// The rectangle around the junctions of the folder, if it has any.
fn area_of_roads(folder: &Path) -> Result<Option<Area>, Failure> {
    let path = folder.join(NODES);
    if !path.is_file() {
        return Ok(None);
    }
    Area::of_nodes(&path.display().to_string(), open(&path, TABLE_LIMIT)?).map(Some).map_err(bad)
}

fn open(path: &Path, limit: FileLimit) -> Result<BufReader<File>, Failure> {
    file::protect(path);
    let file = open_within(path, limit)
        .map_err(|error| Failure::new(Exit::BadConfig, format!("{}: {error}", path.display())))?;
    Ok(BufReader::new(file))
}

/// Writes two tables that belong together, each with its name.
fn write(folder: &Path, tables: [(&str, &String); 2]) -> Result<(), Failure> {
    fs::create_dir_all(folder).map_err(|error| unwritable(folder, &error))?;
    let [first, second] = tables.map(|(name, text)| Draft::new(&folder.join(name), text.as_bytes()));
    [first?, second?].into_iter().try_for_each(|draft| draft.place().map(drop))
}
