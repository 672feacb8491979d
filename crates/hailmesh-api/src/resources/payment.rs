//! The hand-off to cash or a bank's app. The node moves no money.

use axum::Json;
use axum::extract::State;
use axum::http::header;
use axum::response::{IntoResponse, Response};
use hailmesh_node::market::codes::Refusal;
use hailmesh_node::market::{MovementEntry, NoteCommand, RideId};
use hailmesh_node::wire::{MovementKind, PaymentMethod, RideAccount};
use hailmesh_pay::{Payee, transfer};
use hailmesh_types::{Amount, Money, Role};
use serde::Deserialize;
use utoipa::IntoParams;

use crate::account_json::{card_from_json, card_json};
use crate::app::App;
use crate::http::extract::{Body, Params, RidePath};
use crate::http::refusal::ApiRefusal;
use crate::json::account::account_json;
use crate::json::from_json::{bad, confirmed_if, total_from_query};
use crate::json::to_json::{sum_json, time};
use crate::qr::qr_rows;
use crate::schemas::{
    Code, CorrectedPaymentJson, DriverCardJson, LateEntryJson, OwnPayeeJson, PaidJson, PayeeJson,
    PaymentJson, Problem, ReceivedJson, TipJson,
};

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

fn amount(field: &str, minor: u64) -> Result<Amount, Problem> {
    Amount::from_minor(minor).map_err(|error| bad(field, error))
}

fn method(name: &str) -> Result<PaymentMethod, Problem> {
    let method = PaymentMethod::ALL.iter().copied().find(|method| method.name() == name);
    method.ok_or_else(|| Problem::new(Code::BadValue, "method: expected cash, transfer, card or account"))
}

/// Whether a sum is confirmed.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default)]
#[into_params(parameter_in = Query)]
pub(crate) struct SureQuery {
    /// Whether the user has checked the sum again, after `sum_unusual`.
    sure: bool,
}

/// Takes the action, and answers with the ride's payment.
async fn settle(
    app: App,
    ride: RideId,
    command: NoteCommand,
    is_sure: bool,
) -> Result<Json<PaymentJson>, Problem> {
    app.node.execute(confirmed_if(is_sure, command.into())).await?;
    show(State(app), RidePath(ride)).await
}

fn entry(kind: MovementKind, body: &ReceivedJson) -> Result<MovementEntry, Problem> {
    let mut entry = MovementEntry::new(kind, method(&body.method)?);
    entry.amount = body.amount.map(|minor| amount("amount", minor)).transpose()?;
    entry.after = body.after.map(|minor| amount("after", minor)).transpose()?;
    Ok(entry)
}

/// What a ride costs, how it can be paid, and whether it is.
#[utoipa::path(get, path = "/v1/rides/{id}/payment", tag = "rides", params(("id" = String, Path, description = "Ride id")),
    responses((status = 200, body = PaymentJson), (status = 404, body = Problem, description = "No such ride")))]
pub(crate) async fn show(
    State(app): State<App>,
    RidePath(ride): RidePath,
) -> Result<Json<PaymentJson>, Problem> {
    let mut notes = app.node.notes(ride).await?;
    app.account.late_entries().await?.add_to(ride, &mut notes.account);
    let account = notes.account.as_ref();
    let due = notes.payable().map(transfer);
    let rest = notes.due().map(transfer).filter(|rest| rest.amount > Amount::ZERO);
    // A driver shows the code while the bill still waits for its signature.
    let own = account.filter(|account| app.node.role() == Some(Role::Driver) && account.balance.is_unknown());
    let billed = own.and_then(RideAccount::bill).map(|bill| transfer(bill.total));
    let currency = due.map(|due| due.currency).or(own.map(RideAccount::currency));
    let paid = |account: &RideAccount| {
        let last = account.movements.iter().rfind(|movement| movement.kind == MovementKind::Payment)?;
        let method = last.method.unwrap_or(PaymentMethod::Cash).name().to_owned();
        Some(PaidJson { amount: sum_json(account.paid()?), method, at: time(last.at) })
    };
    Ok(Json(PaymentJson {
        total: account.and_then(|account| Some(sum_json(account.owed?.total))),
        tip: account.map(|account| account.tip).filter(|tip| tip.amount > Amount::ZERO).map(sum_json),
        due: due.map(sum_json),
        cash: due.map(|due| sum_json(cash(&app, due))),
        rest: rest.map(sum_json),
        rest_in_cash: rest.map(|rest| sum_json(cash(&app, rest))),
        cash_step: currency.map(|currency| app.account.cash_step(currency).minor()),
        payee: notes.payee.as_ref().and_then(|code| payee_json(code.expose(), rest.or(billed).or(due))),
        paid: account.and_then(paid),
        account: account.map(account_json),
        supported: !notes.is_refused,
    }))
}

