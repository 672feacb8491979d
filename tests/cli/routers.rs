//! Rides between machines behind routers, as most phones and homes are: real processes, each in a
//! network of its own, behind the address translation of the kernel.

use std::process::Command;
use std::time::{Duration, Instant};

use serde_json::Value;

use crate::process::{AT, FROM, Node, Place, text};

/// So near that the ride may end at once, without a question to the rider.
const TO: &str = "40.7600,-73.9840";

/// Makes namespaces: `line` one with the public address 50.N.0.2, `router` one behind a router that has
/// it. Routers let in only what was asked for, like those of homes.
const SETUP_SCRIPT: &str = r#"
set -e
mount -t tmpfs tmpfs /run
mkdir /run/netns
ip link add net type bridge
ip link set net up
in_() { nsenter --net="/run/netns/$1" sh -c "$2"; }
line() {
  ip netns add "$1"
  ip link add "to$2" type veth peer name wan netns "$1"
  ip link set "to$2" master net up
  in_ "$1" "ip link set lo up; ip link set wan up; ip addr add 50.$2.0.2/8 dev wan"
}
router() {
  line "$1-router" "$2"
  ip netns add "$1"
  ip link add lan netns "$1-router" type veth peer name eth0 netns "$1"
  in_ "$1-router" "ip link set lan up; ip addr add 192.168.$2.1/24 dev lan; echo 1 > /proc/sys/net/ipv4/ip_forward"
  in_ "$1" "ip link set lo up; ip link set eth0 up; ip addr add 192.168.$2.10/24 dev eth0; ip route add default via 192.168.$2.1"
  in_ "$1-router" "nft -f -" <<RULES
table inet filter {
  chain input {
    type filter hook input priority 0; policy drop;
    iifname "lan" accept
    ct state established,related accept
  }
  chain forward {
    type filter hook forward priority 0; policy drop;
    $4
    iifname "lan" accept
    ct state established,related accept
  }
}
table ip nat {
  chain post {
    type nat hook postrouting priority 100;
    oifname "wan" masquerade $3
  }
}
RULES
}
"#;

/// An internet of its own.
pub(crate) struct Internet {
    pub(crate) place: Place,
    holder: Node,
}

impl Internet {
    /// With these machines.
    pub(crate) fn new(name: &str, machines: &str) -> Self {
        let place = Place::new(name);
        let mut command = Command::new("unshare");
        command.args([
            "-rnm",
            "sh",
            "-c",
            &format!("{SETUP_SCRIPT}\n{machines}\necho made\nexec sleep 1000"),
        ]);
        let holder = Node::spawn(command);
        holder.wait_stdout(|line| line == "made");
        Self { place, holder }
    }

    /// What runs a program on a machine.
    pub(crate) fn way(&self, machine: &str) -> [String; 8] {
        let net = format!("--net=/run/netns/{machine}");
        ["nsenter", "-t", self.holder.id(), "-m", "-U", "--preserve-credentials", "nsenter", &net]
            .map(str::to_owned)
    }

    /// Runs a script on a machine; `$0` is its argument.
    pub(crate) fn shell(&self, machine: &str, script: &str, argument: &str) {
        let way = self.way(machine);
        let ran = Command::new(&way[0]).args(&way[1..]).args(["sh", "-c", script, argument]).status();
        assert!(ran.is_ok_and(|status| status.success()), "{script}");
    }

    /// All further commands of the program run on this machine.
    pub(crate) fn go_to(&mut self, machine: &str) {
        let way = self.way(machine);
        self.place.go_through(&way.each_ref().map(String::as_str));
    }

    /// Starts a node with a home of its own on a machine.
    pub(crate) fn node(&mut self, machine: &str, role: &str, bootstrap: &str) -> Node {
        self.node_at(machine, role, bootstrap, AT)
    }

