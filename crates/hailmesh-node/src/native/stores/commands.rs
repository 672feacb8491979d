//! What a user can do about a home's store while its node is stopped.

use hailmesh_store::{Archive, Error, FileId, Options, Store, StoreUrl};
use hailmesh_types::PublicKey;

use super::last_run::LastRun;
use super::record::{Record, UsedStore};
use super::{GAP_REMEDY, GIVEN_UP_MARK, Stores};
use crate::error::StartError;
use crate::native::home::Home;

/// Stands in `last-run` for the journal of a home that is declared a copy. No file has this id.
const NO_FILE: FileId = FileId([0xff; 16]);

/// Which earlier stores are deleted once their rides are taken in.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Deletion {
    /// The home may be a copy, whose original still needs the stores outside it.
    InHome,
    Everywhere,
}

/// What a home knows of its store.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct StoreReport {
    /// The home's store, without a password; none before its first start.
    pub store: Option<StoreUrl>,
    /// What needs the user, as sentences with their remedies.
    pub warnings: Vec<String>,
}

/// What has become of an earlier store.
#[derive(Debug)]
#[non_exhaustive]
pub struct ClearedStore {
    /// The store, without its password.
    pub address: String,
    /// Whether it is deleted, after the home's store has taken its rides.
    pub outcome: Result<(), Error>,
}

pub(super) fn earlier_notice(name: &str, error: Option<&Error>) -> String {
    let why = error.map_or_default(|error| format!(" ({error})"));
    format!(
        "the earlier store {name} may still hold rides and contact details{why}: make it reachable, with PGPASSWORD \
         for a server, and run `hailmesh store clear`; if it is lost for good, run `hailmesh store forget`"
    )
}

pub(super) fn copied_notice(name: &str) -> String {
    format!(
        "this home has all rides of the earlier store {name}, which may still hold contact details: to delete it, \
         stop the node and run `hailmesh store clear`"
    )
}

impl Home {
    /// Reads the home's record of its store, and changes nothing. `named` is the store that the settings name.
    ///
    /// # Errors
    /// When the record cannot be read, or the next start refuses the home as a copy.
    pub fn store_report(&self, named: &StoreUrl) -> Result<StoreReport, StartError> {
        let record = Record::read(self, named)?;
        let Some(last) = record.last.as_ref().filter(|_| record.is_current()) else {
            return Ok(StoreReport { store: None, warnings: Vec::new() });
        };
        let store = self.store_at(&last.address)?;
        self.check_files(&store, &record)?;
        let gap = (record.gap.is_some() || !record.missing_orders.is_empty()).then(|| GAP_REMEDY.to_owned());
        let earlier = record.earlier.iter().map(|used| {
            let name = self.name_of(&used.address);
            if used.is_copy { copied_notice(&name) } else { earlier_notice(&name, None) }
        });
        let warnings = gap.into_iter().chain(earlier).filter(|_| !record.forgets_missing).collect();
        Ok(StoreReport { store: Some(store), warnings })
    }

    /// Declares that this home and its journal were moved here, and that no node runs on the originals.
    pub fn adopt(&self) -> Result<(), StartError> {
        let _lock = self.lock()?;
        // A home without this file opens anywhere.
        if let Some(last) = LastRun::read(self)? {
            LastRun::write(self, None, last.statement)?;
        }
        Ok(())
    }

    /// Lets the next start give up what it cannot find: the journal, earlier stores, and lost rides and orders. If the home
    /// is a copy, or its journal is older, that start also gives up its keys and what is open under them.
    pub fn forget_losses(&self, named: &StoreUrl) -> Result<(), StartError> {
        let _lock = self.lock()?;
        let mut record = Record::read(self, named)?;
        if let Some(last) = LastRun::read(self)?.filter(|last| last.is_copy) {
            LastRun::write(self, Some(NO_FILE), last.statement)?;
        }
        record.forgets_missing = true;
        Ok(record.write(self)?)
    }

