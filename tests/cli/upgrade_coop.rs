//! The program on the co-ops that releases have stored: each one's office, its backup, a member and a rider. The clock stands
//! just after the co-op stopped, and all runs in a network namespace, since the profile names fixed ports.

use std::process::Command;

use hailmesh_coop::Base64;
use hailmesh_wire::{Revocation, Signed};
use serde_json::Value;

use crate::machine::faketime;
use crate::process::{AT, Node, Place, text};
use crate::site::bundle;
use crate::upgrade::{assert_holds, fixture};

#[test]
#[cfg_attr(any(lacks = "faketime", lacks = "namespaces"), ignore = "needs faketime, user namespaces and ip")]
fn the_co_op_of_063f4c3_opens_whole() {
    opens_whole("063f4c3");
}

#[test]
#[cfg_attr(any(lacks = "faketime", lacks = "namespaces"), ignore = "needs faketime, user namespaces and ip")]
fn the_co_op_of_396fbe8_opens_whole() {
    opens_whole("396fbe8");
}

#[test]
#[cfg_attr(any(lacks = "faketime", lacks = "namespaces"), ignore = "needs faketime, user namespaces and ip")]
fn the_co_op_of_a60c066_opens_whole() {
    opens_whole("a60c066");
}

#[test]
#[cfg_attr(any(lacks = "faketime", lacks = "namespaces"), ignore = "needs faketime, user namespaces and ip")]
fn the_co_op_of_a8a16c0_opens_whole() {
    opens_whole("a8a16c0");
}

#[test]
#[cfg_attr(any(lacks = "faketime", lacks = "namespaces"), ignore = "needs faketime, user namespaces and ip")]
fn the_co_op_of_5c3be22_opens_whole() {
    opens_whole("5c3be22");
}

#[test]
#[cfg_attr(any(lacks = "faketime", lacks = "namespaces"), ignore = "needs faketime, user namespaces and ip")]
fn the_co_op_of_21a8b44_opens_whole() {
    opens_whole("21a8b44");
}

#[test]
#[cfg_attr(any(lacks = "faketime", lacks = "namespaces"), ignore = "needs faketime, user namespaces and ip")]
fn the_co_op_of_62d4a77_opens_whole() {
    opens_whole("62d4a77");
}

#[test]
#[cfg_attr(any(lacks = "faketime", lacks = "namespaces"), ignore = "needs faketime, user namespaces and ip")]
fn the_co_op_of_09f21f6_opens_whole() {
    opens_whole("09f21f6");
}

#[test]
#[cfg_attr(any(lacks = "faketime", lacks = "namespaces"), ignore = "needs faketime, user namespaces and ip")]
fn the_co_op_of_5e4da11_opens_whole() {
    opens_whole("5e4da11");
}

#[test]
#[cfg_attr(any(lacks = "faketime", lacks = "namespaces"), ignore = "needs faketime, user namespaces and ip")]
fn the_co_op_of_a06f0cc_keeps_the_accounts_of_its_rides() {
    let (mut place, expected) = unpack("a06f0cc", "accounts.tar.gz");
    let _office = serve(&mut place, "office", &expected);
    let booking = expected["coop"]["booking"].as_str().expect("an id");
    place.json(0, &["--home", "office", "coop", "desk", "show", &booking[..8], "--receipt", "again"]);
    assert_holds(&place.json(0, &["verify", "again"]), &expected["receipts"]["booking.receipt"], "booking");
    for (home, role) in [("member", "driver"), ("caller", "rider"), ("car", "driver"), ("rider", "rider")] {
        place.json(0, &["store", "adopt", "--home", home]);
        let _node = start(&place, home, &[role, "--at", AT]);
        let rides = expected["answers"][home].as_object().expect("answers").values();
        for ride in rides.filter(|answer| answer["history"].is_array()) {
            let id = ride["ride_id"].as_str().expect("an id");
            assert_holds(&place.json(0, &["--home", home, "ride", "show", id]), ride, id);
        }
    }
}

/// Unpacks an archive, and returns its `expected.json`.
fn unpack(release: &str, archive: &str) -> (Place, Value) {
    let place = Place::new("unused");
    let mut tar = Command::new("tar");
    tar.arg("-xpzf").arg(fixture(release, archive)).args(["--no-same-owner", "--strip-components=1"]);
    assert!(tar.current_dir(place.path("")).status().expect("tar is there").success());
    let expected = read(&place, "expected.json");
    (place, expected)
}

