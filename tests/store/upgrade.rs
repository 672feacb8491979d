//! Journals of other versions: earlier ones open whole, newer ones stay untouched.

use std::assert_matches;
use std::borrow::Cow;
use std::fs;
use std::path::Path;

use hailmesh_market::journal::{Bound, Record};
use hailmesh_store::{Condition, Error, Options, Store, StoreUrl};
use hailmesh_types::{Amount, Role, Timestamp};
use sqlx::migrate::{Migration, MigrationType, Migrator};
use sqlx::{AssertSqlSafe, Connection, PgConnection, SqlSafeStr};

use crate::place::Place;
use crate::postgres::{raw, schema};
use crate::released::{FIRST, Released, SECOND, THIRD, connect, files, query};
use crate::sample::*;
use crate::server::Server;

const SCHEMA: &str = "SELECT sql FROM sqlite_schema WHERE sql IS NOT NULL ORDER BY name";
const SECRETS: &str = "SELECT hex(key) || slot || purpose || hex(bytes) FROM secrets";
const NEWER: &str = "INSERT INTO _sqlx_migrations (version, description, success, checksum, execution_time) \
                     VALUES (9999, 'from the future', 1, x'00', 1)";

async fn condition(url: &StoreUrl, home: &Released) -> Result<Condition, Error> {
    Store::inspect(url, Some(&home.identity()), Options::default()).await.map(|found| found.condition)
}

fn day(number: u64) -> Timestamp {
    Timestamp::from_millis(Timestamp::MIN.as_millis() + number * 86_400_000).expect("a time")
}

async fn takes_the_greatest_fare(store: &Store) {
    let greatest = Bound { fare: Amount::MAX, ..bound(slot(9, 0), Role::Rider) };
    store.append(&[Record::Key(key_record(9, Role::Rider)), Record::Bound(greatest)]).await.expect("stored");
}

#[tokio::test]
async fn released_journals_open_whole() {
    let new = Place::sqlite();
    let store = new.open().await;
    assert_eq!(store.contacts_spared_until(day(1)).await, Ok(Timestamp::MIN));
    store.close().await;
    let StoreUrl::Sqlite(new) = &new.url() else { unreachable!("a file") };
    for release in [FIRST, SECOND, THIRD] {
        for role in ["driver", "rider"] {
            let home = Released::unpack(release, role);
            let untouched = files(&home.home());
            assert_eq!(condition(&home.url(), &home).await, Ok(Condition::Outdated));
            assert!(files(&home.home()) == untouched, "an inspection changes nothing");
            let store = home.open().await.expect("opened");
            takes_the_greatest_fare(&store).await;
            store.close().await;
            let store = home.open().await.expect("opened again");
            home.is_whole_in(&store).await;
            // Journals of the first two formats have no retention period. The first clock is years ahead.
            for (today, until) in [(900, 930), (1, 31), (20, 31), (40, 31)] {
                let until = if release == THIRD { Timestamp::MIN } else { day(until) };
                assert_eq!(store.contacts_spared_until(day(today)).await, Ok(until), "day {today}");
            }
            store.close().await;
            assert_eq!(condition(&home.url(), &home).await, Ok(Condition::Current));
            assert_eq!(query(&home.path(), SCHEMA).await, query(new, SCHEMA).await);
            assert_eq!(query(&home.path(), "PRAGMA integrity_check").await, ["ok"]);
        }
    }
}

/// A kill leaves the file and a beginning of the log.
#[tokio::test]
async fn a_migration_that_is_killed_after_any_page_loses_nothing() {
    let home = Released::unpack(FIRST, "driver");
    let log_of = |home: &Released| home.home().join("hailmesh.db-wal");
    let store = home.open().await.expect("opened");
    let (file, log) = (fs::read(home.path()).expect("read"), fs::read(log_of(&home)).expect("read"));
    store.close().await;
    let (header, frame) = (32, 24 + 4_096);
    let mut found = Vec::new();
    for cut in (header..=log.len()).step_by(frame).chain([header + frame / 2]) {
        fs::write(home.path(), &file).expect("written");
        fs::write(log_of(&home), &log[..cut]).expect("written");
        found.push(condition(&home.url(), &home).await.expect("undamaged"));
        let store = home.open().await.expect("opened");
        home.is_whole_in(&store).await;
        takes_the_greatest_fare(&store).await;
        store.close().await;
    }
    let undone = found.iter().filter(|found| **found == Condition::Outdated).count();
    assert!(undone > 3 && found.contains(&Condition::Current), "a weak test: {found:?}");
}

#[tokio::test]
async fn a_migration_that_fails_at_its_last_step_changes_nothing() {
    let home = Released::unpack(FIRST, "rider");
    let path = home.path();
    let fault =
        "CREATE TRIGGER fault BEFORE UPDATE ON _sqlx_migrations BEGIN SELECT RAISE(ABORT, 'cut'); END";
    query(&path, fault).await;
    let before = (query(&path, SCHEMA).await, query(&path, SECRETS).await);
    assert!(home.open().await.is_err_and(|error| error.to_string().contains("cut")));
    assert_eq!((query(&path, SCHEMA).await, query(&path, SECRETS).await), before);
    query(&path, "DROP TRIGGER fault").await;
    let store = home.open().await.expect("opened");
    home.is_whole_in(&store).await;
    store.close().await;
}

