//! The API on an operating system: sockets, TLS, the files of a home and those of the web app.

mod config;
mod error;
mod folder;
mod map_files;
mod server;
mod tls;
mod web_files;

pub use config::ApiConfig;
pub use error::ServeError;
pub use folder::folder;
pub use server::{Server, listen_everywhere, serve, serve_joined};
pub use tls::{Certificate, PublicAddress, certificates};
pub use web_files::{file as app_file, media_type, other_digits};

/// [`PublicAddress`].
#[deprecated(note = "use `PublicAddress`")]
pub type Outside = PublicAddress;
