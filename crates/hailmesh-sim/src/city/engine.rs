//! A run: window after window, and the messages between hosts in between.

mod calls;
mod count;
mod fault_log;
mod frames;
mod gossip;
mod handover;
mod next_ride;
pub(super) mod open;
mod own_relays;
mod relay;
mod results;
mod sample;
mod service;
mod settlement;
mod workers;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use hailmesh_market::tables::HashKey;
use hailmesh_types::{AgreementId, PeerKey, Role};
use hailmesh_wire::Topic;
use hashbrown::HashMap;

use self::count::delays_of;
use self::fault_log::FaultLog;
use self::frames::Exchange;
use self::own_relays::OwnRelays;
pub use self::relay::RelayLoad;
use self::relay::Relays;
use self::sample::SAMPLE_INTERVAL_MS;
use self::service::ServiceLog;
use self::workers::{Worker, run_window};
use super::crowd::{CONNECTION_BYTES, Line};
use super::driver::DriverPerson;
use super::fault::FaultCounts;
use super::host::{Host, Person};
use super::hostile::Hostile;
use super::messages::{Arrival, Outgoing, OutgoingKind};
use super::settings::{Options, RunError, Settings};
use super::shard::{Broadcast, Shard, Window};
use super::shared::Shared;
use crate::checker::{AttackTally, Checker, Settled, Violation};
use crate::city::{Report, Shares};
use crate::draws::Draws;
use crate::outcome::{Moment, RideOutcome, RunOutcome, Traffic};
use crate::policy::Policy;
use crate::roads::{Junction, Roads};
use crate::scenario::{Calls, Operations, Scenario, VehicleStart};
use crate::start_time::WARM_UP_MS;

/// Drivers come online one after the other over this long.
const RAMP_UP_MS: u32 = 20_000;

/// How far a run is.
#[derive(Debug, Clone, Copy)]
pub struct Progress {
    /// Simulated time since the first request could be made, milliseconds.
    pub at_ms: u64,
    /// The simulated time at which the run ends, milliseconds.
    pub end_ms: u64,
    /// Events so far.
    pub events: u64,
    /// The latest sample of nodes, offers and traffic.
    pub moment: Moment,
}

/// The part of a [`Report`] by which two runs are compared.
#[derive(Debug, Clone, PartialEq)]
pub struct Run {
    /// The outcome of the run: rides, distances and traffic.
    pub outcome: RunOutcome,
    /// The first hundred violations that the checker found.
    pub violations: Vec<Violation>,
    /// Agreements that both sides came to hold.
    pub agreements: u64,
    /// How often a node found or heard evidence.
    pub exposures: u64,
    /// What became of each attack.
    pub tallies: Vec<AttackTally>,
    /// Faults by their kind; none without a plan of faults.
    pub fault_counts: FaultCounts,
    /// What journals say about agreements at the end; nothing without a plan of faults.
    pub settled: Settled,
    /// What each relay holds at the end.
    pub relays: Vec<RelayLoad>,
}

/// Runs a fleet of nodes through a scenario.
///
/// # Errors
/// A setting outside its bounds, or a fleet that the scenario does not have.
pub fn run(
    scenario: &Arc<Scenario>,
    settings: &Settings,
    options: &Options,
    fleet: u32,
    seed: u64,
) -> Result<Report, RunError> {
    run_ruled(
        (scenario, &Operations::default()),
        settings,
        options,
        &Shares::default(),
        fleet,
        seed,
        &mut |_| {},
    )
}

/// Runs a fleet of nodes, some of which have rules.
pub(crate) fn run_ruled(
    (scenario, operations): (&Arc<Scenario>, &Operations),
    settings: &Settings,
    options: &Options,
    rules: &Shares,
    fleet: u32,
    seed: u64,
    progress: &mut dyn FnMut(Progress),
) -> Result<Report, RunError> {
    settings.check()?;
    options.check_prices()?;
    let vehicles = scenario.fleet(fleet, seed)?;
    let (mut engine, mut shards) =
        populate((scenario, operations), settings, options, rules, &vehicles, seed)?;
    let shared = Arc::clone(&engine.shared);
    let threads = shards.len();
    std::thread::scope(|scope| {
        let workers: Vec<Worker> = (1..threads).map(|_| Worker::spawn(scope, &shared)).collect();
        engine.run(&mut shards, &workers, progress);
    });
    Ok(engine.report(shards))
}

