//! Detects a pooler that passes one server session from client to client.
//!
//! The advisory lock belongs to a session. A transaction pooler would give a session that
//! holds it to a second node, and Postgres grants a lock again to the session that has it.

use std::time::Duration;

use super::{Postgres, Session};
use crate::Error;
use crate::native::sql::Row;

/// Names the server process of a session.
pub(super) const BACKEND_PID_QUERY: &str = "SELECT pg_backend_pid()";
/// How often the two connections take turns.
const ROUNDS: usize = 3;
/// How long the second connection may wait for a session.
const SESSION_TIMEOUT: Duration = Duration::from_secs(2);

/// The error for a connection whose session is not its own.
pub(super) fn refusal(what: &str) -> Error {
    let detail = "a pooler shares its server sessions among clients (transaction or statement pooling), so \
                  two nodes could run with one identity; connect to Postgres directly, or use session pooling";
    Error::Unavailable { what: what.to_owned(), detail: detail.to_owned() }
}

impl Postgres {
    /// The server process of a new connection, if the connection has it to itself.
    ///
    /// Two connections ask in turn. A pool that hands out the session that was used last gives
    /// both the same process; any other order gives one of them several. The questions are plain
    /// queries, which leave nothing behind in a session that other clients get.
    pub(super) async fn own_process(&self, session: &mut Session) -> Result<Vec<Row>, Error> {
        let own = session.ask(BACKEND_PID_QUERY).await?;
        // A second connection fails where the server or a session pool has no room for it.
        let mut second = self.dial(SESSION_TIMEOUT.min(self.timeout)).await.ok();
        let is_own = async {
            for _ in 0..ROUNDS {
                if let Some(other) = &mut second {
                    match other.ask(BACKEND_PID_QUERY).await {
                        Ok(process) if process == own => return Ok(false),
                        Ok(_) => {}
                        Err(_) => second = None,
                    }
                }
                if session.ask(BACKEND_PID_QUERY).await? != own
                    || session.ask(BACKEND_PID_QUERY).await? != own
                {
                    return Ok(false);
                }
            }
            Ok::<bool, Error>(true)
        }
        .await;
        if let Some(other) = second {
            other.hang_up().await;
        }
        if is_own? { Ok(own) } else { Err(refusal(&self.what)) }
    }
}
