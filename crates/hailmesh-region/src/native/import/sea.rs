//! The sea. A map has only its shores: lines with the land on their left
//! (<https://wiki.openstreetmap.org/wiki/Tag:natural%3Dcoastline>).

use std::collections::{BTreeMap, BTreeSet};

/// A place on the map: from west to east, and from north to south.
pub(crate) type Point = (f64, f64);

/// The edge of the map: west, north, east and south.
pub(crate) type Edge = [f64; 4];

/// Joins the pieces of shores where one ends and the next begins, by the ids of their points.
pub(crate) fn shores(pieces: Vec<Vec<i64>>) -> Vec<Vec<i64>> {
    let mut by_start: BTreeMap<i64, Vec<i64>> =
        pieces.into_iter().filter_map(|piece| Some((*piece.first()?, piece))).collect();
    let ends: BTreeSet<i64> = by_start.values().filter_map(|piece| piece.last().copied()).collect();
    let is_first = |start: &&i64| !ends.contains(start);
    // An open shore begins where none ends. What then is left are islands.
    let mut starts: Vec<i64> = by_start.keys().filter(is_first).copied().collect();
    starts.extend(by_start.keys().copied().collect::<Vec<_>>());
    let mut shores = Vec::new();
    for start in starts {
        let Some(mut shore) = by_start.remove(&start) else { continue };
        while let Some(next) = shore.last().and_then(|end| by_start.remove(end)) {
            shore.extend(next.into_iter().skip(1));
        }
        shores.push(shore);
    }
    shores
}

/// The outlines of the sea: a point is in it if an odd number of them goes around it.
pub(crate) fn sea(shores: Vec<Vec<Point>>, edge: Edge) -> Vec<Vec<Point>> {
    let (islands, mut open): (Vec<_>, Vec<_>) =
        shores.into_iter().filter(|shore| shore.len() > 2).partition(|shore| shore.first() == shore.last());
    let mut outlines = Vec::new();
    let around = |point: Option<&Point>| point.map_or(0.0, |point| around(*point, edge));
    while let Some(mut outline) = open.pop() {
        let start = around(outline.first());
        // With the sea on the right, the way goes on clockwise along the edge, up to the next shore.
        loop {
            let from = around(outline.last());
            let ahead = |to: f64| (to - from).rem_euclid(4.0);
            let nearest = (0..open.len())
                .min_by(|a, b| ahead(around(open[*a].first())).total_cmp(&ahead(around(open[*b].first()))));
            let next = nearest.filter(|at| ahead(around(open[*at].first())) < ahead(start));
            let to = next.map_or(start, |at| around(open[at].first()));
            outline.push(on_edge(from, edge));
            let corners = (1..=4).map(|corner| (from.floor() + f64::from(corner)).rem_euclid(4.0));
            outline.extend(corners.filter(|at| ahead(*at) < ahead(to)).map(|at| on_edge(at, edge)));
            outline.push(on_edge(to, edge));
            match next {
                Some(at) => outline.extend(open.swap_remove(at)),
                None => break,
            }
        }
        outlines.push(outline);
    }
    let largest = islands.iter().map(|ring| area(ring)).max_by(|a, b| a.abs().total_cmp(&b.abs()));
    // Islands alone: the sea is all around them.
    if outlines.is_empty() && largest.is_some_and(|area| area < 0.0) {
        outlines.push((0..4).map(|corner| on_edge(f64::from(corner), edge)).collect());
    }
    outlines.extend(islands);
    outlines
}

/// How far along the edge the place next to a point is, clockwise from the north-west: 1 is a side.
fn around((x, y): Point, [west, north, east, south]: Edge) -> f64 {
    let (wide, high) = (east - west, south - north);
    let sides = [
        (y - north, (x - west) / wide),
        (east - x, 1.0 + (y - north) / high),
        (south - y, 2.0 + (east - x) / wide),
        (x - west, 3.0 + (south - y) / high),
    ];
    let nearest = sides.into_iter().min_by(|a, b| a.0.total_cmp(&b.0));
    nearest.map_or(0.0, |(_, at)| at.rem_euclid(4.0))
}

fn on_edge(at: f64, [west, north, east, south]: Edge) -> Point {
    let part = at.fract();
    match at as u8 {
        0 => (west + part * (east - west), north),
        1 => (east, north + part * (south - north)),
        2 => (east - part * (east - west), south),
        _ => (west, south - part * (south - north)),
    }
}

/// Twice the area of a ring; less than 0 with the inside on its left.
fn area(ring: &[Point]) -> f64 {
    ring.array_windows().map(|[before, after]| before.0 * after.1 - after.0 * before.1).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    const EDGE: Edge = [0.0, 0.0, 10.0, 10.0];

    fn is_sea(outlines: &[Vec<Point>], (x, y): Point) -> bool {
        let crossings = outlines.iter().flat_map(|ring| {
            let next = ring.iter().cycle().skip(1);
            ring.iter()
                .zip(next)
                .filter(|(a, b)| (a.1 > y) != (b.1 > y) && x < a.0 + (y - a.1) / (b.1 - a.1) * (b.0 - a.0))
        });
        crossings.count() % 2 == 1
    }

    #[test]
    fn the_sea_is_on_the_right_of_a_shore_up_to_the_edge_of_the_map() {
        // Eastwards: the sea is in the south. The extract ends a little before its edge.
        let coast = vec![(0.2, 5.0), (5.0, 4.0), (9.9, 5.0)];
        let island = vec![(4.0, 8.0), (6.0, 8.0), (6.0, 7.0), (4.0, 7.0), (4.0, 8.0)];
        let outlines = sea(vec![coast, island], EDGE);
        for (point, wet) in [((5.0, 2.0), false), ((1.0, 9.0), true), ((9.0, 6.0), true), ((5.0, 7.5), false)]
        {
            assert_eq!(is_sea(&outlines, point), wet, "{point:?}");
        }
    }

    #[test]
    fn a_strait_has_two_shores_and_an_island_alone_has_sea_around_it() {
        // Northwards on its west side, southwards on its east side: land outside, sea between.
        let (west, east) =
            (vec![(4.0, 10.0), (4.0, 5.0), (4.0, 0.0)], vec![(6.0, 0.0), (6.0, 5.0), (6.0, 10.0)]);
        let strait = sea(vec![west, east], EDGE);
        let wet = [1.0, 5.0, 9.0].map(|x| is_sea(&strait, (x, 5.5)));
        assert_eq!(wet, [false, true, false]);
        let island = vec![(4.0, 6.0), (6.0, 6.0), (6.0, 4.0), (4.0, 4.0), (4.0, 6.0)];
        let alone = sea(vec![island], EDGE);
        assert!(is_sea(&alone, (1.0, 1.0)) && !is_sea(&alone, (5.0, 5.0)));
    }

    #[test]
    fn pieces_of_a_shore_are_joined_in_their_direction() {
        let joined = shores(vec![vec![3, 4], vec![1, 2, 3], vec![7, 8, 9], vec![9, 7]]);
        assert_eq!(joined, [vec![1, 2, 3, 4], vec![7, 8, 9, 7]]);
    }
}
