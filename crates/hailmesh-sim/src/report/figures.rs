//! The figures of one run.

use hailmesh_types::{Amount, Tariff};
use serde::{Deserialize, Serialize};

use crate::outcome::{RideOutcome, RunOutcome, Traffic};

/// One run in figures: an entry of `runs` in what `hailmesh sim run --json` prints.
///
/// A mean of nothing is none (`null`), never 0: a run without passengers must not look
/// good. A dispatcher says nothing and sees everything: its messages are 0, its view is 1.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Figures {
    /// The matching policy, as on the command line.
    pub policy: String,
    /// The number of cars.
    pub fleet: u32,
    /// Seed of the run.
    pub seed: u64,
    /// Requests that were picked up.
    pub served: u64,
    /// The share of all requests that were picked up, 0 to 1.
    pub served_share: Option<f64>,
    /// The wait from request to pickup, seconds.
    pub wait_s: Wait,
    /// Drive to the pickup, seconds.
    pub pickup_s: Pickup,
    /// Of all kilometres driven, those without a passenger, 0 to 1.
    pub empty_km_share: Option<f64>,
    /// Fares for each car and hour of the run, in the currency of the tariff. A ride
    /// counts in full once its passenger is picked up, as in `served`, even if it ends after the run.
    #[serde(default)]
    pub earnings_per_h: Option<f64>,
    /// People bound to two live agreements at once.
    pub double_bookings: u64,
    /// REQUESTs sent for each ride.
    pub handshakes_per_ride: Option<f64>,
    /// REQUESTs refused because the driver was engaged or gone, or by its rule, for each ride.
    pub conflicts_per_ride: Option<f64>,
    /// How often a rider got another car before the pickup, for each ride.
    #[serde(default)]
    pub changes_per_ride: Option<f64>,
    /// Share of riders who were picked up more than 30 s later than they were first told, 0 to 1.
    #[serde(default)]
    pub late_share: Option<f64>,
    /// Messages between nodes for each ride: every copy of gossip, every frame.
    pub messages_per_ride: Option<f64>,
    /// Bytes of the messages between nodes for each ride.
    pub bytes_per_ride: Option<f64>,
    /// Bytes a node sends in a second.
    pub bytes_per_node_s: Option<f64>,
    /// Share of the live offers on its topics that a node knew, 0 to 1.
    pub view_share: Option<f64>,
    /// The delay from the publication of an offer to a node that listens.
    #[serde(default)]
    pub delivery_ms: Delivery,
    /// Simulated events.
    pub events: u64,
    /// Time the run took on the machine, seconds.
    pub wall_s: f64,
    /// Hash over everything that happened, hexadecimal.
    pub trace_hash: String,
}

/// Waits from request to pickup without boarding, seconds.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
pub struct Wait {
    /// Mean wait of the served requests, seconds.
    pub mean: Option<f64>,
    /// Median wait of the served requests, seconds.
    pub p50: Option<f64>,
    /// 95th percentile of the wait of the served requests, seconds.
    pub p95: Option<f64>,
    /// Mean wait over all requests, a lost one counted as waiting for the whole patience.
    pub all_mean: Option<f64>,
}

/// How long gossip takes, milliseconds; none for a dispatcher.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
pub struct Delivery {
    /// Median gossip delay, milliseconds.
    pub p50: Option<f64>,
    /// 99th percentile of the gossip delay, milliseconds.
    pub p99: Option<f64>,
}

/// Drive to the pickup, seconds.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
pub struct Pickup {
    /// Mean drive to the pickup of the served requests, seconds.
    pub mean: Option<f64>,
}

