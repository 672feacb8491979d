//! Faults of the machine: a full disk, a closed terminal, a wrong clock, no IPv4, few open
//! files, and a restart while an app uses the node.

use std::io::Write as _;
use std::path::Path;
use std::process::{Command, Stdio};
use std::{env, fs};

use serde_json::Value;

use crate::coop::office::Office;
use crate::coop::people::until;
use crate::process::{AT, FROM, Node, Place, TO, get, text, texts};

/// Waits until the book of this home is empty.
fn wait_silence(place: &Place, home: &Path) {
    let watch = Node::spawn(place.command(&["--home", &text(home), "offers", "--watch", "--json"]));
    watch.wait_stdout(|line| line.contains("\"items\":[]"));
    watch.kill();
}

#[test]
#[cfg_attr(lacks = "namespaces", ignore = "needs user namespaces and ip")]
fn a_full_disk_offers_nothing_for_as_long_as_it_is_full() {
    let mut place = Place::new("full-disk");
    let disk = place.path("disk");
    fs::create_dir(&disk).expect("a folder");
    let mount = "mount -t tmpfs -o size=3m,mode=700 tmpfs \"$0\" && exec \"$@\"";
    place.go_through(&["unshare", "-rm", "sh", "-c", mount, &text(&disk)]);
    let driver = place.node(&["-vv", "--home", &text(&disk), "driver", "--at", AT]);
    place.go_through(&[]);
    // The same folder as the node's process sees it.
    let disk =
        Path::new("/proc").join(driver.id()).join("root").join(disk.strip_prefix("/").expect("absolute"));
    let at = text(&disk);
    let invite = place.json(0, &["--home", &at, "invite"])["invite"].as_str().expect("a line").to_owned();
    let rider = place.node(&["rider", "--store", "memory", "--at", AT, "--bootstrap", &invite]);
    let home = place.home("rider");
    place.wait_offer(&home);

    let fill = || {
        let mut file = fs::File::create(disk.join("fill")).expect("a file");
        while file.write_all(&[7; 4096]).is_ok() {}
    };
    fill();
    wait_silence(&place, &home);
    // The node checks the disk again and again, and offers nothing.
    for _ in 0..3 {
        driver.wait_line("the store still fails");
    }
    let ask = ["--home", &text(&home), "ride", "request", "--from", FROM, "--to", TO];
    let none = place.json(4, &[&ask[..], &["--wait", "1s"]].concat());
    assert_eq!(
        (&none["state"], &none["reasons"]["asked"]),
        (&Value::from("no_match"), &Value::from(0)),
        "{none}"
    );
    let hints = place.json(0, &["--home", &at, "status"])["hints"][0].to_string();
    assert!(hints.contains("offers nothing") && hints.contains("full"), "{hints}");
    assert!(driver.stderr().contains("disk is full"), "the terminal says so, too");

    fs::remove_file(disk.join("fill")).expect("room");
    driver.wait_line("the node continues");
    place.wait_offer(&home);
    let firm = place.json(0, &ask);
    // A current ride keeps its state, and continues when there is room again.
    let ours = place.newest(&disk)["ride_id"].as_str().expect("an id").to_owned();
    fill();
    let refused = place.refused(1, &["--home", &at, "ride", "arrive", &ours]);
    assert!(refused.contains("full"), "{refused}");
    fs::remove_file(disk.join("fill")).expect("room");
    driver.wait_line("the node continues");
    place.json(0, &["--home", &at, "ride", "arrive", &ours]);
    place.wait_state(&home, firm["ride_id"].as_str().expect("an id"), "arrived");
    assert_eq!((driver.terminate(), rider.terminate()), (Some(0), Some(0)));
}

