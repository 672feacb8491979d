//! What a map needs of the place that keeps its parts.

use std::fmt::Debug;
use std::pin::Pin;

use hailmesh_places::Entry;
use hailmesh_roads::NetworkError;
use hailmesh_types::GeoPoint;

use crate::pack::{Pack, TileKey};
use crate::{About, RegionError};

pub(crate) type Reply<'a, T, E> = Pin<Box<dyn Future<Output = Result<T, E>> + Send + 'a>>;

/// Where the parts of a map are kept.
pub(crate) trait Source: Debug + Send + Sync {
    fn tile(&self, key: TileKey) -> Reply<'_, Option<Vec<u8>>, RegionError>;
    /// The bytes of the road network; none in a map without roads.
    fn roads(&self) -> Reply<'_, Option<Vec<u8>>, NetworkError>;
    /// Of too many places, those near this one.
    fn places(&self, near: GeoPoint) -> Reply<'_, Vec<Entry>, RegionError>;
    fn pack<'a>(&'a self, about: &'a About) -> Reply<'a, Pack, RegionError>;
}
