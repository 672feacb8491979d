//! Numbers as programs and spreadsheets of all countries write them.

use std::fmt;
use std::ops::RangeInclusive;

use serde::de::{self, Deserializer, Unexpected, Visitor};

/// What stands between the whole part of a number and its fraction.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum DecimalMark {
    Point,
    Comma,
}

impl DecimalMark {
    pub(super) const ALL: [Self; 2] = [Self::Point, Self::Comma];

    /// The mark of a number with a fraction that can be read in one way only.
    pub(super) fn of(text: &str) -> Option<Self> {
        let (mark, _) = readings(text).filter(|(_, [first, second])| first.is_none() || second.is_none())?;
        text.contains(mark.sign()).then_some(mark)
    }

    pub(super) const fn sign(self) -> char {
        match self {
            Self::Point => '.',
            Self::Comma => ',',
        }
    }

    const fn other(self) -> Self {
        match self {
            Self::Point => Self::Comma,
            Self::Comma => Self::Point,
        }
    }
}

/// A number that meets a condition. `3,700` is 3.7, unless the other numbers of its row show that their
/// decimal mark is the point, and 3700 is allowed.
pub(super) fn decimal(
    text: &str,
    row: impl Fn() -> Option<DecimalMark>,
    allowed: impl Fn(f64) -> bool,
) -> Option<f64> {
    // Most numbers are plain, and their fraction is no group of three digits.
    if let Ok(number) = text.parse()
        && !matches!(text.as_bytes(), [.., b'.', _, _, _])
    {
        return allowed(number).then_some(number);
    }
    let (mark, readings) = readings(text)?;
    let [first, second] = readings.map(|plain| plain?.parse().ok().filter(|number| allowed(*number)));
    second.filter(|_| row() == Some(mark.other())).or(first)
}

/// A whole number in a range: `7`, `7.0`, `7,00`, `7.0e+00`, `7 000`. Where both 1 and 1000 are in the range,
/// `1.000` needs a row that shows its decimal mark.
pub(super) fn whole(
    text: &str,
    row: impl Fn() -> Option<DecimalMark>,
    range: RangeInclusive<u64>,
) -> Option<u64> {
    if let Ok(number) = text.parse() {
        return range.contains(&number).then_some(number);
    }
    let (mark, readings) = readings(text)?;
    match readings.map(|plain| exact(&plain?).filter(|number| range.contains(number))) {
        [first, None] => first,
        [first, Some(second)] => row().and_then(|row| if row == mark { first } else { Some(second) }),
    }
}

/// The whole number that a plain number is. Spreadsheets round long ones to `1.23E+11`, which is none.
fn exact(plain: &str) -> Option<u64> {
    let (number, power) = plain.split_once(['e', 'E']).unwrap_or((plain, "0"));
    let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
    let (moved, rest) = fraction.split_at_checked(power.parse().ok()?)?;
    rest.bytes().all(|digit| digit == b'0').then(|| format!("{whole}{moved}").parse().ok())?
}

/// The likelier decimal mark of a number; the number as Rust reads it with that mark, and with the other one.
fn readings(text: &str) -> Option<(DecimalMark, [Option<String>; 2])> {
    let last = if text.rfind(',') > text.rfind('.') { DecimalMark::Comma } else { DecimalMark::Point };
    [last, last.other()].into_iter().find_map(|mark| {
        let first = plain(text, mark)?;
        let second = plain(text, mark.other()).filter(|second| *second != first);
        Some((mark, [Some(first), second]))
    })
}

/// A number with this decimal mark, and perhaps with its digits in groups, as Rust reads it.
fn plain(text: &str, mark: DecimalMark) -> Option<String> {
    let (sign, digits) = match text.strip_prefix(['-', '\u{2212}', '\u{2013}']) {
        Some(digits) => ("-", digits),
        None => ("", text.strip_prefix('+').unwrap_or(text)),
    };
    let (whole, fraction) = digits.split_once(mark.sign()).map_or((digits, None), |(a, b)| (a, Some(b)));
    let is_gap = |c: char| c == mark.other().sign() || c.is_whitespace() || matches!(c, '\'' | '\u{2019}');
    let groups: Vec<&str> = whole.split(is_gap).collect();
    if let [first, middle @ .., last] = groups.as_slice() {
        // India groups by two, but for the last three digits.
        let is_grouped = (1..=3).contains(&first.len())
            && !first.starts_with('0')
            && middle.iter().all(|group| matches!(group.len(), 2 | 3))
            && last.len() == 3;
        if !is_grouped || !groups.iter().all(|group| group.bytes().all(|digit| digit.is_ascii_digit())) {
            return None;
        }
    }
    let fraction = fraction.map_or_default(|digits| format!(".{digits}"));
    let plain = format!("{sign}{}{fraction}", groups.concat());
    plain.parse::<f64>().is_ok().then_some(plain)
}

/// A count in TOML, also when it is written as `12.0`.
pub(super) fn count<'de, D: Deserializer<'de>, T: TryFrom<u64>>(from: D) -> Result<T, D::Error> {
    let count = from.deserialize_u64(Count)?;
    T::try_from(count).map_err(|_| de::Error::invalid_value(Unexpected::Unsigned(count), &"a smaller number"))
}

/// A count in TOML for a key that may be missing.
pub(super) fn some_count<'de, D: Deserializer<'de>>(from: D) -> Result<Option<u32>, D::Error> {
    count(from).map(Some)
}

struct Count;

impl Visitor<'_> for Count {
    type Value = u64;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a whole number from 0 on")
    }

    fn visit_u64<E: de::Error>(self, number: u64) -> Result<u64, E> {
        Ok(number)
    }

    fn visit_i64<E: de::Error>(self, number: i64) -> Result<u64, E> {
        u64::try_from(number).map_err(|_| E::invalid_value(Unexpected::Signed(number), &self))
    }

    fn visit_f64<E: de::Error>(self, number: f64) -> Result<u64, E> {
        // Larger ones have lost digits.
        let whole = exact(&number.to_string()).filter(|whole| *whole < 1 << f64::MANTISSA_DIGITS);
        whole.ok_or_else(|| E::invalid_value(Unexpected::Float(number), &self))
    }
}
