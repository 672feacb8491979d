//! Who wants to go where, and which cars there are.
//!
//! A [`Scenario`] comes from a synthetic [`GridCity`], or from tables that `hailmesh-sim-tools` reads. A TOML
//! [`Description`] names one of them. Nothing here opens a file: readers are arguments, and names are given only for
//! error messages.

mod calls;
mod description;
mod error;
mod files;
mod form;
mod grid;
mod left_out;
mod lines;
mod number;
mod operations;
pub mod sheet;
pub mod stands;

use std::sync::Arc;

use hailmesh_types::{FileLimit, GeoPoint};

use crate::roads::{Junction, Knowledge, KnowledgeError, Roads, RoadsError};

pub use calls::CALL_LEAD_MAX_MS;
pub use description::{Description, Prices, Source};
pub use error::ScenarioError;
pub use files::{EDGES, NODES, REQUESTS, RoadReading, VEHICLES, path};
pub use grid::{Centre, GridCity};
pub use left_out::LeftOut;
pub use operations::{Operations, Shift};

pub(crate) use calls::Calls;
pub(crate) use form::not_pbf;
pub(crate) use lines::Limited;
pub(crate) use operations::RETURN_DELAY_MS;

/// The size limit of each of the four files of a scenario folder.
pub const TABLE_LIMIT: FileLimit = FileLimit::mib(2_048);
/// The size limit of a [`Description`].
pub const DESCRIPTION_LIMIT: FileLimit = FileLimit::kib(256);

/// How long a request waits before it is lost, unless a description says otherwise.
pub const PATIENCE_MS: u64 = 600_000;
/// How long boarding takes, unless a description says otherwise.
pub const BOARDING_MS: u64 = 30_000;
/// How long a run goes on after the demand ends, unless a description says otherwise.
pub const DRAIN_MS: u64 = 600_000;
/// The seats of a car of which no file says otherwise.
pub const DEFAULT_SEATS: u8 = 4;
/// A place farther from every junction is not on these roads, metres. Nearer ones are served
/// by nodes and dispatchers alike; from far away nodes hear nothing of each other, while a
/// dispatcher would pick all of them up at the edge of the city.
pub const SNAP_DISTANCE_MAX_M: f64 = 5_000.0;

/// A request for a ride.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TripRequest {
    /// The time of the request, milliseconds after the start of the run.
    pub t_ms: u64,
    /// The pickup.
    pub from: GeoPoint,
    /// The destination.
    pub to: GeoPoint,
    /// The junction nearest to `from`: where the car picks up.
    pub from_junction: Junction,
    /// The junction nearest to `to`.
    pub to_junction: Junction,
    /// The number of passengers, at least 1.
    pub party: u8,
}

/// A car and where it stands, idle, at the start of the run.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct VehicleStart {
    /// The car's position at the start.
    pub point: GeoPoint,
    /// The junction nearest to the car's start.
    pub junction: Junction,
    /// Seats for riders, at least 1.
    pub seats: u8,
}

impl VehicleStart {
    /// Whether the car has enough seats.
    #[must_use]
    pub const fn has_seats_for(&self, request: &TripRequest) -> bool {
        self.seats >= request.party
    }
}

/// What tables call the parts of a scenario, in the scenario's order. A list is empty where there is no table.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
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

/// A city, its demand and its cars.
#[derive(Debug, Clone)]
pub struct Scenario {
    /// The scenario's name in reports.
    pub name: String,
    /// The roads.
    pub roads: Arc<Roads>,
    /// Requests in the order of their time.
    pub requests: Vec<TripRequest>,
    /// All cars that there are; a run takes a [`fleet`](Self::fleet) of them.
    pub vehicles: Vec<VehicleStart>,
    /// When the demand ends, milliseconds after the start: the end of the last full hour
    /// for recorded demand.
    pub hour_ms: u64,
    /// How long the run goes on after the demand ends, milliseconds.
    pub drain_ms: u64,
    /// How long a request waits for its pickup before it is lost, milliseconds.
    pub patience_ms: u64,
    /// From the arrival of the car at the pickup to its departure, milliseconds.
    pub boarding_ms: u64,
    /// Rows of the files that are not in the scenario.
    pub left_out: Vec<LeftOut>,
}

impl Scenario {
    /// The cars of a run: fleet `size`, seed `s` are the `size` rows of the vehicles from
    /// row (997 · s) mod N on, wrapping round.
    ///
    /// # Errors
    /// When there are not that many cars, or none are asked for.
    pub fn fleet(&self, size: u32, seed: u64) -> Result<Vec<VehicleStart>, ScenarioError> {
        let all = self.vehicles.len();
        if size == 0 || size as usize > all {
            return Err(ScenarioError::Fleet { scenario: self.name.clone(), fleet: size, vehicles: all });
        }
        let from_first = self.vehicles.iter().cycle().skip(Self::first_vehicle(all, seed));
        Ok(from_first.take(size as usize).copied().collect())
    }

    /// The row with which the fleet of a seed begins, among so many vehicles.
    pub(crate) fn first_vehicle(all: usize, seed: u64) -> usize {
        (u128::from(seed) * 997 % all.max(1) as u128) as usize
    }

    /// The end of the run, milliseconds: demand and drain.
    #[must_use]
    pub const fn end_ms(&self) -> u64 {
        self.hour_ms + self.drain_ms
    }

    /// Limits what the scenario's nodes know of the roads.
    ///
    /// # Errors
    /// When nodes are to know more than the scenario has.
    pub fn with_knowledge(mut self, knowledge: Knowledge) -> Result<Self, KnowledgeError> {
        self.roads = Arc::new(self.roads.with_knowledge(knowledge)?);
        Ok(self)
    }

    /// Sets one speed, km/h, on all roads of the scenario.
    ///
    /// # Errors
    /// When the speed is not a number from 1 to 300 km/h.
    pub fn with_uniform_speed(mut self, kmh: f64) -> Result<Self, RoadsError> {
        self.roads = Arc::new(self.roads.with_uniform_speed(kmh)?);
        Ok(self)
    }
}
