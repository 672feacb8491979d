//! The zone in which a driver's periods count. Each driver has a night from 22:00 to 05:00.

use std::fs;
use std::os::unix::fs::symlink;

use hailmesh_types::Periods;
use jiff::Timestamp;
use jiff::tz::TimeZone;

use crate::fleet_size::first_week::sample;
use crate::process::{Place, text, texts};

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

/// Checks that the start, `prices` and `doctor` all name a zone, and all have this doubt about it or none.
fn assert_zone(place: &Place, zone: &str, doubt: Option<&str>) {
    let doctor = ["doctor", "--no-mdns"];
    let node = place.node(&["driver"]);
    let while_running = all_said(place, &doctor);
    node.terminate();
    for said in [node.stderr(), while_running, all_said(place, &["prices"]), all_said(place, &doctor)] {
        assert!(said.contains(zone), "{zone}: {said}");
        assert_eq!(said.contains("set driver.time_zone"), doubt.is_some(), "{said}");
        assert!(doubt.is_none_or(|doubt| said.contains(doubt)), "{said}");
    }
}

#[test]
fn a_machines_zone_counts_and_is_doubted_unless_it_fits_the_car() {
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
}

#[test]
fn a_maps_guess_yields_to_a_machine_that_fits_and_its_named_zone_does_not() {
    for (flags, machine, zone, doubt) in [
        (&[][..], "Africa/Cairo", "Africa/Cairo (from this machine)", None),
        (&[], "UTC", "UTC+02 (from the map)", Some("which is a guess")),
        (&["--time-zone", "Africa/Cairo"], "Africa/Johannesburg", "Africa/Cairo (from the map)", None),
    ] {
        let mut place = driver_in(&["TZ=UTC"], &format!("at = '{CAIRO}'"));
        for file in ["town.osm", "rush.csv"] {
            fs::write(place.path(file), sample(file)).unwrap();
        }
        place.json(0, &[&["map", "import", "town.osm", "--trips", "rush.csv"], flags].concat());
        place.go_through(&["env", "HAILMESH_CONFIG=driver.toml", &format!("TZ={machine}")]);
        assert_zone(&place, zone, doubt);
    }
}

#[test]
fn a_car_that_starts_without_a_position_is_warned_at_its_first() {
    let place = driver_in(&["TZ=Europe/Lisbon"], "");
    let node = place.node(&["driver"]);
    place.json(0, &["here", BENGALURU]);
    node.wait_line("does not fit the car's longitude");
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

/// What `coop init` says on a machine whose zone is in the file `localtime`.
fn founded_with_zone_file(place: &mut Place) -> String {
    place.go_through(&["env", &format!("TZ=:{}", text(&place.path("localtime")))]);
    let init = "coop init --name Cabs --url http://localhost:8080 --currency INR --root-key root.key";
    let output = place.run(&init.split(' ').collect::<Vec<_>>());
    let (out, said) = texts(&output);
    assert!(output.status.success(), "{said}");
    out + &said
}

#[test]
fn a_zone_is_named_through_a_chain_of_links_and_a_copy_gets_a_warning() {
    const KOLKATA: &str = "/usr/share/zoneinfo/Asia/Kolkata";
    let mut linked = Place::new("zones");
    symlink(KOLKATA, linked.path("of-host")).unwrap();
    symlink("of-host", linked.path("localtime")).unwrap();
    let said = founded_with_zone_file(&mut linked);
    assert!(said.contains("Asia/Kolkata, for bookings") && !said.contains("has no name"), "{said}");

    let mut copied = Place::new("zones");
    fs::copy(KOLKATA, copied.path("localtime")).unwrap();
    let said = founded_with_zone_file(&mut copied);
    assert!(said.contains("UTC, for bookings") && said.contains("time zone has no name"), "{said}");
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
