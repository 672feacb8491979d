//! `--heading` of `hailmesh offer` and `hailmesh driver`.

use hailmesh_account::{Account, now};
use hailmesh_api::schemas::{HeadingJson, OwnHeadingJson, Point};
use serde_json::json;

use super::locate::locate;
use crate::cli::driver::{Goal, HeadingArgs};
use crate::cli::place::Spot;
use crate::client::{self, Client, Pick};
use crate::exit::Failure;
use crate::homes::Homes;
use crate::output::{self, Output};

const PATH: &str = "/v1/offer/heading";

/// The heading of a running driver.
pub(super) async fn of(node: &Client) -> Result<Option<HeadingJson>, Failure> {
    Ok(node.get::<OwnHeadingJson>(PATH).await?.heading)
}

/// Sets the heading of a running node if the flags name one, and says what holds.
pub(super) async fn change(node: &Client, args: &HeadingArgs, out: Output) -> Result<(), Failure> {
    let own: OwnHeadingJson = match &args.heading {
        None => node.get(PATH).await?,
        Some(Goal::Off) => node.delete(PATH).await?,
        Some(Goal::At(spot)) => {
            let to = Point::from(locate(node, spot, None, out).await?);
            node.put(PATH, &json!({ "to": to, "name": name(spot), "go_offline": args.then_offline })).await?
        }
    };
    match (own.heading, &args.heading) {
        (Some(heading), _) => out.remark(in_words(&heading.name, heading.until_ms, heading.go_offline)),
        (None, Some(Goal::Off)) => out.remark("you take rides in all directions"),
        (None, Some(Goal::At(_))) => {
            out.remark("the car is in the area of that place already, so the heading has ended")
        }
        (None, None) => {}
    }
    Ok(())
}

/// Sets the heading of the node in this process, and returns the heading in words. Only a name needs the node's API.
pub(super) async fn at_start(
    account: &Account,
    homes: &Homes,
    args: &HeadingArgs,
    out: Output,
) -> Result<Option<String>, Failure> {
    match &args.heading {
        None => {}
        Some(Goal::Off) => account.end_heading().await.map_err(Failure::failed)?,
        Some(Goal::At(spot)) => {
            let place = match spot {
                Spot::Point(place) => *place,
                Spot::Named(_) => {
                    locate(&client::find(homes, Pick::Driver, out).await?, spot, None, out).await?
                }
            };
            account.head_for(place.point, &name(spot), args.then_offline).await.map_err(Failure::failed)?;
        }
    }
    let heading = account.heading().await.ok().flatten();
    Ok(heading.map(|(heading, name)| in_words(&name, heading.until.as_millis(), heading.goes_offline)))
}

/// A position has no name, so that the node keeps only its cell.
fn name(spot: &Spot) -> String {
    match spot {
        Spot::Point(_) => String::new(),
        Spot::Named(name) => name.clone(),
    }
}

pub(super) fn in_words(name: &str, until_ms: u64, goes_offline: bool) -> String {
    let goal = if name.is_empty() { "your goal".to_owned() } else { output::theirs(name).to_string() };
    let minutes = until_ms.saturating_sub(now().as_millis()).div_ceil(60_000);
    let then = if goes_offline { "; then you go offline" } else { "" };
    format!("you take only rides toward {goal}, until you arrive or for {minutes} min{then}")
}
