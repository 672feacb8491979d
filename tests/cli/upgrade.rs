//! The program on homes of other versions: those of the releases (`tests/released`), newer
//! ones and damaged ones.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::{Value, json};
use sqlx::sqlite::SqliteConnectOptions;
use sqlx::{ConnectOptions, Connection};

use crate::phones;
use crate::process::{Place, text, texts};

pub(crate) fn fixture(release: &str, name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("released").join(release).join(name)
}

/// Unpacks the home of a role without its configuration, and returns its path.
pub(crate) fn unpack(place: &Place, release: &str, role: &str) -> String {
    let mut tar = Command::new("tar");
    tar.arg("-xpzf").arg(fixture(release, &format!("{role}.tar.gz")));
    tar.args(["--no-same-owner", "--exclude=config.toml"]).current_dir(place.path(""));
    assert!(tar.status().expect("tar is there").success());
    text(&place.path(role))
}

pub(crate) fn files(home: &str) -> BTreeMap<PathBuf, Vec<u8>> {
    let paths = fs::read_dir(home).expect("a folder").map(|entry| entry.expect("an entry").path());
    let read = |path: PathBuf| {
        if path.is_dir() {
            files(&text(&path))
        } else {
            [(path.clone(), fs::read(path).expect("read"))].into()
        }
    };
    paths.flat_map(read).collect()
}

/// What `doctor` says about the store: the result, a colon and the detail.
fn diagnosis(place: &Place, home: &str) -> String {
    let output = place.run(&["--home", home, "doctor", "--no-mdns", "--json"]);
    let report: Value = serde_json::from_slice(&output.stdout).expect("JSON");
    let checks = report["checks"].as_array().expect("checks");
    let store = checks.iter().find(|check| check["name"] == "store").expect("a check of the store");
    [&store["result"], &store["detail"]].map(|part| part.as_str().expect("a text")).join(": ")
}

/// Fails unless `found` has all that `wanted` has.
pub(crate) fn assert_holds(found: &Value, wanted: &Value, at: &str) {
    match wanted {
        Value::Null => {}
        Value::Object(fields) => {
            fields
                .iter()
                .for_each(|(name, wanted)| assert_holds(&found[name], wanted, &format!("{at}.{name}")));
        }
        Value::Array(items) if found.as_array().is_some_and(|found| found.len() == items.len()) => {
            items
                .iter()
                .enumerate()
                .for_each(|(n, item)| assert_holds(&found[n], item, &format!("{at}[{n}]")));
        }
        _ => assert_eq!(found, wanted, "{at}"),
    }
}

fn opens_whole(release: &str) {
    let expected = fs::read(fixture(release, "expected.json")).expect("read");
    let expected: Value = serde_json::from_slice(&expected).expect("JSON");
    let place = Place::new("fixture");
    for role in ["driver", "rider"] {
        let home = unpack(&place, release, role);
        // Unpacking has moved the home, and a release that notices copies has left this mark.
        let notices_copies = Path::new(&home).join("last-run").exists();
        if notices_copies {
            assert!(diagnosis(&place, &home).contains("store adopt"));
            place.json(0, &["store", "adopt", "--home", &home]);
        }
        let untouched = files(&home);
        let said = diagnosis(&place, &home);
        let is_outdated = said.ends_with("the next start migrates it");
        assert!(said.starts_with("ok") && (is_outdated || notices_copies), "{said}");
        assert!(files(&home) == untouched, "doctor has changed the home");

        let node = place.node(&[role, "--home", &home]);
        assert!(diagnosis(&place, &home).ends_with("is open in the running node"));
        let show = |ride: &str| place.json(0, &["--home", &home, "ride", "show", ride]);
        let open = &expected[role]["open"];
        assert_holds(&show(open["ride_id"].as_str().expect("an id")), open, "open");
        for (ride, receipt) in expected[role]["receipts"].as_object().expect("rides") {
            assert_holds(&show(ride), &expected[role]["api"][format!("/v1/rides/{ride}")], ride);
            assert_eq!(show(ride)["eta_ms"].is_u64(), release == "3337542", "as its release shows it");
            let receipt = receipt.as_str().expect("a name");
            let again = text(&place.path(receipt));
            assert!(place.run(&["--home", &home, "ride", "receipt", ride, "--out", &again]).status.success());
            for file in [again, text(&fixture(release, receipt))] {
                assert_holds(&place.json(0, &["verify", &file]), &expected["receipts"][receipt], receipt);
            }
        }
        assert_eq!(node.terminate(), Some(0));
        assert!(diagnosis(&place, &home).ends_with("opens"));
    }
    let home = unpack(&place, release, "relay");
    let relay = place.node(&["relay", "--home", &home]);
    let status = place.json(0, &["--home", &home, "status"]).to_string();
    assert!(status.contains(expected["relay"]["peer_id"].as_str().expect("an id")), "{status}");
    assert_eq!(relay.terminate(), Some(0));
}

