//! A journal in memory, and what it says about each slot.

use std::collections::BTreeMap;

use hailmesh_market::journal::{Bound, SecretPurpose};
use hailmesh_market::{Record, Role, SlotRef};
use hailmesh_types::{PeerKey, PublicKey, StatementId};
use hailmesh_wire::mail::Mailbox;
use hailmesh_wire::site::{Token, public_token};
use hailmesh_wire::{Kind, Opening, Outcome};

use super::Checker;

/// A bound slot as one side's journal tells it.
#[derive(Debug, Clone)]
pub struct Slot {
    /// The binding of the slot.
    pub bound: Bound,
    /// Where the other side is reached.
    pub peer: PeerKey,
    /// The CONFIRM, of either side.
    pub confirm: Option<StatementId>,
    /// Whether the slot became firm.
    pub firm: bool,
    /// Whether the driver who owns the journal has signed a VOID.
    pub void: bool,
    /// How the slot ended, once it has.
    pub ended: Option<Outcome>,
    /// When the slot was bound, became firm or ended, whichever was last, milliseconds.
    pub changed_ms: u64,
    /// Since when the other side owes something to be shown, milliseconds (P8.7): the car from
    /// FIRM on, the destination once the driver has the boarding secret.
    pub due_ms: Option<u64>,
    /// Whether the other side has shown the opening that it owes (P8.7).
    pub is_shown: bool,
}

impl Slot {
    /// Whether this is a driver's live slot with its boarding secret.
    pub(super) fn is_driving(&self) -> bool {
        self.bound.role == Role::Driver && self.ended.is_none() && self.due_ms.is_some()
    }
}

/// A journal in memory.
#[derive(Debug, Clone, Default)]
pub struct Journal {
    /// Every record, oldest first.
    pub records: Vec<Record>,
    /// Slots that were ever bound.
    pub slots: BTreeMap<SlotRef, Slot>,
    /// Keys of the host, and what they sign as.
    pub roles: BTreeMap<PublicKey, Role>,
    /// Statements of the host itself.
    pub kept: BTreeMap<StatementId, Kind>,
    /// Statements that wait to be heard: their kind, and where they go.
    pub outbox: BTreeMap<StatementId, (Option<Kind>, PeerKey)>,
    /// Slots that were bound twice, or while another rider waited. There must be none.
    pub double: Vec<SlotRef>,
}

impl Journal {
    /// The journal of these records.
    #[must_use]
    pub fn of(records: Vec<Record>) -> Self {
        let mut journal = Self::default();
        journal.append(0, records);
        journal
    }

    /// Adds a batch of records that is durable now.
    pub fn append(&mut self, now_ms: u64, records: Vec<Record>) {
        for record in &records {
            self.read(now_ms, record);
        }
        self.records.extend(records);
    }

    /// The statements in a letter that the host posts with this secret.
    pub(super) fn open_letter(&self, secret: &Token, sealed: &[u8]) -> Option<Vec<Vec<u8>>> {
        let mut mailboxes = self.records.iter().rev().filter_map(|record| {
            let Record::Secret { slot, purpose: SecretPurpose::Pickup, bytes } = record else { return None };
            let bound = &self.slots.get(slot)?.bound;
            let pickup = Opening { salt: *bytes.expose().first_chunk()?, content: Vec::new() };
            Some(Mailbox::of(&bound.agreement, &pickup, bound.role))
        });
        Some(mailboxes.find(|mailbox| mailbox.address() == public_token(secret))?.open(sealed)?.statements)
    }

    /// Takes in what a record says, without keeping the record.
    pub fn read(&mut self, now_ms: u64, record: &Record) {
        if let Record::Secret { slot, purpose: SecretPurpose::Boarding, .. } = record
            && self.live().any(|other| other.bound.role == Role::Driver && other.bound.slot < *slot)
        {
            self.double.push(*slot);
        }
        match record {
            Record::Key(key) => {
                self.roles.insert(key.key, key.role);
            }
            Record::Bound(bound) => self.bind(now_ms, bound),
            Record::Peer { slot, peer } => self.change(slot, |slot| slot.peer = *peer),
            Record::Firm { slot, .. } => self.change(slot, |slot| {
                (slot.firm, slot.changed_ms) = (true, now_ms);
                if slot.bound.role == Role::Rider {
                    slot.due_ms = Some(now_ms);
                }
            }),
            Record::Secret { slot, purpose: SecretPurpose::Boarding, .. } => self.change(slot, |slot| {
                if slot.bound.role == Role::Driver {
                    slot.due_ms = Some(now_ms);
                }
            }),
            Record::Secret { slot, purpose, .. } => self.change(slot, |slot| {
                slot.is_shown |= match slot.bound.role {
                    Role::Driver => *purpose == SecretPurpose::Drop,
                    Role::Rider => *purpose == SecretPurpose::Vehicle,
                };
            }),
            Record::Ended { slot, outcome, .. } => self.change(slot, |slot| {
                (slot.ended, slot.changed_ms) = (Some(*outcome), now_ms);
            }),
            Record::Statement { slot, kind, id, own, .. } => {
                if *own {
                    self.kept.insert(*id, *kind);
                }
                self.change(slot, |slot| match kind {
                    Kind::Confirm => slot.confirm = Some(*id),
                    Kind::Void => slot.void |= *own,
                    _ => {}
                });
            }
            Record::OutboxPut { statement, peer, .. } => {
                self.outbox.insert(*statement, (self.kept.get(statement).copied(), *peer));
            }
            Record::OutboxDone { statement } => {
                self.outbox.remove(statement);
            }
            _ => {}
        }
    }

