//! Links of India's Unified Payments Interface.

use std::collections::BTreeMap;

use hailmesh_types::{AMOUNT_MAX, Money};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

use crate::error::PayeeError;
use crate::pasted::{bare, has_word, is_opener, unquoted};
use crate::reading::{Reading, Scheme, begins, is_hidden, is_open, number};

const START: &str = "upi://pay?";

/// Apps read `%20` as a space, and not all of them `+`.
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'@').remove(b'.').remove(b'-').remove(b'_');

/// The fields by which a bank knows a merchant. They stay in the link.
const MERCHANT_FIELDS: [&str; 10] =
    ["mc", "tr", "tid", "mode", "purpose", "orgid", "mid", "msid", "mtid", "ver"];
/// Those that name one payment, in a link with an amount.
const PAYMENT_FIELDS: [&str; 2] = ["tr", "tid"];
/// The merchant's category of a private account.
const NO_MERCHANT: &str = "0000";
/// Words after which an id follows.
const LABELS: [&str; 3] = ["upi", "id", "vpa"];

/// The link in a text, to the end of the text.
pub(crate) fn find(text: &str) -> Option<&str> {
    let (before, link) = text.split_at(text.to_ascii_lowercase().find(START)?);
    let link = unquoted(before, link);
    // Only a name may end like a sentence.
    let ends_in_name = link.rsplit(['?', '&']).next().is_some_and(|field| begins(field, "pn="));
    Some(if ends_in_name { link } else { link.trim_end_matches(['.', ',', ';', ' ']) })
}

/// Reads an id that stands alone, or after a label. None if the text has no id.
pub(crate) fn read_id(text: &str) -> Option<Result<Reading, PayeeError>> {
    let is_gap = |c: char| c.is_whitespace() || c == ':';
    text.split(is_gap).map(bare).find(|word| is_bare_id(word))?;
    let id = bare(text.rsplit(is_gap).next()?);
    let label =
        text[..text.rfind(id)?].trim_end_matches(|c: char| c.is_whitespace() || is_opener(c) || c == '-');
    let last = label.rsplit(char::is_whitespace).next()?;
    // Any other word may be a part of the id, which then would pay another account.
    let is_label = label.is_empty() || label.ends_with(':') || has_word(last, &LABELS);
    let is_clear = is_bare_id(id) && is_label && !label.contains('@');
    Some(if is_clear { Ok(reading(id, "")) } else { Err(PayeeError::Damaged) })
}

/// Whether a text is a link that has lost its beginning, or all of its fields.
pub(crate) fn is_fragment(text: &str) -> bool {
    let lower = text.to_ascii_lowercase();
    lower.split_whitespace().map(bare).any(|word| {
        let is_other_link =
            word.split_once("://").is_some_and(|(scheme, _)| !["", "i", "pi"].contains(&scheme));
        let mut names = word.split(['?', '&']).filter_map(|field| Some(field.split_once('=')?.0));
        let has_field = names.any(|name| ["pa", "pn", "mc", "orgid"].contains(&name));
        has_field && !is_other_link || word.len() > "upi:".len() && START.starts_with(word)
    })
}

pub(crate) fn read(text: &str) -> Result<Reading, PayeeError> {
    // The next line may be the rest of the id, or other words.
    if text.contains('\n') {
        return Err(PayeeError::Hidden);
    }
    let fields = fields(text).filter(|_| !is_cut(text)).ok_or(PayeeError::Damaged)?;
    let id = fields.get("pa").filter(|id| is_id(id)).ok_or(PayeeError::Damaged)?;
    let name = fields.get("pn").map_or("", |name| name.trim());
    if name.chars().any(is_hidden) {
        return Err(PayeeError::Hidden);
    }
    let has_amount = fields.get("am").is_some_and(|amount| !is_open(amount));
    let mut reading = reading(id, name);
    if fields.contains_key("sign") {
        return match text.rsplit('&').next() {
            _ if has_amount => Err(PayeeError::FixedAmount),
            Some(last) if begins(last, "sign=") && last.contains(' ') => Err(PayeeError::Damaged),
            _ => Ok(Reading { code: text.to_owned(), ..reading }),
        };
    }
    for field in MERCHANT_FIELDS.into_iter().filter(|field| !has_amount || !PAYMENT_FIELDS.contains(field)) {
        let value = fields.get(field).map_or("", |value| value.trim_end_matches('.'));
        let is_category = value.len() == NO_MERCHANT.len() && value.bytes().all(|b| b.is_ascii_digit());
        match value {
            "" => {}
            _ if value.contains(' ') || field == "mc" && !is_category => return Err(PayeeError::Damaged),
            _ => {
                reading.code.extend(["&", field, "="].into_iter().chain(utf8_percent_encode(value, ESCAPED)))
            }
        }
    }
    Ok(reading)
}

/// A link must have a name, so the id stands in for a missing one.
fn reading(id: &str, name: &str) -> Reading {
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

/// The code with its beginning in lower case. None for a private account: payment apps refuse links to those.
pub(crate) fn link(code: &str) -> Option<String> {
    fields(code)?.get("mc").filter(|category| !category.is_empty() && *category != NO_MERCHANT)?;
    code.get(START.len()..).map(|query| format!("{START}{query}"))
}

/// Whether a link ends within an escape, or within the name of a field.
fn is_cut(link: &str) -> bool {
    let last = link.rsplit('&').next().unwrap_or_default();
    let mut names = MERCHANT_FIELDS.iter().chain(&["pn", "sign"]);
    link.bytes().rev().take(2).any(|b| b == b'%')
        || !last.is_empty() && names.any(|name| name.starts_with(last))
}

/// An e-mail address is no UPI id: it has a dot after the `@`.
fn is_bare_id(text: &str) -> bool {
    is_id(text) && text.split_once('@').is_some_and(|(_, bank)| !bank.contains('.'))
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
