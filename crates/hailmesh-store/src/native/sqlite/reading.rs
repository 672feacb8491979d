//! Reads a journal and leaves its files as they are.
//!
//! A connection that may write moves the write-ahead log into the file when it closes, even if
//! it has only read.

use std::fs;

use sqlx::ConnectOptions;
use sqlx::sqlite::SqliteConnectOptions;

use super::{BUSY_TIMEOUT, File, MIGRATIONS, Sqlite, failure};
use crate::native::sql::{self, Connection};
use crate::{Condition, Error, Inspection};

/// A connection that cannot write.
struct Reader {
    file: File,
    /// Whether the index of the log (`-shm`) was there before it.
    had_index: bool,
}

impl Sqlite {
    pub(crate) async fn inspect(&self, identity: Option<&[u8; 32]>) -> Result<Inspection, Error> {
        let Some(bytes) = self.size()? else {
            return self.check_absent().map(|()| Inspection::empty(Condition::Absent));
        };
        let has_log = self.has_log();
        let mut reader = self.reader().await?;
        let inspection = async {
            self.examine(&mut reader.file, bytes, has_log).await?;
            sql::inspect(&mut reader.file, &self.what, &MIGRATIONS, identity).await
        }
        .await;
        self.leave(reader).await;
        let inspection = inspection?;
        #[cfg(unix)]
        rustix::fs::access(&self.path, rustix::fs::Access::WRITE_OK)
            .map_err(|error| self.io("cannot write the file", &error.into()))?;
        Ok(inspection)
    }

    /// Refuses the journal of a newer version that has left its log behind, as a killed node
    /// does. Other faults are found by the opening that follows.
    pub(super) async fn refuse_newer_log(&self) -> Result<(), Error> {
        if !self.beside("-wal").exists() {
            return Ok(());
        }
        let Ok(mut reader) = self.reader().await else { return Ok(()) };
        let format = self.format(&mut reader.file).await;
        self.leave(reader).await;
        match format {
            Err(error @ (Error::Newer { .. } | Error::InUse { .. })) => Err(error),
            _ => Ok(()),
        }
    }

    async fn reader(&self) -> Result<Reader, Error> {
        let had_index = self.beside("-shm").exists();
        let options = SqliteConnectOptions::new()
            .filename(&self.path)
            .read_only(true)
            // Without a log no node runs on the file, and only this keeps SQLite from creating one.
            .immutable(!self.beside("-wal").exists())
            .busy_timeout(BUSY_TIMEOUT)
            .pragma("trusted_schema", "OFF")
            .disable_statement_logging();
        let connection = options.connect().await.map_err(|error| failure(&self.what, &error))?;
        Ok(Reader { file: File { connection, what: self.what.clone(), path: self.path.clone() }, had_index })
    }

    /// Closes a reader and removes the index that it has made. Nodes keep theirs in memory.
    async fn leave(&self, reader: Reader) {
        reader.file.close().await;
        if !reader.had_index {
            fs::remove_file(self.beside("-shm")).ok();
        }
    }
}
