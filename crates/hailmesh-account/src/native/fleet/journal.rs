//! A fleet's journal as a whole: whether it works, and the cars' documents on their way into it.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::io;
use std::sync::Arc;

use futures::future::BoxFuture;
use hailmesh_node::fleet::CarDocument;
use hailmesh_node::orders::OrderWrite;
use hailmesh_node::{JournalWatch, Store};
use hailmesh_rt::time::Duration;
use parking_lot::Mutex;
use tokio::sync::Notify;

use super::record::{CarRecord, unavailable};
use crate::error::Error;
use crate::late_entries;
use crate::storage::Storage;
use crate::user::driver_shifts;

#[derive(Debug)]
pub(super) struct Journal {
    pub(super) store: Store,
    /// The documents that are not durable yet, by car and name.
    unwritten: Mutex<BTreeMap<(String, String), Vec<u8>>>,
    pub(super) changed: Notify,
    /// Held during a write of documents, so that none overtakes a later one.
    writing: tokio::sync::Mutex<()>,
    /// Why the last write or check has failed.
    failure: Mutex<Option<String>>,
    /// Calls for a check.
    activity: Arc<Notify>,
}

impl Journal {
    pub(super) fn new(store: Store) -> Arc<Self> {
        let (unwritten, changed, writing, failure, activity) = Default::default();
        Arc::new(Self { store, unwritten, changed, writing, failure, activity })
    }

    /// Fails while the journal is known not to take writes.
    pub(super) fn health(&self) -> Result<(), Error> {
        self.activity.notify_one();
        self.failure.lock().as_ref().map_or(Ok(()), |why| Err(unavailable(why)))
    }

    /// Checks that the journal is still there and this fleet's, or that it works again.
    pub(super) async fn watch(self: Arc<Self>) {
        let mut watch = JournalWatch::new(&self.store, Arc::clone(&self.activity), Duration::ZERO);
        loop {
            watch.due().await;
            let has_failed = self.failure.lock().is_some();
            let checked = if has_failed { self.store.check().await } else { self.store.verify().await };
            self.note(checked.and_then(|()| self.store.room()).err());
        }
    }

    fn note(&self, failure: Option<impl Display>) {
        let failure = failure.map(|error| error.to_string());
        if failure.is_some() {
            self.activity.notify_one();
        }
        match (std::mem::replace(&mut *self.failure.lock(), failure.clone()), failure) {
            (None, Some(error)) => tracing::warn!(error, "the fleet's journal fails, so its cars pause"),
            (Some(_), None) => tracing::warn!("the fleet's journal works again"),
            _ => {}
        }
    }

    pub(super) async fn append(&self, writes: &[OrderWrite]) -> Result<(), Error> {
        let written = self.store.append_with_orders(&[], writes).await;
        written.inspect_err(|error| self.note(Some(error))).map_err(unavailable)
    }

    fn put(&self, CarDocument { car, name, bytes }: CarDocument) {
        self.unwritten.lock().insert((car, name), bytes);
        self.changed.notify_one();
    }

    /// Ends when all documents so far are durable. What has failed goes with the next call.
    pub(super) async fn flush(self: &Arc<Self>) -> Result<(), Error> {
        let journal = Arc::clone(self);
        // In a task, so that a caller who leaves loses no document.
        hailmesh_rt::spawn(async move { journal.write_documents().await }).await.map_err(unavailable)?
    }

    async fn write_documents(&self) -> Result<(), Error> {
        let _in_order = self.writing.lock().await;
        let mut documents = std::mem::take(&mut *self.unwritten.lock());
        let write = |((car, name), bytes): (&(String, String), &Vec<u8>)| {
            OrderWrite::Document(CarDocument { car: car.clone(), name: name.clone(), bytes: bytes.clone() })
        };
        self.append(&Vec::from_iter(documents.iter().map(write))).await.inspect_err(|_| {
            let mut unwritten = self.unwritten.lock();
            documents.append(&mut unwritten);
            *unwritten = documents;
        })
    }

