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

/// A place on the map: 0 to 1 from west to east and from north to south.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct Spot {
    pub(crate) x: f64,
    pub(crate) y: f64,
}

impl Spot {
    /// By the Mercator projection of web maps.
    pub(crate) fn of(point: GeoPoint) -> Self {
        let lat = point.lat().clamp(-85.05, 85.05).to_radians();
        Self { x: (point.lon() + 180.0) / 360.0, y: (1.0 - lat.tan().asinh() / std::f64::consts::PI) / 2.0 }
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

/// The content of a tile, as the page draws it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Tile {
    /// Class, name and line: 0 paths, 1 service roads, 2 streets, 3 to 6 larger ones, 7 railways.
    pub(crate) roads: Vec<(u8, String, Line)>,
    /// `green`, `water` or `building`, and its outlines; a second one in the first is a hole.
    pub(crate) areas: Vec<(String, Vec<Line>)>,
}

/// The nearest street with a name, and how far it is from a place, metres.
pub(crate) fn nearest_street(tiles: &[((i32, i32), Tile)], place: GeoPoint) -> Option<(f64, String)> {
    let level = LEVELS[1];
    let (px, py) = Spot::of(place).units(level);
    // The circumference of the earth, shrunk by the projection at this latitude.
    let metre =
        f64::from(UNITS) * f64::from(1_u32 << level) / (40_075_017.0 * place.lat().to_radians().cos());
    let mut nearest: Option<(f64, &str)> = None;
    for ((x, y), tile) in tiles {
        for (class, name, line) in &tile.roads {
            if name.is_empty() || !(1..7).contains(class) {
                continue;
            }
            let (mut at, mut points) = ((x * UNITS, y * UNITS), Vec::new());
            for step in line.chunks_exact(2) {
                at = (at.0 + step[0], at.1 + step[1]);
                points.push((f64::from(at.0 - px), f64::from(at.1 - py)));
            }
            for pair in points.windows(2) {
                let away = from_origin(pair[0], pair[1]) / metre;
                if nearest.is_none_or(|(least, _)| away < least) {
                    nearest = Some((away, name));
                }
            }
        }
    }
    nearest.map(|(away, name)| (away, name.to_owned()))
}

/// The distance of a piece of road from the origin.
fn from_origin(a: (f64, f64), b: (f64, f64)) -> f64 {
    let (dx, dy) = (b.0 - a.0, b.1 - a.1);
    let long = dx * dx + dy * dy;
    let along = if long > 0.0 { (-(a.0 * dx + a.1 * dy) / long).clamp(0.0, 1.0) } else { 0.0 };
    (a.0 + along * dx).hypot(a.1 + along * dy)
}
