//! Thousands of tiny cities with random faults: no promise is broken, and a minute after
//! the last fault both sides of every agreement agree.
//!
//! ```text
//! cargo test --test sim faults:: -- --nocapture
//! HAILMESH_FAULT_SEED=17 cargo test --test sim faults:: -- --nocapture
//! cargo run --release -p hailmesh-sim --example faults -- --seeds 0..1000000
//! ```

use hailmesh_market::seeded_bug::ServiceBug;
use hailmesh_sim::city::{SeededBug, Tally, Trial, Violation, town_trials, trials};

/// Seeds of a full run.
const SEEDS: u64 = 2_800;
const TOWN_SEEDS: u64 = 120;
/// Seeds among which a broken rule has to be found.
const SEARCH_SEEDS: u64 = 1_000;
const THREADS: usize = 2;

/// The seed that is to be replayed alone.
#[expect(clippy::disallowed_methods, reason = "the command line names the seed to replay")]
fn only() -> Option<u64> {
    std::env::var("HAILMESH_FAULT_SEED").ok().map(|seed| seed.parse().expect("a seed is a number"))
}

fn assert_sound(tally: &Tally, test: &str) {
    println!("{tally}");
    if let Some(first) = tally.failures.first() {
        panic!(
            "{}\nreplay: HAILMESH_FAULT_SEED={} cargo test --test sim {test} -- --nocapture",
            first.trial, first.trial.seed
        );
    }
}

#[test]
fn random_faults_break_no_promise_and_all_agree_a_minute_later() {
    if let Some(seed) = only() {
        println!("{}", Trial::of(seed));
        return assert_sound(&trials(seed..seed + 1, 1, None).expect("sound settings"), "random_faults");
    }
    let seeds = if crate::is_full_run() { SEEDS } else { SEEDS / 10 };
    let tally = trials(0..seeds, THREADS, None).expect("sound settings");
    assert_sound(&tally, "random_faults");
    assert_eq!(tally.seeds, seeds);
    // Nothing holds for want of anything happening.
    for (name, count) in tally.fault_counts.all() {
        assert!(count >= seeds / 10, "{name}: only {count}\n{tally}");
    }
    assert!(tally.handshakes > 10 * seeds && tally.firm > 2 * seeds && tally.rides > seeds, "{tally}");
    // What is left out of the last check is little.
    let settled = tally.settled;
    assert!(2 * settled.agreed > 9 * seeds && settled.firm > seeds / 6, "{tally}");
    assert!(settled.apart + settled.young < settled.agreed / 100, "{tally}");
}

#[test]
fn random_towns_serve_every_rider_who_can_be_served() {
    let count = if crate::is_full_run() { TOWN_SEEDS } else { TOWN_SEEDS / 6 };
    let tally = town_trials(only().map_or(0..count, |seed| seed..seed + 1), THREADS).expect("sound settings");
    assert_sound(&tally, "random_towns");
    assert!(only().is_some() || tally.rides > 5 * count, "{tally}");
}

/// The quick run has the first of these towns only.
#[test]
fn towns_with_rare_conditions_pass_the_checks_of_service() {
    let towns = [
        (5324, "a search that two gaps interrupt"),
        (7559, "cars that have learned different paces"),
        (5061, "roads that are faster than twice the usual speed"),
        (7025, "a town that is four times as fast as its map"),
        (7833, "a fast town with two cars and short rides"),
        (7476, "a crowd whose drivers decide by hand"),
        (7573, "a crowd that many free cars invite"),
        (7773, "a probe that is answered after the REQUEST has left"),
        (7502, "a noisy first position of a car that has stood for long"),
        (394, "a first offer before the first peer of a mesh"),
        (7721, "a first offer before the relay's answer"),
        (6173, "a relay's answer that a gap delays"),
        (6008, "several declines on a slow link"),
        (7551, "a nearer car that leaves a tunnel"),
        (7521, "a late car in a coarse cell"),
        (7280, "an empty car whose bill is unsigned"),
        (6087, "a withdrawal whose offer was missed"),
        (7505, "offers that a delay brings together"),
        (5347, "INVITEs from one address"),
        (7325, "a crowd and drivers who decide"),
        (139, "a signed fee that is posted after a day"),
        (9081, "a silent neighbour, and one that is known to listen only to riders"),
        (9212, "long delays that end, and drivers who decide"),
    ];
    for (seed, condition) in towns.into_iter().take(if crate::is_full_run() { towns.len() } else { 1 }) {
        assert_eq!(Trial::in_town(seed).run().expect("sound settings").violations, [], "{seed}: {condition}");
    }
}

