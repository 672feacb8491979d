//! The one reader of typed pickup times, for the staff page and the terminal.

use std::str::FromStr;
use std::time::Duration;

use hailmesh_coop::booking::TownClock;
use hailmesh_types::Text;
use jiff::civil::{Date, DateTime, Time};
use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};

use crate::messages::DeskRefusal;

/// A town's offset changes at most once within so long.
const CHANGE_SPAN: SignedDuration = SignedDuration::from_hours(24);

/// A pickup time as it was typed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PickupTime {
    /// When the town's clocks next show this time.
    Next(Time),
    /// A time of the town's present day.
    Today(Time),
    /// A time of the town's next day.
    Tomorrow(Time),
    /// A date and a time of the town's clocks.
    On(DateTime),
    /// An instant, which needs no time zone.
    Exact(Timestamp),
    /// A pickup after this delay, counted from now.
    After(Duration),
}

/// What a typed time means. A time that the clocks skip or repeat is not guessed.
#[derive(Debug, Serialize, Deserialize)]
pub struct TimeReading {
    /// Milliseconds since 1970: none for a skipped time, and two for a repeated one.
    instants: Vec<i64>,
    /// What to type instead, unless there is one instant.
    advice: String,
}

impl FromStr for PickupTime {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        // As in a phone number, the digits of every script count.
        let text = Text::<64>::phone(text).unwrap_or_default().as_str().to_lowercase();
        let read = if let Some(span) = text.strip_prefix('+').or(text.strip_prefix("in ")) {
            let span = span.replace(' ', "");
            let unit = if span.ends_with(|c: char| c.is_ascii_digit()) { "m" } else { "" };
            humantime::parse_duration(&format!("{span}{unit}")).ok().map(Self::After)
        } else if let Some(time) = text.strip_prefix("today ") {
            time_of_day(time).map(Self::Today)
        } else if let Some(time) = text.strip_prefix("tomorrow ") {
            time_of_day(time).map(Self::Tomorrow)
        } else {
            time_of_day(&text).map(Self::Next).or_else(|| text.parse().ok().map(Self::Exact)).or_else(|| {
                let (date, time) = text.split_once([' ', 't'])?;
                Some(Self::On(date.parse::<Date>().ok()?.to_datetime(time_of_day(time)?)))
            })
        };
        read.ok_or_else(|| DeskRefusal::BadTime.to_string())
    }
}

/// Reads 5, 530, 17:30, 17.30, 17h30, 17:30:00 or 5:30 p.m.
fn time_of_day(text: &str) -> Option<Time> {
    let (digits, half) = text.split_at(text.find(['a', 'p']).unwrap_or(text.len()));
    let mut parts: Vec<_> = digits.split([':', '.', 'h', ' ']).filter(|part| !part.is_empty()).collect();
    if let [joined] = parts[..]
        && joined.len() > 2
    {
        parts = <[&str; 2]>::from(joined.split_at_checked(joined.len() - 2)?).into();
    }
    let (hour, rest) = parts.split_first().filter(|_| digits.trim_start().starts_with(char::is_numeric))?;
    let form = ["", ":%M", ":%M:%S"].get(rest.len()).filter(|_| rest.iter().all(|part| part.len() == 2))?;
    let time = Time::strptime(format!("%H{form}"), parts.join(":")).ok().filter(|_| hour.len() <= 2)?;
    let hours_before = match half.replace(['.', ' '], "").as_str() {
        "" => return Some(time),
        "a" | "am" => 0,
        "p" | "pm" => 12,
        _ => return None,
    };
    time.with().hour(time.hour() % 12 + hours_before).build().ok().filter(|_| time.hour() <= 12)
}

impl PickupTime {
    /// Whether the time is one of the town's clocks.
    #[must_use]
    pub const fn needs_zone(self) -> bool {
        !matches!(self, Self::Exact(_) | Self::After(_))
    }

    /// Converts the time by the desk's offsets.
    #[must_use]
    pub fn read(self, now: Timestamp, clock: &TownClock) -> TimeReading {
        let too_far = |_| TimeReading { instants: Vec::new(), advice: "it is too far ahead".to_owned() };
        self.try_read(now, clock).unwrap_or_else(too_far)
    }

