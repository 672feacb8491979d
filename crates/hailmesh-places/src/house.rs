//! House numbers.

use std::ops::Range;

use hailmesh_types::GeoPoint;

use crate::words::words;

/// `20-24` is a row of houses if its ends differ by at most this; otherwise it is one number in two parts.
const ROW_MAX: u32 = 20;
/// A missing house is estimated between neighbours that are at most so far apart, metres.
const NEIGHBOURS_M: f64 = 400.0;

/// Where the typed words name a house with this number: as it is written, or as one of a list (`1;3`) or of a
/// row (`20-24`).
pub(crate) fn named_at(number: &str, typed: &[&str]) -> Vec<Range<usize>> {
    let mut forms: Vec<Vec<String>> = number.split([';', ',']).map(words).collect();
    forms.extend(row(number).into_iter().flatten().map(|number| vec![number.to_string()]));
    let places = |form: &Vec<String>| {
        let all = (0..typed.len()).map(|start| start..start + form.len());
        all.filter(|at| typed.get(at.clone()).is_some_and(|words| words == &form[..])).collect::<Vec<_>>()
    };
    forms.iter().filter(|form| !form.is_empty()).flat_map(places).collect()
}

fn row(number: &str) -> Option<impl Iterator<Item = u32>> {
    let (first, last) = number.split_once(['-', '–'])?;
    let (first, last): (u32, u32) = (first.trim().parse().ok()?, last.trim().parse().ok()?);
    let span = last.checked_sub(first).filter(|span| *span <= ROW_MAX)?;
    Some((first..=last).step_by(if span % 2 == 0 { 2 } else { 1 }))
}

/// The number that a house number begins with.
pub(crate) fn leading(number: &str) -> Option<u32> {
    number.split(|c: char| !c.is_ascii_digit()).next()?.parse().ok()
}

/// The position of a house that the map lacks, between its neighbours on the same side of the street.
pub(crate) fn estimated(
    wanted: u32,
    houses: impl Iterator<Item = (u32, GeoPoint)> + Clone,
) -> Option<GeoPoint> {
    let side = houses.filter(|(number, _)| number % 2 == wanted % 2);
    let (low, from) = side.clone().filter(|(number, _)| *number < wanted).max()?;
    let is_next = |(number, at): &(u32, GeoPoint)| *number > wanted && at.distance_m(from) <= NEIGHBOURS_M;
    let (high, to) = side.filter(is_next).min()?;
    let share = f64::from(wanted - low) / f64::from(high - low);
    Some(from.part_way_to(to, share))
}
