//! The lines of a text file, read in pieces and up to a limit.

use std::collections::VecDeque;
use std::io::{self, BufRead, BufReader, Read};

use encoding_rs_io::DecodeReaderBytes;
use hailmesh_types::FileLimit;

use super::form;

/// Longest line: a file without line ends is no table.
const LINE_LIMIT: FileLimit = FileLimit::mib(1);
/// Maximum number of blank lines in a row: twice the rows of a spreadsheet.
const BLANK_LINES_MAX: u64 = 1 << 21;

/// The lines of a text that are not blank, with any line ending. Bytes that are no character become U+FFFD.
pub(super) struct Lines<'a> {
    reader: Box<dyn BufRead + 'a>,
    line: Vec<u8>,
    text: String,
    number: u64,
    /// The last one ended with a carriage return, and a line feed may belong to it.
    after_return: bool,
    /// Lines that were looked at before their turn.
    ahead: VecDeque<String>,
}

impl<'a> Lines<'a> {
    pub(super) fn open(reader: impl Read + 'a, limit: FileLimit) -> Result<Self, String> {
        let mut reader = BufReader::new(Limited::new(reader, limit));
        let start = reader.fill_buf().map_err(|error| error.to_string())?;
        if let Some(reason) = form::not_csv(start) {
            return Err(reason);
        }
        let reader = Box::new(BufReader::new(DecodeReaderBytes::new(reader)));
        let ahead = VecDeque::new();
        Ok(Self { reader, line: Vec::new(), text: String::new(), number: 0, after_return: false, ahead })
    }

    /// The number of the line that was read last, from 1.
    pub(super) const fn number(&self) -> u64 {
        self.number
    }

    pub(super) fn next(&mut self) -> Result<Option<&str>, String> {
        for _ in 0..=BLANK_LINES_MAX {
            self.number += 1;
            if let Some(text) = self.ahead.pop_front() {
                self.text = text;
            } else if self.read(self.number)? {
                self.text.clear();
                self.text.push_str(String::from_utf8_lossy(&self.line).trim_start_matches('\u{feff}'));
            } else {
                return Ok(None);
            }
            // Spreadsheets write rows of nothing but separators, and DOS ends a file with U+001A.
            if !self.text.chars().all(|c| c.is_whitespace() || matches!(c, ',' | ';' | '|' | '"' | '\u{1a}'))
            {
                return Ok(Some(&self.text));
            }
        }
        Err(format!("line {}: more blank lines in a row than the limit of {BLANK_LINES_MAX}", self.number))
    }

    /// The line that follows after so many others, even if it is blank.
    pub(super) fn peek(&mut self, after: usize) -> Result<Option<&str>, String> {
        while self.ahead.len() <= after && self.read(self.number + self.ahead.len() as u64 + 1)? {
            self.ahead
                .push_back(String::from_utf8_lossy(&self.line).trim_start_matches('\u{feff}').to_owned());
        }
        Ok(self.ahead.get(after).map(String::as_str))
    }

    /// Passes over so many lines that [`Lines::peek`] has shown.
    pub(super) fn skip(&mut self, lines: usize) {
        self.ahead.drain(..lines);
        self.number += lines as u64;
    }

    /// Reads a line without its end; false: there is none.
    fn read(&mut self, number: u64) -> Result<bool, String> {
        self.line.clear();
        let mut is_begun = false;
        loop {
            let bytes = self.reader.fill_buf().map_err(|error| error.to_string())?;
            if std::mem::take(&mut self.after_return) && bytes.first() == Some(&b'\n') {
                self.reader.consume(1);
                continue;
            }
            if bytes.is_empty() {
                return Ok(is_begun);
            }
            is_begun = true;
            let end = bytes.iter().position(|byte| matches!(byte, b'\n' | b'\r'));
            self.line.extend_from_slice(&bytes[..end.unwrap_or(bytes.len())]);
            self.after_return = end.is_some_and(|end| bytes[end] == b'\r');
            let used = end.map_or(bytes.len(), |end| end + 1);
            self.reader.consume(used);
            if self.line.len() as u64 > LINE_LIMIT.bytes() {
                return Err(format!("line {number} is longer than the limit of {LINE_LIMIT}: expected CSV"));
            }
            if end.is_some() {
                return Ok(true);
            }
        }
    }
}

/// A reader that fails beyond a limit.
pub(crate) struct Limited<R> {
    reader: R,
    limit: FileLimit,
    bytes: u64,
}

impl<R> Limited<R> {
    pub(crate) const fn new(reader: R, limit: FileLimit) -> Self {
        Self { reader, limit, bytes: 0 }
    }
}

impl<R: Read> Read for Limited<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let read = self.reader.read(buffer)?;
        self.bytes += read as u64;
        self.limit.check(self.bytes).map(|()| read)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_character_may_span_two_chunks_and_a_pipe_has_a_limit_too() {
        let text = format!("x{}", "🚕".repeat(5_000));
        let wide: Vec<u8> = format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_be_bytes).collect();
        let mut lines = Lines::open(wide.as_slice(), FileLimit::kib(20)).unwrap();
        assert_eq!(lines.next(), Ok(Some(text.as_str())));
        let mut lines = Lines::open(wide.as_slice(), FileLimit::kib(19)).unwrap();
        assert_eq!(lines.next(), Err("the file is larger than the limit of 19 KiB".to_owned()));
    }
}
