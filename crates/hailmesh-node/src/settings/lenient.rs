//! Reads values as people write them: an environment variable is always text, so numbers,
//! booleans and lists can be text as well.

use std::collections::BTreeSet;
use std::fmt;

use hailmesh_types::PeerKey;
use serde::de::{Deserialize, Deserializer, Error, SeqAccess, Unexpected, Visitor};

/// Any single value, as text.
struct Scalar(String);

impl<'de> Deserialize<'de> for Scalar {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(ScalarVisitor)
    }
}

struct ScalarVisitor;

impl Visitor<'_> for ScalarVisitor {
    type Value = Scalar;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a text, a number or true or false")
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<Scalar, E> {
        Ok(Scalar(text.to_owned()))
    }

    fn visit_bool<E: Error>(self, flag: bool) -> Result<Scalar, E> {
        Ok(Scalar(flag.to_string()))
    }

    fn visit_i64<E: Error>(self, number: i64) -> Result<Scalar, E> {
        Ok(Scalar(number.to_string()))
    }

    fn visit_u64<E: Error>(self, number: u64) -> Result<Scalar, E> {
        Ok(Scalar(number.to_string()))
    }

    fn visit_f64<E: Error>(self, number: f64) -> Result<Scalar, E> {
        // With its point: the price 5.0 is not the whole number 5.
        Ok(Scalar(format!("{number:?}")))
    }
}

pub(super) fn text<'de, D: Deserializer<'de>>(deserializer: D) -> Result<String, D::Error> {
    Scalar::deserialize(deserializer).map(|scalar| scalar.0)
}

/// Text, or nothing; an empty text is nothing.
pub(super) fn optional_text<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<String>, D::Error> {
    let scalar = Option::<Scalar>::deserialize(deserializer)?;
    Ok(scalar.map(|scalar| scalar.0).filter(|text| !text.is_empty()))
}

pub(super) fn number<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u64, D::Error> {
    parse_number(&Scalar::deserialize(deserializer)?.0)
}

pub(super) fn optional_number<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<u64>, D::Error> {
    let scalar = Option::<Scalar>::deserialize(deserializer)?;
    scalar.filter(|scalar| !scalar.0.is_empty()).map(|scalar| parse_number(&scalar.0)).transpose()
}

fn parse_number<E: Error>(text: &str) -> Result<u64, E> {
    let plain = text.trim().replace('_', "");
    // Spreadsheets and scripts write the count 4 as 4.0.
    plain
        .strip_suffix(".0")
        .or(plain.strip_suffix(".00"))
        .unwrap_or(&plain)
        .parse()
        .map_err(|_| E::invalid_value(Unexpected::Str(text), &"a whole number, 0 or more"))
}

pub(super) fn flag<'de, D: Deserializer<'de>>(deserializer: D) -> Result<bool, D::Error> {
    let text = Scalar::deserialize(deserializer)?.0;
    match text.trim().to_ascii_lowercase().as_str() {
        "true" | "1" | "yes" | "on" => Ok(true),
        "false" | "0" | "no" | "off" => Ok(false),
        _ => Err(D::Error::invalid_value(Unexpected::Str(&text), &"true or false")),
    }
}

/// A list of texts, or one text with commas.
pub(super) fn list<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<String>, D::Error> {
    deserializer.deserialize_any(ListVisitor)
}

struct ListVisitor;

impl<'de> Visitor<'de> for ListVisitor {
    type Value = Vec<String>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a list of texts, or one text with commas")
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<Vec<String>, E> {
        Ok(text.split(',').map(str::trim).filter(|item| !item.is_empty()).map(str::to_owned).collect())
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<Vec<String>, A::Error> {
        let mut list = Vec::new();
        while let Some(item) = items.next_element::<Scalar>()? {
            list.push(item.0);
        }
        Ok(list)
    }
}

pub(super) fn optional_flag<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<bool>, D::Error> {
    flag(deserializer).map(Some)
}

pub(super) fn phone_count<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<u32>, D::Error> {
    let checked = |count| match count {
        1..=32_768 => Ok(count as u32),
        _ => Err(D::Error::invalid_value(Unexpected::Unsigned(count), &"1 to 32768")),
    };
    optional_number(deserializer)?.map(checked).transpose()
}

/// Takes a peer id of libp2p, or the key as the SDK prints it.
pub(super) fn peer_keys<'de, D: Deserializer<'de>>(deserializer: D) -> Result<BTreeSet<PeerKey>, D::Error> {
    let read = |text: &String| {
        let key = text.parse().ok().or_else(|| hailmesh_net::peer_key(&text.parse().ok()?));
        key.ok_or_else(|| {
            D::Error::invalid_value(Unexpected::Str(text), &"peer ids, as `hailmesh status` shows them")
        })
    };
    list(deserializer)?.iter().map(read).collect()
}
