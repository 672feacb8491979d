//! Rides in words: their names, states and costs, and the user's next step with its command.

use hailmesh_api::schemas::{
    BillJson, CorrectionJson, EndingJson, NextJson, OtherCarJson, PriceJson, RideDetailsJson, RideJson,
    RideSummary, VehicleJson, WantedJson,
};
use hailmesh_market::FareBasis;
use hailmesh_types::Role;
use hailmesh_wire::RideState;

use crate::output;

/// What a rider is told of a car that has, or may still have, another passenger.
pub(super) const FINISHING: &str = "the car is finishing another ride";
/// What a user is told of an ended ride while the other side lacks something that the user has signed.
pub(super) const UNDELIVERED: &str =
    "what you have signed has not reached the other side yet; your node tries until a day after the ride";

/// The name of a ride, or its id before it has a name.
pub(super) fn called(ride: &RideSummary) -> &str {
    ride.name.as_deref().unwrap_or(&ride.ride_id)
}

/// The state of a ride as text.
pub(super) fn state(ride: &RideSummary) -> String {
    state_in_words(&ride.state, ride.cancelled_by.as_deref())
}

/// A state as text, with the side that cancelled.
pub(super) fn state_in_words(state: &str, cancelled_by: Option<&str>) -> String {
    let by = cancelled_by.map_or_default(|side| format!(" by the {side}"));
    let state = match state {
        "firm" => "confirmed",
        "arrived" => "at the pickup",
        "unknown" => "over, ending unknown",
        state => state,
    };
    format!("{}{by}", state.replace('_', " "))
}

/// Whether a ride is confirmed or further on its way to completion.
pub(super) fn is_confirmed(ride: &RideSummary) -> bool {
    use RideState::{Arrived, Completed, EnRoute, Firm, InProgress};
    matches!(ride.state(), Some(Firm | EnRoute | Arrived | InProgress | Completed))
}

/// Each reason why the rider has to decide on a bill or a claim.
pub(super) fn objections(ride: &RideJson, details: &RideDetailsJson) -> Vec<String> {
    if details.objections.is_empty() {
        ride.doubt.iter().cloned().collect()
    } else {
        details.objections.iter().map(ToString::to_string).collect()
    }
}

/// A sentence that says that a driver refuses this rider, and until when.
pub(super) fn refusal(details: &RideDetailsJson) -> Option<String> {
    details.refused.then(|| match &details.refused_until {
        Some(until) => format!(
            "a driver near you refuses your requests until {}, after rides that were booked from your connection \
             and not taken",
            output::clock(until)
        ),
        None => "a driver near you refuses your requests for now".to_owned(),
    })
}

/// A ride as a line of a table, with its cost in words. The id stands in for a name only.
pub(super) fn row_of(ride: &RideSummary, cost: String) -> Vec<String> {
    vec![
        ride.name.clone().unwrap_or_else(|| output::short(&ride.ride_id)),
        ride.role.clone(),
        state(ride),
        cost,
        output::moment(ride.created_ms),
    ]
}

/// What a ride costs or has cost. A search has no price.
pub(super) fn cost(ride: &RideSummary, price: Option<&PriceJson>) -> String {
    let cost = match price {
        Some(price) => output::price(price),
        None if ride.is_open() => String::new(),
        None if ride.state() == Some(RideState::Unknown) => "unknown".to_owned(),
        None => "nothing".to_owned(),
    };
    if ride.disputed { format!("{cost}, disputed") } else { cost }
}

/// Who owes whom in an ended ride.
pub(super) fn balance(ride: &RideSummary) -> Option<String> {
    ride.balance.as_ref()?.balance().in_words(ride.role())
}

/// What a bill is made of, if that is more than the ride.
pub(super) fn bill_items(bill: &BillJson) -> Option<String> {
    let others = [("waiting", &bill.waiting), ("extra", &bill.extra), ("discount", &bill.discount)];
    let others = others.into_iter().filter(|(_, sum)| sum.amount > 0);
    let others: Vec<String> = others.map(|(name, sum)| format!("{name} {}", output::money(sum))).collect();
    (!others.is_empty()).then(|| format!("ride {}, {}", output::money(&bill.ride), others.join(", ")))
}

