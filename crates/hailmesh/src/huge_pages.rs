//! Huge pages for the simulator.
//!
//! A simulated city reads a gigabyte at random, and takes a sixth less time in huge pages. An idle node would
//! only take more memory. The allocator of glibc reads this choice only from the environment, when a program
//! starts.

use std::env;
use std::os::unix::process::CommandExt as _;
use std::process::Command;

/// Ask for transparent huge pages, and grow by 64 MiB so that the heaps of all threads get them.
const TUNABLES: &str = "glibc.malloc.hugetlb=1:glibc.malloc.top_pad=67108864";
/// Marks the second start. The tunables cannot: glibc hides them from a program that has capabilities.
const RESTART_VARIABLE: &str = "_HAILMESH_TUNED";

/// Replaces this process by the same command with huge pages. Returns if that has happened already, if the
/// user has set `GLIBC_TUNABLES`, or if it fails: that costs only time.
pub(crate) fn start_again() {
    if env::var_os(RESTART_VARIABLE).is_none()
        && env::var_os("GLIBC_TUNABLES").is_none()
        && let Ok(program) = env::current_exe()
    {
        let mut command = Command::new(program);
        let _failure = command
            .args(env::args_os().skip(1))
            .env("GLIBC_TUNABLES", TUNABLES)
            .env(RESTART_VARIABLE, "1")
            .exec();
    }
}
