//! The web app in a real browser, and places by name on the command line.

use std::path::{Path, PathBuf};
use std::process::Command;

use hailmesh_osm::{Tags, sample};

use crate::process::{AT, Place, finish, program, text, texts};

/// Seven streets from west to east and seven avenues from north to south, some 1,500 m apart: a ride of minutes,
/// also for a slow browser.
pub(crate) fn town(dir: &Path) -> PathBuf {
    const STREETS: [&str; 7] = ["Elm", "Oak", "Ash", "Birch", "Cedar", "Maple", "Pine"];
    const AVENUES: [&str; 7] = ["First", "Second", "Third", "Fourth", "Fifth", "Sixth", "Seventh"];
    let corner = |row: i64, column: i64| {
        (1 + row * 7 + column, 407_580_000 + (row - 3) * 135_000, -739_855_000 + (column - 3) * 178_000)
    };
    let places: Vec<_> = (0..7).flat_map(|row| (0..7).map(move |column| corner(row, column))).collect();
    let names: Vec<String> = STREETS
        .iter()
        .map(|name| format!("{name} Street"))
        .chain(AVENUES.iter().map(|name| format!("{name} Avenue")))
        .collect();
    let refs: Vec<Vec<i64>> = (0..7)
        .map(|row| (0..7).map(|column| corner(row, column).0).collect())
        .chain((0..7).map(|column| (0..7).map(|row| corner(row, column).0).collect()))
        .collect();
    let tags: Vec<[(&str, &str); 2]> = names
        .iter()
        .enumerate()
        .map(|(at, name)| [("highway", if at < 7 { "residential" } else { "secondary" }), ("name", name)])
        .collect();
    let ways: Vec<(&[i64], Tags<'_>)> =
        refs.iter().zip(&tags).map(|(refs, tags)| (refs.as_slice(), tags.as_slice())).collect();
    let path = dir.join("town.osm.pbf");
    let districts = [(corner(3, 3).0, "Midtown"), (corner(0, 3).0, "Riverside")];
    let districts =
        districts.map(|(node, name)| [(node, ("place", "suburb")), (node, ("name", name))]).concat();
    std::fs::write(&path, sample::with_tags(&places, &districts, &ways)).expect("the folder is there");
    path
}

/// Writes cert.pem and key.pem, for localhost.
pub(crate) fn certificate(dir: &Path) {
    let signed = rcgen::generate_simple_self_signed(["localhost".to_owned()]).expect("a certificate");
    std::fs::write(dir.join("cert.pem"), signed.cert.pem()).expect("the folder is there");
    std::fs::write(dir.join("key.pem"), signed.key_pair.serialize_pem()).expect("the folder is there");
}

#[test]
#[ignore = "slow; run it with --ignored"]
fn a_ride_without_a_terminal() {
    let place = Place::new("web");
    let dir = place.path("");
    certificate(&dir);
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("web/app.py");
    let pictures = Path::new(env!("CARGO_TARGET_TMPDIR")).join("app");
    let run = Command::new(env!("PYTHON"))
        .arg(script)
        .arg(program())
        .arg(town(&dir))
        .arg(&pictures)
        .output()
        .expect("Python is installed");
    assert!(run.status.success(), "{}", String::from_utf8_lossy(&run.stderr));
    println!("pictures of all screens: {}", pictures.display());
}

#[test]
fn places_have_names_on_the_command_line() {
    let place = Place::new("names");
    let _driver = place.driver(&[]);
    let _rider = place.rider(&[]);
    let home = text(&place.home("rider"));
    let refused = place.refused_by_any(&["--home", &home, "quote", "--from", AT, "--to", "Elm Street"]);
    assert!(refused.contains("hailmesh map import"), "{refused}");
    place.run(&["--home", &home, "map", "import", &text(&town(&place.path("")))]);
    let to = |name| ["--home", &home, "quote", "--from", "Birch Street", "--to", name];
    let quotes = place.json(0, &to("elm street"));
    assert!(quotes["items"][0]["dist_m"].as_u64().is_some_and(|metres| metres > 2_000), "{quotes}");
    place.run(&["--home", &home, "map", "save", "home", "Pine Street"]);
    assert_eq!(
        place.json(0, &to("home"))["items"][0]["dist_m"],
        place.json(0, &to("pine street"))["items"][0]["dist_m"]
    );
    let refused = place.refused(2, &to("street"));
    assert!(refused.contains("may be one of") && refused.contains("Oak Street"), "{refused}");
    for unknown in ["Nowhere Road", "Elm Street #Nowhere", "Elm Street&limit=1"] {
        let refused = place.refused(2, &to(unknown));
        assert!(refused.contains("no place is called"), "{refused}");
    }
    let corner = place.refused(0, &["--home", &home, "map", "save", "work", "Elm Street & First Avenue"]);
    assert!(corner.contains("40.717") && corner.contains("-74.038"), "{corner}");
}

#[test]
fn a_ride_is_priced_by_road_and_a_driver_without_a_map_takes_it() {
    let place = Place::new("roads");
    let _driver = place.driver(&[]);
    let _rider = place.rider(&[]);
    let home = text(&place.home("rider"));
    // The corner two blocks north and two east, and a place 30 km outside of the town.
    let (corner, outside) = ("https://maps.google.com/?q=40.785,-73.9499", "41.1,-73.9855");
    let quote = |to| {
        let quotes = place.json(0, &["--home", &home, "quote", "--from", AT, "--to", to]);
        (quotes["items"][0]["dist_m"].as_u64().expect("a quote") / 100, quotes["fallback"].clone(), quotes)
    };
    let (by_line, fallback, _) = quote(corner);
    assert_eq!((by_line, fallback.as_str()), (55, Some("no_map")));

    let (extract, speeds) = (text(&town(&place.path(""))), text(&place.path("speeds.csv")));
    let import = ["--home", &home, "map", "import", &extract, "--speeds", &speeds];
    std::fs::write(&speeds, "25,26,50\nBirch Street,50\n").expect("written");
    assert!(place.refused(2, &import).contains("line 2: expected FROM,TO,KM/H"));
    std::fs::write(&speeds, "25,26,50\n1,49,50\n").expect("written");
    let said = place.refused(0, &import);
    assert!(said.contains("126 km of roads") && said.contains("left out: 1"), "{said}");
    assert_eq!(quote(outside).1, "off_road");
    let (by_road, fallback, quotes) = quote(corner);
    assert!(fallback.is_null() && (59..=60).contains(&by_road), "{quotes}");
    let ride = place.json(0, &["--home", &home, "ride", "request", "--from", AT, "--to", corner]);
    assert_eq!(ride["fare"], quotes["items"][0]["fare"]);
}

#[test]
#[cfg_attr(lacks = "script", ignore = "needs the program script, for a terminal")]
fn an_ambiguous_place_is_asked_about_at_a_terminal() {
    let place = Place::new("ambiguous");
    let _rider = place.node(&["rider", "--home", &text(&place.home("rider")), "--at", AT]);
    let home = text(&place.home("rider"));
    place.run(&["--home", &home, "map", "import", &text(&town(&place.path("")))]);
    for (answer, result) in [("1", "now mean this place"), ("", "no place is chosen")] {
        let save = format!("'{}' --home '{home}' map save work 'Mapel Street'", text(&program()));
        let mut command = Command::new("sh");
        command.args(["-c", "echo $0 | script -qec \"$1\" /dev/null", answer, &save]).env("SHELL", "/bin/sh");
        let (screen, _) = texts(&finish(command));
        assert!(screen.contains("1  Maple Street") && screen.contains(result), "{screen}");
    }
}
