//! Quickest paths: bidirectional A* for one trip, and Dijkstra's algorithm backwards for all ways to one place.
//!
//! Times within a search include the penalties of `restricted.rs`. Those of its results do not.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use hailmesh_types::{Duration, GeoPoint};

use crate::Vehicle;
use crate::casts::whole;
use crate::restricted::{PENALTY, without_penalties};
use crate::router::{MissingSector, Router};
use crate::sector::Arm;
use crate::snap::{EdgePoint, Endpoint};

/// The time of an arm that was not reached, and the arm before the first.
const NONE: u32 = u32::MAX;
const LABELS_PER_PAGE: usize = 1_024;

/// A number for each arm. Memory is taken only where a search has been.
#[derive(Debug)]
struct Labels {
    pages: Vec<Option<Box<[u32; LABELS_PER_PAGE]>>>,
    pages_used: usize,
}

impl Labels {
    fn new(router: &Router) -> Self {
        Self { pages: vec![None; router.arms().div_ceil(LABELS_PER_PAGE)], pages_used: 0 }
    }

    fn get(&self, arm: u32) -> u32 {
        self.pages[arm as usize / LABELS_PER_PAGE]
            .as_ref()
            .map_or(NONE, |page| page[arm as usize % LABELS_PER_PAGE])
    }

    fn set(&mut self, arm: u32, value: u32) {
        let page = self.pages[arm as usize / LABELS_PER_PAGE].get_or_insert_with(|| {
            self.pages_used += 1;
            Box::new([NONE; LABELS_PER_PAGE])
        });
        page[arm as usize % LABELS_PER_PAGE] = value;
    }
}

/// Arms, the one with the least time first. Time and arm are one number, which is quicker to compare.
#[derive(Debug, Default)]
struct Queue {
    plain: BinaryHeap<Reverse<u64>>,
    /// Nearly every arm is also reached by a U-turn. Those with a penalty would make the other heap many times as large.
    penalised: BinaryHeap<Reverse<u64>>,
}

impl Queue {
    fn push(&mut self, ms: u32, arm: u32) {
        let heap = if ms < PENALTY { &mut self.plain } else { &mut self.penalised };
        heap.push(Reverse(u64::from(ms) << 32 | u64::from(arm)));
    }

    #[expect(clippy::cast_possible_truncation, reason = "the two halves")]
    fn peek(&self) -> Option<(u32, u32)> {
        let Reverse(both) = self.plain.peek().or_else(|| self.penalised.peek())?;
        Some(((both >> 32) as u32, *both as u32))
    }

    fn pop(&mut self) {
        self.plain.pop().or_else(|| self.penalised.pop());
    }
}

pub(crate) struct Path {
    pub(crate) ms: u32,
    pub(crate) line: Vec<GeoPoint>,
    /// The tail of each edge, and its last point in the line.
    pub(crate) edges: Vec<(u32, usize)>,
}

/// The time of the quickest path that stays on one edge or needs none, and the tail of that edge.
fn direct(from: &Endpoint, to: &Endpoint) -> Option<(u32, Option<u32>)> {
    if (from.arm, from.point) == (to.arm, to.point) {
        return Some((0, None));
    }
    let along = |start: &EdgePoint| {
        let end = to.arrivals.iter().find(|end| end.tail == start.tail && start.share <= end.share)?;
        Some((start.cost_to(end.share), Some(start.tail)))
    };
    from.departures.iter().filter_map(along).min()
}

/// One half of a search. Forwards it labels the arms by which one arrives, backwards those by which one leaves.
struct Frontier {
    ms: Labels,
    before: Labels,
    queue: Queue,
}

impl Frontier {
    fn reach(&mut self, arm: u32, ms: u32, before: u32, potential: impl FnOnce() -> u32) {
        if ms < self.ms.get(arm) {
            self.ms.set(arm, ms);
            self.before.set(arm, before);
            self.queue.push(ms.saturating_add(potential()), arm);
        }
    }

    /// From an arm back to where this half began.
    fn chain(&self, arm: u32) -> impl Iterator<Item = u32> {
        std::iter::successors(Some(arm), |arm| Some(self.before.get(*arm)).filter(|arm| *arm != NONE))
    }
}

