//! A journal on a Postgres server (P11.4).
//!
//! Each identity has a schema of its own, so that several nodes can share a database, and
//! an advisory lock that lives as long as the connection. An erased secret is removed from
//! the table, but the server may keep old row versions and logs for a while. If that
//! matters, use SQLite.

mod address;
mod pooler;

use std::future::Future;
use std::hash::{BuildHasher as _, RandomState};
use std::sync::LazyLock;
use std::time::Duration;

use sqlx::postgres::{PgArguments, PgConnectOptions, PgConnection, PgRow};
use sqlx::query::Query;
use sqlx::{
    AssertSqlSafe, Column, ConnectOptions, Executor, Postgres as Dialect, Row as _, TypeInfo, ValueRef,
};

pub(crate) use self::address::tls;
use crate::native::archive::Tables;
use crate::native::migrations::{self, Migrations};
use crate::native::sql::{
    self, Backend, Cell, Connection, Execute, Format, Row, Script, Value, first_release,
};
use crate::native::sqlite::migration_failure;
use crate::{Condition, Error, Inspection, Reply, StoreUrl};

/// How long a process that has ended may still hold the lock.
const LOCK_TIMEOUT: Duration = Duration::from_secs(1);
/// How often the store tries to get the lock.
const LOCK_RETRY_DELAY: Duration = Duration::from_millis(50);
/// Timeout of each step of closing a connection.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(1);

static MIGRATIONS: LazyLock<Migrations> = LazyLock::new(migrations::postgres);

/// A server, and the schema of one identity on it.
pub(crate) struct Postgres {
    options: PgConnectOptions,
    what: String,
    /// 32 hexadecimal digits after `hailmesh_`: the first 16 bytes of the identity. All
    /// 32 bytes are compared with the table `meta`.
    schema: String,
    /// The advisory lock: the first 8 bytes of the identity.
    lock: i64,
    /// A random number that every session of this store holds as a shared advisory lock. After an outage the
    /// server may keep a session, with the journal's lock, that this store has given up.
    session_tag: i64,
    timeout: Duration,
    creates: bool,
}

impl Postgres {
    pub(crate) fn new(
        address: &str,
        url: &StoreUrl,
        identity: &[u8; 32],
        timeout: Duration,
    ) -> Result<Self, Error> {
        let what = url.to_string();
        let options = address::options(address)
            .map_err(|detail| Error::BadUrl { value: what.clone(), detail: detail.to_owned() })?
            .application_name("hailmesh")
            // PgBouncer refuses this parameter, and the journal holds no floats.
            .extra_float_digits(None)
            .disable_statement_logging();
        let digits = data_encoding::HEXLOWER.encode(&identity[..16]);
        let lock = identity[..8].iter().fold(0, |lock, byte| lock << 8 | i64::from(*byte));
        let session_tag = RandomState::new().hash_one(lock).cast_signed();
        Ok(Self {
            options,
            what,
            schema: format!("hailmesh_{digits}"),
            lock,
            session_tag,
            timeout,
            creates: true,
        })
    }

    pub(crate) fn creating(self, creates: bool) -> Self {
        Self { creates, ..self }
    }

    /// Reads the journal without its lock, and writes nothing.
    pub(crate) async fn inspect(&self, identity: Option<&[u8; 32]>) -> Result<Inspection, Error> {
        let mut session = self.dial(self.timeout).await?;
        let inspection = async {
            self.own_process(&mut session).await?;
            if identity.is_none() {
                return Ok(Inspection::empty(Condition::Unknown));
            }
            if !session.ask(&holders_sql(self.lock)).await?.is_empty() {
                return Err(Error::InUse { what: self.what.clone() });
            }
            let begin = "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY";
            session.run(format!("{begin}; SET LOCAL search_path TO {}", self.schema)).await?;
            if !self.has_journal(&mut session).await? {
                return Ok(Inspection::empty(Condition::Absent));
            }
            sql::inspect(&mut session, &self.what, &MIGRATIONS, identity).await
        }
        .await;
        // A pooler can use the session again only outside a transaction.
        if inspection.is_ok() {
            session.rollback().await.ok();
        }
        session.hang_up().await;
        inspection
    }

