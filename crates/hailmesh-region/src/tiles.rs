//! What is drawn in each tile of the map.
//!
//! The tiles are those of web maps (<https://wiki.openstreetmap.org/wiki/Slippy_map_tilenames>). In
//! a tile, points are whole units from its north-west corner.

use hailmesh_types::GeoPoint;
use serde::{Deserialize, Serialize};

/// The levels of tiles: an overview, and every street.
pub const LEVELS: [u8; 2] = [11, 14];
/// The width of a tile.
pub const UNITS: i32 = 4_096;
/// The length of the equator, metres.
pub(crate) const EQUATOR_M: f64 = 40_075_017.0;

/// A place on the map: 0 to 1 from west to east and from north to south.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct MapPoint {
    pub(crate) x: f64,
    pub(crate) y: f64,
}

impl MapPoint {
    /// By the Mercator projection of web maps.
    pub(crate) fn of(point: GeoPoint) -> Self {
        let lat = point.lat().clamp(-85.05, 85.05).to_radians();
        Self { x: (point.lon() + 180.0) / 360.0, y: (1.0 - lat.tan().asinh() / std::f64::consts::PI) / 2.0 }
    }

    /// A point of a tile with every street.
    pub(crate) fn in_tile((x, y): (i32, i32), point: Point) -> Self {
        let share = |tile: i32, units: f64| {
            (f64::from(tile) + units / f64::from(UNITS)) / f64::from(1_u32 << LEVELS[1])
        };
        Self { x: share(x, point.0), y: share(y, point.1) }
    }

    /// The reverse of [`MapPoint::of`].
    pub(crate) fn point(self) -> Option<GeoPoint> {
        let lat = (std::f64::consts::PI * (1.0 - 2.0 * self.y)).sinh().atan();
        GeoPoint::from_degrees(lat.to_degrees(), self.x * 360.0 - 180.0).ok()
    }

    /// In units of the whole map at a level.
    #[expect(clippy::cast_possible_truncation, reason = "less than 2^26")]
    pub(crate) fn units(self, level: u8) -> (i32, i32) {
        let scale = f64::from(UNITS) * f64::from(1_u32 << level);
        ((self.x * scale) as i32, (self.y * scale) as i32)
    }

    /// The tile that holds it.
    pub(crate) fn tile(self, level: u8) -> (i32, i32) {
        let (x, y) = self.units(level);
        (x.div_euclid(UNITS), y.div_euclid(UNITS))
    }
}

/// A line: differences from point to point, x before y.
pub(crate) type Line = Vec<i32>;

/// Units from the corner of a tile.
pub(crate) type Point = (f64, f64);

/// The content of a tile, as the page draws it. A stored tile may have only roads and areas.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Tile {
    /// Class, name and line: 0 paths, 1 service roads, 2 streets, 3 to 6 larger ones, 7 railways.
    pub(crate) roads: Vec<(u8, String, Line)>,
    /// `green`, `water` or `building`, and its outlines; a second one in the first is a hole.
    pub(crate) areas: Vec<(String, Vec<Line>)>,
    /// The indexes of the roads that are driven only in the direction of their line; none in the overview.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) one_way: Vec<usize>,
    /// The index of a main road, and the number on its signs.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) numbers: Vec<(usize, String)>,
    /// The least zoom, the style, the name, x and y of a place.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) labels: Vec<(u8, String, String, i32, i32)>,
}

/// The nearest street with a name, and how far it is from a place, metres.
pub(crate) fn nearest_street(tiles: &[((i32, i32), Tile)], place: GeoPoint) -> Option<(f64, String)> {
    let (px, py) = MapPoint::of(place).units(LEVELS[1]);
    let metre = units_per_metre(place);
    let mut nearest: Option<(f64, &str)> = None;
    for ((x, y), tile) in tiles {
        let place = (f64::from(px - x * UNITS), f64::from(py - y * UNITS));
        for (class, name, line) in &tile.roads {
            if name.is_empty() || !(1..7).contains(class) {
                continue;
            }
            for [from, to] in points(line).array_windows() {
                let away = nearest_on([*from, *to], place).0 / metre;
                if nearest.is_none_or(|(least, _)| away < least) {
                    nearest = Some((away, name));
                }
            }
        }
    }
    nearest.map(|(away, name)| (away, name.to_owned()))
}

/// In the tiles with every street.
pub(crate) fn units_per_metre(place: GeoPoint) -> f64 {
    f64::from(UNITS) * f64::from(1_u32 << LEVELS[1]) / (EQUATOR_M * place.lat().to_radians().cos())
}

pub(crate) fn points(line: &[i32]) -> Vec<Point> {
    let next = |at: &mut Point, step: &[i32; 2]| {
        *at = (at.0 + f64::from(step[0]), at.1 + f64::from(step[1]));
        Some(*at)
    };
    line.as_chunks().0.iter().scan((0.0, 0.0), next).collect()
}

/// The distance of a straight piece of road from a point, and its own point that is nearest.
pub(crate) fn nearest_on([a, b]: [Point; 2], to: Point) -> (f64, Point) {
    let (dx, dy) = (b.0 - a.0, b.1 - a.1);
    let long = dx * dx + dy * dy;
    let along =
        if long > 0.0 { (((to.0 - a.0) * dx + (to.1 - a.1) * dy) / long).clamp(0.0, 1.0) } else { 0.0 };
    let on = (a.0 + along * dx, a.1 + along * dy);
    ((on.0 - to.0).hypot(on.1 - to.1), on)
}
