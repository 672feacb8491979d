//! `hailmesh verify`.

use std::io::ErrorKind;
use std::path::Path;

use hailmesh_node::home::read_within;
use hailmesh_pay::Payee;
use hailmesh_types::{FileLimit, visible};
use hailmesh_wire::{DecodeError, Payment, PaymentFacts};
use serde_json::json;

use crate::cli::VerifyArgs;
use crate::exit::{Exit, Failure};
use crate::output::{self, Output};
use crate::receipt_report::{self, Proof, Refuted};

/// The longest file that can be a receipt or evidence.
const FILE_LIMIT: FileLimit = FileLimit::kib(64);

fn read(path: &Path) -> Result<Vec<u8>, Failure> {
    read_within(path, FILE_LIMIT).map_err(|error| match error.kind() {
        ErrorKind::FileTooLarge => Failure::new(
            Exit::VerifyFailed,
            format!("{}: longer than any receipt or evidence: {error}", path.display()),
        ),
        _ => Failure::failed(format!("{}: {error}", path.display())),
    })
}

/// Checks a payment file against the receipt of its ride.
fn check_payment(bytes: &[u8], proof: &Proof) -> Result<PaymentFacts, Refuted> {
    let checked = match proof {
        Proof::Receipt(receipt) => Payment::decode(bytes).and_then(|payment| payment.verify(receipt)),
        Proof::Evidence(_) => Err(DecodeError::new("P26.7", "it belongs with a receipt, not with evidence")),
    };
    checked.map_err(|error| Refuted { kind: "payment file", error })
}

fn print(proof: &Proof, payment: Option<&PaymentFacts>, out: Output) -> Result<(), Failure> {
    let payee = payment.and_then(|payment| payment.payee.as_ref()).map(|code| code.expose().as_str());
    let is_damaged = payee.is_some_and(|code| Payee::parse(code).is_err());
    if out.json {
        let mut document = receipt_report::document(proof);
        if let Some(PaymentFacts { amount, method, .. }) = payment {
            let amount = json!({ "amount": amount.amount.minor(), "currency": amount.currency.as_str() });
            document["payment"] = json!({ "amount": amount, "method": method.name(), "payee": payee, "payee_damaged": is_damaged });
        }
        return out.document(&document);
    }
    let paid = payment.map(|paid| {
        format!("The driver has signed that it has received {} by {}.", paid.amount, paid.method)
    });
    let payee = payee.map(|code| {
        let code = if is_damaged { "a damaged one".to_owned() } else { output::theirs(&visible(code)) };
        format!("Its code for transfers: {code}")
    });
    receipt_report::in_words(proof).into_iter().chain(paid).chain(payee).try_for_each(|line| out.line(line))
}

pub(super) fn run(args: &VerifyArgs, out: Output) -> Result<Exit, Failure> {
    let (bytes, payment) = (read(&args.file)?, args.payment.as_deref().map(read).transpose()?);
    let checked = receipt_report::check(&bytes, &args.issuer).and_then(|proof| {
        let payment = payment.map(|bytes| check_payment(&bytes, &proof)).transpose()?;
        Ok((proof, payment))
    });
    match checked {
        Ok((proof, payment)) => print(&proof, payment.as_ref(), out).map(|()| Exit::Ok),
        Err(refuted) => {
            if out.json {
                out.document(&receipt_report::refutation(&refuted))?;
            }
            Err(refusal(&refuted))
        }
    }
}

/// The failure for a file that does not verify.
pub(super) fn refusal(refuted: &Refuted) -> Failure {
    Failure::new(
        Exit::VerifyFailed,
        format!("not a valid {}: {} ({})", refuted.kind, refuted.error.what, refuted.error.clause),
    )
    .hint(match refuted.kind {
        "payment file" => {
            "only an unchanged file of `hailmesh ride pay --out FILE` of the same ride is valid"
        }
        _ => "only an unchanged file of `hailmesh ride receipt --out FILE` is valid",
    })
}
