//! The contents of a verified receipt or of evidence, as JSON and as text.

use hailmesh_types::{Amount, PublicKey, Role};
use hailmesh_wire::evidence::{self, Finding, Severity};
use hailmesh_wire::{
    ClaimGrade, DecodeError, Ed25519, Evidence, FareKind, Outcome, Receipt, ReceiptFacts, RideState, Signed,
};
use serde_json::{Value, json};

/// The contents of a verified file.
#[derive(Debug)]
pub(crate) enum Proof {
    /// A valid receipt.
    Receipt(Box<ReceiptFacts>),
    /// Valid evidence.
    Evidence(Box<Finding>),
}

/// A file that does not verify.
#[derive(Debug)]
pub(crate) struct Refuted {
    /// `receipt` or `evidence`.
    pub kind: &'static str,
    /// The first clause that fails.
    pub error: DecodeError,
}

/// Checks the bytes of a receipt or of evidence. It needs no other data.
///
/// # Errors
/// The first clause that fails.
pub(crate) fn check(bytes: &[u8], issuers: &[PublicKey]) -> Result<Proof, Refuted> {
    if let Ok(envelope) = Signed::<Evidence>::decode(bytes) {
        let refuted = |error| Refuted { kind: "evidence", error };
        // A throw-away key signs the envelope, which shows that it has not been changed.
        let verified = envelope.verify().map_err(refuted)?;
        let finding = evidence::check(verified.body(), verified.network(), &Ed25519).map_err(refuted)?;
        return Ok(Proof::Evidence(Box::new(finding)));
    }
    let refuted = |error| Refuted { kind: "receipt", error };
    let facts = Receipt::decode(bytes).map_err(refuted)?.verify(issuers).map_err(refuted)?;
    Ok(Proof::Receipt(Box::new(facts)))
}

/// The proof as JSON.
#[must_use]
pub(crate) fn document(proof: &Proof) -> Value {
    match proof {
        Proof::Receipt(facts) => receipt(facts),
        Proof::Evidence(finding) => json!({
            "kind": "evidence",
            "valid": true,
            "accused": finding.accused.to_string(),
            "identity": finding.identity.map(|key| key.to_string()),
            "issuer": finding.issuer.map(|key| key.to_string()),
            "code": finding.kind.name(),
            "consequence": consequence(finding.severity),
        }),
    }
}

/// The failed verification as JSON.
#[must_use]
pub(crate) fn refutation(refuted: &Refuted) -> Value {
    json!({
        "kind": refuted.kind,
        "valid": false,
        "clause": refuted.error.clause,
        "what": refuted.error.what,
    })
}

fn receipt(facts: &ReceiptFacts) -> Value {
    let (fare, currency) = facts.fare;
    let money = |minor: u64| json!({ "amount": minor, "currency": currency.as_str() });
    json!({
        "kind": "receipt",
        "valid": true,
        "network": facts.network.as_str(),
        "driver": facts.driver.to_string(),
        "rider": facts.rider.to_string(),
        "driver_identity": facts.driver_identity.map(|key| key.to_string()),
        "rider_identity": facts.rider_identity.map(|key| key.to_string()),
        "driver_issuer": facts.driver_issuer.map(|key| key.to_string()),
        "rider_issuer": facts.rider_issuer.map(|key| key.to_string()),
        "name": facts.request.spoken(),
        "agreement": facts.agreement.to_string(),
        "agreed_ms": facts.agreed_at.as_millis(),
        "fare": { "amount": fare.minor(), "currency": currency.as_str(), "kind": facts.fare_kind.name() },
        "total": facts.total.map(|total| money(total.minor())),
        "asked_total": facts.asked.map(|asked| money(asked.minor())),
        "items": facts.items.iter().map(|item| json!({ "code": item.code.name(), "amount": item.amount.minor() })).collect::<Vec<_>>(),
        "waited_ms": facts.waited.as_millis(),
        "states": facts.states.iter().map(|state| state.name()).collect::<Vec<_>>(),
        "facts": {
            "agreed": facts.agreed,
            "firm": facts.firm,
            "arrived": facts.arrived,
            "boarded": facts.boarded,
            "completed": facts.completed,
            "cosigned": facts.cosigned,
            "disputed": !facts.disputes.is_empty(),
        },
        "disputes": facts.disputes.iter().map(|(role, text)| json!({ "by": role.name(), "text": text })).collect::<Vec<_>>(),
        "ended": facts.ended.map(|(role, outcome)| json!({ "by": role.name(), "outcome": outcome.name() })),
        "fee_claimed": facts.fee_claimed.map(|fee| money(fee.minor())),
        "fee_conceded": facts.fee_conceded.map(|fee| money(fee.minor())),
        "no_shows": facts.no_shows.iter().map(|(role, grade)| json!({ "by": role.name(), "grade": grade.name() })).collect::<Vec<_>>(),
        "ratings": facts.rated.iter().map(|(author, stars)| json!({ "by": author.to_string(), "stars": stars })).collect::<Vec<_>>(),
    })
}

