//! The errors of a node.

use hailmesh_market::RecoverError;
use hailmesh_market::codes::{Refusal, RefusalKind};

use crate::home_types::HomeError;
use crate::keys::KeyFileError;
use crate::settings::{ConfigError, ValueError};

/// Why a node has halted for good, and what to do.
pub(crate) const LOST_TEXT: &str = "the node has lost its journal";
pub(crate) const LOST_HINT: &str =
    "the node signs nothing more; stop it, put its journal and its home back, and start it again";

/// Why a running node has not done what a caller asked.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum NodeError {
    /// The marketplace refuses the action or the question.
    #[error(transparent)]
    Refused(#[from] Refusal),
    /// The node has ended.
    #[error("the node has ended")]
    Stopped,
    /// The store does not work, so the node decides nothing.
    #[error("the node decides nothing while the store does not work: {0}")]
    Store(String),
    /// The records of earlier rides cannot be read.
    #[error("the history of rides cannot be read: {0}")]
    History(String),
    /// The input is invalid.
    #[error("{0}")]
    BadInput(String),
}

impl NodeError {
    /// A failure of the store while it is read.
    pub(crate) fn of_store(error: hailmesh_store::Error) -> Self {
        match error {
            hailmesh_store::Error::Corrupt { .. } => Self::History(error.to_string()),
            error => Self::Store(error.to_string()),
        }
    }
}

/// Why a node does not start.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// A setting has a value that is not allowed.
    #[error(transparent)]
    Value(#[from] ValueError),
    /// The configuration cannot be read.
    #[error(transparent)]
    Config(#[from] ConfigError),
    /// The home cannot be used.
    #[error(transparent)]
    Home(#[from] HomeError),
    /// The key cannot be used.
    #[error(transparent)]
    Key(#[from] KeyFileError),
    /// The journal cannot be used.
    #[error(transparent)]
    Store(#[from] hailmesh_store::Error),
    /// The settings name another store than the one that has the home's journal. The text names the remedy.
    #[error("{0}")]
    OtherStore(String),
    /// The home's journal is missing, may be a copy, or cannot be moved. The text names the remedy.
    #[error("{0}")]
    Journal(String),
    /// The records of the journal contradict each other.
    #[error("the records of the journal contradict each other: {0}; the node has not changed the journal")]
    Recover(RecoverError),
    /// The network cannot start: a port is in use, or an address does not belong to this
    /// machine.
    #[error(transparent)]
    Network(#[from] hailmesh_net::Error),
    /// The marketplace refuses the driver's profile.
    #[error(transparent)]
    Refused(#[from] Refusal),
    /// The system gives no random numbers.
    #[error("no random numbers: {0}")]
    Random(String),
}

impl StartError {
    /// The exit code of the program: 6 already running, 7 bad
    /// configuration, 1 otherwise.
    #[must_use]
    pub fn exit_code(&self) -> u8 {
        use hailmesh_store::Error as Store;
        match self {
            Self::Home(HomeError::AlreadyRunning { .. }) | Self::Store(Store::InUse { .. }) => 6,
            Self::Value(_)
            | Self::Config(_)
            | Self::OtherStore(_)
            | Self::Store(Store::BadUrl { .. })
            | Self::Network(hailmesh_net::Error::Config(_))
            | Self::Home(HomeError::Loose { .. })
            | Self::Key(KeyFileError::Home(HomeError::Loose { .. })) => 7,
            Self::Refused(refusal) if refusal.kind() == RefusalKind::BadValue => 7,
            _ => 1,
        }
    }
}
