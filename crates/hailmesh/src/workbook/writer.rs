//! Writes the filled cells of a workbook as one CSV file for each sheet. A cell's row is its line.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufWriter, Read, Write as _};
use std::path::{Path, PathBuf};

use hailmesh_types::FileLimit;
use serde::{Deserialize, Serialize};

/// The maximum size of all sheets as text.
const TEXT_LIMIT: FileLimit = FileLimit::mib(512);

#[derive(Serialize, Deserialize)]
pub(super) struct SheetHead {
    pub(super) name: String,
    pub(super) is_hidden: bool,
}

pub(super) fn path(folder: &Path, sheet: usize) -> PathBuf {
    folder.join(format!("{sheet}.csv"))
}

pub(super) struct SheetWriter<'a> {
    folder: &'a Path,
    heads: Vec<SheetHead>,
    /// The present sheet, until its first cell creates its file.
    empty_sheet: Option<SheetHead>,
    file: Option<BufWriter<File>>,
    /// The present row, and its cells by their columns.
    row: u32,
    cells: BTreeMap<u32, String>,
    size: u64,
}

impl<'a> SheetWriter<'a> {
    pub(super) const fn new(folder: &'a Path) -> Self {
        Self {
            folder,
            heads: Vec::new(),
            empty_sheet: None,
            file: None,
            row: 0,
            cells: BTreeMap::new(),
            size: 0,
        }
    }

    pub(super) fn begin_sheet(&mut self, head: SheetHead) -> io::Result<()> {
        self.end_sheet()?;
        self.empty_sheet = Some(head);
        self.row = 0;
        Ok(())
    }

    /// Takes a cell of the present sheet. The cells of one row must follow each other.
    pub(super) fn add(&mut self, (row, column): (u32, u32), text: &str) -> io::Result<()> {
        if text.is_empty() {
            return Ok(());
        }
        if let Some(head) = self.empty_sheet.take() {
            self.file = Some(BufWriter::new(File::create(path(self.folder, self.heads.len()))?));
            self.heads.push(head);
        }
        if row != self.row {
            self.write_row()?;
            self.write(io::repeat(b'\n'), row.saturating_sub(self.row).max(1).into())?;
            self.row = row;
        }
        self.cells.insert(column, text.to_owned());
        Ok(())
    }

    /// The sheets that have a file.
    pub(super) fn finish(mut self) -> io::Result<Vec<SheetHead>> {
        self.end_sheet().map(|()| self.heads)
    }

    fn end_sheet(&mut self) -> io::Result<()> {
        self.write_row()?;
        self.file.take().map_or(Ok(()), |mut file| file.flush())
    }

    fn write_row(&mut self) -> io::Result<()> {
        let mut last_column = 0;
        for (column, text) in std::mem::take(&mut self.cells) {
            let field = format!("\"{}\"", text.replace('"', "\"\"").replace(['\r', '\n'], " "));
            self.write(io::repeat(b','), (column - last_column).into())?;
            self.write(field.as_bytes(), field.len() as u64)?;
            last_column = column;
        }
        Ok(())
    }

    fn write(&mut self, text: impl Read, length: u64) -> io::Result<()> {
        self.size += length;
        if self.size > TEXT_LIMIT.bytes() {
            return Err(io::Error::other(format!(
                "the sheets have more text than the limit of {TEXT_LIMIT}: save the trips as CSV"
            )));
        }
        self.file.as_mut().map_or(Ok(()), |file| io::copy(&mut text.take(length), file).map(drop))
    }
}
