//! What idle phones cost one relay: memory, and processor time while they join and afterwards (P15.19).
//!
//! The relay is a whole node in a process of its own. A phone is a network service without a marketplace, which holds
//! a reservation and listens to the eight topics of its place. Phones join until there are 10,000, or a minute is over.
//!
//! `cargo bench -p hailmesh-tests --bench phones`; takes about two minutes, 11,000 open files and IPv6 on loopback.
#![forbid(unsafe_code)]

mod common;

use std::time::Duration;

use common::ChildProcess;
use hailmesh_net::{self as net, Handle, Multiaddr, Service};
use hailmesh_node::config::Settings;
use hailmesh_node::{Node, NodeConfig};
use hailmesh_types::{Cell, Resolution};
use hailmesh_wire::Topic;
use tokio::time::{Instant, sleep};

const NETWORK: &str = "bench";
const PHONES: usize = 10_000;
/// So many phones connect at a time.
const JOINING_MAX: usize = 200;
const JOIN_TIME: Duration = Duration::from_secs(60);
/// Two rounds of pings.
const IDLE_TIME: Duration = Duration::from_secs(30);
/// Linux counts processor time in these.
const TICKS_PER_S: f64 = 100.0;

#[tokio::main]
async fn main() {
    if common::part().is_some() {
        return run_relay().await;
    }
    common::machine();
    let mut relay = ChildProcess::start(common::command("relay"));
    // One address gets only 4,096 reservations at once, so the phones use both families.
    let addrs: Vec<Multiaddr> =
        relay.line().split(' ').map(|addr| addr.parse().expect("an address")).collect();
    let cells = Cell::at("40.7580,-73.9855".parse().expect("a place"), Resolution::TOPIC).disk(10);
    let (empty_mib, begun) = (memory_mib(relay.id()), Instant::now());
    let (mut phones, mut joining) = (Vec::new(), Vec::<Handle>::new());
    while phones.len() < PHONES && begun.elapsed() < JOIN_TIME {
        while joining.len() < JOINING_MAX && phones.len() + joining.len() < PHONES {
            let number = phones.len() + joining.len();
            joining.push(phone(number, &addrs[number % addrs.len()], cells[number % cells.len()]).await);
        }
        sleep(Duration::from_millis(50)).await;
        phones.extend(joining.extract_if(.., |phone| !phone.relayed().is_empty()));
    }
    let joined_s = processor_s(relay.id());
    println!(
        "{} phones have joined in {:.0?}, for {joined_s:.1} s of the relay",
        phones.len(),
        begun.elapsed()
    );
    sleep(IDLE_TIME).await;
    let share = (processor_s(relay.id()) - joined_s) / IDLE_TIME.as_secs_f64();
    let held = phones.iter().chain(&joining).filter(|phone| !phone.relayed().is_empty()).count();
    let full_mib = memory_mib(relay.id());
    println!(
        "{held} hold a reservation: {share:.2} cores, {full_mib:.0} MiB ({empty_mib:.0} MiB without phones)"
    );
}

async fn run_relay() {
    let mut settings = Settings::default();
    settings.network.name = NETWORK.to_owned();
    settings.network.listen = vec!["/ip4/127.0.0.1/tcp/0".to_owned(), "/ip6/::1/tcp/0".to_owned()];
    settings.network.mdns = false;
    settings.network.relay_phones = Some(PHONES as u32);
    let config = NodeConfig::ephemeral(None, settings).expect("a key");
    // On loopback only a relay that names a WebSocket serves. No native node dials that address.
    let socket = "/ip4/127.0.0.1/tcp/1/ws".parse().expect("an address");
    let started = Node::start_with_network(config, |network| network.external = vec![socket]);
    let (relay, _) = started.await.expect("a relay");
    println!("{}", Vec::from_iter(relay.net().listeners().iter().map(ToString::to_string)).join(" "));
    common::told_to_end().await;
}

async fn phone(number: usize, relay: &Multiaddr, cell: Cell) -> Handle {
    let seed = hailmesh_wire::prefixed("phone", &[&number.to_be_bytes()]);
    let network = NETWORK.parse().expect("a name");
    let around = cell.disk(1).into_iter().map(|cell| Topic::drivers(&network, cell));
    let topics: Vec<_> = around.chain([Topic::riders(&network, cell)]).collect();
    let bootstrap = vec![relay.clone()];
    let mut config =
        net::Config { network, listen: Vec::new(), mdns: false, bootstrap, ..net::Config::default() };
    // The phones share the machine with the relay.
    (config.tick, config.gossip.heartbeat) = (Duration::from_secs(10), Duration::from_secs(60));
    config.limits.memory_bytes = None;
    let (handle, mut events, _) = Service::start(config, &seed, None).await.expect("a service");
    for topic in topics {
        handle.send(net::Command::Subscribe(topic)).await.expect("the service runs");
    }
    let own = handle.clone();
    tokio::spawn(async move {
        while let Some(event) = events.next().await {
            // The relay asks a newcomer for the offers that it has.
            if let net::Event::Request { exchange, .. } = event {
                let frame = hailmesh_wire::Frame::new(hailmesh_wire::FrameContent::None).encode();
                let _ended = own.send(net::Command::Reply { exchange, frame }).await;
            }
        }
    });
    handle
}

fn memory_mib(process: u32) -> f64 {
    let status = std::fs::read_to_string(format!("/proc/{process}/status")).expect("Linux");
    let kib = status
        .lines()
        .find_map(|line| line.strip_prefix("VmRSS:")?.split_whitespace().next()?.parse::<f64>().ok());
    kib.expect("a size") / 1_024.0
}

fn processor_s(process: u32) -> f64 {
    let stat = std::fs::read_to_string(format!("/proc/{process}/stat")).expect("Linux");
    let fields = stat.rsplit(") ").next().expect("a name").split(' ');
    fields.skip(11).take(2).map(|ticks| ticks.parse::<f64>().expect("a number")).sum::<f64>() / TICKS_PER_S
}
