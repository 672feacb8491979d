//! Reads a table of trips onto roads.

use std::io::Read;

use super::columns::{self, BOOKED_FOR, DATE, DROPPED, TIME};
use super::dates::{DateOrder, Days};
use super::left_out::RowFilter;
use super::operations::CALL_LEAD_MAX_MS;
use super::period::{DAY_MS, HOUR_MS, Instant, Period};
use super::places::{Geocoder, Places};
use super::records::{self, Record, Timing};
use super::sheet::{FoundColumn, Sheet, name};
use super::times::{Clock, Notation, RowTime};
use super::units::TimeUnit;
use super::{LeftOut, ScenarioError, TABLE_LIMIT, TripRequest};
use crate::quoted::counted;
use crate::roads::Roads;

const EXPECTED_TIME: &str = "seconds, a number from 0 to 31536000, or a time such as 2026-03-18 16:00:00";

/// What a user says about a trip file, where the file does not show it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct TripFormat {
    /// For one of the [`TRIP_COLUMNS`](super::TRIP_COLUMNS) or [`RECORD_COLUMNS`](super::RECORD_COLUMNS), its name
    /// in the file. An empty name turns the column off.
    pub columns: Vec<(String, String)>,
    /// The order in dates such as `3/4/2026`.
    pub date_order: Option<DateOrder>,
    /// The days to run, on the clock of the file.
    pub days: Option<Days>,
    /// What plain numbers in the column of times count.
    pub time_unit: Option<TimeUnit>,
    /// Whether the trips are read for a map, which takes any number of days and runs nothing.
    pub(super) is_for_map: bool,
}

/// A trip of a file.
pub(super) struct Trip {
    pub(super) request: TripRequest,
    pub(super) id: String,
    /// The time of the request on the file's clock, or its seconds.
    pub(super) time: String,
    pub(super) timing: Timing,
}

/// The trips of a file in the order of their times.
pub(super) struct Trips {
    pub(super) trips: Vec<Trip>,
    pub(super) start: Instant,
    pub(super) clock: Clock,
    pub(super) left_out: Vec<LeftOut>,
    /// How the file was read.
    pub(super) remarks: Vec<String>,
}

/// A file whose rows are read.
struct Table<'a> {
    file: &'a str,
    columns: &'a [FoundColumn],
    format: &'a TripFormat,
    filter: RowFilter,
    warnings: Vec<String>,
}

pub(super) fn read(
    file: &str,
    reader: impl Read,
    roads: &Roads,
    format: &TripFormat,
    geocoder: Geocoder<'_>,
) -> Result<Trips, ScenarioError> {
    let expected = "request_id,t_s,o_lat,o_lon,d_lat,d_lon,passengers";
    let find = |header: &[&str], sample: &[Vec<String>]| columns::find(file, header, sample, &format.columns);
    let mut sheet = Sheet::open_with(file, reader, TABLE_LIMIT, expected, &find)?;
    let notable = sheet.survey(columns::notable);
    let mut places = Places::new(file, roads);
    let mut filter = RowFilter::default();
    let mut warnings = Vec::new();
    let records = records::read(file, &mut sheet, &mut places, geocoder, &mut filter, &mut warnings)?;
    let needs_date = records.iter().any(|record| !record.time.has_date());
    let mut table = Table { file, columns: sheet.columns(), format, filter, warnings };
    let (clock, timed) = table.read_times(records)?;
    let (start, trips) = table.within_period(timed, &clock);
    let left_out = table.filter.finish()?;
    let is_used = |column: &&FoundColumn| match column.name {
        DATE => needs_date && clock.has_dates(),
        DROPPED => trips.iter().any(|trip| trip.timing.took_ms.is_some()),
        _ => true,
    };
    let used: Vec<&FoundColumn> = sheet.columns().iter().filter(is_used).collect();
    let run_start = (!format.is_for_map).then_some(start);
    let mut remarks =
        vec![summary(file, &trips, &clock, &left_out), how_read(file, &used, &clock, run_start)];
    remarks.extend(table.warnings);
    remarks.extend(columns::unused_remark(file, &notable, &used));
    if !format.is_for_map {
        remarks.extend(empty_hours(&trips).into_iter().chain(places.remarks()));
    }
    Ok(Trips { trips, start, clock, left_out, remarks })
}

