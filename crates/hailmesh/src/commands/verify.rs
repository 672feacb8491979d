//! `hailmesh verify`.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use base64::prelude::{BASE64_STANDARD, Engine as _};
use hailmesh_node::home::read_within;
use hailmesh_pay::Payee;
use hailmesh_types::{FileLimit, Money, PublicKey, plain_text, visible};
use hailmesh_wire::{
    ChangeFacts, ChangeProof, CorrectionFacts, CorrectionProof, DecodeError, Payment, PaymentFacts,
    PaymentMethod, Receipt, RideAccount, RideEnding,
};
use serde::{Deserialize, Deserializer};
use serde_json::{Value, json};

use crate::cli::VerifyArgs;
use crate::exit::{Exit, Failure};
use crate::output::{self, Output};
use crate::receipt_report::{self, Proof, Refuted};

/// The longest file that can be a receipt or evidence.
const FILE_LIMIT: FileLimit = FileLimit::kib(64);

pub(super) fn read(path: &Path) -> Result<Vec<u8>, Failure> {
    read_within(path, FILE_LIMIT).map_err(|error| match error.kind() {
        ErrorKind::FileTooLarge => Failure::new(
            Exit::VerifyFailed,
            format!("{}: longer than any receipt or evidence: {error}", path.display()),
        ),
        _ => Failure::failed(format!("{}: {error}", path.display())),
    })
}

/// The proof that the app saves: a JSON object with the files of one ride.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ProofFile {
    receipt: Part,
    payment: Option<Part>,
    change: Option<Part>,
    correction: Option<Part>,
}

/// One file in a proof, in base64.
struct Part(Vec<u8>);

impl<'de> Deserialize<'de> for Part {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        BASE64_STANDARD.decode(String::deserialize(from)?).map(Self).map_err(serde::de::Error::custom)
    }
}

impl ProofFile {
    /// Bytes that do not begin like a JSON object count as a receipt or evidence alone.
    fn new(bytes: Vec<u8>) -> Result<Self, Refuted> {
        let text = plain_text(&bytes).unwrap_or_default();
        if !text.trim_start().starts_with('{') {
            return Ok(Self { receipt: Part(bytes), payment: None, change: None, correction: None });
        }
        serde_json::from_str(&text).map_err(|error| {
            // The parser's own message would quote a stranger's text.
            let what = format!("damaged at line {}, column {}", error.line(), error.column());
            Refuted { kind: "proof file", error: DecodeError::new("P10.1", what) }
        })
    }
}

/// Checks a payment file against the receipt of its ride.
fn check_payment(bytes: &[u8], proof: &Proof) -> Result<PaymentFacts, Refuted> {
    let checked = match proof {
        Proof::Receipt(receipt) => Payment::decode(bytes).and_then(|payment| payment.verify(receipt)),
        Proof::Evidence(_) => Err(DecodeError::new("P26.7", "it belongs with a receipt, not with evidence")),
    };
    checked.map_err(|error| Refuted { kind: "payment file", error })
}

/// The same for a change file.
fn check_change(bytes: &[u8], receipt: &[u8]) -> Result<ChangeFacts, Refuted> {
    let checked = ChangeProof::decode(bytes).and_then(|change| change.verify(&Receipt::decode(receipt)?));
    checked.map_err(|error| Refuted { kind: "change file", error })
}

/// Checks a correction file against the receipt of its ride.
fn check_correction(bytes: &[u8], proof: &Proof) -> Result<CorrectionFacts, Refuted> {
    let checked = match proof {
        Proof::Receipt(receipt) => {
            CorrectionProof::decode(bytes).and_then(|correction| correction.verify(receipt))
        }
        Proof::Evidence(_) => Err(DecodeError::new("P35.6", "it belongs with a receipt, not with evidence")),
    };
    checked.map_err(|error| Refuted { kind: "correction file", error })
}

/// A file that lies beside a receipt, and proves nothing without it.
#[derive(Clone, Copy)]
pub(super) enum Companion {
    Change,
    Correction,
    Payment,
}

impl Companion {
    pub(super) const ALL: [Self; 3] = [Self::Change, Self::Correction, Self::Payment];

