//! A few marketplaces on virtual time: the smallest world in which people get rides.
//!
//! This is the place to learn how a marketplace is driven. [`Cluster::input`] and
//! [`Cluster::execute`] tell a marketplace something. Then the private `drain` carries out what
//! the marketplace asks for, in order: it writes records to the journal, sends frames, publishes
//! offers and tells the user. `hailmesh-node` does the same with a disk and a network.
//!
//! ```
//! use std::sync::Arc;
//!
//! use hailmesh_market::{Config, Role};
//! use hailmesh_sim::cluster::Cluster;
//! use hailmesh_wire::{RideState, SimulatedSignatures};
//!
//! let mut cluster = Cluster::new(Arc::new(SimulatedSignatures::new([7; 32])), 1);
//! let driver = cluster.add(Some(Role::Driver), Config::default());
//! let rider = cluster.add(Some(Role::Rider), Config::default());
//! cluster.start(driver);
//! cluster.start(rider);
//! while !cluster.rides(rider).iter().any(|ride| ride.state == RideState::Completed) {
//!     for person in [driver, rider] {
//!         cluster.act(person);
//!     }
//!     cluster.run(1_000);
//! }
//! assert_eq!(cluster.checker.violations, []);
//! ```
//!
//! * `people`: places, ride requests, and what a person does next;
//! * `network`: how long messages take, and which are lost, doubled or late;
//! * `storage`: journals, how they fail, and bugs that the tests must find;
//! * `host`: how a host starts and crashes; `sleep`: how it freezes; `mail`: what a relay keeps for it;
//! * `attackers`: how they get their turn; `coop`: rules, credentials and revocations;
//! * `ending`: how a run comes to its end.
//!
//! Every cluster has a [`Checker`], which sees all statements and all journals. The crash tests,
//! the fuzzer and the tests of the market use this module and differ in what goes wrong. A run
//! depends on nothing but what the test does and the seed.

mod attackers;
mod coop;
mod ending;
mod host;
mod mail;
mod network;
pub mod people;
mod sleep;
mod storage;

use std::collections::BTreeMap;
use std::sync::Arc;

use hailmesh_market::codes::Refusal;
use hailmesh_market::coop::CoopCommand;
use hailmesh_market::{
    Action, InboundId, Input, MessageRef, OutboundId, Output, Response, RideId, RideNotes, RideView, Role,
    Update,
};
use hailmesh_types::{PeerKey, Timestamp};
use hailmesh_wire::mail::MailFrame;
use hailmesh_wire::{
    AnyStatement, Attachment, CardFrame, Frame, FrameContent, Heard, RideState, Signatures, Subject, Topic,
    message_id,
};

pub use host::Host;
pub use network::{AroundCrash, Arrival, Drops, Flight, Network};
pub use storage::{SeededBug, Storage, StoreFault};

use crate::adversary::{self, Attacker};
use crate::checker::{Checker, Point};

/// The wall clock at which every run begins: 2027-01-15 08:00 UTC.
const START_MS: u64 = 1_800_000_000_000;
/// How long a host waits for an answer that does not come, milliseconds (P12).
const EXCHANGE_TIMEOUT_MS: u64 = 10_000;
/// How soon a host sees that a peer is not there, milliseconds.
const REFUSAL_DELAY_MS: u64 = 50;
/// The exchange of a frame that a test sends by hand.
const INJECTED_EXCHANGE: InboundId = InboundId(u64::MAX);

/// A host by its index.
pub type Name = usize;

/// A request that has not been answered.
struct Exchange {
    asker: Name,
    /// The run of the asker, and its number for the request.
    run: u64,
    ask: OutboundId,
    asked: Name,
}

