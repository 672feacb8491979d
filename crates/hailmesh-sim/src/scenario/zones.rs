//! Whether a clock is that of a town.

use std::ops::RangeInclusive;

use hailmesh_types::GeoPoint;
use jiff::tz::{Offset, TimeZone};
use jiff::{SignedDuration, Timestamp};

/// How far the clocks of towns are ahead of the sun, hours: from Vardø in winter to Vigo in summer.
const SOLAR_LEAD_H: RangeInclusive<f64> = -1.25..=2.75;
const HALF_YEAR: SignedDuration = SignedDuration::from_hours(183 * 24);

/// The clock that the name of a column claims. It counts before the `Z` of a cell, which some programs always write.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ZoneLabel {
    Local,
    Utc,
}

impl ZoneLabel {
    /// The label in a name in small letters.
    pub(super) fn of(name: &str) -> Option<Self> {
        let is_utc = name.contains("utc") || name.contains("gmt");
        let has_offset = name.contains('+') || name.contains("utc-") || name.contains("gmt-");
        name.contains("local").then_some(Self::Local).or((is_utc && !has_offset).then_some(Self::Utc))
    }

    /// The offset of a time that is written with this one.
    pub(super) fn offset(self, written: Option<Offset>) -> Option<Offset> {
        (self == Self::Utc).then_some(written.unwrap_or(Offset::UTC))
    }
}

/// The offset of a place's solar time, in whole hours.
#[must_use]
pub fn solar_offset(town: GeoPoint) -> Offset {
    Offset::from_hours((town.lon() / 15.0).round() as i8).unwrap_or(Offset::UTC)
}

/// Whether a zone can be that of a town, in the winter of the year from `at`.
#[must_use]
pub fn fits(zone: &TimeZone, town: GeoPoint, at: Timestamp) -> bool {
    let winter = zone.to_offset(at).min(zone.to_offset(at.checked_add(HALF_YEAR).unwrap_or(at)));
    let lead_h = f64::from(winter.seconds()) / 3_600.0 - town.lon() / 15.0;
    // The date line bends around islands.
    SOLAR_LEAD_H.contains(&((lead_h + 12.0).rem_euclid(24.0) - 12.0))
}

/// The name of a zone, or its offset.
#[must_use]
pub fn name(zone: &TimeZone, at: Timestamp) -> String {
    zone.iana_name().map_or_else(|| format!("UTC{}", zone.to_offset(at)), str::to_owned)
}

pub(super) fn misfit_warning(zone: &TimeZone, town: GeoPoint, at: Timestamp) -> Option<String> {
    (!fits(zone, town, at)).then(|| {
        format!(
            "hours and days count in {}, but the town lies near UTC{}; --time-zone names its zone",
            name(zone, at),
            solar_offset(town)
        )
    })
}