#[test]
#[cfg_attr(lacks = "script", ignore = "needs script of util-linux")]
fn a_closed_terminal_stops_a_node_cleanly() {
    let place = Place::new("hang-up");
    // `script` provides a terminal, which closes when `script` is killed. Tests that run under `nohup`
    // would pass an ignored SIGHUP on to the node.
    let line = format!(
        "exec env --default-signal=HUP {} driver --at {AT} --tariff example --store memory --network hang-up --no-mdns \
         --listen /ip4/127.0.0.1/tcp/0",
        text(&crate::process::program())
    );
    let mut command = Command::new("script");
    command.args(["-qfc", &line, "/dev/null"]).stdin(Stdio::null()).env("SHELL", "/bin/sh");
    for name in ["HOME", "XDG_DATA_HOME"] {
        let of_place = place.command(&[]);
        let value =
            of_place.get_envs().find(|(key, _)| *key == name).and_then(|(_, value)| value).expect(name);
        command.env(name, value);
    }
    let terminal = Node::spawn(command);
    terminal.wait_stdout(|line| line.contains("Ready."));
    let rider = place.rider(&["--store", "memory"]);
    place.wait_offer(&place.home("rider"));
    terminal.kill();
    wait_silence(&place, &place.home("rider"));
    assert_eq!(rider.terminate(), Some(0));
}

#[test]
fn nohup_outlives_the_terminal() {
    let mut place = Place::new("nohup");
    place.go_through(&["nohup"]);
    let node = place.node(&["rider", "--store", "memory"]);
    place.go_through(&[]);
    node.hang_up();
    // The signal arrives before this request.
    assert_eq!(place.json(0, &["status"])["role"], "rider");
    assert!(!node.stderr().contains("stopping"), "{}", node.stderr());
    assert_eq!(node.terminate(), Some(0));
}

#[test]
#[cfg_attr(lacks = "faketime", ignore = "needs faketime")]
fn a_wrong_clock_is_named_by_every_command() {
    let library = faketime();
    let mut place = Place::new("wrong-clock");
    let driver = place.driver(&["--store", "memory"]);
    let invite = place.json(0, &["invite"])["invite"].as_str().expect("a line").to_owned();
    let preload = format!("LD_PRELOAD={library}");
    place.go_through(&["env", &preload, "FAKETIME_DONT_FAKE_MONOTONIC=1", "FAKETIME=+5m"]);
    let rider = place.node(&["rider", "--store", "memory", "--at", AT, "--bootstrap", &invite]);
    place.go_through(&[]);
    // The node also prints it on its terminal.
    rider.wait_line("the clock of this machine is 5 min ahead");
    let home = text(&place.home("rider"));
    for (code, args) in [
        (0, &["status"][..]),
        (0, &["offers"]),
        (1, &["doctor", "--no-mdns"]),
        (4, &["ride", "request", "--from", FROM, "--to", TO, "--wait", "1s"]),
    ] {
        let output = place.run(&[&["--home", &home], args].concat());
        let (out, err) = texts(&output);
        assert_eq!(output.status.code(), Some(code), "{args:?}\n{out}\n{err}");
        assert!(out.contains("5 min ahead") || err.contains("5 min ahead"), "{args:?}\n{out}\n{err}");
    }
    drop((driver, rider));
}

/// A driver who decides, and a rider whose request waits for that. The test can set the wall clock of one of them.
struct Deciding {
    place: Place,
    stepped: Node,
    _other: Node,
    request: Node,
    /// The driver's id of the ride.
    ride: String,
}

/// What runs a program on a clock that [`step_clock`] sets.
fn stepped_clock(place: &Place) -> Vec<String> {
    step_clock(place, "+0");
    let preload = format!("LD_PRELOAD={}", faketime());
    let source = format!("FAKETIME_TIMESTAMP_FILE={}", text(&place.path("clock")));
    ["env", &preload, "FAKETIME_DONT_FAKE_MONOTONIC=1", "FAKETIME_NO_CACHE=1", &source]
        .map(str::to_owned)
        .into()
}

