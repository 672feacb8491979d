//! What came of a run: facts, from which reports are made.

use hailmesh_types::{Amount, Duration, Tariff};

use crate::policy::Policy;
use crate::roads::Junction;

/// What a promise is late by before it counts as broken, milliseconds.
const LATE_THRESHOLD_MS: u64 = 30_000;

/// One request and what became of it. Times are milliseconds of simulated time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RideOutcome {
    /// Row of the request in the scenario.
    pub request: u32,
    /// When the request was made, milliseconds.
    pub requested_ms: u64,
    /// The car that served the request, by its index in the fleet.
    pub vehicle: Option<u32>,
    /// When a car was sent (a dispatcher) or both sides were firm (nodes).
    pub matched_ms: Option<u64>,
    /// How often the rider got another car before the pickup.
    pub changes: u32,
    /// When the first car was to be at the pickup: as its driver said when both sides were firm, or as a
    /// dispatcher knew when it sent the car.
    pub promised_ms: Option<u64>,
    /// When the car was at the pickup; none: the request was lost.
    pub picked_up_ms: Option<u64>,
    /// When the rider was at the destination; none: not before the end of the run.
    pub dropped_ms: Option<u64>,
    /// Where the car set out for the pickup.
    pub set_out: Option<Junction>,
    /// The junction of the pickup.
    pub from: Junction,
    /// The junction of the destination.
    pub to: Junction,
    /// Road from where the car set out to the pickup, metres.
    pub pickup_m: u32,
    /// Drive from where the car set out to the pickup.
    pub pickup_ms: u32,
    /// Road from the pickup to the destination, metres.
    pub trip_m: u32,
    /// Drive from the pickup to the destination, milliseconds.
    pub trip_ms: u32,
}

impl RideOutcome {
    /// Whether the car came more than half a minute later than the rider was first told.
    #[must_use]
    pub fn is_late(&self) -> bool {
        let late = self.picked_up_ms.zip(self.promised_ms);
        late.is_some_and(|(came, promised)| came > promised + LATE_THRESHOLD_MS)
    }

    /// The trip's fare by the default tariff, if there was a pickup. [`crate::Report::fare`] is what the rider paid.
    #[must_use]
    pub fn fare(&self) -> Option<Amount> {
        self.picked_up_ms?;
        let fare = Tariff::default().fare(self.trip_m, Duration::from_millis(self.trip_ms), Duration::ZERO);
        fare.ok().map(|fare| fare.total)
    }

    /// Time from the request to the pickup, without boarding, if there was one.
    #[must_use]
    pub fn wait_ms(&self) -> Option<u64> {
        Some(self.picked_up_ms?.saturating_sub(self.requested_ms))
    }
}

/// What nodes said to each other and what they knew. Dispatchers say nothing.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub struct Traffic {
    /// People found bound to two live agreements at once; anything but 0 is a fault.
    pub double_bookings: u64,
    /// REQUESTs sent.
    pub handshakes: u64,
    /// REQUESTs that were refused because the driver was engaged or gone, or by its rule.
    pub conflicts: u64,
    /// Messages between nodes: each copy of a gossip message and each frame.
    pub messages: u64,
    /// Bytes of these messages without transport overhead.
    pub bytes: u64,
    /// Node-seconds: how long all nodes together were up.
    pub node_s: f64,
    /// Share of the live offers on its topics that a node knew, mean over samples, 0 to 1.
    pub view_share: f64,
    /// Hosts that crashed or were restarted.
    pub restarts: u64,
    /// Median delay from the publication of a gossip message to a listener,
    /// milliseconds.
    pub delivery_p50_ms: u32,
    /// 99th percentile of the delay from the publication of a gossip message to a listener, milliseconds.
    pub delivery_p99_ms: u32,
}

/// A sample of nodes and offers, with the traffic since the previous sample.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Moment {
    /// The time of the sample, milliseconds since the first request could be made; before that 0.
    pub at_ms: u64,
    /// Nodes that are up.
    pub nodes: u32,
    /// Topic subscriptions, summed over all nodes.
    pub listening: u64,
    /// Live offers of cars.
    pub cars: u32,
    /// Live offers of riders who wait.
    pub riders: u32,
    /// Messages since the previous sample: each copy of a gossip message and each frame.
    pub messages: u64,
    /// Bytes of the messages since the previous sample.
    pub bytes: u64,
    /// Events since the previous sample.
    pub events: u64,
    /// Share of the live offers on its topics that a node knew, thousandths; none when
    /// there was nothing to know.
    pub view: Option<u16>,
}

/// The outcome of a whole run.
#[derive(Debug, Clone, PartialEq)]
pub struct RunOutcome {
    /// The matching policy.
    pub policy: Policy,
    /// The number of cars.
    pub fleet: u32,
    /// The seed of the run.
    pub seed: u64,
    /// The outcome of each request of the scenario, in its order.
    pub rides: Vec<RideOutcome>,
    /// How long a lost request counts as waiting, milliseconds.
    pub patience_ms: u64,
    /// From the first moment at which a request can be made to the end of the run, milliseconds.
    pub run_ms: u64,
    /// Road driven without a passenger, metres.
    pub empty_m: u64,
    /// Road driven with a passenger, metres.
    pub full_m: u64,
    /// The total traffic between nodes; none for a dispatcher.
    pub traffic: Option<Traffic>,
    /// Samples of the traffic over time, in order; empty for a dispatcher.
    pub moments: Vec<Moment>,
    /// Simulated events.
    pub events: u64,
    /// Hash over everything that happened, in order: one seed, one hash.
    pub trace_hash: [u8; 32],
}
