//! Cars that do not exist: their offers are valid, and a rider who calls them gets no answer.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;

use futures::future::join_all;
use hailmesh_net::{Command as Net, Multiaddr};
use hailmesh_node::clock::Clock;
use hailmesh_node::wire::Address;
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;
use tokio::net::{TcpListener, UdpSocket};
use tokio::task::JoinHandle;
use tokio::time::Instant;

use crate::book::{offer_from, publisher};
use crate::city::{NETWORK, Spec};

const FAKES: usize = 40;
/// Honest cars, farther from the rider than all of them.
const HONEST: [&str; 5] =
    ["40.7680,-73.9820", "40.7690,-73.9850", "40.7500,-73.9920", "40.7490,-73.9900", "40.7660,-73.9950"];
/// Maximum number of bytes that come to a third party at whose address all of them are said to be.
const THIRD_PARTY_BYTES_MAX: usize = 20_000;

/// Somebody who has nothing to do with the network, at whose address the cars are said to be.
#[derive(Default)]
struct ThirdParty {
    connections: AtomicUsize,
    bytes: AtomicUsize,
}

impl ThirdParty {
    /// One more port of each transport.
    async fn listen(self: &Arc<Self>) -> (Vec<Address>, [JoinHandle<()>; 2]) {
        let listener = TcpListener::bind("127.0.0.2:0").await.unwrap();
        let socket = UdpSocket::bind("127.0.0.2:0").await.unwrap();
        let (tcp, udp) = (listener.local_addr().unwrap().port(), socket.local_addr().unwrap().port());
        let named = [format!("/ip4/127.0.0.2/udp/{udp}/quic-v1"), format!("/ip4/127.0.0.2/tcp/{tcp}")];
        let named = named.map(|text| Address::new(text.parse::<Multiaddr>().unwrap().to_vec()).unwrap());
        let (this, that) = (self.clone(), self.clone());
        let tcp = tokio::spawn(async move {
            let mut held = Vec::new();
            while let Ok(connection) = listener.accept().await {
                this.connections.fetch_add(1, Relaxed);
                held.push(connection);
            }
        });
        let udp = tokio::spawn(async move {
            let (mut buffer, mut heard) = ([0; 2_048], BTreeSet::new());
            while let Ok((read, from)) = socket.recv_from(&mut buffer).await {
                that.connections.fetch_add(usize::from(heard.insert(from)), Relaxed);
                that.bytes.fetch_add(read, Relaxed);
            }
        });
        (named.to_vec(), [tcp, udp])
    }

    fn harm(&self) -> (usize, usize) {
        (self.connections.load(Relaxed), self.bytes.load(Relaxed))
    }
}

/// The market's tests in `strangers.rs` bound the time of this search, on a simulated clock.
pub(super) async fn silent_cars_hide_no_honest_one() {
    let seed: u64 = rand::rng().random();
    println!("seed of the fakes: {seed}");
    let mut rng = ChaCha8Rng::seed_from_u64(seed);
    let first = Spec::driver_at(HONEST[0]).start().await;
    let mut honest = vec![first];
    for place in &HONEST[1..] {
        honest.push(Spec::driver_at(place).knows(&honest[0]).await.start().await);
    }
    let mut spec = Spec::rider();
    for driver in &honest {
        spec = spec.knows(driver).await;
    }
    let rider = spec.start().await;
    rider.sees_drivers(HONEST.len()).await;

    let (clock, network) = (Clock::start(), NETWORK.parse().unwrap());
    let (mut silent, mut offers, third) = (Vec::new(), Vec::new(), Arc::new(ThirdParty::default()));
    for _ in 0..FAKES {
        let (addrs, listening) = third.listen().await;
        offers.push(offer_from(&mut rng, &network, clock.now(), addrs));
        silent.extend(listening);
    }
    let topics = offers.iter().map(|(topic, _)| topic.clone()).collect();
    let handle = publisher(&rider, &topics, &rng.random()).await;
    for (topic, data) in offers {
        handle.send(Net::Publish { topic, data }).await.unwrap();
    }
    rider.sees_drivers(HONEST.len() + FAKES).await;

    let asked = Instant::now();
    let view = rider.until_agreed(rider.request().await).await;
    let took = asked.elapsed();
    let (connections, bytes) = third.harm();
    println!("firm after {took:?}, {} cars asked", view.asked);
    println!("{connections} connections and {bytes} bytes came to a third party");
    assert!(view.asked > 1, "{} asked", view.asked);
    assert!(connections > 0 && bytes <= THIRD_PARTY_BYTES_MAX, "{bytes} bytes in {connections} connections");
    silent.iter().for_each(tokio::task::JoinHandle::abort);
    rider.stop().await;
    join_all(honest.into_iter().map(crate::city::Person::stop)).await;
}
