//! How a fleet as a whole is doing.

use axum::Json;
use axum::extract::{Extension, State};
use hailmesh_account::Fleet;

use crate::app::App;
use crate::resources;
pub(super) use crate::resources::health::{__path_healthz, healthz};
use crate::schemas::{CheckJson, DiagnosticsJson, NodeJson, Problem};

/// Readiness probe: succeeds while the fleet's own journal works, even if a car has failed. It needs no token.
#[utoipa::path(get, path = "/readyz", tag = "health", security(()), responses(
    (status = 200, description = "`ready`", body = String),
    (status = 503, description = "The journal does not work", body = Problem)
))]
pub(super) async fn readyz(
    app: State<App>,
    Extension(fleet): Extension<Fleet>,
) -> Result<&'static str, Problem> {
    fleet.health()?;
    resources::health::readyz(app).await
}

/// The connections of the fleet's own node, whose `role` is `fleet`. Each car has its own.
#[utoipa::path(get, path = "/v1/node", tag = "node", responses((status = 200, body = NodeJson)))]
pub(super) async fn node(
    app: State<App>,
    Extension(fleet): Extension<Fleet>,
) -> Result<Json<NodeJson>, Problem> {
    let Json(node) = resources::node::node(app).await?;
    let (store, store_healthy) = (fleet.store_kind().to_owned(), fleet.health().is_ok());
    Ok(Json(NodeJson { role: "fleet".to_owned(), store, store_healthy, ..node }))
}

/// Checks the fleet's journal, and names each car that does not run.
#[utoipa::path(get, path = "/v1/diagnostics", tag = "node", responses((status = 200, body = DiagnosticsJson)))]
pub(super) async fn diagnostics(Extension(fleet): Extension<Fleet>) -> Json<DiagnosticsJson> {
    let failed = |name: String, detail: String, hint: &str| CheckJson {
        name,
        result: "failed".to_owned(),
        detail,
        hint: Some(hint.to_owned()),
    };
    let journal = fleet.health().err().map(|error| {
        failed("store".to_owned(), error.to_string(), "repair the store; the cars pause until it works")
    });
    let cars = fleet.cars().into_iter().filter_map(|car| {
        let hint = "repair its data in the folder `cars`; the fleet starts it again within 30 s";
        Some(failed(format!("car {}", car.name()), car.account().err()?, hint))
    });
    let checks: Vec<CheckJson> = journal.into_iter().chain(cars).collect();
    Json(DiagnosticsJson { ok: checks.is_empty(), checks })
}