/// Hosts, the network between them, and a checker.
pub struct Cluster {
    /// The hosts, in the order in which they were added.
    pub hosts: Vec<Host>,
    /// The messages that are under way.
    pub network: Network,
    /// Time since the start, milliseconds.
    pub now_ms: u64,
    /// The checker, which sees all statements and journals.
    pub checker: Checker,
    /// The signature scheme of hosts that start from now on.
    pub signatures: Arc<dyn Signatures>,
    /// How long a host is down after a crash, milliseconds. `None`: until the test starts it.
    pub down_ms: Option<u64>,
    /// A mistake in the code around the marketplaces, to see whether the checker finds it.
    pub bug: Option<SeededBug>,
    /// Every batch of records that a host was about to write.
    pub points: Vec<Point>,
    /// Every frame that was sent: by which host, to which peer.
    pub sent: Vec<(Name, PeerKey, Vec<u8>)>,
    /// What happened, line by line, if the test wants to know.
    pub log: Option<Vec<String>>,
    /// Whether each host has an address of its own, so that the limits of P20 apply. Otherwise all are on one machine.
    pub has_addresses: bool,
    seed: u64,
    exchanges: BTreeMap<u64, Exchange>,
    next_exchange: u64,
    answer: Option<Vec<u8>>,
    attackers: BTreeMap<PeerKey, Attacker>,
    /// What the hosts of a co-op are told at their next start.
    coop_commands: BTreeMap<Name, Vec<CoopCommand>>,
}

impl Cluster {
    /// A cluster without hosts.
    #[must_use]
    pub fn new(signatures: Arc<dyn Signatures>, seed: u64) -> Self {
        Self {
            hosts: Vec::new(),
            network: Network::new(seed),
            now_ms: 0,
            checker: Checker::new(Arc::clone(&signatures)),
            signatures,
            down_ms: None,
            bug: None,
            points: Vec::new(),
            sent: Vec::new(),
            log: None,
            has_addresses: false,
            seed,
            exchanges: BTreeMap::new(),
            next_exchange: 0,
            answer: None,
            attackers: BTreeMap::new(),
            coop_commands: BTreeMap::new(),
        }
    }

    // ---- time ----

    /// What the clock of a host says.
    ///
    /// # Panics
    /// When the test has set the clock beyond the year 9999.
    #[must_use]
    pub fn time(&self, name: Name) -> Timestamp {
        let ms = (START_MS + self.now_ms).saturating_add_signed(self.hosts[name].skew_ms);
        Timestamp::from_millis(ms).expect("a time that can be written")
    }

    /// The true simulated time, without any host's skew.
    ///
    /// # Panics
    /// After the year 9999.
    #[must_use]
    pub fn clock(&self) -> Timestamp {
        Timestamp::from_millis(START_MS + self.now_ms).expect("a time that can be written")
    }

    /// Lets the next message arrive or the next timer fire. Returns false, and does nothing, when
    /// nothing is due by this time.
    pub fn step(&mut self, until_ms: u64) -> bool {
        let message = self.network.next_ms().map(|at_ms| (at_ms, None));
        let timer = self.next_timer().map(|(at_ms, name)| (at_ms, Some(name)));
        let next = [message, timer].into_iter().flatten().min();
        let Some((at_ms, timer)) = next.filter(|(at_ms, _)| *at_ms <= until_ms) else { return false };
        self.now_ms = self.now_ms.max(at_ms);
        match timer {
            Some(name) => self.input(name, Input::Timeout),
            None => {
                if let Some(flight) = self.network.pop() {
                    self.arrive(flight);
                }
            }
        }
        true
    }

    /// The next timer of all hosts, and whose it is.
    fn next_timer(&self) -> Option<(u64, Name)> {
        let due = |(name, host): (Name, &Host)| {
            let (at, _) = host.market.as_ref().filter(|_| host.waiting.is_none())?.poll_timeout()?;
            Some((at.as_millis().saturating_add_signed(-host.skew_ms).saturating_sub(START_MS), name))
        };
        self.hosts.iter().enumerate().filter_map(due).min()
    }

    /// Advances simulated time by `ms` milliseconds.
    pub fn run(&mut self, ms: u64) {
        self.run_until(ms, |_| false);
    }

    /// Advances simulated time until `holds` is true. Returns whether it is true after `ms` milliseconds
    /// at the latest.
    pub fn run_until(&mut self, ms: u64, holds: impl Fn(&Self) -> bool) -> bool {
        let end_ms = self.now_ms + ms;
        while !holds(self) {
            if !self.step(end_ms) {
                self.now_ms = end_ms;
                return holds(self);
            }
        }
        true
    }

    // ---- one marketplace ----

    /// Passes an input to a host's marketplace. Nothing happens while the host is down.
    pub fn input(&mut self, name: Name, input: Input) {
        if let Some(waiting) = &mut self.hosts[name].waiting {
            return waiting.push(input);
        }
        let now = self.time(name);
        if let Some(market) = self.hosts[name].market.as_mut() {
            market.handle_input(now, input);
            self.drain(name);
        }
    }

