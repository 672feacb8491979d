//! Copies the rows of one database into another, while no node runs on either.
//!
//! A copy is one transaction, so a kill leaves the target as it was. The triggers that make a slot pass through its
//! states are off meanwhile, because a copied slot is inserted as it has ended.

use std::collections::{BTreeMap, BTreeSet};

use hailmesh_types::PublicKey;
use hailmesh_wire::Outcome;

use super::sql::{Backend as _, Cell, Row, Value};
use super::sqlite::Sqlite;
use crate::fleet::{CarDocument, FLEET_NODE};
use crate::{Error, Options, Reply, StoreUrl};

/// Maximum number of parameters in one statement.
const PARAMETERS_MAX: usize = 8_000;
/// How many slots are in memory at a time.
const PAGE_SLOTS: usize = 400;
const DAY_MS: i64 = 86_400_000;

/// A connection that runs the statements of a copy. They hold no text from other parties.
pub(crate) trait Tables: Send {
    /// Stands for the parameter with this number, from 1.
    fn placeholder(&self, number: usize) -> String;
    fn query<'a>(&'a mut self, sql: String, values: &'a [Value<'a>]) -> Reply<'a, Vec<Row>>;
    /// Begins a transaction without triggers. Returns the statements that bring them back.
    fn begin_import(&mut self) -> Reply<'_, String>;
    fn end_import(&mut self, restore: String) -> Reply<'_, ()>;
    /// Closes the connection, and with `deletes` removes the journal.
    fn finish(self: Box<Self>, deletes: bool) -> Reply<'static, ()>;
}

/// A table and its columns. Where it has `seq`, that comes first, and a `car` beside it last.
#[derive(Clone, Copy)]
struct Table(&'static str, &'static str);

const META: Table = Table("meta", "name, value");
const KEYS: Table = Table("keys", "seq, secret, key, role, cert, created, until, replaces_lost, car");
const SLOTS: Table = Table(
    "slots",
    "seq, key, lane, slot, agreement, role, bound_at, outcome, shown, ended_at, ride, counterparty, peer, request, \
     accept, fare, currency, deadline, firm_at, proof, is_evicted, car",
);
const STEPS: Table = Table("steps", "seq, key, lane, slot, phase, wrong_codes, made_at");
const STATEMENTS: Table = Table("statements", "seq, key, lane, slot, id, kind, own, bytes");
const SECRETS: Table = Table("secrets", "key, lane, slot, purpose, bytes");
const ENDED_ORDERS: Table = Table("ended_orders", "seq, key, body");
const ORDER_TABLES: [Table; 2] = [ENDED_ORDERS, Table("open_orders", "key, body")];
const FEED: Table = Table("feed", "number, body");
const SEQUENCES: Table = Table("sequences", "key, below");
const OUTBOX: Table = Table("outbox", "seq, statement, key, lane, slot, recipient, peer, bytes, due_at, car");
const EVIDENCE: Table = Table("evidence", "seq, accused, kind, bytes, found_at");
const BANS: Table = Table("bans", "key, until");
const PEERS: Table = Table("peers", "seq, peer, address");
const DOCUMENTS: Table = Table("documents", "car, name, bytes");
const OTHER_TABLES: [Table; 6] = [SEQUENCES, OUTBOX, EVIDENCE, BANS, PEERS, DOCUMENTS];

/// What the slots of another journal become in this one.
#[derive(Clone, Copy, PartialEq)]
enum Arrival<'a> {
    Same,
    /// Older than all of this journal's, and ended.
    History,
    /// Those of this car.
    OfCar(&'a str),
}

/// Is told how many slots are copied, and how many there are.
type Progress<'a> = &'a mut (dyn FnMut(u64, u64) + Send);

/// A journal in a database, as rows. Call [`Archive::close`] or [`Archive::delete`] at the end.
pub struct Archive {
    tables: Box<dyn Tables>,
    identity: PublicKey,
}

impl std::fmt::Debug for Archive {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Archive")
    }
}

