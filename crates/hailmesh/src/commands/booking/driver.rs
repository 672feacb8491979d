//! A member lists open bookings, promises and withdraws.

use hailmesh_api::schemas::{OpenBookingJson, OpenBookingsJson, PromiseJson, PromisesJson, WaypointJson};
use hailmesh_coop::booking::TownClock;
use serde_json::json;

use super::{select, short, silence, town_clock, town_time};
use crate::client::Client;
use crate::commands::itinerary::stop_count;
use crate::exit::{Exit, Failure};
use crate::output::{self, Output};

/// Maximum number of pages of open bookings that are read.
const PAGES_MAX: usize = 10;

pub(super) async fn open_bookings(node: &Client) -> Result<Vec<OpenBookingJson>, Failure> {
    let mut all: Vec<OpenBookingJson> = Vec::new();
    for _ in 0..PAGES_MAX {
        let mut page: OpenBookingsJson = node.get(&format!("/v1/open-bookings?skip={}", all.len())).await?;
        page.items.retain(|new| all.iter().all(|known| known.booking_id != new.booking_id));
        all.extend(page.items);
        if !page.has_more {
            return Ok(all);
        }
    }
    output::say(format!("warning: these are only the soonest {} open bookings", all.len()));
    Ok(all)
}

pub(super) async fn promises(node: &Client, refresh: bool) -> Result<PromisesJson, Failure> {
    node.get(&format!("/v1/promises?refresh={refresh}")).await
}

fn own<'a>(all: &'a PromisesJson, given: Option<&str>) -> Result<&'a PromiseJson, Failure> {
    select(&all.items, |promise| &promise.booking.booking_id, given, is_binding)
}

fn is_binding(promise: &PromiseJson) -> bool {
    matches!(promise.state.as_str(), "pending" | "promised" | "unknown")
}

pub(super) async fn show(node: &Client, given: Option<&str>, out: Output) -> Result<(), Failure> {
    let (open, all) = (open_bookings(node).await, promises(node, false).await?);
    let clock = &town_clock(&all.offsets, all.time_zone.as_deref());
    warn_of_silence(&all);
    match own(&all, given) {
        Err(failure) if failure.exit == Exit::Failed => {
            let open = open?;
            let booking = select(&open, |booking| &booking.booking_id, given, |_| true)?;
            if out.json {
                out.document(booking)
            } else {
                output::fields(out, fields(booking, open_state(booking), clock))
            }
        }
        found => print(found?, clock, out),
    }
}

pub(super) async fn promise(node: &Client, given: &str, out: Output) -> Result<(), Failure> {
    let (mut known, all) = (open_bookings(node).await?, promises(node, false).await?);
    // The command can be repeated.
    known.extend(all.items.into_iter().filter(is_binding).map(|own| own.booking));
    if !known.iter().any(|booking| booking.booking_id.starts_with(given)) {
        return Err(Failure::new(
            Exit::NoMatch,
            format!("no booking {given} is open: another member may have been first"),
        )
        .hint("`hailmesh booking list` shows the open ones"));
    }
    let id = &select(&known, |booking| &booking.booking_id, Some(given), |_| true)?.booking_id;
    let promise: PromiseJson = node.put(&format!("/v1/promises/{id}"), &json!({})).await?;
    print(&promise, &town_clock(&all.offsets, all.time_zone.as_deref()), out)?;
    match promise.state.as_str() {
        "promised" | "kept" => {
            out.remark(format!("your node declines rides that would run into it; `hailmesh booking withdraw {}` takes it back", short(id)));
            out.remark(
                "next: be online in time; if you decide by hand, accept the desk's request when it comes",
            );
            Ok(())
        }
        "pending" => Err(unanswered("promise")),
        _ => Err(Failure::new(Exit::NoMatch, "this booking is not yours")),
    }
}

pub(super) async fn withdraw(node: &Client, given: Option<&str>, out: Output) -> Result<(), Failure> {
    let all = promises(node, true).await?;
    let mut promise = own(&all, given)?.clone();
    if promise.state != "kept" {
        promise = node.delete(&format!("/v1/promises/{}", promise.booking.booking_id)).await?;
    }
    if out.json {
        out.document(&promise)?;
    } else {
        out.line(format!(
            "your promise of booking {} is {}",
            short(&promise.booking.booking_id),
            state(&promise)
        ))?;
    }
    match promise.state.as_str() {
        "kept" => {
            Err(Failure::failed("it is too late to withdraw").hint("`hailmesh ride cancel` cancels the ride"))
        }
        "withdrawing" => Err(unanswered("withdrawal")),
        _ => Ok(()),
    }
}

