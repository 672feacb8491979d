//! Tables in text, as spreadsheets and databases write them.

use std::io::Read;

use csv_core::{Reader, ReaderBuilder};
use hailmesh_types::{FileLimit, GeoPoint};

use super::lines::Lines;
use super::number::{self, DecimalMark};
use super::{ScenarioError, TABLE_LIMIT};
use crate::quoted::quoted;

/// The header is one of so many first lines that are not blank: a title or comments may be above it.
const HEADER_LINES_MAX: usize = 50;
/// Most people of a party and most seats of a car: what nodes can say.
const MAX_PEOPLE: u64 = 16;

/// A CSV file with named columns, in UTF-8 or UTF-16, separated by commas, semicolons, tabs,
/// bars or what a line `sep=` names. A row is a line, so that a forgotten quote costs that row and not all that
/// follow.
pub(crate) struct Sheet<'a> {
    file: String,
    lines: Lines<'a>,
    splitter: Splitter,
    /// Names and indices of the wanted columns.
    indices: Vec<(&'static str, usize)>,
    columns: usize,
    /// The line of the header, which tables that were joined repeat.
    header: String,
    rows: u64,
}

/// A column: its name here, and how files spell it.
type Column<'s> = (&'static str, &'s [&'s str]);

/// A line that may be the header.
struct Header {
    line: u64,
    text: String,
    splitter: Splitter,
    names: Vec<String>,
}

impl Header {
    /// The first line that has all columns, or else the first with most of them.
    fn find(lines: &mut Lines<'_>, columns: &[Column<'_>]) -> Result<Option<Self>, String> {
        let mut separator = None;
        let mut best: Option<(usize, Self)> = None;
        for _ in 0..HEADER_LINES_MAX {
            let Some(text) = lines.next()?.map(str::to_owned) else { break };
            if let Some(named) = named_separator(&text) {
                separator = Some(named);
                continue;
            }
            let mut splitter = Splitter::of(&text, separator);
            splitter.split(&text);
            let names: Vec<String> = (0..splitter.fields).map(|index| name(splitter.field(index))).collect();
            let is_there = |column: &&Column<'_>| names.iter().any(|name| column.1.contains(&name.as_str()));
            let found = columns.iter().filter(is_there).count();
            if best.as_ref().is_none_or(|(most, _)| found > *most) {
                best = Some((found, Self { line: lines.number(), text, splitter, names }));
            }
            if found == columns.len() {
                break;
            }
        }
        Ok(best.map(|(_, header)| header))
    }

    /// The errors of a header name line 1, so that of a later one becomes text.
    fn locate(&self, error: ScenarioError) -> ScenarioError {
        let (file, what) = match error {
            ScenarioError::MissingColumn { file, column, found } if self.line > 1 => {
                (file, format!("column \"{column}\" is missing: found {found}"))
            }
            ScenarioError::DuplicateColumn { file, column } if self.line > 1 => {
                (file, format!("column \"{column}\" is there twice: expected it once"))
            }
            error => return error,
        };
        ScenarioError::Unreadable { file, reason: format!("line {}: {what}", self.line) }
    }
}

/// The separator of a line such as `sep=;`, which spreadsheets read and write.
fn named_separator(line: &str) -> Option<u8> {
    let line = line.trim_start_matches([' ', '"']).as_bytes();
    let (word, rest) = line.split_at_checked(4)?;
    let (separator, rest) = rest.split_first()?;
    let is_padding = rest.iter().all(|byte| byte == separator || b"\" ,;\t".contains(byte));
    (word.eq_ignore_ascii_case(b"sep=") && separator.is_ascii() && is_padding).then_some(*separator)
}

/// The name of a column in small letters, with `_` between its words. numpy begins a header with `#`.
fn name(field: &str) -> String {
    let words = field.trim_start_matches('#').split(|c: char| c.is_whitespace() || c == '-');
    words.filter(|word| !word.is_empty()).collect::<Vec<_>>().join("_").to_ascii_lowercase()
}