/// Adds a tip to a completed ride, until it is paid. It is rounded down to the cash step. For riders.
#[utoipa::path(post, path = "/v1/rides/{id}/tip", tag = "rides", params(("id" = String, Path, description = "Ride id"), SureQuery), request_body = TipJson,
    responses((status = 200, body = PaymentJson), (status = 404, body = Problem, description = "No such ride"), (status = 409, body = Problem, description = "Not possible in this state, or `sum_unusual`")))]
pub(crate) async fn tip(
    State(app): State<App>,
    RidePath(ride): RidePath,
    Params(query): Params<SureQuery>,
    Body(body, _): Body<TipJson>,
) -> Result<Json<PaymentJson>, Problem> {
    let mut tip = amount("amount", body.amount)?;
    if let Some(account) =
        app.node.notes(ride).await?.account.filter(|it| it.owed.is_some() && tip > Amount::ZERO)
    {
        let (currency, step) = (account.currency(), app.account.cash_step(account.currency()));
        tip = step.floor(tip);
        if tip == Amount::ZERO {
            let sum = Money { amount: amount("amount", step.minor().into())?, currency };
            return Err(Problem::with_message(Code::BadValue, ApiRefusal::TipTooSmall { sum }));
        }
    }
    settle(app, ride, NoteCommand::Tip(ride, tip), query.sure).await
}

/// Signs that the driver has received a payment for an ended ride. A further payment names the total before it in
/// `after`, and a retry of that changes nothing. For drivers.
#[utoipa::path(post, path = "/v1/rides/{id}/paid", tag = "rides", params(("id" = String, Path, description = "Ride id"), SureQuery), request_body = ReceivedJson,
    responses((status = 200, body = PaymentJson), (status = 404, body = Problem, description = "No such ride"), (status = 409, body = Problem, description = "Not possible in this state, or `sum_unusual`")))]
pub(crate) async fn paid(
    State(app): State<App>,
    RidePath(ride): RidePath,
    Params(query): Params<SureQuery>,
    Body(body, _): Body<ReceivedJson>,
) -> Result<Json<PaymentJson>, Problem> {
    settle(app, ride, NoteCommand::Record(ride, entry(MovementKind::Payment, &body)?), query.sure).await
}

/// Signs that the driver has given back money that it owes the rider. A further refund names the total before it in
/// `after`. For drivers.
#[utoipa::path(post, path = "/v1/rides/{id}/refund", tag = "rides", params(("id" = String, Path, description = "Ride id"), SureQuery), request_body = ReceivedJson,
    responses((status = 200, body = PaymentJson), (status = 404, body = Problem, description = "No such ride"), (status = 409, body = Problem, description = "Not possible in this state, or `sum_unusual`")))]
pub(crate) async fn refund(
    State(app): State<App>,
    RidePath(ride): RidePath,
    Params(query): Params<SureQuery>,
    Body(body, _): Body<ReceivedJson>,
) -> Result<Json<PaymentJson>, Problem> {
    settle(app, ride, NoteCommand::Record(ride, entry(MovementKind::Refund, &body)?), query.sure).await
}

/// Replaces the record of a ride's payments, or of its refunds, by one total, at most three times. Zero says that nothing
/// has changed hands. For drivers.
#[utoipa::path(post, path = "/v1/rides/{id}/correct-payment", tag = "rides", params(("id" = String, Path, description = "Ride id"), SureQuery), request_body = CorrectedPaymentJson,
    responses((status = 200, body = PaymentJson), (status = 404, body = Problem, description = "No such ride"), (status = 409, body = Problem, description = "Not possible in this state, or `sum_unusual`")))]
