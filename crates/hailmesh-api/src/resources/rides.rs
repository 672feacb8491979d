//! Rides and their actions.

use axum::Json;
use axum::extract::{Extension, State};
use axum::http::{HeaderMap, HeaderValue, header};
use axum::response::{IntoResponse, Response};
use hailmesh_node::NodeEvent;
use hailmesh_node::market::codes::{BoardingRefusal, Refusal};
use hailmesh_node::market::{Action, RideId, RideView, Update};
use hailmesh_node::wire::RideState;
use hailmesh_rt::time::timeout;
use hailmesh_types::Duration;

use super::car::{AnswerQuery, CarQuery};
use crate::app::App;
use crate::auth::Caller;
use crate::auth::Scope;
use crate::http::extract::{Body, Params, RidePath, TaximeterQuery, accepts_json};
use crate::json::from_json::{
    completion_from_json, confirmed_if, dispute_text, fare, rating_text, reading_from_query, total_from_query,
};
use crate::json::to_json::{base64, details_json};
use crate::json::trip::Trip;
use crate::schemas::{
    BoardJson, CancelQuery, Code, CompleteJson, CounterJson, DisputeJson, EnRouteJson, Problem, RateJson,
    ReceiptJson, RideDetailsJson, RideJson,
};

/// How long an action waits for an automatic answer of the other side's node.
pub(super) const ANSWER_TIMEOUT: std::time::Duration = std::time::Duration::from_secs(5);
/// How long boarding waits: the node repeats the code for 10 s (P8.6).
const BOARDING_TIMEOUT: std::time::Duration = std::time::Duration::from_secs(12);

pub(crate) type RideAnswer = Json<RideJson>;

/// A ride with all data that its user may see.
#[utoipa::path(get, path = "/v1/rides/{id}", tag = "rides", params(("id" = String, Path, description = "Ride id")),
    responses((status = 200, body = RideJson), (status = 404, description = "No such ride", body = Problem)))]
pub(crate) async fn show(
    State(app): State<App>,
    Extension(Caller(scope)): Extension<Caller>,
    RidePath(ride): RidePath,
) -> Result<RideAnswer, Problem> {
    answer(&app, scope, ride).await
}

/// Returns the actions that are possible in a ride now, the current warnings about it, and the line items of its bill.
#[utoipa::path(get, path = "/v1/rides/{id}/details", tag = "rides", params(("id" = String, Path, description = "Ride id")),
    responses((status = 200, body = RideDetailsJson), (status = 404, description = "No such ride", body = Problem)))]
pub(crate) async fn details(
    State(app): State<App>,
    Extension(Caller(scope)): Extension<Caller>,
    RidePath(ride): RidePath,
) -> Result<Json<RideDetailsJson>, Problem> {
    let view = view_of(&app, ride).await?;
    let receipt = if view.total.is_some() { app.node.receipt(ride).await? } else { None };
    let trip = receipt.as_deref().map_or_default(Trip::of);
    Ok(Json(details_json(&view, trip, scope != Scope::Read)))
}

/// The receipt, a file that can be checked offline. The answer is JSON with the file in
/// base 64 if `Accept` asks for JSON, otherwise the file itself.
#[utoipa::path(get, path = "/v1/rides/{id}/receipt", tag = "rides", params(("id" = String, Path, description = "Ride id")),
    responses(
        (status = 200, content(
            (Vec<u8> = "application/octet-stream"),
            (ReceiptJson = "application/json")
        )),
        (status = 404, description = "No such ride, or no receipt yet", body = Problem)
    ))]
pub(crate) async fn receipt(
    State(app): State<App>,
    headers: HeaderMap,
    RidePath(ride): RidePath,
) -> Result<Response, Problem> {
    let Some(bytes) = app.node.receipt(ride).await? else {
        return Err(match app.node.ride(ride).await? {
            Some(view) => Problem::new(
                Code::NoReceipt,
                format!("ride {ride} is {}: a receipt exists from the moment it is committed", view.state),
            ),
            None => Refusal::UnknownRide { ride }.into(),
        });
    };
    if accepts_json(&headers) {
        let length = bytes.len() as u64;
        let receipt = ReceiptJson { ride_id: ride.to_string(), receipt: base64(&bytes), bytes: length };
        return Ok(Json(receipt).into_response());
    }
    let mut response = bytes.into_response();
    let headers = response.headers_mut();
    headers.insert(header::CONTENT_TYPE, HeaderValue::from_static("application/octet-stream"));
    let name = format!("attachment; filename=\"{ride}.receipt\"");
    if let Ok(name) = HeaderValue::from_str(&name) {
        headers.insert(header::CONTENT_DISPOSITION, name);
    }
    Ok(response)
}