    /// Stores a car's record, and with it what its documents have kept back.
    pub(super) async fn put_car(
        &self,
        name: &str,
        record: &CarRecord,
        documents: Option<&CarStorage>,
    ) -> Result<(), Error> {
        let documents = documents.map_or_default(CarStorage::all).into_iter().chain([record.document(name)]);
        self.append(&Vec::from_iter(documents.map(OrderWrite::Document))).await
    }
}

/// The name of a document that grows with a car's history. Only the journal holds it.
fn history(name: &str) -> Option<&'static str> {
    [late_entries::FILE, driver_shifts::EARLIER_FILE].into_iter().find(|history| *history == name)
}

/// The documents of one car. A write returns before it is durable.
#[derive(Debug)]
pub(super) struct CarStorage {
    car: String,
    documents: Mutex<Vec<(String, Vec<u8>)>>,
    journal: Arc<Journal>,
    /// Whether the car is new and may yet be refused, so that nothing of it is stored.
    is_on_trial: bool,
}

impl CarStorage {
    pub(super) fn on_trial(journal: &Arc<Journal>, car: &str) -> Arc<Self> {
        let (car, journal) = (car.to_owned(), Arc::clone(journal));
        Arc::new(Self { car, documents: Mutex::default(), journal, is_on_trial: true })
    }

    pub(super) async fn read_from(
        journal: &Arc<Journal>,
        car: &str,
        part: &Store,
    ) -> Result<Arc<Self>, Error> {
        let stored = part.documents(None).await.map_err(unavailable)?.into_iter();
        let documents = stored
            .filter(|it| !CarRecord::is_record(it) && history(&it.name).is_none())
            .map(|it| (it.name, it.bytes))
            .collect();
        let (car, journal) = (car.to_owned(), Arc::clone(journal));
        Ok(Arc::new(Self { car, documents: Mutex::new(documents), journal, is_on_trial: false }))
    }

    fn all(&self) -> Vec<CarDocument> {
        let documents = self.documents.lock().clone().into_iter();
        documents.map(|(name, bytes)| CarDocument { car: self.car.clone(), name, bytes }).collect()
    }
}

impl Storage for CarStorage {
    fn read(&self, name: &str) -> io::Result<Option<Vec<u8>>> {
        Ok(self.documents.lock().iter().find(|(known, _)| known == name).map(|(_, bytes)| bytes.clone()))
    }

    fn load<'a>(&'a self, name: &'a str) -> BoxFuture<'a, io::Result<Option<Vec<u8>>>> {
        Box::pin(async move {
            let Some((name, part)) = history(name).zip(self.journal.store.part(&self.car)) else {
                return self.read(name);
            };
            let _no_write_under_way = self.journal.writing.lock().await;
            let unwritten = self.journal.unwritten.lock().get(&(self.car.clone(), name.to_owned())).cloned();
            if unwritten.is_some() {
                return Ok(unwritten);
            }
            Ok(part.documents(Some(name)).await.map_err(io::Error::other)?.pop().map(|it| it.bytes))
        })
    }

    fn write(&self, name: &str, bytes: &[u8]) -> io::Result<()> {
        let mut documents = self.documents.lock();
        documents.retain(|(known, _)| known != name);
        documents.extend(history(name).is_none().then(|| (name.to_owned(), bytes.to_vec())));
        if !self.is_on_trial {
            self.journal.put(CarDocument {
                car: self.car.clone(),
                name: name.to_owned(),
                bytes: bytes.to_vec(),
            });
        }
        Ok(())
    }

    fn flush(&self) -> BoxFuture<'_, io::Result<()>> {
        Box::pin(async { self.journal.flush().await.map_err(io::Error::other) })
    }

    fn describe(&self, name: &str) -> String {
        format!("{name} of car {} in the fleet's journal", self.car)
    }

    fn is_of_fleet(&self) -> bool {
        true
    }
}
