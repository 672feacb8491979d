//! What goes wrong on a co-op's machine shows in `/readyz`, `doctor` and the metrics, and ends with its cause.

use std::fs;
use std::os::unix::fs::FileExt as _;
use std::process::Command;

use hailmesh_osm::sample;
use reqwest::Method;
use serde_json::Value;
use sqlx::sqlite::SqliteConnectOptions;
use sqlx::{ConnectOptions as _, Connection as _};

use super::office::Office;
use super::people::{Person, until};
use crate::machine::{api_answer, faketime};
use crate::process::{Node, text, texts};

/// A co-op whose profile names a map.
pub(super) fn with_map(network: &str) -> Office {
    let office = with_map_in_utc(network);
    office.move_to_new_york();
    office
}

/// A co-op whose map is of New York, and whose time zone is UTC.
pub(super) fn with_map_in_utc(network: &str) -> Office {
    let office = Office::init(network);
    let ends = [(1, 407_580_000, -739_855_000), (2, 407_590_000, -739_855_000)];
    let extract = sample::extract(&ends, &[(&[1, 2], &[("highway", "residential"), ("name", "Elm Street")])]);
    fs::write(office.place.path("town.osm.pbf"), extract).expect("written");
    office.place.json(0, &["map", "import", "town.osm.pbf"]);
    office.run(&["sign", "--root-key", "root.key"]);
    office
}

/// The result of one check of `doctor`.
pub(super) fn doctor(office: &Office, name: &str) -> Value {
    let (out, err) = texts(&office.place.run(&["doctor", "--json"]));
    let report: Value = serde_json::from_str(&out).unwrap_or_else(|_| panic!("{out}{err}"));
    let found: Vec<_> =
        report["checks"].as_array().expect("checks").iter().filter(|it| it["name"] == name).collect();
    assert_eq!(found.len(), 1, "{name}: {report}");
    found[0]["result"].clone()
}

/// Waits until the public `/readyz` gives this answer, which says nothing more.
async fn site_says(office: &Office, wanted: &str) {
    let said = async || {
        let answer = office.request(Method::GET, "/readyz").send().await.expect("the site answers");
        format!("{} {}", answer.status().as_u16(), answer.text().await.expect("a body")).into()
    };
    until(said, |said| said == wanted).await;
}