/// The proof as text.
#[must_use]
pub(crate) fn in_words(proof: &Proof) -> Vec<String> {
    match proof {
        Proof::Receipt(facts) => receipt_in_words(facts),
        Proof::Evidence(finding) => vec![
            format!("valid evidence {} against {}", finding.kind.name(), finding.accused),
            format!("it proves: {}", broken(finding.kind.name())),
            format!("by default: {}", consequence(finding.severity)),
        ],
    }
}

fn receipt_in_words(facts: &ReceiptFacts) -> Vec<String> {
    let ((fare, currency), is_by_taximeter) = (facts.fare, facts.is_by_taximeter);
    let money = |minor: u64| {
        crate::output::money(&hailmesh_api::schemas::Money {
            amount: minor,
            currency: currency.as_str().to_owned(),
        })
    };
    let agreed = money(fare.minor());
    let agreed = match (facts.fare_kind, is_by_taximeter) {
        (FareKind::Fixed, false) => format!("{agreed}, agreed before the ride; waiting is added"),
        (FareKind::Metered, false) => {
            format!("{agreed}, the most that the measured ride may cost; waiting is added")
        }
        (FareKind::Fixed, true) => format!("about {agreed}, by the taximeter"),
        (FareKind::Metered, true) => "by the taximeter".to_owned(),
    };
    let mut lines = vec![
        format!("valid receipt of ride {} on network {}", facts.request.spoken(), facts.network),
        format!("driver     {}", facts.driver),
        format!("rider      {}", facts.rider),
        format!("agreement  {}", facts.agreement),
        format!("agreed     {}", crate::output::moment(facts.agreed_at.as_millis())),
        format!("fare       {agreed}"),
    ];
    for (number, state) in facts.states.iter().enumerate() {
        let name = if number == 0 { "states" } else { "" };
        lines.push(format!("{name:<10} {:<12} {}", state.name(), meaning(*state)));
    }
    let fee = |fee: Option<Amount>| fee.map(Amount::minor).filter(|fee| *fee > 0);
    // What only one side has signed is its claim, and no debt.
    let bill = match (facts.total, facts.asked) {
        (Some(total), _) => Some(format!("total      {}, signed by both", money(total.minor()))),
        (None, Some(asked)) => {
            let name = if fee(facts.fee_claimed).is_some() { "billed" } else { "claimed" };
            Some(format!("{name:<10} {} by the driver; the rider has not signed it", money(asked.minor())))
        }
        (None, None) => None,
    };
    if let Some((line, parts)) = bill.zip(facts.bill) {
        let seconds = facts.waited.as_millis() / 1_000;
        let parts = [
            (is_by_taximeter.then_some(parts.ride), "by the taximeter".to_owned()),
            (Some(parts.waiting), format!("for {}:{:02} min of waiting", seconds / 60, seconds % 60)),
            (Some(parts.extra), "for tolls and extras".to_owned()),
            (Some(parts.discount), "less, as a discount or by rounding".to_owned()),
        ];
        let parts = parts
            .into_iter()
            .filter_map(|(sum, what)| Some((sum.filter(|sum| sum.amount > Amount::ZERO)?, what)));
        lines.push(line);
        lines.extend(parts.map(|(sum, what)| format!("           {} {what}", money(sum.amount.minor()))));
    }
    match (fee(facts.fee_conceded), fee(facts.fee_claimed)) {
        (Some(agreed), claimed) if claimed.is_none_or(|claimed| claimed <= agreed) => {
            lines.push(format!("fee        {}, signed by the rider", money(agreed)));
        }
        (agreed, Some(claimed)) => {
            let agreed = agreed.map_or("nothing".to_owned(), money);
            lines.push(format!("claimed    {} by the driver; the rider has signed {agreed}", money(claimed)));
        }
        _ => {}
    }
    if facts.states.last() == Some(&RideState::Completed) && !facts.boarded && !facts.cosigned {
        lines.push(
            "ended      without the boarding code: only the driver says that the ride took place".to_owned(),
        );
    } else if let Some((role, outcome)) = facts.ended {
        lines.push(format!("ended      {}", ending(role, outcome)));
    }
    for (role, grade) in &facts.no_shows {
        let (claimant, other) = (role.name(), role.other().name());
        let support = match grade {
            ClaimGrade::G0 => "nothing else supports this claim",
            ClaimGrade::G1 => "the rider's node knew that the car had arrived",
            ClaimGrade::G2 => "the other side ended the ride because of this claim",
        };
        lines.push(format!("no-show    the {claimant} claims that the {other} did not come;"));
        lines.push(format!("           {support}"));
    }
    for (role, text) in &facts.disputes {
        lines.push(format!("disputed   by the {}: {}", role.name(), crate::output::theirs(text)));
    }
    lines.push("It proves what was signed, not that a ride took place.".to_owned());
    lines
}

