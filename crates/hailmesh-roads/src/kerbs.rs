//! Where cars can stop, for an import that has no need of routes.

use std::cell::Cell;

use hailmesh_types::GeoPoint;
use petgraph::unionfind::UnionFind;

use crate::Vehicle;
use crate::network::{Link, Network};
use crate::snap::Index;

/// Fewer links than this that no road joins to others are a fragment, such as the lanes behind a gate, unless
/// the network has no part of twice their number.
const FRAGMENT_LINKS: usize = 200;

/// The roads on which a ride in a car can begin and end.
#[derive(Debug)]
pub struct Kerbs<'n> {
    network: &'n Network,
    index: Index,
    /// For each link.
    is_usable: Vec<bool>,
}

impl<'n> Kerbs<'n> {
    /// Indexes a network.
    #[must_use]
    pub fn of(network: &'n Network) -> Self {
        let car = Vehicle::Car.bit();
        let is_open = |link: &Link| (link.profile.open[0] | link.profile.open[1]) & car != 0;
        let passable = |link: &Link| {
            link.ends.into_iter().filter(|junction| network.barriers[*junction as usize] & car == 0)
        };
        let open = || network.links.iter().filter(|link| is_open(link));
        let mut parts = UnionFind::<u32>::new(network.barriers.len());
        for link in open().filter(|link| passable(link).count() == 2) {
            parts.union(link.ends[0], link.ends[1]);
        }
        let part = |link: &Link| passable(link).next().map(|junction| parts.find(junction) as usize);
        let mut sizes = vec![0_usize; network.barriers.len()];
        open().filter_map(part).for_each(|part| sizes[part] += 1);
        let least = FRAGMENT_LINKS.min(sizes.iter().max().map_or(0, |most| most.div_ceil(2)));
        let is_usable = |link: &Link| {
            is_open(link) && link.profile.can_stop && part(link).is_some_and(|part| sizes[part] >= least)
        };
        Self { network, index: Index::of(network), is_usable: network.links.iter().map(is_usable).collect() }
    }

    /// The nearest point of such a road within [`SNAP_M`](crate::SNAP_M), and how many points of roads it took
    /// at most to find it.
    #[must_use]
    pub fn nearest(&self, place: GeoPoint) -> (Option<GeoPoint>, usize) {
        let compared = Cell::new(0);
        let snap = self.index.snap(self.network, place, &|link| {
            compared.set(compared.get() + self.network.shape(link).len());
            self.is_usable[link as usize]
        });
        (snap.map(|snap| snap.point), compared.get())
    }
}