    /// The file's extension, which is also its flag.
    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::Change => "change",
            Self::Correction => "correction",
            Self::Payment => "payment",
        }
    }

    pub(super) fn path(self, receipt: &Path) -> PathBuf {
        receipt.with_added_extension(self.name())
    }

    pub(super) fn is_format_of(self, bytes: &[u8]) -> bool {
        match self {
            Self::Change => ChangeProof::decode(bytes).is_ok(),
            Self::Correction => CorrectionProof::decode(bytes).is_ok(),
            Self::Payment => Payment::decode(bytes).is_ok(),
        }
    }

    /// Reads the file that a flag names, or else the one beside the receipt, or else the part of a proof file.
    fn read(
        self,
        named: Option<PathBuf>,
        receipt: &Path,
        part: Option<Part>,
    ) -> Result<Option<Vec<u8>>, Failure> {
        let path = named.or_else(|| Some(self.path(receipt)).filter(|path| path.is_file()));
        Ok(path.as_deref().map(read).transpose()?.or(part.map(|part| part.0)))
    }
}

/// What a file and those that go with it prove.
pub(super) struct Checked {
    proof: Proof,
    /// None for evidence.
    account: Option<RideAccount>,
    payment: Option<PaymentFacts>,
    change: Option<ChangeFacts>,
    correction: CorrectionFacts,
}

impl Checked {
    pub(super) fn new(
        bytes: &[u8],
        issuers: &[PublicKey],
        [change, correction, payment]: [Option<&[u8]>; 3],
    ) -> Result<Self, Refuted> {
        let proof = receipt_report::check(bytes, issuers)?;
        let paid = payment.and_then(|bytes| Payment::decode(bytes).ok());
        let corrected = correction.and_then(|bytes| CorrectionProof::decode(bytes).ok());
        let notes =
            corrected.iter().flat_map(CorrectionProof::envelopes).chain(paid.as_ref().map(|it| &it.paid[..]));
        Ok(Self {
            account: match &proof {
                Proof::Receipt(facts) => RideAccount::of_receipt(facts, notes).ok(),
                Proof::Evidence(_) => None,
            },
            payment: payment.map(|bytes| check_payment(bytes, &proof)).transpose()?,
            change: change.map(|change| check_change(change, bytes)).transpose()?,
            correction: correction
                .map(|bytes| check_correction(bytes, &proof))
                .transpose()?
                .unwrap_or_default(),
            proof,
        })
    }

    fn is_by_taximeter(&self) -> bool {
        matches!(&self.proof, Proof::Receipt(facts) if facts.is_by_taximeter)
    }

    /// The account, if a payment file says what has changed hands.
    fn paid_account(&self) -> Option<&RideAccount> {
        self.account.as_ref().filter(|_| self.payment.is_some())
    }

    /// The driver's code, and whether it is damaged.
    fn payee(&self) -> (Option<&str>, bool) {
        let payee = self
            .payment
            .as_ref()
            .and_then(|payment| payment.payee.as_ref())
            .map(|code| code.expose().as_str());
        (payee, payee.is_some_and(|code| Payee::parse(code).is_err()))
    }

    pub(super) fn document(&self) -> Value {
        let (mut document, (payee, is_damaged)) = (receipt_report::document(&self.proof), self.payee());
        let money = |sum: &Money| json!({ "amount": sum.amount.minor(), "currency": sum.currency.as_str() });
        if let Some(PaymentFacts { amount, method, .. }) = &self.payment {
            document["payment"] = json!({ "amount": money(amount), "method": method.map(PaymentMethod::name), "payee": payee, "payee_damaged": is_damaged });
        }
        if let Some(owed) = self.account.as_ref().and_then(|account| account.owed) {
            document["owed"] = money(&owed.total);
        }
        if let Some(account) = self.paid_account() {
            document["payment"]["tip"] = money(&account.tip);
            document["payment"]["refunded"] = json!(account.refunded().as_ref().map(money));
            document["balance"] = json!({ "state": account.balance.name(), "sum": account.balance.amount().as_ref().map(money) });
        }
        if self.is_by_taximeter() {
            document["taximeter"] = json!(true);
        }
        if let Some(change) = &self.change {
            document["change"] = json!({
                "number": change.number,
                "total": money(&change.total),
                "before": money(&change.before),
                "dist_m": change.dist_m,
                "ride_time_ms": change.ride_time.as_millis(),
            });
        }
        for (key, ending, [total, extras]) in self.endings() {
            document[key] =
                json!({ "took_place": ending.took_place, "total": money(&total), "extras": money(&extras) });
        }
        document
    }

