//! `hailmesh relay --web` without a browser: what it refuses, and its bounds.

use std::net::Ipv4Addr;

use futures::StreamExt as _;
use hailmesh_listener::server::CONNECTIONS_MAX;
use hailmesh_net::{Multiaddr, PeerId, WEB_MESSAGE_BYTES_MAX};
use hailmesh_tests::process::Signal;
use libp2p::swarm::SwarmEvent;
use libp2p::{SwarmBuilder, identify, noise, tcp, yamux};
use sha2::{Digest as _, Sha256};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::sync::mpsc;
use tokio::time::timeout;

use crate::process::{DEADLINE, Node, Place, text};

const PAGE: &str = "<title>A page</title>";
/// How a connection of libp2p begins.
const MULTISTREAM_HEADER: &[u8] = b"\x13/multistream/1.0.0\n";

fn hex(bytes: &[u8]) -> String {
    data_encoding::HEXLOWER.encode(bytes)
}

/// The folder of a bundle that has only a page.
pub(crate) fn bundle(place: &Place) -> String {
    let folder = place.path("bundle");
    std::fs::create_dir_all(&folder).expect("a folder of ours");
    std::fs::write(folder.join("index.html"), PAGE).expect("written");
    std::fs::write(folder.join("SHA256SUMS"), format!("{}  index.html\n", hex(&Sha256::digest(PAGE))))
        .expect("written");
    text(&folder)
}

/// A relay, and the port of its site.
fn relay(place: &Place) -> (Node, u16) {
    let relay = place.node(&["relay", "--web", "http://localhost:0", "--web-bundle", &bundle(place)]);
    let port =
        relay.wait_line("riders     http://localhost:").rsplit(':').next().and_then(|port| port.parse().ok());
    (relay, port.expect("a link"))
}

/// A connection from 127.0.0.N that has sent these bytes.
async fn send(from: u8, port: u16, bytes: &[u8]) -> TcpStream {
    let socket = TcpSocket::new_v4().unwrap();
    socket.bind((Ipv4Addr::new(127, 0, 0, from), 0).into()).unwrap();
    let mut stream = socket.connect((Ipv4Addr::LOCALHOST, port).into()).await.unwrap();
    stream.write_all(bytes).await.unwrap();
    stream
}

/// All that comes until the relay closes the connection.
async fn rest(mut stream: TcpStream) -> String {
    let mut all = Vec::new();
    let _reset = timeout(DEADLINE, stream.read_to_end(&mut all)).await.expect("the relay closes it");
    String::from_utf8_lossy(&all).into_owned()
}

fn get(path: &str) -> String {
    format!("GET {path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n")
}

/// Asks for a WebSocket with these further headers. Returns the head of the answer, too.
async fn ask_for_socket(port: u16, path: &str, headers: &str) -> (TcpStream, String) {
    let upgrade = "Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==";
    let mut stream =
        send(1, port, get(path).replace("close", &format!("{upgrade}{headers}")).as_bytes()).await;
    let mut head = Vec::new();
    while !head.ends_with(b"\r\n\r\n") {
        head.push(stream.read_u8().await.unwrap());
    }
    (stream, String::from_utf8(head).unwrap())
}

async fn socket(port: u16, path: &str) -> TcpStream {
    let (stream, head) = ask_for_socket(port, path, "").await;
    assert!(head.starts_with("HTTP/1.1 101"), "{head}");
    stream
}

/// A binary message with a mask of zeros, filled up to this length.
fn message(start: &[u8], length: usize) -> Vec<u8> {
    [&[0x82, 0xff][..], &(length as u64).to_be_bytes(), &[0; 4], start, &vec![0; length - start.len()]]
        .concat()
}

/// The bytes of the next message, which a relay sends without a mask.
async fn next_message(socket: &mut (impl tokio::io::AsyncRead + Unpin)) -> std::io::Result<Vec<u8>> {
    let length = match socket.read_u16().await? & 0x7f {
        126 => socket.read_u16().await?,
        length => length,
    };
    let mut bytes = vec![0; length.into()];
    socket.read_exact(&mut bytes).await?;
    Ok(bytes)
}

fn address_of(listener: &TcpListener) -> Multiaddr {
    format!("/ip4/127.0.0.1/tcp/{}", listener.local_addr().unwrap().port()).parse().unwrap()
}

/// A TCP address whose first connection goes on over this WebSocket.
async fn as_tcp(socket: TcpStream) -> Multiaddr {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = address_of(&listener);
    tokio::spawn(async move {
        let (mut from_peer, mut to_peer) = listener.accept().await.unwrap().0.into_split();
        let (mut from_relay, mut to_relay) = socket.into_split();
        tokio::spawn(async move {
            while let Ok(bytes) = next_message(&mut from_relay).await {
                let _closed = to_peer.write_all(&bytes).await;
            }
        });
        let mut bytes = vec![0; 4_096];
        while let Ok(length @ 1..) = from_peer.read(&mut bytes).await {
            let _closed = to_relay.write_all(&message(&bytes[..length], length)).await;
        }
    });
    address
}

