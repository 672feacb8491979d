//! Why the settings of a run are refused.

/// A setting outside its bounds.
#[derive(Debug, Clone, PartialEq, thiserror::Error)]
#[error("{what} is {value}: expected {expected}")]
pub struct SettingsError {
    /// The setting.
    pub what: &'static str,
    /// The value.
    pub value: String,
    /// The allowed range.
    pub expected: &'static str,
}