impl<'a> Sheet<'a> {
    /// Reads the header.
    pub(crate) fn open(
        file: &str,
        reader: impl Read + 'a,
        columns: &[&'static str],
    ) -> Result<Self, ScenarioError> {
        let columns: Vec<(&str, &[&str])> =
            columns.iter().map(|name| (*name, std::slice::from_ref(name))).collect();
        Self::open_spelled(file, reader, TABLE_LIMIT, &columns, &[])
    }

    /// Reads the header; each column has one of several spellings, and some may be
    /// missing. Capitals and blanks around a name do not matter.
    pub(crate) fn open_spelled(
        file: &str,
        reader: impl Read + 'a,
        limit: FileLimit,
        columns: &[Column<'_>],
        optional: &[Column<'_>],
    ) -> Result<Self, ScenarioError> {
        let unreadable = |reason| ScenarioError::Unreadable { file: file.to_owned(), reason };
        let mut lines = Lines::open(reader, limit).map_err(unreadable)?;
        let names = columns.iter().map(|(name, _)| *name).collect::<Vec<_>>().join(",");
        let Some(header) = Header::find(&mut lines, columns).map_err(unreadable)? else {
            return Err(ScenarioError::Empty { file: file.to_owned(), columns: names });
        };
        let names = &header.names;
        let mut indices = Vec::new();
        let needed = columns.iter().map(|column| (column, true));
        for (&(column, spellings), needed) in needed.chain(optional.iter().map(|column| (column, false))) {
            let mut found = (0..names.len()).filter(|&index| spellings.contains(&names[index].as_str()));
            match (found.next(), found.next()) {
                (Some(index), None) => indices.push((column, index)),
                (Some(_), Some(_)) => {
                    return Err(header.locate(ScenarioError::DuplicateColumn {
                        file: file.to_owned(),
                        column: column.to_owned(),
                    }));
                }
                (None, _) if !needed => {}
                (None, _) => {
                    return Err(header.locate(ScenarioError::MissingColumn {
                        file: file.to_owned(),
                        column: spellings.join("\" or \""),
                        found: quoted(&names.join(",")),
                    }));
                }
            }
        }
        let Header { text, splitter, names, .. } = header;
        Ok(Self {
            file: file.to_owned(),
            lines,
            splitter,
            indices,
            columns: names.len(),
            header: text,
            rows: 0,
        })
    }

    /// The next row; a file without any is an error. After an error of a row
    /// ([`ScenarioError::of_row`]) the next one can be read.
    pub(crate) fn next(&mut self) -> Result<Option<Row<'_>>, ScenarioError> {
        loop {
            let line = self
                .lines
                .next()
                .map_err(|reason| ScenarioError::Unreadable { file: self.file.clone(), reason })?;
            let Some(line) = line else { break };
            if line == self.header {
                continue;
            }
            self.splitter.split(line);
            // A row may hold nothing but the separator that `sep=` names.
            if self.splitter.fields > 0 {
                self.rows += 1;
                return self.row().map(Some);
            }
        }
        if self.rows == 0 {
            let columns = self.indices.iter().map(|(name, _)| *name).collect::<Vec<_>>().join(",");
            return Err(ScenarioError::Empty { file: self.file.clone(), columns });
        }
        Ok(None)
    }

    fn row(&self) -> Result<Row<'_>, ScenarioError> {
        let Self { file, lines, splitter, indices, columns, .. } = self;
        let line = lines.number();
        // A row that is too short was cut off; one with more than empty fields beyond the
        // header has a separator too many, at an unknown place.
        if splitter.written < *columns || splitter.fields > *columns {
            let found = splitter.written as u64;
            return Err(ScenarioError::Fields { file: file.clone(), line, found, expected: *columns as u64 });
        }
        Ok(Row { file, line, indices, fields: splitter })
    }
}

/// Cuts lines into fields.
struct Splitter {
    reader: Reader,
    text: Vec<u8>,
    ends: Vec<usize>,
    /// Fields of the line.
    written: usize,
    /// Fields of the line without empty ones at the end.
    fields: usize,
}

impl Splitter {
    /// One for the separator that is named, or else for the one that a header has most of.
    fn of(header: &str, named: Option<u8>) -> Self {
        let count = |separator: u8| header.bytes().filter(|byte| *byte == separator).count();
        let most = [b'|', b'\t', b';', b','].into_iter().max_by_key(|&one| count(one));
        let separator = named.or(most).unwrap_or(b',');
        let reader = ReaderBuilder::new().delimiter(separator).build();
        Self { reader, text: Vec::new(), ends: Vec::new(), written: 0, fields: 0 }
    }

