//! The rows of a trip file: which of them count, and when each trip was wanted.

use std::collections::BTreeSet;

use super::columns::{
    BOOKED_AT, BOOKED_DATE, BOOKED_FOR, CANCELLED, DATE, DROPPED, DURATION, PICKED_UP, STATUS, TIME,
};
use super::dates::Written;
use super::left_out::RowFilter;
use super::period::{DAY_MS, Instant};
use super::places::{Geocoder, Places};
use super::sheet::{Row, Sheet};
use super::times::{Clock, Notation, RowTime, TimeCell};
use super::{ScenarioError, TripRequest, values};
use crate::quoted::quoted;

/// A pickup that lies longer after its order was booked.
const WAIT_MAX_MS: i64 = 3_600_000;

/// A row whose times cannot be judged before the whole file is read.
pub(super) struct Record {
    pub(super) request: TripRequest,
    pub(super) id: Option<String>,
    pub(super) line: u64,
    pub(super) time: TimeCell,
    pub(super) day: Option<Written>,
    booked_day: Option<Written>,
    /// The filled cells with further times, each after its column.
    further: Vec<(&'static str, TimeCell)>,
    /// How long the trip took, in a unit that only the whole file shows.
    pub(super) duration: Option<f64>,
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
        day: Option<Written>,
    ) -> Result<Self, ScenarioError> {
        let from = places.read(row, ["o_lat", "o_lon", "o"], geocoder)?;
        let to = places.read(row, ["d_lat", "d_lon", "d"], geocoder)?;
        let party = row.party("passengers")?;
        let [from_junction, to_junction] = places.junctions(row.line, [from, to])?;
        let further = [BOOKED_FOR, BOOKED_AT, PICKED_UP, DROPPED].into_iter();
        let mut sixtieths = row.text(DURATION).trim_end_matches(char::is_alphabetic).split(':');
        Ok(Self {
            request: TripRequest { t_ms: 0, from, to, from_junction, to_junction, party },
            id: row.has("request_id").then(|| row.text("request_id").to_owned()),
            line: row.line,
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

/// Reads the rows of a sheet, without cancelled orders and repeated trips.
pub(super) fn read(
    file: &str,
    sheet: &mut Sheet<'_>,
    places: &mut Places<'_>,
    geocoder: Geocoder<'_>,
    filter: &mut RowFilter,
    remarks: &mut Vec<String>,
) -> Result<Vec<Record>, ScenarioError> {
    let mut records = Vec::new();
    let mut cancelled = Vec::new();
    let mut seen = BTreeSet::new();
    let mut twins = 0;
    let mut date = String::new();
    while let Some(row) = sheet.next().transpose() {
        let row = match row {
            Ok(row) => row,
            Err(error) => {
                filter.sift::<()>(Err(error))?;
                continue;
            }
        };
        // A list may write each date only once.
        if !row.text(DATE).is_empty() {
            date = row.text(DATE).to_owned();
        }
        let day = row.has(DATE).then(|| Written::read_day(&date)).flatten();
        let record = Record::read(&row, places, geocoder, day);
        if values::is_cancelled(row.text(STATUS)) || values::is_yes(row.text(CANCELLED)) {
            cancelled.push((row.line, record));
            continue;
        }
        let Some(record) = filter.sift(record)? else { continue };
        let TripRequest { from, to, .. } = record.request;
        let is_new = seen.insert((
            from,
            to,
            [row.text("request_id"), &date, &record.time.text, row.text(BOOKED_FOR)].join("\n"),
        ));
        match record.id.as_ref().filter(|id| !is_new && !id.is_empty()) {
            Some(id) => filter
                .skip("repeated", unwanted(file, row.line, &format!("trip \"{}\" is repeated", quoted(id)))),
            None => {
                twins += u64::from(!is_new);
                records.push(record);
            }
        }
    }
    if twins > 0 {
        remarks.push(format!("warning: {file}: trips with the time and places of another, which run because they have no id: {twins}"));
    }
    let are_all_cancelled = records.is_empty() && !cancelled.is_empty();
    remarks.extend(
        are_all_cancelled.then(|| format!("warning: {file}: all orders are cancelled, and run all the same")),
    );
    for (line, record) in cancelled {
        if are_all_cancelled {
            records.extend(filter.sift(record)?);
        } else {
            filter.sift(Ok(()))?;
            filter.skip("cancelled", unwanted(file, line, "the order is cancelled"));
        }
    }
    Ok(records)
}

fn unwanted(file: &str, line: u64, why: &str) -> ScenarioError {
    ScenarioError::Unreadable { file: file.to_owned(), reason: format!("line {line}: {why}") }
}
