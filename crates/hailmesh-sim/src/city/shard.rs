//! A shard: some of the hosts. One thread at a time runs them.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap};
use std::sync::Arc;

use hailmesh_market::Input;
use hailmesh_types::Amount;
use hailmesh_wire::Topic;

use super::decoded;
use super::host::{Host, Person};
use super::hostile::AdmissionResults;
use super::link::is_cut;
use super::messages::{Arrival, GossipMessage, Outgoing, OutgoingKind};
use super::shared::Shared;
use crate::draws::Draws;
use crate::outcome::RideOutcome;

/// A marketplace that wants to be woken more often than this in one window is in a loop.
const ROUNDS_MAX: u32 = 100_000;

/// Delays of gossip are counted up to this, milliseconds.
const DELAY_MAX_MS: usize = 10_000;

/// A window of time: `start_ms` to `until_ms`, the end excluded.
#[derive(Debug, Clone, Copy)]
pub(super) struct Window {
    pub(super) index: u64,
    pub(super) length_ms: u64,
}

impl Window {
    pub(super) const fn start_ms(self) -> u64 {
        self.index * self.length_ms
    }

    pub(super) const fn until_ms(self) -> u64 {
        (self.index + 1) * self.length_ms
    }
}

/// A delivery to come. It is small for gossip, because nearly all deliveries are gossip.
struct Delivery {
    at_ms: u64,
    host: u32,
    /// Breaks ties in the order in which things were sent.
    order: u64,
    what: Payload,
}

enum Payload {
    Gossip(Arc<GossipMessage>),
    Other(Box<Arrival>),
}

impl From<Payload> for Arrival {
    fn from(payload: Payload) -> Self {
        match payload {
            Payload::Gossip(message) => Self::Gossip(message),
            Payload::Other(arrival) => *arrival,
        }
    }
}

/// The hosts whose numbers leave the same remainder.
pub(super) struct Shard {
    of: u32,
    length_ms: u64,
    hosts: Vec<Option<Box<Host>>>,
    listeners: BTreeMap<Topic, Vec<u32>>,
    inbox: BTreeMap<u64, Vec<Delivery>>,
    /// Windows, each with a host that wants to be woken in it.
    wakes: BinaryHeap<Reverse<(u64, u32)>>,
    pub(super) out: Vec<Outgoing>,
    /// What has reached the nodes of an application, with the time and the host.
    pub(super) to_external: Vec<(u64, u32, Arrival)>,
    /// Rides of riders whose nodes have ended.
    pub(super) finished: Vec<RideOutcome>,
    /// The fare of each served request.
    pub(super) fares: BTreeMap<u32, Amount>,
    /// The fare of each served request by its fastest route.
    pub(super) route_fares: BTreeMap<u32, Amount>,
    pub(super) first_car_ms: BTreeMap<u32, u64>,
    /// How long riders have searched, by the code of what they waited for.
    pub(super) search_ms: BTreeMap<String, u64>,
    /// The requests whose node has passed over a car for its fare.
    pub(super) too_dear: Vec<u32>,
    pub(super) events: u64,
    pub(super) restarts: u64,
    pub(super) node_ms: u64,
    pub(super) delivered: u64,
    pub(super) delivered_bytes: u64,
    /// How many gossip messages took so many milliseconds, the last also longer ones.
    pub(super) delays: Vec<u64>,
    /// What became of the gossip of attackers.
    pub(super) judged: AdmissionResults,
}

impl Shard {
    pub(super) fn new(of: u32, length_ms: u64) -> Self {
        Self {
            of,
            length_ms,
            hosts: Vec::new(),
            listeners: BTreeMap::new(),
            inbox: BTreeMap::new(),
            wakes: BinaryHeap::new(),
            out: Vec::new(),
            to_external: Vec::new(),
            finished: Vec::new(),
            fares: BTreeMap::new(),
            first_car_ms: BTreeMap::new(),
            search_ms: BTreeMap::new(),
            route_fares: BTreeMap::new(),
            too_dear: Vec::new(),
            events: 0,
            restarts: 0,
            node_ms: 0,
            delivered: 0,
            delivered_bytes: 0,
            delays: Vec::new(),
            judged: AdmissionResults::new(),
        }
    }

    /// A host that will start at its `back_ms`.
    pub(super) fn add(&mut self, host: Host) {
        let place = (host.id / self.of) as usize;
        if self.hosts.len() <= place {
            self.hosts.resize_with(place + 1, || None);
        }
        let (id, at) = (host.id, host.back_ms.unwrap_or(0));
        self.hosts[place] = Some(Box::new(host));
        self.wake(id, at);
    }

    pub(super) fn hosts(&self) -> impl Iterator<Item = &Host> {
        self.hosts.iter().flatten().map(|host| &**host)
    }

    /// The window of the next thing to happen.
    pub(super) fn next(&self) -> Option<u64> {
        let inbox = self.inbox.keys().next();
        let wakes = self.wakes.peek().map(|Reverse((window, _))| window);
        [inbox, wakes].into_iter().flatten().min().copied()
    }

