//! A city of 40 km, as a phone reads it.

use std::collections::BTreeMap;
use std::pin::Pin;
use std::sync::{Arc, Mutex};

use hailmesh_osm::sample;
use hailmesh_region::places::{Fit, Gazetteer};
use hailmesh_region::{
    Drawing, IndexedMap, MissingRoads, PieceHash, PieceStore, Pieces, Region, RegionError, TownRoads,
};
use hailmesh_roads::{Roads, Trip, Vehicle};
use hailmesh_types::{Class, Duration, GeoPoint};

use crate::{at, imported};

const SIDE: i64 = 41;

/// An uneven grid with a link for each way, one-way streets, fast roads, turn restrictions over ways, and houses.
/// `has_lane` adds a dead end in the middle of a sector.
fn city(has_lane: bool) -> Vec<u8> {
    let noise = |id: i64, prime: i64| id * id * prime % 30_011;
    let corner = |id| {
        (
            id,
            400_000_000 + id / SIDE * 90_000 + noise(id, 7_919),
            -740_000_000 + id % SIDE * 120_000 + noise(id, 6_007),
        )
    };
    let mut points: Vec<_> = (0..SIDE * SIDE).map(corner).collect();
    let mut ways = Vec::new();
    for (word, [across, along]) in [("Street", [SIDE, 1]), ("Avenue", [1, SIDE])] {
        for (line, step) in (0..SIDE).flat_map(|line| (1..SIDE).map(move |step| (line, step))) {
            let end = line * across + step * along;
            ways.push(([end - along, end], format!("{}th {word}", line + 104), line));
        }
    }
    if has_lane {
        let (id, lat, lon) = corner(22 * SIDE + 19);
        points.push((9_000, lat + 9_000, lon + 9_000));
        ways.push(([id, 9_000], "New Lane".to_owned(), 1));
    }
    let tags = ways.iter().map(|(_, name, line)| {
        let class = if line % 8 == 0 { "tertiary" } else { "residential" };
        [("highway", class), ("name", name.as_str()), ("oneway", if line % 5 == 2 { "yes" } else { "no" })]
    });
    let tags: Vec<_> = tags.collect();
    let ways: Vec<_> = ways.iter().zip(&tags).map(|((refs, ..), tags)| (&refs[..], &tags[..])).collect();
    let tagged = [
        (0, ("railway", "station")),
        (0, ("name", "South Station")),
        (1, ("addr:street", "104th Street")),
        (1, ("addr:housenumber", "7")),
        (840, ("shop", "bakery")),
        (840, ("name", "Crumb")),
    ];
    let no_way = [("type", "restriction"), ("restriction", "no_straight_on")];
    let signs = (0..3_000)
        .step_by(7)
        .map(|way| sample::relation_of(&[(way, "from"), (way + 1, "via"), (way + 2, "to")], &[], &no_way));
    [sample::with_tags(&points, &tagged, &ways)].into_iter().chain(signs).flatten().collect()
}

async fn served(has_lane: bool) -> (Region, Pieces, tempfile::TempDir) {
    let dir = tempfile::tempdir().unwrap();
    let region = imported(dir.path(), &city(has_lane)).await.unwrap();
    let pieces = region.pieces(&region.pack().await.unwrap()).await.unwrap();
    (region, pieces, dir)
}

#[derive(Debug)]
struct Relay {
    pieces: BTreeMap<PieceHash, Vec<u8>>,
    requests: Mutex<Vec<PieceHash>>,
}

impl Relay {
    fn requests(&self) -> Vec<PieceHash> {
        self.requests.lock().unwrap().clone()
    }
}

impl PieceStore for Relay {
    fn fetch(&self, hash: PieceHash) {
        if !self.requests().contains(&hash) {
            self.requests.lock().unwrap().push(hash);
        }
    }

    fn read(
        &self,
        hash: PieceHash,
    ) -> Pin<Box<dyn Future<Output = Result<Option<Vec<u8>>, RegionError>> + Send + '_>> {
        Box::pin(
            async move { Ok(self.pieces.get(&hash).filter(|_| self.requests().contains(&hash)).cloned()) },
        )
    }
}

async fn new_phone(pieces: &Pieces) -> (Arc<IndexedMap>, TownRoads, Arc<Relay>) {
    let relay = Arc::new(Relay { pieces: pieces.bytes.clone(), requests: Mutex::default() });
    let map = IndexedMap::from_manifest(&pieces.manifest(), relay.clone()).unwrap();
    let roads = TownRoads::open(map.clone(), 20).await.unwrap();
    assert!(relay.requests().is_empty(), "opening reads no piece");
    (map, roads, relay)
}

/// Evenly spread over the city.
fn place(n: u32) -> GeoPoint {
    at(40.01 + (f64::from(n) * 0.754_877).fract() * 0.34, -73.99 + (f64::from(n) * 0.569_84).fract() * 0.46)
}

#[tokio::test]
async fn a_phone_finds_the_routes_of_the_whole_map() {
    let (region, pieces, _dir) = served(false).await;
    // These have other sectors, and their approaches another algorithm.
    let whole = Roads::new(region.roads().await.unwrap().unwrap(), 20);
    let mut longest_m = 0;
    for (from, to) in (0..60).map(|n| (place(n), place(n * n + 61))) {
        let (_, roads, _) = new_phone(&pieces).await;
        let route =
            roads.route(Trip::ride(from, to, Class::STANDARD), None).await.unwrap().map(|it| it.route);
        assert_eq!(route, whole.ride(from, to, Vehicle::Car));
        let Ok(route) = route else { continue };
        let mut all = whole.approaches(to, Vehicle::Car, Duration::from_hours(24)).unwrap();
        assert_eq!(
            whole.approach(from, &mut all),
            whole.drive(from, to, Vehicle::Car).map(|route| route.time)
        );
        longest_m = longest_m.max(route.dist_m);
    }
    assert!(longest_m > 30_000, "{longest_m}");
}

