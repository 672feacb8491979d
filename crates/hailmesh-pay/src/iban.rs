//! IBANs (ISO 13616), also in groups and among the words with which people write them down.

use crate::error::PayeeError;
use crate::pasted::{has_word, is_closer, is_opener, quoted, unquoted};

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
const LENGTH_MIN: usize = 15;
const LENGTH_MAX: usize = 34;
/// Fewer digits make no account.
const DIGITS_MIN: usize = 8;
/// Digits of the account numbers of Mexico, Argentina and Poland, which can look like an IBAN without its country.
const NATIONAL_LENGTHS: [usize; 3] = [18, 22, 26];
/// The same for cards, telephones and tax numbers, which have at most so many.
const CARD_DIGITS: usize = 16;
/// Labels of what is not the holder's name.
const BANK_LABELS: [&str; 6] = ["bank", "banco", "banca", "banque", "bic", "swift"];

/// An IBAN of SEPA, and the name that was written with it.
pub(crate) struct Account {
    pub(crate) iban: String,
    pub(crate) name: String,
}

/// The account in a text. None if it has no IBAN, or a valid one from outside SEPA.
///
/// # Errors
/// When an IBAN is wrong or cut, or it is unclear which words are the name.
pub(crate) fn find(text: &str) -> Result<Option<Account>, PayeeError> {
    let mut is_meant = has_word(text, &["iban"]) || has_lost_its_country(text);
    for (start, _) in text.char_indices().filter(|(at, _)| may_begin_after(&text[..*at])) {
        let (before, rest) = text.split_at(start);
        let mut numbers = numbers(rest);
        numbers.retain(|(number, _)| has_head(number) && digits(number) >= DIGITS_MIN);
        let is_sepa = |number: &str| length_of(&number[..2]).is_some();
        match numbers.iter().find(|(number, _)| is_valid(number)) {
            Some((iban, after)) if is_sepa(iban) => {
                return Ok(Some(Account {
                    iban: iban.clone(),
                    name: name(before, unquoted(before, after))?,
                }));
            }
            Some((_, after)) if is_whole(after) && (!is_meant || digits(before) == 0) => return Ok(None),
            _ => is_meant |= numbers.iter().any(|(number, _)| is_sepa(number) || number.len() >= LENGTH_MIN),
        }
    }
    if is_meant { Err(PayeeError::Iban) } else { Ok(None) }
}

/// With its first four characters at the end, and letters as 10 to 35, an IBAN is 1 modulo 97.
pub(crate) fn is_valid(iban: &str) -> bool {
    let Some((head, tail)) = iban.split_at_checked(4) else { return false };
    let rest = tail.chars().chain(head.chars()).try_fold(0, |rest, c| {
        c.to_digit(36).map(|digit| (rest * if digit < 10 { 10 } else { 100 } + digit) % 97)
    });
    // A bank's code may name a country that has joined since.
    let known = head.get(..2).and_then(length_of);
    let lengths = known.map_or(LENGTH_MIN..=LENGTH_MAX, |length| length..=length);
    rest == Some(1) && lengths.contains(&iban.len())
}

/// An IBAN begins a word, or follows a label. Within a link or a code of another scheme it is none of ours.
fn may_begin_after(before: &str) -> bool {
    let word = before.rsplit(char::is_whitespace).next().unwrap_or_default().trim_matches(is_opener);
    let is_label = |label: &str| label.chars().all(char::is_alphabetic);
    word.is_empty()
        || word.eq_ignore_ascii_case("iban")
        || word.strip_suffix([':', ',']).is_some_and(is_label)
}

/// The first group of a text, the first two joined, and so on, in upper case and each with the text after it.
fn numbers(text: &str) -> Vec<(String, &str)> {
    let (mut found, mut number, mut rest) = (Vec::new(), String::new(), text);
    loop {
        let (group, after) = rest.split_at(rest.find(|c: char| !c.is_alphanumeric()).unwrap_or(rest.len()));
        number.push_str(&group.to_ascii_uppercase());
        if group.is_empty() || !group.is_ascii() || number.len() > 2 * LENGTH_MAX {
            return found;
        }
        found.push((number.clone(), after));
        rest = after.trim_start_matches([' ', '\n', '-', '.']);
    }
}

