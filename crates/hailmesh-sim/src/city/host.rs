//! One node of the city: a production marketplace with its journal, its clock and the
//! person it belongs to.

use std::collections::BTreeMap;
use std::sync::Arc;

use ed25519_dalek::SigningKey;
use hailmesh_market::admission::Stop;
use hailmesh_market::codes::Refusal;
use hailmesh_market::{
    Action, InboundId, Input, Keys, Marketplace, OutboundId, Output, Record, Response, RideId, RideView,
    Role, Update,
};
use hailmesh_types::PeerKey;
use hailmesh_wire::relays::{CHOSEN_RELAYS, RelayNeeds};
use hailmesh_wire::{RideState, Topic};

use super::clock::Clock;
use super::decoded;
use super::driver::DriverPerson;
use super::freeze::Freeze;
use super::host_faults::HostFaults;
use super::hostile::{AdmissionResults, Hostile};
use super::messages::{Arrival, Outgoing, OutgoingKind};
use super::people::TrueSum;
use super::rider::RiderPerson;
use super::shared::Shared;
use crate::checker::GRACE_MS;
use crate::draws::Draws;
use crate::effect_hash;

/// The number by which hosts know their relay.
pub(super) const RELAY_HOST: u32 = u32::MAX;
/// How long a host waits for an answer that does not come, milliseconds (P12).
pub(super) const EXCHANGE_TIMEOUT_MS: u64 = 10_000;
/// How often a rider in a mesh learns of drivers in further cells during a wide search, milliseconds.
const PEER_LIST_INTERVAL_MS: u64 = 5_000;
/// The most requests of others without an answer. Limits keep the number far below.
const EXCHANGES_MAX: usize = 256;

/// The person at a node.
pub(super) enum Person {
    Driver(Box<DriverPerson>),
    Rider(Box<RiderPerson>),
    Hostile(Hostile),
}

/// One node and its person.
pub(super) struct Host {
    pub(super) id: u32,
    /// Marketplaces so far. An answer to one does not reach the next.
    pub(super) run: u32,
    /// Processes so far.
    process: u32,
    pub(super) clock: Clock,
    pub(super) market: Option<Marketplace>,
    pub(super) journal: Vec<Record>,
    /// Topics that it has joined or left since the shard last looked.
    pub(super) joined: Vec<(Topic, bool)>,
    pub(super) topics: Vec<Topic>,
    pub(super) out: Vec<Outgoing>,
    pub(super) person: Person,
    pub(super) true_sums: BTreeMap<RideId, TrueSum>,
    /// When it next fails by itself.
    pub(super) crash_ms: u64,
    /// When it is back, while it is down.
    pub(super) back_ms: Option<u64>,
    /// When the shard is to look at it; `u64::MAX`: nothing is planned.
    pub(super) wake_ms: u64,
    pub(super) started_ms: u64,
    /// When its node last started, thawed or changed its transport key.
    pub(super) awake_ms: u64,
    pub(super) peer: PeerKey,
    /// Inputs and commands so far.
    pub(super) events: u64,
    pub(super) restarts: u32,
    /// What it made of the gossip of attackers since the shard last looked.
    pub(super) judged: AdmissionResults,
    /// In runs with a plan of faults.
    pub(super) host_faults: Option<Box<HostFaults>>,
    pub(super) freeze: Option<Box<Freeze>>,
    /// When the host may next get lists of drivers for a wide search.
    next_lists_ms: u64,
    /// What the engine was last told that its rides need.
    relay_needs: RelayNeeds,
    number: u32,
    /// Exchanges of others to be answered: which, and host, run and exchange of the asker.
    exchanges: Vec<(u64, (u32, u32, OutboundId))>,
    next_exchange: u64,
}

