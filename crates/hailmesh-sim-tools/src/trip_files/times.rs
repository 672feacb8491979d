//! The times of a file's requests: of which kind they are, and what they count.

use hailmesh_sim::quoted::quoted;
use hailmesh_sim::scenario::sheet::Row;
use jiff::tz::{Offset, TimeZone};

use super::dates::{DateOrder, SERIAL_DAY_OF_1970, SERIAL_DAYS, Written, seconds_of_day};
use super::period::{Instant, SPAN_MAX_MS};
use super::units::TimeUnit;
use super::values;

/// As seconds since 1970, digits from these on lie after the year 2035.
const UNLIKELY_UNIX_START: &str = "21";

/// A cell with a time, which cannot be read before the whole file shows how.
pub(super) struct TimeCell {
    pub(super) text: String,
    number: Option<f64>,
    written: Option<Written>,
}

impl TimeCell {
    /// None for a blank cell.
    pub(super) fn of(row: &Row<'_>, column: &str) -> Option<Self> {
        let text = Some(row.text(column)).filter(|text| !values::is_blank(text))?;
        let number = row.number(column, "", |value| (0.0..=SPAN_MAX_MS as f64 / 1e3).contains(&value));
        // `18.03.00` is no number with groups of digits.
        let number = number.ok().filter(|_| seconds_of_day(text).is_none());
        let text = text.replace(['\u{202f}', '\u{a0}'], " ");
        Some(Self { written: Written::read(&text), text: quoted(&text), number })
    }

    pub(super) fn unread(text: &str) -> Self {
        Self { text: quoted(text), number: None, written: None }
    }

    pub(super) const fn has_date(&self) -> bool {
        self.written.is_some()
    }
}

/// How a file writes times in digits alone.
pub(super) struct Notation {
    /// None if most times are no plain numbers.
    pub(super) unit: Option<TimeUnit>,
    /// The largest of the plain numbers, or 0.
    pub(super) largest: f64,
    is_compact: bool,
    /// Whether numbers count from the midnight of the date beside them.
    is_within_days: bool,
}

impl Notation {
    pub(super) fn of(cells: &[&TimeCell], unit: Option<TimeUnit>, is_dated: bool) -> Self {
        let numbers: Vec<(f64, &str)> =
            cells.iter().filter_map(|cell| Some((cell.number?, &*cell.text))).collect();
        let mut texts = cells.iter().map(|cell| &*cell.text).filter(|text| text.parse::<u64>().is_ok());
        let is_compact =
            texts.all(|text| text >= UNLIKELY_UNIX_START && Written::read_compact(text).is_some());
        let unit = (2 * numbers.len() > cells.len())
            .then(|| unit.unwrap_or_else(|| TimeUnit::of(&numbers, is_dated)));
        let times: Vec<RowTime> = numbers.iter().map(|(number, _)| RowTime::Number(*number)).collect();
        let are_small =
            unit != Some(TimeUnit::Seconds) || numbers.iter().all(|(number, _)| *number <= 86_400.0);
        let largest = numbers.iter().map(|(number, _)| *number).fold(0.0, f64::max);
        Self { unit, largest, is_compact, is_within_days: are_small && !is_serial(&times) }
    }

