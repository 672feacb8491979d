//! The options of a node, and its start.

use std::collections::BTreeMap;
use std::marker::PhantomData;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use hailmesh_account::{Account, AccountSetup, Coop, MapFiles, folder};
use hailmesh_coop::Link;
use hailmesh_market::rules::NodeRules;
use hailmesh_node::config::Settings;
use hailmesh_node::home::Home;
use hailmesh_node::keys::IdentityKey;
use hailmesh_node::{Node, NodeConfig};
use hailmesh_region::Region;
use hailmesh_types::{GeoPoint, Place, Role};
use tokio_util::sync::CancellationToken;

use super::network::Kind;
use super::running::Running;
use super::{Error, Network};
use crate::joining::{self, OfficeClient};

const DEFAULT_TIMEOUT: Duration = Duration::from_secs(60);

/// The options of a node, from [`Driver::at`](crate::Driver::at) or [`Rider::at`](crate::Rider::at).
///
/// By default a node has a new identity, stores nothing, and estimates drives by the straight line.
#[must_use = "no node runs before `start`"]
pub struct Builder<Side>(pub(super) Options, PhantomData<Side>);

pub(super) struct Options {
    role: Role,
    keys: BTreeMap<String, String>,
    home: Option<PathBuf>,
    map: Option<PathBuf>,
    timeout: Duration,
    pub(super) rules: NodeRules,
}

impl<Side> Builder<Side> {
    pub(super) fn new(role: Role, place: GeoPoint) -> Self {
        let keys = [(format!("{role}.at"), Place { point: place, sure: true }.to_string())].into();
        let rules = NodeRules::default();
        Self(Options { role, keys, home: None, map: None, timeout: DEFAULT_TIMEOUT, rules }, PhantomData)
    }

    /// Keeps the identity and a SQLite journal in this folder, so that rides outlast a restart. The folder is
    /// created if needed, and serves one node at a time.
    pub fn home(mut self, dir: impl Into<PathBuf>) -> Self {
        self.0.home = Some(dir.into());
        self
    }

    /// Keeps the journal elsewhere: `sqlite:PATH`, or `postgres://…` with the feature `postgres`. A journal belongs
    /// to an identity, so the node needs a [home](Self::home) too.
    pub fn store(self, url: &str) -> Self {
        self.set("store.url", url)
    }

    /// Estimates drives and fares on the roads of a file from `hailmesh map import`. The default is `town.map` in
    /// the home, if it is there.
    pub fn map(mut self, file: impl Into<PathBuf>) -> Self {
        self.0.map = Some(file.into());
        self
    }

    /// How long a call waits for the other side before [`Error::Timeout`]: 60 s by default, and without end for
    /// `Duration::MAX`.
    pub fn timeout(mut self, timeout: Duration) -> Self {
        self.0.timeout = timeout;
        self
    }

    /// Sets a field of [`Settings`] by its path, such as `set("driver.tariff.per_km", "1.20")` or
    /// `set("rider.name", "Ada")`. The node reads neither `config.toml` nor `HAILMESH_` variables.
    ///
    /// `start` refuses an unknown key, a bad value, a key that the [`Network`] decides, and the sections `api`,
    /// `app` and `log`.
    pub fn set(mut self, key: &str, value: impl ToString) -> Self {
        self.0.keys.insert(key.to_owned(), value.to_string());
        self
    }
}

impl Options {
    /// The future is boxed so that it is compiled here, and not in each program.
    pub(super) fn start(self, network: &Network) -> BoxFuture<'_, Result<Arc<Running>, Error>> {
        Box::pin(async move {
            let settings = self.settings(network).await?;
            let mut config = NodeConfig::ephemeral(Some(self.role), settings).map_err(Error::start)?;
            hailmesh_rt::fd_limit::raise_limit();
            let setup = self.open_files(network, &mut config).await?;
            let (settings, is_local) = (config.settings.clone(), matches!(network.0, Kind::Local(_)));
            let starting = Node::start_with_rules(config, self.rules, move |net| {
                // A home may remember the peers of a real network.
                net.remembered.retain(|_| !is_local);
                // libp2p would count the memory of the whole application.
                net.limits.memory_bytes = None;
            });
            let closing = CancellationToken::new();
            let account = Account::start(starting.await.map_err(Error::start)?.0, setup, closing.clone());
            let _alive = (closing.drop_guard(), network.clone());
            account.map().open().await;
            account.restore_coop().await;
            Ok(Arc::new(Running { account, settings, timeout: self.timeout, _alive }))
        })
    }

    async fn settings(&self, network: &Network) -> Result<Settings, Error> {
        let is_unused = |key: &str| ["api.", "app.", "log."].iter().any(|section| key.starts_with(section));
        if let Some(key) = self.keys.keys().find(|key| is_unused(key) || network.decides(key)) {
            return Err(Error::Invalid(format!("{key} cannot be set for an embedded node on this network")));
        }
        let mut settings = hailmesh_node::config::from_keys(&self.keys).map_err(Error::invalid)?;
        network.configure(&mut settings.network).await?;
        Ok(settings)
    }

    /// Opens the map and the home, and completes `config` from the home and the co-op.
    async fn open_files(&self, network: &Network, config: &mut NodeConfig) -> Result<AccountSetup, Error> {
        if let Some(file) = &self.map {
            Region::open(file).await.map_err(Error::invalid)?;
        }
        config.home = self.home.as_ref().map(Home::open).transpose().map_err(Error::start)?;
        let file = self.map.clone().or_else(|| config.home.as_ref().map(Home::map));
        let map = Arc::new(MapFiles::new(file.into_iter().collect()));
        let Some(home) = &config.home else {
            if matches!(network.0, Kind::Coop(_)) || config.settings.store_url(None) != "memory" {
                return Err(Error::invalid("a node with a co-op or a store needs a home for its identity"));
            }
            let mut setup = AccountSetup::default();
            setup.map = map;
            return Ok(setup);
        };
        config.identity = IdentityKey::load_or_create(home, None).map_err(Error::start)?;
        let coop = match &network.0 {
            Kind::Coop(link) => Some(join(link, home, &config.identity).await?),
            _ => None,
        };
        let is_set = |key: &str| self.keys.contains_key(key);
        let setup =
            AccountSetup::read(config.role, folder(home.dir()), coop, map, &mut config.settings, is_set);
        let mut setup = setup.map_err(Error::Invalid)?;
        if !matches!(network.0, Kind::Local(_)) {
            setup.transport = Some(Box::new(OfficeClient));
        }
        Ok(setup)
    }
}

/// A home that has joined the co-op before also starts while the office is down.
async fn join(link: &Link, home: &Home, identity: &IdentityKey) -> Result<Coop, Error> {
    let joined = joining::join(link, home.dir(), |_| {}).await;
    let joined = joined.or_else(|error| joining::known(link, home.dir()).ok_or(Error::Coop(error.what)))?;
    Ok(Coop::new(joined, identity.signing_key().clone(), folder(home.dir()), Box::new(OfficeClient)))
}
