//! The tables of orders and of the feed.

use std::collections::BTreeMap;

use crate::fleet::{CarDocument, Entries, FLEET_ENTRIES_KEPT};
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
    /// The records of a simulated fleet's cars, by car and name.
    documents: BTreeMap<(String, String), Vec<u8>>,
}

impl OrderTables {
    /// Returns the rows that have changed.
    pub(crate) fn apply(&mut self, writes: &[OrderWrite]) -> Vec<OrderRow> {
        let mut changed = Vec::new();
        for write in writes {
            if let OrderWrite::Document(CarDocument { car, name, bytes }) = write {
                self.documents.insert((car.clone(), name.clone()), bytes.clone());
            }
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
            OrderWrite::FleetEntry(number, body) => {
                let oldest = between(Entry(0), Entry(number.saturating_sub(FLEET_ENTRIES_KEPT)));
                (Some((Entry(*number), body)), oldest.collect())
            }
            OrderWrite::Document(_) | OrderWrite::Evicted(..) => (None, Vec::new()),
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

    /// Names and ids need no escapes in JSON, so the text of a field finds them.
    pub(crate) fn fleet_entries(&self, wanted: Entries<'_>) -> Vec<String> {
        let after = |number: u64| {
            let rows = self.rows.range(OrderRow::Entry(number.saturating_add(1))..);
            rows.map(|(_, body)| body)
        };
        let of_car = |car: &str| {
            let field = format!(r#""car":"{car}","car_number":"#);
            after(0).filter_map(move |body| {
                Some((body.split_once(&field)?.1.split_once(',')?.0.parse::<u64>().ok()?, body))
            })
        };
        let found: Vec<&String> = match wanted {
            Entries::After { number, car: None, limit } => after(number).take(limit).collect(),
            Entries::After { number, car: Some(car), limit } => {
                of_car(car).filter(|(own, _)| *own > number).map(|(_, body)| body).take(limit).collect()
            }
            Entries::Last(None) => after(0).next_back().into_iter().collect(),
            Entries::Last(Some(car)) => of_car(car).next_back().map(|(_, body)| body).into_iter().collect(),
            Entries::LastOf(ride) => {
                let field = format!(r#""ride":"{ride}""#);
                after(0).rfind(|body| body.contains(&field)).into_iter().collect()
            }
            Entries::Rides { before, limit } => {
                let before = before.map(|ride| ride.to_string());
                let mut last_of = BTreeMap::new();
                for body in after(0) {
                    if let Some((_, rest)) = body.split_once(r#""ride":""#)
                        && let Some((ride, _)) = rest.split_once('"')
                        && before.as_deref().is_none_or(|before| ride < before)
                    {
                        last_of.insert(ride, body);
                    }
                }
                last_of.into_values().rev().take(limit).collect()
            }
        };
        found.into_iter().cloned().collect()
    }

    pub(crate) fn documents(&self, wanted: Option<&str>) -> Vec<CarDocument> {
        let found = self.documents.iter().filter(|((_, name), _)| wanted == Some(name));
        found
            .map(|((car, name), bytes)| CarDocument {
                car: car.clone(),
                name: name.clone(),
                bytes: bytes.clone(),
            })
            .collect()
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