fn step_clock(place: &Place, offset: &str) {
    let next = place.path("clock.next");
    fs::write(&next, offset).and_then(|()| fs::rename(next, place.path("clock"))).expect("written");
}

impl Deciding {
    fn start(stepped_role: &str) -> Self {
        let mut place = Place::new("clock-step");
        let faked = stepped_clock(&place);
        let faked: Vec<&str> = faked.iter().map(String::as_str).collect();
        let clock_of = |role| if role == stepped_role { &faked[..] } else { &[] };
        place.go_through(clock_of("driver"));
        let driver = place.driver(&["--accept", "ask"]);
        place.go_through(clock_of("rider"));
        let rider = place.rider(&[]);
        place.go_through(&[]);
        place.wait_offer(&place.home("rider"));
        let request =
            Node::spawn(place.command(&["ride", "request", "--from", FROM, "--to", TO, "--wait", "2m"]));
        let home = text(&place.home("driver"));
        let events = Node::spawn(place.command(&["--home", &home, "events", "--after", "0", "--json"]));
        let asked = events.wait_stdout(|line| line.contains("\"type\":\"asked\""));
        let asked: Value = serde_json::from_str(&asked).expect("JSON");
        let ride = asked["ride_id"].as_str().expect("an id").to_owned();
        let (stepped, other) = if stepped_role == "driver" { (driver, rider) } else { (rider, driver) };
        Self { place, stepped, _other: other, request, ride }
    }

    fn step(&self, offset: &str) {
        step_clock(&self.place, offset);
        self.stepped.wait_line("has moved by");
    }

    fn as_driver(&self, args: &[&str]) -> Value {
        self.place.json(0, &[&["--home", &text(&self.place.home("driver"))], args].concat())
    }
}

#[test]
#[cfg_attr(lacks = "faketime", ignore = "needs faketime")]
fn a_clock_step_within_the_tolerance_drops_no_search_and_no_request() {
    for (role, offset) in [("rider", "-3"), ("rider", "+28"), ("driver", "-28"), ("driver", "+28")] {
        let deciding = Deciding::start(role);
        deciding.step(offset);
        deciding.as_driver(&["ride", "accept", &deciding.ride]);
        deciding.request.wait_stdout(|line| line.contains("is confirmed"));
        let ride = deciding.place.wait_state(&deciding.place.home("driver"), &deciding.ride, "en_route");
        assert!(ride["agreement"].is_string(), "{role} {offset}: {ride}");
        assert_eq!(deciding.place.newest(&deciding.place.home("rider"))["agreement"], ride["agreement"]);
    }
}

#[test]
#[cfg_attr(lacks = "faketime", ignore = "needs faketime")]
fn a_larger_clock_step_is_named_as_the_end_of_a_search_and_of_a_request() {
    for offset in ["-1h", "+1h"] {
        let deciding = Deciding::start("rider");
        deciding.step(offset);
        deciding.request.wait_line("the search has ended, because the clock of this machine has jumped");
        assert_eq!(deciding.request.ended(), Some(4), "{offset}");

        let deciding = Deciding::start("driver");
        deciding.step(offset);
        let ride = deciding.as_driver(&["ride", "show", &deciding.ride]);
        let end = ride["history"].as_array().and_then(|steps| steps.last()).expect("a step");
        assert_eq!([&end["state"], &end["message"]["code"]], ["expired", "clock_jumped"], "{offset}");
    }
}

#[test]
#[cfg_attr(lacks = "faketime", ignore = "needs faketime")]
fn an_order_right_after_sleep_searches() {
    let mut place = Place::new("sleep");
    place.go_through(&stepped_clock(&place).iter().map(String::as_str).collect::<Vec<_>>());
    // Such a node looks at its clock only every ten seconds.
    let _rider = place.node(&["rider", "--saver"]);
    place.go_through(&[]);
    step_clock(&place, "+1h");
    let order = place.json(0, &["order", "place", "woken", "--from", FROM, "--to", TO]);
    let deadline: jiff::Timestamp = order["deadline"].as_str().expect("a time").parse().expect("a time");
    assert!(deadline > jiff::Timestamp::now() + jiff::SignedDuration::from_hours(1), "{order}");
}

