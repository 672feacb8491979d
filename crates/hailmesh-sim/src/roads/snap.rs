//! The junction nearest to a position.

use std::sync::OnceLock;

use hailmesh_types::{GeoPoint, METRES_PER_DEGREE, wrapped_longitude};
use rstar::primitives::GeomWithData;
use rstar::{PointDistance, RTree};

use super::Junction;

/// Tiles of the grid for each junction, and at most in all.
const TILES_PER_JUNCTION: usize = 4;
const TILES_MAX: usize = 250_000;
/// A tile with more junctions lists none, and the tree answers there. One junction far from a town makes
/// the tiles so large that thousands of them would list the whole town.
const TILE_JUNCTIONS_MAX: usize = 64;

type IndexedJunction = GeomWithData<[f64; 2], Junction>;

/// An index over the junctions of a network on a plane, in metres. Each tile of a grid lists the
/// junctions that can be the nearest one to a place in it; the tree answers outside the grid.
#[derive(Debug)]
pub(super) struct Snap {
    plane: Plane,
    tree: RTree<IndexedJunction>,
    /// South-west corner of the grid.
    corner: [f64; 2],
    /// Length of a tile's side.
    side: f64,
    columns: usize,
    /// A tile is listed when the first place falls into it.
    tiles: Vec<OnceLock<Box<[IndexedJunction]>>>,
}

impl Snap {
    pub(super) fn new(points: &[GeoPoint]) -> Self {
        let plane = Plane::around(points);
        let placed = points
            .iter()
            .zip(0..)
            .map(|(&point, number)| GeomWithData::new(plane.place(point), Junction(number)));
        let tree = RTree::bulk_load(placed.collect());
        let (corner, far) = (tree.root().envelope().lower(), tree.root().envelope().upper());
        let [width, height] = [far[0] - corner[0], far[1] - corner[1]];
        let tiles = (points.len() * TILES_PER_JUNCTION).min(TILES_MAX);
        // A network may be one junction, or one straight road.
        let side = (width * height / tiles as f64).sqrt().max(width.max(height) / tiles as f64).max(1.0);
        let count = |length: f64| (length / side) as usize + 1;
        let (columns, rows) = (count(width), count(height));
        Self { plane, tree, corner, side, columns, tiles: vec![OnceLock::new(); columns * rows] }
    }

    fn list(&self, tile: usize) -> Box<[IndexedJunction]> {
        let at = |number: usize, low: f64| low + (number as f64 + 0.5) * self.side;
        let middle = [at(tile % self.columns, self.corner[0]), at(tile / self.columns, self.corner[1])];
        let nearest = self.tree.nearest_neighbor(middle).expect("a network has a junction");
        // No place is farther than half a diagonal from the middle. A millimetre is for rounding.
        let reach = nearest.distance_2(&middle).sqrt() + self.side * std::f64::consts::SQRT_2 + 0.001;
        let listed: Box<[_]> = self
            .tree
            .locate_within_distance(middle, reach * reach)
            .take(TILE_JUNCTIONS_MAX + 1)
            .copied()
            .collect();
        if listed.len() > TILE_JUNCTIONS_MAX { Box::default() } else { listed }
    }

    /// The junction nearest to a place; of several the first.
    pub(super) fn nearest(&self, point: GeoPoint) -> Junction {
        let place = self.plane.place(point);
        let first = |found: &mut dyn Iterator<Item = &IndexedJunction>| {
            let nearest = found.map(|junction| (junction.distance_2(&place), junction.data));
            nearest.min_by(|a, b| a.0.total_cmp(&b.0).then(a.1.cmp(&b.1))).map(|(_, junction)| junction)
        };
        let listed = self.tile(place).and_then(|listed| first(&mut listed.iter()));
        let found = listed.or_else(|| first(&mut self.tree.nearest_neighbors(&place).into_iter()));
        found.expect("a network has a junction")
    }

    /// The junctions that can be the nearest one to a place in the grid.
    fn tile(&self, place: [f64; 2]) -> Option<&[IndexedJunction]> {
        let [column, row] = [0, 1].map(|axis| (place[axis] - self.corner[axis]) / self.side);
        if column < 0.0 || row < 0.0 || column >= self.columns as f64 {
            return None;
        }
        let tile = row as usize * self.columns + column as usize;
        Some(self.tiles.get(tile)?.get_or_init(|| self.list(tile)))
    }
}

/// A plane that touches the globe: metres east and north.
#[derive(Debug, Clone, Copy)]
struct Plane {
    lat: f64,
    lon: f64,
    east: f64,
}

impl Plane {
    /// The plane in the middle of some points, at least one.
    fn around(points: &[GeoPoint]) -> Self {
        let middle = |of: &dyn Fn(GeoPoint) -> f64| {
            let (low, high) = points
                .iter()
                .map(|&point| of(point))
                .fold((f64::MAX, f64::MIN), |(low, high), value| (low.min(value), high.max(value)));
            f64::midpoint(low, high)
        };
        // Longitudes jump at the antimeridian, so they count on the side of the first point.
        let first = points[0].lon();
        let lat = middle(&GeoPoint::lat);
        let lon =
            wrapped_longitude(middle(&|point| point.lon() + 360.0 * ((first - point.lon()) / 360.0).round()));
        Self { lat, lon, east: lat.to_radians().cos() }
    }

    fn place(self, point: GeoPoint) -> [f64; 2] {
        [
            wrapped_longitude(point.lon() - self.lon) * self.east * METRES_PER_DEGREE,
            (point.lat() - self.lat) * METRES_PER_DEGREE,
        ]
    }
}
