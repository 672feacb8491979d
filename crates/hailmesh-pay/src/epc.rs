//! QR codes for SEPA credit transfers (EPC069-12), and IBANs.

use hailmesh_types::Money;

use crate::error::PayeeError;
use crate::reading::{Reading, Scheme, number};

/// Service, version, UTF-8, and credit transfer.
const HEAD: [&str; 4] = ["BCD", "002", "1", "SCT"];
// The numbers of the lines, from 0.
const FUNCTION: usize = 3;
const NAME: usize = 5;
const IBAN: usize = 6;
const AMOUNT: usize = 7;
const LINES_MAX: usize = 12;

const BYTES_MAX: usize = 331;
const NAME_CHARACTERS_MAX: usize = 70;
const AMOUNT_MINOR_MAX: u64 = 99_999_999_999;
const LONGEST_AMOUNT: &str = "EUR999999999.99";

/// The countries of SEPA by the length of their IBANs.
const LENGTHS: [(usize, &str); 14] = [
    (15, "NO"),
    (16, "BE"),
    (18, "DK FI NL"),
    (19, "MK SI"),
    (20, "AT EE LT LU"),
    (21, "CH HR LI LV"),
    (22, "BG DE GB IE ME RS VA"),
    (23, "GI"),
    (24, "AD CZ ES MD RO SE SK"),
    (25, "PT"),
    (26, "IS"),
    (27, "FR GR IT MC SM"),
    (28, "AL CY HU PL"),
    (31, "MT"),
];

pub(crate) fn is_code(text: &str) -> bool {
    text.starts_with("BCD\n") || text.starts_with("BCD\r\n")
}

pub(crate) fn read(text: &str) -> Result<Reading, PayeeError> {
    let lines: Vec<&str> = text.lines().map(str::trim).collect();
    if !(IBAN + 1..=LINES_MAX).contains(&lines.len()) || !["SCT", "INST"].contains(&lines[FUNCTION]) {
        return Err(PayeeError::Damaged);
    }
    reading(&lines)
}

/// Reads an IBAN, in groups or not, and the name after it. None if the text does not begin like one of SEPA.
pub(crate) fn read_iban(text: &str) -> Option<Result<Reading, PayeeError>> {
    let length = length_of(&text.get(..2)?.to_ascii_uppercase())?;
    let has_check_digits = text.get(2..4)?.bytes().all(|b| b.is_ascii_digit());
    if !has_check_digits || text.bytes().filter(u8::is_ascii_digit).count() < 8 {
        return None;
    }
    let mut places = text.char_indices().filter(|(_, c)| !c.is_whitespace());
    let Some((at, last)) = places.nth(length - 1) else { return Some(Err(PayeeError::Iban)) };
    let (iban, rest) = text.split_at(at + last.len_utf8());
    if rest.starts_with(char::is_alphanumeric) {
        return Some(Err(PayeeError::Iban));
    }
    let name = rest.trim_start_matches(|c: char| c.is_whitespace() || matches!(c, ',' | ';'));
    Some(reading(&[&HEAD[..], &["", name, iban]].concat()))
}

pub(crate) fn with_amount(code: &str, total: Money) -> Option<String> {
    let amount = format!("EUR{}", number(total, "EUR", AMOUNT_MINOR_MAX)?);
    Some(write(&code.lines().collect::<Vec<_>>(), &amount))
}

/// `lines` reach at least to the IBAN. The bank, the purpose and the reference are kept.
fn reading(lines: &[&str]) -> Result<Reading, PayeeError> {
    let iban = lines[IBAN].split_whitespace().collect::<String>().to_ascii_uppercase();
    if !is_iban(&iban) {
        return Err(PayeeError::Iban);
    }
    let name = lines[NAME];
    if !(1..=NAME_CHARACTERS_MAX).contains(&name.chars().count()) {
        return Err(PayeeError::Name);
    }
    let mut lines = lines.to_vec();
    lines[..HEAD.len()].copy_from_slice(&HEAD);
    lines[IBAN] = &iban;
    if write(&lines, LONGEST_AMOUNT).len() > BYTES_MAX {
        return Err(PayeeError::TooLong);
    }
    Ok(Reading { scheme: Scheme::Sepa, code: write(&lines, ""), name: name.to_owned(), account: iban })
}

/// Nothing may follow the last line that has a value.
fn write(lines: &[&str], amount: &str) -> String {
    let mut lines = lines.to_vec();
    lines.resize(LINES_MAX, "");
    lines[AMOUNT] = amount;
    lines.join("\n").trim_end().to_owned()
}

/// ISO 13616: with its first four characters at the end, and letters as 10 to 35, it is 1 modulo 97.
fn is_iban(iban: &str) -> bool {
    let Some((head, tail)) = iban.split_at_checked(4) else { return false };
    let rest = tail.chars().chain(head.chars()).try_fold(0, |rest, c| {
        c.to_digit(36).map(|digit| (rest * if digit < 10 { 10 } else { 100 } + digit) % 97)
    });
    // A bank's code may name a country that has joined since.
    let known = head.get(..2).and_then(length_of);
    rest == Some(1) && known.map_or((15..=34).contains(&iban.len()), |length| length == iban.len())
}

fn length_of(country: &str) -> Option<usize> {
    let has_it = |(_, countries): &&(usize, &str)| countries.split(' ').any(|code| code == country);
    LENGTHS.iter().find(has_it).map(|(length, _)| *length)
}