impl Host {
    pub(super) fn new(shared: &Shared, id: u32, person: Person, at_ms: u64) -> Self {
        let mut draws = Draws::of(shared.seed, 0xc10c, id.into(), 0);
        let settings = &shared.settings;
        let swing = |draws: &mut Draws, most: u32| i64::from(draws.between(0, 2 * most)) - i64::from(most);
        let clock = Clock {
            skew_ms: swing(&mut draws, settings.skew_ms),
            drift_ppm: swing(&mut draws, settings.drift_ppm),
            steady_ms: shared.calm_from().filter(|_| shared.options.everyday.is_some()),
        };
        let mut host = Self {
            id,
            run: 0,
            process: 0,
            clock,
            market: None,
            journal: Vec::new(),
            joined: Vec::new(),
            topics: Vec::new(),
            out: Vec::new(),
            person,
            true_sums: BTreeMap::new(),
            crash_ms: u64::MAX,
            back_ms: Some(at_ms),
            wake_ms: u64::MAX,
            started_ms: at_ms,
            awake_ms: at_ms,
            peer: PeerKey::from_bytes([0; 32]),
            events: 0,
            restarts: 0,
            judged: AdmissionResults::new(),
            host_faults: HostFaults::of(shared, id, at_ms),
            freeze: Freeze::after(shared, id, at_ms),
            next_lists_ms: 0,
            relay_needs: RelayNeeds::default(),
            number: 0,
            exchanges: Vec::new(),
            next_exchange: 0,
        };
        host.crash_ms = host.next_crash(shared, at_ms);
        host
    }

    pub(super) const fn role(&self) -> Role {
        match self.person {
            Person::Driver(_) | Person::Hostile(_) => Role::Driver,
            Person::Rider(_) => Role::Rider,
        }
    }

    /// Starts the node from its journal.
    pub(super) fn start(&mut self, shared: &Shared, at_ms: u64) {
        if self.host_faults.as_ref().is_some_and(|host_faults| host_faults.halted) {
            return self.rebuild(shared, at_ms);
        }
        self.run += 1;
        self.process += 1;
        if let Person::Hostile(_) = self.person {
            return self.hostile_starts(shared, at_ms);
        }
        let lost = self.host_faults.as_mut().is_some_and(|host_faults| {
            host_faults.starting = true;
            host_faults.restored
        });
        if self.recover(shared, at_ms, lost) {
            if let Some(host_faults) = self.host_faults.as_mut() {
                // Only now: had this start failed, the next one must see it again.
                host_faults.restored = false;
                host_faults.starting = false;
            }
            self.person_starts(shared, at_ms);
        }
    }

    /// Makes a marketplace from the journal. Returns false if that fails, or if its first records
    /// cannot be written.
    pub(super) fn recover(&mut self, shared: &Shared, at_ms: u64, lost: bool) -> bool {
        let seed_of = |what: &[u8], run: u32| {
            let mut hasher = blake3::Hasher::new();
            hasher.update(&shared.seed.to_le_bytes()).update(what);
            hasher.update(&self.id.to_le_bytes()).update(&run.to_le_bytes());
            *hasher.finalize().as_bytes()
        };
        let transport = match self.role() {
            // A driver's transport key is its shift key.
            Role::Driver => None,
            Role::Rider => {
                let key = SigningKey::from_bytes(&seed_of(b"transport", self.process));
                Some(PeerKey::from_bytes(key.verifying_key().to_bytes()))
            }
        };
        let keys = Keys {
            role: Some(self.role()),
            identity: SigningKey::from_bytes(&seed_of(b"identity", 0)),
            transport,
            lost,
            new_host: false,
        };
        let now = self.clock.reads(at_ms);
        let (config, signatures) = (Arc::clone(&shared.config), Arc::clone(&shared.signatures));
        let seed = seed_of(b"market", self.run);
        match Marketplace::recover_with(config, keys, seed, self.journal.clone(), now, signatures) {
            Ok(mut market) => {
                market.set_rules(shared.rules.rules(self.id).cloned().unwrap_or_default());
                if shared.has_taximeter(self.id) {
                    let mut preferences = market.preferences();
                    preferences.taximeter = true;
                    market.set_preferences(preferences);
                }
                market.set_own_periods(shared.periods.clone());
                market.set_path(shared.path(self.id));
                if shared.relays.len() > CHOSEN_RELAYS {
                    market.set_relay_groups(now, std::slice::from_ref(&shared.relays));
                }
                let travel = shared.travel(self.id);
                self.market = Some(market.with_travel_time(travel).with_offer_reader(decoded::read));
            }
            Err(error) => {
                let text = format!("host {} does not recover: {error}", self.id);
                self.say(at_ms, OutgoingKind::Violation("R", text));
                return false;
            }
        }
        self.drain(shared, at_ms);
        self.learn_identity(at_ms);
        self.recall_ends(at_ms);
        self.tell_address(shared, at_ms);
        self.market.is_some()
    }

