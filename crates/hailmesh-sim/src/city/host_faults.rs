//! Faults of a host beside crashes: a disk that fails, a journal from an older backup, a clock
//! that jumps, a new address. A node that survives does what a process of `hailmesh-node` does.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use hailmesh_market::{Input, Origin, Output, Record};
use hailmesh_types::{PeerKey, PublicKey};
use hailmesh_wire::Address;

use super::fault::{DAY_MS, FaultCounts};
use super::host::Host;
use super::messages::OutgoingKind;
use super::shared::Shared;
use crate::cluster::SeededBug;
use crate::draws::Draws;

/// Pause between two attempts to go on after the disk has failed, milliseconds.
const RETRY_DELAY_MS: u64 = 1_000;
/// The most pauses for which a disk fails.
const RETRIES_MAX: u32 = 8;
/// A clock that jumped is put right after this time, milliseconds.
const JUMP_DURATION_MS: (u32, u32) = (1_000, 60_000);
/// Share of the failed batches that are durable all the same, and of the nodes that die of a failure.
const DURABLE_SHARE: f64 = 0.5;
const FATAL_SHARE: f64 = 0.3;

/// A clock that jumps and is put right.
#[derive(Clone, Copy)]
struct Jump {
    at_ms: u64,
    by_ms: i64,
    /// When the clock is put right, as long as it is right.
    back_ms: Option<u64>,
}

/// The faults of a host, and what its process knows beside the marketplace.
#[derive(Default)]
pub(super) struct HostFaults {
    /// Length of the journal after each batch, and when that was.
    pub(super) batches: Vec<(usize, u64)>,
    /// Keys of a journal that came from an older backup.
    pub(super) lost: BTreeSet<PublicKey>,
    pub(super) counts: FaultCounts,
    /// The process lives though its marketplace is gone.
    pub(super) halted: bool,
    /// The next start finds a journal and a start mark that do not belong together.
    pub(super) restored: bool,
    /// The process is about to start: if it cannot, it ends.
    pub(super) starting: bool,
    /// Where it is reached: a new number is a new address.
    address: u32,
    commits: u64,
    peers: BTreeMap<PeerKey, u32>,
    offer_out: Option<Arc<[u8]>>,
    jump: Option<Jump>,
}

impl HostFaults {
    /// The faults of a host; none in a run without a plan.
    pub(super) fn of(shared: &Shared, id: u32, at_ms: u64) -> Option<Box<Self>> {
        let faults = shared.settings.faults.as_ref()?;
        let mut draws = Draws::of(shared.seed, 0x10b5, id.into(), 0);
        let span = u32::try_from(faults.until_ms.saturating_sub(at_ms)).unwrap_or(u32::MAX);
        let jump = draws.chance(faults.jumps).then(|| {
            let at_ms = at_ms + u64::from(draws.between(0, span));
            let by_ms = if draws.chance(0.5) { DAY_MS } else { -DAY_MS };
            let back_ms = Some(at_ms + u64::from(draws.between(JUMP_DURATION_MS.0, JUMP_DURATION_MS.1)));
            Jump { at_ms, by_ms, back_ms: back_ms.map(|back| back.min(faults.until_ms)) }
        });
        Some(Box::new(Self { jump: jump.filter(|jump| jump.at_ms < faults.until_ms), ..Self::default() }))
    }

    pub(super) fn connected(&mut self, peer: PeerKey, host: u32) {
        self.peers.insert(peer, host);
    }

    pub(super) fn gone(&mut self, peer: &PeerKey) {
        self.peers.remove(peer);
    }

    pub(super) fn published(&mut self, bytes: &Arc<[u8]>) {
        self.offer_out = Some(Arc::clone(bytes));
    }

    /// The process is gone, and with it what it knew.
    pub(super) fn died(&mut self) {
        self.peers.clear();
        self.offer_out = None;
        self.halted = false;
        self.starting = false;
    }
}

impl Host {
    /// When the next fault of this host happens, or its return.
    pub(super) fn fate_ms(&self) -> u64 {
        if self.is_frozen() {
            return self.freeze_ms();
        }
        self.back_ms.unwrap_or(self.crash_ms).min(self.jump_ms()).min(self.freeze_ms())
    }

    fn jump_ms(&self) -> u64 {
        self.host_faults.as_ref().and_then(|host_faults| host_faults.jump).map_or(u64::MAX, |jump| jump.at_ms)
    }

