//! What plain numbers in a column of times count.

use std::collections::BTreeSet;

/// Numbers that begin lower may count from the start of a run, and higher ones from midnight.
const TIME_OF_DAY_MINUTES_MIN: f64 = 240.0;
/// Numbers are times without a colon if their last two digits take so many values, all below 60.
const CLOCK_MINUTES_MIN: usize = 8;

/// What a number in a column of times counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum TimeUnit {
    /// `28920` is 08:02.
    Seconds,
    /// `482` is 08:02.
    Minutes,
    /// `8.5` is 08:30.
    Hours,
    /// `0.25` is 06:00.
    Days,
    /// `0802`, `080200` and `8.02` are 08:02.
    Clock,
}

impl TimeUnit {
    /// The likeliest unit of these numbers, each with its text. `is_dated` says whether a date stands beside them.
    pub(super) fn of(numbers: &[(f64, &str)], is_dated: bool) -> Self {
        let mut sorted: Vec<f64> = numbers.iter().map(|(number, _)| *number).collect();
        sorted.sort_by(f64::total_cmp);
        let Some(&most) = sorted.last().filter(|most| **most > 0.0) else { return Self::Seconds };
        let clocks: Option<Vec<u32>> = numbers.iter().map(|(_, text)| clock_seconds(text)).collect();
        let minutes: BTreeSet<u32> = clocks.iter().flatten().map(|seconds| seconds / 60 % 60).collect();
        let is_padded =
            numbers.iter().any(|(number, text)| *number >= 1.0 && text.len() >= 4 && text.starts_with('0'));
        let are_wide = numbers.iter().all(|(_, text)| text.len() >= 3);
        if most <= 1.0 {
            Self::Days
        } else if clocks.is_some()
            && (is_padded
                || is_dated && are_wide
                || minutes.len() >= CLOCK_MINUTES_MIN && (are_wide || most > 600.0))
        {
            Self::Clock
        } else if most <= 24.0 && (is_dated || sorted[0] * 60.0 >= TIME_OF_DAY_MINUTES_MIN) {
            Self::Hours
        } else if most <= 1_440.0 && (is_dated || sorted[0] >= TIME_OF_DAY_MINUTES_MIN) {
            Self::Minutes
        } else {
            Self::Seconds
        }
    }

    /// The seconds of a number that is written as this text.
    pub(super) fn seconds(self, number: f64, text: &str) -> Option<f64> {
        match self {
            Self::Seconds => Some(number),
            Self::Minutes => Some((number * 60.0).round()),
            Self::Hours => Some((number * 3_600.0).round()),
            Self::Days => Some((number * 86_400.0).round()),
            Self::Clock => clock_seconds(text).map(f64::from),
        }
    }

    pub(super) const fn words(self) -> &'static str {
        match self {
            Self::Seconds => "seconds",
            Self::Minutes => "minutes since midnight",
            Self::Hours => "hours since midnight",
            Self::Days => "fractions of a day",
            Self::Clock => "hours and minutes without a colon",
        }
    }
}

fn clock_seconds(text: &str) -> Option<u32> {
    let digits = match text.split_once('.') {
        Some((hour, minute)) if hour.len() <= 2 && minute.len() == 2 => [hour, minute].concat(),
        _ => text.to_owned(),
    };
    let clock = digits.parse::<u32>().ok()? * if digits.len() <= 4 { 100 } else { 1 };
    let [hour, minute, second] = [clock / 10_000, clock / 100 % 100, clock % 100];
    (clock <= 240_000 && minute < 60 && second < 60).then(|| hour * 3_600 + minute * 60 + second)
}
