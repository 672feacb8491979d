//! Says in which town and part of a town each place is, which tells streets of one name apart.

use std::collections::BTreeSet;
use std::io;
use std::ops::Range;

use hailmesh_osm::{Tags, tag};
use hailmesh_types::GeoPoint;

use super::budget::{Budget, DISTANCE_STEPS};
use super::place_draft::PlaceDraft;

/// Kinds of place, how far one reaches from its centre, and by what a distance to it is divided: a city begins
/// farther from its centre than a village. Metres.
type SettlementKind = (&'static str, f64, f64);
const CITY: SettlementKind = ("city", 15_000.0, 4.0);
const TOWN: SettlementKind = ("town", 15_000.0, 2.0);
const VILLAGE: SettlementKind = ("village", 3_000.0, 1.0);
const TOWN_PARTS: [SettlementKind; 4] = [
    ("borough", 3_000.0, 1.0),
    ("suburb", 2_000.0, 1.0),
    ("quarter", 1_000.0, 1.0),
    ("neighbourhood", 500.0, 1.0),
];
/// The levels of OpenStreetMap's boundaries that may be those of a town or a part of one.
const ADMIN_LEVELS: Range<u8> = 5..11;
/// A little more than a metre of latitude, 1e-7 degree.
const METRE_E7: f64 = 93.0;

/// The whole border of an administrative area.
#[derive(Debug)]
pub(crate) struct Boundary {
    /// Greater for smaller areas.
    pub(crate) level: u8,
    /// In any order and direction.
    pub(crate) lines: Vec<Vec<GeoPoint>>,
}

/// The level of a relation that is such a boundary.
pub(crate) fn admin_level(tags: Tags<'_>) -> Option<u8> {
    let level = tag(tags, "admin_level").filter(|_| tag(tags, "boundary") == Some("administrative"))?;
    level.parse().ok().filter(|level| ADMIN_LEVELS.contains(level))
}

pub(crate) fn is_settlement(kind: &str) -> bool {
    [CITY, TOWN, VILLAGE].iter().any(|reach| reach.0 == kind)
}

fn is_part(kind: &str) -> bool {
    TOWN_PARTS.iter().any(|reach| reach.0 == kind)
}

/// Gives each place a town, unless its address names one: the nearest within the smallest boundary that has any,
/// or else the nearest of all. Sorts the places from south to north.
pub(crate) fn find_towns(
    places: &mut Vec<PlaceDraft>,
    mut boundaries: Vec<Boundary>,
    budget: &mut Budget,
) -> io::Result<()> {
    let centres = places
        .iter()
        .map(|place| &place.entry)
        .filter(|entry| is_settlement(&entry.kind) || is_part(&entry.kind));
    let names: BTreeSet<String> = centres.map(|entry| entry.name.clone()).collect();
    places.retain(|place| place.entry.kind != "administrative" || !names.contains(&place.entry.name));
    places.sort_by_key(|place| place.entry.at.lat_e7());
    boundaries.sort_by_key(|boundary| std::cmp::Reverse(boundary.level));
    for boundary in &boundaries {
        let inside = inside(places, boundary, budget)?;
        settle(places, &inside, budget)?;
    }
    let all: Vec<usize> = (0..places.len()).collect();
    settle(places, &all, budget)
}

/// Gives some places that have no town the nearest among themselves. A town is in no other.
fn settle(places: &mut [PlaceDraft], some: &[usize], budget: &mut Budget) -> io::Result<()> {
    let centres = Centres::among(places, some, &[CITY, TOWN, VILLAGE]);
    for &at in some {
        let place = &places[at];
        if place.town.is_empty()
            && !is_settlement(&place.entry.kind)
            && let Some(town) = centres.nearest(place.entry.at, budget)?
        {
            budget.spend(2 * places[town].entry.name.len())?;
            places[at].town = places[town].entry.name.clone();
        }
    }
    Ok(())
}

/// The places within a boundary: those east of which it passes an odd number of times.
fn inside(places: &[PlaceDraft], boundary: &Boundary, budget: &mut Budget) -> io::Result<Vec<usize>> {
    let south_of = |at: &GeoPoint| places.partition_point(|place| place.entry.at.lat_e7() < at.lat_e7());
    let rows = || boundary.lines.iter().flatten().map(south_of);
    let band = rows().min().unwrap_or(0)..rows().max().unwrap_or(0);
    let mut is_inside = vec![false; band.len()];
    for &[a, b] in boundary.lines.iter().flat_map(|line| line.array_windows()) {
        let beside = south_of(&a).min(south_of(&b))..south_of(&a).max(south_of(&b));
        budget.spend(DISTANCE_STEPS + beside.len())?;
        for at in beside {
            let place = places[at].entry.at;
            let lon = a.lon() + (place.lat() - a.lat()) / (b.lat() - a.lat()) * (b.lon() - a.lon());
            is_inside[at - band.start] ^= place.lon() < lon;
        }
    }
    budget.spend(band.len())?;
    Ok(band.zip(is_inside).filter(|(_, is_inside)| *is_inside).map(|(at, _)| at).collect())
}

/// Writes into each place its street or its part of the town, and its town. Larger towns nearby can be typed,
/// too, because a postal address may name them. Sorts the places from south to north.
pub(crate) fn describe(places: &mut [PlaceDraft], budget: &mut Budget) -> io::Result<()> {
    places.sort_by_key(|place| place.entry.at.lat_e7());
    let all: Vec<usize> = (0..places.len()).collect();
    let (parts, towns) =
        (Centres::among(places, &all, &TOWN_PARTS), Centres::among(places, &all, &[CITY, TOWN]));
    for at in all {
        let PlaceDraft { entry, town, .. } = &places[at];
        if entry.kind == CITY.0 || entry.kind == TOWN.0 {
            continue;
        }
        let (part, larger) = (parts.nearest(entry.at, budget)?, towns.nearest(entry.at, budget)?);
        let is_own = |part: &usize| {
            !is_part(&entry.kind) && !is_settlement(&entry.kind) && places[*part].town == *town
        };
        let name = |centre: Option<usize>| centre.map_or("", |at| places[at].entry.name.as_str());
        let first = if entry.detail.is_empty() { name(part.filter(is_own)) } else { &entry.detail };
        let mut shown = vec![first, town];
        shown.retain(|text| !text.is_empty());
        shown.dedup();
        let (detail, mut postal) = (shown.join(", "), entry.postal.clone());
        for name in [name(part), name(larger)] {
            if !detail.contains(name) && !postal.contains(name) {
                postal = format!("{postal} {name}");
            }
        }
        budget.spend(2 * (detail.len() + postal.len()))?;
        (places[at].entry.detail, places[at].entry.postal) = (detail, postal);
    }
    Ok(())
}

/// For each of some kinds, its places from south to north.
struct Centres(Vec<(SettlementKind, Vec<(GeoPoint, usize)>)>);

impl Centres {
    fn among(places: &[PlaceDraft], some: &[usize], reaches: &[SettlementKind]) -> Self {
        let of_kind = |reach: &SettlementKind| {
            let own = some.iter().filter(|at| places[**at].entry.kind == reach.0);
            (*reach, own.map(|at| (places[*at].entry.at, *at)).collect())
        };
        Self(reaches.iter().map(of_kind).collect())
    }

    /// The index of the nearest that reaches a point.
    fn nearest(&self, at: GeoPoint, budget: &mut Budget) -> io::Result<Option<usize>> {
        let mut nearest: Option<(f64, usize)> = None;
        for ((_, reach_m, size), centres) in &self.0 {
            let south_of = |metres: f64| {
                let lat_e7 = f64::from(at.lat_e7()) + metres * METRE_E7;
                centres.partition_point(|centre| f64::from(centre.0.lat_e7()) < lat_e7)
            };
            let band = &centres[south_of(-reach_m)..south_of(*reach_m)];
            budget.spend(1 + band.len() * DISTANCE_STEPS)?;
            for (centre, index) in band {
                let away_m = centre.distance_m(at);
                if away_m < *reach_m && nearest.is_none_or(|(least, _)| away_m / size < least) {
                    nearest = Some((away_m / size, *index));
                }
            }
        }
        Ok(nearest.map(|(_, index)| index))
    }
}
