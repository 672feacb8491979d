//! What a rider knows and thinks of the drivers for whom an issuer vouches.

use axum::Json;
use axum::extract::State;
use hailmesh_account::ChosenDriver;
use hailmesh_node::market::coop::{CoopCommand, Vouched};
use hailmesh_node::market::{RideId, RideOrder};
use hailmesh_types::{PublicKey, Text};

use super::coop::photo_url;
use crate::account_json::{choice_from_json, chosen_json};
use crate::app::App;
use crate::http::extract::{Body, PathParams, RidePath};
use crate::http::refusal::ApiRefusal;
use crate::schemas::{ChoiceJson, Code, ComplaintJson, DriversJson, Problem, VouchedJson};

fn identity(name: &str, text: &str) -> Result<PublicKey, Problem> {
    text.parse().map_err(|_| {
        Problem::new(Code::BadParameter, format!("{name}: expected a key of 64 hexadecimal digits"))
    })
}

async fn vouched(app: &App, ride: RideId) -> Result<Vouched, Problem> {
    let none = || Problem::new(Code::NotFound, "this ride has no driver for whom an issuer vouches");
    app.node.vouched(ride).await?.ok_or_else(none)
}

/// Makes a request one for the member with this identity key alone (P27.5).
pub(super) async fn hail(app: &App, key: Option<&str>, request: RideOrder) -> Result<RideOrder, Problem> {
    let Some(key) = key.map(|key| identity("hail", key)).transpose()? else { return Ok(request) };
    if !app.account.coop().is_some_and(|coop| coop.profile().street_hails) {
        return Err(Problem::with_message(Code::WrongState, ApiRefusal::HailsNotAllowed));
    }
    app.node.execute(CoopCommand::Hail(key)).await?;
    Ok(RideOrder { first: Some(key), open: false, change_car: false, ..request })
}

/// Who vouches for the driver of a ride, with its name and photograph.
#[utoipa::path(get, path = "/v1/rides/{id}/driver", tag = "coop", params(("id" = String, Path, description = "Ride id")),
    responses((status = 200, body = VouchedJson), (status = 404, body = Problem, description = "No such ride, or its driver has no credential")))]
pub(crate) async fn of_ride(
    State(app): State<App>,
    RidePath(ride): RidePath,
) -> Result<Json<VouchedJson>, Problem> {
    let vouched = vouched(&app, ride).await?;
    let key = vouched.identity.to_string();
    let profile = app.account.coop().map(|coop| coop.profile());
    let status = app.account.coop().map(|coop| coop.complaint_status(ride)).transpose()?.flatten();
    Ok(Json(VouchedJson {
        coop: profile.filter(|profile| profile.issuers.contains(&vouched.issuer)).map(|profile| profile.name),
        checked: vouched.vehicle.is_some(),
        revoked: vouched.is_revoked,
        name: vouched.card.as_ref().map(|card| card.name.to_string()),
        photo: vouched.card.as_deref().and_then(photo_url),
        choice: app
            .account
            .chosen_drivers()?
            .into_iter()
            .find(|driver| driver.key == key)
            .map(|driver| chosen_json(driver).choice),
        complaint: status.map(|status| status.name().to_owned()),
        key,
    }))
}

/// Sends the receipt of a ride and a text to the co-op, not through the driver. The node tries until the
/// co-op has it.
#[utoipa::path(post, path = "/v1/rides/{id}/complaint", tag = "coop", params(("id" = String, Path, description = "Ride id")), request_body = ComplaintJson,
    responses((status = 200, body = VouchedJson), (status = 404, body = Problem, description = "No co-op, no such ride, or its driver has no credential"), (status = 409, body = Problem, description = "Not a rider, or too many wait")))]
pub(crate) async fn complain(
    State(app): State<App>,
    RidePath(ride): RidePath,
    Body(body, _): Body<ComplaintJson>,
) -> Result<Json<VouchedJson>, Problem> {
    let coop = app.account.restored_coop().await?;
    app.account.require_rider()?;
    vouched(&app, ride).await?;
    coop.complain(ride, body.text, body.contact)?;
    app.account.refresh_coop().await;
    of_ride(State(app), RidePath(ride)).await
}

/// The favourite and blocked drivers.
#[utoipa::path(get, path = "/v1/drivers", tag = "coop", responses((status = 200, body = DriversJson)))]
pub(crate) async fn chosen(State(app): State<App>) -> Result<Json<DriversJson>, Problem> {
    Ok(Json(DriversJson { items: app.account.chosen_drivers()?.into_iter().map(chosen_json).collect() }))
}

/// Makes a driver a favourite, or blocks it, over all its shifts.
#[utoipa::path(put, path = "/v1/drivers/{key}", tag = "coop", params(("key" = String, Path, description = "Its identity key")), request_body = ChoiceJson,
    responses((status = 200, body = DriversJson), (status = 409, body = Problem, description = "Not a rider")))]
pub(crate) async fn choose(
    State(app): State<App>,
    PathParams(key): PathParams<String>,
    Body(body, _): Body<ChoiceJson>,
) -> Result<Json<DriversJson>, Problem> {
    fn typed<const N: usize>(field: &str, text: &str) -> Result<String, Problem> {
        let text = Text::<N>::typed(text).map_err(|error| crate::json::from_json::bad(field, error))?;
        Ok(text.to_string())
    }
    let key = identity("key", &key)?;
    let known = app.account.chosen_drivers()?.into_iter().find(|driver| driver.key == key.to_string());
    let (name, plate) = match known {
        Some(known) => (known.name, known.plate),
        None => as_last_seen(&app, &key).await?,
    };
    let name = typed::<64>("name", &body.name.filter(|it| !it.is_empty()).unwrap_or(name))?;
    let plate = typed::<16>("plate", &body.plate.filter(|it| !it.is_empty()).unwrap_or(plate))?;
    change(
        app,
        key,
        Some(ChosenDriver { key: key.to_string(), choice: choice_from_json(body.choice), name, plate }),
    )
    .await
}

/// The name and the plate of a driver in the last ride with it, as far as the node has them.
async fn as_last_seen(app: &App, key: &PublicKey) -> Result<(String, String), Problem> {
    for ride in app.node.rides().await? {
        if let Some(seen) = app.node.vouched(ride.ride).await?.filter(|seen| seen.identity == *key) {
            let (name, plate) =
                (seen.card.map(|it| it.name.to_string()), seen.vehicle.map(|it| it.plate.to_string()));
            return Ok((name.unwrap_or_default(), plate.unwrap_or_default()));
        }
    }
    Ok(Default::default())
}

/// Forgets a favourite or blocked driver.
#[utoipa::path(delete, path = "/v1/drivers/{key}", tag = "coop", params(("key" = String, Path, description = "Its identity key")),
    responses((status = 200, body = DriversJson), (status = 409, body = Problem, description = "Not a rider")))]
pub(crate) async fn forget(
    State(app): State<App>,
    PathParams(key): PathParams<String>,
) -> Result<Json<DriversJson>, Problem> {
    change(app, identity("key", &key)?, None).await
}

async fn change(
    app: App,
    key: PublicKey,
    choice: Option<ChosenDriver>,
) -> Result<Json<DriversJson>, Problem> {
    app.account.choose_driver(&key, choice).await?;
    chosen(State(app)).await
}
