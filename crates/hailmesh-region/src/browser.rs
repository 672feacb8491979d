//! A browser has no SQLite: its map is a [`Pack`](crate::Pack).

pub(crate) use std::convert::Infallible as StoreError;