    /// The time of a cell. One without a date of its own lies on `day`.
    pub(super) fn read(&self, cell: &TimeCell, day: Option<Written>) -> Option<RowTime> {
        let compact = self.is_compact.then(|| Written::read_compact(&cell.text)).flatten();
        if let Some(written) = compact.or(cell.written) {
            return Some(RowTime::Date(written));
        }
        let Some(number) = cell.number else {
            let Some(day) = day else { return seconds_of_day(&cell.text).map(RowTime::Number) };
            return day.at_time(&cell.text).map(RowTime::Date);
        };
        let seconds = self.unit.unwrap_or(TimeUnit::Seconds).seconds(number, &cell.text)?;
        let day = day.filter(|_| self.is_within_days && self.unit.is_some());
        Some(day.map_or(RowTime::Number(seconds), |day| RowTime::Date(day.at_second(seconds))))
    }
}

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
    const fn form(self) -> Form {
        match self {
            Self::Number(_) => Form::Number,
            Self::Date(Written { offset: None, .. }) => Form::Local,
            Self::Date(_) => Form::WithOffset,
        }
    }

    /// The time with another offset, which is made from its written one.
    pub(super) fn with_offset(self, offset: impl FnOnce(Written) -> Option<Offset>) -> Self {
        let Self::Date(mut written) = self else { return self };
        written.offset = offset(written);
        Self::Date(written)
    }

    pub(super) const fn written(self) -> Option<Written> {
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
    /// Whether a spreadsheet has exchanged day and month where it could, and left the other dates as text.
    pub(super) is_exchanged: bool,
    /// The zone on whose clocks times with an offset are shown.
    pub(super) zone: Option<TimeZone>,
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
        let clock = |is_exchanged| Self { form, order, is_ordered, is_serial, is_exchanged, zone: None };
        Ok(clock(may_be_exchanged(times) && clock(true).span_ms(times) < clock(false).span_ms(times)))
    }

    fn span_ms(&self, times: &[RowTime]) -> Option<i64> {
        let all = || times.iter().filter_map(|time| self.instant(*time)).map(|instant| instant.ms);
        Some(all().max()? - all().min()?)
    }

    /// Whether these dates have one day in several months, as those of one month do once day and month are exchanged.
    pub(super) fn seems_exchanged(&self, times: &[RowTime]) -> bool {
        let mut dates = times.iter().filter_map(|time| time.written()?.local(self.order));
        dates.next().is_some_and(|first| {
            first.day() <= 12
                && dates.clone().all(|date| date.day() == first.day())
                && dates.any(|date| date.month() != first.month())
        })
    }

    pub(super) fn has_offsets(&self) -> bool {
        self.form == Form::WithOffset
    }

    /// None for a time of another kind than most.
    pub(super) fn instant(&self, time: RowTime) -> Option<Instant> {
        let without_offset = |ms| Some(Instant { ms, offset_ms: 0 });
        // A spreadsheet's count of days is a local time whose cell has lost its format.
        let is_local = match time {
            RowTime::Number(days) => SERIAL_DAYS.contains(&days) && days.fract() != 0.0,
            RowTime::Date(written) => written.offset.is_none(),
        };
        match time {
            _ if time.form() != self.form && !(is_local && self.is_local()) => None,
            RowTime::Number(days) if self.is_local() => {
                without_offset(((days - SERIAL_DAY_OF_1970) * 86_400.0).round() as i64 * 1_000)
            }
            RowTime::Number(seconds) => without_offset((seconds * 1_000.0).round() as i64),
            RowTime::Date(written) => {
                let written = self.is_exchanged.then(|| written.exchanged()).flatten().unwrap_or(written);
                let offset = written.offset.unwrap_or(Offset::UTC);
                let at = offset.to_timestamp(written.local(self.order)?).ok()?;
                let zone = self.zone.as_ref().filter(|_| self.has_offsets());
                let offset = zone.map_or(offset, |zone| zone.to_offset(at));
                Some(Instant { ms: at.as_millisecond(), offset_ms: i64::from(offset.seconds()) * 1_000 })
            }
        }
    }

    /// The kind of the times.
    pub(super) fn words(&self) -> String {
        let kind = match self.form {
            Form::Number if self.is_serial => "a spreadsheet's count of days",
            Form::Number => "seconds or a time of day",
            Form::Local => "a local time",
            Form::WithOffset => "a time in UTC or with an offset",
        };
        match self.order {
            _ if !self.is_ordered => kind.to_owned(),
            DateOrder::DayFirst => format!("{kind} with the day first"),
            DateOrder::MonthFirst => format!("{kind} with the month first"),
        }
    }

    /// Whether the times are those of the town's clocks, without an offset.
    pub(super) fn is_local(&self) -> bool {
        self.form == Form::Local || self.is_serial
    }

    /// Whether a time of this clock names its day: by a date, or as Unix time.
    pub(super) fn is_absolute(&self, at: Instant) -> bool {
        self.has_dates() || at.ms > super::period::SPAN_MAX_MS
    }

    pub(super) fn has_dates(&self) -> bool {
        self.form != Form::Number || self.is_serial
    }
}

/// Whether some dates are text with a day after the 12th, and all others could have their day and month exchanged.
fn may_be_exchanged(times: &[RowTime]) -> bool {
    let mut dates = times.iter().filter_map(|time| time.written());
    dates.clone().any(|date| date.shown_order().is_some())
        && dates.all(|date| date.shown_order().is_some() || date.exchanged().is_some())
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
