//! The offer of this node.

use axum::Json;
use axum::extract::State;
use hailmesh_account::{Account, AccountRefusal, Error};
use hailmesh_node::config::{FEES, fit_tariff_messages};
use hailmesh_node::market::Action;
use serde_json::Value;

use crate::app::App;
use crate::http::extract::{Body, Params};
use crate::json::from_json::profile_from_json;
use crate::json::to_json::{own_offer_json, profile_json};
use crate::schemas::{Code, DoneJson, OfferQuery, OwnOfferJson, Problem, ProfileJson, TariffChangeJson};

/// The offer of this node, published or not. It has no tariff until the driver has chosen one.
#[utoipa::path(get, path = "/v1/offer", tag = "offers", responses(
    (status = 200, body = OwnOfferJson),
    (status = 404, description = "This node offers nothing", body = Problem)
))]
pub(crate) async fn get(State(app): State<App>) -> Result<Json<OwnOfferJson>, Problem> {
    let status = app.node.status().await?;
    let offer = own_offer_json(&status.snapshot, app.account.offer().as_ref())
        .ok_or_else(|| Problem::new(Code::NoOffer, "this node offers nothing"))?;
    let chosen = app.account.chosen_offer();
    let capped_fees =
        chosen.and_then(|mut chosen| fit_tariff_messages(&mut chosen.tariff, &FEES).ok()).unwrap_or_default();
    Ok(Json(OwnOfferJson { profile: shown_profile(&app.account), capped_fees, ..offer }))
}

/// The driver's offer, without prices that it has not chosen.
pub(crate) fn shown_profile(account: &Account) -> Option<ProfileJson> {
    let mut profile = profile_json(&account.offer()?);
    profile.tariff.take_if(|_| account.lacks_prices());
    Some(profile)
}

const fn has_all_prices(tariff: &TariffChangeJson) -> bool {
    let TariffChangeJson { currency, base, per_km, per_min, minimum, .. } = tariff;
    currency.is_some() && base.is_some() && per_km.is_some() && per_min.is_some() && minimum.is_some()
}

/// Starts offering rides, or changes the offer. Missing fields stay unchanged. The offer survives a restart, until its
/// configuration changes. A driver without prices must send the currency and all four. A new fee above its bound is
/// refused, and an earlier one is capped for as long as the other prices require that. Prices count the currency's smallest
/// unit. New ones that may be a slip are refused until `sure` confirms them.
#[utoipa::path(put, path = "/v1/offer", tag = "offers", params(OfferQuery), request_body = ProfileJson, responses(
    (status = 200, description = "The whole offer", body = ProfileJson),
    (status = 409, description = "Not a driver, without prices, or in a co-op without a valid credential", body = Problem),
    (status = 422, description = "A value is not allowed, also by the credential or the fare band, or prices need `sure`", body = Problem)
))]
pub(crate) async fn put(
    State(app): State<App>,
    Params(query): Params<OfferQuery>,
    body: Body<ProfileJson>,
) -> Result<Json<ProfileJson>, Problem> {
    if app.shift_from_ms.is_some() && body.0 != ProfileJson::default() {
        return Err(Problem::new(
            Code::ScopeMissing,
            "the taxi company sets the prices and the vehicle of this car",
        ));
    }
    let change = OfferChange {
        go_online: query.online != Some(false),
        is_sure: query.sure == Some(true),
        is_other_vehicle: false,
    };
    change_offer(&app.account, body, change).await?;
    Ok(Json(shown_profile(&app.account).unwrap_or_default()))
}

/// How an offer is changed.
pub(crate) struct OfferChange {
    pub(crate) go_online: bool,
    pub(crate) is_sure: bool,
    /// Whether another vehicle takes the name of a fleet's car, and so begins with the fleet's settings.
    pub(crate) is_other_vehicle: bool,
}

