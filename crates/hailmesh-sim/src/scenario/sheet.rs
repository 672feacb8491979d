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
/// Maximum number of further lines of a row whose quoted field has line breaks.
const CONTINUED_LINES_MAX: usize = 16;
/// Maximum number of people of a party and of seats of a car: what nodes can say.
pub const MAX_PEOPLE: u64 = 16;
/// The first lines and columns whose values show what the columns hold, and the characters of a cell that count.
const SAMPLE_LINES: usize = 1_000;
const SAMPLE_COLUMNS_MAX: usize = 256;
const SAMPLE_CHARS_MAX: usize = 64;

/// A CSV file with named columns, in UTF-8 or UTF-16, separated by commas, semicolons, tabs,
/// bars or what a line `sep=` names. A quoted field may have line breaks if that makes its row whole, so that a
/// forgotten quote costs one row and not all that follow.
pub struct Sheet<'a> {
    file: String,
    lines: Lines<'a>,
    splitter: Splitter,
    wanted: Vec<FoundColumn>,
    columns: usize,
    /// The line on which the last row begins.
    line: u64,
    /// The line of the header, which tables that were joined repeat.
    header: String,
    rows: u64,
    /// Whether each cell has its place, as in a workbook, so that the length of a row says nothing.
    is_grid: bool,
}

/// The text of a table.
pub struct TableText<'a> {
    /// The table as CSV.
    pub text: Box<dyn Read + 'a>,
    /// Whether it is a sheet of a workbook, whose rows have commas and end with their last filled cell.
    pub is_grid: bool,
}

/// A column: its name here, and how files spell it.
type Column<'s> = (&'static str, &'s [&'s str]);

/// A wanted column, and where the file has it.
#[derive(Clone)]
pub struct FoundColumn {
    /// The column's name here.
    pub name: &'static str,
    /// The column's place in the header, from 0.
    pub index: usize,
    /// The column's name in errors.
    pub shown: String,
}

/// What a line is as a header: the wanted columns, or how many of them it has and what is wrong.
pub type Finding = Result<Vec<FoundColumn>, (usize, ScenarioError)>;

/// Finds columns in the fields of a header, with the first cells below each field.
type Finder<'f> = &'f dyn Fn(&[&str], &[Vec<String>]) -> Finding;

/// A line that may be the header.
struct Header {
    line: u64,
    text: String,
    splitter: Splitter,
    finding: Finding,
}

impl Header {
    /// The first line that has all columns, alone or with the line above it, or else the first with most of them.
    fn find(
        lines: &mut Lines<'_>,
        mut separator: Option<u8>,
        find: Finder<'_>,
    ) -> Result<Option<Self>, String> {
        let score = |finding: &Finding| finding.as_ref().map_or_else(|(found, _)| *found, |_| usize::MAX);
        let mut above = String::new();
        let mut best: Option<Self> = None;
        for _ in 0..HEADER_LINES_MAX {
            let Some(mut text) = lines.next()?.map(str::to_owned) else { break };
            if let Some(named) = named_separator(&text) {
                separator = Some(named);
                continue;
            }
            let mut splitter = Splitter::of(&text, separator);
            let sample = splitter.sample(lines)?;
            let joined = splitter.joined_header(&std::mem::replace(&mut above, text.clone()), &text);
            splitter.split(&text);
            let mut finding = find(&splitter.all(), &sample);
            if finding.is_err()
                && let Some(joined) = joined
            {
                splitter.split(&joined);
                if let whole @ Ok(_) = find(&splitter.all(), &sample) {
                    finding = whole;
                    text = joined;
                }
            }
            let is_whole = finding.is_ok();
            if best.as_ref().is_none_or(|best| score(&finding) > score(&best.finding)) {
                best = Some(Self { line: lines.number(), text, splitter, finding });
            }
            if is_whole {
                break;
            }
        }
        Ok(best)
    }

