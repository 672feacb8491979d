//! Finds the nearest point of a road.

use hailmesh_types::GeoPoint;
use rstar::RTree;
use rstar::primitives::{GeomWithData, Line, Rectangle};

use crate::network::{Edge, Network, length_m, number};

/// A place farther from every road is off the road, metres.
pub const SNAP_M: f64 = 300.0;
const EARTH_RADIUS_M: f64 = 6_371_000.0;

/// A position in space, metres from the centre of the earth. Distances there hold at any latitude and across
/// the date line.
pub(crate) type Position = [f64; 3];

pub(crate) fn position(point: GeoPoint) -> Position {
    let ((sin_lat, cos_lat), (sin_lon, cos_lon)) =
        (point.lat().to_radians().sin_cos(), point.lon().to_radians().sin_cos());
    [cos_lat * cos_lon, cos_lat * sin_lon, sin_lat].map(|share| share * EARTH_RADIUS_M)
}

fn point([x, y, z]: Position) -> Option<GeoPoint> {
    GeoPoint::from_degrees(z.atan2(x.hypot(y)).to_degrees(), y.atan2(x).to_degrees()).ok()
}

/// The length of the chord, which no road between the two is shorter than.
pub(crate) fn chord_m(a: Position, b: Position) -> f64 {
    let [x, y, z] = [a[0] - b[0], a[1] - b[1], a[2] - b[2]];
    (x * x + y * y + z * z).sqrt()
}

/// A point of a link.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct Snap {
    pub(crate) link: u32,
    pub(crate) point: GeoPoint,
    /// How many points of the link's shape come before it.
    pub(crate) after: usize,
    /// The share of the link that comes before it.
    share: f64,
    /// The junction that it stands for. There a vehicle may come and go on any road.
    pub(crate) corner: Option<u32>,
}

impl Snap {
    /// The junction at which an edge begins.
    pub(crate) fn at_start(network: &Network, edge: Edge) -> Self {
        let (point, corner) = (network.start(edge), Some(network.tail(edge)));
        Self { link: edge.link(), point, after: 0, share: 0.0, corner }
    }

    /// The nearer end of its link, if that is within `most_m` and is no barrier; otherwise itself.
    pub(crate) fn or_corner(self, network: &Network, most_m: f64) -> Self {
        let edge = Edge::both(self.link)[usize::from(self.share > 0.5)];
        let is_near = network.start(edge).distance_m(self.point) <= most_m;
        if is_near && !network.is_barrier(network.tail(edge)) { Self::at_start(network, edge) } else { self }
    }

    /// The share of one of the two edges of its link that comes before it.
    pub(crate) fn share_of(&self, edge: Edge) -> f64 {
        if edge.direction() == 0 { self.share } else { 1.0 - self.share }
    }
}

/// The links of a network by their bounding boxes.
#[derive(Debug)]
pub(crate) struct Index(RTree<GeomWithData<Rectangle<Position>, u32>>);

impl Index {
    pub(crate) fn of(network: &Network) -> Self {
        let bounded = |link: u32| {
            let positions: Vec<Position> = network.shape(link).iter().copied().map(position).collect();
            GeomWithData::new(Rectangle::from_aabb(rstar::AABB::from_points(&positions)), link)
        };
        Self(RTree::bulk_load((0..number(network.links.len())).map(bounded).collect()))
    }

    /// The links that may come within a distance of a place.
    pub(crate) fn links_near(&self, place: GeoPoint, metres: f64) -> impl Iterator<Item = u32> {
        self.0.locate_within_distance(position(place), metres * metres).map(|bounds| bounds.data)
    }

    /// The nearest point of a link that `fits`, within [`SNAP_M`].
    pub(crate) fn snap(
        &self,
        network: &Network,
        place: GeoPoint,
        fits: &dyn Fn(u32) -> bool,
    ) -> Option<Snap> {
        let place = position(place);
        let (mut least_m, mut nearest) = (SNAP_M, None);
        for (bounds, squared) in self.0.nearest_neighbor_iter_with_distance_2(place) {
            if squared > least_m * least_m {
                break;
            }
            if !fits(bounds.data) {
                continue;
            }
            let shape = network.shape(bounds.data);
            let mut from = position(shape[0]);
            for (after, to) in shape.iter().copied().map(position).enumerate().skip(1) {
                let on = if from == to { to } else { Line::new(from, to).nearest_point(&place) };
                if chord_m(place, on) < least_m {
                    (least_m, nearest) = (chord_m(place, on), Some((bounds.data, after, on)));
                }
                from = to;
            }
        }
        let (link, after, on) = nearest?;
        let (shape, point) = (network.shape(link), point(on)?);
        let before_m = length_m(&shape[..after]) + shape[after - 1].distance_m(point);
        let share = (before_m / length_m(shape).max(1e-3)).min(1.0);
        Some(Snap { link, point, after, share, corner: None })
    }
}
