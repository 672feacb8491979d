//! The river, and the roads that divide the town into districts.

use std::f64::consts::TAU;

use rand::RngExt as _;
use rand_chacha::ChaCha8Rng;

use super::names::{AVENUE_NAMES, DISTRICTS, DistrictNames, OLD_TOWN};
use super::plane::{Point, crossing};
use super::writer::ExtractWriter;

/// The mean radius of the boulevard around the old town, and that of the ring road.
const BOULEVARD_RADIUS_M: f64 = 390.0;
const RING_RADIUS_M: f64 = 1_330.0;
/// How far an avenue leads beyond the ring road.
const AVENUE_OVERHANG_M: f64 = 420.0;
/// The usual distance between the points of a main road. Streets end at these points.
pub(super) const POINT_SPACING_M: f64 = 30.0;
/// How far south of the town's middle the river flows, and how far to the east and to the west it is drawn.
const RIVER_OFFSET_M: f64 = 720.0;
const RIVER_REACH_M: f64 = 6_000.0;
/// From the middle of the river to its bank, to the edge of the grass, and to the quay.
const BANK_M: f64 = 50.0;
const GRASS_M: f64 = 84.0;
const QUAY_M: f64 = 100.0;

/// A sine wave with a random phase.
#[derive(Clone, Copy)]
pub(super) struct Wave {
    amplitude: f64,
    period: f64,
    phase: f64,
}

impl Wave {
    pub(super) fn draw(amplitude: f64, period: f64, rng: &mut ChaCha8Rng) -> Self {
        Self { amplitude, period, phase: rng.random_range(0.0..TAU) }
    }

    pub(super) fn at(self, position: f64) -> f64 {
        self.amplitude * (TAU * position / self.period + self.phase).sin()
    }
}

/// The course of the river and of the main roads, as functions.
struct Courses {
    /// Metres to the north, by the metres to the east.
    meanders: [Wave; 2],
    /// The share by which ring road and boulevard are wider than a circle, by the angle.
    bulge: Wave,
    /// For each avenue, anticlockwise from the eastern one: its mean angle, and its deviation by the radius.
    avenues: [(f64, Wave); AVENUE_NAMES.len()],
}

impl Courses {
    fn draw(rng: &mut ChaCha8Rng) -> Self {
        let meanders = [Wave::draw(110.0, 2_300.0, rng), Wave::draw(25.0, 900.0, rng)];
        let bulge = Wave::draw(0.035, TAU / 3.0, rng);
        let avenues = std::array::from_fn(|number| {
            let angle = TAU * number as f64 / AVENUE_NAMES.len() as f64 + rng.random_range(0.05..0.2);
            (angle, Wave::draw(0.045, 1_500.0, rng))
        });
        Self { meanders, bulge, avenues }
    }

    fn river_north(&self, east: f64) -> f64 {
        self.meanders.iter().map(|wave| wave.at(east)).sum::<f64>() - RIVER_OFFSET_M
    }

    /// How far north of the river's middle a point lies.
    fn river_offset(&self, point: Point) -> f64 {
        point.north - self.river_north(point.east)
    }

    /// The town is longer from west to east.
    fn loop_radius(&self, mean_m: f64, angle: f64) -> f64 {
        mean_m * (1.0 + 0.1 * (2.0 * angle).cos() + self.bulge.at(angle))
    }

    fn avenue_angle(&self, avenue: usize, radius_m: f64) -> f64 {
        let (angle, deviation) = self.avenues[avenue];
        angle + deviation.at(radius_m)
    }

    fn loop_line(&self, mean_m: f64) -> Vec<Point> {
        let mut line = sampled(0.0, TAU, POINT_SPACING_M / mean_m, |angle| {
            Point::polar(self.loop_radius(mean_m, angle), angle)
        });
        line.pop();
        line.push(line[0]);
        line
    }

    /// An avenue that begins a little inside the boulevard.
    fn avenue_line(&self, avenue: usize) -> Vec<Point> {
        let end_m = self.loop_radius(RING_RADIUS_M, self.avenues[avenue].0) + AVENUE_OVERHANG_M;
        sampled(BOULEVARD_RADIUS_M / 2.0, end_m, POINT_SPACING_M, |radius_m| {
            Point::polar(radius_m, self.avenue_angle(avenue, radius_m))
        })
    }

    /// A line beside the river, so many metres north of its middle.
    fn river_line(&self, offset_m: f64, reach_m: f64) -> Vec<Point> {
        sampled(-reach_m, reach_m, POINT_SPACING_M, |east| {
            Point::new(east, self.river_north(east) + offset_m)
        })
    }
}

/// The points of a curve from one parameter to another, both included.
fn sampled(from: f64, to: f64, step_max: f64, curve: impl Fn(f64) -> Point) -> Vec<Point> {
    let steps = ((to - from) / step_max).ceil() as u32;
    (0..=steps).map(|step| curve(from + (to - from) * f64::from(step) / f64::from(steps))).collect()
}

struct Road {
    name: &'static str,
    /// The value of `highway`.
    class: &'static str,
    line: Vec<Point>,
}

