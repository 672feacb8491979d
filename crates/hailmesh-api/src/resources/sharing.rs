//! What goes on through the site of a relay while a rider's node sleeps: the live link, and notifications.

use axum::Json;
use axum::extract::State;
use hailmesh_node::market::RideView;
use hailmesh_node::market::codes::Refusal;
use hailmesh_node::wire::site::SiteToken;
use hailmesh_node::wire::{NoteContent, RideState};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::rides::ANSWER_TIMEOUT;
use crate::app::App;
use crate::http::extract::{Body, RidePath};
use crate::schemas::{Code, DoneJson, PassengerTextJson, Problem, RideJson};

/// The live link of a ride.
#[derive(Serialize, ToSchema)]
pub(crate) struct LiveLinkJson {
    /// Whoever opens it sees the car. None while the ride is not shared.
    url: Option<String>,
}

/// Where a ride is to be shared.
#[derive(Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, default)]
pub(crate) struct LiveSiteJson {
    /// The origin of a connected relay's site. Without it, that of the co-op or of a bootstrap peer.
    site: Option<String>,
}

/// What a site has answered to a subscription for Web Push.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct PushTokenJson {
    /// The origin of the site.
    site: String,
    /// 16 bytes in base64url.
    token: String,
}

fn checked(site: String) -> Result<String, Problem> {
    let bad = || Problem::new(Code::BadValue, "site: expected an origin, such as https://ride.example.org");
    Some(site)
        .filter(|site| NoteContent::PushToken(SiteToken::new(site.clone(), [0; 16])).is_well_formed())
        .ok_or_else(bad)
}

/// The link by which others follow a ride.
#[utoipa::path(get, path = "/v1/rides/{id}/live-link", tag = "rides", params(("id" = String, Path, description = "Ride id")),
    responses((status = 200, body = LiveLinkJson), (status = 404, body = Problem, description = "No such ride"), (status = 409, body = Problem, description = "Not a rider")))]
pub(crate) async fn live_link(
    State(app): State<App>,
    RidePath(ride): RidePath,
) -> Result<Json<LiveLinkJson>, Problem> {
    app.account.require_rider()?;
    Ok(Json(LiveLinkJson { url: app.account.sites().live_link(ride).await? }))
}

/// Makes a link that shows the car in any browser, unless the ride has one. It ends with the bill, or when the
/// ride with this car ends.
#[utoipa::path(put, path = "/v1/rides/{id}/live-link", tag = "rides", params(("id" = String, Path, description = "Ride id")), request_body = LiveSiteJson,
    responses((status = 200, body = LiveLinkJson), (status = 404, body = Problem, description = "No such ride"), (status = 409, body = Problem, description = "Not a rider, the ride is not under way, or no site answers")))]
pub(crate) async fn start_sharing(
    State(app): State<App>,
    RidePath(ride): RidePath,
    Body(body, _): Body<LiveSiteJson>,
) -> Result<Json<LiveLinkJson>, Problem> {
    let site = body.site.map(checked).transpose()?;
    app.account.require_rider()?;
    Ok(Json(LiveLinkJson { url: Some(app.account.sites().start_sharing(ride, site).await?) }))
}

/// Returns a text to forward to the passenger of a confirmed ride. It makes the live link, if a site takes one.
#[utoipa::path(post, path = "/v1/rides/{id}/passenger-text", tag = "rides", params(("id" = String, Path, description = "Ride id")),
    responses((status = 200, body = PassengerTextJson), (status = 404, body = Problem, description = "No such ride"), (status = 409, body = Problem, description = "Not a rider, or no car is coming")))]
pub(crate) async fn passenger_text(
    State(app): State<App>,
    RidePath(ride): RidePath,
) -> Result<Json<PassengerTextJson>, Problem> {
    app.account.require_rider()?;
    let is_coming =
        |view: &RideView| matches!(view.state, RideState::Firm | RideState::EnRoute | RideState::Arrived);
    // The vehicle is told a moment after the ride is confirmed.
    let view =
        app.node.wait_ride(ride, |view| view.vehicle.is_some() || !is_coming(view), ANSWER_TIMEOUT).await?;
    let view = view.ok_or(Refusal::UnknownRide { ride })?;
    let json = RideJson::new(&view, true);
    let boarding_code = json.boarding_code.filter(|_| is_coming(&view)).ok_or_else(|| {
        Problem::new(
            Code::WrongState,
            format!("ride {ride} is {}: no car is coming for a passenger", view.state),
        )
    })?;
    let live_link = app.account.sites().start_sharing(ride, None).await.ok();
    let fields = PassengerTextJson {
        text: String::new(),
        vehicle: json.vehicle,
        fare: json.summary.fare,
        taximeter: view.details.is_by_taximeter,
        boarding_code,
        boarding_secret: json.boarding_secret,
        live_link,
    };
    Ok(Json(fields.with_text(true, view.drop.is_none())))
}

/// Ends the link of a ride.
#[utoipa::path(delete, path = "/v1/rides/{id}/live-link", tag = "rides", params(("id" = String, Path, description = "Ride id")),
    responses((status = 200, body = DoneJson), (status = 404, body = Problem, description = "No such ride"), (status = 409, body = Problem, description = "Not a rider, or the site has not confirmed it: the node goes on trying")))]
pub(crate) async fn stop_sharing(
    State(app): State<App>,
    RidePath(ride): RidePath,
) -> Result<Json<DoneJson>, Problem> {
    app.account.require_rider()?;
    app.account.sites().stop_sharing(ride).await?;
    Ok(Json(DoneJson {}))
}

/// Gives the driver a token by which a site notifies this rider.
#[utoipa::path(put, path = "/v1/rides/{id}/push-token", tag = "rides", params(("id" = String, Path, description = "Ride id")), request_body = PushTokenJson,
    responses((status = 200, body = DoneJson), (status = 404, body = Problem, description = "No such ride"), (status = 409, body = Problem, description = "Not a rider, or the ride is not under way")))]
pub(crate) async fn give_push_token(
    State(app): State<App>,
    RidePath(ride): RidePath,
    Body(body, _): Body<PushTokenJson>,
) -> Result<Json<DoneJson>, Problem> {
    app.account.sites().give_push_token(ride, checked(body.site)?, &body.token).await?;
    Ok(Json(DoneJson {}))
}
