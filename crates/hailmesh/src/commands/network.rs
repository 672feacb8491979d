//! `hailmesh peers` and `hailmesh invite`.

use std::time::{Duration, Instant};

use hailmesh_api::schemas::{AddPeerJson, DoneJson, InviteJson, NodeJson, PeerJson, PeersJson};

use crate::cli::PeersAction;
use crate::client::{self, Client, Pick};
use crate::exit::{Exit, Failure};
use crate::homes::Homes;
use crate::output::{self, Output};

/// How long a new peer may take to connect, and how often the command looks.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
const POLL_INTERVAL: Duration = Duration::from_millis(200);

pub(super) async fn peers(homes: &Homes, action: PeersAction, out: Output) -> Result<Exit, Failure> {
    let pick = if matches!(action, PeersAction::List) { Pick::Rider } else { Pick::Only };
    let node = client::find(homes, pick, out).await?;
    match action {
        PeersAction::List => {
            let peers: PeersJson = node.get("/v1/peers").await?;
            if out.json {
                out.document(&peers)?;
            } else if peers.items.is_empty() {
                out.remark("no peer is connected: run `hailmesh invite` on another node and pass the line with --bootstrap");
            } else {
                let row = |peer: PeerJson| {
                    let (id, address) = (peer.peer_id, peer.addresses.into_iter().next().unwrap_or_default());
                    // All ids begin alike, and the address may end in the whole id.
                    let address = address.trim_end_matches(&id).trim_end_matches("/p2p/").to_owned();
                    vec![
                        format!("…{}", &id[id.len().saturating_sub(8)..]),
                        output::span(peer.connected_ms),
                        address,
                    ]
                };
                out.table(&["PEER", "CONNECTED", "ADDRESS"], peers.items.into_iter().map(row).collect())?;
            }
        }
        PeersAction::Add { address } => {
            let done: DoneJson = node.post("/v1/peers", &AddPeerJson { address: address.clone() }).await?;
            wait_for(&node, &address).await?;
            if out.json {
                out.document(&done)?;
            } else {
                out.remark("connected; the node remembers this peer");
            }
        }
    }
    Ok(Exit::Ok)
}

/// Waits until the peer at an address, or of an invite line, is connected.
async fn wait_for(node: &Client, address: &str) -> Result<(), Failure> {
    let id = address.split(',').find_map(|part| Some(part.split_once("/p2p/")?.1.trim()));
    let until = Instant::now() + CONNECT_TIMEOUT;
    while Instant::now() < until {
        let peers: PeersJson = node.get("/v1/peers").await?;
        let is_it = |peer: &PeerJson| match id {
            Some(id) => peer.peer_id == id,
            None => peer.addresses.iter().any(|known| known.starts_with(address.trim())),
        };
        if peers.items.iter().any(is_it) {
            return Ok(());
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    Err(Failure::failed(format!("{address} has not answered within {} s", CONNECT_TIMEOUT.as_secs()))
        .hint("check that its node runs in the same --network, and that this machine can reach it"))
}

pub(super) async fn invite(homes: &Homes, out: Output) -> Result<Exit, Failure> {
    let node = client::find(homes, Pick::Rider, out).await?;
    let invite: InviteJson = node.get("/v1/invite").await?;
    if out.json {
        out.document(&invite)?;
    } else {
        out.line(&invite.invite)?;
        let this: NodeJson = node.get("/v1/node").await?;
        let place = if this.reachability == "this machine" {
            "on this machine only, since this node can be reached from nowhere else (`hailmesh status`)"
        } else {
            "run on the other machine"
        };
        out.remark(format!(
            "{place}: hailmesh rider --network {} --bootstrap LINE (or driver, or relay)",
            this.network
        ));
    }
    Ok(Exit::Ok)
}
