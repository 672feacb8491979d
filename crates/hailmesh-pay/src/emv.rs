//! Merchant-presented codes of EMVCo, such as QRIS, Pix and PromptPay.
//!
//! A code is a row of fields: two digits of tag, two digits of length, and the value. The value of an
//! account is such a row again.

use std::ops::RangeInclusive;

use crc::{CRC_16_IBM_3740, Crc};
use hailmesh_types::Money;

use crate::error::PayeeError;
use crate::pasted::{bare, plain_lines};
use crate::reading::{Reading, Scheme, begins, is_hidden, is_open, number};

/// [`STATIC`] or [`DYNAMIC`].
const INITIATION: usize = 1;
const ACCOUNTS: RangeInclusive<usize> = 26..=51;
const CURRENCY: usize = 53;
const AMOUNT: usize = 54;
const NAME: usize = 59;
const CHECKSUM: usize = 63;
/// In an account: the network that it belongs to.
const NETWORK: usize = 0;
/// In an account of Pix: the address from which a bank fetches one payment.
const PIX_LOCATION: usize = 25;

/// The first field of every code, and the tag and length of its last.
const START: &str = "000201";
const END: &str = "6304";
/// Parts of the names of [`NETWORKS`], in lower case.
const NETWORK_PARTS: [&str; 5] = ["0014br.", "br.gov.bcb", "bcb.pix", "id.co.qris", "a000000677"];
/// How codes go on: with the kind of their initiation, or with the first account.
const USUAL_STARTS: [&str; 2] = ["0002010102", "00020126"];
/// An account number may have so many digits, and begin or end like a code by chance.
const ACCOUNT_DIGITS_MAX: usize = 26;

const STATIC: &str = "11";
const DYNAMIC: &str = "12";

/// The field of the amount holds 13 characters.
const AMOUNT_MINOR_MAX: u64 = 999_999_999_999;

const CRC: Crc<u16> = Crc::<u16>::new(&CRC_16_IBM_3740);

/// How the name of a network begins, its scheme, and the tags that may hold the account.
const NETWORKS: [(&str, Scheme, &[usize]); 4] = [
    ("ID.CO.QRIS", Scheme::Qris, &[2]),
    ("BR.GOV.BCB.PIX", Scheme::Pix, &[1]),
    ("A000000677010111", Scheme::PromptPay, &[1, 2, 3, 4]),
    ("A000000677010112", Scheme::PromptPay, &[1]),
];

#[derive(Clone, Copy)]
struct Field<'a> {
    tag: usize,
    /// As the code states it.
    length: usize,
    value: &'a str,
}

struct Fields<'a>(Vec<Field<'a>>);

pub(crate) fn is_code(text: &str) -> bool {
    text.starts_with(START)
}

/// The one code in a text, also if it was broken into lines. Its checksum shows where it ends, and that a repair
/// is right.
pub(crate) fn find(text: &str) -> Option<String> {
    let lines = plain_lines(text);
    [text, &lines.replace('\n', ""), &lines.replace('\n', " ")].into_iter().find_map(|text| {
        text.match_indices(START).find_map(|(start, _)| {
            let (before, rest) = text.split_at(start);
            let ends = rest.rmatch_indices(END).map(|(at, _)| at + END.len());
            let mut sums = ends.filter_map(|end| Some((end, rest.get(end..end + 4)?)));
            let (end, _) =
                sums.find(|(end, stated)| stated.eq_ignore_ascii_case(&checksum(&rest[..*end])))?;
            let (code, after) = rest.split_at(end + 4);
            let is_alone = !is_fragment(before) && !is_fragment(after);
            (is_alone && !code.contains(is_hidden)).then(|| code.to_owned())
        })
    })
}

/// Whether a text has what only a code has: a network, the field of its country, its beginning or its end.
pub(crate) fn is_fragment(text: &str) -> bool {
    let lower = text.to_ascii_lowercase();
    let is_country = |rest: &str| {
        matches!(rest.as_bytes(), [b'A'..=b'Z', b'A'..=b'Z', b'5' | b'6', b'0'..=b'9', b'0'..=b'9', ..])
    };
    let is_edge = |word: &str| {
        let is_number = word.len() <= ACCOUNT_DIGITS_MAX && word.bytes().all(|b| b.is_ascii_digit());
        let last = word.get(word.len().saturating_sub(8)..).and_then(|last| last.strip_prefix(END));
        let ends = last.is_some_and(|sum| sum.len() == 4 && sum.bytes().all(|b| b.is_ascii_hexdigit()));
        !is_number && (word.starts_with(START) || ends && !word.contains(['+', '/', '-']))
            || USUAL_STARTS.iter().any(|start| word.starts_with(start))
    };
    NETWORK_PARTS.iter().any(|part| lower.contains(part))
        || text.match_indices("5802").any(|(at, tag)| is_country(&text[at + tag.len()..]))
        || text.split(|c: char| c.is_whitespace() || c == ':').map(bare).any(is_edge)
}

