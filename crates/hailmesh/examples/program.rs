//! The `hailmesh` program, for `cargo demo` and `cargo node`.
//!
//! Cargo builds an example with the same features as the tests, so both share one build of all dependencies.
#![forbid(unsafe_code)]

use std::process::ExitCode;

fn main() -> ExitCode {
    hailmesh::main()
}
