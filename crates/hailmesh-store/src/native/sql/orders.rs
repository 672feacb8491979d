//! The tables of orders and of the feed.

use super::read::{Columns, meta};
use super::write::set_meta;
use super::{Connection, Execute, Row, Value};
use crate::Error;
use crate::orders::{ENDED_ORDERS_KEPT, FEED_ENTRIES_KEPT, OrderKey, OrderKeys, OrderWrite, StoredOrders};
use crate::rows::int;

const HEADER_NAME: &str = "orders_header";

pub(super) async fn apply<C: Execute>(c: &mut C, write: &OrderWrite) -> Result<(), Error> {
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
        OrderWrite::Entry(number, body) => {
            let put = "INSERT INTO feed (number, body) VALUES ($1, $2) \
                       ON CONFLICT (number) DO UPDATE SET body = excluded.body";
            c.execute(put, &[int(*number)?.into(), body.as_str().into()]).await?;
            let oldest = int(number.saturating_sub(FEED_ENTRIES_KEPT))?;
            c.execute("DELETE FROM feed WHERE number <= $1", &[oldest.into()]).await?;
        }
    }
    Ok(())
}

pub(super) async fn load<C: Connection>(c: &mut C, what: &str) -> Result<StoredOrders, Error> {
    Ok(StoredOrders {
        header: header(c).await?,
        open: bodies(c, what, "SELECT body FROM open_orders ORDER BY key", &[]).await?,
        feed: bodies(c, what, "SELECT body FROM feed ORDER BY number", &[]).await?,
        missing: Vec::new(),
    })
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
