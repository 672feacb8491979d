//! What every resource needs of HTTP: reading requests, errors, and repeated requests.

pub(crate) mod error;
pub(crate) mod extract;
pub(crate) mod idempotency;
pub(crate) mod problem;
pub(crate) mod refusal;
