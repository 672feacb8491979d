//! Slow links: a port in front of each node, where bytes wait as long as they would be on
//! their way.
//!
//! A peer that dials a node dials its *slow link* instead, which passes on the bytes of each
//! connection in their order, both ways, each as late as the latency that was drawn for the
//! connection. The first bytes wait a round trip longer, for the handshake of TCP that
//! loopback does in no time.

use std::net::{Ipv4Addr, SocketAddr};
use std::ops::RangeInclusive;
use std::time::Duration;

use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::sync::{mpsc, watch};
use tokio::task::{JoinHandle, JoinSet};
use tokio::time::{Instant, sleep, sleep_until};

/// Connections of one slow link at a time. More connections wait.
const CONNECTIONS_MAX: usize = 8_192;
/// Bytes taken from a connection at a time: one segment of TCP.
const CHUNK_BYTES: usize = 1_448;
/// Chunks of one direction of a connection that wait; while there are as many, nothing is
/// taken.
const CHUNKS_MAX: usize = 256;

/// The headers of IP and TCP, which take bandwidth too.
const HEADER_BYTES: usize = 52;

const GAP_PERIOD: Duration = Duration::from_secs(30);
const GAP_LENGTH: RangeInclusive<Duration> = Duration::from_secs(3)..=Duration::from_secs(10);

/// What a slow link does to each direction of a connection.
#[derive(Debug, Clone)]
pub struct LinkQuality {
    /// The range from which each connection draws its one-way latency.
    pub latency_ms: RangeInclusive<u32>,
    /// The longest random delay of a chunk, on top of the latency.
    pub jitter: Duration,
    /// The bandwidth, kbit/s.
    pub kbits: Option<u32>,
    /// The chance of a gap in the signal in each `GAP_PERIOD`.
    pub gaps: f64,
}

impl From<RangeInclusive<u32>> for LinkQuality {
    fn from(latency_ms: RangeInclusive<u32>) -> Self {
        Self { latency_ms, jitter: Duration::ZERO, kbits: None, gaps: 0.0 }
    }
}

/// When the chunks of one direction arrive.
struct Schedule {
    quality: LinkQuality,
    latency: Duration,
    rng: ChaCha8Rng,
    /// When the last chunk has left.
    free_at: Instant,
    /// When the connection began, and the seed of its gaps. Both directions have the same.
    opened_at: Instant,
    gap_seed: u64,
}

impl Schedule {
    /// The first moment with a signal, from this one on.
    fn after_gap(&self, at: Instant) -> Instant {
        let period = (at - self.opened_at).div_duration_f64(GAP_PERIOD) as u32;
        let mut rng = ChaCha8Rng::seed_from_u64(self.gap_seed ^ u64::from(period));
        let start =
            self.opened_at + GAP_PERIOD * period + (GAP_PERIOD - *GAP_LENGTH.end()).mul_f64(rng.random());
        let end = start + rng.random_range(GAP_LENGTH);
        if rng.random_bool(self.quality.gaps) && (start..end).contains(&at) { end } else { at }
    }

    fn arrival(&mut self, bytes: usize) -> Instant {
        let at_one_kbit = Duration::from_millis(8 * (bytes + HEADER_BYTES) as u64);
        let sending = self.quality.kbits.map_or(Duration::ZERO, |kbits| at_one_kbit / kbits);
        self.free_at = self.after_gap(self.free_at.max(Instant::now())) + sending;
        self.free_at + self.latency + self.quality.jitter.mul_f64(self.rng.random())
    }
}

/// A port in front of a node. Dropping it closes the port and every connection through it.
#[derive(Debug)]
pub struct SlowLink {
    at: SocketAddr,
    target: watch::Sender<Option<SocketAddr>>,
    task: JoinHandle<()>,
}

impl SlowLink {
    /// Opens a port at an address of this machine.
    pub async fn open(ip: Ipv4Addr, quality: LinkQuality, rng: ChaCha8Rng) -> std::io::Result<Self> {
        let socket = TcpSocket::new_v4()?;
        socket.bind((ip, 0).into())?;
        let listener = socket.listen(CONNECTIONS_MAX as u32)?;
        let at = listener.local_addr()?;
        let target = watch::Sender::new(None);
        let task = tokio::spawn(serve(listener, target.subscribe(), quality, rng));
        Ok(Self { at, target, task })
    }

    /// Where to dial.
    pub const fn at(&self) -> SocketAddr {
        self.at
    }

    /// Where the node itself listens: connections wait until it is known.
    pub fn leads_to(&self, node: SocketAddr) {
        self.target.send_replace(Some(node));
    }
}

impl Drop for SlowLink {
    fn drop(&mut self) {
        // The task owns the connections.
        self.task.abort();
    }
}

