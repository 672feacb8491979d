//! Finds where two streets meet, in the tiles that draw them. So a map holds no list of its corners.

use std::collections::{BTreeMap, BTreeSet};

use hailmesh_places::{Entry, Fit, Found, StreetPair};
use hailmesh_types::GeoPoint;
use serde::Deserialize;

use crate::text::inert;
use crate::tiles::{LEVELS, Line, MapPoint, Point, UNITS, nearest_on, points, units_per_metre};
use crate::{Drawing, IndexedMap, RegionError, unpacked};

/// Maximum number of tiles that are read for a pair of streets, of segments of each street in a tile, and of corners.
const TILES_MAX: usize = 32;
const SEGMENTS_MAX: usize = 2_000;
const CORNERS_MAX: usize = 50;
/// The largest square whose tiles a phone downloads to find a corner.
const DOWNLOAD_SIDE_SECTORS_MAX: i32 = 8;
/// Streets whose entries are farther apart are not followed, metres.
const STREET_DISTANCE_M_MAX: f64 = 10_000.0;
/// Lines within the first distance touch; those within the second meet at a roundabout or a square, metres.
const TOUCH_DISTANCE_M: f64 = 3.0;
const GAP_M_MAX: f64 = 50.0;
/// Meetings of two streets within this distance are one corner, as on a dual carriageway, metres.
const CORNER_MERGE_DISTANCE_M: f64 = 200.0;

#[derive(Deserialize)]
struct TileRoads {
    roads: Vec<(u8, String, Line)>,
}

/// A straight piece of one of the streets, in units of its tile.
type Segment<'s> = (&'s Found, [Point; 2]);

struct Corner<'s> {
    streets: [&'s Found; 2],
    at: GeoPoint,
    gap_m: f64,
}

/// The corners of a street of one list with one of the other, the best first.
pub(crate) async fn corners(
    map: &IndexedMap,
    pair: &StreetPair,
    near: GeoPoint,
) -> Result<Vec<Found>, RegionError> {
    // Reversed, so that the best entry of each name stays.
    let names: [BTreeMap<&str, &Found>; 2] = pair
        .each_ref()
        .map(|streets| streets.iter().rev().map(|street| (street.entry.name.as_str(), street)).collect());
    // The list with fewer entries is followed from tile to tile.
    let followed = usize::from(pair[1].len() < pair[0].len());
    let is_worth_download = pair.iter().all(|streets| streets.iter().any(|street| street.fit == Fit::Sure));
    let mut waiting = first_tiles(&pair[followed], &pair[1 - followed]);
    let (mut read, mut corners) = (BTreeSet::new(), Vec::new());
    while let Some(tile) = waiting.pop().filter(|_| read.len() < TILES_MAX) {
        let (Ok(x), Ok(y), true) = (u32::try_from(tile.0), u32::try_from(tile.1), read.insert(tile)) else {
            continue;
        };
        // The download says how far away the streets are, and not where.
        let area = map.grid().around([near; 2]).reaching(map.grid().sector_of_tile(tile));
        let area = Some(area).filter(|area| is_worth_download && area.side() <= DOWNLOAD_SIDE_SECTORS_MAX);
        let Drawing::Packed(packed) = map.tile_within((LEVELS[1], x, y), area).await? else { continue };
        let Ok(TileRoads { roads }) = serde_json::from_slice(&unpacked(&packed)) else { continue };
        let sides = names.each_ref().map(|names| segments(&roads, names));
        let step = |units: f64| i32::from(units >= f64::from(UNITS)) - i32::from(units < 0.0);
        let exits = sides[followed].iter().flat_map(|(_, ends)| ends).map(|end| (step(end.0), step(end.1)));
        let exits: BTreeSet<_> = exits.flat_map(|(x, y)| [(x, y), (x, 0), (0, y)]).collect();
        waiting.extend(exits.into_iter().map(|(x, y)| (tile.0 + x, tile.1 + y)));
        meet(tile, &sides, &mut corners);
    }
    Ok(listed(corners, pair, near))
}

/// The tiles of streets, and last those that are nearest to one of the others.
fn first_tiles(streets: &[Found], others: &[Found]) -> Vec<(i32, i32)> {
    let apart =
        |at: GeoPoint| others.iter().map(|other| other.entry.at.distance_m(at)).fold(f64::MAX, f64::min);
    let mut starts: Vec<_> = streets.iter().map(|street| (apart(street.entry.at), street.entry.at)).collect();
    starts.retain(|(apart_m, _)| *apart_m <= STREET_DISTANCE_M_MAX);
    starts.sort_by(|a, b| b.0.total_cmp(&a.0));
    starts.into_iter().map(|(_, at)| MapPoint::of(at).tile(LEVELS[1])).collect()
}

