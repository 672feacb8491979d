//! Shows the rider of a booking which correction is the co-op's, and asks it about a clerk's higher sum.
//!
//! The desk's node signs for clerk and rider alike, so only the booking knows who has acted.

use hailmesh_coop::booking::{ProposedEnding, RideAction, RidersAnswer, Settlement};
use hailmesh_types::{Amount, Currency, Money};
use serde_json::{Map, Value, json};

/// Marks the clerk's ending in a ride or its details, which `path` names, and adds the question about it.
pub(super) fn show(path: &str, body: &mut Map<String, Value>, settlement: Settlement, currency: Currency) {
    let Some(ending) = settlement.by_clerk else { return };
    let sum = |amount: u64| json!({ "amount": amount, "currency": currency.as_str() });
    let plain =
        json!({ "took_place": ending.took_place, "total": sum(ending.total), "extras": sum(ending.extras) });
    let mut marked = plain.clone();
    marked["by_coop"] = true.into();
    let is_asked = settlement.riders_answer == Some(RidersAnswer::Awaited);
    if path == "/details" {
        let Some(Value::Object(correction)) = body.get_mut("correction") else { return };
        let is_clerks = |(name, shown): &(&String, &mut Value)| *name != "asked" && **shown == plain;
        correction.iter_mut().filter(is_clerks).for_each(|(_, shown)| shown.clone_from(&marked));
        if is_asked {
            correction.insert("asked".to_owned(), marked);
            let actions = body.get_mut("actions").and_then(Value::as_array_mut);
            actions.into_iter().for_each(|actions| actions.extend([json!("accept"), json!("decline")]));
        }
    } else if path.is_empty() && (is_asked || settlement.proposed == Some(ending)) {
        let total = Money { amount: Amount::from_minor(ending.total).unwrap_or_default(), currency };
        let waits_for = if is_asked { "your answer" } else { "the driver's answer" };
        let text = format!("the co-op says that the ride costs {total}, which waits for {waits_for}");
        body.insert("next".to_owned(), json!({ "action": is_asked.then_some("accept"), "text": text }));
        body.extend(is_asked.then(|| ("correction_asked".to_owned(), marked)));
    }
}

/// Whether an action agrees to the clerk's higher sum, or refuses it. None for any other action.
pub(super) fn answer(action: &RideAction, asked: ProposedEnding) -> Option<bool> {
    match action.path.as_str() {
        "/accept" => {
            action.query.split('&').any(|pair| pair == format!("total={}", asked.total)).then_some(true)
        }
        "/decline" => Some(false),
        _ => None,
    }
}
