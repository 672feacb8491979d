//! The suite on a real Postgres server, and the errors that only a server can have.

use std::assert_matches;
use std::future::{Future, poll_fn};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::Pin;
use std::task::Poll;
use std::time::Duration;

use hailmesh_market::journal::{Record, SecretPurpose};
use hailmesh_store::orders::OrderWrite::{Ended, Entry, Open};
use hailmesh_store::{Error, Options, Store, StoreUrl};
use hailmesh_types::PublicKey;
use hailmesh_types::Role;
use hailmesh_wire::SigningKey;
use sqlx::postgres::PgConnectOptions;
use sqlx::{AssertSqlSafe, ConnectOptions, Connection, PgConnection};

use crate::conformance;
use crate::place::Place;
use crate::random::{agrees, seed};
use crate::raw;
use crate::sample::*;
use crate::server::Server;

/// A single test, so that one server is enough and is stopped at the end.
#[tokio::test]
#[cfg_attr(any(lacks = "time", lacks = "postgres"), ignore = "slow; set HAILMESH_TEST_ALL=1; needs Postgres")]
async fn postgres() {
    let server = Server::start().await;
    let mut failed = Vec::new();
    for (number, (name, test)) in conformance::ALL.iter().enumerate() {
        let place = place(&server, number as u64);
        let start = std::time::Instant::now();
        let passed = passes(test(&place)).await;
        println!("postgres::{name} {} ({:?})", if passed { "ok" } else { "FAILED" }, start.elapsed());
        if !passed {
            failed.push(*name);
        }
    }
    assert!(failed.is_empty(), "failed on Postgres: {failed:?}");
    let mut clock = Clock(std::time::Instant::now());
    agrees(&place(&server, 100), seed(), 400).await;
    clock.says("random histories");
    the_schema_refuses(&server).await;
    clock.says("the schema refuses");
    one_user_at_a_time(&server).await;
    clock.says("one user at a time");
    a_newer_schema_is_refused(&server).await;
    bad_addresses(&server).await;
    clock.says("bad addresses, newer schema");
    crate::upgrade::on_postgres(&server).await;
    clock.says("released journals");
}