impl Archive {
    /// Opens, locks and migrates a journal as [`Store::open_as`](crate::Store::open_as) does.
    pub async fn open(
        url: &StoreUrl,
        identity: PublicKey,
        options: &Options,
        creates: bool,
    ) -> Result<Self, Error> {
        let owner = identity.as_bytes();
        let tables: Box<dyn Tables> = match url {
            StoreUrl::Memory => return Err(Error::conflict("a journal in memory has no rows to copy")),
            StoreUrl::Sqlite(path) => {
                Box::new(Sqlite::new(path, options.max_bytes)?.creating(creates).connect(true, owner).await?)
            }
            #[cfg(feature = "postgres")]
            StoreUrl::Postgres(address) => {
                let server = super::postgres::Postgres::new(address.expose(), url, owner, options.timeout)?;
                Box::new(server.creating(creates).connect(true, owner).await?)
            }
            #[cfg(not(feature = "postgres"))]
            StoreUrl::Postgres(_) => return Err(super::without_postgres(url)),
        };
        Ok(Self { tables, identity })
    }

    /// What the last node that ran on this journal has left there: its start mark, and a run id if there is one.
    pub async fn marks(&mut self) -> Result<BTreeSet<[u8; 32]>, Error> {
        let rows = self
            .rows("SELECT value FROM meta WHERE name IN ('start_mark', 'orders_runs')".to_owned())
            .await?;
        let newest = |cell| if let Cell::Bytes(marks) = cell { marks.last_chunk().copied() } else { None };
        Ok(rows.into_iter().flatten().filter_map(newest).collect())
    }

    /// Whether no node has used this journal.
    pub async fn is_empty(&mut self) -> Result<bool, Error> {
        let used = "(SELECT count(*) FROM keys) + (SELECT count(*) FROM meta WHERE name = 'orders_header')";
        Ok(self.number(format!("SELECT {used}")).await? == 0)
    }

    /// Copies a whole journal into this empty one. If this one has rides, only orders may come, which replace its own.
    pub async fn copy_from(&mut self, source: &mut Self, progress: Progress<'_>) -> Result<(), Error> {
        let restore = self.tables.begin_import().await?;
        for table in ORDER_TABLES.into_iter().chain([FEED, META]) {
            self.rows(format!("DELETE FROM {}", table.0)).await?;
        }
        self.insert(
            META,
            &[vec![Cell::Text("identity".to_owned()), Cell::Bytes(self.identity.as_bytes().to_vec())]],
        )
        .await?;
        for table in [META, KEYS].into_iter().chain(OTHER_TABLES).chain(ORDER_TABLES) {
            self.insert(table, &source.all(table).await?).await?;
        }
        let mut after = 0;
        loop {
            let page = format!(
                "SELECT number, body FROM feed WHERE number > {after} ORDER BY number LIMIT {PARAMETERS_MAX}"
            );
            let entries = source.rows(page).await?;
            let Some(&Cell::Int(last)) = entries.last().map(|entry| &entry[0]) else { break };
            self.insert(FEED, &entries).await?;
            after = last;
        }
        self.add_slots(source, Arrival::Same, progress).await?;
        self.tables.end_import(restore).await
    }

    /// Adds the rides and the ended orders of an earlier journal, as older than all of its own. The keys come erased, and
    /// open rides given up, as when a node has lost its keys (P11.8). It is safe to repeat.
    pub async fn add_history_of(&mut self, source: &mut Self) -> Result<(), Error> {
        let restore = self.tables.begin_import().await?;
        let mut keys = source.all(KEYS).await?;
        keys.iter_mut().for_each(|key| key[1] = Cell::Null);
        for (table, mut rows) in [(KEYS, keys), (ENDED_ORDERS, source.all(ENDED_ORDERS).await?)] {
            shift(&mut rows, self.offset_below(source, table).await?);
            self.insert(table, &rows).await?;
        }
        self.add_slots(source, Arrival::History, &mut |_, _| {}).await?;
        self.tables.end_import(restore).await
    }

