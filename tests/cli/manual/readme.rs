//! Runs the README's commands. The crate `hailmesh-sdk` runs its Rust.

use super::read;
use crate::process::{Place, texts};

/// A line without what differs between runs: numbers, keys, and the two words that name a ride.
fn shape(line: &str) -> Vec<&str> {
    let varies = |letter: char| letter.is_ascii_digit() || letter == '-';
    line.split_whitespace().filter(|word| !word.contains(varies)).collect()
}

#[test]
fn each_command_prints_what_is_shown() {
    let (readme, place, mut nodes) = (read("README.md"), Place::new("readme"), Vec::new());
    for example in readme.split("\n$ hailmesh ").skip(1) {
        let mut lines = example.lines().take_while(|line| *line != "```");
        let arguments: Vec<&str> =
            lines.next().unwrap().split_whitespace().take_while(|word| *word != "#").collect();
        let printed = if let "driver" | "rider" = arguments[0] {
            // Tests keep to loopback, so an invitation stands in for discovery on the local network.
            let invitation = nodes.first().map(|_| texts(&place.run(&["invite"])).0);
            let bootstrap = invitation.iter().flat_map(|line| ["--bootstrap", line.trim()]);
            nodes.push(place.node(&arguments.iter().copied().chain(bootstrap).collect::<Vec<_>>()));
            nodes.last().unwrap().stderr()
        } else {
            let output = place.run(&arguments);
            let (out, err) = texts(&output);
            assert!(output.status.success(), "{arguments:?}: {err}");
            out + &err
        };
        for shown in lines.filter(|line| *line != "…") {
            // A busy machine settles in seconds.
            let printed = printed.replace(" s\n", " ms\n");
            assert!(printed.lines().any(|line| shape(line) == shape(shown)), "{shown}\nis not in\n{printed}");
        }
    }
    assert!(place.newest(&place.home("rider"))["agreement"].is_string());
}

#[test]
#[cfg_attr(lacks = "time", ignore = "slow; set HAILMESH_TEST_ALL=1")]
fn the_demo_looks_healthy() {
    // Half of the usual city, because tests have a less optimised program than `cargo demo`.
    let output = Place::new("demo").run(&["demo", "--drivers", "15", "--riders", "5", "--rides", "20"]);
    let (out, err) = texts(&output);
    assert!(output.status.success() && out.contains("20 completed"), "{out}{err}");
    assert!(!err.contains("WARN") && !out.contains("no ride"), "{out}{err}");
}
