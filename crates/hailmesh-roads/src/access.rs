//! Where a vehicle may drive, by the tags of OpenStreetMap.

use hailmesh_osm::{Tags, tag};

use crate::Vehicle;
use crate::restricted::Access;

/// Rules that let a vehicle in only to reach or leave a place.
const DESTINATION_RULES: [&str; 2] = ["destination", "customers"];
const PRIVATE_RULES: [&str; 3] = ["private", "permit", "residents"];
/// Rules that keep a vehicle out unless they name it. Others, such as `permissive`, let it in.
const CLOSING_RULES: [&str; 10] =
    ["no", "delivery", "agricultural", "forestry", "military", "emergency", "bus", "hgv", "psv", "taxi"];
/// Barriers that cars pass where no rule is given; others, such as bollards, blocks and
/// chains, they do not.
const PASSABLE_BARRIERS: [&str; 13] = [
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
/// So many of the words for a vehicle, the last ones, also mean other vehicles.
const BROAD_WORDS: usize = 3;
/// A car or a van does not fit through a lesser width or height, metres.
const CAR_CLEARANCE_M: f64 = 1.9;
const CLEARANCE_KEYS: [&str; 4] = ["maxwidth", "maxwidth:physical", "maxheight", "maxheight:physical"];
const METRES_PER_INCH: f64 = 0.0254;
const KM_PER_MILE: f64 = 1.609_344;
const KM_PER_NAUTICAL_MILE: f64 = 1.852;

/// What the vehicles of a town may do that the map does not say. By default, cars are private cars, and
/// motorbikes stay off motorways.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Rights {
    /// Cars are licensed taxis, and follow the rules for `taxi` and `psv`.
    pub taxis: bool,
    /// Motorbikes may use motorways that are not closed to them.
    pub motorbikes_on_motorways: bool,
}

impl Rights {
    /// What rules call a vehicle, the narrowest word first: the first that has a rule decides, so that a road
    /// closed to all may be open to taxis.
    pub(crate) const fn words(self, vehicle: Vehicle) -> &'static [&'static str] {
        match vehicle {
            Vehicle::Car if self.taxis => &["taxi", "psv", "motorcar", "motor_vehicle", "vehicle", "access"],
            Vehicle::Car => &["motorcar", "motor_vehicle", "vehicle", "access"],
            Vehicle::Motorbike => &["motorcycle", "motor_vehicle", "vehicle", "access"],
        }
    }

    /// The value of the narrowest key that is `prefix` and a word for the vehicle.
    pub(crate) fn rule<'b>(self, tags: Tags<'b>, vehicle: Vehicle, prefix: &str) -> Option<&'b str> {
        narrowest(tags, self.words(vehicle), prefix, "")
    }

    /// The access to a road as it was drawn, and against that.
    pub(crate) fn way_access(self, tags: Tags<'_>, vehicle: Vehicle) -> [Access; 2] {
        let tag = |key: &str| tag(tags, key);
        let is_shut = tag("route") == Some("ferry")
            || ["impassable", "abandoned", "disused"].iter().any(|key| tag(key) == Some("yes"))
            || tag("smoothness") == Some("impassable")
            || tag("construction").is_some_and(|what| !["no", "minor", "widening"].contains(&what));
        let is_round = matches!(tag("junction"), Some("roundabout" | "circular"));
        let is_motorway = matches!(tag("highway"), Some("motorway" | "motorway_link"));
        let (forward, backward) = match self.rule(tags, vehicle, "oneway:").or(tag("oneway")) {
            Some("yes" | "true" | "1") => (true, false),
            Some("-1" | "reverse") => (false, true),
            Some("no" | "false" | "0") => (true, true),
            // The map does not say which way it is at the moment.
            Some("reversible") => (false, false),
            _ => (true, !is_round && !is_motorway),
        };
        let is_busway = tag("highway") == Some("busway") || matches!(tag("service"), Some("bus" | "busway"));
        let is_reserved =
            is_busway || is_motorway && vehicle == Vehicle::Motorbike && !self.motorbikes_on_motorways;
        let mut words = self.words(vehicle);
        if is_reserved {
            // Toll roads that ban motorbikes often have `motor_vehicle=yes`, so only a narrower word opens.
            words = &words[..words.len() - BROAD_WORDS];
        }
        let unsigned = if is_reserved { Access::Closed } else { Access::Public };
        [(forward, ":forward"), (backward, ":backward")].map(|(is_allowed, direction)| {
            match signed(tags, words, direction).or(signed(tags, words, "")).unwrap_or(unsigned) {
                _ if is_shut || !is_allowed => Access::Closed,
                Access::Private if tag("service") == Some("emergency_access") => Access::Closed,
                access => access,
            }
        })
    }

    /// Whether a vehicle cannot pass a point of a road.
    pub(crate) fn is_barrier(self, tags: Tags<'_>, vehicle: Vehicle) -> bool {
        self.point_access(tags, vehicle) >= Access::Private
    }

    /// The access to a point of a road.
    pub(crate) fn point_access(self, tags: Tags<'_>, vehicle: Vehicle) -> Access {
        let barrier = tag(tags, "barrier");
        let is_shut = barrier
            .is_some_and(|kind| !PASSABLE_BARRIERS.contains(&kind) || tag(tags, "locked") == Some("yes"));
        // The `width` of a crossing, a kerb or a bollard is not that of the passage.
        let is_gate = barrier.is_some_and(|kind| kind.ends_with("gate") || kind == "entrance");
        match signed(tags, self.words(vehicle), "") {
            _ if vehicle == Vehicle::Car && !fits_car(tags, is_gate) => Access::Closed,
            None | Some(Access::Private) if is_shut => Access::Closed,
            access => access.unwrap_or(Access::Public),
        }
    }
}