/// The engine of a run, and its shards with the cars and the attackers.
fn populate(
    (scenario, operations): (&Arc<Scenario>, &Operations),
    settings: &Settings,
    options: &Options,
    rules: &Shares,
    vehicles: &[VehicleStart],
    seed: u64,
) -> Result<(Engine, Vec<Shard>), RunError> {
    let fleet = u32::try_from(vehicles.len()).unwrap_or(u32::MAX);
    let rules = rules.assign(vehicles.len(), scenario.requests.len(), seed)?;
    let shared = Arc::new(Shared::new(scenario, operations, settings, options, rules, fleet, seed));
    shared.drivers.check()?;
    let length_ms = u64::from(settings.latency_ms.0);
    let threads = u32::try_from(settings.threads).unwrap_or(1);
    let mut shards: Vec<Shard> = (0..threads).map(|_| Shard::new(threads, length_ms)).collect();
    let mut add = |id: u32, person: Person| {
        let start_ms = u64::from(Draws::of(seed, 0x5742, u64::from(id), 0).between(0, RAMP_UP_MS));
        shards[(id % threads) as usize].add(Host::new(&shared, id, person, start_ms));
    };
    for (id, vehicle) in (0..).zip(vehicles) {
        add(id, Person::Driver(Box::new(DriverPerson::new(vehicle.junction, vehicle.seats))));
    }
    // Attackers stand at the places of the cars that are not in the fleet.
    for (number, behaviour) in (0..).zip(&shared.attackers) {
        let vehicle = &scenario.vehicles[(fleet + number) as usize % scenario.vehicles.len()];
        add(shared.first_hostile + number, Person::Hostile(Hostile::new(*behaviour, vehicle.junction)));
    }
    Ok((Engine::new(shared, fleet, length_ms), shards))
}

/// What the engine knows between windows.
struct Engine {
    shared: Arc<Shared>,
    fleet: u32,
    length_ms: u64,
    end_ms: u64,
    calls: Calls,
    identities: HashMap<PeerKey, u32, HashKey>,
    peers: HashMap<u32, PeerKey, HashKey>,
    connected: HashMap<u32, BTreeSet<u32>, HashKey>,
    /// Who waits for the car of an agreement.
    passengers: BTreeMap<AgreementId, u32>,
    /// Hosts that are down. No host can connect to them.
    down: BTreeSet<u32>,
    listeners: BTreeMap<Topic, Vec<u32>>,
    /// Live offers: topic, author's host, published when, over when.
    offers: BTreeMap<Topic, BTreeMap<u32, (u64, u64)>>,
    /// The topic on which an author was heard last.
    offers_on: HashMap<u32, Topic, HashKey>,
    gossip: Vec<Broadcast>,
    /// The buffer for the messages of a window.
    said: Vec<Outgoing>,
    order: u64,
    trace: blake3::Hasher,
    checker: Checker,
    /// Pieces of evidence that honest nodes came to hold.
    exposures: u64,
    traffic: Traffic,
    view: (f64, u64),
    moments: Vec<Moment>,
    /// Totals at the last moment.
    before: Moment,
    next_sample: u64,
    /// Hosts that were seen holding a slot at the last look.
    held: BTreeMap<u32, u64>,
    rides: Vec<RideOutcome>,
    /// In runs with a plan of faults.
    fault_log: Option<Box<FaultLog>>,
    /// In runs with the checks of service.
    service: Option<Box<ServiceLog>>,
    relays: Relays,
    own_relays: HashMap<u32, OwnRelays, HashKey>,
    handovers: handover::Handovers,
    /// The line of a crowd: from its phones, and to them.
    lines: [Line; 2],
}

