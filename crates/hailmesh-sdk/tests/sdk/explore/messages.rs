//! What a failed exploration prints, and the variables that replay it.

use std::process::Command;
use std::sync::atomic::{AtomicU32, Ordering};

use hailmesh_sdk::rules::{DriverRule, Request, Surroundings};
use hailmesh_sdk::{Error, Exploration, prelude::*};

use super::programs::{desk, small_city};
use crate::placed_orders::order;
use crate::{failure_of, place};

const CHILD: &str = "explore::messages::each_guest_gets_one_car";

/// A desk that makes up a key at each start.
#[test]
#[ignore = "a child process of other tests"]
fn each_guest_gets_one_car() {
    OpenCity::explore(&small_city(), async |city| {
        println!("run with seed {}", city.seed());
        let (guests, mut keys) = (city.clone(), [&["a"], &["b"]].into_iter().cycle());
        city.program(move |network| desk(network, guests.clone(), keys.next().unwrap()));
        city.until_end().await;
        let is_checked = std::env::var_os("UNCHECKED").is_none();
        let desk = &city.riders()[0];
        let has_both = desk.placed_order("a").await?.is_some() && desk.placed_order("b").await?.is_some();
        assert!(!is_checked || !has_both, "the guest has two cars");
        Ok(())
    });
}

/// Returns whether the child passes, the seeds of its runs, and its message.
fn run_child<'a>(variables: impl IntoIterator<Item = (&'a str, &'a str)>) -> (bool, Vec<u64>, String) {
    let mut child = Command::new(std::env::current_exe().unwrap());
    let output = child
        .args(["--ignored", "--nocapture", "--exact", CHILD])
        .env_clear()
        .envs(variables)
        .output()
        .unwrap();
    let printed = String::from_utf8(output.stdout).unwrap();
    let seeds = printed.lines().filter_map(|line| line.split_once("run with seed ")?.1.parse().ok());
    (output.status.success(), seeds.collect(), String::from_utf8(output.stderr).unwrap())
}

/// The faults and the stories of a message.
fn story_of(message: &str) -> &str {
    message
        .split_once("It fails with")
        .unwrap()
        .1
        .split_once('\n')
        .unwrap()
        .1
        .split_once("To replay")
        .unwrap()
        .0
}

#[test]
fn a_failure_has_the_assertion_the_faults_the_story_and_a_line_that_replays_it() {
    let (passes, _, message) = run_child([("CARGO_PKG_NAME", "my-desk")]);
    let parts = [
        "messages.rs:",
        "the guest has two cars",
        "It fails with 1 fault, shrunk from",
        "the program crashes and is down for",
        "of rider 1 (desk)",
        "the node crashes",
    ];
    assert!(
        !passes && parts.iter().try_fold(&*message, |rest, part| Some(rest.split_once(part)?.1)).is_some(),
        "{message}"
    );
    assert_eq!(
        message.matches("the guest has two cars").count(),
        1,
        "the shrinking is not silent: {message}"
    );

    let line = message.lines().find(|line| line.starts_with("HAILMESH_TEST_SEED=")).unwrap();
    let (variables, command) = line.split_once(" cargo ").unwrap();
    assert_eq!(command, format!("test -p my-desk -- --exact {CHILD}"));
    let variables: Vec<_> = variables.split(' ').filter_map(|pair| pair.split_once('=')).collect();
    let seed: u64 = variables[0].1.parse().unwrap();
    let (passes, seeds, replayed) = run_child(variables.clone());
    assert_eq!((passes, seeds, story_of(&replayed)), (false, vec![seed], story_of(&message)));

    let (passes, seeds, replayed) = run_child([variables[0]]);
    assert_eq!((passes, story_of(&replayed)), (false, story_of(&message)));
    assert!(seeds.len() > 2 && seeds.iter().all(|other| *other == seed), "{seeds:?}");
}

#[test]
fn variables_choose_the_seeds_and_a_bad_one_is_named() {
    let seeds_with = |variables: &[(&str, &str)]| {
        let (passes, mut seeds, message) = run_child(variables.iter().copied().chain([("UNCHECKED", "1")]));
        assert!(passes, "{message}");
        seeds.sort_unstable();
        seeds
    };
    assert_eq!(seeds_with(&[("HAILMESH_TEST_RUNS", "3")]), [1, 2, 3]);
    assert_eq!(seeds_with(&[("HAILMESH_TEST_SEED", "77")]), [77]);
    assert_eq!(seeds_with(&[("HAILMESH_TEST_SEED", "77"), ("HAILMESH_TEST_RUNS", "2")]), [77, 78]);
    let bad = [("SEED", "x"), ("RUNS", "0"), ("FAULTS", "1.2"), ("FAULTS", "none")];
    for (name, value) in bad.map(|(name, value)| (format!("HAILMESH_TEST_{name}"), value)) {
        let (passes, seeds, message) = run_child([(name.as_str(), value)]);
        assert!(!passes && seeds.is_empty() && message.contains(&name), "{message}");
    }
}

#[test]
fn a_test_that_is_not_deterministic_is_told_so() {
    let run_count = AtomicU32::new(0);
    let message = failure_of(|| {
        Exploration::of(&small_city()).runs(1).run(async |_| {
            match run_count.fetch_add(1, Ordering::Relaxed) {
                0 => Err("only the first time".into()),
                _ => Ok(()),
            }
        });
    });
    assert!(
        ["only the first time", "not deterministic", "`HashMap`"].iter().all(|part| message.contains(part)),
        "{message}"
    );
}

#[test]
fn a_bug_that_needs_no_fault_is_shown_without_any() {
    let message = failure_of(|| {
        OpenCity::explore(&small_city(), async |city| {
            city.program(async |network| {
                let node = Rider::at(place(0.0)).home("desk").start(&network).await?;
                order(&node, "a").await?.arrived().await?.pay().await
            });
            city.until_end().await;
            Ok(())
        });
    });
    assert!(message.contains("timed out waiting for the bill\n\nIt fails without any fault."), "{message}");
}

#[test]
fn a_broken_guarantee_or_a_failed_check_of_the_report_fails_the_run() {
    struct Panics;
    impl DriverRule for Panics {
        fn takes(&self, _: &Request, _: &Surroundings<'_>) -> bool {
            panic!("the rule is broken")
        }
    }
    let with_rule = failure_of(|| {
        OpenCity::explore(&small_city().riders_per_hour(60.0).driver_rule(1.0, Panics), async |city| {
            city.until_end().await;
            Ok(())
        });
    });
    assert!(with_rule.contains("the rule is broken"), "{with_rule}");
    let with_check = failure_of(|| {
        OpenCity::explore(&small_city(), async |city| {
            city.check_report(|report| assert!(report.served() > 0, "no rider is served"));
            Ok(())
        });
    });
    assert!(with_check.contains("no rider is served"), "{with_check}");
}

#[test]
fn a_task_that_has_outlived_a_crash_is_named_as_a_likely_cause() {
    let message = failure_of(|| {
        OpenCity::explore(&small_city(), async |city| {
            city.program(async |network| {
                let node = Rider::at(place(0.0)).home("desk").start(&network).await?;
                let placed = order(&node, "a").await?;
                tokio::spawn(async move { placed.ended().await.unwrap() }).await.ok();
                Ok::<_, Error>(())
            });
            city.until_end().await;
            Ok(())
        });
    });
    assert!(message.contains("it may have outlived a crash"), "{message}");
}
