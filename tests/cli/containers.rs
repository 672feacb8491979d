//! Tests the city of `docker-compose.yml`: every service restarts during a ride, the ride
//! still ends normally, Prometheus reads every node, and the co-op answers on this machine.
//!
//! It needs a container engine with Compose and the images of the files, or access to them.
//! The image holds the program beside this test.

use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::path::Path;
use std::process::Command;

use serde_json::Value;

use crate::package;
use crate::process::texts;

/// Near driver-3, which keeps its journal in Postgres.
const FROM: &str = "40.7527,-73.9772";
/// So near that the ride may end at once, without a question to the rider.
const TO: &str = "40.7536,-73.9766";
const IMAGE: &str = "hailmesh:test";

/// A city of its own: another project, another image and free ports.
struct City {
    project: String,
    coop_port: u16,
}

impl City {
    fn start() -> Self {
        let free = TcpListener::bind("127.0.0.1:0").and_then(|listener| listener.local_addr());
        let project = format!("hailmesh-test-{}", std::process::id());
        let city = Self { project, coop_port: free.expect("a free port").port() };
        city.compose(&["up", "--detach", "--wait", "--wait-timeout", "120"]);
        city
    }

    fn compose(&self, args: &[&str]) -> String {
        ran(self.command(args))
    }

    fn command(&self, args: &[&str]) -> Command {
        let mut command = Command::new("docker");
        command
            .args(["compose", "--file", "../docker-compose.yml", "--project-name", &self.project])
            .args(args);
        command.env("CITY_IMAGE", IMAGE).env("CITY_RIDER_PORT", "").env("CITY_PROMETHEUS_PORT", "");
        command.env("CITY_COOP_PORT", self.coop_port.to_string());
        command
    }

    /// Runs `hailmesh` in this container and returns its output.
    fn hailmesh(&self, service: &str, args: &[&str]) -> Value {
        let args = [&["exec", "-T", service, "hailmesh"], args, &["--json"]].concat();
        serde_json::from_str(&self.compose(&args)).expect("JSON")
    }

    /// Asks the co-op for its members as a clerk on this machine does, with the token in its log.
    fn staff_page(&self) -> String {
        let log = self.compose(&["logs", "coop"]);
        let token = log.split("#token=").nth(1).and_then(|rest| rest.split_whitespace().next());
        let (token, port) = (token.expect("the staff link"), self.coop_port);
        let mut site = TcpStream::connect(("127.0.0.1", port)).expect("a published port");
        let head = format!("Host: localhost:{port}\r\nAuthorization: Bearer {token}\r\nConnection: close");
        write!(site, "GET /staff/api/office HTTP/1.1\r\n{head}\r\n\r\n").expect("an open connection");
        let mut answer = String::new();
        site.read_to_string(&mut answer).expect("an answer");
        answer
    }

    /// Stops services and starts them again with their volumes.
    fn restart(&self, services: &[&str]) {
        self.compose(&[&["restart"], services].concat());
        self.compose(&["up", "--detach", "--wait", "--wait-timeout", "120", "--no-recreate"]);
    }
}

impl Drop for City {
    fn drop(&mut self) {
        if std::thread::panicking()
            && let Ok(logs) = self.command(&["logs", "--tail", "30"]).output()
        {
            println!("{}", texts(&logs).0);
        }
        // A second panic would hide the first one.
        let _ = self.command(&["down", "--volumes", "--timeout", "5"]).output();
        let _ = Command::new("docker").args(["image", "rm", IMAGE]).output();
    }
}

/// Runs a command that must succeed, and returns its stdout. There is no timeout, because
/// the first run fetches images, which may take minutes.
fn ran(mut command: Command) -> String {
    let output = command.output().expect("docker is installed");
    let (out, err) = texts(&output);
    assert!(output.status.success(), "{command:?}\nstdout: {out}\nstderr: {err}");
    out
}

/// Builds the image from a package of the program beside this test.
fn build_image() {
    let context = tempfile::tempdir().expect("a temporary folder");
    std::fs::create_dir_all(context.path().join("deploy")).expect("a folder");
    for file in [".dockerignore", "Dockerfile", "deploy/entrypoint.sh", "deploy/forward.pl"] {
        std::fs::copy(Path::new("..").join(file), context.path().join(file)).expect("a copy");
    }
    package::make(&context.path().join("target/packages"));
    let mut command = Command::new("docker");
    command.args(["build", "--quiet", "--target", "packaged", "--tag", IMAGE]).arg(context.path());
    ran(command);
}

