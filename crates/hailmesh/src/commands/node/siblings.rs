//! The nodes of one user find each other by their homes: mDNS needs a network, and a machine may have none.

use std::path::{Path, PathBuf};

use hailmesh_net::Multiaddr;
use hailmesh_node::NodeHandle;

use crate::client::Client;

/// Connects a node to those of its network that run in the user's other homes.
pub(super) async fn connect(node: NodeHandle, network: String, own_home: PathBuf, homes: Vec<PathBuf>) {
    for home in homes.iter().filter(|home| **home != own_home) {
        if let Some(address) = loopback_address(home, &network).await {
            let _stopped = node.add_peer(address).await;
        }
    }
}

async fn loopback_address(home: &Path, network: &str) -> Option<Multiaddr> {
    let (_, sibling) = Client::open(home).await.ok().filter(|(_, sibling)| sibling.network == network)?;
    let is_loopback =
        |address: &&String| address.starts_with("/ip4/127.") || address.starts_with("/ip6/::1/");
    let address: Multiaddr = sibling.listen.iter().find(is_loopback)?.parse().ok()?;
    address.with_p2p(sibling.peer_id.parse().ok()?).ok()
}
