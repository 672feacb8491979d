//! The files of `hailmesh sim run --out` and `hailmesh sim report`.

use std::fs::{self, File};
use std::io::{Read, Seek as _, Write as _};
use std::path::{Path, PathBuf};

use hailmesh_node::home::read_within;
use hailmesh_sim::report::{DriverTable, REPORT_LIMIT, Replay, Report};
use hailmesh_sim::{RunOutcome, Scenario};
use hailmesh_sim_tools::report::{UnservedTable, html, markdown, trips_geojson};
use hailmesh_types::plain_text;
use serde::Serialize;

use super::table::RunDetails;
use crate::exit::Failure;
use crate::output::Output;
use crate::output::file::{Draft, unwritable};

/// What `hailmesh sim watch` plays.
pub(super) const REPLAY_FILE: &str = "replay.json";
pub(super) const REPORT_FILE: &str = "report.json";
const RIDES_FILE: &str = "rides.csv";
/// What the table of rides begins with. Users give their own tables that name too.
const RIDES_START: &[u8] = b"policy,fleet,seed,";

/// What `report.json` holds.
#[derive(Serialize)]
struct SavedReport<'a> {
    #[serde(flatten)]
    report: &'a Report,
    #[serde(flatten)]
    drivers: &'a RunDetails,
}

/// The folder of a report. No file of it changes before all are written.
pub(super) struct Folder {
    path: PathBuf,
    /// Whether an earlier run has written here. Otherwise files with a report's names are the user's own.
    has_report: bool,
    drafts: Vec<Draft>,
}

impl Folder {
    pub(super) fn create(path: &Path) -> Result<Self, Failure> {
        fs::create_dir_all(path).map_err(|error| unwritable(path, &error))?;
        let earlier = read_within(&path.join(REPORT_FILE), REPORT_LIMIT);
        let has_report =
            earlier.is_ok_and(|bytes| plain_text(&bytes).is_ok_and(|text| Report::from_json(&text).is_ok()));
        Ok(Self { path: path.to_owned(), has_report, drafts: Vec::new() })
    }

    /// Adds the pages that can be drawn from a report, and puts all files in their places.
    pub(super) fn finish(mut self, report: &Report, asked: &RunDetails) -> Result<(), Failure> {
        let drivers = DriverTable::of(&report.summary.runs, &asked.drivers);
        let unserved = UnservedTable::of(&report.summary.runs, &asked.unserved);
        let answer = asked.own.answer.as_ref();
        self.add("report.html", html(report, &drivers, &unserved, answer).as_bytes())?;
        self.add("report.md", markdown(report, &drivers, &unserved, answer).as_bytes())?;
        self.drafts.into_iter().try_for_each(|draft| {
            if self.has_report && !is_users_table(draft.path()) {
                draft.replace()
            } else {
                draft.place().map(drop)
            }
        })
    }

    fn add(&mut self, name: &str, content: impl Read) -> Result<(), Failure> {
        self.drafts.push(Draft::new(&self.path.join(name), content)?);
        Ok(())
    }
}

fn is_users_table(path: &Path) -> bool {
    let mut start = [0; RIDES_START.len()];
    let is_table = path.is_file() && path.extension().is_some_and(|extension| extension == "csv");
    is_table
        && (File::open(path).and_then(|mut file| file.read_exact(&mut start)).is_err()
            || start != RIDES_START)
}

/// The files of `--out`.
pub(super) struct Files {
    folder: Folder,
    /// A file without a name, of which an interrupted run leaves nothing.
    rides: File,
    is_empty: bool,
    trips: String,
}

impl Files {
    pub(super) fn create(path: &Path) -> Result<Self, Failure> {
        let folder = Folder::create(path)?;
        let rides = match tempfile::tempfile_in(path) {
            Err(_) if folder.has_report => tempfile::tempfile(),
            rides => rides,
        };
        let rides = rides.map_err(|error| unwritable(path, &error))?;
        Ok(Self { folder, rides, is_empty: true, trips: String::new() })
    }

    pub(super) fn rides(&mut self, csv: &str) -> Result<(), Failure> {
        let is_first = std::mem::take(&mut self.is_empty);
        // The header is written once for all runs.
        let text = if is_first { csv } else { csv.split_once('\n').map_or("", |(_, rows)| rows) };
        let written = self.rides.write_all(text.as_bytes());
        written.map_err(|error| unwritable(&self.folder.path.join(RIDES_FILE), &error))
    }

    pub(super) fn trips(&mut self, outcome: &RunOutcome, scenario: &Scenario) {
        self.trips = trips_geojson(outcome, &scenario.roads, scenario.boarding_ms);
    }

    pub(super) fn report(
        mut self,
        report: &Report,
        drivers: &RunDetails,
        replay: &Replay,
        out: Output,
    ) -> Result<(), Failure> {
        let path = self.folder.path.clone();
        self.rides.rewind().map_err(|error| unwritable(&path, &error))?;
        let saved = serde_json::to_string(&SavedReport { report, drivers }).map_err(Failure::failed)?;
        self.folder.add(RIDES_FILE, self.rides)?;
        self.folder.add("trips.geojson", self.trips.as_bytes())?;
        self.folder.add(REPORT_FILE, (saved + "\n").as_bytes())?;
        self.folder.add(REPLAY_FILE, serde_json::to_string(replay).map_err(Failure::failed)?.as_bytes())?;
        self.folder.finish(report, drivers)?;
        out.remark(format!("the report is {}", path.join("report.html").display()));
        out.remark(format!("watch the city with: hailmesh sim watch {}", path.display()));
        Ok(())
    }
}