#[tokio::test]
#[cfg_attr(lacks = "initdb", ignore = "needs initdb and postgres")]
async fn the_statistics_get_no_sample_of_a_name_and_a_migration_drops_those_that_they_have() {
    const COLUMNS: [(&str, &str); 4] =
        [("open_orders", "body"), ("ended_orders", "body"), ("feed", "body"), ("secrets", "bytes")];
    async fn sampled(admin: &mut PgConnection) -> usize {
        let all: Vec<(String, String)> =
            sqlx::query_as("SELECT tablename::text, attname::text FROM pg_stats")
                .fetch_all(admin)
                .await
                .expect("read");
        all.iter().filter(|(table, column)| COLUMNS.contains(&(table, column))).count()
    }
    let server = Server::private().await;
    let place = place(&server, 0);
    let store = place.open().await;
    let name = |number: u8| format!(r#"["Guest {number}"]"#);
    let rows =
        (1..=3).flat_map(|n| [Open([n; 32], name(n)), Ended([n; 32], name(n)), Entry(n.into(), name(n))]);
    let contact = secret(slot(1, 0), SecretPurpose::Contact, 7);
    let ride = [vec![Record::Key(key_record(1, Role::Driver))], accepted(1, 0), vec![contact]];
    store.append_with_orders(&ride, &rows.collect::<Vec<_>>()).await.expect("stored");
    let mut admin = raw(&server, &place).await;
    sqlx::raw_sql("ANALYZE").execute(&mut admin).await.expect("analysed");
    assert_eq!(sampled(&mut admin).await, 0);

    // The journal before that migration.
    let undo =
        COLUMNS.map(|(table, column)| format!("ALTER TABLE {table} ALTER {column} SET STATISTICS -1;"));
    let plain_feed = "ALTER TABLE feed ALTER car DROP EXPRESSION, ALTER ride DROP EXPRESSION, \
                      ALTER car_number DROP EXPRESSION;";
    let undo = undo.concat() + plain_feed + "DELETE FROM _sqlx_migrations WHERE version = 4; ANALYZE";
    sqlx::raw_sql(AssertSqlSafe(undo)).execute(&mut admin).await.expect("written");
    assert_eq!(sampled(&mut admin).await, COLUMNS.len());
    let store = place.reopen(store).await;
    assert_eq!(sampled(&mut admin).await, 0);
    assert_eq!(store.orders().await.expect("read").open, [1, 2, 3].map(name));
}

#[tokio::test]
#[cfg_attr(lacks = "initdb", ignore = "needs initdb and postgres")]
async fn a_journal_outlives_a_crash_of_its_server() {
    a_server_that_goes_away(&mut Server::private().await).await;
}

#[tokio::test]
#[cfg_attr(lacks = "initdb", ignore = "needs initdb and postgres")]
async fn a_role_that_may_end_no_session_opens_its_journal_and_learns_who_holds_it() {
    let mut server = Server::private().await;
    let mut admin = raw(&server, &place(&server, 0)).await;
    let rights = "REVOKE EXECUTE ON FUNCTION pg_terminate_backend FROM PUBLIC; \
                  CREATE ROLE plain LOGIN PASSWORD 'plain'; GRANT CREATE ON DATABASE postgres TO plain";
    sqlx::raw_sql(rights).execute(&mut admin).await.expect("granted");
    server.url.push_str("&user=plain&password=plain");
    let place = place(&server, 1);
    let _store = place.open().await;
    let error = place.try_open().await.expect_err("in use").to_string();
    let sessions = "SELECT pid FROM pg_stat_activity WHERE usename = 'plain' ORDER BY backend_start";
    let holder: i32 = sqlx::query_scalar(sessions).fetch_one(&mut admin).await.expect("a session");
    assert!(error.contains(&format!("server process {holder}")), "{error}");
}

/// Prints the time of each part, because the test runner shows only the sum.
struct Clock(std::time::Instant);

impl Clock {
    fn says(&mut self, part: &str) {
        println!("postgres: {part} ok ({:?})", self.0.elapsed());
        self.0 = std::time::Instant::now();
    }
}

/// Whether a test ends without a panic; the others run in either case.
async fn passes(mut test: Pin<Box<dyn Future<Output = ()> + '_>>) -> bool {
    poll_fn(move |context| {
        let step = catch_unwind(AssertUnwindSafe(|| test.as_mut().poll(context)));
        match step {
            Ok(Poll::Pending) => Poll::Pending,
            Ok(Poll::Ready(())) => Poll::Ready(true),
            Err(_) => Poll::Ready(false),
        }
    })
    .await
}

/// An identity that no other test and no earlier run has.
pub(crate) fn place(server: &Server, number: u64) -> Place {
    let now = std::time::UNIX_EPOCH.elapsed().map_or(0, |since| since.as_nanos() as u64);
    let mut seed = [u8::try_from(std::process::id() % 251).expect("small"); 32];
    seed[..8].copy_from_slice(&now.to_be_bytes());
    seed[8..16].copy_from_slice(&number.to_be_bytes());
    let identity = PublicKey::from(SigningKey::from_bytes(&seed).verifying_key());
    Place::Postgres(server.url.clone(), identity)
}

/// Another connection, which reads the tables of this place.
pub(crate) async fn raw(server: &Server, place: &Place) -> PgConnection {
    let options: PgConnectOptions = server.url.parse().expect("an address");
    let mut raw = options.connect().await.expect("connected");
    let path = format!("SET search_path TO {}", schema(place));
    sqlx::raw_sql(AssertSqlSafe(path)).execute(&mut raw).await.expect("set");
    raw
}

pub(crate) fn schema(place: &Place) -> String {
    format!("hailmesh_{}", &place.identity().to_string()[..32])
}

async fn the_schema_refuses(server: &Server) {
    let place = place(server, 200);
    raw::prepare(&place).await;
    let mut raw = raw(server, &place).await;
    raw::refuses(&mut raw).await;
    raw.close().await.expect("closed");
}

async fn one_user_at_a_time(server: &Server) {
    let first = place(server, 201);
    let store = first.open().await;
    let error = first.try_open().await.expect_err("in use");
    assert_matches!(error, Error::InUse { .. });
    store.append_all(&life(1)).await.expect("the first goes on");
    // Another identity has its own schema on the same server.
    let second = place(server, 202);
    let other = second.open().await;
    assert_eq!(other.load().await, Ok(vec![]));
    other.close().await;
    store.close().await;
    let store = first.open().await;
    assert!(!store.load().await.expect("loaded").is_empty());

    // The server ends the connection. The next statement notices it, and the store connects
    // again, because no other node has used the journal.
    cut(server).await;
    store.append(&accepted(1, 1)).await.expect("a cut before the first word costs nothing");
    // The connection ends again, and another store takes over before this one is back.
    cut(server).await;
    let thief = first.open().await;
    let error =
        store.append(&[ended(slot(1, 1), hailmesh_wire::Outcome::HoldLapsed)]).await.expect_err("taken");
    assert_matches!(error, Error::InUse { .. });
    thief.close().await;
    // Even if the lock is free again, the data of this store is out of date.
    let error = store.load().await.expect_err("taken");
    assert_matches!(error, Error::InUse { .. });
    store.close().await;
    let store = first.open().await;
    assert!(store.load().await.expect("loaded").contains(&Record::Bound(bound(slot(1, 1), Role::Driver))));
    store.close().await;
}

/// Ends all connections of stores, as a network failure would, and waits until the server
/// has freed their locks.
async fn cut(server: &Server) {
    let options: PgConnectOptions = server.url.parse().expect("an address");
    let mut raw = options.connect().await.expect("connected");
    let ours = "SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity \
                WHERE application_name = 'hailmesh' AND datname = current_database()";
    let ended = sqlx::raw_sql(ours).fetch_all(&mut raw).await.expect("asked");
    assert!(!ended.is_empty(), "there was nothing to cut");
    raw.close().await.expect("closed");
}

async fn a_newer_schema_is_refused(server: &Server) {
    let place = place(server, 203);
    place.open().await.close().await;
    let mut raw = raw(server, &place).await;
    let newer = "INSERT INTO _sqlx_migrations (version, description, success, checksum, execution_time) \
                 VALUES (9999, 'from the future', true, '\\x00', 1)";
    sqlx::raw_sql(newer).execute(&mut raw).await.expect("written");
    raw.close().await.expect("closed");
    let inspected = Store::inspect(&place.url(), Some(&place.identity()), Options::default()).await;
    for error in [place.try_open().await.err(), inspected.err()] {
        assert_matches!(error, Some(Error::Newer { found: 9999, .. }));
    }
}

async fn bad_addresses(server: &Server) {
    let quick = Options { timeout: Duration::from_secs(3), ..Options::default() };
    for address in [
        "postgres://u:geheim@127.0.0.1:1/nothing-there".to_owned(),
        server.url.replace("/postgres?", "/no_such_database?"),
    ] {
        let url: StoreUrl = address.parse().expect("an address");
        let error = Store::open(&url, &key(1), quick.clone()).await.expect_err("no such place");
        assert_matches!(error, Error::Unavailable { .. });
        assert!(!format!("{error} {error:?}").contains("geheim"), "{error}");
    }
    let error = "postgres://u:geheim@127.0.0.1:99999/x".parse::<StoreUrl>().expect_err("no address");
    assert_matches!(error, Error::BadUrl { .. });
    assert!(!format!("{error} {error:?}").contains("geheim"), "{error}");
}

async fn a_server_that_goes_away(server: &mut Server) {
    let place = place(server, 204);
    let store = place.open().await;
    let batches = life(4);
    for batch in &batches[..6] {
        store.append(batch).await.expect("stored");
    }
    let before = store.load().await.expect("loaded");
    server.crash();
    for _ in 0..2 {
        let error = store.append(&batches[6]).await.expect_err("the server is gone");
        assert_matches!(error, Error::Unavailable { .. });
    }
    assert!(store.check().await.is_err(), "and it says so");
    server.restart().await;
    store.check().await.expect("it is back");
    assert_eq!(store.load().await, Ok(before), "what was acknowledged survived the crash");
    for batch in &batches[6..] {
        store.append(batch).await.expect("stored");
    }
    store.close().await;
}
