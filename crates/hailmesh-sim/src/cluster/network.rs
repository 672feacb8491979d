//! The network between hosts: messages take a while, and some are lost, doubled or late.

use std::collections::{BTreeMap, BTreeSet};

use hailmesh_market::OutboundId;
use hailmesh_types::PeerKey;
use hailmesh_wire::{AnyStatement, Frame, FrameContent, Heard, Kind, Topic};
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::{EXCHANGE_TIMEOUT_MS, Name};

/// How much later the second copy of a message comes, milliseconds.
const DUPLICATE_DELAY_MS: u64 = 700;

/// A message or event that reaches a host.
#[derive(Debug, Clone)]
pub enum Arrival {
    /// Gossip, with the peer that forwarded it.
    Gossip {
        /// The peer.
        from: PeerKey,
        /// The topic.
        topic: Topic,
        /// The statement.
        heard: Heard,
    },
    /// A request.
    Request {
        /// The host that asks.
        from: Name,
        /// The asking host's transport identity.
        peer: PeerKey,
        /// The asking host's run: an answer is for the marketplace that has asked.
        run: u64,
        /// The asking host's number for the request.
        ask: OutboundId,
        /// The frame.
        frame: Vec<u8>,
    },
    /// An answer to a request.
    Response {
        /// The run of the host that has asked.
        run: u64,
        /// The asking host's number for the request.
        ask: OutboundId,
        /// The peer that answers.
        peer: PeerKey,
        /// The frame.
        frame: Vec<u8>,
    },
    /// A request has failed without an answer.
    Failed {
        /// The run of the host that has asked.
        run: u64,
        /// The asking host's number for the request.
        ask: OutboundId,
        /// The peer that was asked.
        peer: PeerKey,
    },
    /// The restart of a host after a crash.
    Back,
}

impl Arrival {
    /// Whether one host sends this to another directly.
    const fn is_direct(&self) -> bool {
        matches!(self, Self::Request { .. } | Self::Response { .. })
    }
}

/// A message or event on its way to a host.
#[derive(Debug, Clone)]
pub struct Flight {
    /// The time of arrival, milliseconds since the start.
    pub at_ms: u64,
    /// The sending host, for messages.
    pub from: Option<Name>,
    /// The receiving host.
    pub to: Name,
    /// The message or event that arrives.
    pub arrival: Arrival,
}

/// What happens to direct messages of a host that crashes: those that it sent just before, and
/// those that others send to it in the first second after its return.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum AroundCrash {
    /// Messages around a crash arrive.
    Calm,
    /// Messages around a crash are lost.
    Lost,
    /// Messages around a crash arrive twice, and so does what the host asks itself.
    Twice,
    /// Messages around a crash arrive late and in reverse order.
    Reversed,
}

/// Whether the network loses every statement of this kind at this time.
pub type Drops = fn(Kind, u64) -> bool;

/// The simulated network: the messages under way, and their faults.
pub struct Network {
    /// The least and the greatest one-way latency, milliseconds.
    pub latency_ms: (u64, u64),
    /// Share of the messages that are lost, 0 to 1.
    pub loss: f64,
    /// Share of the requests that arrive twice, 0 to 1.
    pub duplication: f64,
    /// Cut links: no message gets from the first host of a pair to the second.
    pub cut: BTreeSet<(Name, Name)>,
    /// Hosts that no gossip reaches.
    pub deaf: BTreeSet<Name>,
    /// Direct statements that are lost by their kind.
    pub drops: Option<Drops>,
    /// What a crash does to the messages around it.
    pub around_crash: AroundCrash,
    /// Until when the last crash of a host troubles its messages.
    troubled_ms: BTreeMap<Name, u64>,
    /// By time, and then in the order of sending.
    queue: BTreeMap<(u64, u64), Flight>,
    sequence: u64,
    rng: ChaCha8Rng,
}

impl Network {
    /// A network in which every message takes 20 ms.
    pub(super) fn new(seed: u64) -> Self {
        Self {
            latency_ms: (20, 20),
            loss: 0.0,
            duplication: 0.0,
            cut: BTreeSet::new(),
            deaf: BTreeSet::new(),
            drops: None,
            around_crash: AroundCrash::Calm,
            troubled_ms: BTreeMap::new(),
            queue: BTreeMap::new(),
            sequence: 0,
            rng: ChaCha8Rng::seed_from_u64(seed),
        }
    }

    /// Schedules an arrival at a host, exempt from network faults.
    pub fn put(&mut self, at_ms: u64, to: Name, arrival: Arrival) {
        self.fly(Flight { at_ms, from: None, to, arrival });
    }

    fn fly(&mut self, flight: Flight) {
        self.sequence += 1;
        self.queue.insert((flight.at_ms, self.sequence), flight);
    }

    /// Sends a message from host to host. Returns it if it is lost.
    pub(super) fn send(&mut self, now_ms: u64, from: Name, to: Name, arrival: Arrival) -> Option<Arrival> {
        let Some(at_ms) = self.arrives_ms(now_ms, from, to, &arrival) else { return Some(arrival) };
        let flight = Flight { at_ms, from: Some(from), to, arrival };
        if matches!(flight.arrival, Arrival::Request { .. }) {
            let is_troubled = [from, to].iter().any(|host| now_ms < self.troubled_until(*host));
            if self.around_crash == AroundCrash::Twice && is_troubled {
                self.fly(Flight { at_ms: at_ms + DUPLICATE_DELAY_MS, ..flight.clone() });
            } else if self.happens(self.duplication) {
                let later_ms = self.rng.random_range(1..2_000);
                self.fly(Flight { at_ms: at_ms + later_ms, ..flight.clone() });
            }
        }
        self.fly(flight);
        None
    }

