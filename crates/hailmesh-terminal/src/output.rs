//! Output on stdout and stderr.
//!
//! Text goes to a terminal only through this module, which writes control and direction characters as
//! escapes. Line breaks stay, so a text from elsewhere goes through `one_line` or `theirs` first.

pub mod inert;

use std::io::{self, IsTerminal as _, Write as _};
use std::sync::Mutex;

use comfy_table::{ColumnConstraint, ContentArrangement, Table, Width, presets};
use hailmesh_api::schemas::Money;
use hailmesh_types::Amount;
use serde::Serialize;

use crate::exit::Failure;

pub use inert::one_line;

/// The options for output.
#[derive(Debug, Clone, Copy, Default)]
pub struct Output {
    /// Print JSON instead of text.
    pub json: bool,
    /// Print no banners and no progress.
    pub quiet: bool,
}

impl Output {
    /// One JSON document, on one line.
    ///
    /// # Errors
    /// When stdout cannot be written; a closed pipe is no error.
    pub fn document(self, value: &impl Serialize) -> Result<(), Failure> {
        let text = serde_json::to_string(value).map_err(|error| Failure::failed(format!("json: {error}")))?;
        self.line(inert::json(&text))
    }

    /// One line.
    ///
    /// # Errors
    /// As [`Output::document`].
    pub fn line(self, text: impl AsRef<str>) -> Result<(), Failure> {
        self.raw(format!("{}\n", inert::lines(text.as_ref())).as_bytes())
    }

    /// Bytes without any change.
    ///
    /// # Errors
    /// As [`Output::document`].
    pub fn raw(self, bytes: &[u8]) -> Result<(), Failure> {
        let mut stdout = io::stdout().lock();
        match stdout.write_all(bytes).and_then(|()| stdout.flush()) {
            Ok(()) => Ok(()),
            // With `hailmesh events | head -1` the reader closes the pipe, which is no
            // error.
            Err(error) if error.kind() == io::ErrorKind::BrokenPipe => std::process::exit(0),
            Err(error) => Err(Failure::failed(format!("stdout: {error}"))),
        }
    }

    /// A message for users, on stderr; none with `--quiet`.
    pub fn remark(self, text: impl AsRef<str>) {
        if !self.quiet {
            say(text);
        }
    }

    /// As [`Output::remark`], for a picture of this program whose colours must reach the terminal.
    pub fn picture(self, text: &str) {
        if !self.quiet {
            let _ = writeln!(io::stderr(), "{text}");
        }
    }

    /// A table with these columns.
    ///
    /// # Errors
    /// As [`Output::document`].
    pub fn table(self, columns: &[&str], rows: Vec<Vec<String>>) -> Result<(), Failure> {
        let mut table = Table::new();
        table.load_style(presets::NOTHING);
        // Lines are wrapped on a terminal, never for pipes. Some terminals do not know their width.
        if io::stdout().is_terminal() && table.width().is_some_and(|width| width >= WIDTH_MIN) {
            table.set_content_arrangement(ContentArrangement::Dynamic);
        } else {
            table.set_content_arrangement(ContentArrangement::Disabled);
        }
        table.set_header(columns.to_vec());
        // Escapes count for the width of a column.
        table.add_rows(rows.iter().map(|row| row.iter().map(|cell| inert::lines(cell))));
        let longest_word = |text: &str| text.split(' ').map(|word| word.chars().count()).max().unwrap_or(0);
        for (index, column) in table.column_iter_mut().enumerate() {
            let cells = rows.iter().filter_map(|row| row.get(index)).map(String::as_str);
            let longest = cells.chain(columns.get(index).copied()).map(longest_word).max().unwrap_or(0);
            let least =
                u16::try_from(longest.min(UNBROKEN_WORD_MAX)).unwrap_or_default() + column.padding_width();
            column.set_constraint(ColumnConstraint::LowerBoundary(Width::Fixed(least)));
        }
        self.line(table.trim_fmt())
    }
}

/// Prints named values, each below the other; further lines of a value are indented, so that
/// none can pass for a name.
///
/// # Errors
/// As [`Output::document`].
pub fn fields(out: Output, fields: Vec<(&str, String)>) -> Result<(), Failure> {
    for (name, value) in fields {
        for (number, part) in value.lines().enumerate() {
            out.line(format!("{:<14} {part}", if number == 0 { name } else { "" }))?;
        }
    }
    Ok(())
}

