//! The rows of a trip file: which of them count, and when each trip was wanted.

use hailmesh_sim::quoted::quoted;
use hailmesh_sim::scenario::sheet::{FoundColumn, Row, Sheet};
use hailmesh_sim::scenario::{ScenarioError, TripRequest};
use hailmesh_sim::start_time::DAY_MS;
use jiff::tz::Offset;

use super::columns::{
    BOOKED_AT, BOOKED_DATE, BOOKED_FOR, CANCELLED, DATE, DROPPED, DURATION, PICKED_UP, STATUS, TIME,
    TimeReading,
};
use super::dates::{Written, seconds_past_midnight};
use super::doubts::flag;
use super::durations::WrittenDuration;
use super::evidence::SPEED_MAX_MPS;
use super::period::Instant;
use super::places::{Geocoder, Places};
use super::repeats::{self, Fingerprint, Repeat};
use super::row_filter::RowFilter;
use super::times::{Clock, Notation, RowTime, TimeCell};
use super::untimed::Untimed;
use super::values;

/// A pickup that lies longer after its order was booked.
const WAIT_MAX_MS: i64 = 3_600_000;

/// Equal rows without an id may be two cars for one party. More than one in so many rows suggest copies.
const ROWS_PER_TWIN_MIN: usize = 20;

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
    pub(super) duration: Result<WrittenDuration, Untimed>,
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
    pub(super) times: TimeReading,
    pub(super) notable: Vec<(usize, String)>,
    pub(super) filter: RowFilter,
}

/// When a trip was wanted, and what it took.
pub(super) struct Timing {
    pub(super) wanted: Instant,
    /// How long before that it was booked.
    pub(super) notice_ms: u64,
    pub(super) picked_up: Option<Instant>,
    /// From the recorded pickup to the recorded arrival.
    pub(super) took_ms: Result<u64, Untimed>,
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
        let duration = Some(row.text(DURATION)).filter(|text| !values::is_blank(text)).ok_or(Untimed::NoTime);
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
            duration: duration.and_then(|text| {
                let count = row.number(DURATION, "", |_| true).ok().map(WrittenDuration::Count);
                count.or_else(|| WrittenDuration::read(text)).ok_or(Untimed::Unreadable)
            }),
        })
    }

    /// The times of the row, of which `time` is that of its request, as it is written. A plain duration counts `unit_s`
    /// seconds.
    pub(super) fn timing(
        &self,
        time: RowTime,
        reading: &TimeReading,
        notation: &Notation,
        clock: &Clock,
        unit_s: f64,
    ) -> Option<Timing> {
        let labelled = reading.labelled(TIME, time);
        let asked = clock.instant(labelled)?;
        let offset_of = |time: RowTime| time.written().and_then(|written| written.offset);
        // Where only one of two times has an offset, the two are as far apart as they are written.
        let comparable =
            |own: RowTime, column: &str| match (reading.labelled(column, own), offset_of(labelled)) {
                (own, of_request) if offset_of(own).is_some() == of_request.is_some() => (own, 0),
                (_, of_request) => {
                    let [own_s, request_s] =
                        [own, time].map(|time| offset_of(time).unwrap_or(Offset::UTC).seconds());
                    (own.with_offset(|_| of_request), i64::from(request_s - own_s) * 1_000)
                }
            };
        let service_day = self.day.filter(|_| seconds_past_midnight(&self.time.text).is_some());
        let read = |column: &str| {
            let (_, cell) = self.further.iter().find(|(own, _)| *own == column).ok_or(Untimed::NoTime)?;
            let day = self.booked_day.filter(|_| column != BOOKED_AT).or(service_day).or(time.written());
            let (own, shift_ms) = comparable(notation.read(cell, day).ok_or(Untimed::Unreadable)?, column);
            let at = clock.instant(own).ok_or(Untimed::Unreadable)?;
            let at = Instant { ms: at.ms + shift_ms, ..at };
            // An early date is a placeholder, and an early time of day lies after midnight.
            match column != BOOKED_AT && at.ms < asked.ms - WAIT_MAX_MS {
                true if cell.has_date() => Err(Untimed::OutOfOrder),
                true => Ok(Instant { ms: at.ms + DAY_MS, ..at }),
                false => Ok(at),
            }
        };
        let picked_up = read(PICKED_UP).ok();
        let booked_for = read(BOOKED_FOR).ok();
        let wanted = booked_for.or(picked_up.filter(|at| at.ms - asked.ms > WAIT_MAX_MS)).unwrap_or(asked);
        let ordered = read(BOOKED_AT).ok().or((picked_up != Some(asked)).then_some(asked));
        let notice_ms = match (booked_for, ordered.map(|at| wanted.ms - at.ms)) {
            (Some(_), notice_ms) => notice_ms.unwrap_or(DAY_MS),
            (None, notice_ms) => notice_ms.filter(|ms| *ms > WAIT_MAX_MS).unwrap_or(0),
        };
        let start = picked_up.or(booked_for).map_or_else(|| read(PICKED_UP), Ok);
        let span_ms = read(DROPPED).and_then(|end| Ok((end.ms - start?.ms) as f64));
        let duration_ms = self.duration.map(|duration| duration.seconds(unit_s) * 1e3);
        let [duration_ms, span_ms] = [duration_ms, span_ms].map(|ms| self.possible_ms(ms?));
        let took_ms = duration_ms.or_else(|cause| span_ms.map_err(|other| other.max(cause)));
        Some(Timing { wanted, notice_ms: notice_ms.try_into().unwrap_or(0), picked_up, took_ms })
    }

    fn possible_ms(&self, took_ms: f64) -> Result<u64, Untimed> {
        let least_ms = self.request.from.distance_m(self.request.to) / SPEED_MAX_MPS * 1e3;
        match took_ms {
            ..0.0 => Err(Untimed::OutOfOrder),
            _ if took_ms < least_ms => Err(Untimed::TooFast),
            _ => Ok(took_ms as u64),
        }
    }
}