    fn node_at(&mut self, machine: &str, role: &str, bootstrap: &str, at: &str) -> Node {
        self.go_to(machine);
        let home = text(&self.place.path(machine));
        let mut args = vec!["--home", &home, role];
        args.extend(["--listen", "/ip4/0.0.0.0/udp/0/quic-v1", "--listen", "/ip4/0.0.0.0/tcp/0"]);
        if role != "relay" {
            args.extend(["--at", at]);
        }
        if !bootstrap.is_empty() {
            args.extend(["--bootstrap", bootstrap]);
        }
        self.place.node(&args)
    }

    /// Runs a command of the program on the machine of a node.
    pub(crate) fn run(&mut self, machine: &str, args: &[&str]) -> Value {
        self.go_to(machine);
        let home = text(&self.place.path(machine));
        self.place.json(0, &[&["--home", &home], args].concat())
    }

    pub(crate) fn invite(&mut self, machine: &str) -> String {
        self.run(machine, &["invite"])["invite"].as_str().expect("a line").to_owned()
    }

    /// Agrees on a ride. Returns what both sides call it.
    pub(crate) fn agree(&mut self, driver: &str, rider: &str) -> (String, String) {
        let (theirs, ours, settled) = self.agree_timed(driver, rider);
        println!("{driver} and {rider} took {settled} ms");
        (theirs, ours)
    }

    /// The same within 2 s. Only slow tests may demand that, because a busy machine takes longer.
    fn agree_at_once(&mut self, driver: &str, rider: &str) -> (String, String) {
        let (theirs, ours, settled) = self.agree_timed(driver, rider);
        assert!(settled < 2_000, "{driver} and {rider} took {settled} ms");
        (theirs, ours)
    }

    /// The same without a bound; it also returns the milliseconds that it took.
    fn agree_timed(&mut self, driver: &str, rider: &str) -> (String, String, u64) {
        self.go_to(rider);
        self.place.wait_offer(&self.place.path(rider));
        let firm = self.run(rider, &["ride", "request", "--from", FROM, "--to", TO]);
        let settled = firm["settle_ms"].as_u64().expect("a firm ride");
        let ride = |value: &Value| value["ride_id"].as_str().expect("an id").to_owned();
        self.go_to(driver);
        (ride(&self.place.newest(&self.place.path(driver))), ride(&firm), settled)
    }

    /// Waits until the connection of a ride is as wanted.
    fn wait_path(&mut self, machine: &str, ride: &str, is_relayed: bool) {
        self.go_to(machine);
        let home = text(&self.place.path(machine));
        let events = Node::spawn(self.place.command(&["--home", &home, "events", "--after", "0", "--json"]));
        while self.run(machine, &["ride", "show", ride])["relayed"] != is_relayed {
            events.wait_stdout(|line| line.contains("\"peers\""));
        }
        events.kill();
    }

    /// The ride goes on to its end.
    pub(crate) fn finish(&mut self, driver: &str, theirs: &str, rider: &str, ours: &str) {
        if self.run(driver, &["ride", "show", theirs])["state"] != "arrived" {
            self.run(driver, &["ride", "arrive", theirs]);
        }
        self.go_to(rider);
        let arrived = self.place.wait_state(&self.place.path(rider), ours, "arrived");
        let code = arrived["boarding_code"].as_str().expect("a code").to_owned();
        self.run(driver, &["ride", "board", theirs, "--code", &code]);
        self.run(driver, &["ride", "complete", theirs]);
        self.go_to(rider);
        self.place.wait_state(&self.place.path(rider), ours, "completed");
    }
}