/// Connects a new peer that announces an address, and returns its id once it has identified itself.
async fn join(network: &str, relay: Multiaddr, announced: Multiaddr) -> PeerId {
    let version = format!("/hailmesh/1/{network}");
    let mut swarm = SwarmBuilder::with_new_identity()
        .with_tokio()
        .with_tcp(tcp::Config::default(), noise::Config::new, yamux::Config::default)
        .unwrap()
        .with_behaviour(|key| identify::Behaviour::new(identify::Config::new(version, key.public())))
        .unwrap()
        .with_swarm_config(|config| config.with_idle_connection_timeout(DEADLINE))
        .build();
    swarm.add_external_address(announced);
    swarm.dial(relay).unwrap();
    loop {
        match timeout(DEADLINE, swarm.select_next_some()).await.expect("the relay asks who it is") {
            SwarmEvent::Behaviour(identify::Event::Sent { .. }) => break,
            SwarmEvent::OutgoingConnectionError { error, .. } => panic!("no connection: {error}"),
            _ => {}
        }
    }
    let peer = *swarm.local_peer_id();
    tokio::spawn(swarm.for_each(async |_| {}));
    peer
}

/// Fails if a peer that announces the port of another server gets bytes to it over a bridge. It comes by TCP,
/// as it would over the bridge of a second relay, and then by the WebSocket at `port`.
pub(crate) async fn bridges_to_no_other_server(network: &str, port: u16, tcp: &str) {
    for relay in [tcp.parse().unwrap(), as_tcp(socket(port, "/").await).await] {
        let server = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let announced = address_of(&server);
        let (note, mut heard) = mpsc::unbounded_channel();
        tokio::spawn(async move {
            while let Ok((mut client, _)) = server.accept().await {
                let _closed = client.write_all(b"220 A mail server is ready\r\n").await;
                let mut bytes = vec![0; 4_096];
                let length = client.read(&mut bytes).await.unwrap_or_default();
                let _over = note.send(String::from_utf8_lossy(&bytes[..length]).into_owned());
            }
        });
        let peer = join(network, relay, announced).await;
        let mut bridge = socket(port, &format!("/to/{peer}")).await;
        let _closed = bridge.write_all(&message(&[MULTISTREAM_HEADER, b"HELO"].concat(), 200)).await;
        let answer = rest(bridge).await;
        let heard: String = std::iter::from_fn(|| heard.try_recv().ok()).collect();
        assert!(!heard.contains("HELO") && !answer.contains("mail server"), "{heard:?} {answer:?}");
    }
}

/// Fails unless the WebSocket at this port takes the pages of this machine, and no others.
pub(crate) async fn takes_only_local_pages(port: u16) {
    for path in ["/".to_owned(), format!("/to/{}", PeerId::random())] {
        for (origin, status) in [
            ("http://localhost:5173", " 101 "),
            ("https://127.0.0.1", " 101 "),
            ("http://[::1]:8080", " 101 "),
            ("https://example.org", " 403 "),
            ("http://localhost.example.org", " 403 "),
            ("null", " 403 "),
        ] {
            let (_, head) = ask_for_socket(port, &path, &format!("\r\nOrigin: {origin}")).await;
            assert!(head.contains(status), "{origin}: {head}");
        }
    }
}

/// Fails unless a WebSocket at this port answers as libp2p does.
pub(crate) async fn speaks_libp2p_over_websocket(port: u16) {
    let mut stream = socket(port, "/").await;
    stream.write_all(&message(MULTISTREAM_HEADER, WEB_MESSAGE_BYTES_MAX)).await.unwrap();
    assert!(rest(stream).await.contains("multistream"));
}

#[tokio::test]
async fn a_relay_shows_its_link_and_serves_only_its_bundle() {
    let place = Place::new("site");
    let (relay, port) = relay(&place);
    let list = std::fs::read(place.path("bundle/SHA256SUMS")).unwrap();
    let said = relay.stderr();
    assert!(said.contains(&hex(&Sha256::digest(list))) && said.contains("▄▄▄▄▄"), "{said}");
    for (path, wanted) in [
        ("/", PAGE),
        ("/drive", PAGE),
        ("/town.json", "\"name\":\"site\""),
        ("/v1/node", " 404 "),
        ("/../bundle/index.html", " 404 "),
    ] {
        let answer = rest(send(1, port, get(path).as_bytes()).await).await;
        assert!(answer.contains(wanted) && answer.contains("default-src 'none'"), "{path}: {answer}");
    }
    let invite = place.json(0, &["invite"]).to_string();
    assert!(!invite.contains("/ws"), "an invite is for native nodes: {invite}");
}

