//! A home that is moved, copied or restored: nothing is lost before its operator has said which.

use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::process::Command;

use serde_json::{Value, json};

use crate::process::{Node, Place, text, texts};
use crate::store_moves::{after_a_ride, book, doctor, driver, earned, finish, is_open, shell};
use crate::upgrade::files;

/// A driver, and a rider whose passenger is in its car.
fn with_passenger() -> ((Place, Node), (Place, Node)) {
    let place = Place::new("stores");
    let node = driver(&place, &[]);
    let (rider, riders_node, _) = book(&place);
    place.board(&rider);
    ((place, node), (rider, riders_node))
}

#[test]
fn a_moved_home_changes_nothing_until_it_is_adopted_and_then_ends_its_ride() {
    let ((place, node), (rider, _riders_node)) = with_passenger();
    node.terminate();
    shell(&place, "cp -a $D moved; rm -r $D; mv moved $D");
    let home = text(&place.home("driver"));
    let before = files(&home);
    let refusal = place.refused(1, &["driver", "--no-mdns"]);
    for command in ["adopt", "forget"] {
        assert!(refusal.contains(&format!("`hailmesh store {command} --home {home}`")), "{refusal}");
    }
    assert!(doctor(&place).contains("store adopt"));
    assert!(files(&home) == before, "the refused start has changed the home");

    // The wrong answer can be corrected until the next start.
    for command in ["forget", "adopt"] {
        place.json(0, &["store", command, "--home", &home]);
    }
    let _node = driver(&place, &[]);
    let ride = place.json(0, &["ride", "complete"]);
    rider.accept_bill();
    place.wait_state(&place.home("driver"), ride["ride_id"].as_str().unwrap(), "completed");
    assert_eq!(earned(&place), Ok(1_200));
}

#[test]
fn a_ride_that_was_open_in_a_restored_home_has_an_unknown_ending_and_no_sum() {
    let ((place, node), (rider, _riders_node)) = with_passenger();
    node.terminate();
    shell(&place, "cp -a $D backup");
    let node = driver(&place, &[]);
    place.json(0, &["ride", "complete"]);
    rider.accept_bill();
    node.terminate();
    shell(&place, "rm -r $D; mv backup $D");
    place.json(0, &["store", "forget"]);

    for _ in 0..2 {
        let node = driver(&place, &[]);
        let id = place.newest(&place.home("driver"))["ride_id"].take();
        let show = ["ride", "show", id.as_str().unwrap()];
        let ride = place.json(0, &show);
        assert_eq!((&ride["state"], &ride["fare"]["amount"]), (&json!("unknown"), &json!(1_200)));
        for field in ["cancelled_by", "cost", "claimed", "balance", "price", "account"] {
            assert_eq!(ride[field], Value::Null, "{field}");
        }
        for command in [&show[..], &["ride", "list"], &["export"], &["statement", "--from", "2020-01-01"]] {
            let (shown, _) = texts(&place.run(command));
            let is_false =
                [" 0.00", ",0.00", "cancelled", "  nothing"].iter().any(|word| shown.contains(word));
            assert!(shown.contains("unknown") && !is_false, "{shown}");
        }
        node.terminate();
    }
}

#[test]
fn a_backup_does_not_inherit_the_consent_to_a_loss() {
    let place = Place::new("stores");
    driver(&place, &[]).terminate();
    place.json(0, &["store", "forget"]);
    shell(&place, "cp -a $D backup");
    driver(&place, &[]).terminate();
    shell(&place, "cp -a backup/. $D");
    assert!(place.refused(1, &["driver", "--no-mdns"]).contains("is a copy"));
}