#[test]
#[cfg_attr(lacks = "routers", ignore = "needs user namespaces, ip and nft")]
fn strangers_behind_any_two_routers_ride() {
    let machines = "line relay 1; router home 2; router office 3; router carrier 4 random,fully-random; \
                    router hotel 5 '' 'meta l4proto udp drop'";
    let mut internet = Internet::new("routers", machines);
    let _relay = internet.node("relay", "relay", "");
    let line = internet.invite("relay");
    for (driver, rider, is_relayed) in
        [("home", "office", false), ("carrier", "home", true), ("hotel", "carrier", true)]
    {
        let nodes = [internet.node(driver, "driver", &line), internet.node(rider, "rider", &line)];
        let (theirs, ours) = internet.agree(driver, rider);
        internet.wait_path(rider, &ours, is_relayed);
        internet.finish(driver, &theirs, rider, &ours);
        for node in nodes {
            assert_eq!(node.terminate(), Some(0));
        }
        for machine in [driver, rider] {
            std::fs::remove_dir_all(internet.place.path(machine)).expect("the home is there");
        }
    }
}

/// A system gives a port to a node on one interface although another program has it on another.
#[test]
#[cfg_attr(lacks = "routers", ignore = "needs user namespaces, ip and nft")]
fn a_node_dials_while_its_port_is_taken_on_another_interface() {
    let mut internet = Internet::new("taken-port", "line street 1; line square 2");
    let _driver = internet.node("street", "driver", "");
    let line = internet.invite("street");
    internet.go_to("square");
    let (other, home) = (text(&internet.place.path("other")), internet.place.path("square"));
    // The port of the other program's API does not admit a second socket.
    let _other = internet.place.node(&["--home", &other, "rider", "--at", AT, "--api", "127.0.0.1:4001"]);
    let listen = ["--listen", "/ip4/50.2.0.2/tcp/4001", "--bootstrap", &line];
    let _rider = internet.place.node(&[&["--home", &text(&home), "rider", "--at", AT], &listen[..]].concat());
    internet.place.wait_offer(&home);
}

#[test]
#[cfg_attr(
    any(lacks = "time", lacks = "routers"),
    ignore = "slow; set HAILMESH_TEST_ALL=1; needs user namespaces, ip and nft"
)]
fn the_network_outlives_the_node_that_it_began_with() {
    let machines = "line relay 1; line street 2; router home 3; router office 4";
    let mut internet = Internet::new("outlives", machines);
    let relay = internet.node("relay", "relay", "");
    let line = internet.invite("relay");
    let _public = internet.node("street", "driver", &line);
    let _hidden = internet.node("home", "driver", &line);
    // The driver at home learns of the other one by its offer, and then needs no other node.
    internet.go_to("street");
    let home = text(&internet.place.path("street"));
    let events = Node::spawn(internet.place.command(&["--home", &home, "events", "--after", "0", "--json"]));
    events.wait_stdout(|line| line.contains("\"peers\":2"));
    events.kill();
    relay.kill();
    let line = internet.invite("street");
    let _newcomer = internet.node("office", "rider", &line);
    internet.go_to("office");
    let office = text(&internet.place.path("office"));
    let watch = Node::spawn(internet.place.command(&["--home", &office, "offers", "--watch", "--json"]));
    watch.wait_stdout(|line| {
        let offers: Value = serde_json::from_str(line).unwrap_or_default();
        offers["items"].as_array().is_some_and(|items| items.len() == 2)
    });
    watch.kill();
}

#[test]
#[cfg_attr(
    any(lacks = "time", lacks = "routers"),
    ignore = "slow; set HAILMESH_TEST_ALL=1; needs user namespaces, ip and nft"
)]
fn an_idle_node_is_reached_behind_a_router_with_short_mappings() {
    /// Routers keep a connection over UDP for 30 s or more; these give up sooner.
    const UDP_MAPPING_TIMEOUT_S: u64 = 18;
    let mut internet = Internet::new("forgets", "line relay 1; router home 2; router office 3");
    for router in ["home-router", "office-router"] {
        let forget = "for t in udp_timeout udp_timeout_stream; do \
                      echo $0 > /proc/sys/net/netfilter/nf_conntrack_$t || exit 1; done";
        internet.shell(router, forget, &UDP_MAPPING_TIMEOUT_S.to_string());
    }
    let _relay = internet.node("relay", "relay", "");
    let line = internet.invite("relay");
    let _nodes = [internet.node("home", "driver", &line), internet.node("office", "rider", &line)];
    internet.go_to("office");
    internet.place.wait_offer(&internet.place.path("office"));
    // Nothing happens in this time, and that is what the test is about.
    std::thread::sleep(Duration::from_secs(UDP_MAPPING_TIMEOUT_S + 5));
    let (theirs, ours) = internet.agree_at_once("home", "office");
    internet.finish("home", &theirs, "office", &ours);
}

