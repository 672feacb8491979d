//! QR codes for SEPA credit transfers (EPC069-12).

use hailmesh_types::Money;

use crate::error::PayeeError;
use crate::iban::{self, Account};
use crate::pasted::{bare, plain, unquoted};
use crate::reading::{Reading, Scheme, number};

/// Service, version, UTF-8, and credit transfer.
const HEAD: [&str; 4] = ["BCD", "002", "1", "SCT"];
const FUNCTIONS: [&str; 2] = ["SCT", "INST"];
// The numbers of the lines, from 0.
const FUNCTION: usize = 3;
const NAME: usize = 5;
const IBAN: usize = 6;
const AMOUNT: usize = 7;
const PURPOSE: usize = 8;
const LINES_MAX: usize = 12;

const BYTES_MAX: usize = 331;
const PURPOSE_BYTES_MAX: usize = 4;
const NAME_CHARACTERS_MAX: usize = 70;
const AMOUNT_MINOR_MAX: u64 = 99_999_999_999;
const LONGEST_AMOUNT: &str = "EUR999999999.99";

/// The code in a text, if that has the lines with which one begins.
pub(crate) fn find(text: &str) -> Option<&str> {
    let is_start = |at: &usize| *at == 0 || text[*at..].lines().nth(1).is_some_and(is_version);
    let (before, code) = text.split_at(text.match_indices("BCD\n").map(|(at, _)| at).find(is_start)?);
    Some(unquoted(before, code))
}

/// Whether a text has two words of the first lines of a code, which has lost its beginning or its line breaks.
pub(crate) fn is_fragment(text: &str) -> bool {
    let words: Vec<&str> = text.split_whitespace().map(bare).collect();
    text.lines().any(|line| FUNCTIONS.contains(&line))
        || words.array_windows().any(|&[before, after]| {
            before == HEAD[0] && is_version(after) || before.len() == 1 && FUNCTIONS.contains(&after)
        })
}

pub(crate) fn read(text: &str) -> Result<Reading, PayeeError> {
    let lines: Vec<&str> = text.lines().map(str::trim).collect();
    if !(IBAN + 1..=LINES_MAX).contains(&lines.len()) || !FUNCTIONS.contains(&lines[FUNCTION]) {
        return Err(PayeeError::Damaged);
    }
    // Words after a code stand in these lines.
    let line = |number| lines.get(number).copied().unwrap_or_default();
    let is_amount =
        line(AMOUNT).trim_start_matches("EUR").chars().all(|c| matches!(c, '0'..='9' | '.' | ','));
    if !is_amount || line(PURPOSE).len() > PURPOSE_BYTES_MAX {
        return Err(PayeeError::Damaged);
    }
    reading(&lines)
}

pub(crate) fn of_account(account: &Account) -> Result<Reading, PayeeError> {
    reading(&[&HEAD[..], &["", &plain(&account.name), &account.iban]].concat())
}

pub(crate) fn with_amount(code: &str, total: Money) -> Option<String> {
    let amount = format!("EUR{}", number(total, "EUR", AMOUNT_MINOR_MAX)?);
    Some(write(&code.lines().collect::<Vec<_>>(), &amount))
}

/// `lines` reach at least to the IBAN. The bank, the purpose and the reference are kept.
fn reading(lines: &[&str]) -> Result<Reading, PayeeError> {
    let iban = lines[IBAN].split_whitespace().collect::<String>().to_ascii_uppercase();
    if !iban::is_valid(&iban) {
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

fn is_version(line: &str) -> bool {
    matches!(line, "001" | "002")
}