pub(crate) fn read(text: &str) -> Result<Reading, PayeeError> {
    let mut fields = Fields::read(text).ok_or(PayeeError::Damaged)?;
    let last = fields.0.last().filter(|last| last.tag == CHECKSUM && last.value.len() == 4);
    let stated = last.ok_or(PayeeError::Damaged)?.value;
    if !stated.eq_ignore_ascii_case(&checksum(text.strip_suffix(stated).unwrap_or_default())) {
        return Err(PayeeError::Checksum);
    }
    let (scheme, account) = account(&fields)?;
    let name = fields.get(NAME).unwrap_or_default().trim().to_owned();
    let code = match (fields.get(AMOUNT), scheme) {
        (Some(_), Scheme::Pix | Scheme::PromptPay) => {
            fields.0.retain(|field| field.tag != AMOUNT);
            if fields.get(INITIATION).is_some() {
                fields.set(INITIATION, STATIC);
            }
            fields.write()
        }
        (Some(amount), _) if !is_open(amount) => return Err(PayeeError::FixedAmount),
        _ => text.to_owned(),
    };
    Ok(Reading { scheme, code, name, account: account.to_owned() })
}

pub(crate) fn with_amount(code: &str, scheme: Scheme, total: Money) -> Option<String> {
    let (currency, numeric) = if scheme == Scheme::Pix { ("BRL", "986") } else { ("THB", "764") };
    let amount = number(total, currency, AMOUNT_MINOR_MAX)?;
    let mut fields = Fields::read(code).filter(|fields| fields.get(CURRENCY) == Some(numeric))?;
    fields.set(AMOUNT, &amount);
    if scheme == Scheme::PromptPay {
        fields.set(INITIATION, DYNAMIC);
    }
    Some(fields.write())
}

/// The scheme and the account of the first network that is known.
fn account<'a>(fields: &Fields<'a>) -> Result<(Scheme, &'a str), PayeeError> {
    let accounts = fields.0.iter().filter(|field| ACCOUNTS.contains(&field.tag));
    for account in accounts.filter_map(|field| Fields::read(field.value)) {
        let network = account.get(NETWORK).unwrap_or_default();
        let Some((_, scheme, tags)) = NETWORKS.iter().find(|(start, ..)| begins(network, start)) else {
            continue;
        };
        if *scheme == Scheme::Pix && account.get(PIX_LOCATION).is_some() {
            return Err(PayeeError::FixedAmount);
        }
        let id = tags.iter().find_map(|tag| account.get(*tag).filter(|id| !id.is_empty()));
        return Ok((*scheme, id.ok_or(PayeeError::Damaged)?));
    }
    Ok((Scheme::Other, ""))
}

fn checksum(text: &str) -> String {
    format!("{:04X}", CRC.checksum(text.as_bytes()))
}

impl<'a> Fields<'a> {
    /// EMVCo counts characters, and some banks count bytes.
    fn read(text: &'a str) -> Option<Self> {
        let characters = |rest: &str, n| rest.char_indices().map(|(at, _)| at).chain([rest.len()]).nth(n);
        Self::split(text, characters).or_else(|| Self::split(text, |_, n| Some(n)))
    }

    /// A repeated tag is refused: the rider could be shown one account while a bank pays the other.
    fn split(mut rest: &'a str, bytes_of: impl Fn(&str, usize) -> Option<usize>) -> Option<Self> {
        let mut fields = Self(Vec::new());
        while !rest.is_empty() {
            let (head, tail) = rest.split_at_checked(4)?;
            let head: usize = head.parse().ok().filter(|_| head.bytes().all(|b| b.is_ascii_digit()))?;
            let (tag, length) = (head / 100, head % 100);
            let (value, tail) = tail.split_at_checked(bytes_of(tail, length)?)?;
            if fields.get(tag).is_some() {
                return None;
            }
            fields.0.push(Field { tag, length, value });
            rest = tail;
        }
        Some(fields)
    }

    fn get(&self, tag: usize) -> Option<&'a str> {
        self.0.iter().find(|field| field.tag == tag).map(|field| field.value)
    }

    /// Replaces a field, or puts it before the first one with a higher tag. `value` is ASCII.
    fn set(&mut self, tag: usize, value: &'a str) {
        self.0.retain(|field| field.tag != tag);
        let at = self.0.iter().position(|field| field.tag > tag).unwrap_or(self.0.len());
        self.0.insert(at, Field { tag, length: value.len(), value });
    }

    /// The code, with a new checksum.
    fn write(&self) -> String {
        let fields = self.0.iter().filter(|field| field.tag != CHECKSUM);
        let texts = fields.map(|Field { tag, length, value }| format!("{tag:02}{length:02}{value}"));
        let body: String = texts.chain([format!("{CHECKSUM}04")]).collect();
        format!("{body}{}", checksum(&body))
    }
}
