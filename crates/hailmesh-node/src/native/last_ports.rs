//! The ports of the last run, which a node takes again so that its peers find it (P15.16).

use hailmesh_net::Multiaddr;

use super::home::{Home, read_small, write_small};

const PORTS_FILE: &str = "ports";

impl Home {
    /// The addresses to listen on, with the last port in place of each port 0.
    pub(crate) fn with_last_ports(&self, listen: &[Multiaddr]) -> Vec<Multiaddr> {
        let bytes = read_small(&self.dir().join(PORTS_FILE)).ok().flatten().unwrap_or_default();
        let last: Vec<Multiaddr> =
            String::from_utf8_lossy(&bytes).lines().filter_map(|line| line.parse().ok()).collect();
        with_ports_of(listen, &last)
    }

    /// Stores the ports that the addresses of `listen` have got. A node runs without the file, too.
    pub(crate) fn set_last_ports(&self, listen: &[Multiaddr], listeners: &[Multiaddr]) {
        let bound = with_ports_of(listen, listeners);
        if bound == self.with_last_ports(listen) {
            return;
        }
        let text: String = bound.iter().map(|addr| addr.to_string() + "\n").collect();
        if let Err(error) = write_small(&self.dir().join(PORTS_FILE), text.as_bytes()) {
            tracing::warn!(%error, "storing the ports failed");
        }
    }
}

fn with_ports_of(listen: &[Multiaddr], bound: &[Multiaddr]) -> Vec<Multiaddr> {
    let with_port = |wanted: &Multiaddr, bound: &Multiaddr| {
        let text = wanted.to_string();
        let ["", _, host, _, "0", ..] = text.split('/').collect::<Vec<_>>()[..] else { return None };
        let is_on_host = matches!(host, "0.0.0.0" | "::") || wanted.iter().next() == bound.iter().next();
        let fits = is_on_host && wanted.protocol_stack().eq(bound.protocol_stack());
        wanted.replace(1, |_| bound.iter().nth(1)).filter(|_| fits)
    };
    listen
        .iter()
        .map(|wanted| {
            bound.iter().find_map(|bound| with_port(wanted, bound)).unwrap_or_else(|| wanted.clone())
        })
        .collect()
}
