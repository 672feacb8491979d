//! Texts of a map.

use hailmesh_types::Text;

/// Maximum length in characters of a text: what OpenStreetMap allows.
const TEXT_CHARS_MAX: usize = 255;

/// A text of a map as one line that cannot steer a terminal or reorder the text around it. Any user of
/// OpenStreetMap can write a name.
pub(crate) fn inert(text: &str) -> String {
    let shown = |c: char| match c {
        ' '..='~' => Some(c),
        _ if Text::<4>::new(c).is_ok() => Some(c),
        _ if c.is_whitespace() => Some(' '),
        _ if c.is_control() => Some(char::REPLACEMENT_CHARACTER),
        // Bidirectional control characters are invisible.
        _ => None,
    };
    text.chars().take(TEXT_CHARS_MAX).filter_map(shown).collect()
}
