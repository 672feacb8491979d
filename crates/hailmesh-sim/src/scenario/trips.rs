//! Reads the tables of a trip file onto roads.

use std::collections::{BTreeMap, BTreeSet};

use jiff::tz::TimeZone;

use super::calls::CALL_LEAD_MAX_MS;
use super::columns::{self, BOOKED_FOR, DATE, DROPPED, TIME};
use super::dates::{DateOrder, Days, Written};
use super::left_out::RowFilter;
use super::period::{DAY_MS, HOUR_MS, Instant, Period};
use super::places::{Geocoder, Places};
use super::records::{Record, Records, Source, Timing};
use super::sheet::{FoundColumn, Sheet, name};
use super::tables::TableFile;
use super::times::{Clock, Notation, RowTime};
use super::units::TimeUnit;
use super::{LeftOut, ScenarioError, TABLE_LIMIT, TripRequest};
use crate::quoted::{counted, quoted};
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
    /// The sheets of a workbook to read. Without any, all visible sheets with trips are read.
    pub sheets: Vec<String>,
    /// The town's time zone, in which days, hours and shifts count if the file has UTC or other offsets.
    pub time_zone: Option<TimeZone>,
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
    pub(super) leaves_map: bool,
    source: usize,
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
struct TripFile<'a> {
    name: &'a str,
    sources: Vec<Source>,
    format: &'a TripFormat,
    warnings: Vec<String>,
}

/// How a table holds its times. The times of all tables with one layout are judged together.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct TimeLayout {
    column: String,
    is_dated: bool,
    are_all_booked: bool,
}

pub(super) fn read(
    tables: TableFile<'_>,
    roads: &Roads,
    format: &TripFormat,
    geocoder: Geocoder<'_>,
) -> Result<Trips, ScenarioError> {
    let name = &tables.name.clone();
    let mut places = Places::new(name, roads);
    let mut warnings = Vec::new();
    let (sources, records) =
        read_rows(tables, format, &mut places, geocoder, &mut warnings)?.finish(name, &mut warnings)?;
    let needs_date = records.iter().any(|record| !record.time.has_date());
    let mut file = TripFile { name, sources, format, warnings };
    let (clock, timed) = file.read_all_times(records)?;
    let (start, trips) = file.within_period(timed, &clock);
    let left_out = RowFilter::finish_all(
        file.sources.iter_mut().map(|source| std::mem::take(&mut source.filter)).collect(),
    )?;

    let is_timed = trips.iter().any(|trip| trip.timing.took_ms.is_some());
    let is_used = |column: &&FoundColumn| match column.name {
        DATE => needs_date && clock.has_dates(),
        DROPPED => is_timed,
        _ => true,
    };
    let mut remarks = vec![summary(name, &trips, &clock, &file.sources, &left_out)];
    for source in &file.sources {
        let used: Vec<&FoundColumn> = source.columns.iter().filter(is_used).collect();
        remarks.push(how_read(name, &used, &clock, (!format.is_for_map).then_some(start)));
        file.warnings.extend(columns::unused_remark(name, &source.notable, &used));
    }
    remarks.extend(file.warnings);
    if !format.is_for_map {
        remarks.extend(empty_hours(&trips).into_iter().chain(places.remarks()));
    }
    let mut said = BTreeSet::new();
    remarks.retain(|remark| said.insert(remark.clone()));
    Ok(Trips { trips, start, clock, left_out, remarks })
}

fn read_rows(
    tables: TableFile<'_>,
    format: &TripFormat,
    places: &mut Places<'_>,
    geocoder: Geocoder<'_>,
    warnings: &mut Vec<String>,
) -> Result<Records, ScenarioError> {
    const EXPECTED: &str = "request_id,t_s,o_lat,o_lon,d_lat,d_lon,passengers";
    let mut records = Records::default();
    tables.read_each(&format.sheets, warnings, |label, table| {
        let sheet_name = table.sheet.clone();
        let find =
            |header: &[&str], sample: &[Vec<String>]| columns::find(label, header, sample, &format.columns);
        let mut sheet = Sheet::open_with(label, table, TABLE_LIMIT, EXPECTED, &find)?;
        let source = Source {
            label: label.to_owned(),
            day: sheet_name.as_deref().and_then(Written::read_day),
            sheet: sheet_name,
            columns: sheet.columns().to_vec(),
            notable: sheet.survey(columns::notable),
            filter: RowFilter::default(),
        };
        records.add(source, &mut sheet, places, geocoder)
    })?;
    Ok(records)
}

