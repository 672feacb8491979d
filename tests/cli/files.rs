//! Files that the program reads: their limits, their spellings, and strangers' text in them.

use std::fs::{self, File};

use hailmesh_osm::{Tags, sample};

use crate::process::{AT, Place, text, texts};

const GRID: &str = "[grid]\nblocks_x = 4\nblocks_y = 4\nriders_per_hour = 30\nhours = 0.1\nvehicles = 3\n";

fn write(place: &Place, name: &str, content: impl AsRef<[u8]>) -> String {
    let path = place.path(name);
    fs::create_dir_all(path.parent().expect("a folder")).expect("a folder");
    fs::write(&path, content).expect("written");
    text(&path)
}

/// As PowerShell writes a text.
fn utf16(text: &str) -> Vec<u8> {
    format!("\u{feff}{}", text.replace('\n', "\r\n")).encode_utf16().flat_map(u16::to_le_bytes).collect()
}

/// Two junctions, a street, a request and a car.
fn city(place: &Place, folder: &str) {
    for (file, content) in [
        ("nodes.csv", "node,lat,lon\n0,40.70,-74.00\n1,40.71,-74.00\n"),
        ("edges.csv", "from,to,length_km,speed_kmh\n0,1,1.2,20\n1,0,1.2,20\n"),
        (
            "requests.csv",
            "request_id,t_s,o_lat,o_lon,d_lat,d_lon,passengers\n0,10,40.70,-74.00,40.71,-74.00,1\n",
        ),
        ("vehicles.csv", "vehicle_id,lat,lon,seats\n0,40.70,-74.00,4\n"),
    ] {
        write(place, &format!("{folder}/{file}"), content);
    }
}

fn assert_inert(text: &str) {
    let steers = |c: char| (c.is_control() && c != '\n') || c == '\u{202e}';
    assert!(!text.contains(steers) && !text.contains("\nnext: fake"), "{text:?}");
}

#[test]
fn a_file_beyond_its_limit_gets_a_short_refusal_that_names_the_limit() {
    let place = Place::new("limits");
    city(&place, "city");
    // They have no blocks on the disk.
    for name in ["huge.toml", "city/requests.csv"] {
        File::create(place.path(name)).and_then(|file| file.set_len(20 << 30)).expect("a sparse file");
    }
    let node = "rider --no-mdns --listen /ip4/127.0.0.1/tcp/0";
    write(
        &place,
        "app.toml",
        "[app]\nurl = \"https://localhost:7\"\ncert = \"huge.toml\"\nkey = \"huge.toml\"\n",
    );
    for (line, limit) in [
        ("sim run huge.toml", "256 KiB"),
        ("sim run city", "2 GiB"),
        ("sim import tlc huge.toml --out made", "8 GiB"),
        ("sim import tlc /dev/zero --out made", "1 MiB"),
        ("sim import osm huge.toml --out made", "2 GiB"),
        ("sim import osm huge.toml --out made --area 1,1,2,2", "16 GiB"),
        ("sim report huge.toml", "128 MiB"),
        ("sim watch huge.toml --print", "512 MiB"),
        ("map import huge.toml", "2 GiB"),
        ("key import huge.toml --role rider", "16 KiB"),
        ("key import /dev/zero --role rider", "16 KiB"),
        ("key new --role rider --passphrase-file /dev/zero", "64 KiB"),
        ("verify /dev/zero", "64 KiB"),
        (&format!("{node} --config app.toml"), "1 MiB"),
    ] {
        let message = place.refused_by_any(&line.split(' ').collect::<Vec<_>>());
        assert!(message.contains(&format!("limit of {limit}")) && message.len() < 1_000, "{line}: {message}");
    }
    let message = place.refused(7, &["sim", "import", "osm", "/dev/zero", "--out", "made"]);
    assert!(message.contains("no OpenStreetMap file"), "{message}");
    let message = place.refused(7, &["sim", "watch", "city/nodes.csv", "--print"]);
    assert!(message.contains("this is no replay"), "{message}");
}

#[test]
fn a_key_file_cannot_ask_for_gigabytes_of_memory() {
    let place = Place::new("key-work");
    let key = write(&place, "key", "age-encryption.org/v1\n-> scrypt AAAAAAAAAAAAAAAAAAAAAA 21\n");
    let words = write(&place, "words", "horse\n");
    let message = place.refused(1, &["key", "import", &key, "--role", "rider", "--passphrase-file", &words]);
    assert!(message.contains("expected 2^17 to 2^20"), "{message}");
}

