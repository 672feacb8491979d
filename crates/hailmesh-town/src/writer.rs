//! Collects lines, areas and places, and writes them as an extract.

use std::collections::BTreeMap;

use hailmesh_osm::{Tags, sample};
use hailmesh_types::GeoPoint;

use super::plane::Point;

/// Ways that share a position are joined there.
#[derive(Default)]
pub(super) struct ExtractWriter {
    ids: BTreeMap<GeoPoint, i64>,
    /// The id of a point, a key and its value.
    point_tags: Vec<(i64, String, String)>,
    ways: Vec<Way>,
}

struct Way {
    ids: Vec<i64>,
    tags: Vec<(String, String)>,
}

impl ExtractWriter {
    pub(super) fn place(&mut self, at: Point, tags: Tags<'_>) {
        let id = self.id_of(at);
        self.point_tags.extend(tags.iter().map(|&(key, value)| (id, key.to_owned(), value.to_owned())));
    }

    pub(super) fn line(&mut self, points: &[Point], tags: Tags<'_>) {
        let ids = points.iter().map(|point| self.id_of(*point)).collect();
        let tags = tags.iter().map(|&(key, value)| (key.to_owned(), value.to_owned())).collect();
        self.ways.push(Way { ids, tags });
    }

    pub(super) fn area(&mut self, outline: &[Point], tags: Tags<'_>) {
        self.line(&[outline, &outline[..1]].concat(), tags);
    }

    pub(super) fn finish(self) -> Vec<u8> {
        let mut points: Vec<(i64, i64, i64)> =
            self.ids.iter().map(|(point, id)| (*id, point.lat_e7().into(), point.lon_e7().into())).collect();
        points.sort_unstable();
        let point_tags: Vec<_> =
            self.point_tags.iter().map(|(id, key, value)| (*id, (&**key, &**value))).collect();
        let way_tags: Vec<Vec<(&str, &str)>> = self
            .ways
            .iter()
            .map(|way| way.tags.iter().map(|(key, value)| (&**key, &**value)).collect())
            .collect();
        let ways: Vec<_> =
            self.ways.iter().zip(&way_tags).map(|(way, tags)| (&way.ids[..], &tags[..])).collect();
        sample::with_tags(&points, &point_tags, &ways)
    }

    fn id_of(&mut self, point: Point) -> i64 {
        let next_id = self.ids.len() as i64 + 1;
        *self.ids.entry(point.on_globe()).or_insert(next_id)
    }
}
