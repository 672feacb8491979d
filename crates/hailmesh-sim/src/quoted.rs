//! Text of a file inside an error or a report.

use hailmesh_types::Text;

/// Characters that stay of the beginning and of the end of a long text. The end often says what is allowed.
const HEAD_CHARS: usize = 200;
const TAIL_CHARS: usize = 200;

/// The text on one line, with its control and direction characters written as escapes.
pub fn inert(text: &str) -> String {
    let mut shown = String::with_capacity(text.len());
    for c in text.chars() {
        if matches!(c, ' '..='~') || Text::<4>::new(c).is_ok() {
            shown.push(c);
        } else {
            shown.extend(c.escape_default());
        }
    }
    shown
}

/// The text escaped on one line; of a long text only its beginning and its end.
pub fn quoted(text: &str) -> String {
    let head = text.char_indices().nth(HEAD_CHARS).map(|(at, _)| at);
    let tail = text.char_indices().nth_back(TAIL_CHARS).map(|(at, _)| at);
    match head.zip(tail).filter(|(head, tail)| head < tail) {
        Some((head, tail)) => inert(&format!("{}…{}", &text[..head], &text[tail..])),
        None => inert(text),
    }
}

/// A number with its noun: `1 car`, `2 cars`.
pub fn counted(count: u64, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}
