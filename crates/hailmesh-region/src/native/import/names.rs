//! Which things of an extract have a name that people look for, and in which order they are shown.

use std::io;

use hailmesh_osm::{Tags, tag};
use hailmesh_places::Entry;
use hailmesh_types::GeoPoint;

use super::budget::{Budget, DISTANCE};
use crate::text::inert;

/// Keys whose value says what a named thing is, the most telling first, and how early it is shown.
const KINDS: [(&str, u8); 12] = [
    ("railway", 0),
    ("aeroway", 0),
    ("place", 0),
    ("public_transport", 0),
    ("tourism", 1),
    ("leisure", 1),
    ("amenity", 2),
    ("shop", 3),
    ("office", 3),
    ("healthcare", 2),
    ("historic", 1),
    ("building", 3),
];
/// Things with such a value are no places to go to.
const NONE: [&str; 10] = [
    "rail",
    "tram",
    "subway",
    "switch",
    "signal",
    "level_crossing",
    "crossing",
    "platform",
    "stop_position",
    "state",
];
/// How early streets and addresses are shown.
const STREET: u8 = 0;
const ADDRESS: u8 = 4;
/// Keys of other names. Those in further languages follow, up to the most of a place.
const OTHER_NAMES: [&str; 9] = [
    "name:en",
    "int_name",
    "alt_name",
    "short_name",
    "official_name",
    "loc_name",
    "old_name",
    "brand",
    "iata",
];
const OTHER_NAMES_MAX: usize = 32;
/// Parts of a town, and towns, with the distance up to which a place is in one, metres.
const PARTS: (&[&str], f64) =
    (&["suburb", "quarter", "neighbourhood", "village", "town", "city", "borough"], 3_000.0);
const TOWNS: (&[&str], f64) = (&["town", "city"], 15_000.0);
fn other_names(tags: Tags<'_>) -> Vec<String> {
    let is_language = |key: &str| {
        let language = key.strip_prefix("name:").and_then(|language| language.split(['-', '_']).next());
        language.is_some_and(|language| language.len() <= 3) && !OTHER_NAMES.contains(&key)
    };
    let languages = tags.iter().filter(|(key, _)| is_language(key)).map(|(_, name)| *name);
    let names = OTHER_NAMES
        .iter()
        .filter_map(|key| tag(tags, key))
        .chain(languages)
        .flat_map(|names| names.split(';'));
    names.filter(|name| Some(*name) != tag(tags, "name")).take(OTHER_NAMES_MAX).map(inert).collect()
}

/// The street of an address, or the village where there are no names of streets.
pub(crate) fn street_of<'b>(tags: Tags<'b>) -> Option<&'b str> {
    tag(tags, "addr:street").or_else(|| tag(tags, "addr:place"))
}

fn postal(tags: Tags<'_>) -> String {
    let parts = ["addr:postcode", "addr:suburb", "addr:city"].iter().filter_map(|key| tag(tags, key));
    inert(&parts.collect::<Vec<_>>().join(" "))
}

/// What a thing is and how early it is shown; none when nobody would look for it by its name.
pub(crate) fn kind<'b>(tags: Tags<'b>) -> Option<(&'b str, u8)> {
    let known = KINDS.iter().find_map(|(key, weight)| {
        Some((tag(tags, key).map(|kind| if kind == "yes" { *key } else { kind })?, *weight))
    });
    known.filter(|(kind, _)| !NONE.contains(kind) && tag(tags, "name").is_some())
}

/// A thing that people look for by its name.
pub(crate) fn named(tags: Tags<'_>, at: GeoPoint) -> Option<Entry> {
    let (kind, weight) = kind(tags)?;
    Some(Entry {
        detail: inert(street_of(tags).unwrap_or_default()),
        other_names: other_names(tags),
        postal: postal(tags),
        ..Entry::new(&inert(tag(tags, "name")?), &inert(kind), at, weight)
    })
}