    /// The next fault happens, or the host returns.
    pub(super) fn meet_fate(&mut self, shared: &Shared, at_ms: u64) {
        if self.freeze_ms() <= at_ms {
            self.freeze_or_thaw(shared, at_ms);
        } else if self.jump_ms() <= at_ms {
            self.jump(shared, at_ms);
        } else if self.back_ms.take().is_some() {
            self.start(shared, at_ms);
        } else {
            self.crash(shared, at_ms);
        }
    }

    fn jump(&mut self, shared: &Shared, at_ms: u64) {
        let Some(host_faults) = self.host_faults.as_mut() else { return };
        let Some(jump) = host_faults.jump.take() else { return };
        // A clock does not jump between the restoring of a journal and the next start.
        if host_faults.restored && jump.back_ms.is_some() {
            return;
        }
        host_faults.jump =
            jump.back_ms.map(|back| Jump { at_ms: back.max(at_ms + 1), by_ms: -jump.by_ms, back_ms: None });
        if jump.by_ms > 0 {
            host_faults.counts.jumps_ahead += 1;
        } else {
            host_faults.counts.jumps_back += 1;
        }
        self.clock.skew_ms += jump.by_ms;
        // After a jump ahead timers are due early. After a jump back they would be due in a day, so
        // that the node starts again from its journal.
        if jump.by_ms < 0 && self.market.take().is_some() {
            self.abandon_exchanges(at_ms);
            self.rebuild(shared, at_ms);
        }
    }

    /// Makes a batch durable. Returns false if the disk fails: then nothing that depends on the batch
    /// may happen.
    pub(super) fn keep(&mut self, shared: &Shared, at_ms: u64, records: Vec<Record>) -> bool {
        let (Some(host_faults), Some(faults)) = (self.host_faults.as_mut(), shared.settings.faults.as_ref())
        else {
            // Without restarts no node reads its journal again.
            if shared.settings.has_restarts() {
                self.journal.extend(records);
            }
            return true;
        };
        host_faults.commits += 1;
        let mut draws = Draws::of(shared.seed, 0xd15c, self.id.into(), host_faults.commits);
        let fails = at_ms < faults.until_ms && draws.chance(faults.disk);
        let kept = !fails || draws.chance(DURABLE_SHARE);
        if kept {
            self.journal.extend(records);
            host_faults.batches.push((self.journal.len(), at_ms));
            host_faults.counts.kept_unsaid += u64::from(fails);
        } else {
            host_faults.counts.unkept += 1;
        }
        !fails || faults.bug == Some(SeededBug::IgnoresFailure)
    }

    /// The disk has failed. The marketplace in memory is ahead of the journal, and is dropped.
    pub(super) fn store_failed(&mut self, shared: &Shared, at_ms: u64) {
        let until = shared.settings.faults.as_ref().map_or(at_ms, |faults| faults.until_ms);
        let Some(host_faults) = self.host_faults.as_mut() else { return };
        let mut draws = Draws::of(shared.seed, 0xd1ed, self.id.into(), host_faults.commits);
        if host_faults.starting || draws.chance(FATAL_SHARE) {
            return self.crash(shared, at_ms);
        }
        host_faults.halted = true;
        let sent = host_faults.offer_out.take();
        let now = self.clock.reads(at_ms);
        let last =
            self.market.as_mut().zip(sent).and_then(|(market, sent)| market.final_withdrawal(now, &sent));
        if let Some(Output::Publish { topic, bytes }) = last {
            self.say(at_ms, OutgoingKind::Publish { topic, bytes });
        }
        self.market = None;
        self.abandon_exchanges(at_ms);
        let pauses = u64::from(draws.between(1, RETRIES_MAX));
        self.back_ms = Some((at_ms + pauses * RETRY_DELAY_MS).min(until.max(at_ms + 1)));
    }

    /// A process that lives starts again from its journal, under the same keys.
    pub(super) fn rebuild(&mut self, shared: &Shared, at_ms: u64) {
        let left = std::mem::take(&mut self.topics);
        if let Some(host_faults) = self.host_faults.as_mut() {
            host_faults.halted = false;
        }
        self.run += 1;
        if !self.recover(shared, at_ms, false) {
            self.topics = left;
            return;
        }
        let peers: Vec<(PeerKey, u32)> = self.host_faults.as_ref().map_or_default(|host_faults| {
            host_faults.peers.iter().map(|(peer, host)| (*peer, *host)).collect()
        });
        for (peer, host) in peers {
            self.on_connected(shared, at_ms, peer, host);
        }
        self.person_starts(shared, at_ms);
        for topic in left {
            if !self.topics.contains(&topic) {
                self.say(at_ms, OutgoingKind::Left(topic.clone()));
                self.joined.push((topic, false));
            }
        }
    }

