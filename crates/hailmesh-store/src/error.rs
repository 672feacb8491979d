//! The errors of a store.

/// Why a store has not done its work. The messages name the store but never a secret.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// Another process, or another store of this process, uses it (P17.4).
    #[error("{what} is in use by another node: only one may run per home and identity")]
    InUse {
        /// The store.
        what: String,
    },
    /// The content is not a valid journal. The store has not changed it.
    #[error("{what} is damaged and was not used: {detail}")]
    Corrupt {
        /// The store.
        what: String,
        /// The damage.
        detail: String,
    },
    /// A journal that must exist is not there, or has gone while it was open. The store has created nothing.
    #[error("{what} is missing")]
    Missing {
        /// The store.
        what: String,
    },
    /// A newer version of Hailmesh wrote it.
    #[error("{what} was written by a newer version (schema {found}; this version knows up to {known})")]
    Newer {
        /// The store.
        what: String,
        /// Version of its schema.
        found: i64,
        /// Newest version this program knows.
        known: i64,
    },
    /// It belongs to another identity key.
    #[error("{what} belongs to the identity {stored}…, not to {given}…")]
    OtherIdentity {
        /// The store.
        what: String,
        /// First digits of the identity it was made for.
        stored: String,
        /// First digits of the identity it was opened for.
        given: String,
    },
    /// An error of the system: disk full, no permission, connection lost.
    #[error("{what} is not available: {detail}")]
    Unavailable {
        /// The store.
        what: String,
        /// The error of the system.
        detail: String,
    },
    /// The records contradict the stored ones; none of them was stored.
    #[error("refused by the journal: {what}")]
    Conflict {
        /// The record, and the rule that it breaks.
        what: String,
    },
    /// The text is not the address of a store.
    #[error("store {value:?}: {detail}")]
    BadUrl {
        /// The address, without its password.
        value: String,
        /// The error in it.
        detail: String,
    },
}

impl Error {
    pub(crate) fn conflict(what: impl Into<String>) -> Self {
        Self::Conflict { what: what.into() }
    }

    /// The refusal of [`Store::copy_to`](crate::Store::copy_to) by a journal that is no SQLite file.
    pub(crate) fn no_copy(what: &str) -> Self {
        Self::Unavailable {
            what: format!("a copy of {what}"),
            detail: "only a journal in SQLite can be copied to a file".to_owned(),
        }
    }

    /// Names the record that caused a conflict.
    pub(crate) fn about(self, record: impl FnOnce() -> String) -> Self {
        match self {
            Self::Conflict { what } => Self::Conflict { what: format!("{}: {what}", record()) },
            other => other,
        }
    }
}
