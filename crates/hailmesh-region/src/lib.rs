//! The map of a town, made from an extract of OpenStreetMap: one SQLite file that a node reads.
//!
//! [`import`] makes it. [`Region`] says what is drawn in a square of the map, where a place is, and which
//! roads there are. Nobody else learns what its user looks at. A [`Pack`] is the same town as one download.
#![forbid(unsafe_code)]

mod budget;
mod houses;
mod names;
mod pack;
mod region;
mod sea;
mod squares;
mod store;
mod town;

use std::path::Path;

use hailmesh_roads::{NetworkError, Speeds};
use hailmesh_types::{FileLimit, GeoPoint};
use serde::{Deserialize, Serialize};

pub use hailmesh_places as places;
pub use pack::{PACK_LIMIT, Pack};
pub use region::{Region, unpacked};
pub use squares::{LEVELS, UNITS};

/// The largest extract that [`import`] reads.
pub const EXTRACT_LIMIT: FileLimit = FileLimit::mib(2_048);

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
        town::POINTS_MAX / 1_000_000
    )]
    TooLarge,
    /// The file is no map, or is damaged.
    #[error("{0}: this is no map of a town; `hailmesh map import` makes one")]
    NoMap(String),
    /// The database fails.
    #[error("map: {0}")]
    Store(#[from] sqlx::Error),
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
        Some(Self { attribution: names::inert(&about.attribution), ..about })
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
    /// Its name: like all texts of a map, one line without control or direction characters.
    pub name: String,
    /// `street`, `station`, `address`, or the word of OpenStreetMap, such as `cafe`.
    pub kind: String,
    /// The street or the part of the town.
    pub detail: String,
    /// Where it is.
    pub at: GeoPoint,
    /// Whether it has all that was looked for. If not, it is only similar.
    pub fits: bool,
}

/// Makes a map of an extract, in place of an earlier one.
///
/// # Errors
/// When the extract cannot be read or is beyond a limit, or the map cannot be written. An earlier map stays
/// then.
pub async fn import(extract: &Path, map: &Path) -> Result<About, RegionError> {
    Ok(import_with_speeds(extract, &Speeds::default(), map).await?.about)
}

/// What an import has made.
#[derive(Debug, Clone, PartialEq)]
pub struct Imported {
    /// What is known of the map.
    pub about: About,
    /// The length of its roads in metres, or why it has no routes.
    pub roads_m: Result<f64, NetworkError>,
    /// Speeds that belong to none of its roads.
    pub unknown_speeds: usize,
}

/// [`import`] with typical speeds of streets.
///
/// # Errors
/// As [`import`], and when there are speeds but none belongs to a road of the extract.
pub async fn import_with_speeds(
    extract: &Path,
    speeds: &Speeds,
    map: &Path,
) -> Result<Imported, RegionError> {
    let (town, roads) = town::Town::read(extract, speeds)?;
    if *speeds != Speeds::default() && roads.as_ref().is_ok_and(|roads| roads.known_speeds == 0) {
        let what =
            "none of the speeds belongs to one of its roads: they are for another town or an older map";
        return Err(std::io::Error::new(std::io::ErrorKind::InvalidData, what).into());
    }
    let roads = roads.as_ref().map_err(|error| *error);
    let about = store::write(map, &town, roads.ok().map(|roads| &roads.network)).await?;
    let unknown_speeds = roads.map_or(0, |roads| roads.unknown_speeds);
    Ok(Imported { about, roads_m: roads.map(|roads| roads.network.length_m()), unknown_speeds })
}
