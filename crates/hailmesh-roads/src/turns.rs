//! The graph of turns: its states are edges, and its arcs the turns between them.
//!
//! A restriction over several edges depends on where a vehicle came from. So each beginning of such a
//! restriction is a further state, numbered after the edges.

use std::collections::BTreeMap;
use std::f64::consts::{PI, TAU};

use hailmesh_types::GeoPoint;
use petgraph::algo::kosaraju_scc;
use petgraph::graph::{DiGraph, NodeIndex};

use crate::casts::number;
use crate::network::{Edge, Network, Restriction};
use crate::restricted::Restricted;
use crate::{Vehicle, Vehicles};

/// What a sharp turn at a junction and a U-turn take, milliseconds. A right angle takes half of a sharp turn.
const SHARP_TURN_MS: f64 = 7_500.0;
pub(crate) const U_TURN_MS: u16 = 27_000;
/// The direction of a road at a junction is taken over this length, metres.
const BEARING_LENGTH_M: f64 = 10.0;
/// A part of the network with fewer states, which cannot be both entered and left, is a fragment.
const FRAGMENT_STATES: usize = 500;

/// A turn to another state.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Turn {
    pub(crate) state: u32,
    pub(crate) ms: u16,
    /// Who may take it without using a private road or gate.
    pub(crate) vehicles: Vehicles,
    /// Who may take it at all, and who as through traffic.
    pub(crate) usable: Vehicles,
    pub(crate) through: Vehicles,
    /// The restriction that begins with it.
    pub(crate) enters: Restricted,
}

/// Lists, one for each number, in one allocation.
#[derive(Debug)]
struct Lists<T> {
    starts: Vec<u32>,
    items: Vec<T>,
}

impl<T: Copy> Lists<T> {
    fn new(lists: usize, items: impl Iterator<Item = (u32, T)> + Clone) -> Self {
        let mut starts = vec![0_u32; lists + 1];
        items.clone().for_each(|(list, _)| starts[list as usize + 1] += 1);
        (0..lists).for_each(|list| starts[list + 1] += starts[list]);
        let mut sorted = items.clone().next().map_or_default(|(_, any)| vec![any; starts[lists] as usize]);
        let mut free = starts.clone();
        for (list, item) in items {
            sorted[free[list as usize] as usize] = item;
            free[list as usize] += 1;
        }
        Self { starts, items: sorted }
    }

    fn get(&self, list: u32) -> &[T] {
        &self.items[self.starts[list as usize] as usize..self.starts[list as usize + 1] as usize]
    }
}

/// See the module's documentation.
#[derive(Debug)]
pub(crate) struct Turns {
    edges: u32,
    /// The edges of the further states.
    further: Vec<Edge>,
    /// By junction.
    exits: Lists<Edge>,
    onward: Lists<Turn>,
}

/// The restrictions of a network, by state.
#[derive(Default)]
struct Rules<'n> {
    further: Vec<Edge>,
    /// The further state that a turn from a state into an edge leads to.
    deeper: BTreeMap<(u32, Edge), u32>,
    /// The restrictions whose last turn begins in a state.
    due: BTreeMap<u32, Vec<&'n Restriction>>,
}

impl<'n> Rules<'n> {
    fn of(network: &'n Network) -> Self {
        let mut rules = Self::default();
        for restriction in &network.restrictions {
            let [first, via @ .., _] = &restriction.edges[..] else { continue };
            let state = via.iter().fold(first.0, |state, edge| {
                *rules.deeper.entry((state, *edge)).or_insert_with(|| {
                    rules.further.push(*edge);
                    number(2 * network.links.len() + rules.further.len() - 1)
                })
            });
            rules.due.entry(state).or_default().push(restriction);
        }
        rules
    }

    /// Who must not turn from a state into an edge.
    fn forbidden(&self, state: u32, next: Edge) -> Vehicles {
        let (mut banned, mut led, mut led_here) = (0, 0, 0);
        for restriction in self.due.get(&state).into_iter().flatten() {
            let here = if restriction.edges.last() == Some(&next) { restriction.vehicles } else { 0 };
            if restriction.is_only {
                led |= restriction.vehicles;
                led_here |= here;
            } else {
                banned |= here;
            }
        }
        banned | led & !led_here
    }
}