#[test]
fn trials_run_with_and_without_hidden_starts_and_relays() {
    for setting in ["hidden starts", "relayed"] {
        let count = (0..250).filter(|seed| Trial::of(*seed).to_string().contains(setting)).count();
        assert!((100..150).contains(&count), "{setting}: {count}");
    }
}

#[test]
fn frozen_nodes_change_what_happens_and_break_no_promise() {
    for seed in 0..10 {
        let [awake, frozen] =
            [0.0, 1.0].map(|share| Trial::of(seed).with_freezing(share).run().expect("sound settings"));
        assert!(awake != frozen && frozen.violations.is_empty(), "seed {seed}: {:?}", frozen.violations);
    }
}

/// A person is bound twice, by statements or by what the node told.
fn is_double(violation: &Violation) -> bool {
    ["S1", "S2", "S3", "E3"].contains(&violation.property)
}

/// The search finds what it looks for: something soon, and a double promise, too.
#[test]
fn seeded_bugs_are_found() {
    for bug in [SeededBug::LosesLastBatch, SeededBug::KeepsLostKeys, SeededBug::IgnoresFailure] {
        let (mut first, mut double) = (None, None);
        for seed in 0..SEARCH_SEEDS {
            let run = Trial::of(seed).with_bug(bug).run().expect("sound settings");
            let text = |violation: &Violation| (seed, violation.to_string());
            first = first.or_else(|| run.violations.first().map(text));
            double = double.or_else(|| run.violations.iter().find(|one| is_double(one)).map(text));
            if double.is_some() {
                break;
            }
        }
        let (Some(first), Some(double)) = (first, double) else {
            panic!("{bug:?} is not found in {SEARCH_SEEDS} seeds")
        };
        println!("{bug:?}: seed {}, {}; double promise: seed {}, {}", first.0, first.1, double.0, double.1);
    }
}

/// Each bug must fail a random town that passes without it. The quick run has the first bug only.
#[test]
fn the_checks_of_service_find_each_seeded_bug() {
    let bugs = [
        (ServiceBug::RefusesRivals, "served"),
        (ServiceBug::RefusesRivals, "used"),
        (ServiceBug::IgnoresCongestion, "used"),
        (ServiceBug::HalvesEstimates, "punctual"),
        (ServiceBug::IgnoresCost, "near"),
        (ServiceBug::IgnoresNewOffers, "nearer"),
        (ServiceBug::RareWideSearch, "served"),
        (ServiceBug::LateTurn, "served"),
        (ServiceBug::ShortWideSearch, "served"),
        (ServiceBug::QueueWithoutTimer, "served"),
    ];
    for (bug, check) in bugs.into_iter().take(if crate::is_full_run() { bugs.len() } else { 1 }) {
        let first_seed = match bug {
            // Only one town in hundreds frees a car beside a rider who can still change.
            ServiceBug::IgnoresNewOffers => 525,
            // About as few free a far car while a rider without a near one waits.
            ServiceBug::RareWideSearch => 184,
            _ => 0,
        };
        let found = (first_seed..first_seed + TOWN_SEEDS).find(|seed| {
            let violations = || Trial::in_town(*seed).run().expect("sound settings").violations;
            bug.during(violations).iter().any(|violation| violation.property == check)
                && violations().is_empty()
        });
        println!(
            "{bug:?} fails {check} at seed {}",
            found.unwrap_or_else(|| panic!("{check} misses {bug:?}"))
        );
    }
}

#[test]
fn one_seed_gives_one_trace_with_any_number_of_threads() {
    for seed in 0..20 {
        let trial = Trial::of(seed);
        let mut threads = trial.clone();
        threads.settings.threads = 3;
        assert_eq!(trial.run().expect("sound settings"), threads.run().expect("sound settings"), "{trial}");
    }
}
