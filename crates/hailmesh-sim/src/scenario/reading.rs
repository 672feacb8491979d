//! A scenario from a user's tables, with what the tables call things and how they were read.

use std::io::Read;
use std::sync::Arc;

use super::files::RoadReading;
use super::left_out::RowFilter;
use super::period::HOUR_MS;
use super::places::Places;
use super::sheet::{Row, Sheet};
use super::trips::{self, TripFormat};
use super::{
    BOARDING_MS, DRAIN_MS, PATIENCE_MS, Scenario, ScenarioError, TABLE_LIMIT, TripRequest, VehicleStart,
};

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
}

impl From<Scenario> for Reading {
    fn from(scenario: Scenario) -> Self {
        Self { scenario, ids: Ids::default(), remarks: Vec::new() }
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
        RoadReading { roads, numbers, mut left_out }: RoadReading,
        (file, reader): (&str, impl Read),
        format: &TripFormat,
    ) -> Result<Self, ScenarioError> {
        let trips = trips::read(file, reader, &roads, format)?;
        let (requests, ids): (Vec<TripRequest>, _) = trips.requests.into_iter().unzip();
        left_out.extend(trips.left_out);
        let last_ms = requests.last().map_or(0, |request| request.t_ms);
        let scenario = Scenario {
            name: name.to_owned(),
            roads: Arc::new(roads),
            requests,
            vehicles: Vec::new(),
            hour_ms: (last_ms / HOUR_MS + 1) * HOUR_MS,
            drain_ms: DRAIN_MS,
            patience_ms: PATIENCE_MS,
            boarding_ms: BOARDING_MS,
            left_out,
        };
        let ids = Ids { requests: ids, vehicles: Vec::new(), junctions: numbers };
        Ok(Self { scenario, ids, remarks: trips.remarks })
    }

    /// Adds the cars of a table with the columns `lat` and `lon`, and perhaps `vehicle_id` and `seats`.
    ///
    /// # Errors
    /// When a column is missing, or most rows are wrong.
    pub fn with_cars(mut self, file: &str, reader: impl Read) -> Result<Self, ScenarioError> {
        let columns = [("lat", &["lat", "latitude"][..]), ("lon", &["lon", "lng", "longitude"])];
        let optional = [("vehicle_id", &["vehicle_id"][..]), ("seats", &["seats"])];
        let mut sheet = Sheet::open_spelled(file, reader, TABLE_LIMIT, &columns, &optional)?;
        let mut places = Places::new(file, &self.scenario.roads);
        let mut filter = RowFilter::default();
        while let Some(row) = sheet.next().transpose() {
            if let Some((car, id)) = filter.sift(row.and_then(|row| read_car(&row, &mut places)))? {
                self.scenario.vehicles.push(car);
                self.ids.vehicles.push(id);
            }
        }
        self.scenario.left_out.extend(filter.finish()?);
        self.remarks.extend(places.remark());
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

fn read_car(row: &Row<'_>, places: &mut Places<'_>) -> Result<(VehicleStart, String), ScenarioError> {
    let point = row.point("lat", "lon")?;
    let seats = if row.has("seats") { row.people("seats")? } else { DEFAULT_SEATS };
    let [junction] = places.junctions(row.line, [point])?;
    Ok((VehicleStart { point, junction, seats }, row.text("vehicle_id").to_owned()))
}
