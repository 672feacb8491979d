//! Separates the good rows of a file from those that are left out.

use std::cmp::Reverse;

use hailmesh_sim::scenario::{LeftOut, ScenarioError};

/// A file is not read to its end once it has so many more bad rows than good ones.
const EXCESS_BAD_ROWS_MAX: u64 = 1_000_000;

/// The rows that are left out for one reason.
struct Tally {
    reason: String,
    rows: u64,
    first: ScenarioError,
}

impl Tally {
    fn add_to(self, tallies: &mut Vec<Self>) {
        match tallies.iter_mut().find(|known| known.reason == self.reason) {
            Some(known) => known.rows += self.rows,
            None => tallies.push(self),
        }
    }
}

/// Takes the good rows of a file and counts the others.
#[derive(Default)]
pub(crate) struct RowFilter {
    good: u64,
    bad: u64,
    /// The good rows that are not wanted.
    skipped: Vec<Tally>,
    faults: Vec<Tally>,
}

impl RowFilter {
    /// The row, if it is good.
    ///
    /// # Errors
    /// What concerns more than this row, and the commonest fault of a file that has hardly any good rows.
    pub(crate) fn sift<T>(&mut self, row: Result<T, ScenarioError>) -> Result<Option<T>, ScenarioError> {
        let error = match row {
            Ok(row) => {
                self.good += 1;
                return Ok(Some(row));
            }
            Err(error) => error,
        };
        let Some(reason) = error.of_row() else { return Err(error) };
        Tally { reason: reason.to_owned(), rows: 1, first: error }.add_to(&mut self.faults);
        self.bad += 1;
        self.check_excess(EXCESS_BAD_ROWS_MAX).map(|()| None)
    }

    /// Counts a row as bad that [`RowFilter::sift`] has taken.
    pub(crate) fn take_back(&mut self, error: ScenarioError) -> Result<(), ScenarioError> {
        self.good -= 1;
        self.sift::<()>(Err(error)).map(drop)
    }

    /// The number of bad rows.
    pub(crate) const fn bad_rows(&self) -> u64 {
        self.bad
    }

    /// Leaves out a good row that is not wanted.
    pub(crate) fn skip(&mut self, reason: &str, why: ScenarioError) {
        Tally { reason: reason.to_owned(), rows: 1, first: why }.add_to(&mut self.skipped);
    }

    /// Refuses the file for its commonest fault, if the bad rows exceed the good ones by more than `allowed`.
    fn check_excess(&self, allowed: u64) -> Result<(), ScenarioError> {
        match self.faults.iter().min_by_key(|fault| Reverse(fault.rows)) {
            Some(commonest) if self.bad > self.good + allowed => Err(commonest.first.clone()),
            _ => Ok(()),
        }
    }

    /// What was left out.
    ///
    /// # Errors
    /// When most rows are bad, so that the file itself is wrong, or when no row is left.
    pub(crate) fn finish(self) -> Result<Vec<LeftOut>, ScenarioError> {
        self.check_excess(0)?;
        self.into_left_out()
    }

    /// [`RowFilter::finish`] for the tables of one file, of which one must have mostly good rows.
    pub(crate) fn finish_all(filters: Vec<Self>) -> Result<Vec<LeftOut>, ScenarioError> {
        filters.iter().map(|filter| filter.check_excess(0)).reduce(Result::or).transpose()?;
        let mut all = Self::default();
        for filter in filters {
            all.good += filter.good;
            filter.faults.into_iter().for_each(|tally| tally.add_to(&mut all.faults));
            filter.skipped.into_iter().for_each(|tally| tally.add_to(&mut all.skipped));
        }
        all.into_left_out()
    }

    fn into_left_out(self) -> Result<Vec<LeftOut>, ScenarioError> {
        let skipped: u64 = self.skipped.iter().map(|tally| tally.rows).sum();
        if let Some(all) = self.skipped.last().filter(|_| skipped == self.good) {
            return Err(all.first.clone());
        }
        let tallies = self.faults.into_iter().chain(self.skipped);
        Ok(tallies
            .map(|Tally { reason, rows, first }| LeftOut { reason, rows, example: first.to_string() })
            .collect())
    }
}
