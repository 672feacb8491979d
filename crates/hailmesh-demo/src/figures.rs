//! The figures of a demo.

use std::collections::BTreeMap;
use std::time::Duration;

use hdrhistogram::Histogram;
use serde::Serialize;

use super::city::City;
use super::meter::{Audience, Measurements};

/// The result of a demo, as `demo --json` prints it.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Report {
    /// Nodes.
    pub nodes: usize,
    /// Of those, drivers.
    pub drivers: usize,
    /// Of those, riders.
    pub riders: usize,
    /// Rides that became confirmed.
    pub rides_settled: u32,
    /// Rides that were completed.
    pub rides_completed: u32,
    /// Slots or people booked twice, according to the receipts of all nodes.
    pub double_bookings: usize,
    /// Time from the request to firm.
    pub settle_ms: Percentiles,
    /// Completed rides of which both sides hold a receipt that verifies.
    pub receipts_verified: usize,
    /// Receipts that do not verify.
    pub receipts_refused: u32,
    /// Cost and speed of gossip.
    pub gossip: Gossip,
    /// Duration of the demo, seconds.
    pub wall_s: f64,
}

/// Milliseconds.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize)]
pub struct Percentiles {
    /// Half are at most this.
    pub p50: f64,
    /// 95 of 100 are at most this.
    pub p95: f64,
    /// 99 of 100 are at most this.
    pub p99: f64,
}

/// Cost and speed of gossip.
#[derive(Debug, Clone, Default, PartialEq, Serialize)]
pub struct Gossip {
    /// Messages handed to nodes, all nodes together.
    pub messages: u64,
    /// Bytes that a node sends in a second, all traffic included.
    pub bytes_per_node_s: f64,
    /// Copies of a message that reach a node, the first included.
    pub copies: f64,
    /// Time from publishing until the marketplace of a listening node gets the message.
    pub delivery_ms: Delivery,
    /// Number of deliveries behind these times.
    pub deliveries: u64,
    /// Share of the listeners at the time of publishing that got the message within 5 s, 0
    /// to 1.
    pub heard_share: f64,
    /// Number of listeners of a topic, the mean over all deliveries.
    pub listeners: f64,
    /// Number of them that the author was connected with, likewise.
    pub peers: f64,
    /// Number of deliveries by the audience of their message.
    #[serde(skip)]
    pub audiences: BTreeMap<Audience, u64>,
}

/// Percentiles in milliseconds.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize)]
pub struct Delivery {
    /// A tenth.
    pub p10: f64,
    /// A quarter.
    pub p25: f64,
    /// Half.
    pub p50: f64,
    /// Three quarters.
    pub p75: f64,
    /// Nine tenths.
    pub p90: f64,
    /// 99 of a hundred.
    pub p99: f64,
}

impl Delivery {
    /// Builds it from a function that gives the milliseconds at a percentile.
    pub fn at(percentile: impl Fn(u8) -> f64) -> Self {
        let [p10, p25, p50, p75, p90, p99] = [10, 25, 50, 75, 90, 99].map(percentile);
        Self { p10, p25, p50, p75, p90, p99 }
    }
}

/// Times from 1 µs to 10 min with three digits.
pub(super) fn histogram() -> Histogram<u64> {
    Histogram::new_with_bounds(1, 600_000_000, 3).expect("sound bounds")
}

pub(super) fn ms(histogram: &Histogram<u64>, quantile: f64) -> f64 {
    #[expect(clippy::cast_precision_loss, reason = "at most ten minutes in µs")]
    let us = histogram.value_at_quantile(quantile) as f64;
    (us / 10.0).round() / 100.0
}

/// Times from the request to firm.
#[derive(Debug)]
pub(super) struct SettlementTimes(Histogram<u64>);

impl SettlementTimes {
    pub(super) fn new() -> Self {
        Self(histogram())
    }

