//! `hailmesh ride pay`, `ride paid`, `ride refund` and `ride confirm-refund`.

use std::io::{self, IsTerminal as _};

use hailmesh_api::schemas::{AccountJson, MovementJson, PayeeJson, PaymentJson, ReceivedJson, TipJson};
use hailmesh_wire::{MovementKind, PaymentMethod, Signers};
use serde::Serialize;
use serde_json::json;

use super::links::drawn;
use super::prompt::confirm;
use super::ride_words::called;
use super::select_ride::{self, SelectedRide};
use super::sums::sum_for;
use super::{receipt, unusual};
use crate::cli::notes::{ConfirmRefundArgs, PaidArgs, PayArgs};
use crate::client::CodedFailure;
use crate::exit::Failure;
use crate::homes::Homes;
use crate::output::{self, Output};

pub(super) async fn pay(homes: &Homes, args: &PayArgs, out: Output) -> Result<(), Failure> {
    let action = if args.tip.is_some() { "tip" } else { "pay" };
    let found = select_ride::find(homes, args.ride.ride.as_deref(), action).await?;
    let payment = match &args.tip {
        Some(tip) => {
            post(&found, "tip", &TipJson { amount: sum_for("--tip", tip, &found.ride)? }, args.sure).await?
        }
        None => found.node.get(&found.path("payment")).await?,
    };
    if let Some(file) = &args.out {
        crate::output::file::write(file, &receipt::fetch(&found.node, &found.path("payment-proof")).await?)?;
        out.remark(format!("`hailmesh verify RECEIPT --payment {}` checks it anywhere", file.display()));
    }
    print(&found, &payment, out)
}

/// Records a payment or a refund, as `action` says.
pub(super) async fn record(homes: &Homes, action: &str, args: &PaidArgs, out: Output) -> Result<(), Failure> {
    let found = select_ride::find(&homes.or_car(&args.fleet), args.ride.ride.as_deref(), action).await?;
    let sum =
        |flag, text: &Option<String>| text.as_ref().map(|text| sum_for(flag, text, &found.ride)).transpose();
    let usual = if args.transfer { PaymentMethod::Transfer } else { PaymentMethod::Cash };
    let method = args.method.clone().unwrap_or_else(|| usual.name().to_owned());
    if let Some(reference) = &args.late {
        let kind = if action == "paid" { "payment" } else { "refund" };
        let amount = sum("--amount", &args.amount)?;
        let entry = json!({ "reference": reference, "kind": kind, "method": method, "amount": amount });
        return print(&found, &post(&found, "late-entries", &entry, false).await?, out);
    }
    let mut entry =
        ReceivedJson { method, amount: sum("--amount", &args.amount)?, after: sum("--after", &args.after)? };
    if entry.after.is_none() && io::stdin().is_terminal() {
        let account = found.node.get::<PaymentJson>(&found.path("payment")).await?.account;
        let earlier = account
            .and_then(|it| if action == "paid" { it.paid.filter(|_| !it.is_paid) } else { it.refunded });
        if let Some(earlier) = earlier
            && confirm(&format!("{} is recorded already; is this on top of it?", output::money(&earlier)))?
        {
            entry.after = Some(earlier.amount);
        }
    }
    print(&found, &post(&found, action, &entry, args.sure).await?, out)
}

pub(super) async fn confirm_refund(
    homes: &Homes,
    args: &ConfirmRefundArgs,
    out: Output,
) -> Result<(), Failure> {
    let found = select_ride::find(homes, args.ride.ride.as_deref(), "confirm-refund").await?;
    let action = format!("confirm-refund?total={}", sum_for("--total", &args.total, &found.ride)?);
    print(&found, &post(&found, &action, &json!({}), false).await?, out)
}

