//! The API on an operating system: sockets, TLS, uploaded maps and the files of the web app.

mod config;
mod error;
mod fleet;
mod map_import;
mod server;
mod tls;
mod web_files;

pub use config::ApiConfig;
pub use error::ServeError;
pub use fleet::{POSITIONS_BYTES_MAX, WorkbookWriter, fleet_openapi_json};
pub use server::{Server, listen_at, listen_everywhere};
pub use tls::{Certificate, PublicAddress, certificates};
pub use web_files::{file as app_file, media_type, other_digits};
