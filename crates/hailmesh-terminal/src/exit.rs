//! Exit codes and failures.

use std::fmt;
use std::process::ExitCode;

use crate::output::inert::shortened;

/// The exit codes of the command line.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[repr(u8)]
pub enum Exit {
    /// Success.
    Ok = 0,
    /// Failure.
    Failed = 1,
    /// The command line is wrong.
    Usage = 2,
    /// No node runs in this home.
    Unreachable = 3,
    /// No match, declined or expired.
    NoMatch = 4,
    /// The node refused the token.
    Unauthorised = 5,
    /// Another process uses this home or identity.
    AlreadyRunning = 6,
    /// The configuration is wrong.
    BadConfig = 7,
    /// A receipt or evidence does not verify.
    VerifyFailed = 8,
    /// An assertion about a simulation does not hold.
    AssertionFailed = 10,
    /// The user interrupted the command.
    Interrupted = 130,
}

impl From<Exit> for ExitCode {
    fn from(exit: Exit) -> Self {
        Self::from(exit as u8)
    }
}

/// An error, a hint for the user, and the exit code.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Failure {
    /// The exit code.
    pub exit: Exit,
    /// What went wrong; empty when the command has already printed it.
    pub message: String,
    /// What the user can do.
    pub hint: Option<String>,
}

impl Failure {
    /// A failure with this code and message. Of a very long message only the beginning and the end stay.
    pub fn new(exit: Exit, message: impl fmt::Display) -> Self {
        let message = shortened(&message.to_string());
        // Anything may fail for want of open files.
        let hint = hailmesh_rt::fd_limit::are_lacking(&message).then(|| {
            "raise the limit with `ulimit -n` before the start, or LimitNOFILE= of the service".to_owned()
        });
        Self { exit, message, hint }
    }

    /// Code 1.
    pub fn failed(message: impl fmt::Display) -> Self {
        Self::new(Exit::Failed, message)
    }

    /// Code 2.
    pub fn usage(message: impl fmt::Display) -> Self {
        Self::new(Exit::Usage, message)
    }

    /// The same failure with a hint.
    #[must_use]
    pub fn hint(mut self, hint: impl fmt::Display) -> Self {
        self.hint = Some(hint.to_string());
        self
    }
}

impl From<anyhow::Error> for Failure {
    fn from(error: anyhow::Error) -> Self {
        Self::failed(format!("{error:#}"))
    }
}

impl From<hailmesh_node::config::ConfigError> for Failure {
    fn from(error: hailmesh_node::config::ConfigError) -> Self {
        Self::new(Exit::BadConfig, error)
            .hint("`hailmesh config show` prints every value and where it comes from")
    }
}
