//! Relays that all name each other, and their phones.

use std::collections::BTreeSet;
use std::net::TcpListener;
use std::path::PathBuf;

use futures::future::join_all;
use hailmesh_net::{Multiaddr, peer_key};
use hailmesh_types::{Cell, GeoPoint, PeerKey, Resolution};
use hailmesh_wire::relays::RelayOrder;
use libp2p::multiaddr::Protocol;
use tempfile::TempDir;

use crate::city::{Person, Spec, eventually};

pub(super) struct Town {
    pub(super) folder: TempDir,
    /// None for a relay that is not running.
    pub(super) relays: Vec<Option<Person>>,
    pub(super) addrs: Vec<String>,
    /// Those of the relays that have run.
    pub(super) keys: Vec<PeerKey>,
    /// The ports of the relays that have not, so that no connection takes them.
    ports: Vec<TcpListener>,
    /// What all relays have in common.
    spec: Spec,
}

impl Town {
    /// Relays with room for so many phones. They also name `later` relays that do not run yet.
    pub(super) async fn start(count: usize, later: usize, places: u32) -> Self {
        Self::start_as(Spec::relay(), count, later, places).await
    }

    pub(super) async fn start_as(spec: Spec, count: usize, later: usize, places: u32) -> Self {
        let spec = spec.with(|settings| settings.network.relay_phones = Some(places));
        let ports: Vec<_> = (0..count + later).map(|_| TcpListener::bind("127.0.0.1:0").unwrap()).collect();
        let addr = |port: &TcpListener| format!("/ip4/127.0.0.1/tcp/{}", port.local_addr().unwrap().port());
        let (folder, addrs) = (tempfile::tempdir().unwrap(), ports.iter().map(addr).collect());
        let mut town = Self { folder, relays: Vec::new(), addrs, keys: Vec::new(), ports, spec };
        for _ in 0..count {
            town.add_relay().await;
        }
        for relay in town.relays.iter().flatten() {
            let knows_all =
                async || (relay.node.net().bootstrap_sockets().await.len() == count - 1).then_some(());
            eventually("all partners", knows_all).await;
        }
        town
    }

    pub(super) async fn add_relay(&mut self) {
        let own = &self.addrs[self.relays.len()];
        let spec = self.spec.clone().at_home(&self.home(self.relays.len())).with(|settings| {
            settings.network.listen = vec![own.clone()];
            settings.network.bootstrap = self.addrs.iter().filter(|other| *other != own).cloned().collect();
        });
        let spec = spec.with_network(|network| {
            // On loopback only a relay that names a WebSocket serves. No native node dials that address.
            network.external = vec!["/ip4/127.0.0.1/tcp/1/ws".parse().unwrap()];
            // The limit counts the memory of all nodes in this process.
            network.limits.memory_bytes = None;
            // A held port lets a dial wait.
            network.discovery.dials = 32;
            network.discovery.redial_max = network.discovery.redial_min;
        });
        self.ports.remove(0);
        let relay = spec.start().await;
        self.keys.push(relay.node.net().local_peer());
        self.relays.push(Some(relay));
    }

    pub(super) async fn kill(&mut self, relay: usize) {
        self.relays[relay].take().unwrap().kill().await;
    }

    /// A whole node without a port, which is given one relay.
    pub(super) async fn phone(&self, spec: Spec, relay: usize) -> Person {
        let spec = spec.with(|settings| {
            settings.network.listen.clear();
            settings.network.bootstrap = vec![self.addrs[relay].clone()];
        });
        spec.with_network(|network| network.limits.memory_bytes = None).start().await
    }

    /// The numbers of the two running relays that come first for a cell.
    pub(super) fn relays_for(&self, cell: Cell) -> [usize; 2] {
        let mut numbers: Vec<usize> =
            (0..self.keys.len()).filter(|number| self.relays[*number].is_some()).collect();
        numbers.sort_by_key(|number| RelayOrder::of_area(cell).rank(&self.keys[*number]));
        [numbers[0], numbers[1]]
    }

    pub(super) fn shares_no_relay(&self, one: Cell, other: Cell) -> bool {
        !self.relays_for(one).iter().any(|relay| self.relays_for(other).contains(relay))
    }

    /// The numbers of the relays that a node names to others.
    pub(super) fn relays_of(&self, net: &hailmesh_net::Handle) -> BTreeSet<usize> {
        let relay = |addr: &Multiaddr| {
            let key = addr
                .iter()
                .find_map(|part| if let Protocol::P2p(peer) = part { peer_key(&peer) } else { None });
            self.keys.iter().position(|other| Some(*other) == key)
        };
        net.relayed().iter().filter_map(relay).collect()
    }

    pub(super) async fn until_at_home(&self, net: &hailmesh_net::Handle, cell: Cell) {
        let own = BTreeSet::from(self.relays_for(cell));
        eventually("the relays of its area", async || (self.relays_of(net) == own).then_some(())).await;
    }

    pub(super) fn letters(&self) -> Vec<usize> {
        let count = |relay| std::fs::read_dir(self.home(relay).join("mail")).map_or(0, Iterator::count);
        (0..self.keys.len()).map(count).collect()
    }

    pub(super) fn reservations(&self) -> Vec<f64> {
        self.relays.iter().flatten().map(|relay| metric(relay, "hailmesh_net_relay_peers", "")).collect()
    }

    pub(super) async fn stop(self) {
        join_all(self.relays.into_iter().flatten().map(Person::stop)).await;
    }

    fn home(&self, relay: usize) -> PathBuf {
        self.folder.path().join(format!("relay-{relay}"))
    }
}

/// The sum of the samples of a metric whose line has this label.
pub(super) fn metric(node: &Person, name: &str, label: &str) -> f64 {
    let text = node.node.metrics_text();
    let lines =
        text.lines().filter(|line| line.split([' ', '{']).next() == Some(name) && line.contains(label));
    lines.filter_map(|line| line.rsplit(' ').next()?.parse::<f64>().ok()).sum()
}

/// The cell of a village. Villages are over 20 km apart.
pub(super) fn village(number: usize) -> Cell {
    let place = GeoPoint::from_degrees(10.0 + 0.25 * (number / 40) as f64, 0.25 * (number % 40) as f64);
    Cell::at(place.unwrap(), Resolution::RIDER)
}

pub(super) fn middle(cell: Cell) -> String {
    format!("{},{}", cell.centre().lat(), cell.centre().lon())
}

pub(super) fn rider_at(cell: Cell) -> Spec {
    Spec::rider().with(|settings| settings.rider.at = Some(middle(cell)))
}