pub(crate) async fn correct(
    State(app): State<App>,
    RidePath(ride): RidePath,
    Params(query): Params<SureQuery>,
    Body(body, _): Body<CorrectedPaymentJson>,
) -> Result<Json<PaymentJson>, Problem> {
    let method = method(&body.method)?;
    let command = match (body.amount, body.refunded) {
        (Some(_), Some(_)) => {
            return Err(Problem::new(Code::BadValue, "expected amount or refunded, not both"));
        }
        (None, Some(minor)) => NoteCommand::CorrectRefund(ride, amount("refunded", minor)?, method),
        (Some(minor), None) => NoteCommand::CorrectPayment(ride, amount("amount", minor)?, method),
        (None, None) => {
            let account = app.node.notes(ride).await?.account.filter(|account| !account.balance.is_unknown());
            NoteCommand::CorrectPayment(ride, account.ok_or(Refusal::AmountMissing)?.whole_payment(), method)
        }
    };
    settle(app, ride, command, query.sure).await
}

/// Records a payment or a refund in the driver's own books, for 90 days after a ride. Nobody signs it, and the rider does
/// not hear of it. A refund beyond what the driver owes lowers its earnings. For drivers.
#[utoipa::path(post, path = "/v1/rides/{id}/late-entries", tag = "rides", params(("id" = String, Path, description = "Ride id")), request_body = LateEntryJson,
    responses((status = 200, body = PaymentJson), (status = 404, body = Problem, description = "No such ride"), (status = 409, body = Problem, description = "The ride is too old, has no sum, or still takes a signed entry")))]
pub(crate) async fn record_late(
    State(app): State<App>,
    RidePath(ride): RidePath,
    Body(body, _): Body<LateEntryJson>,
) -> Result<Json<PaymentJson>, Problem> {
    let kind =
        [MovementKind::Payment, MovementKind::Refund].into_iter().find(|kind| kind.name() == body.kind);
    let kind = kind.ok_or_else(|| Problem::new(Code::BadValue, "kind: expected payment or refund"))?;
    let movement = (kind, amount("amount", body.amount)?, method(&body.method)?);
    app.account.record_late(ride, &body.reference, movement).await?;
    show(State(app), RidePath(ride)).await
}

/// The refund that a rider confirms.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct RefundQuery {
    /// All that the rider has got back, minor units. The node refuses if the driver has recorded another total.
    total: u64,
}

/// Signs that the rider has got back what the driver has recorded. Until then a refund is only the driver's word. For
/// riders.
#[utoipa::path(post, path = "/v1/rides/{id}/confirm-refund", tag = "rides", params(("id" = String, Path, description = "Ride id"), RefundQuery),
    responses((status = 200, body = PaymentJson), (status = 404, body = Problem, description = "No such ride"), (status = 409, body = Problem, description = "Not possible in this state")))]
pub(crate) async fn confirm_refund(
    State(app): State<App>,
    RidePath(ride): RidePath,
    Params(query): Params<RefundQuery>,
) -> Result<Json<PaymentJson>, Problem> {
    settle(app, ride, NoteCommand::ConfirmRefund(ride, total_from_query(query.total)?), false).await
}

/// The payment file, which can be checked offline together with the receipt.
#[utoipa::path(get, path = "/v1/rides/{id}/payment-proof", tag = "rides", params(("id" = String, Path, description = "Ride id")),
    responses(
        (status = 200, content((Vec<u8> = "application/octet-stream"))),
        (status = 404, description = "No such ride, or it has no payment", body = Problem)
    ))]
pub(crate) async fn proof(State(app): State<App>, RidePath(ride): RidePath) -> Result<Response, Problem> {
    let paid = app.node.notes(ride).await?.payment;
    let paid = paid.ok_or_else(|| Problem::with_message(Code::NoReceipt, ApiRefusal::NotPaid))?;
    let name = format!("attachment; filename=\"{ride}.payment\"");
    Ok(([(header::CONTENT_DISPOSITION, name)], paid.encode()).into_response())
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
