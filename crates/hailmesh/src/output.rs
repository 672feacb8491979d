//! Rides, prices and searches as text. `hailmesh_terminal::output` prints it.

pub(crate) mod file;

use std::fmt::Display;

use hailmesh_api::schemas::{ExplainJson, Money, TariffJson};
use hailmesh_market::FareBasis;
pub use hailmesh_terminal::output::money;
pub(crate) use hailmesh_terminal::output::{Output, fields, inert, one_line, prompt, say, theirs, warnings};
use hailmesh_types::{Duration, Tariff};

/// What is unusual about a tariff: waiting that is expensive or charged soon, and a high or
/// early fee for cancelling.
#[must_use]
pub(crate) fn terms(tariff: &TariffJson) -> Option<String> {
    let price = |minor: u32| money(&Money { amount: minor.into(), currency: tariff.currency.clone() });
    let signed = Tariff {
        base: tariff.base,
        per_min: tariff.per_min,
        minimum: tariff.minimum,
        wait_per_min: tariff.wait_per_min,
        wait_free: Duration::from_millis(tariff.wait_free_ms),
        cancel_fee: tariff.cancel_fee,
        cancel_free: Duration::from_millis(tariff.cancel_free_ms),
        ..Tariff::default()
    };
    let mut terms = Vec::new();
    if !signed.has_usual_waiting() {
        let from = match tariff.wait_free_ms {
            0 => "from the arrival on".to_owned(),
            free => format!("after {}", span(free.into())),
        };
        terms.push(format!("waiting costs {} a minute {from}", price(tariff.wait_per_min)));
    }
    if !signed.has_usual_cancelling() {
        let from = span(tariff.cancel_free_ms.into());
        terms.push(format!(
            "cancelling costs {} from {from} after the agreement on",
            price(tariff.cancel_fee)
        ));
    }
    (!terms.is_empty()).then(|| terms.join("; "))
}

/// A span of time for people: `850 ms`, `42 s`, `7 min`, `3 h`, `5 d`.
#[must_use]
pub(crate) fn span(ms: u64) -> String {
    match ms {
        0..1_000 => format!("{ms} ms"),
        1_000..120_000 => format!("{} s", ms / 1_000),
        120_000..7_200_000 => format!("{} min", ms / 60_000),
        7_200_000..172_800_000 => format!("{} h", ms / 3_600_000),
        _ => format!("{} d", ms / 86_400_000),
    }
}

/// A metre count for people: `850 m`, `2.4 km`.
#[must_use]
pub(crate) fn distance(metres: u64) -> String {
    if metres < 1_000 {
        format!("{metres} m")
    } else {
        format!("{}.{} km", metres / 1_000, metres % 1_000 / 100)
    }
}

/// The beginning of a key or id, enough to recognise it.
#[must_use]
pub(crate) fn short(id: &str) -> String {
    id.chars().take(12).collect()
}

/// The day and time of a moment in milliseconds since 1970, in the local time zone.
#[must_use]
pub(crate) fn moment(ms: u64) -> String {
    let at = i64::try_from(ms).ok().and_then(|ms| jiff::Timestamp::from_millisecond(ms).ok());
    at.map_or_default(|at| {
        at.to_zoned_datetime(jiff::tz::TimeZone::system()).strftime("%Y-%m-%d %H:%M").to_string()
    })
}

/// The time of day of an RFC 3339 time, in the local time zone.
#[must_use]
pub(crate) fn clock(rfc3339: &str) -> String {
    match rfc3339.parse::<jiff::Timestamp>() {
        Ok(at) => at.to_zoned_datetime(jiff::tz::TimeZone::system()).strftime("%H:%M:%S").to_string(),
        Err(_) => rfc3339.to_owned(),
    }
}

/// As [`clock`], after the date unless that is today's.
pub(crate) fn dated_clock(rfc3339: &str) -> String {
    let now = jiff::ZonedDateTime::now();
    match rfc3339.parse::<jiff::Timestamp>().map(|at| at.to_zoned_datetime(now.time_zone().clone()).date()) {
        Ok(date) if date != now.date() => format!("{date} {}", clock(rfc3339)),
        _ => clock(rfc3339),
    }
}

/// Why a search skipped offers, and what to do, as text.
#[must_use]
pub(crate) fn explain(explain: &ExplainJson) -> Vec<String> {
    let mut lines = vec![format!(
        "offers heard: {}, in range: {}; peers connected: {}; last offer: {}",
        explain.heard,
        explain.in_range,
        explain.peers,
        explain.last_offer_ms.map_or_else(|| "never".to_owned(), |ms| format!("{} ago", span(ms))),
    )];
    for (reason, count) in &explain.excluded {
        let more = if reason == "level" { " (not vouched for)" } else { "" };
        lines.push(format!("  {count} skipped: {}{more}", reason.replace('_', " ")));
    }
    lines
}

/// The longest distance to a pickup, metres: a car in a city drives about this far in two
/// hours, the longest time allowed.
const PICKUP_DISTANCE_MAX_M: u64 = 30_000;

