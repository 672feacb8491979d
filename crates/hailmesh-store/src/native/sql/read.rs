//! Converts rows to records. Rows that do not convert are damage.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::RangeInclusive;
use std::sync::Arc;

use hailmesh_market::journal::{
    Bound, ENDED_SLOTS_KEPT, KeyRecord, Record, RideId, SecretPurpose, SecretSeed, SlotRef,
};
use hailmesh_market::mail::{MAIL_PERIOD, MAIL_RIDES_MAX};
use hailmesh_types::{AgreementId, Amount, Currency, PeerKey, Private, PublicKey, StatementId, Timestamp};
use hailmesh_wire::{Kind, Outcome};

use super::{Cell, Connection, Row, Value};
use crate::Error;
use crate::fleet::FLEET_NODE;
use crate::rows::{ERASED_KEYS_KEPT, End, Progress, SlotRow, Statement, role_from_code, state_from_name};

/// `seq` of the slots to recover: live ones, the newest ended ones ($1 of them), the last one of every key that is
/// not erased, and up to $2 rides that had mail when the newest slot was bound ($3 is that period).
macro_rules! recovered {
    () => {
        "SELECT seq FROM slots WHERE role = 1 AND outcome IS NULL \
         UNION SELECT seq FROM slots WHERE role = 2 AND outcome IS NULL \
         UNION SELECT seq FROM \
             (SELECT seq FROM slots WHERE outcome IS NOT NULL ORDER BY seq DESC LIMIT $1) AS newest \
         UNION SELECT seq FROM \
             (SELECT seq, ended_at FROM slots WHERE firm_at IS NOT NULL ORDER BY seq DESC LIMIT $2) AS rides \
             WHERE ended_at + $3 > (SELECT bound_at FROM slots ORDER BY seq DESC LIMIT 1) \
         UNION SELECT s.seq FROM keys AS k JOIN slots AS s ON s.key = k.key \
             WHERE k.secret IS NOT NULL AND s.slot = \
             (SELECT MAX(t.slot) FROM slots AS t WHERE t.key = s.key AND t.lane = s.lane)"
    };
}

/// `seq` of the slots of the car $1 that are not evicted.
macro_rules! loaded {
    () => {
        "SELECT seq FROM slots WHERE car = $1 AND car <> '' AND is_evicted = 0"
    };
}

/// `seq` of the slots of the rides from $1 to $2, of a single node or of the car $3. Each finds its own index.
macro_rules! of_rides {
    () => {
        "SELECT seq FROM slots WHERE $3 = '' AND ride BETWEEN $1 AND $2 \
         UNION ALL SELECT seq FROM slots WHERE car = $3 AND car <> '' AND ride BETWEEN $1 AND $2"
    };
}

macro_rules! slots_sql {
    ($chosen:expr) => {
        concat!(
            "SELECT seq, key, lane, slot, role, ride, counterparty, peer, request, accept, agreement, \
             fare, currency, bound_at, deadline, firm_at, outcome, \
             shown, proof, ended_at FROM slots WHERE seq IN (",
            $chosen,
            ")"
        )
    };
}

macro_rules! statements_sql {
    ($chosen:expr) => {
        concat!(
            "SELECT s.seq, t.kind, t.id, t.own, t.bytes FROM slots AS s JOIN statements AS t \
             ON t.key = s.key AND t.lane = s.lane AND t.slot = s.slot WHERE s.seq IN (",
            $chosen,
            ") ORDER BY t.seq"
        )
    };
}

macro_rules! steps_sql {
    ($chosen:expr) => {
        concat!(
            "SELECT s.seq, t.phase, t.wrong_codes, t.made_at FROM slots AS s JOIN steps AS t \
             ON t.key = s.key AND t.lane = s.lane AND t.slot = s.slot WHERE s.seq IN (",
            $chosen,
            ") ORDER BY t.seq"
        )
    };
}

macro_rules! secrets_sql {
    ($chosen:expr) => {
        concat!(
            "SELECT s.seq, t.purpose, t.bytes FROM slots AS s JOIN secrets AS t \
             ON t.key = s.key AND t.lane = s.lane AND t.slot = s.slot WHERE s.seq IN (",
            $chosen,
            ")"
        )
    };
}

/// The queries for a selection of slots, all with the same parameters.
struct Selection {
    slots: &'static str,
    statements: &'static str,
    secrets: &'static str,
    steps: &'static str,
}

