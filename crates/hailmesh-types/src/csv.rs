//! Writes text into a CSV file so that it stays text in a spreadsheet.

use std::borrow::Cow;

/// A spreadsheet that splits at semicolons or tabs sees no quotes around a field, and begins a cell after each of these.
const CELL_ENDS: [char; 4] = [';', '\t', '\r', '\n'];

/// One field of a row (RFC 4180). Text that a spreadsheet would run as a formula gets an apostrophe in front, also where
/// it follows a semicolon, a tab or a line break.
#[must_use]
pub fn csv_field(text: &str) -> Cow<'_, str> {
    if !is_formula(text) && !text.contains(CELL_ENDS) && !text.contains(['"', ',']) {
        return text.into();
    }
    let mut field = String::from('"');
    for (number, cell) in text.split_inclusive(CELL_ENDS).enumerate() {
        if is_formula(cell) || number == 0 && cell.starts_with(['\t', '\r']) {
            field.push('\'');
        }
        field += &cell.replace('"', "\"\"");
    }
    field.push('"');
    field.into()
}

fn is_formula(cell: &str) -> bool {
    let start = cell.trim_start_matches(|c: char| c.is_whitespace() || c == '"');
    start.starts_with(['=', '+', '-', '@', '＝', '＋', '－', '＠'])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_stays_one_field_and_is_no_formula() {
        for (text, field) in [
            ("amber-otter", "amber-otter"),
            ("a, \"b\"", "\"a, \"\"b\"\"\""),
            ("a;=1+1;", "\"a;'=1+1;\""),
            ("a; \"@b\r\n-c; d", "\"a;' \"\"@b\r\n'-c; d\""),
            ("=1+1", "\"'=1+1\""),
            (" +1 202", "\"' +1 202\""),
        ] {
            assert_eq!(csv_field(text), field);
        }
    }
}
