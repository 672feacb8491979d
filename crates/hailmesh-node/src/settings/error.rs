//! Errors in the configuration.

use std::path::PathBuf;

/// Maximum length in characters of a key, a value or a line that an error repeats.
const QUOTED_MAX: usize = 160;

/// An error in the configuration.
#[derive(Debug, thiserror::Error)]
pub enum ConfigError {
    /// The file named with `--config` or found in the home cannot be read.
    #[error("configuration file {path}: {source}")]
    Unreadable {
        /// The path of the configuration file.
        path: PathBuf,
        /// The error of the system.
        source: std::io::Error,
    },
    /// The file is not TOML.
    #[error("configuration file {path}: {message}")]
    Syntax {
        /// The path of the configuration file.
        path: PathBuf,
        /// The error, with its line.
        message: String,
    },
    /// The key does not exist.
    #[error("unknown key {key} ({origin}){}", did_you_mean(suggestion.as_deref()))]
    Unknown {
        /// The key as it was written.
        key: String,
        /// Where the unknown key was set.
        origin: String,
        /// The existing key with the most similar name.
        suggestion: Option<String>,
    },
    /// A value that is not allowed.
    #[error("{key} = {value} ({origin}): expected {allowed}")]
    Value {
        /// The configuration key whose value is refused.
        key: String,
        /// The refused value.
        value: String,
        /// A description of the allowed values.
        allowed: String,
        /// The origin of the value.
        origin: String,
    },
}

fn did_you_mean(suggestion: Option<&str>) -> String {
    suggestion.map_or_default(|key| format!(": did you mean {key}?"))
}

/// The beginning of a user's text, for an error.
pub(crate) fn clipped(text: impl std::fmt::Display) -> String {
    let text = text.to_string();
    match text.char_indices().nth(QUOTED_MAX) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text,
    }
}
