//! Hands a link to the user, as a QR code or in the browser.

use crate::output::Output;

/// A QR code for a terminal: two rows in a line, light on dark, with the margin that readers need.
pub(super) fn drawn(rows: &[String]) -> String {
    let size = rows.len();
    let is_dark = |x: usize, y: usize| {
        let row = y.checked_sub(2).and_then(|y| rows.get(y));
        row.zip(x.checked_sub(2)).is_some_and(|(row, x)| row.as_bytes().get(x) == Some(&b'1'))
    };
    let mut text = String::new();
    for y in (0..size + 4).step_by(2) {
        text.push_str("\u{1b}[97;40m");
        text.extend((0..size + 4).map(|x| match (is_dark(x, y), is_dark(x, y + 1)) {
            (false, false) => '█',
            (false, true) => '▀',
            (true, false) => '▄',
            (true, true) => ' ',
        }));
        text.push_str("\u{1b}[0m\n");
    }
    text
}

/// Opens a link in the user's browser, or prints it.
pub(super) fn open(url: &str, out: Output) {
    match open::that_detached(url) {
        Ok(()) => out.remark("app        opened in your browser; `hailmesh app` opens it again"),
        Err(_) => out.remark(format!("app        open this link in a browser, within 10 minutes: {url}")),
    }
}
