//! The native names under which programs set up an account. Each passes on to `hailmesh-account`.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use futures::future::BoxFuture;
use hailmesh_account::{self as account, Account, MapFiles};
use hailmesh_node::NodeHandle;
use hailmesh_node::config::{DriverSettings, SettingSource};
use tokio_util::sync::CancellationToken;

use super::config::ApiConfig;
use super::error::ServeError;
use super::server::Server;
use crate::account::{Coop, SavedOffer, Storage, account_setup};

/// Serves the API of `node`, which may have joined a co-op.
///
/// # Errors
/// When the address is not a loopback address or cannot be bound.
pub fn serve(
    node: NodeHandle,
    mut config: ApiConfig,
    coop: Option<Arc<Coop>>,
) -> BoxFuture<'static, Result<Server, ServeError>> {
    Box::pin(async move {
        let mut setup = account_setup(config.profile.take(), config.kept.take(), coop);
        setup.storage = config.home.take().map(|home| account::folder(home.dir()));
        setup.map = Arc::new(MapFiles::new(config.maps.clone()));
        let closing = CancellationToken::new();
        let server = Server::start(Account::start(node, setup, closing.clone()), config).await;
        server.inspect_err(|_| closing.cancel())
    })
}

/// The storage whose documents are the files of a folder.
#[must_use]
pub fn folder(path: &Path) -> Arc<dyn Storage> {
    Arc::new(Folder(account::folder(path)))
}

#[derive(Debug)]
struct Folder(Arc<dyn account::Storage>);

impl Storage for Folder {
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

impl SavedOffer {
    /// [`SavedOffer::read`] from a file.
    ///
    /// # Errors
    /// The error in the file or the settings, with what to do.
    pub fn open(
        path: PathBuf,
        settings: &mut DriverSettings,
        is_set: impl Fn(&str) -> bool,
    ) -> Result<Self, String> {
        account::SavedOffer::open(&path, settings, |key| SettingSource::configured(is_set(key))).map(Self)
    }
}
