//! Turns a workbook into CSV, so that one reader takes all tables.

use std::io::{Cursor, Read};

use calamine::{Data, ExcelDateTime, Range, Reader as _};
use hailmesh_types::FileLimit;

use crate::output::say;

/// The size limits of a workbook, and of the text of its table.
const WORKBOOK_LIMIT: FileLimit = FileLimit::mib(64);
const TEXT_LIMIT: FileLimit = FileLimit::mib(512);

/// Whether a file begins as `.xlsx`, `.xlsb` and `.ods` do, or as `.xls`.
pub(super) fn is_workbook(start: &[u8]) -> bool {
    start.starts_with(b"PK\x03\x04") || start.starts_with(b"\xd0\xcf\x11\xe0")
}

/// The largest sheet, with all sheets that have the same first row. The others are named in a warning.
pub(super) fn to_csv(file: &str, reader: impl Read) -> Result<String, String> {
    let bytes = WORKBOOK_LIMIT.read(reader).map_err(|error| error.to_string())?;
    let mut workbook = calamine::open_workbook_auto_from_rs(Cursor::new(&bytes)).map_err(|_| {
        "this is a ZIP archive, or a workbook that is damaged or locked: unpack it first, or save the sheet as CSV"
    })?;
    let mut sheets = Vec::new();
    let mut size = 0;
    for name in workbook.sheet_names() {
        let cells = workbook.worksheet_range(&name).map_err(|error| format!("sheet {name:?}: {error}"))?;
        sheets.push((name, rows(&cells, &mut size)?));
    }
    let largest = sheets.iter().rev().max_by_key(|(_, rows)| rows.len());
    let header = largest.and_then(|(_, rows)| rows.first()).cloned();
    let mut csv = String::new();
    for (name, rows) in sheets {
        if rows.first() == header.as_ref() {
            csv.extend(rows);
        } else if !rows.is_empty() {
            say(format!("warning: {file}: sheet {name:?} is not read, because it differs from the largest"));
        }
    }
    Ok(csv)
}

/// The lines of a sheet. `size` counts the bytes of all sheets.
fn rows(cells: &Range<Data>, size: &mut u64) -> Result<Vec<String>, String> {
    let line = |row: &[Data]| {
        let line = row.iter().map(field).collect::<Vec<_>>().join(",") + "\n";
        *size += line.len() as u64;
        TEXT_LIMIT.check(*size).map(|()| line).map_err(|error| error.to_string())
    };
    cells.rows().map(line).collect()
}

fn field(cell: &Data) -> String {
    let text = match cell {
        Data::DateTime(at) => time(at),
        // OpenDocument writes 08:02 as PT08H02M00S.
        Data::DurationIso(text) => text.replace(['P', 'T', 'S'], "").replace(['H', 'M'], ":"),
        cell => cell.to_string(),
    };
    format!("\"{}\"", text.replace('"', "\"\"").replace(['\r', '\n'], " "))
}

fn time(at: &ExcelDateTime) -> String {
    if at.is_duration() || at.as_f64() < 1.0 {
        let seconds = (at.as_f64() * 86_400.0).round() as u64;
        return format!("{:02}:{:02}:{:02}", seconds / 3_600, seconds / 60 % 60, seconds % 60);
    }
    let (year, month, day, hour, minute, second, milli) = at.to_ymd_hms_milli();
    format!("{year:04}-{month:02}-{day:02} {hour:02}:{minute:02}:{second:02}.{milli:03}")
}
