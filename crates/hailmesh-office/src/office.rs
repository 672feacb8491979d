//! Founds and opens an office, and signs its profiles.

use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use hailmesh_coop::{Base64, Issuer, Link, MapHashes, News, PriceList, Profile, Sealed};
use hailmesh_node::home::{Existing, Home, write_private};
use hailmesh_node::market::coop::CoopCommand;
use hailmesh_node::{NodeError, NodeHandle};
use hailmesh_types::{Message, NetworkName, PublicKey};
use hailmesh_wire::SigningKey;
use parking_lot::Mutex;
use sqlx::SqlitePool;

use crate::draft::{DRAFT_FILE, Draft};
use crate::error::{OfficeError, Result};
use crate::last_change::{self, ChangeCount};
use crate::messages::{Action, AuditDetail};
use crate::store::{self, OfficeTransaction, STORE_FILE};
use crate::{prices, random, time_zone};

/// The office of a co-op. Clones share the store.
#[derive(Clone)]
pub struct Office {
    pub(crate) dir: PathBuf,
    pub(crate) pool: SqlitePool,
    root: PublicKey,
    latest: Arc<Mutex<(Profile, Sealed<Profile>)>>,
    actor: Arc<str>,
}

/// What a new profile has beside the draft.
#[derive(Debug, Clone, Copy, Default)]
pub struct Signing {
    /// The hashes of the town's map.
    pub map: Option<MapHashes>,
    /// Whether a new key replaces that of the issuer.
    pub new_issuer: bool,
    /// The profile's number; none: the next one. After a restore, nodes may know a higher one than the store.
    pub number: Option<u32>,
}

impl Office {
    /// Writes the draft and a store with profile 1, a new issuer and a staff token.
    ///
    /// # Errors
    /// When the draft is not allowed, or the home has one of the files. No file is left or replaced then.
    pub async fn found(
        home: &Home,
        root: &SigningKey,
        network: NetworkName,
        draft: &Draft,
        map: Option<MapHashes>,
    ) -> Result<Self> {
        let zone = draft.time_zone.clone().unwrap_or_else(time_zone::of_machine);
        let draft = Draft { contact: draft.contact.cleaned()?, ..draft.clone() };
        let secret = random::bytes()?;
        let issuer = Issuer::new(SigningKey::from_bytes(&secret), &network).public();
        let profile =
            draft.profile(1, network, issuer, map).map_err(Message::plain).map_err(OfficeError::Invalid)?;
        let sealed = prices::seal(root, &profile, &draft.contact, &draft.price_list(&zone))
            .map_err(Message::plain)
            .map_err(OfficeError::Invalid)?;
        let (draft_path, store_path) = (home.dir().join(DRAFT_FILE), home.dir().join(STORE_FILE));
        if let Some(taken) = [&store_path, &draft_path].into_iter().find(|path| path.exists()) {
            return Err(OfficeError::Conflict(Message::plain(format!(
                "this home has a co-op already: {}",
                taken.display()
            ))));
        }
        last_change::remove(home.dir());
        write_private(&store_path, &[], Existing::Keep).map_err(OfficeError::io(&store_path))?;
        let fill = async {
            let pool = store::connect(&store_path).await?;
            sqlx::query("INSERT INTO office (id, profile, issuer_secret, staff_token) VALUES (1, ?, ?, ?)")
                .bind(store::json(&sealed)?)
                .bind(&secret[..])
                .bind(random::token()?)
                .execute(&pool)
                .await?;
            let office = Self::of(home.dir(), pool).await?;
            write_private(&draft_path, draft.to_toml(&zone).as_bytes(), Existing::Keep)
                .map_err(OfficeError::io(&draft_path))?;
            office.begin_counting().await;
            Ok(office)
        };
        fill.await.inspect_err(|_: &OfficeError| {
            let _ = std::fs::remove_file(&store_path);
        })
    }

    /// Opens the office in a home.
    ///
    /// # Errors
    /// When there is none, other users can read its store, a newer release has migrated it, or it may be a copy or
    /// an older state of itself.
    pub async fn open(dir: impl AsRef<Path>) -> Result<Self> {
        let (dir, path) = (dir.as_ref(), dir.as_ref().join(STORE_FILE));
        if !path.try_exists().map_err(OfficeError::io(&path))? {
            return Err(OfficeError::Missing(dir.to_owned()));
        }
        let count = ChangeCount::at_rest(dir).await?;
        count.check(dir)?;
        let office = Self::of(dir, store::connect(&path).await?).await?;
        if !count.has_begun() {
            office.begin_counting().await;
        }
        Ok(office)
    }

    /// On a full disk, the count begins with the first change instead.
    async fn begin_counting(&self) {
        let _unless_the_disk_is_full = async { self.begin_write().await?.commit_change().await }.await;
    }

    async fn of(dir: &Path, pool: SqlitePool) -> Result<Self> {
        let actor = Arc::from("program");
        let tx = OfficeTransaction::of(pool.begin().await?, dir, Arc::clone(&actor)).await?;
        let (root, latest) =
            (tx.sealed.signer, Arc::new(Mutex::new((tx.profile.clone(), tx.sealed.clone()))));
        tx.commit().await?;
        Ok(Self { dir: dir.to_owned(), pool, root, latest, actor })
    }

    /// This office, whose acts the audit log ascribes to the actor instead of `program`.
    #[must_use]
    pub fn acting_as(&self, actor: &str) -> Self {
        Self { actor: actor.into(), ..self.clone() }
    }

