//! Puts the places of a file on the nearest junctions.

use std::collections::BTreeMap;

use hailmesh_sim::roads::{Junction, Roads};
use hailmesh_sim::scenario::sheet::Row;
use hailmesh_sim::scenario::{SNAP_DISTANCE_MAX_M, ScenarioError};
use hailmesh_types::GeoPoint;

/// A place that is moved farther than this is counted, metres.
const MOVED_FAR_M: f64 = 500.0;

/// Finds an address, or the name of a place, on a map.
pub type Geocoder<'a> = &'a dyn Fn(&str) -> Option<GeoPoint>;

/// The places of one file.
pub(super) struct Places<'a> {
    file: &'a str,
    roads: &'a Roads,
    moved_far: u64,
    /// The longest of those moves in metres, and its line.
    farthest: (f64, u64),
    /// The addresses that were looked up.
    addresses: BTreeMap<String, Option<GeoPoint>>,
    /// The pairs of coordinates that fit the roads only in the unusual order.
    exchanged: u64,
}

impl<'a> Places<'a> {
    pub(super) const fn new(file: &'a str, roads: &'a Roads) -> Self {
        Self { file, roads, moved_far: 0, farthest: (0.0, 0), addresses: BTreeMap::new(), exchanged: 0 }
    }

    fn nearest(&self, point: GeoPoint) -> (Junction, f64) {
        let junction = self.roads.snap(point);
        (junction, self.roads.point(junction).distance_m(point))
    }

    /// A place from its two columns, from one, or from an end of the route.
    pub(super) fn read(
        &mut self,
        row: &Row<'_>,
        [lat, lon, both]: [&str; 3],
        geocoder: Geocoder<'_>,
    ) -> Result<GeoPoint, ScenarioError> {
        if row.has(lat) {
            return row.point(lat, lon);
        }
        let column = if row.has(both) { both } else { "route" };
        let text = row.text(column);
        let parts = text
            .split(|c: char| !c.is_ascii_digit() && !matches!(c, '.' | '-'))
            .filter(|part| !part.is_empty());
        let numbers: Vec<f64> = parts.map(str::parse).collect::<Result<_, _>>().unwrap_or_default();
        let pair = match (numbers.as_chunks(), both) {
            (([only], []), _) if column == both => Some(*only),
            (([first, _, ..], []), "o") if column != both => Some(*first),
            (([_, .., last], []), "d") if column != both => Some(*last),
            _ => None,
        };
        let point = pair.and_then(|pair| self.in_fitting_order(text, pair));
        let has_decimals = pair.is_some_and(|pair| pair.iter().any(|number| number.fract() != 0.0));
        if !text.contains(char::is_alphabetic)
            || has_decimals
            || point.is_some_and(|point| self.is_near(point))
        {
            let expected = "coordinates such as 41.15,-8.61, POINT (-8.61 41.15) or [[-8.61,41.15],…]";
            return point.ok_or_else(|| row.refuse(column, expected));
        }
        let found = self.addresses.entry(text.to_owned()).or_insert_with(|| geocoder(text));
        found.ok_or_else(|| row.refuse(column, "coordinates, or an address that the map has"))
    }

    fn is_near(&self, point: GeoPoint) -> bool {
        self.nearest(point).1 <= SNAP_DISTANCE_MAX_M
    }

    /// A pair of coordinates in the usual order of its text, unless only the other one fits the roads.
    fn in_fitting_order(&mut self, text: &str, [first, second]: [f64; 2]) -> Option<GeoPoint> {
        let mut orders =
            [GeoPoint::from_degrees(first, second).ok(), GeoPoint::from_degrees(second, first).ok()];
        // Well-known text and GeoJSON have the longitude first.
        if text.starts_with(|c: char| c.is_alphabetic() || matches!(c, '[' | '{')) {
            orders.reverse();
        }
        let fitting =
            orders.iter().position(|point| point.is_some_and(|point| self.is_near(point))).unwrap_or(0);
        self.exchanged += fitting as u64;
        orders[fitting]
    }

    /// The junctions nearest to the places of a row, if all are near the roads.
    pub(super) fn junctions<const N: usize>(
        &mut self,
        row: &Row<'_>,
        points: [GeoPoint; N],
    ) -> Result<[Junction; N], ScenarioError> {
        let nearest = points.map(|point| self.nearest(point));
        if let Some((point, (_, metres))) =
            points.iter().zip(nearest).find(|(_, (_, metres))| *metres > SNAP_DISTANCE_MAX_M)
        {
            return Err(self.too_far(row, *point, metres));
        }
        for (_, metres) in nearest.into_iter().filter(|(_, metres)| *metres > MOVED_FAR_M) {
            self.moved_far += 1;
            if metres > self.farthest.0 {
                self.farthest = (metres, row.line);
            }
        }
        Ok(nearest.map(|(junction, _)| junction))
    }

    /// The ends of a trip moved onto the map, if one of them is on it already.
    pub(super) fn clipped(&self, ends: [GeoPoint; 2]) -> Option<[GeoPoint; 2]> {
        ends.iter()
            .any(|end| self.is_near(*end))
            .then(|| ends.map(|end| self.roads.point(self.roads.snap(end))))
    }

    fn too_far(&self, row: &Row<'_>, point: GeoPoint, metres: f64) -> ScenarioError {
        let shown = |point: GeoPoint| format!("{},{}", point.lat(), point.lon());
        let meant = point.swapped().filter(|point| self.is_near(*point));
        ScenarioError::FarFromRoads {
            file: row.file.to_owned(),
            line: row.line,
            place: shown(point),
            km: metres / 1_000.0,
            expected: match meant {
                Some(meant) => format!("did you mean {}? Latitude and longitude are exchanged", shown(meant)),
                None => format!("expected a place within {} km of the roads", SNAP_DISTANCE_MAX_M / 1_000.0),
            },
        }
    }

    /// What was done to the places.
    pub(super) fn remarks(&self) -> impl Iterator<Item = String> + use<> {
        let Self { file, exchanged, addresses, .. } = self;
        let found = addresses.values().flatten().count();
        let looked_up = (found > 0).then(|| {
            format!(
                "{file}: {found} of {} addresses were found on the map, each by its best match",
                addresses.len()
            )
        });
        let exchanged = (*exchanged > 0).then(|| {
            format!(
                "{file}: latitude and longitude of {exchanged} places are read in the order that fits the map"
            )
        });
        [looked_up, exchanged, self.moves()].into_iter().flatten()
    }

    /// How many places were moved far, if any was.
    fn moves(&self) -> Option<String> {
        let Self { file, moved_far, farthest: (metres, line), .. } = self;
        let places = if *moved_far == 1 { "place was" } else { "places were" };
        (*moved_far > 0).then(|| {
            format!(
                "{file}: {moved_far} {places} moved more than {MOVED_FAR_M} m to the nearest junction, up to {:.1} km (line {line})",
                metres / 1_000.0
            )
        })
    }
}
