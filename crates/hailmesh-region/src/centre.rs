//! Where a town is. The middle of its bounds may be open sea, since an extract holds whole ferry routes.

use std::collections::BTreeMap;

use hailmesh_places::Entry;
use hailmesh_types::GeoPoint;

use crate::tiles::{LEVELS, MapPoint};

/// A tile with this share of the places of the fullest one may hold the centre.
const DENSE_PERCENT: usize = 70;

/// A place in the middle of a tile that has many. Of several such tiles, the one in the middle of all places.
pub(crate) fn centre(places: &[Entry]) -> Option<GeoPoint> {
    let all: Vec<GeoPoint> = places.iter().map(|place| place.at).collect();
    let mut tiles: BTreeMap<_, Vec<GeoPoint>> = BTreeMap::new();
    for at in &all {
        tiles.entry(MapPoint::of(*at).tile(LEVELS[1])).or_default().push(*at);
    }
    let most = tiles.values().map(Vec::len).max()?;
    let dense = tiles.values().filter(|tile| tile.len() * 100 >= most * DENSE_PERCENT);
    nearest(dense.filter_map(|tile| nearest(tile.iter().copied(), median(tile)?)), median(&all)?)
}

/// There must be a point.
fn median(points: &[GeoPoint]) -> Option<GeoPoint> {
    let of = |axis: fn(GeoPoint) -> i32| {
        *points.iter().copied().map(axis).collect::<Vec<_>>().select_nth_unstable(points.len() / 2).1
    };
    GeoPoint::from_e7(of(GeoPoint::lat_e7), of(GeoPoint::lon_e7)).ok()
}

fn nearest(points: impl Iterator<Item = GeoPoint>, to: GeoPoint) -> Option<GeoPoint> {
    let away = points.map(|at| (at.distance_m(to), at));
    away.min_by(|a, b| a.0.total_cmp(&b.0).then(a.1.cmp(&b.1))).map(|(_, at)| at)
}
