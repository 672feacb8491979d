//! Which things of an extract have a name that people look for, and in which order they are shown.

use std::io;

use hailmesh_osm::Tags;
use hailmesh_types::Text;

use crate::Place;
use crate::budget::{Budget, DISTANCE};

/// Keys whose value says what a named thing is, the most telling first, and how early it is shown.
const KINDS: [(&str, u8); 9] = [
    ("railway", 0),
    ("aeroway", 0),
    ("place", 0),
    ("public_transport", 0),
    ("tourism", 1),
    ("leisure", 1),
    ("amenity", 2),
    ("shop", 3),
    ("office", 3),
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
pub(crate) const STREET: u8 = 0;
const ADDRESS: u8 = 4;
/// Most characters of a text: what OpenStreetMap allows.
const TEXT_MAX: usize = 255;

/// A text of a map as one line that cannot steer a terminal or reorder the text around it. Any user of
/// OpenStreetMap can write a name.
pub(crate) fn inert(text: &str) -> String {
    let shown = |c: char| match c {
        ' '..='~' => Some(c),
        _ if Text::<4>::new(c).is_ok() => Some(c),
        _ if c.is_whitespace() => Some(' '),
        _ if c.is_control() => Some(char::REPLACEMENT_CHARACTER),
        // Marks of direction have no shape.
        _ => None,
    };
    text.chars().take(TEXT_MAX).filter_map(shown).collect()
}

pub(crate) fn value<'b>(tags: Tags<'b>, key: &str) -> Option<&'b str> {
    tags.iter().find(|(known, _)| *known == key).map(|(_, value)| *value)
}

/// The name, kind, detail and weight of a thing; none when nobody would look for it.
pub(crate) fn named(tags: Tags<'_>) -> Option<(String, String, String, u8)> {
    let street = value(tags, "addr:street").unwrap_or_default();
    if let Some(name) = value(tags, "name") {
        let known = KINDS.iter().find_map(|(key, weight)| Some((value(tags, key)?, *weight)));
        if let Some((kind, weight)) = known.filter(|(kind, _)| !NONE.contains(kind)) {
            return Some((inert(name), inert(kind), inert(street), weight));
        }
    }
    let number = value(tags, "addr:housenumber").filter(|_| !street.is_empty())?;
    let town = value(tags, "addr:city").unwrap_or_default();
    Some((format!("{} {}", inert(street), inert(number)), "address".to_owned(), inert(town), ADDRESS))
}

/// A place, and how early it is shown.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Named {
    pub(crate) place: Place,
    pub(crate) weight: u8,
}

/// One of each name and kind within some metres: a street has many pieces, a stop one in each
/// direction.
pub(crate) fn merged(mut places: Vec<Named>, budget: &mut Budget) -> io::Result<Vec<Named>> {
    const STOPS_M: f64 = 300.0;
    const STREET_M: f64 = 1_500.0;
    let key = |named: &Named| (named.place.name.clone(), named.place.kind.clone());
    places.sort_by_cached_key(key);
    let mut kept: Vec<Named> = Vec::with_capacity(places.len());
    for named in places {
        let near = if named.place.kind == "street" { STREET_M } else { STOPS_M };
        let mut same = kept
            .iter()
            .rev()
            .take_while(|other| other.place.name == named.place.name && other.place.kind == named.place.kind);
        let mut compared = 0;
        let is_known = same.any(|other| {
            compared += 1;
            other.place.at.distance_m(named.place.at) < near
        });
        budget.spend(compared * DISTANCE)?;
        if !is_known {
            kept.push(named);
        }
    }
    Ok(kept)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rails_are_no_places_and_houses_have_their_street() {
        let kind = |tags: Tags<'_>| named(tags).map(|(name, kind, ..)| (name, kind));
        let pair = |name: &str, kind: &str| Some((name.to_owned(), kind.to_owned()));
        assert_eq!(kind(&[("name", "Central"), ("railway", "station")]), pair("Central", "station"));
        assert_eq!(kind(&[("name", "U1"), ("railway", "subway")]), None);
        let house = [("addr:street", "Elm Street"), ("addr:housenumber", "12")];
        assert_eq!(kind(&house), pair("Elm Street 12", "address"));
        assert_eq!(kind(&[("addr:housenumber", "12")]), None);
    }
}
