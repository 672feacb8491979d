//! Names resolve with the settings of the moment (P15.12), on a machine that has none at first: network
//! and mount namespaces with an empty `/etc`, and name servers of this test on loopback.

use std::fs;
use std::net::UdpSocket;
use std::process::Command;

use hailmesh_net::{Config, Event, Events, Handle, Multiaddr, SendFailure, Service, peer_key};

use crate::process::{AT, DEADLINE, Place, finish, texts};

/// Set for the copy of this test that runs in the namespaces.
const IN_NAMESPACE_VARIABLE: &str = "NAMES_TEST_INSIDE";
/// The machine has no IPv6. A cache daemon would ask the name servers of the real machine.
const SETUP_SCRIPT: &str = "ip link set lo up && ip addr add 10.9.0.1/16 dev lo \
                            && { ip -6 addr flush dev lo || true; } \
                            && { [ ! -d /run/nscd ] || mount -t tmpfs tmpfs /run/nscd; } \
                            && mount -t tmpfs tmpfs /etc && exec \"$0\" \"$@\"";
const DRIVER_ADDRESS: &str = "/ip4/127.0.0.1/tcp/4001";

#[test]
#[cfg_attr(lacks = "namespaces", ignore = "needs unshare, ip and user namespaces")]
fn a_node_that_starts_before_the_network_resolves_names_later() {
    if std::env::var_os(IN_NAMESPACE_VARIABLE).is_some() {
        return on_a_bare_machine();
    }
    let name = "names::a_node_that_starts_before_the_network_resolves_names_later";
    let mut inside = Command::new("unshare");
    inside.args(["-rmn", "sh", "-c", SETUP_SCRIPT]).arg(std::env::current_exe().expect("this test"));
    // Otherwise only the first line of a name in `/etc/hosts` counts.
    inside.args(["--exact", name]).env(IN_NAMESPACE_VARIABLE, "1").env("RESOLV_MULTI", "on");
    let output = finish(inside);
    let (out, err) = texts(&output);
    assert!(output.status.success() && out.contains("1 passed"), "{out}\n{err}");
}

fn on_a_bare_machine() {
    let place = Place::new("names");
    let _driver = place.driver(&["--store", "memory", "--listen", DRIVER_ADDRESS]);
    let peer = place.json(0, &["status"])["peer_id"].as_str().expect("an id").parse().expect("a peer id");
    let runtime = tokio::runtime::Runtime::new().expect("a runtime");
    let mut early: Vec<_> = (1..=4).map(|seed| runtime.block_on(Peer::start(seed))).collect();

    let bootstrap = "/dns4/car.example/tcp/4001";
    let rider = place.node(&["rider", "--store", "memory", "--at", AT, "--bootstrap", bootstrap]);
    rider.wait_line("the name car.example is not resolved");
    let refused = runtime.block_on(early[0].dial("/dnsaddr/car.example")).expect_err("no settings");
    assert!(refused.contains("no name server"), "{refused}");

    // The network comes.
    name_server("127.0.0.53", "car");
    place.wait_offer(&place.home("rider"));
    runtime.block_on(async {
        assert_eq!(early[0].dial("/dnsaddr/car.example").await, Ok(()));

        // Another network has another name server.
        assert!(early[1].dial("/dns/van.example/tcp/4001").await.is_err());
        name_server("127.0.0.153", "van");
        assert_eq!(early[1].dial("/dns/van.example/tcp/4001").await, Ok(()));

        fs::write("/etc/nsswitch.conf", "hosts: files dns\n").expect("written");
        fs::write("/etc/hosts", "127.0.0.1 bus.example\n::1 bus.example\n").expect("written");
        let closed = early[2].dial("/dns/bus.example/tcp/4002").await.expect_err("nothing listens there");
        assert!(closed.contains("refused"), "the address without a route hides the reason: {closed}");
        assert_eq!(early[2].dial("/dns4/bus.example/tcp/4001").await, Ok(()));

        // The same name in an offer does not lead a node with another address to its loopback (P20.3).
        let named: Multiaddr = "/dns4/bus.example/tcp/4001".parse().expect("an address");
        let (peer, addrs) = (peer_key(&peer).expect("a key"), vec![named.to_vec()]);
        let ended = early[3].outcome(hailmesh_net::Command::Send { ask: 0, peer, addrs, frame: Vec::new() });
        assert_eq!(ended.await, Err(SendFailure::Unreachable.to_string()));
    });
}

