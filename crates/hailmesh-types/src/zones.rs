//! Whether a clock can be that of a town, and when it changes.

use std::ops::RangeInclusive;

use jiff::tz::{Offset, TimeZone};
use jiff::{SignedDuration, Timestamp};

use crate::GeoPoint;

/// How far the clocks of towns are ahead of the sun, hours: from Vardø in winter to Vigo in summer.
const SOLAR_LEAD_H: RangeInclusive<f64> = -1.25..=2.75;
pub(crate) const HALF_YEAR: SignedDuration = SignedDuration::from_hours(183 * 24);

/// The offset of a place's solar time, in whole hours.
#[must_use]
#[expect(clippy::cast_possible_truncation, reason = "at most 12 hours")]
pub fn solar_offset(town: GeoPoint) -> Offset {
    Offset::from_hours((town.lon() / 15.0).round() as i8).unwrap_or(Offset::UTC)
}

/// Whether a zone can be that of a town, in the winter of the year from `at`.
#[must_use]
pub fn fits(zone: &TimeZone, town: GeoPoint, at: Timestamp) -> bool {
    winter_offset_fits(zone.to_offset(at).min(zone.to_offset(at.checked_add(HALF_YEAR).unwrap_or(at))), town)
}

pub(crate) fn winter_offset_fits(winter: Offset, town: GeoPoint) -> bool {
    let lead_h = f64::from(winter.seconds()) / 3_600.0 - town.lon() / 15.0;
    // The date line bends around islands.
    SOLAR_LEAD_H.contains(&((lead_h + 12.0).rem_euclid(24.0) - 12.0))
}

/// Whether a zone is named after a town, unlike `UTC` or `Etc/GMT+5`.
#[must_use]
pub fn is_of_town(zone: &TimeZone) -> bool {
    zone.iana_name().is_some_and(|name| name.contains('/') && !name.starts_with("Etc/"))
}

/// The name of a zone, or its offset.
#[must_use]
pub fn name(zone: &TimeZone, at: Timestamp) -> String {
    zone.iana_name().map_or_else(|| format!("UTC{}", zone.to_offset(at)), str::to_owned)
}

/// The times after `since` at which a zone's clocks change, the earliest first.
pub fn changes(zone: &TimeZone, since: Timestamp) -> impl Iterator<Item = Timestamp> {
    zone.following(since).map(|change| change.timestamp())
}
