//! Runs the README's commands. The crate `hailmesh-sdk` runs its Rust.

use super::guides::Examples;
use crate::process::{Place, texts};

#[test]
fn each_command_prints_what_is_shown() {
    let place = Place::of_new_user("readme");
    let mut examples = Examples::of("README.md", &place);
    examples.run_through("driver");
    examples.join(&place);
    examples.run_the_rest();
    assert!(place.newest(&place.home("rider"))["agreement"].is_string());
}

#[test]
#[cfg_attr(lacks = "time", ignore = "slow; set HAILMESH_TEST_ALL=1")]
fn the_demo_looks_healthy() {
    let output = Place::new("demo").run(&["demo", "--rides", "20"]);
    let (out, err) = texts(&output);
    assert!(output.status.success() && out.contains("20 completed"), "{out}{err}");
    assert!(!err.contains("WARN") && !out.contains("no ride"), "{out}{err}");
}