    /// Adds the whole journal of a single node as the part of a car, with these documents. Rides that ended over a day
    /// before its last one come evicted, unless something of them is undelivered.
    pub async fn add_car(
        &mut self,
        car: &str,
        source: &mut Self,
        documents: Vec<CarDocument>,
    ) -> Result<(), Error> {
        let restore = self.tables.begin_import().await?;
        for table in [KEYS, OUTBOX] {
            let mut rows = source.all(table).await?;
            shift(&mut rows, self.offset_above(source, table).await?);
            set_car(&mut rows, car);
            self.insert(table, &rows).await?;
        }
        // All cars of a fleet have heard the same evidence.
        let known: BTreeSet<Cell> =
            self.rows("SELECT bytes FROM evidence".to_owned()).await?.concat().into_iter().collect();
        for table in [EVIDENCE, PEERS].into_iter().take(if car == FLEET_NODE { 2 } else { 1 }) {
            let mut rows = source.all(table).await?;
            rows.retain(|row| !row.get(3).is_some_and(|bytes| known.contains(bytes)));
            shift(&mut rows, self.offset_above(source, table).await?);
            self.insert(table, &rows).await?;
        }
        for table in [SEQUENCES, BANS] {
            self.insert(table, &source.all(table).await?).await?;
        }
        self.add_slots(source, Arrival::OfCar(car), &mut |_, _| {}).await?;
        let old_ms = source.number("SELECT max(bound_at) FROM slots".to_owned()).await? - DAY_MS;
        let evict = format!(
            "UPDATE slots SET is_evicted = 1 WHERE car = {} AND car <> '' AND ended_at < {old_ms} AND NOT EXISTS \
             (SELECT 1 FROM outbox AS o WHERE o.car = slots.car AND o.car <> '' AND o.key = slots.key AND o.slot = slots.slot)",
            self.tables.placeholder(1)
        );
        self.tables.query(evict, &[car.into()]).await?;
        self.rows("DELETE FROM meta WHERE name = 'contacts_erased_before_ms'".to_owned()).await?;
        let row = |it: CarDocument| vec![Cell::Text(it.car), Cell::Text(it.name), Cell::Bytes(it.bytes)];
        self.insert(DOCUMENTS, &Vec::from_iter(documents.into_iter().map(row))).await?;
        self.tables.end_import(restore).await
    }

    /// Frees the journal's lock.
    pub async fn close(self) {
        let _only_deleting_fails = self.tables.finish(false).await;
    }

    /// Deletes the file or the schema.
    pub async fn delete(self) -> Result<(), Error> {
        self.tables.finish(true).await
    }

    /// Copies the slots that this journal lacks, with all that belongs to them.
    async fn add_slots(
        &mut self,
        source: &mut Self,
        arrival: Arrival<'_>,
        progress: Progress<'_>,
    ) -> Result<(), Error> {
        let own = match arrival {
            Arrival::OfCar(_) => Vec::new(),
            _ => self.rows("SELECT key, lane, slot, agreement FROM slots".to_owned()).await?,
        };
        let own: BTreeMap<&[Cell], &Cell> = own.iter().map(|row| (&row[..3], &row[3])).collect();
        let [slot_offset, step_offset] = match arrival {
            Arrival::Same => [0; 2],
            Arrival::History => {
                [self.offset_below(source, SLOTS).await?, self.offset_below(source, STEPS).await?]
            }
            Arrival::OfCar(_) => {
                [self.offset_above(source, SLOTS).await?, self.offset_above(source, STEPS).await?]
            }
        };
        let total = source.number("SELECT count(*) FROM slots".to_owned()).await?.cast_unsigned();
        let (mut done, mut after) = (0, -i64::MAX);
        loop {
            let page =
                format!("SELECT {} FROM slots WHERE seq > {after} ORDER BY seq LIMIT {PAGE_SLOTS}", SLOTS.1);
            let mut slots = source.rows(page).await?;
            let Some(&Cell::Int(last)) = slots.last().map(|slot| &slot[0]) else { return Ok(()) };
            done += slots.len() as u64;
            if slots.iter().any(|slot| own.get(&slot[1..4]).is_some_and(|agreement| **agreement != slot[4])) {
                return Err(Error::conflict("the two journals have different agreements for one slot"));
            }
            slots.retain(|slot| !own.contains_key(&slot[1..4]));
            match arrival {
                Arrival::Same => {}
                Arrival::History => slots.iter_mut().for_each(cancel_if_open),
                Arrival::OfCar(car) => set_car(&mut slots, car),
            }
            shift(&mut slots, slot_offset);
            self.insert(SLOTS, &slots).await?;
            for (table, offset) in [(STEPS, step_offset), (STATEMENTS, 0), (SECRETS, 0)] {
                let Table(name, columns) = table;
                let of_page = format!(
                    "SELECT t.{} FROM slots AS s JOIN {name} AS t USING (key, lane, slot) \
                     WHERE s.seq > {after} AND s.seq <= {last}",
                    columns.replace(", ", ", t.")
                );
                let mut rows = source.rows(of_page).await?;
                let first = usize::from(columns.starts_with("seq"));
                rows.retain(|row| !own.contains_key(&row[first..first + 3]));
                shift(&mut rows, offset);
                self.insert(table, &rows).await?;
            }
            progress(done, total);
            after = last;
        }
    }

