//! Where a node says it is, and how far around it listens.

mod catch_up;
mod listening;
pub mod published_cell;
pub mod ring;
mod state;
mod withdrawals;

pub(crate) use ring::{WIDE_RADIUS_M, Width};
pub(crate) use state::Listening;