    /// A ride may have ended just before a failure, without an event for the user. Now the user sees it.
    fn recall_ends(&mut self, at_ms: u64) {
        let Some(market) = self.market.as_ref().filter(|_| self.host_faults.is_some()) else { return };
        let rides = market.rides(self.clock.reads(at_ms));
        for view in rides.into_iter().filter(|view| !view.state.is_open()) {
            if let Some(agreement) = view.agreement {
                self.say(at_ms, OutgoingKind::Bound { role: view.role, agreement, live: false });
            }
        }
    }

    /// The node is gone at once; the journal stays.
    pub(super) fn crash(&mut self, shared: &Shared, at_ms: u64) {
        self.stop(at_ms);
        self.restarts += 1;
        let (least, most) = shared.settings.down_ms;
        let mut draws = Draws::of(shared.seed, 0xdead, self.id.into(), self.run.into());
        let back_ms = at_ms + u64::from(draws.between(least, most));
        self.back_ms = Some(shared.calm_from().map_or(back_ms, |calm| back_ms.min(calm.max(at_ms + 1))));
        self.crash_ms = self.next_crash(shared, at_ms);
        self.journal_after_crash(shared, at_ms);
    }

    /// The node is gone for good.
    pub(super) fn stop(&mut self, at_ms: u64) {
        if self.market.take().is_some() {
            self.abandon_exchanges(at_ms);
            let left = std::mem::take(&mut self.topics);
            for topic in &left {
                self.say(at_ms, OutgoingKind::Left(topic.clone()));
            }
            self.joined.extend(left.into_iter().map(|topic| (topic, false)));
            self.relay_needs = RelayNeeds::default();
            self.say(at_ms, OutgoingKind::Down);
        }
    }

    fn take_exchange(&mut self, exchange: InboundId) -> Option<(u32, u32, OutboundId)> {
        let place = self.exchanges.iter().position(|(open, _)| *open == exchange.0)?;
        let (_, asker) = self.exchanges.remove(place);
        if self.exchanges.is_empty() {
            self.exchanges = Vec::new();
        }
        Some(asker)
    }

    /// The requests of others stay without an answer.
    pub(super) fn abandon_exchanges(&mut self, at_ms: u64) {
        let exchanges = std::mem::take(&mut self.exchanges);
        for (_, (to, run, ask)) in exchanges {
            self.say(at_ms + EXCHANGE_TIMEOUT_MS, OutgoingKind::Fail { to, run, ask });
        }
    }

    fn next_crash(&self, shared: &Shared, at_ms: u64) -> u64 {
        let churn = shared.settings.churn_per_min;
        let all = shared.settings.restart_all_ms.filter(|all| *all > at_ms).unwrap_or(u64::MAX);
        if churn <= 0.0 {
            return all;
        }
        let mut draws = Draws::of(shared.seed, 0xfa11, self.id.into(), (self.run + self.restarts).into());
        // Exponential with this mean.
        let ms = -(1.0 - draws.unit()).ln() * 60_000.0 / churn;
        #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "clamped to a year")]
        let after = ms.clamp(1.0, 3e10) as u64;
        let next = all.min(at_ms + after);
        if shared.calm_from().is_some_and(|calm| next >= calm) { u64::MAX } else { next }
    }

    /// Tells the marketplace something, and does what it asks for.
    pub(super) fn input(&mut self, shared: &Shared, at_ms: u64, input: Input) {
        let now = self.clock.reads(at_ms);
        if let Some(market) = self.market.as_mut() {
            self.events += 1;
            market.handle_input(now, input);
            self.drain(shared, at_ms);
        }
    }

