//! The offer topics around a node, joined and left as it moves (P13.2).
//!
//! A mesh does not take a node back within a minute, so topics far behind it are left late.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use hailmesh_types::{Cell, Duration, Resolution, Timestamp};
use itertools::Itertools as _;

/// How far around its cell a node listens in a crowd, metres.
const NEAR_M: f64 = 600.0;
/// About how far two rings of topics reach, metres.
pub(crate) const WIDE_RADIUS_M: f64 = 6_000.0;
/// How long a topic is kept after the ring has moved on (P13.2).
const LINGER_TIME: Duration = Duration::from_mins(2);
/// How long a desk stays in a topic that it no longer needs: its next call may come from there.
const DESK_LINGER_TIME: Duration = Duration::from_hours(1);

/// Topics to join and to leave, each as its resolution-7 cell, in order.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RingChange {
    /// The topics to subscribe to.
    pub join: Vec<Cell>,
    /// The topics to unsubscribe from.
    pub leave: Vec<Cell>,
}

impl RingChange {
    /// Whether there is nothing to do.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.join.is_empty() && self.leave.is_empty()
    }
}

/// How far around it a node listens (P13.2).
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Width {
    /// Two rings, 19 topics: for places with few offers.
    Wide,
    /// One ring, 7 topics.
    Usual,
    /// The topics within 600 m of the node's cell, 1 to 5: for crowded places, where partners are
    /// near and every node hears each offer.
    Near,
}

/// Topics of two rings.
const TWO_RING_TOPICS: usize = 19;

/// The offer topics of the other side that a node follows, around it (P13.2).
#[derive(Debug, Clone)]
pub struct TopicRing {
    /// Joined topics, each with the time to leave it once the ring has moved on.
    joined: BTreeMap<Cell, Option<Timestamp>>,
    limit: usize,
    width: Width,
    /// The topics for the last place and width.
    wanted: Option<Arc<[Cell]>>,
}

impl TopicRing {
    /// No topics yet, and never more than `limit`, which is at least the 19 of two rings.
    #[must_use]
    pub fn new(limit: usize) -> Self {
        Self { joined: BTreeMap::new(), limit: limit.max(TWO_RING_TOPICS), width: Width::Wide, wanted: None }
    }

    /// The joined topics as resolution-7 cells, in order.
    pub fn joined(&self) -> impl Iterator<Item = Cell> + '_ {
        self.joined.keys().copied()
    }

    /// Whether the topic of this resolution-7 cell is joined.
    #[must_use]
    pub fn holds(&self, cell: Cell) -> bool {
        self.joined.contains_key(&cell)
    }

    /// How far around the node listens now.
    #[must_use]
    pub const fn width(&self) -> Width {
        self.width
    }

    /// How many topics are joined.
    #[must_use]
    pub fn len(&self) -> usize {
        self.joined.len()
    }

    /// Whether no topic is joined.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.joined.is_empty()
    }

    /// Sets the node's cell (of any resolution from 7 on) and how far around it listens. Call it at
    /// every change and at [`TopicRing::next_deadline`].
    pub fn follow(&mut self, now: Timestamp, cell: Cell, width: Width) -> RingChange {
        let wanted = around(cell, width);
        self.width = width;
        let is_settled = self.wanted.as_ref().is_some_and(|before| Arc::ptr_eq(before, &wanted));
        if is_settled && self.next_deadline().is_none_or(|due| due > now) {
            return RingChange::default();
        }
        // A moving node may come back, and a mesh does not take it back for a minute (P13.2). So
        // it leaves the topics behind it late, and those that it no longer needs where it is at
        // once.
        let passed = around(cell, Width::Wide);
        for (joined, leave_at) in &mut self.joined {
            if wanted.binary_search(joined).is_ok() {
                *leave_at = None;
            } else if passed.binary_search(joined).is_ok() && leave_at.is_none() {
                *leave_at = Some(now);
            } else {
                leave_at.get_or_insert(now + LINGER_TIME);
            }
        }
        self.join(now, wanted)
    }

    /// As [`TopicRing::follow`], for two rings around each of several places. The limit cuts the outer ones.
    pub(crate) fn follow_all(&mut self, now: Timestamp, places: &[Cell]) -> RingChange {
        let widths = [Width::Near, Width::Usual, Width::Wide].into_iter();
        let cells =
            widths.cartesian_product(places).flat_map(|(width, place)| around(*place, width).to_vec());
        let mut wanted = BTreeSet::new();
        for cell in cells {
            if wanted.len() < self.limit {
                wanted.insert(cell);
            }
        }
        for (joined, leave_at) in &mut self.joined {
            *leave_at = (!wanted.contains(joined)).then(|| leave_at.unwrap_or(now + DESK_LINGER_TIME));
        }
        self.join(now, wanted.into_iter().collect())
    }

    fn join(&mut self, now: Timestamp, wanted: Arc<[Cell]>) -> RingChange {
        let mut change = RingChange::default();
        for cell in wanted.iter() {
            self.joined.entry(*cell).or_insert_with(|| {
                change.join.push(*cell);
                None
            });
        }
        self.wanted = Some(wanted);
        self.leave_overdue(now, &mut change);
        self.leave_surplus(&mut change);
        change.leave.sort_unstable();
        change
    }

    /// Leaves every topic at once, for a node that does not need to hear anything for a
    /// while; [`TopicRing::follow`] joins again.
    pub fn leave_all(&mut self) -> RingChange {
        self.wanted = None;
        RingChange { join: Vec::new(), leave: std::mem::take(&mut self.joined).into_keys().collect() }
    }

    /// When [`TopicRing::follow`] has a topic to leave.
    #[must_use]
    pub fn next_deadline(&self) -> Option<Timestamp> {
        self.joined.values().filter_map(|leave_at| *leave_at).min()
    }

    fn leave_overdue(&mut self, now: Timestamp, change: &mut RingChange) {
        self.joined.retain(|cell, leave_at| {
            let overdue = leave_at.is_some_and(|at| at <= now);
            if overdue {
                change.leave.push(*cell);
            }
            !overdue
        });
    }

    /// A fast node leaves what it passed longest ago rather than exceed its limit.
    fn leave_surplus(&mut self, change: &mut RingChange) {
        while self.joined.len() > self.limit {
            let passed = self.joined.iter().filter_map(|(cell, leave_at)| leave_at.map(|at| (at, *cell)));
            let Some((_, oldest)) = passed.min() else { return };
            self.joined.remove(&oldest);
            change.leave.push(oldest);
        }
    }
}

