//! Corrections of a ride's ending (P35).

use axum::extract::{Extension, State};
use axum::http::header;
use axum::response::{IntoResponse, Response};
use hailmesh_node::market::{Action, Correction};
use hailmesh_types::Amount;
use serde::Deserialize;
use utoipa::IntoParams;

use super::car::CarQuery;
use super::rides::{RideAnswer, answer};
use crate::app::App;
use crate::auth::Caller;
use crate::http::extract::{Params, RidePath};
use crate::json::from_json::{confirmed_if, total_from_query};
use crate::schemas::{Code, Problem, RideJson};

/// How a user says that a ride has ended.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct CorrectQuery {
    /// All that the rider owes, with the extras and without a tip, minor units.
    total: u64,
    /// The part of the total that is for tolls and other additions, minor units. By default the ride keeps its extras.
    extra: Option<u64>,
    /// Whether the passenger rode in this car; otherwise the total is a fee. By default it is true if the boarding is
    /// proven, or if the total is above the fee that stands.
    took_place: Option<bool>,
    /// For riders: the `agreement` of one of the ride's `other_cars`. The default is the car that the ride shows.
    car: Option<String>,
    /// Whether the user has checked the sum again, after `sum_unusual`.
    sure: Option<bool>,
}

/// Proposes how a ride has really ended, from its bill until a day after its end. It ends a billed ride. Once the other side has signed the same, the
/// correction replaces every earlier sum, claim or denial. Until then a driver's proposal is its claim. A rider's node
/// agrees by itself only to a lower sum than it has signed.
#[utoipa::path(post, path = "/v1/rides/{id}/correct", tag = "rides", params(("id" = String, Path, description = "Ride id"), CorrectQuery),
    responses((status = 200, body = RideJson), (status = 404, body = Problem, description = "No such ride"), (status = 409, body = Problem, description = "Not possible in this state"), (status = 422, body = Problem, description = "A value is not allowed")))]
pub(crate) async fn correct(
    State(app): State<App>,
    Extension(Caller(scope)): Extension<Caller>,
    RidePath(ride): RidePath,
    Params(query): Params<CorrectQuery>,
) -> Result<RideAnswer, Problem> {
    let extras = query.extra.map(Amount::from_minor).transpose();
    let mut correction = Correction::new(total_from_query(query.total)?);
    correction.extras =
        extras.map_err(|error| Problem::new(Code::BadParameter, format!("extra: {error}")))?;
    correction.took_place = query.took_place;
    let action = CarQuery { car: query.car }.address(Action::Correct(ride, correction))?;
    app.node.execute(confirmed_if(query.sure == Some(true), action)).await?;
    answer(&app, scope, ride).await
}

/// The correction file, which can be checked offline together with the receipt.
#[utoipa::path(get, path = "/v1/rides/{id}/correction-proof", tag = "rides", params(("id" = String, Path, description = "Ride id")),
    responses(
        (status = 200, content((Vec<u8> = "application/octet-stream"))),
        (status = 404, description = "No such ride, or it is not corrected", body = Problem)
    ))]
pub(crate) async fn proof(State(app): State<App>, RidePath(ride): RidePath) -> Result<Response, Problem> {
    let proof = app.node.notes(ride).await?.correction;
    let proof =
        proof.ok_or_else(|| Problem::new(Code::NoReceipt, "the ending of this ride is not corrected"))?;
    let name = format!("attachment; filename=\"{ride}.correction\"");
    Ok(([(header::CONTENT_DISPOSITION, name)], proof.encode()).into_response())
}
