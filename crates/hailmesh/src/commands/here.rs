//! `hailmesh here`: tells the node its position.

use hailmesh_api::schemas::{DoneJson, Point, PositionJson};
use hailmesh_types::Place;

use super::locate::locate;
use crate::cli::place::Spot;
use crate::client::{self, Pick};
use crate::exit::{Exit, Failure};
use crate::homes::Homes;
use crate::output::Output;

pub(super) async fn run(homes: &Homes, spot: &Spot, out: Output) -> Result<Exit, Failure> {
    let node = client::find(homes, Pick::Driver, out).await?;
    let place = locate(&node, spot, None, out).await?;
    let done: DoneJson = node.put("/v1/position", &position(place, None)).await?;
    if out.json {
        out.document(&done)?;
    } else {
        out.line(format!("the position of the node is now {place}"))?;
    }
    Ok(Exit::Ok)
}

pub(super) fn position(place: Place, share: Option<bool>) -> PositionJson {
    let Point { lat, lon, sure } = place.into();
    PositionJson { lat, lon, sure, share }
}
