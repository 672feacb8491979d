//! Why a server does not start.

use std::io;
use std::net::SocketAddr;

/// Why a server does not start.
#[derive(Debug, thiserror::Error)]
pub enum ServeError {
    /// The address can be reached from other machines.
    #[error(
        "api address {0}: expected a loopback address such as 127.0.0.1:0; other machines need TLS: set \
         app.url, app.cert and app.key"
    )]
    NotLoopback(SocketAddr),
    /// The address for phones, or its certificate, cannot be used.
    #[error("the app on phones: {0}")]
    Outside(String),
    /// The server cannot listen on the address.
    #[error("api address {addr}: {source}")]
    Bind {
        /// The address.
        addr: SocketAddr,
        /// The error of the system.
        source: io::Error,
    },
}