    /// Executes any user action at a host's marketplace.
    ///
    /// # Errors
    /// The marketplace's refusal; `ShuttingDown` while the host is down.
    pub fn execute(&mut self, name: Name, action: impl Into<Action>) -> Result<Response, Refusal> {
        let now = self.time(name);
        let action = action.into();
        let text = self.log.as_ref().map_or_default(|_| format!("{action:?}"));
        let answer = self.hosts[name].market.as_mut().ok_or(Refusal::ShuttingDown)?.execute(now, action);
        let word = text.split(['(', ' ']).next().unwrap_or_default();
        self.note(|| match &answer {
            Ok(_) => format!("{name} commands {word}"),
            Err(error) => format!("{name} commands {word}: {error}"),
        });
        self.drain(name);
        answer
    }

    /// The notes of a ride that a node shows. None while the host is down.
    #[must_use]
    pub fn notes(&self, name: Name, ride: RideId) -> Option<RideNotes> {
        self.hosts[name].market.as_ref()?.notes(ride, self.time(name))
    }

    /// Sends a frame to a host as a stranger would. Returns what the host answers at once.
    pub fn ask_by_hand(&mut self, from: PeerKey, to: Name, frame: Vec<u8>) -> Option<Vec<u8>> {
        self.answer = None;
        self.input(to, Input::Request { exchange: INJECTED_EXCHANGE, peer: from, frame });
        self.answer.take()
    }

    /// One ride that a node shows. None while the host is down.
    #[must_use]
    pub fn ride(&self, name: Name, ride: RideId) -> Option<RideView> {
        self.hosts[name].market.as_ref()?.ride(ride, self.time(name))
    }

    /// The rides that a node shows, newest first. None while the host is down.
    #[must_use]
    pub fn rides(&self, name: Name) -> Vec<RideView> {
        let market = self.hosts[name].market.as_ref();
        market.map_or_default(|market| market.rides(self.time(name)))
    }

    /// Carries out what a marketplace asks for, until it asks for nothing more.
    fn drain(&mut self, name: Name) {
        self.checker.now_ms = self.now_ms;
        let run = self.hosts[name].run;
        while let Some(output) = self.hosts[name]
            .market
            .as_mut()
            .and_then(|market| crate::effect_hash::poll(market, name, self.now_ms))
        {
            if let Some(left) = self.hosts[name].crash_after.as_mut() {
                match left.checked_sub(1) {
                    Some(less) => *left = less,
                    None => return self.crash(name),
                }
            }
            self.carry_out(name, output);
            // The output may have ended this marketplace.
            if self.hosts[name].run != run || !self.hosts[name].is_up() {
                return;
            }
        }
        if self.hosts[name].storage.is_dying || self.is_heard(name) {
            // Nothing is left to be carried out, so that the journal knows all that is shown.
            self.hosts[name].shown = self.rides(name);
            self.crash(name);
        }
    }

    fn carry_out(&mut self, name: Name, output: Output) {
        let own = self.hosts[name].peer;
        match output {
            Output::Persist(records) => self.persist(name, records),
            Output::Publish { topic, bytes } => self.publish(name, topic, bytes),
            Output::Send { ask, peer, frame, .. } => {
                self.say(name, peer, &frame);
                let run = self.hosts[name].run;
                match self.hosts.iter().position(|host| host.peer == peer && host.is_up()) {
                    Some(to) => {
                        self.send(name, to, Arrival::Request { from: name, peer: own, run, ask, frame })
                    }
                    None => self.ask_attacker(name, ask, peer, &frame),
                }
            }
            Output::Reply { exchange: INJECTED_EXCHANGE, frame } => {
                self.checker.sent(name, &self.hosts[name].journal, &frame);
                self.answer = Some(frame);
            }
            Output::Reply { exchange, frame } => {
                let Some(Exchange { asker, run, ask, .. }) = self.exchanges.remove(&exchange.0) else {
                    return;
                };
                self.say(name, self.hosts[asker].peer, &frame);
                self.send(name, asker, Arrival::Response { run, ask, peer: own, frame });
            }
            Output::Subscribe(topic) => {
                self.hosts[name].topics.insert(topic.clone());
                for other in self.others(name) {
                    if self.hosts[other].topics.contains(&topic) {
                        let peer = self.hosts[other].peer;
                        self.input(name, Input::PeerSubscribed { peer, topic: topic.clone() });
                    }
                    self.input(other, Input::PeerSubscribed { peer: own, topic: topic.clone() });
                }
            }
            Output::Unsubscribe(topic) => {
                self.hosts[name].topics.remove(&topic);
            }
            Output::Notify(event) => self.tell_user(name, event),
            Output::Judge { verdict, .. } => *self.hosts[name].verdicts.entry(verdict).or_default() += 1,
            Output::Work(order) => self.hosts[name].work.push(order),
            Output::Dial { .. } | Output::Score { .. } => {}
        }
    }

