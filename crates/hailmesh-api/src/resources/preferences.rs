//! The user's preferences.

use axum::Json;
use axum::extract::State;
use hailmesh_node::market::Preferences;

use crate::app::App;
use crate::http::extract::Body;
use crate::schemas::Problem;

/// Choices that outlast a restart. In a change, a missing field stays as it is.
#[derive(serde::Serialize, serde::Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct PreferencesJson {
    /// Whether a driver takes pickups up to an hour away, beyond `policy.pickup_max_ms`.
    far_pickups: Option<bool>,
    /// Whether a driver takes a next ride with a passenger on board, so that two rides can be open. For a rider,
    /// whether the drivers of later agreements may. While it is null, a driver takes none and a rider allows none.
    next_ride: Option<bool>,
    /// Whether a driver charges by its taximeter, so that its tariff gives only an estimate. The setting
    /// `driver.taximeter` switches that on at each start, and a co-op can prescribe it.
    taximeter: Option<bool>,
}

impl From<Preferences> for PreferencesJson {
    fn from(Preferences { far_pickups, next_ride, taximeter, .. }: Preferences) -> Self {
        Self { far_pickups: Some(far_pickups), next_ride, taximeter: Some(taximeter) }
    }
}

/// The user's preferences.
#[utoipa::path(get, path = "/v1/preferences", tag = "offers", responses((status = 200, body = PreferencesJson)))]
pub(crate) async fn read(State(app): State<App>) -> Result<Json<PreferencesJson>, Problem> {
    Ok(Json(app.node.preferences().await?.into()))
}

/// Changes the user's preferences.
#[utoipa::path(put, path = "/v1/preferences", tag = "offers", request_body = PreferencesJson, responses(
    (status = 200, body = PreferencesJson),
    (status = 409, description = "`far_pickups` and `taximeter` are for drivers", body = Problem)
))]
pub(crate) async fn change(
    State(app): State<App>,
    Body(change, _): Body<PreferencesJson>,
) -> Result<Json<PreferencesJson>, Problem> {
    if change.far_pickups == Some(true) || change.taximeter == Some(true) {
        app.account.require_driver()?;
    }
    if let Some(taximeter) = change.taximeter {
        app.account.use_taximeter(taximeter).await?;
    }
    Ok(Json(app.account.prefer(change.far_pickups, change.next_ride).await?.into()))
}
