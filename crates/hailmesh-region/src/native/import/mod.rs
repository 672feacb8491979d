//! Makes a map from an extract of OpenStreetMap.

mod access_points;
mod budget;
mod districts;
mod houses;
mod labels;
mod names;
mod sea;
mod tiles;
mod town;
mod write;

use std::path::Path;

use hailmesh_roads::times::TimeModel;
use hailmesh_roads::{Built, NetworkError, Rights, Speeds};

use crate::{About, RegionError};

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
    import_with_rights(extract, speeds, Rights::default(), map).await
}

/// [`import_with_speeds`] for vehicles with other rights than the default.
///
/// # Errors
/// As there.
pub async fn import_with_rights(
    extract: &Path,
    speeds: &Speeds,
    rights: Rights,
    map: &Path,
) -> Result<Imported, RegionError> {
    import_with_times(extract, speeds, rights, None, map).await
}

/// [`import_with_rights`] with the town's recorded times.
///
/// # Errors
/// As there.
#[doc(hidden)]
pub async fn import_with_times(
    extract: &Path,
    speeds: &Speeds,
    rights: Rights,
    times: Option<TimeModel>,
    map: &Path,
) -> Result<Imported, RegionError> {
    let (town, roads) = town::Town::read(extract, speeds, rights)?;
    let roads = roads.map(|roads| Built { network: roads.network.with_times(times), ..roads });
    if *speeds != Speeds::default() && roads.as_ref().is_ok_and(|roads| roads.known_speeds == 0) {
        let what =
            "none of the speeds belongs to one of its roads: they are for another town or an older map";
        return Err(std::io::Error::new(std::io::ErrorKind::InvalidData, what).into());
    }
    let roads = roads.as_ref().map_err(|error| *error);
    let about = write::write(map, &town, roads.ok().map(|roads| &roads.network)).await?;
    let unknown_speeds = roads.map_or(0, |roads| roads.unknown_speeds);
    Ok(Imported { about, roads_m: roads.map(|roads| roads.network.length_m()), unknown_speeds })
}
