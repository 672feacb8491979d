//! The times of a file's requests: what they count, and when the run begins.

use jiff::Timestamp;
use jiff::civil::Time;
use jiff::tz::Offset;

use super::dates::{DateOrder, Written, time_of_day};
use super::{Row, ScenarioError};

pub(super) const HOUR_MS: u64 = 3_600_000;
const DAY_MS: i64 = 86_400_000;
/// A year: longer runs are a mistake in a column.
const SPAN_MAX_MS: i64 = 365 * DAY_MS;
/// A trip is *stray* if such a gap parts it, and at most a few others, from the rest.
const STRAY_GAP_MS: i64 = 7 * DAY_MS;
const STRAY_ROWS_MIN: usize = 2;
const ROWS_PER_STRAY_ROW: usize = 50;
/// A spreadsheet counts days since 1899-12-30. These are the years 2000 to 2099, and the start of 1970.
const SERIAL_DAYS: std::ops::Range<f64> = 36_526.0..73_051.0;
const SERIAL_DAY_OF_1970: f64 = 25_569.0;

/// The columns of the time, and of a date that stands apart from it.
pub(super) const TIME: &str = "t_s";
pub(super) const DATE: &str = "date";

/// The time of a request, before the whole file shows how to read it.
#[derive(Debug, Clone, Copy)]
pub(super) enum RowTime {
    Number(f64),
    Date(Written),
}

/// The kinds of times, of which a file has one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Form {
    Number,
    Local,
    WithOffset,
}

impl RowTime {
    pub(super) fn read(row: &Row<'_>) -> Result<Self, ScenarioError> {
        let text = row.text(TIME);
        if let Some(written) = Written::read(text) {
            return Ok(Self::Date(written));
        }
        let expected = "seconds, a number from 0 to 31536000, or a time such as 2026-03-18 16:00:00";
        if row.has(DATE) {
            // A spreadsheet may write a date with the time 00:00.
            let date = row.text(DATE).trim_end_matches(" 00:00:00").trim_end_matches(" 00:00");
            let written = Written::read(&format!("{date} {text}"));
            let column = if time_of_day(text).is_some() { DATE } else { TIME };
            return written.map(Self::Date).ok_or_else(|| row.refuse(column, "a date and a time of day"));
        }
        let since_midnight =
            time_of_day(text).map(|time| time.duration_since(Time::midnight()).as_secs_f64());
        let seconds =
            || row.number(TIME, expected, |value| (0.0..=SPAN_MAX_MS as f64 / 1e3).contains(&value));
        since_midnight.map_or_else(seconds, Ok).map(Self::Number)
    }

    const fn form(self) -> Form {
        match self {
            Self::Number(_) => Form::Number,
            Self::Date(Written { offset: None, .. }) => Form::Local,
            Self::Date(_) => Form::WithOffset,
        }
    }

    const fn written(self) -> Option<Written> {
        match self {
            Self::Number(_) => None,
            Self::Date(written) => Some(written),
        }
    }
}

/// How the times of one file are read.
pub(super) struct Clock {
    form: Form,
    order: DateOrder,
    /// Whether the order makes a difference.
    is_ordered: bool,
    /// Whether numbers are a spreadsheet's days.
    is_serial: bool,
    /// The times that are not stray, milliseconds.
    span: (i64, i64),
    start_ms: i64,
    /// The offset of the earliest trip's clock, milliseconds.
    offset_ms: i64,
}

impl Clock {
    /// The clock that most of these times have.
    ///
    /// # Errors
    /// The index of a date of which nothing shows whether its day or its month comes first.
    pub(super) fn of(times: &[RowTime], order: Option<DateOrder>) -> Result<Self, usize> {
        let count = |form: &Form| times.iter().filter(|time| time.form() == *form).count();
        let forms = [Form::WithOffset, Form::Local, Form::Number]
            .into_iter()
            .chain(times.first().map(|time| time.form()));
        let form = forms.max_by_key(count).unwrap_or(Form::Number);
        let is_ordered = times
            .iter()
            .filter_map(|time| time.written())
            .any(|date| date.is_ambiguous() || date.shown_order().is_some());
        let order = order.map_or_else(|| shown_order(times), Ok)?;
        let is_serial = form == Form::Number && is_serial(times);
        let mut clock = Self {
            form,
            order,
            is_ordered,
            is_serial,
            span: (i64::MIN, i64::MAX),
            start_ms: 0,
            offset_ms: 0,
        };
        let mut instants: Vec<(i64, i64)> = times.iter().filter_map(|time| clock.instant(*time)).collect();
        instants.sort_unstable();
        let kept = within_a_year(without_strays(&instants));
        if let Some(((first_ms, offset_ms), (last_ms, _))) = kept.first().zip(kept.last()) {
            clock.span = (*first_ms, *last_ms);
            clock.offset_ms = *offset_ms;
            clock.start_ms = first_ms - (first_ms + offset_ms).rem_euclid(HOUR_MS as i64);
        }
        Ok(clock)
    }