/// The library that gives processes another time, as the program `faketime` names it.
///
/// The program is read, not run: it fails when it gets the process id of a killed node, whose semaphore is still
/// there. The library goes on without that semaphore.
pub(crate) fn faketime() -> String {
    let path = env::var_os("PATH").expect("PATH is set");
    let program = env::split_paths(&path).find_map(|folder| fs::read(folder.join("faketime")).ok());
    String::from_utf8_lossy(&program.expect("faketime is installed"))
        .split('\0')
        .find(|string| string.ends_with("libfaketime.so.1"))
        .expect("faketime names its library")
        .to_owned()
}

#[test]
#[cfg_attr(lacks = "namespaces", ignore = "needs user namespaces and ip")]
fn machines_with_ipv6_only_find_each_other() {
    let mut place = Place::new("ipv6");
    let network = "ip link set lo up && ip link add d0 type veth peer name d1 && ip link set d0 up && ip link set d1 up \
                   && ip addr add fd00:77::1/64 dev d0 nodad && exec \"$0\" \"$@\"";
    place.go_through(&["unshare", "-rn", "sh", "-c", network]);
    let common = ["--store", "memory", "--network", "ipv6", "--at", AT];
    let driver = Node::spawn(place.command(&[&["driver"], &common[..]].concat()));
    driver.wait_ready();
    place.go_through(&["nsenter", "-t", driver.id(), "-U", "-n", "--preserve-credentials"]);
    let rider = Node::spawn(place.command(&[&["rider"], &common[..]].concat()));
    rider.wait_ready();
    place.wait_offer(&place.home("rider"));
    let home = text(&place.home("driver"));
    let invite = place.json(0, &["--home", &home, "invite"])["invite"].to_string();
    assert!(invite.contains("/ip6/fd00:77::1/") && !invite.contains("127.0.0.1"), "{invite}");
    drop((driver, rider));
}

#[test]
fn a_low_limit_of_open_files_is_raised_or_reported() {
    let mut place = Place::new("files");
    let demo = ["demo", "--drivers", "12", "--riders", "2", "--rides", "1"];
    place.go_through(&["sh", "-c", "ulimit -Sn 32; exec \"$0\" \"$@\""]);
    place.json(0, &demo);
    place.go_through(&["sh", "-c", "ulimit -n 32; exec \"$0\" \"$@\""]);
    let refused = place.refused(1, &demo);
    assert!(refused.contains("open files") && refused.contains("ulimit -n"), "{refused}");
}

/// Sends a request to the API with a token, and returns the status code.
fn ask(url: &str, token: &str) -> u16 {
    let answer = get(url, token, "/v1/state");
    answer.split(' ').nth(1).and_then(|code| code.parse().ok()).expect("a status line")
}

/// The whole answer of the API of the node in a home.
pub(crate) fn api_answer(home: &Path, path: &str) -> String {
    let read = |name: &str| fs::read_to_string(home.join(name)).expect(name);
    let api: Value = serde_json::from_str(&read("api.json")).expect("JSON");
    get(api["url"].as_str().expect("url"), read("api-token").trim(), path)
}

/// Waits until a metric of the node in a home has this value.
pub(crate) async fn wait_metric(home: &Path, name: &str, value: usize) {
    let line = async || api_answer(home, "/metrics").lines().find(|line| line.starts_with(name)).into();
    until(line, |line| *line == format!("{name} {value}")).await;
}

