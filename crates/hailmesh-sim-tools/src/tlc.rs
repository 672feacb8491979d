//! Trip records of the New York City Taxi and Limousine Commission with coordinates
//! (yellow and green cabs until June 2016).

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::io::Read;

use hailmesh_sim::import::Area;
use hailmesh_sim::quoted::quoted;
use hailmesh_sim::scenario::sheet::{Row, Sheet};
use hailmesh_sim::scenario::{DEFAULT_SEATS, LeftOut, ScenarioError};
use hailmesh_types::{FileLimit, GeoPoint};
use jiff::civil::DateTime;
use jiff::{SignedDuration, Unit};
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;

use crate::trip_files::{DateOrder, RowFilter, Written};

/// The largest file of trip records: a month of New York's yellow cabs has less than 3 GiB.
pub const TRIPS_LIMIT: FileLimit = FileLimit::mib(8_192);

/// Which trips to take.
#[derive(Debug, Clone, PartialEq)]
pub struct Window {
    /// The first moment, local time such as `2013-11-18T16:00:00` or `2013-11-18 16:00`;
    /// none: the full hour of the earliest trip.
    pub from: Option<String>,
    /// The length of the window, hours, 1 to 168.
    pub hours: u32,
    /// Trips that begin or end elsewhere are skipped.
    pub area: Option<Area>,
    /// Seed of the order of the cars.
    pub seed: u64,
}

impl Default for Window {
    /// The first hour, everywhere.
    fn default() -> Self {
        Self { from: None, hours: 1, area: None, seed: 0 }
    }
}

/// The files of the demand, as text, and what they are made of.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TripFiles {
    /// `requests.csv`: the trips of the window by time.
    pub requests: String,
    /// `vehicles.csv`: a car for each cab that ends a trip in the window, where it does so
    /// first; for records that do not name the cab, a car for each trip. In random order.
    pub vehicles: String,
    /// Trips taken.
    pub trips: u64,
    /// Cars made.
    pub cars: u64,
    /// The first moment of the window.
    pub from: String,
    /// Trips not taken.
    pub skipped: Skipped,
    /// Rows that are no trips, by reason.
    pub left_out: Vec<LeftOut>,
    /// A warning, if no date of the file shows that its month comes first.
    pub warning: Option<String>,
}

/// Trips that were not taken, by reason.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Skipped {
    /// Trips with an end at 0,0: the meter had no position.
    pub without_position: u64,
    /// Trips that began before or after the window.
    pub other_time: u64,
    /// Trips that began or ended outside of the area.
    pub other_place: u64,
}

const COLUMNS: [(&str, &[&str]); 7] = [
    (
        "pickup_datetime",
        &["pickup_datetime", "tpep_pickup_datetime", "lpep_pickup_datetime", "trip_pickup_datetime"],
    ),
    (
        "dropoff_datetime",
        &["dropoff_datetime", "tpep_dropoff_datetime", "lpep_dropoff_datetime", "trip_dropoff_datetime"],
    ),
    ("pickup_longitude", &["pickup_longitude", "start_lon"]),
    ("pickup_latitude", &["pickup_latitude", "start_lat"]),
    ("dropoff_longitude", &["dropoff_longitude", "end_lon"]),
    ("dropoff_latitude", &["dropoff_latitude", "end_lat"]),
    ("passenger_count", &["passenger_count"]),
];
/// The cab: only the records of 2010 to 2013 name it.
const CAB_COLUMN: (&str, &[&str]) = ("medallion", &["medallion"]);
const EXPECTED_TIME: &str = "a local time such as 2013-11-18 16:00:00 or 11/18/2013 04:00:00 PM";
const MAX_HOURS: u32 = 168;

struct Trip {
    pickup: DateTime,
    dropoff: DateTime,
    from: GeoPoint,
    to: GeoPoint,
    party: u8,
    /// The cab's name, or a number of its own where there is none.
    cab: String,
}

/// What the dates of a file show about the order of month and day.
#[derive(Default)]
struct Dates {
    /// About the first date that can be read in both orders.
    warning: Option<String>,
    is_month_first: bool,
}