    /// When a message arrives, if it does.
    fn arrives_ms(&mut self, now_ms: u64, from: Name, to: Name, arrival: &Arrival) -> Option<u64> {
        let is_gossip = matches!(arrival, Arrival::Gossip { .. });
        let is_dropped =
            || self.drops.is_some_and(|drops| kind_of(arrival).is_some_and(|kind| drops(kind, now_ms)));
        if self.cut.contains(&(from, to)) || (is_gossip && self.deaf.contains(&to)) || is_dropped() {
            return None;
        }
        if self.happens(self.loss) {
            return None;
        }
        let troubled_ms = self.troubled_until(to);
        if arrival.is_direct() && now_ms < troubled_ms {
            match self.around_crash {
                AroundCrash::Lost => return None,
                // The later it was sent, the earlier it arrives.
                AroundCrash::Reversed => return Some(2 * troubled_ms - now_ms),
                AroundCrash::Calm | AroundCrash::Twice => {}
            }
        }
        let (least, most) = self.latency_ms;
        Some(now_ms + if least == most { least } else { self.rng.random_range(least..=most) })
    }

    fn happens(&mut self, share: f64) -> bool {
        share > 0.0 && self.rng.random::<f64>() < share
    }

    fn troubled_until(&self, host: Name) -> u64 {
        self.troubled_ms.get(&host).copied().unwrap_or(0)
    }

    /// A host has crashed. Until this time the network troubles its messages.
    pub(super) fn crashed(&mut self, now_ms: u64, name: Name, troubled_ms: u64) {
        if self.around_crash == AroundCrash::Calm {
            return;
        }
        self.troubled_ms.insert(name, troubled_ms);
        let is_its_message = |flight: &Flight| flight.from == Some(name) && flight.arrival.is_direct();
        let said: Vec<_> = self.queue.extract_if(.., |_, flight| is_its_message(flight)).collect();
        for (key, flight) in said {
            let left_ms = flight.at_ms - now_ms;
            match self.around_crash {
                AroundCrash::Calm => {}
                AroundCrash::Lost => {
                    if let Arrival::Response { run, ask, peer, .. } = flight.arrival {
                        self.put(now_ms + EXCHANGE_TIMEOUT_MS, flight.to, Arrival::Failed { run, ask, peer });
                    }
                }
                AroundCrash::Twice => {
                    self.fly(Flight { at_ms: troubled_ms + left_ms, ..flight.clone() });
                    self.queue.insert(key, flight);
                }
                AroundCrash::Reversed => {
                    // After the last message that the host gets meanwhile.
                    let at_ms = 2 * troubled_ms - now_ms + DUPLICATE_DELAY_MS - left_ms;
                    self.fly(Flight { at_ms, ..flight });
                }
            }
        }
    }

    /// The time of the next arrival, milliseconds since the start.
    #[must_use]
    pub fn next_ms(&self) -> Option<u64> {
        self.queue.keys().next().map(|(at_ms, _)| *at_ms)
    }

    pub(super) fn pop(&mut self) -> Option<Flight> {
        self.queue.pop_first().map(|(_, flight)| flight)
    }

    /// The number of messages and events under way.
    #[must_use]
    pub fn len(&self) -> usize {
        self.queue.len()
    }

    /// Whether nothing is under way.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.queue.is_empty()
    }

    /// Whether nothing but gossip is under way.
    #[must_use]
    pub fn is_quiet(&self) -> bool {
        self.queue.values().all(|flight| matches!(flight.arrival, Arrival::Gossip { .. }))
    }

    fn nth(&self, index: usize) -> Option<(u64, u64)> {
        let mut keys: Vec<(u64, u64)> = self.queue.keys().copied().collect();
        keys.sort_unstable_by_key(|(_, sequence)| *sequence);
        keys.get(index).copied()
    }

    /// Takes out the message at this index in the order of sending. The return of a host and a
    /// failed request stay.
    pub fn take(&mut self, index: usize) -> Option<Flight> {
        let key = self.nth(index)?;
        let is_message = !matches!(self.queue[&key].arrival, Arrival::Back | Arrival::Failed { .. });
        if is_message { self.queue.remove(&key) } else { None }
    }

    /// The gossip or request at this index in the order of sending arrives again, `later_ms` later.
    /// A transport takes one answer to a request, so that answers do not.
    pub fn repeat(&mut self, index: usize, later_ms: u64) {
        let Some(flight) = self.nth(index).map(|key| self.queue[&key].clone()) else { return };
        if matches!(flight.arrival, Arrival::Gossip { .. } | Arrival::Request { .. }) {
            self.fly(Flight { at_ms: flight.at_ms + later_ms, ..flight });
        }
    }
}

/// The kind of statement that a direct message carries.
fn kind_of(arrival: &Arrival) -> Option<Kind> {
    let (Arrival::Request { frame, .. } | Arrival::Response { frame, .. }) = arrival else { return None };
    match Frame::decode(frame).ok()?.content {
        FrameContent::Statement(bytes) => Some(AnyStatement::decode(bytes).ok()?.kind()),
        _ => None,
    }
}
