//! The offer of this node.

use axum::Json;
use axum::extract::State;
use axum::http::{HeaderMap, HeaderName};
use hailmesh_node::market::coop::Flaw;
use hailmesh_node::market::{Command, Role, SideState};

use crate::app::App;
use crate::http::extract::{Body, Params};
use crate::http::problem::{Code, Problem};
use crate::json::from_json::profile_from_json;
use crate::json::to_json::{own_offer_json, profile_json};
use crate::types::{AttendedQuery, DoneJson, OfferQuery, OwnOfferJson, ProfileJson};

const WARNING: HeaderName = HeaderName::from_static("hailmesh-warning");

/// The offer of this node, published or not.
#[utoipa::path(get, path = "/v1/offer", tag = "offers", responses(
    (status = 200, body = OwnOfferJson),
    (status = 404, description = "This node offers nothing", body = Problem)
))]
pub(crate) async fn get(State(app): State<App>) -> Result<Json<OwnOfferJson>, Problem> {
    let status = app.node.status().await?;
    own_offer_json(&status.snapshot, app.profile().as_ref())
        .map(Json)
        .ok_or_else(|| Problem::new(Code::NoOffer, "this node offers nothing"))
}

/// Starts offering rides, or changes the offer. Missing fields stay unchanged. The offer
/// outlasts a restart, until its configuration changes. Fees above their bounds are capped.
#[utoipa::path(put, path = "/v1/offer", tag = "offers", params(OfferQuery), request_body = ProfileJson, responses(
    (status = 200, description = "The whole offer", body = ProfileJson,
        headers(("Hailmesh-Warning" = String, description = "What the driver should know about capped fees or unusual prices"))),
    (status = 409, description = "Not a driver, or in a co-op without a valid credential", body = Problem),
    (status = 422, description = "A value is not allowed, also by the credential or the fare band", body = Problem)
))]
pub(crate) async fn put(
    State(app): State<App>,
    Params(query): Params<OfferQuery>,
    body: Body<ProfileJson>,
) -> Result<(HeaderMap, Json<ProfileJson>), Problem> {
    app.restore_coop().await;
    let before = app.profile();
    let vehicle = before.as_ref().and_then(|before| profile_json(before).vehicle);
    let change = body.over(&ProfileJson { vehicle, ..ProfileJson::default() })?;
    let (profile, warnings) = profile_from_json(change, before)?;
    let now = app.node.status().await?.snapshot;
    let is_offline = now.role == Some(Role::Driver) && now.side_state() == SideState::Offline;
    if let Some(coop) = &app.coop {
        if let Some((flaw, way_out)) = coop.misfit(&profile)? {
            return Err(Problem::new(Code::BadValue, format!("{flaw}: {way_out}")));
        }
        let flaw =
            coop.flaw(app.node.coop_view().await?.flaw).filter(|_| is_offline && query.online != Some(false));
        if let Some(flaw @ (Flaw::NoCredential | Flaw::Ended | Flaw::Revoked)) = flaw {
            return Err(Problem::new(Code::WrongState, flaw.to_string()));
        }
    }
    if query.online != Some(false) || !is_offline {
        app.node.command(Command::GoOnline(profile.clone())).await?;
    }
    let offered = profile_json(&profile);
    app.set_profile(profile)?;
    // In one header, because a browser would join several with commas.
    let warning = warnings.join("; ").parse().ok().filter(|_| !warnings.is_empty());
    Ok((warning.map(|warning| (WARNING, warning)).into_iter().collect(), Json(offered)))
}

/// Stops offering rides. A current ride goes on.
#[utoipa::path(delete, path = "/v1/offer", tag = "offers", responses(
    (status = 200, body = DoneJson),
    (status = 409, description = "Not a driver", body = Problem)
))]
pub(crate) async fn delete(State(app): State<App>) -> Result<Json<DoneJson>, Problem> {
    app.node.command(Command::GoOffline).await?;
    app.go_offline_after(None);
    Ok(Json(DoneJson {}))
}

/// Says that the driver still has its device at hand. From the first call on, the node stops offering rides
/// when no further call comes in time. `DELETE /v1/offer` ends that watch.
#[utoipa::path(post, path = "/v1/offer/attended", tag = "offers", params(AttendedQuery), responses(
    (status = 200, body = DoneJson),
    (status = 409, description = "Not a driver", body = Problem)
))]
pub(crate) async fn attended(
    State(app): State<App>,
    Params(query): Params<AttendedQuery>,
) -> Result<Json<DoneJson>, Problem> {
    app.need_driver()?;
    let within_ms = query.within_ms.unwrap_or(90_000);
    if !(1..=3_600_000).contains(&within_ms) {
        return Err(Problem::new(Code::BadParameter, "within_ms: expected 1 to 3600000"));
    }
    app.go_offline_after(Some(std::time::Duration::from_millis(within_ms.into())));
    Ok(Json(DoneJson {}))
}