    /// Takes in the rides of the earlier stores, and deletes those stores.
    pub async fn clear_earlier_stores(
        &self,
        named: &StoreUrl,
        identity: &PublicKey,
        options: Options,
    ) -> Result<Vec<ClearedStore>, StartError> {
        let _lock = self.lock()?;
        let stores = Stores { home: self, identity, options, named };
        let mut record = Record::read(self, named)?;
        let Some(own) = stores.verified_own(&mut record).await? else { return Ok(Vec::new()) };
        stores.take_in_earlier(&own, &mut record, Deletion::Everywhere).await
    }

    /// Moves the whole journal into an empty store, and deletes it from the present one. After a kill, the home has one of
    /// the two, whole, and a repetition deletes the other. `progress` is told the copied slots, and their number.
    pub async fn move_store(
        &self,
        [named, to]: [&StoreUrl; 2],
        identity: &PublicKey,
        options: Options,
        progress: &mut (dyn FnMut(u64, u64) + Send),
    ) -> Result<Vec<ClearedStore>, StartError> {
        let refusal = |text: &str| Err(StartError::Journal(text.to_owned()));
        if *to == StoreUrl::Memory {
            return refusal("a journal in memory would lose all rides: use another home for that");
        }
        let _lock = self.lock()?;
        let mut record = Record::read(self, named)?;
        // Only these two addresses have a password, and an interrupted move has left something at the second.
        let is_moved = record.last.as_ref().is_some_and(|last| self.is_at(last, to));
        let stores = Stores { home: self, identity, options, named: if is_moved { to } else { named } };
        let Some(from) = stores.verified_own(&mut record).await? else {
            return refusal("this home has no journal yet: start its node with --store");
        };
        let mut cleared = Stores { named: to, options: stores.options.clone(), ..stores }
            .take_in_earlier(&from, &mut record, Deletion::Everywhere)
            .await?;
        if !is_moved {
            let (mut source, mut target) =
                (stores.archive(&from, false).await?, stores.archive(to, true).await?);
            let copied = stores.copy(&mut source, &mut target, [&from, to], &mut record, progress).await;
            source.close().await;
            target.close().await;
            copied?;
            let stores = Stores { named: &from, ..stores };
            cleared.retain(|store| store.outcome.is_ok());
            cleared.extend(stores.take_in_earlier(to, &mut record, Deletion::Everywhere).await?);
        }
        Ok(cleared)
    }
}

