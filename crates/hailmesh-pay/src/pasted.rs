//! What copying adds to a code: invisible marks, quotes and labels.

use hailmesh_types::visible;

/// Quotes and brackets, and the signs for bold and code in messengers.
const OPENERS: &str = "\"'`*“‘„«‹<([「";
const CLOSERS: &str = "\"'`*”’“»›>)]」";

/// A line without invisible marks, and with plain spaces. Joiners stay in the scripts that are spelled with them.
pub(crate) fn plain(line: &str) -> String {
    let mut kept = String::new();
    for c in visible(line).chars() {
        let is_joiner = matches!(c, '\u{200c}' | '\u{200d}' | '\u{fe00}'..='\u{fe0f}');
        if !is_joiner || kept.ends_with(|last: char| !last.is_ascii()) {
            kept.push(c);
        }
    }
    visible(&kept)
}

/// [`plain`] for each line, without empty ones at either end.
pub(crate) fn plain_lines(text: &str) -> String {
    text.lines().map(plain).collect::<Vec<_>>().join("\n").trim().to_owned()
}

pub(crate) fn is_opener(c: char) -> bool {
    OPENERS.contains(c)
}

pub(crate) fn is_closer(c: char) -> bool {
    CLOSERS.contains(c)
}

/// What stands in quotes or brackets, if all of the text does.
pub(crate) fn quoted(text: &str) -> Option<&str> {
    let inner = text.strip_prefix(is_opener)?.strip_suffix(is_closer)?;
    (!inner.contains(is_closer)).then(|| inner.trim())
}

/// A code that follows `before`, without the quote that closes one there.
pub(crate) fn unquoted<'t>(before: &str, code: &'t str) -> &'t str {
    let closed = code.trim_end_matches(['.', ',', ';']);
    if before.trim_end().ends_with(is_opener) && closed.ends_with(is_closer) {
        closed.trim_end_matches(is_closer).trim_end()
    } else {
        code
    }
}

/// A word without the quotes and the punctuation around it.
pub(crate) fn bare(word: &str) -> &str {
    word.trim_matches(|c| is_opener(c) || is_closer(c) || matches!(c, '.' | ',' | ';' | ':' | '!'))
}

/// Whether a text has one of these words, in either case.
pub(crate) fn has_word(text: &str, words: &[&str]) -> bool {
    text.split_whitespace().any(|word| words.iter().any(|known| bare(word).eq_ignore_ascii_case(known)))
}
