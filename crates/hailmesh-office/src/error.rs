//! Why the office cannot do something.

use std::fmt::Display;
use std::io;
use std::path::{Path, PathBuf};

use hailmesh_coop::FieldError;
use hailmesh_coop::booking::BookingRefusal;
use hailmesh_terminal::exit::{Exit, Failure};
use hailmesh_types::Message;

/// Why the office cannot do something. Nothing has changed then. A page translates a [`Message`] by its code.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum OfficeError {
    /// A value is not allowed.
    #[error("{0}")]
    Invalid(Message),
    /// There is no such application, member or complaint.
    #[error("{0}")]
    Unknown(Message),
    /// The present state does not allow it.
    #[error("{0}")]
    Conflict(Message),
    /// A bound is reached; it may work later.
    #[error("{0}")]
    Full(Message),
    /// The folder holds no office.
    #[error("there is no co-op in {}", .0.display())]
    Missing(PathBuf),
    /// `coop.toml` cannot be used.
    #[error("{}: {why}", path.display())]
    Draft {
        /// The file.
        path: PathBuf,
        /// What is wrong in it.
        why: String,
    },
    /// A later release has migrated the store.
    #[error("{} was written by a newer release of Hailmesh: run that release, or restore a backup", .0.display())]
    Newer(PathBuf),
    /// The files in this home are not those that the office has last changed.
    #[error(
        "this office is a copy, or was moved, so it may lack later bookings and revocations. If it was moved, and its \
         original has not run since, run `hailmesh store adopt --home {home}`. If it is a restored copy, run \
         `hailmesh store forget --home {home}`: it then goes on as after the restore of a backup",
        home = .0.display()
    )]
    Copied(PathBuf),
    /// The store in this home lacks changes that the office has made.
    #[error(
        "office.sqlite is older than the office's last change, so it lacks later bookings or revocations. Put the newest \
         file back. If that is lost for good, run `hailmesh store forget --home {}`: the office then goes on as after the \
         restore of a backup",
        .0.display()
    )]
    Older(PathBuf),
    /// A file, the store or the system has failed.
    #[error("{0}")]
    Machine(String),
}

impl From<OfficeError> for Failure {
    fn from(error: OfficeError) -> Self {
        match error {
            OfficeError::Invalid(_) => Self::usage(error),
            OfficeError::Draft { .. } => Self::new(Exit::BadConfig, error),
            _ => Self::failed(error),
        }
    }
}

impl OfficeError {
    pub(crate) fn invalid(why: impl Into<Message>) -> Self {
        Self::Invalid(why.into())
    }

    pub(crate) fn unknown(why: impl Into<Message>) -> Self {
        Self::Unknown(why.into())
    }

    pub(crate) fn conflict(why: impl Into<Message>) -> Self {
        Self::Conflict(why.into())
    }

    pub(crate) fn io(path: &Path) -> impl FnOnce(io::Error) -> Self {
        move |error| Self::Machine(format!("{}: {error}", path.display()))
    }

    pub(crate) fn node(error: impl Display) -> Self {
        Self::Machine(format!("the desk's node: {error}"))
    }

    pub(crate) fn damaged(what: impl Display) -> Self {
        Self::Machine(format!("the office's store is damaged ({what}): restore a backup"))
    }
}

impl From<FieldError> for OfficeError {
    fn from(error: FieldError) -> Self {
        Self::invalid(error)
    }
}

impl From<BookingRefusal> for OfficeError {
    fn from(why: BookingRefusal) -> Self {
        match why {
            BookingRefusal::Unknown => Self::unknown(why),
            BookingRefusal::Over | BookingRefusal::Open | BookingRefusal::NoNewQuote => Self::conflict(why),
            _ => Self::invalid(why),
        }
    }
}

impl From<sqlx::Error> for OfficeError {
    fn from(error: sqlx::Error) -> Self {
        Self::Machine(format!("the office's store: {error}"))
    }
}

impl From<hailmesh_node::home::HomeError> for OfficeError {
    fn from(error: hailmesh_node::home::HomeError) -> Self {
        Self::Machine(error.to_string())
    }
}

pub(crate) type Result<T> = std::result::Result<T, OfficeError>;
