//! Maps as SQLite files.

mod file;
mod import;

pub use import::{Draft, EarlierFit, Imported, import, import_with_rights, import_with_speeds};
pub(crate) use sqlx::Error as StoreError;
