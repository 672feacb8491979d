//! Turns a text into words that are equal however they were spelled.

use unicode_normalization::UnicodeNormalization as _;
use unicode_normalization::char::is_combining_mark;

use crate::lexicon::{ENDINGS, ORDINALS};

/// Latin, Greek and Cyrillic letters and all digits in plain Latin, sorted. `build.rs` makes it.
static TRANSLITERATIONS: &[(char, &str)] = include!(concat!(env!("OUT_DIR"), "/transliterations.rs"));

/// Marks that people leave out: accents, and the vowel points of Hebrew and Arabic. The vowel signs of Indic
/// scripts and of Thai are letters.
fn is_optional(c: char) -> bool {
    c < '\u{900}' && is_combining_mark(c)
        || matches!(c, '\'' | '’' | 'ʼ' | '`' | 'ʻ' | '\u{640}' | '\u{ad}' | '\u{200c}'..='\u{200f}')
}

/// Whether a word is of a script that has no spaces between its words, or whose names often have none.
pub(crate) fn is_unspaced(word: &str) -> bool {
    word.starts_with(|c| {
        matches!(c, '\u{e00}'..='\u{eff}' | '\u{1000}'..='\u{109f}' | '\u{1780}'..='\u{17ff}' | '\u{3040}'..='\u{d7af}')
    })
}

pub(crate) fn is_number(word: &str) -> bool {
    word.starts_with(|c: char| c.is_ascii_digit())
}

fn folded(text: &str) -> String {
    let mut folded = String::with_capacity(text.len());
    for c in text.nfkd().flat_map(char::to_lowercase).filter(|c| !is_optional(*c)).nfc() {
        match c {
            _ if c.is_ascii_alphanumeric() => folded.push(c),
            _ if !c.is_alphanumeric() && !is_combining_mark(c) => folded.push(' '),
            // Letters that keyboards of Arabic and Persian give for each other.
            'ى' | 'ی' => folded.push('ي'),
            'ة' => folded.push('ه'),
            'ک' => folded.push('ك'),
            // Katakana as hiragana.
            'ァ'..='ヶ' => folded.extend(char::from_u32(u32::from(c) - 0x60)),
            _ => match TRANSLITERATIONS.binary_search_by_key(&c, |row| row.0) {
                Ok(row) => folded.push_str(TRANSLITERATIONS[row].1),
                Err(_) => folded.push(c),
            },
        }
    }
    folded
}

/// The words of a text. Digits and letters are words apart, except in an ordinal: `12a` is `12 a`, and `Fifth`
/// is `5th`. A compound gives up its ending: `Hauptstr.` is `haupt str`.
pub(crate) fn words(text: &str) -> Vec<String> {
    let mut words = Vec::new();
    for word in folded(text).split_whitespace() {
        if let Some(number) = ordinal(word) {
            words.push(format!("{number}th"));
            continue;
        }
        let letters: Vec<char> = word.chars().collect();
        for run in letters.chunk_by(|a, b| a.is_ascii_digit() == b.is_ascii_digit()) {
            let run: String = run.iter().collect();
            match ENDINGS.iter().find(|ending| run.len() > ending.len() + 2 && run.ends_with(*ending)) {
                Some(ending) => {
                    words.extend([run[..run.len() - ending.len()].to_owned(), (*ending).to_owned()])
                }
                None => words.push(run),
            }
        }
    }
    words
}

fn ordinal(word: &str) -> Option<usize> {
    let written =
        || ["st", "nd", "rd", "th"].iter().find_map(|ending| word.strip_suffix(ending)?.parse().ok());
    ORDINALS.iter().position(|known| *known == word).map(|at| at + 1).or_else(written)
}

/// The other ways in which people type a name.
pub(crate) fn other_spellings(text: &str) -> impl Iterator<Item = String> {
    spelled_out(text).into_iter().chain(without_elisions(text))
}

/// A text as it is typed on a keyboard without umlauts, if it has any: `Mühle` as `muehle`.
fn spelled_out(text: &str) -> Option<String> {
    const PAIRS: [(char, &str); 5] = [('ä', "ae"), ('ö', "oe"), ('ü', "ue"), ('å', "aa"), ('ø', "oe")];
    if !text.contains(['ä', 'ö', 'ü', 'å', 'ø', 'Ä', 'Ö', 'Ü', 'Å', 'Ø', '\u{308}', '\u{30a}']) {
        return None;
    }
    let lower: String = text.nfc().flat_map(char::to_lowercase).collect();
    Some(PAIRS.iter().fold(lower, |text, (letter, pair)| text.replace(*letter, pair)))
}

/// A text without the articles that are joined to its words, if it has any: `l'Aldosa` as `Aldosa`.
fn without_elisions(text: &str) -> Option<String> {
    fn bare(word: &str) -> Option<&str> {
        let (article, rest) = word.split_once(['\'', '’', '-'])?;
        ["l", "d", "dell"].iter().any(|known| article.eq_ignore_ascii_case(known)).then_some(rest)
    }
    let has_any = text.split(' ').any(|word| bare(word).is_some());
    has_any.then(|| text.split(' ').map(|word| bare(word).unwrap_or(word)).collect::<Vec<_>>().join(" "))
}
