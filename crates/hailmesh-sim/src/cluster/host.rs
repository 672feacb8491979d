//! One host: how it starts from its journal, how it crashes, and what a restart must give back.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use hailmesh_market::RideDetails;
use hailmesh_market::mail::MailStore;
use hailmesh_market::{
    Config, Input, Marketplace, Origin, RideId, RideView, Role, Update, Verdict, WorkOrder,
};
use hailmesh_types::PeerKey;
use hailmesh_wire::{RideState, Topic};

use super::{Arrival, Cluster, Name, REFUSAL_DELAY_MS, SeededBug, Storage, people};
use crate::checker::Journal;

/// How long after its return a host is still troubled by its crash, milliseconds.
const RECOVERY_MS: u64 = 1_000;

/// A node, its journal and its person.
pub struct Host {
    /// The side on which the node stands. `None`: a relay.
    pub role: Option<Role>,
    /// The configuration of the next start.
    pub config: Arc<Config>,
    /// The marketplace, while the host is up.
    pub market: Option<Box<Marketplace>>,
    /// What the host has written.
    pub journal: Journal,
    /// How the host writes, and how that fails.
    pub storage: Storage,
    /// The transport identity.
    pub peer: PeerKey,
    /// The topics to which the host listens.
    pub topics: BTreeSet<Topic>,
    /// What the node has told its user, over all runs.
    pub events: Vec<Update>,
    /// How often the node has given each verdict on gossip.
    pub verdicts: BTreeMap<Verdict, usize>,
    /// Proofs of work that the marketplace wants.
    pub work: Vec<WorkOrder>,
    /// How far the clock is ahead, milliseconds.
    pub skew_ms: i64,
    /// How often the host has started a marketplace.
    pub run: u64,
    /// Crashes so far.
    pub crashes: usize,
    /// The number of further outputs after which the host crashes.
    pub crash_after: Option<usize>,
    /// The driver has gone online since the last start.
    pub is_online: bool,
    /// The next start finds a journal that came from an older backup (P16.3).
    pub is_restored: bool,
    /// The next start is on a machine that is new to the journal.
    pub is_moved: bool,
    /// The offer that was published last.
    pub offer: Option<Arc<[u8]>>,
    /// The mail that a relay keeps.
    pub mail: Option<MailStore>,
    /// What the node showed just before a crash, when all of it was durable.
    pub(super) shown: Vec<RideView>,
    /// While the host is frozen, the inputs that wait for it.
    pub(super) waiting: Option<Vec<Input>>,
}

impl Host {
    /// Whether a marketplace runs.
    #[must_use]
    pub const fn is_up(&self) -> bool {
        self.market.is_some()
    }
}

impl Cluster {
    /// Adds a host that is down.
    pub fn add(&mut self, role: Option<Role>, config: impl Into<Arc<Config>>) -> Name {
        self.hosts.push(Host {
            role,
            config: config.into(),
            market: None,
            journal: Journal::default(),
            storage: Storage::default(),
            peer: PeerKey::from_bytes([0; 32]),
            topics: BTreeSet::new(),
            events: Vec::new(),
            verdicts: BTreeMap::new(),
            work: Vec::new(),
            skew_ms: 0,
            run: 0,
            crashes: 0,
            crash_after: None,
            is_online: false,
            is_restored: false,
            is_moved: false,
            offer: None,
            mail: None,
            shown: Vec::new(),
            waiting: None,
        });
        self.hosts.len() - 1
    }

    /// Starts a host from its journal and connects it to all others.
    pub fn start(&mut self, name: Name) {
        let (now, seed) = (self.time(name), self.seed);
        let host = &mut self.hosts[name];
        host.run += 1;
        host.is_online = false;
        // A relay that others have named keeps its key.
        let process = if host.mail.is_some() { 0 } else { host.crashes };
        let mut keys = people::keys(seed, name, host.role, process);
        keys.lost = std::mem::take(&mut host.is_restored) && self.bug != Some(SeededBug::KeepsLostKeys);
        keys.new_host = std::mem::take(&mut host.is_moved);
        let records = match self.bug {
            Some(bug) => bug.recovered(&host.journal.records),
            None => host.journal.records.clone(),
        };
        let (config, randomness) = (Arc::clone(&host.config), people::randomness(seed, name, host.run));
        let signatures = Arc::clone(&self.signatures);
        match Marketplace::recover_with(config, keys, randomness, records, now, signatures) {
            Ok(market) => host.market = Some(Box::new(market)),
            Err(error) => {
                return self.checker.violation("R", format!("host {name} does not recover: {error}"));
            }
        }
        self.note(|| format!("{name} starts"));
        self.check_recovered(name);
        self.restore_coop(name);
        self.learn_identity(name);
        self.drain(name);
        self.connect(name);
        self.check_receipts(name);
    }

    /// Connects a host to all others that are up.
    pub(super) fn connect(&mut self, name: Name) {
        let own = self.hosts[name].peer;
        for other in self.others(name) {
            if self.hosts[other].is_up() {
                let peer = self.hosts[other].peer;
                self.input(name, Input::PeerConnected { peer, origin: self.origin(other) });
                self.input(other, Input::PeerConnected { peer: own, origin: self.origin(name) });
                self.announce_mail(name, other);
                self.announce_mail(other, name);
                for topic in self.hosts[other].topics.clone() {
                    self.input(name, Input::PeerSubscribed { peer, topic });
                }
            }
        }
    }

