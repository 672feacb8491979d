//! The cost of a quote's estimates on a fitted map, against the same map without its recorded times.
//!
//! `cargo bench -p hailmesh-region --bench quotes -- /PATH/FITTED.map`

use std::hint::black_box;
use std::sync::Arc;
use std::time::{Duration, Instant};

use hailmesh_market::matching::{Spot, StraightLine, TravelTime as _};
use hailmesh_region::Region;
use hailmesh_roads::times::MODEL_SPEED_KMH;
use hailmesh_roads::{ByRoad, Roads};
use hailmesh_types::{Cell, Class, GeoPoint, Resolution, Timestamp};

const QUOTES: usize = 500;
const CARS: usize = 20;

#[tokio::main(flavor = "current_thread")]
async fn main() {
    let Some(path) = std::env::args().skip(1).find(|argument| !argument.starts_with("--")) else {
        return println!("name a map of `hailmesh map import --trips`");
    };
    let fitted =
        Region::open(path.as_ref()).await.expect("a map").roads().await.ok().flatten().expect("roads");
    assert!(fitted.times().is_some(), "the map is not fitted");
    let roads = [fitted.clone().with_times(None), fitted]
        .map(|network| Arc::new(Roads::new(network, MODEL_SPEED_KMH)));
    let corners = roads[0].network().downtown(3_000.0);
    let corner = |number: usize| corners[number * 7_919 % corners.len()];
    let cars: Vec<Cell> = (0..CARS).map(|car| Cell::at(corner(car), Resolution::DRIVER)).collect();
    let maps = roads.map(|roads| ByRoad::new(roads, StraightLine { speed_kmh: MODEL_SPEED_KMH }));
    let mut spent = [Duration::ZERO; 2];
    for trip in 0..QUOTES {
        for map in [trip % 2, 1 - trip % 2] {
            let began = Instant::now();
            quote(&maps[map], [corner(CARS + trip), corner(CARS + QUOTES + trip)], &cars);
            spent[map] += began.elapsed();
        }
    }
    let [plain, fitted] = spent;
    println!(
        "{QUOTES} quotes: plain {plain:.2?}, fitted {fitted:.2?}, ratio {:.2}",
        fitted.div_duration_f64(plain)
    );
}

fn quote(map: &ByRoad, [from, to]: [GeoPoint; 2], cars: &[Cell]) {
    let (_, ride) = map.ride(from, to, Class::STANDARD).unwrap_or_default();
    black_box(map.in_traffic([from, to].map(Spot::Point), Timestamp::MIN, ride));
    for ends @ [car, pickup] in cars.iter().map(|car| [Spot::Cell(*car), Spot::Point(from)]) {
        black_box(map.in_traffic(ends, Timestamp::MIN, map.drive(car, pickup)));
    }
}