impl Table<'_> {
    fn column(&self, name: &str) -> Option<&FoundColumn> {
        self.columns.iter().find(|column| column.name == name)
    }

    fn time_column(&self) -> &str {
        self.column(TIME).map_or(TIME, |column| &column.shown)
    }

    fn refuse(&self, record: &Record, expected: &str) -> ScenarioError {
        ScenarioError::Value {
            file: self.file.to_owned(),
            line: record.line,
            column: self.time_column().to_owned(),
            value: record.time.text.clone(),
            expected: expected.to_owned(),
        }
    }

    /// The clock of the file, and the rows whose times can be read by it.
    fn read_times(&mut self, records: Vec<Record>) -> Result<(Clock, Vec<(Record, Timing)>), ScenarioError> {
        let unit =
            self.format.time_unit.or(name(self.time_column()).ends_with("_s").then_some(TimeUnit::Seconds));
        let cells: Vec<_> = records.iter().map(|record| &record.time).collect();
        let notation = Notation::of(&cells, unit, self.column(DATE).is_some());
        let mut readable = Vec::new();
        for record in records {
            match notation.read(&record.time, record.day) {
                Some(time) => readable.push((record, time)),
                None => self.filter.take_back(self.refuse(&record, EXPECTED_TIME))?,
            }
        }
        let clock = self.clock(&readable)?;
        let is_guess =
            |guess: &TimeUnit| unit.is_none() && (*guess != TimeUnit::Seconds || !clock.has_dates());
        if let Some(guess) = notation.unit.filter(is_guess) {
            let what = format!("the numbers of \"{}\" are read as {}", self.time_column(), guess.words());
            self.warnings.push(format!("warning: {}: {what}; --time-unit sets another unit", self.file));
        }
        let index = |name| self.column(name).map(|column| column.index);
        let are_all_booked = index(BOOKED_FOR) == index(TIME);
        let duration_unit_ms = duration_unit_ms(&readable);
        let mut timed = Vec::new();
        for (record, time) in readable {
            let Some(mut timing) = record.timing(time, &notation, &clock) else {
                self.filter
                    .take_back(self.refuse(&record, &format!("{}, as in most rows", clock.words())))?;
                continue;
            };
            timing.took_ms =
                record.duration.map(|count| (count * duration_unit_ms) as u64).or(timing.took_ms);
            if are_all_booked {
                timing.notice_ms = CALL_LEAD_MAX_MS;
            }
            timed.push((record, timing));
        }
        Ok((clock, timed))
    }

    fn clock(&mut self, rows: &[(Record, RowTime)]) -> Result<Clock, ScenarioError> {
        const AMBIGUOUS: &str = "no date shows whether the day or the month comes first";
        let times: Vec<RowTime> = rows.iter().map(|(_, time)| *time).collect();
        Clock::of(&times, self.format.date_order).or_else(|index| {
            let (record, _) = &rows[index];
            // A date in a column of its own is a guess of ours, for which no file is refused.
            let closest = Clock::closest(&times).filter(|_| !record.time.has_date());
            self.warnings.push(format!("warning: {}: {AMBIGUOUS}; --date-order says it", self.file));
            closest.ok_or_else(|| self.refuse(record, &format!("YYYY-MM-DD, because {AMBIGUOUS}")))
        })
    }

    /// The start of the run, and its trips in order.
    fn within_period(&mut self, mut rows: Vec<(Record, Timing)>, clock: &Clock) -> (Instant, Vec<Trip>) {
        let period = Period::of(rows.iter().map(|(_, timing)| timing.wanted).collect(), self.format.days);
        for (record, _) in
            rows.extract_if(.., |(_, timing)| !self.format.is_for_map && !period.contains(timing.wanted))
        {
            self.filter.skip("other_time", self.refuse(&record, &period.expected));
        }
        let calls = rows.iter().map(|(_, Timing { wanted, notice_ms, .. })| Instant {
            ms: wanted.ms - CALL_LEAD_MAX_MS.min(*notice_ms).cast_signed(),
            ..*wanted
        });
        let start = calls.min().unwrap_or_default().full_hour();
        let trip = |(record, timing): (Record, Timing)| Trip {
            request: TripRequest { t_ms: timing.wanted.ms.abs_diff(start.ms), ..record.request },
            id: record.id.unwrap_or_else(|| format!("line {}", record.line)),
            time: if clock.has_dates() {
                timing.wanted.written("%F %T")
            } else {
                (timing.wanted.ms as f64 / 1e3).to_string()
            },
            timing,
        };
        let mut trips: Vec<Trip> = rows.into_iter().map(trip).collect();
        trips.sort_by_key(|trip| trip.request.t_ms);
        (start, trips)
    }
}

