//! The options of a node, and its start.

use std::collections::BTreeMap;
use std::marker::PhantomData;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use hailmesh_account::{Account, AccountSetup, Coop, MapFiles, Storage, folder, missing_prices};
use hailmesh_coop::Link;
use hailmesh_node::config::{SettingSource, Settings, from_keys};
use hailmesh_node::home::Home;
use hailmesh_node::keys::IdentityKey;
use hailmesh_node::{Node, NodeConfig, StartOptions};
use hailmesh_region::Region;
use hailmesh_types::{GeoPoint, Place, Role};
use tokio::task::AbortHandle;
use tokio_util::sync::CancellationToken;

use super::network::Kind;
use super::running::Running;
use super::{Error, Network};
use crate::joining::{self, OfficeClient};

const DEFAULT_TIMEOUT: Duration = Duration::from_mins(1);

/// A builder for a node, created by [`Driver::at`](crate::Driver::at) or [`Rider::at`](crate::Rider::at).
///
/// By default a node has a new identity, stores nothing, and estimates drives by the straight line.
#[must_use = "no node runs before `start`"]
pub struct Builder<Side>(pub(super) Options, PhantomData<Side>);

pub(super) struct Options {
    pub(super) role: Role,
    #[cfg(feature = "sim")]
    pub(super) place: GeoPoint,
    keys: BTreeMap<String, String>,
    pub(super) home: Option<PathBuf>,
    map: Option<PathBuf>,
    timeout: Duration,
    pub(super) start: StartOptions,
    #[cfg(feature = "sim")]
    pub(super) observer: Option<super::city::CallObserver>,
}

impl<Side> Builder<Side> {
    pub(super) fn new(role: Role, place: GeoPoint) -> Self {
        let keys = [(format!("{role}.at"), Place { point: place, sure: true }.to_string())].into();
        let options = Options {
            role,
            #[cfg(feature = "sim")]
            place,
            keys,
            home: None,
            map: None,
            timeout: DEFAULT_TIMEOUT,
            start: StartOptions::default(),
            #[cfg(feature = "sim")]
            observer: None,
        };
        Self(options, PhantomData)
    }

    /// Keeps the identity and a SQLite journal in this folder, so that rides survive a restart. The folder is created
    /// if needed, and serves one node at a time.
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

    /// Sets how long a call waits for the other side before it returns [`Error::Timeout`], if its documentation
    /// mentions this timeout. The default is 60 s, and `Duration::MAX` disables the timeout. A search ends by its
    /// trip's patience instead. The other calls that wait have no limit: wrap them in `tokio::time::timeout`.
    pub fn timeout(mut self, timeout: Duration) -> Self {
        self.0.timeout = timeout;
        self
    }

    /// Sets a field of [`Settings`] by its path, such as `set("driver.tariff.per_km", "1.20")` or
    /// `set("rider.name", "Ada")`. The node reads neither `config.toml` nor `HAILMESH_` variables.
    ///
    /// `start` refuses an unknown key, a bad value, a key that the [`Network`] decides, and the sections `api`,
    /// `app` and `log`. On [`Network::join`], it also refuses a driver without prices: set `currency`, `base`, `per_km`,
    /// `per_min` and `minimum` of `driver.tariff`, or else `driver.tariff.example`. Prices far from the usual ones,
    /// four of 0, and an unknown currency need `set("driver.tariff.sure", true)`.
    pub fn set(mut self, key: &str, value: impl ToString) -> Self {
        self.0.keys.insert(key.to_owned(), value.to_string());
        self
    }
}

impl Options {
    /// Whether the node starts without a position, as a fleet's car does.
    #[cfg(feature = "sim")]
    pub(super) fn lacks_position(&self) -> bool {
        !self.keys.contains_key(&format!("{}.at", self.role))
    }

    #[cfg(feature = "sim")]
    pub(super) fn forget_position(&mut self) {
        self.keys.remove(&format!("{}.at", self.role));
    }

