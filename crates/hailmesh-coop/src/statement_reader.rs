//! Reads a driver's statement, and believes only its receipts. The file may have been saved by a spreadsheet:
//! in UTF-16, with a title, other separators, decimal commas, another order of rows and columns, or further columns.

use std::collections::BTreeMap;

use csv_core::{ReadRecordResult, Reader, ReaderBuilder};
use hailmesh_types::{AgreementId, Currency, Money, plain_text};
use jiff::tz::Offset;

use crate::statement::{HEADINGS, TOTAL_LABEL, UNKNOWN_KIND, number};
use crate::{RideProof, STATEMENT_FILE_BYTES_MAX, SignedRide, Total};

/// Maximum size in bytes of a row: the longest receipt takes a third of them.
const ROW_BYTES_MAX: usize = 64 << 10;
const COLUMNS_MAX: usize = 64;
/// The headings stand within so many lines.
const TITLE_LINES_MAX: usize = 20;
/// After so many faults the rest of a file is not read.
const FAULTS_MAX: usize = 100;

/// What a statement proves, and what is wrong with it. Lines count from 1.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct StatementReading {
    /// The rides with a valid receipt, each once and with its line. Their figures are those of the receipts,
    /// also where the row says otherwise.
    pub rides: Vec<(usize, SignedRide)>,
    /// Lines, and what is wrong with them. No text of the file is repeated.
    pub faults: Vec<(usize, String)>,
}

impl StatementReading {
    /// Verifies every receipt, and compares the rows and totals with them.
    #[must_use]
    pub fn of(file: &[u8]) -> Self {
        let mut tally = StatementReader::default();
        if let Err(fault) = tally.read(file) {
            tally.reading.faults.push(fault);
        }
        tally.reading
    }

    /// The sums of its rides.
    #[must_use]
    pub fn totals(&self) -> Vec<Total> {
        Total::of(self.rides.iter().map(|(_, ride)| ride))
    }
}

/// A statement while it is read.
#[derive(Default)]
struct StatementReader {
    reading: StatementReading,
    lines: BTreeMap<AgreementId, usize>,
    /// The line and the amount of each total.
    stated: BTreeMap<Currency, (usize, String)>,
}

impl StatementReader {
    /// The error is the fault that ends the reading.
    fn read(&mut self, file: &[u8]) -> Result<(), (usize, String)> {
        if file.len() > STATEMENT_FILE_BYTES_MAX {
            return Err((1, format!("a statement has at most {} MiB", STATEMENT_FILE_BYTES_MAX >> 20)));
        }
        let text = plain_text(file).map_err(|error| {
            (error.line, "a letter cannot be read; save the file as CSV UTF-8".to_owned())
        })?;
        let Some(mut rows) = Rows::of(&text) else {
            return Err((1, format!("not a statement: expected the headings {}", HEADINGS.join(","))));
        };
        let mut last = 1;
        while let Some((line, cells)) = rows.next_row()? {
            if self.reading.faults.len() >= FAULTS_MAX {
                return Err((line, format!("not read from here on, after {FAULTS_MAX} faults")));
            }
            let taken = match &cells {
                [first, .., amount, currency, receipt] if first == TOTAL_LABEL && receipt.is_empty() => {
                    self.take_total(line, amount, currency)
                }
                _ if cells.iter().all(String::is_empty) => continue,
                _ => self.take_ride(line, &cells),
            };
            self.reading.faults.extend(taken.err().map(|why| (line, why)));
            last = line;
        }
        self.check_totals(last);
        Ok(())
    }

    fn take_total(&mut self, line: usize, amount: &str, currency: &str) -> Result<(), String> {
        let currency = currency.parse().map_err(|_| "a total without a currency")?;
        match self.stated.insert(currency, (line, amount.to_owned())) {
            Some(_) => Err(format!("a second total in {currency}")),
            None => Ok(()),
        }
    }

    fn take_ride(&mut self, line: usize, cells: &[String; 7]) -> Result<(), String> {
        let ride = SignedRide::of(&cells[6].parse::<RideProof>()?)
            .map_err(|error| format!("the receipt is not valid ({})", error.clause))?
            .ok_or(match cells[2].as_str() {
                UNKNOWN_KIND => "the driver's node does not know how the ride has ended",
                _ => "the receipt holds no fare or fee that the rider has signed",
            })?;
        let first = *self.lines.entry(ride.agreement).or_insert(line);
        if first != line {
            return Err(format!("the ride of line {first} again"));
        }
        let proven = ride.cells(Offset::UTC);
        let fits = |heading: &str, cell: &str, proven: &str| match heading {
            "time" => cell.parse::<jiff::Timestamp>().is_ok_and(|time| time == ride.second()),
            "amount" => is_same_number(cell, proven, ride.currency),
            _ => cell == proven,
        };
        let mut columns = HEADINGS.iter().zip(cells).zip(&proven);
        let altered = columns.find(|((heading, cell), proven)| !fits(heading, cell, proven));
        self.reading.rides.push((line, ride));
        altered.map_or(Ok(()), |((heading, _), proven)| {
            Err(format!("the column {heading} was altered: the receipt says {proven}"))
        })
    }

