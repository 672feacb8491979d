//! A driver who is going somewhere, at the terminal.

use crate::process::{FROM, Place, text, texts};

const GOAL: &str = "40.866,-73.9855";

fn ride_to(place: &Place, to: &str, wait: &str) -> bool {
    let rider = text(&place.home("rider"));
    place
        .run(&["--home", &rider, "ride", "request", "--from", FROM, "--to", to, "--wait", wait])
        .status
        .success()
}

#[test]
fn a_heading_outlasts_a_restart_and_stores_no_exact_place() {
    let place = Place::new("heading");
    let driver = place.driver(&["--heading", GOAL]);
    assert!(driver.stderr().contains("you take only rides toward your goal"), "{}", driver.stderr());
    driver.kill();
    assert!(!std::fs::read_to_string(place.home("driver").join("heading.json")).unwrap().contains("40866"));
    let _nodes = [place.driver(&[]), place.rider(&[])];
    place.wait_offer(&place.home("rider"));
    assert!(texts(&place.run(&["offer"])).1.contains("until you arrive or for 120 min"));
    assert!(!ride_to(&place, "40.71,-73.9855", "4s"));
    assert!(texts(&place.run(&["offer", "--heading", "off"])).1.contains("in all directions"));
    assert!(ride_to(&place, "40.71,-73.9855", "60s"));
}

#[test]
fn a_car_that_arrives_tells_its_driver_and_stays_offline_after_a_restart() {
    let place = Place::new("arrival");
    let driver = place.driver(&[]);
    place.run(&["offer", "--off"]);
    place.json(0, &["offer", "--heading", GOAL, "--then-offline"]);
    assert_ne!(place.json(0, &["status"])["market"]["state"], "offline");
    place.json(0, &["here", GOAL]);
    driver.wait_line("you have reached the area of your goal");
    driver.wait_line("you are offline now");
    assert!(!texts(&place.run(&["offer"])).1.contains("toward"));
    driver.terminate();
    assert!(place.driver(&[]).stderr().contains("your shift has ended"));
}

#[test]
fn a_driver_does_not_start_toward_an_unknown_place() {
    let place = Place::new("nowhere");
    let driver = place.start(&["driver", "--heading", "home"]);
    assert_ne!(driver.ended(), Some(0));
    assert!(driver.stderr().contains("no map") && !driver.stderr().contains("Ready."), "{}", driver.stderr());
}

#[test]
fn a_damaged_heading_gets_a_refusal_that_quotes_no_place() {
    let place = Place::new("damaged-heading");
    place.driver(&["--heading", GOAL]).terminate();
    let damaged = r#"{"version":1,"heading":{"goal":[40.866,-73.9855]}}"#;
    std::fs::write(place.home("driver").join("heading.json"), damaged).unwrap();
    let refusal = place.refused(7, &["driver"]);
    assert!(refusal.contains("heading.json") && !refusal.contains("40.866"), "{refusal}");
}