/// Two letters and two digits.
fn has_head(number: &str) -> bool {
    matches!(number.as_bytes(), [b'A'..=b'Z', b'A'..=b'Z', b'0'..=b'9', b'0'..=b'9', ..])
}

/// Whether a number ends before this text.
fn is_whole(after: &str) -> bool {
    !after.trim_start().starts_with(|c: char| c.is_ascii_digit())
}

fn digits(text: &str) -> usize {
    text.bytes().filter(u8::is_ascii_digit).count()
}

/// Whether one or both letters of a country would make the beginning of the text an IBAN.
fn has_lost_its_country(text: &str) -> bool {
    let countries = || LENGTHS.iter().flat_map(|(_, countries)| countries.split(' '));
    numbers(text).iter().any(|(number, after)| {
        let lost = if number.starts_with(|c: char| c.is_ascii_digit()) { 2 } else { 1 };
        let is_national = digits(number) == number.len()
            && (number.len() <= CARD_DIGITS || NATIONAL_LENGTHS.contains(&number.len()));
        let mut ibans = countries().map(|country| format!("{}{number}", &country[..lost]));
        is_whole(after)
            && !is_national
            && ibans.any(|iban| has_head(&iban) && length_of(&iban[..2]).is_some() && is_valid(&iban))
    })
}

/// The one line before or after an IBAN that is no label.
fn name(before: &str, after: &str) -> Result<String, PayeeError> {
    let (above, beside) = before.rsplit_once('\n').unwrap_or(("", before));
    let lines = above.lines().chain([without_label_at_end(beside)]).chain(after.lines());
    let names: Vec<&str> = lines.map(name_in).filter(|name| !name.is_empty()).collect();
    match names[..] {
        [name] if digits(name) < DIGITS_MIN => Ok(name.to_owned()),
        _ => Err(PayeeError::Name),
    }
}

/// What stands before the label of an IBAN, where a comma or another label shows how far that is.
fn without_label_at_end(line: &str) -> &str {
    let line = line.trim_end_matches(|c| c == ' ' || is_opener(c));
    let word = line.to_ascii_lowercase().rfind("iban").filter(|_| has_word(line, &["iban"]));
    let Some(end) = word.or_else(|| line.strip_suffix(':').map(str::len)) else { return line };
    let start = &line[..end];
    match start.rfind([',', ';']).or_else(|| start.rfind(" -")) {
        Some(at) => &start[..at],
        None if word.is_some() && start.contains(':') => start,
        None => "",
    }
}

/// A line without its label and without a bank's code; empty if it names no holder.
fn name_in(line: &str) -> &str {
    let bic = ["BIC ", "BIC:", "BIC/", "SWIFT:"].iter().filter_map(|label| line.find(label)).min();
    let line = &line[..bic.filter(|at| !line[..*at].ends_with(char::is_alphabetic)).unwrap_or(line.len())];
    let (label, name) = line.split_once(':').unwrap_or(("", line));
    if has_word(label, &BANK_LABELS) || has_word(name, &["iban"]) {
        return "";
    }
    let is_separator = |c| matches!(c, ' ' | ',' | ';' | '-' | '–' | '/' | '|');
    let name = name.trim_matches(is_separator);
    let name =
        quoted(name).unwrap_or(name).trim_start_matches(|c| is_separator(c) || is_closer(c) || c == '.');
    name.trim_end_matches(|c| is_separator(c) || is_opener(c) || matches!(c, '”' | '»'))
        .trim_start_matches(['“', '„', '«'])
}

fn length_of(country: &str) -> Option<usize> {
    let has_it = |(_, countries): &&(usize, &str)| countries.split(' ').any(|code| code == country);
    LENGTHS.iter().find(has_it).map(|(length, _)| *length)
}