impl TimeLayout {
    fn of(source: &Source) -> Self {
        let column = |name| source.columns.iter().find(|column| column.name == name);
        let index = |name| column(name).map(|column| column.index);
        Self {
            column: column(TIME).map_or(TIME, |column| &column.shown).to_owned(),
            is_dated: column(DATE).is_some() || source.day.is_some(),
            are_all_booked: index(BOOKED_FOR) == index(TIME),
        }
    }
}

impl TripFile<'_> {
    fn warn(&mut self, what: &str) {
        self.warnings.push(format!("warning: {}: {what}", self.name));
    }

    /// Counts a row as bad, because its time is not as expected.
    fn take_back(&mut self, record: &Record, expected: &str) -> Result<(), ScenarioError> {
        let error = self.refuse(record, expected);
        self.sources[record.source].filter.take_back(error)
    }

    fn refuse(&self, record: &Record, expected: &str) -> ScenarioError {
        ScenarioError::Value {
            file: self.sources[record.source].label.clone(),
            line: record.line,
            column: TimeLayout::of(&self.sources[record.source]).column,
            value: record.time.text.clone(),
            expected: expected.to_owned(),
        }
    }

    /// The clock of most rows, and all rows whose times can be read.
    fn read_all_times(
        &mut self,
        records: Vec<Record>,
    ) -> Result<(Clock, Vec<(Record, Timing)>), ScenarioError> {
        let layouts: Vec<TimeLayout> = self.sources.iter().map(TimeLayout::of).collect();
        let mut groups: BTreeMap<&TimeLayout, Vec<Record>> = BTreeMap::new();
        records
            .into_iter()
            .for_each(|record| groups.entry(&layouts[record.source]).or_default().push(record));
        let mut groups = Vec::from_iter(groups);
        groups.sort_by_key(|(_, records)| records.len());
        let mut clock = self.clock(&[])?;
        let mut all = Vec::new();
        for (layout, records) in groups {
            let (own_clock, timed) = self.read_times(layout, records)?;
            if self.sources.len() > 1 && !own_clock.has_dates() {
                self.warn("sheets without dates count as one day; name each sheet by its date, or choose one with --sheet");
            }
            clock = own_clock;
            all.extend(timed);
        }
        if self.format.time_zone.is_some() && !clock.has_offsets() {
            self.warn("--time-zone is ignored, because the times are local already");
        }
        Ok((clock, all))
    }

    /// The clock of the rows with one layout, and those whose times can be read by it.
    fn read_times(
        &mut self,
        layout: &TimeLayout,
        records: Vec<Record>,
    ) -> Result<(Clock, Vec<(Record, Timing)>), ScenarioError> {
        let unit =
            self.format.time_unit.or(name(&layout.column).ends_with("_s").then_some(TimeUnit::Seconds));
        let cells: Vec<_> = records.iter().map(|record| &record.time).collect();
        let notation = Notation::of(&cells, unit, layout.is_dated);
        let mut readable = Vec::new();
        for record in records {
            match notation.read(&record.time, record.day) {
                Some(time) => readable.push((record, time)),
                None => self.take_back(&record, EXPECTED_TIME)?,
            }
        }
        let clock = self.clock(&readable)?;
        let is_guess =
            |guess: &TimeUnit| unit.is_none() && (*guess != TimeUnit::Seconds || !clock.has_dates());
        if let Some(guess) = notation.unit.filter(is_guess) {
            let what = format!("the numbers of \"{}\" are read as {}", layout.column, guess.words());
            self.warn(&format!("{what}; --time-unit sets another unit"));
        }
        let duration_unit_ms = duration_unit_ms(&readable);
        let mut timed = Vec::new();
        for (record, time) in readable {
            let Some(mut timing) = record.timing(time, &notation, &clock) else {
                self.take_back(&record, &format!("{}, as in most rows", clock.words()))?;
                continue;
            };
            timing.took_ms =
                record.duration.map(|count| (count * duration_unit_ms) as u64).or(timing.took_ms);
            if let Some(off_map) = &record.off_map
                && (self.format.is_for_map || timing.took_ms < Some(off_map.time_min_ms))
            {
                self.sources[record.source].filter.take_back(off_map.error.clone())?;
                continue;
            }
            if layout.are_all_booked {
                timing.notice_ms = CALL_LEAD_MAX_MS;
            }
            timed.push((record, timing));
        }
        Ok((clock, timed))
    }

    fn clock(&mut self, rows: &[(Record, RowTime)]) -> Result<Clock, ScenarioError> {
        const AMBIGUOUS: &str = "no date shows whether the day or the month comes first";
        let times: Vec<RowTime> = rows.iter().map(|(_, time)| *time).collect();
        let mut clock = Clock::of(&times, self.format.date_order).or_else(|index| {
            let (record, _) = &rows[index];
            // A date in a column of its own, and a further sheet, are guesses of ours, for which no file is refused.
            let closest =
                Clock::closest(&times).filter(|_| !record.time.has_date() || self.sources.len() > 1);
            self.warn(&format!("{AMBIGUOUS}; --date-order says it"));
            closest.ok_or_else(|| self.refuse(record, &format!("YYYY-MM-DD, because {AMBIGUOUS}")))
        })?;
        clock.zone.clone_from(&self.format.time_zone);
        clock.damage(&times).into_iter().for_each(|what| self.warn(what));
        Ok(clock)
    }

    /// The start of the run, and its trips in order.
    fn within_period(&mut self, mut rows: Vec<(Record, Timing)>, clock: &Clock) -> (Instant, Vec<Trip>) {
        let period = Period::of(rows.iter().map(|(_, timing)| timing.wanted).collect(), self.format.days);
        for (record, _) in
            rows.extract_if(.., |(_, timing)| !self.format.is_for_map && !period.contains(timing.wanted))
        {
            let why = self.refuse(&record, &period.expected);
            self.sources[record.source].filter.skip("other_time", why);
        }
        let calls = rows.iter().map(|(_, Timing { wanted, notice_ms, .. })| Instant {
            ms: wanted.ms - CALL_LEAD_MAX_MS.min(*notice_ms).cast_signed(),
            ..*wanted
        });
        let start = calls.min().unwrap_or_default().full_hour();
        let trip = |(record, timing): (Record, Timing)| Trip {
            request: TripRequest { t_ms: timing.wanted.ms.abs_diff(start.ms), ..record.request },
            id: record.id.unwrap_or_else(|| match &self.sources[record.source].sheet {
                Some(sheet) if self.sources.len() > 1 => format!("line {} of {sheet}", record.line),
                _ => format!("line {}", record.line),
            }),
            leaves_map: record.off_map.is_some(),
            source: record.source,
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
    let fitting =
        crate::fit::median(rows.iter().filter(|(record, _)| record.off_map.is_none()).filter_map(unit))
            .unwrap_or(1e3);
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

/// What was understood: the trips, their days, the busiest hour, the trips of each sheet, and how many rows are left out.
fn summary(file: &str, trips: &[Trip], clock: &Clock, sources: &[Source], left_out: &[LeftOut]) -> String {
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
    let mut counts = vec![0; sources.len()];
    trips.iter().for_each(|trip| counts[trip.source] += 1);
    let of_sheet =
        |(source, count): (&Source, u32)| Some(format!("{count} in \"{}\"", quoted(source.sheet.as_ref()?)));
    let sheets: Vec<String> = sources.iter().zip(counts).filter_map(of_sheet).collect();
    if !sheets.is_empty() {
        text += &format!("; by sheet, {}", sheets.join(", "));
    }
    let reasons: Vec<String> =
        left_out.iter().map(|rows| format!("{} ({})", rows.rows, rows.reason)).collect();
    text + &if reasons.is_empty() {
        format!("; all rows{} are used", if sheets.is_empty() { "" } else { " of these" })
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
