//! The journal of a browser, over values in memory that can fail. `tests/cli/phones.rs` runs it on IndexedDB.

use std::assert_matches;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use hailmesh_market::journal::Record;
use hailmesh_store::{Change, Error, KeyValue, Reply, Store};
use hailmesh_types::Role;
use sha2::{Digest as _, Sha256};

use crate::place::Place;
use crate::random::agrees;
use crate::sample::*;

#[derive(Clone, Default)]
pub(crate) struct Values {
    rows: Arc<Mutex<BTreeMap<String, Vec<u8>>>>,
    /// The next write fails, though it may be durable.
    fails: Arc<Mutex<Option<bool>>>,
}

impl KeyValue for Values {
    fn read(&self) -> Reply<'_, Vec<(String, Vec<u8>)>> {
        Box::pin(async { Ok(self.rows.lock().unwrap().clone().into_iter().collect()) })
    }

    fn write(&self, changes: Vec<Change>) -> Reply<'_, ()> {
        Box::pin(async move {
            let (failure, mut rows) = (self.fails.lock().unwrap().take(), self.rows.lock().unwrap());
            for (name, value) in changes.into_iter().filter(|_| failure != Some(false)) {
                match value {
                    Some(value) => rows.insert(name, value),
                    None => rows.remove(&name),
                };
            }
            failure.map_or(Ok(()), |_| Err(Error::Unavailable { what: "it".into(), detail: "full".into() }))
        })
    }
}

#[tokio::test]
async fn it_agrees_with_memory_and_keeps_its_format() {
    let values = Values::default();
    agrees(&Place::Browser(values.clone()), 1, 500).await;
    // Without orders, the rows are those of format 1, which opens unchanged.
    assert_eq!(values.rows.lock().unwrap().insert("format".to_owned(), vec![1]), Some(vec![2]));
    let rows = format!("{:?}", values.rows.lock().unwrap());
    let hash: String = Sha256::digest(rows).iter().take(8).map(|byte| format!("{byte:02x}")).collect();
    assert_eq!(
        hash, "3420700d36755ffb",
        "other bytes for the same history need a new format, and a migration"
    );
    assert!(!Place::Browser(values).open().await.load().await.unwrap().is_empty());
}

#[tokio::test]
async fn after_a_failed_write_it_holds_what_the_store_holds() {
    for is_durable in [false, true] {
        let values = Values::default();
        let store = Place::Browser(values.clone()).open().await;
        let record = [Record::Key(key_record(1, Role::Rider))];
        *values.fails.lock().unwrap() = Some(is_durable);
        assert_matches!(store.append(&record).await, Err(Error::Unavailable { .. }));
        assert_eq!(store.load().await.unwrap(), record[..usize::from(is_durable)]);
    }
}

#[tokio::test]
async fn an_erased_key_is_in_no_row() {
    let values = Values::default();
    let store = Place::Browser(values.clone()).open().await;
    let has_secret =
        || values.rows.lock().unwrap().values().any(|row| row.windows(32).any(|it| it == [7; 32]));
    store.append(&[Record::Key(key_record(7, Role::Rider))]).await.unwrap();
    assert!(has_secret());
    store.append(&[Record::KeyErased { key: key(7) }]).await.unwrap();
    assert!(!has_secret());
}

#[tokio::test]
async fn a_newer_a_damaged_and_a_foreign_journal_are_refused_and_left_alone() {
    let refused = async |name: &str, value: &[u8], identity| {
        let values = Values::default();
        Place::Browser(values.clone()).open().await;
        values.rows.lock().unwrap().insert(name.to_owned(), value.to_vec());
        let before = values.rows.lock().unwrap().clone();
        let error = Store::open_key_value(Box::new(values.clone()), &key(identity)).await.unwrap_err();
        assert_eq!(*values.rows.lock().unwrap(), before);
        error
    };
    assert_matches!(refused("format", &[3], 250).await, Error::Newer { found: 3, known: 2, .. });
    assert_matches!(refused("slot/00", &[1, 1, 99], 250).await, Error::Corrupt { .. });
    assert_matches!(refused("probe", &[], 1).await, Error::OtherIdentity { .. });
}