fn unanswered(what: &str) -> Failure {
    Failure::failed(format!("the desk has not confirmed your {what}"))
        .hint("your node keeps trying while it runs")
}

/// `open` is none if the desk has not answered.
pub(super) fn print_list(
    all: &PromisesJson,
    open: Option<&[OpenBookingJson]>,
    out: Output,
) -> Result<(), Failure> {
    let listed = open.unwrap_or_default();
    let own = all
        .items
        .iter()
        .filter(|own| listed.iter().all(|booking| booking.booking_id != own.booking.booking_id));
    let rows = own
        .map(|own| (&own.booking, state(own)))
        .chain(listed.iter().map(|booking| (booking, open_state(booking))));
    let rows: Vec<_> = rows
        .map(|(booking, state)| {
            let time = town_time(&booking.pickup_at, &town_clock(&all.offsets, all.time_zone.as_deref()));
            vec![
                short(&booking.booking_id),
                time,
                area(&booking.from),
                area(&booking.to),
                length(booking),
                output::with_period(
                    output::fare(&booking.fare, booking.taximeter),
                    booking.period.as_deref(),
                ),
                state,
            ]
        })
        .collect();
    if !rows.is_empty() {
        out.table(&["BOOKING", "PICKUP AT", "FROM", "TO", "RIDE", "YOUR FARE", "STATE"], rows)?;
    }
    warn_of_silence(all);
    if listed.iter().any(|booking| booking.obstacle.is_none()) {
        out.remark("next: `hailmesh booking promise BOOKING`");
    } else if open.is_some() {
        out.remark("there is no booking that you can promise");
    }
    Ok(())
}

fn warn_of_silence(all: &PromisesJson) {
    if let Some(warning) =
        silence(all.desk_silent_since.as_deref(), &town_clock(&all.offsets, all.time_zone.as_deref()))
    {
        output::say(format!("warning: {warning}"));
    }
}

fn print(promise: &PromiseJson, clock: &TownClock, out: Output) -> Result<(), Failure> {
    if out.json {
        return out.document(promise);
    }
    let mut lines = fields(&promise.booking, state(promise), clock);
    lines.extend(is_binding(promise).then(|| ("be online by", town_time(&promise.online_by, clock))));
    output::fields(out, lines)
}

fn fields(booking: &OpenBookingJson, state: String, clock: &TownClock) -> Vec<(&'static str, String)> {
    vec![
        ("booking", short(&booking.booking_id)),
        ("state", state),
        ("pickup at", town_time(&booking.pickup_at, clock)),
        ("from", area(&booking.from)),
        ("to", area(&booking.to)),
        ("ride", length(booking)),
        ("seats", booking.seats.to_string()),
        ("needs", booking.features.join(", ")),
        (
            "your fare",
            output::with_period(output::fare(&booking.fare, booking.taximeter), booking.period.as_deref()),
        ),
    ]
}

fn state(promise: &PromiseJson) -> String {
    match promise.state.as_str() {
        "pending" => "not confirmed by the desk",
        "withdrawing" => "not withdrawn yet",
        "promised" => "promised by you",
        "kept" => "kept: it has become a ride",
        "taken" => "no longer open",
        "unknown" => "unknown to the desk: telephone the co-op",
        other => other,
    }
    .to_owned()
}

fn open_state(booking: &OpenBookingJson) -> String {
    booking.obstacle.as_ref().map_or_else(|| "open".to_owned(), |obstacle| format!("open, but {obstacle}"))
}

fn area(area: &WaypointJson) -> String {
    if area.label.is_empty() {
        format!("near {:.3},{:.3}", area.lat, area.lon)
    } else {
        output::theirs(&area.label)
    }
}

fn length(booking: &OpenBookingJson) -> String {
    let stops = stop_count(booking.stops).map_or_default(|stops| format!(", {stops}"));
    format!("{}{stops}", output::distance(booking.dist_m.into()))
}
