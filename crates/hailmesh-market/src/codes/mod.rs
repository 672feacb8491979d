//! What a node tells its user, as typed values. `message()` gives the stable code and the named arguments of one,
//! and `Display` its English.
//!
//! Each is declared once, with its code, its arguments and its English. The `CODES` of each enum follow from that.

mod notice;
mod objection;
mod reason;
mod refusal;
mod refusal_kind;
mod waits_for;

pub use notice::Notice;
pub use objection::Objection;
pub use reason::Reason;
pub use refusal::{BoardingRefusal, Refusal};
pub use refusal_kind::RefusalKind;
pub use waits_for::WaitsFor;
