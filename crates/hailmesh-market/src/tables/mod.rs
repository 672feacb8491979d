//! Tables and budgets that strangers fill: bounded, and in an order that no input decides.

pub mod hashed;
pub mod rates;
pub(crate) mod sorted;

pub use hashed::HashKey;

/// The 32 bytes of an author's key, which tables are ordered by.
pub type Author = [u8; 32];
