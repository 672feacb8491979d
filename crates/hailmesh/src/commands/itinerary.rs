//! Stops and changes as text; `hailmesh ride continue` and `ride passenger-text`.

use hailmesh_api::itinerary_json;
use hailmesh_api::schemas::{ChangeJson, EventJson, ItineraryJson, PassengerTextJson, WaypointJson};
use hailmesh_market::RideView;
use hailmesh_node::NodeHandle;
use hailmesh_types::Role;
use hailmesh_wire::RideState;
use jiff::Timestamp;
use serde_json::json;

use super::select_ride::{self, SelectedRide};
use crate::cli::itinerary::{ContinueArgs, PassengerTextArgs};
use crate::exit::{Exit, Failure};
use crate::homes::Homes;
use crate::output::{self, Output};

pub(super) async fn of(found: &SelectedRide) -> Result<ItineraryJson, Failure> {
    found.node.get(&found.path("itinerary")).await
}

pub(super) async fn pass_stop(homes: &Homes, args: &ContinueArgs, out: Output) -> Result<Exit, Failure> {
    let found = select_ride::find(homes, args.ride.ride.as_deref(), "continue").await?;
    let count = args.passed.map_or(of(&found).await?.passed + 1, usize::from);
    let route: ItineraryJson = found
        .node
        .put(&found.path("passed"), &json!({ "count": count }))
        .await
        .map_err(|it| found.named(it))?;
    if out.json {
        out.document(&route)?;
    } else {
        out.line(format!("drive {}", way(ahead(&route), route.to.as_ref())))?;
    }
    Ok(Exit::Ok)
}

pub(super) async fn passenger_text(
    homes: &Homes,
    args: &PassengerTextArgs,
    out: Output,
) -> Result<Exit, Failure> {
    let found = select_ride::find(homes, args.ride.ride.as_deref(), "share").await?;
    let text: PassengerTextJson =
        found.node.post(&found.path("passenger-text"), &json!({})).await.map_err(|it| found.named(it))?;
    if out.json { out.document(&text) } else { out.line(&text.text) }?;
    remark_on_link(&text, out);
    Ok(Exit::Ok)
}

pub(super) fn remark_on_link(text: &PassengerTextJson, out: Output) {
    if text.live_link.is_none() {
        out.remark("there is no live link: it needs the site of a co-op or a relay");
    }
}

/// The stops that are not passed.
pub(super) fn ahead(route: &ItineraryJson) -> &[WaypointJson] {
    route.via.get(route.passed..).unwrap_or_default()
}

/// The place's name, and its position.
pub(super) fn place(place: &WaypointJson) -> String {
    format!("{} {:.5},{:.5}", output::theirs(&place.label), place.lat, place.lon).trim_start().to_owned()
}

/// The place's name, or else its position.
pub(super) fn place_name(named: &WaypointJson) -> String {
    if named.label.is_empty() { place(named) } else { output::theirs(&named.label) }
}

/// `to A, then to B`.
pub(super) fn way(via: &[WaypointJson], to: Option<&WaypointJson>) -> String {
    via.iter().chain(to).map(|waypoint| format!("to {}", place(waypoint))).collect::<Vec<_>>().join(", then ")
}

pub(super) fn stop_count(count: usize) -> Option<String> {
    (count > 0).then(|| format!("{count} stop{}", if count == 1 { "" } else { "s" }))
}

pub(super) fn pending(route: &ItineraryJson) -> Option<&ChangeJson> {
    route.change.as_ref().filter(|change| change.state == "pending")
}

pub(super) fn change_in_words(change: &ChangeJson, is_by_taximeter: bool) -> String {
    let fare = output::new_fare(output::money(&change.total), output::money(&change.before), is_by_taximeter);
    let way = way(&change.via, change.to.as_ref());
    let mut words = format!("{way} for {fare}").trim_start().to_owned();
    words
        .extend(change.own_total.as_ref().map(|own| format!("; your node estimates {}", output::money(own))));
    words.extend(change.runs_into_promise.then_some("; you would be late for a ride that you have promised"));
    words
}