pub(crate) fn street(name: &str, tags: Tags<'_>, at: GeoPoint) -> Entry {
    Entry { other_names: other_names(tags), ..Entry::new(name, "street", at, STREET) }
}

pub(crate) fn address(street: &str, number: &str, tags: Tags<'_>, at: GeoPoint) -> Entry {
    let number = inert(number.trim());
    Entry {
        detail: inert(tag(tags, "addr:city").unwrap_or_default()),
        postal: postal(tags),
        number: number.clone(),
        ..Entry::new(&format!("{} {number}", inert(street)), "address", at, ADDRESS)
    }
}

/// One of each name and kind within some metres: a street has many pieces, a stop one in each direction. Two
/// shops in two streets stay two.
pub(crate) fn merged(mut places: Vec<Entry>, budget: &mut Budget) -> io::Result<Vec<Entry>> {
    const PLACE_M: f64 = 100.0;
    const STOPS_M: f64 = 300.0;
    const STREET_M: f64 = 1_500.0;
    // Of equal places, the one that says most is kept.
    let silence =
        |place: &Entry| (place.detail.is_empty(), place.postal.is_empty(), place.other_names.is_empty());
    places.sort_by(|a, b| (&a.name, &a.kind, silence(a)).cmp(&(&b.name, &b.kind, silence(b))));
    let mut kept: Vec<Entry> = Vec::with_capacity(places.len());
    for place in places {
        let near = match place.weight {
            _ if place.kind == "street" => STREET_M,
            0 => STOPS_M,
            _ => PLACE_M,
        };
        let mut same =
            kept.iter().rev().take_while(|other| other.name == place.name && other.kind == place.kind);
        let mut compared = 0;
        let is_known = same.any(|other| {
            compared += 1;
            (place.detail.is_empty() || place.detail == other.detail) && other.at.distance_m(place.at) < near
        });
        budget.spend(compared * DISTANCE)?;
        if !is_known {
            kept.push(place);
        }
    }
    Ok(kept)
}

/// Gives each place its part of the town and its town, which tell streets of one name apart.
pub(crate) fn locate(places: &mut [Entry], budget: &mut Budget) -> io::Result<()> {
    /// A little more than a metre of latitude, 1e-7 degree.
    const METRE_E7: f64 = 93.0;
    for (kinds, reach_m) in [PARTS, TOWNS] {
        let parts = places.iter().filter(|place| kinds.contains(&place.kind.as_str()));
        let mut parts: Vec<(GeoPoint, String)> = parts.map(|place| (place.at, place.name.clone())).collect();
        parts.sort_by_key(|part| part.0.lat_e7());
        for place in &mut *places {
            let south_of = |metres: f64| {
                let lat_e7 = f64::from(place.at.lat_e7()) + metres * METRE_E7;
                parts.partition_point(|part| f64::from(part.0.lat_e7()) < lat_e7)
            };
            let band = &parts[south_of(-reach_m)..south_of(reach_m)];
            budget.spend(band.len() * DISTANCE)?;
            let nearest = band
                .iter()
                .filter(|part| part.1 != place.name)
                .map(|part| (part.0.distance_m(place.at), &part.1))
                .min_by(|a, b| a.0.total_cmp(&b.0).then_with(|| a.1.cmp(b.1)));
            let Some((_, part)) = nearest.filter(|(away, _)| *away < reach_m) else { continue };
            budget.spend(2 * part.len())?;
            if place.detail.is_empty() {
                place.detail.clone_from(part);
            } else if place.detail != *part && !place.postal.contains(part) {
                place.postal = format!("{} {part}", place.postal);
            }
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rails_are_no_places() {
        assert_eq!(kind(&[("name", "Central"), ("railway", "station")]), Some(("station", 0)));
        assert_eq!(kind(&[("name", "U1"), ("railway", "subway")]), None);
    }
}