impl Router {
    pub(crate) fn path(
        &self,
        from: &Endpoint,
        to: &Endpoint,
        vehicle: Vehicle,
        is_ride: bool,
    ) -> Result<Option<Path>, MissingSector> {
        let Some((ms, tails)) = self.quickest(from, to, vehicle, is_ride)? else { return Ok(None) };
        let (mut line, mut edges) = (vec![from.point], Vec::with_capacity(tails.len()));
        for (at, tail) in tails.iter().enumerate() {
            let cut = |ends: &[EdgePoint], is_end: bool| {
                ends.iter().find(|end| is_end && end.tail == *tail).map(|end| end.points_before)
            };
            let is_last = at + 1 == tails.len();
            let shape = self.arm(*tail)?.shape().take(cut(&to.arrivals, is_last).unwrap_or(usize::MAX));
            for point in
                shape.skip(cut(&from.departures, at == 0).unwrap_or(0)).chain(is_last.then_some(to.point))
            {
                if line.last() != Some(&point) {
                    line.push(point);
                }
            }
            edges.push((*tail, line.len() - 1));
        }
        Ok(Some(Path { ms, line, edges }))
    }

    /// The time of the quickest path, and the tails of its edges.
    fn quickest(
        &self,
        from: &Endpoint,
        to: &Endpoint,
        vehicle: Vehicle,
        is_ride: bool,
    ) -> Result<Option<(u32, Vec<u32>)>, MissingSector> {
        let mut found = direct(from, to).map(|(ms, tail)| (ms, Vec::from_iter(tail)));
        if found.as_ref().is_none_or(|(ms, _)| *ms >= PENALTY) {
            found = found.into_iter().chain(self.search(from, to, vehicle, is_ride)?).min();
        }
        Ok(found.map(|(ms, tails)| (without_penalties(ms), tails)))
    }

    /// The time of the quickest path over a junction, and the tails of its edges. The search ends when either half
    /// does, so a place behind a barrier does not cost the whole map.
    fn search(
        &self,
        from: &Endpoint,
        to: &Endpoint,
        vehicle: Vehicle,
        is_ride: bool,
    ) -> Result<Option<(u32, Vec<u32>)>, MissingSector> {
        // Nobody pays for the distance to a pickup, so that drive goes by time alone, as in a `Tree`.
        let weights = |arm: &Arm| if is_ride { arm.weights } else { arm.ms };
        let speedup_max = self.traffic.filter(|_| !is_ride).map_or(1.0, |traffic| traffic.max(1.0));
        // The two potentials of a place add up to `span`, and no edge changes one by more than its weight.
        let least_ms = |a, b| self.plane.distance_m(a, b) * self.least_ms_per_m / speedup_max;
        let span = whole(least_ms(from.point, to.point));
        let potential = |side: usize, at: GeoPoint| {
            let ahead =
                whole((f64::from(span) + least_ms(at, to.point) - least_ms(at, from.point)) / 2.0).min(span);
            if side == 0 { ahead } else { span - ahead }
        };
        let mut halves = [(); 2].map(|()| Frontier {
            ms: Labels::new(self),
            before: Labels::new(self),
            queue: Queue::default(),
        });
        let starts = from.departures.iter().map(|start| (0, start.head, start.cost_to(1.0)));
        for (side, arm, ms) in starts.chain(to.arrivals.iter().map(|end| (1, end.tail, end.cost_to(0.0)))) {
            let at = self.arm(arm)?.junction().at;
            halves[side].reach(arm, ms, NONE, || potential(side, at));
        }
        // The arms between which the halves meet.
        let (mut best_ms, mut meeting, mut side) = (NONE, [NONE; 2], 0);
        while let (Some((key, id)), Some((other_key, _))) =
            (halves[side].queue.peek(), halves[1 - side].queue.peek())
            && key.saturating_add(other_key) < best_ms.saturating_add(span)
        {
            halves[side].queue.pop();
            let ms = halves[side].ms.get(id);
            for (next, turn_ms) in self.arm(id)?.turns(vehicle, side == 1) {
                let (arm, turned) = (next.arm(), ms.saturating_add(turn_ms));
                let through = turned.saturating_add(halves[1 - side].ms.get(next.id()));
                if through < best_ms {
                    (best_ms, meeting[side], meeting[1 - side]) = (through, id, next.id());
                }
                halves[side].reach(arm.twin, turned.saturating_add(weights(arm)[side]), id, || {
                    potential(side, arm.twin_at)
                });
            }
            side = 1 - side;
        }
        if best_ms == NONE {
            return Ok(None);
        }
        let tails = halves[0].chain(meeting[0]).map(|head| Ok(self.arm(head)?.arm().twin));
        let mut tails = tails.collect::<Result<Vec<u32>, _>>()?;
        tails.reverse();
        tails.extend(halves[1].chain(meeting[1]));
        // The first and the last edge have counted with their times.
        for tail in &tails[1..tails.len() - 1] {
            let arm = self.arm(*tail)?.arm();
            best_ms = best_ms.saturating_sub(weights(arm)[0] - arm.ms[0]);
        }
        Ok(Some((best_ms, tails)))
    }
}