async fn serve(
    listener: TcpListener,
    target: watch::Receiver<Option<SocketAddr>>,
    quality: LinkQuality,
    mut rng: ChaCha8Rng,
) {
    let mut connections = JoinSet::new();
    loop {
        tokio::select! {
                    Some(_) = connections.join_next() => {}
                    accepted = listener.accept(), if connections.len() < CONNECTIONS_MAX => match accepted {
                        Ok((near, _)) => {
                            let latency = Duration::from_millis(rng.random_range(quality.latency_ms.clone()).into());
        let gap_seed = rng.clone().random();
                            let schedules = [(); 2].map(|()| Schedule {
                                quality: quality.clone(),
                                latency,
                                rng: ChaCha8Rng::seed_from_u64(rng.random()),
                                free_at: Instant::now(),opened_at: Instant::now(), gap_seed,
                            });
                            connections.spawn(carry(near, target.clone(), schedules));
                        }
                        // Out of descriptors, or the other side has gone already.
                        Err(error) => {
                            tracing::warn!(%error, "a connection was not taken");
                            sleep(Duration::from_millis(10)).await;
                        }
                    },
                }
    }
}

/// Carries one connection until both sides are done or one fails.
async fn carry(near: TcpStream, mut target: watch::Receiver<Option<SocketAddr>>, [up, down]: [Schedule; 2]) {
    let Ok(Some(node)) = target.wait_for(Option::is_some).await.map(|target| *target) else { return };
    sleep(2 * up.latency).await;
    let far = match TcpStream::connect(node).await {
        Ok(far) => far,
        Err(error) => return tracing::debug!(%error, "the node behind a slow link does not answer"),
    };
    let sockets = [&near, &far];
    if sockets.iter().any(|socket| socket.set_nodelay(true).is_err()) {
        return;
    }
    let ((near_read, near_write), (far_read, far_write)) = (near.into_split(), far.into_split());
    // A failure in one direction closes the other.
    let _ = tokio::try_join!(delay(near_read, far_write, up), delay(far_read, near_write, down));
}

/// Forwards bytes on this schedule, and then the end of the stream.
async fn delay(
    mut from: OwnedReadHalf,
    mut to: OwnedWriteHalf,
    mut schedule: Schedule,
) -> std::io::Result<()> {
    let (chunks, mut waiting) = mpsc::channel::<(Instant, Vec<u8>)>(CHUNKS_MAX);
    let take = async move {
        let mut buffer = vec![0; CHUNK_BYTES];
        loop {
            let count = from.read(&mut buffer).await?;
            let chunk = (schedule.arrival(count), buffer[..count].to_vec());
            if chunks.send(chunk).await.is_err() || count == 0 {
                return Ok(());
            }
        }
    };
    let give = async move {
        while let Some((due, chunk)) = waiting.recv().await {
            sleep_until(due).await;
            if chunk.is_empty() {
                break;
            }
            to.write_all(&chunk).await?;
        }
        to.shutdown().await
    };
    tokio::try_join!(take, give).map(|_| ())
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    async fn slow_link(latency_ms: RangeInclusive<u32>) -> (SlowLink, TcpListener) {
        let node = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.unwrap();
        let slow_link = SlowLink::open(Ipv4Addr::LOCALHOST, latency_ms.into(), ChaCha8Rng::seed_from_u64(1))
            .await
            .unwrap();
        slow_link.leads_to(node.local_addr().unwrap());
        (slow_link, node)
    }

    #[tokio::test]
    async fn bytes_arrive_late_whole_and_in_order_both_ways() {
        let (slow_link, node) = slow_link(40..=40).await;
        let begun = Instant::now();
        let mut near = TcpStream::connect(slow_link.at()).await.unwrap();
        let sent: Vec<u8> = (0..500_000_u32).map(|n| (n % 251) as u8).collect();
        let echo = async {
            let (mut far, _) = node.accept().await.unwrap();
            assert!(begun.elapsed() >= Duration::from_millis(80), "a handshake takes a round trip");
            let mut heard = Vec::new();
            far.read_to_end(&mut heard).await.unwrap();
            assert!(begun.elapsed() >= Duration::from_millis(120), "{:?}", begun.elapsed());
            far.write_all(&heard).await.unwrap();
        };
        let talk = async {
            let (mut read, mut write) = near.split();
            write.write_all(&sent).await.unwrap();
            write.shutdown().await.unwrap();
            let mut heard = Vec::new();
            read.read_to_end(&mut heard).await.unwrap();
            assert!(heard == sent, "{} of {} bytes", heard.len(), sent.len());
            assert!(begun.elapsed() >= Duration::from_millis(160), "{:?}", begun.elapsed());
        };
        tokio::join!(echo, talk);
    }

    #[tokio::test]
    async fn dropping_it_closes_its_connections() {
        let (slow_link, node) = slow_link(1..=1).await;
        let mut near = TcpStream::connect(slow_link.at()).await.unwrap();
        near.write_all(b"?").await.unwrap();
        let (mut far, _) = node.accept().await.unwrap();
        assert_eq!(far.read_u8().await.unwrap(), b'?');
        let at = slow_link.at();
        drop(slow_link);
        assert_matches!(far.read(&mut [0; 1]).await, Ok(0) | Err(_));
        assert_matches!(near.read(&mut [0; 1]).await, Ok(0) | Err(_));
        assert!(TcpStream::connect(at).await.is_err());
    }

    #[tokio::test]
    async fn a_node_that_is_not_there_ends_the_connection() {
        let (slow_link, node) = slow_link(1..=1).await;
        drop(node);
        let mut near = TcpStream::connect(slow_link.at()).await.unwrap();
        assert_matches!(near.read(&mut [0; 1]).await, Ok(0) | Err(_));
    }
}