/// Accepts a request (driver) or a final fare (rider). For a day after the end, a user who names the `total` accepts
/// the driver's claim, or the other side's correction.
#[utoipa::path(post, path = "/v1/rides/{id}/accept", tag = "rides", params(("id" = String, Path, description = "Ride id"), AnswerQuery),
    responses((status = 200, body = RideJson), (status = 404, body = Problem, description = "No such ride"), (status = 409, body = Problem, description = "Not possible in this state")))]
pub(crate) async fn accept(
    State(app): State<App>,
    Extension(Caller(scope)): Extension<Caller>,
    RidePath(ride): RidePath,
    Params(query): Params<AnswerQuery>,
) -> Result<RideAnswer, Problem> {
    let command = match query.total {
        Some(total) => Action::AcceptFare(ride, total_from_query(total)?),
        None => Action::Accept(ride),
    };
    let command = CarQuery { car: query.car }.address(command)?;
    // The response includes the other side's answer, if that comes soon: whether it confirms, and where it waits.
    let undecided = [RideState::Requested, RideState::Held, RideState::Committed];
    let is_answered = |view: &RideView| {
        !undecided.contains(&view.state) && (view.pickup.is_some() || !view.state.is_open())
    };
    act_until(&app, scope, ride, command, is_answered).await
}

/// Declines a request (driver), a final fare (rider) or the other side's correction, or else withdraws one's own.
#[utoipa::path(post, path = "/v1/rides/{id}/decline", tag = "rides", params(("id" = String, Path, description = "Ride id"), CarQuery),
    responses((status = 200, body = RideJson), (status = 404, body = Problem, description = "No such ride"), (status = 409, body = Problem, description = "Not possible in this state")))]
pub(crate) async fn decline(
    State(app): State<App>,
    Extension(Caller(scope)): Extension<Caller>,
    RidePath(ride): RidePath,
    Params(query): Params<CarQuery>,
) -> Result<RideAnswer, Problem> {
    act(&app, scope, ride, query.address(Action::Decline(ride))?).await
}

/// Proposes another fare for a rider's request. For drivers.
#[utoipa::path(post, path = "/v1/rides/{id}/counter", tag = "rides", params(("id" = String, Path, description = "Ride id")), request_body = CounterJson,
    responses((status = 200, body = RideJson), (status = 404, body = Problem, description = "No such ride"), (status = 409, body = Problem, description = "Not possible in this state")))]
pub(crate) async fn counter(
    State(app): State<App>,
    Extension(Caller(scope)): Extension<Caller>,
    RidePath(ride): RidePath,
    Body(body, _): Body<CounterJson>,
) -> Result<RideAnswer, Problem> {
    act(&app, scope, ride, Action::Counter(ride, fare(body.fare)?)).await
}

/// Ends a ride after boarding without the other side's signature.
#[utoipa::path(post, path = "/v1/rides/{id}/end", tag = "rides", params(("id" = String, Path, description = "Ride id")),
    responses((status = 200, body = RideJson), (status = 404, body = Problem, description = "No such ride"), (status = 409, body = Problem, description = "Not possible in this state, or too early")))]
pub(crate) async fn end(
    State(app): State<App>,
    Extension(Caller(scope)): Extension<Caller>,
    RidePath(ride): RidePath,
) -> Result<RideAnswer, Problem> {
    act(&app, scope, ride, Action::EndAlone(ride)).await
}

/// Ends a ride before boarding, or stops a search. If a fee is due, the request must state its amount.
#[utoipa::path(post, path = "/v1/rides/{id}/cancel", tag = "rides", params(("id" = String, Path, description = "Ride id"), CancelQuery),
    responses((status = 200, body = RideJson), (status = 404, body = Problem, description = "No such ride"), (status = 409, body = Problem, description = "Not possible in this state, or `fee_due`: it costs more than the request names")))]
