//! What 10,000 phones cost one relay: memory, and processor time as they join, idle, hear offers, talk and leave.
//!
//! The relay is a whole node in a process of its own. A phone is a network service without a marketplace, which holds
//! a reservation and listens to the eight topics of its place. Half of them use QUIC, and half TCP.
//!
//! `cargo bench -p hailmesh-tests --bench phones`; takes four minutes, 17 GiB, 11,000 open files and IPv6 on loopback.
#![forbid(unsafe_code)]

mod common;

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use common::ChildProcess;
use common::offers::offer;
use hailmesh_net::{self as net, Handle, Multiaddr, Service};
use hailmesh_node::config::Settings;
use hailmesh_node::{Node, NodeConfig};
use hailmesh_types::{Cell, Resolution};
use hailmesh_wire::{Frame, FrameContent, Subject, Topic};
use tokio::time::{Instant, sleep, sleep_until};

const NETWORK: &str = "bench";
const PHONES: u32 = 10_000;
/// One phone in seven is a free car, as in the figures for Jakarta in `docs/many-relays.md`.
const PHONES_PER_CAR: u32 = 7;
/// The phones come from two addresses, and a relay grants one address its reservations no faster.
const JOIN_TIME: Duration = Duration::from_secs(100);
/// Two rounds of pings. Each car also sends one offer in this time.
const PHASE_TIME: Duration = Duration::from_secs(30);
/// The time for the last phones, or the last offers, to arrive.
const PAUSE: Duration = Duration::from_secs(10);
/// The number of phones that open a circuit.
const CIRCUITS: u32 = 1_500;
/// The number of phones that leave.
const LEAVING: u32 = 1_000;
/// Linux counts processor time in these.
const TICKS_PER_S: f64 = 100.0;

/// The offers that all phones have heard.
static HEARD: AtomicUsize = AtomicUsize::new(0);
/// The answers that they have had from each other.
static ANSWERED: AtomicUsize = AtomicUsize::new(0);

struct Phone {
    handle: Handle,
    /// The topics that the phone listens to. The first is that of its own side.
    topics: Vec<Topic>,
}

#[tokio::main]
async fn main() {
    if common::part().is_some() {
        return run_relay().await;
    }
    common::machine();
    let mut relay = ChildProcess::start(common::command("relay"));
    let addrs: Vec<Multiaddr> =
        relay.line().split(' ').map(|addr| addr.parse().expect("an address")).collect();
    let cells = Cell::at("40.7580,-73.9855".parse().expect("a place"), Resolution::TOPIC).disk(10);
    println!("without phones: {:.0} MiB", memory_mib(relay.id()));

    let mut phones = Vec::new();
    let phase = Phase::begin(&relay);
    for (number, (addr, cell)) in (0..PHONES).zip(addrs.iter().cycle().zip(cells.iter().cycle())) {
        sleep_until(phase.since + JOIN_TIME * number / PHONES).await;
        phones.push(Phone::start(number, addr, *cell).await);
    }
    sleep(PAUSE).await;
    phase.end(&format!("{PHONES} phones join"), &phones);

    let phase = Phase::begin(&relay);
    sleep(PHASE_TIME).await;
    phase.end("they idle", &phones);

    let cars: Vec<_> = (0..).zip(&phones).filter(|(_, phone)| phone.is_car()).collect();
    let listeners = |topic| phones.iter().filter(|phone| phone.topics.contains(topic)).count() - 1;
    let due: usize = cars.iter().map(|(_, car)| listeners(&car.topics[0])).sum();
    let phase = Phase::begin(&relay);
    for (number, car) in &cars {
        sleep_until(phase.since + PHASE_TIME * *number / PHONES).await;
        let topic = car.topics[0].clone();
        car.send(net::Command::Publish { data: offer(*number, &topic), topic }).await;
    }
    phase.end(&format!("{} cars offer to {due} listeners", cars.len()), &phones);
    sleep(PAUSE).await;
    println!("{} of those offers have arrived", HEARD.load(Ordering::Relaxed));

    let phase = Phase::begin(&relay);
    for (number, [phone, other]) in (0..CIRCUITS).zip(phones.as_chunks().0) {
        sleep_until(phase.since + PHASE_TIME * number / CIRCUITS).await;
        let peer = other.handle.local_peer();
        let addrs = other.handle.addresses();
        phone.send(net::Command::Send { ask: 0, peer, addrs, frame: empty_frame() }).await;
    }
    phase.end(&format!("{CIRCUITS} phones ask another over a new circuit"), &phones);
    sleep(PAUSE).await;
    println!("{} of those have an answer", ANSWERED.load(Ordering::Relaxed));

    let phase = Phase::begin(&relay);
    for (number, phone) in (0..LEAVING).zip(phones.drain(..LEAVING as usize)) {
        sleep_until(phase.since + JOIN_TIME * number / PHONES).await;
        phone.handle.shutdown().await;
    }
    phase.end(&format!("{LEAVING} phones leave"), &phones);
}