impl Engine {
    fn new(shared: Arc<Shared>, fleet: u32, length_ms: u64) -> Self {
        let scenario = &shared.scenario;
        let end_ms = WARM_UP_MS + scenario.hour_ms + scenario.drain_ms;
        Self {
            fleet,
            length_ms,
            end_ms,
            calls: Calls::new(scenario, &shared.operations),
            identities: HashMap::default(),
            peers: HashMap::default(),
            connected: HashMap::default(),
            passengers: BTreeMap::new(),
            down: BTreeSet::new(),
            listeners: BTreeMap::new(),
            offers: BTreeMap::new(),
            offers_on: HashMap::default(),
            gossip: Vec::new(),
            said: Vec::new(),
            order: 0,
            trace: blake3::Hasher::new(),
            checker: Checker::new(Arc::clone(&shared.signatures)),
            exposures: 0,
            traffic: Traffic::default(),
            view: (0.0, 0),
            moments: Vec::new(),
            before: Moment::default(),
            next_sample: WARM_UP_MS,
            held: BTreeMap::new(),
            rides: Vec::new(),
            fault_log: shared.settings.faults.as_ref().map(|_| Box::default()),
            service: shared.options.checks_service.then(Box::default),
            lines: Default::default(),
            relays: Relays::new(&shared),
            own_relays: HashMap::default(),
            handovers: handover::Handovers::default(),
            shared,
        }
    }

    fn run(&mut self, shards: &mut [Shard], workers: &[Worker], progress: &mut dyn FnMut(Progress)) {
        while let Some(window) = self.next_window(shards)
            && window.start_ms() < self.end_ms
        {
            if self.is_look_due(window.start_ms()) {
                self.check_service(shards, window.start_ms(), BTreeMap::new(), Vec::new());
                if self.shared.options.everyday.is_some_and(|everyday| everyday.has_handovers) {
                    self.begin_handovers(shards, window.start_ms());
                }
            }
            self.follow_handovers(shards, window.start_ms());
            self.step(shards, workers, window, progress);
        }
    }

    /// The next window in which something happens.
    fn next_window(&self, shards: &[Shard]) -> Option<Window> {
        let rider =
            [self.next_rider_ms(), self.next_plan_ms()].into_iter().flatten().map(|at| at / self.length_ms);
        let gossip = self.gossip.first().map(|spread| spread.message.at_ms / self.length_ms + 1);
        let index = shards.iter().filter_map(|shard| shard.next()).chain(rider).chain(gossip).min()?;
        Some(Window { index, length_ms: self.length_ms })
    }

    fn step(
        &mut self,
        shards: &mut [Shard],
        workers: &[Worker],
        window: Window,
        progress: &mut dyn FnMut(Progress),
    ) {
        self.bring_riders(shards, window);
        if window.start_ms() >= self.next_sample {
            self.next_sample += SAMPLE_INTERVAL_MS;
            self.sample(shards, window.start_ms());
            let events = shards.iter().map(|shard| shard.events).sum();
            let at_ms = window.start_ms().saturating_sub(WARM_UP_MS);
            let moment = self.moments.last().copied().unwrap_or_default();
            progress(Progress { at_ms, end_ms: self.end_ms - WARM_UP_MS, events, moment });
        }
        run_window(&self.shared, shards, workers, window, std::mem::take(&mut self.gossip));
        self.exchange(shards);
    }

    /// Puts all messages of a window in one order and sends them on.
    fn exchange(&mut self, shards: &mut [Shard]) {
        let mut said = std::mem::take(&mut self.said);
        for shard in shards.iter_mut() {
            said.append(&mut shard.out);
            self.rides.append(&mut shard.finished);
        }
        said.sort_by_key(|message| (message.at_ms, message.from, message.number));
        for outgoing in said.drain(..) {
            self.pass_on(shards, outgoing);
        }
        self.said = said;
    }

    fn pass_on(&mut self, shards: &mut [Shard], outgoing: Outgoing) {
        self.order += 1;
        self.note(&outgoing);
        self.route(shards, outgoing);
    }

