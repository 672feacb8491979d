//! The API without a socket, for a program that calls it in its own process.

use axum::Router;
use hailmesh_account::Account;
use hailmesh_node::config::RiderSettings;

use crate::app::{App, AppConfig};
use crate::auth::Token;
use crate::router::router;

/// The resources of a node, without the files of the web app.
pub struct Embedded {
    pub(crate) app: App,
    router: Router,
}

impl Embedded {
    /// For requests to one host, over a running account.
    #[must_use]
    pub fn new(account: Account, token: Token, host: &str, rider: RiderSettings) -> Self {
        Self::of(account, token, host, Vec::new(), rider)
    }

    /// For a host whose own pages call it from a browser, over plain HTTP.
    #[must_use]
    pub fn for_pages(account: Account, token: Token, host: &str) -> Self {
        Self::of(account, token, host, vec![format!("http://{host}")], RiderSettings::default())
    }

    fn of(account: Account, token: Token, host: &str, origins: Vec<String>, rider: RiderSettings) -> Self {
        let hosts = vec![host.to_owned()];
        let app = App::new(
            account,
            AppConfig { token, hosts, origins, public_origin: None, rider, importer: None },
        );
        Self { router: router(app.clone(), Router::new()), app }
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