    /// The errors of a header name line 1, so that of a later one becomes text.
    fn locate(line: u64, error: ScenarioError) -> ScenarioError {
        let (file, what) = match error {
            ScenarioError::MissingColumn { file, column, found } if line > 1 => {
                (file, format!("column \"{column}\" is missing: found {found}"))
            }
            ScenarioError::DuplicateColumn { file, column } if line > 1 => {
                (file, format!("column \"{column}\" is there twice: expected it once"))
            }
            error => return error,
        };
        ScenarioError::Unreadable { file, reason: format!("line {line}: {what}") }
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
pub fn name(field: &str) -> String {
    let words = field.trim_start_matches('#').split(|c: char| c.is_whitespace() || c == '-');
    words.filter(|word| !word.is_empty()).collect::<Vec<_>>().join("_").to_ascii_lowercase()
}

impl<'a> Sheet<'a> {
    /// Reads the header.
    pub fn open(file: &str, reader: impl Read + 'a, columns: &[&'static str]) -> Result<Self, ScenarioError> {
        let columns: Vec<(&str, &[&str])> =
            columns.iter().map(|name| (*name, std::slice::from_ref(name))).collect();
        Self::open_spelled(file, reader, TABLE_LIMIT, &columns, &[])
    }

    /// Reads the header; each column has one of several spellings, and some may be
    /// missing. Capitals and blanks around a name do not matter.
    pub fn open_spelled(
        file: &str,
        reader: impl Read + 'a,
        limit: FileLimit,
        columns: &[Column<'_>],
        optional: &[Column<'_>],
    ) -> Result<Self, ScenarioError> {
        Self::of_table(file, TableText { text: Box::new(reader), is_grid: false }, limit, columns, optional)
    }

    /// [`Sheet::open_spelled`] for a table that may be part of a workbook.
    pub fn of_table(
        file: &str,
        table: TableText<'a>,
        limit: FileLimit,
        columns: &[Column<'_>],
        optional: &[Column<'_>],
    ) -> Result<Self, ScenarioError> {
        let names = columns.iter().map(|(name, _)| *name).collect::<Vec<_>>().join(",");
        Self::open_with(file, table, limit, &names, &|header, _| {
            find_spelled(file, header, columns, optional)
        })
    }

    /// Reads the header, whose columns `find` recognises. An empty file is told to have the columns `expected`.
    pub fn open_with(
        file: &str,
        TableText { text, is_grid }: TableText<'a>,
        limit: FileLimit,
        expected: &str,
        find: Finder<'_>,
    ) -> Result<Self, ScenarioError> {
        let unreadable = |reason| ScenarioError::Unreadable { file: file.to_owned(), reason };
        let mut lines = Lines::open(text, limit).map_err(unreadable)?;
        let Some(Header { line, text, splitter, finding }) =
            Header::find(&mut lines, is_grid.then_some(b','), find).map_err(unreadable)?
        else {
            return Err(ScenarioError::Empty { file: file.to_owned(), columns: expected.to_owned() });
        };
        check_letters(file, line, &text)?;
        let wanted = finding.map_err(|(_, error)| Header::locate(line, error))?;
        let columns = splitter.fields;
        Ok(Self {
            file: file.to_owned(),
            lines,
            splitter,
            wanted,
            columns,
            line,
            header: text,
            rows: 0,
            is_grid,
        })
    }

    /// Shows the fields of the header to `look`, with the next cells below each field.
    pub fn survey<T>(&mut self, look: fn(&[&str], &[Vec<String>]) -> T) -> T {
        let sample = self.splitter.sample(&mut self.lines).unwrap_or_default();
        self.splitter.split(&self.header);
        look(&self.splitter.all(), &sample)
    }

    /// The wanted columns that the file has.
    pub fn columns(&self) -> &[FoundColumn] {
        &self.wanted
    }

    /// The next row; a file without any is an error. After an error of a row
    /// ([`ScenarioError::of_row`]) the next one can be read.
    pub fn next_row(&mut self) -> Result<Option<Row<'_>>, ScenarioError> {
        loop {
            let unreadable = |reason| ScenarioError::Unreadable { file: self.file.clone(), reason };
            let Some(line) = self.lines.next().map_err(unreadable)? else { break };
            if line == self.header {
                continue;
            }
            self.splitter.split(line);
            let unclosed = has_open_quote(line).then(|| line.to_owned());
            self.line = self.lines.number();
            if let Some(first) = unclosed {
                let row = self.continued(&first);
                let row =
                    row.map_err(|reason| ScenarioError::Unreadable { file: self.file.clone(), reason })?;
                self.splitter.split(row.as_ref().unwrap_or(&first));
            }
            // A row may hold nothing but the separator that `sep=` names, or a remark beside the table.
            let is_beside =
                self.is_grid && self.wanted.iter().all(|column| self.splitter.field(column.index).is_empty());
            if self.splitter.fields > 0 && !is_beside {
                self.rows += 1;
                return self.row().map(Some);
            }
        }
        if self.rows == 0 {
            let columns = self.wanted.iter().map(|column| column.name).collect::<Vec<_>>().join(",");
            return Err(ScenarioError::Empty { file: self.file.clone(), columns });
        }
        Ok(None)
    }

    /// The row that begins with a line that ends within a quoted field, if the next lines make it whole.
    fn continued(&mut self, first: &str) -> Result<Option<String>, String> {
        let mut row = first.to_owned();
        let is_whole_alone = self.splitter.written == self.columns;
        for taken in 0..CONTINUED_LINES_MAX {
            let Some(next) = self.lines.peek(taken)? else { break };
            self.splitter.split(next);
            if is_whole_alone && self.splitter.written == self.columns {
                break;
            }
            row.extend(["\n", next]);
            if !has_open_quote(&row) {
                self.splitter.split(&row);
                let is_whole = self.splitter.written == self.columns;
                self.lines.skip(if is_whole { taken + 1 } else { 0 });
                return Ok(is_whole.then_some(row));
            }
        }
        Ok(None)
    }

    fn row(&self) -> Result<Row<'_>, ScenarioError> {
        let Self { file, splitter, wanted, columns, .. } = self;
        let line = self.line;
        wanted.iter().try_for_each(|column| check_letters(file, line, splitter.field(column.index)))?;
        // A row that is too short was cut off; one with more than empty fields beyond the
        // header has a separator too many, at an unknown place.
        if !self.is_grid && (splitter.written < *columns || splitter.fields > *columns) {
            let found = splitter.written as u64;
            return Err(ScenarioError::Fields { file: file.clone(), line, found, expected: *columns as u64 });
        }
        Ok(Row { file, line, wanted, fields: splitter })
    }
}

/// Refuses the file if a text that counts has another encoding. UTF-16 without its mark has null characters.
fn check_letters(file: &str, line: u64, text: &str) -> Result<(), ScenarioError> {
    if !text.contains([char::REPLACEMENT_CHARACTER, '\0']) {
        return Ok(());
    }
    let reason = format!("line {line}: a letter cannot be read; save the file as CSV UTF-8");
    Err(ScenarioError::Unreadable { file: file.to_owned(), reason })
}

fn has_open_quote(line: &str) -> bool {
    line.bytes().filter(|byte| *byte == b'"').count() % 2 == 1
}

/// Finds columns that each have one of several spellings.
fn find_spelled(file: &str, header: &[&str], columns: &[Column<'_>], optional: &[Column<'_>]) -> Finding {
    let names: Vec<String> = header.iter().map(|field| name(field)).collect();
    let is_there = |column: &&Column<'_>| names.iter().any(|name| column.1.contains(&name.as_str()));
    let count = columns.iter().filter(is_there).count();
    let file = file.to_owned();
    let mut wanted = Vec::new();
    let needed = columns.iter().map(|column| (column, true));
    for (&(name, spellings), is_needed) in needed.chain(optional.iter().map(|column| (column, false))) {
        // The first spelling counts before the others.
        let usual = spellings.get(..1).filter(|usual| names.iter().any(|name| name == usual[0]));
        let spellings = usual.unwrap_or(spellings);
        let mut found = (0..names.len()).filter(|&index| spellings.contains(&names[index].as_str()));
        match (found.next(), found.next()) {
            (Some(index), None) => wanted.push(FoundColumn { name, index, shown: name.to_owned() }),
            (Some(_), Some(_)) => {
                return Err((count, ScenarioError::DuplicateColumn { file, column: name.to_owned() }));
            }
            (None, _) if !is_needed => {}
            (None, _) => {
                let column = spellings.join("\" or \"");
                let found = quoted(&names.join(","));
                return Err((count, ScenarioError::MissingColumn { file, column, found }));
            }
        }
    }
    Ok(wanted)
}

/// Cuts lines into fields.
struct Splitter {
    reader: Reader,
    separator: u8,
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
        let most = b"|\t;,".iter().copied().max_by_key(|&delimiter| count(delimiter));
        let separator = named.or(most).unwrap_or(b',');
        let reader = ReaderBuilder::new().delimiter(separator).build();
        Self { reader, separator, text: Vec::new(), ends: Vec::new(), written: 0, fields: 0 }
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

    fn all(&self) -> Vec<&str> {
        (0..self.fields).map(|index| self.field(index)).collect()
    }

    /// Two lines of a header as one. A name above also holds for the names to its right, as that of a merged cell does.
    /// None if the lower line has numbers, and so is a row.
    fn joined_header(&mut self, above: &str, below: &str) -> Option<String> {
        self.split(above);
        let groups: Vec<String> =
            self.all().iter().map(|name| name.chars().take(SAMPLE_CHARS_MAX).collect()).collect();
        self.split(below);
        if groups.is_empty() || self.all().iter().any(|name| name.starts_with(char::is_numeric)) {
            return None;
        }
        let mut group = "";
        let names = (0..self.fields.max(groups.len()).min(SAMPLE_COLUMNS_MAX)).map(|index| {
            let upper = groups.get(index).map_or("", String::as_str);
            let lower = self.field(index);
            if !upper.is_empty() || lower.is_empty() {
                group = upper;
            }
            format!("\"{}\"", format!("{group} {lower}").trim().replace('"', "\"\""))
        });
        Some(names.collect::<Vec<_>>().join(&char::from(self.separator).to_string()))
    }

    /// The cells of the next lines, by column.
    fn sample(&mut self, lines: &mut Lines<'_>) -> Result<Vec<Vec<String>>, String> {
        let mut sample: Vec<Vec<String>> = Vec::new();
        let mut rows = 0;
        for after in 0..SAMPLE_LINES {
            let Some(line) = lines.peek(after)? else { break };
            self.split(line);
            if self.fields == 0 {
                continue;
            }
            sample.resize_with(self.written.clamp(sample.len(), SAMPLE_COLUMNS_MAX), || {
                vec![String::new(); rows]
            });
            for (cells, index) in sample.iter_mut().zip(0..) {
                cells.push(self.field(index).chars().take(SAMPLE_CHARS_MAX).collect());
            }
            rows += 1;
        }
        Ok(sample)
    }

    /// A field without blanks around it; nothing where there is none.
    fn field(&self, index: usize) -> &str {
        if index >= self.written {
            return "";
        }
        let start = if index == 0 { 0 } else { self.ends[index - 1] };
        let text = std::str::from_utf8(&self.text[start..self.ends[index]]).unwrap_or_default();
        // The CSV reader does not treat a quote after a space as a quote.
        let is_quoted = text.starts_with(char::is_whitespace) && text.trim_start().starts_with('"');
        if is_quoted { text.trim().trim_matches('"').trim() } else { text.trim() }
    }
}

/// A row of a [`Sheet`].
pub struct Row<'a> {
    /// The file's name in errors.
    pub file: &'a str,
    /// The line on which the row begins.
    pub line: u64,
    wanted: &'a [FoundColumn],
    fields: &'a Splitter,
}

impl Row<'_> {
    /// What is written in a column, without blanks around it; nothing if it is missing.
    pub fn text(&self, column: &str) -> &str {
        self.found(column).map_or("", |found| self.fields.field(found.index))
    }

    fn found(&self, column: &str) -> Option<&FoundColumn> {
        self.wanted.iter().find(|found| found.name == column)
    }

    /// The cells that belong to no wanted column, each after its index.
    pub fn unused_cells(&self) -> impl Iterator<Item = (usize, &str)> {
        let unused =
            (0..self.fields.fields).filter(|index| self.wanted.iter().all(|found| found.index != *index));
        unused.map(|index| (index, self.fields.field(index)))
    }

    /// Whether the file has a column.
    pub fn has(&self, column: &str) -> bool {
        self.found(column).is_some()
    }

    /// The error of a value.
    pub fn refuse(&self, column: &str, expected: impl Into<String>) -> ScenarioError {
        ScenarioError::Value {
            file: self.file.to_owned(),
            line: self.line,
            column: self.found(column).map_or(column, |found| &found.shown).to_owned(),
            value: quoted(self.text(column)),
            expected: expected.into(),
        }
    }

    /// A number that meets a condition; NaN meets none.
    pub fn number(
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
    pub fn whole(&self, column: &str, low: u64, high: u64) -> Result<u64, ScenarioError> {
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
            self.wanted.iter().filter_map(|found| DecimalMark::of(self.fields.field(found.index)));
        // A latitude has no thousands, so its mark is certain.
        let of_latitude =
            || DecimalMark::ALL.into_iter().find(|mark| self.text("o_lat").contains(mark.sign()));
        marks.next().or_else(of_latitude).filter(|first| marks.all(|mark| mark == *first))
    }

    /// A number of people.
    pub fn people(&self, column: &str) -> Result<u8, ScenarioError> {
        let people = self.whole(column, 1, MAX_PEOPLE)?;
        u8::try_from(people)
            .map_err(|_| self.refuse(column, format!("a whole number from 1 to {MAX_PEOPLE}")))
    }

    /// The people of a trip. A meter writes 0, or nothing, when the driver has not set it.
    pub fn party(&self, column: &str) -> Result<u8, ScenarioError> {
        let is_unset = self.text(column).is_empty() || self.whole(column, 0, 0).is_ok();
        if is_unset { Ok(1) } else { self.people(column) }
    }

    /// A position from two columns.
    pub fn point(&self, lat: &str, lon: &str) -> Result<GeoPoint, ScenarioError> {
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
    pub fn exchanged(&self, lat: &str, lon: &str, expected: &str) -> ScenarioError {
        self.refuse(
            lat,
            format!("{expected}; did you mean {},{}?", quoted(self.text(lon)), quoted(self.text(lat))),
        )
    }
}