    /// A new connection, which has sent no statement yet.
    async fn dial(&self, timeout: Duration) -> Result<Session, Error> {
        let refused = |error| match address::tls_remedy(&error) {
            Some(remedy) => {
                Error::Unavailable { what: self.what.clone(), detail: format!("{error}. {remedy}") }
            }
            None => failure(&self.what, &error),
        };
        let connected = async { self.options.connect().await.map_err(refused) };
        let connection = within(timeout, &self.what, connected).await?;
        Ok(Session { connection, what: self.what.clone(), timeout, locked_by: None })
    }

    /// Whether the schema holds a journal, or the beginning of one.
    async fn has_journal(&self, session: &mut Session) -> Result<bool, Error> {
        let sql = "SELECT 1 FROM pg_tables WHERE schemaname = $1 AND tablename = '_sqlx_migrations'";
        Ok(!session.fetch(sql, &[self.schema.as_str().into()]).await?.is_empty())
    }

    /// Ends the sessions that this store has lost, and tags the new one. Once they are gone, a commit whose answer was
    /// lost has either happened or never will.
    async fn replace_lost_sessions(&self, session: &mut Session, tag: i64) -> Result<(), Error> {
        let deadline = tokio::time::Instant::now() + LOCK_TIMEOUT.min(self.timeout);
        let holders = holders_sql(tag);
        let lost = format!("FROM ({holders}) AS lost WHERE pid <> pg_backend_pid()");
        // The server checks the right to end a session even where none matches.
        while !session.ask(&format!("SELECT 1 {lost}")).await?.is_empty() {
            session.ask(&format!("SELECT pg_terminate_backend(pid)::int {lost}")).await?;
            if tokio::time::Instant::now() >= deadline {
                let detail = "the server has not yet ended this node's lost session".to_owned();
                return Err(Error::Unavailable { what: self.what.clone(), detail });
            }
            tokio::time::sleep(LOCK_RETRY_DELAY).await;
        }
        session.run(format!("SELECT pg_advisory_lock_shared(CAST('{tag}' AS BIGINT))")).await
    }

    /// Takes the advisory lock. The server frees the lock of an ended process only a moment
    /// later, so a quick restart has to wait for it.
    async fn take_lock(&self, session: &mut Session) -> Result<(), Error> {
        let deadline = tokio::time::Instant::now() + LOCK_TIMEOUT.min(self.timeout);
        // A session that has the lock already has it from another client, and would get it again.
        let sql = format!(
            "SELECT CASE WHEN pg_backend_pid() IN ({}) THEN -1 \
             ELSE CAST(pg_try_advisory_lock(CAST('{}' AS BIGINT)) AS INT) END",
            holders_sql(self.lock),
            self.lock
        );
        loop {
            match session.ask(&sql).await?.concat()[..] {
                [Cell::Int(1)] => return Ok(()),
                [Cell::Int(-1)] => return Err(pooler::refusal(&self.what)),
                _ => {}
            }
            if tokio::time::Instant::now() >= deadline {
                // Behind a pooler, the session of a dead node can last. The operator can end it by this number.
                let what = match session.ask(&holders_sql(self.lock)).await?.concat()[..] {
                    [Cell::Int(process), ..] => format!("{} (locked by server process {process})", self.what),
                    _ => self.what.clone(),
                };
                return Err(Error::InUse { what });
            }
            tokio::time::sleep(LOCK_RETRY_DELAY).await;
        }
    }

    /// A new connection in place of those with this tag. It has no journal's lock yet.
    async fn open_session(&self, tag: i64) -> Result<Session, Error> {
        let mut session = self.dial(self.timeout).await?;
        match self.prepare(&mut session, tag).await {
            Ok(()) => Ok(session),
            Err(error) => {
                session.close().await;
                Err(error)
            }
        }
    }

