//! The relay through which other programs join the demo.

use hailmesh_listener::LoopbackSocket;
use hailmesh_node::{Multiaddr, Node, NodeConfig, NodeHandle};
use hailmesh_terminal::exit::Failure;
use tokio::task::JoinHandle;

use super::city::{address_of, settings};

/// A relay on loopback, with a WebSocket.
#[derive(Debug)]
pub(super) struct Relay {
    pub(super) node: NodeHandle,
    /// The relay's TCP address, with its peer id.
    pub(super) address: Multiaddr,
    /// The relay's WebSocket address, with its peer id.
    pub(super) socket_address: String,
    socket: JoinHandle<()>,
}

impl Relay {
    pub(super) async fn start() -> Result<Self, Failure> {
        let socket = LoopbackSocket::open().map_err(Failure::failed)?;
        let mut settings = settings(&[]);
        settings.network.external.push(socket.address().to_string());
        let config = NodeConfig::ephemeral(None, settings).map_err(Failure::failed)?;
        let (node, _task) = Node::start(config).await.map_err(Failure::failed)?;
        Ok(Self {
            address: address_of(&node).await?,
            socket_address: format!("{}/p2p/{}", socket.address(), node.peer_id()),
            socket: tokio::spawn(socket.serve(node.net())),
            node,
        })
    }
}

impl Drop for Relay {
    fn drop(&mut self) {
        self.socket.abort();
    }
}
