//! Fastest paths on demand, for networks whose table would be too large.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Mutex, PoisonError};

use fast_paths::{FastGraph, InputGraph, Params, PathCalculator, ShortestPath};

use super::Junction;
use super::cost::Cost;
use super::network::Network;

/// Maximum number of costs that are remembered.
const KNOWN_COSTS_MAX: usize = 65_536;
/// Maximum number of paths that are remembered.
const KNOWN_PATHS_MAX: usize = 4_096;

/// A contraction hierarchy and the scratch space of the threads that ask it.
pub(super) struct Hierarchy {
    graph: FastGraph,
    /// A calculator for each thread that asks at the same time; their state never reaches a result.
    idle: Mutex<Vec<PathCalculator>>,
    /// A dispatcher asks for the drive between a standing car and a waiting rider in every batch.
    known: Mutex<BTreeMap<(Junction, Junction), Cost>>,
    /// A moving car asks for its path at every position.
    paths: Mutex<BTreeMap<(Junction, Junction), Vec<Junction>>>,
}

impl Hierarchy {
    pub(super) fn new(network: &Network) -> Self {
        let mut input = InputGraph::new();
        for (from, to, cost) in network.edges() {
            let weight = usize::try_from(cost.packed()).expect("the simulator needs 64-bit integers");
            input.add_edge(from.index(), to.index(), weight);
        }
        input.freeze();
        Self {
            // Short witness searches add a few shortcuts, and save most of the preparation.
            graph: fast_paths::prepare_with_params(&input, &Params::new(0.1, 10, 4, 40)),
            idle: Mutex::default(),
            known: Mutex::default(),
            paths: Mutex::default(),
        }
    }

    pub(super) fn cost(&self, from: Junction, to: Junction) -> Cost {
        if from == to {
            return Cost::default();
        }
        let known = || self.known.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(cost) = known().get(&(from, to)) {
            return *cost;
        }
        let cost = Cost::from_packed(self.ask(from, to).get_weight() as u64);
        let mut known = known();
        if known.len() >= KNOWN_COSTS_MAX {
            known.clear();
        }
        known.insert((from, to), cost);
        cost
    }

    pub(super) fn path(&self, from: Junction, to: Junction) -> Vec<Junction> {
        if from == to {
            return vec![from];
        }
        let number = |node: &usize| Junction(u32::try_from(*node).expect("a junction of the network"));
        let paths = || self.paths.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(path) = paths().get(&(from, to)) {
            return path.clone();
        }
        let path: Vec<Junction> = self.ask(from, to).get_nodes().iter().map(number).collect();
        let mut paths = paths();
        if paths.len() >= KNOWN_PATHS_MAX {
            paths.clear();
        }
        paths.insert((from, to), path.clone());
        path
    }

    fn ask(&self, from: Junction, to: Junction) -> ShortestPath {
        let idle = || self.idle.lock().unwrap_or_else(PoisonError::into_inner);
        let taken = idle().pop();
        let mut calculator = taken.unwrap_or_else(|| fast_paths::create_calculator(&self.graph));
        let path = calculator
            .calc_path(&self.graph, from.index(), to.index())
            .expect("every junction is reached from every other: checked when the network was made");
        idle().push(calculator);
        path
    }
}

impl fmt::Debug for Hierarchy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Hierarchy").field("junctions", &self.graph.get_num_nodes()).finish_non_exhaustive()
    }
}
