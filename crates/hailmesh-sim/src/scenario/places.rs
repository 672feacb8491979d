//! Puts the places of a file on the nearest junctions.

use hailmesh_types::GeoPoint;

use super::ScenarioError;
use crate::roads::{Junction, Roads};

/// A place farther from every junction is not on these roads, metres. Nearer ones are served
/// by nodes and dispatchers alike; from far away nodes hear nothing of each other, while a
/// dispatcher would pick all of them up at the edge of the city.
pub(crate) const SNAP_DISTANCE_MAX_M: f64 = 5_000.0;
/// A place that is moved farther than this is counted, metres.
const MOVED_FAR_M: f64 = 500.0;

/// The places of one file.
pub(super) struct Places<'a> {
    file: &'a str,
    roads: &'a Roads,
    moved_far: u64,
    /// The longest of those moves in metres, and its line.
    farthest: (f64, u64),
}

impl<'a> Places<'a> {
    pub(super) const fn new(file: &'a str, roads: &'a Roads) -> Self {
        Self { file, roads, moved_far: 0, farthest: (0.0, 0) }
    }

    fn nearest(&self, point: GeoPoint) -> (Junction, f64) {
        let junction = self.roads.snap(point);
        (junction, self.roads.point(junction).distance_m(point))
    }

    /// The junctions nearest to the places of a row, if all are near the roads.
    pub(super) fn junctions<const N: usize>(
        &mut self,
        line: u64,
        points: [GeoPoint; N],
    ) -> Result<[Junction; N], ScenarioError> {
        let nearest = points.map(|point| self.nearest(point));
        if let Some((point, (_, metres))) =
            points.iter().zip(nearest).find(|(_, (_, metres))| *metres > SNAP_DISTANCE_MAX_M)
        {
            return Err(self.too_far(line, *point, metres));
        }
        for (_, metres) in nearest.into_iter().filter(|(_, metres)| *metres > MOVED_FAR_M) {
            self.moved_far += 1;
            if metres > self.farthest.0 {
                self.farthest = (metres, line);
            }
        }
        Ok(nearest.map(|(junction, _)| junction))
    }

    fn too_far(&self, line: u64, point: GeoPoint, metres: f64) -> ScenarioError {
        let shown = |point: GeoPoint| format!("{},{}", point.lat(), point.lon());
        let meant = point.swapped().filter(|point| self.nearest(*point).1 <= SNAP_DISTANCE_MAX_M);
        ScenarioError::FarFromRoads {
            file: self.file.to_owned(),
            line,
            place: shown(point),
            km: metres / 1_000.0,
            expected: match meant {
                Some(meant) => format!("did you mean {}? Latitude and longitude are exchanged", shown(meant)),
                None => format!("expected a place within {} km of the roads", SNAP_DISTANCE_MAX_M / 1_000.0),
            },
        }
    }

    /// How many places were moved far, if any was.
    pub(super) fn remark(&self) -> Option<String> {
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
