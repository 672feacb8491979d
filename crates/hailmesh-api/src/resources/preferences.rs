//! The user's preferences.

use axum::Json;
use axum::extract::State;

use crate::app::App;
use crate::http::extract::Body;
use crate::schemas::Problem;

/// Choices that outlast a restart. In a change, a missing field stays as it is.
#[derive(serde::Serialize, serde::Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct PreferencesJson {
    /// Whether a driver takes pickups up to an hour away, beyond `policy.pickup_max_ms`.
    far_pickups: Option<bool>,
}

/// The user's preferences.
#[utoipa::path(get, path = "/v1/preferences", tag = "offers", responses((status = 200, body = PreferencesJson)))]
pub(crate) async fn read(State(app): State<App>) -> Json<PreferencesJson> {
    Json(PreferencesJson { far_pickups: Some(app.account.preferences().far_pickups) })
}

/// Changes the user's preferences.
#[utoipa::path(put, path = "/v1/preferences", tag = "offers", request_body = PreferencesJson, responses(
    (status = 200, body = PreferencesJson),
    (status = 409, description = "Not a driver", body = Problem)
))]
pub(crate) async fn change(
    State(app): State<App>,
    Body(change, _): Body<PreferencesJson>,
) -> Result<Json<PreferencesJson>, Problem> {
    app.account.require_driver()?;
    let mut preferences = app.account.preferences();
    preferences.far_pickups = change.far_pickups.unwrap_or(preferences.far_pickups);
    app.account.set_preferences(preferences).await?;
    Ok(read(State(app)).await)
}
