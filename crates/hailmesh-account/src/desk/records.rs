//! `bookings.json`: what a node has told the desk of each co-op, and heard from it.

use std::collections::BTreeMap;

use hailmesh_coop::booking::{DeskInfo, Schedule};
use hailmesh_types::PublicKey;
use parking_lot::{Mutex, MutexGuard};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::own_booking::OwnBooking;
use crate::error::Error;
use crate::storage::Document;

/// A larger document could not be read again.
pub(super) const DOCUMENT_BYTES_MAX: usize = 1_000_000;

/// What concerns one co-op.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Records {
    pub(super) desk: Option<DeskInfo>,
    pub(super) push: Option<Value>,
    /// The oldest first.
    pub(super) bookings: Vec<OwnBooking>,
    pub(super) schedule: Schedule,
}

/// The records of the present co-op. A document that cannot be read is never overwritten.
pub(super) struct SavedRecords {
    document: Document,
    root: String,
    records: Mutex<Result<Records, String>>,
    /// What the document holds, by root key. Locked during a change.
    stored: tokio::sync::Mutex<BTreeMap<String, Value>>,
}

impl SavedRecords {
    pub(super) fn open(document: Document, root: PublicKey) -> Self {
        let all = document.read_whole::<BTreeMap<String, Records>>();
        let root = root.to_string();
        let records = all.map(|all| all.and_then(|mut all| all.remove(&root)).unwrap_or_default());
        Self {
            stored: tokio::sync::Mutex::new(document.read().unwrap_or_default()),
            records: Mutex::new(records),
            document,
            root,
        }
    }

    pub(super) fn read<T>(&self, read: impl FnOnce(&Records) -> T) -> Result<T, Error> {
        self.records().as_ref().map(read).map_err(|error| Error::Storage(error.clone()))
    }

    /// What the user decides. Nothing sees it before it is durable.
    pub(super) async fn commit<T>(
        &self,
        change: impl FnOnce(&mut Records) -> Result<T, Error>,
    ) -> Result<T, Error> {
        let mut stored = self.stored.lock().await;
        let mut records = self.read(Records::clone)?;
        let result = change(&mut records)?;
        if let Err(error) = self.store(&mut stored, &records).await {
            // The bytes may be in place all the same, and the next start must not send what has failed.
            let _failed_too = self.document.write(&*stored);
            return Err(Error::Storage(error));
        }
        *self.records() = Ok(records);
        Ok(result)
    }

    /// What the desk has answered. It counts on a full disk, too: the desk would say it again.
    pub(super) async fn update<T>(&self, change: impl FnOnce(&mut Records) -> T) -> Result<T, Error> {
        let mut stored = self.stored.lock().await;
        let mut records = self.read(Records::clone)?;
        let result = change(&mut records);
        if let Err(error) = self.store(&mut stored, &records).await {
            tracing::debug!(error, "the desk's answer is not stored");
        }
        *self.records() = Ok(records);
        Ok(result)
    }

    async fn store(&self, stored: &mut BTreeMap<String, Value>, records: &Records) -> Result<(), String> {
        let value = serde_json::to_value(records).map_err(|error| self.document.explain(error))?;
        if stored.get(&self.root) == Some(&value) {
            return Ok(());
        }
        let mut all = stored.clone();
        all.insert(self.root.clone(), value);
        if all.values().map(|document| document.to_string().len()).sum::<usize>() > DOCUMENT_BYTES_MAX {
            return Err(self.document.explain("it would be too large"));
        }
        self.document.write_durably(&all).await?;
        *stored = all;
        Ok(())
    }

    fn records(&self) -> MutexGuard<'_, Result<Records, String>> {
        self.records.lock()
    }
}