/// Applies the body of `PUT /v1/offer`.
pub(crate) async fn change_offer(
    account: &Account,
    body: Body<ProfileJson>,
    OfferChange { go_online, is_sure, is_other_vehicle }: OfferChange,
) -> Result<(), Problem> {
    account.restore_coop().await;
    let usual = account.usual_offer().filter(|_| is_other_vehicle);
    let (before, lacks_prices) = usual.map_or_else(
        || (account.chosen_offer(), account.lacks_prices()),
        |(offer, lacks)| (Some(offer), lacks),
    );
    let vehicle = before.as_ref().and_then(|before| profile_json(before).vehicle);
    let change = body.over(&ProfileJson { vehicle, ..ProfileJson::default() })?;
    let first_prices = change.tariff.as_ref().filter(|_| lacks_prices).map(has_all_prices);
    // The prices of the vehicle before must not give way to examples.
    if first_prices == Some(false) || first_prices.is_none() && lacks_prices && !account.lacks_prices() {
        return Err(Error::BadValue(AccountRefusal::PricesMissing.into()).into());
    }
    let profile = profile_from_json(change, before, is_sure)?;
    if first_prices.is_some() {
        account.choose_prices(profile.clone())?;
    }
    account.change_offer(profile, go_online).await?;
    if is_other_vehicle {
        account.forget_vehicle().await?;
    }
    account
        .keep_own_settings(setting_keys("driver", &serde_json::from_slice(&body.1).unwrap_or_default()))?;
    Ok(())
}

/// The keys of the configuration for the values that a body names, such as `driver.tariff.base`.
fn setting_keys(path: &str, said: &Value) -> Vec<String> {
    match said {
        Value::Null => Vec::new(),
        Value::Object(all) => {
            all.iter().flat_map(|(name, said)| setting_keys(&format!("{path}.{name}"), said)).collect()
        }
        _ => vec![path.to_owned()],
    }
}

/// Stops offering rides, also after a restart, until the next `PUT`. A current ride goes on.
#[utoipa::path(delete, path = "/v1/offer", tag = "offers", responses(
    (status = 200, body = DoneJson),
    (status = 409, description = "Not a driver", body = Problem)
))]
pub(crate) async fn delete(State(app): State<App>) -> Result<Json<DoneJson>, Problem> {
    app.account.end_shift().await?;
    Ok(Json(DoneJson {}))
}

/// The state of a driver's device.
#[derive(Default, serde::Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub(crate) struct AttendedParams {
    /// Milliseconds; the default is 90 s, since a hidden page may run only once a minute.
    #[param(minimum = 1, maximum = 3600000)]
    within_ms: Option<u32>,
    /// Whether the node itself may be stopped without notice, as in a hidden page (P5.19).
    background: Option<bool>,
}

/// Heartbeat: reports that the driver is still at the device. From the first call on, the node stops offering rides
/// when no further call comes in time, also across a restart. That ends the shift as `DELETE /v1/offer` does, and with it
/// the need for heartbeats.
#[utoipa::path(post, path = "/v1/offer/attended", tag = "offers", params(AttendedParams), responses(
    (status = 200, body = DoneJson),
    (status = 409, description = "Not a driver", body = Problem)
))]
pub(crate) async fn attended(
    State(app): State<App>,
    Params(query): Params<AttendedParams>,
) -> Result<Json<DoneJson>, Problem> {
    app.account.require_driver()?;
    let within_ms = query.within_ms.unwrap_or(90_000);
    if !(1..=3_600_000).contains(&within_ms) {
        return Err(Problem::new(Code::BadParameter, "within_ms: expected 1 to 3600000"));
    }
    app.account.go_offline_after(std::time::Duration::from_millis(within_ms.into()))?;
    if let Some(is_background) = query.background {
        app.node.execute(Action::Background(is_background)).await?;
    }
    Ok(Json(DoneJson {}))
}

/// How a driver shows the place where a shift begins.
#[derive(serde::Serialize, serde::Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ShiftStartJson {
    /// Whether offers name only a cell of 0.7 km² there, because the driver may live there (P14.9).
    hidden: bool,
}

/// Whether this driver hides the place where a shift begins.
#[utoipa::path(get, path = "/v1/offer/start", tag = "offers", responses(
    (status = 200, body = ShiftStartJson),
    (status = 409, description = "Not a driver", body = Problem)
))]
pub(crate) async fn start(State(app): State<App>) -> Result<Json<ShiftStartJson>, Problem> {
    app.account.require_driver()?;
    Ok(Json(ShiftStartJson { hidden: app.account.hides_start() }))
}

/// Switches the hiding of the place where a shift begins on or off. A driver who starts at a rank needs none. The
/// choice survives a restart.
#[utoipa::path(put, path = "/v1/offer/start", tag = "offers", request_body = ShiftStartJson, responses(
    (status = 200, body = ShiftStartJson),
    (status = 409, description = "Not a driver", body = Problem)
))]
pub(crate) async fn set_start(
    State(app): State<App>,
    Body(start, _): Body<ShiftStartJson>,
) -> Result<Json<ShiftStartJson>, Problem> {
    app.account.set_hides_start(start.hidden).await?;
    Ok(Json(start))
}