    /// A command of the person at this node; nothing when the node is down.
    pub(super) fn execute(
        &mut self,
        shared: &Shared,
        at_ms: u64,
        command: Action,
    ) -> Option<Result<Response, Refusal>> {
        let now = self.clock.reads(at_ms);
        self.events += 1;
        if self.host_faults.as_ref().is_some_and(|host_faults| host_faults.halted) {
            return None;
        }
        let answer = self.market.as_mut()?.execute(now, command);
        self.drain(shared, at_ms);
        Some(answer)
    }

    pub(super) fn ride(&self, at_ms: u64, ride: RideId) -> Option<RideView> {
        self.market.as_ref()?.ride_without_actions(ride, self.clock.reads(at_ms))
    }

    /// When the marketplace wants to be woken, in time of the city.
    pub(super) fn timer_ms(&self) -> Option<u64> {
        let (at, _) = self.market.as_ref()?.poll_timeout()?;
        Some(self.clock.when(at))
    }

    pub(super) fn say(&mut self, at_ms: u64, what: OutgoingKind) {
        self.number += 1;
        self.out.push(Outgoing { at_ms, from: self.id, number: self.number, what });
    }

    /// Something has reached the host.
    pub(super) fn arrive(&mut self, shared: &Shared, at_ms: u64, arrival: Arrival) {
        if let Person::Hostile(_) = self.person {
            return self.hostile_hears(at_ms, arrival);
        }
        if self.is_frozen() {
            return self.arrive_frozen(at_ms, arrival);
        }
        let is_up = self.market.is_some();
        if let Some(host_faults) = self.host_faults.as_mut() {
            match &arrival {
                Arrival::Connected { peer, host } => host_faults.connected(*peer, *host),
                Arrival::Gone { peer } => host_faults.gone(peer),
                _ => {}
            }
        }
        match arrival {
            Arrival::Remark { from, remark } => self.hear(shared, at_ms, from, remark),
            Arrival::Request { from, run, ask, .. } if !is_up => {
                self.say(at_ms + EXCHANGE_TIMEOUT_MS, OutgoingKind::Fail { to: from, run, ask });
            }
            _ if !is_up => {}
            Arrival::Gossip(message) => {
                let input = message.input_of(shared, self.id);
                let before = shared.hostile(message.from).and_then(|_| self.stopped());
                let limited = self.limited_offers(shared);
                self.input(shared, at_ms, input);
                // The model delivers all offers of a gap at once, where a real node would get only the last.
                let back_ms = || {
                    shared.signal_since_ms(self.id, at_ms).max(shared.signal_since_ms(message.from, at_ms))
                };
                if self.limited_offers(shared) > limited && back_ms().saturating_add(GRACE_MS) <= at_ms {
                    self.say(
                        at_ms,
                        OutgoingKind::Defended(format!("drops an offer of host {} at a limit", message.from)),
                    );
                }
                self.note_hostile(shared, at_ms, &message, before);
            }
            Arrival::Connected { peer, host } => self.on_connected(shared, at_ms, peer, host),
            Arrival::Gone { peer } => self.input(shared, at_ms, Input::PeerGone { peer }),
            Arrival::Subscribed { peer, topic } => {
                self.input(shared, at_ms, Input::PeerSubscribed { peer, topic });
            }
            Arrival::Request { from, peer, run, ask, frame } => {
                self.note_read(shared, at_ms, from, &frame);
                self.note_sender(from, &frame);
                self.next_exchange += 1;
                let exchange = self.next_exchange;
                if self.exchanges.len() < EXCHANGES_MAX {
                    self.exchanges.push((exchange, (from, run, ask)));
                    let exchange = InboundId(exchange);
                    self.input(shared, at_ms, Input::Request { exchange, peer, frame });
                } else {
                    self.say(at_ms, OutgoingKind::Fail { to: from, run, ask });
                }
            }
            Arrival::Response { from, run, ask, peer, frame } => {
                if run == self.run {
                    self.note_read(shared, at_ms, from, &frame);
                    self.input(shared, at_ms, Input::Response { ask, peer, frame });
                }
            }
            Arrival::Failed { run, ask, peer } => {
                if run == self.run {
                    self.input(shared, at_ms, Input::SendFailed { ask, peer });
                }
            }
        }
    }

