//! A test that does not run says so, in one way: `build.rs` of this package.

use std::path::Path;
use std::process::Command;

use crate::files::{Violations, rust_files, text_file};

#[test]
fn the_machine_lacks_what_it_lacked_when_the_tests_were_built() {
    let survey = Command::new(env!("SURVEY")).arg("--lacks").output().expect("the build script is there");
    let (built, now) = (env!("LACKS"), String::from_utf8_lossy(&survey.stdout));
    if built != now.trim() {
        std::fs::write(Path::new(env!("OUT_DIR")).join("stamp"), &*now).expect("a file of the build");
        panic!(
            "the machine lacked [{built}] and now lacks [{}]: run `cargo test` again, which builds the right tests",
            now.trim()
        );
    }
}

#[test]
fn no_test_is_skipped_in_another_way() {
    // In two parts each, so that this file does not contain them.
    let (ignore, printed) = (concat!("#[ign", "ore"), concat!("!(\"SKIP", "PED"));
    let child = format!("{ignore} = \"a child process of other tests\"]");
    let slow = format!("{ignore} = \"slow; run it with --ignored\"]");
    let mut violations = Violations::default();
    for file in rust_files() {
        for (number, line) in file.lines() {
            let is_allowed = line.trim() == child || line.trim() == slow;
            if line.contains(printed) || (line.contains(ignore) && !is_allowed) {
                violations.add(&file.path, number, "name a need of tests/build.rs: see CONTRIBUTING.md");
            }
        }
    }
    violations.assert_none();
}

/// `test = false` and `doctest = false` spare cargo an empty program, and would hide a later test.
#[test]
fn no_library_switches_off_tests_that_it_has() {
    let mut violations = Violations::default();
    for file in rust_files() {
        let Some((package, _)) = file.path.split_once("/src/") else { continue };
        let manifest = text_file(&format!("{package}/Cargo.toml"));
        let library = manifest.text.split("\n[").find(|table| table.starts_with("lib]")).unwrap_or_default();
        let is_off = |key: &str| library.lines().any(|line| line == format!("{key} = false"));
        let mut is_in_block = false;
        for (number, line) in file.lines() {
            let line = line.trim();
            let fence = line.strip_prefix("/// ```").or_else(|| line.strip_prefix("//! ```"));
            is_in_block ^= fence.is_some();
            let is_example = is_in_block && fence.is_some_and(|kind| ["", "rust", "no_run"].contains(&kind));
            if (line == "#[cfg(test)]" && is_off("test")) || (is_example && is_off("doctest")) {
                violations.add(&file.path, number, "this test is switched off in the crate's Cargo.toml");
            }
        }
    }
    violations.assert_none();
}
