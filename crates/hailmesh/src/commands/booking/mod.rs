//! `hailmesh booking`, and `hailmesh ride request --pickup-at`.

mod driver;
pub(super) mod rider;

use hailmesh_coop::booking::TownClock;
use hailmesh_types::Role;
use jiff::tz::TimeZone;
use serde_json::json;

use crate::cli::booking::BookingAction;
use crate::client::{self, Client};
use crate::exit::{Exit, Failure};
use crate::homes::Homes;
use crate::output::Output;

pub(super) async fn run(homes: &Homes, action: BookingAction, out: Output) -> Result<Exit, Failure> {
    let nodes = client::running(homes).await?;
    let of = |role: Role| {
        let found = nodes.iter().find(|(_, node)| node.role() == Some(role)).map(|(client, _)| client);
        found.ok_or_else(|| {
            Failure::failed(format!("this command needs a {}'s node", role.name()))
                .hint("choose another node with --home DIR")
        })
    };
    let (rider, driver) = (of(Role::Rider), of(Role::Driver));
    match action {
        BookingAction::List => {
            rider.clone().or(driver.clone())?;
            list(rider.ok(), driver.ok(), out).await
        }
        BookingAction::Show(booking) => {
            let given = booking.id.as_deref();
            match (async { rider::show(rider?, given, out).await }.await, driver) {
                (Err(failure), Ok(node)) if failure.exit == Exit::Failed => {
                    driver::show(node, given, out).await
                }
                (shown, _) => shown,
            }
        }
        BookingAction::Cancel { booking, fee } => {
            let rider =
                rider.map_err(|it| it.hint("a driver takes a promise back with `hailmesh booking withdraw`"));
            rider::cancel(rider?, booking.id.as_deref(), fee.as_deref(), out).await
        }
        BookingAction::Receipt { booking, out: file } => {
            rider::receipt(rider?, booking.id.as_deref(), file.as_deref(), out).await
        }
        BookingAction::Promise { id } => driver::promise(driver?, &id, out).await,
        BookingAction::Withdraw(booking) => driver::withdraw(driver?, booking.id.as_deref(), out).await,
    }?;
    Ok(Exit::Ok)
}

/// A rider and a driver may run on one machine. What is stored is listed even if the desk does not answer.
async fn list(rider: Option<&Client>, driver: Option<&Client>, out: Output) -> Result<(), Failure> {
    let (mut document, mut outcome) = (json!({}), Ok(()));
    if let Some(node) = rider {
        let all = rider::bookings(node).await?;
        document = json!({ "bookings": all.items, "time_zone": all.time_zone });
        if !out.json {
            rider::print_list(&all, out)?;
        }
    }
    if let Some(node) = driver {
        let (open, promises) = (driver::open_bookings(node).await, driver::promises(node, false).await?);
        document["open"] = json!(open.as_ref().ok());
        document["promises"] = json!(promises.items);
        document["time_zone"] = json!(promises.time_zone);
        if !out.json {
            driver::print_list(&promises, open.as_deref().ok(), out)?;
        }
        outcome = open.map(drop);
    }
    if out.json {
        out.document(&document)?;
    }
    outcome
}

/// The beginning of an id, by which people name a booking.
pub(super) fn short(id: &str) -> String {
    id.chars().take(8).collect()
}

/// The one item that the user means. Without an id, those that `fits` come first.
fn select<'a, T>(
    all: &'a [T],
    id: impl Fn(&T) -> &str,
    given: Option<&str>,
    fits: impl Fn(&T) -> bool,
) -> Result<&'a T, Failure> {
    let mut found: Vec<_> =
        all.iter().filter(|item| id(item).starts_with(given.unwrap_or_default())).collect();
    if given.is_none() && all.iter().any(&fits) {
        found.retain(|item| fits(item));
    }
    let failure = match (&found[..], given) {
        ([only], _) => return Ok(only),
        ([], None) => Failure::failed("there is no booking for this command"),
        ([], Some(given)) => Failure::failed(format!("there is no booking {given} for this command")),
        (several, _) => {
            let ids: Vec<_> = several.iter().map(|item| short(id(item))).collect();
            Failure::usage(format!("which booking? Give one of {}", ids.join(", ")))
        }
    };
    Err(failure.hint("`hailmesh booking list` shows them"))
}

/// The desk's offsets. A stored answer may only name its zone, and a desk that has never answered none.
fn town_clock(offsets: &TownClock, zone: Option<&str>) -> TownClock {
    if !offsets.0.is_empty() {
        return offsets.clone();
    }
    let zone = zone.and_then(|name| TimeZone::get(name).ok()).unwrap_or_else(TimeZone::system);
    TownClock::of(&zone, jiff::Timestamp::now())
}

fn town_time(rfc3339: &str, clock: &TownClock) -> String {
    rfc3339.parse().map_or_else(|_| rfc3339.to_owned(), |at| clock.shown(at))
}

fn silence(since: Option<&str>, clock: &TownClock) -> Option<String> {
    since.map(|since| {
        format!("the desk has not answered since {}, so this may be out of date", town_time(since, clock))
    })
}