macro_rules! selection {
    ($chosen:expr) => {
        Selection {
            slots: slots_sql!($chosen),
            statements: statements_sql!($chosen),
            secrets: secrets_sql!($chosen),
            steps: steps_sql!($chosen),
        }
    };
}

const RIDE_QUERIES: Selection = selection!(of_rides!());

/// The queries of a start. That for the keys has one more parameter than the slots': how many erased ones it gives.
struct Recovery {
    keys: &'static str,
    sequences: &'static str,
    slots: Selection,
    outbox: &'static str,
}

/// These also read a journal that is not migrated yet.
const OF_NODE: Recovery = Recovery {
    keys: concat!(
        "SELECT key, role, secret, cert, created, until, replaces_lost FROM keys WHERE secret IS NOT NULL \
         OR key IN (SELECT key FROM slots WHERE seq IN (",
        recovered!(),
        ")) OR seq IN (SELECT seq FROM keys WHERE secret IS NULL ORDER BY seq DESC LIMIT $4) ORDER BY seq"
    ),
    sequences: "SELECT key, below FROM sequences ORDER BY key",
    slots: selection!(recovered!()),
    outbox: "SELECT key, lane, slot, statement, recipient, peer, bytes, due_at FROM outbox ORDER BY seq",
};

const OF_CAR: Recovery = Recovery {
    keys: concat!(
        "SELECT key, role, secret, cert, created, until, replaces_lost FROM keys WHERE car = $1 AND car <> '' \
         AND (secret IS NOT NULL OR key IN (SELECT key FROM slots WHERE seq IN (",
        loaded!(),
        ")) OR seq IN (SELECT seq FROM keys WHERE car = $1 AND car <> '' AND secret IS NULL ORDER BY seq DESC LIMIT $2)) \
         ORDER BY seq"
    ),
    sequences: "SELECT s.key, s.below FROM keys AS k JOIN sequences AS s ON s.key = k.key \
        WHERE k.car = $1 AND k.car <> '' AND k.secret IS NOT NULL",
    slots: selection!(loaded!()),
    outbox: "SELECT key, lane, slot, statement, recipient, peer, bytes, due_at FROM outbox AS o \
        WHERE car = $1 AND car <> '' AND NOT EXISTS \
        (SELECT 1 FROM slots WHERE key = o.key AND lane = o.lane AND slot = o.slot AND is_evicted = 1) ORDER BY seq",
};

/// Everything that a marketplace needs, in the order of [`Record`]. Of a fleet, only its own node gets the bans.
pub(super) async fn load<C: Connection>(c: &mut C, what: &str, car: &str) -> Result<Vec<Record>, Error> {
    let mut records = Vec::new();
    let mut given_back = std::collections::BTreeSet::new();
    let of_node = [ENDED_SLOTS_KEPT, MAIL_RIDES_MAX, MAIL_PERIOD.as_millis() as usize].map(count);
    let of_car = [car.into()];
    let (queries, chosen, owner) =
        if car.is_empty() { (&OF_NODE, &of_node[..], &[][..]) } else { (&OF_CAR, &of_car[..], &of_car[..]) };
    for row in c.fetch(queries.keys, &[chosen, &[count(ERASED_KEYS_KEPT)]].concat()).await? {
        let mut columns = Columns::new(what, "keys", row);
        let key = columns.public_key()?;
        let role = columns.role()?;
        let secret = columns.optional(Columns::array::<32>)?;
        let erased = secret.is_none();
        records.push(Record::Key(KeyRecord {
            key,
            role,
            secret: SecretSeed(secret.unwrap_or_default()),
            cert: columns.optional(|columns| columns.bytes().map(Arc::from))?,
            created: columns.time()?,
            until: columns.time()?,
            replaces_lost: columns.number::<u8>()? == 1,
        }));
        if erased {
            records.push(Record::KeyErased { key });
        }
        given_back.insert(key);
    }
    for row in c.fetch(queries.sequences, owner).await? {
        let mut columns = Columns::new(what, "sequences", row);
        let (key, below) = (columns.public_key()?, columns.number()?);
        if given_back.contains(&key) {
            records.push(Record::SeqReserved { key, below });
        }
    }
    for slot in slots(c, what, &queries.slots, chosen).await?.into_values() {
        slot.records(&mut records);
    }
    for row in c.fetch(queries.outbox, owner).await? {
        records.push(outbox_row(what, row)?);
    }
    if !car.is_empty() && car != FLEET_NODE {
        return Ok(records);
    }
    for row in c.fetch("SELECT accused, kind, bytes, found_at FROM evidence ORDER BY seq", &[]).await? {
        let mut columns = Columns::new(what, "evidence", row);
        records.push(Record::Evidence {
            accused: columns.public_key()?,
            kind: columns.number()?,
            bytes: columns.bytes()?.into(),
            at: columns.time()?,
        });
    }
    for row in c.fetch("SELECT key, until FROM bans ORDER BY key", &[]).await? {
        let mut columns = Columns::new(what, "bans", row);
        let key = columns.public_key()?;
        records.push(Record::Ban { key, until: columns.optional(Columns::time)? });
    }
    Ok(records)
}

