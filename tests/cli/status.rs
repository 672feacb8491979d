//! What `status` and `doctor` say of a node that works.

use crate::process::{Place, text, texts};

#[test]
fn a_rider_that_joined_by_a_flag_is_shown_with_its_one_driver_and_without_a_false_warning() {
    let place = Place::new("status");
    let _driver = place.driver(&[]);
    let rider = place.rider(&[]);
    let home = place.home("rider");
    place.wait_offer(&home);
    let named = text(&home);
    let printed = |command: &[&str]| texts(&place.run(&[&["--home", named.as_str()], command].concat())).0;

    let status = printed(&["status"]);
    assert!(status.contains("1 driver and 0 riders live"), "{status}");
    let report = printed(&["doctor", "--no-mdns"]);
    assert!(report.contains("1 connected") && !report.contains("finds no peers"), "{report}");

    rider.terminate();
    let report = printed(&["doctor", "--no-mdns"]);
    assert!(report.contains("without --bootstrap, the node finds no peers"), "{report}");
}
