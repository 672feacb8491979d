//! The model check of the test run, and the check that it can find faults.

use hailmesh_model::city::City;
use hailmesh_model::world::World;
use hailmesh_model::{CityModel, Configuration, Mutant, NextRideMutant, check, configurations};
use stateright::Model;

/// Least number of different states in the full run, and in the quick one.
const UNIQUE_MIN: usize = 1_300_000;
const QUICK_UNIQUE_MIN: usize = 100_000;
/// Maximum number of steps of a configuration in the quick run.
const QUICK_STEPS: usize = 40_000;

#[test]
fn nothing_that_can_happen_in_a_small_city_breaks_a_promise() {
    let is_full_run = std::env::var_os("HAILMESH_TEST_ALL").is_some();
    let mut unique = 0;
    for mut config in configurations::quick() {
        if !is_full_run {
            config.cap = Some(QUICK_STEPS);
        }
        let report = check(config, None);
        println!("{report}");
        println!("{}", report.details());
        assert!(report.violated.is_empty(), "{report}: {:#?}", report.violated);
        let may_miss = !is_full_run && !report.exhaustive;
        assert!(report.missing.is_empty() || may_miss, "{report}: never occurred: {:#?}", report.missing);
        unique += report.unique;
    }
    println!("all: unique states: {unique}");
    let least = if is_full_run { UNIQUE_MIN } else { QUICK_UNIQUE_MIN };
    assert!(unique >= least, "{unique} different cities: expected at least {least}");
}

#[test]
#[ignore = "slow; run it with --ignored"]
fn every_seeded_fault_is_caught() {
    let mut escaped = Vec::new();
    for mutant in Mutant::ALL {
        let report = check(configurations::for_mutant(mutant), Some(mutant));
        println!("mutant {}: caught by {}", mutant.name(), report.caught_by());
        if report.violated.is_empty() {
            escaped.push(mutant.name());
        }
        // Without the fault the same configuration violates no property.
        let config = Configuration { cap: Some(20_000), ..configurations::for_mutant(mutant) };
        let sound = check(config, None);
        assert!(sound.violated.is_empty(), "{}: {:#?}", mutant.name(), sound.violated);
    }
    assert!(escaped.is_empty(), "not caught: {escaped:?}");
}

#[test]
#[ignore = "slow; run it with --ignored"]
fn every_seeded_fault_of_a_next_ride_is_caught() {
    for mutant in NextRideMutant::ALL {
        let report = check(mutant.configuration(), None);
        println!("mutant {}: caught by {} after {} steps", report.name, report.caught_by(), report.generated);
        assert!(!report.violated.is_empty(), "{report}");
        let sound = check(
            Configuration { name: "sound", cap: Some(2 * report.generated), ..mutant.configuration() },
            None,
        );
        assert!(sound.violated.is_empty(), "{mutant:?}: {:#?}", sound.violated);
    }
}

#[test]
fn a_city_is_the_same_after_packing_and_a_restart_of_every_node() {
    let config = Configuration {
        crashes: 2,
        cancel: true,
        ride: true,
        completes: 2,
        no_show: true,
        invite: true,
        counter: true,
        status: true,
        keys: true,
        ..Configuration::new("2x2", 2, 2)
    };
    let model = CityModel { world: World::new(config, None), wanted: Vec::new() };
    // A fixed walk that looks random: the high bits of a linear congruential generator.
    let mut seed: u64 = 20_261_122;
    for _ in 0..200 {
        let mut state = model.init_states().remove(0);
        for _ in 0..60 {
            let mut actions = Vec::new();
            model.actions(&state, &mut actions);
            seed = seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
            let action = actions[usize::try_from(seed >> 33).expect("31 bits") % actions.len()];
            if let Some(next) = model.next_state(&state, action) {
                let city = City::unpack(&next, config.riders, config.drivers, &model.world.book);
                assert_eq!(city.pack(), next, "after {}", model.format_action(&action));
                assert_eq!(model.world.broken(&city), 0, "after {}", model.format_action(&action));
                state = next;
            }
        }
    }
}