    /// A host goes on under another key, so the others connect to it anew.
    pub(super) fn rename(&mut self, name: Name) {
        let before = self.hosts[name].peer;
        self.learn_identity(name);
        let peer = self.hosts[name].peer;
        for other in self.others(name) {
            self.input(other, Input::PeerGone { peer: before });
            self.input(other, Input::PeerConnected { peer, origin: self.origin(name) });
        }
    }

    pub(super) const fn origin(&self, name: Name) -> Origin {
        if self.has_addresses { Origin::Prefix((name as u64).to_le_bytes()) } else { Origin::Loopback }
    }

    fn learn_identity(&mut self, name: Name) {
        let now = self.time(name);
        let host = &mut self.hosts[name];
        if let Some(market) = host.market.as_ref() {
            host.peer = market.snapshot(now).peer;
        }
    }

    /// Crashes a host at once. Its journal stays.
    pub fn crash(&mut self, name: Name) {
        if !self.hosts[name].is_up() {
            return;
        }
        self.note(|| format!("{name} crashes"));
        let host = &mut self.hosts[name];
        host.crashes += 1;
        host.crash_after = None;
        if self.bug == Some(SeededBug::LosesLastBatch) {
            let mut records = std::mem::take(&mut host.journal.records);
            records.truncate(host.storage.before_last);
            host.journal = Journal::of(records);
        }
        let gone = host.peer;
        self.stop(name);
        let troubled_ms = self.now_ms + self.down_ms.unwrap_or(0) + RECOVERY_MS;
        self.network.crashed(self.now_ms, name, troubled_ms);
        for other in self.others(name) {
            self.input(other, Input::PeerGone { peer: gone });
        }
    }

    /// The marketplace of a host is gone. A new one begins with the journal.
    pub fn stop(&mut self, name: Name) {
        self.keep_coop(name);
        let host = &mut self.hosts[name];
        host.market = None;
        host.waiting = None;
        host.offer = None;
        host.storage.forget();
        host.topics.clear();
        let peer = host.peer;
        if let Some(down_ms) = self.down_ms {
            self.network.put(self.now_ms + down_ms, name, Arrival::Back);
        }
        // The requests that it has not answered break off.
        for (_, open) in self.exchanges.extract_if(.., |_, open| open.asked == name) {
            let failed = Arrival::Failed { run: open.run, ask: open.ask, peer };
            self.network.put(self.now_ms + REFUSAL_DELAY_MS, open.asker, failed);
        }
    }

    /// R: a restart gives back what the node showed of every agreement. A search after the
    /// agreement, and its outcome, are not kept (P11.2).
    fn check_recovered(&mut self, name: Name) {
        let before = std::mem::take(&mut self.hosts[name].shown);
        let now = if before.is_empty() { Vec::new() } else { self.rides(name) };
        let is_search = |ride: &RideView| ride.state == RideState::Requested || ride.no_match.is_some();
        for before in before.iter().filter(|ride| ride.agreement.is_some() && !is_search(ride)) {
            let after = now.iter().find(|ride| ride.ride == before.ride);
            if after.map(lasting) != Some(lasting(before)) {
                let what = format!("host {name} showed {before:?} and shows {after:?} after a restart");
                self.checker.violation("R", what);
            }
        }
    }

    /// S7: a host holds the receipt of every ride that binds it or did.
    pub(super) fn check_receipts(&mut self, name: Name) {
        if !self.hosts[name].is_up() {
            return;
        }
        let rides = self.rides(name);
        for ride in rides.iter().filter(|ride| ride.has_receipt) {
            self.check_receipt(name, ride.ride);
        }
        let live = self.hosts[name].journal.live();
        let mut bound = live.filter(|slot| slot.firm || slot.bound.role == Role::Rider);
        if bound.any(|slot| !rides.iter().any(|ride| ride.ride == slot.bound.ride)) {
            self.checker.violation("S7", format!("host {name} has forgotten a ride"));
        }
    }

    pub(super) fn check_receipt(&mut self, name: Name, ride: RideId) {
        match self.hosts[name].market.as_ref().map(|market| market.receipt(ride)) {
            Some(Some(file)) => self.checker.receipt(name, &file),
            Some(None) => self.checker.violation("S7", format!("host {name} is bound without a receipt")),
            None => {}
        }
    }
}

/// What a restart must not change about a ride: everything but the history, what the other side
/// told in passing, and what depends on the moment.
fn lasting(ride: &RideView) -> RideView {
    let mut ride = RideView {
        history: Vec::new(),
        no_match: None,
        choice: None,
        details: RideDetails::default(),
        ..ride.clone()
    };
    (ride.eta, ride.settle_ms, ride.asked) = (None, None, 0);
    (ride.seen_at, ride.sharing, ride.silent) = (None, false, false);
    (ride.cancel_fee, ride.late_at) = (None, None);
    ride
}
