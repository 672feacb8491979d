//! Maps as SQLite files.

mod file;
mod import;

pub use import::{Draft, EarlierFit, Imported, import};
pub(crate) use sqlx::Error as StoreError;