impl Turns {
    pub(crate) fn of(network: &Network) -> Self {
        let rules = Rules::of(network);
        let exits =
            Lists::new(network.barriers.len(), network.edges().map(|edge| (network.tail(edge), edge)));
        let bearings: Vec<f64> = network.edges().map(|edge| bearing(network, edge)).collect();
        let mut all: Vec<(u32, Turn)> = Vec::new();
        for (state, edge) in (0..).zip(network.edges().chain(rules.further.iter().copied())) {
            let junction = network.head(edge);
            let exits = exits.get(junction);
            for &next in exits {
                let is_u_turn = next == edge.reversed();
                let gate = if is_u_turn { Restricted::default() } else { network.rules_at(junction).gate };
                let stopped = if is_u_turn { 0 } else { network.barriers[junction as usize] & !gate.private };
                let forbidden = stopped | rules.forbidden(state, next) | rules.forbidden(edge.0, next);
                let usable = network.usable_by(edge) & network.usable_by(next) & !forbidden;
                if usable == 0 {
                    continue;
                }
                let ms = match exits.len() {
                    _ if is_u_turn => U_TURN_MS,
                    ..=2 => 0,
                    // A typical speed includes the time at junctions.
                    _ if network.link(next.link()).typical_kmh[next.direction()] > 0 => 0,
                    _ => turn_ms(bearings[edge.reversed().index()], bearings[next.index()]),
                };
                let deeper = [state, edge.0].iter().find_map(|state| rules.deeper.get(&(*state, next)));
                let (behind, ahead) = (network.restricted(edge), network.restricted(next).union(gate));
                let Restricted { destination, private } = behind.union(ahead);
                let (vehicles, enters) = (usable & !private, ahead.beyond(behind));
                let through = vehicles & !destination;
                all.push((
                    state,
                    Turn { state: deeper.copied().unwrap_or(next.0), ms, vehicles, usable, through, enters },
                ));
            }
        }
        let states = 2 * network.links.len() + rules.further.len();
        Self {
            edges: number(2 * network.links.len()),
            further: rules.further,
            exits,
            onward: Lists::new(states, all.iter().copied()),
        }
    }

    pub(crate) const fn states(&self) -> usize {
        self.edges as usize + self.further.len()
    }

    pub(crate) fn edge(&self, state: u32) -> Edge {
        state.checked_sub(self.edges).map_or(Edge(state), |further| self.further[further as usize])
    }

    /// The edges that begin at a junction.
    pub(crate) fn exits(&self, junction: u32) -> &[Edge] {
        self.exits.get(junction)
    }

    /// The turns out of a state.
    pub(crate) fn onward(&self, state: u32, vehicle: Vehicle) -> impl Iterator<Item = &Turn> {
        self.onward.get(state).iter().filter(move |turn| turn.vehicles & vehicle.bit() != 0)
    }

    /// The same for all vehicles.
    pub(crate) fn all_onward(&self, state: u32) -> &[Turn] {
        self.onward.get(state)
    }

    /// Whether any turn is closed to through traffic.
    pub(crate) fn has_restricted(&self) -> bool {
        self.onward.items.iter().any(|turn| turn.usable != turn.through)
    }

    /// For each link, the vehicles for which it belongs to the largest part of the network or to an island,
    /// and not to a fragment: a yard behind a barrier, or a one-way street that the extract cuts off.
    /// `takers` says who takes a turn.
    pub(crate) fn connected(&self, takers: fn(&Turn) -> Vehicles) -> Vec<Vehicles> {
        let mut connected = vec![0; self.edges as usize / 2];
        for vehicle in Vehicle::ALL {
            let mut graph = DiGraph::<(), ()>::with_capacity(self.states(), self.onward.items.len());
            let states: Vec<NodeIndex> = (0..self.states()).map(|_| graph.add_node(())).collect();
            for (state, node) in (0..).zip(&states) {
                for turn in self.all_onward(state).iter().filter(|turn| takers(turn) & vehicle.bit() != 0) {
                    graph.add_edge(*node, states[turn.state as usize], ());
                }
            }
            let parts = kosaraju_scc(&graph);
            let least = parts.iter().map(Vec::len).max().unwrap_or(0).clamp(2, FRAGMENT_STATES);
            for node in parts.iter().filter(|part| part.len() >= least).flatten() {
                connected[self.edge(number(node.index())).link() as usize] |= vehicle.bit();
            }
        }
        connected
    }
}

/// The direction in which an edge leaves its junction, radians.
fn bearing(network: &Network, edge: Edge) -> f64 {
    let shape = network.shape(edge.link());
    let point =
        |at: usize| -> GeoPoint { shape[if edge.direction() == 0 { at } else { shape.len() - 1 - at }] };
    let (from, last) = (point(0), shape.len() - 1);
    let to = (1..last)
        .map(point)
        .find(|to| from.distance_m(*to) >= BEARING_LENGTH_M)
        .unwrap_or_else(|| point(last));
    (from.degrees_east_to(to) * from.lat().to_radians().cos()).atan2(to.lat() - from.lat())
}

/// The time of a turn between two roads that leave a junction in these directions.
#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "0 to `SHARP_TURN_MS`")]
fn turn_ms(from: f64, to: f64) -> u16 {
    let angle = ((to - from).rem_euclid(TAU) - PI).abs();
    // Nothing up to 45°, and all from 135° on.
    (SHARP_TURN_MS * (angle / (PI / 2.0) - 0.5).clamp(0.0, 1.0)) as u16
}
