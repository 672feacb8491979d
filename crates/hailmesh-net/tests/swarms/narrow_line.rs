//! A line so narrow that one frame takes longer than a dead connection is given (P15.11).

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use hailmesh_net::{Command, Event, Multiaddr};
use libp2p::multiaddr::Protocol;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream, UdpSocket};

use crate::exchange::{ask, echo, result};
use crate::support::{Node, QUIC, TCP, config};

/// 20 kbit/s.
const TIME_PER_BYTE: Duration = Duration::from_micros(400);

/// The address of a proxy, whose way back from `to` is slow while `is_narrow` holds.
async fn line(to: Multiaddr, is_narrow: Arc<AtomicBool>) -> Multiaddr {
    let Some(Protocol::Udp(port)) = to.iter().nth(1) else { panic!("no address of QUIC") };
    let near = UdpSocket::bind("127.0.0.1:0").await.unwrap();
    let far = UdpSocket::bind("127.0.0.1:0").await.unwrap();
    far.connect(("127.0.0.1", port)).await.unwrap();
    let own = Protocol::Udp(near.local_addr().unwrap().port());
    tokio::spawn(async move {
        near.connect(near.peek_sender().await.unwrap()).await.unwrap();
        let always_wide = AtomicBool::new(false);
        tokio::join!(forward(&near, &far, &always_wide), forward(&far, &near, &is_narrow));
    });
    to.replace(1, |_| Some(own)).unwrap()
}

async fn forward(from: &UdpSocket, to: &UdpSocket, is_narrow: &AtomicBool) {
    let mut packet = [0; 2_048];
    while let Ok(length) = from.recv(&mut packet).await {
        if is_narrow.load(Ordering::Relaxed) {
            tokio::time::sleep(TIME_PER_BYTE * length as u32).await;
        }
        to.send(&packet[..length]).await.ok();
    }
}

/// A peer is judged only after its first ping.
async fn until_pinged(node: &mut Node) {
    let mut reports = Vec::new();
    while !reports.iter().any(|report| matches!(report, Event::Path { .. })) {
        assert!(node.events.next_many(&mut reports, 1).await > 0);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_connection_that_delivers_bytes_is_not_replaced() {
    let mut patient = config(QUIC);
    patient.limits.frame_read = patient.limits.exchange;
    let mut here = Node::start("here", patient).await;
    let there = Node::start("there", config(QUIC)).await;
    let is_narrow = Arc::new(AtomicBool::new(false));
    here.send(Command::Dial { addr: line(there.addr(), Arc::clone(&is_narrow)).await }).await;
    until_pinged(&mut here).await;
    is_narrow.store(true, Ordering::Relaxed);
    here.send(ask(1, &there, vec![7; 8_000])).await;
    let _echo = echo(there);
    assert_eq!(result(&mut here, 1).await.map(|frame| frame.len()), Ok(8_000));
}

/// As [`line`], for TCP. Its narrow way takes 10 bytes at a time, at a tenth of the speed.
async fn tcp_line(to: Multiaddr, is_narrow: Arc<AtomicBool>) -> Multiaddr {
    let Some(Protocol::Tcp(port)) = to.iter().nth(1) else { panic!("no address of TCP") };
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let own = Protocol::Tcp(listener.local_addr().unwrap().port());
    tokio::spawn(async move {
        let (mut from_near, mut to_near) = listener.accept().await.unwrap().0.into_split();
        let (mut from_far, mut to_far) = TcpStream::connect(("127.0.0.1", port)).await.unwrap().into_split();
        tokio::spawn(async move { tokio::io::copy(&mut from_near, &mut to_far).await });
        let mut bytes = [0; 10];
        while let Ok(length @ 1..) = from_far.read(&mut bytes).await {
            if is_narrow.load(Ordering::Relaxed) {
                tokio::time::sleep(10 * TIME_PER_BYTE * length as u32).await;
            }
            to_near.write_all(&bytes[..length]).await.ok();
        }
    });
    to.replace(1, |_| Some(own)).unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_tcp_connection_that_delivers_part_of_a_frame_is_not_replaced() {
    let mut patient = config(TCP);
    patient.limits.frame_read = patient.limits.exchange;
    let mut here = Node::start("here", patient).await;
    let there = Node::start("there", config(TCP)).await;
    let is_narrow = Arc::new(AtomicBool::new(false));
    here.send(Command::Dial { addr: tcp_line(there.addr(), Arc::clone(&is_narrow)).await }).await;
    until_pinged(&mut here).await;
    let [first, second] = [(1, 10), (2, 1_000)].map(|(name, length)| ask(name, &there, vec![7; length]));
    let _echo = echo(there);
    // By its end, the node has learned the direct address, which a redial would reach at once.
    here.send(first).await;
    assert!(result(&mut here, 1).await.is_ok());
    is_narrow.store(true, Ordering::Relaxed);
    here.send(second).await;
    assert_eq!(result(&mut here, 2).await.map(|frame| frame.len()), Ok(1_000));
}

/// The address of a proxy for TCP. Once `is_full` is set, the first connection waits 6 s for one retransmission, and the
/// first answer of each later one takes 3 s.
async fn lossy_line(to: Multiaddr, is_full: Arc<AtomicBool>) -> Multiaddr {
    let Some(Protocol::Tcp(port)) = to.iter().nth(1) else { panic!("no address of TCP") };
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let own = Protocol::Tcp(listener.local_addr().unwrap().port());
    tokio::spawn(async move {
        for delay_s in std::iter::once(6).chain(std::iter::repeat(3)) {
            let (mut from_near, mut to_near) = listener.accept().await.unwrap().0.into_split();
            let (mut from_far, mut to_far) =
                TcpStream::connect(("127.0.0.1", port)).await.unwrap().into_split();
            let is_full = Arc::clone(&is_full);
            tokio::spawn(async move { tokio::io::copy(&mut from_near, &mut to_far).await });
            tokio::spawn(async move {
                let mut delay = Some(Duration::from_secs(delay_s));
                let mut bytes = [0; 2_048];
                while let Ok(length @ 1..) = from_far.read(&mut bytes).await {
                    if let Some(delay) = delay.take_if(|_| is_full.load(Ordering::Relaxed)) {
                        tokio::time::sleep(delay).await;
                    }
                    to_near.write_all(&bytes[..length]).await.ok();
                }
            });
        }
    });
    to.replace(1, |_| Some(own)).unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_slow_redial_does_not_replace_the_connection_to_a_relay() {
    let mut here = Node::start("here", config(TCP)).await;
    let mut hidden_relay = config(TCP);
    hidden_relay.is_relay = true;
    hidden_relay.tell_listeners = false;
    let relay = Node::start("relay", hidden_relay).await;
    let is_full = Arc::new(AtomicBool::new(false));
    here.send(Command::Dial { addr: lossy_line(relay.addr(), Arc::clone(&is_full)).await }).await;
    until_pinged(&mut here).await;
    let [first, second] = [1, 2].map(|name| ask(name, &relay, vec![7; 100]));
    let _echo = echo(relay);
    here.send(first).await;
    assert!(result(&mut here, 1).await.is_ok());
    is_full.store(true, Ordering::Relaxed);
    here.send(second).await;
    assert_eq!(result(&mut here, 2).await.map(|frame| frame.len()), Ok(100));
}
