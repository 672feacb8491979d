//! The second node of `hailmesh coop serve`: the rider that has the rides of the desk. The relay runs without it.

use std::fmt::Display;
use std::net::Ipv4Addr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::Request;
use axum::http::{StatusCode, header};
use axum::middleware::map_request;
use hailmesh_account::{Account, AccountSetup, MapFiles};
use hailmesh_api::{Embedded, Scope, Token, Tokens};
use hailmesh_market::Role;
use hailmesh_node::config::{RiderSettings, Settings, StoreSettings};
use hailmesh_node::home::{Existing, Home, write_private};
use hailmesh_node::keys::IdentityKey;
use hailmesh_node::{Node, NodeConfig, NodeError, NodeHandle};
use hailmesh_office::DeskService;
use prometheus_client::registry::Registry;
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;

use super::{remove_api_file, write_api_file};
use crate::office_client::OwnSite;

/// How soon a node that has failed is started again.
const RESTART_DELAY: Duration = Duration::from_secs(3);

pub(super) struct DeskLaunch {
    pub(super) desk: Arc<DeskService>,
    pub(super) relay: NodeHandle,
    /// Those of the relay.
    pub(super) settings: Settings,
    pub(super) home: PathBuf,
}

struct DeskNode {
    account: Account,
    home: Home,
    task: hailmesh_rt::JoinHandle<Result<(), NodeError>>,
}

impl DeskLaunch {
    /// Tries once to start the node, and then keeps it running. Awaiting the result stops it.
    pub(super) async fn start(self) -> impl Future<Output = ()> {
        self.desk.set_relay(self.relay.clone());
        let (stop, mut started) = (CancellationToken::new(), self.try_node().await);
        let (stopped, desk) = (stop.clone(), Arc::clone(&self.desk));
        let steps = tokio::spawn(async move { desk.run().await });
        let supervisor = tokio::spawn(async move {
            loop {
                if let Some(DeskNode { account, home, task }) = started {
                    stopped.run_until_cancelled(task).await;
                    self.desk.set_node(Err("its node has ended".to_owned()));
                    remove_api_file(&home);
                    account.closing().cancel();
                    account.node().shutdown().await;
                }
                if stopped.run_until_cancelled(tokio::time::sleep(RESTART_DELAY)).await.is_none() {
                    return;
                }
                started = self.try_node().await;
            }
        });
        async move {
            // The desk must not take the end of its node for that of a search.
            steps.abort();
            let _aborted = steps.await;
            stop.cancel();
            let _ended = supervisor.await;
        }
    }

    async fn try_node(&self) -> Option<DeskNode> {
        let started = self.start_node().await;
        self.desk.set_node(started.as_ref().map(|node| node.account.clone()).map_err(String::clone));
        started.ok()
    }

    async fn start_node(&self) -> Result<DeskNode, String> {
        let home = Home::open(&self.home).map_err(text)?;
        let config = NodeConfig {
            role: Some(Role::Rider),
            settings: self.node_settings().await?,
            identity: IdentityKey::load_or_create(&home, None).map_err(text)?,
            home: Some(home.clone()),
            registry: Registry::default(),
        };
        let (node, task) = Node::start(config).await.map_err(text)?;
        self.relay.exempt_desk(node.peer_id()).await.map_err(text)?;
        let mut setup = AccountSetup::default();
        setup.map = Arc::new(MapFiles::new(self.settings.app.map.iter().map(PathBuf::from).collect()));
        setup.transport = Some(Box::new(OwnSite(self.desk.site().clone())));
        let account = Account::start(node, setup, CancellationToken::new());
        if self.settings.api.enabled
            && let Err(error) = self.serve_terminal(&account, &home).await
        {
            tracing::warn!(error, "`hailmesh coop desk` cannot reach the desk until the next start");
        }
        Ok(DeskNode { account, home, task })
    }

    /// The node opens no port. It dials the relay on this machine, and drivers reach it through that.
    async fn node_settings(&self) -> Result<Settings, String> {
        let nearest = nearest_address(&self.relay).await.ok_or("the relay listens on no address")?;
        let mut settings = Settings {
            store: StoreSettings::default(),
            rider: RiderSettings {
                allow_next_ride: self.settings.rider.allow_next_ride,
                ..RiderSettings::default()
            },
            ..self.settings.clone()
        };
        let network = &mut settings.network;
        (network.listen, network.external, network.mdns) = (Vec::new(), Vec::new(), false);
        network.bootstrap = vec![nearest];
        Ok(settings)
    }

    /// Serves the node's API on loopback, and under `/desk` what clerks do.
    async fn serve_terminal(&self, account: &Account, home: &Home) -> Result<(), String> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.map_err(text)?;
        let (host, token) =
            (listener.local_addr().map_err(text)?.to_string(), Token::random().map_err(text)?);
        write_private(&home.api_token(), token.expose().as_bytes(), Existing::Replace).map_err(text)?;
        write_api_file(account.node(), home, format!("http://{host}"))
            .await
            .map_err(|failure| failure.message)?;
        let tokens = Tokens::from_admin(&token);
        let guard = map_request(move |request: Request| {
            let said = request.headers().get(header::AUTHORIZATION).and_then(|value| value.to_str().ok());
            let scope = said.and_then(|said| tokens.scope_of(said.strip_prefix("Bearer ")?));
            std::future::ready(if scope == Some(Scope::Admin) {
                Ok(request)
            } else {
                Err(StatusCode::UNAUTHORIZED)
            })
        });
        let api = Embedded::new(account.clone(), token, &host, RiderSettings::default()).router();
        let server = axum::serve(listener, api.nest("/desk", self.desk.clerk_routes().route_layer(guard)));
        tokio::spawn(account.closing().clone().run_until_cancelled_owned(server.into_future()));
        Ok(())
    }
}

/// Where another node of this process dials a node best.
pub(super) async fn nearest_address(node: &NodeHandle) -> Option<String> {
    node.status().await.ok()?.listen.iter().map(ToString::to_string).max_by_key(|address| {
        (address.starts_with("/ip4/127.") || address.starts_with("/ip6/::1/"), address.contains("/tcp/"))
    })
}

fn text(error: impl Display) -> String {
    error.to_string()
}
