//! One port for all cars of a fleet (P15.20).
//!
//! A Noise responder names itself before it knows whom the dialler wants, so cars cannot share a plain port. A circuit's
//! CONNECT names its destination. The fleet's node answers it, and hands the stream to that car.

use std::collections::HashMap;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use futures::future::BoxFuture;
use futures::{AsyncRead, AsyncWrite, FutureExt as _};
use hailmesh_types::PeerKey;
use libp2p::{Multiaddr, Stream};
use parking_lot::Mutex;

use crate::address;

/// Maximum number of open circuits to a fleet's cars, and of those from one address, which may be a carrier's.
const CIRCUITS_MAX: usize = 16_384;
const CIRCUITS_OF_ADDRESS_MAX: usize = 2_048;

/// What a node is to its fleet.
#[derive(Debug, Clone)]
pub enum FleetRole {
    /// The fleet's own node, a relay, which gossips for these cars.
    Node(Arc<dyn Cars>),
    /// A car that is reached at the port of that node. It dials only where it is told to.
    CarAtPort,
    /// A car that keeps its own reservations, since the fleet has no port.
    CarAtRelays,
}

/// The cars behind a fleet's port.
pub trait Cars: std::fmt::Debug + Send + Sync {
    /// Whether a car is reached at the port under this key.
    fn is_at_port(&self, car: &PeerKey) -> bool;
    /// Gives a car a circuit, or drops it.
    fn connect(&self, car: &PeerKey, circuit: Circuit);
}

/// A rider's CONNECT that has not been answered yet. [`Handle::accept_circuit`](crate::Handle::accept_circuit) takes it.
pub struct Circuit {
    pub(crate) stream: BoxFuture<'static, io::Result<CircuitStream>>,
    pub(crate) from: SocketAddr,
}

impl std::fmt::Debug for Circuit {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Circuit")
    }
}

/// The open circuits, in all and by address.
type Counts = Arc<Mutex<(usize, HashMap<Option<IpAddr>, usize>)>>;

/// The port of a fleet.
pub(crate) struct Port {
    pub(crate) cars: Arc<dyn Cars>,
    counts: Counts,
}

impl Port {
    pub(crate) fn new(cars: Arc<dyn Cars>) -> Self {
        Self { cars, counts: Counts::default() }
    }

    /// Passes a CONNECT on to its car, if there is room. `answer` gives the stream, and what has been read ahead on it.
    pub(crate) fn connect(
        &self,
        car: &PeerKey,
        from: &Multiaddr,
        answer: impl Future<Output = io::Result<(Stream, Vec<u8>)>> + Send + 'static,
    ) -> bool {
        let Some(count) = self.count(address::household(from)) else { return false };
        let stream =
            async { answer.await.map(|(stream, ahead)| CircuitStream { stream, ahead, _count: count }) };
        let from = SocketAddr::new(address::ip(from).unwrap_or(IpAddr::from([127, 0, 0, 1])), 0);
        self.cars.connect(car, Circuit { stream: stream.boxed(), from });
        true
    }

    fn count(&self, address: Option<IpAddr>) -> Option<Count> {
        let (all, by_address) = &mut *self.counts.lock();
        // An address of this network has no limit of its own.
        let is_full = address.is_some() && by_address.get(&address) >= Some(&CIRCUITS_OF_ADDRESS_MAX);
        (*all < CIRCUITS_MAX && !is_full).then(|| {
            *all += 1;
            *by_address.entry(address).or_default() += 1;
            Count(Arc::clone(&self.counts), address)
        })
    }
}

/// Counts one circuit until it is dropped.
struct Count(Counts, Option<IpAddr>);

impl Drop for Count {
    fn drop(&mut self) {
        let (all, by_address) = &mut *self.0.lock();
        *all -= 1;
        if let Some(others @ 2..) = by_address.remove(&self.1) {
            by_address.insert(self.1, others - 1);
        }
    }
}

pub(crate) struct CircuitStream {
    stream: Stream,
    ahead: Vec<u8>,
    _count: Count,
}

impl AsyncRead for CircuitStream {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        into: &mut [u8],
    ) -> Poll<io::Result<usize>> {
        if self.ahead.is_empty() {
            return Pin::new(&mut self.stream).poll_read(context, into);
        }
        let length = io::Read::read(&mut self.ahead.as_slice(), into)?;
        self.ahead.drain(..length);
        Poll::Ready(Ok(length))
    }
}

impl AsyncWrite for CircuitStream {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(context, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_close(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_close(context)
    }
}
