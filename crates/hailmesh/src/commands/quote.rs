//! `hailmesh quote`: what a ride would cost.

use hailmesh_api::schemas::{Fallback, FarCarJson, Money, QuoteJson, QuotesJson};

use super::request::{asked, find, quotes};
use super::ride_words::eta;
use crate::cli::quote::QuoteArgs;
use crate::client::{self, Pick};
use crate::exit::{Exit, Failure};
use crate::homes::Homes;
use crate::output::{self, Output};

pub(super) async fn run(
    homes: &Homes,
    QuoteArgs { trip, stops, probe, allow_taximeter }: &QuoteArgs,
    out: Output,
) -> Result<Exit, Failure> {
    let trip = &asked(trip)?;
    let node = client::find(homes, Pick::Rider, out).await?;
    let mut found = find(&node, trip.clone(), stops, out).await?;
    // A script would take an estimate for a price.
    found.allows_taximeter = *allow_taximeter || !out.json;
    let has_cars = |quotes: &QuotesJson| !quotes.items.is_empty();
    let quotes = quotes(&node, &found, *probe, super::request::QUOTE_TIMEOUT, has_cars).await?;
    let exit = if quotes.items.is_empty() { Exit::NoMatch } else { Exit::Ok };
    if out.json {
        out.document(&quotes)?;
        return Ok(exit);
    }
    let Some(first) = quotes.items.first() else {
        for line in output::explain(&quotes.explain) {
            out.remark(line);
        }
        let hint =
            quotes.far_car.as_ref().map_or_else(|| output::no_match_hint(&quotes.explain), far_car_hint);
        out.remark(format!("next: {hint}"));
        return Ok(exit);
    };
    let rows = quotes.items.iter().map(row);
    out.table(&["FARE", "PICKUP IN", "WHO AGREES", "DRIVER"], rows.collect())?;
    let way = (output::distance(first.dist_m.into()), output::span(first.ride_time_ms));
    let is_fixed = |quote: &QuoteJson| !quote.taximeter;
    let waiting = if quotes.items.iter().any(is_fixed) { "; waiting is added" } else { "" };
    match found.to {
        Some(_) => out.remark(format!("for about {} in {}{waiting}", way.0, way.1)),
        None if waiting.is_empty() => {}
        None => out.remark(format!("without a destination: the most that the measured ride costs{waiting}")),
    }
    if !quotes.items.iter().all(is_fixed) {
        out.remark(
            "by the taximeter you pay what it shows, with the waiting; such a car needs --allow-taximeter",
        );
    }
    if quotes.items.iter().any(|quote| quote.eta_ms_min.is_some()) {
        out.remark("a car with a range of times hides its place until it has agreed");
    }
    if let Some(fallback) = quotes.fallback {
        out.remark(format!("estimated by the straight line: {}", why(fallback)));
    }
    for quote in &quotes.items {
        if let Some(terms) = output::terms(&quote.tariff) {
            out.remark(format!("driver {}: {terms}", output::short(&quote.driver)));
        }
    }
    // The limit keeps the ride at what the user has just read. A far dearer car needs explicit consent.
    let near = |fare: &&Money| {
        fare.currency == first.fare.currency
            && fare.amount <= first.fare.amount.saturating_add(first.fare.amount / 4)
    };
    let fixed_fares = quotes.items.iter().filter(|quote| is_fixed(quote)).map(|quote| &quote.fare);
    let most = fixed_fares.filter(near).max_by_key(|fare| fare.amount);
    let most = output::money(most.unwrap_or(&first.fare)).replace(' ', "");
    let terms = if first.taximeter { "--allow-taximeter".to_owned() } else { format!("--max-fare {most}") };
    out.remark(format!("next: hailmesh ride request {trip}{stops} {terms}"));
    if quotes.items.len() > 1 {
        out.remark("      with --driver KEY, that driver is asked first");
    }
    Ok(exit)
}

fn far_car_hint(FarCarJson { quote, can_ask, .. }: &FarCarJson) -> String {
    let minutes = quote.eta_ms.div_ceil(60_000);
    if *can_ask {
        let limit = (minutes + minutes.div_ceil(4)).min(120);
        format!("the nearest car is about {minutes} min away: to ask it, add --pickup-within {limit}m")
    } else {
        format!(
            "the nearest car is about {minutes} min away, and its driver does not come that far: try again later"
        )
    }
}

const fn why(fallback: Fallback) -> &'static str {
    match fallback {
        Fallback::NoMap => "`hailmesh map import TOWN.osm.pbf` brings routes",
        Fallback::OldMap => "your map is from an earlier version; a new `hailmesh map import` brings routes",
        Fallback::OffRoad => "a place is far from every road of your map",
        Fallback::NoConnection => "no road of your map leads there",
        _ => "your map has no roads that can be used",
    }
}

fn row(quote: &QuoteJson) -> Vec<String> {
    let range = quote.eta_ms_min.zip(quote.eta_ms_max);
    let in_minutes =
        |(least, most): (u32, u32)| format!("{} to {} min", least / 60_000, most.div_ceil(60_000));
    let fare = quote.price.as_ref().map_or_else(|| output::fare(&quote.fare, quote.taximeter), output::price);
    vec![
        output::with_period(fare, quote.period.as_deref()),
        range.map_or_else(|| eta(quote.eta_ms), in_minutes)
            + if quote.finishing_another_ride { ", finishing another ride" } else { "" },
        if quote.accept == "ask" { "the driver" } else { "the node, at once" }.to_owned(),
        output::short(&quote.driver),
    ]
}
