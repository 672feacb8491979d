//! The time zones that this machine knows.

use std::path::PathBuf;

use jiff::tz::TimeZone;

/// Reads the IANA name of a time zone.
///
/// # Errors
/// When this machine knows none of that name.
pub fn read_time_zone(name: &str) -> Result<TimeZone, String> {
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

/// A text file of the package tzdata.
pub(crate) fn data_file(name: &str) -> Option<String> {
    let folder = std::env::var_os("TZDIR").map_or_else(|| "/usr/share/zoneinfo".into(), PathBuf::from);
    std::fs::read_to_string(folder.join(name)).ok()
}

/// The version of this machine's time zone rules, such as `2026c`.
#[must_use]
pub fn time_zone_data_version() -> Option<String> {
    Some(data_file("tzdata.zi")?.lines().next()?.strip_prefix("# version ")?.to_owned())
}
