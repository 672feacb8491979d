//! Maps as SQLite files.

mod file;
mod import;

pub use import::{Imported, import, import_with_rights, import_with_speeds, import_with_times};
pub(crate) use sqlx::Error as StoreError;
