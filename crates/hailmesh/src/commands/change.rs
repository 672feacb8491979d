//! `hailmesh ride change`, and the driver's answer to it.

use std::io::{self, IsTerminal as _};
use std::time::{Duration, Instant};

use hailmesh_api::schemas::{ChangeJson, ChangeQuoteJson, ItineraryJson};
use hailmesh_types::Role;
use hailmesh_wire::RideState;
use serde_json::{Value, json};

use super::itinerary::{self, ahead, change_in_words, pending, way};
use super::locate::{near, waypoint, waypoints};
use super::prompt::confirm;
use super::ride_words::called;
use super::select_ride::{self, SelectedRide};
use super::sums::sum_for;
use crate::cli::itinerary::ChangeArgs;
use crate::exit::{Exit, Failure};
use crate::homes::Homes;
use crate::output::{self, Output};

/// How long the command waits for the driver, and how often it looks.
const ANSWER_TIMEOUT: Duration = Duration::from_mins(2);
const POLL_INTERVAL: Duration = Duration::from_millis(200);

pub(super) async fn run(homes: &Homes, args: &ChangeArgs, out: Output) -> Result<Exit, Failure> {
    let has_stops = args.direct || !args.via.is_empty();
    if args.to.is_none() && !has_stops {
        return Err(Failure::usage("say what changes: --to PLACE, --via PLACE or --direct"));
    }
    let found = &select_ride::find(homes, args.ride.ride.as_deref(), "change").await?;
    if found.ride.is_open() && found.ride.state() != Some(RideState::InProgress) {
        return Err(Failure::failed("a ride can change only after boarding")
            .hint("change it in the car, or cancel it and request another"));
    }
    let (node, before) = (&found.node, itinerary::of(found).await?);
    let near = before.to.as_ref().and_then(near);
    let via = if has_stops { Some(waypoints(node, &args.via, near, out).await?) } else { None };
    let to = match &args.to {
        Some(to) => Some(waypoint(node, to, near, out).await?),
        None => None,
    };
    let mut body = json!({ "via": via, "to": to });
    let quote: ChangeQuoteJson =
        node.post(&found.path("change-quote"), &body).await.map_err(|it| found.named(it))?;
    out.remark(format!(
        "from here {}",
        way(via.as_deref().unwrap_or(ahead(&before)), to.as_ref().or(before.to.as_ref()))
    ));
    agree(found, &quote, before.taximeter, args.total.as_deref(), out)?;
    if !quote.supported {
        return send_as_message(found, &body, out).await;
    }
    body["total"] = quote.total.amount.into();
    let mut route: ItineraryJson =
        node.post(&found.path("change"), &body).await.map_err(|it| found.named(it))?;
    out.remark("you have signed the change; waiting for the driver");
    let until = Instant::now() + ANSWER_TIMEOUT;
    while pending(&route).is_some() && Instant::now() < until {
        tokio::time::sleep(POLL_INTERVAL).await;
        route = node.get(&found.path("itinerary")).await?;
    }
    print(&route, out)?;
    match route.change.as_ref().map(|change| change.state.as_str()) {
        Some("accepted") => Ok(Exit::Ok),
        Some("pending") => Err(Failure::failed("the driver has not answered, and can still accept")
            .hint("`hailmesh ride show` says how it stands")),
        _ => Ok(Exit::NoMatch),
    }
}

/// The user must have seen the total, or have named a limit for it.
fn agree(
    found: &SelectedRide,
    quote: &ChangeQuoteJson,
    is_by_taximeter: bool,
    limit: Option<&str>,
    out: Output,
) -> Result<(), Failure> {
    let total = output::money(&quote.total);
    let price = format!(
        "the whole ride then costs {}",
        output::new_fare(&total, output::money(&quote.before), is_by_taximeter)
    );
    if !quote.supported {
        out.remark("the driver's app is too old for a change: it can only get one as a message");
    }
    match limit.map(|text| sum_for("--total", text, &found.ride)).transpose()? {
        Some(limit) if limit >= quote.total.amount => Ok(()),
        None if io::stdin().is_terminal() && !out.json => {
            let verb = if quote.supported { "sign" } else { "send" };
            confirm(&format!("{price}; {verb} that?"))?
                .then_some(())
                .ok_or_else(|| Failure::failed("nothing has changed"))
        }
        _ => {
            if out.json {
                out.document(quote)?;
            }
            Err(Failure::usage(format!("{price}: to agree, add --total {}", total.replace(' ', ""))))
        }
    }
}

async fn send_as_message(found: &SelectedRide, body: &Value, out: Output) -> Result<Exit, Failure> {
    let hint =
        "ask the driver, who can bill the difference with `hailmesh ride complete --extra` or `--discount`";
    let sent = found.node.post::<ItineraryJson>(&found.path("change-message"), body).await;
    let route = sent.map_err(|failure| failure.hint(hint))?;
    if out.json {
        out.document(&route)?;
    }
    Err(Failure::new(
        Exit::NoMatch,
        "no change is agreed: your node sends the places and the total as a message",
    )
    .hint(hint))
}

/// The change that waits for the driver of this ride, if that driver's node runs here.
pub(super) async fn waiting(
    homes: &Homes,
    found: &SelectedRide,
) -> Result<Option<(SelectedRide, ChangeJson)>, Failure> {
    if found.ride.state() != Some(RideState::InProgress) {
        return Ok(None);
    }
    let drivers = select_ride::find(homes, Some(called(&found.ride)), "continue").await.ok();
    let Some(drivers) = drivers.filter(|drivers| drivers.ride.role() == Some(Role::Driver)) else {
        return Ok(None);
    };
    let change = pending(&itinerary::of(&drivers).await?).cloned();
    Ok(change.map(|change| (drivers, change)))
}

/// A rider can replace a change, so from the second on the driver names the total that it has seen.
pub(super) async fn accept(
    found: &SelectedRide,
    change: &ChangeJson,
    seen: Option<&str>,
    out: Output,
) -> Result<(), Failure> {
    let words =
        format!("the rider wants to go {}", change_in_words(change, itinerary::of(found).await?.taximeter));
    let is_meant = match seen {
        Some(text) => sum_for("--total", text, &found.ride)? == change.total.amount,
        None => change.number == 1 || io::stdin().is_terminal() && confirm(&format!("{words}; accept?"))?,
    };
    if !is_meant {
        return Err(Failure::usage(format!(
            "{words}: to accept, add --total {}",
            output::money(&change.total).replace(' ', "")
        )));
    }
    answer(found, change, "accept", out).await
}

pub(super) async fn answer(
    found: &SelectedRide,
    change: &ChangeJson,
    action: &str,
    out: Output,
) -> Result<(), Failure> {
    let path = found.path(&format!("changes/{}/{action}", change.number));
    print(&found.node.post(&path, &json!({})).await.map_err(|it| found.named(it))?, out)
}

fn print(route: &ItineraryJson, out: Output) -> Result<(), Failure> {
    if out.json {
        return out.document(route);
    }
    let state = route.change.as_ref().map_or("lapsed", |change| &change.state);
    let total = route.total.as_ref().map_or_default(|total| output::fare(total, route.taximeter));
    out.line(format!(
        "the change is {state}: the ride goes {} for {total}",
        way(ahead(route), route.to.as_ref())
    ))
}
