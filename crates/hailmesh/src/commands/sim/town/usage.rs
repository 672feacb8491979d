//! What the nodes and relays of a run have used.

use std::collections::BTreeSet;

use hailmesh_demo::figures::total;
use serde::Serialize;
use tokio::time::Instant;

use super::super::{machine, rounded};
use super::cars::Fleet;
use super::network::Network;
use crate::exit::Failure;

const BYTES_METRIC: &str = "hailmesh_libp2p_bandwidth_bytes_total";

/// The counters at one moment.
pub(super) struct Usage {
    at: Instant,
    /// Processor time of this process before and after the reading, whose own cost must not count.
    cpu_ms: [Option<f64>; 2],
    cars: f64,
    car_bytes: f64,
    car_peers_max: f64,
    relays: Vec<RelayUsage>,
    pub(super) limits_reached: BTreeSet<String>,
}

struct RelayUsage {
    cpu_ms: Option<f64>,
    rss_mib: Option<f64>,
    metrics: String,
}

/// The cost of a period. Bytes are those of both directions, without the headers of the transport.
#[derive(Debug, Serialize)]
pub(super) struct Cost {
    /// Processor time of all cars, riders and slow links, divided by the number of cars.
    pub(super) car_cpu_ms_per_s: Option<f64>,
    pub(super) car_bytes_per_s: f64,
    pub(super) car_peers_max: f64,
    /// This and the following figures are the highest of any relay.
    pub(super) relay_cpu_ms_per_s: Option<f64>,
    pub(super) relay_bytes_per_s: Option<f64>,
    pub(super) relay_rss_mib: Option<f64>,
    pub(super) relay_topics: Option<f64>,
}

impl Usage {
    pub(super) async fn read(network: &Network, fleet: &Fleet) -> Result<Self, Failure> {
        let at = Instant::now();
        let cpu_before_ms = machine::cpu_ms(std::process::id());
        let mut relays = Vec::new();
        for relay in network.relays.lock().await.iter_mut() {
            let id = relay.process_id();
            relays.push(RelayUsage {
                cpu_ms: machine::cpu_ms(id),
                rss_mib: machine::rss_mib_of(id),
                metrics: relay.metrics().await?,
            });
        }
        let cars: Vec<String> = fleet.cars.iter().map(|car| car.member.node.metrics_text()).collect();
        Ok(Self {
            at,
            cars: cars.len() as f64,
            car_bytes: cars.iter().map(|car| total(car, BYTES_METRIC, "")).sum(),
            car_peers_max: cars.iter().map(|car| total(car, "hailmesh_net_peers", "")).fold(0.0, f64::max),
            limits_reached: limits_in(relays.iter().map(|relay| &relay.metrics).chain(&cars)),
            relays,
            cpu_ms: [cpu_before_ms, machine::cpu_ms(std::process::id())],
        })
    }

    pub(super) fn relay_limits_reached(&self) -> BTreeSet<String> {
        limits_in(self.relays.iter().map(|relay| &relay.metrics))
    }

    pub(super) fn relay_reservations(&self) -> Vec<f64> {
        self.relays.iter().map(|relay| total(&relay.metrics, "hailmesh_net_relay_peers", "")).collect()
    }

    /// What the relays' alerts count: refused requests and dropped gossip.
    pub(super) fn relay_refusals(&self) -> f64 {
        let names = ["hailmesh_net_relay_refused_total", "hailmesh_net_gossip_dropped_total"];
        self.relays
            .iter()
            .flat_map(|relay| names.map(|name| total(&relay.metrics, name, "")))
            .fold(0.0, |sum, more| sum + more)
    }

    pub(super) fn cost_since(&self, before: &Self) -> Cost {
        let seconds = (self.at - before.at).as_secs_f64();
        let of_relays = |figure: &dyn Fn(&RelayUsage, &RelayUsage) -> Option<f64>| {
            let figures = self.relays.iter().zip(&before.relays).filter_map(|(now, then)| figure(now, then));
            figures.reduce(f64::max).map(|most| rounded(most, 1))
        };
        let bytes = |relay: &RelayUsage| total(&relay.metrics, BYTES_METRIC, "");
        let cpu_ms = self.cpu_ms[0].zip(before.cpu_ms[1]).map(|(now, then)| now - then);
        Cost {
            car_cpu_ms_per_s: cpu_ms.map(|ms| rounded(ms / seconds / self.cars, 2)),
            car_bytes_per_s: rounded((self.car_bytes - before.car_bytes) / seconds / self.cars, 0),
            car_peers_max: self.car_peers_max,
            relay_cpu_ms_per_s: of_relays(&|now, then| Some((now.cpu_ms? - then.cpu_ms?) / seconds)),
            relay_bytes_per_s: of_relays(&|now, then| Some((bytes(now) - bytes(then)) / seconds)),
            relay_rss_mib: of_relays(&|now, _| now.rss_mib),
            relay_topics: of_relays(&|now, _| Some(total(&now.metrics, "hailmesh_net_topics", ""))),
        }
    }

    /// The connections that the relays have taken since their start, failed handshakes included.
    pub(super) fn connections_per_phone(&self, phones: usize) -> Option<f64> {
        let taken = |relay: &RelayUsage| {
            total(&relay.metrics, "hailmesh_libp2p_swarm_connections_incoming_total", "")
        };
        let all = self.relays.iter().map(taken).reduce(|sum, more| sum + more)?;
        Some(rounded(all / phones as f64, 2))
    }
}

/// The limits that the nodes with these metrics have reached.
fn limits_in<'m>(metrics: impl Iterator<Item = &'m String>) -> BTreeSet<String> {
    let lines = metrics.flat_map(|metrics| metrics.lines());
    let limits =
        lines.filter(|line| line.starts_with("hailmesh_net_limit_reached_total{") && !line.ends_with(" 0"));
    limits.filter_map(|line| line.split('"').nth(1)).map(str::to_owned).collect()
}
