//! Reads the small files of a home whose loss costs little.

use std::io;
use std::path::Path;

use hailmesh_node::home::{SMALL_FILE_LIMIT, read_within};
use hailmesh_types::plain_text;
use serde::de::DeserializeOwned;

/// The content of a JSON file; none if it is missing, too large or damaged. The node starts all the same.
pub(crate) fn read<T: DeserializeOwned>(path: &Path) -> Option<T> {
    match read_within(path, SMALL_FILE_LIMIT) {
        Ok(bytes) => serde_json::from_str(&plain_text(&bytes)).ok(),
        Err(error) if error.kind() == io::ErrorKind::NotFound => None,
        Err(error) => {
            tracing::warn!(file = %path.display(), %error, "a file of the home is not read");
            None
        }
    }
}
