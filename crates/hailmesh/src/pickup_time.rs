//! The time of a booking, as people type it and read it in the town's time zone.

use std::str::FromStr;
use std::time::Duration;

use jiff::civil::{Date, DateTime, Time};
use jiff::tz::{AmbiguousOffset, TimeZone};
use jiff::{Timestamp, Zoned};

const EXPECTED: &str =
    r#"expected 05:00, "tomorrow 05:00", "2027-03-28 05:00", 2027-03-28T05:00+01:00 or +45m"#;

/// The value of `--pickup-at`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum PickupTime {
    /// When the town's clocks next show it.
    Next(Time),
    Today(Time),
    Tomorrow(Time),
    On(DateTime),
    Exact(Timestamp),
    After(Duration),
}

impl FromStr for PickupTime {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let text = text.trim().to_lowercase();
        let clock = |text: &str| {
            let forms = ["%H:%M", "%H:%M:%S", "%I:%M%p", "%I%p"];
            forms.iter().find_map(|form| Time::strptime(form, text.replace(' ', "")).ok())
        };
        let read = if let Some(span) = text.strip_prefix('+') {
            humantime::parse_duration(span).ok().map(Self::After)
        } else if let Some(time) = text.strip_prefix("today ") {
            clock(time).map(Self::Today)
        } else if let Some(time) = text.strip_prefix("tomorrow ") {
            clock(time).map(Self::Tomorrow)
        } else {
            clock(&text).map(Self::Next).or_else(|| text.parse().ok().map(Self::Exact)).or_else(|| {
                let (date, time) = text.split_once([' ', 't'])?;
                Some(Self::On(date.parse::<Date>().ok()?.to_datetime(clock(time)?)))
            })
        };
        read.ok_or(EXPECTED)
    }
}

impl PickupTime {
    /// The moment that is meant. A time that the clocks skip or repeat is not guessed.
    pub(crate) fn instant(self, now: Timestamp, zone: &TimeZone) -> Result<Timestamp, String> {
        let too_far = |_| "it is too far ahead".to_owned();
        let today = zone.to_datetime(now).date();
        let is_ahead =
            |time| zone.to_ambiguous_timestamp(today.to_datetime(time)).later().is_ok_and(|at| at > now);
        let wall = match self {
            Self::Exact(at) => return Ok(at),
            Self::After(span) => return now.checked_add(span).map_err(too_far),
            Self::On(wall) => wall,
            Self::Today(time) => today.to_datetime(time),
            Self::Next(time) if is_ahead(time) => today.to_datetime(time),
            Self::Next(time) | Self::Tomorrow(time) => today.tomorrow().map_err(too_far)?.to_datetime(time),
        };
        let found = zone.to_ambiguous_zoned(wall);
        let (earlier, later) =
            (found.clone().earlier().map_err(too_far)?, found.clone().later().map_err(too_far)?);
        let what = match found.offset() {
            AmbiguousOffset::Unambiguous { .. } => return Ok(earlier.timestamp()),
            AmbiguousOffset::Gap { .. } => "does not exist, because the clocks go forward",
            AmbiguousOffset::Fold { .. } => "comes twice, because the clocks go back",
        };
        let [earlier, later] = [earlier, later].map(|at: Zoned| at.strftime("%FT%R%:z").to_string());
        Err(format!(
            "{} {what}: write {earlier} (the earlier) or {later} (the later)",
            wall.strftime("%R on %F")
        ))
    }
}

/// `Sun 2027-03-28 05:00 WEST`.
pub(crate) fn shown(at: Timestamp, zone: &TimeZone) -> String {
    at.to_zoned(zone.clone()).strftime("%a %F %R %Z").to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(now: &str, text: &str) -> Result<String, String> {
        let lisbon = TimeZone::posix("WET0WEST,M3.5.0/1,M10.5.0").unwrap();
        Ok(text.parse::<PickupTime>()?.instant(now.parse().unwrap(), &lisbon)?.to_string())
    }

    #[test]
    fn five_in_the_morning_is_by_the_clocks_of_that_morning() {
        let now = "2027-03-27T20:00Z";
        for text in [
            "05:00",
            "5:00",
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
        for text in ["", "5", "25:00", "tomorrow", "2027-03-28", "2027-02-30 05:00", "+45", "+99999y"] {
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
            assert!(choices.iter().all(|one| error.contains(one) && read(now, one).is_ok()), "{error}");
        }
    }
}