    /// How many arrivals are due in a window.
    pub(super) fn events_in(&self, window: Window) -> usize {
        self.inbox.get(&window.index).map_or(0, Vec::len)
    }

    pub(super) fn deliver(&mut self, at_ms: u64, host: u32, order: u64, arrival: Arrival) {
        let what = Payload::Other(Box::new(arrival));
        self.enqueue(Delivery { at_ms, host, order, what });
    }

    fn enqueue(&mut self, delivery: Delivery) {
        self.inbox.entry(delivery.at_ms / self.length_ms).or_default().push(delivery);
    }

    fn wake(&mut self, host: u32, at_ms: u64) {
        self.wakes.push(Reverse((at_ms / self.length_ms, host)));
    }

    /// Puts a gossip message on its way to all hosts of this shard that listen.
    fn spread(&mut self, shared: &Shared, message: &GossipMessage, order: u64, listeners: u32) {
        let Some(here) = self.listeners.get(&message.topic) else { return };
        let Some(sent_ms) = shared.gossip_passes_ms(message.from, message.at_ms) else { return };
        // Each shard has a copy, so that threads do not share a reference count.
        let own = Arc::new(GossipMessage { heard: decoded::read(message.heard.bytes()), ..message.clone() });
        let settings = shared.at(message.at_ms);
        let cut = !settings.partitions.is_empty();
        for host in here {
            if *host == message.from
                || (cut && is_cut(settings, shared.seed, message.from, *host, message.at_ms))
                || shared.is_eclipsed(message.from, *host)
            {
                continue;
            }
            let mut draws = Draws::of(shared.seed, order, u64::from(message.from), u64::from(*host));
            // A message without a valid signature reaches only the peers of its author.
            if !message.passes_on && draws.unit() * f64::from(listeners) > f64::from(settings.overlay.flood) {
                continue;
            }
            let Some(delay) = settings.overlay.delay_ms(settings, listeners, &mut draws) else { continue };
            self.delivered += 1;
            self.delivered_bytes += message.heard.bytes().len() as u64;
            count_delay(&mut self.delays, delay);
            let late = shared.late_ms(message.from, *host, message.at_ms, &mut draws);
            let Some(at_ms) = shared.gossip_passes_ms(*host, sent_ms + u64::from(delay + late)) else {
                continue;
            };
            let what = Payload::Gossip(Arc::clone(&own));
            self.inbox.entry(at_ms / self.length_ms).or_default().push(Delivery {
                at_ms,
                host: *host,
                order,
                what,
            });
        }
    }

    /// Runs everything that happens here in a window.
    pub(super) fn run(&mut self, shared: &Shared, window: Window, gossip: &[Broadcast]) {
        for spread in gossip {
            self.spread(shared, &spread.message, spread.order, spread.listeners);
        }
        let mut arrivals = self.inbox.remove(&window.index).unwrap_or_default();
        // Stable: one event can tell a host several things at once, in an order that must not depend on the
        // number of threads.
        arrivals.sort_by_key(|delivery| (delivery.host, delivery.at_ms, delivery.order));
        let mut arrivals = arrivals.into_iter().peekable();
        loop {
            let woken = self.wakes.peek().filter(|Reverse((index, _))| *index <= window.index);
            let next = [arrivals.peek().map(|delivery| delivery.host), woken.map(|Reverse((_, host))| *host)];
            let Some(id) = next.into_iter().flatten().min() else { return };
            while self
                .wakes
                .peek()
                .is_some_and(|Reverse((index, host))| *index <= window.index && *host == id)
            {
                self.wakes.pop();
            }
            let place = (id / self.of) as usize;
            let Some(mut host) = self.hosts.get_mut(place).and_then(Option::take) else {
                while let Some(delivery) = arrivals.next_if(|delivery| delivery.host == id) {
                    if id >= shared.first_external() {
                        self.to_external.push((delivery.at_ms, id, delivery.what.into()));
                    } else {
                        self.bounce(delivery);
                    }
                }
                continue;
            };
            let mine = std::iter::from_fn(|| arrivals.next_if(|delivery| delivery.host == id));
            // The host writes straight into the shard's buffer.
            std::mem::swap(&mut host.out, &mut self.out);
            run_host(shared, window, &mut host, mine);
            std::mem::swap(&mut host.out, &mut self.out);
            self.settle(shared, window, host);
        }
    }

    /// The host is gone: a request to it fails, everything else is lost.
    fn bounce(&mut self, delivery: Delivery) {
        if let Payload::Other(arrival) = delivery.what
            && let Arrival::Request { from, run, ask, .. } = *arrival
        {
            let what = OutgoingKind::Fail { to: from, run, ask };
            self.out.push(Outgoing { at_ms: delivery.at_ms, from: delivery.host, number: u32::MAX, what });
        }
    }

