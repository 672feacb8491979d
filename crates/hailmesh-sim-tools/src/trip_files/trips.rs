//! Reads the tables of a trip file onto roads.

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};

use hailmesh_sim::roads::Roads;
use hailmesh_sim::scenario::sheet::{FoundColumn, Sheet, name};
use hailmesh_sim::scenario::{CALL_LEAD_MAX_MS, LeftOut, ScenarioError, TABLE_LIMIT, TripRequest};
use jiff::tz::{Offset, TimeZone};

use super::columns::{self, BOOKED_FOR, DATE, DROPPED, DURATION, TIME};
use super::dates::{DateOrder, Days, Written};
use super::doubts::flag;
use super::period::{Instant, Period};
use super::places::{Geocoder, Places};
use super::records::{Record, Records, Source, Timing};
use super::row_filter::RowFilter;
use super::tables::{TableError, TableFile};
use super::times::{Clock, Notation, RowTime};
use super::units::TimeUnit;
use super::untimed::{Untimed, rounding_step_s};
use super::zones::{self, ZoneLabel};
use super::{evidence, field, understood};
use crate::fit::median;

/// Recorded times that are rounded to this step or more tell nothing about trips of under two steps, seconds.
const COARSE_STEP_MIN_S: u64 = 600;
/// Requests that are rounded to this step or more show no fleet, seconds.
const USELESS_STEP_MIN_S: u64 = 1_800;
/// Numbers up to this one may be the minutes of a week.
const WEEK_MINUTES: f64 = 10_080.0;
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

impl TripFormat {
    /// Whether the user has named a column for a role, or has turned it off.
    fn is_named(&self, role: &str) -> bool {
        self.columns.iter().any(|(own, _)| own == role)
    }
}

/// A trip of a file.
pub(super) struct Trip {
    pub(super) request: TripRequest,
    pub(super) id: String,
    /// The time of the request on the file's clock, or its seconds.
    pub(super) time: String,
    pub(super) timing: Timing,
    pub(super) leaves_map: bool,
    pub(super) source: usize,
    pub(super) line: u64,
}

/// The trips of a file in the order of their times.
pub(super) struct Trips {
    pub(super) trips: Vec<Trip>,
    pub(super) start: Instant,
    pub(super) clock: Clock,
    /// The rows that are left out, of which the faulty ones come first.
    pub(super) left_out: Vec<LeftOut>,
    pub(super) unusable_rows: u64,
    /// How the file was read. The first remark is a summary, which [`Trips::say_rows_used`] completes.
    pub(super) remarks: Vec<String>,
    has_sheets: bool,
}

impl Trips {
    pub(super) fn say_rows_used(&mut self, is_part_unused: bool) {
        let used = understood::rows_used(&self.left_out, self.has_sheets, is_part_unused);
        self.remarks[0].extend(used.map(|used| format!("; {used}")));
    }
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
    zone_label: Option<ZoneLabel>,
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
    let (sources, records) = read_rows(tables, format, &mut places, geocoder, &mut warnings)?.finish(
        name,
        format.is_for_map || format.is_named("request_id"),
        &mut warnings,
    )?;
    let needs_date = records.iter().any(|record| !record.time.has_date());
    let mut file = TripFile { name, sources, format, warnings };
    let (clock, timed) = file.read_all_times(records)?;
    let (start, mut trips) = file.within_period(timed, &clock);
    file.check_zone(&trips, &clock);
    file.check_rounded_requests(&trips)?;
    file.check_rounded_drives(&mut trips);
    let unusable_rows = file.sources.iter().map(|source| source.filter.bad_rows()).sum();
    let left_out = RowFilter::finish_all(
        file.sources.iter_mut().map(|source| std::mem::take(&mut source.filter)).collect(),
    )?;

