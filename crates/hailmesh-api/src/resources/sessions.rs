//! Links and sessions: who may use the web app.

use axum::Json;
use axum::extract::{Extension, State};
use axum::http::StatusCode;

use crate::app::App;
use crate::auth::Scope;
use crate::auth::sessions::{LINK_LIFETIME, Session};
use crate::auth::{Caller, OwnSession};
use crate::clock::now;
use crate::http::extract::{Body, PathParams};
use crate::json::to_json::time;
use crate::qr::qr_rows;
use crate::schemas::{
    Code, DoneJson, JoinJson, JoinedJson, LinkJson, LinkRequestJson, Problem, SessionJson, SessionsJson,
};

/// Makes a link that signs one browser in.
#[utoipa::path(post, path = "/v1/links", tag = "app", request_body = LinkRequestJson, responses(
    (status = 200, body = LinkJson),
    (status = 409, description = "Phones cannot open this app", body = Problem),
    (status = 422, description = "No such scope", body = Problem)
))]
pub(crate) async fn link(
    State(app): State<App>,
    Body(body, _): Body<LinkRequestJson>,
) -> Result<Json<LinkJson>, Problem> {
    let usual = match (body.phone, app.account.offer()) {
        (false, _) => Scope::Admin,
        (true, Some(_)) => Scope::Drive,
        (true, None) => Scope::Ride,
    };
    let scope = body.scope.as_deref().unwrap_or(usual.name());
    let mut scopes = Scope::ALL.into_iter().filter(|scope| !body.phone || *scope != Scope::Admin);
    let scope = scopes.find(|known| known.name() == scope).ok_or_else(|| {
        let more = if body.phone { "" } else { " or admin" };
        Problem::new(Code::BadValue, format!("scope {scope:?}: expected read, ride, drive{more}"))
    })?;
    let url = app.link(scope, body.phone)?;
    Ok(Json(LinkJson {
        qr: if body.phone { qr_rows(&url).unwrap_or_default() } else { Vec::new() },
        url,
        valid_ms: u64::try_from(LINK_LIFETIME.as_millis()).unwrap_or(u64::MAX),
    }))
}

/// Signs a browser in with the code of a link. It needs no token.
#[utoipa::path(post, path = "/v1/sessions", tag = "app", security(()), request_body = JoinJson, responses(
    (status = 201, description = "Signed in", body = JoinedJson),
    (status = 401, description = "The link was used before, or is too old", body = Problem)
))]
pub(crate) async fn join(
    State(app): State<App>,
    Body(body, _): Body<JoinJson>,
) -> Result<(StatusCode, Json<JoinedJson>), Problem> {
    let (token, session) = app.sessions.join(&body.code, &body.device, now().as_millis())?;
    let joined = JoinedJson { token: token.expose().to_owned(), session: session_json(&session, true) };
    Ok((StatusCode::CREATED, Json(joined)))
}

/// The browsers that are signed in.
#[utoipa::path(get, path = "/v1/sessions", tag = "app", responses((status = 200, body = SessionsJson)))]
pub(crate) async fn sessions(
    State(app): State<App>,
    Extension(OwnSession(own)): Extension<OwnSession>,
) -> Json<SessionsJson> {
    let json = |session: &Session| session_json(session, own.as_ref() == Some(&session.id));
    Json(SessionsJson { items: app.sessions.all().iter().map(json).collect() })
}

/// Signs a browser out. A session without the scope `admin` can only sign itself out.
#[utoipa::path(delete, path = "/v1/sessions/{id}", tag = "app", params(("id" = String, Path, description = "Session id")), responses(
    (status = 200, body = DoneJson),
    (status = 404, description = "No such session", body = Problem)
))]
pub(crate) async fn leave(
    State(app): State<App>,
    Extension(Caller(scope)): Extension<Caller>,
    Extension(OwnSession(own)): Extension<OwnSession>,
    PathParams(id): PathParams<String>,
) -> Result<Json<DoneJson>, Problem> {
    if scope != Scope::Admin && own.as_ref() != Some(&id) {
        return Err(Problem::new(Code::ScopeMissing, "only an administrator signs other devices out"));
    }
    let was_there = app.sessions.end(&id);
    if was_there { Ok(Json(DoneJson {})) } else { Err(Problem::new(Code::NotFound, "no such session")) }
}

fn session_json(session: &Session, own: bool) -> SessionJson {
    let at = |ms: u64| hailmesh_types::Timestamp::from_millis(ms).map_or_default(time);
    SessionJson {
        id: session.id.clone(),
        scope: session.scope.name().to_owned(),
        device: session.device.clone(),
        since: at(session.since_ms),
        used: at(session.used_ms),
        own,
    }
}
