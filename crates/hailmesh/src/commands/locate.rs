//! Resolves a place name on the command line, by the saved places or the node's geocoder.

use std::io::{self, IsTerminal as _};

use hailmesh_api::schemas::{MeJson, PlaceJson, PlacesJson, WaypointJson};
use hailmesh_types::{GeoPoint, Place};

use super::prompt::ask;
use crate::cli::place::Spot;
use crate::client::Client;
use crate::exit::Failure;
use crate::output::Output;

/// The longest name of a place that the API takes.
const LABEL_CHARACTERS_MAX: usize = 200;

/// The place that a user means. An ambiguous name is not guessed: the ride would go to a wrong place.
pub(super) async fn locate(
    node: &Client,
    spot: &Spot,
    near: Option<Place>,
    out: Output,
) -> Result<Place, Failure> {
    Ok(resolve(node, spot, near, out).await?.0)
}

/// Finds a place, with its name on the map.
pub(super) async fn waypoint(
    node: &Client,
    spot: &Spot,
    near: Option<Place>,
    out: Output,
) -> Result<WaypointJson, Failure> {
    let (place, name) = resolve(node, spot, near, out).await?;
    Ok(WaypointJson::new(place.into(), &name.chars().take(LABEL_CHARACTERS_MAX).collect::<String>()))
}

pub(super) async fn waypoints(
    node: &Client,
    spots: &[Spot],
    near: Option<Place>,
    out: Output,
) -> Result<Vec<WaypointJson>, Failure> {
    let mut all = Vec::new();
    for spot in spots {
        all.push(waypoint(node, spot, near, out).await?);
    }
    Ok(all)
}

/// A place to search around.
pub(super) fn near(known: &WaypointJson) -> Option<Place> {
    Some(Place { point: GeoPoint::from_degrees(known.lat, known.lon).ok()?, sure: known.sure })
}

async fn resolve(
    node: &Client,
    spot: &Spot,
    near: Option<Place>,
    out: Output,
) -> Result<(Place, String), Failure> {
    let name = match spot {
        Spot::Point(place) => return Ok((*place, String::new())),
        Spot::Named(name) => name,
    };
    let place = |lat, lon, name: &str| {
        let point = GeoPoint::from_degrees(lat, lon).map_err(Failure::failed)?;
        Ok((Place { point, sure: true }, name.to_owned()))
    };
    let me: MeJson = node.get("/v1/me").await?;
    if let Some(saved) = me.places.iter().find(|saved| saved.label.eq_ignore_ascii_case(name)) {
        return place(saved.lat, saved.lon, &saved.name);
    }
    let mut query = vec![("q", name.clone())];
    query.extend(near.map(|near| ("near", near.to_string())));
    let found: PlacesJson = node.query("/v1/places", &query).await?;
    let only = match &found.items[..] {
        [first, ..] if first.sure => first,
        all @ [_, ..] if io::stdin().is_terminal() && !out.json => chosen(name, all, out)?,
        all => return Err(unresolved(name, all)),
    };
    out.remark(line(only));
    place(only.lat, only.lon, &only.name)
}

fn line(place: &PlaceJson) -> String {
    let detail = match place.kind.as_str() {
        "estimate" => "estimated between its neighbours",
        kind if place.detail.is_empty() => kind,
        _ => &place.detail,
    };
    format!("{} ({detail})  {:.5},{:.5}", place.name, place.lat, place.lon)
}

/// Asks the user at the terminal.
fn chosen<'a>(name: &str, all: &'a [PlaceJson], out: Output) -> Result<&'a PlaceJson, Failure> {
    out.remark(format!("\"{name}\" may be"));
    for (number, place) in (1..).zip(all) {
        out.remark(format!("  {number}  {}", line(place)));
    }
    let answer = ask("its number, or nothing if it is none of these: ")?;
    let place = answer.parse().ok().and_then(|number: usize| all.get(number.checked_sub(1)?));
    place.ok_or_else(|| Failure::usage("no place is chosen").hint("a position works as well: LAT,LON"))
}

/// The failure for a name that is ambiguous or unknown, with the candidates.
fn unresolved(name: &str, all: &[PlaceJson]) -> Failure {
    let list: String = all.iter().map(|place| format!("\n  {}", line(place))).collect();
    if all.iter().any(|place| place.fits || place.kind == "estimate") {
        let one_of = if all.len() > 1 { " one of" } else { "" };
        let hint = "say more of the name, or take the position of one";
        return Failure::usage(format!("\"{name}\" may be{one_of}{list}")).hint(hint);
    }
    let there_is = if all.is_empty() { "" } else { "; there is" };
    let hint = match name {
        "home" | "work" => format!("`hailmesh map save {name} PLACE` keeps one"),
        _ => "a position works as well: LAT,LON".to_owned(),
    };
    Failure::usage(format!("no place is called \"{name}\"{there_is}{list}")).hint(hint)
}
