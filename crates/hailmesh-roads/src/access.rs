//! Where a vehicle may drive, by the tags of OpenStreetMap.

use hailmesh_osm::{Tags, tag};

use crate::Vehicle;

/// Rules that keep a taxi out. Others (`destination`, `customers`, `permissive`) let it in.
const CLOSED: [&str; 11] = [
    "no",
    "private",
    "permit",
    "residents",
    "delivery",
    "agricultural",
    "forestry",
    "military",
    "emergency",
    "bus",
    "hgv",
];
/// Barriers that cars pass where no rule is given; others, such as bollards, blocks and
/// chains, they do not.
const PASSED: [&str; 13] = [
    "no",
    "entrance",
    "gate",
    "lift_gate",
    "swing_gate",
    "sliding_gate",
    "sally_port",
    "toll_booth",
    "border_control",
    "checkpoint",
    "cattle_grid",
    "height_restrictor",
    "kerb",
];
const MILE_KM: f64 = 1.609_344;
const KNOT_KM: f64 = 1.852;

impl Vehicle {
    /// What rules call this vehicle, the narrowest word first: the first that has a rule decides, so that a
    /// road closed to all may be open to taxis.
    pub(crate) const fn words(self) -> &'static [&'static str] {
        match self {
            Self::Car => &["taxi", "psv", "motorcar", "motor_vehicle", "vehicle", "access"],
            Self::Motorbike => &["motorcycle", "moped", "motor_vehicle", "vehicle", "access"],
        }
    }
}

/// The value of the narrowest key that is a word for the vehicle between `before` and `after`.
pub(crate) fn rule<'b>(tags: Tags<'b>, vehicle: Vehicle, before: &str, after: &str) -> Option<&'b str> {
    vehicle.words().iter().find_map(|who| {
        let is_key =
            |key: &str| key.strip_prefix(before).and_then(|key| key.strip_prefix(who)) == Some(after);
        tags.iter().find(|(key, _)| is_key(key)).map(|(_, value)| *value)
    })
}

/// Whether the rule for a vehicle keeps it out; none: there is no rule.
fn closed(tags: Tags<'_>, vehicle: Vehicle, direction: &str) -> Option<bool> {
    Some(rule(tags, vehicle, "", direction)?.split(';').all(|one| CLOSED.contains(&one.trim())))
}

/// Whether a vehicle may drive on a road as it was drawn, and against that.
#[must_use]
pub fn directions(tags: Tags<'_>, vehicle: Vehicle) -> [bool; 2] {
    let tag = |key: &str| tag(tags, key);
    let is_shut = tag("route") == Some("ferry")
        || ["impassable", "abandoned", "disused"].iter().any(|key| tag(key) == Some("yes"))
        || tag("smoothness") == Some("impassable")
        || tag("construction").is_some_and(|what| !["no", "minor", "widening"].contains(&what));
    let is_round = matches!(tag("junction"), Some("roundabout" | "circular"));
    let is_motorway = matches!(tag("highway"), Some("motorway" | "motorway_link"));
    let (forward, backward) = match rule(tags, vehicle, "oneway:", "").or(tag("oneway")) {
        Some("yes" | "true" | "1") => (true, false),
        Some("-1" | "reverse") => (false, true),
        Some("no" | "false" | "0") => (true, true),
        // The map does not say which way it is at the moment.
        Some("reversible") => (false, false),
        _ => (true, !is_round && !is_motorway),
    };
    let is_open = |direction: &str| {
        !is_shut && !closed(tags, vehicle, direction).or(closed(tags, vehicle, "")).unwrap_or(false)
    };
    [forward && is_open(":forward"), backward && is_open(":backward")]
}

/// Whether a vehicle cannot pass a point of a road.
#[must_use]
pub fn is_barrier(tags: Tags<'_>, vehicle: Vehicle) -> bool {
    let is_shut = || {
        tag(tags, "barrier").is_some_and(|kind| !PASSED.contains(&kind) || tag(tags, "locked") == Some("yes"))
    };
    closed(tags, vehicle, "").unwrap_or_else(is_shut)
}

