//! The names by which people know the parts of a town.

use std::sync::Arc;

use hailmesh_places::PlaceIndex;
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

/// The name of the nearest town, village or part of a town that reaches a point.
pub(crate) fn nearest_district(indexes: &[Arc<PlaceIndex>], point: GeoPoint) -> Option<&str> {
    let reaching = REACHES_M.into_iter().flat_map(|(kind, reach_m)| {
        let all = indexes.iter().flat_map(move |index| index.of_kind(kind));
        all.map(move |(name, at)| (at.distance_m(point), name)).filter(move |(away_m, _)| *away_m <= reach_m)
    });
    reaching.min_by(|a, b| a.0.total_cmp(&b.0)).map(|(_, name)| name)
}
