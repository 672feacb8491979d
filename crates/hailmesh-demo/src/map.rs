//! Reads the roads of a map for the simulator and the demo.

use std::fmt::Display;
use std::path::Path;

use hailmesh_region::Region;
use hailmesh_roads::Network;

/// A map and its roads, or a sentence that says why it has none.
pub async fn roads_of(path: &Path) -> Result<(Region, Network), String> {
    with_roads(Region::open(path).await.map_err(|error| error.to_string())?, &path.display()).await
}

/// [`roads_of`] a map that is open, and has this name in errors.
pub async fn with_roads(region: Region, name: &(dyn Display + Sync)) -> Result<(Region, Network), String> {
    match region.roads().await {
        Ok(Some(network)) => Ok((region, network)),
        Ok(None) => Err(format!("{name}: it has no routes; a new `hailmesh map import` brings them")),
        Err(why) => Err(format!("{name}: {why}")),
    }
}