#[test]
#[cfg_attr(
    any(lacks = "time", lacks = "routers"),
    ignore = "slow; set HAILMESH_TEST_ALL=1; needs user namespaces, ip and nft"
)]
fn a_ride_goes_on_when_an_address_changes() {
    let mut internet = Internet::new("roams", "line relay 1; router home 2; router office 3");
    let _relay = internet.node("relay", "relay", "");
    let line = internet.invite("relay");
    let _nodes = [internet.node("home", "driver", &line), internet.node("office", "rider", &line)];
    let (theirs, ours) = internet.agree_at_once("home", "office");
    internet.wait_path("office", &ours, false);
    internet.shell("home-router", "ip addr del 50.2.0.2/8 dev wan; ip addr add $0/8 dev wan", "50.77.0.2");
    let since = Instant::now();
    internet.finish("home", &theirs, "office", &ours);
    assert!(since.elapsed() < Duration::from_secs(20), "{:?}", since.elapsed());
}

#[test]
#[cfg_attr(
    any(lacks = "time", lacks = "routers"),
    ignore = "slow; set HAILMESH_TEST_ALL=1; needs user namespaces, ip and nft"
)]
fn a_ride_goes_on_when_the_relay_ends_its_circuit() {
    const CIRCUIT_ENDED_LOG: &str = "a circuit has ended cause=Some(TimedOut)";
    let machines = "line relay 1; router carrier 2 random,fully-random; router hotel 3 random,fully-random";
    let mut internet = Internet::new("circuit", machines);
    let way = internet.way("relay");
    let short = ["env", "HAILMESH_TEST_CIRCUIT_SECONDS=4", "HAILMESH_LOG__LEVEL=hailmesh_net=debug"];
    internet.place.go_through(&[&way.each_ref().map(String::as_str)[..], &short].concat());
    let home = text(&internet.place.path("relay"));
    let relay = internet.place.node(&["--home", &home, "relay", "--listen", "/ip4/0.0.0.0/tcp/0"]);
    let line = internet.invite("relay");
    let _nodes = [internet.node("carrier", "driver", &line), internet.node("hotel", "rider", &line)];
    let (theirs, ours, _) = internet.agree_timed("carrier", "hotel");
    for _ in 0..=relay.stderr().matches(CIRCUIT_ENDED_LOG).count() {
        relay.wait_line(CIRCUIT_ENDED_LOG);
    }
    internet.finish("carrier", &theirs, "hotel", &ours);
}

#[test]
#[cfg_attr(
    any(lacks = "time", lacks = "routers"),
    ignore = "slow; set HAILMESH_TEST_ALL=1; needs user namespaces, ip and nft"
)]
fn an_invite_line_from_another_town_is_enough() {
    let machines = "line new-york 1; line paris 2; router home 3";
    let mut internet = Internet::new("towns", machines);
    let paris = "48.8566,2.3522";
    let _friend = internet.node("new-york", "driver", "");
    let line = internet.invite("new-york");
    let _driver = internet.node_at("paris", "driver", &line, paris);
    let _rider = internet.node_at("home", "rider", &line, paris);
    internet.go_to("home");
    internet.place.wait_offer(&internet.place.path("home"));
}
