//! `stores.jsonl`: the store of a home, the keys of its orders, and what it is known to lack.
//!
//! The first line is a [`Record`]. Each further line is `"+KEY"` or `"-KEY"`, for an order that the node has put into
//! the store or has removed from it. The file never names a key that the store has not got.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::{fs, io};

use hailmesh_store::StoreUrl;
use hailmesh_store::orders::OrderKey;
use hailmesh_types::{FileLimit, Hash};
use serde::{Deserialize, Serialize};

use crate::home_types::{Losses, Mark};
use crate::native::home::{
    Existing, Home, HomeError, ORDERS_FILE, SMALL_FILE_LIMIT, read_within, write_private,
};

pub(super) const FILE: &str = "stores.jsonl";
/// In version 1, a start with another store took only the orders along.
const VERSION: u32 = 2;
/// Four million orders between two starts.
const FILE_LIMIT: FileLimit = FileLimit::mib(512);
/// In a home without [`FILE`], this file names the store of the last run, if that lay outside the home.
const FIRST_FILE: &str = "last-store.json";
/// Stands for the home's own journal, so that a copy of the home means its own.
pub(super) const OWN_JOURNAL: &str = "home";

/// A store as a run of this home has left it.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(super) struct UsedStore {
    /// Without a password.
    pub(super) address: String,
    /// An earlier store is known by any of these. Without one, it is whatever lies at the address.
    #[serde(with = "hexadecimal")]
    pub(super) marks: BTreeSet<Mark>,
    /// The orders that it has.
    #[serde(with = "hexadecimal")]
    pub(super) keys: BTreeSet<OrderKey>,
    /// Whether the home's store has all that this earlier one has, so that it only needs deleting.
    #[serde(default)]
    pub(super) is_copy: bool,
}

#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Record {
    version: u32,
    /// The home's store.
    pub(super) last: Option<UsedStore>,
    /// The stores that the home has left, until they are taken in and deleted.
    pub(super) earlier: Vec<UsedStore>,
    /// The orders whose newest state the store lacks. Any of them may have a car.
    #[serde(with = "hexadecimal")]
    pub(super) missing_orders: BTreeSet<OrderKey>,
    /// The period whose rides the store may lack, in milliseconds since 1970.
    pub(super) gap: Option<(u64, u64)>,
    /// Whether the user has given up all that the next start cannot find.
    pub(super) forgets_missing: bool,
    /// The earlier stores of version 1.
    #[serde(skip_serializing)]
    missing: Vec<UsedStore>,
    #[serde(skip_serializing)]
    copied: Vec<UsedStore>,
}

#[derive(Deserialize)]
struct FirstRecord {
    url: String,
}

impl Home {
    /// How the record names a store.
    pub(super) fn address_of(&self, url: &StoreUrl) -> String {
        let absolute = |path: &PathBuf| std::path::absolute(path).unwrap_or_else(|_| path.clone());
        match url {
            StoreUrl::Sqlite(path) if absolute(path) == self.store() => OWN_JOURNAL.to_owned(),
            StoreUrl::Sqlite(path) => StoreUrl::Sqlite(absolute(path)).to_string(),
            _ => url.without_password(),
        }
    }

    /// The store at an address, which may be `home`.
    ///
    /// # Errors
    /// When the text is no address.
    pub fn store_at(&self, address: &str) -> Result<StoreUrl, hailmesh_store::Error> {
        if address == OWN_JOURNAL { Ok(StoreUrl::Sqlite(self.store())) } else { address.parse() }
    }
}

impl UsedStore {
    pub(super) fn at(address: String) -> Self {
        Self { address, ..Self::default() }
    }

    /// Whether the store is a file of the home, so that a copy of the home has its own.
    pub(super) fn is_in_home(&self) -> bool {
        [OWN_JOURNAL, "memory"].contains(&self.address.as_str())
    }
}

impl Record {
    /// `own` is the store that the settings name.
    pub(super) fn read(home: &Home, own: &StoreUrl) -> Result<Self, HomeError> {
        let mut record = read_file(home, FILE, FILE_LIMIT, Self::decode)?.unwrap_or_default();
        if !record.is_current() {
            record.upgrade(home, own)?;
        }
        Ok(record)
    }

    /// Whether the record has the present version.
    pub(super) const fn is_current(&self) -> bool {
        self.version == VERSION
    }

    pub(super) const fn is_absent(&self) -> bool {
        self.version == 0
    }

    /// Finds the store of the last run, and those left behind, for a record that is absent or of version 1.
    fn upgrade(&mut self, home: &Home, own: &StoreUrl) -> Result<(), HomeError> {
        let mut in_home = [(OWN_JOURNAL, home.store()), ("memory", home.dir().join(ORDERS_FILE))];
        if *own == StoreUrl::Memory {
            in_home.reverse();
        }
        let in_home = in_home.into_iter().filter(|(_, file)| file.exists());
        let in_home: Vec<UsedStore> = in_home.map(|(address, _)| UsedStore::at(address.to_owned())).collect();
        let decode = |bytes: &[u8]| Ok(UsedStore::at(serde_json::from_slice::<FirstRecord>(bytes)?.url));
        let first = read_file(home, FIRST_FILE, SMALL_FILE_LIMIT, decode)?;
        self.last = self.last.take().or(first).or(in_home.first().cloned());
        self.earlier = self.missing.drain(..).chain(self.copied.drain(..)).collect();
        self.missing_orders =
            self.earlier.iter_mut().flat_map(|used| std::mem::take(&mut used.keys)).collect();
        for used in in_home {
            if !self.earlier.iter().any(|known| known.address == used.address) {
                self.earlier.push(used);
            }
        }
        Ok(())
    }

    fn decode(bytes: &[u8]) -> io::Result<Self> {
        let mut lines = bytes.split(|byte| *byte == b'\n');
        let mut record: Self = serde_json::from_slice(lines.next().unwrap_or_default())?;
        match record.version {
            0 => return Err(io::ErrorKind::InvalidData.into()),
            1..=VERSION => {}
            _ => return Err(io::Error::other("a later release has written it: run that release")),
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

    pub(super) fn write(&mut self, home: &Home) -> Result<(), HomeError> {
        self.version = VERSION;
        let path = home.dir().join(FILE);
        let write = || {
            let mut line = serde_json::to_vec(self)?;
            line.push(b'\n');
            write_private(&path, &line, Existing::Replace)?;
            match fs::remove_file(home.dir().join(FIRST_FILE)) {
                Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
                removed => removed,
            }
        };
        write().map_err(HomeError::io("write", &path))
    }

    pub(super) fn losses(&self) -> Losses {
        let has_rides_elsewhere = self.earlier.iter().any(|used| !used.is_copy && used.address != "memory");
        let rides_in =
            if has_rides_elsewhere { Some(0..u64::MAX) } else { self.gap.map(|(from, to)| from..to) };
        Losses { rides_in, has_earlier_store: !self.earlier.is_empty() }
    }
}

fn read_file<T>(
    home: &Home,
    name: &str,
    limit: FileLimit,
    decode: impl FnOnce(&[u8]) -> io::Result<T>,
) -> Result<Option<T>, HomeError> {
    let path = home.dir().join(name);
    let damaged = |error: io::Error| match error.kind() {
        io::ErrorKind::Other => error,
        kind => io::Error::new(
            kind,
            "it is damaged; move it away, and start the node with the store of its last run",
        ),
    };
    match read_within(&path, limit).and_then(|bytes| decode(&bytes).map_err(damaged)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        read => read.map(Some).map_err(HomeError::io("read", &path)),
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
