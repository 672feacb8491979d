//! Questions to a map, in its file or in memory.

use std::fmt::Debug;
use std::future::ready;
use std::pin::Pin;
use std::sync::Arc;

use hailmesh_places::{Entry, Fit, Found, Gazetteer};
use hailmesh_roads::{Network, NetworkError};
use hailmesh_types::GeoPoint;
use miniz_oxide::inflate::decompress_to_vec_zlib_with_limit;
use tokio::sync::OnceCell;

use crate::corners::corners;
use crate::districts::Districts;
use crate::pack::{Pack, TileKey};
use crate::text::inert;
use crate::tiles::{LEVELS, MapPoint, Tile, nearest_street};
use crate::{About, Place, RegionError};

/// A place farther from every street than this has no street, metres.
const STREET_DISTANCE_M_MAX: f64 = 150.0;
/// Most bytes of a tile; a dense one has 100 kB.
const TILE_BYTES_MAX: usize = 16 << 20;

/// A map that is read.
#[derive(Debug, Clone)]
pub struct Region {
    source: Arc<dyn Source>,
    about: About,
    /// Made at the first search.
    gazetteer: Arc<OnceCell<Arc<Gazetteer>>>,
    /// Made when the first is asked for.
    districts: Arc<OnceCell<Districts>>,
}

pub(crate) type Reply<'a, T, E> = Pin<Box<dyn Future<Output = Result<T, E>> + Send + 'a>>;

/// Where the parts of a map are kept.
pub(crate) trait Source: Debug + Send + Sync {
    fn tile(&self, key: TileKey) -> Reply<'_, Option<Vec<u8>>, RegionError>;
    /// The bytes of the road network; none in a map of release 9cefeb8.
    fn roads(&self) -> Reply<'_, Option<Vec<u8>>, NetworkError>;
    /// Of too many places, those near this one.
    fn places(&self, near: GeoPoint) -> Reply<'_, Vec<Entry>, RegionError>;
    fn pack<'a>(&'a self, about: &'a About) -> Reply<'a, Pack, RegionError>;
}

impl Source for Pack {
    fn tile(&self, key: TileKey) -> Reply<'_, Option<Vec<u8>>, RegionError> {
        Box::pin(ready(Ok(self.tiles.get(&key).cloned())))
    }

    fn roads(&self) -> Reply<'_, Option<Vec<u8>>, NetworkError> {
        Box::pin(ready(self.roads.clone().ok_or(NetworkError::NoRoads).map(Some)))
    }

    fn places(&self, _: GeoPoint) -> Reply<'_, Vec<Entry>, RegionError> {
        Box::pin(ready(Self::places(self).ok_or_else(|| RegionError::NoMap("its places".to_owned()))))
    }

    fn pack<'a>(&'a self, _: &'a About) -> Reply<'a, Pack, RegionError> {
        Box::pin(ready(Ok(self.clone())))
    }
}

impl From<Pack> for Region {
    fn from(pack: Pack) -> Self {
        let about = pack.about.clone();
        Self::new(Arc::new(pack), about)
    }
}

impl Region {
    pub(crate) fn new(source: Arc<dyn Source>, about: About) -> Self {
        Self { source, about, gazetteer: Arc::default(), districts: Arc::default() }
    }

    /// The whole town for one download.
    ///
    /// # Errors
    /// When the file cannot be read.
    pub async fn pack(&self) -> Result<Pack, RegionError> {
        self.source.pack(&self.about).await
    }

    /// What is known of it.
    #[must_use]
    pub const fn about(&self) -> &About {
        &self.about
    }

    /// What is drawn in a tile: JSON, packed as HTTP's `deflate`. None where nothing is.
    ///
    /// # Errors
    /// When the file cannot be read.
    pub async fn tile(&self, level: u8, x: u32, y: u32) -> Result<Option<Vec<u8>>, RegionError> {
        self.source.tile((level, x, y)).await
    }

    /// [`Region::tile`].
    ///
    /// # Errors
    /// As there.
    #[deprecated(note = "use `tile`")]
    pub async fn square(&self, level: u8, x: u32, y: u32) -> Result<Option<Vec<u8>>, RegionError> {
        self.tile(level, x, y).await
    }