/// The rows of all tables of a file.
#[derive(Default)]
pub(super) struct Records {
    sources: Vec<Source>,
    rows: Vec<(Record, Fingerprint)>,
    has_cancelled: bool,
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
        let mut date = source.day.and(source.sheet.clone()).unwrap_or_default();
        while let Some(row) = sheet.next_row().transpose() {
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
            if values::is_cancelled(row.text(STATUS)) || values::is_yes(row.text(CANCELLED)) {
                self.has_cancelled = true;
                source.filter.sift(Ok(()))?;
                source.filter.skip("cancelled", unwanted(&source.label, row.line, "the order is cancelled"));
            } else if let Some(record) =
                source.filter.sift(Record::read(&row, places, geocoder, index, day))?
            {
                let date = if record.time.has_date() && !row.has(DATE) { "" } else { &date };
                let time = [date, &record.time.text, row.text(BOOKED_FOR)].join("\n");
                let ends = [record.request.from, record.request.to];
                let fingerprint = Fingerprint::of(row.text("request_id"), time, ends, row.unused_cells());
                rows.push((record, fingerprint));
            }
        }
        self.sources.push(source);
        self.rows.extend(rows);
        Ok(())
    }

    /// The tables, and their rows without cancelled orders, refunds and repeated trips. With `runs_twins`, equal rows
    /// without an id count as different trips.
    pub(super) fn finish(
        mut self,
        file: &str,
        runs_twins: bool,
        warnings: &mut Vec<String>,
    ) -> Result<(Vec<Source>, Vec<Record>), ScenarioError> {
        let refuse = |reason| ScenarioError::Unreadable { file: file.to_owned(), reason };
        if self.rows.is_empty()
            && self.has_cancelled
            && self.sources.iter().all(|it| it.filter.bad_rows() == 0)
        {
            let flags = [STATUS, CANCELLED].map(|role| flag(role, "")).join(" ");
            return Err(refuse(format!("all orders are cancelled: to run them all the same, add {flags}")));
        }
        let (rows, fingerprints): (Vec<_>, Vec<_>) = self.rows.into_iter().unzip();
        let mut records = Vec::new();
        let mut twin_lines = Vec::new();
        for (record, repeat) in rows.into_iter().zip(repeats::find(&fingerprints)) {
            let Source { label, filter, .. } = &mut self.sources[record.source];
            match repeat {
                Some(Repeat::Refund) => {
                    filter.skip(
                        "refund",
                        unwanted(label, record.line, "it repeats a trip with a negative sum"),
                    );
                }
                Some(Repeat::SameId) => {
                    let why = format!("trip \"{}\" is repeated", quoted(&record.id.unwrap_or_default()));
                    filter.skip("repeated", unwanted(label, record.line, &why));
                }
                Some(Repeat::WithoutId) | None => {
                    twin_lines.extend(repeat.map(|_| record.line));
                    records.push(record);
                }
            }
        }
        if let Some(line) = twin_lines.first().filter(|_| !runs_twins) {
            let what = format!(
                "rows without an id repeat the time and places of another: {}, the first in line {line}",
                twin_lines.len()
            );
            if twin_lines.len() * ROWS_PER_TWIN_MIN > records.len() {
                let keep = flag("request_id", "");
                return Err(refuse(format!(
                    "{what}. Delete the copies, or add {keep} if each row is a trip"
                )));
            }
            warnings.push(format!("warning: {file}: {what}; each runs as a trip"));
        }
        Ok((self.sources, records))
    }
}

fn unwanted(file: &str, line: u64, why: &str) -> ScenarioError {
    ScenarioError::Unreadable { file: file.to_owned(), reason: format!("line {line}: {why}") }
}