/// Starts an office. All further commands run in its network namespace, and with its clock.
fn serve(place: &mut Place, home: &str, expected: &Value) -> Node {
    let stopped: jiff::Timestamp = expected["stopped_at"].as_str().expect("a time").parse().expect("a time");
    let offset = format!("FAKETIME={:+}", stopped.as_second() + 60 - jiff::Timestamp::now().as_second());
    let preload = format!("LD_PRELOAD={}", faketime());
    let clock = ["env", &preload, &offset, "FAKETIME_DONT_FAKE_MONOTONIC=1", "TZ=UTC"];
    let isolated = ["unshare", "-rn", "sh", "-c", "ip link set lo up && exec \"$0\" \"$@\""];
    place.go_through(&[&isolated[..], &clock].concat());
    let office = start(place, home, &["coop", "serve", "--web-bundle", &bundle(place)]);
    let inside = ["nsenter", "--preserve-credentials", "-U", "-n", "-t", office.id()];
    place.go_through(&[&inside[..], &clock].concat());
    office
}

fn opens_whole(release: &str) {
    let (mut place, expected) = unpack(release, "coop.tar.gz");
    for home in ["backup", "office"] {
        let office = serve(&mut place, home, &expected);
        answers_as_released(&place, home, &expected);
        a_newcomer_gets_map_and_revocations(&place, &format!("new-at-{home}"), &expected);
        if home == "office" {
            for role in ["driver", "rider"] {
                let _node = start(&place, role, &[role, "--at", AT]);
                answers_as_released(&place, role, &expected);
            }
            let signed = place.json(0, &["--home", home, "coop", "sign", "--root-key", "root.key"]);
            let first: Value = read(&place, "new-at-backup/coop.json");
            let first: Value = serde_json::from_str(first["text"].as_str().expect("a text")).expect("JSON");
            assert_eq!(
                signed["profile"]["number"].as_u64(),
                first["number"].as_u64().map(|number| number + 1)
            );
            // Later releases have stored a newer import beside the signed map.
            assert_eq!(signed["profile"]["map"] == first["map"], release == "063f4c3");
        }
        assert_eq!(office.terminate(), Some(0));
    }
}

fn start(place: &Place, home: &str, args: &[&str]) -> Node {
    let node =
        Node::spawn(place.command(&[&["--home", &text(&place.path(home)), "--no-mdns"], args].concat()));
    node.wait_ready();
    node
}

fn read<T: serde::de::DeserializeOwned>(place: &Place, name: &str) -> T {
    serde_json::from_slice(&std::fs::read(place.path(name)).expect(name)).expect(name)
}

/// Repeats the commands that were recorded for a home.
fn answers_as_released(place: &Place, home: &str, expected: &Value) {
    for command in expected["commands"].as_array().expect("a list").iter().filter(|one| one["home"] == home) {
        let args = command["args"].as_array().expect("a list").iter().filter_map(Value::as_str);
        let args: Vec<&str> =
            ["--home", home].into_iter().chain(args.filter(|arg| *arg != "--json")).collect();
        let mut wanted = command["stdout"].clone();
        // Advice may change, and a restart forgets the rest.
        for passing in ["/next", "/asked", "/driver/name", "/driver/photo"] {
            wanted.pointer_mut(passing).map(Value::take);
        }
        let found = with_rows(place.json(0, &args));
        assert_holds(&found, &with_rows(wanted), &args.join(" "));
    }
}

/// Replaces the text of a statement with its cells by heading, so that a later release may have further columns.
fn with_rows(mut answer: Value) -> Value {
    if let Some(table) = answer["csv"].as_str() {
        let mut lines = table.lines().map(|line| line.split(','));
        let headings = lines.next().expect("a line of headings");
        let rows: Value = lines.map(|cells| headings.clone().zip(cells).collect::<Value>()).collect();
        answer["csv"] = rows;
    }
    answer
}

fn a_newcomer_gets_map_and_revocations(place: &Place, home: &str, expected: &Value) {
    place.json(0, &["--home", home, "join", expected["link"].as_str().expect("a link")]);
    let map = |home: &str| std::fs::read(place.path(home).join("town.map")).expect("a map");
    assert!(map(home) == map("rider"));
    let _rider = start(place, home, &["rider"]);
    place.json(0, &["--home", home, "member", "--refresh"]);
    let [Base64(list)] = read(place, &format!("{home}/revocations.json"));
    let list = Signed::<Revocation>::decode(list).expect("a revocation");
    let mut revoked: Vec<u64> = serde_json::from_value(expected["revoked_serials"].clone()).expect("serials");
    revoked.sort_unstable();
    assert_eq!(list.body().serials, revoked);
}
