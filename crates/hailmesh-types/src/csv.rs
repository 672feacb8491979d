//! Writes text into a CSV file so that it stays text in a spreadsheet.

use std::borrow::Cow;

/// One field of a row (RFC 4180). Text that a spreadsheet would run as a formula gets an apostrophe in front.
#[must_use]
pub fn csv_field(text: &str) -> Cow<'_, str> {
    let is_formula = text.starts_with(['\t', '\r'])
        || text.trim_start().starts_with(['=', '+', '-', '@', '＝', '＋', '－', '＠']);
    // Where the comma is the decimal point, spreadsheets split at semicolons.
    if !is_formula && !text.contains(['"', ',', ';', '\t', '\r', '\n']) {
        return text.into();
    }
    format!("\"{}{}\"", if is_formula { "'" } else { "" }, text.replace('"', "\"\"")).into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_stays_one_field_and_is_no_formula() {
        for (text, field) in [
            ("amber-otter", "amber-otter"),
            ("a, \"b\"", "\"a, \"\"b\"\"\""),
            ("x;=1", "\"x;=1\""),
            ("=1+1", "\"'=1+1\""),
            (" +1 202", "\"' +1 202\""),
        ] {
            assert_eq!(csv_field(text), field);
        }
    }
}