/// The marks are rewritten as they are by a system that tells no time of creation.
#[test]
fn a_home_is_no_copy_because_the_system_has_begun_to_tell_times_of_creation() {
    let place = Place::new("stores");
    let node = driver(&place, &[]);
    let (rider, _riders_node, ride) = book(&place);
    rider.wait_state(&rider.home("rider"), ride["ride_id"].as_str().unwrap(), "en_route");
    node.terminate();
    let path = place.home("driver").join("last-run");
    let mut marks = fs::read(&path).unwrap();
    for created in [9..17, 25..33] {
        marks[created].fill(0);
    }
    fs::write(path, marks).unwrap();
    let _node = driver(&place, &[]);
    assert!(is_open(&place));
}

#[test]
#[cfg_attr(lacks = "namespaces", ignore = "needs user namespaces and ip")]
fn an_adopted_home_starts_in_the_lower_layer_of_an_overlay() {
    let (mut place, node) = after_a_ride(&[]);
    node.terminate();
    let mount = "mv data lower && mkdir data layer && mount -t tmpfs tmpfs layer && mkdir layer/upper layer/work \
                 && mount -t overlay overlay -o userxattr,lowerdir=lower,upperdir=layer/upper,workdir=layer/work data \
                 && echo mounted && exec sleep 600";
    let mut holder = Command::new("unshare");
    holder.args(["-rm", "sh", "-c", mount]).current_dir(place.path(""));
    let holder = Node::spawn(holder);
    holder.wait_stdout(|line| line == "mounted");
    place.go_through(&["nsenter", "-t", holder.id(), "-m", "-U", "-w", "--preserve-credentials"]);
    place.json(0, &["store", "adopt"]);
    for _ in 0..2 {
        let node = driver(&place, &[]);
        assert_eq!(earned(&place), Ok(1_200));
        node.terminate();
    }
}

/// The home is rewritten as 0.1.8 leaves it after a change of the store.
#[test]
fn a_rehearsal_of_the_upgrade_on_a_copy_leaves_the_original_its_earlier_store() {
    let (place, node) = after_a_ride(&["--store", "sqlite:disk/a.db"]);
    node.terminate();
    shell(&place, "mv disk away");
    place.json(0, &["store", "forget"]);
    let node = driver(&place, &[]);
    finish(&place, &book(&place).0);
    node.terminate();
    list_earlier_store(&place, "disk/a.db");
    shell(&place, "mv away disk; rm $D/last-run; cp -a $D copy");

    driver(&place, &["--home", "copy"]).terminate();
    shell(&place, "rm -r copy");
    for _ in 0..2 {
        let node = driver(&place, &[]);
        assert_eq!(earned(&place), Ok(2_400));
        node.terminate();
    }
    assert!(place.path("disk/a.db").exists() && doctor(&place).contains("store clear"));
    assert_eq!(place.json(0, &["store", "clear"])["items"][0]["cleared"], true);
    assert!(!place.path("disk/a.db").exists() && !doctor(&place).contains("store clear"));
}

/// Writes a record of version 1 that lists this file as an earlier store.
pub(crate) fn list_earlier_store(place: &Place, file: &str) {
    let store = |address: String| json!({ "address": address, "marks": [], "keys": [] });
    let copied = store(format!("sqlite:{}", text(&place.path(file))));
    let record = json!({ "version": 1, "last": store("home".into()), "missing": [], "copied": [copied] });
    fs::write(place.home("driver").join("stores.jsonl"), record.to_string()).unwrap();
}

#[test]
#[cfg_attr(lacks = "root", ignore = "needs root")]
fn the_commands_of_root_leave_a_home_to_its_owner() {
    const OWNER: u32 = 61_234;
    let place = Place::new("stores");
    driver(&place, &["--store", "sqlite:a.db"]).terminate();
    shell(&place, &format!("rm $D/lock; chown -R {OWNER} $D"));
    for command in [&["adopt"][..], &["move", "home"], &["forget"]] {
        place.json(0, &[&["store"], command].concat());
    }
    for path in files(&text(&place.home("driver"))).keys() {
        assert_eq!(path.metadata().unwrap().uid(), OWNER, "{}", path.display());
    }
}