    /// Milliseconds since 1970, or since 0 for seconds, and the offset of the writer's clock.
    fn instant(&self, time: RowTime) -> Option<(i64, i64)> {
        match time {
            _ if time.form() != self.form => None,
            RowTime::Number(days) if self.is_serial => {
                Some((((days - SERIAL_DAY_OF_1970) * 86_400.0).round() as i64 * 1_000, 0))
            }
            RowTime::Number(seconds) => Some(((seconds * 1_000.0).round() as i64, 0)),
            RowTime::Date(written) => {
                let offset = written.offset.unwrap_or(Offset::UTC);
                let at = offset.to_timestamp(written.local(self.order)?).ok()?;
                Some((at.as_millisecond(), i64::from(offset.seconds()) * 1_000))
            }
        }
    }

    /// Milliseconds since the start of the run: the full hour of the earliest trip.
    ///
    /// # Errors
    /// What was expected of a time that does not fit the others.
    pub(super) fn since_start(&self, time: RowTime) -> Result<u64, String> {
        let (ms, _) = self.instant(time).ok_or_else(|| format!("{}, as in most rows", self.words()))?;
        let is_near = (self.span.0..=self.span.1).contains(&ms);
        let expected = || "a time within a week of the other trips, and within a year of all".to_owned();
        is_near.then(|| ms.abs_diff(self.start_ms)).ok_or_else(expected)
    }

    /// The kind of the times.
    pub(super) fn words(&self) -> String {
        let kind = match self.form {
            Form::Number if self.is_serial => "a spreadsheet's count of days",
            Form::Number => "seconds",
            Form::Local => "a local time",
            Form::WithOffset => "a time in UTC or with an offset",
        };
        match self.order {
            _ if !self.is_ordered => kind.to_owned(),
            DateOrder::DayFirst => format!("{kind} with the day first"),
            DateOrder::MonthFirst => format!("{kind} with the month first"),
        }
    }

    /// The start of the run on the writer's clock; none for seconds.
    pub(super) fn start(&self) -> Option<String> {
        let start = Timestamp::from_millisecond(self.start_ms + self.offset_ms).ok()?;
        (self.form != Form::Number || self.is_serial).then(|| start.strftime("%Y-%m-%d %H:%M").to_string())
    }

    /// Whether the times could not have been read otherwise.
    pub(super) const fn is_plain(&self) -> bool {
        !self.is_ordered && !self.is_serial
    }

    /// The full hours between second 0 and the start of the run, if the times are seconds.
    pub(super) fn skipped_hours(&self) -> u64 {
        if self.form == Form::Number && !self.is_serial { self.start_ms.unsigned_abs() / HOUR_MS } else { 0 }
    }
}

/// The order that most dates show, or the index of a date that needs one.
fn shown_order(times: &[RowTime]) -> Result<DateOrder, usize> {
    let count = |order| {
        times.iter().filter(|time| time.written().and_then(Written::shown_order) == Some(order)).count()
    };
    let day_first = count(DateOrder::DayFirst);
    let month_first = count(DateOrder::MonthFirst);
    let ambiguous = times.iter().position(|time| time.written().is_some_and(Written::is_ambiguous));
    match ambiguous.filter(|_| day_first == month_first) {
        Some(index) => Err(index),
        None if day_first > month_first => Ok(DateOrder::DayFirst),
        None => Ok(DateOrder::MonthFirst),
    }
}

/// Whether most numbers are days with a fraction. As seconds they would all lie within some minutes of one morning.
fn is_serial(times: &[RowTime]) -> bool {
    let numbers =
        times.iter().filter_map(|time| if let RowTime::Number(number) = time { Some(*number) } else { None });
    let mut numbers: Vec<f64> = numbers.collect();
    numbers.sort_by(f64::total_cmp);
    let Some(&median) = numbers.get(numbers.len() / 2) else { return false };
    let near = numbers.iter().filter(|number| (**number - median).abs() <= 183.0 && number.fract() != 0.0);
    SERIAL_DAYS.contains(&median) && near.count() * 4 > numbers.len() * 3
}

/// Sorted instants without the few at either end that lie far from all others.
fn without_strays(instants: &[(i64, i64)]) -> &[(i64, i64)] {
    let groups: Vec<usize> =
        instants.chunk_by(|one, next| next.0 - one.0 <= STRAY_GAP_MS).map(<[_]>::len).collect();
    let largest = groups.iter().copied().max().unwrap_or_default();
    let few = STRAY_ROWS_MIN.max(instants.len() / ROWS_PER_STRAY_ROW);
    let is_stray = |rows: &&usize| **rows <= few && **rows * 4 <= largest;
    let before: usize = groups.iter().take_while(is_stray).sum();
    let after: usize = groups.iter().rev().take_while(is_stray).sum();
    &instants[before..instants.len() - after]
}

/// Sorted instants as they are, or the year around their median if they span more.
fn within_a_year(instants: &[(i64, i64)]) -> &[(i64, i64)] {
    match instants {
        [first, .., last] if last.0 - first.0 > SPAN_MAX_MS => {
            let (median_ms, _) = instants[instants.len() / 2];
            let start = instants.partition_point(|(ms, _)| *ms < median_ms - SPAN_MAX_MS / 2);
            &instants[start..instants.partition_point(|(ms, _)| *ms <= median_ms + SPAN_MAX_MS / 2)]
        }
        _ => instants,
    }
}
