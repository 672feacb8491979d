//! Links the unoptimised program at a fixed address.
//!
//! That program has 450,000 pointers, which the loader would otherwise relocate at each of the tests' thousands of starts.
//! The profiles `quick` and `release` stay position-independent.

use std::env;

fn main() {
    let is = |variable: &str, value: &str| env::var(variable).is_ok_and(|found| found == value);
    if is("PROFILE", "debug") && is("CARGO_CFG_TARGET_OS", "linux") && is("CARGO_CFG_TARGET_ENV", "gnu") {
        println!("cargo::rustc-link-arg-bins=-no-pie");
    }
    println!("cargo::rerun-if-changed=build.rs");
}
