//! Measures the speed and reach of gossip: from the moment at which the author's node gives
//! a message to the router until the marketplace of another node gets it.
//!
//! All nodes run in one process with one clock, so taps on each of them are enough. A node
//! counts if it listened to the topic when the message was published.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use hailmesh_net::{Tap, Tapped};
use hailmesh_wire::Topic;
use hdrhistogram::Histogram;
use parking_lot::Mutex;
use tokio::time::Instant;

use super::figures::{Delivery, histogram, ms};

/// Timeout of a delivery, after which the message is lost: nodes announce a message for two
/// heartbeats, and no node asks for it after that.
const DELIVERY_TIMEOUT: Duration = Duration::from_secs(5);
/// Maximum number of pending messages; beyond it the oldest time out early.
const PENDING_MAX: usize = 100_000;
/// Maximum number of remembered deliveries of messages that the meter does not know yet.
const EARLY_MAX: usize = 1_024;

/// Measures the gossip of all nodes of a city.
#[derive(Debug, Clone, Default)]
pub struct Meter(Arc<Mutex<MeterState>>);

/// The results.
#[derive(Debug, Clone, PartialEq)]
pub struct Measurements {
    /// From publishing to a listener's marketplace.
    pub delivery_ms: Delivery,
    /// Number of deliveries behind these times.
    pub deliveries: u64,
    /// Share of the listeners that got the message, 0 to 1.
    pub heard_share: f64,
    /// Number of deliveries by the audience of their message.
    pub audiences: BTreeMap<Audience, u64>,
}

/// The audience of a message.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Audience {
    /// Nodes that listen to the topic, including the author if it does.
    pub listeners: u32,
    /// Those of them that the author is connected with.
    pub peers: u32,
}

#[derive(Debug)]
struct Message {
    topic: Topic,
    at: Instant,
    audience: Audience,
    /// Listeners that have not got it yet.
    waiting: BTreeSet<usize>,
}

#[derive(Debug)]
struct MeterState {
    /// Only messages published after this count.
    since: Option<Instant>,
    listening: BTreeMap<Topic, BTreeSet<usize>>,
    under_way: BTreeMap<[u8; 16], Message>,
    /// The ids of the messages, the oldest first.
    order: VecDeque<[u8; 16]>,
    /// A tap reports a message after the router has it, so a listener on another thread can report it first.
    early: VecDeque<([u8; 16], usize, Instant)>,
    delays: Histogram<u64>,
    audiences: BTreeMap<Audience, u64>,
    missed: u64,
}

impl Default for MeterState {
    fn default() -> Self {
        Self {
            since: None,
            listening: BTreeMap::new(),
            under_way: BTreeMap::new(),
            order: VecDeque::new(),
            early: VecDeque::new(),
            delays: histogram(),
            audiences: BTreeMap::new(),
            missed: 0,
        }
    }
}

impl Meter {
    /// A tap for the node with this number.
    pub fn tap(&self, node: usize) -> Tap {
        let meter = self.clone();
        Tap::new(move |tapped| {
            let now = Instant::now();
            meter.with(|passing| match tapped {
                Tapped::Published { topic, id, at, peers } => {
                    passing.published(node, topic, id, at, peers);
                }
                Tapped::Received { id, .. } => passing.received(node, id, now),
                Tapped::Joined(topic) => passing.joined(node, topic),
                Tapped::Left(topic) => passing.left(node, topic),
                Tapped::Judged { .. } | Tapped::Asked { .. } | Tapped::Answered { .. } => {}
            });
        })
    }

    fn with<T>(&self, act: impl FnOnce(&mut MeterState) -> T) -> T {
        act(&mut self.0.lock())
    }

    /// Takes a node that has ended out of all topics.
    pub fn forget(&self, node: usize) {
        self.with(|passing| {
            let waiting = passing.under_way.values_mut().map(|message| &mut message.waiting);
            waiting.chain(passing.listening.values_mut()).for_each(|nodes| _ = nodes.remove(&node));
        });
    }

    /// Starts measuring.
    pub fn begin(&self) {
        self.with(|passing| passing.since = Some(Instant::now()));
    }

    /// Stops measuring. Pending messages count neither as delivered nor as lost.
    pub fn finish(&self) -> Measurements {
        self.with(|passing| {
            passing.since = None;
            passing.give_up(Instant::now());
            passing.measured()
        })
    }
}

impl MeterState {
    fn joined(&mut self, node: usize, topic: &Topic) {
        self.listening.entry(topic.clone()).or_default().insert(node);
    }

    fn left(&mut self, node: usize, topic: &Topic) {
        if let Some(nodes) = self.listening.get_mut(topic) {
            nodes.remove(&node);
        }
        for message in self.under_way.values_mut().filter(|message| message.topic == *topic) {
            message.waiting.remove(&node);
        }
    }

