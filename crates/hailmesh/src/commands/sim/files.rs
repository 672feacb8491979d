//! The files of `hailmesh sim run --out` and `hailmesh sim report`.

use std::fs::{self, File};
use std::io::{BufWriter, Write as _};
use std::path::{Path, PathBuf};

use hailmesh_node::home::read_within;
use hailmesh_sim::report::{self, DriverTable, REPORT_LIMIT, Replay, Report, UnservedTable};
use hailmesh_sim::{RunOutcome, Scenario};
use hailmesh_types::plain_text;
use serde::Serialize;

use super::table::RunDetails;
use crate::exit::Failure;
use crate::output::Output;
use crate::output::file::{self, unwritable};

/// What `hailmesh sim watch` plays.
pub(super) const REPLAY_FILE: &str = "replay.json";
pub(super) const REPORT_FILE: &str = "report.json";
const RIDES_FILE: &str = "rides.csv";

/// What `report.json` holds.
#[derive(Serialize)]
struct SavedReport<'a> {
    #[serde(flatten)]
    report: &'a Report,
    #[serde(flatten)]
    drivers: &'a RunDetails,
}

/// The folder of a report.
pub(super) struct Folder {
    path: PathBuf,
    /// Whether an earlier run has written here. Otherwise files with a report's names are the user's own.
    has_report: bool,
}

impl Folder {
    pub(super) fn create(path: &Path) -> Result<Self, Failure> {
        fs::create_dir_all(path).map_err(|error| unwritable(path, &error))?;
        let earlier = read_within(&path.join(REPORT_FILE), REPORT_LIMIT);
        let has_report = earlier.is_ok_and(|bytes| Report::from_json(&plain_text(&bytes)).is_ok());
        Ok(Self { path: path.to_owned(), has_report })
    }

    /// The pages that can be drawn from a report.
    pub(super) fn pages(&self, report: &Report, asked: &RunDetails) -> Result<(), Failure> {
        let drivers = DriverTable::of(&report.summary.runs, &asked.drivers);
        let unserved = UnservedTable::of(&report.summary.runs, &asked.unserved);
        self.write("report.html", &report::html_of(report, &drivers, &unserved))?;
        self.write("report.md", &report::markdown_of(report, &drivers, &unserved))
    }

    fn write(&self, name: &str, text: &str) -> Result<(), Failure> {
        let path = self.path.join(name);
        if self.has_report {
            fs::write(&path, text).map_err(|error| unwritable(&path, &error))
        } else {
            file::write(&path, text.as_bytes()).map(drop)
        }
    }
}

/// The files of `--out`. Large ones are written during the runs.
pub(super) struct Files {
    folder: Folder,
    rides: BufWriter<File>,
    is_empty: bool,
}

impl Files {
    pub(super) fn create(folder: &Path) -> Result<Self, Failure> {
        let path = folder.join(RIDES_FILE);
        let folder = Folder::create(folder)?;
        folder.write(RIDES_FILE, "")?;
        let file = File::create(&path).map_err(|error| unwritable(&path, &error))?;
        Ok(Self { folder, rides: BufWriter::new(file), is_empty: true })
    }

    pub(super) fn rides(&mut self, csv: &str) -> Result<(), Failure> {
        let is_first = std::mem::take(&mut self.is_empty);
        // The header is written once for all runs.
        let text = if is_first { csv } else { csv.split_once('\n').map_or("", |(_, rows)| rows) };
        let written = self.rides.write_all(text.as_bytes());
        written.map_err(|error| unwritable(&self.folder.path.join(RIDES_FILE), &error))
    }

    pub(super) fn trips(&self, outcome: &RunOutcome, scenario: &Scenario) -> Result<(), Failure> {
        self.folder
            .write("trips.geojson", &report::trips_geojson(outcome, &scenario.roads, scenario.boarding_ms))
    }

    pub(super) fn report(
        mut self,
        report: &Report,
        drivers: &RunDetails,
        replay: &Replay,
        out: Output,
    ) -> Result<(), Failure> {
        let folder = &self.folder;
        self.rides.flush().map_err(|error| unwritable(&folder.path.join(RIDES_FILE), &error))?;
        let saved = serde_json::to_string(&SavedReport { report, drivers }).map_err(Failure::failed)?;
        folder.write(REPORT_FILE, &(saved + "\n"))?;
        folder.write(REPLAY_FILE, &serde_json::to_string(replay).map_err(Failure::failed)?)?;
        folder.pages(report, drivers)?;
        out.remark(format!("the report is {}", folder.path.join("report.html").display()));
        out.remark(format!("watch the city with: hailmesh sim watch {}", folder.path.display()));
        Ok(())
    }
}