#[test]
fn homes_of_3337542_open_whole() {
    opens_whole("3337542");
}

#[test]
fn homes_of_9cefeb8_open_whole() {
    opens_whole("9cefeb8");
}

#[test]
fn homes_of_063f4c3_open_whole() {
    opens_whole("063f4c3");
}

#[test]
fn homes_of_396fbe8_open_whole() {
    opens_whole("396fbe8");
}

#[test]
fn homes_of_a60c066_open_whole() {
    opens_whole("a60c066");
}

#[test]
fn homes_of_a8a16c0_open_whole() {
    opens_whole("a8a16c0");
}

#[test]
fn homes_of_5c3be22_open_whole() {
    opens_whole("5c3be22");
}

#[test]
fn homes_of_21a8b44_open_whole() {
    opens_whole("21a8b44");
}

#[test]
fn homes_of_62d4a77_open_whole() {
    opens_whole("62d4a77");
}

#[test]
fn homes_of_09f21f6_open_whole() {
    opens_whole("09f21f6");
}

#[test]
fn homes_of_5e4da11_open_whole() {
    opens_whole("5e4da11");
}

#[test]
fn homes_of_a06f0cc_open_whole() {
    opens_whole("a06f0cc");
}

#[test]
fn a_copy_that_a06f0cc_has_started_gives_no_sum_until_its_loss_is_accepted() {
    let place = Place::new("elsewhere");
    unpack(&place, "a06f0cc", "accounts");
    let home = ["--home", "accounts/copied"];
    for (answer, code) in [("adopt", 1), ("forget", 0)] {
        place.json(0, &[&home[..], &["store", answer]].concat());
        let _node = place.driver(&home);
        let said = place.refused(code, &[&home[..], &["statement", "--from", "2020-01-01"]].concat());
        assert_eq!(said.contains("store forget"), code == 1, "{said}");
    }
}

#[test]
fn a_car_of_21a8b44_keeps_its_passenger_and_its_next_ride() {
    let place = Place::new("fixture");
    unpack(&place, "21a8b44", "next-ride");
    let expected = fs::read(place.path("next-ride/expected.json")).expect("read");
    let expected: Value = serde_json::from_slice(&expected).expect("JSON");
    let home = text(&place.path("next-ride/car"));
    let _node = place.node(&["driver", "--home", &home]);
    for ride in ["aboard", "next"].map(|name| expected[name]["driver"].as_str().expect("an id")) {
        let shown = place.json(0, &["--home", &home, "ride", "show", ride]);
        assert_holds(&shown, &expected["answers"]["car"][format!("/v1/rides/{ride}")], ride);
    }
}

#[test]
#[cfg_attr(lacks = "phone", ignore = "needs chromium, the Python package playwright, and deploy/bundle")]
fn a_browser_home_of_063f4c3_opens_whole() {
    phones::play_from("released.py", &phones::place(), &[], &[]);
}

/// The driver was killed, and its tariff has fees above the bounds of P4.4.
#[test]
fn rides_and_receipts_of_3337542_keep_their_high_fees() {
    let place = Place::new("fixture");
    let home = unpack(&place, "3337542", "high-fees");
    let node = place.node(&["driver", "--home", &home]);
    let (again, released) = (text(&place.path("receipt")), fixture("3337542", "high-fees.receipt"));
    let ride = "01MAR9DFMX5DC6YNYHCMPTJBAE";
    assert!(place.run(&["--home", &home, "ride", "receipt", ride, "--out", &again]).status.success());
    for file in [again, text(&released)] {
        assert_eq!(place.json(0, &["verify", &file])["total"]["amount"], 831);
    }
    assert_eq!(node.terminate(), Some(0));
    let receipt = hailmesh_wire::Receipt::decode(&fs::read(released).expect("read")).expect("a receipt");
    let heard = hailmesh_wire::AnyStatement::decode(receipt.statements[0].clone());
    assert!(heard.is_err_and(|error| error.to_string().contains("P4.4")), "the network takes such an offer");
}

