//! `stores.jsonl`: the stores that a home has used, and the keys of the orders in each.
//!
//! The first line is a [`Record`]. Each further line is `"+KEY"` or `"-KEY"`, for an order that the node has put into
//! the last store or has removed from it. The file never names a key that the store has not got.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::PathBuf;
use std::sync::{Mutex, PoisonError};

use hailmesh_store::StoreUrl;
use hailmesh_store::orders::{KeyRecord, OrderKey, OrderWrite, RunId};
use hailmesh_types::{FileLimit, Hash};
use serde::{Deserialize, Serialize};

use crate::home_types::Mark;
use crate::native::home::{Existing, Home, HomeError, SMALL_FILE_LIMIT, read_within, write_private};

pub(super) const FILE: &str = "stores.jsonl";
const VERSION: u32 = 1;
/// Four million orders between two starts.
const FILE_LIMIT: FileLimit = FileLimit::mib(512);
/// The file in which release 0.1.7 named the store of its last run, if that lay outside the home.
const FIRST_FILE: &str = "last-store.json";
/// Stands for the home's own journal, so that a copy of the home means its own.
const OWN_JOURNAL: &str = "home";

/// A store as a run of this home has left it.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(super) struct UsedStore {
    /// Without a password.
    pub(super) address: String,
    /// The store is known by any of these, among its runs or as its start mark. Without one, it is whatever lies at
    /// the address.
    #[serde(with = "hexadecimal")]
    pub(super) marks: BTreeSet<RunId>,
    /// The orders whose newest state is in this store.
    #[serde(with = "hexadecimal")]
    pub(super) keys: BTreeSet<OrderKey>,
}

#[derive(Default, Serialize, Deserialize)]
pub(super) struct Record {
    version: u32,
    /// The store of the last run.
    pub(super) last: Option<UsedStore>,
    /// Earlier stores that were gone before their orders could be copied, the newest first.
    pub(super) missing: Vec<UsedStore>,
    /// Earlier stores whose orders were copied, the newest first.
    pub(super) copied: Vec<UsedStore>,
    /// Whether the user has given up the stores that the next start cannot read.
    pub(super) forgets_missing: bool,
}

#[derive(Deserialize)]
struct FirstRecord {
    url: String,
}

impl Home {
    /// How the record names a store.
    pub(super) fn address_of(&self, url: &StoreUrl) -> String {
        match url {
            StoreUrl::Sqlite(path) if absolute(path.clone()) == absolute(self.store()) => {
                OWN_JOURNAL.to_owned()
            }
            StoreUrl::Sqlite(path) => StoreUrl::Sqlite(absolute(path.clone())).to_string(),
            _ => url.without_password(),
        }
    }

    pub(super) fn url_of(&self, store: &UsedStore) -> Result<StoreUrl, hailmesh_store::Error> {
        if store.address == OWN_JOURNAL { Ok(StoreUrl::Sqlite(self.store())) } else { store.address.parse() }
    }
}

fn absolute(path: PathBuf) -> PathBuf {
    std::path::absolute(&path).unwrap_or(path)
}

impl UsedStore {
    /// The two stores that every home may have, whether or not its record names them.
    pub(super) fn in_home() -> [Self; 2] {
        [StoreUrl::Memory.to_string(), OWN_JOURNAL.to_owned()]
            .map(|address| Self { address, ..Self::default() })
    }

    pub(super) fn is_in_home(&self) -> bool {
        Self::in_home().iter().any(|store| store.address == self.address)
    }
}

impl Record {
    /// `start_marks` tell the last store of a home that release 0.1.7 has written.
    pub(super) fn read(home: &Home, start_marks: &[Mark]) -> Result<Self, HomeError> {
        let mut record = read_file(home, FILE, FILE_LIMIT, Self::decode)?.unwrap_or_default();
        let decode = |bytes: &[u8]| Ok(serde_json::from_slice::<FirstRecord>(bytes)?.url);
        let first = read_file(home, FIRST_FILE, SMALL_FILE_LIMIT, decode)?;
        if let Some(address) = first.filter(|_| record.last.is_none()) {
            let marks = start_marks.iter().copied().collect();
            record.last = Some(UsedStore { address, marks, keys: BTreeSet::new() });
        }
        Ok(record)
    }

