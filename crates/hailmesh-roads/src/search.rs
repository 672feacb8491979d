//! Quickest paths: A* for one trip, and Dijkstra's algorithm backwards for all ways to one place.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use crate::Vehicle;
use crate::network::{Edge, Network, length_m};
use crate::snap::{Position, Snap, chord_m, position};
use crate::turns::Turns;

/// The time of a state that cannot be reached, and the state before the first.
const NONE: u32 = u32::MAX;

/// A network with a time for each edge.
#[derive(Debug)]
pub(crate) struct Graph {
    pub(crate) network: Network,
    pub(crate) turns: Turns,
    junctions: Vec<Position>,
    edge_ms: Vec<u32>,
    /// The pace of the quickest edge.
    least_ms_per_m: f64,
}

/// The edges of a path, the first and the last of which are driven in part.
pub(crate) struct Path {
    pub(crate) ms: u32,
    pub(crate) edges: Vec<Edge>,
}

#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the cast saturates")]
pub(crate) fn whole(value: f64) -> u32 {
    value as u32
}

impl Graph {
    /// With the times of empty roads.
    pub(crate) fn new(network: Network) -> Self {
        let mut junctions = vec![[0.0; 3]; network.barriers.len()];
        for edge in network.edges() {
            let shape = network.shape(edge.link());
            junctions[network.tail(edge) as usize] = position(shape[edge.direction() * (shape.len() - 1)]);
        }
        let turns = Turns::of(&network);
        let mut graph = Self { network, turns, junctions, edge_ms: Vec::new(), least_ms_per_m: 0.0 };
        graph.set_speeds(|_| None);
        graph
    }

    /// Times each edge by the speed that `other_kmh` makes of its typical one, or else as an empty road.
    pub(crate) fn set_speeds(&mut self, other_kmh: impl Fn(u8) -> Option<f64>) {
        self.edge_ms.clear();
        self.least_ms_per_m = f64::INFINITY;
        for (at, link) in (0..).zip(&self.network.links) {
            let metres = length_m(self.network.shape(at));
            for typical_kmh in link.typical_kmh {
                let ms_per_m = 3_600.0 / other_kmh(typical_kmh).unwrap_or(f64::from(link.profile.free_kmh));
                self.least_ms_per_m = self.least_ms_per_m.min(ms_per_m);
                self.edge_ms.push(whole((metres * ms_per_m).ceil()));
            }
        }
    }

    /// The edges through a point that a vehicle may use.
    fn edges_at(&self, snap: &Snap, vehicle: Vehicle) -> impl Iterator<Item = Edge> {
        Edge::both(snap.link).into_iter().filter(move |edge| self.network.open_to(*edge) & vehicle.bit() != 0)
    }

    /// The time of a share of an edge.
    fn part_ms(&self, edge: Edge, share: f64) -> u32 {
        whole(f64::from(self.edge_ms[edge.index()]) * share)
    }

    /// The path that stays on one link.
    fn direct(&self, from: &Snap, to: &Snap, vehicle: Vehicle) -> Option<Path> {
        let mut edges = self.edges_at(from, vehicle).filter(|edge| edge.link() == to.link);
        let edge = edges.find(|edge| from.share_of(*edge) <= to.share_of(*edge))?;
        Some(Path { ms: self.part_ms(edge, to.share_of(edge) - from.share_of(edge)), edges: vec![edge] })
    }

    pub(crate) fn path(&self, from: &Snap, to: &Snap, vehicle: Vehicle) -> Option<Path> {
        if let Some(direct) = self.direct(from, to, vehicle) {
            return Some(direct);
        }
        let goal = position(to.point);
        let least_left = |edge: Edge| {
            whole(chord_m(self.junctions[self.network.head(edge) as usize], goal) * self.least_ms_per_m)
        };
        // For each state the time at the end of its edge, and the state before it.
        let mut reached = vec![(NONE, NONE); self.turns.states()];
        let mut queue = BinaryHeap::new();
        for edge in self.edges_at(from, vehicle) {
            let ms = self.part_ms(edge, 1.0 - from.share_of(edge));
            reached[edge.index()].0 = ms;
            queue.push(Reverse((ms.saturating_add(least_left(edge)), ms, edge.0)));
        }
        // The best arrival so far: its time, its last edge and the state before that.
        let mut best: Option<(u32, Edge, u32)> = None;
        while let Some(Reverse((at_least, ms, state))) = queue.pop() {
            if best.is_some_and(|(best_ms, ..)| best_ms <= at_least) {
                break;
            }
            if ms > reached[state as usize].0 {
                continue;
            }
            for turn in self.turns.onward(state, vehicle) {
                let (edge, entered) = (self.turns.edge(turn.state), ms.saturating_add(turn.ms.into()));
                if edge.link() == to.link {
                    let arrival =
                        (entered.saturating_add(self.part_ms(edge, to.share_of(edge))), edge, state);
                    best = Some(best.map_or(arrival, |best| best.min(arrival)));
                }
                let left = entered.saturating_add(self.edge_ms[edge.index()]);
                if left < reached[turn.state as usize].0 {
                    reached[turn.state as usize] = (left, state);
                    queue.push(Reverse((left.saturating_add(least_left(edge)), left, turn.state)));
                }
            }
        }
        let (ms, last, before) = best?;
        let earlier = |state: &u32| Some(reached[*state as usize].1).filter(|state| *state != NONE);
        let states = std::iter::successors(Some(before), earlier);
        let mut edges: Vec<Edge> =
            [last].into_iter().chain(states.map(|state| self.turns.edge(state))).collect();
        edges.reverse();
        Some(Path { ms, edges })
    }

    /// The times from everywhere to a point, up to `most_ms`.
    pub(crate) fn tree(&self, to: Snap, vehicle: Vehicle, most_ms: u32) -> Tree {
        let mut left_ms = vec![NONE; self.turns.states()];
        // States, with the time from the start of their edges.
        let mut queue = BinaryHeap::new();
        for edge in self.edges_at(&to, vehicle) {
            let ms = self.part_ms(edge, to.share_of(edge));
            queue.extend(self.turns.states_on(edge).map(|state| Reverse((ms, state))));
        }
        while let Some(Reverse((ms, state))) = queue.pop() {
            for turn in self.turns.back(state, vehicle) {
                let ms = ms.saturating_add(turn.ms.into());
                if ms <= most_ms && ms < left_ms[turn.state as usize] {
                    left_ms[turn.state as usize] = ms;
                    let whole_edge = self.edge_ms[self.turns.edge(turn.state).index()];
                    queue.push(Reverse((ms.saturating_add(whole_edge), turn.state)));
                }
            }
        }
        Tree { to, vehicle, left_ms }
    }
}

/// The quickest ways to one point.
#[derive(Debug)]
pub(crate) struct Tree {
    to: Snap,
    pub(crate) vehicle: Vehicle,
    /// For each state the time from the end of its edge.
    left_ms: Vec<u32>,
}

impl Tree {
    pub(crate) fn ms_from(&self, graph: &Graph, from: &Snap) -> Option<u32> {
        let around = graph.edges_at(from, self.vehicle).filter_map(|edge| {
            let left = Some(self.left_ms[edge.index()]).filter(|ms| *ms != NONE)?;
            Some(left.saturating_add(graph.part_ms(edge, 1.0 - from.share_of(edge))))
        });
        graph.direct(from, &self.to, self.vehicle).map(|path| path.ms).or_else(|| around.min())
    }
}
