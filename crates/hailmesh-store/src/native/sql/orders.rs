//! The tables of orders and of the feed.

use super::read::{Columns, count, meta};
use super::write::set_meta;
use super::{Connection, Execute, Row, Value};
use crate::Error;
use crate::fleet::{CarDocument, Entries, FLEET_ENTRIES_KEPT};
use crate::orders::{ENDED_ORDERS_KEPT, FEED_ENTRIES_KEPT, OrderKey, OrderKeys, OrderWrite, StoredOrders};
use crate::rows::int;

const HEADER_NAME: &str = "orders_header";

pub(super) async fn apply<C: Execute>(c: &mut C, car: &str, write: &OrderWrite) -> Result<(), Error> {
    match write {
        OrderWrite::Header(body) => set_meta(c, HEADER_NAME, body.as_bytes()).await?,
        OrderWrite::Open(key, body) => {
            let put = "INSERT INTO open_orders (key, body) VALUES ($1, $2) \
                       ON CONFLICT (key) DO UPDATE SET body = excluded.body";
            c.execute(put, &[key.into(), body.as_str().into()]).await?;
        }
        OrderWrite::Close(key) => {
            c.execute("DELETE FROM open_orders WHERE key = $1", &[key.into()]).await?;
        }
        OrderWrite::Ended(key, body) => {
            let put = "INSERT INTO ended_orders (seq, key, body) \
                       VALUES ((SELECT coalesce(max(seq), 0) + 1 FROM ended_orders), $1, $2) \
                       ON CONFLICT (key) DO UPDATE SET seq = excluded.seq, body = excluded.body";
            c.execute(put, &[key.into(), body.as_str().into()]).await?;
            let prune = "DELETE FROM ended_orders WHERE seq <= (SELECT max(seq) FROM ended_orders) - $1";
            c.execute(prune, &[int(ENDED_ORDERS_KEPT)?.into()]).await?;
        }
        OrderWrite::Document(CarDocument { car, name, bytes }) => {
            let put = "INSERT INTO documents (car, name, bytes) VALUES ($1, $2, $3) \
                ON CONFLICT (car, name) DO UPDATE SET bytes = excluded.bytes";
            c.execute(put, &[car.as_str().into(), name.as_str().into(), bytes.as_slice().into()]).await?;
        }
        OrderWrite::Evicted(ride, is_evicted) => {
            let set = "UPDATE slots SET is_evicted = $3 WHERE ride = $1 AND car = $2";
            c.execute(set, &[(&ride.to_bytes()).into(), car.into(), i64::from(*is_evicted).into()]).await?;
        }
        OrderWrite::Entry(number, body) | OrderWrite::FleetEntry(number, body) => {
            let kept =
                if matches!(write, OrderWrite::Entry(..)) { FEED_ENTRIES_KEPT } else { FLEET_ENTRIES_KEPT };
            let put = "INSERT INTO feed (number, body) VALUES ($1, $2) \
                       ON CONFLICT (number) DO UPDATE SET body = excluded.body";
            c.execute(put, &[int(*number)?.into(), body.as_str().into()]).await?;
            let oldest = int(number.saturating_sub(kept))?;
            c.execute("DELETE FROM feed WHERE number <= $1", &[oldest.into()]).await?;
        }
    }
    Ok(())
}

pub(super) async fn load<C: Connection>(c: &mut C, what: &str) -> Result<StoredOrders, Error> {
    let feed = "SELECT body FROM feed WHERE number > (SELECT max(number) FROM feed) - $1 ORDER BY number";
    Ok(StoredOrders {
        header: header(c).await?,
        open: bodies(c, what, "SELECT body FROM open_orders ORDER BY key", &[]).await?,
        feed: bodies(c, what, feed, &[int(FEED_ENTRIES_KEPT)?.into()]).await?,
        missing: Vec::new(),
    })
}

pub(super) async fn fleet_entries<C: Connection>(
    c: &mut C,
    what: &str,
    wanted: Entries<'_>,
) -> Result<Vec<String>, Error> {
    let after = |number| Value::from(i64::try_from(number).unwrap_or(i64::MAX));
    match wanted {
        Entries::After { number, car: None, limit } => {
            let sql = "SELECT body FROM feed WHERE number > $1 ORDER BY number LIMIT $2";
            bodies(c, what, sql, &[after(number), count(limit)]).await
        }
        Entries::After { number, car: Some(car), limit } => {
            let sql = "SELECT body FROM feed WHERE car = $3 AND car_number > $1 ORDER BY car_number LIMIT $2";
            bodies(c, what, sql, &[after(number), count(limit), car.into()]).await
        }
        Entries::Last(Some(car)) => {
            let sql =
                "SELECT body FROM feed WHERE car = $1 AND car_number > 0 ORDER BY car_number DESC LIMIT 1";
            bodies(c, what, sql, &[car.into()]).await
        }
        Entries::Last(None) => {
            bodies(c, what, "SELECT body FROM feed ORDER BY number DESC LIMIT 1", &[]).await
        }
        Entries::LastOf(ride) => {
            let sql = "SELECT body FROM feed WHERE ride = $1 ORDER BY number DESC LIMIT 1";
            bodies(c, what, sql, &[ride.to_string().as_str().into()]).await
        }
        Entries::Rides { before, limit } => {
            let sql = "SELECT body FROM feed WHERE number IN \
                (SELECT max(number) FROM feed WHERE ride < $1 GROUP BY ride ORDER BY ride DESC LIMIT $2) \
                ORDER BY ride DESC";
            // The text of an id begins with a digit, and sorts by the ride's start.
            let before = before.map_or_else(|| "Z".to_owned(), |ride| ride.to_string());
            bodies(c, what, sql, &[before.as_str().into(), count(limit)]).await
        }
    }
}

pub(super) async fn keys<C: Connection>(c: &mut C, what: &str) -> Result<OrderKeys, Error> {
    let keys = |rows: Vec<Row>| {
        rows.into_iter().map(|row| Columns::new(what, "orders", row).array()).collect::<Result<_, _>>()
    };
    let open = keys(c.fetch("SELECT key FROM open_orders", &[]).await?)?;
    Ok(OrderKeys { open, ended: keys(c.fetch("SELECT key FROM ended_orders", &[]).await?)? })
}

async fn header<C: Connection>(c: &mut C) -> Result<Option<String>, Error> {
    Ok(meta(c, HEADER_NAME).await?.map(|bytes| String::from_utf8_lossy(&bytes).into_owned()))
}

pub(super) async fn ended<C: Connection>(
    c: &mut C,
    what: &str,
    key: OrderKey,
) -> Result<Option<String>, Error> {
    Ok(bodies(c, what, "SELECT body FROM ended_orders WHERE key = $1", &[(&key).into()]).await?.pop())
}

async fn bodies<C: Connection>(
    c: &mut C,
    what: &str,
    sql: &'static str,
    values: &[Value<'_>],
) -> Result<Vec<String>, Error> {
    c.fetch(sql, values).await?.into_iter().map(|row| Columns::new(what, "orders", row).text()).collect()
}
