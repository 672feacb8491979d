//! Positions in the town, in metres from its middle.

use std::ops::{Add, Mul, Sub};

use hailmesh_types::{GeoPoint, METRES_PER_DEGREE};

/// The middle of the town, far from any land.
const ORIGIN_LAT: f64 = 45.0;
const ORIGIN_LON: f64 = -30.0;

/// A position or a direction.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct Point {
    pub(super) east: f64,
    pub(super) north: f64,
}

impl Point {
    pub(super) const ORIGIN: Self = Self::new(0.0, 0.0);

    pub(super) const fn new(east: f64, north: f64) -> Self {
        Self { east, north }
    }

    /// The angle is in radians, anticlockwise from east.
    pub(super) fn polar(radius_m: f64, angle: f64) -> Self {
        Self::new(angle.cos(), angle.sin()) * radius_m
    }

    pub(super) fn length(self) -> f64 {
        self.dot(self).sqrt()
    }

    pub(super) fn angle(self) -> f64 {
        self.north.atan2(self.east)
    }

    pub(super) fn turned_left(self) -> Self {
        Self::new(-self.north, self.east)
    }

    pub(super) fn dot(self, other: Self) -> f64 {
        self.east * other.east + self.north * other.north
    }

    /// For a direction of length 1, how far the other point lies to its left.
    pub(super) fn cross(self, other: Self) -> f64 {
        self.turned_left().dot(other)
    }

    pub(super) fn on_globe(self) -> GeoPoint {
        let lat = ORIGIN_LAT + self.north / METRES_PER_DEGREE;
        let lon = ORIGIN_LON + self.east / METRES_PER_DEGREE / ORIGIN_LAT.to_radians().cos();
        GeoPoint::from_degrees(lat, lon).expect("the town is small")
    }
}

/// Where two segments cross.
pub(super) fn crossing([start, end]: [Point; 2], [other_start, other_end]: [Point; 2]) -> Option<Point> {
    let direction = end - start;
    let other_direction = other_end - other_start;
    let share_along = |of: Point| (other_start - start).cross(of) / direction.cross(other_direction);
    let shares = [share_along(other_direction), share_along(direction)];
    shares.iter().all(|share| (0.0..1.0).contains(share)).then(|| start + direction * shares[0])
}

/// The corners of a rectangle, whose sides are twice `half_side` and twice `half_width_m` long.
pub(super) fn rectangle(middle: Point, half_side: Point, half_width_m: f64) -> [Point; 4] {
    let half_width = half_side.turned_left() * (half_width_m / half_side.length());
    [(-1.0, -1.0), (1.0, -1.0), (1.0, 1.0), (-1.0, 1.0)]
        .map(|(along, across)| middle + half_side * along + half_width * across)
}

impl Add for Point {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        Self::new(self.east + other.east, self.north + other.north)
    }
}

impl Sub for Point {
    type Output = Self;

    fn sub(self, other: Self) -> Self {
        self + other * -1.0
    }
}

impl Mul<f64> for Point {
    type Output = Self;

    fn mul(self, factor: f64) -> Self {
        Self::new(self.east * factor, self.north * factor)
    }
}
