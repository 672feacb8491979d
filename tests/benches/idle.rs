//! The memory of an idle driver node with 1,000 offers of others in its book.
//!
//! The node is the shipped program, `hailmesh driver` with its defaults (journal in SQLite,
//! local API, QUIC and TCP), in a process of its own. This process is one peer that
//! publishes the offers of 1,000 drivers around it, each with its own key, shift
//! certificate and address. When `hailmesh status` counts all of them, the bench leaves the
//! node alone and reads its resident memory once a second; the greatest value counts.
//!
//! `cargo bench -p hailmesh-tests --bench idle`; takes about a minute; Linux only.
#![forbid(unsafe_code)]

mod common;

use std::path::Path;
use std::process::{ExitCode, Stdio};
use std::time::{Duration, Instant};

use common::offers::offer;
use common::{ChildProcess, judge, machine};
use hailmesh_net::{self as net, Multiaddr, Service};
use hailmesh_types::{Cell, GeoPoint, NetworkName, Resolution};
use hailmesh_wire::Topic;
use serde_json::Value;

const POSITION: &str = "40.7580,-73.9855";
const NETWORK: &str = "bench";
const OFFERS: u32 = 1_000;
/// The most resident memory, MiB.
const TARGET_MIB: f64 = 60.0;
/// A peer may forward 50 offers a second on a topic (P20).
const OFFER_INTERVAL: Duration = Duration::from_millis(21);
/// How long the node rests before the measurement, and during it.
const IDLE_DURATION: Duration = Duration::from_secs(8);
/// Timeout of every step.
const STEP_TIMEOUT: Duration = Duration::from_secs(30);

fn main() -> ExitCode {
    if common::part().is_some() {
        return hailmesh::main();
    }
    machine();
    let runtime = tokio::runtime::Runtime::new().expect("a runtime");
    runtime.block_on(measure());
    ExitCode::SUCCESS
}

async fn measure() {
    let dir = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).expect("a folder");
    let home = dir.path();
    let mut command = common::command("node");
    command.arg("driver").arg("--home").arg(home).args(["--at", POSITION, "--network", NETWORK]);
    // The node must listen to all offers for this measurement.
    command.env("HAILMESH_TIMERS__LISTEN_AHEAD_MS", "0");
    command.args(["--no-mdns", "--quiet", "--listen", "/ip4/127.0.0.1/udp/0/quic-v1"]);
    command.args(["--listen", "/ip4/127.0.0.1/tcp/0"]);
    let node = ChildProcess::start(command);
    let id = node.id();
    wait_until("the node is ready", async || home.join("api.json").exists()).await;
    tokio::time::sleep(IDLE_DURATION / 4).await;
    let empty = memory_mib(id, "VmRSS:");

    let addr = address(home);
    let (handle, mut events, topic) = join(addr).await;
    let began = Instant::now();
    for number in 0..OFFERS {
        let data = offer(number, &topic);
        let publish = net::Command::Publish { topic: topic.clone(), data };
        handle.send(publish).await.expect("the service runs");
        while let Ok(Some(_)) = tokio::time::timeout(OFFER_INTERVAL, events.next()).await {}
    }
    let drain = tokio::spawn(async move { while events.next().await.is_some() {} });
    wait_until("every offer is in the book", async || drivers(home) >= u64::from(OFFERS)).await;
    let filled = began.elapsed();
    tokio::time::sleep(IDLE_DURATION).await;
    let mut most = 0.0_f64;
    for _ in 0..IDLE_DURATION.as_secs() {
        tokio::time::sleep(Duration::from_secs(1)).await;
        most = most.max(memory_mib(id, "VmRSS:"));
    }
    // The rest is the program, of which the kernel maps more or less, by what it has cached.
    let (own, peak) = (memory_mib(id, "RssAnon:"), memory_mib(id, "VmHWM:"));
    let left = drivers(home);
    assert!(left >= u64::from(OFFERS), "only {left} offers are left: nothing was measured");
    println!("\nhailmesh driver, idle; {left} offers in its book, heard in {:.1} s", filled.as_secs_f64());
    println!("resident without any offer                      {empty:>8.1} MiB");
    println!("highest resident since its start                {peak:>8.1} MiB");
    println!("its data, without program and libraries         {own:>8.1} MiB");
    judge("resident with the offers", most, TARGET_MIB, "MiB");
    drop(drain);
}

/// A line of `/proc/PID/status`.
fn memory_mib(process: u32, name: &str) -> f64 {
    let status =
        std::fs::read_to_string(format!("/proc/{process}/status")).expect("Linux, and the node runs");
    let line = status.lines().find_map(|line| line.strip_prefix(name)).expect("Linux says it");
    let kib: f64 = line.trim().trim_end_matches(" kB").parse().expect("a number");
    kib / 1_024.0
}

/// The TCP address of the node, with its peer id.
fn address(home: &Path) -> Multiaddr {
    let file = std::fs::read(home.join("api.json")).expect("the file of the API");
    let file: Value = serde_json::from_slice(&file).expect("JSON");
    let mut listen = file["listen"].as_array().expect("addresses").iter().filter_map(Value::as_str);
    let tcp = listen.find(|addr| addr.contains("/tcp/")).expect("it listens by TCP");
    format!("{tcp}/p2p/{}", file["peer_id"].as_str().expect("a peer id")).parse().expect("an address")
}

/// How many live offers of drivers `hailmesh status` counts.
fn drivers(home: &Path) -> u64 {
    let mut command = common::command("status");
    command.args(["status", "--json", "--home"]).arg(home).stderr(Stdio::inherit());
    let done = command.output().expect("this program can be started");
    let status: Value = serde_json::from_slice(&done.stdout).expect("JSON");
    status["offers"]["drivers"].as_u64().expect("a number")
}

/// A peer of the node, and the topic of the node's own cell: the node always stays in this
/// topic, even if it knows many offers (P13.2).
async fn join(addr: Multiaddr) -> (net::Handle, net::Events, Topic) {
    let network: NetworkName = NETWORK.parse().expect("a name");
    let listen = vec!["/ip4/127.0.0.1/tcp/0".parse().expect("an address")];
    let here: GeoPoint = POSITION.parse().expect("a place");
    let home = Topic::drivers(&network, Cell::at(here, Resolution::TOPIC));
    let config = net::Config { network, listen, mdns: false, ..net::Config::default() };
    let (handle, mut events, _) = Service::start(config, &[3; 32], None).await.expect("a service");
    handle.send(net::Command::Dial { addr }).await.expect("the service runs");
    let deadline = Instant::now() + STEP_TIMEOUT;
    loop {
        match tokio::time::timeout_at(deadline.into(), events.next()).await {
            Ok(Some(net::Event::Subscribed { topic, .. })) if topic == home => break,
            Ok(Some(_)) => {}
            Ok(None) => panic!("the service has ended"),
            Err(_) => panic!("the node does not follow the topic of its own cell"),
        }
    }
    (handle, events, home)
}

async fn wait_until(what: &str, done: impl AsyncFn() -> bool) {
    let deadline = Instant::now() + STEP_TIMEOUT;
    while !done().await {
        assert!(Instant::now() < deadline, "waited in vain: {what}");
        tokio::time::sleep(Duration::from_millis(500)).await;
    }
}
