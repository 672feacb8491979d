//! The road network of a town, and routes on it.
//!
//! A [`Builder`] makes a [`Network`] from the elements of an extract of OpenStreetMap. Its bytes are what a map stores.
//! [`Roads`] prepares a network for shortest-path queries: the [`Route`] of a trip, and the [`Approaches`] of many cars
//! to one pickup. [`ByRoad`] uses them to estimate travel times for a marketplace.
//!
//! Searches run on sectors, which `partition.rs` makes once and `router.rs` reads as they are reached.
//! `steps.rs` turns a route into manoeuvres.
//!
//! The crate uses no files, threads or database.
#![forbid(unsafe_code)]

pub mod access;
mod builder;
mod casts;
mod country;
mod intersection;
mod junctions;
mod kerbs;
mod label;
mod network;
mod packed;
mod partition;
mod plane;
mod profile;
mod restricted;
mod roads;
mod router;
mod search;
mod sector;
mod snap;
mod speeds;
mod steps;
pub mod times;
mod travel;
mod turns;

use hailmesh_types::{Class, Duration, GeoPoint};

pub use access::Rights;
pub use builder::{Builder, Built};
pub use intersection::Manoeuvre;
pub use junctions::{JunctionGraph, Street};
pub use kerbs::Kerbs;
pub use network::{LINKS_MAX, Network, NetworkError};
pub use roads::{Approaches, Roads};
pub use router::{Directory, MissingSector, Router, SectorKey};
pub use snap::SNAP_M;
pub use speeds::{SPEEDS_LIMIT, Speeds, SpeedsError};
pub use steps::{Directions, Step};
pub use travel::ByRoad;
pub use travel::{Estimate, Trip};

/// Whose rules of access apply.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Vehicle {
    /// A car with a passenger.
    Car,
    /// A motorbike.
    Motorbike,
}

/// A set of vehicles, one bit for each.
type Vehicles = u8;

impl Vehicle {
    const ALL: [Self; 2] = [Self::Car, Self::Motorbike];

    /// The rules for a class of vehicle.
    #[must_use]
    pub fn of(class: Class) -> Self {
        if class == Class::TWO_WHEELER { Self::Motorbike } else { Self::Car }
    }

    const fn bit(self) -> Vehicles {
        1 << self as u8
    }

    fn all_that(holds: impl Fn(Self) -> bool) -> Vehicles {
        Self::ALL.into_iter().filter(|vehicle| holds(*vehicle)).map(Self::bit).sum()
    }
}

/// The quickest way between two places.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Route {
    /// Its length, metres; never less than the great circle between the places.
    pub dist_m: u32,
    /// Its expected time.
    pub time: Duration,
    /// Its course, from the point of the road that is nearest to one place to that of the other.
    pub line: Vec<GeoPoint>,
}

/// Why there is no route.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum NoRoute {
    /// A place is off the map, or in a lake or forest.
    #[error("a place is more than {SNAP_M} m from every road of the map")]
    OffRoad,
    /// The places are on different islands, or the extract lacks the road between them.
    #[error("no road of the map leads from one place to the other")]
    NoConnection,
}
