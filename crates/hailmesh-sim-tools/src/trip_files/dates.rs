//! Dates with times, as programs and spreadsheets write them.

use std::fmt;
use std::str::FromStr;

use jiff::Timestamp;
use jiff::civil::{Date, DateTime, Time};
use jiff::fmt::temporal::Pieces;
use jiff::tz::{Offset, TimeZone};
use unicode_normalization::UnicodeNormalization as _;
use unicode_normalization::char::is_combining_mark;

/// Formats of a date that can be read in one way only.
const DATE_FORMATS: [&str; 16] = [
    "%Y-%m-%d",
    "%Y/%m/%d",
    "%Y.%m.%d",
    "%d.%m.%Y",
    "%d.%m.%y",
    "%d %b %Y",
    "%d %b %y",
    "%d %B %Y",
    "%d-%b-%Y",
    "%d-%b-%y",
    "%d/%b/%Y",
    "%Y %b %d",
    "%b %d, %Y",
    "%B %d, %Y",
    "%b %d %Y",
    "%a, %d %b %Y",
];
const MONTH_FIRST_FORMATS: [&str; 3] = ["%m/%d/%Y", "%m/%d/%y", "%m-%d-%Y"];
const DAY_FIRST_FORMATS: [&str; 3] = ["%d/%m/%Y", "%d/%m/%y", "%d-%m-%Y"];
const TIME_FORMATS: [&str; 6] =
    ["%H:%M:%S%.f", "%H:%M", "%I:%M:%S%.f %p", "%I:%M %p", "%I:%M:%S%p", "%I:%M%p"];
/// Seconds since 1970 that are taken for such: from 1980 to 2100.
const UNIX_SECONDS: std::ops::Range<f64> = 315_532_800.0..4_102_444_800.0;
const UNIX_DIGITS_MIN: usize = 9;
/// A spreadsheet counts days since 1899-12-30. These are the years 2000 to 2099, and the start of 1970.
pub(super) const SERIAL_DAYS: std::ops::Range<f64> = 36_526.0..73_051.0;
pub(super) const SERIAL_DAY_OF_1970: f64 = 25_569.0;
/// What the name of each month begins with: in English, and where Spanish, Portuguese or Indonesian differ.
const MONTHS: [&str; 12] = [
    "jan ene",
    "feb fev",
    "mar",
    "apr abr",
    "may mai mei",
    "jun",
    "jul",
    "aug ago agu agt",
    "sep set",
    "oct out okt",
    "nov",
    "dec dic dez des",
];
/// Words between the parts of a date and its time.
const JOINING_WORDS: [&str; 10] = ["de", "del", "a", "la", "las", "as", "at", "pukul", "h", "hrs"];
/// Timetables count the hours of a service day on past midnight.
const LATE_HOURS: std::ops::Range<u8> = 24..48;
/// The most days that one run covers.
pub(super) const RUN_DAYS_MAX: i64 = 365;

/// Whether the day or the month comes first in a date such as `3/4/2026`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum DateOrder {
    /// `3/4/2026` is in April.
    DayFirst,
    /// `3/4/2026` is in March.
    MonthFirst,
}

/// One day or several in a row, written as `2026-03-02` or `2026-03-02..2026-03-08`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Days {
    first: Date,
    last: Date,
}

impl Days {
    pub(super) fn contains(self, day: Date) -> bool {
        (self.first..=self.last).contains(&day)
    }
}

impl FromStr for Days {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (first, last) = text.split_once("..").unwrap_or((text, text));
        match [first, last].map(|day| read_date(day.trim(), &DATE_FORMATS)) {
            [Some(first), Some(last)] if (0..RUN_DAYS_MAX).contains(&(last - first).get_days().into()) => {
                Ok(Self { first, last })
            }
            _ => Err("expected a day, or the first and the last of up to 365: 2026-03-02..2026-03-08"),
        }
    }
}

impl fmt::Display for Days {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}..{}", self.first, self.last)
    }
}

/// A date with a time.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Written {
    month_first: Option<DateTime>,
    day_first: Option<DateTime>,
    pub(crate) offset: Option<Offset>,
}

impl Written {
    const fn plain(at: DateTime, offset: Option<Offset>) -> Self {
        Self { month_first: Some(at), day_first: Some(at), offset }
    }

    /// Reads a text that has a date and a time of day, or a count of seconds or their fractions since 1970.
    pub(crate) fn read(text: &str) -> Option<Self> {
        Self::read_english(text).or_else(|| Self::read_english(&in_english(text))).or_else(|| {
            let (date, time) = text.rsplit_once([' ', 'T'])?;
            let seconds = seconds_past_midnight(time)?;
            Some(Self::read(&format!("{date} 00:00"))?.at_second(seconds))
        })
    }

