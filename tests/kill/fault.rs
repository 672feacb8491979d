//! Faults between the kill and the restart of a node, which the checks must find. The node
//! itself is the same as in the other cases.

use std::path::Path;

use sqlx::{ConnectOptions, Connection};

use crate::plan::Moment;

/// The folder in which a victim keeps its journal from before the batch at the fail point.
pub(crate) const BEFORE: &str = "before";

/// The files of a journal in SQLite.
const FILES: [&str; 2] = ["hailmesh.db", "hailmesh.db-wal"];

/// The data that is lost between a kill and the next start.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Fault {
    /// The last batch, whose statements were sent: as if the node had sent them before the
    /// write.
    LastBatch,
    /// The journal with its start marks, without the node noticing.
    Journal,
    /// The statements of the other side.
    TheirWords,
}

impl Fault {
    pub(crate) const ALL: [Self; 3] = [Self::LastBatch, Self::Journal, Self::TheirWords];

    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::LastBatch => "the-last-batch-is-lost",
            Self::Journal => "the-journal-is-lost",
            Self::TheirWords => "their-words-are-lost",
        }
    }

    /// When the victim is killed: after the lost statements were received, or before they
    /// were sent.
    pub(crate) const fn moment(self) -> Moment {
        match self {
            Self::LastBatch | Self::Journal => Moment::Sent,
            Self::TheirWords => Moment::After,
        }
    }

    /// The batches at which the fault is tested.
    pub(crate) const fn batches(self) -> &'static [&'static str] {
        match self {
            Self::LastBatch | Self::Journal => &["W1.0", "W2.0", "W3.0", "W4.0", "W6.0", "W8.0"],
            Self::TheirWords => &["W2.0", "W5.0", "W8.0"],
        }
    }

    /// Applies the fault to the home of a killed node, and removes the marks by which its next start would notice that.
    pub(crate) async fn strike(self, home: &Path) {
        match self {
            Self::LastBatch => {
                copy_journal(&home.join(BEFORE), home);
                std::fs::remove_file(home.join("last-run")).expect("the node has run");
            }
            Self::Journal => {
                for file in FILES.into_iter().chain(["start-mark", "host-mark", "last-run", "stores.jsonl"]) {
                    std::fs::remove_file(home.join(file)).ok();
                }
            }
            Self::TheirWords => {
                // CONFIRM, ACK and COSIGN make a side firm or end a ride.
                let sql = "DROP TRIGGER statements_stay; \
                           DELETE FROM statements WHERE own = 0 AND kind IN (18, 19, 37)";
                run(home, sql).await;
                std::fs::remove_file(home.join("last-run")).expect("the node has run");
            }
        }
    }
}

/// Copies the files of the journal from one folder to another.
pub(crate) fn copy_journal(from: &Path, to: &Path) {
    std::fs::create_dir_all(to).expect("a folder");
    for file in FILES {
        std::fs::remove_file(to.join(file)).ok();
        if from.join(file).exists() {
            std::fs::copy(from.join(file), to.join(file)).expect("a file can be copied");
        }
    }
}

async fn run(home: &Path, sql: &'static str) {
    let options = sqlx::sqlite::SqliteConnectOptions::new().filename(home.join(FILES[0]));
    let mut connection = options.connect().await.expect("the journal is free");
    sqlx::raw_sql(sql).execute(&mut connection).await.expect("it can be changed");
    connection.close().await.expect("closed");
}
