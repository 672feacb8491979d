//! The transport of circuits, with a queue for its dials (P15.8).
//!
//! libp2p drops a request for a circuit while ten others are open at the same relay, or while another one dials that
//! relay. A search sends up to 16 probes at once.

use std::collections::{BTreeMap, BTreeSet};
use std::pin::Pin;
use std::sync::{Arc, Weak};
use std::task::{Context, Poll};

use futures::FutureExt as _;
use futures::channel::oneshot;
use futures::future::BoxFuture;
use libp2p::core::transport::{DialOpts, ListenerId, TransportError, TransportEvent};
use libp2p::relay::client;
use libp2p::{Multiaddr, PeerId, Transport};
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::address;
use crate::shared_transport::Shared;

/// Maximum number of open requests at one relay. The relay counts a renewed reservation among its ten.
const REQUESTS_PER_RELAY_MAX: usize = 9;

type Error = <client::Transport as Transport>::Error;

/// The transport. Clones share it, because bridges dial from outside the swarm.
#[derive(Clone)]
pub(crate) struct Circuits {
    transport: Shared<client::Transport>,
    state: Arc<Mutex<State>>,
}

#[derive(Default)]
struct State {
    /// The peers with a direct connection.
    connected: BTreeSet<PeerId>,
    queues: BTreeMap<Queue, Weak<Semaphore>>,
}

/// What a dial waits for.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Queue {
    /// One request for each destination, so that a stalled one takes only one of the relay's slots.
    Destination {
        relay: PeerId,
        peer: PeerId,
    },
    /// One request until the relay is connected.
    Connection(PeerId),
    Relay(PeerId),
}

impl Circuits {
    pub(crate) fn new(transport: client::Transport) -> Self {
        Self { transport: Shared::new(transport), state: Arc::default() }
    }

    pub(crate) fn set_connected(&self, peer: PeerId, is_connected: bool) {
        let connected = &mut self.locked().connected;
        if is_connected {
            connected.insert(peer)
        } else {
            connected.remove(&peer)
        };
    }

    /// Makes circuits wait while the node itself dials their relay. None if one of them is dialling it.
    pub(crate) fn hold_for_dial(&self, relay: PeerId) -> Option<OwnedSemaphorePermit> {
        self.semaphore(Queue::Connection(relay)).try_acquire_owned().ok()
    }

    async fn turn(&self, queue: Queue) -> Option<OwnedSemaphorePermit> {
        self.semaphore(queue).acquire_owned().await.ok()
    }

    fn semaphore(&self, queue: Queue) -> Arc<Semaphore> {
        let queues = &mut self.locked().queues;
        queues.retain(|_, semaphore| semaphore.strong_count() > 0);
        let slots = if matches!(queue, Queue::Relay(_)) { REQUESTS_PER_RELAY_MAX } else { 1 };
        let semaphore =
            queues.get(&queue).and_then(Weak::upgrade).unwrap_or_else(|| Arc::new(Semaphore::new(slots)));
        queues.insert(queue, Arc::downgrade(&semaphore));
        semaphore
    }

    fn locked(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }
}

impl Transport for Circuits {
    type Output = client::Connection;
    type Error = Error;
    type ListenerUpgrade = <client::Transport as Transport>::ListenerUpgrade;
    type Dial = BoxFuture<'static, Result<Self::Output, Error>>;

    fn listen_on(&mut self, id: ListenerId, addr: Multiaddr) -> Result<(), TransportError<Error>> {
        self.transport.listen_on(id, addr)
    }

    fn remove_listener(&mut self, id: ListenerId) -> bool {
        self.transport.remove_listener(id)
    }

    fn dial(&mut self, addr: Multiaddr, opts: DialOpts) -> Result<Self::Dial, TransportError<Error>> {
        let (way, peer) = address::split_peer(&addr);
        let request = self.transport.dial(addr, opts)?;
        let Some(((_, relay), peer)) = address::relay(&way).zip(peer) else { return Ok(request) };
        let circuits = self.clone();
        let dial = async move {
            let turns = [
                circuits.turn(Queue::Destination { relay, peer }).await,
                circuits
                    .turn(Queue::Connection(relay))
                    .await
                    .filter(|_| !circuits.locked().connected.contains(&relay)),
                circuits.turn(Queue::Relay(relay)).await,
            ];
            let (reply, result) = oneshot::channel();
            // libp2p keeps a request open for up to a minute, also after its dial is dropped.
            hailmesh_rt::spawn(async move {
                let _dropped = reply.send(request.await);
                drop(turns);
            });
            result.await?
        };
        Ok(dial.boxed())
    }

    fn poll(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<TransportEvent<Self::ListenerUpgrade, Error>> {
        Pin::new(&mut self.transport).poll(context)
    }
}