pub(super) fn outbox_row(what: &str, row: Row) -> Result<Record, Error> {
    let mut columns = Columns::new(what, "outbox", row);
    Ok(Record::OutboxPut {
        slot: columns.slot()?,
        statement: columns.statement_id()?,
        to: columns.public_key()?,
        peer: PeerKey::from_bytes(columns.array()?),
        bytes: columns.bytes()?.into(),
        at: columns.time()?,
    })
}

/// Rides that have ended, newest first.
pub(super) async fn ended<C: Connection>(
    c: &mut C,
    what: &str,
    car: &str,
    before: Option<RideId>,
    limit: usize,
) -> Result<Vec<Vec<Record>>, Error> {
    let before = before.map_or([0xff; 16], RideId::to_bytes);
    macro_rules! newest {
        ($own:literal) => {
            concat!(
                "SELECT DISTINCT s.ride FROM slots AS s WHERE ",
                $own,
                " AND s.ride < $1 AND NOT EXISTS \
                 (SELECT 1 FROM slots AS live WHERE live.ride = s.ride AND live.outcome IS NULL) \
                 ORDER BY s.ride DESC LIMIT $2"
            )
        };
    }
    let sql = if car.is_empty() { newest!("$3 = ''") } else { newest!("s.car = $3 AND s.car <> ''") };
    let rides = c.fetch(sql, &[(&before).into(), count(limit), car.into()]).await?;
    let rides = rides
        .into_iter()
        .map(|row| Columns::new(what, "slots", row).array::<16>())
        .collect::<Result<Vec<_>, _>>()?;
    let (Some(newest), Some(oldest)) = (rides.first(), rides.last()) else {
        return Ok(Vec::new());
    };
    let mut found: BTreeMap<[u8; 16], Vec<Record>> = rides.iter().map(|ride| (*ride, Vec::new())).collect();
    for slot in
        slots(c, what, &RIDE_QUERIES, &[oldest.into(), newest.into(), car.into()]).await?.into_values()
    {
        // A ride in between may not have ended.
        if let Some(records) = found.get_mut(&slot.bound.ride.to_bytes()) {
            slot.records(records);
        }
    }
    Ok(found.into_values().rev().collect())
}

/// The newest rides with one of these REQUESTs.
pub(super) async fn requested<C: Connection>(
    c: &mut C,
    what: &str,
    car: &str,
    requests: &RangeInclusive<StatementId>,
    limit: usize,
) -> Result<Vec<RideId>, Error> {
    // The inner query keeps the planner from walking the index of rides for the sake of the order.
    let query = "SELECT DISTINCT ride FROM slots WHERE seq IN (SELECT seq FROM slots WHERE request BETWEEN $1 AND $2 AND car = $4) \
                 ORDER BY ride DESC LIMIT $3";
    let rows = c
        .fetch(
            query,
            &[requests.start().as_bytes().into(), requests.end().as_bytes().into(), count(limit), car.into()],
        )
        .await?;
    rows.into_iter().map(|row| Columns::new(what, "slots", row).array().map(RideId::from_bytes)).collect()
}

/// All slots of one ride.
pub(super) async fn ride<C: Connection>(
    c: &mut C,
    what: &str,
    car: &str,
    ride: RideId,
) -> Result<Vec<Record>, Error> {
    let ride = ride.to_bytes();
    let mut records = Vec::new();
    for slot in
        slots(c, what, &RIDE_QUERIES, &[(&ride).into(), (&ride).into(), car.into()]).await?.into_values()
    {
        slot.records(&mut records);
    }
    Ok(records)
}