fn segments<'s>(roads: &[(u8, String, Line)], names: &BTreeMap<&str, &'s Found>) -> Vec<Segment<'s>> {
    let named = roads.iter().filter(|(class, ..)| (1..7).contains(class));
    let named = named.filter_map(|(_, name, line)| Some((*names.get(inert(name).as_str())?, line)));
    let of_street = |(street, line): (&'s Found, &Line)| -> Vec<Segment<'s>> {
        points(line).array_windows().map(|[from, to]| (street, [*from, *to])).collect()
    };
    named.flat_map(of_street).take(SEGMENTS_MAX).collect()
}

/// Adds the corners in a tile, each at the point where its streets are closest.
fn meet<'s>(tile: (i32, i32), [first, second]: &[Vec<Segment<'s>>; 2], corners: &mut Vec<Corner<'s>>) {
    let Some(origin) = MapPoint::in_tile(tile, (0.0, 0.0)).point() else { return };
    let metre = units_per_metre(origin);
    for (left, right) in first.iter().flat_map(|left| second.iter().map(move |other| (left, other))) {
        let (gap, point) = closest(left.1, right.1);
        let (gap_m, streets) = (gap / metre, [left.0, right.0]);
        if gap_m > GAP_M_MAX || left.0.entry.name == right.0.entry.name {
            continue;
        }
        let Some(at) = MapPoint::in_tile(tile, point).point() else { continue };
        let corner = Corner { streets, at, gap_m };
        match corners.iter().position(|known| known.at.distance_m(at) <= CORNER_MERGE_DISTANCE_M) {
            Some(known) if corner.rank() < corners[known].rank() => corners[known] = corner,
            None if corners.len() < CORNERS_MAX => corners.push(corner),
            _ => {}
        }
    }
}

/// The distance between two segments, and the point where it is least.
fn closest([a, b]: [Point; 2], [c, d]: [Point; 2]) -> (f64, Point) {
    let side = |from: Point, to: Point, of: Point| {
        (to.0 - from.0) * (of.1 - from.1) - (to.1 - from.1) * (of.0 - from.0)
    };
    let (before, after) = (side(c, d, a), side(c, d, b));
    if before * after < 0.0 && side(a, b, c) * side(a, b, d) < 0.0 {
        let share = before / (before - after);
        return (0.0, (a.0 + share * (b.0 - a.0), a.1 + share * (b.1 - a.1)));
    }
    let ends = [nearest_on([c, d], a), nearest_on([c, d], b), nearest_on([a, b], c), nearest_on([a, b], d)];
    ends.into_iter().fold(ends[0], |least, end| if end.0 < least.0 { end } else { least })
}

impl Corner<'_> {
    fn fit(&self) -> Fit {
        self.streets[0].fit.max(self.streets[1].fit)
    }

    fn rank(&self) -> (Fit, f64) {
        (self.fit(), self.gap_m.max(TOUCH_DISTANCE_M))
    }
}

fn listed(mut corners: Vec<Corner<'_>>, pair: &StreetPair, near: GeoPoint) -> Vec<Found> {
    let class = |corner: &Corner<'_>| (corner.fit(), corner.gap_m > TOUCH_DISTANCE_M);
    corners.sort_by(|a, b| {
        class(a).cmp(&class(b)).then(a.at.distance_m(near).total_cmp(&b.at.distance_m(near)))
    });
    // Streets that only come close may as well run side by side.
    let is_sure = matches!(&corners[..], [first, rest @ ..]
        if class(first) == (Fit::Sure, false) && rest.iter().all(|other| class(other) > class(first)));
    let found = |(rank, corner): (usize, &Corner<'_>)| {
        let names = corner.streets.map(|street| street.entry.name.as_str());
        let own = pair.iter().flatten().map(|street| &street.entry).filter(|own| names.contains(&&*own.name));
        let nearest = own.min_by(|a, b| a.at.distance_m(corner.at).total_cmp(&b.at.distance_m(corner.at)));
        let detail = nearest.map_or_default(|street| street.detail.clone());
        let fit = if is_sure && rank == 0 { Fit::Sure } else { corner.fit().max(Fit::Possible) };
        Found { entry: Entry { detail, ..Entry::new(&names.join(" & "), "corner", corner.at, 0) }, fit }
    };
    corners.iter().enumerate().map(found).collect()
}
