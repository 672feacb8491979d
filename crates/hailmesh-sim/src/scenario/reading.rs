//! A scenario from a user's tables, with what the tables call things and how they were read.

use std::io::Read;
use std::sync::Arc;

use super::files::RoadReading;
use super::left_out::RowFilter;
use super::operations::{Operations, Shift};
use super::period::{DAY_MS, HOUR_MS, Instant};
use super::places::{Geocoder, Places};
use super::sheet::{Row, Sheet};
use super::speeds::{self, TimeCheck};
use super::trips::{self, TripFormat};
use super::{
    BOARDING_MS, DRAIN_MS, PATIENCE_MS, Scenario, ScenarioError, TABLE_LIMIT, TripRequest, VehicleStart,
};
use super::{columns, dates};

/// The seats of a car of which no file says otherwise.
pub(crate) const DEFAULT_SEATS: u8 = 4;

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
    start: Instant,
    /// What each request took from its pickup to its destination.
    recorded_ms: Vec<Option<u64>>,
}

/// What tables call the parts of a scenario, in the scenario's order. A list is empty where there is no table.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Ids {
    /// The `request_id` of each request.
    pub requests: Vec<String>,
    /// The `vehicle_id` of each car.
    pub vehicles: Vec<String>,
    /// The `node` of each junction.
    pub junctions: Vec<u64>,
    /// The time of each request on the file's clock, or in the file's seconds.
    pub times: Vec<String>,
}

impl From<Scenario> for Reading {
    fn from(scenario: Scenario) -> Self {
        Self {
            scenario,
            ids: Ids::default(),
            remarks: Vec::new(),
            operations: Operations::default(),
            time_checks: Vec::new(),
            start: Instant::default(),
            recorded_ms: Vec::new(),
        }
    }
}

impl Reading {
    /// Reads trips onto roads; `file` names the table in errors. The scenario has no cars yet.
    ///
    /// # Errors
    /// When a column is missing or ambiguous, the dates are ambiguous, most rows are wrong, or the chosen days have
    /// no trip.
    pub fn of_trips(
        name: &str,
        roads: RoadReading,
        table: (&str, impl Read),
        format: &TripFormat,
    ) -> Result<Self, ScenarioError> {
        Self::of_trips_with(name, roads, table, format, &|_| None)
    }

    /// [`Reading::of_trips`] for a table that may have addresses.
    ///
    /// # Errors
    /// As there.
    pub fn of_trips_with(
        name: &str,
        RoadReading { roads, numbers, mut left_out }: RoadReading,
        (file, reader): (&str, impl Read),
        format: &TripFormat,
        geocoder: Geocoder<'_>,
    ) -> Result<Self, ScenarioError> {
        let read = trips::read(file, reader, &roads, format, geocoder)?;
        let requests: Vec<TripRequest> = read.trips.iter().map(|trip| trip.request).collect();
        left_out.extend(read.left_out);
        let last_ms = requests.last().map_or(0, |request| request.t_ms);
        let scenario = Scenario {
            name: name.to_owned(),
            roads: Arc::new(roads.with_clock(&clock_of_run(read.start))),
            requests,
            vehicles: Vec::new(),
            hour_ms: (last_ms / HOUR_MS + 1) * HOUR_MS,
            drain_ms: DRAIN_MS,
            patience_ms: PATIENCE_MS,
            boarding_ms: BOARDING_MS,
            left_out,
        };
        let (notices_ms, recorded_ms) =
            read.trips.iter().map(|trip| (trip.timing.notice_ms, trip.timing.took_ms)).unzip();
        let (requests, times) = read.trips.into_iter().map(|trip| (trip.id, trip.time)).unzip();
        let ids = Ids { requests, vehicles: Vec::new(), junctions: numbers, times };
        let operations = Operations { notices_ms, ..Operations::default() };
        Ok(Self { ids, remarks: read.remarks, operations, start: read.start, recorded_ms, ..scenario.into() })
    }

    /// The start of the run: in the file's own seconds, or in seconds since 1970. A time without an offset counts as UTC.
    #[must_use]
    pub const fn start_s(&self) -> i64 {
        self.start.ms / 1_000
    }

    /// The hour of the day at which the run starts, on the file's clock.
    #[must_use]
    pub const fn start_hour(&self) -> u64 {
        (self.start.ms + self.start.offset_ms).rem_euclid(DAY_MS).unsigned_abs() / HOUR_MS
    }

    /// Compares the times of the roads with the recorded ones of half of the trips, if there are any. With `sets_speeds`,
    /// the other half first sets the speeds.
    ///
    /// # Errors
    /// None at present.
    pub fn with_recorded_times(mut self, sets_speeds: bool) -> Result<Self, ScenarioError> {
        let [setting, checking] = speeds::halves(&self.scenario, &self.recorded_ms);
        if checking.is_empty() {
            let is_recorded = self.recorded_ms.iter().any(Option::is_some);
            self.remarks.extend(
                is_recorded
                    .then(|| "warning: too few recorded times fit the map to set its speeds".to_owned()),
            );
            return Ok(self);
        }
        speeds::fit(&mut self.scenario, &setting, clock_of_run(self.start), sets_speeds);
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
        Ok(self)
    }