impl Dates {
    fn note(&mut self, row: &Row<'_>, read: DateTime) {
        let written = row.text("pickup_datetime");
        let Some(date) = Written::read(written) else { return };
        self.is_month_first |= date.shown_order() == Some(DateOrder::MonthFirst);
        if self.warning.is_none() && date.is_ambiguous() {
            self.warning = Some(format!(
                "{}, line {}: \"{}\" is read with the month first, as {}; if the day comes first, save the \
                 times as YYYY-MM-DD",
                row.file,
                row.line,
                quoted(written),
                read.date()
            ));
        }
    }
}

/// The trips that may matter to a window. A month of records does not fit into memory.
struct Candidates {
    /// The first moment of the window. If none is given, it moves to the hour of the earliest trip so far.
    from: Option<DateTime>,
    is_given: bool,
    length: SignedDuration,
    trips: Vec<Trip>,
    dropped: u64,
}

impl Candidates {
    fn new(from: Option<DateTime>, hours: u32) -> Self {
        let length = SignedDuration::from_hours(hours.into());
        Self { from, is_given: from.is_some(), length, trips: Vec::new(), dropped: 0 }
    }

    fn add(&mut self, trip: Trip) {
        if !self.is_given && self.from.is_none_or(|from| trip.pickup < from) {
            self.from = Some(trip.pickup.date().at(trip.pickup.hour(), 0, 0, 0));
        }
        // Unneeded trips are dropped before the list would have to grow.
        if let Some(from) = self.from.filter(|_| self.trips.len() == self.trips.capacity()) {
            let before = self.trips.len();
            self.trips.retain(|trip| {
                trip.pickup.duration_since(from) < self.length && trip.pickup.max(trip.dropoff) >= from
            });
            self.dropped += (before - self.trips.len()) as u64;
            self.trips.reserve(self.trips.len());
        }
        self.trips.push(trip);
    }
}

/// Takes the trips of a window from trip records. Rows may be in any order; their times
/// are taken as they are written, in whole seconds. A row with a value that is not a time,
/// a number or a position on the globe is left out and counted.
///
/// # Errors
/// When a column is missing, most rows are wrong, the window is out of range, or no trip is
/// in it.
pub fn trips(file: &str, reader: impl Read, window: &Window) -> Result<TripFiles, ScenarioError> {
    if !(1..=MAX_HOURS).contains(&window.hours) {
        return Err(parameter("hours", &window.hours.to_string(), "1 to 168"));
    }
    let wanted = match &window.from {
        Some(text) => Some(time(text).ok_or_else(|| parameter("from", text, EXPECTED_TIME))?),
        None => None,
    };
    let mut skipped = Skipped::default();
    let mut candidates = Candidates::new(wanted, window.hours);
    let mut sheet =
        Sheet::open_spelled(file, reader, TRIPS_LIMIT, &COLUMNS, &[CAB_COLUMN]).map_err(explain)?;
    let mut sieve = RowFilter::default();
    let mut exchanged = 0_u64;
    let mut dates = Dates::default();
    let mut read = |row: &Row<'_>| read(row).inspect(|trip| dates.note(row, trip.pickup));
    while let Some(trip) =
        sheet.next_row().and_then(|row| row.as_ref().map(&mut read).transpose()).transpose()
    {
        let Some(trip) = sieve.sift(trip)? else { continue };
        if [trip.from, trip.to].iter().any(|point| point.lat_e7() == 0 && point.lon_e7() == 0) {
            skipped.without_position += 1;
        } else if window.area.is_some_and(|area| !area.contains(trip.from) || !area.contains(trip.to)) {
            skipped.other_place += 1;
            let is_inside = |point: GeoPoint| {
                point.swapped().is_some_and(|point| window.area.is_some_and(|area| area.contains(point)))
            };
            exchanged += u64::from(is_inside(trip.from) && is_inside(trip.to));
        } else {
            candidates.add(trip);
        }
    }
    let left_out = sieve.finish()?;
    let Candidates { from, mut trips, dropped, .. } = candidates;
    skipped.other_time = dropped;
    trips.sort_by_key(|trip| trip.pickup);
    let nothing = || {
        let Skipped { without_position, other_place, other_time } = skipped;
        let mut reason = format!(
            "no trip in the window; {without_position} have no position, {other_place} are elsewhere, \
             {} at other times",
            other_time + trips.len() as u64
        );
        if exchanged > 0 {
            let _ = write!(reason, "; {exchanged} would be here with latitude and longitude exchanged");
        }
        ScenarioError::Nothing { file: file.to_owned(), reason }
    };
    let from = from.ok_or_else(nothing)?;
    let length_s = f64::from(window.hours) * 3_600.0;
    let since = |at: DateTime| (at - from).total((Unit::Second, from)).unwrap_or(f64::NAN);
    if !trips.iter().any(|trip| (0.0..length_s).contains(&since(trip.pickup))) {
        return Err(nothing());
    }
    let mut requests = "request_id,t_s,o_lat,o_lon,d_lat,d_lon,passengers\n".to_owned();
    let mut taken = 0;
    for trip in &trips {
        let t_s = since(trip.pickup);
        if (0.0..length_s).contains(&t_s) {
            let (from, to) = (trip.from, trip.to);
            let (o_lat, o_lon, d_lat, d_lon) = (from.lat(), from.lon(), to.lat(), to.lon());
            let _ = writeln!(requests, "{taken},{t_s},{o_lat},{o_lon},{d_lat},{d_lon},{}", trip.party);
            taken += 1;
        } else {
            skipped.other_time += 1;
        }
    }
    trips.retain(|trip| (0.0..length_s).contains(&since(trip.dropoff)) || since(trip.pickup) >= 0.0);
    trips.retain(|trip| since(trip.pickup) < length_s);
    trips.sort_by_key(|trip| trip.dropoff);
    let mut seats: BTreeMap<&str, u8> = BTreeMap::new();
    for trip in &trips {
        let seats = seats.entry(&trip.cab).or_insert(DEFAULT_SEATS);
        *seats = trip.party.max(*seats);
    }
    let mut seen = BTreeSet::new();
    let mut cars: Vec<&Trip> = trips.iter().filter(|trip| seen.insert(&trip.cab)).collect();
    shuffle(&mut cars, window.seed);
    let mut vehicles = "vehicle_id,available_from_s,lat,lon,seats\n".to_owned();
    for (number, car) in cars.iter().enumerate() {
        let (lat, lon) = (car.to.lat(), car.to.lon());
        let seats = seats[car.cab.as_str()];
        let _ = writeln!(vehicles, "{number},{},{lat},{lon},{seats}", since(car.dropoff));
    }
    let cars = cars.len() as u64;
    let warning = dates.warning.filter(|_| !dates.is_month_first);
    Ok(TripFiles {
        requests,
        vehicles,
        trips: taken,
        cars,
        from: from.to_string(),
        skipped,
        left_out,
        warning,
    })
}

