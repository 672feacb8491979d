//! The zone in which a driver's periods count. Each driver has a night from 22:00 to 05:00.

use std::fs;
use std::os::unix::fs::symlink;

use hailmesh_types::Periods;
use jiff::Timestamp;
use jiff::tz::TimeZone;

use crate::fleet_size::first_week::sample;
use crate::process::{FROM, Place, TO, text, texts};

const BENGALURU: &str = "12.97,77.59";
const CAIRO: &str = "30.046,31.227";
const NIGHT: &str = "[[driver.periods]]\nname = 'night'\nfrom = '22:00'\nto = '05:00'\ntariff.base = '3.90'";

fn driver_in(environment: &[&str], settings: &str) -> Place {
    let mut place = Place::new("zones");
    place.go_through(&[&["env", "HAILMESH_CONFIG=driver.toml"], environment].concat());
    fs::write(place.path("driver.toml"), format!("[driver]\n{settings}\n{NIGHT}\n")).unwrap();
    place
}

fn all_said(place: &Place, args: &[&str]) -> String {
    let (out, said) = texts(&place.run(args));
    out + &said
}

/// Checks that the start, `prices` and `doctor` all name a zone. With a doubt, all name that, and the start refuses.
fn assert_zone(place: &Place, zone: &str, doubt: Option<&str>) {
    let doctor = ["doctor", "--no-mdns"];
    let mut answers = vec![all_said(place, &["prices"])];
    if doubt.is_some() {
        answers.extend([place.refused(7, &["driver"]), all_said(place, &["config", "check"])]);
    } else {
        let node = place.node(&["driver"]);
        answers.push(all_said(place, &doctor));
        node.terminate();
        answers.push(node.stderr());
    }
    answers.push(all_said(place, &doctor));
    for said in answers {
        assert!(said.contains(zone), "{zone}: {said}");
        assert_eq!(said.contains("set driver.time_zone"), doubt.is_some(), "{said}");
        assert!(doubt.is_none_or(|doubt| said.contains(doubt)), "{said}");
    }
}

#[test]
fn a_machines_zone_counts_only_if_it_fits_the_car() {
    for (zone, at, name, doubt) in [
        ("Asia/Kolkata", BENGALURU, "Asia/Kolkata (from this machine)", None),
        ("UTC", BENGALURU, "UTC (from this machine)", Some("does not fit the town's longitude, near UTC+05")),
        ("Europe/Lisbon", BENGALURU, "Europe/Lisbon (from this machine)", Some("does not fit")),
        ("UTC", "38.72,-9.14", "UTC (from this machine)", Some("may lack the town's summer time")),
        ("Asia/Kolkatta", BENGALURU, "UTC (from this machine)", Some("check TZ")),
    ] {
        assert_zone(&driver_in(&[&format!("TZ={zone}")], &format!("at = '{at}'")), name, doubt);
    }
}

#[test]
fn a_named_zone_counts_first_and_is_checked_too() {
    let named = |zone| driver_in(&["TZ=Asia/Kolkata"], &format!("at = '{BENGALURU}'\ntime_zone = '{zone}'"));
    assert_zone(&named("Asia/Colombo"), "Asia/Colombo (from driver.time_zone)", None);
    assert_zone(&named("Europe/Lisbon"), "Europe/Lisbon (from driver.time_zone)", Some("does not fit"));
    let kashgar = driver_in(&[], "at = '39.47,75.99'\ntime_zone = 'Asia/Shanghai'");
    assert_zone(&kashgar, "Asia/Shanghai (from driver.time_zone)", None);
}

#[test]
fn a_saved_offer_leaves_the_periods_and_their_zone_in_force() {
    let place = driver_in(&[], &format!("at = '{BENGALURU}'\ntime_zone = 'Asia/Kolkata'"));
    let node = place.node(&["driver"]);
    place.json(0, &["offer", "--seats", "3"]);
    node.terminate();
    assert_zone(&place, "Asia/Kolkata (from driver.time_zone)", None);
}

#[test]
fn the_zone_of_a_fitted_map_counts_before_the_machines() {
    let mut place = driver_in(&["TZ=UTC"], &format!("at = '{CAIRO}'"));
    for file in ["town.osm", "rush.csv"] {
        fs::write(place.path(file), sample(file)).unwrap();
    }
    place.json(0, &["map", "import", "town.osm", "--trips", "rush.csv", "--time-zone", "Africa/Cairo"]);
    place.go_through(&["env", "HAILMESH_CONFIG=driver.toml", "TZ=Africa/Johannesburg"]);
    assert_zone(&place, "Africa/Cairo (from the map)", None);
}

#[test]
fn a_machines_zone_is_a_guess_for_a_car_without_a_position() {
    assert_zone(
        &driver_in(&["TZ=Europe/Lisbon"], ""),
        "Europe/Lisbon (from this machine)",
        Some("which is a guess"),
    );
}

#[test]
fn days_are_those_of_the_drivers_zone() {
    // At any time, one of these zones has another date than the machine, which is in UTC.
    for (zone, at) in [("Pacific/Kiritimati", "1.87,-157.43"), ("Pacific/Pago_Pago", "-14.28,-170.70")] {
        let place = driver_in(&["TZ=UTC"], &format!("at = '{at}'\ntime_zone = '{zone}'"));
        let _node = place.node(&["driver"]);
        let today = || Timestamp::now().to_zoned_datetime(TimeZone::get(zone).unwrap()).date().to_string();
        let before = today();
        let last = place.json(0, &["statement", "--from", "2026-01-01"])["to"].as_str().unwrap().to_owned();
        let earnings = all_said(&place, &["earnings", "--days", "1"]);
        let days = [before, today()];
        assert!(days.contains(&last) && days.iter().any(|day| earnings.contains(day)), "{last}, {earnings}");
    }
}

