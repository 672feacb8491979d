//! The program as a service of systemd, and the advice that an operator gets.
#![cfg(target_os = "linux")]

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::os::unix::net::UnixDatagram;

use crate::coop::office::Office;
use crate::coop::people::Person;
use crate::machine::wait_metric;
use crate::process::{DEADLINE, Place, text, texts};

#[test]
fn a_node_answers_as_soon_as_it_has_told_systemd_that_it_is_ready() {
    let mut place = Place::new("notify");
    let systemd = UnixDatagram::bind(place.path("notify")).expect("a socket");
    systemd.set_read_timeout(Some(DEADLINE)).expect("a timeout");
    place.go_through(&["env", &format!("NOTIFY_SOCKET={}", text(&place.path("notify")))]);
    let _relay = place.start(&["relay"]);
    let mut message = [0; 64];
    systemd.recv(&mut message).expect("a message");
    assert!(message.starts_with(b"READY=1"));
    assert!(place.json(0, &["invite"])["invite"].is_string());
}

#[test]
fn lines_have_a_priority_only_in_the_journal() {
    let mut place = Place::new("priority");
    place.go_through(&[
        "sh",
        "-c",
        "export JOURNAL_STREAM=$(stat -Lc %d:%i /proc/$$/fd/2); exec \"$@\"",
        "sh",
    ]);
    assert!(place.refused(3, &["status"]).starts_with("<3>error: "));
    let relay = place.node(&["relay", "-v", "--log-format", "json"]);
    assert!(relay.wait_line("\"INFO\"").starts_with("<6>{"));
    place.go_through(&["env", "JOURNAL_STREAM=8:1"]);
    assert!(place.refused(1, &["coop", "members"]).starts_with("error: "));
}

#[test]
fn doctor_fails_while_an_enabled_service_does_not_run() {
    let mut office = Office::init("loop");
    let systemctl = office.place.path("systemctl");
    let script = "#!/bin/sh\n[ $3 = hailmesh-coop ] && echo UnitFileState=enabled\necho SubState=$STATE\n";
    // A file that this process had open for writing could be busy in another test's child.
    let install = ["-c", "printf %s \"$1\" >\"$0\" && chmod +x \"$0\"", &text(&systemctl), script];
    assert!(std::process::Command::new("sh").args(install).status().expect("a shell").success());
    let path = format!("PATH={}", text(&office.place.path("")));
    office.place.go_through(&["env", &path, "STATE=running"]);
    office.place.json(0, &["doctor"]);
    office.place.go_through(&["env", &path, "STATE=auto-restart"]);
    assert!(office.place.json(1, &["doctor"]).to_string().contains("journalctl -u hailmesh-coop"));
}

#[test]
#[cfg_attr(lacks = "namespaces", ignore = "needs user namespaces and ip")]
fn a_command_without_a_home_prints_the_command_for_the_installed_service() {
    let mut place = Place::new("installed");
    let mount = "mount -t tmpfs tmpfs /var/lib && mkdir -p \"/var/lib/$0\" && exec \"$@\"";
    place.go_through(&["unshare", "-rm", "sh", "-c", mount, "hailmesh-coop/.local/share/hailmesh/relay"]);
    assert!(place.refused(1, &["coop", "members"]).ends_with(": su - hailmesh -c 'hailmesh coop members'\n"));
    assert!(texts(&place.run(&["doctor"])).0.contains("su - hailmesh -c 'hailmesh doctor'"));
    place.go_through(&["unshare", "-rm", "sh", "-c", mount, "hailmesh"]);
    assert!(place.refused(3, &["invite"]).contains("hailmesh --home /var/lib/hailmesh invite"));
    assert!(place.refused(3, &["--home", "/var/lib/hailmesh", "invite"]).contains("start hailmesh-relay"));
    assert!(place.refused(1, &["coop", "members"]).contains("coop init"));
}

#[test]
fn the_first_relay_of_a_town_is_not_sent_to_find_another() {
    let place = Place::new("first");
    let _relay = place.node(&["relay"]);
    let (report, _) = texts(&place.run(&["doctor"]));
    assert!(report.contains("warning  peers") && !report.contains("--bootstrap"), "{report}");
}

#[tokio::test]
async fn a_coops_own_desk_is_no_sign_that_users_reach_it() {
    let office = Office::init("alone");
    let _serving = office.serve();
    let home = office.place.home("relay");
    wait_metric(&home, "hailmesh_peers", 1).await;
    wait_metric(&home, "hailmesh_outside_peers", 0).await;
    let report = office.place.json(0, &["doctor"]).to_string();
    assert!(report.contains("no phone or other node") && !report.contains("position"), "{report}");

    let driver = Person::joined(&office.link, "driver");
    wait_metric(&home, "hailmesh_outside_peers", 1).await;
    driver.enrol(&office);
    wait_metric(&home, "hailmesh_offers{side=\"driver\"}", 1).await;
}

#[test]
fn an_account_that_has_a_home_can_join() {
    let office = Office::init("join");
    let _serving = office.serve();
    let place = Place::new("join");
    assert!(place.run(&["config", "init", "--role", "driver"]).status.success());
    fs::set_permissions(place.home(""), fs::Permissions::from_mode(0o755)).expect("the usual umask");
    assert_eq!(place.json(0, &["join", &office.link.to_string()])["network"], "join");
}
