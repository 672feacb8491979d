//! The tables of orders and of the feed.

use std::collections::BTreeMap;

use crate::orders::{ENDED_ORDERS_KEPT, FEED_ENTRIES_KEPT, OrderKey, OrderWrite, StoredOrders};

/// Names a row. An ended order has its sequence number, by which the oldest are found.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum OrderRow {
    Header,
    Open(OrderKey),
    Ended(u64, OrderKey),
    Entry(u64),
}

#[derive(Default)]
pub(crate) struct OrderTables {
    rows: BTreeMap<OrderRow, String>,
    /// The sequence number of each ended order, and the highest so far.
    ended: BTreeMap<OrderKey, u64>,
    last_seq: u64,
}

impl OrderTables {
    /// Returns the rows that have changed.
    pub(crate) fn apply(&mut self, writes: &[OrderWrite]) -> Vec<OrderRow> {
        let mut changed = Vec::new();
        for write in writes {
            let (inserted, deleted) = self.plan(write);
            for row in &deleted {
                self.rows.remove(row);
                if let OrderRow::Ended(_, key) = row {
                    self.ended.remove(key);
                }
            }
            changed.extend(deleted);
            if let Some((row, body)) = inserted {
                self.insert(row, body.clone());
                changed.push(row);
            }
        }
        changed
    }

    /// The row that a write inserts, and the rows that it deletes.
    fn plan<'a>(&self, write: &'a OrderWrite) -> (Option<(OrderRow, &'a String)>, Vec<OrderRow>) {
        use OrderRow::{Ended, Entry, Header, Open};
        let between = |first, last| self.rows.range(first..=last).map(|(row, _)| *row);
        match write {
            OrderWrite::Header(body) => (Some((Header, body)), Vec::new()),
            // Only a database is ever left for another store.
            OrderWrite::Open(key, body) => (Some((Open(*key), body)), Vec::new()),
            OrderWrite::Close(key) => (None, vec![Open(*key)]),
            OrderWrite::Ended(key, body) => {
                let seq = self.last_seq + 1;
                let oldest =
                    between(Ended(0, [0; 32]), Ended(seq.saturating_sub(ENDED_ORDERS_KEPT), [0xff; 32]));
                let replaced = self.ended.get(key).map(|seq| Ended(*seq, *key));
                (Some((Ended(seq, *key), body)), oldest.chain(replaced).collect())
            }
            OrderWrite::Entry(number, body) => {
                let oldest = between(Entry(0), Entry(number.saturating_sub(FEED_ENTRIES_KEPT)));
                (Some((Entry(*number), body)), oldest.collect())
            }
        }
    }

    pub(crate) fn insert(&mut self, row: OrderRow, body: String) {
        if let OrderRow::Ended(seq, key) = row {
            self.ended.insert(key, seq);
            self.last_seq = self.last_seq.max(seq);
        }
        self.rows.insert(row, body);
    }

    pub(crate) fn body(&self, row: OrderRow) -> Option<String> {
        self.rows.get(&row).cloned()
    }

    pub(crate) fn ended(&self, key: OrderKey) -> Option<String> {
        self.body(OrderRow::Ended(*self.ended.get(&key)?, key))
    }

    pub(crate) fn load(&self) -> StoredOrders {
        let between = |first, last| self.rows.range(first..=last).map(|(_, body)| body.clone()).collect();
        StoredOrders {
            header: self.body(OrderRow::Header),
            open: between(OrderRow::Open([0; 32]), OrderRow::Open([0xff; 32])),
            feed: between(OrderRow::Entry(0), OrderRow::Entry(u64::MAX)),
            missing: Vec::new(),
        }
    }
}
