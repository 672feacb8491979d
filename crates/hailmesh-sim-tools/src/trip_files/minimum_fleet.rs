//! The minimum fleet with full foresight and no waiting (Vazifeh et al., Nature 557, 2018).
//!
//! A car can take one trip after another if it reaches the second pickup in time. Each such pair that is used saves a
//! car, so the minimum is the number of trips less a maximum bipartite matching, here found as a maximum flow.
//!
//! Nearly all pairs lie so far apart in time that the car could wait at a hub in between. These share a chain of
//! nodes, one for each departure from the hub, so only pairs that are close in time need a route and an edge.

use hailmesh_sim::scenario::{Operations, Scenario, stands};
use petgraph::algo::dinics;
use petgraph::graph::DiGraph;

/// The maximum number of direct successors of a trip, the earliest. Only thousands of trips an hour have more.
const SUCCESSORS_MAX: usize = 256;

/// An edge from one node to another, with its capacity.
type Edge = (u32, u32, u32);

/// The nodes of the flow network: a source, a sink, and three for each trip.
const SOURCE: u32 = 0;
const SINK: u32 = 1;

const fn drop_off(trip: usize) -> u32 {
    2 + 3 * trip as u32
}

const fn pickup(trip: usize) -> u32 {
    drop_off(trip) + 1
}

const fn hub_departure(rank: usize) -> u32 {
    drop_off(rank) + 2
}

/// The fewest cars that pick up every request at its time, if all requests are known in advance. Each car starts
/// at its first pickup, always works, and has seats for any party.
#[must_use]
pub fn minimum_fleet(operations: &Operations, scenario: &Scenario) -> u32 {
    let trips = &scenario.requests;
    let Some(hub) = stands::middle(&mut trips.clone()) else { return 0 };
    let drive_ms = |from, to, at_ms| i64::from(scenario.roads.drive_at(from, to, at_ms).ms);
    let start_ms = |trip: usize| trips[trip].t_ms.cast_signed();
    let from_hub_ms: Vec<i64> =
        trips.iter().map(|trip| drive_ms(hub, trip.from_junction, trip.t_ms)).collect();
    let longest_ms = from_hub_ms.iter().copied().max().unwrap_or(0);
    let departure_ms = |trip: usize| start_ms(trip) - from_hub_ms[trip];
    let mut departures: Vec<usize> = (0..trips.len()).collect();
    departures.sort_by_key(|trip| departure_ms(*trip));

    let mut edges: Vec<Edge> = hub_edges(&departures).collect();
    for (first, trip) in trips.iter().enumerate() {
        // A trip of no time must not follow itoperations.
        let end_ms = operations.end_ms(scenario, first as u32).max(trip.t_ms + 1);
        let arrival_ms = |place| end_ms.cast_signed() + drive_ms(trip.to_junction, place, end_ms);
        let at_hub_ms = arrival_ms(hub);
        let rank = departures.partition_point(|next| departure_ms(*next) < at_hub_ms);
        edges.extend([
            (SOURCE, drop_off(first), 1),
            (pickup(first), SINK, 1),
            (drop_off(first), hub_departure(rank), 1),
        ]);
        let direct = (trips.partition_point(|next| next.t_ms < end_ms)..trips.len())
            .take_while(|next| start_ms(*next) < at_hub_ms + longest_ms)
            .filter(|next| {
                departure_ms(*next) < at_hub_ms && arrival_ms(trips[*next].from_junction) <= start_ms(*next)
            });
        edges.extend(direct.take(SUCCESSORS_MAX).map(|next| (drop_off(first), pickup(next), 1)));
    }
    let (pairs, _) = dinics(&DiGraph::<(), u32>::from_edges(edges), SOURCE.into(), SINK.into());
    trips.len() as u32 - pairs
}

/// The edges on which cars wait at the hub and leave for these trips. Shortcuts, as in a skip list, keep paths short.
fn hub_edges(departures: &[usize]) -> impl Iterator<Item = Edge> {
    departures.iter().enumerate().flat_map(|(rank, trip)| {
        let later = (0..=rank.max(1).trailing_zeros()).map(move |level| rank + (1 << level));
        let waits = later.filter(|later| *later < departures.len());
        waits.map(move |later| (hub_departure(rank), hub_departure(later), u32::MAX)).chain([(
            hub_departure(rank),
            pickup(*trip),
            1,
        )])
    })
}
