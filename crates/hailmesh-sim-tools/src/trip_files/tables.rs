//! The tables of a file: the only one of a CSV file, or the sheets of a workbook.

use std::io::Read;

use hailmesh_sim::quoted::quoted;
use hailmesh_sim::scenario::ScenarioError;
use hailmesh_sim::scenario::sheet::TableText;

use super::values;

/// A file with one or more tables.
pub struct TableFile<'a> {
    pub(super) name: String,
    tables: Vec<Table<'a>>,
}

/// One table as CSV. The rows of a sheet have commas, and end with their last filled cell.
pub struct Table<'a> {
    pub(super) sheet: Option<String>,
    is_hidden: bool,
    size: u64,
    pub(super) text: Box<dyn Read + 'a>,
}

/// Why a table is not read.
pub(super) enum TableError {
    /// It is about something else, so the other sheets of its workbook can be read without it.
    Unrelated(ScenarioError),
    /// It has a fault, and the workbook would be incomplete without it.
    Faulty(ScenarioError),
}

impl From<ScenarioError> for TableError {
    fn from(error: ScenarioError) -> Self {
        if matches!(error, ScenarioError::Empty { .. }) {
            Self::Unrelated(error)
        } else {
            Self::Faulty(error)
        }
    }
}

impl<'a> Table<'a> {
    /// A sheet of a workbook, whose text has `size` bytes.
    pub fn sheet(name: String, is_hidden: bool, size: u64, text: impl Read + 'a) -> Self {
        Self { sheet: Some(name), is_hidden, size, text: Box::new(text) }
    }

    pub(super) fn into_text(self) -> TableText<'a> {
        TableText { text: self.text, is_grid: self.sheet.is_some() }
    }

    fn csv(text: impl Read + 'a) -> Self {
        Self { sheet: None, is_hidden: false, size: 0, text: Box::new(text) }
    }

    fn is_named(&self, name: &str) -> bool {
        self.sheet.as_ref().is_some_and(|own| own.trim().to_lowercase() == name.trim().to_lowercase())
    }

    /// Why a sheet is not read unless the user chooses it.
    fn objection(&self) -> Option<&'static str> {
        let is_cancelled = self.sheet.as_deref().is_some_and(values::is_cancelled);
        self.is_hidden.then_some("it is hidden").or(is_cancelled.then_some("its name says cancelled"))
    }

    /// The table's name in errors.
    fn label(&self, file: &str) -> String {
        self.sheet
            .as_ref()
            .map_or_else(|| file.to_owned(), |sheet| format!("{file}, sheet \"{}\"", quoted(sheet)))
    }
}

impl<'a> TableFile<'a> {
    /// A CSV file.
    pub fn csv(name: &str, text: impl Read + 'a) -> Self {
        Self::workbook(name, vec![Table::csv(text)])
    }

    /// A workbook.
    #[must_use]
    pub fn workbook(name: &str, tables: Vec<Table<'a>>) -> Self {
        Self { name: name.to_owned(), tables }
    }

    /// The text of the largest table.
    #[must_use]
    pub fn into_largest(self) -> Box<dyn Read + 'a> {
        self.tables
            .into_iter()
            .max_by_key(|table| table.size)
            .unwrap_or_else(|| Table::csv(std::io::empty()))
            .text
    }

    /// Reads the chosen sheets. Without a choice, it reads all tables that are not unrelated, and warns of the others.
    pub(super) fn read_each(
        mut self,
        chosen: &[String],
        warnings: &mut Vec<String>,
        mut read: impl FnMut(&str, Table<'a>) -> Result<(), TableError>,
    ) -> Result<(), ScenarioError> {
        if !chosen.is_empty() {
            self.keep_only(chosen)?;
            let read = self.tables.into_iter().try_for_each(|table| read(&table.label(&self.name), table));
            return read.map_err(|(TableError::Unrelated(error) | TableError::Faulty(error))| error);
        }
        self.tables.sort_by_key(|table| table.objection().is_some());
        let mut is_any_read = false;
        let mut errors = Vec::new();
        for table in self.tables.into_iter().filter(|table| table.size > 0 || table.sheet.is_none()) {
            let label = table.label(&self.name);
            let size = table.size;
            if let Some(why) = table.objection().filter(|_| is_any_read) {
                warnings.push(format!("warning: {label} is not read, because {why}; --sheet chooses sheets"));
                continue;
            }
            match read(&label, table) {
                Ok(()) => is_any_read = true,
                Err(TableError::Faulty(error)) => return Err(error),
                Err(TableError::Unrelated(error)) => {
                    warnings.push(format!("warning: {label} is not read: {}", reason(&label, &error)));
                    errors.push((size, error));
                }
            }
        }
        match errors.into_iter().max_by_key(|(size, _)| *size) {
            _ if is_any_read => Ok(()),
            Some((_, error)) => Err(error),
            None => {
                Err(ScenarioError::Unreadable { file: self.name, reason: "all sheets are empty".to_owned() })
            }
        }
    }

    fn keep_only(&mut self, chosen: &[String]) -> Result<(), ScenarioError> {
        if let Some(missing) =
            chosen.iter().find(|name| !self.tables.iter().any(|table| table.is_named(name)))
        {
            let sheets: Vec<&str> = self.tables.iter().filter_map(|table| table.sheet.as_deref()).collect();
            let found = if sheets.is_empty() { "no sheets".to_owned() } else { quoted(&sheets.join(", ")) };
            let reason = format!("there is no sheet \"{}\": the file has {found}", quoted(missing));
            return Err(ScenarioError::Unreadable { file: self.name.clone(), reason });
        }
        self.tables.retain(|table| chosen.iter().any(|name| table.is_named(name)));
        Ok(())
    }
}

/// An error of a table, without the table's name.
fn reason(label: &str, error: &ScenarioError) -> String {
    error.to_string().trim_start_matches(label).trim_start_matches([':', ',', ' ']).to_owned()
}
