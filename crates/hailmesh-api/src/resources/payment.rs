//! The hand-off to cash or a bank's app. The node moves no money.

use axum::Json;
use axum::extract::State;
use axum::http::header;
use axum::response::{IntoResponse, Response};
use hailmesh_node::market::{NoteCommand, RideId, RideNotes};
use hailmesh_node::wire::PaymentMethod;
use hailmesh_pay::{Payee, transfer};
use hailmesh_types::{Amount, Money, Role};

use super::messages::send;
use crate::account_json::{card_from_json, card_json};
use crate::app::App;
use crate::http::extract::{Body, RidePath};
use crate::http::refusal::ApiRefusal;
use crate::json::from_json::bad;
use crate::json::to_json::{money, time};
use crate::qr::qr_rows;
use crate::schemas::{
    Code, DriverCardJson, OwnPayeeJson, PaidJson, PayeeJson, PaymentJson, Problem, ReceivedJson, TipJson,
};

/// The total and the tip. A claim counts for the driver, and for a rider who can no longer agree to it. A
/// driver's correction does so also beside a signed sum.
fn due(notes: &RideNotes) -> Option<Money> {
    let claimed = notes.claimed.filter(|_| !notes.may_agree);
    let proposed = claimed.filter(|_| notes.correction.is_some());
    (proposed.or(notes.total).or(claimed))
        .map(|total| Money { amount: total.amount.checked_add(notes.tip).unwrap_or(total.amount), ..total })
}

/// What notes and coins can pay of a sum.
fn cash(app: &App, sum: Money) -> Money {
    Money { amount: app.account.cash_step(sum.currency).round(sum.amount), ..sum }
}

/// A code for this sum, if there is one. None for a code that no honest driver sends.
fn payee_json(code: &str, sum: Option<Money>) -> Option<PayeeJson> {
    let payee = Payee::parse(code).ok()?;
    let (code, has_amount, link) = match sum.map(|sum| payee.request(sum)) {
        Some(request) => (request.code, request.has_amount, request.link),
        None => (payee.code().to_owned(), false, None),
    };
    Some(PayeeJson {
        scheme: payee.scheme().name().to_owned(),
        name: hailmesh_types::visible(payee.name()),
        account: hailmesh_types::visible(payee.account()),
        qr: qr_rows(&code).filter(|_| payee.is_scannable()).unwrap_or_default(),
        code,
        has_amount,
        link,
    })
}

fn amount(minor: u64) -> Result<Amount, Problem> {
    Amount::from_minor(minor).map_err(|error| bad("amount", error))
}

/// What a ride costs, how it can be paid, and whether it is.
#[utoipa::path(get, path = "/v1/rides/{id}/payment", tag = "rides", params(("id" = String, Path, description = "Ride id")),
    responses((status = 200, body = PaymentJson), (status = 404, body = Problem, description = "No such ride")))]
pub(crate) async fn show(
    State(app): State<App>,
    RidePath(ride): RidePath,
) -> Result<Json<PaymentJson>, Problem> {
    let notes = app.node.notes(ride).await?;
    let json = |sum: Money| money(sum.amount, sum.currency);
    // Rounding changes only what an earlier release has signed (P9.9).
    let due = due(&notes).map(transfer);
    // A driver shows the code while the bill still waits for its signature.
    let own = app.node.ride(ride).await?.filter(|view| view.role == Role::Driver && !view.state.is_over());
    let currency = due.map(|due| due.currency).or_else(|| Some(own.as_ref()?.fare?.1));
    let billed = own.and_then(|view| Some(transfer(Money { amount: view.total?, currency: view.fare?.1 })));
    Ok(Json(PaymentJson {
        total: notes.total.map(json),
        tip: notes.total.filter(|_| notes.tip > Amount::ZERO).map(|total| money(notes.tip, total.currency)),
        due: due.map(json),
        cash: due.map(|due| cash(&app, due)).map(json),
        cash_step: currency.map(|currency| app.account.cash_step(currency).minor()),
        payee: notes.payee.and_then(|code| payee_json(code.expose(), due.or(billed))),
        paid: notes.paid.map(|paid| PaidJson {
            amount: json(paid.amount),
            method: paid.method.name().to_owned(),
            at: time(paid.at),
        }),
        supported: !notes.is_refused,
    }))
}

/// Adds a tip to a completed ride, until it is paid. It is rounded down to the cash step. For riders.
#[utoipa::path(post, path = "/v1/rides/{id}/tip", tag = "rides", params(("id" = String, Path, description = "Ride id")), request_body = TipJson,
    responses((status = 200, body = PaymentJson), (status = 404, body = Problem, description = "No such ride"), (status = 409, body = Problem, description = "Not possible in this state")))]
