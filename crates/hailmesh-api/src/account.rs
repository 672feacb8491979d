//! The stable way for programs to set up an account. Each item passes on to `hailmesh-account`, which may change.

use std::fmt::Debug;
use std::io;
use std::sync::Arc;

use futures::future::BoxFuture;
use hailmesh_account::{self as account, AccountSetup};
use hailmesh_coop::{Profile, Sealed};
use hailmesh_node::config::{DriverSettings, RiderSettings, SettingSource, Settings};
use hailmesh_node::market::DriverProfile;
use hailmesh_node::wire::SigningKey;
use hailmesh_types::PublicKey;
use serde_json::Value;
use tokio::sync::watch;

use crate::auth::Token;

/// What an API needs besides its node, on any platform.
#[derive(Debug)]
#[non_exhaustive]
pub struct Setup {
    /// The administrator's token.
    pub token: Token,
    /// The values of `Host` to accept.
    pub hosts: Vec<String>,
    /// The values of `Origin` to accept; the first is that of the app on this device.
    pub origins: Vec<String>,
    /// The origin of the app on other devices.
    pub public_origin: Option<String>,
    /// The driver's profile at the start.
    pub profile: Option<DriverProfile>,
    /// Where changes of the offer are saved.
    pub saved_offer: Option<SavedOffer>,
    /// Defaults for the fields of a ride request.
    pub rider: RiderSettings,
    /// Where sessions, time online and the user's details are saved.
    pub storage: Option<Arc<dyn Storage>>,
    /// The co-op that the node has joined.
    pub coop: Option<Arc<Coop>>,
}

impl Setup {
    /// For requests to one host, with nothing saved.
    #[must_use]
    pub fn new(token: Token, host: &str) -> Self {
        Self {
            token,
            hosts: vec![host.to_owned()],
            origins: Vec::new(),
            public_origin: None,
            profile: None,
            saved_offer: None,
            rider: RiderSettings::default(),
            storage: None,
            coop: None,
        }
    }
}

/// The setup of an account without a storage and a map.
pub(crate) fn account_setup(
    offer: Option<DriverProfile>,
    saved_offer: Option<SavedOffer>,
    coop: Option<Arc<Coop>>,
) -> AccountSetup {
    let mut setup = AccountSetup::default();
    setup.offer = offer;
    setup.saved_offer = saved_offer.map(|saved| saved.0);
    setup.coop = coop.map(|coop| Arc::clone(&coop.0));
    setup
}

/// Keeps bytes under names: the files of a home, or what a browser offers.
pub trait Storage: Debug + Send + Sync {
    /// The bytes under a name; none if there are none.
    ///
    /// # Errors
    /// When they cannot be read.
    fn read(&self, name: &str) -> io::Result<Option<Vec<u8>>>;

    /// Replaces the bytes under a name, wholly or not at all. Only the user may read them.
    ///
    /// # Errors
    /// When they are not stored.
    fn write(&self, name: &str, bytes: &[u8]) -> io::Result<()>;

    /// Where a name is, for messages.
    fn describe(&self, name: &str) -> String;
}

/// A storage as the account takes it.
pub(crate) fn account_storage(storage: Arc<dyn Storage>) -> Arc<dyn account::Storage> {
    Arc::new(Adapter(storage))
}

/// Gives a trait object of this crate the trait of the account.
#[derive(Debug)]
struct Adapter<T>(T);

impl account::Storage for Adapter<Arc<dyn Storage>> {
    fn read(&self, name: &str) -> io::Result<Option<Vec<u8>>> {
        self.0.read(name)
    }

    fn write(&self, name: &str, bytes: &[u8]) -> io::Result<()> {
        self.0.write(name, bytes)
    }

    fn describe(&self, name: &str) -> String {
        self.0.describe(name)
    }
}

/// The status and the body of an answer, or why none came.
pub type HttpAnswer = Result<(u16, Vec<u8>), String>;

