//! `hailmesh coop backup`: whole or not at all, in a series, and encrypted.
#![expect(deprecated, reason = "age-keygen makes X25519 keys by default")]

use std::fs;
use std::path::Path;

use age::x25519::Identity;
use hailmesh_node::home::{Existing, Home, write_private};

use super::health::{doctor, with_map};
use super::office::NAME;
use super::office::Office;
use crate::process::texts;

fn names(dir: &Path) -> Vec<String> {
    let entries = fs::read_dir(dir).expect("a folder").map(|entry| entry.expect("readable").file_name());
    let mut names: Vec<_> = entries.map(|name| name.to_string_lossy().into_owned()).collect();
    names.sort_unstable();
    names
}

#[test]
fn a_backup_that_fails_or_is_killed_does_not_stop_the_next() {
    let mut office = with_map("backup");
    // The store is the only file above this size, and the signal for it kills.
    office.place.go_through(&["sh", "-c", "ulimit -c 0; ulimit -f 40; exec \"$0\" \"$@\""]);
    office.place.refused_by_any(&["coop", "backup", "killed"]);
    assert!(names(&office.place.path("killed")).contains(&"town.map".to_owned()));
    office.place.go_through(&["sh", "-c", "trap '' XFSZ; ulimit -f 40; exec \"$0\" \"$@\""]);
    office.place.refused(1, &["coop", "backup", "failed"]);
    assert!(!office.place.path("failed").exists());
    office.place.go_through(&[]);
    assert_eq!(doctor(&office, "backup"), "warning");

    office.run(&["backup", "killed"]);
    assert_eq!(names(&office.place.path("killed")), ["coop.toml", "office.sqlite", "town.map"]);
    assert_eq!(doctor(&office, "backup"), "ok");
    assert!(office.place.refused(1, &["coop", "backup", "killed"]).contains("in use"));

    fs::remove_file(office.place.home("relay").join("signed.map")).expect("removed");
    fs::remove_file(office.place.home("town.map")).expect("removed");
    assert!(office.place.refused(7, &["coop", "backup", "mapless"]).contains("lack the signed map"));
    assert_eq!(doctor(&office, "map"), "failed");
}

#[test]
fn a_series_keeps_the_newest_and_an_encrypted_one_is_a_home_once_decrypted() {
    let (office, secret) = (with_map("series"), Identity::generate());
    let (series, earlier) =
        (office.place.path("series"), ["2025-01-30T033000Z", "2025-01-31T033000Z", "mine"]);
    for name in earlier {
        office.run(&["backup", &format!("series/{name}")]);
    }
    assert!(office.place.refused(2, &["coop", "backup", "series", "--encrypt-to", "me"]).contains("age1"));
    office.place.refused(2, &["coop", "backup", "series", "--keep", "0"]);
    office.run(&["backup", "series", "--keep", "2", "--encrypt-to", &secret.to_public().to_string()]);
    let [kept, new, mine] = &names(&series)[..] else { panic!("{:?}", names(&series)) };
    assert_eq!([kept.as_str(), mine.as_str()], earlier[1..]);

    let new = series.join(new);
    assert_eq!(names(&new), ["backup.json.age", "coop.toml.age", "office.sqlite.age", "town.map.age"]);
    assert!(!office.place.home("relay").join("backup.partial").exists());
    let restored = Home::open(office.place.path("restored")).expect("a folder");
    for name in names(&new) {
        let plain = age::decrypt(&secret, &fs::read(new.join(&name)).expect("a file")).expect("decrypted");
        let file = restored.dir().join(name.trim_end_matches(".age"));
        write_private(&file, &plain, Existing::Keep).expect("written");
    }
    assert!(office.place.json(0, &["--home", "restored", "coop", "poster"]).to_string().contains(NAME));
    let report = office.place.run(&["--home", "restored", "doctor"]);
    assert!(texts(&report).0.contains("the office is a backup of"), "{report:?}");
    assert_eq!(fs::read(restored.map()).ok(), fs::read(office.place.home("town.map")).ok());
    office.place.json(0, &["--home", "restored", "coop", "backup", "later"]);
    assert_eq!(names(&office.place.path("later")), names(&new));
}

#[test]
fn a_backup_by_hand_is_encrypted_as_those_of_the_service() {
    let mut office = Office::init("recipient");
    let secret = Identity::generate();
    office.place.go_through(&["env", &format!("HAILMESH_COOP_BACKUP_ENCRYPT_TO={}", secret.to_public())]);
    let _serving = office.serve();
    office.place.go_through(&[]);
    office.run(&["backup", "plain", "--plain"]);
    assert!(office.place.path("plain/office.sqlite").exists());
    office.run(&["backup", "by-hand"]);
    let store = fs::read(office.place.path("by-hand/office.sqlite.age")).expect("an encrypted store");
    assert!(age::decrypt(&secret, &store).expect("our key opens it").starts_with(b"SQLite"));

    fs::write(office.place.home("relay").join("backup.json"), "{").expect("written");
    assert!(office.place.refused(1, &["coop", "backup", "damaged"]).contains("--encrypt-to"));
    assert!(!office.place.path("damaged").exists());
}
