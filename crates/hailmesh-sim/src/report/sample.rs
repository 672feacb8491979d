//! Made-up runs, for the tests of figures and of reports.

use super::curves::Curves;
use super::document::{Report, Summary};
use super::figures::Figures;
use crate::outcome::{Moment, RideOutcome, RunOutcome, Traffic};
use crate::policy::Policy;
use crate::roads::Junction;

/// A report of two policies, two fleets and two seeds.
pub fn report() -> Report {
    let mut runs = Vec::new();
    for fleet in [10, 20] {
        for seed in [0, 1] {
            runs.push(run("p2p", fleet, seed, &[Some(60), Some(120 + seed), None]));
            runs.push(run("batched:5", fleet, seed, &[Some(50), Some(100), Some(30)]));
        }
    }
    Report {
        summary: Summary {
            scenario: "a <small> city".to_owned(),
            requests: 3,
            left_out: Vec::new(),
            wall_s: 1.5,
            peak_rss_mib: None,
            runs: runs.iter().map(|run| Figures::of(run, 0.2)).collect(),
        },
        command: "hailmesh sim run grid --fleet 10,20".to_owned(),
        settings: vec![("loss".to_owned(), "1 %".to_owned())],
        curves: runs.iter().map(Curves::of).collect(),
        map: None,
    }
}

/// A run in which request `n` waits for `waits[n]` seconds, or for ever.
pub fn run(policy: &str, fleet: u32, seed: u64, waits: &[Option<u64>]) -> RunOutcome {
    let policy: Policy = policy.parse().expect("a policy");
    let rides = waits.iter().enumerate().map(|(request, wait)| {
        let requested_ms = request as u64 * 60_000;
        let picked_up_ms = wait.map(|wait| requested_ms + wait * 1_000);
        RideOutcome {
            request: request as u32,
            requested_ms,
            vehicle: wait.map(|_| 7),
            matched_ms: picked_up_ms.map(|at| at.saturating_sub(30_000)),
            changes: 0,
            promised_ms: None,
            picked_up_ms,
            dropped_ms: picked_up_ms.map(|at| at + 330_000),
            set_out: wait.map(|_| Junction(0)),
            from: Junction(1),
            to: Junction(2),
            pickup_m: 150,
            pickup_ms: 30_000,
            trip_m: 1_500,
            trip_ms: 300_000,
        }
    });
    let moments = [0, 30_000, 60_000, 90_000].map(|at_ms| Moment {
        at_ms,
        nodes: 10,
        messages: 3 * at_ms / 1_000,
        view: Some(900),
        ..Moment::default()
    });
    let moments = moments.to_vec();
    let traffic = matches!(policy, Policy::PeerToPeer).then_some(Traffic {
        double_bookings: 0,
        handshakes: 6,
        conflicts: 2,
        messages: 400,
        bytes: 80_000,
        node_s: 1_000.0,
        view_share: 0.9,
        restarts: 0,
        delivery_p50_ms: 120,
        delivery_p99_ms: 400,
    });
    RunOutcome {
        policy,
        fleet,
        seed,
        rides: rides.collect(),
        patience_ms: 600_000,
        run_ms: 1_800_000,
        empty_m: 250,
        full_m: 750,
        traffic,
        moments: if traffic.is_some() { moments } else { Vec::new() },
        events: 1_000,
        trace_hash: [0xab; 32],
    }
}
