//! A line so narrow that one frame takes longer than a dead connection is given (P15.11).

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use hailmesh_net::{Command, Multiaddr, Report};
use libp2p::multiaddr::Protocol;
use tokio::net::UdpSocket;

use crate::exchange::{ask, echo, result};
use crate::support::{Node, QUIC, config};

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

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_connection_that_delivers_bytes_is_not_replaced() {
    let mut patient = config(QUIC);
    patient.limits.frame_read = patient.limits.exchange;
    let mut here = Node::start("here", patient).await;
    let there = Node::start("there", config(QUIC)).await;
    let is_narrow = Arc::new(AtomicBool::new(false));
    here.send(Command::Dial { addr: line(there.addr(), Arc::clone(&is_narrow)).await }).await;
    // A peer is judged only after its first ping.
    let mut reports = Vec::new();
    while !reports.iter().any(|report| matches!(report, Report::Path { .. })) {
        assert!(here.events.next_reports(&mut reports, 1).await > 0);
    }
    is_narrow.store(true, Ordering::Relaxed);
    here.send(ask(1, &there, vec![7; 8_000])).await;
    let _echo = echo(there);
    assert_eq!(result(&mut here, 1).await.map(|frame| frame.len()), Ok(8_000));
}