    fn check_totals(&mut self, last_line: usize) {
        for total in self.reading.totals() {
            self.reading.faults.push(match self.stated.remove(&total.currency) {
                Some((_, stated))
                    if is_same_number(&stated, &number(total.amount, total.currency), total.currency) =>
                {
                    continue;
                }
                Some((line, _)) => (line, format!("the total is not the sum of the valid receipts, {total}")),
                None => {
                    (last_line, format!("the total in {} is missing: is the file cut off?", total.currency))
                }
            });
        }
        for (currency, (line, _)) in &self.stated {
            self.reading.faults.push((*line, format!("a total in {currency} without a valid receipt")));
        }
    }
}

/// Spreadsheets drop or add zeros after the decimal point, may write it as a comma, and group thousands.
fn is_same_number(left: &str, right: &str, currency: Currency) -> bool {
    fn parts(number: &str) -> (&str, &str) {
        let (whole, fraction) = number.split_once(['.', ',']).unwrap_or((number, ""));
        (whole, fraction.trim_end_matches('0'))
    }
    let read = |number| Money::read(number, Some(currency)).ok();
    parts(left) == parts(right) || read(left).is_some_and(|sum| Some(sum) == read(right))
}

/// Where each of [`HEADINGS`] stands in a line, if all do.
fn columns(line: &str, separator: u8) -> Option<[usize; 7]> {
    let cells = || {
        line.split(char::from(separator)).take(COLUMNS_MAX).map(|cell| cell.trim().trim_matches('"').trim())
    };
    let column = |heading: &&str| cells().position(|cell| cell.eq_ignore_ascii_case(heading));
    HEADINGS.iter().map(column).collect::<Option<Vec<_>>>()?.try_into().ok()
}

/// The rows of a file.
struct Rows<'f> {
    reader: Reader,
    rest: &'f [u8],
    line: usize,
    bytes: Vec<u8>,
    /// The column of each of [`HEADINGS`].
    columns: [usize; 7],
}

impl<'f> Rows<'f> {
    /// The rows below the headings, if the text has them.
    fn of(text: &'f str) -> Option<Self> {
        let mut start = 0;
        for line in text.split_inclusive(['\n', '\r']).take(2 * TITLE_LINES_MAX) {
            let headings =
                b",;\t|".iter().find_map(|separator| Some((*separator, columns(line, *separator)?)));
            if let Some((separator, columns)) = headings {
                let reader = ReaderBuilder::new().delimiter(separator).build();
                let mut rows =
                    Self { reader, rest: text.as_bytes(), line: 1, bytes: vec![0; ROW_BYTES_MAX], columns };
                rows.skip(start);
                return rows.next_row().is_ok().then_some(rows);
            }
            start += line.len();
        }
        None
    }

    /// The line of the next row and its cells in the order of [`HEADINGS`]; those that it lacks are empty.
    #[expect(clippy::type_complexity, reason = "a line with a row, or with a fault")]
    fn next_row(&mut self) -> Result<Option<(usize, [String; 7])>, (usize, String)> {
        self.skip(self.rest.iter().take_while(|byte| b"\r\n".contains(byte)).count());
        let (line, mut ends, mut length, mut count) = (self.line, [0; COLUMNS_MAX], 0, 0);
        loop {
            let (result, read, written, ended) =
                self.reader.read_record(self.rest, &mut self.bytes[length..], &mut ends[count..]);
            self.skip(read);
            (length, count) = (length + written, count + ended);
            match result {
                ReadRecordResult::InputEmpty => {}
                ReadRecordResult::Record => break,
                ReadRecordResult::End => return Ok(None),
                ReadRecordResult::OutputFull | ReadRecordResult::OutputEndsFull => {
                    return Err((line, "the row is too long; the rest is not read".to_owned()));
                }
            }
        }
        let cells = self.columns.map(|column| {
            let start = column.checked_sub(1).map_or(0, |before| ends[before]);
            let cell = if column < count { &self.bytes[start..ends[column]] } else { &[] };
            String::from_utf8_lossy(cell).trim().to_owned()
        });
        Ok(Some((line, cells)))
    }

    fn skip(&mut self, bytes: usize) {
        let (skipped, rest) = self.rest.split_at(bytes);
        self.line += skipped.split(|byte| *byte == b'\n').count() - 1;
        self.rest = rest;
    }
}
