//! Many journals of one process on a few connections, for a fleet.
//!
//! A journal always uses the same connection, whose session holds its advisory lock. It has that connection to itself
//! for one statement or one transaction. When a connection is lost, each of its journals connects again as it would on
//! a connection of its own.

use std::collections::BTreeMap;
use std::hash::{BuildHasher as _, RandomState};
use std::sync::{Arc, Weak};

use tokio::sync::{Mutex, OwnedMutexGuard};

use super::{Postgres, Session};
use crate::Error;
use crate::native::sql::{Backend, Connection, Execute, Row, Script, Value};

/// The connections that the journals of one process share, for each address.
const CONNECTIONS_MAX: u8 = 8;

/// A shared connection, by its server's address and its number.
type Lines = BTreeMap<(String, u8), Weak<Mutex<Line>>>;
static LINES: parking_lot::Mutex<Lines> = parking_lot::Mutex::new(BTreeMap::new());

/// One shared connection, over all its sessions.
#[derive(Default)]
struct Line {
    session: Option<Session>,
    /// As [`Postgres::session_tag`].
    session_tag: i64,
    /// The advisory locks of the session, each with a sign of life of the journal that has taken it.
    locks: BTreeMap<i64, Weak<()>>,
    /// The schema that statements find; empty if that is unknown.
    schema: String,
    /// Whether a statement has failed or was cancelled, or a transaction has not ended.
    is_unfinished: bool,
}

/// A journal on a shared connection.
pub(crate) struct SharedPostgres {
    server: Postgres,
    line: Arc<Mutex<Line>>,
}

/// A journal's share of a session.
pub(crate) struct SharedSession {
    line: Arc<Mutex<Line>>,
    /// Present during a transaction.
    held: Option<OwnedMutexGuard<Line>>,
    /// Its entry in [`Line::locks`], which a lost session takes along.
    alive: Arc<()>,
    lock: i64,
    schema: String,
    what: String,
}

impl SharedPostgres {
    pub(crate) fn new(server: Postgres, address: &str, identity: &[u8; 32]) -> Self {
        let mut lines = LINES.lock();
        let known = lines.entry((address.to_owned(), identity[0] % CONNECTIONS_MAX)).or_default();
        let line = known.upgrade().unwrap_or_else(|| {
            let session_tag = RandomState::new().hash_one(address).cast_signed();
            Arc::new(Mutex::new(Line { session_tag, ..Line::default() }))
        });
        *known = Arc::downgrade(&line);
        Self { server, line }
    }
}

impl Line {
    /// Ends what the last user has left unfinished, and gives up a session that does not work.
    async fn recover(&mut self) {
        let Some(session) = self.session.as_mut().filter(|_| self.is_unfinished) else { return };
        self.schema.clear();
        if session.locked_by.is_none() || session.rollback().await.is_err() {
            self.hang_up().await;
        }
        self.is_unfinished = false;
    }

    async fn hang_up(&mut self) {
        self.locks.clear();
        self.schema.clear();
        if let Some(session) = self.session.take() {
            session.close().await;
        }
    }
}

impl Backend for SharedPostgres {
    type Connection = SharedSession;

    fn what(&self) -> &str {
        &self.server.what
    }

    fn creates(&self) -> bool {
        self.server.creates
    }

    async fn connect(&self, first: bool, _identity: &[u8; 32]) -> Result<SharedSession, Error> {
        let (server, mut guard) = (&self.server, self.line.lock().await);
        let line = &mut *guard;
        // Only a statement shows whether the server has ended the session.
        line.is_unfinished = true;
        line.recover().await;
        let session = match &mut line.session {
            Some(session) => session,
            empty => empty.insert(server.open_session(line.session_tag).await?),
        };
        line.is_unfinished = true;
        match line.locks.get(&server.lock).map(Weak::strong_count) {
            None => server.take_lock(session).await?,
            // A store that was dropped has left its lock.
            Some(0) => {}
            Some(_) => return Err(Error::InUse { what: server.what.clone() }),
        }
        let alive = Arc::new(());
        line.locks.insert(server.lock, Arc::downgrade(&alive));
        let opened = server.open_schema(session, first && server.creates).await;
        // A migration that has failed keeps the lock of all migrations until its session ends.
        if matches!(&opened, Err(error) if !matches!(error, Error::Missing { .. })) {
            line.hang_up().await;
        }
        drop(guard);
        let (schema, what) = (server.schema.clone(), server.what.clone());
        let shared = SharedSession {
            line: Arc::clone(&self.line),
            held: None,
            alive,
            lock: server.lock,
            schema,
            what,
        };
        match opened {
            Ok(()) => Ok(shared),
            Err(error) => {
                shared.close().await;
                Err(error)
            }
        }
    }
}

