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
            junctions[network.tail(edge) as usize] = position(network.start(edge));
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

    /// The time of a share of an edge.
    pub(crate) fn part_ms(&self, edge: Edge, share: f64) -> u32 {
        whole(f64::from(self.edge_ms[edge.index()]) * share)
    }

    fn is_open(&self, edge: Edge, vehicle: Vehicle) -> bool {
        self.network.open_to(edge) & vehicle.bit() != 0
    }

    /// The edges on which a vehicle can leave a point, each with the share of it that comes before the point.
    fn departures(&self, from: &Snap, vehicle: Vehicle) -> impl Iterator<Item = (Edge, f64)> {
        let exits = from.corner.into_iter().flat_map(|junction| self.turns.exits(junction));
        let along = Edge::both(from.link).into_iter().filter(|_| from.corner.is_none());
        let all = exits.map(|edge| (*edge, 0.0)).chain(along.map(|edge| (edge, from.share_of(edge))));
        all.filter(move |(edge, _)| self.is_open(*edge, vehicle))
    }

    /// The edges on which a vehicle can arrive at a point, likewise.
    fn arrivals(&self, to: &Snap, vehicle: Vehicle) -> impl Iterator<Item = (Edge, f64)> {
        let entries = to.corner.into_iter().flat_map(|junction| self.turns.exits(junction));
        let along = Edge::both(to.link).into_iter().filter(|_| to.corner.is_none());
        let entries = entries.map(|edge| (edge.reversed(), 1.0));
        let all = entries.chain(along.map(|edge| (edge, to.share_of(edge))));
        all.filter(move |(edge, _)| self.is_open(*edge, vehicle))
    }

    /// The quickest path that stays on one edge, or needs none.
    fn direct(&self, from: &Snap, to: &Snap, vehicle: Vehicle) -> Option<(u32, Option<Edge>)> {
        if from.corner.is_some() && from.corner == to.corner {
            return Some((0, None));
        }
        let along = |(edge, start): (Edge, f64)| {
            let end = self.share_to(edge, to).filter(|end| start <= *end)?;
            Some((self.part_ms(edge, end - start), Some(edge)))
        };
        self.departures(from, vehicle).filter_map(along).min()
    }

    /// The share of an edge that is driven to a point, if it leads there.
    fn share_to(&self, edge: Edge, to: &Snap) -> Option<f64> {
        match to.corner {
            Some(junction) => (self.network.head(edge) == junction).then_some(1.0),
            None => (edge.link() == to.link).then(|| to.share_of(edge)),
        }
    }

    pub(crate) fn path(&self, from: &Snap, to: &Snap, vehicle: Vehicle) -> Option<Path> {
        if let Some((ms, edge)) = self.direct(from, to, vehicle) {
            return Some(Path { ms, edges: edge.into_iter().collect() });
        }
        let goal = position(to.point);
        let least_left = |edge: Edge| {
            whole(chord_m(self.junctions[self.network.head(edge) as usize], goal) * self.least_ms_per_m)
        };
        // For each state the time at the end of its edge, and the state before it.
        let mut reached = vec![(NONE, NONE); self.turns.states()];
        let mut queue = BinaryHeap::new();
        for (edge, share) in self.departures(from, vehicle) {
            let ms = self.part_ms(edge, 1.0 - share);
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
                if let Some(share) = self.share_to(edge, to) {
                    let arrival = (entered.saturating_add(self.part_ms(edge, share)), edge, state);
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

    /// Begins a search for the times from everywhere to a point, up to `most_ms`.
    pub(crate) fn tree(&self, to: Snap, vehicle: Vehicle, most_ms: u32) -> Tree {
        let mut queue = BinaryHeap::new();
        for (edge, share) in self.arrivals(&to, vehicle) {
            let ms = self.part_ms(edge, share);
            queue.extend(self.turns.states_on(edge).map(|state| Reverse((ms, state))));
        }
        Tree { to, vehicle, most_ms, left_ms: vec![NONE; self.turns.states()], queue }
    }
}

/// The quickest ways to one point. The search goes on only as far as a question needs.
#[derive(Debug)]
pub(crate) struct Tree {
    to: Snap,
    pub(crate) vehicle: Vehicle,
    most_ms: u32,
    /// For each state the least known time from the end of its edge.
    left_ms: Vec<u32>,
    /// States, with the time from the start of their edges.
    queue: BinaryHeap<Reverse<(u32, u32)>>,
}

impl Tree {
    pub(crate) fn ms_from(&mut self, graph: &Graph, from: &Snap) -> Option<u32> {
        if let Some((ms, _)) = graph.direct(from, &self.to, self.vehicle) {
            return Some(ms);
        }
        let mut best = NONE;
        for (edge, share) in graph.departures(from, self.vehicle) {
            let first = graph.part_ms(edge, 1.0 - share);
            // Each step gives a longer time than the one before.
            while let Some(&Reverse((ms, state))) = self.queue.peek()
                && ms < self.left_ms[edge.index()].min(best.saturating_sub(first))
            {
                self.queue.pop();
                self.step(graph, ms, state);
            }
            best = best.min(self.left_ms[edge.index()].saturating_add(first));
        }
        (best != NONE).then_some(best)
    }

    fn step(&mut self, graph: &Graph, ms: u32, state: u32) {
        for turn in graph.turns.back(state, self.vehicle) {
            let ms = ms.saturating_add(turn.ms.into());
            if ms <= self.most_ms && ms < self.left_ms[turn.state as usize] {
                self.left_ms[turn.state as usize] = ms;
                let whole_edge = graph.edge_ms[graph.turns.edge(turn.state).index()];
                self.queue.push(Reverse((ms.saturating_add(whole_edge), turn.state)));
            }
        }
    }
}