#[test]
#[cfg_attr(lacks = "containers", ignore = "needs a container engine with Compose")]
fn a_city_of_containers_takes_a_ride_while_each_of_them_starts_again() {
    build_image();
    let city = City::start();
    let office = city.staff_page();
    assert_eq!(office.matches(r#""state":"member""#).count(), 3, "{office}");

    let ride = city.hailmesh("rider", &["ride", "request", "--from", FROM, "--to", TO]);
    assert_eq!(ride["state"], "firm", "{ride}");
    let ours = ride["ride_id"].as_str().expect("an id");
    let shown = city.hailmesh("rider", &["ride", "show", ours]);
    let code = shown["boarding_code"].as_str().expect("six digits");
    let rides = city.hailmesh("driver-3", &["ride", "list"]);
    let theirs = rides["items"][0]["ride_id"].as_str().expect("the driver with Postgres is the nearest");

    city.restart(&["rider", "relay"]);
    assert_eq!(city.hailmesh("driver-3", &["ride", "arrive", theirs])["state"], "arrived");
    city.restart(&["driver-3", "driver-1"]);
    assert_eq!(city.hailmesh("driver-3", &["ride", "board", theirs, "--code", code])["state"], "in_progress");
    // Prometheus is fit ten seconds after its start, and asks every node twice by then.
    city.restart(&["postgres", "driver-2", "prometheus"]);
    assert_eq!(city.hailmesh("driver-3", &["ride", "complete", theirs])["state"], "completed");
    assert_eq!(city.hailmesh("rider", &["ride", "show", ours])["state"], "completed");
    let receipt = city.hailmesh("rider", &["ride", "receipt", ours]);
    assert_eq!(receipt["agreement"], rides["items"][0]["agreement"]);

    let question = "http://127.0.0.1:9090/api/v1/query?query=up";
    let answer = city.compose(&["exec", "-T", "prometheus", "wget", "-qO-", question]);
    let answer: Value = serde_json::from_str(&answer).expect("JSON");
    let up = answer["data"]["result"].as_array().expect("one for each target");
    assert!(up.len() == 6 && up.iter().all(|target| target["value"][1] == "1"), "{answer}");
}

#[test]
#[cfg_attr(any(lacks = "loopback-range", lacks = "perl"), ignore = "needs perl and the address 127.0.0.2")]
fn open_streams_do_not_block_the_forwarder_of_a_container() {
    use std::io::{Read as _, Write as _};
    use std::net::{TcpListener, TcpStream};

    let node = TcpListener::bind("127.0.0.1:0").expect("a port");
    let port = node.local_addr().expect("an address").port();
    std::thread::spawn(move || {
        let greet = |mut stream: TcpStream| stream.write_all(b"!").map(|()| stream);
        node.incoming().flatten().flat_map(greet).collect::<Vec<_>>()
    });
    let mut perl = Command::new("perl");
    perl.arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("../deploy/forward.pl"))
        .args(["127.0.0.2", &port.to_string()]);
    let forwarder = crate::process::Node::spawn(perl);
    forwarder.wait_line("forwarding");
    let open = |_| {
        let mut stream = TcpStream::connect(("127.0.0.2", port)).expect("it listens");
        stream.set_read_timeout(Some(crate::process::DEADLINE)).expect("a timeout");
        stream.read_exact(&mut [0]).expect("the node's greeting");
        stream
    };
    assert_eq!((0..20).map(open).collect::<Vec<_>>().len(), 20);
}

#[test]
fn every_service_that_restarts_pauses_long_enough_to_go_on_trying() {
    let deploy = Path::new(env!("CARGO_MANIFEST_DIR")).join("../deploy");
    let files = [deploy.join("linux"), deploy]
        .into_iter()
        .flat_map(|folder| std::fs::read_dir(folder).expect("a folder"));
    let units = files.flatten().filter_map(|file| std::fs::read_to_string(file.path()).ok());
    let restarting: Vec<String> = units.filter(|unit| unit.contains("\nRestart=")).collect();
    assert!(restarting.len() >= 5 && restarting.iter().all(|unit| unit.contains("\nRestartSec=5")));
}