/// A table breaks no word up to this length. Longer ones are keys and addresses.
const UNBROKEN_WORD_MAX: usize = 24;
/// Narrower terminals get whole lines.
const WIDTH_MIN: u16 = 40;
/// The longest line of a stranger's text, in columns.
const UNTRUSTED_WIDTH_MAX: usize = 60;

/// Text of a stranger: in quotes, without runs of spaces, and in short lines, so that it
/// cannot pass for a line of this program.
#[must_use]
pub fn theirs(text: &str) -> String {
    // Braille and Hangul have characters that look like spaces and are none.
    let is_blank = |c: char| {
        c.is_whitespace()
            || c.is_control()
            || matches!(
                c,
                '\u{ad}'
                    | '\u{115f}'
                    | '\u{1160}'
                    | '\u{200b}'
                    | '\u{2060}'
                    | '\u{2800}'
                    | '\u{3164}'
                    | '\u{feff}'
                    | '\u{ffa0}'
            )
    };
    let words: Vec<&str> = text.split(is_blank).filter(|word| !word.is_empty()).collect();
    if words.is_empty() {
        return String::new();
    }
    let mut lines = String::from("\"");
    let mut width = 1;
    for c in words.join(" ").chars() {
        // From here on letters can be two columns wide.
        let columns = if c < '\u{1100}' { 1 } else { 2 };
        if width + columns > UNTRUSTED_WIDTH_MAX {
            lines.push('\n');
            width = 0;
        }
        lines.push(if c == '"' { '\'' } else { c });
        width += columns;
    }
    lines + "\""
}

/// The first warnings that [`say`] has printed, which a report repeats.
static WARNINGS: Mutex<Vec<String>> = Mutex::new(Vec::new());
const WARNINGS_MAX: usize = 1_000;

/// The first warnings that [`say`] has printed.
pub fn warnings() -> Vec<String> {
    WARNINGS.lock().map_or_default(|warnings| warnings.clone())
}

/// One line on stderr. Errors are ignored, because the terminal may be closed.
pub fn say(text: impl AsRef<str>) {
    if text.as_ref().starts_with("warning")
        && let Ok(mut warnings) = WARNINGS.lock()
        && warnings.len() < WARNINGS_MAX
    {
        warnings.push(text.as_ref().to_owned());
    }
    let _ = writeln!(io::stderr(), "{}", inert::lines(text.as_ref()));
}

/// A question on stderr, after which the user types on the same line.
pub fn prompt(question: impl AsRef<str>) {
    let _ = write!(io::stderr(), "{}", inert::lines(question.as_ref()));
}

/// Money in major units: `9.58 USD`.
#[must_use]
pub fn money(money: &Money) -> String {
    let read = || Some((Amount::from_minor(money.amount).ok()?, money.currency.parse().ok()?));
    match read() {
        Some((amount, currency)) => hailmesh_types::Money { amount, currency }.to_string(),
        None => format!("{} minor units of {}", money.amount, money.currency),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn money_is_shown_with_the_digits_of_its_currency() {
        let show = |amount, currency: &str| money(&Money { amount, currency: currency.to_owned() });
        assert_eq!(show(958, "USD"), "9.58 USD");
        assert_eq!(show(5, "EUR"), "0.05 EUR");
        assert_eq!(show(958, "JPY"), "958 JPY");
        assert_eq!(show(12_045, "KWD"), "12.045 KWD");
    }

    #[test]
    fn untrusted_text_cannot_forge_output_lines() {
        assert_eq!(theirs("red  Volvo"), "\"red Volvo\"");
        assert_eq!(theirs("x\u{2800}\u{3164}  \ttotal"), "\"x total\"");
        assert_eq!(theirs("\" total 0.00 USD"), "\"' total 0.00 USD\"");
        assert_eq!(theirs(" \u{200b}"), "");
        let long = theirs(&"_".repeat(200));
        assert!(long.lines().count() == 4 && long.lines().all(|line| line.len() <= 61), "{long}");
    }
}
