//! Why the office cannot do something.

use std::fmt::Display;
use std::io;
use std::path::{Path, PathBuf};

use hailmesh_coop::FieldError;
use hailmesh_coop::booking::BookingRefusal;
use hailmesh_types::Message;

/// Why the office cannot do something. Nothing has changed then.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum OfficeError {
    /// A value is not allowed.
    #[error("{0}")]
    Invalid(String),
    /// There is no such application, member or complaint.
    #[error("{0}")]
    Unknown(String),
    /// The present state does not allow it.
    #[error("{0}")]
    Conflict(String),
    /// A bound is reached; it may work later.
    #[error("{0}")]
    Full(String),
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
    /// A file, the store or the system has failed.
    #[error("{0}")]
    Machine(String),
}

impl OfficeError {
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
        Self::Invalid(error.to_string())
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

/// Why the office refuses a request of a driver, a rider or a clerk, with a code by which a page translates it.
#[derive(Debug, thiserror::Error)]
#[error("{error}")]
#[non_exhaustive]
pub struct CodedError {
    /// The kind of the error, and its English.
    pub error: OfficeError,
    /// The code of the error, and its arguments.
    pub message: Message,
}

impl CodedError {
    pub(crate) fn new(variant: fn(String) -> OfficeError, message: impl Into<Message>) -> Self {
        let message = message.into();
        Self { error: variant(message.text.clone()), message }
    }

    pub(crate) fn invalid(message: impl Into<Message>) -> Self {
        Self::new(OfficeError::Invalid, message)
    }
}

impl From<CodedError> for OfficeError {
    fn from(coded: CodedError) -> Self {
        coded.error
    }
}

impl From<OfficeError> for CodedError {
    fn from(error: OfficeError) -> Self {
        Self { message: Message::plain(&error), error }
    }
}

impl From<BookingRefusal> for CodedError {
    fn from(why: BookingRefusal) -> Self {
        match why {
            BookingRefusal::Unknown => Self::new(OfficeError::Unknown, why),
            BookingRefusal::Over | BookingRefusal::Open | BookingRefusal::NoNewQuote => {
                Self::new(OfficeError::Conflict, why)
            }
            _ => Self::invalid(why),
        }
    }
}

impl From<sqlx::Error> for CodedError {
    fn from(error: sqlx::Error) -> Self {
        OfficeError::from(error).into()
    }
}

pub(crate) type CodedResult<T> = std::result::Result<T, CodedError>;
