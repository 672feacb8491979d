//! A rider's consent to a dearer car (P14.7).

use axum::extract::{Extension, State};
use hailmesh_node::market::Action;
use hailmesh_types::Money;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::rides::{RideAnswer, answer};
use crate::app::App;
use crate::auth::Caller;
use crate::http::extract::{Body, RidePath};
use crate::json::from_json::{amount, bad};
use crate::schemas::{Problem, RideJson};

/// The highest fare that a rider allows. The `sum` of a `car_too_dear` has this form.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct AllowFareJson {
    /// Minor units; 0 takes the consent back.
    amount: u64,
    /// The ISO 4217 code of the currency.
    currency: String,
}

/// Lets the node take a dearer car, up to this fare, in place of one that is late or has cancelled. A present car stays
/// until the other has agreed. Until then a lower fare takes the consent back, and so does a restart of the node. The
/// consent also holds above the ride's `max_fare`. For riders.
#[utoipa::path(post, path = "/v1/rides/{id}/allow-fare", tag = "rides", params(("id" = String, Path, description = "Ride id")), request_body = AllowFareJson,
    responses((status = 200, body = RideJson), (status = 404, body = Problem, description = "No such ride"), (status = 409, body = Problem, description = "The ride looks for no other car")))]
pub(crate) async fn allow_fare(
    State(app): State<App>,
    Extension(Caller(scope)): Extension<Caller>,
    RidePath(ride): RidePath,
    Body(body, _): Body<AllowFareJson>,
) -> Result<RideAnswer, Problem> {
    let currency = body.currency.parse().map_err(|error| bad("currency", error))?;
    let fare = Money { amount: amount("amount", body.amount)?, currency };
    app.node.execute(Action::AllowFare(ride, fare)).await?;
    answer(&app, scope, ride).await
}