/// Sends an action about the payment. A refusal says what to type instead.
pub(super) async fn post(
    found: &SelectedRide,
    action: &str,
    body: &impl Serialize,
    is_sure: bool,
) -> Result<PaymentJson, Failure> {
    let CodedFailure { failure, code } = match unusual::post(found, action, body, is_sure).await {
        Ok(payment) => return Ok(payment),
        Err(refused) => refused,
    };
    let (failure, name) = (found.named(failure), called(&found.ride));
    // A node that keeps only the record of a ride does not know it for an action.
    if matches!(action, "paid" | "refund") && matches!(code.as_str(), "payment_expired" | "unknown_ride") {
        return Err(
            failure.hint("add `--late REFERENCE --amount SUM` to record it in your own books, for 90 days")
        );
    }
    let account = found.node.get::<PaymentJson>(&found.path("payment")).await?.account;
    let (paid, refunded) = account.map_or((None, None), |account| (account.paid, account.refunded));
    let typed = |sum| output::money(&sum).replace(' ', "");
    let further = |sum, flag| {
        format!(
            "add `--after {}` for a further one; `hailmesh ride correct {name} {flag} SUM` replaces the record",
            typed(sum)
        )
    };
    Err(match (code.as_str(), paid, refunded) {
        ("paid_before", Some(paid), _) => failure.hint(further(paid, "--paid")),
        ("refunded_before", _, Some(refunded)) => failure.hint(further(refunded, "--refunded")),
        ("already_paid", ..) if action == "paid" => {
            failure.hint(format!("`hailmesh ride correct {name} --paid SUM` replaces the record"))
        }
        ("nothing_due" | "nothing_to_refund" | "refund_too_high", ..) => {
            failure.hint(format!("`hailmesh ride correct {name} --total SUM` corrects the sum"))
        }
        _ => failure,
    })
}

/// A line for each payment and refund, with its name.
pub(super) fn movements(account: &AccountJson) -> impl Iterator<Item = (&'static str, String)> {
    account.movements.iter().map(|MovementJson { kind, sum, method, signers, .. }| {
        let name = if kind == MovementKind::Refund.name() { "given back" } else { "received" };
        let method = method.as_ref().map_or_default(|method| format!(" by {method}"));
        let who = if signers == Signers::Both.name() { "say both" } else { "says the driver" };
        (name, format!("{}{method}, {who}", output::money(sum)))
    })
}

pub(super) fn payee_in_words(payee: &PayeeJson) -> String {
    let parts = [&payee.name, &payee.account].into_iter().filter(|part| !part.is_empty());
    let parts: Vec<String> = parts.map(|part| output::theirs(part)).chain([payee.scheme.clone()]).collect();
    parts.join(", ")
}

pub(super) fn print(found: &SelectedRide, payment: &PaymentJson, out: Output) -> Result<(), Failure> {
    if out.json {
        return out.document(payment);
    }
    let Some(account) = payment.account.as_ref().filter(|_| payment.due.is_some() || payment.paid.is_some())
    else {
        let is_unknown = payment.account.as_ref().is_some_and(|account| account.due.is_none());
        return out.line(if is_unknown {
            "the ride has no final sum yet"
        } else {
            "nothing is due: the rider has signed no fare and no fee"
        });
    };
    let due = payment.rest.as_ref();
    let payee = payment.payee.as_ref().filter(|_| due.is_some());
    let transfer =
        payee.zip(due).map(|(payee, due)| format!("{} to {}", output::money(due), payee_in_words(payee)));
    let balance = account.balance.balance().in_words(found.ride.role());
    let mut fields = vec![
        ("ride", Some(called(&found.ride).to_owned())),
        ("total", payment.total.as_ref().map(output::money)),
        ("tip", payment.tip.as_ref().map(output::money)),
    ];
    fields.extend(movements(account).map(|(name, line)| (name, Some(line))));
    fields.extend([
        ("balance", if account.is_paid { Some("paid, and settled".to_owned()) } else { balance }),
        ("in cash", payment.rest_in_cash.as_ref().map(output::money)),
        ("by transfer", transfer),
    ]);
    output::fields(out, fields.into_iter().filter_map(|(name, value)| Some((name, value?))).collect())?;
    if let Some(payee) = payee.filter(|payee| !payee.qr.is_empty()) {
        out.picture(&drawn(&payee.qr));
        if !payee.has_amount {
            out.remark("this code holds no amount: type it in the bank's app");
        }
    }
    Ok(())
}