    fn try_read(self, now: Timestamp, clock: &TownClock) -> Result<TimeReading, jiff::Error> {
        let exactly =
            |at: Timestamp| TimeReading { instants: vec![at.as_millisecond()], advice: String::new() };
        let today = clock.wall(now).date();
        let wall = match self {
            Self::Exact(at) => return Ok(exactly(at)),
            Self::After(span) => return now.checked_add(span).map(exactly),
            Self::On(wall) => wall,
            Self::Today(time) => today.to_datetime(time),
            Self::Next(time) if candidates(today.to_datetime(time), clock)?.last() > Some(&now) => {
                today.to_datetime(time)
            }
            Self::Next(time) | Self::Tomorrow(time) => today.tomorrow()?.to_datetime(time),
        };
        let (earlier, later) = match candidates(wall, clock)?[..] {
            [earlier, later] => (earlier, later),
            ref times => return Ok(exactly(times[0])),
        };
        let (instants, what) = if clock.wall(earlier) == wall {
            (
                vec![earlier.as_millisecond(), later.as_millisecond()],
                "comes twice, because the clocks go back",
            )
        } else {
            (Vec::new(), "does not exist, because the clocks go forward")
        };
        let [earlier, later] = [earlier, later]
            .map(|at| at.to_zoned_datetime(clock.offset(at).to_time_zone()).strftime("%FT%R%:z").to_string());
        let wall = wall.strftime("%R on %F");
        Ok(TimeReading {
            instants,
            advice: format!("{wall} {what}: write {earlier} (the earlier) or {later} (the later)"),
        })
    }
}

/// The one or two instants at which the clocks show a time, in order; for a skipped time, those by both offsets.
fn candidates(wall: DateTime, clock: &TownClock) -> Result<Vec<Timestamp>, jiff::Error> {
    let (as_utc, mut found) = (jiff::tz::Offset::UTC.to_timestamp(wall)?, Vec::new());
    for span in [-CHANGE_SPAN, CHANGE_SPAN] {
        found.push(clock.offset(as_utc.checked_add(span)?).to_timestamp(wall)?);
    }
    found.sort_unstable();
    found.dedup();
    if found.iter().any(|at| clock.wall(*at) == wall) {
        found.retain(|at| clock.wall(*at) == wall);
    }
    Ok(found)
}

impl TimeReading {
    /// The one instant that is meant.
    ///
    /// # Errors
    /// What to type instead.
    pub fn instant(self) -> Result<Timestamp, String> {
        let [ms] = self.instants[..] else { return Err(self.advice) };
        Timestamp::from_millisecond(ms).map_err(|error| error.to_string())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(now: &str, text: &str) -> Result<String, String> {
        let lisbon = jiff::tz::TimeZone::posix("WET0WEST,M3.5.0/1,M10.5.0").unwrap();
        let now = now.parse().unwrap();
        Ok(text.parse::<PickupTime>()?.read(now, &TownClock::of(&lisbon, now)).instant()?.to_string())
    }

    #[test]
    fn five_in_the_morning_is_by_the_clocks_of_that_morning() {
        let now = "2027-03-27T20:00Z";
        for text in [
            "05:00",
            "5:00",
            "5",
            "500",
            "5h",
            "05.00",
            "٥:٠٠",
            "5:00 a.m.",
            "in 480 minutes",
            "+7h60",
            "5 AM",
            "Tomorrow 05:00",
            "2027-03-28 05:00",
            "2027-03-28T05:00",
            "2027-03-28T05:00+01:00",
            "2027-03-28T04:00:00Z",
            "+8h",
        ] {
            assert_eq!(read(now, text).as_deref(), Ok("2027-03-28T04:00:00Z"), "{text}");
        }
        assert_eq!(read(now, "9:30pm").as_deref(), Ok("2027-03-27T21:30:00Z"));
        for text in [
            "",
            "5:3",
            "13 pm",
            "2460",
            "25:00",
            "tomorrow",
            "2027-03-28",
            "2027-02-30 05:00",
            "+",
            "+99999y",
        ] {
            assert!(read(now, text).is_err(), "{text}");
        }
    }

    #[test]
    fn a_skipped_or_repeated_time_names_the_choices() {
        for (now, what, choices) in [
            ("2027-03-27T20:00Z", "does not exist", ["2027-03-28T00:30+00:00", "2027-03-28T02:30+01:00"]),
            ("2027-10-30T20:00Z", "comes twice", ["2027-10-31T01:30+01:00", "2027-10-31T01:30+00:00"]),
        ] {
            let error = read(now, "01:30").unwrap_err();
            assert!(error.contains(what), "{error}");
            assert!(
                choices.iter().all(|choice| error.contains(choice) && read(now, choice).is_ok()),
                "{error}"
            );
        }
    }
}