    /// Prepares a new connection for use.
    async fn prepare(&self, session: &mut Session, tag: i64) -> Result<(), Error> {
        let process = self.own_process(session).await?;
        let timeout_ms = self.timeout.as_millis();
        session
            .run(format!(
                "SET client_min_messages = warning; SET synchronous_commit = on; \
                 SET default_transaction_isolation = 'read committed'; \
                 SET idle_in_transaction_session_timeout = '60s'; \
                 SET statement_timeout = {timeout_ms}; SET lock_timeout = {timeout_ms}"
            ))
            .await?;
        // With these settings both sides notice a lost connection within half a minute, and
        // the server frees the lock. Unix sockets do not support them.
        for setting in [
            "keepalives_idle = 10",
            "keepalives_interval = 5",
            "keepalives_count = 3",
            "user_timeout = 25000",
        ] {
            session.run(format!("SET tcp_{setting}")).await.ok();
        }
        self.replace_lost_sessions(session, tag).await?;
        session.locked_by = Some(process);
        if session.fetch("SHOW fsync", &[]).await? == [[Cell::Text("off".to_owned())]] {
            tracing::warn!(
                store = self.what,
                "the server runs with fsync off: a power loss can lose promises"
            );
        }
        Ok(())
    }

    /// Makes the journal's schema that of a session which has its lock, and brings it up to date.
    async fn open_schema(&self, session: &mut Session, creates: bool) -> Result<(), Error> {
        let schema = &self.schema;
        let there = session
            .fetch("SELECT nspname::text FROM pg_namespace WHERE nspname = $1", &[schema.as_str().into()])
            .await?;
        session.run(format!("SET search_path TO {schema}")).await?;
        let format = if self.has_journal(session).await? {
            Format::of(session, &self.what, &MIGRATIONS).await?
        } else {
            Format::Empty
        };
        // A schema of this node's making would spoil a restore that is under way.
        if format == Format::Empty && !creates {
            return Err(Error::Missing { what: self.what.clone() });
        }
        if there.is_empty() {
            session.run(format!("CREATE SCHEMA {schema}")).await?;
        }
        if format == Format::FirstRelease {
            first_release::migrate(session, &self.what, &MIGRATIONS).await?;
        }
        let migrated = async {
            let applied = MIGRATIONS.numbered.run_direct(None, &mut session.connection, false).await;
            applied.map_err(|error| migration_failure(&self.what, error, |e| failure(&self.what, e)))
        };
        within(self.timeout, &self.what, migrated).await
    }
}

impl Backend for Postgres {
    type Connection = Session;

    fn what(&self) -> &str {
        &self.what
    }

    fn creates(&self) -> bool {
        self.creates
    }

    async fn connect(&self, first: bool, _identity: &[u8; 32]) -> Result<Session, Error> {
        let mut session = self.open_session(self.session_tag).await?;
        let opened = async {
            self.take_lock(&mut session).await?;
            self.open_schema(&mut session, first && self.creates).await
        };
        match opened.await {
            Ok(()) => Ok(session),
            Err(error) => {
                session.close().await;
                Err(error)
            }
        }
    }
}

/// A connection to the server.
pub(crate) struct Session {
    connection: PgConnection,
    what: String,
    timeout: Duration,
    /// The answer to [`pooler::BACKEND_PID_QUERY`] of the session that holds the advisory lock.
    locked_by: Option<Vec<Row>>,
}

impl Session {
    /// Runs statements as [`Session::run`] does, and returns their rows.
    async fn ask(&mut self, sql: &str) -> Result<Vec<Row>, Error> {
        let what = &self.what;
        let rows = self.connection.fetch_all(sqlx::raw_sql(AssertSqlSafe(sql.to_owned())));
        let rows = async { rows.await.map_err(|error| failure(what, &error)) };
        let rows = within(self.timeout, what, rows).await?;
        rows.iter().map(|row| cells(row).map_err(|error| failure(what, &error))).collect()
    }

