//! The made-up town of the demo as a scenario.

use std::sync::LazyLock;

use hailmesh_osm::Element;
use hailmesh_roads::{Builder, Network, Speeds};
use hailmesh_town::extract;
use hailmesh_types::GeoPoint;

use crate::Roads;
use crate::scenario::{Centre, GridCity};

/// The town's name as a scenario.
pub const SCENARIO_NAME: &str = "town";

/// The cars and riders of the town, within its ring road.
#[must_use]
pub fn demand() -> GridCity {
    GridCity {
        blocks_x: 12,
        blocks_y: 10,
        centres: vec![Centre { x: 0.45, y: 0.5, weight: 0.35, spread_m: 250.0 }],
        riders_per_hour: 120.0,
        vehicles: 30,
        ..GridCity::default()
    }
}

/// The roads on which simulated cars drive.
#[must_use]
pub fn roads() -> Roads {
    static ROADS: LazyLock<Roads> = LazyLock::new(|| {
        Roads::of_map(network(), hailmesh_market::Config::default().speed_kmh)
            .expect("the roads are connected")
    });
    ROADS.clone()
}

/// The road network that a map of the town has.
fn network() -> Network {
    let mut builder = Builder::default();
    let mut points = std::collections::BTreeMap::new();
    let read = hailmesh_osm::read(&extract()[..], &mut |element| match element {
        Element::Place { id, lat, lon, tags } => {
            points.extend(GeoPoint::from_e7(lat as i32, lon as i32).map(|point| (id, point)));
            builder.point(id, tags);
        }
        Element::Way { id, refs, tags } => drop(builder.way(id, refs, tags)),
        Element::Relation { .. } => {}
    });
    read.expect("the extract is well formed");
    let built = builder.finish(&|id| points.get(&id).copied(), &Speeds::default());
    // A map stores rounded positions.
    built.and_then(|built| Network::from_bytes(&built.network.to_bytes())).expect("the town has roads")
}
