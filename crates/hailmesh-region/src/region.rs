//! Questions to a map, in its file or in memory.

use std::fmt::Debug;
use std::future::ready;
use std::sync::Arc;

use hailmesh_places::{Entry, Fit, Found};
use hailmesh_roads::{Network, NetworkError};
use hailmesh_types::GeoPoint;
use tokio::sync::OnceCell;

use crate::indexed::IndexedMap;
use crate::pack::{Pack, TileKey};
use crate::pieces::{Manifest, PieceStore, Pieces};
use crate::source::{Reply, Source};
use crate::{About, Place, RegionError};

/// A map that is read.
#[derive(Debug, Clone)]
pub struct Region {
    source: Arc<dyn Source>,
    about: About,
    /// A pack and a map without a manifest have no pieces. They are made when they are first needed.
    indexed: Arc<OnceCell<Arc<IndexedMap>>>,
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
        Self::new(Arc::new(pack), about, None)
    }
}

impl Region {
    pub(crate) fn new(
        source: Arc<dyn Source>,
        about: About,
        pieces: Option<(Manifest, Arc<dyn PieceStore>)>,
    ) -> Self {
        let indexed =
            pieces.map(|(manifest, store)| IndexedMap::new(manifest, store, Some(Arc::clone(&source))));
        Self { source, about, indexed: Arc::new(OnceCell::new_with(indexed)) }
    }

    /// The map as searches and routes read it.
    ///
    /// # Errors
    /// When the file cannot be read.
    pub async fn indexed(&self) -> Result<&Arc<IndexedMap>, RegionError> {
        let make = || async {
            let middle = self.about.middle().ok_or_else(|| RegionError::NoMap("its bounds".to_owned()))?;
            let (about, roads, places) =
                (self.about.clone(), self.roads().await, self.source.places(middle).await?);
            let Pieces { manifest, bytes } = compute(move || Pieces::new(about, roads, &places)).await?;
            Ok(IndexedMap::new(manifest, Arc::new(bytes), Some(Arc::clone(&self.source))))
        };
        self.indexed.get_or_try_init(make).await
    }

    /// All that phones download, given its pack.
    ///
    /// # Errors
    /// When the file cannot be read.
    pub async fn pieces(&self, pack: &Pack) -> Result<Pieces, RegionError> {
        let mut pieces = self.indexed().await?.read_all().await?;
        pieces.add_tiles(&pack.tiles);
        Ok(pieces)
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

    /// The road network; none in a map that was made before maps had one.
    ///
    /// # Errors
    /// Why the map has no routes.
    pub async fn roads(&self) -> Result<Option<Network>, NetworkError> {
        let bytes = self.source.roads().await?;
        let read = move || bytes.map(|bytes| Network::from_bytes(&bytes)).transpose();
        hailmesh_rt::spawn_blocking(read).await.unwrap_or(Err(NetworkError::Unreadable))
    }

    /// The places that match a text best ([`crate::places::Gazetteer::search`]), and before them the corners that it names.
    ///
    /// # Errors
    /// When the file cannot be read.
    pub async fn search(&self, text: &str, near: GeoPoint, limit: u8) -> Result<Vec<Found>, RegionError> {
        Ok(self.indexed().await?.search(text, near, limit, None).await?.0)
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

    /// The nearest town, village or part of a town; none when the map has none near.
    ///
    /// # Errors
    /// When the file cannot be read.
    pub async fn district(&self, place: GeoPoint) -> Result<Option<String>, RegionError> {
        self.indexed().await?.district(place).await
    }

    /// The street of a place; none when it is at no street.
    ///
    /// # Errors
    /// When the file cannot be read.
    pub async fn street(&self, place: GeoPoint) -> Result<Option<String>, RegionError> {
        self.indexed().await?.street(place).await
    }
}

/// Computes beside the threads that answer others.
pub(crate) async fn compute<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, RegionError> {
    Ok(hailmesh_rt::spawn_blocking(work).await.map_err(|error| std::io::Error::other(error.to_string()))?)
}
