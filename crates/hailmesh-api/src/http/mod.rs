//! What every resource needs of HTTP: reading requests, errors, and repeated requests.

pub(crate) mod extract;
pub(crate) mod idempotency;
pub(crate) mod refusal;