    let is_timed = trips.iter().any(|trip| trip.timing.took_ms.is_ok());
    let is_used = |column: &&FoundColumn| match column.name {
        DATE => needs_date && clock.has_dates(),
        DROPPED | DURATION => is_timed,
        _ => true,
    };
    let mut remarks = vec![understood::summary(name, &trips, &clock, &file.sources)];
    for source in &file.sources {
        let used: Vec<&FoundColumn> = source.columns.iter().filter(is_used).collect();
        remarks.push(understood::how_read(name, &used, &clock, (!format.is_for_map).then_some(start)));
        file.warnings
            .extend(source.times.doubts.warnings.iter().map(|doubt| format!("warning: {name}: {doubt}")));
        file.warnings.extend(field::unused_remark(name, &source.notable, &used));
    }
    remarks.extend(understood::example(&trips, &clock, &file.sources));
    remarks.extend(file.warnings);
    if !format.is_for_map {
        remarks.extend(understood::empty_hours(&trips).into_iter().chain(places.remarks()));
    }
    let mut said = BTreeSet::new();
    remarks.retain(|remark| said.insert(remark.clone()));
    let has_sheets = file.sources.iter().any(|source| source.sheet.is_some());
    Ok(Trips { trips, start, clock, left_out, unusable_rows, remarks, has_sheets })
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
        let times = Cell::default();
        let suggests_trips = Cell::new(false);
        let find = |header: &[&str], sample: &[Vec<String>]| {
            suggests_trips.update(|earlier| earlier || columns::suggests_trips(header, sample));
            let (found, reading) =
                columns::find(label, header, sample, &format.columns, format.time_zone.as_ref())?;
            times.set(reading);
            Ok(found)
        };
        let mut sheet = Sheet::open_with(label, table.into_text(), TABLE_LIMIT, EXPECTED, &find)
            .map_err(|error| if suggests_trips.get() { error.into() } else { TableError::Unrelated(error) })?;
        let source = Source {
            label: label.to_owned(),
            day: sheet_name.as_deref().and_then(Written::read_day),
            sheet: sheet_name,
            columns: sheet.columns().to_vec(),
            times: times.take(),
            notable: sheet.survey(field::notable),
            filter: RowFilter::default(),
        };
        let lacks_zone = source.times.has_two_clocks && format.time_zone.is_none();
        let question = lacks_zone
            .then_some("some times are local and others in UTC: name the town's zone, as in --time-zone Europe/Lisbon")
            .or(source.times.doubts.open_question(&format.columns));
        if let Some(question) = question {
            return Err(ScenarioError::Unreadable { file: label.to_owned(), reason: question.to_owned() }.into());
        }
        Ok(records.add(source, &mut sheet, places, geocoder)?)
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
            zone_label: source.times.zone_labels.get(TIME).copied(),
        }
    }
}