    /// Adds the cars of a table with the columns `lat` and `lon`, and perhaps `vehicle_id`, `seats`, `shift_start`
    /// and `shift_end`.
    ///
    /// # Errors
    /// When a column is missing, or most rows are wrong.
    pub fn with_cars(mut self, file: &str, reader: impl Read) -> Result<Self, ScenarioError> {
        let columns = [("lat", &["lat", "latitude"][..]), ("lon", &["lon", "lng", "longitude"])];
        let optional = [
            ("vehicle_id", &["vehicle_id"][..]),
            ("seats", &["seats"]),
            ("shift_start", &["shift_start"]),
            ("shift_end", &["shift_end"]),
        ];
        let mut sheet = Sheet::open_spelled(file, reader, TABLE_LIMIT, &columns, &optional)?;
        let notable = sheet.survey(columns::notable);
        let start_hour = self.start_hour();
        let mut unread_shift = None;
        self.operations.shifts.resize(self.scenario.vehicles.len(), None);
        let mut places = Places::new(file, &self.scenario.roads);
        let mut filter = RowFilter::default();
        while let Some(row) = sheet.next().transpose() {
            let read = row.and_then(|row| Ok((read_car(&row, &mut places)?, read_shift(&row, start_hour))));
            if let Some(((car, id), shift)) = filter.sift(read)? {
                self.operations.shifts.push(shift.clone().unwrap_or_default());
                unread_shift = unread_shift.or(shift.err());
                self.scenario.vehicles.push(car);
                self.ids.vehicles.push(id);
            }
        }
        self.scenario.left_out.extend(filter.finish()?);
        self.remarks.extend(places.remarks());
        self.remarks.extend(
            unread_shift
                .map(|error| format!("warning: a car always works if its shift cannot be read: {error}")),
        );
        self.remarks.extend(columns::unused_remark(file, &notable, &Vec::from_iter(sheet.columns())));
        Ok(self)
    }

    /// Adds cars at pickups that are spread over the whole demand. A smaller fleet has the first cars of a larger one.
    #[must_use]
    pub fn with_placed_cars(mut self, count: u32) -> Self {
        const GOLDEN_RATIO: f64 = 1.618_033_988_749_895;
        let requests = &self.scenario.requests;
        let car = |number: u32| {
            let request = requests
                .get(((f64::from(number) * GOLDEN_RATIO).fract() * requests.len() as f64) as usize)?;
            Some(VehicleStart { point: request.from, junction: request.from_junction, seats: DEFAULT_SEATS })
        };
        self.scenario.vehicles.extend((1..=count).filter_map(car));
        self.remarks.push(format!("the cars have {DEFAULT_SEATS} seats, and start at pickups of the trips"));
        self
    }
}

/// The offset that turns the time of simulated clocks into that of a file whose run begins at `start`.
fn clock_of_run(start: Instant) -> Vec<(i64, i64)> {
    vec![(0, (start.ms + start.offset_ms - crate::city::timestamp(0).as_millis().cast_signed()) / 1_000)]
}

fn read_car(row: &Row<'_>, places: &mut Places<'_>) -> Result<(VehicleStart, String), ScenarioError> {
    let point = row.point("lat", "lon")?;
    let seats = if row.has("seats") { row.people("seats")? } else { DEFAULT_SEATS };
    let [junction] = places.junctions(row.line, [point])?;
    Ok((VehicleStart { point, junction, seats }, row.text("vehicle_id").to_owned()))
}

/// The shift of a car in a run that starts at this hour of the day; none if the car always works.
fn read_shift(row: &Row<'_>, start_hour: u64) -> Result<Option<Shift>, ScenarioError> {
    if row.text("shift_start").is_empty() && row.text("shift_end").is_empty() {
        return Ok(None);
    }
    let read_ms = |column: &str| {
        let hours = || row.whole(column, 0, 24).ok().map(|hours| hours as f64 * 3_600.0);
        let seconds = dates::seconds_of_day(row.text(column)).or_else(hours);
        seconds
            .map(|seconds| seconds as i64 * 1_000)
            .ok_or_else(|| row.refuse(column, "a time of day such as 06:00"))
    };
    let start_ms = read_ms("shift_start")?;
    let length_ms = (read_ms("shift_end")? - start_ms).rem_euclid(DAY_MS);
    Ok((length_ms > 0)
        .then_some(Shift { start_ms: start_ms - (start_hour * HOUR_MS).cast_signed(), length_ms }))
}