    /// How many offers a ban or a limit has stopped, in a run with the checks of service.
    fn limited_offers(&self, shared: &Shared) -> Option<u64> {
        use Stop::{AuthorRate, Banned, Full, PeerRate, PoolRate, Share, VerificationRate};
        let stats = self.market.as_ref().filter(|_| shared.options.checks_service)?.admission_stats();
        Some(
            [Banned, PeerRate, AuthorRate, PoolRate, VerificationRate, Share, Full]
                .map(|stop| stats.count(stop))
                .iter()
                .sum(),
        )
    }

    /// Does what the marketplace asks for, until it asks for nothing more. A journal in
    /// memory is durable at once.
    fn drain(&mut self, shared: &Shared, at_ms: u64) {
        let mut events = Vec::new();
        let mut is_kept = true;
        while let Some(output) =
            self.market.as_mut().and_then(|market| effect_hash::poll(market, self.id as usize, at_ms))
        {
            match output {
                Output::Persist(records) => {
                    for record in &records {
                        if let Record::Evidence { accused, bytes, .. } = record {
                            let (accused, bytes) = (*accused, Arc::clone(bytes));
                            self.say(at_ms, OutgoingKind::Exposed { accused, bytes });
                        }
                    }
                    self.note_change(at_ms, &records);
                    is_kept = self.keep(shared, at_ms, records);
                    if !is_kept {
                        break;
                    }
                }
                Output::Publish { topic, bytes } => {
                    if let Some(host_faults) = self.host_faults.as_mut() {
                        host_faults.published(&bytes);
                    }
                    self.say(at_ms, OutgoingKind::Publish { topic, bytes });
                }
                Output::Dial { peer, addrs } => {
                    self.pass_hint(at_ms, peer, &addrs);
                    self.say(at_ms, OutgoingKind::Dial(peer));
                }
                Output::Send { ask, peer, frame, addrs } => {
                    let run = self.run;
                    self.check_private(shared, at_ms, &frame);
                    self.pass_hint(at_ms, peer, &addrs);
                    self.say(at_ms, OutgoingKind::Send { to: peer, run, ask, frame });
                }
                Output::Reply { exchange, frame } => {
                    if let Some((to, run, ask)) = self.take_exchange(exchange) {
                        self.say(at_ms, OutgoingKind::Reply { to, run, ask, frame });
                    }
                }
                Output::Subscribe(topic) => {
                    if !self.topics.contains(&topic) {
                        self.say(at_ms, OutgoingKind::Joined(topic.clone()));
                        self.topics.push(topic.clone());
                        self.joined.push((topic, true));
                    }
                }
                Output::Unsubscribe(topic) => {
                    self.topics.retain(|joined| *joined != topic);
                    // Most nodes listen wide when they start, and never again.
                    if self.topics.len() * 2 <= self.topics.capacity() {
                        self.topics.shrink_to_fit();
                    }
                    self.say(at_ms, OutgoingKind::Left(topic.clone()));
                    self.joined.push((topic, false));
                }
                Output::Notify(event) => events.push(event),
                Output::Score { .. } if shared.options.checks_service => {
                    self.say(at_ms, OutgoingKind::Defended("blames a peer".to_owned()))
                }
                Output::Judge { .. } | Output::Score { .. } | Output::Work(_) => {}
            }
        }
        if let Some(host_faults) = self.host_faults.as_mut().filter(|_| !is_kept) {
            // The person still hears these events, but cannot act on them.
            host_faults.halted = true;
        }
        if at_ms >= self.next_lists_ms
            && !shared.has_relay(self.id)
            && self.market.as_ref().is_some_and(Marketplace::seeks_far_cars)
        {
            self.next_lists_ms = at_ms + PEER_LIST_INTERVAL_MS;
            self.say(at_ms, OutgoingKind::SeeksFarCars);
        }
        if let Some(needs) =
            self.market.as_ref().map(Marketplace::relay_needs).filter(|it| *it != self.relay_needs)
        {
            self.relay_needs.clone_from(&needs);
            self.say(at_ms, OutgoingKind::NeedsRelays(needs));
        }
        for event in events {
            self.on_event(shared, at_ms, event);
        }
        if !is_kept {
            self.store_failed(shared, at_ms);
        }
    }