/// Waits until a check has this result in the metrics, and compares the other places with it.
async fn shows(office: &Office, name: &str, result: &str) {
    let home = office.place.home("relay");
    let status = ["ok", "warning", "failed"].iter().position(|it| *it == result).expect("a result");
    let line = format!("hailmesh_check_status{{check=\"{name}\"}} {status}");
    let lines = async || api_answer(&home, "/metrics").lines().filter(|it| it.contains("_check_")).collect();
    until(lines, |lines| lines.as_array().is_some_and(|lines| lines.iter().any(|it| *it == line))).await;
    let (ready, is_failed) = (api_answer(&home, "/readyz"), result == "failed");
    assert_eq!(ready.starts_with("HTTP/1.1 503") && ready.contains(name), is_failed, "{name}: {ready}");
    site_says(office, if is_failed { "503 not ready\n" } else { "200 ready\n" }).await;
    assert_eq!(doctor(office, name), result, "{name}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn damaged_files_and_old_backups_are_reported() {
    let office = with_map("health");
    let home = office.place.home("relay");
    let serving = office.serve();
    for name in ["office", "profile", "map", "clock"] {
        shows(&office, name, "ok").await;
    }
    // Warnings are no failure, and neither is a night without phones.
    office.place.json(0, &["doctor"]);
    shows(&office, "backup", "warning").await;
    office.run(&["backup", "backup"]);
    shows(&office, "backup", "ok").await;
    assert!(api_answer(&home, "/metrics").contains("\nhailmesh_backup_age_seconds "));

    let three_days_ago = jiff::Timestamp::now() - jiff::SignedDuration::from_hours(72);
    fs::write(home.join("last-backup"), three_days_ago.to_string()).expect("written");
    let draft = fs::read_to_string(home.join("coop.toml")).expect("the draft");
    fs::write(home.join("coop.toml"), draft.replace("street_hails = true", "street_hails = false"))
        .expect("written");
    shows(&office, "backup", "warning").await;
    shows(&office, "profile", "warning").await;

    let map = fs::read(home.join("signed.map")).expect("the signed map");
    fs::write(home.join("signed.map"), &map[1..]).expect("written");
    shows(&office, "map", "failed").await;
    fs::write(home.join("signed.map"), &map).expect("written");
    shows(&office, "map", "ok").await;

    let path = home.join("office.sqlite");
    let mut store = SqliteConnectOptions::new().filename(&path).connect().await.expect("the store");
    let page =
        "SELECT rootpage, (SELECT page_size FROM pragma_page_size) FROM sqlite_schema WHERE name = 'member'";
    let (page, size): (u32, u32) = sqlx::query_as(page).fetch_one(&mut store).await.expect("the table");
    store.close().await.expect("closed");
    let file = fs::OpenOptions::new().write(true).open(&path).expect("the store");
    file.write_all_at(&vec![0; size as usize], ((page - 1) * size).into()).expect("written");
    shows(&office, "office", "failed").await;
    serving.wait_line("a check fails");
    serving.kill();
    assert_eq!(doctor(&office, "office"), "failed");
    assert!(office.place.refused(1, &["coop", "backup", "damaged"]).contains("store"));
    assert!(!office.place.path("damaged").exists());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[cfg_attr(lacks = "faketime", ignore = "needs faketime")]
async fn a_clock_that_is_a_day_off_is_reported() {
    let mut office = Office::init("health-clock");
    let serving = office.serve();
    let mut driver = Person::joined(&office.link, "driver");
    driver.enrol(&office);
    serving.kill();
    let preload = format!("LD_PRELOAD={}", faketime());
    for offset in ["FAKETIME=-1d", "FAKETIME=+1d"] {
        driver.node.kill();
        office.place.go_through(&["env", &preload, "FAKETIME_DONT_FAKE_MONOTONIC=1", offset]);
        if offset.contains('-') {
            assert_eq!(doctor(&office, "clock"), "warning", "the approval lies in the future");
        }
        let _serving = office.serve();
        driver.resume();
        shows(&office, "clock", "failed").await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[cfg_attr(lacks = "namespaces", ignore = "needs user namespaces and ip")]
async fn a_co_op_starts_on_a_full_disk_and_says_so() {
    let mut office = with_map("health-disk");
    assert_eq!(office.serve().terminate(), Some(0));
    let fill = "mkdir small && mount -t tmpfs -o size=8m tmpfs small && cp -a data/. small && mount --bind small data \
                && \"$0\" store adopt --home \"$1\" && { cat /dev/zero > data/filler; echo full; exec sleep 600; }";
    let mut holder = Command::new("unshare");
    holder.args(["-rm", "sh", "-c", fill]).current_dir(office.place.path(""));
    holder.arg(office.place.command(&[]).get_program()).arg(office.place.home("relay"));
    let holder = Node::spawn(holder);
    holder.wait_stdout(|line| line == "full");
    office.place.go_through(&["nsenter", "-t", holder.id(), "-m", "-U", "-w", "--preserve-credentials"]);
    let inside = |name: &str| format!("/proc/{}/root{}", holder.id(), text(&office.place.path(name)));

    let _serving = office.serve();
    site_says(&office, "503 not ready\n").await;
    assert!(office.profile().await.map.is_some(), "phones get their news");
    assert_eq!(doctor(&office, "disk"), "failed");
    assert!(office.place.refused(1, &["coop", "backup", "data/backup"]).contains("No space"));
    assert!(!fs::exists(inside("data/backup")).expect("readable"));

    fs::remove_file(inside("data/filler")).expect("removed");
    site_says(&office, "200 ready\n").await;
    office.run(&["backup", "data/backup"]);
    until(async || doctor(&office, "api"), |result| result == "ok").await;
    assert_eq!(doctor(&office, "disk"), "warning");
}
