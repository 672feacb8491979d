//! What a day costs: the traffic of a relay for 1,000 drivers behind routers, and the traffic,
//! processor time and wake-ups of a driver and of a waiting rider among 200 drivers.
//!
//! The relay, the driver and the rider are the shipped program, each in a process of its own. The other
//! drivers are real nodes in this process. All know only the relay, so that everything passes through
//! it: the worst case, since nodes with public addresses would share its work. They are spread over
//! 180 km², of which a rider hears 36, and every second one drives.
//!
//! `cargo bench -p hailmesh-tests --bench traffic`; takes about five minutes; Linux only.
#![forbid(unsafe_code)]

mod common;

use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::path::Path;
use std::process::{ExitCode, Stdio};
use std::time::{Duration, Instant};

use common::{ChildProcess, machine};
use hailmesh_node::config::Settings;
use hailmesh_node::market::{Action, Role};
use hailmesh_node::{Node, NodeConfig, NodeHandle};
use hailmesh_types::{GeoPoint, Private};
use serde_json::Value;

const NETWORK: &str = "traffic";
const DRIVERS: u32 = 1_000;
/// The side of the town, degrees: 13.4 km.
const TOWN_DEGREES: (f64, f64) = (0.1205, 0.1591);
const CORNER: (f64, f64) = (40.70, -74.02);
/// What a car drives between two positions.
const STEP_DEGREES: f64 = 0.0015;
const MOVE_INTERVAL: Duration = Duration::from_secs(15);
/// How long the nodes rest before the measurement, and how long it takes.
const WARM_UP: Duration = Duration::from_secs(60);
const MEASURED_DURATION: Duration = Duration::from_secs(120);
const SECONDS_PER_DAY: f64 = 86_400.0;

fn main() -> ExitCode {
    if common::part().is_some() {
        return hailmesh::main();
    }
    machine();
    let runtime = tokio::runtime::Runtime::new().expect("a runtime");
    runtime.block_on(measure());
    ExitCode::SUCCESS
}

/// A process of the program, and where its files are.
struct Process {
    name: &'static str,
    home: std::path::PathBuf,
    other: ChildProcess,
}

