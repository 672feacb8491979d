//! The queue of effects and records, which keeps effects back until earlier records are
//! durable.
//!
//! An effect that was decided after a batch of records must not happen before the batch is
//! durable (P11.1); one that was decided before it need not wait. So the queue holds both,
//! in order. During a commit everything behind it waits, and all batches that arrive
//! meanwhile form the next commit (group commit).

use std::collections::VecDeque;

use hailmesh_market::Record;
use hailmesh_store::orders::OrderWrite;

use super::journal::Commit;

/// The queue; `E` is the type of effects.
#[derive(Debug)]
pub(crate) struct Queue<E> {
    items: VecDeque<Item<E>>,
    committing: bool,
}

#[derive(Debug)]
enum Item<E> {
    /// Records that no commit holds yet.
    Batch(Vec<Record>),
    /// Changes of orders that no commit holds yet.
    Orders(Vec<OrderWrite>),
    /// The records of the current commit.
    InFlight,
    /// An effect.
    Queued(E),
}

impl<E> Default for Queue<E> {
    fn default() -> Self {
        Self { items: VecDeque::new(), committing: false }
    }
}

impl<E> Queue<E> {
    /// Adds records; later effects wait until they are durable.
    pub(crate) fn push_batch(&mut self, records: Vec<Record>) {
        self.items.push_back(Item::Batch(records));
    }

    /// Adds changes of orders; later effects wait until they are durable.
    pub(crate) fn push_orders(&mut self, writes: Vec<OrderWrite>) {
        self.items.push_back(Item::Orders(writes));
    }

    pub(crate) fn push(&mut self, effect: E) {
        self.items.push_back(Item::Queued(effect));
    }

    /// The next effect that no record holds back.
    pub(crate) fn pop(&mut self) -> Option<E> {
        match self.items.pop_front()? {
            Item::Queued(effect) => Some(effect),
            held => {
                self.items.push_front(held);
                None
            }
        }
    }

    /// All waiting records, unless a commit is in progress.
    pub(crate) fn begin_commit(&mut self) -> Option<Commit> {
        if self.committing {
            return None;
        }
        let mut commit = Commit::default();
        for item in &mut self.items {
            match item {
                Item::Batch(records) => commit.batches.push(std::mem::take(records)),
                Item::Orders(writes) => commit.orders.append(writes),
                Item::InFlight | Item::Queued(_) => continue,
            }
            *item = Item::InFlight;
            self.committing = true;
        }
        self.committing.then_some(commit)
    }

    /// Whether a commit is in progress.
    pub(crate) const fn is_committing(&self) -> bool {
        self.committing
    }

    /// Marks the records of the current commit as durable.
    pub(crate) fn committed(&mut self) {
        self.committing = false;
        self.items.retain(|item| !matches!(item, Item::InFlight));
    }

    /// Empties the queue and returns its effects, which will not happen.
    pub(crate) fn abandon(&mut self) -> Vec<E> {
        self.committing = false;
        let effects = self.items.drain(..).filter_map(|item| match item {
            Item::Queued(effect) => Some(effect),
            Item::Batch(_) | Item::Orders(_) | Item::InFlight => None,
        });
        effects.collect()
    }

    /// Whether the queue is empty.
    pub(crate) fn is_empty(&self) -> bool {
        self.items.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn drain(queue: &mut Queue<u32>) -> Vec<u32> {
        std::iter::from_fn(|| queue.pop()).collect()
    }

    #[test]
    fn nothing_overtakes_its_records() {
        let mut queue = Queue::default();
        queue.push(1);
        queue.push_batch(Vec::new());
        queue.push(2);
        assert_eq!(drain(&mut queue), [1]);
        assert_eq!(queue.begin_commit().map(|commit| commit.batches.len()), Some(1));
        // Added during the commit.
        queue.push_batch(Vec::new());
        queue.push(3);
        queue.push_batch(Vec::new());
        queue.push(4);
        assert!(queue.begin_commit().is_none());
        assert!(drain(&mut queue).is_empty());
        queue.committed();
        assert_eq!(drain(&mut queue), [2]);
        assert_eq!(queue.begin_commit().map(|commit| commit.batches.len()), Some(2));
        queue.committed();
        assert_eq!(drain(&mut queue), [3, 4]);
        assert!(queue.is_empty());
    }

    #[test]
    fn effects_without_records_wait_only_for_those_before_them() {
        let mut queue = Queue::default();
        queue.push_batch(Vec::new());
        assert!(queue.begin_commit().is_some());
        queue.push(1);
        assert!(drain(&mut queue).is_empty());
        queue.committed();
        assert_eq!(drain(&mut queue), [1]);
        queue.push(2);
        assert_eq!(drain(&mut queue), [2]);
        assert!(queue.begin_commit().is_none());
    }

    #[test]
    fn what_was_not_durable_never_happens() {
        let mut queue = Queue::default();
        queue.push_batch(Vec::new());
        queue.push(1);
        assert!(queue.begin_commit().is_some());
        queue.push_batch(Vec::new());
        queue.push(2);
        assert_eq!(queue.abandon(), [1, 2]);
        assert!(queue.is_empty() && queue.begin_commit().is_none());
    }
}
