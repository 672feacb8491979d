//! Text that stays text: it cannot steer a terminal or reorder a line.

use std::borrow::Cow;
use std::fmt::Write as _;

use hailmesh_types::Text;

/// Characters that stay of the beginning and of the end of a long line of a message.
const HEAD_CHARS: usize = 500;
const TAIL_CHARS: usize = 300;
/// Maximum number of lines of a message.
const LINES_MAX: usize = 60;

/// A text on one line: line breaks, control and direction characters are written as escapes, such as `\n`
/// and `\u{1b}`. For a text from elsewhere inside a line of this program.
#[must_use]
pub fn one_line(text: &str) -> Cow<'_, str> {
    escaped(text, |_| false, |c, shown| shown.extend(c.escape_default()))
}

/// As [`one_line`], but line feeds and tabs stay. All text for stdout and stderr goes through it.
pub fn lines(text: &str) -> Cow<'_, str> {
    escaped(text, |c| matches!(c, '\n' | '\t'), |c, shown| shown.extend(c.escape_default()))
}

/// The same JSON with `\u` for the control and direction characters that JSON allows in a string.
pub fn json(text: &str) -> Cow<'_, str> {
    escaped(
        text,
        |c| c < ' ',
        |c, shown| {
            // Writing to a String cannot fail, and none of these characters is beyond U+FFFF.
            let _ = write!(shown, "\\u{:04x}", u32::from(c));
        },
    )
}

/// A message without the middle of its long lines, and without most of its lines if it has many: an error of
/// a library may quote a whole file.
pub fn shortened(message: &str) -> String {
    let line = |line: &str| {
        let head = line.char_indices().nth(HEAD_CHARS).map(|(at, _)| at);
        let tail = line.char_indices().nth_back(TAIL_CHARS).map(|(at, _)| at);
        match head.zip(tail).filter(|(head, tail)| head < tail) {
            Some((head, tail)) => format!("{}…{}", &line[..head], &line[tail..]),
            None => line.to_owned(),
        }
    };
    let mut all = message.split('\n');
    let mut kept: Vec<String> = all.by_ref().take(LINES_MAX).map(line).collect();
    let more = all.count();
    kept.extend((more > 0).then(|| format!("… and {more} more lines")));
    kept.join("\n")
}

/// Escapes the characters that the protocol forbids in texts, but for those that stay.
fn escaped(text: &str, stays: fn(char) -> bool, escape: fn(char, &mut String)) -> Cow<'_, str> {
    let is_escaped = |c: char| !matches!(c, ' '..='~') && !stays(c) && Text::<4>::new(c).is_err();
    if !text.contains(is_escaped) {
        return text.into();
    }
    let mut shown = String::with_capacity(text.len());
    text.chars().for_each(|c| if is_escaped(c) { escape(c, &mut shown) } else { shown.push(c) });
    shown.into()
}

#[cfg(test)]
mod tests {
    use super::*;

    const CONTROL_SEQUENCES: &str = "a\u{1b}[2J\r\u{9b}\u{7f}\u{202e}\u{2028}\nКёльн 桜 می\u{200c}";

    #[test]
    fn replaces_control_characters_and_keeps_all_scripts() {
        let shown = r"a\u{1b}[2J\r\u{9b}\u{7f}\u{202e}\u{2028}";
        assert_eq!(lines(CONTROL_SEQUENCES), format!("{shown}\nКёльн 桜 می\u{200c}"));
        assert_eq!(one_line(CONTROL_SEQUENCES), format!("{shown}\\nКёльн 桜 می\u{200c}"));
        let document = json(&serde_json::to_string(CONTROL_SEQUENCES).unwrap()).into_owned();
        assert_eq!(one_line(&document), document);
        assert_eq!(serde_json::from_str::<String>(&document).unwrap(), CONTROL_SEQUENCES);
    }

    #[test]
    fn a_long_message_keeps_its_beginning_and_its_end() {
        let short = shortened(&format!("value {}: expected 1", "é".repeat(200_000)));
        assert!(short.starts_with("value é") && short.ends_with("é: expected 1") && short.len() < 2_000);
        assert!(shortened(&"x\n".repeat(1_000)).ends_with("x\n… and 941 more lines"));
        assert_eq!(shortened("a\n  b"), "a\n  b");
    }
}
