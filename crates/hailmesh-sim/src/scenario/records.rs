//! The rows of a trip file: which of them count, and when each trip was wanted.

use std::collections::BTreeSet;

use super::columns::{
    BOOKED_AT, BOOKED_DATE, BOOKED_FOR, CANCELLED, DATE, DROPPED, DURATION, PICKED_UP, STATUS, TIME,
};
use super::dates::Written;
use super::left_out::RowFilter;
use super::period::{DAY_MS, Instant};
use super::places::{Geocoder, Places};
use super::sheet::{FoundColumn, Row, Sheet};
use super::times::{Clock, Notation, RowTime, TimeCell};
use super::{ScenarioError, TripRequest, values};
use crate::quoted::quoted;

/// A pickup that lies longer after its order was booked.
const WAIT_MAX_MS: i64 = 3_600_000;
/// No trip covers its straight line faster, metres a second.
const SPEED_MAX_MPS: f64 = 36.0;

/// A row whose times cannot be judged before the whole file is read.
pub(super) struct Record {
    pub(super) request: TripRequest,
    pub(super) id: Option<String>,
    /// The index of the row's [`Source`].
    pub(super) source: usize,
    pub(super) line: u64,
    pub(super) off_map: Option<Box<OffMap>>,
    pub(super) time: TimeCell,
    pub(super) day: Option<Written>,
    booked_day: Option<Written>,
    /// The filled cells with further times, each after its column.
    further: Vec<(&'static str, TimeCell)>,
    /// How long the trip took, in a unit that only the whole file shows.
    pub(super) duration: Option<f64>,
}

/// A trip with one end beyond the map. It counts only if its recorded time shows that this place is real.
pub(super) struct OffMap {
    pub(super) error: ScenarioError,
    pub(super) time_min_ms: u64,
}

/// A table whose rows have been read.
pub(super) struct Source {
    /// The table's name in errors.
    pub(super) label: String,
    pub(super) sheet: Option<String>,
    /// The date that the sheet's name gives.
    pub(super) day: Option<Written>,
    pub(super) columns: Vec<FoundColumn>,
    pub(super) notable: Vec<(usize, String)>,
    pub(super) filter: RowFilter,
}

/// When a trip was wanted, and what it took.
pub(super) struct Timing {
    pub(super) wanted: Instant,
    /// How long before that it was booked.
    pub(super) notice_ms: u64,
    /// From the recorded pickup to the recorded arrival.
    pub(super) took_ms: Option<u64>,
}

impl Record {
    fn read(
        row: &Row<'_>,
        places: &mut Places<'_>,
        geocoder: Geocoder<'_>,
        source: usize,
        day: Option<Written>,
    ) -> Result<Self, ScenarioError> {
        let from = places.read(row, ["o_lat", "o_lon", "o"], geocoder)?;
        let to = places.read(row, ["d_lat", "d_lon", "d"], geocoder)?;
        let party = row.party("passengers")?;
        let mut ends = [from, to];
        let mut off_map = None;
        let [from_junction, to_junction] = places.junctions(row, ends).or_else(|error| {
            let is_timed = [DROPPED, DURATION].iter().any(|column| !values::is_blank(row.text(column)));
            ends = places.clipped(ends).filter(|_| is_timed).ok_or_else(|| error.clone())?;
            off_map = Some(Box::new(OffMap {
                error,
                time_min_ms: (from.distance_m(to) / SPEED_MAX_MPS * 1e3) as u64,
            }));
            places.junctions(row, ends)
        })?;
        let [from, to] = ends;
        let further = [BOOKED_FOR, BOOKED_AT, PICKED_UP, DROPPED].into_iter();
        let mut sixtieths = row.text(DURATION).trim_end_matches(char::is_alphabetic).split(':');
        Ok(Self {
            request: TripRequest { t_ms: 0, from, to, from_junction, to_junction, party },
            id: row.has("request_id").then(|| row.text("request_id").to_owned()),
            source,
            line: row.line,
            off_map,
            time: [TIME, BOOKED_FOR]
                .into_iter()
                .find_map(|column| TimeCell::of(row, column))
                .unwrap_or_else(|| TimeCell::unread(row.text(TIME))),
            day,
            booked_day: row.has(BOOKED_DATE).then(|| Written::read_day(row.text(BOOKED_DATE))).flatten(),
            further: further.filter_map(|column| Some((column, TimeCell::of(row, column)?))).collect(),
            duration: sixtieths.try_fold(0.0, |sum, part| Some(sum * 60.0 + values::number(part.trim())?)),
        })
    }