    /// Whether a NOTE was written. Notes are parts of secrets (P26.6), which only [`Journal::append`] keeps.
    pub(super) fn has_note(&self, note: &[u8]) -> bool {
        let holds = |secret: &[u8]| secret.windows(note.len()).any(|part| part == note);
        self.records
            .iter()
            .rev()
            .any(|record| matches!(record, Record::Secret { bytes, .. } if holds(bytes.expose())))
    }

    fn bind(&mut self, now_ms: u64, bound: &Bound) {
        let slot = Slot {
            bound: bound.clone(),
            peer: bound.peer,
            confirm: None,
            firm: false,
            void: false,
            ended: None,
            changed_ms: now_ms,
            due_ms: None,
            is_shown: false,
        };
        let is_known = self.slots.insert(bound.slot, slot).is_some();
        // P34.1: the boarding secret opens a driver's next slot.
        let is_on_board = |slot: &&Slot| slot.is_driving() && slot.bound.slot.key == bound.slot.key;
        if is_known || self.live().count() > 1 + self.live().filter(is_on_board).take(1).count() {
            self.double.push(bound.slot);
        }
    }

    fn change(&mut self, slot: &SlotRef, how: impl FnOnce(&mut Slot)) {
        if let Some(slot) = self.slots.get_mut(slot) {
            how(slot);
        }
    }

    /// Slots that are bound and have not ended.
    pub fn live(&self) -> impl Iterator<Item = &Slot> {
        self.slots.values().filter(|slot| slot.ended.is_none())
    }
}

/// Splits journals into those of drivers and those of riders.
#[must_use]
pub fn sides<'j>(
    hosts: impl IntoIterator<Item = (Role, &'j Journal)>,
) -> (Vec<&'j Journal>, Vec<&'j Journal>) {
    let (drivers, riders): (Vec<_>, Vec<_>) = hosts.into_iter().partition(|(role, _)| *role == Role::Driver);
    let journals = |side: Vec<(Role, &'j Journal)>| side.into_iter().map(|(_, journal)| journal).collect();
    (journals(drivers), journals(riders))
}

/// The slots of these journals by their ACCEPT.
#[must_use]
pub fn by_accept<'j>(journals: &[&'j Journal]) -> BTreeMap<StatementId, &'j Slot> {
    let all = journals.iter().flat_map(|journal| journal.slots.values());
    all.map(|slot| (slot.bound.accept, slot)).collect()
}

impl Checker {
    /// Checks S1, S4 and S5 over the journals as they are now.
    pub fn check_journals(&mut self, drivers: &[&Journal], riders: &[&Journal]) {
        if drivers.iter().chain(riders).any(|journal| !journal.double.is_empty()) {
            self.violation("S1", "two live slots, or one that was bound twice");
        }
        let driving: Vec<&Slot> = drivers.iter().flat_map(|driver| driver.live()).collect();
        for live in riders.iter().flat_map(|rider| rider.live()) {
            let firm = driving
                .iter()
                .filter(|slot| slot.firm && slot.bound.counterparty == live.bound.slot.key)
                .filter(|slot| self.slot_confirmed(slot.confirm) == Some(live.bound.slot.slot));
            if firm.count() > 1 {
                self.violation("S4", "two drivers are firm on one slot of a rider");
            }
            if live.firm {
                let all = drivers.iter().flat_map(|driver| driver.slots.values());
                let mut theirs = driving.iter().copied().chain(all);
                let theirs = theirs.find(|slot| slot.bound.accept == live.bound.accept);
                let stands = theirs.is_some_and(|slot| match slot.ended {
                    None => slot.firm && slot.confirm == live.confirm,
                    Some(outcome) => slot.void && outcome != Outcome::HoldLapsed,
                });
                if !stands {
                    self.violation("S5", "a rider is firm and its driver is not");
                }
            }
        }
    }
}