impl Process {
    async fn start(dir: &Path, name: &'static str, args: &[&str]) -> Self {
        let home = dir.join(name);
        let mut command = common::command(name);
        command.args(args).arg("--home").arg(&home).args(["--network", NETWORK, "--no-mdns", "--quiet"]);
        command.args(["--listen", "/ip4/127.0.0.1/udp/0/quic-v1"]).stderr(Stdio::inherit());
        let other = ChildProcess::start(command);
        let deadline = Instant::now() + Duration::from_secs(30);
        while !home.join("api.json").exists() {
            assert!(Instant::now() < deadline, "{name} does not start");
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        Self { name, home, other }
    }

    fn read(&self, path: &str) -> String {
        let file: Value = serde_json::from_slice(&std::fs::read(self.home.join("api.json")).expect("a file"))
            .expect("JSON");
        let host = file["url"].as_str().expect("a URL").trim_start_matches("http://").to_owned();
        let token = std::fs::read_to_string(self.home.join("api-token")).expect("a token");
        let mut stream = TcpStream::connect(&host).expect("the API listens");
        write!(
            stream,
            "GET {path} HTTP/1.1\r\nHost: {host}\r\nAuthorization: Bearer {}\r\nConnection: close\r\n\r\n",
            token.trim()
        )
        .expect("sent");
        let mut answer = String::new();
        stream.read_to_string(&mut answer).expect("an answer");
        answer
    }

    fn usage(&self) -> Usage {
        let id = self.other.id();
        let metrics = self.read("/metrics");
        let bytes = metrics.lines().filter(|line| line.starts_with("hailmesh_libp2p_bandwidth"));
        let stat = std::fs::read_to_string(format!("/proc/{id}/stat")).expect("Linux");
        let fields: Vec<&str> = stat.rsplit(") ").next().expect("fields").split(' ').collect();
        let ticks = |field: usize| fields[field].parse::<f64>().expect("a number");
        let threads = std::fs::read_dir(format!("/proc/{id}/task")).expect("Linux");
        let woken = threads.flatten().filter_map(|thread| {
            let status = std::fs::read_to_string(thread.path().join("status")).ok()?;
            let line = status.lines().find_map(|line| line.strip_prefix("voluntary_ctxt_switches:"))?;
            line.trim().parse::<f64>().ok()
        });
        let last = |line: &str| line.rsplit(' ').next()?.parse::<f64>().ok();
        let bytes: f64 = bytes.filter_map(last).sum();
        // Linux counts in hundredths of a second.
        Usage { bytes, seconds: (ticks(11) + ticks(12)) / 100.0, wakeups: woken.sum() }
    }
}

/// What a process has used since its start.
#[derive(Clone, Copy)]
struct Usage {
    bytes: f64,
    seconds: f64,
    wakeups: f64,
}

async fn measure() {
    let dir = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).expect("a folder");
    let relay = Process::start(dir.path(), "relay", &["relay"]).await;
    let answer = relay.read("/v1/invite");
    let invite: Value = serde_json::from_str(answer.split("\r\n\r\n").nth(1).expect("a body")).expect("JSON");
    let invite = invite["invite"].as_str().expect("a line").to_owned();
    let mut drivers = Vec::new();
    for number in 0..DRIVERS {
        drivers.push((start(number, &invite).await, place(number)));
    }
    let middle = format!("{:.4},{:.4}", CORNER.0 + TOWN_DEGREES.0 / 2.0, CORNER.1 + TOWN_DEGREES.1 / 2.0);
    let at = ["--at", &middle, "--bootstrap", &invite];
    let mut processes = vec![relay];
    for (name, role, saver) in [
        ("driver", "driver", false),
        ("rider", "rider", false),
        ("driver, --saver", "driver", true),
        ("rider, --saver", "rider", true),
    ] {
        let saver = if saver { &["--saver"][..] } else { &[] };
        processes.push(Process::start(dir.path(), name, &[&[role], &at[..], saver].concat()).await);
    }
    drive(&mut drivers, WARM_UP).await;
    let before: Vec<Usage> = processes.iter().map(Process::usage).collect();
    let began = Instant::now();
    drive(&mut drivers, MEASURED_DURATION).await;
    let seconds = began.elapsed().as_secs_f64();
    println!(
        "\n{:<18} {:>12} {:>16} {:>14} {:>14}",
        "a day of", "MB", "processor, s", "wake-ups", "offers known"
    );
    for (process, before) in processes.iter().zip(before) {
        let now = process.usage();
        let day = |now: f64, before: f64| (now - before) / seconds * SECONDS_PER_DAY;
        let offers = process.read("/metrics");
        let offers = offers.lines().find_map(|line| line.strip_prefix("hailmesh_offers{side=\"driver\"} "));
        println!(
            "{:<18} {:>12.1} {:>16.0} {:>14.0} {:>14}",
            process.name,
            day(now.bytes, before.bytes) / 1e6,
            day(now.seconds, before.seconds),
            day(now.wakeups, before.wakeups),
            offers.unwrap_or("-"),
        );
    }
    println!("measured for {seconds:.0} s; without the headers of IP, UDP and QUIC");
}

async fn start(number: u32, invite: &str) -> NodeHandle {
    let mut settings = Settings::default();
    settings.network.name = NETWORK.to_owned();
    settings.network.listen = vec!["/ip4/127.0.0.1/udp/0/quic-v1".to_owned()];
    settings.network.bootstrap = vec![invite.to_owned()];
    settings.network.mdns = false;
    let (lat, lon) = place(number);
    settings.driver.at = Some(format!("{lat:.5},{lon:.5}"));
    let config = NodeConfig::ephemeral(Some(Role::Driver), settings).expect("an identity");
    Node::start(config).await.expect("a node").0
}

/// Evenly over the town.
fn place(number: u32) -> (f64, f64) {
    let (column, row) = (number % 32, number / 32);
    (CORNER.0 + TOWN_DEGREES.0 * f64::from(row) / 32.0, CORNER.1 + TOWN_DEGREES.1 * f64::from(column) / 32.0)
}

/// Every second car drives up and down its street.
async fn drive(drivers: &mut [(NodeHandle, (f64, f64))], time: Duration) {
    let end = Instant::now() + time;
    let mut turn = 0_u32;
    while Instant::now() < end {
        turn += 1;
        let away = f64::from(if turn % 20 < 10 { turn % 10 } else { 10 - turn % 10 }) * STEP_DEGREES;
        for (driver, (lat, lon)) in drivers.iter().step_by(2) {
            let point = GeoPoint::from_degrees(lat + away, *lon).expect("a place");
            driver.execute(Action::Move(Private(point))).await.expect("it runs");
        }
        tokio::time::sleep(MOVE_INTERVAL.min(end.saturating_duration_since(Instant::now()))).await;
    }
}
