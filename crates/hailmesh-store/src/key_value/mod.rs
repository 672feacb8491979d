//! A journal in a key-value store, such as a browser's IndexedDB. A journal in memory applies the rules, and
//! the rows that a call has changed are written in one transaction before the call returns.

mod codec;

use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use std::pin::Pin;

use hailmesh_market::journal::{Record, RideId};
use hailmesh_types::{PeerKey, PublicKey, StatementId};
use tokio::sync::Mutex;

use crate::journal::{Journal, Reply};
use crate::memory::{Memory, OrderTables, Row};
use crate::orders::{OrderKey, OrderWrite, StoredOrders};
use crate::{EndedRides, Error};
use codec::{decode, encode};

/// The version of the names and values. Version 1 lacks the rows of orders, and has one live slot in a lane.
const FORMAT: u64 = 2;
const ORDERS_PREFIX: &str = "orders/";
/// As much as a ride writes.
const PROBE_BYTES: usize = 16 << 10;
const STORE_NAME: &str = "the journal";

/// A name, and its new value; none removes it.
pub type Change = (String, Option<Vec<u8>>);

/// Durable values under names, for one journal and one user at a time.
pub trait KeyValue: Send + Sync {
    /// All names with their values, in any order.
    fn read(&self) -> Reply<'_, Vec<(String, Vec<u8>)>>;

    /// Makes all of these changes or none; they are durable when this succeeds. It fails with
    /// [`Error::InUse`] once another node has opened the journal.
    fn write(&self, changes: Vec<Change>) -> Reply<'_, ()>;
}

pub(crate) struct Rows {
    values: Box<dyn KeyValue>,
    state: Mutex<State>,
}

enum State {
    Open(Box<Memory>),
    /// A write has failed or was cancelled, so that only the store knows what it holds.
    Unknown,
    Closed,
}

impl Rows {
    pub(crate) async fn open(values: Box<dyn KeyValue>, identity: &PublicKey) -> Result<Self, Error> {
        let all = values.read().await?;
        let value = |name: &str| all.iter().find(|(other, _)| other == name).map(|(_, value)| &value[..]);
        if all.is_empty() {
            let first = [("format", encode(&FORMAT)), ("identity", encode(identity))];
            values.write(first.map(|(name, value)| (name.to_owned(), Some(value))).into()).await?;
        } else {
            let format: u64 = value("format").and_then(decode).ok_or_else(|| damaged("format"))?;
            if format > FORMAT {
                let [found, known] = [format, FORMAT].map(u64::cast_signed);
                return Err(Error::Newer { what: STORE_NAME.to_owned(), found, known });
            }
            let stored: PublicKey = value("identity").and_then(decode).ok_or_else(|| damaged("identity"))?;
            if stored != *identity {
                let [stored, given] = [&stored, identity].map(|key| hex(&key.as_bytes()[..4]));
                return Err(Error::OtherIdentity { what: STORE_NAME.to_owned(), stored, given });
            }
            if format < FORMAT {
                values.write(vec![("format".to_owned(), Some(encode(&FORMAT)))]).await?;
            }
        }
        Ok(Self { state: Mutex::new(State::Open(memory_of(all)?)), values })
    }

    /// Calls the journal in memory, and writes the rows that have changed with those that `call` adds.
    fn with<'a, T: Send + 'a>(
        &'a self,
        call: impl FnOnce(&mut Memory, &mut Vec<Change>) -> Result<T, Error> + Send + 'a,
    ) -> Reply<'a, T> {
        Box::pin(async move {
            let mut state = self.state.lock().await;
            let mut memory = match std::mem::replace(&mut *state, State::Unknown) {
                State::Open(memory) => memory,
                State::Unknown => memory_of(self.values.read().await?)?,
                State::Closed => {
                    *state = State::Closed;
                    return Err(Error::Unavailable {
                        what: STORE_NAME.to_owned(),
                        detail: "it is closed".to_owned(),
                    });
                }
            };
            let mut changes = Vec::new();
            let result = call(&mut memory, &mut changes);
            let rows = memory.take_changes().into_iter();
            changes.extend(rows.map(|(row, content)| (name_of(row), content.as_ref().map(encode))));
            if !changes.is_empty() {
                self.values.write(changes).await?;
            }
            *state = State::Open(memory);
            result
        })
    }
}

fn memory_of(all: Vec<(String, Vec<u8>)>) -> Result<Box<Memory>, Error> {
    let (mut rows, mut peers, mut start_mark) = (Vec::new(), Vec::new(), None);
    let mut orders = OrderTables::default();
    for (name, value) in all {
        let read = match name.as_str() {
            "format" | "identity" | "probe" => Some(()),
            "peers" => decode(&value).map(|read| peers = read),
            "start-mark" => decode(&value).map(|read| start_mark = Some(read)),
            _ if name.starts_with(ORDERS_PREFIX) => {
                decode(&value).map(|(row, body)| orders.insert(row, body))
            }
            _ => decode(&value).map(|read| rows.push(read)),
        };
        read.ok_or_else(|| damaged(name.split('/').next().unwrap_or_default()))?;
    }
    let restored = Memory::restore(rows);
    let mut memory = restored
        .map_err(|error| Error::Corrupt { what: STORE_NAME.to_owned(), detail: error.to_string() })?;
    peers.reverse();
    memory.remember_peers(&peers);
    memory.start_mark = start_mark;
    memory.orders = orders;
    Ok(Box::new(memory))
}

