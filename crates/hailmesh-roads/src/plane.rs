//! Geometry over short distances, in an equirectangular projection. It holds across the date line.

use hailmesh_types::GeoPoint;
use serde::{Deserialize, Serialize};

pub(crate) const EARTH_RADIUS_M: f64 = 6_371_000.0;
const METRES_PER_E7: f64 = EARTH_RADIUS_M * std::f64::consts::PI / HALF_TURN_E7;
const HALF_TURN_E7: f64 = 180e7;
/// The unit of a [`BoundingBox`], about 11 m.
const BOX_UNIT_E7: f64 = 1_000.0;

/// A longitude, or a difference of two, between −180 and 180 degrees.
fn wrapped(e7: f64) -> f64 {
    if e7.abs() > HALF_TURN_E7 { e7 - (2.0 * HALF_TURN_E7).copysign(e7) } else { e7 }
}

/// North and east, 1e-7 degrees.
fn coordinates(point: GeoPoint) -> [f64; 2] {
    [point.lat_e7(), point.lon_e7()].map(f64::from)
}

fn offset(from: [f64; 2], to: [f64; 2]) -> [f64; 2] {
    [to[0] - from[0], wrapped(to[1] - from[1])]
}

/// A rectangle of latitudes and longitudes.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub(crate) struct BoundingBox {
    centre: [i32; 2],
    half_size: [i32; 2],
}

impl BoundingBox {
    #[expect(clippy::cast_possible_truncation, reason = "at most 3.6 million")]
    pub(crate) fn of(mut points: impl Iterator<Item = GeoPoint>) -> Self {
        let Some(first) = points.next().map(coordinates) else { return Self::default() };
        let (mut low, mut high) = ([0.0_f64; 2], [0.0_f64; 2]);
        for away in points.map(|point| offset(first, coordinates(point))) {
            (low, high) = ([0, 1].map(|n| low[n].min(away[n])), [0, 1].map(|n| high[n].max(away[n])));
        }
        Self {
            centre: [0, 1].map(|n| ((first[n] + low[n].midpoint(high[n])) / BOX_UNIT_E7) as i32),
            // Each of the two casts may lose a unit.
            half_size: [0, 1].map(|n| ((high[n] - low[n]) / 2.0 / BOX_UNIT_E7) as i32 + 2),
        }
    }

    /// The distance of its farthest edge from the equator, degrees.
    pub(crate) fn highest_latitude(self) -> f64 {
        (f64::from(self.centre[0]).abs() + f64::from(self.half_size[0])) * BOX_UNIT_E7 / 1e7
    }
}

/// The point of a line that is nearest to a place.
pub(crate) struct Projection {
    pub(crate) point: GeoPoint,
    pub(crate) away_m: f64,
    /// How many points of the line come before it.
    pub(crate) points_before: usize,
}

/// The projection that is true at one latitude. Nearer to the equator its distances are too short.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Plane {
    east_scale: f64,
}

impl Plane {
    pub(crate) fn at(latitude: f64) -> Self {
        Self { east_scale: latitude.to_radians().cos() }
    }

    /// Metres north of the equator, and east of Greenwich.
    pub(crate) fn position_m(self, point: GeoPoint) -> [f64; 2] {
        let [north, east] = coordinates(point);
        [north * METRES_PER_E7, east * self.east_scale * METRES_PER_E7]
    }

    fn dot(self, a: [f64; 2], b: [f64; 2]) -> f64 {
        a[0] * b[0] + a[1] * b[1] * self.east_scale * self.east_scale
    }

    fn length_m(self, offset: [f64; 2]) -> f64 {
        self.dot(offset, offset).sqrt() * METRES_PER_E7
    }

    pub(crate) fn distance_m(self, from: GeoPoint, to: GeoPoint) -> f64 {
        self.length_m(offset(coordinates(from), coordinates(to)))
    }

    pub(crate) fn distance_to_box_m(self, place: GeoPoint, bounds: BoundingBox) -> f64 {
        let away = offset(coordinates(place), bounds.centre.map(|units| f64::from(units) * BOX_UNIT_E7));
        self.length_m([0, 1].map(|n| (away[n].abs() - f64::from(bounds.half_size[n]) * BOX_UNIT_E7).max(0.0)))
    }

    /// None if the line is farther away than `most_m`.
    pub(crate) fn project(self, place: GeoPoint, line: &[GeoPoint], mut most_m: f64) -> Option<Projection> {
        let (place, mut nearest) = (coordinates(place), None);
        for (points_before, [from, to]) in (1..).zip(line.array_windows()) {
            let start = offset(place, coordinates(*from));
            let along = offset(coordinates(*from), coordinates(*to));
            let share = (-self.dot(start, along) / self.dot(along, along).max(f64::EPSILON)).clamp(0.0, 1.0);
            let on = [0, 1].map(|n| start[n] + share * along[n]);
            if self.length_m(on) <= most_m {
                (most_m, nearest) = (self.length_m(on), Some((points_before, on)));
            }
        }
        let (points_before, on) = nearest?;
        let point = GeoPoint::from_degrees((place[0] + on[0]) / 1e7, wrapped(place[1] + on[1]) / 1e7).ok()?;
        Some(Projection { point, away_m: most_m, points_before })
    }
}

/// The direction from the start of a line to its point after so many metres, or to its end: degrees clockwise from
/// north.
pub(crate) fn bearing_along(mut line: impl Iterator<Item = GeoPoint>, mut metres: f64) -> f64 {
    let Some(mut from) = line.next() else { return 0.0 };
    let (plane, mut sum) = (Plane::at(from.lat()), [0.0; 2]);
    while metres > 0.0
        && let Some(to) = line.next()
    {
        let along = offset(coordinates(from), coordinates(to));
        let share = (metres / plane.length_m(along)).min(1.0);
        (from, metres, sum) = (to, metres - plane.length_m(along), [0, 1].map(|n| sum[n] + share * along[n]));
    }
    (sum[1] * plane.east_scale).atan2(sum[0]).to_degrees().rem_euclid(360.0)
}

/// From one bearing to another, between −180 and 180 degrees; positive to the right.
pub(crate) fn turn_angle(from: f64, to: f64) -> f64 {
    (to - from + 180.0).rem_euclid(360.0) - 180.0
}