    fn decode(bytes: &[u8]) -> io::Result<Self> {
        let mut lines = bytes.split(|byte| *byte == b'\n');
        let mut record: Self = serde_json::from_slice(lines.next().unwrap_or_default())?;
        if record.version != VERSION {
            return Err(io::Error::other("a later release has written it"));
        }
        // A power loss may have torn a line.
        for line in lines.filter_map(|line| serde_json::from_slice::<&str>(line).ok()) {
            let key = line.get(1..).and_then(|digits| digits.parse::<Hash>().ok());
            match record.last.as_mut().zip(key) {
                Some((last, key)) if line.starts_with('+') => last.keys.insert(*key.as_bytes()),
                Some((last, key)) => last.keys.remove(key.as_bytes()),
                None => continue,
            };
        }
        Ok(record)
    }

    pub(super) fn write(mut self, home: &Home) -> Result<(), HomeError> {
        self.version = VERSION;
        let path = home.dir().join(FILE);
        let write = || {
            let mut line = serde_json::to_vec(&self)?;
            line.push(b'\n');
            write_private(&path, &line, Existing::Replace)?;
            match fs::remove_file(home.dir().join(FIRST_FILE)) {
                Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
                removed => removed,
            }
        };
        write().map_err(|source| HomeError::Io { action: "writing", path, source })
    }
}

fn read_file<T>(
    home: &Home,
    name: &str,
    limit: FileLimit,
    decode: impl FnOnce(&[u8]) -> io::Result<T>,
) -> Result<Option<T>, HomeError> {
    let path = home.dir().join(name);
    match read_within(&path, limit).and_then(|bytes| decode(&bytes)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        read => read.map(Some).map_err(|source| HomeError::Io { action: "reading", path, source }),
    }
}

/// Appends the keys of a running node to the file.
pub(super) struct KeyLines {
    file: File,
    /// An open order is written many times, and needs one line.
    open: Mutex<BTreeSet<OrderKey>>,
    missing: Vec<OrderKey>,
}

impl KeyLines {
    pub(super) fn open(home: &Home, missing: Vec<OrderKey>) -> Result<Self, HomeError> {
        let path = home.dir().join(FILE);
        let file = File::options().append(true).open(&path);
        let file = file.map_err(|source| HomeError::Io { action: "opening", path, source })?;
        Ok(Self { file, open: Mutex::default(), missing })
    }

    /// Only a removal is synced: a lost addition leaves a key out, which the next start finds in the store.
    fn append(&self, sign: char, keys: impl Iterator<Item = OrderKey>) {
        let lines: Vec<String> = keys.map(|key| format!("\"{sign}{}\"\n", Hash::from_bytes(key))).collect();
        if lines.is_empty() {
            return;
        }
        let written = (&self.file).write_all(lines.concat().as_bytes());
        if let Err(error) = written.and_then(|()| if sign == '-' { self.file.sync_data() } else { Ok(()) }) {
            tracing::warn!(%error, "{FILE} is not written, so a lost store may go unnoticed");
        }
    }
}

impl KeyRecord for KeyLines {
    fn missing(&self) -> &[OrderKey] {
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

    fn after(&self, writes: &[OrderWrite]) {
        let mut open = self.open.lock().unwrap_or_else(PoisonError::into_inner);
        let added = writes.iter().filter_map(|write| match write {
            OrderWrite::Open(key, _) => open.insert(*key).then_some(*key),
            OrderWrite::Ended(key, _) => Some(*key),
            OrderWrite::Close(key) => open.take(key).and(None),
            _ => None,
        });
        self.append('+', added);
    }
}

mod hexadecimal {
    use std::collections::BTreeSet;

    use hailmesh_types::Hash;
    use serde::de::Error as _;
    use serde::{Deserialize as _, Deserializer, Serializer};

    pub(super) fn serialize<S: Serializer>(all: &BTreeSet<[u8; 32]>, out: S) -> Result<S::Ok, S::Error> {
        out.collect_seq(all.iter().map(|bytes| Hash::from_bytes(*bytes).to_string()))
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(input: D) -> Result<BTreeSet<[u8; 32]>, D::Error> {
        let read =
            |digits: String| digits.parse().map(|hash: Hash| *hash.as_bytes()).map_err(D::Error::custom);
        Vec::<String>::deserialize(input)?.into_iter().map(read).collect()
    }
}
