//! What the engine notes in a run with a plan of faults: which frames were lost or late, which
//! hosts can find each other, and whether both sides of every agreement agree at the end.

use std::collections::{BTreeMap, BTreeSet};

use hailmesh_market::OutboundId;
use hailmesh_market::admission::Stop;
use hailmesh_types::PeerKey;

use super::Engine;
use crate::checker::{Journal, Parties, Settled, settled};
use crate::city::fault::FaultCounts;
use crate::city::host::{EXCHANGE_TIMEOUT_MS, Host, Person};
use crate::city::link::is_cut;
use crate::city::messages::Arrival;
use crate::city::rider::Phase;
use crate::city::shard::Shard;

/// Drift from which on a clock counts as wrong, parts per million.
const DRIFT_THRESHOLD_PPM: u64 = 5_000;

/// Kept between windows.
#[derive(Default)]
pub(super) struct FaultLog {
    pub(super) counts: FaultCounts,
    /// When an exchange began: it is over [`EXCHANGE_TIMEOUT_MS`] later.
    asked: BTreeMap<(u32, u32, OutboundId), u64>,
    /// Where every host is reached.
    addresses: BTreeMap<u32, u32>,
    /// Addresses of peers that hosts have heard or seen.
    known: BTreeMap<(u32, PeerKey), BTreeSet<u32>>,
    /// Peers that hosts tried to reach without a connection.
    tried: BTreeSet<(u32, PeerKey)>,
    /// When the last frame from one host reaches another.
    last: BTreeMap<(u32, u32), u64>,
    /// When two hosts were last connected, the lower number first.
    since: BTreeMap<(u32, u32), u64>,
}

impl Engine {
    /// A host sends this frame. In runs with a plan of faults every host is honest.
    pub(super) fn overheard(&mut self, frame: &[u8]) {
        if self.fault_log.is_some() {
            self.checker.overheard(frame);
        }
    }

    /// A host is reached here from now on.
    pub(super) fn moved(&mut self, host: u32, address: u32) {
        if let Some(log) = self.fault_log.as_mut() {
            log.addresses.insert(host, address);
        }
    }

    /// A host has heard where a peer is reached.
    pub(super) fn hinted(&mut self, host: u32, peer: PeerKey, addresses: Vec<u32>) {
        if let Some(log) = self.fault_log.as_mut() {
            log.known.entry((host, peer)).or_default().extend(addresses);
        }
    }

    /// Two hosts are connected: each sees where the other is.
    pub(super) fn met(&mut self, at_ms: u64, left: u32, right: u32) {
        let peers = (self.peer(left), self.peer(right));
        let Some(log) = self.fault_log.as_mut() else { return };
        log.since.insert((left.min(right), left.max(right)), at_ms);
        for (here, there, peer) in [(left, right, peers.1), (right, left, peers.0)] {
            if let Some(address) = log.addresses.get(&there) {
                log.known.entry((here, peer)).or_default().insert(*address);
            }
        }
    }

    /// Whether a host knows under which name and where another is reached now.
    fn knows(&self, from: u32, to: u32) -> bool {
        let Some(log) = self.fault_log.as_ref() else { return true };
        let address = log.addresses.get(&to);
        let known = log.known.get(&(from, self.peer(to)));
        address.is_some_and(|address| known.is_some_and(|known| known.contains(address)))
    }

    pub(super) fn are_connected(&self, left: u32, right: u32) -> bool {
        self.connected.get(&left).is_some_and(|peers| peers.contains(&right))
    }

    /// Whether one host can reach another, if need be by dialling it. A connection needs a network
    /// that works both ways, a host that knows the address, and a host at that address.
    pub(super) fn can_dial(&self, from: u32, to: u32, at_ms: u64) -> bool {
        if self.down.contains(&to) || self.shared.signal_wait_ms([from, to], at_ms).is_none() {
            return false;
        }
        if self.fault_log.is_none() || self.are_connected(from, to) {
            return true;
        }
        // A relay finds each of its phones (P15.8).
        if !self.shared.options.is_relayed && !self.knows(from, to) {
            return false;
        }
        let cut = |from, to| is_cut(&self.shared.settings, self.shared.seed, from, to, at_ms);
        !cut(from, to) && !cut(to, from)
    }

    /// A host wants to be connected to another.
    pub(super) fn dial(&mut self, shards: &mut [Shard], at_ms: u64, from: u32, to: PeerKey) {
        if let Some(log) = self.fault_log.as_mut() {
            log.tried.insert((from, to));
        }
        let Some(host) = self.identities.get(&to).copied() else { return };
        if self.can_dial(from, host, at_ms) {
            self.connect(shards, at_ms, from, host);
        }
    }

    /// A host has a new transport identity. Its connections end, because they belong to the old one,
    /// and no peer reaches it under the old one.
    pub(super) fn renamed(&mut self, shards: &mut [Shard], at_ms: u64, host: u32, peer: PeerKey) {
        let Some(old) = self.peers.get(&host).copied().filter(|old| *old != peer) else { return };
        let others: Vec<u32> = self.connected.get(&host).into_iter().flatten().copied().collect();
        for other in others {
            let gone = Arrival::Gone { peer: self.peer(other) };
            self.deliver(shards, at_ms + self.length_ms, host, gone);
        }
        self.gone(shards, at_ms, host);
        self.identities.remove(&old);
    }

