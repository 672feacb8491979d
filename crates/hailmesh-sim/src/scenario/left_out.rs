//! Rows that are left out, so that one bad row does not fail the whole file.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::ScenarioError;

/// Rows of a file that were left out for one reason.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LeftOut {
    /// `far_from_roads`, `cut_off` for junctions without a way there and back, `fields` for rows of the wrong length, or the column whose value
    /// is wrong.
    pub reason: String,
    /// The number of rows left out.
    pub rows: u64,
    /// What is wrong with the first row left out: file, line, value.
    pub example: String,
}

impl fmt::Display for LeftOut {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.rows {
            1 => write!(f, "1 row left out: {}", self.example),
            rows => write!(f, "{rows} rows left out, the first: {}", self.example),
        }
    }
}

/// A file is not read to its end once it has so many more bad rows than good ones.
const EXCESS_BAD_ROWS_MAX: u64 = 1_000_000;

/// Takes the good rows of a file and counts the others.
#[derive(Default)]
pub(crate) struct RowFilter {
    taken: u64,
    bad: u64,
    first: Option<ScenarioError>,
    left_out: Vec<LeftOut>,
}

impl RowFilter {
    /// The row, if it is good.
    ///
    /// # Errors
    /// What concerns more than this row, and the first bad row of a file that has hardly any good ones.
    pub(crate) fn sift<T>(&mut self, row: Result<T, ScenarioError>) -> Result<Option<T>, ScenarioError> {
        let error = match row {
            Ok(row) => {
                self.taken += 1;
                return Ok(Some(row));
            }
            Err(error) => error,
        };
        let Some(reason) = error.of_row() else { return Err(error) };
        match self.left_out.iter_mut().find(|known| known.reason == reason) {
            Some(known) => known.rows += 1,
            None => {
                self.left_out.push(LeftOut { reason: reason.to_owned(), rows: 1, example: error.to_string() })
            }
        }
        self.bad += 1;
        let first = self.first.get_or_insert(error);
        if self.bad > self.taken + EXCESS_BAD_ROWS_MAX { Err(first.clone()) } else { Ok(None) }
    }

    /// Counts a row as bad that [`RowFilter::sift`] has taken.
    pub(crate) fn take_back(&mut self, error: ScenarioError) -> Result<(), ScenarioError> {
        self.taken -= 1;
        self.sift::<()>(Err(error)).map(drop)
    }

    /// What was left out.
    ///
    /// # Errors
    /// The first of the bad rows when there are more of them than good ones: then it is the
    /// file that is wrong.
    pub(crate) fn finish(self) -> Result<Vec<LeftOut>, ScenarioError> {
        match self.first {
            Some(first) if self.bad > self.taken => Err(first),
            _ => Ok(self.left_out),
        }
    }
}