pub(crate) async fn cancel(
    State(app): State<App>,
    Extension(Caller(scope)): Extension<Caller>,
    RidePath(ride): RidePath,
    Params(query): Params<CancelQuery>,
) -> Result<RideAnswer, Problem> {
    app.account.orders().await.cancel_ride(ride, query.fee_max()).await?;
    answer(&app, scope, ride).await
}

/// Leaves a car that does not come, if that is free. Unlike after `cancel`, the ride's order looks for another car, and
/// does not ask this one again. For riders.
#[utoipa::path(post, path = "/v1/rides/{id}/leave", tag = "rides", params(("id" = String, Path, description = "Ride id")),
    responses((status = 200, body = RideJson), (status = 404, body = Problem, description = "No such ride"), (status = 409, body = Problem, description = "Not possible in this state, or `fee_due`")))]
pub(crate) async fn leave(
    State(app): State<App>,
    Extension(Caller(scope)): Extension<Caller>,
    RidePath(ride): RidePath,
) -> Result<RideAnswer, Problem> {
    act(&app, scope, ride, Action::Leave(ride)).await
}

/// Reports that the driver has left for the pickup.
#[utoipa::path(post, path = "/v1/rides/{id}/en-route", tag = "rides", params(("id" = String, Path, description = "Ride id")), request_body = EnRouteJson,
    responses((status = 200, body = RideJson), (status = 404, body = Problem, description = "No such ride"), (status = 409, body = Problem, description = "Not possible in this state")))]
pub(crate) async fn en_route(
    State(app): State<App>,
    Extension(Caller(scope)): Extension<Caller>,
    RidePath(ride): RidePath,
    Body(body, _): Body<EnRouteJson>,
) -> Result<RideAnswer, Problem> {
    act(&app, scope, ride, Action::EnRoute(ride, body.eta_ms.map(Duration::from_millis))).await
}

/// Reports that the driver is at the pickup.
#[utoipa::path(post, path = "/v1/rides/{id}/arrive", tag = "rides", params(("id" = String, Path, description = "Ride id")),
    responses((status = 200, body = RideJson), (status = 404, body = Problem, description = "No such ride"), (status = 409, body = Problem, description = "Not possible in this state")))]
pub(crate) async fn arrive(
    State(app): State<App>,
    Extension(Caller(scope)): Extension<Caller>,
    RidePath(ride): RidePath,
) -> Result<RideAnswer, Problem> {
    act(&app, scope, ride, Action::Arrive(ride)).await
}

/// Boards the passenger with the boarding code. After `rider_unreachable` the node keeps the code, and the ride begins
/// when the rider's node takes it.
#[utoipa::path(post, path = "/v1/rides/{id}/board", tag = "rides", params(("id" = String, Path, description = "Ride id")), request_body = BoardJson,
    responses((status = 200, body = RideJson), (status = 404, body = Problem, description = "No such ride"), (status = 409, body = Problem, description = "Not possible in this state, or a wrong code")))]
pub(crate) async fn board(
    State(app): State<App>,
    Extension(Caller(scope)): Extension<Caller>,
    RidePath(ride): RidePath,
    Body(body, _): Body<BoardJson>,
) -> Result<RideAnswer, Problem> {
    // The rider's node compares the code: its answer comes as an event.
    let mut updates = app.node.updates(Some(app.node.last_event_id()));
    app.node.execute(Action::Board(ride, body.code)).await?;
    let is_on_board = app.node.ride(ride).await?.is_some_and(|view| view.state == RideState::InProgress);
    if is_on_board {
        return answer(&app, scope, ride).await;
    }
    let answered = async {
        while let Some(next) = updates.next().await {
            match next.event {
                NodeEvent::Market(Update::BoardingRefused { ride: of, refusal }) if of == ride => {
                    return Err(Problem::with_message(Code::Boarding, refusal));
                }
                NodeEvent::Market(Update::Ride { ride: of, .. }) if of == ride => return Ok(()),
                _ => {}
            }
        }
        Ok(())
    };
    timeout(BOARDING_TIMEOUT, answered).await.unwrap_or_else(|_| {
        let what = "the rider's node has not answered: the ride begins when it does, or with the long code";
        Err(Problem::with_message(
            Code::Boarding,
            BoardingRefusal::RiderUnreachable.message().with_text(what),
        ))
    })?;
    answer(&app, scope, ride).await
}