    /// A host joins a topic, or leaves it.
    pub(super) fn listen(&mut self, host: u32, topic: Topic, joins: bool) {
        let list = self.listeners.entry(topic).or_default();
        match (list.binary_search(&host), joins) {
            (Err(place), true) => list.insert(place, host),
            (Ok(place), false) => {
                list.remove(place);
            }
            _ => {}
        }
    }

    /// Does something to a car between two windows.
    pub(super) fn with_car(&mut self, shared: &Shared, at_ms: u64, car: u32, act: impl FnOnce(&mut Host)) {
        let Some(mut host) = self.hosts[(car / self.of) as usize].take() else { return };
        act(&mut host);
        self.settle(shared, Window { index: at_ms / self.length_ms, length_ms: self.length_ms }, host);
    }

    /// Takes a host back after its turn.
    fn settle(&mut self, shared: &Shared, window: Window, mut host: Box<Host>) {
        for (topic, joins) in std::mem::take(&mut host.joined) {
            self.listen(host.id, topic, joins);
        }
        // Most turns send nothing. Thousands of hosts must not keep memory for the few that send much.
        self.out.append(&mut std::mem::take(&mut host.out));
        self.events += std::mem::take(&mut host.events);
        self.restarts += u64::from(std::mem::take(&mut host.restarts));
        while let Some((what, count)) = host.judged.pop_first() {
            *self.judged.entry(what).or_default() += count;
        }
        if let Person::Rider(person) = &mut host.person {
            if let Some((fare, by_route)) = person.fares.take() {
                self.fares.insert(person.request, fare);
                self.route_fares.extend(by_route.map(|fare| (person.request, fare)));
            }
            self.first_car_ms.extend(person.first_car_ms.take().map(|ms| (person.request, ms)));
            self.too_dear.extend(std::mem::take(&mut person.is_too_dear).then_some(person.request));
        }
        if let Some((waits_for, ms)) = host.take_ended_wait(window.until_ms()) {
            *self.search_ms.entry(waits_for.message().code).or_default() += ms;
        }
        host.notice_dearer_car(shared, window.until_ms());
        let next = next_ms(&host);
        if matches!(&host.person, Person::Rider(person) if person.done) {
            host.stop(window.until_ms());
            for (topic, _) in host.joined.drain(..) {
                self.listen(host.id, topic, false);
            }
            self.out.append(&mut host.out);
            self.node_ms += window.until_ms().saturating_sub(host.started_ms);
            if let Person::Rider(person) = &host.person {
                self.finished.push(person.outcome);
            }
            return;
        }
        if next < u64::MAX && next != host.wake_ms {
            host.wake_ms = next;
            self.wake(host.id, next);
        }
        let place = (host.id / self.of) as usize;
        self.hosts[place] = Some(host);
    }
}

/// A gossip message, with how many listen to its topic.
pub(super) struct Broadcast {
    pub(super) message: GossipMessage,
    pub(super) order: u64,
    pub(super) listeners: u32,
}

fn count_delay(delays: &mut Vec<u64>, delay_ms: u32) {
    let place = (delay_ms as usize).min(DELAY_MAX_MS);
    if delays.len() <= place {
        delays.resize(place + 1, 0);
    }
    delays[place] += 1;
}

fn next_ms(host: &Host) -> u64 {
    let [timer, person] = own_ms(host);
    host.fate_ms().min(timer).min(person)
}

/// When the node's next timer is due, and when its person next acts.
fn own_ms(host: &Host) -> [u64; 2] {
    let times = if host.is_frozen() { [None; 2] } else { [host.timer_ms(), host.person_ms()] };
    times.map(|at| at.unwrap_or(u64::MAX))
}

/// Everything that happens to one host in a window, in order of time. At the same time faults come
/// first, then arrivals, timers, and the person.
fn run_host(shared: &Shared, window: Window, host: &mut Host, arrivals: impl Iterator<Item = Delivery>) {
    let mut arrivals = arrivals.peekable();
    let mut cursor = window.start_ms();
    for _ in 0..ROUNDS_MAX {
        let fate = host.fate_ms().max(cursor);
        let arrival = arrivals.peek().map_or(u64::MAX, |delivery| delivery.at_ms.max(cursor));
        let [timer, person] = own_ms(host).map(|at| at.max(cursor));
        let next = fate.min(arrival).min(timer).min(person);
        if next >= window.until_ms() {
            return;
        }
        cursor = next;
        if next == fate {
            host.meet_fate(shared, cursor);
        } else if next == arrival {
            let Some(delivery) = arrivals.next() else { return };
            host.arrive(shared, cursor, delivery.what.into());
        } else if next == timer {
            host.input(shared, cursor, Input::Timeout);
        } else {
            host.person_acts(shared, cursor);
        }
    }
    let text = format!("host {} wants to be woken for ever at {cursor} ms", host.id);
    host.say(cursor, OutgoingKind::Violation("L1", text));
}
