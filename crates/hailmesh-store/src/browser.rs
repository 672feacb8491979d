//! A browser has no files and reaches no database server.

use std::path::Path;
use std::sync::Arc;

use hailmesh_types::PublicKey;

use crate::journal::Journal;
use crate::{Error, Options, StoreUrl};

type Opened = Result<Arc<dyn Journal>, Error>;

pub(crate) async fn open_sqlite(path: &Path, _: &PublicKey, _: &Options, _: bool) -> Opened {
    Err(unsupported(&StoreUrl::Sqlite(path.to_owned())))
}

pub(crate) async fn open_postgres(_: &str, url: &StoreUrl, _: &PublicKey, _: &Options, _: bool) -> Opened {
    Err(unsupported(url))
}

fn unsupported(url: &StoreUrl) -> Error {
    Error::BadUrl { value: url.to_string(), detail: "a browser has no such store".to_owned() }
}
