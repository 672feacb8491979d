//! A driver whose journal is on a Postgres server, and the outages of that server in the middle of a ride. The kernel
//! drops the packets.

use std::fs;
use std::os::unix::fs::{DirBuilderExt as _, PermissionsExt as _};
use std::process::Command;

use hailmesh_tests::process::Signal;

use crate::process::{AT, Node, finish, text, texts};
use crate::routers::Internet;

const SERVER_IP: &str = "50.1.0.2";
const RESUMED_LOG: &str = "the store works again: the node continues";
/// Sets `$port` to that of the driver's connection, and makes the chains `in` and `out`.
const FILTER_SCRIPT: &str = r#"set -e
port=$(ss -Htn state established 'sport = :5432' | sed 's/.*://; s/ *$//')
nft 'add table ip outage'
nft 'add chain ip outage in { type filter hook input priority 0; }'
nft 'add chain ip outage out { type filter hook output priority 0; }'
"#;

/// A firm ride whose driver has not arrived yet.
struct Scene {
    internet: Internet,
    server: Node,
    url: String,
    driver: Node,
    _rider: Node,
    at_driver: String,
    at_rider: String,
}

impl Scene {
    fn new(has_tls: bool) -> Self {
        let mut internet = Internet::new("database", "line database 1; line driver 2; line rider 3");
        let server = first_start(&internet);
        let certificate = text(&internet.place.path("files/server.crt"));
        let tls =
            if has_tls { format!("verify-full&sslrootcert={certificate}") } else { "disable".to_owned() };
        let url = format!("postgres://hailmesh@{SERVER_IP}/postgres?sslmode={tls}");
        internet.go_to("driver");
        let home = text(&internet.place.path("driver"));
        let listen = "/ip4/0.0.0.0/tcp/0";
        let driver = internet
            .place
            .node(&["--home", &home, "driver", "-v", "--at", AT, "--store", &url, "--listen", listen]);
        let line = internet.invite("driver");
        let _rider = internet.node("rider", "rider", &line);
        let (at_driver, at_rider) = internet.agree("driver", "rider");
        internet.place.wait_state(&internet.place.path("driver"), &at_driver, "en_route");
        Self { internet, server, url, driver, _rider, at_driver, at_rider }
    }

    fn filter(&self, rules: &str) {
        self.internet.shell("database", &format!("{FILTER_SCRIPT}{rules}"), "");
    }

    /// The driver says that it has arrived. Returns whether its node could store that.
    fn arrive(&mut self) -> bool {
        self.internet.go_to("driver");
        let home = text(&self.internet.place.path("driver"));
        self.internet.place.run(&["--home", &home, "ride", "arrive", &self.at_driver]).status.success()
    }

    /// The driver says that it has arrived. Its node either stores that late, or halts and resumes.
    fn outlast_outage(&mut self) {
        if !self.arrive() {
            self.driver.wait_any_line(&["state=arrived", RESUMED_LOG]);
        }
    }

    fn finish(mut self) {
        self.internet.finish("driver", &self.at_driver, "rider", &self.at_rider);
        assert_eq!(self.driver.terminate(), Some(0));
        self.server.interrupt();
    }
}

/// A program of the server on its machine. Postgres refuses to run as root.
fn postgres(internet: &Internet, program: &str) -> Command {
    let way = internet.way("database");
    let mut command = Command::new(&way[0]);
    command.args(&way[1..]).args(["unshare", "--map-user=65534", "--map-group=65534"]);
    command.arg(crate::server::programs().expect("Postgres").join(program));
    command.arg("-D").arg(internet.place.path("files"));
    command
}

fn first_start(internet: &Internet) -> Node {
    let mut initdb = postgres(internet, "initdb");
    initdb.args(["--auth=trust", "--username=hailmesh", "--encoding=UTF8", "--no-locale", "--no-sync"]);
    let made = finish(initdb);
    assert!(made.status.success(), "{}", texts(&made).1);
    let identity = rcgen::generate_simple_self_signed([SERVER_IP.to_owned()]).expect("a certificate");
    for (name, content) in [
        ("server.crt", identity.cert.pem()),
        ("server.key", identity.key_pair.serialize_pem()),
        ("pg_hba.conf", "host all all 0.0.0.0/0 trust\n".to_owned()),
    ] {
        let file = internet.place.path("files").join(name);
        fs::write(&file, content).expect("written");
        fs::set_permissions(file, fs::Permissions::from_mode(0o600)).expect("private");
    }
    start(internet)
}

fn start(internet: &Internet) -> Node {
    start_with(internet, "ssl=on")
}

fn start_with(internet: &Internet, setting: &str) -> Node {
    let mut command = postgres(internet, "postgres");
    command.args(["-h", SERVER_IP, "-k", "", "-c", setting, "-c", "shared_buffers=16MB"]);
    let server = Node::spawn(command);
    server.wait_line("ready to accept connections");
    server
}

