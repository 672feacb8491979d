//! Texts as they are compared.

use hailmesh_coop::is_blank;
use hailmesh_types::Text;
use unicode_normalization::UnicodeNormalization as _;

/// A code, a plate, a licence number or a name without case, accents, spaces and punctuation, and with the digits
/// of every script as 0 to 9.
pub(crate) fn plain(text: &str) -> String {
    let text = Text::<{ usize::MAX }>::phone(text).unwrap_or_default();
    let seen = text.as_str().nfkd().filter(|c| c.is_alphanumeric() && !is_blank(*c));
    seen.flat_map(char::to_uppercase).collect()
}