#[test]
fn a_site_that_cannot_work_is_refused_with_a_hint() {
    let place = Place::new("no-site");
    let (bundle, empty) = (bundle(&place), text(&place.path("")));
    let refused = |code, link: &str, bundle: &str, more: &[&str]| {
        let relay =
            ["relay", "--no-mdns", "--listen", "/ip4/127.0.0.1/tcp/0", "--web", link, "--web-bundle", bundle];
        place.refused(code, &[&relay[..], more].concat())
    };
    assert!(refused(2, "ride.example.org", &bundle, &[]).contains("expected https://NAME"));
    assert!(refused(2, "https://localhost", &bundle, &["--web-cert", "a.pem"]).contains("--web-key"));
    assert!(refused(7, "http://localhost:0", &empty, &[]).contains("deploy/bundle"));
    assert!(refused(7, "https://localhost:0", &bundle, &[]).contains("--web-cert"));
    assert!(
        refused(7, "https://localhost:0", &bundle, &["--web-cert", "a.pem", "--web-key", "b.pem"])
            .contains("a.pem")
    );
    std::fs::write(place.path("bundle/index.html"), "another page").unwrap();
    assert!(refused(7, "http://localhost:0", &bundle, &[]).contains("has changed"));
}

#[tokio::test]
async fn oversized_and_slow_clients_are_closed() {
    let place = Place::new("bounds");
    let (_relay, port) = relay(&place);
    let slow = [send(1, port, b"").await, send(1, port, b"GET / HT").await, socket(port, "/").await];
    for (length, is_answered) in [(WEB_MESSAGE_BYTES_MAX, true), (WEB_MESSAGE_BYTES_MAX + 1, false)] {
        let mut stream = socket(port, "/").await;
        let _closed = stream.write_all(&message(MULTISTREAM_HEADER, length)).await;
        assert_eq!(rest(stream).await.contains("multistream"), is_answered, "{length}");
    }
    let long = rest(send(1, port, get(&"/a".repeat(10_000)).as_bytes()).await).await;
    assert!(!long.contains(" 404 "), "{long}");
    for stream in slow {
        assert!(!rest(stream).await.contains(PAGE));
    }
}

#[tokio::test]
#[cfg_attr(lacks = "loopback-range", ignore = "needs the address 127.0.0.2")]
async fn a_flood_evicts_only_its_own_connections() {
    hailmesh_rt::fd_limit::raise_limit();
    let place = Place::new("flood");
    let (relay, port) = relay(&place);
    let request = get("/");
    let (begun, end) = request.as_bytes().split_at(8);
    // The whole flood comes while the relay is busy.
    relay.signal(Signal::Stop);
    let (mut honest, first) = (send(1, port, begun).await, send(2, port, begun).await);
    let mut flood = Vec::new();
    for _ in 0..CONNECTIONS_MAX {
        flood.push(timeout(DEADLINE, send(2, port, begun)).await.expect("the backlog has room"));
    }
    relay.signal(Signal::Continue);
    // A timeout would close the older connection first.
    assert_eq!(rest(first).await, "");
    honest.write_all(end).await.unwrap();
    assert!(rest(honest).await.contains(PAGE));
}

#[tokio::test]
async fn a_bridge_carries_nothing_to_a_third_party() {
    let place = Place::new("bridge");
    let (_relay, port) = relay(&place);
    let victim = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let at = address_of(&victim);
    let mut bridge = socket(port, &format!("/to/{}.{}", PeerId::random(), hex(&at.to_vec()))).await;
    bridge.write_all(&message(b"DELETE /all", 200)).await.unwrap();
    // The relay looks for a node there, as it would for any offer.
    let (asked, _) = timeout(DEADLINE, victim.accept()).await.unwrap().unwrap();
    let asked = rest(asked).await;
    assert!(asked.contains("multistream") && !asked.contains("DELETE"), "{asked}");
    rest(bridge).await;
    assert!(futures::FutureExt::now_or_never(victim.accept()).is_none());
}

/// The TCP address of the node with this role.
fn tcp_address(place: &Place, role: &str) -> String {
    let invite = place.json(0, &["--home", &text(&place.home(role)), "invite"]);
    invite["invite"].as_str().and_then(|line| line.strip_prefix("hailmesh:")).expect("one address").to_owned()
}

#[tokio::test]
async fn a_bridge_leads_to_no_other_server_on_the_machine_of_a_peer() {
    let place = Place::new("bridge");
    let (_relay, port) = relay(&place);
    bridges_to_no_other_server("bridge", port, &tcp_address(&place, "relay")).await;
}

#[tokio::test]
async fn a_bridge_leads_to_the_port_of_a_node() {
    let place = Place::new("bridge");
    let ((_relay, port), _driver) = (relay(&place), place.driver(&[]));
    let mut at: Multiaddr = tcp_address(&place, "driver").parse().unwrap();
    let Some(libp2p::multiaddr::Protocol::P2p(driver)) = at.pop() else { panic!("no peer in {at}") };
    let bridge = socket(port, &format!("/to/{driver}.{}", hex(&at.to_vec()))).await;
    join("bridge", as_tcp(bridge).await, at).await;
}

#[tokio::test]
async fn a_site_on_localhost_gives_no_socket_to_a_foreign_page() {
    let place = Place::new("origins");
    let (_relay, port) = relay(&place);
    takes_only_local_pages(port).await;
}
