//! The times of requests: seconds or dates, in any order.

use jiff::Timestamp;
use jiff::tz::Offset;

use super::{Row, ScenarioError};

pub(super) const HOUR_MS: u64 = 3_600_000;
/// A year: longer runs are a mistake in a column.
const MAX_T_S: f64 = 31_536_000.0;
const COLUMN: &str = "t_s";
const SECONDS: &str = "seconds";

/// What the rows of a file have shown so far.
#[derive(Default)]
pub(super) struct Times {
    /// The form and the time of the first row.
    first: Option<(&'static str, u64)>,
    /// The error of the first date that can be read with the day or the month first.
    ambiguous: Option<ScenarioError>,
    is_month_first: bool,
}

impl Times {
    /// Milliseconds since the start of the run; for a date, since 1970.
    pub(super) fn read(&mut self, row: &Row<'_>) -> Result<u64, ScenarioError> {
        let expected = "seconds, a number from 0 to 31536000, or a time such as 2026-03-18 16:00:00";
        let (form, ms) = match row.number(COLUMN, expected, |value| (0.0..=MAX_T_S).contains(&value)) {
            Ok(seconds) => (SECONDS, (seconds * 1_000.0).round() as u64),
            Err(error) => self
                .date(row)
                .and_then(|(form, at)| Some((form, at.as_millisecond().try_into().ok()?)))
                .ok_or(error)?,
        };
        let (first_form, first_ms) = *self.first.get_or_insert((form, ms));
        if form != first_form || ms.abs_diff(first_ms) as f64 > MAX_T_S * 1_000.0 {
            return Err(
                row.refuse(COLUMN, format!("{first_form} as in the first row, and within a year of it"))
            );
        }
        Ok(ms)
    }

    fn date(&mut self, row: &Row<'_>) -> Option<(&'static str, Timestamp)> {
        let text = Some(row.text(COLUMN)).filter(|text| text.contains(':'))?;
        if let Ok(at) = text.parse() {
            return Some(("a time with an offset", at));
        }
        let local = crate::import::time(text)?;
        if matches!(text.as_bytes(), [_, b'/', ..] | [_, _, b'/', ..]) && local.day() != local.month() {
            self.is_month_first |= local.day() > 12;
            let expected = "YYYY-MM-DD, because no date shows whether the day or the month comes first";
            self.ambiguous.get_or_insert_with(|| row.refuse(COLUMN, expected));
        }
        Some(("a local time", Offset::UTC.to_timestamp(local).ok()?))
    }

    /// The start of the run: 0, or the full hour of the earliest date.
    pub(super) fn start_ms(self, earliest_ms: u64) -> Result<u64, ScenarioError> {
        match (self.ambiguous, self.first) {
            (Some(error), _) if !self.is_month_first => Err(error),
            (_, Some((SECONDS, _))) => Ok(0),
            _ => Ok(earliest_ms / HOUR_MS * HOUR_MS),
        }
    }
}
