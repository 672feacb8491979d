//! The addresses that browsers dial (P15.13): a relay's WebSocket, and a bridge at that relay.

use data_encoding::HEXLOWER_PERMISSIVE;
use hailmesh_wire::limits::{ADDR_BYTES_MAX, ADDRS_MAX};
use libp2p::multiaddr::Protocol;
use libp2p::{Multiaddr, PeerId};

/// The path of a bridge begins with this.
pub const BRIDGE_PATH: &str = "/to/";

/// The path of an address like `/dns/NAME/tcp/443/tls/ws`, with or without TLS and a peer.
fn path(addr: &Multiaddr) -> Option<String> {
    let mut parts = addr.iter().filter(|part| !matches!(part, Protocol::Tls | Protocol::P2p(_)));
    match (super::is_host(&parts.next()?), parts.next()?, parts.next()?, parts.next()) {
        (true, Protocol::Tcp(1..), Protocol::Ws(path), None) => Some(path.into_owned()),
        _ => None,
    }
}

/// Whether this is the WebSocket of a relay.
pub(crate) fn is_socket(addr: &Multiaddr) -> bool {
    path(addr).is_some_and(|path| path == "/")
}

/// The origin of the site with this WebSocket, if browsers trust it.
pub(crate) fn origin(socket: &Multiaddr) -> Option<String> {
    let is_name = |name: &str| name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-.".contains(&byte));
    let mut parts = socket.iter();
    let host = match parts.next().filter(|_| is_socket(socket))? {
        Protocol::Dns(name) if is_name(&name) => name.into_owned(),
        Protocol::Ip4(ip) => ip.to_string(),
        Protocol::Ip6(ip) => format!("[{ip}]"),
        _ => return None,
    };
    match (parts.next()?, parts.next()? == Protocol::Tls) {
        (Protocol::Tcp(443), true) => Some(format!("https://{host}")),
        (Protocol::Tcp(port), true) => Some(format!("https://{host}:{port}")),
        (Protocol::Tcp(port), false) if host == "localhost" => Some(format!("http://{host}:{port}")),
        _ => None,
    }
}

/// Whether this leads over a relay's bridge.
pub(crate) fn is_bridge(addr: &Multiaddr) -> bool {
    path(addr).is_some_and(|path| path.starts_with(BRIDGE_PATH))
}

/// The bridge from the relay with this socket to a peer, which statements place at `hints`.
pub(crate) fn bridge(socket: &Multiaddr, peer: &PeerId, hints: &[Multiaddr]) -> Multiaddr {
    let hex = |addr: &Multiaddr| HEXLOWER_PERMISSIVE.encode(addr.as_ref());
    let parts: Vec<String> = std::iter::once(peer.to_string()).chain(hints.iter().map(hex)).collect();
    let mut addr = socket.clone();
    addr.pop();
    addr.with(Protocol::Ws(format!("{BRIDGE_PATH}{}", parts.join(".")).into()))
}

/// Where a browser wants a bridge to lead.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BridgeTarget {
    pub(crate) peer: PeerId,
    /// Binary, as in offers.
    pub(crate) hints: Vec<Vec<u8>>,
}

impl BridgeTarget {
    /// Reads the path of a request; none if it is not that of a bridge.
    #[must_use]
    pub fn of(path: &str) -> Option<Self> {
        let bytes = |hex: &str| {
            HEXLOWER_PERMISSIVE.decode(hex.as_bytes()).ok().filter(|it| it.len() <= ADDR_BYTES_MAX)
        };
        let mut parts = path.strip_prefix(BRIDGE_PATH)?.split('.');
        let peer = parts.next()?.parse().ok()?;
        Some(Self { peer, hints: parts.take(ADDRS_MAX).map(bytes).collect::<Option<_>>()? })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_socket_names_its_site() {
        for (socket, site) in [
            ("/dns/a.example/tcp/443/tls/ws", Some("https://a.example")),
            ("/ip6/2001:db8::1/tcp/8443/tls/ws", Some("https://[2001:db8::1]:8443")),
            ("/dns/localhost/tcp/8080/ws", Some("http://localhost:8080")),
            ("/dns/a.example/tcp/80/ws", None),
            ("/dns/b.example#.a.example/tcp/443/tls/ws", None),
            ("/dns/a.example/tcp/443", None),
        ] {
            assert_eq!(origin(&socket.parse().unwrap()).as_deref(), site, "{socket}");
        }
    }

    #[test]
    fn a_bridge_names_its_target() {
        let (socket, peer) = ("/dns/a.example/tcp/443/tls/ws".parse().unwrap(), PeerId::random());
        let hints: [Multiaddr; 2] =
            ["/ip4/192.0.2.1/udp/4/quic-v1", "/ip6/2001:db8::1/tcp/5"].map(|addr| addr.parse().unwrap());
        let addr = bridge(&socket, &peer, &hints);
        assert!(is_socket(&socket) && !is_bridge(&socket) && is_bridge(&addr) && !is_socket(&addr));
        let path = path(&addr).unwrap();
        assert_eq!(
            BridgeTarget::of(&path),
            Some(BridgeTarget { peer, hints: hints.map(|it| it.to_vec()).into() })
        );
        for bad in [
            "/",
            "/to/",
            "/to/x",
            &format!("{path}0"),
            &format!("{path}é0"),
            &format!("{path}{}", "0".repeat(200)),
        ] {
            assert_eq!(BridgeTarget::of(bad), None, "{bad}");
        }
    }
}
