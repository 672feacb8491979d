//! All behaviours at once, one node in five hostile.

use hailmesh_sim::City;
use hailmesh_sim::adversary::Behaviour;

/// The seed of the city: 1, or what `HAILMESH_ATTACK_SEED` says.
#[expect(clippy::disallowed_methods, reason = "which city is run is said from outside")]
fn seed() -> u64 {
    std::env::var("HAILMESH_ATTACK_SEED")
        .map_or(1, |seed| seed.parse().expect("HAILMESH_ATTACK_SEED: a number"))
}

#[test]
fn one_hostile_node_in_five_costs_hardly_a_ride_and_little_time() {
    let seed = seed();
    println!("seed {seed}");
    let (drivers, minutes) = if crate::is_full_run() { (150, 15) } else { (60, 3) };
    let city = || City::grid().drivers(drivers).riders_per_hour(300.0).minutes(minutes).seed(seed);
    let fair = city().run();
    let report = city().adversaries(0.2).run();
    for tally in &report.run.tallies {
        println!("adversary {tally}");
    }
    println!("without attackers: {fair}");
    println!("one node in five hostile: {report}");
    let kept = report.served_share() / fair.served_share();
    let longer = report.mean_wait_s() / fair.mean_wait_s();
    println!("matched share: {:.1} % of the run without attackers", 100.0 * kept);
    println!("waits: {longer:.2} times those of the run without attackers");
    fair.assert_sound();
    report.assert_sound();
    // The quick run has too few people for every behaviour, and for a statistic.
    if crate::is_full_run() {
        assert_eq!(report.run.tallies.len(), Behaviour::ALL.len(), "all of them are there");
        assert!(kept > 0.95, "{:.1} %", 100.0 * kept);
        assert!(longer < 1.2, "{longer:.2}");
    }
}
