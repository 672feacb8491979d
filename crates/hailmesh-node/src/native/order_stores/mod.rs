//! Takes a home's orders and its feed along when its node gets another store, and notices a store that is gone.
//!
//! Each start writes a random run id into its store and into the home's [`record`], so a store is known by its content.
//! One transaction copies what the present store lacks ([`merge`]). A node that is killed before it has written the
//! record does the same again. Only a [command](earlier) deletes anything outside the home.

mod earlier;
mod merge;
mod record;

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;

use hailmesh_store::orders::{OrderKey, OrderWrite, RunId};
use hailmesh_store::{Error, Options, Store, StoreUrl};
use hailmesh_types::{PublicKey, Timestamp};

pub use self::earlier::{ClearedStore, EarlierStores};
use self::merge::{Content, Found, Merge};
use self::record::{KeyLines, Record, UsedStore};
use super::home::{Home, ORDERS_FILE};
use crate::error::StartError;

/// Maximum number of missing stores, and of copied ones, that a home remembers.
const EARLIER_STORES_MAX: usize = 64;

/// The stores of one home and identity. The orders of [`StoreUrl::Memory`] are in [`ORDERS_FILE`].
struct Stores<'a> {
    home: &'a Home,
    identity: &'a PublicKey,
    options: Options,
}

impl Home {
    /// Opens a store, and copies the orders of this home's earlier stores into it.
    pub(crate) async fn open_store(
        &self,
        url: &StoreUrl,
        identity: &PublicKey,
        options: Options,
    ) -> Result<Store, StartError> {
        let stores = Stores { home: self, identity, options };
        let record = Record::read(self, &self.start_marks()?)?;
        let store = match stores.open(url).await {
            Err(error) if *url == StoreUrl::Memory && record.last.is_none() && !self.has_file_of(url) => {
                tracing::warn!(%error, "orders and the feed will end with this run");
                return Ok(Store::memory());
            }
            opened => opened?,
        };
        match stores.take_over(&store, url, record).await {
            Ok(keys) => Ok(store.with_key_record(Arc::new(keys))),
            Err(error) => {
                store.close().await;
                Err(error)
            }
        }
    }

    /// None for a server.
    fn file_of(&self, url: &StoreUrl) -> Option<PathBuf> {
        match url {
            StoreUrl::Memory => Some(self.dir().join(ORDERS_FILE)),
            StoreUrl::Sqlite(path) => Some(path.clone()),
            StoreUrl::Postgres(_) => None,
        }
    }

    /// False also where a folder on the way cannot be read. A server counts as being there.
    fn has_file_of(&self, url: &StoreUrl) -> bool {
        self.file_of(url).is_none_or(|path| path.exists())
    }

    fn is_same_place(&self, first: &StoreUrl, second: &StoreUrl) -> bool {
        let [first_file, second_file] = [first, second].map(|url| self.file_of(url)?.canonicalize().ok());
        self.address_of(first) == self.address_of(second) || first_file.is_some() && first_file == second_file
    }
}

async fn content_of(store: &Store) -> Result<Content, Error> {
    Ok(Content { rows: store.order_rows().await?, start_mark: store.start_mark().await? })
}

