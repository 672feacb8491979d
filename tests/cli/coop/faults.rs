//! A revocation that is acknowledged takes effect, whatever has happened to the co-op's machine.

use std::fs;
use std::io::Write as _;

use serde_json::Value;

use super::office::Office;
use super::people::{PLATE, Person};
use crate::process::texts;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[cfg_attr(lacks = "namespaces", ignore = "needs unshare, nsenter and user namespaces")]
async fn a_revocation_reaches_riders_after_the_disk_was_full() {
    let mut office = Office::init("full-office");
    let (_serving, home) = office.serve_on_small_disk();
    let (driver, rider) = (Person::joined(&office.link, "driver"), Person::joined(&office.link, "rider"));
    driver.enrol(&office);
    rider.sees(&[driver.shift_key()]).await;

    let mut filler = fs::File::create(home.join("filler")).unwrap();
    while filler.write_all(&[7; 4096]).is_ok() {}
    drop(filler);
    let application = ["enrol", "--name", "Driver One", "--licence", "L-1", "--plate", "HM 2"];
    let (out, err) = texts(&driver.place.run(&application));
    assert!(format!("{out}{err}").contains("cannot use its files"), "{out}{err}");
    assert!(office.place.refused_by_any(&["coop", "revoke", PLATE]).contains("full"));
    assert_eq!(office.profile().await.number, 1, "the news need no room");

    fs::remove_file(home.join("filler")).unwrap();
    office.run(&["revoke", PLATE]);
    rider.sees(&[]).await;
    assert_eq!(driver.run(&["member", "--refresh"])["member"]["state"], "revoked");
}

#[test]
#[cfg_attr(lacks = "faketime", ignore = "needs faketime")]
fn a_revocation_counts_after_a_kill_and_a_restore_with_the_clock_a_day_ahead() {
    let mut office = Office::init("fast-office");
    let serving = office.serve();
    let driver = Person::joined(&office.link, "driver");
    driver.enrol(&office);
    office.run(&["backup", "backup"]);
    serving.kill();
    let home = office.place.home("relay");
    fs::remove_dir_all(&home).unwrap();
    fs::rename(office.place.path("backup"), &home).unwrap();

    let preload = format!("LD_PRELOAD={}", crate::machine::faketime());
    office.place.go_through(&["env", &preload, "FAKETIME_DONT_FAKE_MONOTONIC=1", "FAKETIME=+1d"]);
    let _serving = office.serve();
    let flaw = || driver.run(&["member", "--refresh"])["member"]["flaw"].take();
    assert_eq!(flaw(), Value::Null);
    office.place.refused(2, &["coop", "revoke", ""]);
    let (_, said) = texts(&office.place.run(&["coop", "revoke", PLATE]));
    let parts = ["restored from a backup", "24 hours ahead", "may not stop the driver"];
    assert!(parts.iter().all(|part| said.contains(part)) && !said.contains("riders learn"), "{said}");
    // The office refuses the driver's questions, so its node knows it from the list, as a rider's does.
    assert_eq!(flaw()["name"], "revoked");

    assert!(office.place.refused(1, &["coop", "revoke", "1234567890"]).contains("--unknown"));
    assert_eq!(office.run(&["revoke", "1234567890", "--unknown"])["unknown"], true);
    office.run(&["erase", PLATE]);
    let log = office.run(&["audit"])["items"].take();
    let actions: Vec<_> =
        log.as_array().unwrap().iter().map(|entry| entry["action"].as_str().unwrap()).collect();
    assert_eq!(actions, ["erased", "revoked", "revoked", "approved"]);
    assert!(log[0]["actor"].as_str().unwrap().starts_with("terminal") && log[0]["name"].is_null(), "{log}");

    let sign = ["coop", "sign", "--root-key", "root.key", "--new-issuer"];
    assert!(office.place.refused(1, &sign).contains("--revocations-repeated"));
    office.place.refused(0, &[&sign[..], &["--revocations-repeated"]].concat());
    for more in [&[][..], &["--unknown"]] {
        office.place.refused_by_any(&[&["coop", "revoke", "1234567891"], more].concat());
    }
}
