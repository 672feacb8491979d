//! The map of a town, made from an extract of OpenStreetMap.
//!
//! [`import`] builds the map. [`Region`] serves its tiles, geocoding and road network locally, so no query leaves the
//! device. A [`Pack`] is the same town as one download.
//!
//! Searches and routes read the map's pieces (`pieces.rs`), which a phone downloads as it needs them.
#![forbid(unsafe_code)]

mod centre;
mod corners;
mod districts;
mod grid;
mod indexed;
mod pack;
mod pieces;
mod region;
mod routing;
mod search;
mod source;
mod text;
mod tiles;

// The one place of this crate that knows the platform.
#[cfg(target_family = "wasm")]
mod browser;
#[cfg(not(target_family = "wasm"))]
mod native;
#[cfg(target_family = "wasm")]
use browser as platform;
#[cfg(not(target_family = "wasm"))]
use native as platform;

use hailmesh_types::{FileLimit, GeoPoint};
use serde::{Deserialize, Serialize};

pub use hailmesh_places as places;
#[cfg(not(target_family = "wasm"))]
pub use native::{Draft, EarlierFit, Imported, import};
pub use pack::unpacked;
pub use pack::{PACK_LIMIT, Pack};
pub use region::Region;
pub use tiles::{LEVELS, UNITS};
pub use {
    indexed::{Drawing, IndexedMap},
    pieces::{MissingRoads, PieceHash, PieceStore, Pieces},
    routing::TownRoads,
};

/// The largest extract that [`import`] reads.
pub const EXTRACT_LIMIT: FileLimit = FileLimit::mib(2_048);
/// Maximum number of points of an extract. Each takes 16 bytes of memory while the map is made.
const POINTS_MAX: usize = 150_000_000;

/// Why a map cannot be made or read.
#[derive(Debug, thiserror::Error)]
pub enum RegionError {
    /// The extract cannot be read.
    #[error(transparent)]
    Extract(#[from] hailmesh_osm::PbfError),
    /// The extract holds nothing that can be drawn.
    #[error("it has no streets: an extract of a town is needed, and a download may have stopped early")]
    Empty,
    /// The extract is too large for the memory of most machines.
    #[error(
        "it has more than {} million points: take an extract of a town or a small country",
        POINTS_MAX / 1_000_000
    )]
    TooLarge,
    /// The file is no map, or is damaged.
    #[error("{0}: this is no map of a town; `hailmesh map import` makes one")]
    NoMap(String),
    /// The database fails.
    #[error("map: {0}")]
    Store(#[from] platform::StoreError),
    /// The file cannot be written.
    #[error("{0}")]
    Io(#[from] std::io::Error),
}

/// What is known of a map.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct About {
    /// Where the data comes from; the licence asks to show it.
    pub attribution: String,
    /// South, west, north and east, degrees.
    pub bounds: [f64; 4],
    /// Places that can be found by name.
    pub places: u64,
}

impl About {
    fn read(json: &str) -> Option<Self> {
        let about: Self = serde_json::from_str(json).ok()?;
        Some(Self { attribution: text::inert(&about.attribution), ..about })
    }

    /// The middle of its bounds.
    #[must_use]
    pub fn middle(&self) -> Option<GeoPoint> {
        let [south, west, north, east] = self.bounds;
        GeoPoint::from_degrees(f64::midpoint(south, north), f64::midpoint(west, east)).ok()
    }
}

/// A place with a name.
#[derive(Debug, Clone, PartialEq)]
pub struct Place {
    /// The place's name: like all texts of a map, one line without control or direction characters.
    pub name: String,
    /// `street`, `station`, `address`, `corner`, or the tag value of OpenStreetMap, such as `cafe`.
    pub kind: String,
    /// The street or the part of the town, and the town. If the place matches by another name, that name comes
    /// first, in quotes.
    pub detail: String,
    /// Where it is.
    pub at: GeoPoint,
    /// Whether it has all that was looked for. If not, it is only similar.
    pub fits: bool,
}