impl Stores<'_> {
    async fn open(&self, url: &StoreUrl) -> Result<Store, Error> {
        match url {
            StoreUrl::Memory => {
                Store::memory_with_orders_at(&self.home.dir().join(ORDERS_FILE), self.options.clone()).await
            }
            _ => Store::open(url, self.identity, self.options.clone()).await,
        }
    }

    async fn take_over(&self, store: &Store, url: &StoreUrl, record: Record) -> Result<KeyLines, StartError> {
        let present = content_of(store).await?;
        let earlier = self.find_earlier(&present, url, &record).await?;
        let mut run = RunId::default();
        getrandom::fill(&mut run).map_err(|error| StartError::Random(error.to_string()))?;
        let address = self.home.address_of(url);
        let (merge, mut next, notices) = self.merge(present, earlier, record, &address, run);
        let missing = merge.missing_keys();
        let (writes, keys) = merge.finish(run);
        store.append_with_orders(&[], &writes).await?;
        next.last = Some(UsedStore { address, marks: [run].into(), keys });
        let in_home: Vec<_> = next.copied.iter().filter(|copy| copy.is_in_home()).cloned().collect();
        next.write(self.home)?;
        for notice in notices {
            tracing::warn!("{notice}");
        }
        for copy in in_home {
            if let Err(error) = self.erase_open_orders(&copy).await {
                tracing::warn!(%error, "an earlier store of this home may still have the names of passengers");
            }
        }
        Ok(KeyLines::open(self.home, missing)?)
    }

    /// The stores whose orders have not been copied yet: the last one, the missing ones, and those that an earlier
    /// release has left in the home. The last one comes first, because its rows of a missing order are outdated.
    async fn find_earlier(
        &self,
        present: &Content,
        own: &StoreUrl,
        record: &Record,
    ) -> Result<Vec<(UsedStore, Found)>, StartError> {
        let mut earlier = Vec::new();
        for used in record.last.iter().chain(&record.missing) {
            let is_last = record.last.as_ref().is_some_and(|last| last.marks == used.marks);
            let found = match self.find(used, present, own).await {
                Err(error) if is_last && !record.forgets_missing => return Err(unreadable(&error).into()),
                found => found.unwrap_or(Found::Nowhere),
            };
            earlier.push((used.clone(), found));
        }
        let known: BTreeSet<_> = record
            .missing
            .iter()
            .chain(&record.last)
            .chain(&record.copied)
            .map(|used| &used.address)
            .collect();
        for used in UsedStore::in_home().into_iter().filter(|used| !known.contains(&used.address)) {
            match self.find(&used, present, own).await {
                Ok(Found::Elsewhere(rows)) if rows.header.is_some() => {
                    earlier.push((used, Found::Elsewhere(rows)))
                }
                Ok(_) => {}
                Err(error) if self.home.url_of(&used)? == StoreUrl::Memory => return Err(error.into()),
                // A journal may have been left behind long ago.
                Err(error) => tracing::warn!(%error, "its orders are not taken over"),
            }
        }
        Ok(earlier)
    }

    async fn find(&self, used: &UsedStore, present: &Content, own: &StoreUrl) -> Result<Found, Error> {
        if present.continues(used) {
            return Ok(Found::InPresentStore);
        }
        let url = self.home.url_of(used)?;
        if self.home.is_same_place(&url, own) || !self.home.has_file_of(&url) {
            return Ok(Found::Nowhere);
        }
        let store = match self.open(&url).await {
            Err(Error::OtherIdentity { .. }) => return Ok(Found::Nowhere),
            opened => opened?,
        };
        let content = content_of(&store).await;
        store.close().await;
        let content = content?;
        // Release 0.1.7 knew a store only by its address, and kept no keys.
        let is_by_address =
            used.keys.is_empty() && content.rows.runs.is_empty() && content.rows.header.is_some();
        let is_that_store = used.marks.is_empty() || content.continues(used) || is_by_address;
        Ok(if is_that_store { Found::Elsewhere(content.rows) } else { Found::Nowhere })
    }

    /// Merges the earlier stores into the present one. Returns the record without its last store, and what to tell the user.
    fn merge(
        &self,
        present: Content,
        earlier: Vec<(UsedStore, Found)>,
        mut record: Record,
        address: &str,
        run: RunId,
    ) -> (Merge, Record, Vec<String>) {
        let last = record.last.take();
        let has_returned = record.missing.iter().any(|used| present.continues(used));
        let same_stores: Vec<bool> = earlier.iter().map(|(used, _)| present.is_as_left(used)).collect();
        let mut merge = Merge::new(present.rows, &earlier);
        let mut notices = Vec::new();
        record.missing.clear();
        for ((mut used, found), is_same_store) in earlier.into_iter().zip(same_stores) {
            let is_last = last.as_ref().is_some_and(|last| last.marks == used.marks);
            let is_gone = matches!(found, Found::Nowhere);
            let is_copied = match found {
                Found::InPresentStore => !is_same_store,
                Found::Elsewhere(_) => true,
                Found::Nowhere => false,
            };
            merge.take(&mut used, found, is_last || last.is_none());
            if is_last && is_gone {
                merge.doubt_open_orders(&mut used);
            }
            if is_last {
                merge.renew_feed_id_unless_whole(!is_gone && !used.keys.is_empty(), run);
            }
            if is_copied && used.address != address {
                notices.push(self.home.copy_notice(&used));
                record.copied.retain(|copy| copy.address != used.address);
                record.copied.insert(0, UsedStore { keys: BTreeSet::new(), ..used.clone() });
            }
            // A store that stood in for a disk lies below its mount point once the disk is back.
            let was_stand_in = has_returned && used.address == address;
            if !used.keys.is_empty() || is_gone && !was_stand_in {
                record.missing.push(used);
            }
        }
        if std::mem::take(&mut record.forgets_missing) {
            merge.forget_missing();
            record.missing.clear();
        }
        record.copied.retain(|copy| copy.address != address);
        record.missing.truncate(EARLIER_STORES_MAX);
        record.copied.truncate(EARLIER_STORES_MAX);
        let hinted = |used| format!("{}; {}", self.home.missing_notice(used), EarlierStores::MISSING_HINT);
        notices.extend(record.missing.iter().map(hinted));
        (merge, record, notices)
    }

    /// Only open orders have names, and those of a copied store are outdated. The rest stays, in case the present store
    /// gets lost.
    async fn erase_open_orders(&self, copy: &UsedStore) -> Result<(), Error> {
        let url = self.home.url_of(copy)?;
        if !self.home.has_file_of(&url) {
            return Ok(());
        }
        let store = self.open(&url).await?;
        let erased = async {
            let content = content_of(&store).await?;
            let open: Vec<OrderKey> = content.rows.open.iter().map(|(key, _)| *key).collect();
            if open.is_empty() || !content.is_as_left(copy) {
                return Ok(());
            }
            store
                .append_with_orders(&[], &open.into_iter().map(OrderWrite::Close).collect::<Vec<_>>())
                .await?;
            store.erase_contacts(hailmesh_store::EndedRides::Before(Timestamp::MIN), &[]).await.map(drop)
        };
        let erased = erased.await;
        store.close().await;
        erased
    }
}

fn unreadable(error: &Error) -> Error {
    Error::Unavailable {
        what: "the store of the last run, whose orders this one takes over,".to_owned(),
        detail: format!(
            "{error}; PGPASSWORD gives a server's password; to start without those orders, run `hailmesh store forget`"
        ),
    }
}
