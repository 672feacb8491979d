//! Moments and days.

use hailmesh_node::clock::Clock;
use hailmesh_types::{Message, Timestamp};
use jiff::civil::Date;
use jiff::tz::TimeZone;

use crate::error::{OfficeError, Result};

pub(crate) const DAY_MS: i64 = 86_400_000;

/// The time of the machine.
#[must_use]
pub fn now() -> Timestamp {
    Clock::start().now()
}

/// Reads `YYYY-MM-DD`.
///
/// # Errors
/// When it is no day of the calendar.
pub fn read_day(text: &str) -> Result<Date> {
    let day = Some(text.trim()).filter(|text| text.len() == 10).and_then(|text| text.parse().ok());
    day.ok_or_else(|| OfficeError::Invalid(Message::plain("expected a day as YYYY-MM-DD")))
}

/// The last millisecond of a day in a zone, or the nearest time that the protocol has.
pub(crate) fn end_of(day: Date, zone: &TimeZone) -> Timestamp {
    let next = day.tomorrow().and_then(|next| next.to_zoned_datetime(zone.clone()));
    from_column(next.map_or(i64::MAX, |next| next.timestamp().as_millisecond() - 1))
}

/// The day in a zone.
pub(crate) fn date_of(at: Timestamp, zone: &TimeZone) -> Date {
    shown(column(at)).to_zoned_datetime(zone.clone()).date()
}

pub(crate) const fn column(at: Timestamp) -> i64 {
    at.as_millis().cast_signed()
}

pub(crate) fn from_column(ms: i64) -> Timestamp {
    let ms = ms.clamp(column(Timestamp::MIN), column(Timestamp::MAX));
    Timestamp::from_millis(ms.cast_unsigned()).unwrap_or(Timestamp::MAX)
}

/// A column as staff read it, in whole seconds.
pub(crate) fn shown(ms: i64) -> jiff::Timestamp {
    jiff::Timestamp::from_second(ms / 1_000).unwrap_or_default()
}
