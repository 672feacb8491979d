//! `last-run`: tells a home and its journal from their copies, and how far the journal has come (P11.8).
//!
//! Each start makes the file anew, and writes the file's own [`FileId`] into it. So a copy names another file than it
//! is, even if it is put back in place. The node then overwrites the file's end with each new statement. It does not wait
//! for the disk, since the file only has to be no further than the journal.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, Seek as _, SeekFrom, Write as _};
use std::path::PathBuf;

use hailmesh_market::journal::{Record, SlotRef};
use hailmesh_store::orders::{OrderKey, OrderWrite};
use hailmesh_store::{Error, FileId, Witness};
use hailmesh_types::{Hash, PublicKey, StatementId};
use parking_lot::Mutex;

use super::record;
use crate::native::home::{Existing, Home, HomeError, read_small, write_private_with};

const FILE: &str = "last-run";
const VERSION: u8 = 1;
/// After the version and two file ids come the key, lane, slot and id of the last statement, or zeros.
const STATEMENT_AT: u64 = 33;
const STATEMENT_BYTES: usize = 73;

type Statement = (SlotRef, StatementId);

/// What the file says.
pub(super) struct LastRun {
    /// Whether the file is a copy, or is damaged.
    pub(super) is_copy: bool,
    /// None for a server, and after a move.
    pub(super) journal: Option<FileId>,
    pub(super) statement: Option<Statement>,
}

impl LastRun {
    /// None in a home that lacks the file.
    pub(super) fn read(home: &Home) -> Result<Option<Self>, HomeError> {
        let path = home.dir().join(FILE);
        let bytes = read_small(&path).map_err(HomeError::io("read", &path))?;
        let decode = |bytes: &[u8]| {
            let (own, rest) = bytes.strip_prefix(&[VERSION])?.split_first_chunk()?;
            let (journal, statement) = rest.split_first_chunk()?;
            Some(Self {
                is_copy: FileId::at(&path) != Some(FileId(*own)),
                journal: (*journal != [0; 16]).then_some(FileId(*journal)),
                statement: decode_statement(statement.try_into().ok()?),
            })
        };
        Ok(bytes
            .map(|bytes| decode(&bytes).unwrap_or(Self { is_copy: true, journal: None, statement: None })))
    }

    /// Makes the file anew, so that this home is the original.
    pub(super) fn write(
        home: &Home,
        journal: Option<FileId>,
        statement: Option<Statement>,
    ) -> Result<File, HomeError> {
        let path = home.dir().join(FILE);
        let fill = |file: &mut File| {
            let [own, journal] =
                [Some(FileId::of(&file.metadata()?)), journal].map(|id| id.map_or([0; 16], |id| id.0));
            let statement = statement.map_or(vec![0; STATEMENT_BYTES], encode_statement);
            file.write_all(&[&[VERSION][..], &own, &journal, &statement].concat())
        };
        write_private_with(&path, Existing::Replace, fill).map_err(HomeError::io("write", &path))
    }
}

fn encode_statement((slot, id): Statement) -> Vec<u8> {
    [&slot.key.as_bytes()[..], &[slot.lane], &slot.slot.to_be_bytes(), id.as_bytes()].concat()
}

fn decode_statement(bytes: &[u8; STATEMENT_BYTES]) -> Option<Statement> {
    let (key, rest) = bytes.split_first_chunk().filter(|(key, _)| **key != [0; 32])?;
    let (&lane, rest) = rest.split_first()?;
    let (slot, id) = rest.split_first_chunk()?;
    let slot = SlotRef { key: PublicKey::from_bytes(key).ok()?, lane, slot: u64::from_be_bytes(*slot) };
    Some((slot, StatementId::from_bytes(id.try_into().ok()?)))
}

/// Notes the statements and the orders of a running node in its home.
pub(super) struct Run {
    path: PathBuf,
    id: Option<FileId>,
    last_run: Mutex<(File, Option<Statement>)>,
    key_lines: File,
    /// An open order is written many times, and needs one line.
    open: Mutex<BTreeSet<OrderKey>>,
    missing: Vec<OrderKey>,
}

impl Run {
    pub(super) fn new(home: &Home, last_run: File, missing: Vec<OrderKey>) -> Result<Self, HomeError> {
        let [path, record] = [FILE, record::FILE].map(|name| home.dir().join(name));
        let key_lines = File::options().append(true).open(&record).map_err(HomeError::io("open", &record))?;
        let (id, last_run) = (FileId::at(&path), Mutex::new((last_run, None)));
        Ok(Self { path, id, last_run, key_lines, open: Mutex::default(), missing })
    }

    /// Only a removal is synced: a lost addition leaves a key out, which the next start finds in the store.
    fn append(&self, sign: char, keys: impl Iterator<Item = OrderKey>) {
        let lines: Vec<String> = keys.map(|key| format!("\"{sign}{}\"\n", Hash::from_bytes(key))).collect();
        if !lines.is_empty() {
            let written = (&self.key_lines).write_all(lines.concat().as_bytes());
            warn_unless(written.and_then(|()| if sign == '-' { self.key_lines.sync_data() } else { Ok(()) }));
        }
    }
}

fn warn_unless(written: io::Result<()>) {
    if let Err(error) = written {
        tracing::warn!(%error, "the home cannot note a write, so the loss of that write may go unnoticed");
    }
}

impl Witness for Run {
    fn missing_orders(&self) -> &[OrderKey] {
        &self.missing
    }

    fn before(&self, writes: &[OrderWrite]) {
        let is_ended =
            |key| writes.iter().any(|write| matches!(write, OrderWrite::Ended(ended, _) if *ended == key));
        let removed = writes.iter().filter_map(|write| match write {
            OrderWrite::Close(key) if !is_ended(*key) => Some(*key),
            _ => None,
        });
        self.append('-', removed);
    }

    fn after(&self, batches: &[&[Record]], writes: &[OrderWrite]) {
        let statement = batches.iter().copied().flatten().rev().find_map(|record| match record {
            Record::Statement { slot, id, .. } => Some((*slot, *id)),
            _ => None,
        });
        if let Some(statement) = statement {
            let (file, last) = &mut *self.last_run.lock();
            *last = Some(statement);
            warn_unless(
                file.seek(SeekFrom::Start(STATEMENT_AT))
                    .and_then(|_| file.write_all(&encode_statement(statement))),
            );
        }
        let mut open = self.open.lock();
        let added = writes.iter().filter_map(|write| match write {
            OrderWrite::Open(key, _) => open.insert(*key).then_some(*key),
            OrderWrite::Ended(key, _) => Some(*key),
            OrderWrite::Close(key) => open.take(key).and(None),
            _ => None,
        });
        self.append('+', added);
    }

    fn last_statement(&self) -> Option<Statement> {
        self.last_run.lock().1
    }

    fn check(&self) -> Result<(), Error> {
        if FileId::at(&self.path) == self.id {
            Ok(())
        } else {
            Err(Error::Missing { what: "the node's home".to_owned() })
        }
    }
}