pub(crate) async fn tip(
    State(app): State<App>,
    RidePath(ride): RidePath,
    Body(body, _): Body<TipJson>,
) -> Result<Json<PaymentJson>, Problem> {
    let mut tip = amount(body.amount)?;
    if let Some(Money { currency, .. }) = app.node.notes(ride).await?.total.filter(|_| tip > Amount::ZERO) {
        let step = app.account.cash_step(currency);
        tip = step.floor(tip);
        if tip == Amount::ZERO {
            let sum = Money { amount: amount(step.minor().into())?, currency };
            return Err(Problem::with_message(Code::BadValue, ApiRefusal::TipTooSmall { sum }));
        }
    }
    send(&app, NoteCommand::Tip(ride, tip)).await?;
    show(State(app), RidePath(ride)).await
}

/// Signs that an ended ride is paid. Only `correct-payment` replaces that record. For drivers.
#[utoipa::path(post, path = "/v1/rides/{id}/paid", tag = "rides", params(("id" = String, Path, description = "Ride id")), request_body = ReceivedJson,
    responses((status = 200, body = PaymentJson), (status = 404, body = Problem, description = "No such ride"), (status = 409, body = Problem, description = "Not possible in this state")))]
pub(crate) async fn paid(
    State(app): State<App>,
    RidePath(ride): RidePath,
    Body(body, _): Body<ReceivedJson>,
) -> Result<Json<PaymentJson>, Problem> {
    let (amount, method) = received(&app, ride, &body).await?;
    send(&app, NoteCommand::Paid(ride, amount, method)).await?;
    show(State(app), RidePath(ride)).await
}

/// Replaces the record of a ride's payment, at most three times. An amount of zero says that the ride is not paid. For
/// drivers.
#[utoipa::path(post, path = "/v1/rides/{id}/correct-payment", tag = "rides", params(("id" = String, Path, description = "Ride id")), request_body = ReceivedJson,
    responses((status = 200, body = PaymentJson), (status = 404, body = Problem, description = "No such ride"), (status = 409, body = Problem, description = "Not possible in this state")))]
pub(crate) async fn correct(
    State(app): State<App>,
    RidePath(ride): RidePath,
    Body(body, _): Body<ReceivedJson>,
) -> Result<Json<PaymentJson>, Problem> {
    let (amount, method) = received(&app, ride, &body).await?;
    send(&app, NoteCommand::CorrectPayment(ride, amount, method)).await?;
    show(State(app), RidePath(ride)).await
}

/// What a driver has received, and how. Without an amount, that is the sum which is due.
async fn received(app: &App, ride: RideId, body: &ReceivedJson) -> Result<(Amount, PaymentMethod), Problem> {
    let method = *PaymentMethod::ALL
        .iter()
        .find(|method| method.name() == body.method)
        .ok_or_else(|| Problem::new(Code::BadValue, "method: expected cash or transfer"))?;
    let received = match body.amount {
        Some(minor) => amount(minor)?,
        None => {
            let unsigned = || Problem::with_message(Code::WrongState, ApiRefusal::AmountMissing);
            let due = due(&app.node.notes(ride).await?).ok_or_else(unsigned)?;
            if method == PaymentMethod::Cash { cash(app, due).amount } else { transfer(due).amount }
        }
    };
    Ok((received, method))
}

/// The payment file, which can be checked offline together with the receipt.
#[utoipa::path(get, path = "/v1/rides/{id}/payment-proof", tag = "rides", params(("id" = String, Path, description = "Ride id")),
    responses(
        (status = 200, content((Vec<u8> = "application/octet-stream"))),
        (status = 404, description = "No such ride, or it is not paid", body = Problem)
    ))]
pub(crate) async fn proof(State(app): State<App>, RidePath(ride): RidePath) -> Result<Response, Problem> {
    let paid = app.node.notes(ride).await?.paid;
    let paid = paid.ok_or_else(|| Problem::with_message(Code::NoReceipt, ApiRefusal::NotPaid))?;
    let name = format!("attachment; filename=\"{ride}.payment\"");
    Ok(([(header::CONTENT_DISPOSITION, name)], paid.proof.encode()).into_response())
}

/// Returns the payment code and the phone number that this driver gives each of its riders.
#[utoipa::path(get, path = "/v1/payee", tag = "offers", responses((status = 200, body = OwnPayeeJson)))]
pub(crate) async fn payee(State(app): State<App>) -> Json<OwnPayeeJson> {
    let DriverCardJson { code, phone } = card_json(app.account.card());
    let refused = app.account.card_error().map(|error| error.to_string());
    Json(OwnPayeeJson { payee: payee_json(&code, None), code, phone, refused })
}

/// Updates and persists the driver's payment code and phone number. With a code the offer has the feature `transfers`.
/// A ride keeps the first code that it got.
#[utoipa::path(put, path = "/v1/payee", tag = "offers", request_body = DriverCardJson, responses(
    (status = 200, body = OwnPayeeJson),
    (status = 409, description = "Not a driver", body = Problem),
    (status = 422, description = "Not a code, or not a number", body = Problem)
))]
pub(crate) async fn set_payee(
    State(app): State<App>,
    body: Body<DriverCardJson>,
) -> Result<Json<OwnPayeeJson>, Problem> {
    app.account.set_card(&card_from_json(body.over(&card_json(app.account.card()))?)).await?;
    Ok(payee(State(app)).await)
}
