//! `hailmesh status`.

use hailmesh_api::schemas::{NodeJson, PlannedRideJson, RideJson, RideSummary, StateJson};
use hailmesh_types::{Cell, GeoPoint, Role};
use serde_json::{Value, json};

use super::ride_words::{called, next_step, state};
use super::{fleet_status, heading, offer};
use crate::cli::RoleArg;
use crate::client::{self, Client, Pick};
use crate::exit::{Exit, Failure};
use crate::fleet_home;
use crate::homes::Homes;
use crate::output::{self, Output};

const NO_KEY: &str = "none now; a driver makes one for each shift, and a rider for each ride";

pub(super) async fn run(homes: &Homes, out: Output) -> Result<Exit, Failure> {
    let fleet = homes.of(RoleArg::Fleet);
    if fleet_home::is_fleet(&fleet)
        && let Ok((client, node)) = Client::open(&fleet).await
    {
        return fleet_status::run(&client, &node, out).await;
    }
    let client = client::find(homes, Pick::Rider, out).await?;
    let node: NodeJson = client.get("/v1/node").await?;
    let state: StateJson = client.get("/v1/state").await?;
    // The plan needs the store, and the status is also wanted while that does not work.
    let plan = super::plan::of(&client).await.unwrap_or_default();
    let (periods, heading) = if node.role() == Some(Role::Driver) {
        (offer::periods(&client).await?, heading::of(&client).await?)
    } else {
        Default::default()
    };
    if out.json {
        let mut document = document(&node, &state, &plan);
        document["period"] = json!(offer::current(&periods));
        document["heading"] = json!(heading);
        out.document(&document)?;
        return Ok(Exit::Ok);
    }
    let mut lines = vec![
        ("home", client.home().display().to_string()),
        (
            "node",
            format!(
                "{} on network {}, version {}, up {}",
                node.role,
                node.network,
                node.version,
                output::span(node.uptime_ms)
            ),
        ),
        ("peer id", node.peer_id.clone()),
        ("signing key", node.key.as_deref().unwrap_or(NO_KEY).to_owned()),
        ("listening", node.listen.join("\n")),
        ("reachable", node.reachability.clone()),
        (
            "peers",
            format!(
                "{} connected; the node hears offers on {}",
                node.peers,
                output::count(state.topics, "gossip topic")
            ),
        ),
        (
            "offers",
            format!(
                "{} heard, {} and {} live, last {}",
                state.heard,
                output::count(state.drivers, "driver"),
                output::count(state.riders, "rider"),
                state
                    .last_offer_ms
                    .map_or_else(|| "never".to_owned(), |ms| format!("{} ago", output::span(ms)))
            ),
        ),
        ("state", state.state.clone()),
        ("store", node.store.clone()),
    ];
    if let Some(centre) = position(&state) {
        lines.push(("position", format!("about {:.4},{:.4}", centre.lat(), centre.lon())));
    }
    if let Some(own) = &state.offer {
        let terms = own.profile.as_ref().map_or_default(|profile| offer::in_force(profile, &periods));
        lines.push((
            "own offer",
            format!("{terms} (published {})", output::clock(own.issued.as_deref().unwrap_or_default())),
        ));
    }
    if offer::lacks_prices(&client).await {
        lines.push(("own offer", format!("none, until you choose your prices: {}", offer::CHOOSE_PRICES)));
    }
    lines.extend(heading.map(|own| ("heading", heading::in_words(&own.name, own.until_ms, own.go_offline))));
    if let Some(target) = &state.advice {
        let drive = output::span(target.drive_ms.into());
        lines.push((
            "repositioning",
            format!("cars are short {drive} away, around {:.4},{:.4}: drive there", target.lat, target.lon),
        ));
    }
    if state.outbox > 0 {
        lines.push(("outbox", format!("{} statements wait for their answer", state.outbox)));
    }
    let planned: Vec<_> = plan.into_iter().map(|planned| planned.ride).collect();
    match if planned.is_empty() { &state.rides[..] } else { &planned[..] } {
        [] if state.halted.is_some() => {
            lines.push(("ride", "unknown until the journal works again".to_owned()))
        }
        [] => lines.push(("ride", "none under way".to_owned())),
        rides => {
            for ride in rides {
                lines.push(("ride", ride_line(&client, ride).await));
                let whole: RideJson = client.get(&format!("/v1/rides/{}", ride.ride_id)).await?;
                lines.extend(next_step(&whole).map(|next| ("next", next)));
            }
        }
    }
    if let Some(why) = &state.halted {
        lines.push(("HALTED", why.clone()));
    }
    if let Some(note) = &node.transport_note {
        lines.push(("privacy", note.clone()));
    }
    if let Some(error) = &node.last_error {
        lines.push(("last error", format!("{} {} – {}", output::clock(&error.at), error.what, error.hint)));
    }
    lines.extend(node.hints.iter().map(|hint| ("hint", hint.clone())));
    output::fields(out, lines)?;
    Ok(Exit::Ok)
}

/// The centre of the node's published cell.
pub(super) fn position(state: &StateJson) -> Option<GeoPoint> {
    let index = u64::from_str_radix(state.cell.as_deref()?, 16).ok()?;
    Some(Cell::from_index(index, 0, 15).ok()?.centre())
}

async fn ride_line(node: &Client, ride: &RideSummary) -> String {
    let whole: Option<RideJson> = node.get(&format!("/v1/rides/{}", ride.ride_id)).await.ok();
    let fare = whole.as_ref().and_then(output::fare_of);
    let fare = fare.map_or_default(|fare| format!(", {fare}"));
    format!("{} is {}{fare}", called(ride), state(ride))
}

fn document(node: &NodeJson, state: &StateJson, plan: &[PlannedRideJson]) -> Value {
    json!({
        "version": node.version,
        "role": node.role,
        "network": node.network,
        "peer_id": node.peer_id,
        "key": node.key,
        "listen": node.listen,
        "addresses": node.addresses,
        "reachability": node.reachability,
        "hindrance": node.hindrance,
        "peers": node.peers,
        "connected_ms": node.connected_ms,
        "uptime_ms": node.uptime_ms,
        "store": node.store,
        "state": state.state,
        "mesh": { "topics": state.topics },
        "offers": {
            "heard": state.heard,
            "stopped": state.stopped,
            "drivers": state.drivers,
            "riders": state.riders,
            "last_offer_ms": state.last_offer_ms,
        },
        "offer": state.offer,
        "advice": state.advice,
        "busy_area": null,
        "outbox": state.outbox,
        "halted": state.halted,
        "rides": state.rides,
        "ride": state.rides.first(),
        "plan": plan,
        "transport_note": node.transport_note,
        "last_error": node.last_error,
        "hints": node.hints,
        "as_of_event": state.as_of_event,
    })
}
