//! The faults that tests of this crate can cause.

#[derive(Debug, Default)]
pub(crate) struct Faults {
    /// Whether the store fails.
    pub(crate) store: std::sync::atomic::AtomicBool,
    /// Whether the network service should end.
    pub(crate) network: std::sync::atomic::AtomicBool,
    /// How far a test has set the wall clock, milliseconds.
    pub(crate) clock_ms: std::sync::atomic::AtomicI64,
}