    /// The times of the row, of which `time` is that of its request.
    pub(super) fn timing(&self, time: RowTime, notation: &Notation, clock: &Clock) -> Option<Timing> {
        let asked = clock.instant(time)?;
        let read = |column: &str| {
            let (_, cell) = self.further.iter().find(|(own, _)| *own == column)?;
            let day = self.booked_day.filter(|_| column != BOOKED_AT).or(time.written());
            let at = clock.instant(notation.read(cell, day)?)?;
            let is_early = column != BOOKED_AT && at.ms < asked.ms - WAIT_MAX_MS;
            // An early date is a placeholder, and an early time of day lies after midnight.
            if is_early {
                (!cell.has_date()).then_some(Instant { ms: at.ms + DAY_MS, ..at })
            } else {
                Some(at)
            }
        };
        let picked_up = read(PICKED_UP);
        let booked_for = read(BOOKED_FOR);
        let wanted = booked_for.or(picked_up.filter(|at| at.ms - asked.ms > WAIT_MAX_MS)).unwrap_or(asked);
        let ordered = read(BOOKED_AT).or((picked_up != Some(asked)).then_some(asked));
        let notice_ms = match (booked_for, ordered.map(|at| wanted.ms - at.ms)) {
            (Some(_), notice_ms) => notice_ms.unwrap_or(DAY_MS),
            (None, notice_ms) => notice_ms.filter(|ms| *ms > WAIT_MAX_MS).unwrap_or(0),
        };
        let took_ms = picked_up
            .or(booked_for)
            .zip(read(DROPPED))
            .and_then(|(from, to)| (to.ms - from.ms).try_into().ok());
        Some(Timing { wanted, notice_ms: notice_ms.try_into().unwrap_or(0), took_ms })
    }
}

/// The rows of all tables of a file.
#[derive(Default)]
pub(super) struct Records {
    sources: Vec<Source>,
    /// Each row with what tells it apart from others at its places.
    rows: Vec<(Record, String)>,
    /// Each cancelled order after its source and its line.
    cancelled: Vec<(usize, u64, Result<Record, ScenarioError>)>,
}

impl Records {
    /// Adds the rows of a table. After an error, it has added none.
    pub(super) fn add(
        &mut self,
        mut source: Source,
        sheet: &mut Sheet<'_>,
        places: &mut Places<'_>,
        geocoder: Geocoder<'_>,
    ) -> Result<(), ScenarioError> {
        let index = self.sources.len();
        let mut rows = Vec::new();
        let mut cancelled = Vec::new();
        let mut date = source.day.and(source.sheet.clone()).unwrap_or_default();
        while let Some(row) = sheet.next().transpose() {
            let row = match row {
                Ok(row) => row,
                Err(error) => {
                    source.filter.sift::<()>(Err(error))?;
                    continue;
                }
            };
            // A list may write each date only once.
            if !row.text(DATE).is_empty() {
                date = row.text(DATE).to_owned();
            }
            let day = if row.has(DATE) { Written::read_day(&date) } else { source.day };
            let record = Record::read(&row, places, geocoder, index, day);
            if values::is_cancelled(row.text(STATUS)) || values::is_yes(row.text(CANCELLED)) {
                cancelled.push((index, row.line, record));
            } else if let Some(record) = source.filter.sift(record)? {
                let date = if record.time.has_date() && !row.has(DATE) { "" } else { &date };
                let key = [row.text("request_id"), date, &record.time.text, row.text(BOOKED_FOR)].join("\n");
                rows.push((record, key));
            }
        }
        self.sources.push(source);
        self.rows.extend(rows);
        self.cancelled.extend(cancelled);
        Ok(())
    }

    /// The tables, and their rows without cancelled orders and repeated trips.
    pub(super) fn finish(
        mut self,
        file: &str,
        warnings: &mut Vec<String>,
    ) -> Result<(Vec<Source>, Vec<Record>), ScenarioError> {
        let mut records = self.take_distinct(file, warnings);
        let are_all_cancelled = records.is_empty() && !self.cancelled.is_empty();
        warnings.extend(
            are_all_cancelled
                .then(|| format!("warning: {file}: all orders are cancelled, and run all the same")),
        );
        for (source, line, record) in self.cancelled {
            let Source { label, filter, .. } = &mut self.sources[source];
            if are_all_cancelled {
                records.extend(filter.sift(record)?);
            } else {
                filter.sift(Ok(()))?;
                filter.skip("cancelled", unwanted(label, line, "the order is cancelled"));
            }
        }
        Ok((self.sources, records))
    }

    fn take_distinct(&mut self, file: &str, warnings: &mut Vec<String>) -> Vec<Record> {
        let mut records = Vec::new();
        let mut seen = BTreeSet::new();
        let mut twins = 0;
        for (record, key) in std::mem::take(&mut self.rows) {
            let is_new = seen.insert((record.request.from, record.request.to, key));
            let Source { label, filter, .. } = &mut self.sources[record.source];
            match record.id.as_ref().filter(|id| !is_new && !id.is_empty()) {
                Some(id) => filter.skip(
                    "repeated",
                    unwanted(label, record.line, &format!("trip \"{}\" is repeated", quoted(id))),
                ),
                None => {
                    twins += u64::from(!is_new);
                    records.push(record);
                }
            }
        }
        if twins > 0 {
            warnings.push(format!("warning: {file}: trips with the time and places of another, which run because they have no id: {twins}"));
        }
        records
    }
}

fn unwanted(file: &str, line: u64, why: &str) -> ScenarioError {
    ScenarioError::Unreadable { file: file.to_owned(), reason: format!("line {line}: {why}") }
}
