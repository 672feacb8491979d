//! A map that is read from its extract, but not yet written.

use std::future::ready;
use std::io;
use std::path::Path;
use std::sync::Arc;

use hailmesh_places::Entry;
use hailmesh_roads::times::TimeModel;
use hailmesh_roads::{Built, NetworkError, Rights, Speeds};
use hailmesh_types::GeoPoint;

use super::town::{Extract, Town};
use super::{Imported, write};
use crate::native::file::pack_places;
use crate::pack::TileKey;
use crate::source::{Reply, Source};
use crate::{About, Pack, Region, RegionError};

/// The town and the roads of an extract.
pub struct Draft {
    town: Town,
    roads: Result<Built, NetworkError>,
}

/// The fitted times of the map that a draft replaces.
pub enum EarlierFit {
    /// The times hold for the draft too.
    Suited(TimeModel),
    /// The times are for another area, or one of the maps has speeds.
    Unsuited,
}

impl Draft {
    /// Reads an extract.
    ///
    /// # Errors
    /// When the extract cannot be read or is beyond a limit, or there are speeds but none belongs to a road of it.
    pub fn read(extract: &Path, speeds: &Speeds, rights: Rights) -> Result<Self, RegionError> {
        let (town, roads) = Town::read(Extract::File(extract), speeds, rights)?;
        if *speeds != Speeds::default() && roads.as_ref().is_ok_and(|roads| roads.known_speeds == 0) {
            let what =
                "none of the speeds belongs to one of its roads: they are for another town or an older map";
            return Err(io::Error::new(io::ErrorKind::InvalidData, what).into());
        }
        Ok(Self { town, roads })
    }

    /// The plain map in memory, for routes and addresses. It has no tiles.
    #[must_use]
    pub fn preview(&self) -> Region {
        let roads = self.roads.as_ref().map(|roads| roads.network.to_bytes()).map_err(|error| *error);
        Region::new(
            Arc::new(Preview { roads, places: self.town.places.clone() }),
            write::about(&self.town),
            None,
        )
    }

    /// The fit of the map in a file, if that is a fitted map.
    pub async fn earlier_fit(&self, map: &Path) -> Option<EarlierFit> {
        let earlier = Region::open(map).await.ok()?;
        let network = earlier.roads().await.ok()??;
        let times = network.times()?.clone();
        let about = write::about(&self.town);
        let is_same_town = has_middle_of(&about, earlier.about()) && has_middle_of(earlier.about(), &about);
        let is_plain =
            !network.has_speeds() && self.roads.as_ref().is_ok_and(|roads| !roads.network.has_speeds());
        Some(if is_same_town && is_plain { EarlierFit::Suited(times) } else { EarlierFit::Unsuited })
    }

    /// Writes the map with these recorded times, in place of an earlier one.
    ///
    /// # Errors
    /// When the map cannot be written. An earlier map stays then.
    pub async fn write(self, times: Option<TimeModel>, map: &Path) -> Result<Imported, RegionError> {
        let roads = self.roads.map(|roads| Built { network: roads.network.with_times(times), ..roads });
        let roads = roads.as_ref().map_err(|error| *error);
        let about = write::write(map, &self.town, roads.ok().map(|roads| &roads.network)).await?;
        let unknown_speeds = roads.map_or(0, |roads| roads.unknown_speeds);
        Ok(Imported { about, roads_m: roads.map(|roads| roads.network.length_m()), unknown_speeds })
    }
}

impl Pack {
    /// The map of an extract in memory, with this credit in place of that for OpenStreetMap.
    ///
    /// # Errors
    /// When the extract cannot be read.
    pub fn of_extract(extract: &[u8], attribution: &str) -> Result<Self, RegionError> {
        let (town, roads) = Town::read(Extract::Memory(extract), &Speeds::default(), Rights::default())?;
        Ok(Self {
            about: About { attribution: attribution.to_owned(), ..write::about(&town) },
            roads: roads.ok().map(|roads| roads.network.to_bytes()),
            tiles: write::packed_tiles(&town).collect(),
            places: pack_places(town.places),
        })
    }
}

fn has_middle_of(left: &About, right: &About) -> bool {
    let [south, west, north, east] = left.bounds;
    right.middle().is_some_and(|middle| {
        (south..=north).contains(&middle.lat()) && (west..=east).contains(&middle.lon())
    })
}

#[derive(Debug)]
struct Preview {
    roads: Result<Vec<u8>, NetworkError>,
    places: Vec<Entry>,
}

impl Source for Preview {
    fn tile(&self, _: TileKey) -> Reply<'_, Option<Vec<u8>>, RegionError> {
        Box::pin(ready(Ok(None)))
    }

    fn roads(&self) -> Reply<'_, Option<Vec<u8>>, NetworkError> {
        Box::pin(ready(self.roads.clone().map(Some)))
    }

    fn places(&self, _: GeoPoint) -> Reply<'_, Vec<Entry>, RegionError> {
        Box::pin(ready(Ok(self.places.clone())))
    }

    fn pack<'a>(&'a self, _: &'a About) -> Reply<'a, Pack, RegionError> {
        Box::pin(ready(Err(RegionError::NoMap("its tiles".to_owned()))))
    }
}
