//! A driver's plan.

use axum::Json;
use axum::extract::State;

use crate::app::App;
use crate::json::to_json::summary_json;
use crate::schemas::{PlanJson, PlannedRideJson, Problem};

/// A driver's rides in the order in which it serves them, each with its next step. The first is the one to work on.
#[utoipa::path(get, path = "/v1/plan", tag = "rides", responses((status = 200, body = PlanJson)))]
pub(crate) async fn show(State(app): State<App>) -> Result<Json<PlanJson>, Problem> {
    let plan = app.node.plan().await?.into_iter();
    let items =
        plan.map(|(step, ride)| PlannedRideJson { ride: summary_json(&ride), step: step.name().to_owned() });
    Ok(Json(PlanJson { items: items.collect() }))
}
