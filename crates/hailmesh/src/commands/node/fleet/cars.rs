//! Starts the cars of `hailmesh fleet`, each as `hailmesh driver` would in the car's own home.

use std::path::PathBuf;
use std::sync::Arc;

use futures::future::BoxFuture;
use hailmesh_account::{Account, CarHost, Joined, SharedMap, folder};
use hailmesh_market::Role;
use hailmesh_node::config::{Loaded, SettingSource, Settings};
use hailmesh_node::home::Home;
use hailmesh_node::keys::IdentityKey;
use hailmesh_node::{Node, NodeConfig, StartOptions};
use prometheus_client::registry::Registry;
use tokio_util::sync::CancellationToken;

use crate::commands::joined;
use crate::commands::node::setup;
use crate::fleet_home;

pub(super) struct Cars {
    /// The fleet's.
    pub(super) home: PathBuf,
    /// Those of every car, before its own offer.
    pub(super) settings: Settings,
    pub(super) loaded: Loaded,
    pub(super) joined: Option<Joined>,
    pub(super) map: Arc<SharedMap>,
}

impl CarHost for Cars {
    fn start<'a>(&'a self, car: &'a str, has_run: bool) -> BoxFuture<'a, Result<Account, String>> {
        Box::pin(async move {
            let dir = fleet_home::of_car(&self.home, car);
            if has_run && !dir.is_dir() {
                let remedy =
                    "bring it back, or make an empty folder there to begin anew without the car's rides";
                return Err(format!("its home {} is missing: {remedy}", dir.display()));
            }
            let home = Home::open(dir).map_err(|error| error.to_string())?;
            let identity = IdentityKey::load_or_create(&home, None).map_err(|error| error.to_string())?;
            let coop = self.joined.clone().map(|joined| joined::client(joined, &identity, &home));
            // A flag would count as new at every start.
            let source = |key: &str| SettingSource::configured(self.loaded.is_said(key));
            let (role, mut settings, map) =
                (Some(Role::Driver), self.settings.clone(), Arc::clone(&self.map));
            let (setup, _told_once) =
                setup::read(role, folder(home.dir()), coop, map, &mut settings, source).await?;
            let mut options = StartOptions::default();
            setup.prepare_start(&mut options);
            options.shares_connections = true;
            let config =
                NodeConfig { role, settings, home: Some(home), identity, registry: Registry::default() };
            // libp2p would count the memory of the whole fleet.
            let starting = Node::start_with_options(config, options, |net| net.limits.memory_bytes = None);
            let (node, _task) = starting.await.map_err(|error| error.to_string())?;
            let account = Account::start(node, setup, CancellationToken::new());
            // No fix may come before the car knows the roads and its co-op's rules.
            account.map().open().await;
            account.restore_coop().await;
            Ok(account)
        })
    }

    fn stored_cars(&self) -> Result<Vec<String>, String> {
        fleet_home::cars(&self.home).map_err(|error| format!("the cars in {}: {error}", self.home.display()))
    }
}
