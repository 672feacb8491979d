//! A district: a bent lattice of streets that is cut off at the main roads around it.

use std::collections::{BTreeMap, BTreeSet};
use std::f64::consts::TAU;

use rand::RngExt as _;
use rand::seq::SliceRandom as _;
use rand_chacha::ChaCha8Rng;

use super::main_roads::{MainRoads, POINT_SPACING_M, Sector, Wave};
use super::plane::{Point, rectangle};
use super::writer::ExtractWriter;

/// The lattice has so many columns and rows on each side of the town's middle.
const LATTICE_RADIUS: i32 = 16;
/// The minimum distance from a main road to a junction of streets, and to the corner of a building.
const JUNCTION_CLEARANCE_M: f64 = 42.0;
const BUILDING_CLEARANCE_M: f64 = 20.0;
/// From the middle of a street to a building or a park.
const SETBACK_M: f64 = 13.0;
/// The share of the lanes between two junctions that are left out, so that the blocks differ.
const MISSING_LANE_SHARE: f64 = 0.16;
const EMPTY_LOT_SHARE: f64 = 0.15;
/// The steps to the eight neighbours of a junction, in a circle.
const NEIGHBOURS: [Index; 8] = [(1, 0), (1, 1), (0, 1), (-1, 1), (-1, 0), (-1, -1), (0, -1), (1, -1)];

/// The column and the row of a junction.
type Index = (i32, i32);

/// Streets run along the rows of the lattice, and lanes along its columns.
#[derive(Clone, Copy, PartialEq)]
enum Course {
    Street,
    Lane,
}

impl Course {
    const fn index(self, line: i32, position: i32) -> Index {
        match self {
            Self::Street => (position, line),
            Self::Lane => (line, position),
        }
    }
}

struct Lattice {
    /// The direction of the streets, of length 1.
    direction: Point,
    /// The sides of a block: along a street, and along a lane.
    block_m: (f64, f64),
    /// How far a street and a lane deviate from a straight line.
    bends: [Wave; 2],
}

impl Lattice {
    fn draw(sector: Sector, main_roads: &MainRoads, rng: &mut ChaCha8Rng) -> Self {
        let (angle, block_m, bend_m) = match sector {
            Sector::OldTown => (rng.random_range(0.0..TAU), (112.0, 96.0), 16.0),
            Sector::Outer(avenue) => {
                let line = main_roads.avenue(avenue);
                let block_m = (rng.random_range(135.0..175.0), rng.random_range(100.0..118.0));
                ((line[line.len() - 1] - line[0]).angle(), block_m, rng.random_range(8.0..34.0))
            }
        };
        let bends = [Wave::draw(bend_m, 950.0, rng), Wave::draw(bend_m, 800.0, rng)];
        Self { direction: Point::polar(1.0, angle), block_m, bends }
    }

    /// The position at an index, which may lie between junctions.
    fn point(&self, column: f64, row: f64) -> Point {
        let along_m = column * self.block_m.0;
        let across_m = row * self.block_m.1;
        self.direction * (along_m + self.bends[1].at(across_m))
            + self.direction.turned_left() * (across_m + self.bends[0].at(along_m))
    }

    fn junction(&self, (column, row): Index) -> Point {
        self.point(column.into(), row.into())
    }
}

pub(super) struct District<'a> {
    sector: Sector,
    main_roads: &'a MainRoads,
    lattice: Lattice,
    junctions: BTreeMap<Index, Point>,
    /// The junction that a park replaces, with the four blocks around it.
    park: Option<Index>,
}

impl<'a> District<'a> {
    pub(super) fn generate(sector: Sector, main_roads: &'a MainRoads, rng: &mut ChaCha8Rng) -> Self {
        let lattice = Lattice::draw(sector, main_roads, rng);
        let mut district = Self { sector, main_roads, lattice, junctions: BTreeMap::new(), park: None };
        district.junctions = lines()
            .flat_map(|column| lines().map(move |row| (column, row)))
            .map(|index| (index, district.lattice.junction(index)))
            .filter(|(_, point)| district.contains(*point, JUNCTION_CLEARANCE_M))
            .collect();
        let is_enclosed =
            |index: &&Index| around(**index).all(|other| district.junctions.contains_key(&other));
        let mut sites: Vec<Index> = district.junctions.keys().filter(is_enclosed).copied().collect();
        sites.shuffle(rng);
        district.park = sites.first().copied().filter(|_| sector.names().park.is_some());
        district
    }

    pub(super) fn write(&self, writer: &mut ExtractWriter, rng: &mut ChaCha8Rng) {
        self.write_streets(Course::Street, writer, rng);
        self.write_streets(Course::Lane, writer, rng);
        self.write_park(writer);
        let mut lots = self.write_buildings(writer, rng);
        let middle = lots.iter().fold(Point::ORIGIN, |sum, lot| sum + *lot) * (1.0 / lots.len() as f64);
        let names = self.sector.names();
        writer.place(middle, &[("place", "suburb"), ("name", names.district)]);
        lots.shuffle(rng);
        for (&(name, key, value), lot) in names.places.iter().zip(lots) {
            writer.place(lot, &[(key, value), ("name", name)]);
        }
    }

