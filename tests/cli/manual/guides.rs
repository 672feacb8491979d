//! Runs the examples of "Run a rider" and "Run a driver" on real nodes. The tests play the other side of each ride.

use std::collections::VecDeque;

use serde_json::Value;

use super::read;
use crate::process::{AT, Node, Place, TO, texts};

/// The pickup of the guides' rides.
const PICKUP: &str = "40.7614,-73.9776";

/// A line without what differs between runs: numbers, keys, and the two words that name a ride.
fn shape(line: &str) -> Vec<&str> {
    let varies = |letter: char| letter.is_ascii_digit() || letter == '-';
    line.split_whitespace().filter(|word| !word.contains(varies)).collect()
}

/// The `$ hailmesh` and `$ cargo node` commands of a page. They run in the page's order, and each must print the lines below it.
pub(super) struct Examples<'a> {
    reader: &'a Place,
    /// The examples that have not run yet: the arguments, and then the lines that are shown.
    left: VecDeque<String>,
    invite: Option<String>,
    boarding_code: Option<String>,
    nodes: Vec<Node>,
}

impl<'a> Examples<'a> {
    pub(super) fn of(page: &str, reader: &'a Place) -> Self {
        let page = read(page).replace("\n$ cargo node ", "\n$ hailmesh ");
        let left = page.split("\n$ hailmesh ").skip(1).map(str::to_owned).collect();
        Self { reader, left, invite: None, boarding_code: None, nodes: Vec::new() }
    }

    /// Connects the nodes that start later to the node of `other`. Tests keep to loopback, so an invite line stands
    /// in for discovery on the local network.
    pub(super) fn join(&mut self, other: &Place) {
        self.invite = Some(invite(other));
    }

    /// Runs the examples up to and including the next one that begins with `command`.
    pub(super) fn run_through(&mut self, command: &str) {
        loop {
            let example =
                self.left.pop_front().unwrap_or_else(|| panic!("no further example of `{command}`"));
            self.run(&example);
            if example.starts_with(command) {
                return;
            }
        }
    }

    pub(super) fn run_the_rest(&mut self) {
        while let Some(example) = self.left.pop_front() {
            self.run(&example);
        }
    }

    fn run(&mut self, example: &str) {
        let mut lines = example.lines().take_while(|line| *line != "```");
        let mut arguments: Vec<&str> =
            lines.next().unwrap().split_whitespace().take_while(|word| *word != "#").collect();
        if let Some(flag) = arguments.iter().position(|word| *word == "--code") {
            arguments[flag + 1] = self.boarding_code.as_deref().expect("the rider has told the code");
        }
        let printed = if let "driver" | "rider" = arguments[0] {
            arguments.extend(self.invite.iter().flat_map(|line| ["--bootstrap", line]));
            self.nodes.push(self.reader.node(&arguments));
            self.nodes.last().unwrap().stderr()
        } else {
            let output = self.reader.run(&arguments);
            let (out, err) = texts(&output);
            assert!(output.status.success(), "{arguments:?}: {err}");
            out + &err
        };
        for shown in lines.filter(|line| *line != "…") {
            assert!(printed.lines().any(|line| shape(line) == shape(shown)), "{shown}\nis not in\n{printed}");
        }
    }
}

fn invite(place: &Place) -> String {
    string(&place.json(0, &["invite"])["invite"])
}

fn string(value: &Value) -> String {
    value.as_str().expect("a string").to_owned()
}

/// Waits until the newest ride of a node is in a state, and returns the ride.
fn reach(place: &Place, role: &str, state: &str) -> Value {
    let home = place.home(role);
    place.wait_state(&home, &string(&place.newest(&home)["ride_id"]), state)
}

#[test]
fn each_command_of_run_a_rider_prints_what_is_shown() {
    let (rider, driver) = (Place::new("run-a-rider"), Place::new("run-a-rider"));
    let _car = driver.node(&["driver", "--at", AT]);
    let mut examples = Examples::of("docs/run-a-rider.md", &rider);
    examples.join(&driver);
    examples.run_through("rider");
    rider.wait_offer(&rider.home("rider"));

    examples.run_through("ride request");
    let code = string(&reach(&rider, "rider", "en_route")["boarding_code"]);
    driver.json(0, &["ride", "arrive"]);
    driver.json(0, &["ride", "board", "--code", &code]);
    driver.json(0, &["ride", "complete"]);
    reach(&rider, "rider", "completed");
    examples.run_through("verify");

    // The guide shows an order that has no car yet.
    driver.json(0, &["offer", "--off"]);
    examples.run_the_rest();
}

#[test]
fn each_command_of_run_a_driver_prints_what_is_shown() {
    let page = "docs/run-a-driver.md";
    let (driver, rider) = (Place::of_new_user("run-a-driver"), Place::new("run-a-driver"));
    let mut examples = Examples::of(page, &driver);
    examples.run_through("driver");
    let _passenger = rider.node(&["rider", "--at", PICKUP, "--bootstrap", &invite(&driver)]);
    let request = ["ride", "request", "--from", PICKUP, "--to", TO, "--wait", "50s"];

    rider.json(0, &request);
    examples.boarding_code = Some(string(&reach(&rider, "rider", "en_route")["boarding_code"]));
    examples.run_through("ride paid");
    reach(&rider, "rider", "completed");

    examples.run_through("offer --accept ask");
    let search = Node::spawn(rider.command(&request));
    let asked = examples.nodes[0].wait_line("a rider requests");
    assert!(read(page).lines().any(|shown| shape(shown) == shape(&asked)), "{page} does not show\n{asked}");
    examples.run_through("ride accept");
    assert_eq!(search.ended(), Some(0), "{}", search.stderr());
    rider.json(0, &["ride", "cancel"]);
    reach(&driver, "driver", "cancelled");
    examples.run_the_rest();
}
