//! The names by which people know the parts of a town.

use hailmesh_places::Entry;
use hailmesh_types::GeoPoint;

/// Kinds of place, and how far from its centre one may give its name, metres.
const REACHES_M: [(&str, f64); 8] = [
    ("city", 15_000.0),
    ("town", 8_000.0),
    ("borough", 3_000.0),
    ("village", 3_000.0),
    ("suburb", 2_500.0),
    ("quarter", 1_500.0),
    ("neighbourhood", 1_000.0),
    ("hamlet", 500.0),
];

/// The towns, villages and parts of towns of a map, each with its reach.
#[derive(Debug)]
pub(crate) struct Districts(Vec<(Entry, f64)>);

impl Districts {
    pub(crate) fn among(places: Vec<Entry>) -> Self {
        let with_reach = |place: Entry| {
            let (_, reach_m) = REACHES_M.into_iter().find(|(kind, _)| *kind == place.kind)?;
            Some((place, reach_m))
        };
        Self(places.into_iter().filter_map(with_reach).collect())
    }

    /// The name of the nearest one that reaches a point.
    pub(crate) fn nearest(&self, point: GeoPoint) -> Option<&str> {
        let reaching = self.0.iter().filter_map(|(place, reach_m)| {
            let away_m = place.at.distance_m(point);
            (away_m <= *reach_m).then_some((away_m, place.name.as_str()))
        });
        reaching.min_by(|a, b| a.0.total_cmp(&b.0)).map(|(_, name)| name)
    }
}
