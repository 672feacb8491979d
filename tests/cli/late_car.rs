//! A late car, and the consent to a dearer one, on the terminal and in the app.

use crate::phones;
use crate::process::{AT, FROM, Node, Place, TO, text};

const TRIP: [&str; 4] = ["--from", FROM, "--to", TO];

/// A rider whose car turns out to be half an hour away, beside a free car that asks more.
struct Wait {
    /// The command that takes the dearer car, as `ride watch` names it.
    command: String,
    _nodes: [Node; 3],
    place: Place,
}

impl Wait {
    fn after(order: &[&str]) -> Self {
        let place = Place::new("late");
        let [first, second] = [place.node(&["driver", "--at", "40.7690,-73.9855"]), place.rider(&[])];
        let (late, rider) = (place.home("driver"), place.home("rider"));
        place.wait_offer(&rider);
        place.says(&rider, &[order, &TRIP].concat());
        let watch = Node::spawn(place.command(&["--home", &text(&rider), "ride", "watch"]));
        watch.wait_stdout(|line| line.contains("is en route"));
        place.says(&late, &["here", "40.8400,-73.9855"]);
        watch.wait_stdout(|line| line.starts_with("the car is about ") && line.ends_with(" min late"));

        let (home, invite) = (text(&place.path("dearer")), place.says(&rider, &["invite"]));
        let more = ["--tariff", "km=1.80", "--bootstrap", invite.trim()];
        let dearer = place.node(&[&["--home", &home, "driver", "--at", AT][..], &more].concat());
        let named = watch.wait_stdout(|line| line.starts_with("another car is "));
        let command = named.split('`').nth(1).expect("a command").to_owned();
        Self { command, _nodes: [first, second, dearer], place }
    }

    fn says(&self, args: &[&str]) -> String {
        self.place.says(&self.place.home("rider"), args)
    }

    /// Runs the command that was named, and waits until the ride has the dearer fare.
    fn consent(&self) {
        let words: Vec<_> = self.command.split(' ').skip(1).collect();
        let fare = words[3].replace("USD", " USD");
        assert!(self.says(&words).contains(&format!("for up to {fare}")));
        let dearer = text(&self.place.path("dearer"));
        let events =
            Node::spawn(self.place.command(&["--home", &dearer, "events", "--after", "0", "--json"]));
        events.wait_stdout(|line| line.contains("\"en_route\""));
        let shown = self.says(&["ride", "show"]);
        assert!(shown.contains(&fare) && !shown.contains("allow-fare"), "{shown}");
    }
}

#[test]
#[cfg_attr(lacks = "time", ignore = "slow; set HAILMESH_TEST_ALL=1")]
fn a_request_without_a_limit_leaves_a_late_car_for_a_dearer_one_only_by_the_command_that_it_names() {
    let wait = Wait::after(&["ride", "request", "--wait", "60s"]);
    let shown = wait.says(&["ride", "show"]);
    assert!(shown.contains(" min late") && shown.contains(&wait.command), "{shown}");
    let home = text(&wait.place.home("rider"));
    let ride = wait.place.json(0, &["--home", &home, "ride", "show"]);
    assert!(
        ride["delay_ms"].as_u64() > Some(20 * 60_000) && ride["waits_for"]["code"] == "car_too_dear",
        "{ride}"
    );
    assert!(
        wait.place.refused(2, &["--home", &home, "ride", "allow-fare", "30.00EUR"]).contains("is in USD")
    );
    assert!(wait.says(&["ride", "allow-fare", "0"]).contains("taken back"));
    wait.consent();
}

#[test]
#[cfg_attr(lacks = "time", ignore = "slow; set HAILMESH_TEST_ALL=1")]
fn an_order_says_how_late_its_car_is_and_names_the_dearer_one() {
    let wait = Wait::after(&["order", "place", "guest"]);
    let shown = wait.says(&["order", "show", "guest"]);
    assert!(shown.contains(" min late") && shown.contains(&wait.command), "{shown}");
    wait.consent();
}

#[test]
#[cfg_attr(
    any(lacks = "time", lacks = "browser"),
    ignore = "slow; set HAILMESH_TEST_ALL=1; needs chromium, playwright"
)]
fn a_waiting_rider_is_asked_about_a_dearer_car_and_takes_a_wrong_tap_back() {
    phones::play_from("late_car.py", &phones::place(), &[], &[]);
}
