//! The town's time zone. The desk takes it from `coop.toml` at once, and periods when they are signed.

use std::io::ErrorKind;
use std::path::Path;

use hailmesh_account::PeriodZone;
use hailmesh_coop::booking::{Desk, TownClock};
use hailmesh_node::home::{SMALL_FILE_LIMIT, read_within};
use hailmesh_types::{GeoPoint, plain_text};
use jiff::tz::TimeZone;
use serde::Deserialize;

use crate::error::{OfficeError, Result};
use crate::time::{column, shown};
use crate::time_zone::{data_file, name_of, of_machine, read_time_zone};
use crate::{DRAFT_FILE, Office};

#[derive(Deserialize)]
struct ZoneToml {
    time_zone: String,
}

impl Office {
    /// The country of the town's time zone, whose phone numbers need no country code.
    pub(crate) fn country(&self) -> Option<phonenumber::country::Id> {
        let (zone, table) = (self.time_zone_name().ok()?, data_file("zone.tab")?);
        table.lines().find(|line| line.split('\t').nth(2) == Some(&zone))?.get(..2)?.parse().ok()
    }

    pub(crate) fn town_clock(&self) -> Result<TownClock> {
        Ok(TownClock::of(&self.time_zone()?, shown(column(crate::now()))))
    }

    /// Compares the bookings with the time zone of this moment. An editor empties or removes `coop.toml` while it
    /// saves the file, which is no change of the zone.
    pub(crate) fn review_time_zone(&self, desk: &mut Desk) {
        let bytes = draft_bytes(&self.dir).ok().filter(|bytes| !bytes.is_empty());
        if let Some(zone) = bytes.and_then(|bytes| time_zone_in(&self.dir, &bytes).ok()) {
            desk.review_time_zone(&TownClock::of(&zone, shown(column(crate::now()))));
        }
    }

    /// That of `coop.toml`, or else the machine's. A mistake in another line of the file does not stop the desk.
    ///
    /// # Errors
    /// When the file names no valid zone.
    pub fn time_zone(&self) -> Result<TimeZone> {
        of_home(&self.dir)
    }

    /// Its IANA name.
    ///
    /// # Errors
    /// As [`Office::time_zone`].
    pub fn time_zone_name(&self) -> Result<String> {
        Ok(name_of(&self.time_zone()?).to_owned())
    }
}

/// Why the time zone of the office in a home cannot be that of a town, with the remedy. None if it fits, or is invalid.
#[must_use]
pub fn zone_misfit(home: &Path, town: Option<GeoPoint>) -> Option<String> {
    let why = PeriodZone::of_office(&of_home(home).ok()?).misfit(town)?;
    Some(format!("{why}; set time_zone in {DRAFT_FILE} to the town's zone"))
}

pub(crate) fn of_home(home: &Path) -> Result<TimeZone> {
    time_zone_in(home, &draft_bytes(home)?)
}

fn draft_bytes(home: &Path) -> Result<Vec<u8>> {
    let path = home.join(DRAFT_FILE);
    match read_within(&path, SMALL_FILE_LIMIT) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(Vec::new()),
        read => read.map_err(OfficeError::io(&path)),
    }
}

fn time_zone_in(home: &Path, draft: &[u8]) -> Result<TimeZone> {
    let path = home.join(DRAFT_FILE);
    let text = plain_text(draft)
        .map_err(|error| OfficeError::Draft { path: path.clone(), why: error.to_string() })?;
    let is_it = |line: &&str| line.trim_start().trim_start_matches(['"', '\'']).starts_with("time_zone");
    let Some(line) = text.split(['\r', '\n']).find(is_it) else { return Ok(of_machine()) };
    let written = toml::from_str::<ZoneToml>(line).map_err(|_| "expected a name in quotes".to_owned());
    let zone = written.and_then(|written| read_time_zone(&written.time_zone));
    zone.map_err(|why| OfficeError::Draft { path, why: format!("time_zone: {why}") })
}
