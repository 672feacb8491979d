//! `OpenCity::explore`: it finds the bugs that are planted in a `hotel` and a `fleet`, and passes the right programs.
//! `programs` tests what a crash does, and `messages` what a failure prints.

mod database;
mod fleet;
mod hotel;
mod messages;
mod programs;

use hailmesh_sdk::prelude::*;
use hailmesh_sdk::{Exploration, FaultKind};

use crate::{Outcome, failure_of, runs};

/// The defaults find a bug, and shrink it to at most three faults.
fn assert_found(city: &City, assertion: &str, test: impl AsyncFn(OpenCity) -> Outcome + Sync) {
    let message = failure_of(|| drop(OpenCity::explore(city, test)));
    assert!(message.contains(assertion), "{message}");
    assert!((1..=3).any(|count| message.contains(&format!("It fails with {count} fault"))), "{message}");
    assert!(!message.contains("not deterministic"), "{message}");
}

fn assert_passes(city: &City, test: impl AsyncFn(OpenCity) -> Outcome + Sync) {
    let coverage = Exploration::of(city).runs(runs(4, 500)).run(test);
    println!("{coverage}");
    assert!(coverage.count(FaultKind::Crash, Some(RideState::InProgress)) > 0);
}