    /// The endings of the correction file, each with its key in JSON, its total and its extras.
    fn endings(&self) -> Vec<(&'static str, RideEnding, [Money; 2])> {
        let Proof::Receipt(receipt) = &self.proof else { return Vec::new() };
        let with_sums = |(key, ending): (&'static str, Option<RideEnding>)| {
            let sums =
                [ending?.total, ending?.extras].map(|amount| Money { amount, currency: receipt.fare.1 });
            Some((key, ending?, sums))
        };
        let endings =
            [("corrected", self.correction.signed), ("correction_claimed", self.correction.claimed)];
        endings.into_iter().filter_map(with_sums).collect()
    }

    fn print(&self, out: Output) -> Result<(), Failure> {
        if out.json {
            return out.document(&self.document());
        }
        let changed = self.change.as_ref().map(|ChangeFacts { total, before, dist_m, .. }| {
            let length = output::distance((*dist_m).into());
            let fare = output::new_fare(total, before, self.is_by_taximeter());
            format!("Both have signed a change on the way: {length} for {fare}.")
        });
        let corrected = self.endings().into_iter().map(|(key, ending, [total, extras])| {
            let who = if key == "corrected" {
                "Both have corrected that ending"
            } else {
                "The driver alone proposes to correct that ending"
            };
            match (ending.took_place, extras.amount.minor()) {
                (true, 0) => format!("{who}: the ride took place, for {total}."),
                (true, _) => format!("{who}: the ride took place, for {total} with extras of {extras}."),
                (false, _) => format!("{who}: the ride did not take place, and {total} is owed."),
            }
        });
        let paid = self.payment.as_ref().zip(self.paid_account()).into_iter().flat_map(|(paid, account)| {
            let method = paid.method.map(|method| format!(" by {method}"));
            let refund = account.refunded().map(|refunded| format!(", and has given {refunded} back"));
            let how: String = method.into_iter().chain(refund).collect();
            let tip = (account.tip.amount.minor() > 0).then(|| format!("{} of that is a tip.", account.tip));
            let balance =
                account.balance.in_words(None).map(|words| format!("The balance by these files: {words}."));
            [Some(format!("The driver has signed that it has received {}{how}.", paid.amount)), tip, balance]
                .into_iter()
                .flatten()
        });
        let (payee, is_damaged) = self.payee();
        let payee = payee.map(|code| {
            let code = if is_damaged { "a damaged one".to_owned() } else { output::theirs(&visible(code)) };
            format!("Its code for transfers: {code}")
        });
        receipt_report::in_words(&self.proof)
            .into_iter()
            .chain(changed)
            .chain(corrected)
            .chain(paid)
            .chain(payee)
            .try_for_each(|line| out.line(line))
    }
}

pub(super) fn run(args: VerifyArgs, out: Output) -> Result<Exit, Failure> {
    let refuse = |refuted: Refuted| {
        if out.json {
            out.document(&receipt_report::refutation(&refuted))?;
        }
        Err(refusal(&refuted))
    };
    let file = match ProofFile::new(read(&args.file)?) {
        Ok(file) => file,
        Err(refuted) => return refuse(refuted),
    };
    let Part(bytes) = file.receipt;
    if let Some(name) = Companion::ALL.into_iter().find(|kind| kind.is_format_of(&bytes)).map(Companion::name)
    {
        let text = format!("this is a {name} file, which proves nothing without its receipt");
        return Err(Failure::new(Exit::VerifyFailed, text)
            .hint(format!("`hailmesh verify RECEIPT --{name} FILE` checks both")));
    }
    let change = Companion::Change.read(args.change, &args.file, file.change)?;
    let correction = Companion::Correction.read(args.correction, &args.file, file.correction)?;
    let payment = Companion::Payment.read(args.payment, &args.file, file.payment)?;
    match Checked::new(&bytes, &args.issuer, [&change, &correction, &payment].map(Option::as_deref)) {
        Ok(checked) => checked.print(out).map(|()| Exit::Ok),
        Err(refuted) => refuse(refuted),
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
        "change file" => {
            "only the FILE.change that `hailmesh ride receipt --out FILE` wrote for the same ride is valid"
        }
        "correction file" => {
            "only the FILE.correction that `hailmesh ride receipt --out FILE` wrote for the same ride is valid"
        }
        "proof file" => "save the receipt in the app again",
        _ => "a receipt has the form of P10.1, with its statements unchanged; `hailmesh ride receipt --out FILE` writes one",
    })
}
