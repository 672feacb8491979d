//! Cuts roads, areas and labels into tiles.

use std::collections::{BTreeMap, BTreeSet};
use std::io;

use super::budget::{Budget, POINT_STEPS, SHAPE_STEPS, TILE_STEPS};
use super::labels::Label;
use crate::tiles::{LEVELS, Line, MapPoint, Tile, UNITS};

/// Lines and areas go on so far beyond the edge of a tile, so that no seam shows.
const MARGIN_UNITS: i32 = 64;
/// The least class of a road in the overview.
const OVERVIEW_CLASS_MIN: u8 = 4;
/// The least width of an area in the overview, units.
const OVERVIEW_WIDTH_MIN: i32 = 24;
/// The overview has the labels that are shown at this zoom.
const OVERVIEW_ZOOM_MAX: u8 = 12;
/// An area that spans more tiles than this, such as an ocean, is drawn only near its own points and
/// near roads.
const AREA_TILES_MAX: i64 = 128 * 128;
/// How near, tiles.
const NEARBY_TILES: i32 = 2;
/// Two points of a road that are farther apart are a mistake of the extract, or lie on both sides of the
/// 180th meridian, and no line joins them. Degrees of longitude, or as far on the map to the north.
pub(crate) const SEGMENT_DEGREES_MAX: f64 = 3.0;

impl MapPoint {
    /// Whether a road can lead straight to another one.
    pub(crate) fn reaches(&self, other: &Self) -> bool {
        (self.x - other.x).abs().max((self.y - other.y).abs()) * 360.0 <= SEGMENT_DEGREES_MAX
    }
}

/// An outline in units of the whole map.
type Ring = Vec<(i32, i32)>;

/// All tiles, by level, x and y.
#[derive(Debug, Default)]
pub(crate) struct Tiles(pub(crate) BTreeMap<(u8, i32, i32), Tile>);

/// What is drawn of a road or a railway, beside its line.
#[derive(Clone, Copy)]
pub(crate) struct Road<'t> {
    pub(crate) class: u8,
    pub(crate) name: &'t str,
    /// Empty if it has none.
    pub(crate) number: &'t str,
    pub(crate) is_one_way: bool,
}

/// An area that is being cut into the tiles of a level.
struct AreaClipper<'a> {
    level: u8,
    kind: &'a str,
    budget: &'a mut Budget,
}

impl Tiles {
    /// Adds a road or a railway.
    pub(crate) fn road(
        &mut self,
        Road { class, name, number, is_one_way }: Road<'_>,
        line: &[MapPoint],
        budget: &mut Budget,
    ) -> io::Result<()> {
        let is_main = (OVERVIEW_CLASS_MIN..7).contains(&class);
        for level in LEVELS {
            if level < LEVELS[1] && !is_main {
                continue;
            }
            for ((x, y), pieces) in pieces(&thinned(line, level), budget)? {
                budget.spend(pieces.len() * (name.len() + number.len()))?;
                let tile = self.tile((level, x, y), budget)?;
                for piece in pieces {
                    if is_one_way && level == LEVELS[1] {
                        tile.one_way.push(tile.roads.len());
                    }
                    if is_main && !number.is_empty() {
                        tile.numbers.push((tile.roads.len(), number.to_owned()));
                    }
                    tile.roads.push((class, name.to_owned(), differences(&piece, x, y)));
                }
            }
        }
        Ok(())
    }

    /// Adds the name of a place.
    pub(crate) fn label(&mut self, label: &Label<'_>, budget: &mut Budget) -> io::Result<()> {
        let Label { zoom_min, style, name, at } = *label;
        for level in LEVELS.into_iter().filter(|level| *level == LEVELS[1] || zoom_min <= OVERVIEW_ZOOM_MAX) {
            budget.spend(SHAPE_STEPS + name.len())?;
            let (x, y) = at.units(level);
            let label =
                (zoom_min, style.to_owned(), name.to_owned(), x.rem_euclid(UNITS), y.rem_euclid(UNITS));
            self.tile((level, tile_of(x), tile_of(y)), budget)?.labels.push(label);
        }
        Ok(())
    }

    /// Adds an area with its holes.
    pub(crate) fn area(
        &mut self,
        kind: &str,
        rings: &[Vec<MapPoint>],
        budget: &mut Budget,
    ) -> io::Result<()> {
        for level in LEVELS {
            let rings: Vec<Ring> = rings.iter().map(|ring| thinned(ring, level)).collect();
            let (west, east) = bounds(rings.iter().flatten().map(|point| point.0));
            let (north, south) = bounds(rings.iter().flatten().map(|point| point.1));
            if level < LEVELS[1] && (kind == "building" || east - west < OVERVIEW_WIDTH_MIN) {
                continue;
            }
            let part = [west - MARGIN_UNITS, north - MARGIN_UNITS, east + MARGIN_UNITS, south + MARGIN_UNITS]
                .map(tile_of);
            let span = i64::from(part[2] - part[0] + 1) * i64::from(part[3] - part[1] + 1);
            let anchors = (span > AREA_TILES_MAX).then(|| self.anchors(level, &rings));
            budget.spend(if anchors.is_some() { self.0.len() } else { 0 })?;
            self.cut(&mut AreaClipper { level, kind, budget }, &rings, part, anchors.as_deref())?;
        }
        Ok(())
    }