/// Each correction of a ride: the one in force, and those that wait for an answer.
pub(super) fn corrections(correction: &CorrectionJson) -> Vec<String> {
    let in_words = |ending: &EndingJson| {
        let total = output::money(&ending.total);
        match (ending.took_place, ending.extras.amount) {
            (true, 0) => format!("the ride took place, for {total}"),
            (true, _) => {
                format!("the ride took place, for {total} with extras of {}", output::money(&ending.extras))
            }
            (false, _) => format!("the ride did not take place, and {total} is owed"),
        }
    };
    let said = [
        ("both have signed", &correction.signed),
        ("the other side proposes", &correction.asked),
        ("you propose", &correction.proposed),
        ("the other side has declined", &correction.declined),
    ];
    let line = |(who, ending): (&str, &Option<EndingJson>)| {
        let ending = ending.as_ref()?;
        let who = match (ending.by_coop, Some(ending) == correction.signed.as_ref()) {
            (true, true) => "the co-op and the driver have signed",
            (true, false) if Some(ending) == correction.declined.as_ref() => {
                "the driver has declined the co-op's word"
            }
            (true, false) => "the co-op proposes",
            (false, _) => who,
        };
        Some(format!("{who} that {}", in_words(ending)))
    };
    said.into_iter().filter_map(line).collect()
}

/// A car that the ride does not show, with what the user can do about it.
pub(super) fn other_car(car: &OtherCarJson, ride: &str) -> String {
    let described = car.vehicle.as_ref().map_or_else(|| car.name.clone(), vehicle);
    let mut lines =
        vec![format!("{described}: {}, {}", state_in_words(&car.state, None), output::price(&car.price))];
    lines.extend(car.account.as_ref().and_then(|it| it.balance.balance().in_words(Some(Role::Rider))));
    lines.extend(corrections(&car.correction));
    if !car.actions.is_empty() {
        lines.push(format!(
            "`hailmesh ride ACTION {ride} --car {}` with {}",
            car.name,
            car.actions.join(", ")
        ));
    }
    lines.join("\n")
}

/// The commands of `hailmesh ride` for the actions that a node lists.
pub(super) fn commands_for(actions: &[String]) -> String {
    let command = |action| match action {
        "accept-change" => Some("accept"),
        "decline-change" => Some("decline"),
        "correct-payment" => Some("correct --paid"),
        "messages" => Some("say"),
        "tip" => Some("pay --tip"),
        // The terminal has `end` and `cancel` instead.
        "end-as-agreed" | "leave" => None,
        action => Some(action),
    };
    actions.iter().map(String::as_str).filter_map(command).collect::<Vec<_>>().join(", ")
}

/// The description of a car, in the words of its driver.
pub(super) fn vehicle(VehicleJson { colour, model, plate }: &VehicleJson) -> String {
    output::theirs(&format!("{colour} {model} {plate}"))
}

/// The time until the car is at the pickup.
pub(super) fn eta(ms: u64) -> String {
    if ms == 0 { "a moment".to_owned() } else { output::span(ms) }
}

/// A request as text, for the driver who decides.
pub(super) fn wanted(wanted: &WantedJson, price: Option<&PriceJson>) -> String {
    let fare = output::money(&wanted.fare);
    let estimate = price.filter(|price| price.basis == FareBasis::Estimate.name());
    let mut words = if let Some(estimate) = estimate {
        output::price(estimate)
    } else if wanted.fare.amount < wanted.tariff_fare.amount {
        format!("offers {fare}, your tariff says {}", output::money(&wanted.tariff_fare))
    } else {
        format!("{fare} by your tariff")
    };
    match (wanted.dist_m, wanted.ride_time_ms) {
        (Some(dist), Some(time)) => {
            words.push_str(&format!(", {} in {}", output::distance(dist.into()), output::span(time)));
        }
        _ if estimate.is_some() => words.push_str(", without a destination"),
        _ => words.push_str(" at most: by the meter, without a destination"),
    }
    match (&wanted.towards, wanted.away_m) {
        (Some(towards), Some(away)) => {
            words.push_str(&format!(", to {} {towards}", output::distance(away.into())));
        }
        (None, Some(_)) => words.push_str(", to a place nearby"),
        _ => {}
    }
    let seats = if wanted.seats == 1 { "1 seat".to_owned() } else { format!("{} seats", wanted.seats) };
    format!("{words}, {seats}, pickup in {}", eta(wanted.pickup_ms))
}

/// The next step of the user, with its command.
pub(super) fn next_step(ride: &RideJson) -> Option<String> {
    next_step_of(ride, ride.drop.is_some())
}