/// The next step for a user whose search found no offer.
#[must_use]
pub(crate) fn no_match_hint(explain: &ExplainJson) -> String {
    let fixed = if explain.peers == 0 {
        "no peer is connected: run `hailmesh invite` on a node of the network and pass the line here with --bootstrap; \
         `hailmesh doctor` finds other problems"
    } else if explain.heard == 0 {
        "peers are connected, but there are no offers near this place. Cars repeat theirs once a minute: \
         try again then, or check the place and the network name"
    } else if explain.in_range == 0 {
        let away = explain.nearest_m.map_or_else(|| "too far".to_owned(), distance);
        return if explain.nearest_m.is_some_and(|metres| metres < PICKUP_DISTANCE_MAX_M) {
            format!("the nearest car is {away} away: to ask it, choose a longer --pickup-within")
        } else {
            format!("the nearest car is {away} away: check the place, or try again later")
        };
    } else if let Some(fare) = &explain.passed_over {
        let fare = money(fare);
        let sum = fare.replace(' ', "");
        return format!(
            "the cheapest car above your limit, or above the usual price, costs {fare}: \
             to take it, add --max-fare {sum} to `hailmesh ride request`"
        );
    } else if explain.excluded.contains_key("level") {
        "drivers are near, but no issuer of your network vouches for them, their class or their prices: try again later"
    } else if explain.excluded.keys().all(|why| why == "banned" || why == "too_far")
        && explain.excluded.contains_key("banned")
    {
        "drivers are near, but they are blocked or banned: `hailmesh drivers` lists those that you have blocked"
    } else {
        "drivers are near, but none fits for the reasons above: change --class or --seats, or try again later"
    };
    fixed.to_owned()
}

/// A sum with its meaning. Every price that the terminal prints goes through here.
pub(crate) fn sum_by(basis: FareBasis, sum: Option<&Money>) -> String {
    let Some(sum) = sum.map(money) else { return "by the taximeter".to_owned() };
    match basis {
        FareBasis::Agreed => sum,
        FareBasis::Limit => format!("at most {sum}"),
        FareBasis::Estimate => format!("about {sum}, by the taximeter"),
        FareBasis::Claim => format!("{sum} claimed"),
        FareBasis::Correction => format!("{sum}, corrected"),
        FareBasis::Discount => format!("{sum}, lowered by the driver"),
        _ => format!("{sum} ({})", basis.name()),
    }
}

/// A price that a node has named. An unknown basis is printed beside its sum.
pub(crate) fn price(price: &hailmesh_api::schemas::PriceJson) -> String {
    match FareBasis::ALL.iter().find(|basis| basis.name() == price.basis) {
        Some(basis) => sum_by(*basis, price.sum.as_ref()),
        None => format!("{} ({})", price.sum.as_ref().map_or_default(money), price.basis),
    }
}

/// A fare, which a taximeter makes an estimate: `about 14.00 EUR, by the taximeter`.
pub(crate) fn fare(sum: &Money, is_by_taximeter: bool) -> String {
    sum_by(if is_by_taximeter { FareBasis::Estimate } else { FareBasis::Agreed }, Some(sum))
}

/// The fare after a change of the route.
pub(crate) fn new_fare(after: impl Display, before: impl Display, is_by_taximeter: bool) -> String {
    if is_by_taximeter {
        format!("about {after} instead of {before}, by the taximeter")
    } else {
        format!("{after} instead of {before}")
    }
}

/// The fare of an agreed ride. One by the taximeter has no estimate without a destination.
pub(crate) fn fare_of(ride: &hailmesh_api::schemas::RideJson) -> Option<String> {
    let agreed = ride.summary.fare.as_ref()?;
    Some(match &ride.price {
        Some(current) if ride.summary.is_open() => price(current),
        _ if ride.taximeter => sum_by(FareBasis::Estimate, ride.estimate.as_ref()),
        _ => money(agreed),
    })
}

/// A price with the name of its period, if it has one: `12.40 EUR (night)`.
pub(crate) fn with_period(price: String, period: Option<&str>) -> String {
    price + &period.map_or_default(|period| format!(" ({})", theirs(period)))
}

/// A number with its noun, whose plural must end in "s": "1 ride", "2 rides".
#[must_use]
pub(crate) fn count(number: u64, noun: &str) -> String {
    format!("{number} {noun}{}", if number == 1 { "" } else { "s" })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formats_spans_and_distances() {
        assert_eq!(span(850), "850 ms");
        assert_eq!(span(42_900), "42 s");
        assert_eq!(span(420_000), "7 min");
        assert_eq!(distance(2_499), "2.4 km");
    }

    #[test]
    fn the_hint_follows_the_first_thing_that_is_missing() {
        let mut found = ExplainJson::default();
        assert!(no_match_hint(&found).contains("invite"));
        found.peers = 1;
        assert!(no_match_hint(&found).contains("no offers near"));
        found.heard = 1;
        assert!(no_match_hint(&found).contains("too far"));
        found.nearest_m = Some(12_000);
        assert!(no_match_hint(&found).contains("--pickup-within"));
        found.nearest_m = Some(42_000);
        assert!(no_match_hint(&found).contains("42.0 km"));
        found.in_range = 1;
        assert!(no_match_hint(&found).contains("none fits"));
    }
}