    /// Ends the connection; the timeout prevents a delay when the server is gone.
    async fn hang_up(self) {
        let closing = sqlx::Connection::close(self.connection);
        if !matches!(tokio::time::timeout(self.timeout.min(CLOSE_TIMEOUT), closing).await, Ok(Ok(()))) {
            tracing::debug!(store = self.what, "closing the connection failed");
        }
    }

    /// Runs statements without parameters; they must not contain text from other parties.
    async fn run(&mut self, sql: String) -> Result<(), Error> {
        let what = &self.what;
        let done = self.connection.execute(sqlx::raw_sql(AssertSqlSafe(sql)));
        let done = async { done.await.map(drop).map_err(|error| failure(what, &error)) };
        within(self.timeout, what, done).await
    }
}

impl Execute for Session {
    async fn execute(&mut self, sql: &'static str, values: &[Value<'_>]) -> Result<u64, Error> {
        let what = &self.what;
        let done = bind(sql, values).execute(&mut self.connection);
        let done = async { done.await.map_err(|error| failure(what, &error)) };
        within(self.timeout, what, done).await.map(|done| done.rows_affected())
    }

    async fn fetch(&mut self, sql: &'static str, values: &[Value<'_>]) -> Result<Vec<Row>, Error> {
        let what = &self.what;
        let rows = bind(sql, values).fetch_all(&mut self.connection);
        let rows = async { rows.await.map_err(|error| failure(what, &error)) };
        let rows = within(self.timeout, what, rows).await?;
        rows.iter().map(|row| cells(row).map_err(|error| failure(what, &error))).collect()
    }
}

impl Connection for Session {
    /// The protocol of Postgres takes one statement at a time.
    const SCRIPTS: bool = false;

    async fn run(&mut self, _: Script) -> Result<(), Error> {
        Err(Error::conflict("no scripts here"))
    }

    async fn execute_all(&mut self, sql: &'static str) -> Result<(), Error> {
        self.run(sql.to_owned()).await
    }

    /// Only the session with the lock may write, even if a pooler changes its mode later.
    async fn begin(&mut self) -> Result<(), Error> {
        let process = self.ask(&format!("BEGIN; {}", pooler::BACKEND_PID_QUERY)).await?;
        if self.locked_by == Some(process) {
            return Ok(());
        }
        self.locked_by = None;
        Err(pooler::refusal(&self.what))
    }

    async fn commit(&mut self) -> Result<(), Error> {
        self.run("COMMIT".to_owned()).await
    }

    async fn rollback(&mut self) -> Result<(), Error> {
        self.run("ROLLBACK".to_owned()).await
    }

    async fn wipe(&mut self) -> Result<(), Error> {
        Ok(())
    }

    async fn rewrite(&mut self, _: &'static str) -> Result<(), Error> {
        Ok(())
    }

    /// A plain `VACUUM` leaves the bytes of deleted rows in the file. This one does not wait for a reader such as a
    /// backup, because rides would.
    async fn vacuum(&mut self, table: &'static str) -> Result<(), Error> {
        self.run(format!("VACUUM (FULL, SKIP_LOCKED) {table}")).await
    }

    async fn close(mut self) {
        // The lock is freed first, because the server may end the session late. A shared
        // session is left alone: its locks are those of other clients.
        if self.locked_by.is_some() {
            let unlocked = self.connection.execute("SELECT pg_advisory_unlock_all()");
            tokio::time::timeout(self.timeout.min(CLOSE_TIMEOUT), unlocked).await.ok();
        }
        self.hang_up().await;
    }
}

impl Tables for Session {
    fn placeholder(&self, number: usize) -> String {
        format!("${number}")
    }