    /// An attacker joins. It acts once, and answers from now on.
    pub fn add_attacker(&mut self, mut attacker: Attacker) {
        let peer = attacker.peer();
        for action in attacker.timer(self.clock()) {
            let adversary::Action::Publish { topic, bytes } = action else { continue };
            for to in (0..self.hosts.len()).filter(|to| self.hosts[*to].topics.contains(&topic)) {
                let (topic, heard) = (topic.clone(), Heard::new(Arc::clone(&bytes)));
                self.network.put(
                    self.now_ms + REFUSAL_DELAY_MS,
                    to,
                    Arrival::Gossip { from: peer, topic, heard },
                );
            }
        }
        self.attackers.insert(peer, attacker);
    }

    /// The count of `what` in [`Attacker::heard`], summed over all attackers.
    #[must_use]
    pub fn heard_by_attackers(&self, what: &str) -> u64 {
        self.attackers.values().filter_map(|attacker| attacker.heard().get(what)).sum()
    }

    /// No host has this identity: an attacker may.
    fn ask_attacker(&mut self, name: Name, ask: OutboundId, peer: PeerKey, frame: &[u8]) {
        let (run, own, now) = (self.hosts[name].run, self.hosts[name].peer, self.clock());
        let answer = self.attackers.get_mut(&peer).map(|attacker| attacker.request(now, own, frame).1);
        let (after_ms, arrival) = match answer {
            Some(Some(reply)) => {
                let response = Arrival::Response { run, ask, peer, frame: reply.frame };
                (REFUSAL_DELAY_MS + u64::from(reply.after.as_millis()), response)
            }
            Some(None) => (EXCHANGE_TIMEOUT_MS, Arrival::Failed { run, ask, peer }),
            None => (REFUSAL_DELAY_MS, Arrival::Failed { run, ask, peer }),
        };
        self.network.put(self.now_ms + after_ms, name, arrival);
    }

    fn tell_user(&mut self, name: Name, event: Update) {
        match &event {
            Update::Ride { ride, state, reason, .. } => {
                self.note(|| {
                    format!("{name} ride is {state} {}", reason.as_ref().map_or_default(ToString::to_string))
                });
                if matches!(state, RideState::Firm | RideState::Committed) {
                    self.check_receipt(name, *ride);
                }
            }
            Update::Evidence { kind, .. } => {
                self.checker.violation("S6", format!("host {name} finds evidence of kind {kind}"));
            }
            Update::Cloned { .. } => {
                self.checker.violation("S6", format!("host {name} believes that it was copied"));
            }
            Update::KeyReplaced { .. } => self.rename(name),
            _ => {}
        }
        self.hosts[name].events.push(event);
    }

    // ---- between hosts ----

    fn others(&self, name: Name) -> impl Iterator<Item = Name> + use<> {
        (0..self.hosts.len()).filter(move |other| *other != name)
    }

    /// A host says something directly: the checker and the test hear it.
    fn say(&mut self, name: Name, to: PeerKey, frame: &[u8]) {
        self.checker.sent(name, &self.hosts[name].journal, frame);
        self.note(|| format!("{name} sends {}", described(frame)));
        self.sent.push((name, to, frame.to_vec()));
    }

    fn send(&mut self, from: Name, to: Name, message: Arrival) {
        if let Some(lost) = self.network.send(self.now_ms, from, to, message) {
            self.lose(to, &lost);
        }
    }

