//! Two relays join a driver that has only IPv4 and a rider that has only IPv6 (P15.18).

use crate::process::{AT, FROM, Node, TO, text};
use crate::routers::Internet;

const MACHINES: &str = "line first 1; line second 2; line phone 3; router car 4
    in_ first 'ip addr add 2a00:1::2/16 dev wan nodad'
    in_ second 'ip addr add 2a00:2::2/16 dev wan nodad'
    in_ phone 'ip -4 addr flush dev wan; ip addr add 2a00:3::2/16 dev wan nodad'";
const FIRST: &str = "/ip4/50.1.0.2/tcp/4001";
const SECOND: &str = "/ip6/2a00:2::2/tcp/4001";

pub(crate) fn start(internet: &mut Internet, machine: &str, role: &[&str], relay: &str) -> Node {
    internet.go_to(machine);
    let home = text(&internet.place.path(machine));
    let listen = ["--listen", "/ip4/0.0.0.0/tcp/4001", "--listen", "/ip6/::/tcp/4001"];
    internet.place.node(&[&["--home", &home], role, &listen, &["--bootstrap", relay]].concat())
}

/// Orders the car, and returns the rider's id of the ride once the car has set out.
fn order(internet: &mut Internet) -> String {
    let firm = internet.run("phone", &["ride", "request", "--from", FROM, "--to", TO, "--wait", "30s"]);
    let ride = firm["ride_id"].as_str().expect("an id");
    internet.place.wait_state(&internet.place.path("phone"), ride, "en_route");
    ride.to_owned()
}

#[test]
#[cfg_attr(lacks = "routers", ignore = "needs user namespaces, ip and nft")]
fn rides_and_mail_cross_between_ipv4_and_ipv6_and_outlast_the_cars_relay() {
    let mut internet = Internet::new("partners", MACHINES);
    let first = start(&mut internet, "first", &["relay"], SECOND);
    let _second = start(&mut internet, "second", &["relay"], FIRST);
    let driver = start(&mut internet, "car", &["driver", "--at", AT], FIRST);
    let home = text(&internet.place.path("car"));
    let events = Node::spawn(internet.place.command(&["--home", &home, "events", "--after", "0", "--json"]));
    events.wait_stdout(|line| line.contains("\"peers\":2"));
    events.kill();
    let rider = start(&mut internet, "phone", &["rider", "--at", AT], SECOND);
    let ride = order(&mut internet);
    internet.run("phone", &["ride", "cancel", &ride]);

    first.kill();
    let ride = order(&mut internet);
    rider.kill();
    internet.run("car", &["ride", "board-unconfirmed"]);
    internet.place.run(&["--home", &home, "ride", "complete"]);
    internet.run("car", &["ride", "end"]);
    assert_eq!(driver.terminate(), Some(0));
    let _rider = start(&mut internet, "phone", &["rider", "--at", AT], SECOND);
    internet.place.wait_state(&internet.place.path("phone"), &ride, "completed");
}
