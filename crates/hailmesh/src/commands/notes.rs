//! `hailmesh ride say`, `ride pay`, `ride paid` and `payee`.

use std::io::{self, IsTerminal as _};

use hailmesh_api::schemas::{
    MessageJson, MessagesJson, Money, OwnPayeeJson, PayeeJson, PaymentJson, ReceivedJson, SayJson, TipJson,
};
use hailmesh_wire::{PaymentMethod, Phrase};
use serde_json::{Map, Value};

use super::app::drawn;
use super::ride::{confirm, sum_for};
use super::ride_words::called;
use super::select_ride::{self, SelectedRide};
use crate::cli::notes::{PaidArgs, PayArgs, PayeeArgs, SayArgs};
use crate::client::{self, Pick};
use crate::exit::{Exit, Failure};
use crate::homes::Homes;
use crate::output::{self, Output};

/// An amount that differs from the sum due by more than this factor is taken for a typing error.
const UNUSUAL_FACTOR: u64 = 2;

/// The messages and the payment of a ride; none from a node of an earlier release.
pub(super) async fn of(found: &SelectedRide) -> Option<(MessagesJson, PaymentJson)> {
    let messages = found.node.get(&found.path("messages")).await.ok()?;
    Some((messages, found.node.get(&found.path("payment")).await.ok()?))
}

pub(super) fn message_line(message: &MessageJson) -> String {
    let fate = if message.delivered { "" } else { " (not delivered)" };
    format!("{} {}{fate}: {}", output::dated_clock(&message.at), message.by, output::theirs(&message.text))
}

pub(super) async fn say(homes: &Homes, args: SayArgs, out: Output) -> Result<(), Failure> {
    let found = select_ride::find(homes, args.ride.ride.as_deref(), "say").await?;
    let is_meant = |phrase: &&Phrase| phrase.english().eq_ignore_ascii_case(args.text.trim());
    let said = match Phrase::ALL.iter().find(is_meant) {
        _ if args.phone => SayJson { phone: Some(args.text), ..SayJson::default() },
        Some(phrase) => SayJson { phrase: Some(phrase.name().to_owned()), ..SayJson::default() },
        None => SayJson { text: Some(args.text), ..SayJson::default() },
    };
    let messages: MessagesJson = found.node.post(&found.path("messages"), &said).await?;
    if out.json {
        return out.document(&messages);
    }
    out.line("your node sends it until it arrives; `hailmesh ride show` lists the messages")
}

pub(super) async fn pay(homes: &Homes, args: &PayArgs, out: Output) -> Result<(), Failure> {
    let action = if args.tip.is_some() { "tip" } else { "pay" };
    let found = select_ride::find(homes, args.ride.ride.as_deref(), action).await?;
    let payment: PaymentJson = match &args.tip {
        Some(tip) => {
            let amount = sum_for("--tip", tip, &found.ride)?;
            found.node.post(&found.path("tip"), &TipJson { amount }).await?
        }
        None => found.node.get(&found.path("payment")).await?,
    };
    if let Some(file) = &args.out {
        let proof = found.path("payment-proof");
        let bytes = found.node.file_at(&proof, "application/octet-stream", client::REQUEST_TIMEOUT).await?;
        crate::output::file::write(file, &bytes)?;
        out.remark(format!("`hailmesh verify RECEIPT --payment {}` checks it anywhere", file.display()));
    }
    print(&payment, out)
}

pub(super) async fn paid(homes: &Homes, args: &PaidArgs, out: Output) -> Result<(), Failure> {
    let found = select_ride::find(homes, args.ride.ride.as_deref(), "paid").await?;
    let amount = args.amount.as_ref().map(|text| sum_for("--amount", text, &found.ride)).transpose()?;
    if let Some(amount) = amount.filter(|_| !args.sure) {
        check_amount(&found, amount, out).await?;
    }
    let method = if args.transfer { PaymentMethod::Transfer } else { PaymentMethod::Cash };
    let received = ReceivedJson { method: method.name().to_owned(), amount };
    print(&found.node.post(&found.path("paid"), &received).await?, out)
}

