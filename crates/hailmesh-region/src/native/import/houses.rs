//! Addresses, also those that an extract gives only through a way or a relation.

use std::collections::BTreeMap;

use hailmesh_osm::{Members, Tags, tag};
use hailmesh_places::Entry;
use hailmesh_types::GeoPoint;

use super::names::{address, street_of};
use crate::text::inert;

/// Maximum number of numbers between two houses of a row; a greater gap is a mistake.
const GAP_MAX: u32 = 200;

/// Points and ways count their ids apart.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Id {
    Point(i64),
    Way(i64),
}

#[derive(Debug)]
struct House {
    /// Empty if it names none.
    street: String,
    number: String,
    at: GeoPoint,
}

/// The houses that a way or a relation may refer to.
#[derive(Debug, Default)]
pub(crate) struct Houses(BTreeMap<Id, House>);

impl Houses {
    /// The address of a thing, if it has a whole one.
    pub(crate) fn take(&mut self, id: Option<Id>, tags: Tags<'_>, at: GeoPoint) -> Option<Entry> {
        let (number, street) = (tag(tags, "addr:housenumber")?, street_of(tags));
        if let Some(id) = id.filter(|id| street.is_none() || matches!(id, Id::Point(_))) {
            self.0.insert(id, House { street: inert(street.unwrap_or_default()), number: inert(number), at });
        }
        Some(address(street?, number, tags, at))
    }

    /// The houses between the numbered points of a way with `addr:interpolation`, evenly spaced.
    pub(crate) fn in_row(&self, refs: &[i64], tags: Tags<'_>) -> impl Iterator<Item = Entry> {
        let step = match tag(tags, "addr:interpolation") {
            Some("even" | "odd") => Some(2),
            Some("all") => Some(1),
            _ => None,
        };
        let numbered = |id: &i64| {
            let house = self.0.get(&Id::Point(*id))?;
            Some((house.number.parse::<u32>().ok()?, house))
        };
        let ends = refs.iter().take_while(move |_| step.is_some()).filter_map(numbered);
        let gaps = ends.clone().zip(ends.skip(1)).map(|(a, b)| if a.0 < b.0 { (a, b) } else { (b, a) });
        let gaps = gaps.filter(|((low, from), (high, _))| high - low <= GAP_MAX && !from.street.is_empty());
        gaps.flat_map(move |((low, from), (high, to))| {
            (low..high).step_by(step.unwrap_or(1)).skip(1).map(move |number| {
                let share = f64::from(number - low) / f64::from(high - low);
                address(&from.street, &number.to_string(), &[], from.at.part_way_to(to.at, share))
            })
        })
    }

    /// The houses to which a relation `associatedStreet` gives their street.
    pub(crate) fn of_street(&mut self, ways: Members<'_>, points: Members<'_>, tags: Tags<'_>) -> Vec<Entry> {
        let Some(street) = tag(tags, "name").filter(|_| tag(tags, "type") == Some("associatedStreet")) else {
            return Vec::new();
        };
        let ids = ways.iter().map(|way| Id::Way(way.0)).chain(points.iter().map(|point| Id::Point(point.0)));
        let houses = ids.filter_map(|id| self.0.remove(&id)).filter(|house| house.street.is_empty());
        houses.map(|house| address(street, &house.number, tags, house.at)).collect()
    }
}
