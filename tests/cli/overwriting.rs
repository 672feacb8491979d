//! No command destroys a file that it did not write.

use std::fs;

use crate::process::{Place, text};
use crate::upgrade::{fixture, unpack};

const OWN: &str = "the user's own";

/// Runs a command where the user has these files, and checks that each is saved aside.
fn assert_saved_aside(place: &Place, line: &str, files: &[&str]) {
    for file in files {
        fs::create_dir_all(place.path(file).parent().expect("a folder")).expect("made");
        fs::write(place.path(file), OWN).expect("written");
        fs::write(place.path(&format!("{file}.before")), "older").expect("written");
    }
    let words: Vec<&str> = line.split(' ').collect();
    let said = place.refused(0, &words);
    for file in files {
        let read = |ending| fs::read(place.path(&format!("{file}{ending}"))).expect(file);
        assert!(said.contains(&format!("{file}.before-2")), "{said}");
        assert_eq!([read(".before"), read(".before-2")], [b"older", OWN.as_bytes()]);
        assert_ne!(read(""), OWN.as_bytes());
    }
    assert!(!place.refused(0, &words).contains(".before"), "{line}: its own files are replaced");
}

#[test]
fn imports_and_reports_save_the_users_files_aside() {
    let place = Place::new("aside");
    fs::copy(fixture("a60c066", "town.osm.pbf"), place.path("town.pbf")).expect("copied");
    fs::write(place.path("town.toml"), "name = 'town'\n[grid]\nvehicles = 2\nhours = 0.01\n")
        .expect("written");
    assert_saved_aside(&place, "sim import osm town.pbf --out city", &["city/nodes.csv", "city/edges.csv"]);
    assert_saved_aside(
        &place,
        "sim run town.toml --out run",
        &["run/rides.csv", "run/report.md", "run/report.json"],
    );
    assert_saved_aside(&place, "sim report run --out pages", &["pages/report.html"]);
    assert_saved_aside(&place, "map import town.pbf --out notes/map", &["notes/map"]);
    place.refused(0, &["map", "import", "town.pbf"]);
    assert_saved_aside(&place, "map pack notes/pack", &["notes/pack"]);
}

#[test]
fn a_receipt_replaces_no_file_and_an_earlier_one_keeps_its_change() {
    let place = Place::new("fixture");
    let home = unpack(&place, "a60c066", "rider");
    let _node = place.node(&["rider", "--home", &home]);
    let expected: serde_json::Value =
        serde_json::from_slice(&fs::read(fixture("a60c066", "expected.json")).expect("read")).expect("JSON");
    let rides = expected["rider"]["receipts"].as_object().expect("rides");
    let save = |name: &str| {
        let (ride, _) = rides.iter().find(|(_, file)| *file == name).expect("a ride");
        format!("--home {home} ride receipt {ride} --out notes/receipt")
    };
    assert_saved_aside(&place, &save("rider-3.receipt"), &["notes/receipt"]);
    let verify = |file: &str| place.json(0, &["verify", &text(&place.path(file))]);
    let changed = verify("notes/receipt");
    place.refused(0, &save("rider-0.receipt").split(' ').collect::<Vec<_>>());
    assert_eq!(verify("notes/receipt.before-3"), changed);
    assert_ne!(verify("notes/receipt"), changed);
}