/// Ends the ride and proposes the final fare.
#[utoipa::path(post, path = "/v1/rides/{id}/complete", tag = "rides", params(("id" = String, Path, description = "Ride id"), TaximeterQuery), request_body = CompleteJson,
    responses((status = 200, body = RideJson), (status = 404, body = Problem, description = "No such ride"), (status = 409, body = Problem, description = "Not possible in this state")))]
pub(crate) async fn complete(
    State(app): State<App>,
    Extension(Caller(scope)): Extension<Caller>,
    RidePath(ride): RidePath,
    Params(query): Params<TaximeterQuery>,
    Body(body, _): Body<CompleteJson>,
) -> Result<RideAnswer, Problem> {
    let figures = completion_from_json(&body)?;
    let command = match reading_from_query(&query)? {
        Some(reading) => Action::CompleteByTaximeter(ride, reading, figures),
        None => Action::Complete(ride, figures),
    };
    let command = confirmed_if(query.sure == Some(true), command);
    // The rider's node co-signs by itself when the figures are right (P9.4).
    act_until(&app, scope, ride, command, |view| view.state != RideState::InProgress).await
}

/// Begins the ride on the driver's word, because the rider's phone does not answer. Send the rider's digits to `board`
/// first, so that the rider's node can confirm the boarding later. For drivers.
#[utoipa::path(post, path = "/v1/rides/{id}/board-unconfirmed", tag = "rides", params(("id" = String, Path, description = "Ride id")),
    responses((status = 200, body = RideJson), (status = 404, body = Problem, description = "No such ride"), (status = 409, body = Problem, description = "Not possible in this state")))]
pub(crate) async fn board_unconfirmed(
    State(app): State<App>,
    Extension(Caller(scope)): Extension<Caller>,
    RidePath(ride): RidePath,
) -> Result<RideAnswer, Problem> {
    act(&app, scope, ride, Action::BoardUnconfirmed(ride)).await
}

/// Confirms that the passenger is in the car of a driver who has started without the code, or whose node is silent. That ends the search for another car. For riders.
#[utoipa::path(post, path = "/v1/rides/{id}/confirm-boarding", tag = "rides", params(("id" = String, Path, description = "Ride id"), CarQuery),
    responses((status = 200, body = RideJson), (status = 404, body = Problem, description = "No such ride"), (status = 409, body = Problem, description = "Not possible in this state")))]
pub(crate) async fn confirm_boarding(
    State(app): State<App>,
    Extension(Caller(scope)): Extension<Caller>,
    RidePath(ride): RidePath,
    Params(query): Params<CarQuery>,
) -> Result<RideAnswer, Problem> {
    act(&app, scope, ride, query.address(Action::AnswerBoarding(ride, true))?).await
}

/// Reports that the passenger is not in the car of a driver who has started without the code. The ride ends with
/// nothing due, also after its driver has finished it, and its order looks for another car. It also takes back
/// `confirm-boarding`: an open ride then waits for its car again. For riders.
#[utoipa::path(post, path = "/v1/rides/{id}/deny-boarding", tag = "rides", params(("id" = String, Path, description = "Ride id"), CarQuery),
    responses((status = 200, body = RideJson), (status = 404, body = Problem, description = "No such ride"), (status = 409, body = Problem, description = "Not possible in this state")))]
pub(crate) async fn deny_boarding(
    State(app): State<App>,
    Extension(Caller(scope)): Extension<Caller>,
    RidePath(ride): RidePath,
    Params(query): Params<CarQuery>,
) -> Result<RideAnswer, Problem> {
    act(&app, scope, ride, query.address(Action::AnswerBoarding(ride, false))?).await
}

/// Ends a ride whose driver does not answer, and signs its agreed fare unless that is metered or an estimate. It confirms
/// the boarding of a silent car. For riders.
#[utoipa::path(post, path = "/v1/rides/{id}/end-as-agreed", tag = "rides", params(("id" = String, Path, description = "Ride id")),
    responses((status = 200, body = RideJson), (status = 404, body = Problem, description = "No such ride"), (status = 409, body = Problem, description = "Not possible in this state")))]
pub(crate) async fn end_as_agreed(
    State(app): State<App>,
    Extension(Caller(scope)): Extension<Caller>,
    RidePath(ride): RidePath,
) -> Result<RideAnswer, Problem> {
    act(&app, scope, ride, Action::EndAsAgreed(ride)).await
}