#[tokio::test]
async fn a_search_widens_until_it_equals_that_of_the_whole_map() {
    let (region, pieces, _dir) = served(false).await;
    let (near, whole) = (at(40.181, -73.759), Gazetteer::new(region.pack().await.unwrap().places().unwrap()));
    let names = |found: &[hailmesh_region::places::Found]| -> Vec<_> {
        found.iter().map(|place| (place.entry.name.clone(), place.fit)).collect()
    };
    for (text, is_near) in [("Crumb", true), ("south station", true), ("7 104th Street", false)] {
        let (map, ..) = new_phone(&pieces).await;
        let (first, is_partial) = map.search(text, near, 8, Some(0)).await.unwrap();
        assert!(is_partial && first.iter().all(|place| place.fit != Fit::Sure));
        assert_eq!(first.iter().any(|place| place.fit == Fit::Possible), is_near, "{text}");
        let (last, is_partial) = map.search(text, near, 8, Some(3)).await.unwrap();
        assert!(!is_partial && last[0].fit == Fit::Sure);
        assert_eq!(names(&last), names(&whole.search(text, near, 8)));
    }
    let ((map, ..), corner) = (new_phone(&pieces).await, "130th Street & 128th Avenue");
    let found = map.search(corner, near, 8, Some(3)).await.unwrap().0;
    assert_eq!((&*found[0].entry.kind, &found), ("corner", &region.search(corner, near, 8).await.unwrap()));
}

#[tokio::test]
async fn requests_are_the_same_all_over_25_square_kilometres_whatever_is_typed() {
    let (_, pieces, _dir) = served(false).await;
    // A place in each square kilometre.
    let mut counts: BTreeMap<Vec<PieceHash>, Vec<(i32, i32)>> = BTreeMap::new();
    for (north, east) in (0..14).flat_map(|north| (0..14).map(move |east| (north, east))) {
        let here = at(40.12 + f64::from(north) * 0.009, -73.84 + f64::from(east) * 0.011_77);
        let (map, roads, relay) = new_phone(&pieces).await;
        map.prefetch(here);
        map.street(here).await.unwrap();
        map.district(here).await.unwrap();
        map.search(&format!("{}th", 104 + north + east), here, 8, Some(0)).await.unwrap();
        let _near_a_road = roads.route(Trip::ride(here, here, Class::STANDARD), None).await.unwrap();
        assert_eq!(map.tile((14, 4_824, 6_196), Some([here; 2])).await.unwrap(), Drawing::Deferred);
        assert!(relay.requests().len() * 8 < pieces.bytes.len());
        counts.entry(relay.requests()).or_default().push((north, east));
    }
    counts.retain(|_, places| {
        places.iter().all(|place| (1..13).contains(&place.0) && (1..13).contains(&place.1))
    });
    assert!(!counts.is_empty() && counts.values().all(|places| places.len() >= 25), "{:?}", counts.values());
}

#[tokio::test]
async fn a_new_street_changes_only_the_pieces_of_its_sector() {
    let ((_, before, _one), (_, after, _other)) = (served(false).await, served(true).await);
    let changed = after.bytes.keys().filter(|hash| !before.bytes.contains_key(*hash)).count();
    assert_eq!(changed, 3, "its roads, places and tiles, of {}", after.bytes.len());
}

#[tokio::test]
async fn a_missing_or_changed_piece_gives_an_error_or_an_answer() {
    let dir = tempfile::tempdir().unwrap();
    let region = imported(dir.path(), &crate::town()).await.unwrap();
    let mut pieces = region.pieces(&region.pack().await.unwrap()).await.unwrap();
    let (near, mut outcomes) = (at(40.1, -73.999), [0, 0]);
    let trip = Trip::ride(near, at(40.104, -73.995), Class::STANDARD);
    for (hash, bytes) in pieces.bytes.clone() {
        let plain = hailmesh_region::unpacked(&bytes);
        for (index, value) in
            (0..plain.len()).flat_map(|index| [0, 1, 3, 0x7f, 0xff].map(|value| (index, value)))
        {
            let mut changed = plain.clone();
            changed[index] = value;
            pieces.bytes.insert(hash, miniz_oxide::deflate::compress_to_vec_zlib(&changed, 0));
            let (map, roads, _) = new_phone(&pieces).await;
            let (found, _route) = (map.search("12 elm", near, 8, None).await, roads.route(trip, None).await);
            // Both ran on another thread, whose panic is an error.
            assert!(!format!("{found:?}").contains("panicked"));
            let is_read = roads.by_road().estimate(trip).is_ok() && found.is_ok();
            outcomes[usize::from(is_read)] += 1;
        }
        pieces.bytes.insert(hash, bytes);
    }
    assert!(outcomes.iter().all(|count| *count > 100), "{outcomes:?}");
    pieces.bytes.clear();
    assert_eq!(new_phone(&pieces).await.1.route(trip, None).await, Err(MissingRoads::NoMap));
}