#[test]
#[cfg_attr(any(lacks = "initdb", lacks = "routers"), ignore = "needs Postgres, user namespaces, ip and nft")]
fn a_node_takes_the_lock_from_its_own_lost_session_and_a_second_node_does_not() {
    let mut scene = Scene::new(true);
    scene.filter(r#"nft "add rule ip outage in tcp sport $port drop""#);
    scene.outlast_outage();
    let place = &scene.internet.place;
    let checks = place.run(&["--home", &text(&place.path("driver")), "doctor", "--no-mdns"]);
    assert!(texts(&checks).0.contains("keeps its journal in Postgres"), "{checks:?}");

    fs::DirBuilder::new().mode(0o700).create(place.path("copy")).expect("a folder");
    fs::copy(place.path("driver/identity.key"), place.path("copy/identity.key")).expect("copied");
    let second =
        place.start(&["--home", &text(&place.path("copy")), "driver", "--at", AT, "--store", &scene.url]);
    assert_eq!(second.ended(), Some(6), "{}", second.stderr());
    scene.finish();
}

#[test]
#[cfg_attr(any(lacks = "initdb", lacks = "routers"), ignore = "needs Postgres, user namespaces, ip and nft")]
fn a_commit_whose_answer_is_lost_counts() {
    let mut scene = Scene::new(false);
    // The answer is a tag, a length and "COMMIT". The end of the connection is lost too.
    scene.filter(
        r#"nft "add rule ip outage out tcp dport $port @ih,40,48 0x434f4d4d4954 drop"
        nft "add rule ip outage in tcp sport $port @ih,0,8 0x58 drop"
        nft "add rule ip outage in tcp sport $port tcp flags & (fin | rst) != 0 drop""#,
    );
    assert!(!scene.arrive());
    scene.driver.wait_line(RESUMED_LOG);
    assert_eq!(scene.internet.run("driver", &["ride", "show", &scene.at_driver])["state"], "arrived");
    scene.finish();
}

#[test]
#[cfg_attr(any(lacks = "initdb", lacks = "routers"), ignore = "needs Postgres, user namespaces, ip and nft")]
fn a_ride_goes_on_after_a_crash_of_the_server() {
    let mut scene = Scene::new(true);
    scene.server.signal(Signal::Quit);
    scene.server.ended();
    assert!(!scene.arrive());
    scene.server = start(&scene.internet);
    scene.driver.wait_line(RESUMED_LOG);
    scene.finish();
}

#[test]
#[cfg_attr(
    any(lacks = "time", lacks = "initdb", lacks = "routers"),
    ignore = "slow; set HAILMESH_TEST_ALL=1; needs Postgres, user namespaces, ip and nft"
)]
fn a_ride_goes_on_after_all_packets_were_dropped_for_5_to_60_seconds() {
    let outage = |seconds: u32, has_tls: bool| {
        let mut scene = Scene::new(has_tls);
        // The kernel ends the outage: the element of the set expires.
        scene.filter(&format!(
            "nft 'add set ip outage cut {{ type inet_service; flags timeout; }}'
            nft 'add rule ip outage in tcp dport @cut drop; add rule ip outage out tcp sport @cut drop'
            nft 'add element ip outage cut {{ 5432 timeout {seconds}s }}'"
        ));
        scene.outlast_outage();
        scene.finish();
    };
    std::thread::scope(|scope| {
        for (seconds, has_tls) in [(5, true), (8, false), (11, true), (14, false), (30, false), (60, true)] {
            scope.spawn(move || outage(seconds, has_tls));
        }
    });
}

#[test]
#[cfg_attr(any(lacks = "initdb", lacks = "routers"), ignore = "needs Postgres, user namespaces, ip and nft")]
fn a_server_on_another_machine_gets_no_key_unless_it_is_verified_or_the_user_waives_that() {
    let mut internet = Internet::new("database-tls", "line database 1; line driver 2");
    let server = first_start(&internet);
    let certificate = text(&internet.place.path("files/server.crt"));
    let other = rcgen::generate_simple_self_signed([SERVER_IP.to_owned()]).expect("a certificate");
    let other_certificate = text(&internet.place.path("other.crt"));
    fs::write(&other_certificate, other.cert.pem()).expect("written");
    let url = |query: &str| format!("postgres://hailmesh@{SERVER_IP}/postgres{query}");
    internet.go_to("driver");
    let refusal = |query: &str| internet.place.refused(1, &["rider", "--store", &url(query)]);
    // Each address leads to the same journal.
    let starts = |query: &str| {
        assert_eq!(internet.place.node(&["rider", "--store", &url(query)]).terminate(), Some(0));
    };
    for query in [String::new(), format!("?sslmode=require&sslrootcert={other_certificate}")] {
        let refusal = refusal(&query);
        assert!(refusal.contains("name its issuer with sslrootcert=FILE"), "{refusal}");
    }
    starts(&format!("?sslrootcert={certificate}"));

    server.interrupt();
    let server = start_with(&internet, "ssl=off");
    let refusal = refusal("");
    assert!(refusal.contains("add sslmode=disable"), "{refusal}");
    starts("?sslmode=disable");
    server.interrupt();
}
