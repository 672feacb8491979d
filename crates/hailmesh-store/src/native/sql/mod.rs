//! The common parts of SQLite and Postgres: the SQL, one connection, one writer.
//!
//! Both take the same statements with `$1` placeholders, so the SQL is written once, on
//! top of the small trait [`Connection`]: integers of 64 bits, byte strings, texts.

mod cars;
mod commit;
mod contacts;
pub(crate) mod first_release;
mod format;
mod orders;
mod read;
mod script;
mod write;

use std::future::Future;
use std::ops::RangeInclusive;
use std::path::Path;

use hailmesh_market::journal::{Record, RideId, RideName, SlotRef};
use hailmesh_types::{PeerKey, StatementId, Timestamp};
use tokio::sync::{Mutex, MutexGuard};

use crate::fleet::{CarDocument, Entries, EvictedRide};
use crate::native::migrations::Migrations;
use crate::orders::{OrderKey, OrderKeys, StoredOrders};
use crate::{CONTACTS_KEPT, Condition, EndedRides, Error, Inspection};
pub(crate) use format::Format;
pub(crate) use script::{OwnedValue, Script};

/// A parameter of a statement. Absent values keep their type, which Postgres needs.
#[derive(Clone, Copy)]
pub(crate) enum Value<'a> {
    Int(Option<i64>),
    Bytes(Option<&'a [u8]>),
    Text(Option<&'a str>),
}

impl From<i64> for Value<'_> {
    fn from(value: i64) -> Self {
        Self::Int(Some(value))
    }
}

impl From<Option<i64>> for Value<'_> {
    fn from(value: Option<i64>) -> Self {
        Self::Int(value)
    }
}

impl<'a> From<&'a [u8]> for Value<'a> {
    fn from(value: &'a [u8]) -> Self {
        Self::Bytes(Some(value))
    }
}

impl<'a, const N: usize> From<&'a [u8; N]> for Value<'a> {
    fn from(value: &'a [u8; N]) -> Self {
        Self::Bytes(Some(value))
    }
}

impl<'a> From<Option<&'a [u8]>> for Value<'a> {
    fn from(value: Option<&'a [u8]>) -> Self {
        Self::Bytes(value)
    }
}

impl<'a> From<&'a str> for Value<'a> {
    fn from(value: &'a str) -> Self {
        Self::Text(Some(value))
    }
}

/// A value of a row.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Cell {
    Null,
    Int(i64),
    Bytes(Vec<u8>),
    Text(String),
}

pub(crate) type Row = Vec<Cell>;

