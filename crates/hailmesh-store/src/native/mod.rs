//! Journals in a file and on a database server, through sqlx.

mod archive;
mod file_id;
mod inspection;
mod journal;
mod migrations;
mod owner;
#[cfg(feature = "postgres")]
mod postgres;
mod sql;
mod sqlite;
mod tls;

use std::path::Path;
use std::sync::Arc;

use hailmesh_types::PublicKey;

use crate::journal::Journal;
use crate::{Error, Options, StoreUrl};
use journal::Part;
use sql::Database;

pub use archive::Archive;
pub use file_id::FileId;
pub use inspection::{Condition, Inspection};
pub use owner::give_to_owner_of_folder;
pub use sqlite::{free_bytes, room_beside};
pub use tls::Tls;

type Opened = Result<Arc<dyn Journal>, Error>;

pub(crate) async fn open_sqlite(
    path: &Path,
    identity: &PublicKey,
    options: &Options,
    creates: bool,
) -> Opened {
    let file = sqlite::Sqlite::new(path, options.max_bytes)?.creating(creates);
    Ok(Part::whole(Database::open(file, *identity.as_bytes()).await?))
}

#[cfg(feature = "postgres")]
pub(crate) async fn open_postgres(
    address: &str,
    url: &StoreUrl,
    identity: &PublicKey,
    options: &Options,
    creates: bool,
) -> Opened {
    let server =
        postgres::Postgres::new(address, url, identity.as_bytes(), options.timeout)?.creating(creates);
    Ok(Part::whole(Database::open(server, *identity.as_bytes()).await?))
}

#[cfg(not(feature = "postgres"))]
pub(crate) async fn open_postgres(_: &str, url: &StoreUrl, _: &PublicKey, _: &Options, _: bool) -> Opened {
    Err(without_postgres(url))
}

#[cfg(not(feature = "postgres"))]
fn without_postgres(url: &StoreUrl) -> Error {
    let detail = "this program was built without Postgres (cargo feature `postgres`)".to_owned();
    Error::BadUrl { value: url.to_string(), detail }
}
