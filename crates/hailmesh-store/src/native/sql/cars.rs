//! Reads what only a fleet's journal holds: the documents of its cars, and their evicted rides.

use std::ops::RangeInclusive;

use hailmesh_market::journal::{Record, RideId, RideName, SecretPurpose};
use hailmesh_types::{AgreementId, Timestamp};

use super::Connection;
use super::read::{self, Columns, count};
use super::write::ms;
use crate::Error;
use crate::fleet::{CarDocument, EvictedRide};

pub(super) async fn documents<C: Connection>(
    c: &mut C,
    what: &str,
    car: &str,
    name: Option<&str>,
) -> Result<Vec<CarDocument>, Error> {
    let rows = match name {
        Some(name) if car.is_empty() => {
            c.fetch("SELECT car, name, bytes FROM documents WHERE name = $1", &[name.into()]).await?
        }
        Some(name) => {
            let sql = "SELECT car, name, bytes FROM documents WHERE car = $1 AND name = $2";
            c.fetch(sql, &[car.into(), name.into()]).await?
        }
        None => c.fetch("SELECT car, name, bytes FROM documents WHERE car = $1", &[car.into()]).await?,
    };
    let document = |row| {
        let mut columns = Columns::new(what, "documents", row);
        Ok(CarDocument { car: columns.text()?, name: columns.text()?, bytes: columns.bytes()? })
    };
    rows.into_iter().map(document).collect()
}

pub(super) async fn named_ride<C: Connection>(
    c: &mut C,
    what: &str,
    car: &str,
    name: RideName,
) -> Result<Vec<Record>, Error> {
    let (sql, id) = match name {
        RideName::Id(id) => ("SELECT ride, car FROM slots WHERE ride = $1", id.to_bytes().to_vec()),
        RideName::Accept(id) => {
            ("SELECT ride, car FROM slots WHERE accept = $1 AND car <> ''", id.as_bytes().to_vec())
        }
        RideName::Agreement(id) => {
            ("SELECT ride, car FROM slots WHERE agreement = $1 AND car <> ''", id.as_bytes().to_vec())
        }
    };
    let Some(row) = c.fetch(sql, &[id.as_slice().into()]).await?.pop() else { return Ok(Vec::new()) };
    let mut columns = Columns::new(what, "slots", row);
    let ride = columns.array()?;
    if columns.text()? != car {
        return Ok(Vec::new());
    }
    let mut records = read::ride(c, what, car, RideId::from_bytes(ride)).await?;
    let outbox = "SELECT key, lane, slot, statement, recipient, peer, bytes, due_at FROM outbox AS o \
        WHERE car = $2 AND car <> '' AND EXISTS \
        (SELECT 1 FROM slots WHERE key = o.key AND lane = o.lane AND slot = o.slot AND ride = $1) ORDER BY seq";
    for row in c.fetch(outbox, &[(&ride).into(), car.into()]).await? {
        records.push(read::outbox_row(what, row)?);
    }
    Ok(records)
}

pub(super) async fn evicted_rides<C: Connection>(
    c: &mut C,
    what: &str,
    ended: &RangeInclusive<Timestamp>,
    limit: usize,
) -> Result<Vec<EvictedRide>, Error> {
    let sql = "SELECT s.car, s.ride, s.ended_at, s.agreement, substr(t.bytes, 1, 32) FROM slots AS s \
        JOIN secrets AS t ON t.key = s.key AND t.lane = s.lane AND t.slot = s.slot AND t.purpose = $3 \
        WHERE s.is_evicted = 1 AND s.ended_at BETWEEN $1 AND $2 AND s.firm_at IS NOT NULL \
        ORDER BY s.ended_at DESC LIMIT $4";
    let pickup = i64::from(SecretPurpose::Pickup as u8).into();
    let rows = c.fetch(sql, &[ms(*ended.start()), ms(*ended.end()), pickup, count(limit)]).await?;
    let ride = |row| {
        let mut columns = Columns::new(what, "slots", row);
        Ok(EvictedRide {
            car: columns.text()?,
            ride: RideId::from_bytes(columns.array()?),
            ended: columns.time()?,
            agreement: AgreementId::from_bytes(columns.array()?),
            salt: columns.array()?,
        })
    };
    rows.into_iter().map(ride).collect()
}
