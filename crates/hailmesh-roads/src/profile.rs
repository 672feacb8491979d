//! What a way of OpenStreetMap is as a road: who may use it, and how fast it is when it is empty.

use hailmesh_osm::{Tags, tag};
use serde::{Deserialize, Serialize};

use crate::access::{Rights, fits_car, signed_kmh};
use crate::restricted::{Access, Restricted};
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

/// The properties of a road that routes depend on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Profile {
    /// Who may drive as it was drawn, and against that. Private roads are in `rules` instead.
    pub(crate) open: [Vehicles; 2],
    /// At least 1.
    pub(crate) free_kmh: u8,
    /// Whether a ride can begin or end on it.
    pub(crate) can_stop: bool,
    pub(crate) rules: LinkRules,
}

/// The properties of a road that are stored in the appendix.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct LinkRules {
    /// For each direction.
    pub(crate) restricted: [Restricted; 2],
    /// Whether a ride can begin or end on it where no other road is near: on a bridge that is no motorway, or an apron.
    pub(crate) is_fallback_stop: bool,
}

/// The properties of a junction that are stored in the appendix. Without it, a private gate is a barrier.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct JunctionRules {
    pub(crate) gate: Restricted,
    pub(crate) mini_roundabout: Option<Rotation>,
}

/// The direction of traffic in a mini-roundabout.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Rotation {
    Untagged,
    Clockwise,
    Anticlockwise,
}

impl JunctionRules {
    pub(crate) fn of(tags: Tags<'_>, rights: Rights) -> Self {
        let rotation = || match tag(tags, "direction") {
            Some("clockwise") => Rotation::Clockwise,
            Some("anticlockwise" | "counterclockwise") => Rotation::Anticlockwise,
            _ => Rotation::Untagged,
        };
        Self {
            gate: Restricted::of(|vehicle| rights.point_access(tags, vehicle)),
            mini_roundabout: (tag(tags, "highway") == Some("mini_roundabout")).then(rotation),
        }
    }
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
        let fits = |vehicle: Vehicle| match vehicle {
            Vehicle::Car => class_kmh.is_some() && fits_car(tags, true),
            Vehicle::Motorbike => class_kmh.is_some() || lets_motorbikes_in(tags),
        };
        let access =
            Vehicle::ALL.map(|it| if fits(it) { rights.way_access(tags, it) } else { [Access::Closed; 2] });
        let open = [0, 1].map(|way| Vehicle::all_that(|it| access[it as usize][way] < Access::Private));
        let restricted = [0, 1].map(|way| Restricted::of(|it| access[it as usize][way]));
        let kmh = class_kmh
            .map_or(SLOW_KMH, |kmh| signed_kmh(tags).map_or(kmh, |limit| limit * SPEED_LIMIT_FACTOR));
        let is_local = matches!(rights.rule(tags, Vehicle::Car, ""), Some("destination" | "customers"))
            || matches!(tag(tags, "service"), Some("parking_aisle" | "driveway" | "drive-through"));
        let surface = tag(tags, "surface").unwrap_or_default();
        let rough_kmh =
            SURFACE_SPEEDS_KMH.iter().find(|(names, _)| names.contains(&surface)).map(|(_, kmh)| *kmh);
        let kmh = rough_kmh.into_iter().chain(is_local.then_some(SLOW_KMH)).fold(kmh, f64::min);
        let has_kerb = class != "motorway"
            && tag(tags, "motorroad") != Some("yes")
            && matches!(tag(tags, "tunnel"), None | Some("no" | "building_passage" | "culvert"));
        let is_bridge = tag(tags, "bridge").is_some_and(|kind| kind != "no");
        let rules = LinkRules { restricted, is_fallback_stop: has_kerb && is_bridge };
        let profile = Self { open, free_kmh: whole_kmh(kmh), can_stop: has_kerb && !is_bridge, rules };
        (profile.usable() != [0, 0]).then_some(profile)
    }

    /// Who may drive in each direction, if only to reach or leave a place.
    pub(crate) fn usable(self) -> [Vehicles; 2] {
        [0, 1].map(|way| self.open[way] | self.rules.restricted[way].private)
    }

    /// The only direction for cars, as an index of `open`.
    pub(crate) fn one_way(self) -> Option<usize> {
        let [forward, backward] = self.usable().map(|vehicles| vehicles & Vehicle::Car.bit() != 0);
        (forward != backward).then_some(usize::from(backward))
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
