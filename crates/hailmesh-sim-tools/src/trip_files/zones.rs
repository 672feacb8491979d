//! The clock of a trip file's times.

use hailmesh_types::GeoPoint;
pub use hailmesh_types::zones::{fits, name, solar_offset};
use jiff::Timestamp;
use jiff::tz::{Offset, TimeZone};

/// The clock that the name of a column claims for that column.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ZoneLabel {
    Local,
    Utc,
}

/// Parts of words that hold the letters of a label by chance, as "locality", "outcome" and "mgmt" do.
const LOOK_ALIKES: [&str; 9] =
    ["localit", "localidad", "localizac", "localisat", "geolocal", "outc", "dutch", "mgmt", "sgmt"];

impl ZoneLabel {
    /// The label in a name, which has these words in small letters. It may be part of a word, as in "localized".
    pub(super) fn of(name: &str, words: &[String]) -> Option<Self> {
        let holds = |word: &str, label: &str| {
            let is_by_chance = LOOK_ALIKES.iter().any(|other| other.contains(label) && word.contains(other));
            word.contains(label) && !is_by_chance
        };
        // No look-alike ends in "utc", but "inicioutc" does.
        let has = |label: &str| {
            words.iter().any(|word| holds(word, label) || label == "utc" && word.ends_with(label))
        };
        let has_offset = name.contains('+') || name.contains("utc-") || name.contains("gmt-");
        has("local")
            .then_some(Self::Local)
            .or(((has("utc") || has("gmt")) && !has_offset).then_some(Self::Utc))
    }

    /// The offset of a time that is written with this one. Some programs write `Z` after any time, but no other offset.
    pub(super) fn offset(self, written: Option<Offset>) -> Option<Offset> {
        match self {
            Self::Local => written.filter(|offset| !offset.is_zero()),
            Self::Utc => written.or(Some(Offset::UTC)),
        }
    }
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