/// Whether a car is within the limits of width and height, and with `counts_width` within the tag `width`.
pub(crate) fn fits_car(tags: Tags<'_>, counts_width: bool) -> bool {
    let limits =
        tags.iter().filter(|(key, _)| CLEARANCE_KEYS.contains(key) || counts_width && *key == "width");
    limits.filter_map(|(_, value)| metres(value)).all(|limit| limit >= CAR_CLEARANCE_M)
}

/// A length such as `1.5`, `1,5 m`, `150 cm`, `5 ft` or `4'6"`.
fn metres(text: &str) -> Option<f64> {
    let is_numeric = |c: char| c.is_ascii_digit() || c == '.' || c == ',';
    let (mut rest, mut sum, mut default_unit) = (text.trim(), 0.0, 1.0);
    while !rest.is_empty() {
        let (number, after) = rest.split_at(rest.find(|c| !is_numeric(c)).unwrap_or(rest.len()));
        let (unit, after) = after.split_at(after.find(is_numeric).unwrap_or(after.len()));
        let factor = match &*unit.trim().to_ascii_lowercase() {
            "" => default_unit,
            "m" | "metre" | "metres" | "meter" | "meters" => 1.0,
            "cm" => 0.01,
            "mm" => 0.001,
            "'" | "′" | "’" | "ft" | "foot" | "feet" => 12.0 * METRES_PER_INCH,
            "\"" | "''" | "″" | "”" | "in" | "inch" | "inches" => METRES_PER_INCH,
            _ => return None,
        };
        sum += number.replace(',', ".").parse::<f64>().ok()? * factor;
        (rest, default_unit) = (after, METRES_PER_INCH);
    }
    (sum > 0.0).then_some(sum)
}

/// The value of the first key that is one of the words between `before` and `after`.
fn narrowest<'b>(tags: Tags<'b>, words: &[&str], before: &str, after: &str) -> Option<&'b str> {
    words.iter().find_map(|who| {
        let is_key =
            |key: &str| key.strip_prefix(before).and_then(|key| key.strip_prefix(who)) == Some(after);
        tags.iter().find(|(key, _)| is_key(key)).map(|(_, value)| *value)
    })
}

/// What the rule for a vehicle with these words allows; none: there is no rule.
fn signed(tags: Tags<'_>, words: &[&str], direction: &str) -> Option<Access> {
    let access = |rule: &str| match () {
        () if DESTINATION_RULES.contains(&rule) => Access::Destination,
        () if PRIVATE_RULES.contains(&rule) => Access::Private,
        () if CLOSING_RULES.contains(&rule) && !words.contains(&rule) => Access::Closed,
        () => Access::Public,
    };
    narrowest(tags, words, "", direction)?.split(';').map(str::trim).map(access).min()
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
        "mph" => KM_PER_MILE,
        "knots" => KM_PER_NAUTICAL_MILE,
        _ => return None,
    };
    (number > 0.0).then_some(number * factor)
}

#[cfg(test)]
mod tests {
    use super::*;

    const TAXIS: Rights = Rights { taxis: true, motorbikes_on_motorways: false };

    /// `f`, `b`, `fb` for the directions that are open, `-` for closed ones.
    fn road(tags: &[(&str, &str)]) -> &'static str {
        match TAXIS
            .way_access(&[&[("highway", "residential")], tags].concat(), Vehicle::Car)
            .map(|access| access < Access::Private)
        {
            [true, true] => "fb",
            [true, false] => "f",
            [false, true] => "b",
            [false, false] => "-",
        }
    }

    #[test]
    fn the_narrowest_rule_for_a_taxi_decides() {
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
            assert_eq!(TAXIS.is_barrier(tags, Vehicle::Car), expected, "{tags:?}");
        }
    }
}
