//! Why the service does not start.

use std::fmt;

use hailmesh_rt::fd_limit;
use libp2p::Multiaddr;

use crate::config::ConfigError;

/// Why the service did not start.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The configuration has a value that is not allowed.
    #[error(transparent)]
    Config(#[from] ConfigError),
    /// The service cannot listen on an address.
    #[error("cannot listen on {addr}: {reason}")]
    Listen {
        /// The address, as configured.
        addr: Multiaddr,
        /// The reason.
        reason: ListenReason,
    },
    /// The swarm cannot be built.
    #[error("cannot build the network: {0}")]
    Build(String),
}

/// Why the service cannot listen on an address.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ListenReason {
    /// Another process uses the port.
    InUse,
    /// No interface of this machine has the address.
    NotAvailable,
    /// The system does not allow it.
    NotPermitted,
    /// There is no transport for it.
    Unsupported,
    /// This process has too many open files.
    TooManyFiles,
    /// Another error, as the system reports it.
    Other(String),
}

impl fmt::Display for ListenReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::InUse => f.write_str("the port is in use; choose another, or 0 for any free one"),
            Self::NotAvailable => f.write_str("no interface of this machine has that address"),
            Self::NotPermitted => f.write_str("not permitted; ports below 1024 need a privilege"),
            Self::Unsupported => f.write_str("no transport for this address"),
            Self::TooManyFiles => write!(
                f,
                "too many open files ({} are allowed); raise the limit with `ulimit -n` before the start, or \
                 LimitNOFILE= of the service",
                fd_limit::limit().unwrap_or(u64::MAX)
            ),
            Self::Other(text) => f.write_str(text),
        }
    }
}