fn name_of(row: Row) -> String {
    match row {
        Row::Key(key) => format!("key/{}", hex(key.as_bytes())),
        Row::Sequence(key) => format!("sequence/{}", hex(key.as_bytes())),
        Row::Slot(slot) => format!("slot/{}/{}/{}", hex(slot.key.as_bytes()), slot.lane, slot.slot),
        Row::Outbox(statement) => format!("outbox/{}", hex(statement.as_bytes())),
        Row::Evidence(order) => format!("evidence/{order}"),
        Row::Ban(key) => format!("ban/{}", hex(key.as_bytes())),
    }
}

fn hex(bytes: &[u8]) -> String {
    data_encoding::HEXLOWER.encode(bytes)
}

fn damaged(row: &str) -> Error {
    Error::Corrupt {
        what: STORE_NAME.to_owned(),
        detail: format!("a row of the kind {row:?} cannot be read"),
    }
}

impl Journal for Rows {
    fn load(&self) -> Reply<'_, Vec<Record>> {
        self.with(|memory, _| Ok(memory.load()))
    }

    fn append<'a>(&'a self, batches: &'a [&'a [Record]], orders: &'a [OrderWrite]) -> Reply<'a, ()> {
        self.with(|memory, changes| {
            memory.append(batches)?;
            for row in BTreeSet::from_iter(memory.orders.apply(orders)) {
                let value = memory.orders.body(row).map(|body| encode(&(row, body)));
                changes.push((format!("{ORDERS_PREFIX}{}", hex(&encode(&row))), value));
            }
            Ok(())
        })
    }

    fn orders(&self) -> Reply<'_, StoredOrders> {
        self.with(|memory, _| Ok(memory.orders.load()))
    }

    fn ended_order(&self, key: OrderKey) -> Reply<'_, Option<String>> {
        self.with(move |memory, _| Ok(memory.orders.ended(key)))
    }

    fn ended(&self, before: Option<RideId>, limit: usize) -> Reply<'_, Vec<Vec<Record>>> {
        self.with(move |memory, _| Ok(memory.ended(before, limit)))
    }

    fn requested(&self, requests: RangeInclusive<StatementId>, limit: usize) -> Reply<'_, Vec<RideId>> {
        self.with(move |memory, _| Ok(memory.requested(&requests, limit)))
    }

    fn ride(&self, ride: RideId) -> Reply<'_, Vec<Record>> {
        self.with(move |memory, _| Ok(memory.ride(ride)))
    }

    fn erase_contacts<'a>(&'a self, rides: EndedRides, spared: &'a [RideId]) -> Reply<'a, Vec<RideId>> {
        self.with(move |memory, _| Ok(memory.erase_contacts(rides, spared)))
    }

    fn peers(&self) -> Reply<'_, Vec<(PeerKey, String)>> {
        self.with(|memory, _| Ok(memory.peers()))
    }

    fn remember_peers<'a>(&'a self, peers: &'a [(PeerKey, String)]) -> Reply<'a, ()> {
        self.with(|memory, changes| {
            memory.remember_peers(peers);
            changes.push(("peers".to_owned(), Some(encode(&memory.peers()))));
            Ok(())
        })
    }

    fn start_mark(&self) -> Reply<'_, Option<[u8; 32]>> {
        self.with(|memory, _| Ok(memory.start_mark))
    }

    fn set_start_mark(&self, mark: [u8; 32]) -> Reply<'_, ()> {
        self.with(move |memory, changes| {
            memory.start_mark = Some(mark);
            changes.push(("start-mark".to_owned(), Some(encode(&mark))));
            Ok(())
        })
    }

    fn check(&self) -> Reply<'_, ()> {
        // Zeros would take no room in a store that compresses.
        let probe = (0..PROBE_BYTES).scan(1_u32, |noise, _| {
            *noise = noise.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
            Some(noise.to_be_bytes()[0])
        });
        Box::pin(async move {
            for value in [Some(probe.collect()), None] {
                self.with(|_, changes| {
                    changes.push(("probe".to_owned(), value));
                    Ok(())
                })
                .await?;
            }
            Ok(())
        })
    }

    fn room(&self) -> Result<(), Error> {
        Ok(())
    }

    fn close(&self) -> Pin<Box<dyn Future<Output = ()> + Send + '_>> {
        Box::pin(async { *self.state.lock().await = State::Closed })
    }
}
