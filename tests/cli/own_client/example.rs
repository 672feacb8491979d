//! The example rider with a single driver. `demo.rs` has its whole ride through a relay.

use std::net::{Shutdown, TcpListener, TcpStream};
use std::process::Command;
use std::sync::mpsc::{self, Receiver};
use std::time::Duration;
use std::{io, thread};

use super::address_of;
use crate::process::{AT, Node, Place, text};

const NETWORK: &str = "redial";
const DEADLINE: Duration = Duration::from_mins(1);

/// Forwards a new port to this one, and hands over each connection, so that a test can cut it.
fn forward(to: u16) -> (u16, Receiver<TcpStream>) {
    let (listener, (sender, connections)) = (TcpListener::bind("127.0.0.1:0").unwrap(), mpsc::channel());
    let port = listener.local_addr().unwrap().port();
    thread::spawn(move || {
        for client in listener.incoming().flatten() {
            let Ok(server) = TcpStream::connect(("127.0.0.1", to)) else { return };
            for ends in [[&client, &server], [&server, &client]] {
                let [mut from, mut into] = ends.map(|end| end.try_clone().unwrap());
                thread::spawn(move || (io::copy(&mut from, &mut into), into.shutdown(Shutdown::Both)));
            }
            _ = sender.send(client);
        }
    });
    (port, connections)
}

#[test]
#[cfg_attr(lacks = "example-rider", ignore = "needs Node 26 and the packages of the example rider")]
fn the_example_rider_dials_again_after_a_lost_connection() {
    let place = Place::new(NETWORK);
    let driver = place.driver(&[]);
    let home = text(&place.home("driver"));
    let invite = place.json(0, &["--home", &home, "invite"]);
    let peer = invite["invite"].as_str().unwrap().rsplit("/p2p/").next().unwrap();
    let (port, connections) = forward(address_of(&driver).rsplit('/').next().unwrap().parse().unwrap());
    let mut command = Command::new("node");
    command.arg(concat!(env!("CARGO_MANIFEST_DIR"), "/../crates/hailmesh-wire/examples/rider/rider.js"));
    command.args([NETWORK, &format!("/ip4/127.0.0.1/tcp/{port}/p2p/{peer}")]);
    command.args([AT, "40.7484,-73.9857", &text(&place.path("receipt"))]);
    let rider = Node::spawn(command);
    rider.wait_stdout(|line| line == "the driver sends EN_ROUTE");

    connections.recv_timeout(DEADLINE).unwrap().shutdown(Shutdown::Both).unwrap();
    let _again = connections.recv_timeout(DEADLINE).expect("the rider dials again");
    rider.wait_stdout(|line| line == "the driver sends STATUS");
}