    /// The tiles that hold a point of an area, or a road.
    fn anchors(&self, level: u8, rings: &[Ring]) -> Vec<(i32, i32)> {
        let own = rings.iter().flatten().map(|point| (tile_of(point.0), tile_of(point.1)));
        let with_roads = self.0.iter().filter(|(at, tile)| at.0 == level && !tile.roads.is_empty());
        own.chain(with_roads.map(|(at, _)| (at.1, at.2))).collect::<BTreeSet<_>>().into_iter().collect()
    }

    /// Cuts an area in halves until each lies in one tile: the shore of a country has too many points
    /// to look at all of them for each tile. With anchors, only tiles near one of them are drawn.
    fn cut(
        &mut self,
        area: &mut AreaClipper<'_>,
        rings: &[Ring],
        part: [i32; 4],
        anchors: Option<&[(i32, i32)]>,
    ) -> io::Result<()> {
        let [west, north, east, south] = part;
        let points: usize = rings.iter().map(Vec::len).sum();
        area.budget.spend(SHAPE_STEPS + points * POINT_STEPS + anchors.map_or(0, <[_]>::len))?;
        let is_near = |(x, y): &(i32, i32)| {
            (west - NEARBY_TILES..=east + NEARBY_TILES).contains(x)
                && (north - NEARBY_TILES..=south + NEARBY_TILES).contains(y)
        };
        let anchors: Option<Vec<_>> = anchors.map(|all| all.iter().copied().filter(is_near).collect());
        if anchors.as_ref().is_some_and(Vec::is_empty) {
            return Ok(());
        }
        let rings: Vec<Ring> =
            rings.iter().map(|ring| clipped(ring, part)).filter(|ring| ring.len() > 2).collect();
        if rings.is_empty() {
            return Ok(());
        }
        if (west, north) == (east, south) {
            let rings = rings.iter().map(|ring| differences(ring, west, north)).collect();
            self.tile((area.level, west, north), area.budget)?.areas.push((area.kind.to_owned(), rings));
            return Ok(());
        }
        let halves = if east - west > south - north {
            let middle = west + (east - west) / 2;
            [[west, north, middle, south], [middle + 1, north, east, south]]
        } else {
            let middle = north + (south - north) / 2;
            [[west, north, east, middle], [west, middle + 1, east, south]]
        };
        halves.into_iter().try_for_each(|half| self.cut(area, &rings, half, anchors.as_deref()))
    }

    fn tile(&mut self, at: (u8, i32, i32), budget: &mut Budget) -> io::Result<&mut Tile> {
        if !self.0.contains_key(&at) {
            budget.spend(TILE_STEPS)?;
        }
        Ok(self.0.entry(at).or_default())
    }
}

/// In units, without points that the eye cannot tell from the one before.
fn thinned(line: &[MapPoint], level: u8) -> Vec<(i32, i32)> {
    let near = if level < LEVELS[1] { 12 } else { 2 };
    let mut points: Vec<(i32, i32)> = Vec::with_capacity(line.len());
    for (at, spot) in line.iter().enumerate() {
        let point = spot.units(level);
        let is_near = |last: &(i32, i32)| (last.0 - point.0).abs() + (last.1 - point.1).abs() < near;
        if points.last().is_some_and(is_near) {
            if at + 1 < line.len() || points.len() < 2 {
                continue;
            }
            points.pop();
        }
        points.push(point);
    }
    points
}

fn bounds(numbers: impl Iterator<Item = i32> + Clone) -> (i32, i32) {
    (numbers.clone().min().unwrap_or(0), numbers.max().unwrap_or(0))
}

/// The column or row of the tile that holds a unit.
const fn tile_of(units: i32) -> i32 {
    units.div_euclid(UNITS)
}