impl Road {
    /// Gives both roads a point wherever they cross.
    fn join(&mut self, other: &mut Self) {
        let mut index = 0;
        while index + 1 < self.line.len() {
            let segment = [self.line[index], self.line[index + 1]];
            let mut others = other.line.windows(2).enumerate();
            let found = others.find_map(|(at, ends)| Some((at, crossing(segment, [ends[0], ends[1]])?)));
            index += 1;
            if let Some((other_index, point)) = found {
                self.line.insert(index, point);
                other.line.insert(other_index + 1, point);
                // The next segment begins at the crossing.
                index += 1;
            }
        }
    }

    /// Cuts off what lies before the first junction with another road.
    fn begin_at(&mut self, other: &Self) {
        let first = self.line.iter().position(|point| other.line.contains(point));
        self.line.drain(..first.unwrap_or(0));
    }
}

/// A part of the town between main roads.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Sector {
    /// Within the boulevard.
    OldTown,
    /// Between the boulevard, the ring road, the avenue with this number and the next one.
    Outer(usize),
}

impl Sector {
    pub(super) const fn names(self) -> &'static DistrictNames {
        match self {
            Self::OldTown => &OLD_TOWN,
            Self::Outer(avenue) => &DISTRICTS[avenue],
        }
    }
}

pub(super) struct MainRoads {
    courses: Courses,
    /// The avenues come first.
    roads: Vec<Road>,
}

impl MainRoads {
    pub(super) fn generate(rng: &mut ChaCha8Rng) -> Self {
        let courses = Courses::draw(rng);
        let road = |name, class, line| Road { name, class, line };
        let mut boulevard = road("Rampart Boulevard", "secondary", courses.loop_line(BOULEVARD_RADIUS_M));
        let mut ring = road("Ring Road", "trunk", courses.loop_line(RING_RADIUS_M));
        let mut quays = [("North Quay", QUAY_M), ("South Quay", -QUAY_M)].map(|(name, offset_m)| {
            let mut quay = road(name, "tertiary", courses.river_line(offset_m, 2.0 * RING_RADIUS_M));
            quay.join(&mut ring);
            for _ in 0..2 {
                quay.begin_at(&ring);
                quay.line.reverse();
            }
            quay
        });
        let mut roads = Vec::new();
        for (number, name) in AVENUE_NAMES.into_iter().enumerate() {
            let mut avenue = road(name, "primary", courses.avenue_line(number));
            quays.iter_mut().chain([&mut boulevard, &mut ring]).for_each(|other| avenue.join(other));
            avenue.begin_at(&boulevard);
            roads.push(avenue);
        }
        roads.extend(quays.into_iter().chain([boulevard, ring]));
        Self { courses, roads }
    }

    pub(super) fn sectors(&self) -> impl Iterator<Item = Sector> {
        (0..self.courses.avenues.len()).map(Sector::Outer).chain([Sector::OldTown])
    }

    /// None beyond the ring road, and between the quays.
    pub(super) fn sector_at(&self, point: Point) -> Option<Sector> {
        let courses = &self.courses;
        let radius_m = point.length();
        if radius_m < courses.loop_radius(BOULEVARD_RADIUS_M, point.angle()) {
            return Some(Sector::OldTown);
        }
        if radius_m > self.ring_radius_m(point.angle()) || courses.river_offset(point).abs() < QUAY_M {
            return None;
        }
        let past = |avenue: &usize| (point.angle() - courses.avenue_angle(*avenue, radius_m)).rem_euclid(TAU);
        (0..courses.avenues.len()).min_by(|a, b| past(a).total_cmp(&past(b))).map(Sector::Outer)
    }

    pub(super) fn ring_radius_m(&self, angle: f64) -> f64 {
        self.courses.loop_radius(RING_RADIUS_M, angle)
    }

    /// The points of an avenue, from the boulevard outwards.
    pub(super) fn avenue(&self, number: usize) -> &[Point] {
        &self.roads[number].line
    }

    /// The points of all main roads, at which a street can join them.
    pub(super) fn points(&self) -> impl Iterator<Item = Point> {
        self.roads.iter().flat_map(|road| &road.line).copied()
    }

    pub(super) fn write(&self, writer: &mut ExtractWriter) {
        self.write_river(writer);
        for Road { name, class, line } in &self.roads {
            let is_bridge =
                |ends: &[Point]| self.courses.river_offset((ends[0] + ends[1]) * 0.5).abs() < GRASS_M;
            let segments: Vec<&[Point]> = line.windows(2).collect();
            for stretch in segments.chunk_by(|before, next| is_bridge(before) == is_bridge(next)) {
                let points: Vec<Point> =
                    [stretch[0][0]].into_iter().chain(stretch.iter().map(|ends| ends[1])).collect();
                let bridge = if is_bridge(stretch[0]) { "yes" } else { "no" };
                writer.line(
                    &points,
                    &[("highway", class), ("name", name), ("maxspeed", "50"), ("bridge", bridge)],
                );
            }
        }
    }

    fn write_river(&self, writer: &mut ExtractWriter) {
        for (half_width_m, tag) in [(GRASS_M, ("landuse", "grass")), (BANK_M, ("natural", "water"))] {
            let mut outline = self.courses.river_line(half_width_m, RIVER_REACH_M);
            outline.extend(self.courses.river_line(-half_width_m, RIVER_REACH_M).into_iter().rev());
            writer.area(&outline, &[tag]);
        }
    }
}