/// A network service in this process, at an address that is not loopback.
struct Peer(Handle, Events);

impl Peer {
    async fn start(seed: u8) -> Self {
        let listen = vec!["/ip4/10.9.0.1/tcp/0".parse().expect("an address")];
        let network = "names".parse().expect("a name");
        let config = Config { network, listen, mdns: false, ..Config::default() };
        let (handle, events, _task) = Service::start(config, &[seed; 32], None).await.expect("it starts");
        Self(handle, events)
    }

    async fn dial(&mut self, addr: &str) -> Result<(), String> {
        self.outcome(hailmesh_net::Command::Dial { addr: addr.parse().expect("an address") }).await
    }

    /// Whether a command leads to a connection, or why not.
    async fn outcome(&mut self, command: hailmesh_net::Command) -> Result<(), String> {
        self.0.send(command).await.expect("it runs");
        loop {
            match tokio::time::timeout(DEADLINE, self.1.next()).await.expect("in time").expect("it runs") {
                Event::Connected { .. } => return Ok(()),
                Event::DialFailed { reason, .. } => return Err(reason),
                Event::SendFailed { reason, .. } => return Err(reason.to_string()),
                _ => {}
            }
        }
    }
}

/// Starts a name server that knows `<host>.example` as the car, and makes it that of the machine.
fn name_server(ip: &str, host: &'static str) {
    let socket = UdpSocket::bind((ip, 53)).expect("port 53 of this namespace");
    std::thread::spawn(move || {
        let mut query = [0; 512];
        while let Ok((length, from)) = socket.recv_from(&mut query) {
            socket.send_to(&answer(&query[..length], host), from).expect("sent");
        }
    });
    fs::write("/etc/resolv.conf", format!("nameserver {ip}\n")).expect("written");
}

/// The answer to a query with one question (RFC 1035, 4.1).
fn answer(query: &[u8], host: &str) -> Vec<u8> {
    const DNS_HEADER_BYTES: usize = 12;
    const TYPE_A: u8 = 1;
    const TYPE_TXT: u8 = 16;
    let name_end =
        DNS_HEADER_BYTES + query[DNS_HEADER_BYTES..].iter().position(|byte| *byte == 0).expect("a name");
    let (question, kind) = (&query[DNS_HEADER_BYTES..name_end + 5], query[name_end + 2]);
    let name = String::from_utf8_lossy(&query[DNS_HEADER_BYTES..name_end]).to_lowercase();
    let is_known = name.ends_with(&format!("{host}\x07example"));
    let with_length = |bytes: &[u8]| [&[u8::try_from(bytes.len()).expect("short")], bytes].concat();
    let value = match kind {
        TYPE_A if is_known => Some(vec![127, 0, 0, 1]),
        TYPE_TXT if is_known => Some(with_length(format!("dnsaddr={DRIVER_ADDRESS}").as_bytes())),
        _ => None,
    };
    let code = if is_known { 0 } else { 3 };
    let header = [query[0], query[1], 0x85, 0x80 | code, 0, 1, 0, u8::from(value.is_some()), 0, 0, 0, 0];
    // A pointer to the question's name, the type, class IN, a minute to live, and the value's length.
    let record =
        value.map(|value| [&[0xc0, 12, 0, kind, 0, 1, 0, 0, 0, 60, 0], &with_length(&value)[..]].concat());
    [&header, question, &record.unwrap_or_default()].concat()
}
