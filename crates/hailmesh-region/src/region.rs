//! Questions to a map, in its file or in memory.

use std::io::Read as _;
use std::path::Path;
use std::sync::Arc;

use hailmesh_places::{Entry, Fit, Found, Gazetteer};
use hailmesh_roads::{Network, NetworkError};
use hailmesh_types::GeoPoint;
use miniz_oxide::inflate::decompress_to_vec_zlib_with_limit;
use tokio::sync::OnceCell;

use crate::names::inert;
use crate::pack::{MAGIC, PACK_LIMIT, Pack, pack_places};
use crate::squares::{LEVELS, Spot, Square, nearest_street};
use crate::store::MapFile;
use crate::{About, Place, RegionError};

/// A place farther from every street than this has no street, metres.
const STREET_M: f64 = 150.0;
/// Most bytes of a square; a dense one has 100 kB.
const SQUARE_MAX: usize = 16 << 20;

/// A map that is read.
#[derive(Debug, Clone)]
pub struct Region {
    source: Source,
    about: About,
    /// Made at the first search.
    gazetteer: Arc<OnceCell<Arc<Gazetteer>>>,
}

#[derive(Debug, Clone)]
enum Source {
    File(MapFile),
    Memory(Arc<Pack>),
}

impl From<Pack> for Region {
    fn from(pack: Pack) -> Self {
        Self { about: pack.about.clone(), source: Source::Memory(Arc::new(pack)), gazetteer: Arc::default() }
    }
}

impl Region {
    /// Opens a map, or a [`Pack`].
    ///
    /// # Errors
    /// When there is none, or the file is something else.
    pub async fn open(path: &Path) -> Result<Self, RegionError> {
        let no_map = || RegionError::NoMap(path.display().to_string());
        let mut start = [0; MAGIC.len()];
        let mut file = path.is_file().then(|| std::fs::File::open(path).ok()).flatten().ok_or_else(no_map)?;
        if file.read_exact(&mut start).is_ok() && start == *MAGIC {
            let bytes = PACK_LIMIT.read(start.chain(file))?;
            return Pack::from_bytes(&bytes).map(Self::from).ok_or_else(no_map);
        }
        let (file, about) = MapFile::open(path).await.ok_or_else(no_map)?;
        Ok(Self { source: Source::File(file), about, gazetteer: Arc::default() })
    }

    /// The whole town for one download.
    ///
    /// # Errors
    /// When the file cannot be read.
    pub async fn pack(&self) -> Result<Pack, RegionError> {
        let file = match &self.source {
            Source::Memory(pack) => return Ok(Pack::clone(pack)),
            Source::File(file) => file,
        };
        let middle = self.about.middle().ok_or_else(|| RegionError::NoMap("its bounds".to_owned()))?;
        let (roads, places) = (file.roads().await.ok().flatten(), pack_places(file.places(middle).await?));
        Ok(Pack { about: self.about.clone(), roads, places, tiles: file.tiles().await? })
    }

    /// What is known of it.
    #[must_use]
    pub const fn about(&self) -> &About {
        &self.about
    }

    /// What is drawn in a square: JSON, packed as HTTP's `deflate`. None where nothing is.
    ///
    /// # Errors
    /// When the file cannot be read.
    pub async fn square(&self, level: u8, x: u32, y: u32) -> Result<Option<Vec<u8>>, RegionError> {
        match &self.source {
            Source::File(file) => file.tile((level, x, y)).await,
            Source::Memory(pack) => Ok(pack.tiles.get(&(level, x, y)).cloned()),
        }
    }

    /// The road network; none in a map that was made before maps had one.
    ///
    /// # Errors
    /// Why the map has no routes.
    pub async fn roads(&self) -> Result<Option<Network>, NetworkError> {
        let bytes = match &self.source {
            Source::File(file) => file.roads().await?,
            Source::Memory(pack) => Some(pack.roads.clone().ok_or(NetworkError::NoRoads)?),
        };
        let read = move || bytes.map(|bytes| Network::from_bytes(&bytes)).transpose();
        tokio::task::spawn_blocking(read).await.unwrap_or(Err(NetworkError::Unreadable))
    }

    /// The places that match a text best ([`Gazetteer::search`]).
    ///
    /// # Errors
    /// When the file cannot be read.
    pub async fn search(&self, text: &str, near: GeoPoint, limit: u8) -> Result<Vec<Found>, RegionError> {
        // In a task of its own, so that the index is finished even if this caller does not wait for it.
        let (region, text) = (self.clone(), text.to_owned());
        let search = async move {
            let gazetteer = Arc::clone(region.gazetteer.get_or_try_init(|| region.index(near)).await?);
            let found = tokio::task::spawn_blocking(move || gazetteer.search(&text, near, limit.into()));
            Ok(found.await.map_err(std::io::Error::other)?)
        };
        tokio::spawn(search).await.map_err(std::io::Error::other)?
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
        let places = match &self.source {
            Source::File(file) => file.places(near).await?,
            Source::Memory(pack) => {
                pack.places().ok_or_else(|| RegionError::NoMap("its places".to_owned()))?
            }
        };
        let index = move || Arc::new(Gazetteer::new(places));
        Ok(tokio::task::spawn_blocking(index).await.map_err(std::io::Error::other)?)
    }

    /// The street of a place; none when it is at no street.
    ///
    /// # Errors
    /// When the file cannot be read.
    pub async fn street(&self, place: GeoPoint) -> Result<Option<String>, RegionError> {
        let (x, y) = Spot::of(place).square(LEVELS[1]);
        let mut squares = Vec::new();
        for at in (x - 1..=x + 1).flat_map(|x| (y - 1..=y + 1).map(move |y| (x, y))) {
            let (Ok(x), Ok(y)) = (u32::try_from(at.0), u32::try_from(at.1)) else { continue };
            let Some(packed) = self.square(LEVELS[1], x, y).await? else { continue };
            squares
                .extend(serde_json::from_slice::<Square>(&unpacked(&packed)).ok().map(|square| (at, square)));
        }
        let nearest = nearest_street(&squares, place).filter(|(away, _)| *away < STREET_M);
        Ok(nearest.map(|(_, name)| inert(&name)))
    }
}

/// The JSON of a square; empty if its bytes are damaged.
#[must_use]
pub fn unpacked(square: &[u8]) -> Vec<u8> {
    decompress_to_vec_zlib_with_limit(square, SQUARE_MAX).unwrap_or_default()
}
