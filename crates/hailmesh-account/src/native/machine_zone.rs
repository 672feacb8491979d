//! The time zone of this machine.

use std::path::PathBuf;

use jiff::tz::TimeZone;

/// Links may form a circle.
const LINKS_MAX: usize = 10;

/// This machine's zone, if it can be read. It has no name if its file is a copy, or if `TZ` holds a rule.
///
/// jiff 0.2 looks for the name only in the first link, and containers and NixOS have a chain of them.
#[doc(hidden)]
#[must_use]
pub fn machine_zone() -> Option<TimeZone> {
    let zone = TimeZone::try_system().ok()?;
    if zone.iana_name().is_some() {
        return Some(zone);
    }
    let file = std::env::var("TZ").unwrap_or_else(|_| "/etc/localtime".to_owned());
    let first = PathBuf::from(file.trim_start_matches(':'));
    let paths = std::iter::successors(Some(first), |link| Some(link.parent()?.join(link.read_link().ok()?)));
    let named = |path: PathBuf| TimeZone::get(path.to_str()?.rsplit_once("zoneinfo/")?.1).ok();
    Some(paths.skip(1).take(LINKS_MAX).find_map(named).unwrap_or(zone))
}
