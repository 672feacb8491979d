//! Starts the cars of `hailmesh fleet`, each with the setup of `hailmesh driver`.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures::future::BoxFuture;
use hailmesh_account::{Account, CARS_MAX, COSTLY_CARS_MAX, CarData, CarHost, Joined, SharedMap};
use hailmesh_market::Role;
use hailmesh_node::config::{Loaded, SettingSource, Settings};
use hailmesh_node::{FleetNode, StartOptions};
use parking_lot::Mutex;
use tokio_util::sync::CancellationToken;

use crate::commands::joined;
use crate::commands::node::setup;

pub(super) struct Cars {
    pub(super) fleet: FleetNode,
    /// Those of every car, before its own offer.
    pub(super) settings: Settings,
    pub(super) loaded: Loaded,
    /// What `loaded` has said of each key. It merges all its layers for every question.
    pub(super) said: Mutex<BTreeMap<String, bool>>,
    pub(super) joined: Option<Joined>,
    pub(super) map: Arc<SharedMap>,
    /// Whether each offer needs a proof of work.
    pub(super) owes_proofs: bool,
}

impl Cars {
    fn is_said(&self, key: &str) -> bool {
        *self.said.lock().entry(key.to_owned()).or_insert_with(|| self.loaded.is_said(key))
    }
}

impl CarHost for Cars {
    fn start<'a>(&'a self, car: CarData<'a>) -> BoxFuture<'a, Result<Account, String>> {
        Box::pin(async move {
            let CarData { name, identity, documents, journal } = car;
            let coop = self
                .joined
                .clone()
                .map(|joined| joined::client_with(joined, &identity, Arc::clone(&documents)));
            // A flag would count as new at every start.
            let source = |key: &str| SettingSource::configured(self.is_said(key));
            let (mut settings, map) = (self.settings.clone(), Arc::clone(&self.map));
            let (setup, _told_once) =
                setup::read(Some(Role::Driver), documents, coop, map, &mut settings, source).await?;
            let mut options = StartOptions::default();
            setup.prepare_start(&mut options);
            let node = self.fleet.start_car(name, journal, settings, identity, options).await;
            let account =
                Account::start(node.map_err(|error| error.to_string())?, setup, CancellationToken::new());
            // No fix may come before the car knows the roads and its co-op's rules.
            account.map().open().await;
            account.restore_coop().await;
            Ok(account)
        })
    }

    fn cars_max(&self) -> (usize, &'static str) {
        if self.owes_proofs {
            (COSTLY_CARS_MAX, "more would need a co-op's credentials, or a network without proofs of work")
        } else if self.fleet.has_port() {
            (CARS_MAX, "use a retired car's name again")
        } else {
            (COSTLY_CARS_MAX, "more would need a public port, with --listen or --external")
        }
    }
}