#[tokio::test]
async fn the_dashboard_and_the_alerts_name_metrics_that_exist() {
    let place = Place::new("metrics");
    // Some appear only when there is something to count.
    let nodes = [place.driver(&[]), place.rider(&[]), place.node(&["relay"]), place.node(&["fleet"])];
    place.wait_offer(&place.home("rider"));
    let office = Office::init("desk-metrics");
    let _serving = office.serve();
    let homes = [place.home("rider"), place.home("relay"), place.home("fleet"), office.place.home("relay")];
    let read = || homes.iter().map(|home| api_answer(home, "/metrics")).collect::<String>();
    until(async || read().contains("check=\"desk\"").into(), |has_desk| has_desk == true).await;
    let metrics = read();
    let deploy = Path::new(env!("CARGO_MANIFEST_DIR")).join("../deploy");
    for file in ["grafana.json", "alerts.yml"] {
        let text = fs::read_to_string(deploy.join(file)).expect(file);
        let words = text.split(|letter: char| !letter.is_ascii_alphanumeric() && letter != '_');
        let named: Vec<&str> = words.filter(|word| word.starts_with("hailmesh_")).collect();
        assert!(!named.is_empty(), "{file}");
        for name in named {
            // The type is stated once, without the suffix that counters get.
            let family = name.trim_end_matches("_total");
            assert!(
                metrics.contains(&format!("# TYPE {family} ")),
                "{file} names {name}, which is no metric"
            );
        }
    }
    drop(nodes);
}

#[test]
fn an_app_goes_on_after_a_restart_until_its_token_is_taken_back() {
    let place = Place::new("tokens");
    let home = place.home("rider");
    let read = |name: &str| fs::read_to_string(home.join(name)).expect(name);
    let url = || {
        serde_json::from_str::<Value>(&read("api.json")).expect("JSON")["url"]
            .as_str()
            .expect("url")
            .to_owned()
    };
    let first = place.node(&["rider"]);
    let (address, token) = (url(), read("api-token").trim().to_owned());
    assert_eq!(ask(&address, &token), 200);
    assert_eq!(first.terminate(), Some(0));
    let second = place.node(&["rider"]);
    assert_eq!((url(), ask(&address, &token)), (address.clone(), 200), "the app needs to know nothing new");

    fs::remove_file(home.join("api-token")).expect("removed");
    second.wait_line("the node has revoked all earlier tokens");
    assert_eq!((ask(&address, &token), ask(&address, read("api-token").trim())), (401, 200));
    assert_eq!(place.json(0, &["status"])["role"], "rider");
    second.kill();
}

#[test]
fn the_tests_notice_a_program_that_is_older_than_its_sources() {
    use hailmesh_tests::process::newer_source;

    let program = crate::process::program();
    // Another checkout, in which one file was saved just now.
    for (source, is_linked) in
        [("crates/hailmesh-market/src/lib.rs", true), ("crates/hailmesh-model/src/lib.rs", false)]
    {
        let place = Place::new("stale");
        std::fs::create_dir_all(place.path(source).parent().expect("a folder")).expect("made");
        std::fs::write(place.path(source), "").expect("written");
        assert_eq!(newer_source(&program, &place.path("")), is_linked.then(|| source.into()));
    }
}

#[test]
#[cfg_attr(lacks = "namespaces", ignore = "needs unshare, nsenter and user namespaces")]
fn two_nodes_of_one_user_meet_on_a_machine_without_a_network() {
    let mut place = Place::new("unused");
    place.go_through(&["unshare", "-rn", "sh", "-c", "ip link set lo up && exec \"$@\"", "sh"]);
    let driver = Node::spawn(place.command(&["driver", "--at", AT]));
    driver.wait_ready();
    place.go_through(&["nsenter", "-t", driver.id(), "-U", "-n", "--preserve-credentials"]);
    let rider = Node::spawn(place.command(&["rider"]));
    rider.wait_ready();
    assert_eq!(place.json(0, &["ride", "request", "--from", FROM, "--to", TO])["state"], "firm");
}
