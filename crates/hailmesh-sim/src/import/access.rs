//! The roads of a scenario, by the tags of OpenStreetMap.

use hailmesh_osm::{Tags, tag};
use hailmesh_roads::{Vehicle, access};

use crate::roads::{MAX_SPEED_KMH, MIN_SPEED_KMH};

/// Kinds of road that cars use, and the speed where none is signed, km/h. Ramps
/// (`…_link`) count as their road.
const CLASSES: [(&str, f64); 9] = [
    ("motorway", 90.0),
    ("trunk", 70.0),
    ("primary", 50.0),
    ("secondary", 45.0),
    ("tertiary", 40.0),
    ("unclassified", 35.0),
    ("residential", 30.0),
    ("road", 30.0),
    ("living_street", 10.0),
];

/// What cars may do on a way.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) enum Drive {
    /// It is no road of a kind that cars use.
    NoRoad,
    /// It is one, but closed to them.
    Closed,
    /// They may drive in at least one direction.
    Open {
        speed_kmh: f64,
        /// As it was drawn.
        forward: bool,
        backward: bool,
    },
}

/// Reads the tags of a way.
pub(super) fn way(tags: Tags<'_>) -> Drive {
    let Some(highway) = tag(tags, "highway") else { return Drive::NoRoad };
    let class = highway.strip_suffix("_link").unwrap_or(highway);
    let class_kmh = CLASSES.iter().find(|(name, _)| *name == class).map(|&(_, kmh)| kmh);
    let Some(class_kmh) = class_kmh.filter(|_| tag(tags, "area") != Some("yes")) else {
        return Drive::NoRoad;
    };
    let [forward, backward] = access::directions(tags, Vehicle::Car);
    if !(forward || backward) {
        return Drive::Closed;
    }
    let speed_kmh = access::signed_kmh(tags).unwrap_or(class_kmh).clamp(MIN_SPEED_KMH, MAX_SPEED_KMH);
    Drive::Open { speed_kmh, forward, backward }
}

/// Whether cars cannot pass a place on a road.
pub(super) fn is_barrier(tags: Tags<'_>) -> bool {
    access::is_barrier(tags, Vehicle::Car)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ways_of_other_kinds_are_no_roads() {
        for none in ["construction", "proposed", "pedestrian", "busway", "footway"] {
            assert_eq!(way(&[("highway", none)]), Drive::NoRoad, "{none}");
        }
    }
}
