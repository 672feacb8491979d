//! What the test programs and benches of this package share.
#![forbid(unsafe_code)]

pub mod lines;
pub mod process;
