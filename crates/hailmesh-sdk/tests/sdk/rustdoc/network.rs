use hailmesh_sdk::{Error, prelude::*};

/// The network `main` if there is a line of `hailmesh invite`, and loopback otherwise.
pub(crate) async fn network(invite: Option<&str>) -> Result<Network, Error> {
    match invite {
        Some(invite) => Ok(Network::join("main", invite)),
        None => Network::local().await,
    }
}