/// Later records name zones, and people will try them.
fn explain(error: ScenarioError) -> ScenarioError {
    match error {
        ScenarioError::MissingColumn { file, found, .. } if found.contains("locationid") => {
            let reason =
                "these records name taxi zones and not places: those until June 2016 have coordinates";
            ScenarioError::Nothing { file, reason: reason.to_owned() }
        }
        error => error,
    }
}

fn read(row: &Row<'_>) -> Result<Trip, ScenarioError> {
    let at = |column| time(row.text(column)).ok_or_else(|| row.refuse(column, EXPECTED_TIME));
    let party = row.party("passenger_count")?;
    let cab = row.text(CAB_COLUMN.0);
    Ok(Trip {
        pickup: at("pickup_datetime")?,
        dropoff: at("dropoff_datetime")?,
        from: row.point("pickup_latitude", "pickup_longitude")?,
        to: row.point("dropoff_latitude", "dropoff_longitude")?,
        party,
        cab: if cab.is_empty() { format!("line {}", row.line) } else { cab.to_owned() },
    })
}

/// A time on the writer's clock, or the midnight of a date. The Commission writes the month first.
fn time(text: &str) -> Option<DateTime> {
    Written::read(text).map_or_else(|| text.parse().ok(), |written| written.local(DateOrder::MonthFirst))
}

/// Fisher and Yates.
fn shuffle<T>(list: &mut [T], seed: u64) {
    let mut rng = ChaCha8Rng::seed_from_u64(seed);
    for last in (1..list.len()).rev() {
        list.swap(last, rng.random_range(0..=last));
    }
}

fn parameter(parameter: &str, value: &str, expected: &str) -> ScenarioError {
    ScenarioError::Parameter {
        parameter: parameter.to_owned(),
        value: value.to_owned(),
        expected: expected.to_owned(),
    }
}

#[cfg(test)]
mod tests;