    /// A message is lost on its way to this host. The host that asked waits in vain.
    pub fn lose(&mut self, to: Name, message: &Arrival) {
        let (asker, run, ask, peer) = match message {
            Arrival::Request { from, run, ask, .. } => (*from, *run, *ask, self.hosts[to].peer),
            Arrival::Response { run, ask, peer, .. } => (to, *run, *ask, *peer),
            _ => return,
        };
        self.network.put(self.now_ms + EXCHANGE_TIMEOUT_MS, asker, Arrival::Failed { run, ask, peer });
    }

    fn publish(&mut self, name: Name, topic: Topic, bytes: Arc<[u8]>) {
        self.checker.signed(name, &bytes);
        let (from, heard) = (self.hosts[name].peer, Heard::new(Arc::clone(&bytes)));
        if matches!(topic.subject(), Subject::Drivers(_) | Subject::Riders(_)) {
            self.hosts[name].offer = Some(bytes);
        }
        for to in self.others(name) {
            if self.hosts[to].topics.contains(&topic) {
                let message = Arrival::Gossip { from, topic: topic.clone(), heard: heard.clone() };
                self.network.send(self.now_ms, name, to, message);
            }
        }
    }

    /// Delivers a message or event to its host.
    pub fn arrive(&mut self, Flight { to, arrival, .. }: Flight) {
        let is_current = |run| self.hosts[to].run == run;
        match arrival {
            Arrival::Back => self.start(to),
            Arrival::Request { from, run, ask, .. } if !self.hosts[to].is_up() => {
                let failed = Arrival::Failed { run, ask, peer: self.hosts[to].peer };
                self.network.put(self.now_ms + REFUSAL_DELAY_MS, from, failed);
            }
            Arrival::Request { from, peer, run, ask, frame } => {
                let exchange = self.next_exchange;
                self.next_exchange += 1;
                self.exchanges.insert(exchange, Exchange { asker: from, run, ask, asked: to });
                if !self.answer_mail(to, (from, peer), InboundId(exchange), &frame) {
                    self.input(to, Input::Request { exchange: InboundId(exchange), peer, frame });
                }
            }
            Arrival::Gossip { from, topic, heard } => {
                let id = message_id(&topic.to_string(), heard.bytes());
                self.input(to, Input::Gossip { message: MessageRef { id, source: from }, topic, heard });
            }
            // The answer was for an earlier run of this host.
            Arrival::Response { run, ask, peer, frame } if is_current(run) => {
                self.input(to, Input::Response { ask, peer, frame });
            }
            Arrival::Failed { run, ask, peer } if is_current(run) => {
                self.input(to, Input::SendFailed { ask, peer });
            }
            Arrival::Response { .. } | Arrival::Failed { .. } => {}
        }
    }

    /// Adds a line to the log, if there is one.
    pub fn note(&mut self, text: impl FnOnce() -> String) {
        let now_ms = self.now_ms;
        if let Some(lines) = self.log.as_mut() {
            lines.push(format!("{now_ms:>8} {}", text()));
        }
    }

    /// The hosts of one side.
    #[must_use]
    pub fn names(&self, role: Role) -> Vec<Name> {
        (0..self.hosts.len()).filter(|name| self.hosts[*name].role == Some(role)).collect()
    }
}

/// What a frame says, for the log.
fn described(frame: &[u8]) -> String {
    let Ok(frame) = Frame::decode(frame) else {
        let card = CardFrame::decode(frame).map(|frame| format!("{frame:?}"));
        let known = card.or_else(|_| MailFrame::decode(frame).map(|frame| format!("{frame:?}")));
        return known.unwrap_or_else(|_| "garbage".to_owned());
    };
    let name = |bytes: &[u8]| match AnyStatement::decode(bytes) {
        Ok(AnyStatement::Reject(reject)) => format!("REJECT({})", reject.body().reason),
        Ok(statement) => format!("{} {}", statement.kind(), &statement.id().to_string()[..6]),
        Err(error) => error.to_string(),
    };
    let content = match &frame.content {
        FrameContent::Statement(bytes) => name(bytes),
        other => format!("{other:?}"),
    };
    let attached = frame.attachments.iter().map(|attachment| match attachment {
        Attachment::Statement(bytes) => format!(" +{}", name(bytes)),
        _ => " +opening".to_owned(),
    });
    content + &attached.collect::<String>()
}