/// The unit of a column of durations in which cars have about a town's speed.
fn duration_unit_ms(rows: &[(Record, RowTime)]) -> f64 {
    const USUAL_MS_PER_M: f64 = 200.0;
    let unit = |(Record { request, duration, .. }, _): &(Record, RowTime)| {
        Some(request.from.distance_m(request.to) * USUAL_MS_PER_M / (*duration)?)
    };
    let fitting = crate::fit::median(rows.iter().filter_map(unit)).unwrap_or(1e3);
    let error = |unit: &f64| (unit / fitting).ln().abs();
    [1e3, 60e3, 3_600e3, 86_400e3, 1.0]
        .into_iter()
        .min_by(|one, other| error(one).total_cmp(&error(other)))
        .unwrap_or(1e3)
}

fn by_hour(trips: &[Trip]) -> impl DoubleEndedIterator<Item = &[Trip]> {
    trips.chunk_by(|one, next| one.request.t_ms / HOUR_MS == next.request.t_ms / HOUR_MS)
}

/// An hour as the file would write it.
fn hour(at: Instant, clock: &Clock) -> String {
    if clock.has_dates() {
        at.written("%F %H:00")
    } else {
        format!("{:02}:00", at.ms / HOUR_MS.cast_signed())
    }
}

/// What was understood: the trips, their days, the busiest hour, and how many rows are left out.
fn summary(file: &str, trips: &[Trip], clock: &Clock, left_out: &[LeftOut]) -> String {
    let day = |trip: &Trip| (trip.timing.wanted.ms + trip.timing.wanted.offset_ms).div_euclid(DAY_MS);
    let days = trips.chunk_by(|one, next| day(one) == day(next)).count();
    let mut text =
        format!("{file}: {} on {}", counted(trips.len() as u64, "trip"), counted(days as u64, "day"));
    if let Some(busiest) = by_hour(trips).rev().max_by_key(|hour| hour.len()) {
        text += &format!(
            ", at most {} in an hour (from {})",
            busiest.len(),
            hour(busiest[0].timing.wanted, clock)
        );
    }
    if let booked @ 1.. = trips.iter().filter(|trip| trip.timing.notice_ms > 0).count() {
        text += &format!("; {booked} booked ahead");
    }
    let reasons: Vec<String> =
        left_out.iter().map(|rows| format!("{} ({})", rows.rows, rows.reason)).collect();
    text + &if reasons.is_empty() {
        "; all rows are used".to_owned()
    } else {
        format!("; rows left out: {}", reasons.join(", "))
    }
}

/// Which column was read as what, and when the run starts.
fn how_read(file: &str, used: &[&FoundColumn], clock: &Clock, start: Option<Instant>) -> String {
    let is_time_again = |column: &FoundColumn| column.name != TIME && column.index == used[0].index;
    let renamed = used.iter().filter(|column| name(&column.shown) != column.name && !is_time_again(column));
    let mut parts: Vec<String> =
        renamed.map(|column| format!("{} is \"{}\"", column.name, column.shown)).collect();
    if !used.iter().any(|column| column.name == "passengers") {
        parts.push("each trip has one passenger".to_owned());
    }
    parts.push(format!("each time is {}", clock.words()));
    parts.extend(start.map(|start| format!("the run starts at {}", hour(start, clock))));
    format!("{file}: {}", parts.join("; "))
}

/// A remark on hours without a request, which lower the earnings of an hour.
fn empty_hours(trips: &[Trip]) -> Option<String> {
    let hours = trips.last()?.request.t_ms / HOUR_MS + 1;
    let empty = hours - by_hour(trips).count() as u64;
    (empty * 4 > hours).then(|| format!("{empty} of {hours} hours have no trip, and count in earned/h"))
}