    fn split(&mut self, line: &str) {
        self.reader.reset();
        self.text.resize(line.len() + 1, 0);
        self.ends.resize(line.len() + 2, 0);
        let (_, _, text, ends) = self.reader.read_record(line.as_bytes(), &mut self.text, &mut self.ends);
        // Nothing more comes: that ends the last field.
        let (_, _, _, last) = self.reader.read_record(&[], &mut self.text[text..], &mut self.ends[ends..]);
        self.written = ends + last;
        let is_filled = |index: &usize| !self.field(*index).is_empty();
        self.fields = (0..self.written).rev().find(is_filled).map_or(0, |index| index + 1);
    }

    /// A field without blanks around it; nothing where there is none.
    fn field(&self, index: usize) -> &str {
        if index >= self.written {
            return "";
        }
        let start = if index == 0 { 0 } else { self.ends[index - 1] };
        let text = std::str::from_utf8(&self.text[start..self.ends[index]]).unwrap_or_default();
        // The CSV reader does not treat a quote after a space as a quote.
        text.trim().trim_matches('"').trim()
    }
}

/// A row of a [`Sheet`].
pub(crate) struct Row<'a> {
    pub(crate) file: &'a str,
    pub(crate) line: u64,
    indices: &'a [(&'static str, usize)],
    fields: &'a Splitter,
}

impl Row<'_> {
    /// What is written in a column, without blanks around it; nothing if it is missing.
    pub(crate) fn text(&self, column: &str) -> &str {
        let index = self.indices.iter().find(|(name, _)| *name == column);
        index.map_or("", |&(_, index)| self.fields.field(index))
    }

    /// The error of a value.
    pub(crate) fn refuse(&self, column: &str, expected: impl Into<String>) -> ScenarioError {
        ScenarioError::Value {
            file: self.file.to_owned(),
            line: self.line,
            column: column.to_owned(),
            value: quoted(self.text(column)),
            expected: expected.into(),
        }
    }

    /// A number that meets a condition; NaN meets none.
    pub(crate) fn number(
        &self,
        column: &str,
        expected: &str,
        allowed: impl Fn(f64) -> bool,
    ) -> Result<f64, ScenarioError> {
        let number = number::decimal(
            self.text(column),
            || self.mark(),
            |number| number.is_finite() && allowed(number),
        );
        number.ok_or_else(|| self.refuse(column, expected))
    }

    /// A whole number in a range, both ends included.
    pub(crate) fn whole(&self, column: &str, low: u64, high: u64) -> Result<u64, ScenarioError> {
        let number = number::whole(self.text(column), || self.mark(), low..=high);
        number.ok_or_else(|| {
            let range =
                if high == u64::MAX { format!("from {low} on") } else { format!("from {low} to {high}") };
            self.refuse(column, format!("a whole number {range}"))
        })
    }

    /// The decimal mark of the row, if its numbers show just one.
    fn mark(&self) -> Option<DecimalMark> {
        let mut marks =
            self.indices.iter().filter_map(|&(_, index)| DecimalMark::of(self.fields.field(index)));
        marks.next().filter(|first| marks.all(|mark| mark == *first))
    }

    /// A number of people.
    pub(crate) fn people(&self, column: &str) -> Result<u8, ScenarioError> {
        let people = self.whole(column, 1, MAX_PEOPLE)?;
        u8::try_from(people)
            .map_err(|_| self.refuse(column, format!("a whole number from 1 to {MAX_PEOPLE}")))
    }

    /// A position from two columns.
    pub(crate) fn point(&self, lat: &str, lon: &str) -> Result<GeoPoint, ScenarioError> {
        let is_lat = |value| (-90.0..=90.0).contains(&value);
        let is_lon = |value| (-180.0..=180.0).contains(&value);
        let lat_degrees = self.number(lat, "degrees from -90 to 90", is_lat).map_err(|error| {
            let is_exchanged = self.number(lat, "", is_lon).is_ok() && self.number(lon, "", is_lat).is_ok();
            if is_exchanged { self.exchanged(lat, lon, "degrees from -90 to 90") } else { error }
        })?;
        let lon_degrees = self.number(lon, "degrees from -180 to 180", is_lon)?;
        GeoPoint::from_degrees(lat_degrees, lon_degrees).map_err(|error| self.refuse(lat, error.to_string()))
    }

    /// The error of a latitude that is probably a longitude.
    pub(crate) fn exchanged(&self, lat: &str, lon: &str, expected: &str) -> ScenarioError {
        self.refuse(
            lat,
            format!("{expected}; did you mean {},{}?", quoted(self.text(lon)), quoted(self.text(lat))),
        )
    }
}
