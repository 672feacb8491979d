//! The map of a town, made from an extract of OpenStreetMap: one SQLite file that a node reads.
//!
//! [`import`] makes it. [`Region`] answers two questions: what is drawn in a square of the map, and
//! where a place is. Nobody else learns what its user looks at.
#![forbid(unsafe_code)]

mod budget;
mod names;
mod sea;
mod squares;
mod store;
mod town;

use std::path::Path;

use hailmesh_types::{FileLimit, GeoPoint};
use serde::{Deserialize, Serialize};

pub use squares::{LEVELS, UNITS};
pub use store::{Region, unpacked};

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
    let town = town::Town::read(extract)?;
    store::write(map, &town).await
}
