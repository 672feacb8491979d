//! What is known of strangers: their certificates, their contradictions, and who is banned.

mod accusations;
pub(crate) mod bans;
pub mod certificates;
pub(crate) mod compatibility;
mod screening;
pub mod witness;