async fn run_relay() {
    let mut settings = Settings::default();
    settings.network.name = NETWORK.to_owned();
    let hosts = ["/ip4/127.0.0.1", "/ip6/::1"].into_iter();
    settings.network.listen =
        hosts.flat_map(|host| [format!("{host}/tcp/0"), format!("{host}/udp/0/quic-v1")]).collect();
    settings.network.mdns = false;
    settings.network.relay_phones = Some(PHONES);
    let config = NodeConfig::ephemeral(None, settings).expect("a key");
    // On loopback only a relay that names a WebSocket serves. No native node dials that address.
    let socket = "/ip4/127.0.0.1/tcp/1/ws".parse().expect("an address");
    let started = Node::start_with_network(config, |network| network.external = vec![socket]);
    let (relay, _) = started.await.expect("a relay");
    println!("{}", Vec::from_iter(relay.net().listeners().iter().map(ToString::to_string)).join(" "));
    common::told_to_end().await;
}

impl Phone {
    async fn start(number: u32, relay: &Multiaddr, cell: Cell) -> Self {
        let seed = hailmesh_wire::prefixed("phone", &[&number.to_be_bytes()]);
        let network = NETWORK.parse().expect("a name");
        let mut sides = [Topic::drivers, Topic::riders];
        sides.rotate_left(usize::from(!number.is_multiple_of(PHONES_PER_CAR)));
        let [own, other] = sides;
        let around = cell.disk(1).into_iter().map(|cell| other(&network, cell));
        let topics = [own(&network, cell)].into_iter().chain(around).collect();
        let bootstrap = vec![relay.clone()];
        let mut config =
            net::Config { network, listen: Vec::new(), mdns: false, bootstrap, ..net::Config::default() };
        // The phones share the machine with the relay.
        (config.tick, config.gossip.heartbeat) = (Duration::from_secs(10), Duration::from_mins(1));
        config.limits.memory_bytes = None;
        let (handle, events, _) = Service::start(config, &seed, None).await.expect("a service");
        tokio::spawn(answer(handle.clone(), events));
        let phone = Self { handle, topics };
        if phone.is_car() {
            phone.handle.list_as_driver().await;
        }
        for topic in &phone.topics {
            phone.send(net::Command::Subscribe(topic.clone())).await;
        }
        phone
    }

    fn is_car(&self) -> bool {
        matches!(self.topics[0].subject(), Subject::Drivers(_))
    }

    async fn send(&self, command: net::Command) {
        self.handle.send(command).await.expect("the service runs");
    }
}

fn empty_frame() -> Vec<u8> {
    Frame::new(FrameContent::None).encode()
}

/// Counts what a phone hears, and answers each request. The relay asks a newcomer for the offers that it has.
async fn answer(handle: Handle, mut events: net::Events) {
    while let Some(event) = events.next().await {
        match event {
            net::Event::Request { exchange, .. } => {
                let _ended = handle.send(net::Command::Reply { exchange, frame: empty_frame() }).await;
            }
            net::Event::Gossip { .. } => _ = HEARD.fetch_add(1, Ordering::Relaxed),
            net::Event::Response { .. } => _ = ANSWERED.fetch_add(1, Ordering::Relaxed),
            _ => {}
        }
    }
}

/// A part of the run, with the relay's processor time at its start.
struct Phase {
    relay: u32,
    since: Instant,
    processor_s: f64,
}

impl Phase {
    fn begin(relay: &ChildProcess) -> Self {
        Self { relay: relay.id(), since: Instant::now(), processor_s: processor_s(relay.id()) }
    }

    fn end(self, what: &str, phones: &[Phone]) {
        let seconds = self.since.elapsed().as_secs_f64();
        let cores = (processor_s(self.relay) - self.processor_s) / seconds;
        let held = phones.iter().filter(|phone| !phone.handle.relayed().is_empty()).count();
        let mib = memory_mib(self.relay);
        println!("{what} ({seconds:.0} s): {cores:.2} cores, {mib:.0} MiB, {held} reservations");
    }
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