#[test]
fn an_export_has_the_days_of_the_statement() {
    // The two zones are 25 hours apart, so they never have the same date.
    let mut place = Place::new("export-days");
    place.go_through(&["env", "TZ=Pacific/Pago_Pago", "HAILMESH_DRIVER__TIME_ZONE=Pacific/Kiritimati"]);
    let _nodes = [place.driver(&[]), place.rider(&[])];
    place.wait_offer(&place.home("rider"));
    place.json(0, &["ride", "request", "--from", FROM, "--to", TO]);
    let began_ms = place.newest(&place.home("driver"))["created_ms"].as_i64().unwrap();
    let began = Timestamp::from_millisecond(began_ms).unwrap();
    for (zone, rides) in [("Pacific/Kiritimati", 1), ("Pacific/Pago_Pago", 0)] {
        let day = began.to_zoned_datetime(TimeZone::get(zone).unwrap()).date().to_string();
        let export = place.json(0, &["export", "--from", &day, "--to", &day]);
        let driven = export["items"].as_array().unwrap().iter().filter(|ride| ride["role"] == "driver");
        assert_eq!(driven.count(), rides, "{day}");
    }
}

/// Writes a folder of zone data whose only zone, `Made/Up`, is so many hours ahead of UTC. Returns its variable.
pub(crate) fn zone_data(place: &Place, hours: i32) -> String {
    let counts = [0_u32, 0, 0, 0, 1, 4].map(u32::to_be_bytes).concat();
    let file = [b"TZif", &[0; 16][..], &counts, &(hours * 3_600).to_be_bytes(), b"\0\0MUT\0"].concat();
    fs::create_dir_all(place.path("zones/Made")).unwrap();
    fs::write(place.path("zones/Made/Up"), file).unwrap();
    format!("TZDIR={}", text(&place.path("zones")))
}

#[test]
fn missing_zone_data_is_named() {
    let mut place = driver_in(&[], &format!("at = '{BENGALURU}'"));
    let data = zone_data(&place, 0);
    place.go_through(&["env", "HAILMESH_CONFIG=driver.toml", "TZ=Asia/Kolkata", &data]);
    assert_zone(&place, "UTC (from this machine)", Some("install the package tzdata"));
    fs::write(place.path("driver.toml"), "[driver]\ntime_zone = 'Europe/Lisbon'").unwrap();
    assert!(place.refused(7, &["prices"]).contains("tzdata"));
}

const INIT: [&str; 10] = [
    "coop",
    "init",
    "--name",
    "Cabs",
    "--url",
    "http://localhost:8080",
    "--currency",
    "INR",
    "--root-key",
    "root.key",
];

#[test]
fn a_coop_takes_a_machines_zone_only_if_that_is_named_after_a_town() {
    const KOLKATA: &str = "/usr/share/zoneinfo/Asia/Kolkata";
    let mut place = Place::new("zones");
    let of_file = format!("TZ=:{}", text(&place.path("localtime")));
    fs::copy(KOLKATA, place.path("localtime")).unwrap();
    for zone in ["TZ=UTC", "TZ=Etc/UTC", &of_file] {
        place.go_through(&["env", zone]);
        assert!(place.refused(2, &INIT).contains("--time-zone"), "{zone}");
    }
    fs::remove_file(place.path("localtime")).unwrap();
    symlink(KOLKATA, place.path("of-host")).unwrap();
    symlink("of-host", place.path("localtime")).unwrap();
    assert_eq!(place.json(0, &INIT)["time_zone"], "Asia/Kolkata");
}

#[test]
fn a_coop_refuses_a_zone_that_does_not_fit_its_map() {
    let mut place = Place::new("zones");
    fs::write(place.path("town.osm"), sample("town.osm")).unwrap();
    place.json(0, &["map", "import", "town.osm"]);
    place.go_through(&["env", "TZ=America/New_York"]);
    assert!(place.refused(2, &INIT).contains("America/New_York does not fit"));
    place.json(0, &[&INIT[..], &["--time-zone", "Africa/Cairo"]].concat());

    let file = place.home("relay").join("coop.toml");
    let draft = fs::read_to_string(&file).unwrap().replace("Africa/Cairo", "America/New_York");
    fs::write(
        &file,
        draft + "\n[[fares.periods]]\nname = 'night'\nfrom = '22:00'\nto = '05:00'\ntariff.base = '90.00'\n",
    )
    .unwrap();
    assert!(
        place.refused(7, &["coop", "sign", "--root-key", "root.key"]).contains("set time_zone in coop.toml")
    );
}

#[test]
fn the_changes_of_a_zone_without_a_rule_for_later_years_end() {
    const CHANGE_S: i32 = 1_800_000_000;
    let counts = [0_u32, 0, 0, 1, 2, 4].map(u32::to_be_bytes).concat();
    let offsets = [&[0; 6][..], &3_600_i32.to_be_bytes(), &[0; 2]].concat();
    let file = [b"TZif", &[0; 16][..], &counts, &CHANGE_S.to_be_bytes(), &[1], &offsets, b"MUT\0"].concat();
    let zone = TimeZone::tzif("Made/Up", &file).unwrap();
    let before = Timestamp::from_second(i64::from(CHANGE_S) - 1).unwrap();
    let periods = Periods::in_zone(Vec::new(), &zone, before);
    assert_eq!(periods.utc_offsets[1..], [(i64::from(CHANGE_S), 3_600)]);
    assert!(periods.follows(&zone, before));
}
