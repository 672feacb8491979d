//! Imports a map as the files of a scenario folder.
//!
//! [`roads`] reads an extract of OpenStreetMap and makes `nodes.csv` and `edges.csv`. It takes a reader and gives text:
//! nothing here opens a file.

mod osm;

use std::io::Read;

use hailmesh_types::{FileLimit, GeoPoint};

use crate::scenario::ScenarioError;
use crate::scenario::sheet::Sheet;

pub use osm::{RoadFiles, roads};

/// The largest extract whose roads are all taken.
pub const EXTRACT_LIMIT: FileLimit = FileLimit::mib(2_048);
/// The largest extract of which an [`Area`] is taken.
pub const EXTRACT_WITH_AREA_LIMIT: FileLimit = FileLimit::mib(16_384);

/// A rectangle of the globe that does not cross the 180th meridian.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Area {
    /// The corner with the least latitude and longitude.
    pub south_west: GeoPoint,
    /// The corner with the greatest latitude and longitude.
    pub north_east: GeoPoint,
}

impl Area {
    /// The smallest area around some points; none without points.
    #[must_use]
    pub fn around(points: impl IntoIterator<Item = GeoPoint>) -> Option<Self> {
        let mut points = points.into_iter();
        let first = points.next()?;
        let (mut south_west, mut north_east) = (first, first);
        for point in points {
            let corner = |lat, lon| GeoPoint::from_e7(lat, lon).unwrap_or(first);
            south_west =
                corner(south_west.lat_e7().min(point.lat_e7()), south_west.lon_e7().min(point.lon_e7()));
            north_east =
                corner(north_east.lat_e7().max(point.lat_e7()), north_east.lon_e7().max(point.lon_e7()));
        }
        Some(Self { south_west, north_east })
    }

    /// The area around the junctions of a `nodes.csv`.
    ///
    /// # Errors
    /// When the input is no valid `nodes.csv`; `file` names it in the error.
    pub fn of_nodes(file: &str, reader: impl Read) -> Result<Self, ScenarioError> {
        let mut sheet = Sheet::open(file, reader, &["lat", "lon"])?;
        let mut points = Vec::new();
        while let Some(row) = sheet.next_row()? {
            points.push(row.point("lat", "lon")?);
        }
        Ok(Self::around(points).expect("a sheet without rows is an error"))
    }

    /// Whether a point is in the area, its border included.
    #[must_use]
    pub fn contains(&self, point: GeoPoint) -> bool {
        (self.south_west.lat_e7()..=self.north_east.lat_e7()).contains(&point.lat_e7())
            && (self.south_west.lon_e7()..=self.north_east.lon_e7()).contains(&point.lon_e7())
    }
}
