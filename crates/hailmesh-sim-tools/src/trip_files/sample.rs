//! The rows of a table whose values show what its columns hold.

use std::collections::BTreeMap;

use super::columns::{CANCELLED, STATUS};
use super::dates::{DateOrder, Written};
use super::field::fields;
use super::values;

const ROWS_MAX: usize = 200;
/// Programs write a date outside these years for a time that is missing.
const REAL_YEARS: std::ops::Range<i16> = 1_971..9_999;

/// The first rows with trips that took place, by column, without placeholders. One cancelled order stays, to show which
/// column says so.
pub(super) fn of_trips(header: &[&str], columns: &[Vec<String>]) -> Vec<Vec<String>> {
    let first = |rows: &[usize]| -> Vec<Vec<String>> {
        let cells = |cells: &Vec<String>| rows.iter().take(ROWS_MAX).map(|row| cells[*row].clone()).collect();
        columns.iter().map(cells).map(without_placeholders).collect()
    };
    let rows = Vec::from_iter(0..columns.first().map_or(0, Vec::len));
    let all = first(&rows);
    let meanings: Vec<_> = fields(header, &all).iter().map(|field| field.meaning()).collect();
    let is_cancelled = |row: &usize| {
        meanings.iter().zip(columns).any(|(meaning, cells)| match *meaning {
            Some(STATUS) => values::is_cancelled(&cells[*row]),
            Some(CANCELLED) => values::is_yes(&cells[*row]),
            _ => false,
        })
    };
    match rows.into_iter().partition::<Vec<_>, _>(is_cancelled) {
        (cancelled, trips) if !cancelled.is_empty() && trips.len() > 1 => {
            first(&[&cancelled[..1], &trips].concat())
        }
        _ => all,
    }
}

/// A placeholder is repeated. A file that counts its times from 1970 has different ones.
fn without_placeholders(cells: Vec<String>) -> Vec<String> {
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    cells.iter().for_each(|cell| *counts.entry(cell).or_default() += 1);
    counts.retain(|cell, count| *count > 1 && is_unreal_date(cell));
    cells.iter().map(|cell| if counts.contains_key(&**cell) { String::new() } else { cell.clone() }).collect()
}

fn is_unreal_date(cell: &str) -> bool {
    let date = Written::read(cell)
        .and_then(|written| written.local(DateOrder::DayFirst).or(written.local(DateOrder::MonthFirst)));
    cell.starts_with("0000-")
        || cell.starts_with("0001-")
        || date.is_some_and(|date| !REAL_YEARS.contains(&date.year()))
}