/// The tiles in which a straight line may be seen, with their margins.
fn passed(a: (i32, i32), b: (i32, i32)) -> impl Iterator<Item = (i32, i32)> {
    let (a, b) = (a.min(b), a.max(b));
    (tile_of(a.0 - MARGIN_UNITS)..=tile_of(b.0 + MARGIN_UNITS)).flat_map(move |column| {
        #[expect(clippy::cast_possible_truncation, reason = "between two points of the map")]
        let y_at = |x: i32| {
            let part = f64::from(x.clamp(a.0, b.0) - a.0) / f64::from(b.0 - a.0);
            a.1 + (part * f64::from(b.1 - a.1)) as i32
        };
        let edges = [column * UNITS - MARGIN_UNITS, (column + 1) * UNITS + MARGIN_UNITS];
        let (north, south) = bounds(if a.0 == b.0 { [a.1, b.1] } else { edges.map(y_at) }.into_iter());
        (tile_of(north - MARGIN_UNITS)..=tile_of(south + MARGIN_UNITS)).map(move |row| (column, row))
    })
}

/// The pieces of a line, by the tile in which they may be seen.
fn pieces(points: &[(i32, i32)], budget: &mut Budget) -> io::Result<BTreeMap<(i32, i32), Vec<Ring>>> {
    let mut tiles: BTreeMap<(i32, i32), Vec<Ring>> = BTreeMap::new();
    for pair in points.windows(2) {
        for tile in passed(pair[0], pair[1]) {
            let pieces = tiles.entry(tile).or_default();
            if let Some(piece) = pieces.last_mut().filter(|piece| piece.last() == Some(&pair[0])) {
                budget.spend(POINT_STEPS)?;
                piece.push(pair[1]);
            } else {
                budget.spend(SHAPE_STEPS)?;
                pieces.push(pair.to_vec());
            }
        }
    }
    Ok(tiles)
}

/// The part of an area in the tiles from one corner to another, by the algorithm of Sutherland and
/// Hodgman.
fn clipped(ring: &[(i32, i32)], [west, north, east, south]: [i32; 4]) -> Ring {
    let (west, north) = (west * UNITS - MARGIN_UNITS, north * UNITS - MARGIN_UNITS);
    let (east, south) = ((east + 1) * UNITS + MARGIN_UNITS, (south + 1) * UNITS + MARGIN_UNITS);
    // Each edge: whether it bounds x, the limit, and on which side the tile lies.
    let edges = [(true, west, 1), (true, east, -1), (false, north, 1), (false, south, -1)];
    let mut ring = ring.to_vec();
    for (is_x, limit, side) in edges {
        let along = |point: (i32, i32)| if is_x { point.0 } else { point.1 };
        let is_in = |point: (i32, i32)| (along(point) - limit) * side >= 0;
        let cross = |a: (i32, i32), b: (i32, i32)| {
            let part = f64::from(limit - along(a)) / f64::from(along(b) - along(a));
            #[expect(clippy::cast_possible_truncation, reason = "between two points of the map")]
            let between = |a: i32, b: i32| (f64::from(a) + part * f64::from(b - a)) as i32;
            if is_x { (limit, between(a.1, b.1)) } else { (between(a.0, b.0), limit) }
        };
        let mut kept = Vec::with_capacity(ring.len());
        let Some(mut before) = ring.last().copied() else { break };
        for point in ring {
            if is_in(point) != is_in(before) {
                kept.push(cross(before, point));
            }
            if is_in(point) {
                kept.push(point);
            }
            before = point;
        }
        ring = kept;
    }
    ring
}

fn differences(points: &[(i32, i32)], x: i32, y: i32) -> Line {
    let mut before = (x * UNITS, y * UNITS);
    let mut line = Vec::with_capacity(2 * points.len());
    for point in points {
        line.extend([point.0 - before.0, point.1 - before.1]);
        before = *point;
    }
    line
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_area_is_cut_at_the_edges_of_its_tile() {
        let wide = [(-10_000, 100), (10_000, 100), (10_000, 200), (-10_000, 200)];
        let cut = clipped(&wide, [0; 4]);
        assert_eq!(cut.len(), 4);
        assert!(cut.iter().all(|point| (-MARGIN_UNITS..=UNITS + MARGIN_UNITS).contains(&point.0)));
        assert!(clipped(&wide, [0, 1, 0, 1]).is_empty());
    }

    #[test]
    fn a_line_that_leaves_a_tile_and_comes_back_is_two_pieces() {
        let line = [(100, 100), (200, 100), (9_000, 100), (9_000, 300), (200, 300), (100, 300)];
        let pieces = pieces(&line, &mut Budget::of(0)).unwrap();
        assert_eq!((pieces[&(0, 0)].len(), pieces[&(1, 0)].len()), (2, 2));
        assert_eq!(pieces[&(2, 0)], [line[1..5].to_vec()]);
    }

    #[test]
    fn a_long_line_is_only_in_the_tiles_along_it() {
        let tiles: Vec<_> = passed((100 * UNITS + 2_000, 2_000), (2_000, 100 * UNITS + 2_000)).collect();
        assert!((0..=100).all(|x| tiles.contains(&(x, 100 - x))));
        assert!(tiles.iter().all(|(x, y)| (x + y - 100).abs() <= 1), "{tiles:?}");
    }
}
