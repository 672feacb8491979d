//! The import of an uploaded extract, on platforms that have files.

use axum::body::BodyDataStream;
use futures::future::BoxFuture;

use crate::schemas::{Code, Problem};

/// Maximum size in bytes of an extract that a node reads itself, beside its other work.
pub(crate) const EXTRACT_BYTES_MAX: u64 = 256 << 20;

/// Writes a map where the account finds it.
pub(crate) trait MapImporter: Send + Sync {
    /// Makes a map from an extract, in place of an earlier one.
    fn replace(&self, extract: BodyDataStream) -> BoxFuture<'_, Result<(), Problem>>;
}

pub(crate) fn too_large() -> Problem {
    let what = format!(
        "a node takes extracts of up to {} MiB: `hailmesh map import` reads larger ones",
        EXTRACT_BYTES_MAX >> 20
    );
    Problem::new(Code::TooLarge, what)
}
