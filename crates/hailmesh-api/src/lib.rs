//! The local HTTP API of a node, built on axum.
//!
//! One server belongs to one [`NodeHandle`](hailmesh_node::NodeHandle) and its user's account
//! (`hailmesh-account`), and calls only their methods. [`Server`] listens on a socket; [`Embedded`] gives the
//! same resources without one, on any platform.
//!
//! # Authentication
//!
//! The server speaks plain HTTP on loopback only; phones come over TLS ([`PublicAddress`]). A loopback port is
//! still reachable by every program and every web page of the machine, so that each request
//! has to pass, in this order:
//!
//! 1. `Host` and `Origin` on an exact list: a page that rebinds its name to 127.0.0.1
//!    still sends its own name;
//! 2. a bearer token, compared in constant time, for everything but `/healthz` and
//!    `/readyz`;
//! 3. the scope of that token: `read`, `ride`, `drive`, or `admin` for all of them;
//! 4. 64 KiB of JSON at most, and a deadline.
//!
//! An error response is an RFC 9457 problem document. Its `code` is stable ([`Code`]) and meant for programs, its
//! `detail` for people. Where a person can meet it, its `message` has a finer code with arguments, as notices, reasons
//! and objections do.
//!
//! # Conventions
//!
//! Times are RFC 3339 UTC, durations end in `_ms`, distances in `_m`, and money is
//! `{amount, currency}` in minor units. The types of [`schemas`] are the contract; the
//! OpenAPI document is generated from them ([`openapi_json`]) and committed as
//! `docs/openapi.json`.
//!
//! Only the API shows positions, names, plates and boarding codes, and not to a token with
//! the scope `read`.
#![forbid(unsafe_code)]

mod account_json;
mod app;
mod auth;
mod clock;
mod current_map;
mod embedded;
mod http;
mod json;
mod map_import;
mod map_router;
mod openapi;
mod qr;
mod resources;
mod router;
pub mod schemas;

// The one place of this crate that knows the platform.
#[cfg(not(target_family = "wasm"))]
mod native;
#[cfg(not(target_family = "wasm"))]
pub use native::*;

pub use auth::{Scope, Token, TokenError, Tokens};
pub use embedded::Embedded;
pub use http::extract::{Body, PathParams, wait_duration};
pub use json::event::update_event;
pub use json::itinerary::itinerary_json;
pub use json::next::NAMED_ON_THE_WAY;
pub use json::to_json::profile_json;
pub use json::to_json::whole_tariff;
pub use map_router::map_router;
pub use qr::qr_rows;
pub use resources::{diagnostics::zone_check, periods::periods_json};
pub use router::document_text;
pub use router::openapi_json;
pub use schemas::Code;
