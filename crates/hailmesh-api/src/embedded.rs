//! The API without a socket, for a program that calls it in its own process.

use std::sync::{Arc, OnceLock};

use axum::Router;
use hailmesh_account::Account;
use hailmesh_node::NodeHandle;
use hailmesh_node::config::RiderSettings;
use hailmesh_region::Region;
use tokio_util::sync::CancellationToken;

use crate::account::{Setup, account_setup, account_storage};
use crate::app::{App, AppConfig};
use crate::auth::Token;
use crate::router::router;

/// The resources of a node, without the files of the web app.
pub struct Embedded {
    app: App,
    router: Router,
    map: Arc<OnceLock<Region>>,
}

impl Embedded {
    /// Event streams and background tasks end with `closing`.
    #[must_use]
    pub fn start(node: NodeHandle, setup: Setup, map: Option<Region>, closing: CancellationToken) -> Self {
        let map = Arc::new(map.map(OnceLock::from).unwrap_or_default());
        let Setup { token, hosts, origins, public_origin, profile, saved_offer, rider, storage, coop } =
            setup;
        let mut setup = account_setup(profile, saved_offer, coop);
        setup.storage = storage.map(account_storage);
        setup.map = Arc::<OnceLock<Region>>::clone(&map);
        let config = AppConfig { token, hosts, origins, public_origin, rider, importer: None };
        Self::of(App::new(Account::start(node, setup, closing), config), map)
    }

    /// For requests to one host, over a running account.
    #[must_use]
    pub fn new(account: Account, token: Token, host: &str, rider: RiderSettings) -> Self {
        let hosts = vec![host.to_owned()];
        let config =
            AppConfig { token, hosts, origins: Vec::new(), public_origin: None, rider, importer: None };
        Self::of(App::new(account, config), Arc::default())
    }

    fn of(app: App, map: Arc<OnceLock<Region>>) -> Self {
        Self { router: router(app.clone(), Router::new()), app, map }
    }

    /// Gives a node that has no map one, and returns when it routes by it.
    pub async fn add_map(&self, map: Region) {
        self.map.get_or_init(|| map);
        self.app.account.map().open().await;
    }

    /// The service that answers requests.
    pub fn router(&self) -> Router {
        self.router.clone()
    }

    /// Accepts only this administrator's token and those derived from it from now on. Returns whether the token
    /// is new.
    pub fn replace_token(&self, token: Token) -> bool {
        self.app.replace_token(token)
    }
}

impl std::fmt::Debug for Embedded {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Embedded").finish_non_exhaustive()
    }
}
