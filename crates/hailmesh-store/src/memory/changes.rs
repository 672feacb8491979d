//! The rows of a journal in memory one by one, for a copy that outlasts it.

use hailmesh_market::journal::{Record, SlotRef};
use hailmesh_types::{PublicKey, StatementId};

use super::{Memory, Undo};
use crate::Error;
use crate::rows::SlotRow;

/// Names a row.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Row {
    Key(PublicKey),
    Sequence(PublicKey),
    Slot(SlotRef),
    Outbox(StatementId),
    Evidence(u64),
    Ban(PublicKey),
}

/// When a row was first stored, or 0 where that does not matter; and the records that make it.
pub(crate) type Content = (u64, Vec<Record>);

impl Row {
    pub(super) const fn of(undo: &Undo) -> Self {
        match undo {
            Undo::Key(key, _) => Self::Key(*key),
            Undo::Sequence(key, _) => Self::Sequence(*key),
            Undo::Slot(slot, _) => Self::Slot(*slot),
            Undo::Outbox(statement, _) => Self::Outbox(*statement),
            Undo::EvidenceAdded(order) => Self::Evidence(*order),
            Undo::Ban(key, _) => Self::Ban(*key),
        }
    }
}

impl Memory {
    /// A journal of these rows, which notes its changes from now on.
    pub(crate) fn restore(mut rows: Vec<Content>) -> Result<Self, Error> {
        let mut memory = Self::default();
        rows.sort_by_key(|(order, _)| *order);
        for (order, records) in rows {
            memory.counter = order.saturating_sub(1);
            for record in records {
                match record {
                    // The slots before it may be forgotten.
                    Record::Bound(bound) => memory.set_slot(bound.slot, Some((order, SlotRow::new(bound)))),
                    record => memory.apply(&record)?,
                }
            }
            memory.counter = order;
            memory.undo.clear();
        }
        memory.changed = Some(std::collections::BTreeSet::new());
        Ok(memory)
    }

    pub(super) fn touch(&mut self, row: Row) {
        if let Some(changed) = &mut self.changed {
            changed.insert(row);
        }
    }

    /// The rows that have changed since the last call, each with its content unless it is gone.
    pub(crate) fn take_changes(&mut self) -> Vec<(Row, Option<Content>)> {
        let changed = self.changed.as_mut().map_or_default(std::mem::take);
        changed.into_iter().map(|row| (row, self.content(row))).collect()
    }

    fn content(&self, row: Row) -> Option<Content> {
        Some(match row {
            Row::Key(key) => {
                let (order, record, is_erased) = self.keys.get(&key)?;
                let erased = is_erased.then_some(Record::KeyErased { key });
                (*order, std::iter::once(Record::Key(record.clone())).chain(erased).collect())
            }
            Row::Sequence(key) => (0, vec![Record::SeqReserved { key, below: *self.sequences.get(&key)? }]),
            Row::Slot(slot) => {
                let (order, mut records) = (self.slots.get(&slot)?.0, Vec::new());
                self.records_of(&slot, &mut records);
                (order, records)
            }
            Row::Outbox(statement) => {
                let (order, record) = self.outbox.get(&statement)?;
                (*order, vec![record.clone()])
            }
            Row::Evidence(order) => {
                let ((accused, kind, bytes), at) = self.evidence.get(&order)?.clone();
                (order, vec![Record::Evidence { accused, kind, bytes, at }])
            }
            Row::Ban(key) => (0, vec![Record::Ban { key, until: *self.bans.get(&key)? }]),
        })
    }
}
