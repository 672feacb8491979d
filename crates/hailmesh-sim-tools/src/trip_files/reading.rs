//! A scenario from a user's tables, with what the tables call things and how they were read.

use std::sync::Arc;

use hailmesh_sim::scenario::{
    BOARDING_MS, DRAIN_MS, Ids, Operations, PATIENCE_MS, RoadReading, Scenario, ScenarioError, TripRequest,
};
use hailmesh_sim::start_time::DAY_MS;

use super::hires::{self, RecordedTime};
use super::period::HOUR_MS;
use super::places::Geocoder;
use super::run_clock::RunClock;
use super::speeds::{self, TimeCheck};
use super::tables::TableFile;
use super::trips::{self, TripFormat};
use super::untimed::Untimed;

/// A scenario, and what else its tables say.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Reading {
    /// The scenario.
    pub scenario: Scenario,
    /// What the tables call its parts.
    pub ids: Ids,
    /// How the tables were read, and what was moved. [`Scenario::left_out`] has what was left out.
    pub remarks: Vec<String>,
    /// The shifts and bookings of the tables.
    pub operations: Operations,
    /// Simulated against recorded times, after [`Reading::with_recorded_times`].
    pub time_checks: Vec<TimeCheck>,
    clock: RunClock,
    /// Whether the times are in UTC, and no zone of the town is known.
    is_utc: bool,
    recorded: Vec<RecordedTime>,
    /// The number of rows that may be trips but cannot be used, and the fault of the first.
    unusable: Option<(u64, String)>,
    /// The fault of the first car that is left out.
    pub(super) unusable_car: Option<String>,
}

impl From<Scenario> for Reading {
    fn from(scenario: Scenario) -> Self {
        Self {
            scenario,
            ids: Ids::default(),
            remarks: Vec::new(),
            operations: Operations::default(),
            time_checks: Vec::new(),
            clock: RunClock::default(),
            is_utc: false,
            recorded: Vec::new(),
            unusable: None,
            unusable_car: None,
        }
    }
}

impl Reading {
    /// Reads trips onto roads; the geocoder finds their addresses. The scenario has no cars yet.
    ///
    /// # Errors
    /// When a column is missing or ambiguous, the dates are ambiguous, most rows are wrong, or the chosen days have
    /// no trip.
    pub fn of_trips(
        name: &str,
        RoadReading { roads, numbers, mut left_out }: RoadReading,
        tables: TableFile<'_>,
        format: &TripFormat,
        geocoder: Geocoder<'_>,
    ) -> Result<Self, ScenarioError> {
        let mut read = trips::read(tables, &roads, format, geocoder)?;
        let has_wrong_time = read.trips.iter().any(|trip| trip.timing.took_ms.is_err_and(Untimed::is_fault));
        read.say_rows_used(has_wrong_time);
        let requests: Vec<TripRequest> = read.trips.iter().map(|trip| trip.request).collect();
        let unusable = read.left_out.first().map(|first| (read.unusable_rows, first.example.clone()));
        left_out.extend(read.left_out);
        let last_ms = requests.last().map_or(0, |request| request.t_ms);
        let clock =
            RunClock::of(read.start, &Vec::from_iter(read.trips.iter().map(|trip| trip.timing.wanted)));
        let scenario = Scenario {
            name: name.to_owned(),
            roads: Arc::new(roads.with_clock(&clock.utc_offsets())),
            requests,
            vehicles: Vec::new(),
            hour_ms: (last_ms / HOUR_MS + 1) * HOUR_MS,
            drain_ms: DRAIN_MS,
            patience_ms: PATIENCE_MS,
            boarding_ms: BOARDING_MS,
            left_out,
        };
        let notices_ms = read.trips.iter().map(|trip| trip.timing.notice_ms).collect();
        let recorded = read
            .trips
            .iter()
            .map(|trip| RecordedTime {
                ms: trip.timing.took_ms,
                line: trip.line,
                leaves_map: trip.leaves_map,
            })
            .collect();
        let is_utc = read.clock.has_offsets() && read.start.offset_ms == 0 && format.time_zone.is_none();
        let (requests, times) = read.trips.into_iter().map(|trip| (trip.id, trip.time)).unzip();
        let ids = Ids { requests, vehicles: Vec::new(), junctions: numbers, times };
        let mut operations = Operations::default();
        operations.notices_ms = notices_ms;
        let remarks = read.remarks;
        let reading = Self { ids, remarks, operations, clock, is_utc, recorded, unusable, ..scenario.into() };
        format.days.map_or(Ok(()), |_| reading.require_zone("the days of --days"))?;
        Ok(reading)
    }

