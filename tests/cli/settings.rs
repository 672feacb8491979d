//! Configuration files as people write them.

use std::fs;
use std::process::Output;

use crate::process::{Place, finish, text, texts};

fn check(place: &Place, file: impl AsRef<[u8]>, action: &str) -> Output {
    fs::write(place.path("c.toml"), file).expect("written");
    place.run(&["--home", &text(&place.path("home")), "--config", "c.toml", "config", action])
}

/// The refusal of a file.
fn refusal(place: &Place, file: impl AsRef<[u8]>) -> String {
    let output = check(place, file, "check");
    let (_, err) = texts(&output);
    assert!(output.status.code() == Some(7) && err.len() < 1_000, "{:?}: {err:.2000}", output.status);
    err
}

#[test]
fn prices_in_a_file_follow_the_rules_of_the_flag() {
    let place = Place::new("prices");
    assert!(refusal(&place, "[driver.tariff]\nbase = 3\nper_km = 2\n").contains("3.00 if you mean 3.00 USD"));
    let forint = "[driver.tariff]\ncurrency = 'HUF'\nbase = 1100\nper_km = 440\n";
    assert!(refusal(&place, forint).contains("1100.00 if you mean 1100 HUF"));
    assert!(
        refusal(&place, "[driver.tariff]\ncurrency = 'KES'\nbase = 1.500\n").contains("can mean two sums")
    );
    assert!(
        refusal(&place, "[driver.tariff]\nbase = 54,50\n").contains("a number with a comma needs quotes")
    );
    for (prices, offer) in [
        ("currency = 'COP'\nbase = 4.500\nper_km = 1.200", "4500 COP + 1200 COP per km"),
        ("base = 250\nper_km = 1.200", "2.50 USD + 1.20 USD per km"),
        ("currency = 'VND'\nbase = 12000.0\nper_km = 15.000", "12000 VND + 15000 VND per km"),
    ] {
        let place = Place::new("prices");
        fs::write(place.path("c.toml"), format!("[driver.tariff]\n{prices}\n")).expect("written");
        let banner = place.driver(&["--config", "c.toml", "--store", "memory"]).stderr();
        assert!(banner.contains(offer), "{banner}");
    }
}

#[test]
fn retired_keys_are_accepted_with_a_warning() {
    let place = Place::new("retired");
    let output = check(&place, "[policy]\nmatching = 'assignment'\n[timers]\ncollect_ms = 150\n", "check");
    let (out, err) = texts(&output);
    assert!(
        out == "ok\n" && err.contains("policy.matching, timers.collect_ms (file c.toml) have no effect"),
        "{err}"
    );
    let mut place = place;
    place.go_through(&["env", "HAILMESH_POLICY__IDLENESS=500"]);
    let banner = place.driver(&[]).stderr();
    assert!(
        banner.contains("warning: policy.idleness (environment HAILMESH_POLICY__IDLENESS) has no"),
        "{banner}"
    );
}

#[test]
fn ordinary_spellings_are_read_and_absurd_files_get_a_short_refusal() {
    let place = Place::new("spellings");
    let file = "\u{feff}[rider]\r\nname = \"Zoë\"\r\n[driver]\r\nseats = 3.0\r\n";
    let utf16: Vec<u8> = file.encode_utf16().flat_map(u16::to_le_bytes).collect();
    for bytes in [file.as_bytes(), &utf16] {
        let (shown, err) = texts(&check(&place, bytes, "show"));
        assert!(
            shown.contains("rider.name = \"Zoë\"") && shown.contains("driver.seats = 3 "),
            "{shown}{err}"
        );
    }
    assert!(refusal(&place, b"[rider]\nname = 'Zo\xeb'\n").contains("line 2: a letter cannot be read"));
    assert!(refusal(&place, vec![0; 1 << 20]).contains("larger than the limit of 256 KiB"));
    let long = |part: &str| part.repeat(100_000);
    for file in [format!("a = {}", long("[")), format!("{}a = 1", long("a.")), format!("{} = 1", long("a"))] {
        refusal(&place, file);
    }
    assert!(refusal(&place, format!("[rider]\nname = '{}'", long("x"))).contains("at most 32 characters"));
}

#[test]
fn a_path_means_one_place_whatever_the_working_folder() {
    let place = Place::new("paths");
    for folder in ["etc", "a", "b"] {
        fs::create_dir(place.path(folder)).expect("made");
    }
    let file = text(&place.path("etc/c.toml"));
    fs::write(&file, "[store]\nurl = 'sqlite:rides.db'\n[app]\nmap = '~/town.map'\n").expect("written");
    let from = |folder: &str, action: &str| {
        let mut command = place.command(&["--home=~/home", "--config", &file, "config", action]);
        command.current_dir(place.path(folder)).env("HAILMESH_APP__CERT", "cert.pem");
        let (out, err) = texts(&finish(command));
        out + &err
    };
    let names = |shown: &str, path: &str| shown.contains(&format!("{}\"", text(&place.path(path))));
    for folder in ["a", "b"] {
        let shown = from(folder, "show");
        assert!(
            ["etc/rides.db", "town.map", "home/cert.pem"].iter().all(|path| names(&shown, path)),
            "{shown}"
        );
    }
    // A journal in the working folder is not lost.
    fs::write(place.path("a/rides.db"), "").expect("written");
    assert!(names(&from("a", "show"), "a/rides.db"));
    assert!(from("a", "check").contains("write the whole path"));

    assert_eq!(place.node(&["rider", "--home=~/home", "--store", "sqlite:~/own.db"]).terminate(), Some(0));
    assert!(
        place.path("own.db").exists()
            && place.path("home/identity.key").exists()
            && !place.path("~").exists()
    );
}
