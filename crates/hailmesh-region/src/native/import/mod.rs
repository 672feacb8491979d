//! Makes a map from an extract of OpenStreetMap.

mod access_points;
mod budget;
mod districts;
mod draft;
mod houses;
mod labels;
mod names;
mod place_draft;
mod sea;
mod tiles;
mod town;
mod write;

use std::path::{Path, PathBuf};
use std::{fs, io};

use hailmesh_roads::{NetworkError, Rights, Speeds};

pub use self::draft::{Draft, EarlierFit};
use crate::{About, RegionError};

/// Makes a map of an extract, in place of an earlier one. The times that were fitted to recorded trips stay, if the
/// town is the same and the earlier map has no speeds. Otherwise the fitted map is first copied to `FILE.before`.
///
/// # Errors
/// When the extract cannot be read or is beyond a limit, or the map cannot be written. An earlier map stays
/// then.
pub async fn import(extract: &Path, map: &Path) -> Result<About, RegionError> {
    let draft = Draft::read(extract, &Speeds::default(), Rights::default())?;
    let times = match draft.earlier_fit(map).await {
        Some(EarlierFit::Suited(times)) => Some(times),
        Some(EarlierFit::Unsuited) => {
            let copy = save_aside(map)?;
            tracing::warn!(
                earlier = %copy.display(),
                "the new map is plain: the earlier one's fitted times are for other roads or speeds"
            );
            None
        }
        None => None,
    };
    Ok(draft.write(times, map).await?.about)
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

/// Copies a map to `FILE.before`, or else to the first free one of `FILE.before-2` and so on.
fn save_aside(map: &Path) -> io::Result<PathBuf> {
    let mut copy = map.with_added_extension("before");
    let mut number = 1;
    while copy.symlink_metadata().is_ok() {
        number += 1;
        copy = map.with_added_extension(format!("before-{number}"));
    }
    fs::copy(map, &copy).map(|_| copy)
}