    /// Everything that happened goes into the trace; signatures do not, so that runs with
    /// real and stand-in ones can be compared.
    fn note(&mut self, outgoing: &Outgoing) {
        let (tag, length) = match &outgoing.what {
            OutgoingKind::Identity(_) => (0_u8, 0),
            OutgoingKind::Down => (1, 0),
            OutgoingKind::Joined(_) => (2, 0),
            OutgoingKind::Left(_) => (3, 0),
            OutgoingKind::Publish { bytes, .. } => (4, bytes.len()),
            OutgoingKind::Send { frame, .. } => (5, frame.len()),
            OutgoingKind::Reply { frame, .. } => (6, frame.len()),
            OutgoingKind::Fail { .. } => (7, 0),
            OutgoingKind::Remark { .. } | OutgoingKind::Call { .. } | OutgoingKind::Waits(_) => (8, 0),
            OutgoingKind::Bound { live, .. } => (9, usize::from(*live)),
            OutgoingKind::Exposed { .. } => (10, 0),
            OutgoingKind::Violation(_, text) => (11, text.len()),
            OutgoingKind::Dial(_) => (12, 0),
            OutgoingKind::Forgot => (13, 0),
            OutgoingKind::Moved(_) => (14, 0),
            OutgoingKind::Hint(_, addresses) => (15, addresses.len()),
            OutgoingKind::SeeksFarCars => (16, 0),
            OutgoingKind::NeedsRelays(needs) => (17, needs.mail.len()),
            // These only tell the checker something. Nothing happens.
            OutgoingKind::Defended(_)
            | OutgoingKind::OnBoard(_)
            | OutgoingKind::HostileKey(_)
            | OutgoingKind::Contradiction { .. }
            | OutgoingKind::Read { .. } => {
                return;
            }
        };
        let mut entry = [0; 17];
        entry[..8].copy_from_slice(&outgoing.at_ms.to_le_bytes());
        entry[8..12].copy_from_slice(&outgoing.from.to_le_bytes());
        entry[12] = tag;
        entry[13..].copy_from_slice(&u32::try_from(length).unwrap_or(u32::MAX).to_le_bytes());
        self.trace.update(&entry);
    }

    fn route(&mut self, shards: &mut [Shard], outgoing: Outgoing) {
        let Outgoing { at_ms, from, what, .. } = outgoing;
        self.checker.now_ms = at_ms;
        let soon = at_ms + self.length_ms;
        match what {
            OutgoingKind::Identity(peer) => {
                self.renamed(shards, at_ms, from, peer);
                self.down.remove(&from);
                self.identities.insert(peer, from);
                self.peers.insert(from, peer);
                if self.shared.has_relay(from) && from < self.shared.first_external() {
                    self.connect_to_relays(shards, at_ms, from);
                }
            }
            OutgoingKind::Down => {
                self.down.insert(from);
                self.own_relays.remove(&from);
                self.gone(shards, at_ms, from);
            }
            OutgoingKind::Joined(topic) => {
                self.note_home(shards, at_ms, from, &topic);
                self.joined(shards, at_ms, from, topic);
            }
            OutgoingKind::Left(topic) => {
                if let Some(list) = self.listeners.get_mut(&topic)
                    && let Ok(place) = list.binary_search(&from)
                {
                    list.remove(place);
                }
            }
            OutgoingKind::Publish { topic, bytes } => {
                self.note_home(shards, at_ms, from, &topic);
                self.publish(at_ms, from, topic, &bytes);
            }
            OutgoingKind::NeedsRelays(needs) => self.need_relays(shards, at_ms, from, needs),
            OutgoingKind::Send { to, run, ask, frame } => {
                self.send(shards, at_ms, Exchange { asker: from, run, ask, peer: to }, frame)
            }
            OutgoingKind::Reply { to, run, ask, frame } => self.reply(
                shards,
                at_ms,
                from,
                Exchange { asker: to, run, ask, peer: self.peer(from) },
                frame,
            ),
            OutgoingKind::Fail { to, run, ask } => {
                let peer = self.peer(from);
                self.deliver(shards, soon, to, Arrival::Failed { run, ask, peer });
            }
            OutgoingKind::Remark { to, remark } => {
                self.deliver(shards, soon, to, Arrival::Remark { from, remark })
            }
            OutgoingKind::Call { agreement, remark } => {
                // Most attackers that have called a car do not wait for it.
                if let Some(to) = self.passengers.get(&agreement).copied() {
                    self.deliver(shards, soon, to, Arrival::Remark { from, remark });
                }
            }
            OutgoingKind::Waits(agreement) => drop(self.passengers.insert(agreement, from)),
            OutgoingKind::OnBoard(agreement) => {
                if !self.passengers.get(&agreement).is_some_and(|rider| self.shared.refuses_next_ride(*rider))
                {
                    self.checker.bound(from, Role::Driver, agreement, false);
                }
            }
            OutgoingKind::Bound { role, agreement, live } => {
                if role == Role::Rider && live {
                    self.passengers.insert(agreement, from);
                }
                if let Some(log) = self.service.as_mut().filter(|_| role == Role::Driver) {
                    log.cars.insert(agreement, from);
                }
                self.checker.bound(from, role, agreement, live);
            }
            OutgoingKind::Exposed { accused, bytes } => {
                let (network, signatures) = (&self.shared.config.network, &*self.shared.signatures);
                self.exposures += 1;
                let attacks = &mut self.checker.attacks;
                if let Some(text) = attacks.exposed(at_ms, from, accused, &bytes, network, signatures) {
                    self.checker.violation("S6", text);
                }
            }
            OutgoingKind::HostileKey(key) => self.checker.attacks.key(key),
            OutgoingKind::Contradiction { accused, statements } => {
                self.checker.attacks.claim(from, accused, statements);
            }
            OutgoingKind::Read { from: author, statement } => {
                self.checker.attacks.read(at_ms, from, author, statement);
            }
            OutgoingKind::Defended(what) => self.harmed(at_ms, from, &what),
            OutgoingKind::SeeksFarCars => self.introduce_drivers(shards, at_ms, from),
            OutgoingKind::Dial(to) => self.dial(shards, at_ms, from, to),
            OutgoingKind::Moved(address) => self.moved(from, address),
            OutgoingKind::Hint(peer, addresses) => self.hinted(from, peer, addresses),
            OutgoingKind::Forgot => self.checker.bookings.forgot(from),
            OutgoingKind::Violation(property, text) => self.checker.violation(property, text),
        }
    }