/// Runs statements.
pub(crate) trait Execute: Send {
    /// Runs a statement and returns the number of changed rows.
    fn execute(
        &mut self,
        sql: &'static str,
        values: &[Value<'_>],
    ) -> impl Future<Output = Result<u64, Error>> + Send;

    /// Runs a query and returns all rows.
    fn fetch(
        &mut self,
        sql: &'static str,
        values: &[Value<'_>],
    ) -> impl Future<Output = Result<Vec<Row>, Error>> + Send;
}

/// One connection to a database, with the lock that makes it the only one.
pub(crate) trait Connection: Execute {
    /// Whether [`Connection::run`] is faster than single statements.
    const SCRIPTS: bool;

    /// Runs a script; durable when it returns. After a failure a transaction may be open.
    fn run(&mut self, script: Script) -> impl Future<Output = Result<(), Error>> + Send;

    /// Runs several statements without parameters.
    fn execute_all(&mut self, sql: &'static str) -> impl Future<Output = Result<(), Error>> + Send;

    fn begin(&mut self) -> impl Future<Output = Result<(), Error>> + Send;

    /// Commits; the changes are durable when it returns.
    fn commit(&mut self) -> impl Future<Output = Result<(), Error>> + Send;

    fn rollback(&mut self) -> impl Future<Output = Result<(), Error>> + Send;

    /// Removes the traces of erased secrets after a commit, as far as the database can.
    fn wipe(&mut self) -> impl Future<Output = Result<(), Error>> + Send;

    /// Removes the traces of deleted rows from a table, in the transaction that
    /// has deleted them.
    fn rewrite(&mut self, table: &'static str) -> impl Future<Output = Result<(), Error>> + Send;

    /// The part of [`Connection::rewrite`] that has to follow the commit.
    fn vacuum(&mut self, table: &'static str) -> impl Future<Output = Result<(), Error>> + Send;

    fn close(self) -> impl Future<Output = ()> + Send;
}

/// Opens connections to one database.
pub(crate) trait Backend: Send + Sync {
    type Connection: Connection;

    /// Name for error texts, without passwords.
    fn what(&self) -> &str;

    /// Free bytes on the disk of the database; none when unknown.
    fn free_bytes(&self) -> Option<u64> {
        None
    }

    /// Whether the first connection makes a journal where there is none.
    fn creates(&self) -> bool;

    /// Whether the open database is no longer where the next start would look for it.
    fn has_gone(&self) -> bool {
        false
    }

    /// Writes a copy of the database to a new or empty file.
    fn copy(&self, _: &mut Self::Connection, _: &Path) -> impl Future<Output = Result<(), Error>> + Send {
        std::future::ready(Err(Error::no_copy(self.what())))
    }

    /// Connects, takes the lock and brings the schema up to date. `first` is false when an
    /// earlier connection was lost: then the database must exist already. The journal of another identity is not migrated.
    fn connect(
        &self,
        first: bool,
        identity: &[u8; 32],
    ) -> impl Future<Output = Result<Self::Connection, Error>> + Send;
}

/// With less free space than this the store accepts no new promises; open rides need the
/// rest.
const FREE_BYTES_MIN: u64 = 256 * 1024;
/// A store that was full works again only with this much, so that it is not full again at
/// once.
pub(crate) const RESUME_FREE_BYTES_MIN: u64 = 4 * FREE_BYTES_MIN;

/// Checks the free space, if it is known; the error is a text.
pub(crate) fn enough(free: Option<u64>, wanted: u64) -> Result<(), String> {
    match free {
        Some(free) if free < wanted => {
            Err(format!("the disk is full: {} KiB are free, {} KiB are needed", free / 1024, wanted / 1024))
        }
        _ => Ok(()),
    }
}

/// A journal in a database.
pub(crate) struct Database<B: Backend> {
    backend: B,
    identity: [u8; 32],
    session: Mutex<Session<B::Connection>>,
    /// The appends that the next commit takes.
    waiting: parking_lot::Mutex<Vec<commit::Waiting>>,
    /// Held by the caller that commits.
    committing: Mutex<()>,
}

struct Session<C> {
    /// None after a failure, until the next call.
    connection: Option<C>,
    /// The opening count of this store; another value means another user.
    epoch: u64,
    /// Set during a transaction. If it is set when a call begins, an earlier call was
    /// cancelled.
    in_transaction: bool,
    closed: bool,
}

/// Runs statements that are safe to repeat, once more on a new connection if the first has failed. A client learns only
/// at its next statement that a server has restarted, or has ended an idle session.
macro_rules! retried {
    ($database:expr, |$connection:ident| $statements:expr) => {{
        let mut is_retry = false;
        loop {
            let mut session = $database.ready().await?;
            let $connection = session.connection()?;
            let result = $statements.await;
            match $database.settle(session, result).await {
                Err(Error::Unavailable { .. }) if !is_retry => is_retry = true,
                result => break result,
            }
        }
    }};
}

impl<B: Backend> Database<B> {
    pub(crate) async fn open(backend: B, identity: [u8; 32]) -> Result<Self, Error> {
        let mut connection = backend.connect(true, &identity).await?;
        match enter(&mut connection, backend.what(), &identity, backend.creates()).await {
            Ok(epoch) => {
                let session =
                    Session { connection: Some(connection), epoch, in_transaction: false, closed: false };
                Ok(Self {
                    backend,
                    identity,
                    session: Mutex::new(session),
                    waiting: Default::default(),
                    committing: Mutex::default(),
                })
            }
            Err(error) => {
                connection.close().await;
                Err(error)
            }
        }
    }

    pub(crate) async fn load(&self, car: &str) -> Result<Vec<Record>, Error> {
        retried!(self, |connection| read::load(connection, self.backend.what(), car))
    }

    pub(crate) async fn documents(&self, car: &str, name: Option<&str>) -> Result<Vec<CarDocument>, Error> {
        retried!(self, |connection| cars::documents(connection, self.backend.what(), car, name))
    }

    pub(crate) async fn named_ride(&self, car: &str, name: RideName) -> Result<Vec<Record>, Error> {
        retried!(self, |connection| cars::named_ride(connection, self.backend.what(), car, name))
    }

    pub(crate) async fn evicted_rides(
        &self,
        ended: RangeInclusive<Timestamp>,
        limit: usize,
    ) -> Result<Vec<EvictedRide>, Error> {
        retried!(self, |connection| cars::evicted_rides(connection, self.backend.what(), &ended, limit))
    }

    pub(crate) async fn fleet_entries(&self, wanted: Entries<'_>) -> Result<Vec<String>, Error> {
        retried!(self, |connection| orders::fleet_entries(connection, self.backend.what(), wanted))
    }

    /// A failure keeps the connection and its lock, since it is most likely one of the other file.
    pub(crate) async fn copy_to(&self, path: &Path) -> Result<(), Error> {
        let mut session = self.ready().await?;
        self.backend.copy(session.connection()?, path).await
    }

    pub(crate) async fn orders(&self) -> Result<StoredOrders, Error> {
        retried!(self, |connection| orders::load(connection, self.backend.what()))
    }

    pub(crate) async fn order_keys(&self) -> Result<OrderKeys, Error> {
        retried!(self, |connection| orders::keys(connection, self.backend.what()))
    }

    pub(crate) async fn lacks_statement(&self, slot: SlotRef, id: StatementId) -> Result<bool, Error> {
        retried!(self, |connection| read::lacks_statement(connection, slot, id))
    }

    pub(crate) async fn ended_order(&self, key: OrderKey) -> Result<Option<String>, Error> {
        retried!(self, |connection| orders::ended(connection, self.backend.what(), key))
    }

    pub(crate) async fn ended(
        &self,
        car: &str,
        before: Option<RideId>,
        limit: usize,
    ) -> Result<Vec<Vec<Record>>, Error> {
        retried!(self, |connection| read::ended(connection, self.backend.what(), car, before, limit))
    }

    pub(crate) async fn requested(
        &self,
        car: &str,
        requests: RangeInclusive<StatementId>,
        limit: usize,
    ) -> Result<Vec<RideId>, Error> {
        retried!(self, |connection| read::requested(connection, self.backend.what(), car, &requests, limit))
    }

    pub(crate) async fn ride(&self, car: &str, ride: RideId) -> Result<Vec<Record>, Error> {
        retried!(self, |connection| read::ride(connection, self.backend.what(), car, ride))
    }

    pub(crate) async fn erase_contacts(
        &self,
        car: &str,
        rides: EndedRides,
        spared: &[RideId],
    ) -> Result<Vec<RideId>, Error> {
        let what = self.backend.what();
        let mut session = self.begin().await?;
        let applied = contacts::erase(session.connection()?, what, car, rides, spared).await;
        let result = write::finish(&mut session, applied).await;
        if let Ok((_, tables_with_traces)) = &result {
            let connection = session.connection()?;
            // The log is wiped in any case: a node may have been killed right after an erasure.
            let mut wiped = connection.wipe().await;
            for table in *tables_with_traces {
                wiped = wiped.and(connection.vacuum(table).await);
            }
            if let Err(error) = wiped {
                tracing::warn!(store = what, %error, "the files still have traces of erased contact details");
            }
        }
        self.settle(session, result).await.map(|(erased, _)| erased)
    }

    pub(crate) async fn contacts_spared_until(&self, now: Timestamp) -> Result<Timestamp, Error> {
        let latest = Timestamp::from_millis(now.as_millis() + CONTACTS_KEPT.as_secs() * 1_000)
            .unwrap_or(Timestamp::MAX);
        let stored =
            retried!(self, |connection| read::contacts_spared_until(connection, self.backend.what()))?;
        // A later time comes from a clock that was ahead.
        if let Some(until) = stored.filter(|until| *until <= latest) {
            return Ok(until);
        }
        let bytes = latest.as_millis().to_be_bytes();
        retried!(self, |connection| write::set_meta(connection, "contacts_spared_until_ms", &bytes))?;
        Ok(latest)
    }

    pub(crate) async fn peers(&self) -> Result<Vec<(PeerKey, String)>, Error> {
        retried!(self, |connection| read::peers(connection, self.backend.what()))
    }

    pub(crate) async fn remember_peers(&self, peers: &[(PeerKey, String)]) -> Result<(), Error> {
        let mut session = self.begin().await?;
        let result = write::remember_peers(&mut session, peers).await;
        self.settle(session, result).await
    }

    pub(crate) async fn start_mark(&self) -> Result<Option<[u8; 32]>, Error> {
        retried!(self, |connection| read::start_mark(connection, self.backend.what()))
    }

    pub(crate) async fn set_start_mark(&self, mark: [u8; 32]) -> Result<(), Error> {
        retried!(self, |connection| write::set_meta(connection, "start_mark", &mark))
    }

    pub(crate) fn room(&self) -> Result<(), Error> {
        self.has_free(FREE_BYTES_MIN)
    }

    fn has_free(&self, bytes: u64) -> Result<(), Error> {
        enough(self.backend.free_bytes(), bytes).map_err(|detail| self.unavailable(&detail))
    }

    pub(crate) async fn check(&self, car: &str) -> Result<(), Error> {
        self.has_free(RESUME_FREE_BYTES_MIN)?;
        // A fleet tries the journal out once for all its cars.
        if !car.is_empty() {
            return Ok(());
        }
        let mut session = self.ready().await?;
        let result = write::try_out(session.connection()?).await;
        self.settle(session, result).await
    }

    pub(crate) async fn close(&self) {
        let mut session = self.session.lock().await;
        session.closed = true;
        if let Some(connection) = session.connection.take() {
            connection.close().await;
        }
    }

    /// The session with a working connection; connects again if necessary.
    async fn ready(&self) -> Result<MutexGuard<'_, Session<B::Connection>>, Error> {
        let mut session = self.session.lock().await;
        if session.closed {
            return Err(self.unavailable("it was closed"));
        }
        if self.backend.has_gone() {
            return Err(Error::Missing { what: self.backend.what().to_owned() });
        }
        if session.in_transaction
            && let Some(abandoned) = session.connection.take()
        {
            abandoned.close().await;
        }
        session.in_transaction = false;
        if session.connection.is_none() {
            let mut connection = self.backend.connect(false, &self.identity).await?;
            match entered(&mut connection, self.backend.what(), &self.identity).await {
                Ok(epoch) if epoch == session.epoch => session.connection = Some(connection),
                other => {
                    connection.close().await;
                    other?;
                    let what = format!("{} (another node has used it in the meantime)", self.backend.what());
                    return Err(Error::InUse { what });
                }
            }
            tracing::info!(store = self.backend.what(), "connected again");
        }
        Ok(session)
    }

    /// A session inside a new transaction. Only this step is retried after a failure:
    /// nothing has been written yet, and a restarted server fails at the first statement.
    async fn begin(&self) -> Result<MutexGuard<'_, Session<B::Connection>>, Error> {
        let mut session = self.ready().await?;
        let mut begun = session.connection()?.begin().await;
        if matches!(begun, Err(Error::Unavailable { .. })) {
            self.settle(session, begun).await.ok();
            session = self.ready().await?;
            begun = session.connection()?.begin().await;
        }
        match begun {
            Ok(()) => {
                session.in_transaction = true;
                Ok(session)
            }
            Err(error) => self.settle(session, Err(error)).await,
        }
    }

    /// Drops a connection that failed: the next call opens a new one.
    async fn settle<T>(
        &self,
        mut session: MutexGuard<'_, Session<B::Connection>>,
        result: Result<T, Error>,
    ) -> Result<T, Error> {
        if result.as_ref().is_err_and(Error::breaks_connection)
            && let Some(connection) = session.connection.take()
        {
            session.in_transaction = false;
            connection.close().await;
        }
        result
    }

    fn unavailable(&self, detail: &str) -> Error {
        Error::Unavailable { what: self.backend.what().to_owned(), detail: detail.to_owned() }
    }
}

impl<C: Connection> Session<C> {
    fn connection(&mut self) -> Result<&mut C, Error> {
        self.connection.as_mut().ok_or_else(|| Error::Unavailable {
            what: "store".to_owned(),
            detail: "the connection is lost".to_owned(),
        })
    }
}

/// Reads all that a node reads at its start, and writes nothing.
pub(crate) async fn inspect<C: Connection>(
    connection: &mut C,
    what: &str,
    known: &Migrations,
    identity: Option<&[u8; 32]>,
) -> Result<Inspection, Error> {
    let condition = match Format::of(connection, what, known).await? {
        Format::Current => Condition::Current,
        Format::FirstRelease | Format::Behind => Condition::Outdated,
        Format::Empty => return Ok(Inspection::empty(Condition::Outdated)),
    };
    if let Some(identity) = identity
        && read::meta(connection, "identity").await?.is_some()
    {
        entered(connection, what, identity).await?;
    }
    read::start_mark(connection, what).await?;
    read::contacts_spared_until(connection, what).await?;
    read::peers(connection, what).await?;
    if condition == Condition::Current {
        orders::load(connection, what).await?;
    }
    Ok(Inspection { condition, records: read::load(connection, what, "").await? })
}

/// Opens a journal for a new user: checks the identity and raises the opening count.
async fn enter<C: Connection>(
    connection: &mut C,
    what: &str,
    identity: &[u8; 32],
    creates: bool,
) -> Result<u64, Error> {
    connection.begin().await?;
    let entered = async {
        let epoch = match read::meta(connection, "identity").await? {
            Some(_) => entered(connection, what, identity).await?,
            None if !creates => return Err(Error::Missing { what: what.to_owned() }),
            None => {
                write::set_meta(connection, "identity", identity).await?;
                write::set_meta(connection, "contacts_kept_s", &CONTACTS_KEPT.as_secs().to_be_bytes())
                    .await?;
                0
            }
        };
        write::set_meta(connection, "openings", &(epoch + 1).to_be_bytes()).await?;
        Ok(epoch + 1)
    }
    .await;
    match entered {
        Ok(epoch) => connection.commit().await.map(|()| epoch),
        Err(error) => {
            // The connection is closed next, which also ends the transaction.
            connection.rollback().await.ok();
            Err(error)
        }
    }
}

/// Fails if a journal belongs to another identity. Returns whether it names one.
pub(crate) async fn check_identity<C: Connection>(
    connection: &mut C,
    what: &str,
    identity: &[u8; 32],
) -> Result<bool, Error> {
    let short = |key: &[u8]| data_encoding::HEXLOWER.encode(key.get(..4).unwrap_or(key));
    match read::meta(connection, "identity").await? {
        Some(stored) if stored != identity => Err(Error::OtherIdentity {
            what: what.to_owned(),
            stored: short(&stored),
            given: short(identity),
        }),
        stored => Ok(stored.is_some()),
    }
}

/// Checks the identity of a journal and returns its opening count.
async fn entered<C: Connection>(connection: &mut C, what: &str, identity: &[u8; 32]) -> Result<u64, Error> {
    let corrupt = |detail: &str| Error::Corrupt { what: what.to_owned(), detail: detail.to_owned() };
    if !check_identity(connection, what, identity).await? {
        return Err(corrupt("it names no identity"));
    }
    let count = read::meta(connection, "openings").await?.ok_or_else(|| corrupt("it counts no openings"))?;
    let count = count.as_slice().try_into().map_err(|_| corrupt("its count of openings is no number"))?;
    Ok(u64::from_be_bytes(count))
}

impl Error {
    /// Whether the store must connect again after this error.
    fn breaks_connection(&self) -> bool {
        !matches!(self, Self::Conflict { .. })
    }
}