pub(super) async fn lacks_statement<C: Connection>(
    c: &mut C,
    slot: SlotRef,
    id: StatementId,
) -> Result<bool, Error> {
    let [key, lane, number] = super::write::name(&slot)?;
    let sql = "SELECT kind FROM statements WHERE key = $1 AND lane = $2 AND slot = $3 AND id = $4";
    Ok(c.fetch(sql, &[key, lane, number, id.as_bytes().into()]).await?.is_empty())
}

pub(super) async fn peers<C: Connection>(c: &mut C, what: &str) -> Result<Vec<(PeerKey, String)>, Error> {
    let rows = c.fetch("SELECT peer, address FROM peers ORDER BY seq DESC", &[]).await?;
    let peer = |row| {
        let mut columns = Columns::new(what, "peers", row);
        Ok((PeerKey::from_bytes(columns.array()?), columns.text()?))
    };
    rows.into_iter().map(peer).collect()
}

pub(super) async fn start_mark<C: Connection>(c: &mut C, what: &str) -> Result<Option<[u8; 32]>, Error> {
    let mark = meta(c, "start_mark").await?;
    let whole = |mark: Vec<u8>| {
        mark.try_into().map_err(|_| corrupt(what, "meta", "the start mark is not of 32 bytes"))
    };
    mark.map(whole).transpose()
}

/// None for a journal that was made to keep contact details for ever, and has not been given a time yet.
pub(super) async fn contacts_spared_until<C: Connection>(
    c: &mut C,
    what: &str,
) -> Result<Option<Timestamp>, Error> {
    if meta(c, "contacts_kept_s").await?.is_some() {
        return Ok(Some(Timestamp::MIN));
    }
    let time = |bytes: Vec<u8>| {
        let time = bytes.try_into().ok().and_then(|ms| Timestamp::from_millis(u64::from_be_bytes(ms)).ok());
        time.ok_or_else(|| corrupt(what, "meta", "the time for erasing contact details is no time"))
    };
    meta(c, "contacts_spared_until_ms").await?.map(time).transpose()
}

/// A value of the table `meta`.
pub(super) async fn meta<C: Connection>(c: &mut C, name: &'static str) -> Result<Option<Vec<u8>>, Error> {
    let rows = c.fetch("SELECT value FROM meta WHERE name = $1", &[name.into()]).await?;
    Ok(rows.into_iter().flatten().next().and_then(|cell| match cell {
        Cell::Bytes(value) => Some(value),
        _ => None,
    }))
}

/// The selected slots with all their data, in the order of their binding.
async fn slots<C: Connection>(
    c: &mut C,
    what: &str,
    selection: &Selection,
    values: &[Value<'_>],
) -> Result<BTreeMap<i64, SlotRow>, Error> {
    let mut found = BTreeMap::new();
    for row in c.fetch(selection.slots, values).await? {
        let mut columns = Columns::new(what, "slots", row);
        found.insert(columns.number()?, slot(&mut columns)?);
    }
    for row in c.fetch(selection.statements, values).await? {
        let mut columns = Columns::new(what, "statements", row);
        let Some(slot) = found.get_mut(&columns.number()?) else { continue };
        slot.statements.push(Statement {
            kind: columns.code("kind", Kind::from_code)?,
            id: columns.statement_id()?,
            own: columns.number::<u8>()? == 1,
            bytes: columns.bytes()?.into(),
        });
    }
    for row in c.fetch(selection.secrets, values).await? {
        let mut columns = Columns::new(what, "secrets", row);
        let Some(slot) = found.get_mut(&columns.number()?) else { continue };
        let purpose = columns.code("purpose", SecretPurpose::from_code)?;
        slot.secrets.insert(purpose, Private(columns.bytes()?));
    }
    for row in c.fetch(selection.steps, values).await? {
        let mut columns = Columns::new(what, "steps", row);
        let Some(slot) = found.get_mut(&columns.number()?) else { continue };
        let phase = columns.state()?;
        slot.progress.push(Progress { phase, wrong_codes: columns.number()?, at: columns.time()? });
    }
    Ok(found)
}

fn slot(columns: &mut Columns<'_>) -> Result<SlotRow, Error> {
    let slot = columns.slot()?;
    let role = columns.role()?;
    let mut row = SlotRow::new(Bound {
        slot,
        role,
        ride: RideId::from_bytes(columns.array()?),
        counterparty: columns.public_key()?,
        peer: PeerKey::from_bytes(columns.array()?),
        request: columns.statement_id()?,
        accept: columns.statement_id()?,
        agreement: AgreementId::from_bytes(columns.array()?),
        fare: columns.amount()?,
        currency: columns.currency()?,
        at: columns.time()?,
        deadline: columns.time()?,
    });
    row.firm = columns.optional(Columns::time)?;
    let outcome = columns.optional(|columns| columns.code("outcome", Outcome::from_code))?;
    let shown = columns.optional(Columns::state)?;
    let proof = columns.optional(Columns::statement_id)?;
    let at = columns.optional(Columns::time)?;
    row.end = outcome.zip(shown).zip(at).map(|((outcome, shown), at)| End { outcome, shown, proof, at });
    Ok(row)
}

pub(super) fn count(kept: usize) -> Value<'static> {
    i64::try_from(kept).unwrap_or(i64::MAX).into()
}

