//! The cars for a user's trips: those of a table, or made-up ones.

use std::collections::BTreeMap;

use hailmesh_sim::quoted::counted;
use hailmesh_sim::scenario::sheet::{Row, Sheet};
use hailmesh_sim::scenario::{DEFAULT_SEATS, Scenario, ScenarioError, Shift, TABLE_LIMIT, VehicleStart};
use hailmesh_sim::start_time::DAY_MS;

use super::period::HOUR_MS;
use super::places::Places;
use super::reading::Reading;
use super::row_filter::RowFilter;
use super::tables::{Table, TableError, TableFile};
use super::{dates, field};

/// Large cars are so many times as common as large parties, because they also take other trips.
const LARGE_CAR_FACTOR: u64 = 3;
/// How files name the column of a car's seats, and that of its id. The first name counts before the others.
const SEATS_NAMES: &[&str] = &[
    "seats",
    "capacity",
    "seat_capacity",
    "seating_capacity",
    "passenger_capacity",
    "passengers",
    "max_passengers",
    "pax",
];
const ID_NAMES: &[&str] = &["vehicle_id", "vehicleid", "car_id", "carid", "taxi_id", "taxiid", "cab_id"];

/// Whether four seats suffice for less than this share of the trips.
pub(super) fn needs_large_cars(scenario: &Scenario, share: f64) -> bool {
    let seated = scenario.requests.iter().filter(|request| request.party <= DEFAULT_SEATS).count();
    (seated as f64) < share * scenario.requests.len() as f64
}

impl Reading {
    /// Adds the cars of a table with the columns `lat` and `lon`, and perhaps `vehicle_id`, `seats`, `shift_start`
    /// and `shift_end`.
    ///
    /// # Errors
    /// When a column is missing, most rows are wrong, a shift cannot be read, one car has two rows for the same time, or
    /// there are shifts and the trips are in UTC.
    pub fn with_cars(mut self, tables: TableFile<'_>) -> Result<Self, ScenarioError> {
        let mut warnings = Vec::new();
        tables.read_each(&[], &mut warnings, |label, table| self.add_cars(label, table))?;
        if self.operations.shifts.iter().any(Option::is_some) {
            self.require_zone("shifts")?;
        }
        self.remarks.extend(warnings);
        Ok(self)
    }

    /// Adds the cars of one table, or none after an error.
    fn add_cars(&mut self, file: &str, table: Table<'_>) -> Result<(), TableError> {
        let columns = [("lat", &["lat", "latitude"][..]), ("lon", &["lon", "lng", "longitude"])];
        let optional = [
            ("vehicle_id", ID_NAMES),
            ("id", &["id"]),
            ("seats", SEATS_NAMES),
            ("shift_start", &["shift_start"]),
            ("shift_end", &["shift_end"]),
        ];
        let mut sheet = Sheet::of_table(file, table.into_text(), TABLE_LIMIT, &columns, &optional)
            .map_err(TableError::Unrelated)?;
        let has_shifts = sheet.columns().iter().any(|column| column.name.starts_with("shift_"));
        if let Some(column) = sheet.survey(field::first_like_shift).filter(|_| !has_shifts) {
            let reason = format!(
                "\"{column}\" looks like a shift, and is not read: name the columns shift_start and shift_end, or delete it"
            );
            return Err(ScenarioError::Unreadable { file: file.to_owned(), reason }.into());
        }
        let has_seats = sheet.columns().iter().any(|column| column.name == "seats");
        if let Some(column) = sheet.survey(field::first_like_seats).filter(|_| !has_seats) {
            let reason = format!(
                "\"{column}\" looks like seats, and is not read: name the column seats, or delete it"
            );
            return Err(ScenarioError::Unreadable { file: file.to_owned(), reason }.into());
        }
        let notable = sheet.survey(field::notable);
        let start_hour = self.start_hour();
        let mut cars = Vec::new();
        self.operations.shifts.resize(self.scenario.vehicles.len(), None);
        let mut places = Places::new(file, &self.scenario.roads);
        let mut filter = RowFilter::default();
        let mut roster = Roster::default();
        for (id, shift) in self.ids.vehicles.iter().zip(&self.operations.shifts) {
            roster.add(id, *shift);
        }
        while let Some(row) = sheet.next_row().transpose() {
            let read = row.and_then(|row| {
                let shift = read_shift(&row, start_hour);
                Ok((read_car(&row, &mut places)?, shift.and_then(|shift| roster.add_row(&row, shift))))
            });
            cars.extend(filter.sift(read)?);
        }
        let left_out = filter.finish()?;
        let shifts: Vec<_> = cars.iter().map(|(_, shift)| shift.clone()).collect::<Result<_, _>>()?;
        self.unusable_car = self.unusable_car.take().or(left_out.first().map(|rows| rows.example.clone()));
        self.scenario.left_out.extend(left_out);
        self.operations.shifts.extend(shifts);
        for ((car, id), _) in cars {
            self.scenario.vehicles.push(car);
            self.ids.vehicles.push(id);
        }
        self.remarks.extend(places.remarks());
        self.remarks.extend(field::unused_remark(file, &notable, &Vec::from_iter(sheet.columns())));
        Ok(())
    }

