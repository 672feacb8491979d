//! A map as pieces, each named by its SHA-256, and the manifest that lists them.
//!
//! A piece is one layer of one sector. After [`MAGIC`] the manifest has the format of `postcard`. A change to it, to
//! the bytes of a layer, or to how names are split into words needs a new version. The pieces of a file with another
//! version are then made anew from its tables. Only an appendix that a reader may ignore, as the roads have one,
//! needs none.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::future::ready;

use hailmesh_places::{Entry, PlaceIndex};
use hailmesh_roads::times::TimeModel;
use hailmesh_roads::{Directory, Network, NetworkError, SectorKey};
use miniz_oxide::deflate::compress_to_vec_zlib;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use crate::centre::centre;
use crate::grid::Grid;
use crate::pack::TileKey;
use crate::source::Reply;
use crate::text::inert;
use crate::{About, LEVELS, RegionError};

/// The first bytes of a manifest; the last of them is the version.
const MAGIC: &[u8; 16] = b"hailmesh pieces\x02";
const COMPRESSION_LEVEL: u8 = 6;

/// The SHA-256 of a piece.
pub type PieceHash = [u8; 32];

/// What a piece holds. A phone that downloads all does so in this order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Layer {
    /// A [`PlaceIndex`], packed with zlib: of the whole map, and of a sector.
    Landmarks,
    Places,
    /// What [`Network::partition`] makes.
    Roads,
    /// A [`TileList`]: one tile of the overview, under its own column and row, and the tiles of a sector.
    Overview,
    Tiles,
}

/// In the format of `postcard`.
pub(crate) type TileList<'t> = Vec<(TileKey, &'t [u8])>;

/// Why a node has no roads.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum MissingRoads {
    /// It has no map, or cannot get the pieces that it needs.
    NoMap,
    /// Its map was made before maps had routes.
    OldMap,
    /// Its map has no roads that can be used.
    NoRoads,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Manifest {
    pub(crate) about: About,
    pub(crate) grid: Grid,
    pub(crate) roads: Result<Directory, MissingRoads>,
    pub(crate) pieces: BTreeMap<(Layer, SectorKey), PieceHash>,
    /// Latitude and longitude, 1e-7 degrees.
    pub(crate) centre: Option<(i32, i32)>,
}

impl Manifest {
    pub(crate) fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let (mut manifest, appendix): (Self, _) =
            postcard::take_from_bytes(bytes.strip_prefix(MAGIC)?).ok()?;
        if let Ok(roads) = &mut manifest.roads {
            roads.times = TimeModel::from_bytes(appendix);
        }
        manifest.about.attribution = inert(&manifest.about.attribution);
        Some(manifest)
    }

    /// Where a tile is.
    pub(crate) fn place_of(&self, (level, x, y): TileKey) -> (Layer, SectorKey) {
        let tile = (x.cast_signed(), y.cast_signed());
        if level == LEVELS[0] {
            (Layer::Overview, tile)
        } else {
            (Layer::Tiles, self.grid.sector_of_tile(tile))
        }
    }
}

/// Where the pieces of a map are kept.
pub trait PieceStore: Debug + Send + Sync {
    /// Begins to download a piece, unless it is kept.
    fn fetch(&self, _hash: PieceHash) {}
    /// A piece that is kept, or whose download has begun.
    fn read(&self, hash: PieceHash) -> Reply<'_, Option<Vec<u8>>, RegionError>;
}

impl PieceStore for BTreeMap<PieceHash, Vec<u8>> {
    fn read(&self, hash: PieceHash) -> Reply<'_, Option<Vec<u8>>, RegionError> {
        Box::pin(ready(Ok(self.get(&hash).cloned())))
    }
}

/// The pieces of a map in memory.
#[derive(Debug)]
pub struct Pieces {
    pub(crate) manifest: Manifest,
    /// By hash.
    pub bytes: BTreeMap<PieceHash, Vec<u8>>,
}

impl Pieces {
    /// Indexes the roads, as [`Region::roads`](crate::Region::roads) gives them, and the places.
    pub(crate) fn new(about: About, roads: Result<Option<Network>, NetworkError>, places: &[Entry]) -> Self {
        let grid = Grid::of(&about);
        let missing = if roads.is_ok() { MissingRoads::OldMap } else { MissingRoads::NoRoads };
        let centre = centre(places).map(|at| (at.lat_e7(), at.lon_e7()));
        let manifest = Manifest { about, grid, roads: Err(missing), pieces: BTreeMap::new(), centre };
        let mut pieces = Self { manifest, bytes: BTreeMap::new() };
        if let Ok(Some(network)) = roads {
            let (directory, sectors) = network.partition(&|place| grid.sector_of(place), COMPRESSION_LEVEL);
            pieces.manifest.roads = Ok(directory);
            sectors.into_iter().for_each(|(key, bytes)| pieces.add((Layer::Roads, key), bytes));
        }
        for (key, index) in PlaceIndex::partition(places, |place| grid.sector_of(place)) {
            let place = key.map_or((Layer::Landmarks, (0, 0)), |key| (Layer::Places, key));
            pieces.add(place, compress_to_vec_zlib(&index.to_bytes(), COMPRESSION_LEVEL));
        }
        pieces
    }

    /// A file has its tiles in a table, so only phones get them as pieces.
    pub(crate) fn add_tiles(&mut self, tiles: &BTreeMap<TileKey, Vec<u8>>) {
        let mut lists: BTreeMap<_, TileList<'_>> = BTreeMap::new();
        for (key, tile) in tiles {
            lists.entry(self.manifest.place_of(*key)).or_default().push((*key, tile));
        }
        // Writing to memory cannot fail.
        lists.iter().for_each(|(place, list)| self.add(*place, postcard::to_vec(list).unwrap_or_default()));
    }

    fn add(&mut self, place: (Layer, SectorKey), bytes: Vec<u8>) {
        let hash = Sha256::digest(&bytes).into();
        self.manifest.pieces.insert(place, hash);
        self.bytes.insert(hash, bytes);
    }

    /// The bytes of the manifest.
    #[must_use]
    pub fn manifest(&self) -> Vec<u8> {
        let times = self.manifest.roads.iter().flat_map(|roads| &roads.times).flat_map(TimeModel::to_bytes);
        [MAGIC.to_vec(), postcard::to_vec(&self.manifest).unwrap_or_default(), times.collect()].concat()
    }
}