impl SharedSession {
    /// Waits for the connection. Fails if the session that had this journal's lock is gone.
    async fn acquire(&self) -> Result<OwnedMutexGuard<Line>, Error> {
        let mut line = Arc::clone(&self.line).lock_owned().await;
        line.recover().await;
        if !line.locks.get(&self.lock).is_some_and(|taken| taken.ptr_eq(&Arc::downgrade(&self.alive))) {
            return Err(self.lost());
        }
        line.is_unfinished = true;
        if line.schema != self.schema {
            self.session(&mut line)?.run(format!("SET search_path TO {}", self.schema)).await?;
            line.schema.clone_from(&self.schema);
        }
        Ok(line)
    }

    fn session<'a>(&self, line: &'a mut Line) -> Result<&'a mut Session, Error> {
        line.session.as_mut().ok_or_else(|| self.lost())
    }

    fn lost(&self) -> Error {
        Error::Unavailable { what: self.what.clone(), detail: "the connection is lost".to_owned() }
    }
}

/// Runs a statement in the journal's transaction, or else in a turn of its own.
macro_rules! in_turn {
    ($shared:expr, |$session:ident| $statement:expr) => {{
        if let Some($session) = $shared.held.as_mut().and_then(|line| line.session.as_mut()) {
            return $statement.await;
        }
        let mut line = $shared.acquire().await?;
        let $session = $shared.session(&mut line)?;
        let result = $statement.await;
        line.is_unfinished = result.is_err();
        result
    }};
}

impl Execute for SharedSession {
    async fn execute(&mut self, sql: &'static str, values: &[Value<'_>]) -> Result<u64, Error> {
        in_turn!(self, |session| session.execute(sql, values))
    }

    async fn fetch(&mut self, sql: &'static str, values: &[Value<'_>]) -> Result<Vec<Row>, Error> {
        in_turn!(self, |session| session.fetch(sql, values))
    }
}

impl Connection for SharedSession {
    const SCRIPTS: bool = Session::SCRIPTS;

    async fn run(&mut self, script: Script) -> Result<(), Error> {
        in_turn!(self, |session| Connection::run(session, script))
    }

    async fn execute_all(&mut self, sql: &'static str) -> Result<(), Error> {
        in_turn!(self, |session| session.execute_all(sql))
    }

    async fn begin(&mut self) -> Result<(), Error> {
        self.held = None;
        let mut line = self.acquire().await?;
        self.session(&mut line)?.begin().await?;
        self.held = Some(line);
        Ok(())
    }

    async fn commit(&mut self) -> Result<(), Error> {
        let mut line = self.held.take().ok_or_else(|| self.lost())?;
        self.session(&mut line)?.commit().await?;
        line.is_unfinished = false;
        Ok(())
    }

    async fn rollback(&mut self) -> Result<(), Error> {
        if let Some(mut line) = self.held.take() {
            line.recover().await;
        }
        Ok(())
    }

    async fn wipe(&mut self) -> Result<(), Error> {
        Ok(())
    }

    async fn rewrite(&mut self, _: &'static str) -> Result<(), Error> {
        Ok(())
    }

    async fn vacuum(&mut self, table: &'static str) -> Result<(), Error> {
        in_turn!(self, |session| session.vacuum(table))
    }

    async fn close(mut self) {
        self.held = None;
        let Ok(mut line) = self.acquire().await else { return };
        let Ok(session) = self.session(&mut line) else { return };
        match session.run(format!("SELECT pg_advisory_unlock(CAST('{}' AS BIGINT))", self.lock)).await {
            Ok(()) => drop(line.locks.remove(&self.lock)),
            Err(_) => line.hang_up().await,
        }
    }
}
