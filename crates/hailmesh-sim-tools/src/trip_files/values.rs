//! What the values of a column are.

use hailmesh_types::GeoPoint;

use super::dates::{Written, seconds_of_day, without_accents};

/// The kind of most filled cells of a column.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Empty,
    Text,
    Number,
    TimeOfDay,
    /// A date, perhaps with the time 00:00.
    Date,
    DateTime,
}

impl Kind {
    pub(super) fn of(cells: &[String]) -> Self {
        let kinds: Vec<Self> = cells.iter().map(|cell| Self::of_cell(cell)).collect();
        let has_times = kinds.contains(&Self::DateTime);
        let kinds =
            kinds.iter().map(|kind| if *kind == Self::Date && has_times { Self::DateTime } else { *kind });
        let count = |wanted: &Self| kinds.clone().filter(|kind| kind == wanted).count();
        let all = [Self::Text, Self::Number, Self::TimeOfDay, Self::Date, Self::DateTime];
        all.into_iter().max_by_key(count).filter(|kind| count(kind) > 0).unwrap_or(Self::Empty)
    }

    fn of_cell(text: &str) -> Self {
        if is_blank(text) {
            Self::Empty
        } else if number(text).is_some() {
            Self::Number
        } else if Self::is_time_of_day(text) {
            Self::TimeOfDay
        } else if let Some(written) = Written::read_day(text) {
            if written.is_midnight() { Self::Date } else { Self::DateTime }
        } else {
            Self::Text
        }
    }

    /// `18.03.26` is taken for a date, and `18.03.00` for a time.
    fn is_time_of_day(text: &str) -> bool {
        seconds_of_day(text).is_some() && (text.ends_with("00") || Written::read_day(text).is_none())
    }

    pub(super) const fn is_time(self) -> bool {
        matches!(self, Self::TimeOfDay | Self::Date | Self::DateTime)
    }
}

/// Whether a cell has no value, as databases and statistics programs write that.
pub(super) fn is_blank(text: &str) -> bool {
    ["", "-", "null", "na", "n/a", "nan", "nat", "none", "\\n"]
        .iter()
        .any(|blank| text.eq_ignore_ascii_case(blank))
}

pub(super) fn number(text: &str) -> Option<f64> {
    text.replace(',', ".").parse().ok().filter(|number: &f64| number.is_finite())
}

/// The straight line between two places in metres, from cells that hold their four coordinates and no other number.
pub(super) fn distance_m(cells: &[&str]) -> Option<f64> {
    let in_cell = |cell: &&str| {
        let parts = cell.split(|c: char| !c.is_ascii_digit() && !matches!(c, '.' | '-'));
        let mut numbers = number(cell).map_or_else(|| parts.filter_map(number).collect(), |only| vec![only]);
        // Well-known text and GeoJSON have the longitude first.
        if cell.starts_with(|c: char| c.is_alphabetic() || matches!(c, '[' | '{')) {
            numbers.reverse();
        }
        numbers
    };
    let numbers: Vec<f64> =
        cells.iter().flat_map(in_cell).filter(|number| number.fract() != 0.0 || cells.len() == 4).collect();
    let [lat, lon, to_lat, to_lon] = numbers[..] else { return None };
    Some(GeoPoint::from_degrees(lat, lon).ok()?.distance_m(GeoPoint::from_degrees(to_lat, to_lon).ok()?))
}

/// Whether a status says that an order was cancelled. An order that found no car is still demand.
pub(super) fn is_cancelled(status: &str) -> bool {
    const CANCELLED: &str = "cancel anulad batal void noshow";
    const NO_CAR: &str = "nocar nocab notaxi nodriver novehicle notfound unavailable sinconductor sinvehiculo sincoche sintaxi \
        semmotorista semveiculo semcarro tidakada";
    let letters: String = without_accents(status).chars().filter(|c| c.is_alphabetic()).collect();
    let says = |words: &str| words.split(' ').any(|word| letters.contains(word));
    says(CANCELLED) && !says(NO_CAR) && !letters.starts_with("notcancel")
}

/// Whether a cell says yes, or when something happened.
pub(super) fn is_yes(text: &str) -> bool {
    ["1", "true", "t", "yes", "y", "x", "si", "sim", "ya"].contains(&&*without_accents(text))
        || Kind::of_cell(text).is_time()
}