/// A figure by its name.
type Metric = (&'static str, fn(&Figures) -> Option<f64>);

/// All figures that can be named in an assertion, in the order of the document.
pub const METRICS: [Metric; 23] = [
    ("served", |run| Some(count(run.served))),
    ("served_share", |run| run.served_share),
    ("wait_s.mean", |run| run.wait_s.mean),
    ("wait_s.p50", |run| run.wait_s.p50),
    ("wait_s.p95", |run| run.wait_s.p95),
    ("wait_s.all_mean", |run| run.wait_s.all_mean),
    ("pickup_s.mean", |run| run.pickup_s.mean),
    ("empty_km_share", |run| run.empty_km_share),
    ("earnings_per_h", |run| run.earnings_per_h),
    ("double_bookings", |run| Some(count(run.double_bookings))),
    ("handshakes_per_ride", |run| run.handshakes_per_ride),
    ("conflicts_per_ride", |run| run.conflicts_per_ride),
    ("changes_per_ride", |run| run.changes_per_ride),
    ("late_share", |run| run.late_share),
    ("messages_per_ride", |run| run.messages_per_ride),
    ("bytes_per_ride", |run| run.bytes_per_ride),
    ("bytes_per_node_s", |run| run.bytes_per_node_s),
    ("view_share", |run| run.view_share),
    ("delivery_ms.p50", |run| run.delivery_ms.p50),
    ("delivery_ms.p99", |run| run.delivery_ms.p99),
    ("events", |run| Some(count(run.events))),
    ("wall_s", |run| Some(run.wall_s)),
    ("fleet", |run| Some(f64::from(run.fleet))),
];

/// The names of [`METRICS`], with commas.
#[must_use]
pub fn metric_names() -> String {
    METRICS.map(|(name, _)| name).join(", ")
}

impl Figures {
    /// The figures of a run that took `wall_s` seconds on the machine. Earnings are by the default tariff;
    /// [`crate::Report::figures`] has those of the receipts.
    #[must_use]
    pub fn of(run: &RunOutcome, wall_s: f64) -> Self {
        let fares: u64 = run.rides.iter().filter_map(RideOutcome::fare).map(Amount::minor).sum();
        Self::with_earnings(run, wall_s, count(fares) / count(Tariff::default().currency.unit()))
    }

    pub(crate) fn with_earnings(run: &RunOutcome, wall_s: f64, earned: f64) -> Self {
        let mut waits: Vec<u64> = run.rides.iter().filter_map(RideOutcome::wait_ms).collect();
        waits.sort_unstable();
        let pickups: Vec<u64> = run
            .rides
            .iter()
            .filter(|ride| ride.picked_up_ms.is_some())
            .map(|ride| ride.pickup_ms.into())
            .collect();
        let served = waits.len() as u64;
        let lost = run.rides.len() as u64 - served;
        let waited: u64 = waits.iter().sum();
        let late = run.rides.iter().filter(|ride| ride.is_late()).count();
        let changes: u64 = run.rides.iter().map(|ride| u64::from(ride.changes)).sum();
        let all = waited.saturating_add(lost.saturating_mul(run.patience_ms));
        let seconds = |ms: Option<f64>| ms.map(|ms| rounded(ms / 1_000.0, 3));
        let quantile = |share: f64| seconds(quantile(&waits, share).map(count));
        let said = run.traffic.unwrap_or_default();
        let is_silent = run.traffic.is_none();
        let per_ride = |n: u64| if is_silent { Some(0.0) } else { ratio(count(n), count(served), 3) };
        let Traffic { double_bookings, handshakes, conflicts, messages, bytes, node_s, view_share, .. } =
            said;
        Self {
            policy: run.policy.to_string(),
            fleet: run.fleet,
            seed: run.seed,
            served,
            served_share: ratio(count(served), run.rides.len() as f64, 6),
            wait_s: Wait {
                mean: seconds(mean(&waits)),
                p50: quantile(0.5),
                p95: quantile(0.95),
                all_mean: ratio(count(all), run.rides.len() as f64 * 1_000.0, 3),
            },
            pickup_s: Pickup { mean: seconds(mean(&pickups)) },
            empty_km_share: ratio(count(run.empty_m), count(run.empty_m.saturating_add(run.full_m)), 6),
            earnings_per_h: ratio(earned, f64::from(run.fleet) * count(run.run_ms) / 3_600_000.0, 2),
            double_bookings,
            handshakes_per_ride: per_ride(handshakes),
            conflicts_per_ride: per_ride(conflicts),
            changes_per_ride: ratio(count(changes), count(served), 3),
            late_share: ratio(count(late as u64), count(served), 6),
            messages_per_ride: per_ride(messages),
            bytes_per_ride: per_ride(bytes),
            bytes_per_node_s: if is_silent { Some(0.0) } else { ratio(count(bytes), node_s, 3) },
            view_share: Some(if is_silent { 1.0 } else { rounded(view_share, 6) }),
            delivery_ms: Delivery {
                p50: run.traffic.map(|said| said.delivery_p50_ms.into()),
                p99: run.traffic.map(|said| said.delivery_p99_ms.into()),
            },
            events: run.events,
            wall_s: rounded(wall_s, 3),
            trace_hash: data_encoding::HEXLOWER.encode(&run.trace_hash),
        }
    }

    /// A figure by its name: none when there is no figure of this name, and none inside
    /// when the run has no value for it.
    #[must_use]
    pub fn metric(&self, name: &str) -> Option<Option<f64>> {
        METRICS.iter().find(|(known, _)| *known == name).map(|(_, read)| read(self))
    }
}

/// A count as a number; exact below 2^53, which no run reaches.
pub(super) fn count(n: u64) -> f64 {
    n as f64
}

/// A number with so many decimals.
pub(super) fn rounded(value: f64, decimals: i32) -> f64 {
    let unit = 10_f64.powi(decimals);
    (value * unit).round() / unit
}

pub(super) fn ratio(part: f64, whole: f64, decimals: i32) -> Option<f64> {
    (whole > 0.0).then(|| rounded(part / whole, decimals))
}

fn mean(values: &[u64]) -> Option<f64> {
    ratio(count(values.iter().sum()), values.len() as f64, 6)
}

/// The least value that this share of sorted values does not exceed (nearest rank).
fn quantile(sorted: &[u64], share: f64) -> Option<u64> {
    let rank = (sorted.len() as f64 * share).ceil().max(1.0) as usize;
    sorted.get(rank - 1).copied()
}

#[cfg(test)]
mod tests {
    use super::super::sample::run;
    use super::*;

    #[test]
    fn figures_of_a_small_run() {
        let run = run("p2p", 10, 3, &[Some(60), Some(120), Some(180), None]);
        let figures = Figures::of(&run, 1.23456);
        assert_eq!((figures.served, figures.served_share), (3, Some(0.75)));
        let wait = Wait {
            mean: Some(120.0),
            p50: Some(120.0),
            p95: Some(180.0),
            all_mean: Some((360.0 + 600.0) / 4.0),
        };
        assert_eq!(figures.wait_s, wait);
        assert_eq!(figures.pickup_s.mean, Some(30.0));
        assert_eq!(figures.empty_km_share, Some(0.25));
        // 2.50 for the ride, 1.80 for 1.5 km and 1.50 for 5 min, three times, by 10 cars in half an hour.
        assert_eq!(figures.earnings_per_h, Some(3.48));
        assert_eq!((figures.handshakes_per_ride, figures.conflicts_per_ride), (Some(2.0), Some(0.667)));
        assert_eq!((figures.bytes_per_node_s, figures.view_share), (Some(80.0), Some(0.9)));
        assert_eq!(figures.wall_s, 1.235);
        assert_eq!(figures.trace_hash, "ab".repeat(32));
    }

    #[test]
    fn a_run_without_passengers_has_no_mean_wait() {
        let figures = Figures::of(&run("p2p", 10, 0, &[None, None]), 0.0);
        assert_eq!(figures.wait_s, Wait { all_mean: Some(600.0), ..Wait::default() });
        assert_eq!((figures.served_share, figures.handshakes_per_ride), (Some(0.0), None));
        let json = serde_json::to_value(&figures).unwrap();
        assert!(json["wait_s"]["mean"].is_null() && json["wait_s"]["all_mean"] == 600.0, "{json}");
    }

    #[test]
    fn a_dispatcher_has_no_traffic_and_a_full_view() {
        let figures = Figures::of(&run("batched:5", 10, 0, &[Some(1)]), 0.0);
        assert_eq!((figures.messages_per_ride, figures.view_share), (Some(0.0), Some(1.0)));
    }

    #[test]
    fn the_document_has_the_fields_of_the_contract_and_metrics_name_its_numbers() {
        let figures = Figures::of(&run("p2p", 10, 0, &[Some(1)]), 0.0);
        let json = serde_json::to_value(&figures).unwrap();
        for (name, read) in METRICS {
            let found = name.split('.').fold(&json, |value, key| &value[key]);
            assert_eq!(found.as_f64(), read(&figures), "{name}");
        }
        let fields = "policy fleet seed served served_share wait_s pickup_s empty_km_share earnings_per_h double_bookings \
            handshakes_per_ride conflicts_per_ride changes_per_ride late_share messages_per_ride bytes_per_ride \
            bytes_per_node_s view_share events wall_s trace_hash";
        for field in fields.split_whitespace() {
            assert!(json.get(field).is_some(), "{field}");
        }
    }

    #[test]
    fn quantiles_are_by_nearest_rank() {
        let values: Vec<u64> = (1..=100).collect();
        assert_eq!((quantile(&values, 0.5), quantile(&values, 0.95)), (Some(50), Some(95)));
        assert_eq!((quantile(&[9], 0.5), quantile(&[], 0.5)), (Some(9), None));
    }
}