    /// Counts what the network did to a frame.
    pub(super) fn sent(&mut self, from: u32, to: u32, at_ms: u64, cut: bool, arrivals: &[Option<u64>]) {
        let both = cut && is_cut(&self.shared.settings, self.shared.seed, to, from, at_ms);
        let Some(log) = self.fault_log.as_mut() else { return };
        if cut {
            log.counts.cut += u64::from(both);
            log.counts.cut_one_way += u64::from(!both);
            return;
        }
        log.counts.lost += u64::from(arrivals[0].is_none());
        log.counts.doubled += u64::from(arrivals.iter().flatten().count() > 1);
        let last = log.last.entry((from, to)).or_default();
        for arrives in arrivals.iter().flatten() {
            log.counts.overtaken += u64::from(*arrives < *last);
            *last = (*last).max(*arrives);
        }
    }

    pub(super) fn was_late(&mut self, late_ms: u32) {
        if let Some(log) = self.fault_log.as_mut() {
            log.counts.late += u64::from(late_ms > 0);
        }
    }

    /// An exchange begins.
    pub(super) fn asked(&mut self, from: u32, run: u32, ask: OutboundId, at_ms: u64) {
        if let Some(log) = self.fault_log.as_mut() {
            log.asked.insert((from, run, ask), at_ms);
        }
    }

    /// When the asker gave up, if the answer arrives after that.
    pub(super) fn too_late(&mut self, to: u32, run: u32, ask: OutboundId, arrives_ms: u64) -> Option<u64> {
        let log = self.fault_log.as_mut()?;
        let over_ms = log.asked.remove(&(to, run, ask))? + EXCHANGE_TIMEOUT_MS;
        let late = arrives_ms > over_ms;
        log.counts.timed_out += u64::from(late);
        late.then_some(over_ms)
    }

    /// Since when the two sides of an agreement can reach each other, if they can.
    ///
    /// A rider knows its driver by the key of their agreement. That key names a process until the driver replaces it.
    /// A driver knows the rider's process only after it has heard from it: then the journal names it, and the driver
    /// dials it. Two hosts that could not find each other may have met by chance just before the end.
    pub(super) fn reach(&self, pair: &Parties) -> Option<u64> {
        let log = self.fault_log.as_ref()?;
        let (driver, rider) = (pair.driver, pair.rider);
        let present = self.peer(rider);
        let follows = pair.followed == Some(present) || log.tried.contains(&(driver, present));
        let is_named = self.peer(driver) == pair.key.to_peer_key();
        let since = log.since.get(&(driver.min(rider), driver.max(rider)));
        let finds = (is_named && self.knows(rider, driver)) || (follows && self.knows(driver, rider));
        finds.then(|| since.copied().unwrap_or(0))
    }

    /// The end of a run: both sides of every agreement must agree (L1).
    pub(super) fn settle(&mut self, shards: &[Shard]) -> (Settled, FaultCounts) {
        let Some(log) = self.fault_log.as_ref() else { return (Settled::default(), FaultCounts::default()) };
        let mut counts = log.counts;
        for host in shards.iter().flat_map(Shard::hosts) {
            counts.drifting += u64::from(host.clock.drift_ppm.unsigned_abs() > DRIFT_THRESHOLD_PPM);
            if let Some(market) = host.market.as_ref() {
                counts.capped += market.admission_stats().count(Stop::Full);
            }
            if let Some(host_faults) = host.host_faults.as_ref() {
                counts.add(&host_faults.counts);
            }
        }
        let (mut journals, mut lost) = (BTreeMap::new(), BTreeSet::new());
        let mut absent = BTreeSet::new();
        self.checker.now_ms = self.end_ms;
        for host in shards.iter().flat_map(Shard::hosts) {
            let Some(host_faults) = host.host_faults.as_ref() else { continue };
            let has_left = matches!(&host.person, Person::Rider(rider) if rider.mood == Phase::Gone);
            if has_left || self.shared.signal_since_ms(host.id, self.end_ms) > self.end_ms {
                absent.insert(host.id);
            } else if host.market.is_none() {
                self.checker.violation("L1", format!("host {} has not come back", host.id));
            }
            lost.extend(&host_faults.lost);
            journals.insert(host.id, journal_of(host));
        }
        let is_present = |host| !absent.contains(&host);
        let reach =
            |pair: &Parties| self.reach(pair).filter(|_| is_present(pair.driver) && is_present(pair.rider));
        let times = (self.shared.calm_from().unwrap_or(0), self.end_ms);
        let (settled, violations) = settled(&journals, &lost, times, &reach);
        for violation in violations {
            self.checker.violation(violation.property, violation.what);
        }
        (settled, counts)
    }
}

/// What a host has written, with the time of each write. It is empty without a plan of faults.
pub(super) fn journal_of(host: &Host) -> Journal {
    let (mut journal, mut from) = (Journal::default(), 0);
    for (until, at_ms) in host.host_faults.iter().flat_map(|faults| &faults.batches) {
        host.journal[from..*until].iter().for_each(|record| journal.read(*at_ms, record));
        from = *until;
    }
    journal
}
