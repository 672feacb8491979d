//! A new map waits for the next profile.

use hailmesh_coop::MAP_PATH;
use hailmesh_osm::sample;
use reqwest::Method;
use serde_json::Value;
use sha2::{Digest as _, Sha256};

use super::office::{Office, answer};
use super::people::until;
use crate::process::text;

/// Imports a town of one street, and returns what the command says.
pub(super) fn import(office: &Office, street: &str) -> String {
    let ends = [(1, 407_580_000, -739_855_000), (2, 407_590_000, -739_855_000)];
    let extract = sample::extract(&ends, &[(&[1, 2], &[("highway", "residential"), ("name", street)])]);
    std::fs::write(office.place.path("town.osm.pbf"), extract).expect("written");
    office.place.refused(0, &["map", "import", "town.osm.pbf"])
}

/// Checks that terminals and phones get the map of the profile, and returns its hash.
pub(super) async fn serves_the_signed_map(office: &Office) -> Vec<u8> {
    let hashes = office.profile().await.map.expect("a map");
    let pack = format!("/map/{}", hashes.pack);
    let named = async || answer::<Value>(office.request(Method::GET, "/town.json")).await["map"].take();
    until(named, |named| *named == pack).await;
    for (path, hash) in [(MAP_PATH, hashes.file), (&pack, hashes.pack)] {
        let bytes = office.request(Method::GET, path).send().await.expect("an answer").bytes().await;
        assert_eq!(Sha256::digest(bytes.expect("a body"))[..], hash.as_bytes()[..], "{path}");
    }
    hashes.file.as_bytes().to_vec()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_import_changes_nothing_until_it_is_signed() {
    let office = Office::init("maps");
    let home = office.place.home("relay");
    let in_named_home =
        |args: &[&str]| office.place.json(0, &[&["--home", &text(&home), "coop"], args].concat());
    import(&office, "Elm Street");
    let serving = office.serve();
    in_named_home(&["sign", "--root-key", "root.key"]);
    let first = serves_the_signed_map(&office).await;

    assert!(import(&office, "Oak Street").contains("until you run `hailmesh coop sign"));
    assert_eq!(serves_the_signed_map(&office).await, first);
    in_named_home(&["backup", "backup"]);
    assert_eq!(
        Sha256::digest(std::fs::read(office.place.path("backup/town.map")).expect("a map"))[..],
        first
    );

    office.run(&["sign", "--root-key", "root.key"]);
    let second = serves_the_signed_map(&office).await;
    assert_ne!(second, first);
    serving.kill();

    // A co-op may have only the file that an import replaces.
    std::fs::remove_file(home.join("signed.map")).expect("the copy");
    import(&office, "Ash Street");
    let _serving = office.serve();
    assert_eq!(serves_the_signed_map(&office).await, second);
    std::fs::remove_file(home.with_file_name("town.map")).expect("the import");
    office.run(&["sign", "--root-key", "root.key"]);
    assert_eq!(serves_the_signed_map(&office).await, second);
}
