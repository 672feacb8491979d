//! Texts of no known scheme: links, keys, account numbers, and the codes of other systems.

use crate::pasted::has_word;
use crate::reading::{Reading, Scheme};

/// A longer word is not typed by people.
const TYPED_BYTES_MAX: usize = 64;
/// Labels that a bank's app does not take with the key that follows them.
const KEY_LABELS: [&str; 3] = ["pix", "chave", "promptpay"];

pub(crate) fn reading(text: &str) -> Reading {
    Reading { scheme: Scheme::Other, code: text.to_owned(), name: String::new(), account: text.to_owned() }
}

/// The link, address or key after a label. The label of a number stays, since only it says where the number
/// counts: `MB WAY: 912 345 678`.
pub(crate) fn after_label(text: &str) -> Option<&str> {
    let (label, rest) = text.split_once(": ").or_else(|| text.split_once(":\n"))?;
    let rest = rest.trim();
    let is_address = !rest.contains(char::is_whitespace) && (rest.contains("://") || rest.contains('@'));
    (!is_code(label) && (is_address || has_word(label, &KEY_LABELS))).then_some(rest)
}

/// Whether a text was made for a scanner, and not for people.
pub(crate) fn is_code(text: &str) -> bool {
    let first = text.split(' ').next().unwrap_or_default();
    first.len() > TYPED_BYTES_MAX || first.trim_end_matches(':').contains([':', '*', '|', '{', '='])
}

/// Whether a text is a random key of Pix, whose first characters can be those of an IBAN.
pub(crate) fn is_random_key(text: &str) -> bool {
    text.split('-').map(str::len).eq([8, 4, 4, 4, 12])
        && text.bytes().all(|b| b == b'-' || b.is_ascii_hexdigit())
}