    /// The future is boxed so that it is compiled here, and not in each program.
    pub(super) fn start(self, network: &Network) -> BoxFuture<'_, Result<Arc<Running>, Error>> {
        Box::pin(async move {
            let settings = self.settings(network).await?;
            let mut config = NodeConfig::ephemeral(Some(self.role), settings).map_err(Error::start)?;
            if let Some(file) = &self.map {
                Region::open(file).await.map_err(Error::invalid)?;
            }
            let needs_home =
                matches!(network.0, Kind::Coop(_)) || config.settings.store_url(None) != "memory";
            if needs_home && self.home.is_none() {
                return Err(Error::invalid("a node with a co-op or a store needs a home for its identity"));
            }
            #[cfg(feature = "sim")]
            if let Kind::City(world, owner) = &network.0 {
                return world.start(self, config, network, *owner).await;
            }
            hailmesh_rt::fd_limit::raise_limit();
            let setup = self.open_files(network, &mut config).await?;
            Ok(self.launch(config, setup, network).await?.0)
        })
    }

    /// Starts the node and its account. Also returns what aborts the node's task.
    pub(super) async fn launch(
        mut self,
        config: NodeConfig,
        mut setup: AccountSetup,
        network: &Network,
    ) -> Result<(Arc<Running>, AbortHandle), Error> {
        let periods = setup.read_periods(&config.settings.driver).await.map_err(Error::invalid)?;
        if let Some(periods) = periods {
            if network.is_real() {
                periods.check_zone().map_err(Error::Invalid)?;
            }
            periods.warnings.iter().for_each(|warning| tracing::warn!("{warning}"));
        }
        if setup.lacks_prices {
            return Err(Error::invalid(
                "a driver on a real network needs prices: set currency, base, per_km, per_min and minimum of \
                 driver.tariff, or set driver.tariff.example to true",
            ));
        }
        setup.prepare_start(&mut self.start);
        let settings = config.settings.clone();
        let is_local = matches!(network.0, Kind::Local(_));
        let starting = Node::start_with_options(config, self.start, move |net| {
            // A home may remember the peers of a real network.
            net.remembered.retain(|_| !is_local);
            // libp2p would count the memory of the whole application.
            net.limits.memory_bytes = None;
        });
        let (node, task) = starting.await.map_err(Error::start)?;
        let closing = CancellationToken::new();
        let account = Account::start(node, setup, closing.clone());
        let _alive = (closing.drop_guard(), network.clone());
        account.map().open().await;
        account.restore_coop().await;
        let orders = Arc::clone(account.orders().await);
        let (last_job, last_ask) = Default::default();
        let running = Running {
            account,
            settings,
            timeout: self.timeout,
            orders,
            last_job,
            last_ask,
            #[cfg(feature = "sim")]
            observer: self.observer,
            _alive,
        };
        Ok((Arc::new(running), task.abort_handle()))
    }

    async fn settings(&self, network: &Network) -> Result<Settings, Error> {
        let is_unused = |key: &str| ["api.", "app.", "log."].iter().any(|section| key.starts_with(section));
        if let Some(key) = self.keys.keys().find(|key| is_unused(key) || network.decides(key)) {
            return Err(Error::Invalid(format!("{key} cannot be set for an embedded node on this network")));
        }
        let mut settings = from_keys(&self.keys).map_err(Error::invalid)?.settings;
        settings.driver.tariff.example |= !network.is_real();
        network.configure(&mut settings.network).await?;
        Ok(settings)
    }

    /// Opens the home, and completes `config` from it and from the co-op.
    async fn open_files(&self, network: &Network, config: &mut NodeConfig) -> Result<AccountSetup, Error> {
        config.home = self.home.as_ref().map(Home::open).transpose().map_err(Error::start)?;
        let Some(home) = config.home.clone() else { return self.setup(None, None, None, config) };
        if self.map.is_none() {
            MapFiles::new(vec![home.map()]).check().await.map_err(Error::Invalid)?;
        }
        config.identity = IdentityKey::load_or_create(&home, None).map_err(Error::start)?;
        let coop = match &network.0 {
            Kind::Coop(link) => Some(join(link, &home, &config.identity).await?),
            _ => None,
        };
        let mut setup = self.setup(Some(folder(home.dir())), coop, Some(home.map()), config)?;
        if !matches!(network.0, Kind::Local(_)) {
            setup.transport = Some(Box::new(OfficeClient));
        }
        Ok(setup)
    }

    /// The account of a node with these documents. They may complete `config`.
    pub(super) fn setup(
        &self,
        documents: Option<Arc<dyn Storage>>,
        coop: Option<Coop>,
        map_of_home: Option<PathBuf>,
        config: &mut NodeConfig,
    ) -> Result<AccountSetup, Error> {
        let map = Arc::new(MapFiles::new(self.map.clone().or(map_of_home).into_iter().collect()));
        let is_set = |key: &str| self.keys.contains_key(key);
        let Some(documents) = documents else {
            let (mut setup, tariff) = (AccountSetup::default(), &config.settings.driver.tariff);
            tariff.new_tariff(&[]).map_err(Error::invalid)?;
            setup.lacks_prices = self.role == Role::Driver && !missing_prices(tariff, is_set).is_empty();
            setup.map = map;
            return Ok(setup);
        };
        let source = |key: &str| SettingSource::configured(is_set(key));
        hailmesh_account::check_documents(&documents).map_err(Error::Invalid)?;
        AccountSetup::read(config.role, documents, coop, map, &mut config.settings, source)
            .map_err(Error::Invalid)
    }
}

/// A home that has joined the co-op before also starts while the office is down.
async fn join(link: &Link, home: &Home, identity: &IdentityKey) -> Result<Coop, Error> {
    let joined = joining::join(link, home.dir(), |_| {}).await;
    let joined = joined.or_else(|error| joining::known(link, home.dir()).ok_or(Error::Coop(error.what)))?;
    Ok(Coop::new(joined, identity.signing_key().clone(), folder(home.dir()), Box::new(OfficeClient)))
}