    pub(super) fn add(&mut self, settle: Duration) {
        self.0.saturating_record(u64::try_from(settle.as_micros()).unwrap_or(u64::MAX));
    }

    pub(super) fn percentiles(&self) -> Percentiles {
        Percentiles { p50: ms(&self.0, 0.5), p95: ms(&self.0, 0.95), p99: ms(&self.0, 0.99) }
    }
}

/// The counters of the nodes.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Counters {
    messages: f64,
    bytes: f64,
    copies: f64,
    received: f64,
}

impl Counters {
    pub(super) fn read(city: &City) -> Self {
        city.nodes().fold(Self::default(), |sum, node| {
            let text = node.metrics_text();
            Self {
                messages: sum.messages + total(&text, "hailmesh_net_gossip_messages_total", ""),
                bytes: sum.bytes
                    + total(&text, "hailmesh_libp2p_bandwidth_bytes_total", "direction=\"Outbound\""),
                copies: sum.copies + total(&text, "hailmesh_net_gossip_copies_total", ""),
                received: sum.received + total(&text, "hailmesh_net_gossip_received_total", ""),
            }
        })
    }

    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "a count")]
    #[expect(clippy::cast_precision_loss, reason = "a number of nodes")]
    pub(super) fn since(self, before: Self, wall: Duration, nodes: usize, measured: Measurements) -> Gossip {
        let bytes = self.bytes - before.bytes;
        let per_node_s = bytes / nodes.max(1) as f64 / wall.as_secs_f64().max(0.001);
        Gossip {
            messages: (self.messages - before.messages).max(0.0) as u64,
            bytes_per_node_s: (per_node_s * 10.0).round() / 10.0,
            copies: (100.0 * (self.copies - before.copies) / (self.received - before.received).max(1.0))
                .round()
                / 100.0,
            delivery_ms: measured.delivery_ms,
            deliveries: measured.deliveries,
            heard_share: measured.heard_share,
            listeners: mean(&measured.audiences, |audience| audience.listeners),
            peers: mean(&measured.audiences, |audience| audience.peers),
            audiences: measured.audiences,
        }
    }
}

/// The mean of the counted values, with one decimal.
#[expect(clippy::cast_precision_loss, reason = "counts")]
fn mean(counts: &BTreeMap<Audience, u64>, value: impl Fn(&Audience) -> u32) -> f64 {
    let all: u64 = counts.values().sum();
    let sum: f64 = counts.iter().map(|(audience, count)| f64::from(value(audience)) * *count as f64).sum();
    (10.0 * sum / all.max(1) as f64).round() / 10.0
}

/// The sum of the samples of a metric whose labels contain `label`.
pub fn total(text: &str, name: &str, label: &str) -> f64 {
    text.lines()
        .filter(|line| line.starts_with(name) && line.contains(label))
        .filter(|line| line[name.len()..].starts_with([' ', '{']))
        .filter_map(|line| line.rsplit(' ').next()?.parse::<f64>().ok())
        .sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn samples_are_summed_by_label() {
        let text = "# TYPE a counter\na_total{d=\"In\"} 5\na_total{d=\"Out\"} 7\na_total{d=\"Out\",p=\"q\"} 1\na_total_more 9\nb_total 3\n";
        assert_eq!(total(text, "a_total", "d=\"Out\""), 8.0);
        assert_eq!(total(text, "b_total", ""), 3.0);
        assert_eq!(total(text, "c_total", ""), 0.0);
    }

    #[test]
    fn percentiles_are_of_the_whole() {
        let mut settling = SettlementTimes::new();
        (1..=100).for_each(|ms| settling.add(Duration::from_millis(ms)));
        let found = settling.percentiles();
        assert!((49.9..50.2).contains(&found.p50), "{found:?}");
        assert!((94.8..95.2).contains(&found.p95) && (98.8..99.2).contains(&found.p99), "{found:?}");
    }
}
