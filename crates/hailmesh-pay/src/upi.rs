//! Links of India's Unified Payments Interface.

use std::collections::BTreeMap;

use hailmesh_types::{AMOUNT_MAX, Money};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

use crate::error::PayeeError;
use crate::reading::{Reading, Scheme, begins, is_hidden, is_open, number};

const START: &str = "upi://pay?";

/// Apps read `%20` as a space, and not all of them `+`.
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'@').remove(b'.').remove(b'-').remove(b'_');

pub(crate) fn is_link(text: &str) -> bool {
    begins(text, START)
}

/// An e-mail address is no UPI id: it has a dot after the `@`.
pub(crate) fn is_bare_id(text: &str) -> bool {
    is_id(text) && text.split_once('@').is_some_and(|(_, bank)| !bank.contains('.'))
}

pub(crate) fn read(text: &str) -> Result<Reading, PayeeError> {
    let fields = fields(text).ok_or(PayeeError::Damaged)?;
    let id = fields.get("pa").filter(|id| is_id(id)).ok_or(PayeeError::Damaged)?;
    let name = fields.get("pn").map_or("", |name| name.trim());
    if name.chars().any(is_hidden) {
        return Err(PayeeError::Hidden);
    }
    if !fields.contains_key("sign") {
        return Ok(reading(id, name));
    }
    if fields.get("am").is_some_and(|amount| !is_open(amount)) {
        return Err(PayeeError::FixedAmount);
    }
    Ok(Reading { code: text.to_owned(), ..reading(id, name) })
}

/// A link must have a name, so the id stands in for a missing one.
pub(crate) fn reading(id: &str, name: &str) -> Reading {
    let name = if name == id { "" } else { name };
    let shown = utf8_percent_encode(if name.is_empty() { id } else { name }, ESCAPED);
    let code = format!("{START}pa={id}&pn={shown}");
    Reading { scheme: Scheme::Upi, code, name: name.to_owned(), account: id.to_owned() }
}

/// None for a signed link, whose signature covers all of it.
pub(crate) fn with_amount(code: &str, total: Money) -> Option<String> {
    let amount = number(total, "INR", AMOUNT_MAX)?;
    (!fields(code)?.contains_key("sign")).then(|| format!("{code}&am={amount}&cu=INR"))
}

/// The code with its beginning in lower case.
pub(crate) fn link(code: &str) -> Option<String> {
    code.get(START.len()..).map(|query| format!("{START}{query}"))
}

fn is_id(text: &str) -> bool {
    let is_part = |part: &str| {
        !part.is_empty() && part.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '.' | '-' | '_'))
    };
    text.split_once('@').is_some_and(|(user, bank)| is_part(user) && is_part(bank))
}

/// None if a name is repeated: the rider could be shown one account while a bank pays the other.
fn fields(link: &str) -> Option<BTreeMap<String, String>> {
    let mut fields = BTreeMap::new();
    for (name, value) in form_urlencoded::parse(link.get(START.len()..)?.as_bytes()) {
        if fields.insert(name.to_ascii_lowercase(), value.into_owned()).is_some() {
            return None;
        }
    }
    Some(fields)
}
