//! This node.

use axum::Json;
use axum::extract::{Extension, State};

use hailmesh_node::NodeError;

use crate::app::App;
use crate::auth::Caller;
use crate::auth::Scope;
use crate::json::to_json::{node_json, state_json};
use crate::schemas::{NodeJson, Problem, StateJson, TokensJson};

/// The identity and the connections of this node.
#[utoipa::path(get, path = "/v1/node", tag = "node", responses((status = 200, body = NodeJson)))]
pub(crate) async fn node(State(app): State<App>) -> Result<Json<NodeJson>, Problem> {
    Ok(Json(node_json(&app.node.status().await?)))
}

/// The state of the marketplace of this node.
#[utoipa::path(get, path = "/v1/state", tag = "node", responses((status = 200, body = StateJson)))]
pub(crate) async fn state(
    State(app): State<App>,
    Extension(Caller(scope)): Extension<Caller>,
) -> Result<Json<StateJson>, Problem> {
    // Read before the state: an event in between is then in both, and none is missing.
    let as_of_event = app.node.event_id_offset() + app.node.last_event_id();
    let status = app.node.status().await?;
    // The state must be readable when the store does not work.
    let mut rides = match app.node.rides().await {
        Err(NodeError::Store(_)) => Vec::new(),
        rides => rides?,
    };
    rides.retain(|ride| app.shows(ride.created));
    let profile = app.account.offer();
    let reveal = scope != Scope::Read;
    let state = state_json(as_of_event, app.node.now().await?, &status, &rides, profile.as_ref(), reveal);
    Ok(Json(StateJson { pace: app.node.pace().await.unwrap_or(state.pace), ..state }))
}

/// Returns tokens with narrower scopes for other programs. Only an administrator gets them.
#[utoipa::path(get, path = "/v1/tokens", tag = "node", responses(
    (status = 200, body = TokensJson),
    (status = 403, description = "Not an administrator", body = Problem)
))]
pub(crate) async fn tokens(State(app): State<App>) -> Json<TokensJson> {
    let tokens = app.tokens();
    let derive = |scope| tokens.admin.derive(scope).expose().to_owned();
    Json(TokensJson { read: derive(Scope::Read), ride: derive(Scope::Ride), drive: derive(Scope::Drive) })
}
