//! A test that does not run says so, in one way: `build.rs` of this package.

use std::path::Path;
use std::process::Command;

use crate::files::{Violations, rust_files};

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
            let is_allowed =
                line.trim() == child || line.trim() == slow || file.path == "tests/cli/releases.rs";
            if line.contains(printed) || (line.contains(ignore) && !is_allowed) {
                violations.add(&file.path, number, "name a need of tests/build.rs: see CONTRIBUTING.md");
            }
        }
    }
    violations.assert_none();
}