/// The quickest ways to one point. The search goes on only as far as a question needs.
#[derive(Debug)]
pub(crate) struct Tree {
    to: Endpoint,
    pub(crate) vehicle: Vehicle,
    most_ms: u32,
    /// The least known time after arriving by an arm.
    left_ms: Labels,
    /// Arms, with the time after leaving by them.
    queue: Queue,
}

impl Tree {
    pub(crate) fn new(router: &Router, to: Endpoint, vehicle: Vehicle, longest: Duration) -> Self {
        let mut queue = Queue::default();
        to.arrivals.iter().for_each(|end| queue.push(end.cost_to(0.0), end.tail));
        let most_ms = whole(f64::from(longest.as_millis()) / router.traffic.unwrap_or(1.0));
        Self { to, vehicle, most_ms, left_ms: Labels::new(router), queue }
    }

    pub(crate) const fn bytes(&self) -> usize {
        self.left_ms.pages_used * size_of::<[u32; LABELS_PER_PAGE]>()
    }

    /// After an error, the search can go on once the sector is there.
    pub(crate) fn ms_from(&mut self, router: &Router, from: &Endpoint) -> Result<Option<u32>, MissingSector> {
        self.ms_within(router, from, NONE)
    }

    /// The same, but the search goes no farther than `limit_ms`. A longer time need not be the least.
    pub(crate) fn ms_within(
        &mut self,
        router: &Router,
        from: &Endpoint,
        limit_ms: u32,
    ) -> Result<Option<u32>, MissingSector> {
        let is_direct = direct(from, &self.to).is_some();
        // The tree would cover the whole map before it takes the penalty of a gate near the start.
        if is_direct || from.is_enclosed {
            let ms = router.quickest(from, &self.to, self.vehicle, false)?.map(|(ms, _)| ms);
            return Ok(ms.filter(|ms| is_direct || *ms <= self.most_ms));
        }
        let best = |left_ms: &Labels| {
            let times = from
                .departures
                .iter()
                .map(|start| left_ms.get(start.head).saturating_add(start.cost_to(1.0)));
            times.min().unwrap_or(NONE)
        };
        let mut best_ms = best(&self.left_ms);
        // Each step gives a longer time than the one before.
        while let Some((ms, id)) =
            self.queue.peek().filter(|(ms, _)| *ms < best_ms && without_penalties(*ms) <= limit_ms)
        {
            let turns = router.arm(id)?.turns(self.vehicle, true);
            self.queue.pop();
            for (entry, turn_ms) in turns {
                let ms = ms.saturating_add(turn_ms);
                if without_penalties(ms) <= self.most_ms && ms < self.left_ms.get(entry.id()) {
                    self.left_ms.set(entry.id(), ms);
                    self.queue.push(ms.saturating_add(entry.arm().ms[1]), entry.arm().twin);
                    if from.departures.iter().any(|start| start.head == entry.id()) {
                        best_ms = best(&self.left_ms);
                    }
                }
            }
        }
        Ok((best_ms != NONE).then_some(without_penalties(best_ms)))
    }
}
