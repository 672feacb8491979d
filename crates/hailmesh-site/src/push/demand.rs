//! Where riders wait and no car is free, by the offers that the relay passes on anyway (P29.5).

use std::collections::BTreeSet;

use hailmesh_node::{NodeHandle, SearchRequest};
use hailmesh_types::{Class, GeoPoint, Role};

/// A car farther from a rider than this is of no use, metres.
const REACH_M: u32 = 5_000;
/// Maximum number of riders that are looked at in one round.
const RIDERS_MAX: usize = 128;

/// A place, and the class of vehicle that is offered or wanted there.
#[derive(Clone, Copy)]
pub(super) struct Area {
    pub(super) centre: GeoPoint,
    pub(super) class: Class,
}

impl Area {
    pub(super) fn serves(&self, rider: &Self) -> bool {
        self.class == rider.class && self.centre.distance_m(rider.centre) <= REACH_M.into()
    }
}

/// The riders without a free car, of those nearest to a place.
pub(super) async fn unserved(node: &NodeHandle, near: GeoPoint) -> Vec<Area> {
    let around = |near| SearchRequest { near: Some(near), ..SearchRequest::default() };
    let riders = node.search(SearchRequest { side: Role::Rider, limit: RIDERS_MAX, ..around(near) }).await;
    let wanted: BTreeSet<_> =
        riders.iter().flat_map(|found| &found.items).map(|it| (it.cell, it.class)).collect();
    let mut unserved = Vec::new();
    for (cell, class) in wanted {
        let centre = cell.centre();
        let cars = SearchRequest { radius_m: Some(REACH_M), class: Some(class), limit: 1, ..around(centre) };
        if node.search(cars).await.is_ok_and(|cars| cars.items.is_empty()) {
            unserved.push(Area { centre, class });
        }
    }
    unserved
}