fn corrupt(what: &str, table: &str, detail: impl fmt::Display) -> Error {
    Error::Corrupt { what: what.to_owned(), detail: format!("table {table}: {detail}") }
}

/// The columns of one row, read from left to right.
pub(super) struct Columns<'a> {
    what: &'a str,
    table: &'static str,
    cells: std::iter::Peekable<std::vec::IntoIter<Cell>>,
}

impl<'a> Columns<'a> {
    pub(super) fn new(what: &'a str, table: &'static str, row: Row) -> Self {
        Self { what, table, cells: row.into_iter().peekable() }
    }

    fn bad(&self, detail: impl fmt::Display) -> Error {
        corrupt(self.what, self.table, detail)
    }

    fn optional<T>(&mut self, read: impl FnOnce(&mut Self) -> Result<T, Error>) -> Result<Option<T>, Error> {
        if self.cells.next_if_eq(&Cell::Null).is_some() { Ok(None) } else { read(self).map(Some) }
    }

    pub(super) fn number<T: TryFrom<i64>>(&mut self) -> Result<T, Error> {
        match self.cells.next() {
            Some(Cell::Int(number)) => {
                number.try_into().map_err(|_| self.bad(format!("{number} is out of range")))
            }
            _ => Err(self.bad("a number is missing")),
        }
    }

    pub(super) fn bytes(&mut self) -> Result<Vec<u8>, Error> {
        match self.cells.next() {
            Some(Cell::Bytes(bytes)) => Ok(bytes),
            _ => Err(self.bad("bytes are missing")),
        }
    }

    pub(super) fn text(&mut self) -> Result<String, Error> {
        match self.cells.next() {
            Some(Cell::Text(text)) => Ok(text),
            _ => Err(self.bad("a text is missing")),
        }
    }

    pub(super) fn array<const N: usize>(&mut self) -> Result<[u8; N], Error> {
        let bytes = self.bytes()?;
        bytes.try_into().map_err(|bytes: Vec<u8>| self.bad(format!("{} bytes instead of {N}", bytes.len())))
    }

    fn public_key(&mut self) -> Result<PublicKey, Error> {
        let bytes = self.array()?;
        PublicKey::from_bytes(&bytes).map_err(|error| self.bad(error))
    }

    fn statement_id(&mut self) -> Result<StatementId, Error> {
        self.array().map(StatementId::from_bytes)
    }

    pub(super) fn time(&mut self) -> Result<Timestamp, Error> {
        Timestamp::from_millis(self.number()?).map_err(|error| self.bad(error))
    }

    fn amount(&mut self) -> Result<Amount, Error> {
        Amount::from_minor(self.number()?).map_err(|error| self.bad(error))
    }

    fn currency(&mut self) -> Result<Currency, Error> {
        self.text()?.parse().map_err(|error| self.bad(error))
    }

    fn role(&mut self) -> Result<hailmesh_market::Role, Error> {
        let code = self.number()?;
        role_from_code(code).ok_or_else(|| self.bad(format!("{code} is no role")))
    }

    fn state(&mut self) -> Result<hailmesh_wire::RideState, Error> {
        let name = self.text()?;
        state_from_name(&name).ok_or_else(|| self.bad(format!("{name:?} is no state of a ride")))
    }

    fn code<T>(&mut self, name: &str, from: impl FnOnce(u8) -> Option<T>) -> Result<T, Error> {
        let code = self.number()?;
        from(code).ok_or_else(|| self.bad(format!("{code} is no {name}")))
    }

    fn slot(&mut self) -> Result<SlotRef, Error> {
        Ok(SlotRef { key: self.public_key()?, lane: self.number()?, slot: self.number()? })
    }
}