    /// Adds cars at pickups that are spread over the whole demand. A smaller fleet has the first cars of a larger one.
    /// The cars have four seats, and some have more if four suffice for less than this share of the trips.
    #[must_use]
    pub fn with_placed_cars(mut self, count: u32, share: f64) -> Self {
        use std::f64::consts::GOLDEN_RATIO;
        let requests = &self.scenario.requests;
        let mut parties: Vec<u8> = requests.iter().map(|request| request.party).collect();
        if !needs_large_cars(&self.scenario, share) {
            parties.fill(DEFAULT_SEATS);
        }
        parties.sort_unstable_by(|left, right| right.cmp(left));
        let car = |number: u32| {
            let request = requests
                .get(((f64::from(number) * GOLDEN_RATIO).fract() * requests.len() as f64) as usize)?;
            // Reversed bits spread any first cars evenly over the largest parties.
            let rank = ((u64::from((number - 1).reverse_bits()) * parties.len() as u64) >> u32::BITS)
                / LARGE_CAR_FACTOR;
            let seats = parties[rank as usize].max(DEFAULT_SEATS);
            Some(VehicleStart { point: request.from, junction: request.from_junction, seats })
        };
        self.scenario.vehicles.extend((1..=count).filter_map(car));
        let more = if parties.first() > Some(&DEFAULT_SEATS) { " or more" } else { "" };
        self.remarks
            .push(format!("the cars have {DEFAULT_SEATS} seats{more}, and start at pickups of the trips"));
        self
    }

    /// Which hours the cars work, and how many trips lie outside all shifts.
    pub(crate) fn working_hours_in_words(&self) -> String {
        let shifts = &self.operations.shifts;
        if shifts.iter().all(Option::is_none) {
            return "All cars work 24 hours a day.".to_owned();
        }
        let time = |ms: i64| {
            let minutes = (ms + (self.start_hour() * HOUR_MS).cast_signed()).rem_euclid(DAY_MS) / 60_000;
            format!("{:02}:{:02}", minutes / 60, minutes % 60)
        };
        let span = |shift: Shift| {
            format!("from {} to {}", time(shift.start_ms), time(shift.start_ms + shift.length_ms))
        };
        let mut counts = BTreeMap::new();
        for shift in shifts {
            *counts.entry(shift.map_or_else(|| "all day".to_owned(), span)).or_insert(0) += 1;
        }
        let parts: Vec<String> =
            counts.iter().map(|(hours, count)| format!("{} {hours}", counted(*count, "car"))).collect();
        let is_covered = |at_ms| (0..).take(shifts.len()).any(|car| self.operations.works(car, at_ms));
        let text = format!("Shifts: {}.", parts.join(", "));
        match self.scenario.requests.iter().filter(|trip| !is_covered(trip.t_ms)).count() {
            0 => text,
            count => format!("{text} No car works at the time of {}.", counted(count as u64, "trip")),
        }
    }
}

/// The shifts of each car that has an id. A car without a shift always works.
#[derive(Default)]
struct Roster(BTreeMap<String, Vec<Option<Shift>>>);

impl Roster {
    /// Notes a shift of a car. Returns whether the car was free for all of it.
    fn add(&mut self, id: &str, shift: Option<Shift>) -> bool {
        if id.is_empty() {
            return true;
        }
        let starts_in =
            |own: Shift, other: Shift| (own.start_ms - other.start_ms).rem_euclid(DAY_MS) < other.length_ms;
        let is_apart = |known: &Option<Shift>| {
            known.zip(shift).is_some_and(|(known, new)| !starts_in(known, new) && !starts_in(new, known))
        };
        let shifts = self.0.entry(id.to_owned()).or_default();
        let is_free = shifts.iter().all(is_apart);
        shifts.push(shift);
        is_free
    }

    /// Notes the shift of a row, and refuses one that would make two cars of one.
    fn add_row(&mut self, row: &Row<'_>, shift: Option<Shift>) -> Result<Option<Shift>, ScenarioError> {
        let column = id_column(row);
        let expected = "an id that no earlier row has: keep one row for each car, or give its rows shifts that do not overlap";
        if self.add(row.text(column), shift) { Ok(shift) } else { Err(row.refuse(column, expected)) }
    }
}

/// Beside a car's id, a plain `id` is that of the row.
fn id_column(row: &Row<'_>) -> &'static str {
    if row.has("vehicle_id") { "vehicle_id" } else { "id" }
}

fn read_car(row: &Row<'_>, places: &mut Places<'_>) -> Result<(VehicleStart, String), ScenarioError> {
    let point = row.point("lat", "lon")?;
    let seats = if row.has("seats") { row.people("seats")? } else { DEFAULT_SEATS };
    let [junction] = places.junctions(row, [point])?;
    Ok((VehicleStart { point, junction, seats }, row.text(id_column(row)).to_owned()))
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
