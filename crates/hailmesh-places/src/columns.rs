//! Columns of an index: many small values in few allocations.

use std::ops::Range;

use serde::{Deserialize, Serialize};

/// Numbers that are stored as differences from the one before.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(from = "Vec<i32>", into = "Vec<i32>")]
pub(crate) struct Series(pub(crate) Vec<i32>);

impl From<Vec<i32>> for Series {
    fn from(mut all: Vec<i32>) -> Self {
        (1..all.len()).for_each(|at| all[at] = all[at].wrapping_add(all[at - 1]));
        Self(all)
    }
}

impl From<Series> for Vec<i32> {
    fn from(Series(mut all): Series) -> Self {
        (1..all.len()).rev().for_each(|at| all[at] = all[at].wrapping_sub(all[at - 1]));
        all
    }
}

/// Ranges of another column, each from the end of the one before.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Ranges(Series);

impl Ranges {
    pub(crate) fn push(&mut self, end: usize) {
        self.0.0.push(i32::try_from(end).unwrap_or(i32::MAX));
    }

    pub(crate) const fn len(&self) -> usize {
        self.0.0.len()
    }

    /// Empty beyond the last.
    pub(crate) fn get(&self, at: usize) -> Range<usize> {
        let end = |at: usize| self.0.0.get(at).map(|end| end.cast_unsigned() as usize);
        end(at).map_or(0..0, |own| at.checked_sub(1).and_then(end).unwrap_or(0)..own)
    }

    /// Whether they fit a column of this length.
    pub(crate) fn fit(&self, length: usize) -> bool {
        self.0.0.is_sorted() && self.0.0.iter().all(|end| end.cast_unsigned() as usize <= length)
    }
}

#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Texts {
    joined: String,
    ranges: Ranges,
}

impl Texts {
    /// Returns its number.
    pub(crate) fn push(&mut self, text: &str) -> usize {
        self.joined.push_str(text);
        self.ranges.push(self.joined.len());
        self.len() - 1
    }

    pub(crate) const fn len(&self) -> usize {
        self.ranges.len()
    }

    /// Empty beyond the last.
    pub(crate) fn get(&self, at: usize) -> &str {
        self.joined.get(self.ranges.get(at)).unwrap_or_default()
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &str> {
        (0..self.len()).map(|at| self.get(at))
    }

    /// Among sorted texts, how many come before this one.
    pub(crate) fn lower_bound(&self, text: &str) -> usize {
        let (mut low, mut high) = (0, self.len());
        while low < high {
            let middle = low.midpoint(high);
            if self.get(middle) < text { low = middle + 1 } else { high = middle }
        }
        low
    }

    /// Its number among sorted texts.
    pub(crate) fn find(&self, text: &str) -> Option<usize> {
        Some(self.lower_bound(text)).filter(|at| *at < self.len() && self.get(*at) == text)
    }
}

/// Lists of numbers.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Lists {
    pub(crate) items: Vec<usize>,
    pub(crate) ranges: Ranges,
}

impl Lists {
    pub(crate) fn push(&mut self, list: impl Iterator<Item = usize>) {
        self.items.extend(list);
        self.ranges.push(self.items.len());
    }

    /// Empty beyond the last.
    pub(crate) fn get(&self, at: usize) -> &[usize] {
        self.items.get(self.ranges.get(at)).unwrap_or_default()
    }
}
