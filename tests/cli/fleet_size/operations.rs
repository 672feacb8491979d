//! Bookings, hires, remote places, large parties and shifts in the search for a fleet.

use super::{Firm, PLACES, POLICIES};

#[test]
fn one_car_leaves_in_time_for_far_bookings() {
    let outcome = Firm::new().run(&format!("booked_far.csv --map region.osm --uniform-speed 25 {POLICIES}"));
    assert_eq!(outcome.cars(), [1; 5]);
    assert_eq!(outcome.numbers("picked_up_s"), outcome.numbers("requested_s"));
}

#[test]
fn a_hire_keeps_its_car_for_the_recorded_time() {
    let firm = Firm::new();
    assert!(firm.run("long_hires.csv --map town.osm").cars().iter().all(|cars| (5..=7).contains(cars)));
    assert!(firm.first_screen().contains("On 4 trips the car waits"));

    firm.make(
        "pickup_time,dropoff_time",
        &["2026-03-18 08:00,2026-03-19 14:00", "2026-03-19 13:00,", "2026-03-19 14:30,"],
    );
    assert_eq!(firm.run("made.csv --map town.osm --fleet 1 --next-ride").of_runs("served"), [2.0; 2]);
}

#[test]
fn a_trip_that_leaves_the_map_counts_if_its_time_is_possible() {
    let firm = Firm::new();
    let [clipped, whole] =
        ["town", "region"].map(|map| firm.run(&format!("out_of_town.csv --map {map}.osm")));
    assert_eq!(clipped.json["requests"], 12);
    assert!(clipped.cars()[0] >= 5 && clipped.cars()[0].abs_diff(whole.cars()[0]) <= 1, "{}", clipped.said);

    firm.write("made.csv", &firm.read("out_of_town.csv").replacen("21.2,31.011", "0,0", 1));
    firm.dispatch("made.csv --service 90%,10m");
    assert!(firm.first_screen().contains("<p>All cars work 24 hours a day."));
    assert!(firm.first_screen().contains("Left out: 1 row with a place beyond the map.</p>"));
}

#[test]
fn one_of_two_cars_waits_at_the_airport() {
    assert_eq!(Firm::new().run("from_airport.csv --map region.osm --seed 0").cars(), [2, 2]);
}

#[test]
fn a_large_party_gets_one_large_car() {
    let firm = Firm::new();
    assert!(firm.run("party.csv --map town.osm").cars().iter().all(|cars| (3..=4).contains(cars)));
    assert!(firm.first_screen().contains("The fleet includes 1 car with 5 seats."));
    assert_eq!(firm.run("party.csv --map town.osm --fleet 6 --policy batched:5").of_runs("served"), [11.0]);
}

#[test]
fn callers_without_a_car_count_whatever_their_column_is_named() {
    let firm = Firm::new();
    for name in ["Request Creation Time", "created_at", "Anruf"] {
        firm.write("made.csv", &firm.read("no_car.csv").replace("Request Creation Time", name));
        let outcome = firm.run("made.csv --map town.osm --policy batched:5");
        assert_eq!((outcome.json["requests"].as_u64(), outcome.cars()), (Some(12), vec![3]), "{name}");
    }
}

#[test]
fn shifts_follow_the_named_time_zone() {
    let firm = Firm::new();
    let args = "utc.csv --map town.osm --cars morning_cars.csv --patience 15m --policy batched:5";
    for args in ["utc.csv --cars morning_cars.csv", "utc.csv --days 2026-03-18"] {
        assert!(firm.refusal(args).contains("count on the town's clocks: name its zone, as in --time-zone"));
    }
    firm.run(&format!("{args} --time-zone UTC"));
    let shifts = "Shifts: 3 cars from 07:30 to 15:30. No car works at the time of 12 trips.";
    assert!(firm.first_screen().contains(shifts));
    for zone in ["+02:00", "UTC+2"] {
        let outcome = firm.run(&format!("{args} --time-zone {zone}"));
        assert_eq!(outcome.of_runs("served"), [12.0]);
        assert!(!outcome.said.contains("warning"), "{}", outcome.said);
    }
}

#[test]
fn a_single_far_pickup_gets_a_car_of_its_own() {
    let firm = Firm::new();
    firm.write("made.csv", &(firm.read("trips.csv") + "far,2026-03-18 11:00:00,21.2,31.011,21.0,31.015\n"));
    let outcome = firm.run("made.csv --map region.osm");
    assert!(outcome.cars().iter().all(|cars| (4..=5).contains(cars)), "{}", outcome.said);
    assert_eq!(outcome.json["runs"][0]["served"], 13);
}

#[test]
fn an_answer_far_above_the_minimum_is_explained() {
    let firm = Firm::new();
    let corners = ["21.0,31.0", "21.02,31.02", "21.0,31.02", "21.02,31.0"];
    let rows: String =
        (0..200).map(|trip| format!("{},{},21.01,31.01\n", trip * 1_800, corners[trip % 4])).collect();
    firm.write("made.csv", &format!("t_s,{PLACES}\n{rows}"));
    firm.run("made.csv --map town.osm --uniform-speed 15 --service 80%,3m --policy batched:5");
    let text = "1 car could pick up every customer without any wait. Far more are needed here: 0 of 100 trips are booked";
    assert!(firm.first_screen().contains(text), "{}", firm.read("report/report.md"));
}

#[test]
fn no_next_ride_begins_after_the_shift() {
    let firm = Firm::new();
    firm.make("request_time", &["2026-03-18 17:58:00", "2026-03-18 18:01:00"]);
    firm.write("shift.csv", "lat,lon,shift_start,shift_end\n21.01,31.0,08:00,18:00\n");
    let args = "made.csv --map town.osm --cars shift.csv --uniform-speed 14 --patience 30m --next-ride";
    assert_eq!(firm.run(args).of_runs("served"), [1.0; 2]);
}
