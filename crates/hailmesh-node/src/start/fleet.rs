//! Starts the nodes of a fleet, which share one journal, one gossip and one port.

use std::sync::Arc;

use futures::future::BoxFuture;
use hailmesh_market::Role;
use hailmesh_net as net;
use hailmesh_store::Store;
use hailmesh_store::fleet::FLEET_NODE;
use prometheus_client::registry::Registry;

use super::{InFleet, Marks, Member, Node, NodeConfig, StartOptions, network_config, open_store};
use crate::engine::fleet::{Berth, Directory, Post};
use crate::error::StartError;
use crate::feed_id::with_new_feed_id;
use crate::handle::NodeHandle;
use crate::home_types::Losses;
use crate::keys::{IdentityKey, peer_of};
use crate::platform::home::Home;
use crate::settings::Settings;
use crate::status::metrics::Metrics;

/// A home's one journal, opened by the rules of a driver's. The caller holds the home's lock.
#[derive(Debug)]
#[non_exhaustive]
pub struct FleetJournal {
    /// The journal.
    pub store: Store,
    /// Whether it is not that of the last run, so that its keys must sign nothing more (P11.8).
    pub is_lost: bool,
    /// What the home knows it to lack.
    pub losses: Losses,
}

impl FleetJournal {
    /// Opens a journal, and leaves its start mark as it is.
    ///
    /// # Errors
    /// As [`Node::start`].
    pub async fn open(settings: &Settings, home: &Home, identity: &IdentityKey) -> Result<Self, StartError> {
        let (store, losses) = open_store(Some(Role::Driver), settings, Some(home), identity).await?;
        let is_lost = Marks::compare(Some(home), &store).await?.is_some_and(|marks| marks.lost);
        Ok(Self { store, is_lost, losses })
    }

    /// Marks the start of a run. A lost journal first gets a new id for its feed, by which each car learns of the loss.
    ///
    /// # Errors
    /// When the journal or the home cannot be written.
    pub async fn begin_run(self, home: &Home) -> Result<Store, StartError> {
        if self.is_lost {
            tracing::warn!(
                "the fleet's journal is not that of the last run: its cars give up their keys and their open rides"
            );
            self.store.append_with_orders(&[], with_new_feed_id(&self.store).await?.as_slice()).await?;
        }
        if let Some(marks) = Marks::compare(Some(home), &self.store).await? {
            marks.write(&self.store).await?;
        }
        Ok(self.store)
    }
}

/// A fleet's own node, a relay, which starts the cars. Cloning shares it.
#[derive(Clone)]
pub struct FleetNode(pub(super) Arc<Shared>);

pub(super) struct Shared {
    node: NodeHandle,
    pub(super) berth: Arc<Berth>,
    /// The counters of all cars.
    pub(super) metrics: Metrics,
    pub(super) is_on_new_host: bool,
}

impl FleetNode {
    /// Starts the node on the fleet's journal. `has_port` says by the node's addresses whether riders can reach them;
    /// otherwise each car keeps its own reservations at relays.
    ///
    /// # Errors
    /// As [`Node::start`].
    pub fn start(
        config: NodeConfig,
        journal: &Store,
        has_port: impl FnOnce(&[net::Multiaddr]) -> bool + Send + 'static,
    ) -> BoxFuture<'static, Result<Self, StartError>> {
        let store = journal.part(FLEET_NODE).unwrap_or_else(Store::memory);
        Box::pin(async move {
            let is_on_new_host = config.home.as_ref().map(Home::is_on_new_host).transpose()? == Some(true);
            if is_on_new_host {
                tracing::warn!(
                    "this home comes from another host: no car is offered for two refresh periods (P11.9)"
                );
            }
            let of_driver = network_config(Some(Role::Driver), &config.settings, &Store::memory()).await?;
            let directory = Arc::new(Directory::default());
            let fleet = Some(InFleet { store: store.clone(), member: Member::Node(Arc::clone(&directory)) });
            let options = StartOptions { fleet, ..StartOptions::default() };
            // libp2p would count the memory of the whole fleet.
            let (node, _task) =
                Node::start_with_options(config, options, |net| net.limits.memory_bytes = None).await?;
            let addresses: Vec<_> =
                node.net().addresses().into_iter().filter_map(|it| it.try_into().ok()).collect();
            let has_port = has_port(&addresses);
            let bootstrap = of_driver.bootstrap.clone();
            let config = Arc::new(net::Config {
                fleet: Some(Berth::role_of_cars(&directory, has_port)),
                bootstrap: if has_port { Vec::new() } else { bootstrap.clone() },
                listen: Vec::new(),
                external: Vec::new(),
                mdns: false,
                limits: net::Limits { memory_bytes: None, ..of_driver.limits },
                ..of_driver.saving()
            });
            let fleet = Some(net::FleetRole::CarAtRelays);
            let at_relays = Arc::new(net::Config { fleet, bootstrap, ..(*config).clone() });
            let parts = node.ask_engine(|engine| {
                engine.update_uplink();
                (engine.link.current().clone(), engine.metrics.clone(), peer_of(&engine.link.seed))
            });
            let (current, metrics, key) =
                parts.await.map_err(|error| StartError::Journal(error.to_string()))?;
            let post = Post::new(node.requests.downgrade());
            let berth = Berth {
                directory: Arc::clone(&directory),
                node: node.requests.clone(),
                current,
                post: post.clone(),
                config,
                at_relays,
                key,
            };
            let mut closed = node.shared.closed.clone();
            hailmesh_rt::spawn(async move {
                tokio::select! {
                    () = post.sweep(&directory, &store) => {}
                    _ = closed.wait_for(|is_closed| *is_closed) => {}
                }
            });
            Ok(Self(Arc::new(Shared { node, berth: Arc::new(berth), metrics, is_on_new_host })))
        })
    }

    /// The node.
    #[must_use]
    pub fn node(&self) -> &NodeHandle {
        &self.0.node
    }

    /// Whether riders reach the cars at this node's port.
    #[must_use]
    pub fn has_port(&self) -> bool {
        matches!(self.0.berth.config.fleet, Some(net::FleetRole::CarAtPort))
    }

    /// Starts a driver's node on its part of the journal. With `is_lost` it gives up its keys and its open rides.
    ///
    /// # Errors
    /// As [`Node::start`].
    pub async fn start_car(
        &self,
        name: &str,
        (store, is_lost): (Store, bool),
        settings: Settings,
        identity: IdentityKey,
        mut options: StartOptions,
    ) -> Result<NodeHandle, StartError> {
        let member = Member::Car { name: name.to_owned(), fleet: self.clone(), is_lost };
        options.fleet = Some(InFleet { store, member });
        let config = NodeConfig {
            role: Some(Role::Driver),
            settings,
            home: None,
            identity,
            registry: Registry::default(),
        };
        Ok(Node::start_with_options(config, options, |_| {}).await?.0)
    }
}

impl std::fmt::Debug for FleetNode {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("FleetNode")
    }
}
