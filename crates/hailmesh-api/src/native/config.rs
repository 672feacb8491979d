//! What a server is told at its start.

use std::net::SocketAddr;
use std::path::PathBuf;

use hailmesh_account::Fleet;
use hailmesh_node::config::RiderSettings;

use super::tls::PublicAddress;
use crate::auth::Token;

/// The configuration of a server.
#[derive(Debug)]
pub struct ApiConfig {
    /// The address to listen on; loopback only. The default is `127.0.0.1:0`. Port 0 means
    /// a port derived from the token, so that programs find the node again after a restart,
    /// or any free port if that one is in use.
    pub addr: SocketAddr,
    /// Further values of `Host` to accept, exactly as sent (`node.local:8080`).
    pub allow_hosts: Vec<String>,
    /// Further values of `Origin` to accept, exactly as sent (`http://node.local`).
    pub allow_origins: Vec<String>,
    /// The administrator's token.
    pub token: Token,
    /// Defaults for the fields of a rider's request.
    pub rider: RiderSettings,
    /// Where a map of the town may be; the first one counts.
    pub maps: Vec<PathBuf>,
    /// Where phones open the app, if they can.
    pub outside: Option<PublicAddress>,
    /// The fleet whose resources are served in place of the node's.
    pub fleet: Option<(Fleet, super::WorkbookWriter)>,
}

impl ApiConfig {
    /// Loopback, a free port, no further names.
    #[must_use]
    pub fn new(token: Token) -> Self {
        Self {
            addr: SocketAddr::from(([127, 0, 0, 1], 0)),
            allow_hosts: Vec::new(),
            allow_origins: Vec::new(),
            token,
            rider: RiderSettings::default(),
            maps: Vec::new(),
            outside: None,
            fleet: None,
        }
    }
}
