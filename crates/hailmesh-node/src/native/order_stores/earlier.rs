//! What a user sees of a home's earlier stores, and can do about them.

use hailmesh_store::{Error, Options};
use hailmesh_types::PublicKey;

use super::record::{Record, UsedStore};
use super::{Stores, content_of};
use crate::error::StartError;
use crate::native::home::Home;

/// The earlier stores of a home that need their user, as sentences.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct EarlierStores {
    /// The stores that are gone.
    pub missing: Vec<String>,
    /// The stores outside the home that still have a copy of its orders.
    pub copied: Vec<String>,
}

impl EarlierStores {
    /// What to do about a missing store.
    pub const MISSING_HINT: &str = "the first start after its return takes its orders over, and their keys are refused \
                                    until then; if it is lost for good, run `hailmesh store forget`";
}

/// What has become of one copy of a home's orders.
#[derive(Debug)]
#[non_exhaustive]
pub struct ClearedStore {
    /// The store, without its password.
    pub address: String,
    /// False if the copy was not deleted, because it is gone or a node has run on it since.
    pub outcome: Result<bool, Error>,
}

impl Home {
    /// Reads the home's record of its stores, and changes nothing.
    ///
    /// # Errors
    /// When the record cannot be read.
    #[doc(hidden)]
    pub fn earlier_stores(&self) -> Result<EarlierStores, StartError> {
        let record = Record::read(self, &[])?;
        let outside = record.copied.iter().filter(|copy| !copy.is_in_home());
        Ok(EarlierStores {
            missing: self.missing_stores(&record).map(|used| self.missing_notice(used)).collect(),
            copied: outside
                .map(|copy| format!("{} has an earlier copy of the orders", copy.address))
                .collect(),
        })
    }

    /// Deletes the orders and the feed from each store that they were copied from. Rides stay.
    ///
    /// # Errors
    /// While the node runs, and while a store is missing: a copy may then be all that is left.
    #[doc(hidden)]
    pub async fn clear_copied_orders(
        &self,
        identity: &PublicKey,
        options: Options,
    ) -> Result<Vec<ClearedStore>, StartError> {
        let _lock = self.lock()?;
        let mut record = Record::read(self, &self.start_marks()?)?;
        if let Some(used) = self.missing_stores(&record).next() {
            let detail = format!("{}, so its copies are kept", self.missing_notice(used));
            return Err(Error::Unavailable { what: "a store of this home".to_owned(), detail }.into());
        }
        let stores = Stores { home: self, identity, options };
        let mut cleared = Vec::new();
        for copy in std::mem::take(&mut record.copied) {
            let outcome = stores.clear(&copy).await;
            cleared.push(ClearedStore { address: self.name_of(&copy), outcome: outcome.clone() });
            record.copied.extend(outcome.is_err().then_some(copy));
        }
        record.write(self)?;
        Ok(cleared)
    }

    /// Lets the next start give up every earlier store that it cannot read, and free the keys of its orders.
    ///
    /// # Errors
    /// While the node runs, and when the record cannot be read or written.
    #[doc(hidden)]
    pub fn forget_missing_stores(&self) -> Result<(), StartError> {
        let _lock = self.lock()?;
        let mut record = Record::read(self, &self.start_marks()?)?;
        record.forgets_missing = true;
        Ok(record.write(self)?)
    }

    /// Those that a start has missed, and the last one if its file has gone since.
    fn missing_stores<'a>(&self, record: &'a Record) -> impl Iterator<Item = &'a UsedStore> {
        let is_gone = |last: &&UsedStore| self.url_of(last).is_ok_and(|url| !self.has_file_of(&url));
        record.missing.iter().chain(record.last.as_ref().filter(is_gone))
    }

    fn name_of(&self, used: &UsedStore) -> String {
        let file = self.url_of(used).ok().and_then(|url| self.file_of(&url));
        file.map_or_else(|| used.address.clone(), |path| path.display().to_string())
    }

    pub(super) fn copy_notice(&self, used: &UsedStore) -> String {
        let name = self.name_of(used);
        format!("the orders and the feed are copied from {name}; `hailmesh store clear` deletes them there")
    }

    pub(super) fn missing_notice(&self, used: &UsedStore) -> String {
        let orders = match used.keys.len() {
            0 => "its orders and its feed are".to_owned(),
            1 => "1 order is".to_owned(),
            count => format!("{count} orders are"),
        };
        format!(
            "the store of an earlier run, {}, is gone or replaced, so {orders} missing",
            self.name_of(used)
        )
    }
}

impl Stores<'_> {
    async fn clear(&self, copy: &UsedStore) -> Result<bool, Error> {
        let url = self.home.url_of(copy)?;
        if !self.home.has_file_of(&url) {
            return Ok(false);
        }
        let store = self.open(&url).await?;
        let cleared = async {
            let is_unused = content_of(&store).await?.is_as_left(copy);
            if is_unused {
                store.clear_orders().await?;
            }
            Ok(is_unused)
        };
        let cleared = cleared.await;
        store.close().await;
        cleared
    }
}