    /// Checks that the trips can show a fleet that serves this share of the customers.
    ///
    /// # Errors
    /// When a car is left out, or more trips cannot be used than that fleet may miss. Cancelled orders and other days do
    /// not count.
    pub fn check_usable(&self, served_share: f64) -> Result<(), ScenarioError> {
        if let Some(fault) = &self.unusable_car {
            let reason = format!("a car cannot be used, so correct or delete its row: {fault}");
            return Err(ScenarioError::Unreadable { file: self.scenario.name.clone(), reason });
        }
        let Some((unusable, first)) = &self.unusable else { return Ok(()) };
        let usable = self.scenario.requests.len() as u64;
        if usable as f64 / (usable + unusable) as f64 >= served_share {
            return Ok(());
        }
        let reason = format!(
            "{unusable} of {} trips cannot be used, which is more than the service level may miss. Correct or delete \
             their rows, such as {first}",
            usable + unusable
        );
        Err(ScenarioError::Unreadable { file: self.scenario.name.clone(), reason })
    }

    /// Refuses trips in UTC without the town's zone, on whose clocks `what` counts.
    pub(super) fn require_zone(&self, what: &str) -> Result<(), ScenarioError> {
        let reason = format!(
            "the trips' times are in UTC, but {what} count on the town's clocks: name its zone, as in --time-zone \
             Europe/Lisbon"
        );
        if self.is_utc {
            Err(ScenarioError::Unreadable { file: self.scenario.name.clone(), reason })
        } else {
            Ok(())
        }
    }

    /// The start of the run: in the file's own seconds, or in seconds since 1970. A time without an offset counts as UTC.
    #[must_use]
    pub const fn start_s(&self) -> i64 {
        self.clock.start.ms / 1_000
    }

    /// Gives the cars' tariff periods, on the file's clock.
    ///
    /// # Errors
    /// When there are periods, and the file's clock is UTC.
    pub fn set_periods(&mut self, periods: &[hailmesh_types::Period]) -> Result<(), ScenarioError> {
        if !periods.is_empty() {
            self.require_zone("the periods of the prices")?;
        }
        self.operations.set_periods(periods, self.clock.with_weekdays().utc_offsets());
        Ok(())
    }

    /// The hour of the day at which the run starts, on the file's clock.
    #[must_use]
    pub const fn start_hour(&self) -> u64 {
        (self.clock.start.ms + self.clock.start.offset_ms).rem_euclid(DAY_MS).unsigned_abs() / HOUR_MS
    }

    /// Compares the times of the roads with the recorded ones of half of the trips, if there are any. With `sets_speeds`,
    /// the other half first sets the speeds. A trip whose time no drive explains then keeps its car for that time.
    ///
    /// # Errors
    /// None at present.
    pub fn with_recorded_times(mut self, sets_speeds: bool) -> Result<Self, ScenarioError> {
        self.compare_speeds(sets_speeds);
        self.operations.hires_ms = hires::extra_times_ms(&self.scenario, &self.recorded);
        Ok(self)
    }

    fn compare_speeds(&mut self, sets_speeds: bool) {
        if self.recorded.iter().all(|time| time.ms == Err(Untimed::NoTime)) {
            return;
        }
        let ([setting, checking], untimed) = speeds::halves(&self.scenario, &self.recorded);
        if !untimed.is_empty() {
            let warning = if untimed.has_fault() { "warning: " } else { "" };
            self.remarks.push(format!("{warning}these trips run, but tell no speed: {untimed}"));
        }
        if checking.is_empty() {
            self.remarks.push("warning: too few recorded times fit the map to set its speeds".to_owned());
            return;
        }
        speeds::fit(&mut self.scenario, &setting, self.clock.utc_offsets(), sets_speeds);
        if sets_speeds {
            self.remarks
                .push("the recorded times of every second trip set the speeds, by hour and place".to_owned());
        }
        self.time_checks = speeds::check(&self.scenario, &checking);
        let checks: Vec<String> = self.time_checks.iter().map(ToString::to_string).collect();
        self.remarks.push(format!(
            "simulated against recorded times, of trips that set no speed: {}",
            checks.join(", ")
        ));
    }
}