    /// The road network; none in a map that was made before maps had one.
    ///
    /// # Errors
    /// Why the map has no routes.
    pub async fn roads(&self) -> Result<Option<Network>, NetworkError> {
        let bytes = self.source.roads().await?;
        let read = move || bytes.map(|bytes| Network::from_bytes(&bytes)).transpose();
        hailmesh_rt::spawn_blocking(read).await.unwrap_or(Err(NetworkError::Unreadable))
    }

    /// The places that match a text best ([`Gazetteer::search`]), and before them the corners that it names.
    ///
    /// # Errors
    /// When the file cannot be read.
    pub async fn search(&self, text: &str, near: GeoPoint, limit: u8) -> Result<Vec<Found>, RegionError> {
        // In a task of its own, so that the index is finished even if this caller does not wait for it.
        let (region, text) = (self.clone(), text.to_owned());
        let search = async move {
            let gazetteer = Arc::clone(region.gazetteer.get_or_try_init(|| region.index(near)).await?);
            let search = move || gazetteer.search_with_streets(&text, near, limit.into());
            let found = hailmesh_rt::spawn_blocking(search).await;
            let (places, pairs) = found.map_err(|error| std::io::Error::other(error.to_string()))?;
            for pair in pairs {
                let mut found = corners(&region, &pair, near).await?;
                if let Some(best) = found.first().map(|corner| corner.fit) {
                    let others =
                        places.into_iter().filter(|one| one.fit < Fit::Similar || best == Fit::Similar);
                    found.extend(others.map(|one| Found { fit: one.fit.max(Fit::Possible), ..one }));
                    found.truncate(limit.into());
                    return Ok(found);
                }
            }
            Ok(places)
        };
        hailmesh_rt::spawn(search).await.map_err(|error| std::io::Error::other(error.to_string()))?
    }

    /// [`Region::search`], without saying which place is sure.
    ///
    /// # Errors
    /// When the file cannot be read.
    pub async fn find(&self, text: &str, near: GeoPoint, limit: u8) -> Result<Vec<Place>, RegionError> {
        let place = |Found { entry: Entry { name, kind, detail, at, .. }, fit }| Place {
            name,
            kind,
            detail,
            at,
            fits: fit != Fit::Similar,
        };
        Ok(self.search(text, near, limit).await?.into_iter().map(place).collect())
    }

    async fn index(&self, near: GeoPoint) -> Result<Arc<Gazetteer>, RegionError> {
        let places = self.source.places(near).await?;
        let index = move || Arc::new(Gazetteer::new(places));
        Ok(hailmesh_rt::spawn_blocking(index)
            .await
            .map_err(|error| std::io::Error::other(error.to_string()))?)
    }

    /// The nearest town, village or part of a town; none when the map has none near.
    ///
    /// # Errors
    /// When the file cannot be read.
    pub async fn district(&self, place: GeoPoint) -> Result<Option<String>, RegionError> {
        let read = || async { self.source.places(place).await.map(Districts::among) };
        Ok(self.districts.get_or_try_init(read).await?.nearest(place).map(inert))
    }

    /// The street of a place; none when it is at no street.
    ///
    /// # Errors
    /// When the file cannot be read.
    pub async fn street(&self, place: GeoPoint) -> Result<Option<String>, RegionError> {
        let (x, y) = MapPoint::of(place).tile(LEVELS[1]);
        let mut tiles = Vec::new();
        for at in (x - 1..=x + 1).flat_map(|x| (y - 1..=y + 1).map(move |y| (x, y))) {
            let (Ok(x), Ok(y)) = (u32::try_from(at.0), u32::try_from(at.1)) else { continue };
            let Some(packed) = self.tile(LEVELS[1], x, y).await? else { continue };
            tiles.extend(serde_json::from_slice::<Tile>(&unpacked(&packed)).ok().map(|tile| (at, tile)));
        }
        let nearest = nearest_street(&tiles, place).filter(|(away, _)| *away < STREET_DISTANCE_M_MAX);
        Ok(nearest.map(|(_, name)| inert(&name)))
    }
}

/// The JSON of a tile; empty if its bytes are damaged.
#[must_use]
pub fn unpacked(tile: &[u8]) -> Vec<u8> {
    decompress_to_vec_zlib_with_limit(tile, TILE_BYTES_MAX).unwrap_or_default()
}
