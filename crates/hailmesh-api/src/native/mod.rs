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
pub(crate) use folder::folder;
pub use server::{Server, serve};
pub use tls::PublicAddress;
pub use web_files::file as app_file;

/// [`PublicAddress`].
#[deprecated(note = "use `PublicAddress`")]
pub type Outside = PublicAddress;
