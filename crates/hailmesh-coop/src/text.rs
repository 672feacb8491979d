//! How keys, bytes and people's words stand in JSON.

use std::fmt::{self, Display};
use std::str::FromStr;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use hailmesh_types::{Message, Text};
use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::OfficeRefusal;

/// A value that is not allowed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{field}: {why}")]
pub struct FieldError {
    /// The field.
    pub field: &'static str,
    /// What is wrong with it.
    pub why: Message,
}

impl FieldError {
    pub(crate) fn new(field: &'static str, why: impl Into<Message>) -> Self {
        Self { field, why: why.into() }
    }

    /// For a value that no person types into the app.
    pub(crate) fn plain(field: &'static str, why: impl Display) -> Self {
        Self::new(field, Message::plain(why))
    }
}

impl From<FieldError> for Message {
    fn from(error: FieldError) -> Self {
        error.why.in_field(error.field)
    }
}

/// The visible characters of what a person has typed: at least one, and at most `N`.
pub(crate) fn required<const N: usize>(field: &'static str, text: &str) -> Result<Text<N>, FieldError> {
    let text = Text::typed(text.trim()).map_err(|error| FieldError::new(field, error))?;
    if text.is_empty() { Err(FieldError::new(field, OfficeRefusal::FieldEmpty)) } else { Ok(text) }
}

/// Whether Unicode calls a character a letter or a symbol although it shows nothing.
#[must_use]
pub const fn is_blank(c: char) -> bool {
    matches!(c, '\u{115f}' | '\u{1160}' | '\u{17b4}' | '\u{17b5}' | '\u{2800}' | '\u{3164}' | '\u{ffa0}')
        || matches!(c, '\u{fffc}' | '\u{13441}' | '\u{13442}' | '\u{1d159}')
}

/// As [`required`], for a text by which a clerk must know someone: blanks become spaces, and a letter, a digit or a
/// sign of ASCII must be left.
pub(crate) fn legible<const N: usize>(field: &'static str, text: &str) -> Result<String, FieldError> {
    let text = required::<N>(field, &text.replace(is_blank, " "))?.to_string();
    let is_legible = text.chars().any(|c| c.is_alphanumeric() || c.is_ascii_graphic());
    if is_legible { Ok(text) } else { Err(FieldError::new(field, OfficeRefusal::FieldEmpty)) }
}

/// Bytes, written in Base64. `Debug` shows their number.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Base64(pub Vec<u8>);

impl Display for Base64 {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&STANDARD.encode(&self.0))
    }
}

impl fmt::Debug for Base64 {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "<{} bytes>", self.0.len())
    }
}

impl FromStr for Base64 {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        STANDARD.decode(text).map(Self).map_err(|_| "expected Base64")
    }
}

impl Serialize for Base64 {
    fn serialize<S: Serializer>(&self, out: S) -> Result<S::Ok, S::Error> {
        serialize(self, out)
    }
}

impl<'de> Deserialize<'de> for Base64 {
    fn deserialize<D: Deserializer<'de>>(input: D) -> Result<Self, D::Error> {
        deserialize(input)
    }
}

/// For `#[serde(with = "text")]`: a value as its text.
pub(crate) fn serialize<S: Serializer>(value: &impl Display, out: S) -> Result<S::Ok, S::Error> {
    out.collect_str(value)
}

pub(crate) fn deserialize<'de, T: FromStr<Err: Display>, D: Deserializer<'de>>(
    input: D,
) -> Result<T, D::Error> {
    String::deserialize(input)?.parse().map_err(D::Error::custom)
}

/// The same for a list.
pub(crate) mod list {
    use super::{Deserialize as _, Deserializer, Display, FromStr, Serializer};

    pub(crate) fn serialize<S: Serializer>(values: &[impl Display], out: S) -> Result<S::Ok, S::Error> {
        out.collect_seq(values.iter().map(ToString::to_string))
    }

    pub(crate) fn deserialize<'de, T: FromStr<Err: Display>, D: Deserializer<'de>>(
        input: D,
    ) -> Result<Vec<T>, D::Error> {
        let texts = Vec::<String>::deserialize(input)?;
        texts.iter().map(|text| text.parse().map_err(serde::de::Error::custom)).collect()
    }
}

/// An optional value as its text.
pub(crate) mod option {
    use super::{Deserialize, Deserializer, Display, FromStr, Serialize, Serializer};

    pub(crate) fn serialize<S: Serializer>(value: &Option<impl Display>, out: S) -> Result<S::Ok, S::Error> {
        value.as_ref().map(ToString::to_string).serialize(out)
    }

    pub(crate) fn deserialize<'de, T: FromStr<Err: Display>, D: Deserializer<'de>>(
        input: D,
    ) -> Result<Option<T>, D::Error> {
        Option::<String>::deserialize(input)?
            .map(|text| text.parse().map_err(serde::de::Error::custom))
            .transpose()
    }
}