    /// This time on the clocks of a zone, unless it has an offset other than `Z`.
    pub(super) fn in_zone(self, zone: &TimeZone) -> Self {
        let of_zone = || Some(zone.to_zoned_datetime(self.day_first.or(self.month_first)?).ok()?.offset());
        Self { offset: self.offset.filter(|offset| !offset.is_zero()).or_else(of_zone), ..self }
    }

    /// Reads a date, with or without a time.
    pub(super) fn read_day(text: &str) -> Option<Self> {
        if let Some(days) = text.parse().ok().filter(|days| SERIAL_DAYS.contains(days)) {
            let at = Timestamp::from_second(((days - SERIAL_DAY_OF_1970) * 86_400.0) as i64).ok()?;
            return Some(Self::plain(Offset::UTC.to_datetime(at), None));
        }
        Self::read(text).or_else(|| Self::read(&format!("{text} 00:00")))
    }

    /// Reads digits such as `2603182022`, which are 18 March 2026 at 20:22.
    pub(super) fn read_compact(text: &str) -> Option<Self> {
        Self::of_fields(&format!("20{text}"))
    }

    /// Reads the digits of a year, month, day, hour, minute and perhaps second.
    fn of_fields(text: &str) -> Option<Self> {
        let at = DateTime::strptime("%Y%m%d%H%M%S", format!("{text:0<14}")).ok();
        let is_likely =
            |at: &DateTime| text.len() == 14 || text.len() == 12 && (1_980..2_100).contains(&at.year());
        at.filter(is_likely).map(|at| Self::plain(at, None))
    }

    pub(super) fn is_midnight(self) -> bool {
        self.month_first.or(self.day_first).is_some_and(|at| at.time() == Time::midnight())
    }

    /// The time so many seconds after the start of this day.
    pub(super) fn at_second(self, seconds: f64) -> Self {
        let since_midnight = jiff::SignedDuration::from_millis((seconds * 1e3).round() as i64);
        let at = |day: Option<DateTime>| day?.start_of_day().checked_add(since_midnight).ok();
        Self { month_first: at(self.month_first), day_first: at(self.day_first), ..self }
    }

    /// This day at a time of day, which may have an offset.
    pub(super) fn at_time(self, text: &str) -> Option<Self> {
        seconds_of_day(text).map(|seconds| self.at_second(seconds)).or_else(|| {
            let (time, offset) = time_and_offset(&in_english(text))?;
            Some(Self { offset, ..self.at_second(time.duration_since(Time::midnight()).as_secs_f64()) })
        })
    }

    fn read_english(text: &str) -> Option<Self> {
        if let Ok(pieces) = Pieces::parse(text)
            && let Some(time) = pieces.time()
        {
            return Some(Self::plain(pieces.date().to_datetime(time), pieces.to_numeric_offset()));
        }
        let Some(colon) = text.find(':') else { return Self::of_digits(text) };
        let date = text[..colon].trim_end_matches(|c: char| c.is_ascii_digit());
        let (time, offset) = time_and_offset(&text[date.len()..])?;
        let date = date.trim_end_matches([' ', ',', 'T']);
        let read = |formats: &[&str]| read_date(date, formats).map(|date| date.to_datetime(time));
        if let Some(at) = read(&DATE_FORMATS) {
            return Some(Self::plain(at, offset));
        }
        let month_first = read(&MONTH_FIRST_FORMATS);
        let day_first = read(&DAY_FIRST_FORMATS);
        month_first.or(day_first).map(|_| Self { month_first, day_first, offset })
    }

    fn of_digits(text: &str) -> Option<Self> {
        if let Some(written) = Self::of_fields(text) {
            return Some(written);
        }
        // A spreadsheet saves `1.77385E+09`, which has lost the hour.
        let mantissa = text.split(['e', 'E']).next()?;
        let has_seconds = mantissa.bytes().filter(u8::is_ascii_digit).count() >= UNIX_DIGITS_MIN;
        let count: f64 = text.parse().ok().filter(|_| has_seconds)?;
        let seconds = [1.0, 1e3, 1e6, 1e9]
            .map(|per_second| count / per_second)
            .into_iter()
            .find(|seconds| UNIX_SECONDS.contains(seconds))?;
        let at = Timestamp::from_millisecond((seconds * 1_000.0).round() as i64).ok()?;
        Some(Self::plain(Offset::UTC.to_datetime(at), Some(Offset::UTC)))
    }

    /// The time on the writer's clock, if the date can be read in this order.
    pub(crate) const fn local(self, order: DateOrder) -> Option<DateTime> {
        match order {
            DateOrder::DayFirst => self.day_first,
            DateOrder::MonthFirst => self.month_first,
        }
    }

    /// The order in which alone the date can be read.
    pub(crate) const fn shown_order(self) -> Option<DateOrder> {
        match (self.month_first, self.day_first) {
            (Some(_), None) => Some(DateOrder::MonthFirst),
            (None, Some(_)) => Some(DateOrder::DayFirst),
            _ => None,
        }
    }