    fn query<'a>(&'a mut self, sql: String, values: &'a [Value<'a>]) -> Reply<'a, Vec<Row>> {
        Box::pin(async move {
            let what = &self.what;
            let rows = bind(AssertSqlSafe(sql), values).fetch_all(&mut self.connection);
            let rows = async {
                rows.await
                    .and_then(|rows| rows.iter().map(cells).collect())
                    .map_err(|error| failure(what, &error))
            };
            within(self.timeout, what, rows).await
        })
    }

    fn begin_import(&mut self) -> Reply<'_, String> {
        let switched = |switch| {
            ["slots", "steps", "secrets"]
                .map(|table| format!("ALTER TABLE {table} {switch} TRIGGER USER;"))
                .concat()
        };
        Box::pin(async move {
            self.begin().await?;
            // A table with deferred checks cannot be altered.
            self.run(format!("SET CONSTRAINTS ALL IMMEDIATE; {}", switched("DISABLE"))).await?;
            Ok(switched("ENABLE"))
        })
    }

    fn end_import(&mut self, restore: String) -> Reply<'_, ()> {
        Box::pin(self.run(restore + "COMMIT"))
    }

    fn finish(mut self: Box<Self>, deletes: bool) -> Reply<'static, ()> {
        Box::pin(async move {
            let drop = "DO $$ BEGIN EXECUTE format('DROP SCHEMA %I CASCADE', current_schema()); END $$";
            let dropped = if deletes { self.execute_all(drop).await } else { Ok(()) };
            self.close().await;
            dropped
        })
    }
}

/// The query for the server processes that hold an advisory lock.
fn holders_sql(lock: i64) -> String {
    let lock = lock.cast_unsigned();
    format!(
        "SELECT pid FROM pg_locks WHERE locktype = 'advisory' AND granted AND objsubid = 1 \
         AND classid::bigint = {} AND objid::bigint = {} \
         AND database = (SELECT oid FROM pg_database WHERE datname = current_database())",
        lock >> 32,
        lock & 0xffff_ffff
    )
}

async fn within<T>(
    timeout: Duration,
    what: &str,
    work: impl Future<Output = Result<T, Error>>,
) -> Result<T, Error> {
    match tokio::time::timeout(timeout, work).await {
        Ok(done) => done,
        Err(_) => Err(Error::Unavailable {
            what: what.to_owned(),
            detail: format!("no answer within {} ms", timeout.as_millis()),
        }),
    }
}

fn bind<'q>(sql: impl sqlx::SqlSafeStr, values: &[Value<'q>]) -> Query<'q, Dialect, PgArguments> {
    values.iter().fold(sqlx::query(sql), |query, value| match *value {
        Value::Int(value) => query.bind(value),
        Value::Bytes(value) => query.bind(value),
        Value::Text(value) => query.bind(value),
    })
}

fn cells(row: &PgRow) -> Result<Row, sqlx::Error> {
    let cell = |column: &sqlx::postgres::PgColumn| {
        let index = column.ordinal();
        let value = row.try_get_raw(index)?;
        if value.is_null() {
            return Ok(Cell::Null);
        }
        match column.type_info().name() {
            "INT8" => row.try_get(index).map(Cell::Int),
            "INT4" => row.try_get::<i32, _>(index).map(|number| Cell::Int(number.into())),
            "BYTEA" => row.try_get(index).map(Cell::Bytes),
            _ => row.try_get(index).map(Cell::Text),
        }
    };
    row.columns().iter().map(cell).collect()
}

/// The kind of an error, by the class of its SQLSTATE.
fn failure(what: &str, error: &sqlx::Error) -> Error {
    let what = what.to_owned();
    match error {
        sqlx::Error::Database(error) => {
            let code = error.code().unwrap_or_default();
            let detail = format!("{} ({code})", error.message());
            match (code.get(..2), &*code) {
                // A constraint, a trigger of the schema, or an invalid value.
                (Some("22" | "23" | "44" | "P0"), _) => Error::Conflict { what: detail },
                (_, "XX001" | "XX002") => Error::Corrupt { what, detail },
                _ => Error::Unavailable { what, detail },
            }
        }
        sqlx::Error::ColumnDecode { .. } | sqlx::Error::Decode(_) => {
            Error::Corrupt { what, detail: error.to_string() }
        }
        _ => Error::Unavailable { what, detail: error.to_string() },
    }
}
