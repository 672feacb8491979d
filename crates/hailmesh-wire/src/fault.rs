//! Why a node refuses something, in words that are safe for a log and for the label of a counter.

use std::borrow::Cow;
use std::fmt::Display;

use crate::DecodeError;

/// The longest number of a message that a log shows. Lengths and codes are shorter. Coordinates, cells, keys and
/// boarding codes are longer, and a wrong client may put them into any field.
const DIGITS_SHOWN_MAX: usize = 4;

/// The clause that a message breaks, and where.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Fault {
    /// A clause of the protocol, such as `P6.20`.
    pub clause: &'static str,
    /// The field, and perhaps what is wrong with it. It holds no value of the message.
    pub field: Cow<'static, str>,
    /// The field with its numbers and bounds. As a label, it would let a stranger make counters without end.
    wording: Option<String>,
}

impl Fault {
    /// A fault of one field.
    #[must_use]
    pub const fn new(clause: &'static str, field: &'static str) -> Self {
        Self { clause, field: Cow::Borrowed(field), wording: None }
    }

    /// Adds what the log says after the field's name. It must hold no place and no key.
    #[must_use]
    pub fn which(self, is_wrong: impl Display) -> Self {
        Self { wording: Some(format!("{} {is_wrong}", self.field)), ..self }
    }

    /// The field and what is wrong with it, for the log.
    #[must_use]
    pub fn wording(&self) -> &str {
        self.wording.as_deref().unwrap_or(&self.field)
    }
}

impl From<&DecodeError> for Fault {
    /// Keeps the error's own words. A value of the message stands in quotes or has a digit.
    fn from(error: &DecodeError) -> Self {
        let unquoted = error.what.split('"').next().unwrap_or_default();
        let words = unquoted.split([' ', ':', ',']).take_while(|word| !["expected", "at"].contains(word));
        let is_own = |word: &&str| {
            !word.is_empty() && word.chars().all(|letter| letter.is_ascii_alphabetic() || letter == '_')
        };
        // An array's own form has no record that could name a clause.
        let clause = if error.clause.is_empty() { "P2.2" } else { error.clause };
        let field = words.filter(is_own).collect::<Vec<_>>().join(" ").into();
        Self { clause, field, wording: Some(without_values(&error.what)) }
    }
}

/// An error's text without the quoted text and the long numbers of the message. The bounds at its end are this
/// node's own, and stay.
fn without_values(what: &str) -> String {
    let what = match what.split_once('"') {
        Some((before, rest)) => {
            format!("{before}<text>{}", rest.rsplit_once('"').map_or("", |(_, after)| after))
        }
        None => what.to_owned(),
    };
    let bounds_at = [": expected ", ": at most "].into_iter().filter_map(|words| what.find(words)).min();
    let (found, bounds) = what.split_at(bounds_at.unwrap_or(what.len()));
    found.split(' ').map(without_long_number).collect::<Vec<_>>().join(" ") + bounds
}

/// Replaces a long number by its length, which still tells seconds from milliseconds.
fn without_long_number(word: &str) -> Cow<'_, str> {
    let bare = word.trim_end_matches([':', ',']);
    let length = bare.trim_start_matches("0x").chars().filter(char::is_ascii_alphanumeric).count();
    let is_number = bare.contains(|letter: char| letter.is_ascii_digit()) && bare != "Ed25519";
    if is_number && length > DIGITS_SHOWN_MAX {
        format!("<{length} digits>{}", &word[bare.len()..]).into()
    } else {
        word.into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_label_keeps_no_value_of_a_message() {
        for (what, field) in [
            ("issued time 1800000000 ms: expected 1600000000000 to 4100000000000 ms", "issued time ms"),
            ("tariff currency \"a b\\n\": expected three upper-case letters", "tariff currency"),
            ("lat -411500000: at most 900000000", "lat"),
            ("pickup opening: salt of 31 bytes: expected 32", "pickup opening salt of bytes"),
        ] {
            assert_eq!(Fault::from(&DecodeError::new("P4.5", what)).field, field);
        }
    }

    #[test]
    fn the_log_keeps_lengths_and_bounds_but_no_place_and_no_key() {
        let key = format!("{} is no issuer", "3f".repeat(32));
        for (what, wording) in [
            ("nonce of 32 bytes: expected 16", "nonce of 32 bytes: expected 16"),
            ("extension 0x0061 after 0x0062", "extension 0x0061 after 0x0062"),
            ("to a weak Ed25519 key", "to a weak Ed25519 key"),
            ("time 1800000000 ms: expected 1600000000000", "time <10 digits> ms: expected 1600000000000"),
            ("dist 617733151020810239: expected 0 to 500000", "dist <18 digits>: expected 0 to 500000"),
            ("lat -411500000: at most 900000000", "lat <9 digits>: at most 900000000"),
            ("at 40.758,-73.985", "at <10 digits>"),
            ("currency \"a\\\": expected 411500000\": expected three", "currency <text>: expected three"),
            ("text \"411500000", "text <text>"),
            (&key, "<64 digits> is no issuer"),
        ] {
            assert_eq!(Fault::from(&DecodeError::new("P4.5", what)).wording(), wording);
        }
    }
}
