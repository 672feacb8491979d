//! The times of a file's requests: of which kind they are, and what they count.

use jiff::civil::Time;
use jiff::tz::Offset;

use super::dates::{DateOrder, Days, Written, time_of_day};
use super::period::{HOUR_MS, Instant, Period, SPAN_MAX_MS};
use super::{Row, ScenarioError};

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
    pub(super) period: Period,
}

impl Clock {
    /// The clock that most of these times have.
    ///
    /// # Errors
    /// The index of a date of which nothing shows whether its day or its month comes first.
    pub(super) fn of(times: &[RowTime], order: Option<DateOrder>, days: Option<Days>) -> Result<Self, usize> {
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
        let mut clock = Self { form, order, is_ordered, is_serial, period: Period::default() };
        clock.period = Period::of(times.iter().filter_map(|time| clock.instant(*time)).collect(), days);
        Ok(clock)
    }

    fn instant(&self, time: RowTime) -> Option<Instant> {
        let without_offset = |ms| Some(Instant { ms, offset_ms: 0 });
        match time {
            _ if time.form() != self.form => None,
            RowTime::Number(days) if self.is_serial => {
                without_offset(((days - SERIAL_DAY_OF_1970) * 86_400.0).round() as i64 * 1_000)
            }
            RowTime::Number(seconds) => without_offset((seconds * 1_000.0).round() as i64),
            RowTime::Date(written) => {
                let offset = written.offset.unwrap_or(Offset::UTC);
                let at = offset.to_timestamp(written.local(self.order)?).ok()?;
                Some(Instant { ms: at.as_millisecond(), offset_ms: i64::from(offset.seconds()) * 1_000 })
            }
        }
    }

    /// Milliseconds since the start of the run; none for a time outside its period.
    ///
    /// # Errors
    /// What was expected of a time that is of another kind than most.
    pub(super) fn since_start(&self, time: RowTime) -> Result<Option<u64>, String> {
        let instant = self.instant(time).ok_or_else(|| format!("{}, as in most rows", self.words()))?;
        Ok(self.period.since_start(instant))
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
        let start = self.period.start.local()?;
        (self.form != Form::Number || self.is_serial).then(|| start.strftime("%Y-%m-%d %H:%M").to_string())
    }

    /// Whether the times could not have been read otherwise.
    pub(super) const fn is_plain(&self) -> bool {
        !self.is_ordered && !self.is_serial
    }

    /// The full hours between second 0 and the start of the run, if the times are seconds.
    pub(super) fn skipped_hours(&self) -> u64 {
        if self.form == Form::Number && !self.is_serial {
            self.period.start.ms.unsigned_abs() / HOUR_MS
        } else {
            0
        }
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