/// Takes the bill back, because the ride goes on. A bill that the rider has signed meanwhile stands. For drivers.
#[utoipa::path(post, path = "/v1/rides/{id}/withdraw-bill", tag = "rides", params(("id" = String, Path, description = "Ride id")),
    responses((status = 200, body = RideJson), (status = 404, body = Problem, description = "No such ride"), (status = 409, body = Problem, description = "Not possible in this state")))]
pub(crate) async fn withdraw_bill(
    State(app): State<App>,
    Extension(Caller(scope)): Extension<Caller>,
    RidePath(ride): RidePath,
) -> Result<RideAnswer, Problem> {
    act(&app, scope, ride, Action::WithdrawBill(ride)).await
}

/// Claims that the other side did not come.
#[utoipa::path(post, path = "/v1/rides/{id}/no-show", tag = "rides", params(("id" = String, Path, description = "Ride id")),
    responses((status = 200, body = RideJson), (status = 404, body = Problem, description = "No such ride"), (status = 409, body = Problem, description = "Not possible in this state, or too early")))]
pub(crate) async fn no_show(
    State(app): State<App>,
    Extension(Caller(scope)): Extension<Caller>,
    RidePath(ride): RidePath,
) -> Result<RideAnswer, Problem> {
    act(&app, scope, ride, Action::NoShow(ride)).await
}

/// Disputes a ride, during it or afterwards. A bill that comes later needs the user's consent.
#[utoipa::path(post, path = "/v1/rides/{id}/dispute", tag = "rides", params(("id" = String, Path, description = "Ride id")), request_body = DisputeJson,
    responses((status = 200, body = RideJson), (status = 404, body = Problem, description = "No such ride"), (status = 409, body = Problem, description = "Nothing was agreed, or there were too many disputes")))]
pub(crate) async fn dispute(
    State(app): State<App>,
    Extension(Caller(scope)): Extension<Caller>,
    RidePath(ride): RidePath,
    Body(body, _): Body<DisputeJson>,
) -> Result<RideAnswer, Problem> {
    act(&app, scope, ride, Action::Dispute(ride, dispute_text(&body)?)).await
}

/// Rates the other side. The rating is valid with a receipt that proves a completed ride.
#[utoipa::path(post, path = "/v1/rides/{id}/rate", tag = "rides", params(("id" = String, Path, description = "Ride id")), request_body = RateJson,
    responses((status = 200, body = RideJson), (status = 404, body = Problem, description = "No such ride"), (status = 409, body = Problem, description = "Not possible in this state")))]
pub(crate) async fn rate(
    State(app): State<App>,
    Extension(Caller(scope)): Extension<Caller>,
    RidePath(ride): RidePath,
    Body(body, _): Body<RateJson>,
) -> Result<RideAnswer, Problem> {
    let text = rating_text(&body)?;
    act(&app, scope, ride, Action::Rate(ride, body.stars, text)).await
}

async fn act(app: &App, scope: Scope, ride: RideId, command: Action) -> Result<RideAnswer, Problem> {
    app.node.execute(command).await?;
    answer(app, scope, ride).await
}

/// As [`act`], but waits a moment for an automatic answer of the other side's node.
async fn act_until(
    app: &App,
    scope: Scope,
    ride: RideId,
    command: Action,
    wanted: impl Fn(&RideView) -> bool,
) -> Result<RideAnswer, Problem> {
    app.node.execute(command).await?;
    app.node.wait_ride(ride, wanted, ANSWER_TIMEOUT).await?;
    answer(app, scope, ride).await
}

pub(super) async fn answer(app: &App, scope: Scope, ride: RideId) -> Result<RideAnswer, Problem> {
    Ok(ride_answer(scope, &view_of(app, ride).await?))
}

/// A ride of the node, or a search that the node has lost at a restart.
pub(super) async fn view_of(app: &App, ride: RideId) -> Result<RideView, Problem> {
    match app.node.ride(ride).await? {
        Some(view) => Ok(view),
        None => {
            Ok(app.account.orders().await.lost_search(ride).await.ok_or(Refusal::UnknownRide { ride })?)
        }
    }
}

pub(super) fn ride_answer(scope: Scope, view: &RideView) -> RideAnswer {
    Json(RideJson::new(view, scope != Scope::Read))
}