    /// The node learns where it is reached, and tells others with its next offer.
    pub(super) fn tell_address(&mut self, shared: &Shared, at_ms: u64) {
        if let Some(host_faults) = &self.host_faults {
            self.say(at_ms, OutgoingKind::Moved(host_faults.address));
        }
        self.give_address(shared, at_ms);
    }

    /// The node has a new key, which needs its address again.
    pub(super) fn follow_key(&mut self, shared: &Shared, at_ms: u64) {
        self.learn_identity(at_ms);
        self.give_address(shared, at_ms);
    }

    fn give_address(&mut self, shared: &Shared, at_ms: u64) {
        let address = match &self.host_faults {
            Some(host_faults) => Address::new(host_faults.address.to_be_bytes()).ok(),
            // Among attackers it matters who shares an address.
            None => (!shared.attackers.is_empty()).then(|| address_of(self.id)),
        };
        if let Some(address) = address {
            self.input(shared, at_ms, Input::Addresses(vec![address]));
        }
    }

    /// Where a peer may be reached, as an offer or a CONFIRM said.
    pub(super) fn pass_hint(&mut self, at_ms: u64, peer: PeerKey, addrs: &[Address]) {
        if self.host_faults.is_none() || addrs.is_empty() {
            return;
        }
        let numbers = addrs.iter().filter_map(|address| address.as_bytes().try_into().ok());
        let numbers = numbers.map(u32::from_be_bytes).collect();
        self.say(at_ms, OutgoingKind::Hint(peer, numbers));
    }

    /// What a crash leaves of the journal, by the plan of the run.
    pub(super) fn journal_after_crash(&mut self, shared: &Shared, at_ms: u64) {
        let Some(faults) = shared.settings.faults.as_ref() else { return };
        let Some(host_faults) = self.host_faults.as_mut() else { return };
        host_faults.counts.crashes += 1;
        host_faults.died();
        let mut moving = Draws::of(shared.seed, 0x307e, self.id.into(), self.run.into());
        if moving.chance(faults.moves) {
            host_faults.address += 1;
            host_faults.counts.moved += 1;
        }
        let mut draws = Draws::of(shared.seed, 0xbac2, self.id.into(), self.run.into());
        let all = u32::try_from(host_faults.batches.len()).unwrap_or(u32::MAX);
        // A node that restores a journal while its clock is a day behind forgets certificates that
        // are still valid. Two faults at once are not promised (docs/guarantees.md).
        let is_wrong = host_faults.jump.is_some_and(|jump| jump.back_ms.is_none());
        let kept = if all > 0 && !is_wrong && draws.chance(faults.backups) {
            // Half of the backups are recent.
            let oldest = if draws.chance(0.5) { all.saturating_sub(8) } else { 0 };
            host_faults.counts.backups += 1;
            host_faults.restored = faults.bug != Some(SeededBug::KeepsLostKeys);
            draws.between(oldest, all - 1)
        } else if faults.bug == Some(SeededBug::LosesLastBatch) {
            all.saturating_sub(1)
        } else {
            return;
        };
        if host_faults.restored {
            let keys = self.journal.iter().filter_map(|record| match record {
                Record::Key(key) => Some(key.key),
                _ => None,
            });
            host_faults.lost.extend(keys);
        }
        host_faults.batches.truncate(kept as usize);
        let length = host_faults.batches.last().map_or(0, |(length, _)| *length);
        self.journal.truncate(length);
        if self.host_faults.as_ref().is_some_and(|host_faults| host_faults.restored) {
            self.forget_orders();
            self.say(at_ms, OutgoingKind::Forgot);
        }
    }
}

/// Where a host's connections come from, as others see it.
pub(super) const fn origin_of(host: u32) -> Origin {
    let [a, b, c, d] = host.to_be_bytes();
    Origin::Prefix([100, a, b, c, d, 0, 0, 0])
}

/// `/ip4/…/tcp/1`, another one for each host.
pub(super) fn address_of(host: u32) -> Address {
    let [_, b, c, d] = host.to_be_bytes();
    Address::new([4, 100, b, c, d, 6, 0, 1]).expect("short enough")
}