    /// A date that has one reading, with its day and month exchanged; none if that gives no date.
    pub(super) fn exchanged(self) -> Option<Self> {
        let at = self.day_first.filter(|_| self.day_first == self.month_first)?;
        Some(Self::plain(at.with().day(at.month()).month(at.day()).build().ok()?, self.offset))
    }

    /// Whether the two orders give two dates.
    pub(crate) fn is_ambiguous(self) -> bool {
        self.month_first.zip(self.day_first).is_some_and(|(month_first, day_first)| month_first != day_first)
    }
}

fn read_date(text: &str, formats: &[&str]) -> Option<Date> {
    // `%Y` also reads the 13 of `11/18/13`.
    formats.iter().find_map(|format| Date::strptime(format, text).ok().filter(|date| date.year() >= 1_000))
}

/// A time of day, such as `16:02` or `4:02:30 PM`.
pub(super) fn time_of_day(text: &str) -> Option<Time> {
    english_time_of_day(text).or_else(|| english_time_of_day(&in_english(text)))
}

pub(super) fn seconds_of_day(text: &str) -> Option<f64> {
    let seconds = time_of_day(text).map(|time| time.duration_since(Time::midnight()).as_secs_f64());
    seconds.or_else(|| seconds_past_midnight(text))
}

/// The seconds of a time such as `24:08`, which lies on the next day.
pub(super) fn seconds_past_midnight(text: &str) -> Option<f64> {
    let (hour, rest) = text.split_once(':')?;
    let hour = hour.parse().ok().filter(|hour| LATE_HOURS.contains(hour))?;
    let into_hour = Time::strptime("%H:%M:%S%.f", format!("00:{rest}"))
        .or_else(|_| Time::strptime("%H:%M", format!("00:{rest}")));
    Some(f64::from(hour) * 3_600.0 + into_hour.ok()?.duration_since(Time::midnight()).as_secs_f64())
}

fn english_time_of_day(text: &str) -> Option<Time> {
    TIME_FORMATS.iter().find_map(|format| Time::strptime(format, text).ok())
}

/// A text in small letters, with plain spaces and without accents.
pub(super) fn without_accents(text: &str) -> String {
    text.nfkd().filter(|c| !is_combining_mark(*c)).flat_map(char::to_lowercase).collect()
}

/// A date or time with English words and colons: `18 de marzo de 2026, 8.22 p. m.` is `18 MAR 2026, 8:22 PM`.
fn in_english(text: &str) -> String {
    let text = without_accents(text).replace(". m", ".m").replace(".m.", "m").replace(".m", "m");
    let mut words: Vec<&str> = text.split_whitespace().filter(|word| !JOINING_WORDS.contains(word)).collect();
    let is_weekday =
        |word: &&str| !word.contains(char::is_numeric) && (word.ends_with(',') || month(word).is_none());
    if words.len() > 2 && words.first().is_some_and(is_weekday) {
        words.remove(0);
    }
    let last_number = words.iter().rposition(|word| word.starts_with(char::is_numeric));
    let english = |(at, word): (usize, &&str)| {
        // Alone, `8.22` is a number.
        if Some(at) == last_number && !text.contains(':') && text.parse::<f64>().is_err() {
            return word.replace(['.', 'h'], ":");
        }
        let name = word.trim_matches(|c: char| !c.is_alphabetic());
        month(name).map_or_else(|| (*word).to_owned(), |month| word.replace(name, month).replace('.', ""))
    };
    words.iter().enumerate().map(english).collect::<Vec<_>>().join(" ").to_uppercase()
}

fn month(name: &str) -> Option<&'static str> {
    MONTHS
        .iter()
        .find(|starts| starts.split(' ').any(|start| name.starts_with(start)))
        .map(|starts| &starts[..3])
}

/// A time of day with what may follow it: `Z`, `UTC`, `+05:30`, `+0000 UTC`, or a zone's abbreviation.
fn time_and_offset(text: &str) -> Option<(Time, Option<Offset>)> {
    if let Some(time) = time_of_day(text) {
        return Some((time, None));
    }
    let unnamed = text.trim_end_matches(|c: char| c.is_ascii_uppercase());
    if ["AM", "PM"].contains(&&text[unnamed.len()..]) {
        // As in `16:02 PM`.
        return time_of_day(unnamed.trim_end())
            .filter(|time| (time.hour() >= 12) == text.ends_with("PM"))
            .map(|time| (time, None));
    }
    let is_utc = ["Z", "UTC", "GMT"].contains(&&text[unnamed.len()..]);
    let Some(sign) = unnamed.find(['+', '-']) else {
        return Some((time_of_day(unnamed.trim_end())?, is_utc.then_some(Offset::UTC)));
    };
    let time = unnamed[..sign].trim_end().trim_end_matches("UTC").trim_end_matches("GMT").trim_end();
    let with_date = format!("2000-01-01T00:00{}", unnamed[sign..].trim_end());
    Some((time_of_day(time)?, Some(Pieces::parse(&with_date).ok()?.to_numeric_offset()?)))
}
