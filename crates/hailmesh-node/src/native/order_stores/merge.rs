//! Decides what a store takes over from the earlier stores of its home. It does no I/O.

use std::collections::{BTreeMap, BTreeSet};

use hailmesh_store::orders::{ENDED_ORDERS_KEPT, OrderKey, OrderRows, OrderWrite, RunId};
use hailmesh_types::Hash;
use serde_json::Value;

use super::record::UsedStore;
use crate::home_types::Mark;

/// Maximum number of runs that a store remembers. Only other homes push the last run of a home out.
const RUNS_MAX: usize = 256;

/// What a store holds.
pub(super) struct Content {
    pub(super) rows: OrderRows,
    pub(super) start_mark: Option<Mark>,
}

impl Content {
    /// Whether this store has all that the run had written, under whatever address.
    pub(super) fn continues(&self, used: &UsedStore) -> bool {
        self.rows.runs.iter().chain(&self.start_mark).any(|mark| used.marks.contains(mark))
    }

    /// Whether no node has run on this store since.
    pub(super) fn is_as_left(&self, used: &UsedStore) -> bool {
        let newest = self.rows.runs.last().or(self.start_mark.as_ref());
        used.marks.is_empty() && self.rows.runs.is_empty()
            || newest.is_some_and(|mark| used.marks.contains(mark))
    }
}

/// Where the orders of an earlier store are now.
pub(super) enum Found {
    InPresentStore,
    Elsewhere(OrderRows),
    Nowhere,
}

/// The present store, with the changes that it needs.
pub(super) struct Merge {
    /// Whether each order is open.
    orders: BTreeMap<OrderKey, bool>,
    header: Option<String>,
    last_entry: Option<(u64, String)>,
    runs: Vec<RunId>,
    writes: Vec<OrderWrite>,
    /// The orders whose newest state is in a store that has yet to be merged, or is gone.
    awaited: BTreeSet<OrderKey>,
    /// Whether the store is one that a run of this home has left, and that no other store has continued. Its feed then
    /// has every entry that was read under its id, and its open orders are up to date.
    is_whole: bool,
}

/// A full store has deleted its oldest orders.
fn is_full(orders: &BTreeMap<OrderKey, bool>) -> bool {
    orders.len() as u64 >= ENDED_ORDERS_KEPT
}

impl Merge {
    pub(super) fn new(present: OrderRows, earlier: &[(UsedStore, Found)]) -> Self {
        let ended = present.ended.iter().map(|(key, _)| (*key, false));
        let orders: BTreeMap<_, _> = ended.chain(present.open.iter().map(|(key, _)| (*key, true))).collect();
        let is_whole = earlier.iter().any(|(used, found)| {
            let has_all = is_full(&orders) || used.keys.iter().all(|key| orders.contains_key(key));
            matches!(found, Found::InPresentStore) && has_all
        });
        Self {
            orders,
            header: present.header,
            last_entry: present.feed.into_iter().next_back(),
            runs: present.runs,
            writes: Vec::new(),
            awaited: earlier.iter().flat_map(|(used, _)| used.keys.iter().copied()).collect(),
            is_whole,
        }
    }

    /// Takes over an earlier store, and leaves in `used` the keys of the orders that are missing all the same.
    /// `may_lead` says whether its feed may be the one that programs are reading.
    pub(super) fn take(&mut self, used: &mut UsedStore, found: Found, may_lead: bool) {
        let is_found = !matches!(found, Found::Nowhere);
        if let Found::Elsewhere(rows) = found {
            let is_ahead = may_lead && self.is_behind(&rows);
            self.take_orders(used, &rows, is_ahead);
            if is_ahead {
                self.take_feed(rows);
            }
        }
        let is_full = is_found && is_full(&self.orders);
        let is_missing =
            |key: &OrderKey| self.orders.get(key).map_or(!is_full, |is_open| *is_open && !is_found);
        let (missing, present) = used.keys.iter().copied().partition::<BTreeSet<_>, _>(is_missing);
        self.awaited.retain(|key| !present.contains(key));
        used.keys = missing;
    }

    /// Whether the present feed is the beginning of that one.
    fn is_behind(&self, other: &OrderRows) -> bool {
        let Some(last) = &self.last_entry else { return true };
        let has_dropped_it = other.feed.first().is_some_and(|(first, _)| *first > last.0);
        other.feed.contains(last) || has_dropped_it && self.header == other.header
    }