/// The user's next step in a ride whose places may be hidden.
pub(super) fn next_step_of(ride: &RideJson, has_destination: bool) -> Option<String> {
    let NextJson { action, text } = ride.next.as_ref()?;
    let text = other_party(ride).map_or_else(|| text.clone(), |party| format!("{party}: {text}"));
    let name = called(&ride.summary);
    let bill = ride.total.as_ref().map(|total| output::money(total).replace(' ', ""));
    let to_accept =
        |sum| format!("`hailmesh ride accept {name} --total {}`", output::money(sum).replace(' ', ""));
    match (action.as_deref(), &ride.correction_asked, &ride.summary.claimed) {
        (Some("accept"), Some(asked), _) => {
            return Some(format!("{text}: {} or `hailmesh ride decline {name}`", to_accept(&asked.total)));
        }
        (Some("accept"), None, Some(claim)) => {
            let other_sum = format!("`hailmesh ride correct {name} --total SUM`");
            return Some(format!("{text}: {} or `hailmesh ride dispute`, or {other_sum}", to_accept(claim)));
        }
        _ => {}
    }
    Some(match (action.as_deref(), bill) {
        (None, _)
            if ride.summary.role() == Some(Role::Rider)
                && ride.boarding_code.is_none()
                && ride.summary.is_open() =>
        {
            format!("{text}; `hailmesh ride show` has it")
        }
        (None, _) => text,
        (Some("accept"), Some(sum)) => {
            format!("{text}: `hailmesh ride accept --total {sum}` or `hailmesh ride decline`")
        }
        // The command names the ride, because another rider may ask at the same moment.
        (Some("complete"), Some(_)) if ride.taximeter => {
            format!("{text}: `hailmesh ride complete` with another `--meter SUM`, or with `--discount MONEY`")
        }
        (Some("complete"), Some(_)) => {
            format!("{text}: `hailmesh ride complete` without extras, or with `--discount MONEY`")
        }
        (Some("complete"), None) if ride.taximeter => {
            format!("{text}, then `hailmesh ride complete --meter SUM` with the sum of your taximeter")
        }
        (Some("accept"), None) if ride.taximeter => {
            format!("{text}: `hailmesh ride accept {name}` or `decline {name}`")
        }
        // Only the driver knows how far a ride without a destination went.
        (Some("complete"), None) if !has_destination => {
            format!("{text}, then `hailmesh ride complete --distance DISTANCE`, such as 2.4km")
        }
        (Some("accept"), None) => {
            format!("{text}: `hailmesh ride accept {name}`, `decline {name}` or `counter {name} FARE`")
        }
        (Some("correct"), _) => format!("{text}: `hailmesh ride correct {name} --total SUM`"),
        (Some("refund"), _) => format!("{text}; give it back, then `hailmesh ride refund {name}`"),
        (Some("paid"), _) => {
            let paid = output::money(ride.account.as_ref()?.paid.as_ref()?).replace(' ', "");
            format!("{text}; once you have it, `hailmesh ride paid {name} --after {paid}`")
        }
        (Some("confirm-refund"), _) => {
            let refunded = output::money(ride.account.as_ref()?.refunded.as_ref()?).replace(' ', "");
            format!("{text}; if so, `hailmesh ride confirm-refund {name} --total {refunded}`")
        }
        (Some("board"), _) => format!("{text}, then `hailmesh ride board --code CODE`"),
        (Some("cancel"), _) => format!("{text}; `hailmesh ride cancel` stops it"),
        (Some("request"), _) => format!("{text}: `hailmesh ride request`"),
        (Some("receipt"), _) => format!("{text}: `hailmesh ride receipt {name} --out FILE`"),
        (Some(action), _) => format!("{text}, then `hailmesh ride {action}`"),
    })
}

/// The car that a rider's sum is for, or the passenger that a driver's sum is from, once the ride has a sum.
fn other_party(ride: &RideJson) -> Option<String> {
    let has_sum = ride.total.is_some() || ride.summary.claimed.is_some() || ride.summary.cost.is_some();
    let (kind, name) = match ride.summary.role()? {
        Role::Rider => ("car", &ride.vehicle.as_ref()?.plate),
        Role::Driver => ("passenger", &ride.contact.as_ref()?.name),
    };
    (has_sum && !name.is_empty()).then(|| format!("{kind} {}", output::theirs(name)))
}