impl Stores<'_> {
    /// The home's store, if it has one. A command must not make a copy pass for the original.
    async fn verified_own(&self, record: &mut Record) -> Result<Option<StoreUrl>, StartError> {
        let Some(last) = &record.last else { return Ok(None) };
        let own = self.url_of(last)?;
        self.home.check_files(&own, record)?;
        let store = match self.open(&own, false).await {
            Err(Error::Missing { .. }) => return Err(self.home.missing(&last.address)),
            opened => opened?,
        };
        let doubt = self.examine(&store, &own, record).await;
        store.close().await;
        if let Some(doubt) = doubt? {
            self.home.require_consent(doubt, record)?;
            let remedy = "this home has yet to take new keys: start its node once, then repeat this command";
            return Err(StartError::Journal(remedy.to_owned()));
        }
        record.earlier.retain(|used| !self.home.is_at(used, &own) || !used.is_copy && !used.marks.is_empty());
        Ok(Some(own))
    }

    pub(super) async fn archive(&self, url: &StoreUrl, creates: bool) -> Result<Archive, Error> {
        match self.home.file_of(url).filter(|_| *url == StoreUrl::Memory) {
            Some(orders) => {
                Archive::open(&StoreUrl::Sqlite(orders), Store::identity_of_orders(), &self.options, creates)
                    .await
            }
            None => Archive::open(url, *self.identity, &self.options, creates).await,
        }
    }

    /// The record names the target as a copy until it is whole, and the source from then on.
    async fn copy(
        &self,
        source: &mut Archive,
        target: &mut Archive,
        [from, to]: [&StoreUrl; 2],
        record: &mut Record,
        progress: &mut (dyn FnMut(u64, u64) + Send),
    ) -> Result<(), StartError> {
        let (home, marks) = (self.home, source.marks().await?);
        let copy_at =
            |url| UsedStore { marks: marks.clone(), is_copy: true, ..UsedStore::at(home.address_of(url)) };
        // A store in memory could not take in the rides of this one.
        let is_return = *from == StoreUrl::Memory && record.earlier.iter().any(|used| home.is_at(used, to));
        if !is_return {
            if !target.is_empty().await? {
                let name = home.name_of(&home.address_of(to));
                return Err(StartError::Journal(format!(
                    "{name} has a journal of this identity already: name a new store"
                )));
            }
            record.earlier.push(copy_at(to));
            record.write(home)?;
        }
        target.copy_from(source, progress).await?;
        if *from == StoreUrl::Memory {
            home.set_start_marks(&[GIVEN_UP_MARK])?;
        }
        LastRun::write(
            home,
            None,
            LastRun::read(home)?.and_then(|last| last.statement).filter(|_| *from != StoreUrl::Memory),
        )?;
        record.earlier.retain(|used| !home.is_at(used, to));
        record.earlier.push(copy_at(from));
        record.last.iter_mut().for_each(|last| last.address = home.address_of(to));
        Ok(record.write(home)?)
    }

    /// Adds the history of each earlier store to the home's own, and deletes the earlier one. Returns the stores that are
    /// deleted, and those that have failed.
    pub(super) async fn take_in_earlier(
        &self,
        own: &StoreUrl,
        record: &mut Record,
        deletion: Deletion,
    ) -> Result<Vec<ClearedStore>, StartError> {
        let mut cleared = Vec::new();
        for number in (0..record.earlier.len()).rev() {
            let used = &record.earlier[number];
            let stays = deletion == Deletion::InHome && !used.is_in_home();
            if stays && used.is_copy && !record.forgets_missing {
                continue;
            }
            let address = self.home.name_of(&used.address);
            let outcome = match self.take_history(own, used).await {
                Ok(Some(source)) => {
                    record.earlier[number].is_copy = true;
                    record.write(self.home)?;
                    if stays {
                        source.close().await;
                        continue;
                    }
                    source.delete().await
                }
                taken => taken.map(drop),
            };
            if outcome.is_ok() || record.forgets_missing {
                record.earlier.remove(number);
            }
            if outcome.is_ok() || !record.forgets_missing {
                cleared.push(ClearedStore { address, outcome });
            }
        }
        record.write(self.home)?;
        Ok(cleared)
    }

    /// Returns the earlier store, unless it is a copy that is deleted already.
    async fn take_history(&self, own: &StoreUrl, used: &UsedStore) -> Result<Option<Archive>, Error> {
        let unavailable =
            |detail: &str| Error::Unavailable { what: "it".to_owned(), detail: detail.to_owned() };
        if self.home.is_at(used, own) {
            return Err(unavailable("another journal is in its place"));
        }
        let mut source = match self.archive(&self.url_of(used)?, false).await {
            Err(Error::Missing { .. }) if used.is_copy => return Ok(None),
            opened => opened?,
        };
        let taken = async {
            let marks = source.marks().await?;
            if !used.marks.is_empty() && !marks.is_empty() && marks.is_disjoint(&used.marks) {
                return Err(unavailable("another home has used it since"));
            }
            if used.is_copy {
                return Ok(());
            }
            if *own == StoreUrl::Memory {
                return Err(unavailable(
                    "a journal in memory cannot keep its rides, so run `hailmesh store move`",
                ));
            }
            let mut target = self.archive(own, false).await?;
            let added = target.add_history_of(&mut source).await;
            target.close().await;
            added
        };
        match taken.await {
            Ok(()) => Ok(Some(source)),
            Err(error) => {
                source.close().await;
                Err(error)
            }
        }
    }
}
