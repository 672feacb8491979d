//! Checks of every request before it reaches a resource.

use axum::extract::{MatchedPath, Request, State};
use axum::http::{HeaderMap, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use hailmesh_rt::time::{Duration, Instant};

use crate::app::App;
use crate::auth::{Caller, OwnSession, Scope};
use crate::clock::now;
use crate::schemas::{Code, Problem};

/// Timeout of requests that do not wait on purpose.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(15);

/// Refuses unknown host names (DNS rebinding) and unknown origins (cross-site requests).
pub(crate) async fn host_and_origin(State(app): State<App>, request: Request, next: Next) -> Response {
    match check_names(&app, request.headers()) {
        Ok(()) => next.run(request).await,
        Err(problem) => problem.into_response(),
    }
}

fn check_names(app: &App, headers: &HeaderMap) -> Result<(), Problem> {
    let text = |name| headers.get(name).map(|value| value.to_str().unwrap_or("?"));
    let host = text(header::HOST).unwrap_or("");
    // With several Host headers, two programs could read different names.
    if headers.get_all(header::HOST).iter().count() != 1 || !app.hosts.iter().any(|allowed| allowed == host) {
        let allowed = app.hosts.join(", ");
        return Err(Problem::new(Code::HostNotAllowed, format!("host {host:?}: expected one of {allowed}")));
    }
    match text(header::ORIGIN) {
        None => Ok(()),
        Some(origin) if app.origins.iter().any(|allowed| allowed == origin) => Ok(()),
        Some(origin) => {
            let allowed = app.origins.join(", ");
            Err(Problem::new(
                Code::OriginNotAllowed,
                format!("origin {origin:?}: expected none, or one of {allowed}"),
            ))
        }
    }
}

/// Requires a token that has one of the `needed` scopes.
pub(crate) async fn token(
    State((app, needed)): State<(App, &'static [Scope])>,
    mut request: Request,
    next: Next,
) -> Response {
    let token = presented(request.headers());
    let session = token.and_then(|token| app.sessions.find(token, now().as_millis()));
    let own = session.as_ref().map(|session| session.id.clone());
    // A fleet has checked the token of a shift before it gave the request the state of its car.
    let is_of_shift = request.extensions().get::<App>().is_some_and(|car| car.shift_from_ms.is_some());
    let scope = session.map(|session| session.scope).or(is_of_shift.then_some(Scope::Drive));
    let Some(scope) = scope.or_else(|| app.tokens().accepted.scope_of(token?)) else {
        return Problem::new(
            Code::Unauthorised,
            "send the token from the file api-token of the node's home as: Authorization: Bearer TOKEN",
        )
        .into_response();
    };
    if !scope.allows(needed) {
        let words: Vec<&str> = needed.iter().map(|scope| scope.name()).collect();
        let detail = format!("this token has the scope {}: {} is needed", scope.name(), words.join(" or "));
        return Problem::new(Code::ScopeMissing, detail).into_response();
    }
    request.extensions_mut().insert(OwnSession(own));
    request.extensions_mut().insert(Caller(scope));
    next.run(request).await
}

pub(crate) fn presented(headers: &HeaderMap) -> Option<&str> {
    let value = headers.get(header::AUTHORIZATION)?.to_str().ok()?;
    let (scheme, token) = value.split_once(' ')?;
    scheme.eq_ignore_ascii_case("bearer").then_some(token.trim())
}

/// Ends requests that take too long.
pub(crate) async fn deadline(request: Request, next: Next) -> Response {
    match hailmesh_rt::time::timeout(REQUEST_TIMEOUT, next.run(request)).await {
        Ok(response) => response,
        Err(_) => Problem::new(Code::Timeout, format!("no answer within {} s", REQUEST_TIMEOUT.as_secs()))
            .into_response(),
    }
}

/// Logs one line per request, without the query, which may hold a position.
pub(crate) async fn trace(request: Request, next: Next) -> Response {
    let method = request.method().clone();
    let path = request.extensions().get::<MatchedPath>().map(|path| path.as_str().to_owned());
    let start = Instant::now();
    let response = next.run(request).await;
    tracing::debug!(
        %method,
        path = path.as_deref().unwrap_or("(none)"),
        status = response.status().as_u16(),
        took_ms = u64::try_from(start.elapsed().as_millis()).unwrap_or(u64::MAX),
        "request"
    );
    response
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_scheme_is_bearer_in_any_case() {
        let mut headers = HeaderMap::new();
        assert_eq!(presented(&headers), None);
        headers.insert(header::AUTHORIZATION, "bearer abc".parse().unwrap());
        assert_eq!(presented(&headers), Some("abc"));
        headers.insert(header::AUTHORIZATION, "Basic abc".parse().unwrap());
        assert_eq!(presented(&headers), None);
    }
}