/// How a platform makes a request.
pub trait Http: Debug + Send + Sync {
    /// `POST` with a body, `GET` without. It reads at most [`hailmesh_coop::ANSWER_BYTES_MAX`] bytes.
    fn call(&self, url: String, body: Option<String>) -> BoxFuture<'static, HttpAnswer>;

    /// Whether it is a browser, which dials other relays than a native node.
    fn is_browser(&self) -> bool;
}

impl account::OfficeTransport for Adapter<Box<dyn Http>> {
    fn call(&self, url: String, body: Option<String>) -> BoxFuture<'static, HttpAnswer> {
        self.0.call(url, body)
    }

    fn is_browser(&self) -> bool {
        self.0.is_browser()
    }
}

/// The co-op that a device has joined.
#[derive(Debug, Clone)]
pub struct Joined(account::Joined);

impl Joined {
    /// The name of the document.
    pub const FILE: &str = account::Joined::FILE;

    /// The co-op in a storage, if there is one.
    ///
    /// # Errors
    /// When the document is damaged: the node must not fall back to a network without rules.
    pub fn read(storage: Arc<dyn Storage>) -> Result<Option<Self>, String> {
        Ok(account::Joined::read(account_storage(storage))?.map(Self))
    }

    /// Joins the co-op of a root key with the profile that its site offers, in place of any other.
    ///
    /// # Errors
    /// Why the profile is refused or not stored; the storage is as before then.
    pub fn join(
        storage: Arc<dyn Storage>,
        root: &PublicKey,
        offered: Sealed<Profile>,
    ) -> Result<Self, String> {
        account::Joined::join(account_storage(storage), root, offered).map(Self)
    }

    /// The co-op's profile.
    #[must_use]
    pub const fn profile(&self) -> &Profile {
        self.0.profile()
    }

    /// The profile as it was signed; the signer is the root key.
    #[must_use]
    pub const fn sealed(&self) -> &Sealed<Profile> {
        self.0.sealed()
    }
}

/// Sets network and issuers by a profile, and what `is_set` does not name of a driver's class and prices.
pub fn apply_profile(profile: &Profile, settings: &mut Settings, is_set: impl Fn(&str) -> bool) {
    account::apply_profile(profile, settings, is_set);
}

/// What a node needs to follow its co-op.
#[derive(Debug)]
pub struct Coop(Arc<account::Coop>);

impl Coop {
    /// For the node of this identity, whose own documents are in `storage`.
    #[must_use]
    pub fn new(joined: Joined, identity: SigningKey, storage: Arc<dyn Storage>, http: Box<dyn Http>) -> Self {
        Self(Arc::new(account::Coop::new(
            joined.0,
            identity,
            account_storage(storage),
            Box::new(Adapter(http)),
        )))
    }

    /// The newest profile.
    #[must_use]
    pub fn profile(&self) -> Profile {
        self.0.profile()
    }

    /// The newest profile as it was signed, and each later one.
    #[must_use]
    pub fn watch(&self) -> watch::Receiver<Sealed<Profile>> {
        self.0.watch()
    }

    /// Whether this driver has ever been approved by this co-op.
    #[must_use]
    pub fn has_pass(&self) -> bool {
        self.0.has_pass()
    }
}

/// The last offer of a driver.
#[derive(Debug)]
pub struct SavedOffer(pub(crate) account::SavedOffer);

impl SavedOffer {
    /// Reads the last offer, if there is one, and applies it to the settings. `is_set` tells whether the
    /// configuration names a key, such as `driver.seats`.
    ///
    /// # Errors
    /// The error in the document or the settings, with what to do.
    pub fn read(
        storage: Arc<dyn Storage>,
        settings: &mut DriverSettings,
        is_set: impl Fn(&str) -> bool,
    ) -> Result<Self, String> {
        account::SavedOffer::read(account_storage(storage), settings, |key| {
            SettingSource::configured(is_set(key))
        })
        .map(Self)
    }

    /// The keys of the configuration whose values come from the last offer, and these values.
    #[must_use]
    pub fn changed(&self) -> &[(String, Value)] {
        self.0.changed()
    }
}