    fn take_orders(&mut self, used: &UsedStore, other: &OrderRows, is_ahead: bool) {
        let is_newer_there =
            |key: &OrderKey| used.keys.contains(key) || is_ahead && !self.awaited.contains(key);
        let ended = other.ended.iter().map(|(key, body)| (key, body, false));
        let mut taken = Vec::new();
        for (key, body, is_open) in ended.chain(other.open.iter().map(|(key, body)| (key, body, true))) {
            // Of two stores that have both gone on, neither reopens an order that the other has ended.
            let is_taken = |was_open: &bool| is_newer_there(key) && (is_ahead || *was_open || !is_open);
            if self.orders.get(key).is_none_or(is_taken) {
                taken.push((*key, body.clone(), is_open));
            }
        }
        // A search without a key leaves no row when it ends.
        let there: BTreeSet<_> = other.open.iter().chain(&other.ended).map(|(key, _)| *key).collect();
        let is_over = |key: &OrderKey| is_ahead && !there.contains(key) && !self.awaited.contains(key);
        for key in self.open_keys().filter(is_over).collect::<Vec<_>>() {
            self.remove(key);
        }
        for (key, body, is_open) in taken {
            if self.orders.insert(key, is_open) == Some(true) && !is_open {
                self.writes.push(OrderWrite::Close(key));
            }
            self.writes.push(if is_open {
                OrderWrite::Open(key, body)
            } else {
                OrderWrite::Ended(key, body)
            });
        }
    }

    fn take_feed(&mut self, other: OrderRows) {
        let known = self.last_entry.as_ref().map_or(0, |(number, _)| *number);
        self.last_entry = other.feed.last().cloned().or(self.last_entry.take());
        let later = other.feed.into_iter().filter(|(number, _)| *number > known);
        self.writes.extend(later.map(|(number, body)| OrderWrite::Entry(number, body)));
        self.header = other.header.or(self.header.take());
        self.runs.retain(|run| !other.runs.contains(run));
        self.runs.extend(other.runs);
        self.is_whole = true;
    }

    fn open_keys(&self) -> impl Iterator<Item = OrderKey> {
        self.orders.iter().filter(|(_, is_open)| **is_open).map(|(key, _)| *key)
    }

    fn remove(&mut self, key: OrderKey) {
        self.orders.remove(&key);
        self.writes.push(OrderWrite::Close(key));
    }

    /// The last store is gone. Unless the present one is whole, each of its open orders may have found a car since.
    pub(super) fn doubt_open_orders(&mut self, gone: &mut UsedStore) {
        let doubted: Vec<_> =
            self.open_keys().filter(|key| !self.is_whole && !self.awaited.contains(key)).collect();
        gone.keys.extend(&doubted);
        self.awaited.extend(doubted);
    }

    /// Deletes the outdated rows of the missing orders, whose keys are then free.
    pub(super) fn forget_missing(&mut self) {
        for key in std::mem::take(&mut self.awaited) {
            if self.orders.get(&key) == Some(&true) {
                self.remove(key);
            }
        }
    }

    /// Gives the feed another id, if programs may have read entries under its present one that it lacks.
    pub(super) fn renew_feed_id_unless_whole(&mut self, has_lost_orders: bool, run: RunId) {
        let header = self.header.as_deref().and_then(|body| serde_json::from_str::<Value>(body).ok());
        if let Some(Value::Object(mut header)) = header.filter(|_| has_lost_orders || !self.is_whole) {
            header.insert("feed_id".to_owned(), Hash::from_bytes(run).to_string()[..32].into());
            self.header = Some(Value::Object(header).to_string());
        }
    }

    /// The orders whose newest state is in no store that can be read.
    pub(super) fn missing_keys(&self) -> Vec<OrderKey> {
        self.awaited.iter().copied().collect()
    }

    /// The changes for one transaction, and the orders that the store then has in their newest state.
    pub(super) fn finish(mut self, run: RunId) -> (Vec<OrderWrite>, BTreeSet<OrderKey>) {
        self.runs.push(run);
        self.runs.drain(..self.runs.len().saturating_sub(RUNS_MAX));
        self.writes.extend(self.header.map(OrderWrite::Header));
        self.writes.push(OrderWrite::Runs(self.runs));
        (self.writes, self.orders.into_keys().filter(|key| !self.awaited.contains(key)).collect())
    }
}