    fn deliver(&self, shards: &mut [Shard], at_ms: u64, to: u32, arrival: Arrival) {
        let place = to as usize % shards.len();
        shards[place].deliver(at_ms, to, self.order, arrival);
    }

    fn draws(&self, from: u32, to: u32) -> Draws {
        Draws::of(self.shared.seed, self.order, u64::from(from), u64::from(to))
    }

    fn peer(&self, host: u32) -> PeerKey {
        self.peers.get(&host).copied().unwrap_or_else(|| PeerKey::from_bytes([0; 32]))
    }

    /// Connects two hosts that are not connected. Returns how long that takes, apart from the queues of a line.
    fn connect(&mut self, shards: &mut [Shard], at_ms: u64, from: u32, to: u32) -> u64 {
        if self.connected.get(&from).is_some_and(|others| others.contains(&to)) {
            return 0;
        }
        let queued = [[from, to], [to, from]].map(|ends| self.queue_ms(ends, at_ms, CONNECTION_BYTES));
        let [Some(there_ms), Some(back_ms)] = queued else { return 0 };
        self.connected.entry(from).or_default().insert(to);
        self.connected.entry(to).or_default().insert(from);
        self.met(at_ms, from, to);
        let (least, most) = self.shared.settings.latency_ms;
        let mut draws = self.draws(from, to);
        // QUIC takes one round trip. A circuit takes one for the relay, and one for its own handshake.
        // A guest first connects to that relay, over one link of the two.
        let crossings =
            if self.shared.options.is_relayed { 4 + u32::from(self.visits_relay(from, to)) } else { 2 };
        let trip: u64 = (0..crossings).map(|_| u64::from(draws.between(least, most))).sum();
        let (here, there) = (self.peer(from), self.peer(to));
        let connected_ms = at_ms + trip + there_ms.max(back_ms);
        self.deliver(shards, connected_ms, from, Arrival::Connected { peer: there, host: to });
        self.deliver(shards, at_ms + trip + there_ms, to, Arrival::Connected { peer: here, host: from });
        trip
    }