impl TripFile<'_> {
    fn warn(&mut self, what: &str) {
        self.warnings.push(format!("warning: {}: {what}", self.name));
    }

    fn refuse_file(&self, reason: impl Into<String>) -> ScenarioError {
        ScenarioError::Unreadable { file: self.name.to_owned(), reason: reason.into() }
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
            let may_mix_days =
                self.sources.len() > 1 && self.format.sheets.is_empty() && !self.format.is_for_map;
            if may_mix_days && !timed.is_empty() && !own_clock.has_dates() {
                return Err(self.refuse_file(
                    "its sheets have no dates: name each sheet by its date, or choose the sheets of one day with --sheet",
                ));
            }
            clock = own_clock;
            all.extend(timed);
        }
        if self.format.time_zone.is_some() && !clock.has_offsets() && !self.format.is_for_map {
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
        let may_be_minutes =
            notation.unit == Some(TimeUnit::Seconds) && (1.0..=WEEK_MINUTES).contains(&notation.largest);
        if unit.is_none() && may_be_minutes {
            return Err(self.refuse_file(format!(
                "the numbers of \"{}\" may be seconds or minutes: add --time-unit seconds or --time-unit minutes",
                layout.column
            )));
        }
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
        let units_s: Vec<f64> =
            (0..self.sources.len()).map(|source| self.duration_unit_s(source, &readable)).collect();
        let mut timed = Vec::new();
        for (record, time) in readable {
            let reading = &self.sources[record.source].times;
            let Some(mut timing) = record.timing(time, reading, &notation, &clock, units_s[record.source])
            else {
                self.take_back(&record, &format!("{}, as in most rows", clock.words()))?;
                continue;
            };
            if let Some(off_map) = &record.off_map
                && (self.format.is_for_map || timing.took_ms.ok() < Some(off_map.time_min_ms))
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

    /// The unit of the plain durations of one table, in seconds.
    fn duration_unit_s(&self, source: usize, rows: &[(Record, RowTime)]) -> f64 {
        let own = rows
            .iter()
            .map(|(record, _)| record)
            .filter(|record| record.source == source && record.off_map.is_none());
        let (cells, distances_m): (Vec<_>, Vec<_>) = own
            .map(|Record { request, duration, .. }| {
                (duration.ok(), Some(request.from.distance_m(request.to)))
            })
            .unzip();
        evidence::unit_s(&cells, &distances_m, self.sources[source].times.duration_unit_s)
    }

    fn clock(&mut self, rows: &[(Record, RowTime)]) -> Result<Clock, ScenarioError> {
        let times: Vec<RowTime> = rows
            .iter()
            .map(|(record, time)| self.sources[record.source].times.labelled(TIME, *time))
            .collect();
        let mut clock = Clock::of(&times, self.format.date_order).map_err(|index| {
            self.refuse_file(format!(
                "line {}: no date shows whether the day or the month comes first: add --date-order day-first or \
                 --date-order month-first, or write YYYY-MM-DD",
                rows[index].0.line
            ))
        })?;
        clock.zone.clone_from(&self.format.time_zone);
        if clock.is_exchanged {
            self.warn("a spreadsheet has exchanged day and month up to the 12th of a month; this is undone");
        } else if self.format.date_order.is_none() && clock.seems_exchanged(&times) {
            return Err(self.refuse_file(
                "all trips have the same day in different months, as if a spreadsheet had exchanged day and month. \
                 Export the dates again, or add --date-order month-first if they are right",
            ));
        }
        Ok(clock)
    }

    /// Warns if the hours of the trips count on another clock than the town's.
    fn check_zone(&mut self, trips: &[Trip], clock: &Clock) -> Option<()> {
        let Trip { request, timing: Timing { wanted, .. }, .. } = trips.first()?;
        let written = Offset::from_seconds((wanted.offset_ms / 1_000) as i32).ok()?.to_time_zone();
        let zone = self.format.time_zone.as_ref().unwrap_or(&written);
        let at = jiff::Timestamp::from_millisecond(wanted.ms).ok()?;
        let is_zone_used = clock.has_offsets() || self.format.is_for_map && clock.has_dates();
        self.warn(&zones::misfit_warning(zone, request.from, at).filter(|_| is_zone_used)?);
        Some(())
    }

    /// Trips that seem to begin together need more cars. So it warns of rounded requests, and refuses coarse ones.
    fn check_rounded_requests(&mut self, trips: &[Trip]) -> Result<(), ScenarioError> {
        let street = trips.iter().filter(|trip| trip.timing.notice_ms == 0 && !self.format.is_for_map);
        let times_ms: Vec<u64> = street.map(|trip| trip.request.t_ms).collect();
        let coincide = 2 * times_ms.chunk_by(u64::eq).count() <= times_ms.len();
        let Some(step_s) = rounding_step_s(times_ms) else { return Ok(()) };
        let what = format!(
            "the times are rounded to {} minutes, and trips that seem to begin together need more cars",
            step_s / 60
        );
        if step_s >= USELESS_STEP_MIN_S && coincide {
            let booked = flag(BOOKED_FOR, &TimeLayout::of(&self.sources[0]).column);
            return Err(self
                .refuse_file(format!("{what}. Export exact times, or add {booked} if these are bookings")));
        }
        self.warn(&what);
        Ok(())
    }

    /// Warns of rounded recorded times, and sets those aside that are too coarse.
    fn check_rounded_drives(&mut self, trips: &mut [Trip]) {
        // A trip within one step has no time, and seems too fast.
        let recorded_ms = |trip: &Trip| {
            trip.timing.took_ms.ok().or((trip.timing.took_ms == Err(Untimed::TooFast)).then_some(0))
        };
        let times_ms: Vec<u64> = trips.iter().filter_map(recorded_ms).collect();
        let usual_s = median(times_ms.iter().map(|ms| *ms as f64 / 1e3)).unwrap_or_default();
        let Some(step_s) = rounding_step_s(times_ms) else { return };
        let what = format!("the recorded times are rounded to {} minutes", step_s / 60);
        let is_recorded = |role: &str| [DURATION, DROPPED].contains(&role);
        let is_chosen = self.format.columns.iter().any(|(role, name)| is_recorded(role) && !name.is_empty());
        let column =
            self.sources.iter().flat_map(|source| &source.columns).rfind(|column| is_recorded(column.name));
        match column.filter(|_| !is_chosen && step_s >= COARSE_STEP_MIN_S && usual_s < 2.0 * step_s as f64) {
            Some(column) => {
                self.warn(&format!(
                    "{what}, and are not used; {} uses them",
                    flag(column.name, &column.shown)
                ));
                let timed = trips.iter_mut().filter(|trip| recorded_ms(trip).is_some());
                timed.for_each(|trip| trip.timing.took_ms = Err(Untimed::Rounded));
            }
            None => self.warn(&what),
        }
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
            line: record.line,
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