/// What a piece of evidence proves about its key (P18).
#[must_use]
pub(crate) fn broken(code: &str) -> &'static str {
    match code {
        "E1" => "a driver promised two riders the same slot",
        "E2" => "a rider promised two drivers the same slot",
        "E3" => "a driver confirmed a ride and then denied it",
        "E4a" => "a key told two different histories",
        "E4b" => "a key named a release that another ride had",
        "E4c" => "a driver claimed a boarding that never was",
        "E4d" => "a key signed what can never be valid",
        "E5a" => "a driver agreed to another tariff than it had offered",
        "E5b" => "a driver billed another fare than the agreed one",
        "E6" => "a key made two offers at once",
        "E7" => "a driver had two shifts at once",
        "E8" => "a key ended one ride in two ways",
        "E9" => "a driver promised a slot that its public offer showed as used",
        _ => "a broken rule",
    }
}

/// What a state proves.
const fn meaning(state: RideState) -> &'static str {
    match state {
        RideState::Requested => "the rider asked this driver",
        RideState::Held => "the driver agreed, and was bound for some seconds",
        RideState::Committed => "the rider agreed, too",
        RideState::Firm => "the driver confirmed: both were bound",
        RideState::EnRoute => "the driver set out",
        RideState::Arrived => "the driver said that the car was at the pickup",
        RideState::InProgress => "the driver had the rider's boarding code",
        RideState::Completed => "the ride was over",
        RideState::Cancelled => "one side cancelled",
        RideState::Released => "the driver was not needed, or did not confirm in time",
        RideState::Void => "the driver ended it",
        RideState::NoShow => "one side ended it, because the other did not come",
        RideState::Expired => "the time to agree ran out",
        RideState::Declined => "the driver declined",
        RideState::Unknown => "one side does not know it",
    }
}

/// How a ride ended.
fn ending(role: Role, outcome: Outcome) -> String {
    let by = role.name();
    match outcome {
        Outcome::Completed => "both signed the final fare".to_owned(),
        Outcome::CompletedUnilateral => format!("by the {by} alone, after boarding"),
        Outcome::NoShowClaimed => {
            format!("by the {by}, with the claim that the {} did not come", role.other().name())
        }
        Outcome::HoldLapsed | Outcome::NoAck => "the other side did not answer in time".to_owned(),
        Outcome::NotChosen => "the rider did not need this driver any more".to_owned(),
        Outcome::KeyReplaced => format!("the {by} lost its key and replaced it"),
        Outcome::None | Outcome::CounterpartyVoid => format!("by the {by}"),
        Outcome::RiderReleased | Outcome::DriverCancelled | Outcome::RiderCancelled => {
            format!("cancelled by the {by}")
        }
    }
}

const fn consequence(severity: Severity) -> &'static str {
    match severity {
        Severity::PermanentBan => "nodes refuse everything of this key for ever",
        Severity::Refuse24h => "nodes refuse everything of this key for 24 hours",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn other_bytes_are_refused_with_a_clause() {
        for bytes in [&b""[..], b"hello", &[0x85, 1, 2, 3], &[0xff; 4096]] {
            let refuted = check(bytes, &[]).expect_err("not a receipt");
            assert!(refuted.error.clause.starts_with('P'), "{:?}", refuted.error);
            assert_eq!(refutation(&refuted)["valid"], false);
        }
    }
}
