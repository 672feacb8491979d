//! Thousands of tiny cities with random faults: no promise is broken, and a minute after
//! the last fault both sides of every agreement agree.
//!
//! ```text
//! cargo test --test sim faults:: -- --nocapture
//! HAILMESH_FAULT_SEED=17 cargo test --test sim faults:: -- --nocapture
//! cargo run --release -p hailmesh-sim-tools --example faults -- --seeds 0..1000000
//! ```

use std::io::Write as _;

use hailmesh_market::seeded_bug::ServiceBug;
use hailmesh_sim::city::{
    Failure, Losses, Run, SeededBug, Tally, TownTally, Trial, Violation, measure_fleet_towns, measure_towns,
    trials,
};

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
    assert!(settled.agreed > 4 * seeds && settled.firm > seeds / 6, "{tally}");
    assert!(settled.apart + settled.young < settled.agreed / 100, "{tally}");
}

/// Of each 10,000 orders, how many may lose over three minutes, and how many avoidably. Each change of the code draws the
/// towns anew, so these are rates that chance seldom exceeds (`tests/benches/loss_limits.py`).
const fn losses_max(towns: u64) -> [u64; 2] {
    if towns < TOWN_SEEDS { [1_750, 700] } else { [990, 280] }
}

fn passes_the_gate(towns: &TownTally) -> bool {
    let losses = towns.losses();
    let [in_hindsight_max, avoidable_max] = losses_max(towns.tally.seeds);
    !towns.tally.failures.iter().any(Failure::breaks_promise)
        && losses.rate(losses.in_hindsight) <= in_hindsight_max
        && losses.rate(losses.avoidable) <= avoidable_max
}

#[test]
fn random_towns_keep_every_promise_and_few_riders_lose_minutes() {
    if let Some(seed) = only() {
        let town = measure_towns(seed..seed + 1, 1).expect("sound settings");
        town.by_seed[&seed].stories.iter().for_each(|story| println!("{story}"));
        return assert_sound(&town.tally, "random_towns");
    }
    let count = if crate::is_full_run() { TOWN_SEEDS } else { TOWN_SEEDS / 6 };
    let towns = measure_towns(0..count, THREADS).expect("sound settings");
    // The test runner hides `println!` in a test that passes.
    for failure in &towns.tally.failures {
        let seed = failure.trial.seed;
        let replay = format!("HAILMESH_FAULT_SEED={seed} cargo test --test sim random_towns");
        writeln!(std::io::stderr(), "failing town: {failure}\nreplay: {replay}").expect("stderr is open");
    }
    let (losses, limits) = (towns.losses(), losses_max(count));
    assert!(passes_the_gate(&towns), "{}; {losses}; the limits are {limits:?}", towns.tally.failure_rate());
    assert!(towns.tally.rides > 5 * count && losses.orders >= towns.tally.rides, "{towns}");
}

#[test]
fn handovers_in_random_towns_break_no_promise() {
    // Fewer towns have no breakdown with a free car to step in.
    let towns = measure_fleet_towns(0..TOWN_SEEDS / 4, THREADS).expect("sound settings");
    for failure in &towns.tally.failures {
        assert!(!failure.breaks_promise(), "{failure}");
    }
    let [after_breakdowns, to_nearer_cars] = towns.losses().handovers;
    assert!(after_breakdowns > 0 && to_nearer_cars > 0, "{after_breakdowns} and {to_nearer_cars}");
}

#[test]
fn the_gate_has_a_budget_for_lost_minutes_alone() {
    let passes = |[in_hindsight, avoidable]: [u64; 2], property| {
        let mut towns = TownTally::default();
        towns.tally.seeds = TOWN_SEEDS;
        let violations = vec![Violation { property, at_ms: 0, what: String::new() }];
        towns.tally.failures.push(Failure { trial: Trial::of(0), violations });
        let losses: &mut Losses = towns.by_seed.entry(0).or_default();
        (losses.orders, losses.in_hindsight, losses.avoidable) = (10_000, in_hindsight, avoidable);
        passes_the_gate(&towns)
    };
    let [in_hindsight, avoidable] = losses_max(TOWN_SEEDS);
    assert!(passes([in_hindsight, avoidable], "served"));
    assert!(!passes([in_hindsight + 1, 0], "served") && !passes([in_hindsight, avoidable + 1], "served"));
    for promise in ["S1", "L1", "private", "told", "settled", "true ending"] {
        assert!(!passes([0, 0], promise), "{promise}");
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

/// Each phone keeps two relays and each letter is stored twice, so six relays hold together what two hold.
#[test]
fn six_relays_share_the_phones_and_the_letters_of_a_town_and_no_promise_breaks() {
    let totals = |count| {
        let mut reservations = 0;
        let mut letters = vec![0; usize::from(count)];
        for seed in 0..4 {
            let trial = Trial::in_town(seed).with_relays(count);
            let Run { violations, relays, .. } = trial.run().expect("sound settings");
            let failure = Failure { trial, violations };
            assert!(!failure.breaks_promise(), "{failure}");
            reservations += relays.iter().map(|relay| relay.reservations).sum::<usize>();
            letters.iter_mut().zip(relays).for_each(|(sum, relay)| *sum += relay.letters);
        }
        (reservations, letters)
    };
    let [(of_two, at_two), (of_six, at_six)] = [2, 6].map(totals);
    // A few riders more or fewer may still have the app open.
    assert!(of_two.abs_diff(of_six) < of_two / 10, "{of_six} reservations for {of_two}");
    let is_shared = at_six.iter().filter(|letters| **letters > 0).count() > 2;
    assert!(is_shared && at_six.iter().sum::<usize>() < 3 * at_two[0], "{at_six:?} for {at_two:?}");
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

/// Each bug must fail a random town that passes without it. The quick run has the first bug only. Two bugs show in
/// one town of hundreds, so only the market's `seeded_bugs` tests have those.
#[test]
fn the_checks_of_service_find_each_seeded_bug() {
    let bugs = [
        (ServiceBug::RefusesRivals, "served"),
        (ServiceBug::RefusesRivals, "used"),
        (ServiceBug::IgnoresCongestion, "used"),
        (ServiceBug::HalvesEstimates, "punctual"),
        (ServiceBug::IgnoresCost, "near"),
        (ServiceBug::LateTurn, "served"),
        (ServiceBug::ShortWideSearch, "served"),
        (ServiceBug::QueueWithoutTimer, "served"),
    ];
    for (bug, check) in bugs.into_iter().take(if crate::is_full_run() { bugs.len() } else { 1 }) {
        let found = (0..SEARCH_SEEDS).find(|seed| {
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