/// A booked time that is near. It needs no time zone, and this machine's may not be the town's.
fn from_now(at: Timestamp) -> String {
    match at.duration_since(Timestamp::now()).as_mins() {
        0 => "now".to_owned(),
        minutes @ 1.. => format!("{minutes} min from now"),
        minutes => format!("{} ago", output::span(minutes.unsigned_abs() * 60_000)),
    }
}

/// What `ride show` lists.
pub(super) fn fields(route: &ItineraryJson) -> Vec<(&'static str, String)> {
    let booked = route.pickup_at.as_ref().and_then(|at| at.parse().ok());
    let mut lines = Vec::from_iter(booked.map(|at| ("booked for", from_now(at))));
    lines.extend(route.earlier_stops.iter().map(|stop| ("passed stop", place(stop))));
    lines.extend(stop_count(route.stops).filter(|_| route.via.is_empty()).map(|count| ("on the way", count)));
    for (at, stop) in route.via.iter().enumerate() {
        lines.push((if at < route.passed { "passed stop" } else { "stop" }, place(stop)));
    }
    if route.stops > 0 && !route.supported {
        lines.push((
            "warning",
            "the driver's app is too old to show stops: they are in the fare, but tell the driver".to_owned(),
        ));
    }
    lines.extend(
        route.change.as_ref().map(|change| {
            ("change", format!("{}: {}", change.state, change_in_words(change, route.taximeter)))
        }),
    );
    lines
}

/// What the driver of a ride in progress does before it drives to the destination.
pub(super) fn drivers_step(route: &ItineraryJson, name: &str) -> Option<String> {
    let answer = pending(route).map(|change| {
        let sum = output::money(&change.total).replace(' ', "");
        format!("answer the change: `hailmesh ride accept {name} --total {sum}` or `decline {name}`")
    });
    answer.or_else(|| {
        let stop = ahead(route).first().map_or_else(|| "that `hailmesh ride show` names".to_owned(), place);
        (route.passed < route.stops)
            .then(|| format!("drive to the stop {stop}, then `hailmesh ride continue`"))
    })
}

/// What a running driver's node prints below an event.
pub(super) async fn of_event(node: &NodeHandle, event: &EventJson) -> Option<String> {
    let (_, route) = drivers_ride(node, event).await?;
    let lines: Vec<_> = fields(&route).iter().map(|(name, value)| format!("{name}: {value}")).collect();
    (!lines.is_empty()).then(|| lines.join("\n         "))
}

/// The [`drivers_step`] after an event.
pub(super) async fn step_after(node: &NodeHandle, event: &EventJson) -> Option<String> {
    let (view, route) = drivers_ride(node, event).await?;
    drivers_step(&route, &view.name?).filter(|_| view.state == RideState::InProgress)
}

/// The ride of an event at which its route matters to the driver.
async fn drivers_ride(node: &NodeHandle, event: &EventJson) -> Option<(RideView, ItineraryJson)> {
    node.role().filter(|role| *role == Role::Driver)?;
    let text = |field: &str| event.fields.get(field)?.as_str();
    let view = match text("state").or(text("code")).unwrap_or(&event.kind) {
        "asked" | "firm" | "in_progress" => node.ride(text("ride_id")?.parse().ok()?).await.ok()??,
        // A notice has only the name of its ride.
        "change_asked" | "change_accepted" | "estimate_asked" | "estimate_changed" => {
            let name = event.fields.get("args")?["ride"].as_str();
            node.rides_page(None, 1)
                .await
                .ok()?
                .items
                .into_iter()
                .find(|view| view.name.as_deref() == name)?
        }
        _ => return None,
    };
    let route = itinerary_json(&node.itinerary(view.ride).await.ok()?, view.details.pickup_at);
    Some((view, route))
}