/// Asks a driver at a terminal about an amount that looks like a typing error. A script gets a warning instead.
async fn check_amount(found: &SelectedRide, amount: u64, out: Output) -> Result<(), Failure> {
    let payment: PaymentJson = found.node.get(&found.path("payment")).await?;
    let is_far = |due: &Money| {
        amount > due.amount.saturating_mul(UNUSUAL_FACTOR)
            || amount.saturating_mul(UNUSUAL_FACTOR) < due.amount
    };
    let Some(due) = payment.due.filter(|due| payment.paid.is_none() && is_far(due)) else { return Ok(()) };
    let received = output::money(&Money { amount, currency: due.currency.clone() });
    let doubt = format!("{received} is far from the {} that is due", output::money(&due));
    if !io::stdin().is_terminal() {
        let name = called(&found.ride);
        out.remark(format!(
            "warning: {doubt}; `hailmesh ride correct {name} --paid SUM` corrects the record"
        ));
    } else if !confirm(&format!("{doubt}; is it right?"))? {
        return Err(Failure::failed("no payment is recorded").hint("correct --amount, or add --sure"));
    }
    Ok(())
}

/// The driver's word that a ride is paid, if it has given it.
pub(super) fn paid_in_words(payment: &PaymentJson) -> Option<String> {
    payment
        .paid
        .as_ref()
        .map(|paid| format!("{} by {}, says the driver", output::money(&paid.amount), paid.method))
}

fn payee_in_words(payee: &PayeeJson) -> String {
    let parts = [&payee.name, &payee.account].into_iter().filter(|part| !part.is_empty());
    let parts: Vec<String> = parts.map(|part| output::theirs(part)).chain([payee.scheme.clone()]).collect();
    parts.join(", ")
}

pub(super) fn print(payment: &PaymentJson, out: Output) -> Result<(), Failure> {
    if out.json {
        return out.document(payment);
    }
    if payment.due.is_none() && payment.paid.is_none() {
        return out.line("nothing is due: the rider has signed no fare and no fee");
    }
    let is_open = payment.paid.is_none();
    let payee = payment.payee.as_ref().filter(|_| is_open);
    let transfer = payee.zip(payment.due.as_ref());
    let fields = [
        ("total", payment.total.as_ref().map(output::money)),
        ("tip", payment.tip.as_ref().map(output::money)),
        ("in cash", payment.cash.as_ref().filter(|_| is_open).map(output::money)),
        (
            "by transfer",
            transfer.map(|(payee, due)| format!("{} to {}", output::money(due), payee_in_words(payee))),
        ),
        ("paid", paid_in_words(payment)),
    ];
    output::fields(out, fields.into_iter().filter_map(|(name, value)| Some((name, value?))).collect())?;
    if let Some(payee) = payee.filter(|payee| !payee.qr.is_empty()) {
        out.picture(&drawn(&payee.qr));
        if !payee.has_amount {
            out.remark("this code holds no amount: type it in the bank's app");
        }
    }
    Ok(())
}

pub(super) async fn payee(homes: &Homes, args: PayeeArgs, out: Output) -> Result<Exit, Failure> {
    let node = client::find(homes, Pick::Driver, out).await?;
    let given = [("code", args.code), ("phone", args.phone)].into_iter();
    let change: Map<_, _> =
        given.filter_map(|(name, text)| Some((name.to_owned(), Value::from(text?)))).collect();
    let card: OwnPayeeJson =
        if change.is_empty() { node.get("/v1/payee").await? } else { node.put("/v1/payee", &change).await? };
    if out.json {
        out.document(&card)?;
    } else {
        let transfers = card.payee.as_ref().map_or_else(|| "none: cash only".to_owned(), payee_in_words);
        let phone = if card.phone.is_empty() { "none".to_owned() } else { card.phone };
        output::fields(out, vec![("transfers", transfers), ("phone", phone)])?;
        if let Some(why) = card.refused {
            output::say(format!("warning: riders do not get the code that you had saved: {why}"));
        }
    }
    Ok(Exit::Ok)
}
