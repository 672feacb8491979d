//! The file `api-token` of a running node.

use hailmesh_api::{Server, Token};
use hailmesh_node::home::{Existing, Home, SMALL_FILE_LIMIT, check_private, read_within, write_private};
use hailmesh_rt::FileWatch;
use hailmesh_types::plain_text;

/// The administrator's token of a home. It stays the same across runs, so that the tokens
/// derived from it stay valid. The node makes a new one if there is none, or if other users
/// could read it.
pub(super) fn token_of(home: &Home) -> std::io::Result<Token> {
    let path = home.api_token();
    match read_within(&path, SMALL_FILE_LIMIT) {
        Ok(bytes) => {
            if let (Ok(token), Ok(())) =
                (Token::parse(&plain_text(&bytes).unwrap_or_default()), check_private(&path))
            {
                return Ok(token);
            }
        }
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => {}
        Err(error) => return Err(error),
    }
    let token = Token::random().map_err(std::io::Error::other)?;
    write_private(&path, format!("{}\n", token.expose()).as_bytes(), Existing::Replace)?;
    Ok(token)
}

/// Revokes all tokens when their file is replaced or removed; never returns.
pub(super) async fn follow_token(home: &Home, server: Option<&Server>, mut file: FileWatch) {
    let Some(server) = server else { return std::future::pending().await };
    loop {
        file.changed().await;
        // Where no new token can be stored, the old ones must still end.
        let token = token_of(home).inspect_err(|error| tracing::warn!(%error, "api-token cannot be used"));
        if token.or_else(|_| Token::random()).is_ok_and(|token| server.replace_token(token)) {
            tracing::warn!("the file api-token has changed: the node has revoked all earlier tokens");
        }
    }
}