/// A signed speed: `50`, `30 mph`, `10 knots`, `walk`; others (`none`, `signals`,
/// `DE:urban`) say nothing that the class does not.
#[must_use]
pub fn signed_kmh(tags: Tags<'_>) -> Option<f64> {
    let text = tag(tags, "maxspeed")?.trim();
    if text == "walk" {
        return Some(6.0);
    }
    let end = text.find(|c: char| !c.is_ascii_digit() && c != '.').unwrap_or(text.len());
    let number: f64 = text[..end].parse().ok()?;
    let factor = match text[end..].trim() {
        "" | "km/h" | "kmh" | "kph" => 1.0,
        "mph" => MILE_KM,
        "knots" => KNOT_KM,
        _ => return None,
    };
    (number > 0.0).then_some(number * factor)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `f`, `b`, `fb` for the directions that are open, `-` for closed ones.
    fn road(tags: &[(&str, &str)]) -> &'static str {
        match directions(&[&[("highway", "residential")], tags].concat(), Vehicle::Car) {
            [true, true] => "fb",
            [true, false] => "f",
            [false, true] => "b",
            [false, false] => "-",
        }
    }

    #[test]
    fn the_narrowest_rule_for_a_car_with_a_passenger_decides() {
        let cases: [(&[(&str, &str)], &str); 27] = [
            (&[], "fb"),
            (&[("access", "private")], "-"),
            (&[("access", "no")], "-"),
            (&[("access", "no"), ("bus", "yes")], "-"),
            (&[("access", "no"), ("psv", "yes")], "fb"),
            (&[("access", "destination")], "fb"),
            (&[("motor_vehicle", "no")], "-"),
            (&[("motor_vehicle", "agricultural;forestry")], "-"),
            (&[("motor_vehicle", "agricultural;destination")], "fb"),
            (&[("access", "no"), ("motor_vehicle", "yes")], "fb"),
            (&[("vehicle", "no"), ("taxi", "yes")], "fb"),
            (&[("motorcar", "yes"), ("taxi", "no")], "-"),
            (&[("construction", "yes")], "-"),
            (&[("construction", "minor")], "fb"),
            (&[("route", "ferry")], "-"),
            (&[("oneway", "yes")], "f"),
            (&[("oneway", "-1")], "b"),
            (&[("oneway", "reversible")], "-"),
            (&[("oneway", "alternating")], "fb"),
            (&[("oneway", "yes"), ("oneway:bicycle", "no")], "f"),
            (&[("oneway", "yes"), ("oneway:psv", "no")], "fb"),
            (&[("junction", "roundabout")], "f"),
            (&[("junction", "circular")], "f"),
            (&[("motor_vehicle:backward", "no")], "f"),
            (&[("vehicle:forward", "no"), ("taxi:forward", "yes")], "fb"),
            (&[("oneway", "yes"), ("vehicle:forward", "no")], "-"),
            (&[("motor_vehicle", "no"), ("motor_vehicle:forward", "yes")], "f"),
        ];
        for (tags, expected) in cases {
            assert_eq!(road(tags), expected, "{tags:?}");
        }
    }

    #[test]
    fn cars_stop_at_barriers_and_pass_gates_that_are_not_closed() {
        let cases: [(&[(&str, &str)], bool); 13] = [
            (&[("highway", "traffic_signals")], false),
            (&[("barrier", "bollard")], true),
            (&[("barrier", "jersey_barrier")], true),
            (&[("barrier", "bollard"), ("motor_vehicle", "yes")], false),
            (&[("barrier", "gate")], false),
            (&[("barrier", "gate"), ("locked", "yes")], true),
            (&[("barrier", "gate"), ("access", "private")], true),
            (&[("barrier", "lift_gate"), ("access", "no")], true),
            (&[("barrier", "lift_gate"), ("access", "no"), ("taxi", "yes")], false),
            (&[("barrier", "toll_booth")], false),
            (&[("barrier", "cattle_grid")], false),
            (&[("access", "no")], true),
            (&[("barrier", "no")], false),
        ];
        for (tags, expected) in cases {
            assert_eq!(is_barrier(tags, Vehicle::Car), expected, "{tags:?}");
        }
    }
}