    /// What to add to the source's `seq`, so that its rows come before all of this table's.
    async fn offset_below(&mut self, source: &mut Self, Table(name, _): Table) -> Result<i64, Error> {
        let lowest = self.number(format!("SELECT min(seq) FROM {name}")).await?;
        Ok(lowest - source.number(format!("SELECT max(seq) FROM {name}")).await? - 1)
    }

    /// What to add to the source's `seq`, so that its rows come after all of this table's.
    async fn offset_above(&mut self, source: &mut Self, Table(name, _): Table) -> Result<i64, Error> {
        let highest = self.number(format!("SELECT max(seq) FROM {name}")).await?;
        Ok(highest - source.number(format!("SELECT min(seq) FROM {name}")).await? + 1)
    }

    /// Inserts many rows in each statement, and leaves out those that are there.
    async fn insert(&mut self, Table(name, columns): Table, rows: &[Row]) -> Result<(), Error> {
        let names: Vec<&str> = columns.split(", ").collect();
        for batch in rows.chunks(PARAMETERS_MAX / names.len()) {
            let values: Vec<Value<'_>> =
                batch.iter().flat_map(|row| row.iter().zip(&names)).map(value).collect();
            let marks: Vec<String> =
                (1..=values.len()).map(|number| self.tables.placeholder(number)).collect();
            let tuples: Vec<String> = marks.chunks(names.len()).map(|row| row.join(",")).collect();
            let sql = format!(
                "INSERT INTO {name} ({columns}) VALUES ({}) ON CONFLICT DO NOTHING",
                tuples.join("),(")
            );
            self.tables.query(sql, &values).await?;
        }
        Ok(())
    }

    async fn all(&mut self, Table(name, columns): Table) -> Result<Vec<Row>, Error> {
        self.rows(format!("SELECT {columns} FROM {name}")).await
    }

    /// The one number that a query gives, or zero.
    async fn number(&mut self, sql: String) -> Result<i64, Error> {
        Ok(if let [Cell::Int(number)] = self.rows(sql).await?.concat()[..] { number } else { 0 })
    }

    async fn rows(&mut self, sql: String) -> Result<Vec<Row>, Error> {
        self.tables.query(sql, &[]).await
    }
}

/// Postgres needs the type of an absent value too.
fn value<'a>((cell, column): (&'a Cell, &&str)) -> Value<'a> {
    match (cell, *column) {
        (Cell::Int(number), _) => Value::Int(Some(*number)),
        (Cell::Bytes(bytes), _) => Value::Bytes(Some(bytes)),
        (Cell::Text(text), _) => Value::Text(Some(text)),
        (Cell::Null, "secret" | "cert" | "proof") => Value::Bytes(None),
        (Cell::Null, "shown") => Value::Text(None),
        (Cell::Null, _) => Value::Int(None),
    }
}

/// Adds to the `seq` of each row.
fn shift(rows: &mut [Row], offset: i64) {
    for row in rows {
        if let Cell::Int(seq) = &mut row[0] {
            *seq += offset;
        }
    }
}

/// Sets the car of each row, which is its last column.
fn set_car(rows: &mut [Row], car: &str) {
    rows.iter_mut().filter_map(|row| row.last_mut()).for_each(|cell| *cell = Cell::Text(car.to_owned()));
}

/// Ends a row of [`SLOTS`] that has no outcome.
fn cancel_if_open(slot: &mut Row) {
    if let [_, _, _, _, _, role, bound_at, outcome @ Cell::Null, shown, ended_at, ..] = &mut slot[..] {
        let own = if *role == Cell::Int(1) { Outcome::DriverCancelled } else { Outcome::RiderCancelled };
        (*outcome, *shown, *ended_at) =
            (Cell::Int(own.code().into()), Cell::Text("cancelled".to_owned()), bound_at.clone());
    }
}
