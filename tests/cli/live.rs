//! Scenarios on the real network: `hailmesh sim live SCENARIO`.

use serde_json::Value;

use crate::process::Place;

/// Runs a scenario, and checks that every rider has ridden.
fn all_ride(line: &str) -> Value {
    let words: Vec<&str> = ["sim", "live"].into_iter().chain(line.split(' ')).collect();
    let report = Place::new("live").json(0, &words);
    assert!(report["riders"].as_u64() > Some(0), "{report}");
    assert_eq!(report["completed"], report["riders"], "{report}");
    report
}

#[test]
fn phones_on_slow_links_keep_one_connection_and_close_spare_circuits() {
    let report = all_ride("grid --fleet 24 --rides 1 --idle 8s --latency 300ms --jitter 50ms --kbits 200");
    assert_eq!(report["connections_per_phone"], 1.0, "{report}");
    assert_eq!(report["failed_exchanges"], 0.0, "{report}");
    assert!(report["circuits_max"].as_u64() <= Some(2), "{report}");
    // From REQUEST to ACK, four messages cross two links each.
    assert!(report["offer_to_agreement_s"]["p50"].as_f64() >= Some(2.4), "{report}");
    assert_eq!(report["simulated"]["served"], 1, "{report}");
}

/// The share depends on the machine's speed. `tests/net/finding.rs` waits until a rider knows all its nearest cars.
#[test]
fn riders_in_a_mesh_ride_and_the_share_of_known_cars_is_reported() {
    let report = all_ride("grid --relays 0 --fleet 20 --rides 2 --idle 8s --rider-interval 6s");
    assert!(
        report["nearest_known_share"].as_f64().is_some_and(|share| (0.0..=1.0).contains(&share)),
        "{report}"
    );
}

#[test]
#[cfg_attr(lacks = "time", ignore = "slow; set HAILMESH_TEST_ALL=1")]
fn thirty_villages_ride_over_two_relays() {
    let report = all_ride("villages --fleet 30 --rides 30 --relays 2 --idle 4s --rider-interval 300ms");
    assert!(report["busy"]["relay_topics"].as_f64() > Some(512.0), "{report}");
}

#[test]
fn flags_that_need_a_scenario_or_a_relay_say_so() {
    let place = Place::new("live-refused");
    assert!(place.refused(2, &["sim", "live", "--relays", "2"]).contains("SCENARIO"));
    assert!(
        place.refused(2, &["sim", "live", "grid", "--relays", "0", "--restart"]).contains("needs a relay")
    );
    assert!(place.refused(2, &["sim", "live", "grid", "--fleet", "201"]).contains("200"));
}

#[test]
#[cfg_attr(lacks = "namespaces", ignore = "needs user namespaces and ip")]
fn public_nodes_ride_without_a_relay_and_reach_no_limit() {
    let mut place = Place::new("live-public");
    let script = "ip link set lo up && ip addr add 198.18.0.1/32 dev lo && exec \"$0\" \"$@\"";
    place.go_through(&["unshare", "-rn", "sh", "-c", script]);
    let line = "sim live grid --relays 0 --address 198.18.0.1 --fleet 12 --rides 1 --idle 6s";
    let report = place.json(0, &line.split(' ').collect::<Vec<_>>());
    assert_eq!(report["completed"], 1, "{report}");
    assert_eq!(report["limits_reached"], serde_json::json!([]), "{report}");
}

#[test]
fn riders_who_close_the_app_in_a_town_with_gaps_reach_no_limit() {
    let report = all_ride("grid --fleet 12 --rides 6 --idle 4s --closing 1 --gaps 0.2");
    assert_eq!(report["relay_limits_reached"], serde_json::json!([]), "{report}");
    assert_eq!(report["relay_refusals"], 0.0, "{report}");
}