    fn on_event(&mut self, shared: &Shared, at_ms: u64, event: Update) {
        let changed = event.ride();
        match event {
            Update::Ride { ride, role, state, .. } => {
                self.note_binding(shared, at_ms, ride, role, state);
                match &self.person {
                    Person::Driver(_) => self.driver_hears(shared, at_ms, ride, state),
                    Person::Rider(_) => self.rider_hears(shared, at_ms, ride, state),
                    Person::Hostile(_) => {}
                }
            }
            Update::Asked { ride, .. } => {
                if let Person::Driver(_) = &self.person {
                    self.driver_is_asked(shared, at_ms, ride);
                }
            }
            Update::FareDisputed { ride, total, .. } => {
                self.note_bill(total);
                self.answer_drivers_word(shared, at_ms, ride);
            }
            Update::KeyReplaced { .. } => self.follow_key(shared, at_ms),
            Update::Cloned { .. } => {
                let text = format!("host {} believes that it was copied", self.id);
                self.say(at_ms, OutgoingKind::Violation("S6", text));
            }
            Update::Seen { ride } => self.answer_drivers_word(shared, at_ms, ride),
            _ => {}
        }
        changed.and_then(|ride| self.settle_sum(shared, at_ms, ride));
    }

    /// Tells the checker which agreement this host is bound to.
    fn note_binding(&mut self, shared: &Shared, at_ms: u64, ride: RideId, role: Role, state: RideState) {
        let agreement = match &self.market {
            Some(market) if state.is_open() && state != RideState::Requested => market.agreement_of(ride),
            _ => None,
        };
        let view = agreement.is_none().then(|| self.ride(at_ms, ride)).flatten();
        let Some(agreement) = agreement.or_else(|| view.as_ref()?.agreement) else { return };
        if shared.options.has_next_rides
            && role == Role::Driver
            && matches!(state, RideState::Firm | RideState::InProgress)
        {
            self.note_passenger(at_ms);
        }
        let live = match state {
            RideState::Firm | RideState::Committed => true,
            RideState::EnRoute | RideState::Arrived | RideState::InProgress => return,
            _ => false,
        };
        if state == RideState::Firm && shared.settings.verify_receipts {
            self.verify_receipt(shared, at_ms, ride);
        }
        self.say(at_ms, OutgoingKind::Bound { role, agreement, live });
        // A rider's ended ride may show an earlier car, in place of the one that it has just left.
        let ended = view.filter(|_| role == Role::Rider && !live);
        for car in
            ended.into_iter().flat_map(|view| view.details.other_cars).filter(|car| car.state.is_over())
        {
            self.say(at_ms, OutgoingKind::Bound { role, agreement: car.agreement, live });
        }
    }

    /// An agreement carries both signatures, and a stranger can check them.
    fn verify_receipt(&mut self, shared: &Shared, at_ms: u64, ride: RideId) {
        let Some(bytes) = self.market.as_ref().and_then(|market| market.receipt(ride)) else {
            let text = format!("host {} is firm without a receipt", self.id);
            return self.say(at_ms, OutgoingKind::Violation("S7", text));
        };
        if let Err(error) = shared.check_receipt(&bytes) {
            let text = format!("the receipt of host {} does not verify: {error}", self.id);
            self.say(at_ms, OutgoingKind::Violation("S7", text));
        }
    }

    pub(super) fn learn_identity(&mut self, at_ms: u64) {
        let now = self.clock.reads(at_ms);
        let Some(market) = self.market.as_ref() else { return };
        let peer = market.snapshot(now).peer;
        self.awake_ms = at_ms;
        self.peer = peer;
        self.say(at_ms, OutgoingKind::Identity(peer));
    }
}
