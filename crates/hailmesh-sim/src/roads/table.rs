//! The costs of all pairs of a network.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::sync::OnceLock;

use super::Junction;
use super::cost::Cost;
use super::network::Network;

/// Cost of every pair: a row for each destination, in it a column for each origin.
#[derive(Debug)]
pub(super) struct Table {
    /// The links that lead to each junction.
    entries: Vec<Vec<(Junction, Cost)>>,
    rows: Vec<OnceLock<Box<[Cost]>>>,
}

impl Table {
    /// The table of a network in which every junction can be reached from every other.
    pub(super) fn new(network: &Network) -> Self {
        let mut entries = vec![Vec::new(); network.points().len()];
        for (from, to, cost) in network.edges() {
            entries[to.index()].push((from, cost));
        }
        Self { rows: vec![OnceLock::new(); entries.len()], entries }
    }

    pub(super) fn cost(&self, from: Junction, to: Junction) -> Cost {
        self.row(to)[from.index()]
    }

    /// The fastest path after `from`: each junction and the milliseconds to it. Follows
    /// the links whose cost is exactly the difference between what the two ends take;
    /// of several the one to the lowest number.
    pub(super) fn steps<'a>(
        &'a self,
        network: &'a Network,
        from: Junction,
        to: Junction,
    ) -> impl Iterator<Item = (Junction, u32)> + 'a {
        let row = self.row(to);
        let mut here = from;
        let mut driven = Cost::default();
        std::iter::from_fn(move || {
            if here == to {
                return None;
            }
            let left = row[here.index()];
            let &(next, cost) =
                network.ways(here).iter().find(|&&(next, cost)| cost + row[next.index()] == left)?;
            here = next;
            driven = driven + cost;
            Some((here, driven.drive().ms))
        })
    }

    fn row(&self, to: Junction) -> &[Cost] {
        self.rows[to.index()].get_or_init(|| self.search(to))
    }

    /// Dijkstra's algorithm backwards. That of `petgraph` keeps its costs in a hash map, and is several times slower.
    fn search(&self, to: Junction) -> Box<[Cost]> {
        let mut costs = vec![Cost::from_packed(u64::MAX); self.entries.len()];
        costs[to.index()] = Cost::default();
        let mut queue = BinaryHeap::from([Reverse((Cost::default(), to))]);
        while let Some(Reverse((left, here))) = queue.pop() {
            for &(from, link) in &self.entries[here.index()] {
                if left + link < costs[from.index()] {
                    costs[from.index()] = left + link;
                    queue.push(Reverse((left + link, from)));
                }
            }
        }
        costs.into()
    }
}
