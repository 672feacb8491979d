//! Storage: a host writes batches of records, and sends what depends on them afterwards (P11.1).

use std::collections::{BTreeMap, BTreeSet};

use hailmesh_market::{Output, Record};
use hailmesh_types::StatementId;
use hailmesh_wire::Kind;

use super::{Cluster, Name};
use crate::checker::{Point, clause_of, clears, queued, sides};

/// What goes wrong with one batch of records.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum StoreFault {
    /// The write fails, and nothing is durable. The process lives.
    Fails,
    /// The write seems to fail, but everything is durable. The process lives.
    FailsAndKeeps,
    /// The host crashes before the write.
    CrashBefore,
    /// The host crashes after the write and before the sends that depend on it.
    CrashAfter,
    /// The host crashes after the write and the sends that depend on it.
    CrashAfterSends,
    /// The host crashes when a statement of the batch was heard, before it notes that.
    CrashWhenHeard,
}

/// A host's simulated store, with its scheduled faults.
#[derive(Debug, Clone, Default)]
pub struct Storage {
    /// Batches so far, over all runs.
    batches: usize,
    faults: BTreeMap<usize, StoreFault>,
    /// The host crashes when it has carried out what it is about to do.
    pub(super) is_dying: bool,
    /// The host crashes when one of these statements was heard.
    awaits: BTreeSet<StatementId>,
    /// Records before the last batch.
    pub(super) before_last: usize,
}

impl Storage {
    /// Schedules a store fault for the batch that follows `after` more batches.
    pub fn fail(&mut self, after: usize, fault: StoreFault) {
        self.faults.insert(self.batches + after, fault);
    }

    /// Cancels all scheduled store faults.
    pub fn mend(&mut self) {
        self.faults.clear();
    }

    pub(super) fn forget(&mut self) {
        self.is_dying = false;
        self.awaits.clear();
    }
}

/// A bug in the code around a marketplace. The marketplaces themselves are those that ship. The
/// tests show that the checker finds every bug, each test those that its faults bring to light.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SeededBug {
    /// A host sends before it writes.
    SendsFirst,
    /// After a failed write the host goes on as if nothing had happened.
    IgnoresFailure,
    /// A crash loses the last batch.
    LosesLastBatch,
    /// A crash loses half of the batch that is being written.
    TearsBatches,
    /// A host restores its journal from an older backup, and goes on signing with the old keys.
    KeepsLostKeys,
    /// A restart forgets the outbox.
    ForgetsOutbox,
    /// A restart forgets that slots became firm.
    ForgetsFirm,
    /// A restart forgets how slots ended.
    ForgetsEnds,
    /// A restart forgets what the other side said.
    ForgetsTheirs,
}

impl SeededBug {
    /// All seeded bugs.
    pub const ALL: [Self; 9] = [
        Self::SendsFirst,
        Self::IgnoresFailure,
        Self::LosesLastBatch,
        Self::TearsBatches,
        Self::KeepsLostKeys,
        Self::ForgetsOutbox,
        Self::ForgetsFirm,
        Self::ForgetsEnds,
        Self::ForgetsTheirs,
    ];

    /// What a restart reads.
    pub(super) fn recovered(self, records: &[Record]) -> Vec<Record> {
        let forgets = |record: &Record| match (self, record) {
            (Self::ForgetsOutbox, Record::OutboxPut { .. })
            | (Self::ForgetsFirm, Record::Firm { .. })
            | (Self::ForgetsEnds, Record::Ended { .. }) => true,
            (Self::ForgetsTheirs, Record::Statement { own, kind, .. }) => {
                !own && !matches!(kind, Kind::DriverOffer | Kind::Request | Kind::Accept | Kind::Counter)
            }
            _ => false,
        };
        records.iter().filter(|record| !forgets(record)).cloned().collect()
    }
}

impl Cluster {
    /// A marketplace wants these records to be durable before anything else happens.
    pub(super) fn persist(&mut self, name: Name, mut records: Vec<Record>) {
        let host = &mut self.hosts[name];
        if host.storage.is_dying || clears(&records, &host.storage.awaits) {
            return self.crash(name);
        }
        let batch = host.storage.batches;
        host.storage.batches += 1;
        let fault = host.storage.faults.remove(&batch);
        let rows = queued(&records);
        let clause = clause_of(&records, &host.journal.roles);
        self.note(|| format!("{name} writes {batch}: {} {}", clause.name, clause.records));
        self.points.push(Point { host: name, batch, clause, queued: !rows.is_empty() });
        match fault {
            Some(StoreFault::Fails) => return self.store_failed(name),
            Some(StoreFault::CrashBefore) if self.bug == Some(SeededBug::SendsFirst) => {
                self.hosts[name].storage.is_dying = true;
                return;
            }
            Some(StoreFault::CrashBefore) => return self.crash(name),
            Some(StoreFault::FailsAndKeeps) | None => {}
            Some(_) if self.bug == Some(SeededBug::TearsBatches) => records.truncate(records.len() / 2),
            Some(_) => {}
        }
        self.write(name, records);
        match fault {
            Some(StoreFault::FailsAndKeeps) => self.store_failed(name),
            Some(StoreFault::CrashAfter) => self.crash(name),
            Some(StoreFault::CrashAfterSends) => self.hosts[name].storage.is_dying = true,
            Some(StoreFault::CrashWhenHeard) => self.hosts[name].storage.awaits = rows,
            _ => {}
        }
    }

    fn write(&mut self, name: Name, records: Vec<Record>) {
        self.checker.kept(name, &records);
        let host = &mut self.hosts[name];
        host.storage.before_last = host.journal.records.len();
        host.journal.append(self.now_ms, records);
        if self.checker.desks.contains(&name) {
            // The checker finds a slot that is bound twice, and two live ones of one key, in the CONFIRMs.
            host.journal.double.clear();
        }
        let journals = self.hosts.iter().filter_map(|host| Some((host.role?, &host.journal)));
        let (drivers, riders) = sides(journals);
        self.checker.check_journals(&drivers, &riders);
    }

    /// The store has failed (ADR 0008): nothing that depends on the batch leaves the host, the
    /// published offer is withdrawn, and the next marketplace starts from the journal.
    fn store_failed(&mut self, name: Name) {
        if self.bug == Some(SeededBug::IgnoresFailure) {
            return;
        }
        self.note(|| format!("{name} cannot write"));
        let now = self.time(name);
        let host = &mut self.hosts[name];
        let withdrawal = match (host.market.as_mut(), host.offer.take()) {
            (Some(market), Some(offer)) => market.final_withdrawal(now, &offer),
            _ => None,
        };
        if let Some(Output::Publish { topic, bytes }) = withdrawal {
            self.publish(name, topic, bytes);
        }
        self.stop(name);
    }

    /// Whether a statement was heard that a host awaits, and the outbox still holds it.
    pub(super) fn is_heard(&self, name: Name) -> bool {
        let host = &self.hosts[name];
        if host.storage.awaits.is_empty() {
            return false;
        }
        let left = host.market.as_ref().map_or(0, |market| market.snapshot(self.time(name)).outbox);
        left < host.journal.outbox.len()
    }
}