#[test]
fn keys_and_passphrases_are_read_as_windows_writes_them() {
    let place = Place::new("key-forms");
    let identity = place.json(0, &["--home", "first", "key", "new"])["identity"].clone();
    let (exported, _) = texts(&place.run(&["--home", "first", "key", "export"]));
    let key = write(&place, "key", utf16(&format!("\n{}", exported.replace('\n', " \n"))));
    let marked = write(&place, "marked", "\u{feff}grüner Tee\r\n");
    let imported = place.json(0, &["--home", "second", "key", "import", &key, "--passphrase-file", &marked]);
    assert_eq!(imported["identity"], identity);
    let wide = write(&place, "wide", utf16("grüner Tee\n"));
    assert_eq!(
        place.json(0, &["--home", "second", "key", "show", "--passphrase-file", &wide])["identity"],
        identity
    );
}

#[test]
fn a_key_whose_passphrase_holds_the_byte_order_mark_opens() {
    let place = Place::new("key-marked");
    let key = write(&place, "home/identity.key", include_bytes!("marked_passphrase.age"));
    #[cfg(unix)]
    for (path, mode) in [(place.path("home"), 0o700), (key.into(), 0o600)] {
        fs::set_permissions(path, std::os::unix::fs::PermissionsExt::from_mode(mode)).expect("set");
    }
    let marked = write(&place, "marked", "\u{feff}correct horse\r\n");
    let shown = place.json(0, &["--home", "home", "key", "show", "--passphrase-file", &marked]);
    assert_eq!(shown["identity"], "58f0819e93d92af52af9080d8b152cc4a1ad41ba1d3c9baf8ccf3ca00449144f");
}

#[test]
fn a_description_names_its_folder_from_where_it_lies_or_from_the_home() {
    let place = Place::new("folders");
    city(&place, "cities/town");
    for folder in ["../cities/town", "~/cities/town"] {
        let file = write(&place, "plans/plan.toml", utf16(&format!("folder = \"{folder}\"\n")));
        assert_eq!(
            place.json(0, &["sim", "run", &file, "--policy", "first-come"])["requests"],
            1,
            "{folder}"
        );
    }
}

#[test]
fn other_names_of_p2p_run_with_a_warning() {
    let place = Place::new("aliases");
    let file = write(&place, "grid.toml", GRID);
    let line = ["sim", "run", &file, "--policy", "p2p:nearest", "--assert", "p2p:nearest.double_bookings==0"];
    let message = place.refused(0, &line);
    assert_eq!(message.matches("the policy p2p:nearest runs as p2p").count(), 1, "{message}");
}

#[test]
fn the_name_of_a_scenario_stays_text() {
    let place = Place::new("scenario-name");
    let name = r#"name = "a\u001b[2J\nnext: fake\u009b\u202e<script>""#;
    let file = write(&place, "grid.toml", format!("{name}\n{GRID}"));
    let run = ["sim", "run", &file, "--policy", "first-come", "--out", "out"];
    for line in [&run[..], &["sim", "report", "out"], &[&run[..], &["--json"]].concat()] {
        let (out, err) = texts(&place.run(line));
        assert!(out.contains("<script>"), "{out}\n{err}");
        assert_inert(&format!("{out}{err}"));
    }
    assert_eq!(place.json(0, &run)["scenario"], "a\u{1b}[2J\nnext: fake\u{9b}\u{202e}<script>");
    for page in ["out/report.html", "out/report.md"] {
        let page = fs::read_to_string(place.path(page)).expect("a page");
        assert!(!page.contains("<script"), "{page}");
        assert_inert(&page);
    }
}

#[test]
fn names_of_a_map_stay_text() {
    let place = Place::new("map-names");
    let points = [(1, 407_580_000, -739_855_000), (2, 407_590_000, -739_855_000)];
    let first: Tags<'_> = &[("highway", "residential"), ("name", "Elm \u{1b}[31mA\nnext: fake")];
    let second: Tags<'_> = &[("highway", "residential"), ("name", "Elm B\u{202e}x")];
    let extract =
        write(&place, "town.osm.pbf", sample::extract(&points, &[(&[1, 2], first), (&[2, 1], second)]));
    let _rider = place.node(&["rider", "--at", AT]);
    place.refused(0, &["map", "import", &extract]);
    let message = place.refused(2, &["quote", "--from", "Elm", "--to", "Elm"]);
    assert!(message.contains("A next: fake") && message.contains("Elm Bx"), "{message}");
    assert_inert(&message);
}