    fn gone(&mut self, shards: &mut [Shard], at_ms: u64, host: u32) {
        let peer = self.peer(host);
        let others = self.connected.remove(&host).unwrap_or_default();
        for other in others {
            if let Some(list) = self.connected.get_mut(&other) {
                list.remove(&host);
            }
            self.deliver(shards, at_ms + self.length_ms, other, Arrival::Gone { peer });
        }
        self.forget_offer(host);
    }

    fn finish(mut self, shards: Vec<Shard>) -> Run {
        let (settled, fault_counts) = self.settle(&shards);
        let relays = self.relays.loads(|relay| self.reservations(relay));
        let (mut events, mut empty_m, mut full_m, mut node_ms) = (0, 0, 0, 0);
        (self.traffic.messages, self.traffic.bytes) = self.traffic_of(&shards);
        (self.traffic.delivery_p50_ms, self.traffic.delivery_p99_ms) = delays_of(&shards);
        for shard in &shards {
            events += shard.events;
            self.traffic.restarts += shard.restarts;
            node_ms += shard.node_ms;
            for host in shard.hosts() {
                node_ms += self.end_ms.saturating_sub(host.started_ms);
                match &host.person {
                    Person::Driver(person) => {
                        empty_m += person.empty_m;
                        full_m += person.full_m;
                    }
                    Person::Rider(person) => self.rides.push(person.outcome),
                    Person::Hostile(hostile) => {
                        let attacker = hostile.attacker.as_deref();
                        self.checker.attacks.tally(host.id, hostile.behaviour, attacker);
                    }
                }
            }
        }
        for (what, count) in shards.iter().flat_map(|shard| &shard.judged) {
            self.checker.attacks.judged(what.0, what.1, *count);
        }
        for (at_ms, text) in self.checker.attacks.close(self.end_ms) {
            self.checker.now_ms = at_ms;
            self.checker.violation("S6", text);
        }
        self.rides.sort_by_key(|ride| ride.request);
        for ride in &mut self.rides {
            ride.requested_ms -= WARM_UP_MS;
            for at in
                [&mut ride.matched_ms, &mut ride.promised_ms, &mut ride.picked_up_ms, &mut ride.dropped_ms]
                    .into_iter()
                    .flatten()
            {
                *at -= WARM_UP_MS;
            }
        }
        #[expect(clippy::cast_precision_loss, reason = "counts")]
        {
            self.traffic.node_s = node_ms as f64 / 1_000.0;
            self.traffic.view_share = if self.view.1 == 0 { 1.0 } else { self.view.0 / self.view.1 as f64 };
        }
        self.traffic.double_bookings = self.checker.bookings.double_bookings();
        let outcome = RunOutcome {
            policy: Policy::PeerToPeer,
            fleet: self.fleet,
            seed: self.shared.seed,
            rides: self.rides,
            patience_ms: self.shared.patience_ms,
            run_ms: self.end_ms - WARM_UP_MS,
            empty_m,
            full_m,
            traffic: Some(self.traffic),
            moments: self.moments,
            events,
            trace_hash: *self.trace.finalize().as_bytes(),
        };
        Run {
            outcome,
            relays,
            agreements: self.checker.bookings.firm(),
            exposures: self.exposures,
            tallies: self.checker.attacks.tallies(),
            violations: self.checker.violations,
            fault_counts,
            settled,
        }
    }
}

/// The outcome of a request that has no car yet.
fn unserved(roads: &Roads, request: u32, requested_ms: u64, (from, to): (Junction, Junction)) -> RideOutcome {
    let drive = roads.drive_at(from, to, requested_ms.saturating_sub(WARM_UP_MS));
    RideOutcome {
        request,
        requested_ms,
        vehicle: None,
        matched_ms: None,
        changes: 0,
        promised_ms: None,
        picked_up_ms: None,
        dropped_ms: None,
        set_out: None,
        from,
        to,
        pickup_m: 0,
        pickup_ms: 0,
        trip_m: drive.m,
        trip_ms: drive.ms,
    }
}
