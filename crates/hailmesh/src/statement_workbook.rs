//! A fleet's statement as a workbook, whose numbers and times read the same in every language.

use hailmesh_api::schemas::FleetStatementRowJson as Row;
use hailmesh_types::Currency;
use rust_xlsxwriter::{ExcelDateTime, Format, Workbook, XlsxError};

/// Wide enough for a time, in characters.
const COLUMN_WIDTH: f64 = 19.0;

pub(crate) fn write(headings: &[&str], rows: &[Row]) -> Result<Vec<u8>, String> {
    fill(headings, rows).map_err(|error| error.to_string())
}

fn fill(headings: &[&str], rows: &[Row]) -> Result<Vec<u8>, XlsxError> {
    let mut workbook = Workbook::new();
    let sheet = workbook.add_worksheet_with_constant_memory()?;
    let (bold, time) = (Format::new().set_bold(), Format::new().set_num_format("yyyy-mm-dd hh:mm:ss"));
    sheet.set_freeze_panes(1, 0)?;
    for (column, heading) in (0..).zip(headings) {
        sheet.set_column_width(column, COLUMN_WIDTH)?.write_string_with_format(0, column, *heading, &bold)?;
    }
    for (line, row) in (1..).zip(rows) {
        let digits = row.currency.parse().map_or(0, |currency: Currency| currency.digits() as usize);
        let sum = Format::new().set_num_format(format!("{:.digits$}", 0.0));
        for (column, heading) in (0..).zip(headings) {
            let Some(text) = row.cell(heading) else { continue };
            match text.parse::<f64>() {
                Ok(number) if row.sum(heading).is_some() => {
                    sheet.write_number_with_format(line, column, number, &sum)
                }
                _ if *heading == "local_time" => sheet.write_datetime_with_format(
                    line,
                    column,
                    ExcelDateTime::parse_from_str(&text)?,
                    &time,
                ),
                _ => sheet.write_string(line, column, text),
            }?;
        }
    }
    workbook.save_to_buffer()
}
