//! A copy of the journal of a running fleet.

use axum::body::Body;
use axum::extract::Extension;
use axum::http::header;
use axum::response::{IntoResponse as _, Response};
use hailmesh_account::Fleet;
use tokio_util::io::ReaderStream;

use crate::auth::Token;
use crate::schemas::{Code, Problem};

const CHUNK_BYTES: usize = 1 << 16;

fn failed(error: impl std::fmt::Display) -> Problem {
    Problem::new(Code::StoreUnavailable, format!("the journal is not copied: {error}"))
}

/// A consistent copy of the fleet's SQLite journal, with the keys of all cars. Rides wait while it is made.
///
/// `hailmesh store backup` adds the other files of the home.
#[utoipa::path(get, path = "/v1/backup", tag = "node", responses(
    (status = 200, description = "The journal", content((Vec<u8> = "application/octet-stream"))),
    (status = 409, description = "The journal is no file", body = Problem)
))]
pub(super) async fn backup(Extension(fleet): Extension<Fleet>) -> Result<Response, Problem> {
    let Some(home) = fleet.store().file().and_then(|file| file.parent()) else {
        let detail = "this fleet's journal is no file: copy its home, and then back Postgres up with pg_dump";
        return Err(Problem::new(Code::WrongState, detail));
    };
    // Beside the journal, because the copy holds secrets.
    let path = home.join(format!("hailmesh.db-copy-{}", &Token::random().map_err(failed)?.expose()[..16]));
    fleet.flush().await?;
    // In a task, so that no copy stays if the caller leaves. The open file outlasts its name.
    let copying = hailmesh_rt::spawn(async move {
        let copied = fleet.store().copy_to(&path).await.map_err(failed);
        let opened = tokio::fs::File::open(&path).await.map_err(failed);
        let removed = tokio::fs::remove_file(&path).await.map_err(failed);
        copied.and(removed).and(opened)
    });
    let file = copying.await.map_err(failed)??;
    let length = file.metadata().await.map_err(failed)?.len().to_string();
    let headers =
        [(header::CONTENT_TYPE, "application/octet-stream".to_owned()), (header::CONTENT_LENGTH, length)];
    Ok((headers, Body::from_stream(ReaderStream::with_capacity(file, CHUNK_BYTES))).into_response())
}