    /// The profile, as of the last call that read the store.
    #[must_use]
    pub fn profile(&self) -> Profile {
        self.latest.lock().0.clone()
    }

    /// The prices of that profile.
    #[must_use]
    pub fn price_list(&self) -> PriceList {
        let (profile, sealed) = &*self.latest.lock();
        sealed.price_list(profile)
    }

    /// The link of the co-op.
    #[must_use]
    pub fn link(&self) -> Link {
        self.profile().link(self.root)
    }

    /// Reads `coop.toml`.
    ///
    /// # Errors
    /// The first thing that is wrong in it.
    pub fn draft(&self) -> Result<Draft> {
        Draft::read(&self.dir.join(DRAFT_FILE))
    }

    /// The prices of `coop.toml`, signed or not.
    ///
    /// # Errors
    /// The first thing that is wrong in that file.
    pub fn draft_price_list(&self) -> Result<PriceList> {
        Ok(self.draft()?.price_list(&self.time_zone()?))
    }

    /// What the co-op should know of how the prices and periods of `coop.toml` are read.
    ///
    /// # Errors
    /// As [`Office::draft_price_list`].
    pub fn draft_warnings(&self) -> Result<Vec<String>> {
        let of_prices = self.draft()?.classes.into_iter().flat_map(|class| class.warnings);
        let classes = self.draft_price_list()?.classes;
        Ok(of_prices.chain(classes.iter().flat_map(|class| class.periods.warnings(crate::now()))).collect())
    }

    /// Signs the next profile. With a new issuer, every member gets a new pass at its next question.
    ///
    /// # Errors
    /// When the key is not the root key, the draft is not allowed, or the number is not higher.
    pub async fn sign(&self, root: &SigningKey, draft: &Draft, signing: Signing) -> Result<Profile> {
        if PublicKey::from(root.verifying_key()) != self.root {
            let why = format!("this is not the co-op's root key, whose public key is {}", self.root);
            return Err(OfficeError::Invalid(Message::plain(why)));
        }
        let mut tx = self.begin_write().await?;
        let (last, network) = (tx.profile.number, tx.profile.network.clone());
        let number = signing.number.map_or(last + 1, u64::from);
        if number <= last {
            return Err(OfficeError::Invalid(Message::plain(format!(
                "number {number}: expected more than {last}"
            ))));
        }
        if signing.new_issuer {
            let secret = random::bytes()?;
            tx.issuer = Issuer::new(SigningKey::from_bytes(&secret), &network);
            let replace = sqlx::query("UPDATE office SET issuer_secret = ?, copied_at = NULL");
            replace.bind(&secret[..]).execute(&mut *tx.sql).await?;
            let void = sqlx::query("UPDATE member SET pass_at = NULL, credential_until = NULL");
            void.execute(&mut *tx.sql).await?;
        }
        let profile = draft.profile(number, network, tx.issuer.public(), signing.map);
        let refuse = |why| OfficeError::Draft { path: self.dir.join(DRAFT_FILE), why };
        let profile = profile.map_err(refuse)?;
        let zone =
            self.time_zone().ok().or_else(|| draft.time_zone.clone()).unwrap_or_else(time_zone::of_machine);
        let sealed =
            prices::seal(root, &profile, &draft.contact, &draft.price_list(&zone)).map_err(refuse)?;
        sqlx::query("UPDATE office SET profile = ?")
            .bind(store::json(&sealed)?)
            .execute(&mut *tx.sql)
            .await?;
        let detail = AuditDetail::Profile { number, has_new_issuer: signing.new_issuer };
        tx.log(crate::now(), Action::SignedProfile, Some(detail)).await?;
        tx.commit().await?;
        self.remember(&profile, &sealed);
        Ok(profile)
    }

    /// Gives a node of this process the co-op's rules, and the revocations of these news.
    ///
    /// # Errors
    /// When the node has ended, or its store fails.
    pub async fn inform(&self, node: &NodeHandle, news: &News) -> std::result::Result<(), NodeError> {
        let profile = self.profile();
        node.execute(self.price_list().command()).await?;
        node.execute(CoopCommand::Rules(profile.rules())).await?;
        node.execute(CoopCommand::CashStep(profile.currency, profile.cash_step)).await?;
        for Base64(revocation) in &news.revocations {
            node.execute(CoopCommand::Revocation(revocation[..].into())).await?;
        }
        Ok(())
    }

    /// A transaction that holds the write lock. One that took it later would fail at once if another process had it.
    pub(crate) async fn begin_write(&self) -> Result<OfficeTransaction> {
        self.begin_with("BEGIN IMMEDIATE").await
    }

    /// A transaction that only reads.
    pub(crate) async fn begin_read(&self) -> Result<OfficeTransaction> {
        self.begin_with("BEGIN").await
    }

    async fn begin_with(&self, begin: &'static str) -> Result<OfficeTransaction> {
        let tx =
            OfficeTransaction::of(self.pool.begin_with(begin).await?, &self.dir, Arc::clone(&self.actor))
                .await?;
        self.remember(&tx.profile, &tx.sealed);
        Ok(tx)
    }

    fn remember(&self, profile: &Profile, sealed: &Sealed<Profile>) {
        *self.latest.lock() = (profile.clone(), sealed.clone());
    }
}

impl fmt::Debug for Office {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Office").field("dir", &self.dir).finish_non_exhaustive()
    }
}
