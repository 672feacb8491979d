//! The town's time zone. It is in `coop.toml`, but no part of the signed profile.

use std::io::ErrorKind;

use hailmesh_node::home::{SMALL_FILE_LIMIT, read_within};
use hailmesh_types::plain_text;
use jiff::tz::TimeZone;
use serde::Deserialize;

use crate::error::{OfficeError, Result};
use crate::{DRAFT_FILE, Office};

#[derive(Deserialize)]
struct ZoneToml {
    time_zone: String,
}

/// Reads the IANA name of a time zone.
///
/// # Errors
/// When this machine knows none of that name.
pub fn read_time_zone(name: &str) -> std::result::Result<TimeZone, String> {
    let zone = TimeZone::get(name.trim()).ok().filter(|zone| zone.iana_name().is_some());
    zone.ok_or_else(|| {
        format!("{name:?}: expected a time zone such as Europe/Lisbon, from the package tzdata")
    })
}

/// Phones need a name, so a zone without one counts as UTC.
pub(crate) fn of_machine() -> TimeZone {
    TimeZone::try_system().ok().filter(|zone| zone.iana_name().is_some()).unwrap_or(TimeZone::UTC)
}

pub(crate) fn name_of(zone: &TimeZone) -> &str {
    zone.iana_name().unwrap_or("UTC")
}

impl Office {
    /// That of `coop.toml`, or else the machine's. A mistake in another line of the file does not stop the desk.
    ///
    /// # Errors
    /// When the file names no valid zone.
    #[doc(hidden)]
    pub fn time_zone(&self) -> Result<TimeZone> {
        let path = self.dir.join(DRAFT_FILE);
        let bytes = match read_within(&path, SMALL_FILE_LIMIT) {
            Err(error) if error.kind() == ErrorKind::NotFound => Vec::new(),
            read => read.map_err(OfficeError::io(&path))?,
        };
        let text = plain_text(&bytes);
        let is_it = |line: &&str| line.trim_start().trim_start_matches(['"', '\'']).starts_with("time_zone");
        let Some(line) = text.split(['\r', '\n']).find(is_it) else { return Ok(of_machine()) };
        let written = toml::from_str::<ZoneToml>(line).map_err(|_| "expected a name in quotes".to_owned());
        let zone = written.and_then(|written| read_time_zone(&written.time_zone));
        zone.map_err(|why| OfficeError::Draft { path, why: format!("time_zone: {why}") })
    }

    /// Its IANA name.
    ///
    /// # Errors
    /// As [`Office::time_zone`].
    #[doc(hidden)]
    pub fn time_zone_name(&self) -> Result<String> {
        Ok(name_of(&self.time_zone()?).to_owned())
    }
}