    fn contains(&self, point: Point, clearance_m: f64) -> bool {
        self.main_roads.sector_at(point) == Some(self.sector)
            && self.main_roads.points().all(|on_road| (on_road - point).length() > clearance_m)
    }

    fn write_streets(&self, course: Course, writer: &mut ExtractWriter, rng: &mut ChaCha8Rng) {
        let is_old_town = self.sector == Sector::OldTown;
        let used: BTreeSet<i32> = self
            .junctions
            .keys()
            .map(|&(column, row)| if course == Course::Street { row } else { column })
            .collect();
        for (line, stem) in used.into_iter().zip(self.sector.names().street_stems.split(' ').cycle()) {
            let name = format!("{stem} {}", if course == Course::Street { "Street" } else { "Lane" });
            // The old town's streets are one-way, in alternate directions.
            let one_way = if is_old_town { ["yes", "-1"][line.rem_euclid(2) as usize] } else { "no" };
            let tags = [("highway", "residential"), ("name", &name), ("maxspeed", "30"), ("oneway", one_way)];
            for position in lines() {
                let is_missing =
                    course == Course::Lane && !is_old_town && rng.random_bool(MISSING_LANE_SHARE);
                let ends = [position, position + 1].map(|position| course.index(line, position));
                if let Some(points) = self.link(ends).filter(|_| !is_missing) {
                    writer.line(&points, &tags);
                }
            }
        }
    }

    /// The road between two neighbours of the lattice. If one is outside the district, a main road takes its place.
    fn link(&self, ends: [Index; 2]) -> Option<Vec<Point>> {
        if self.park.is_some_and(|park| ends.contains(&park)) {
            return None;
        }
        let [start, end] = ends.map(|index| self.lattice.junction(index));
        match ends.map(|index| self.junctions.contains_key(&index)) {
            [true, true] => {
                let [(column, row), (next_column, next_row)] = ends;
                let bend = self
                    .lattice
                    .point(f64::from(column + next_column) / 2.0, f64::from(row + next_row) / 2.0);
                Some(vec![start, bend, end])
            }
            [true, false] => Some(vec![start, self.main_road_ahead(start, end)?]),
            [false, true] => Some(vec![self.main_road_ahead(end, start)?, end]),
            [false, false] => None,
        }
    }

    /// The first point of a main road in the direction of a neighbour, unless that is over two blocks away.
    fn main_road_ahead(&self, junction: Point, neighbour: Point) -> Option<Point> {
        let block_m = (neighbour - junction).length();
        let direction = (neighbour - junction) * (1.0 / block_m);
        let ahead_m = |point: &Point| direction.dot(*point - junction);
        self.main_roads
            .points()
            .filter(|point| direction.cross(*point - junction).abs() < 0.7 * POINT_SPACING_M)
            .filter(|point| (0.0..2.0 * block_m).contains(&ahead_m(point)))
            .min_by(|a, b| ahead_m(a).total_cmp(&ahead_m(b)))
    }

    fn write_park(&self, writer: &mut ExtractWriter) {
        let Some(((column, row), name)) = self.park.zip(self.sector.names().park) else { return };
        let (street_m, lane_m) = self.lattice.block_m;
        let outline = NEIGHBOURS.map(|(east, north)| {
            self.lattice.point(
                f64::from(column) + f64::from(east) * (1.0 - SETBACK_M / street_m),
                f64::from(row) + f64::from(north) * (1.0 - SETBACK_M / lane_m),
            )
        });
        writer.area(&outline, &[("leisure", "park"), ("name", name)]);
    }

    /// Puts a building into each corner of each block, and returns their middles.
    fn write_buildings(&self, writer: &mut ExtractWriter, rng: &mut ChaCha8Rng) -> Vec<Point> {
        let (street_m, lane_m) = self.lattice.block_m;
        let mut lots = Vec::new();
        for &(column, row) in self.junctions.keys() {
            for (east, north) in NEIGHBOURS.into_iter().filter(|(east, north)| east * north != 0) {
                let block = [
                    (column, row),
                    (column + east, row),
                    (column, row + north),
                    (column + east, row + north),
                ];
                let mut half_side_m =
                    |block_m: f64| (block_m / 4.0 - SETBACK_M / 2.0) * rng.random_range(0.6..0.95);
                let half_length_m = half_side_m(street_m);
                let half_width_m = half_side_m(lane_m);
                let middle = self.lattice.point(
                    f64::from(column) + f64::from(east) * (SETBACK_M + half_length_m) / street_m,
                    f64::from(row) + f64::from(north) * (SETBACK_M + half_width_m) / lane_m,
                );
                let is_free = self.park.is_none_or(|park| !block.contains(&park))
                    && self.contains(middle, half_length_m.hypot(half_width_m) + BUILDING_CLEARANCE_M);
                if is_free && !rng.random_bool(EMPTY_LOT_SHARE) {
                    let outline = rectangle(middle, self.lattice.direction * half_length_m, half_width_m);
                    writer.area(&outline, &[("building", "yes")]);
                    lots.push(middle);
                }
            }
        }
        lots
    }
}

fn lines() -> impl Iterator<Item = i32> {
    -LATTICE_RADIUS..=LATTICE_RADIUS
}

fn around((column, row): Index) -> impl Iterator<Item = Index> {
    NEIGHBOURS.into_iter().map(move |(east, north)| (column + east, row + north))
}
