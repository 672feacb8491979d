//! The simulator through its public interface, and marketplaces in it under crashes, faults and attacks.

mod adversaries;
mod baseline;
mod crashes;
mod drivers;
mod effect_hash;
mod experiments;
mod faults;
mod heading;
mod next_ride;
mod synthetic;
mod times;

/// Whether searches have their full size, as in CI.
#[expect(clippy::disallowed_methods, reason = "the user chooses the size of a run")]
fn is_full_run() -> bool {
    std::env::var_os("HAILMESH_TEST_ALL").is_some()
}