#[tokio::test]
async fn doctor_refuses_what_the_node_refuses_and_neither_changes_the_home() {
    for (change, reason) in [
        (
            "INSERT INTO _sqlx_migrations (version, description, success, checksum, execution_time) \
             VALUES (9999, 'from the future', 1, x'00', 1)",
            "written by a newer version",
        ),
        ("UPDATE _sqlx_migrations SET checksum = x'00'", "is damaged"),
        ("UPDATE meta SET value = zeroblob(32) WHERE name = 'identity'", "belongs to the identity"),
        ("DROP TRIGGER statements_stay; DELETE FROM statements WHERE seq = 1", "is missing"),
    ] {
        let place = Place::new("fixture");
        let home = unpack(&place, "9cefeb8", "driver");
        let options = SqliteConnectOptions::new().filename(Path::new(&home).join("hailmesh.db"));
        let mut raw = options.connect().await.expect("opened");
        sqlx::raw_sql(change).execute(&mut raw).await.expect("written");
        raw.close().await.expect("closed");
        let before = files(&home);
        let said = diagnosis(&place, &home);
        assert!(said.starts_with("failed") && said.contains(reason), "{said}");
        assert!(files(&home) == before, "doctor has changed the home: {reason}");
        let node = place.start(&["driver", "--home", &home]);
        node.wait_line(reason);
        assert_eq!(node.ended(), Some(1));
        // A node counts its opening before it reads the rides.
        assert!(reason == "is missing" || files(&home) == before, "the node has changed the home: {reason}");
    }
}

#[tokio::test]
async fn an_old_ride_has_its_date_and_id_and_is_too_old_for_actions() {
    const OLD_RIDE: &str = "01MAR0YN15G2MNAW4QYZ8MCB2P";
    /// So many rides are in a node's memory. Its store has the earlier ones.
    const REMEMBERED_RIDES: usize = 1_024;
    let place = Place::new("fixture");
    let home = unpack(&place, "9cefeb8", "rider");
    let _node = place.node(&["rider", "--home", &home]);
    let ride = |args: &[&'static str]| [&["--home", home.as_str(), "ride"], args].concat();
    let old = place.json(0, &ride(&["show", OLD_RIDE]));
    let created = jiff::Timestamp::from_millisecond(old["created_ms"].as_i64().unwrap()).unwrap();
    let day = created.to_zoned_datetime(jiff::tz::TimeZone::system()).date().to_string();
    let (shown, _) = texts(&place.run(&ride(&["show", OLD_RIDE])));
    assert!(shown.contains(&day), "{shown}");
    let several = place.refused(2, &ride(&["receipt", &OLD_RIDE[..8], "--out", "receipt"]));
    assert!(several.contains("matches several rides") && several.contains(OLD_RIDE), "{several}");

    let read = |name: &str| fs::read_to_string(Path::new(&home).join(name)).unwrap();
    let api: Value = serde_json::from_str(&read("api.json")).unwrap();
    let (client, token) = (reqwest::Client::builder().no_proxy().build().unwrap(), read("api-token"));
    let post = |path: &str| {
        client.post(format!("{}/v1/rides{path}", api["url"].as_str().unwrap())).bearer_auth(token.trim())
    };
    let mut newest = place.newest(Path::new(&home));
    for key in 0..REMEMBERED_RIDES {
        let cancel = post(&format!("/{}/cancel", newest["ride_id"].as_str().expect("a ride")));
        cancel.json(&json!({})).send().await.unwrap().error_for_status().unwrap();
        let request =
            post("").header("idempotency-key", key).json(&json!({ "from": { "lat": 40.7, "lon": -74 } }));
        newest = request.send().await.unwrap().json().await.unwrap();
    }
    for action in [&["say", OLD_RIDE, "Hello"][..], &["dispute", OLD_RIDE, "--text", "A detour"]] {
        let said = place.refused(1, &ride(action));
        assert!(said.contains("too late") && said.contains(&day), "{said}");
    }
}