#[tokio::test]
async fn a_newer_journal_stays_byte_for_byte() {
    for (release, was_killed) in [(FIRST, false), (SECOND, false), (SECOND, true)] {
        let home = Released::unpack(release, "driver");
        let mut raw = connect(&home.path()).await;
        let newer = format!("PRAGMA locking_mode = EXCLUSIVE; {NEWER}; ALTER TABLE meta RENAME TO other");
        sqlx::raw_sql(AssertSqlSafe(newer)).execute(&mut raw).await.expect("written");
        let running = files(&home.home());
        raw.close().await.expect("closed");
        if was_killed {
            assert!(!running[&home.home().join("hailmesh.db-wal")].is_empty());
            running.iter().for_each(|(path, bytes)| fs::write(path, bytes).expect("written"));
        }
        let before = files(&home.home());
        for error in [condition(&home.url(), &home).await.err(), home.open().await.err()] {
            assert_matches!(error, Some(Error::Newer { found: 9999, .. }));
            assert!(files(&home.home()) == before, "changed: {release}, killed: {was_killed}");
        }
    }
}

#[tokio::test]
async fn an_inspection_gives_the_errors_of_an_opening() {
    let home = Released::unpack(SECOND, "driver");
    let error = Store::inspect(&home.url(), Some(&key(1)), Options::default()).await.err();
    assert_matches!(error, Some(Error::OtherIdentity { .. }));
    let store = home.open().await.expect("opened");
    assert_matches!(condition(&home.url(), &home).await, Err(Error::InUse { .. }));
    takes_the_greatest_fare(&store).await;
    store.close().await;
    let whole = fs::read(home.path()).expect("read");
    for cut in [0, 100, whole.len() / 2, whole.len() - 1] {
        fs::write(home.path(), &whole[..cut]).expect("written");
        let error = condition(&home.url(), &home).await.err();
        assert_matches!(error, Some(Error::Corrupt { .. }), "cut at {cut}: {error:?}");
    }
    fs::remove_file(home.path()).expect("removed");
    assert_eq!(condition(&home.url(), &home).await, Ok(Condition::Absent));
    assert!(!home.path().exists());
}

/// The same on a server. The first migration of each journal of the first format loses its connection at
/// its last step.
pub(crate) async fn on_postgres(server: &Server) {
    for (release, role) in [(FIRST, "driver"), (FIRST, "rider"), (SECOND, "driver")] {
        let home = Released::unpack(release, role);
        let place = Place::Postgres(server.url.clone(), home.identity());
        let mut raw = raw(server, &place).await;
        let schema = schema(&place);
        run(&mut raw, format!("DROP SCHEMA IF EXISTS {schema} CASCADE")).await;
        assert_eq!(condition(&place.url(), &home).await, Ok(Condition::Absent));
        run(&mut raw, format!("CREATE SCHEMA {schema}")).await;
        copy(release, &home.path(), &mut raw).await;
        if release == FIRST {
            let fault = "CREATE FUNCTION fault() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN \
                 PERFORM pg_terminate_backend(pg_backend_pid()); PERFORM pg_sleep(60); RETURN NEW; END $$; \
                 CREATE TRIGGER fault BEFORE UPDATE ON _sqlx_migrations FOR EACH ROW EXECUTE FUNCTION fault()";
            run(&mut raw, fault.to_owned()).await;
            let error = place.try_open().await.expect_err("cut");
            assert_matches!(error, Error::Unavailable { .. });
            // This waits for the end of the killed session, which has locked the table.
            run(&mut raw, "DROP FUNCTION fault CASCADE".to_owned()).await;
            let contacts = sqlx::query("SELECT 1 FROM secrets WHERE purpose = 6").fetch_all(&mut raw).await;
            assert!(contacts.expect("read").is_empty(), "half a migration has stayed");
        }
        raw.close().await.expect("closed");
        let store = place.open().await;
        home.is_whole_in(&store).await;
        assert_eq!(store.contacts_spared_until(day(1)).await, Ok(day(31)));
        takes_the_greatest_fare(&store).await;
        assert_matches!(condition(&place.url(), &home).await, Err(Error::InUse { .. }));
        store.close().await;
        assert_eq!(condition(&place.url(), &home).await, Ok(Condition::Current));
    }
}

async fn run(raw: &mut PgConnection, sql: String) {
    sqlx::raw_sql(AssertSqlSafe(sql)).execute(raw).await.expect("done");
}

/// Makes the schema of a release on the server, with the rows of a SQLite journal.
async fn copy(release: &str, from: &Path, raw: &mut PgConnection) {
    let mut sql = include_str!("../../migrations/postgres/0001_journal.sql").to_owned();
    if release == FIRST {
        sql = sql.replace("AND 1000000000000)", "AND 1000000000)");
    }
    let (name, sql) = (Cow::Borrowed("journal"), AssertSqlSafe(sql).into_sql_str());
    let migration = Migration::new(1, name, MigrationType::Simple, sql, false);
    Migrator::with_migrations(vec![migration]).run_direct(None, raw, false).await.expect("migrated");
    for table in ["meta", "keys", "sequences", "slots", "steps", "statements", "secrets", "outbox", "peers"] {
        let columns = query(from, &format!("SELECT name FROM pragma_table_info('{table}')")).await;
        let values: Vec<_> = columns.iter().map(|column| format!("quote({column})")).collect();
        let rows = query(from, &format!("SELECT {} FROM {table}", values.join(" || ',' || "))).await;
        let insert = |row: &String| {
            format!("INSERT INTO {table} ({}) VALUES ({});", columns.join(","), row.replace("X'", "'\\x"))
        };
        run(raw, format!("ALTER TABLE {table} DISABLE TRIGGER USER")).await;
        run(raw, rows.iter().map(insert).collect()).await;
        run(raw, format!("ALTER TABLE {table} ENABLE TRIGGER USER")).await;
    }
}