    fn published(&mut self, node: usize, topic: &Topic, id: [u8; 16], at: Instant, peers: usize) {
        if self.since.is_none_or(|since| at < since) {
            return;
        }
        self.give_up(at);
        let mut waiting = self.listening.get(topic).cloned().unwrap_or_default();
        let count = |number: usize| u32::try_from(number).unwrap_or(u32::MAX);
        let audience = Audience { listeners: count(waiting.len()), peers: count(peers) };
        waiting.remove(&node);
        let message = Message { topic: topic.clone(), at, audience, waiting };
        if self.under_way.insert(id, message).is_none() {
            self.order.push_back(id);
        }
        let early: Vec<_> = self.early.iter().filter(|(early, ..)| *early == id).copied().collect();
        for (_, listener, received_at) in early {
            self.received(listener, id, received_at);
        }
    }

    fn received(&mut self, node: usize, id: [u8; 16], now: Instant) {
        let Some(message) = self.under_way.get_mut(&id) else {
            if self.early.len() == EARLY_MAX {
                self.early.pop_front();
            }
            return self.early.push_back((id, node, now));
        };
        if message.waiting.remove(&node) {
            let us = now.saturating_duration_since(message.at).as_micros();
            self.delays.saturating_record(u64::try_from(us).unwrap_or(u64::MAX).max(1));
            *self.audiences.entry(message.audience).or_default() += 1;
        }
    }

    /// Removes messages that have timed out.
    fn give_up(&mut self, now: Instant) {
        while let Some(id) = self.order.front() {
            let is_old = self.under_way.get(id).is_none_or(|message| message.at + DELIVERY_TIMEOUT <= now);
            if !is_old && self.order.len() < PENDING_MAX {
                return;
            }
            if let Some(message) = self.under_way.remove(id) {
                self.missed += message.waiting.len() as u64;
            }
            self.order.pop_front();
        }
    }

    fn measured(&self) -> Measurements {
        let deliveries = self.delays.len();
        let all = (deliveries + self.missed).max(1);
        #[expect(clippy::cast_precision_loss, reason = "counts of deliveries")]
        let heard_share = if deliveries + self.missed == 0 { 1.0 } else { deliveries as f64 / all as f64 };
        Measurements {
            delivery_ms: Delivery::at(|percent| ms(&self.delays, f64::from(percent) / 100.0)),
            deliveries,
            heard_share: (heard_share * 10_000.0).round() / 10_000.0,
            audiences: self.audiences.clone(),
        }
    }
}

#[cfg(test)]
mod tests {
    use hailmesh_types::NetworkName;

    use super::*;

    fn topic() -> Topic {
        Topic::evidence(&NetworkName::default())
    }

    #[test]
    fn counts_only_the_first_copy_at_each_listener() {
        let (mut passing, topic, now) = (MeterState::default(), topic(), Instant::now());
        passing.since = Some(now);
        (0..5).for_each(|node| passing.joined(node, &topic));
        passing.published(0, &topic, [1; 16], now, 3);
        passing.joined(5, &topic);
        for (node, late) in [(1, 20), (2, 30), (1, 90), (5, 90), (0, 90)] {
            passing.received(node, [1; 16], now + Duration::from_millis(late));
        }
        // One node leaves before it can get the message, one never gets it.
        passing.left(3, &topic);
        passing.give_up(now + DELIVERY_TIMEOUT);
        let found = passing.measured();
        assert_eq!((found.deliveries, passing.missed, found.heard_share), (2, 1, 0.6667));
        assert_eq!(found.audiences, BTreeMap::from([(Audience { listeners: 5, peers: 3 }, 2)]));
        assert!((19.9..20.1).contains(&found.delivery_ms.p50), "{found:?}");
        assert!((29.9..30.1).contains(&found.delivery_ms.p99), "{found:?}");
        // Too late.
        passing.received(4, [1; 16], now + 2 * DELIVERY_TIMEOUT);
        assert_eq!(passing.measured().deliveries, 2);
    }

    #[test]
    fn counts_a_delivery_that_is_reported_before_its_message() {
        let meter = Meter::default();
        let listener = meter.tap(1);
        listener.see(Tapped::Joined(&topic()));
        meter.begin();
        let at = Instant::now();
        listener.see(Tapped::Received { id: [1; 16], data: &[] });
        meter.tap(0).see(Tapped::Published { topic: &topic(), id: [1; 16], at, peers: 1 });
        assert_eq!(meter.finish().deliveries, 1);
    }

    #[test]
    fn ignores_messages_published_before_the_start() {
        let (meter, topic) = (Meter::default(), topic());
        let (author, listener) = (meter.tap(0), meter.tap(1));
        listener.see(Tapped::Joined(&topic));
        author.see(Tapped::Published { topic: &topic, id: [1; 16], at: Instant::now(), peers: 1 });
        meter.begin();
        author.see(Tapped::Published { topic: &topic, id: [2; 16], at: Instant::now(), peers: 1 });
        listener.see(Tapped::Received { id: [1; 16], data: &[] });
        listener.see(Tapped::Received { id: [2; 16], data: &[] });
        let found = meter.finish();
        assert_eq!(
            (found.deliveries, found.audiences),
            (1, BTreeMap::from([(Audience { listeners: 1, peers: 1 }, 1)]))
        );
    }
}
