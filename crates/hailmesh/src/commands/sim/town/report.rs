//! The figures of a run.

use std::collections::BTreeSet;
use std::time::Duration;

use serde::Serialize;

use super::super::rounded;
use super::restart::Restart;
use super::riders::Outcome;
use super::usage::Cost;
use crate::exit::Failure;
use crate::output::Output;

/// The output of `sim live SCENARIO --json`.
#[derive(Debug, Serialize)]
pub(super) struct Report {
    pub(super) cars: usize,
    pub(super) relays: u8,
    #[serde(flatten)]
    pub(super) rides: Rides,
    pub(super) connections_per_phone: Option<f64>,
    /// Share of a topic's listeners that got a message by gossip within 5 s.
    pub(super) heard_share: f64,
    pub(super) idle: Cost,
    pub(super) busy: Cost,
    pub(super) limits_reached: BTreeSet<String>,
    pub(super) relay_limits_reached: BTreeSet<String>,
    /// Those of each relay at the end.
    pub(super) relay_reservations: Vec<f64>,
    pub(super) relay_refusals: f64,
    pub(super) restart: Option<Restart>,
}

#[derive(Debug, Serialize)]
pub(super) struct Rides {
    riders: usize,
    agreed: usize,
    completed: usize,
    start_to_offer_s: Option<Times>,
    offer_to_agreement_s: Option<Times>,
    start_to_agreement_s: Option<Times>,
    order_to_agreement_s: Option<Times>,
    nearest_known_share: Option<f64>,
    failed_exchanges: f64,
    circuits_max: Option<usize>,
    simulated: Option<Comparison>,
    /// One for each agreed ride, in the order of the riders.
    agreements: Vec<AgreedRide>,
}

#[derive(Debug, Serialize)]
struct AgreedRide {
    rider: usize,
    start_to_agreement_s: f64,
    cars_asked: u32,
    distance_m: Option<f64>,
    simulated_distance_m: Option<f64>,
}

#[derive(Debug, Clone, Copy, Serialize)]
struct Times {
    p50: f64,
    max: f64,
}

/// The mean straight distance of the cars of those riders who got one in both runs.
#[derive(Debug, Serialize)]
struct Comparison {
    served: usize,
    distance_m: Option<f64>,
    real_distance_m: Option<f64>,
    ratio: Option<f64>,
}

impl Rides {
    pub(super) fn of(riders: &[Outcome], simulated_m: Option<&[Option<f64>]>) -> Self {
        let agreements = || riders.iter().flat_map(|rider| &rider.agreement);
        let after_offer =
            |rider: &Outcome| Some(rider.agreement.as_ref()?.after.saturating_sub(rider.first_offer?));
        let knew = riders.iter().flat_map(|rider| &rider.knew_nearest);
        let agreed_ride = |rider: &Outcome| {
            let agreement = rider.agreement.as_ref()?;
            Some(AgreedRide {
                rider: rider.number,
                start_to_agreement_s: rounded(agreement.after.as_secs_f64(), 2),
                cars_asked: agreement.cars_asked,
                distance_m: agreement.distance_m.map(f64::round),
                simulated_distance_m: simulated_m.and_then(|all| *all.get(rider.number)?).map(f64::round),
            })
        };
        let mut agreed_rides: Vec<_> = riders.iter().filter_map(agreed_ride).collect();
        agreed_rides.sort_by_key(|ride| ride.rider);
        Self {
            agreements: agreed_rides,
            riders: riders.len(),
            agreed: agreements().count(),
            completed: riders.iter().filter(|rider| rider.is_completed).count(),
            start_to_offer_s: Times::of(riders.iter().filter_map(|rider| rider.first_offer)),
            offer_to_agreement_s: Times::of(riders.iter().filter_map(after_offer)),
            start_to_agreement_s: Times::of(agreements().map(|agreement| agreement.after)),
            order_to_agreement_s: Times::of(agreements().map(|agreement| agreement.after_order)),
            nearest_known_share: mean(knew.map(|knew| f64::from(*knew)).collect(), 3),
            failed_exchanges: riders.iter().map(|rider| rider.failed_exchanges).sum(),
            circuits_max: agreements().map(|agreement| agreement.circuits).max(),
            simulated: simulated_m.map(|simulated_m| Comparison::of(riders, simulated_m)),
        }
    }
}

impl Times {
    fn of(times: impl Iterator<Item = Duration>) -> Option<Self> {
        let mut seconds: Vec<f64> = times.map(|time| rounded(time.as_secs_f64(), 2)).collect();
        seconds.sort_by(f64::total_cmp);
        Some(Self { max: *seconds.last()?, p50: seconds[seconds.len() / 2] })
    }
}