/// Neighbourhoods that a thread remembers. H3 takes microseconds for each, and a node looks for the
/// same ones every time.
const KNOWN_MAX: usize = 4_096;

type Neighbourhoods = BTreeMap<(Cell, Width), Arc<[Cell]>>;

thread_local! {
    static KNOWN: RefCell<Neighbourhoods> = const { RefCell::new(BTreeMap::new()) };
}

/// The topics that a node in this cell wants to hear, in order.
fn around(cell: Cell, width: Width) -> Arc<[Cell]> {
    let home = cell.parent(Resolution::TOPIC);
    let key = (if width == Width::Near { cell } else { home }, width);
    KNOWN.with_borrow_mut(|known| {
        if known.len() >= KNOWN_MAX {
            known.clear();
        }
        let find = || match width {
            Width::Wide => home.disk(2).into(),
            Width::Usual => home.disk(1).into(),
            Width::Near => {
                let is_near = |topic: &Cell| *topic == home || cell.least_distance_m(*topic) <= NEAR_M;
                home.disk(1).into_iter().filter(is_near).collect()
            }
        };
        Arc::clone(known.entry(key).or_insert_with(find))
    })
}

#[cfg(test)]
mod tests {
    use hailmesh_types::GeoPoint;

    use super::*;

    fn start() -> Timestamp {
        Timestamp::from_millis(1_700_000_000_000).unwrap()
    }

    fn place(lat: f64, lon: f64) -> GeoPoint {
        GeoPoint::from_degrees(lat, lon).unwrap()
    }

    #[test]
    fn the_ring_follows_widens_and_lingers() {
        let home = Cell::at(place(40.758, -73.9855), Resolution::PICKUP);
        let mut ring = TopicRing::new(64);
        assert_eq!(ring.follow(start(), home, Width::Usual).join.len(), 7);
        assert_eq!(ring.follow(start(), home, Width::Wide).join.len(), 12);
        assert_eq!(ring.len(), 19);
        assert!(ring.follow(start(), home, Width::Wide).is_empty());
        assert_eq!(ring.follow(start(), home, Width::Usual).leave.len(), 12, "what is not needed here goes");
        // The topics behind it stay for a while.
        let away = Cell::at(place(40.858, -73.9855), Resolution::PICKUP);
        assert_eq!(ring.follow(start(), away, Width::Usual).join.len(), 7);
        assert_eq!(ring.len(), 14);
        let leave_at = ring.next_deadline().unwrap();
        assert_eq!(leave_at, start() + LINGER_TIME);
        assert_eq!(ring.follow(leave_at, away, Width::Usual).leave.len(), 7);
        assert_eq!(ring.next_deadline(), None);
    }

    #[test]
    fn in_a_crowd_the_ring_holds_only_near_topics() {
        let home = Cell::at(place(40.758, -73.9855), Resolution::PICKUP);
        let mut ring = TopicRing::new(64);
        let near = ring.follow(start(), home, Width::Near).join;
        assert!((1..=5).contains(&near.len()), "{near:?}");
        assert!(near.contains(&home.parent(Resolution::TOPIC)));
        assert_eq!(ring.follow(start(), home, Width::Usual).join.len(), 7 - near.len());
    }

    #[test]
    fn a_fast_node_stays_below_the_limit() {
        let mut ring = TopicRing::new(64);
        let mut joined = std::collections::BTreeSet::new();
        for step in 0..100_u32 {
            let cell = Cell::at(place(40.0 + f64::from(step) * 0.02, -73.9855), Resolution::PICKUP);
            let change = ring.follow(start() + Duration::from_secs(step), cell, Width::Wide);
            for cell in change.join {
                assert!(joined.insert(cell));
            }
            for cell in change.leave {
                assert!(joined.remove(&cell));
            }
            assert!(ring.len() <= 64);
            assert!(joined.iter().copied().eq(ring.joined()));
            let around = cell.parent(Resolution::TOPIC);
            assert!(around.disk(2).iter().all(|cell| joined.contains(cell)));
        }
    }
}
