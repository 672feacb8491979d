//! What a way of OpenStreetMap is as a road: who may use it, and how fast it is when it is empty.

use hailmesh_osm::{Tags, tag};

use crate::access::{Rights, signed_kmh};
use crate::{Vehicle, Vehicles};

/// Kinds of road, and their speeds where none is signed, km/h. A ramp has half of its road's.
const CLASS_SPEEDS_KMH: [(&str, f64); 11] = [
    ("motorway", 90.0),
    ("trunk", 85.0),
    ("primary", 65.0),
    ("secondary", 55.0),
    ("tertiary", 40.0),
    ("unclassified", 25.0),
    ("residential", 25.0),
    ("road", 25.0),
    ("busway", 25.0),
    ("service", 15.0),
    ("living_street", 10.0),
];
/// Ways that are roads only for a vehicle that their tags let in, such as the alleys of motorbikes.
const PATH_CLASSES: [&str; 4] = ["path", "track", "footway", "pedestrian"];
/// The speed on those, and on roads that are no thoroughfare, km/h.
const SLOW_KMH: f64 = 10.0;
/// The highest speeds on rough surfaces, km/h.
const SURFACE_SPEEDS_KMH: [(&[&str], f64); 3] = [
    (&["sett", "gravel", "unpaved", "ground", "dirt", "grass", "pebblestone"], 40.0),
    (&["cobblestone", "unhewn_cobblestone", "clay"], 30.0),
    (&["earth", "sand", "mud"], 20.0),
];
/// The share of a signed limit that traffic reaches.
const SPEED_LIMIT_FACTOR: f64 = 0.8;
/// A car does not fit through less, metres.
const CAR_WIDTH_M: f64 = 1.9;

/// The properties of a road that routes depend on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Profile {
    /// Who may drive as it was drawn, and against that.
    pub(crate) open: [Vehicles; 2],
    /// At least 1.
    pub(crate) free_kmh: u8,
    /// Whether a ride can begin or end on it.
    pub(crate) can_stop: bool,
}

impl Profile {
    /// None for a way that no vehicle may use.
    pub(crate) fn of(tags: Tags<'_>, rights: Rights) -> Option<Self> {
        let highway = tag(tags, "highway").filter(|_| tag(tags, "area") != Some("yes"))?;
        let (class, share) = highway.strip_suffix("_link").map_or((highway, 1.0), |class| (class, 0.5));
        let class_kmh = CLASS_SPEEDS_KMH.iter().find(|(name, _)| *name == class).map(|(_, kmh)| kmh * share);
        if class_kmh.is_none() && !PATH_CLASSES.contains(&class) {
            return None;
        }
        let width = ["maxwidth", "width"].iter().find_map(|key| tag(tags, key)?.parse::<f64>().ok());
        let fits = |vehicle: Vehicle| match vehicle {
            Vehicle::Car => class_kmh.is_some() && width.is_none_or(|width| width >= CAR_WIDTH_M),
            Vehicle::Motorbike => class_kmh.is_some() || lets_motorbikes_in(tags),
        };
        let open = [0, 1]
            .map(|way| Vehicle::all_that(|vehicle| fits(vehicle) && rights.directions(tags, vehicle)[way]));
        let kmh = class_kmh
            .map_or(SLOW_KMH, |kmh| signed_kmh(tags).map_or(kmh, |limit| limit * SPEED_LIMIT_FACTOR));
        let is_local = matches!(rights.rule(tags, Vehicle::Car, ""), Some("destination" | "customers"))
            || matches!(tag(tags, "service"), Some("parking_aisle" | "driveway" | "drive-through"));
        let surface = tag(tags, "surface").unwrap_or_default();
        let rough_kmh =
            SURFACE_SPEEDS_KMH.iter().find(|(names, _)| names.contains(&surface)).map(|(_, kmh)| *kmh);
        let kmh = rough_kmh.into_iter().chain(is_local.then_some(SLOW_KMH)).fold(kmh, f64::min);
        let can_stop = class != "motorway" && tag(tags, "tunnel") != Some("yes");
        (open != [0, 0]).then_some(Self { open, free_kmh: whole_kmh(kmh), can_stop })
    }
}

/// Whether a way is a road of a class that cars use, whether or not it is open to them.
pub(crate) fn has_car_class(tags: Tags<'_>) -> bool {
    let highway = tag(tags, "highway").filter(|_| tag(tags, "area") != Some("yes")).unwrap_or_default();
    CLASS_SPEEDS_KMH.iter().any(|(class, _)| *class == highway.trim_end_matches("_link"))
}

fn lets_motorbikes_in(tags: Tags<'_>) -> bool {
    matches!(tag(tags, "motorcycle"), Some("yes" | "designated" | "permissive"))
}

/// A speed as it is stored: 1 to 255.
#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the cast saturates")]
pub(crate) fn whole_kmh(kmh: f64) -> u8 {
    (kmh.round() as u8).max(1)
}