impl Comparison {
    fn of(riders: &[Outcome], simulated_m: &[Option<f64>]) -> Self {
        let pair =
            |rider: &Outcome| rider.agreement.as_ref()?.distance_m.zip(*simulated_m.get(rider.number)?);
        let (real, simulated) = riders.iter().filter_map(pair).unzip();
        let real_distance_m = mean(real, 0);
        let distance_m = mean(simulated, 0);
        let ratio = real_distance_m.zip(distance_m).map(|(real, simulated)| rounded(real / simulated, 2));
        let ratio = ratio.filter(|ratio| ratio.is_finite());
        Self { served: simulated_m.iter().flatten().count(), distance_m, real_distance_m, ratio }
    }
}

fn mean(values: Vec<f64>, decimals: i32) -> Option<f64> {
    (!values.is_empty()).then(|| rounded(values.iter().sum::<f64>() / values.len() as f64, decimals))
}

/// The name of a figure, and its value if the run has one.
type Row = (&'static str, Option<String>);

impl Report {
    pub(super) fn print(&self, out: Output) -> Result<(), Failure> {
        let rows = self
            .ride_rows()
            .into_iter()
            .chain(self.network_rows())
            .chain(self.restart.iter().flat_map(restart_rows));
        out.table(
            &["figure", "value"],
            rows.filter_map(|(name, value)| Some(vec![name.to_owned(), value?])).collect(),
        )
    }

    fn ride_rows(&self) -> Vec<Row> {
        let rides = &self.rides;
        let times = |times: Times| format!("median {} s, at most {} s", times.p50, times.max);
        let distances = |comparison: &Comparison| {
            Some(format!(
                "{} m real, {} m simulated, ratio {}",
                comparison.real_distance_m?, comparison.distance_m?, comparison.ratio?
            ))
        };
        vec![
            ("cars, riders, relays", Some(format!("{}, {}, {}", self.cars, rides.riders, self.relays))),
            ("rides", Some(format!("{} agreed, {} completed", rides.agreed, rides.completed))),
            ("… in the simulator", rides.simulated.as_ref().map(|it| format!("{} picked up", it.served))),
            ("distance of the car", rides.simulated.as_ref().and_then(distances)),
            ("start to first offer", rides.start_to_offer_s.map(times)),
            ("first offer to agreement", rides.offer_to_agreement_s.map(times)),
            ("start to agreement", rides.start_to_agreement_s.map(times)),
            ("order to agreement", rides.order_to_agreement_s.map(times)),
            ("nearest five cars known after 5 s", rides.nearest_known_share.map(percent)),
            ("riders' exchanges without an answer", Some(rides.failed_exchanges.to_string())),
            ("most circuits 15 s after an agreement", rides.circuits_max.map(|most| most.to_string())),
        ]
    }

    fn network_rows(&self) -> Vec<Row> {
        let cost = |figure: fn(&Cost) -> Option<f64>| {
            Some(format!("{} idle, {} with riders", figure(&self.idle)?, figure(&self.busy)?))
        };
        let list = |limits: &BTreeSet<String>| {
            if limits.is_empty() {
                "none".to_owned()
            } else {
                Vec::from_iter(limits.iter().cloned()).join(", ")
            }
        };
        vec![
            ("connections for each phone", self.connections_per_phone.map(|count| count.to_string())),
            ("listeners that heard a message", Some(percent(self.heard_share))),
            ("car: processor, ms/s", cost(|cost| cost.car_cpu_ms_per_s)),
            ("car: traffic, B/s", cost(|cost| Some(cost.car_bytes_per_s))),
            ("car: most peers", cost(|cost| Some(cost.car_peers_max))),
            ("relay: processor, ms/s", cost(|cost| cost.relay_cpu_ms_per_s)),
            ("relay: traffic, B/s", cost(|cost| cost.relay_bytes_per_s)),
            ("relay: memory, MiB", cost(|cost| cost.relay_rss_mib)),
            (
                "reservations of each relay",
                (self.relays > 0)
                    .then(|| Vec::from_iter(self.relay_reservations.iter().map(f64::to_string)).join(", ")),
            ),
            ("relay: topics", cost(|cost| cost.relay_topics)),
            ("limits reached", Some(list(&self.limits_reached))),
            ("… by relays", (self.relays > 0).then(|| list(&self.relay_limits_reached))),
            ("refused or dropped by relays", (self.relays > 0).then(|| self.relay_refusals.to_string())),
        ]
    }
}

fn restart_rows(restart: &Restart) -> [Row; 3] {
    let reachable =
        restart.reachable_after_s.map_or("not after a minute".to_owned(), |s| format!("from {s} s on"));
    [
        ("restart: 95 % reachable", Some(reachable)),
        ("restart: connections for each phone", restart.connections_per_phone.map(|count| count.to_string())),
        (
            "phones that a revocation reached",
            Some(format!("{} of {}", restart.revocation_reached, restart.phones)),
        ),
    ]
}

fn percent(share: f64) -> String {
    format!("{:.1} %", share * 100.0)
}
