//! The built-in town, and the ways into the demo without a browser. `tests/web/demo.py` takes the visitors' rides.

use std::collections::{BTreeMap, BTreeSet};
use std::process::Command;

use futures::StreamExt as _;
use hailmesh_osm::{Element, tag};
use hailmesh_sim::{City, built_in_town};
use hailmesh_types::{GeoPoint, PublicKey};
use libp2p::swarm::SwarmEvent;
use libp2p::{Multiaddr, SwarmBuilder, noise, tcp, yamux};
use reqwest::redirect::Policy;
use reqwest::{Client, StatusCode};
use serde_json::{Value, json};

use crate::process::{Node, Place, text, texts};
use crate::site::{bridges_to_no_other_server, speaks_libp2p_over_websocket, takes_only_local_pages};

/// A running demo, and what it has printed.
struct Demo {
    process: Node,
    page: String,
    /// The flags with which a node joins.
    join: Vec<String>,
    socket_address: String,
    entrance: String,
}

impl Demo {
    fn start(place: &Place, flags: &[&str]) -> Self {
        let process = Node::spawn(place.command(&[&["demo"], flags].concat()));
        let after = |start: &str| {
            process.wait_line(start).trim().strip_prefix(start).expect("a whole line").to_owned()
        };
        let page = after("watch the city: ");
        let join = after("join: ").split(' ').map(str::to_owned).collect();
        let socket_address = after("websocket: ");
        Self { entrance: after("a place in the town: "), process, page, join, socket_address }
    }

    /// Starts a node with the flags that the demo has printed.
    fn joined_by(&self, place: &Place, role: &str) -> Node {
        let mut command =
            place.command(&[role, "--at", &self.entrance, "--no-mdns", "--listen", "/ip4/127.0.0.1/tcp/0"]);
        command.args(&self.join);
        let node = Node::spawn(command);
        node.wait_ready();
        node
    }

    fn socket_port(&self) -> u16 {
        let rest = self.socket_address.strip_prefix("/ip4/127.0.0.1/tcp/").expect("an address on loopback");
        rest.split_once("/ws/p2p/").expect("a WebSocket").0.parse().unwrap()
    }

    async fn read(&self, path: &str) -> Value {
        client().get(format!("{}{path}", self.page)).send().await.unwrap().json().await.unwrap()
    }

    fn ends_without_warnings(&self) {
        assert_eq!(self.process.interrupt(), Some(0));
        let said = self.process.stderr();
        assert!(!said.contains("WARN") && !said.contains("warning"), "{said}");
    }
}

fn client() -> Client {
    Client::builder().no_proxy().redirect(Policy::none()).build().unwrap()
}

/// The ways of the town's extract, each with its tags.
fn ways() -> Vec<(Vec<GeoPoint>, BTreeMap<String, String>)> {
    let (mut points, mut ways) = (BTreeMap::new(), Vec::new());
    let read = hailmesh_osm::read(&hailmesh_town::extract()[..], &mut |element| match element {
        Element::Place { id, lat, lon, .. } => {
            points.insert(id, GeoPoint::from_e7(lat as i32, lon as i32).unwrap());
        }
        Element::Way { refs, tags, .. } if tag(tags, "building").is_none() => {
            let tags = tags.iter().map(|&(key, value)| (key.to_owned(), value.to_owned())).collect();
            ways.push((refs.iter().map(|id| points[id]).collect(), tags));
        }
        _ => {}
    });
    read.unwrap();
    ways
}

#[test]
fn the_town_has_a_river_bridges_a_ring_road_and_one_way_streets() {
    let ways = ways();
    let having = |key: &str, value: &str| {
        ways.iter().filter(|(_, tags)| tags.get(key).is_some_and(|own| own == value)).count()
    };
    assert!((3..=6).contains(&having("bridge", "yes")), "{} bridges", having("bridge", "yes"));
    assert!(having("natural", "water") > 0 && having("name", "Ring Road") > 0);
    assert!(having("oneway", "yes") > 10 && having("leisure", "park") > 5);
    assert_eq!(hailmesh_town::extract(), hailmesh_town::extract());

    // The simulator keeps only the junctions that lead to all others and back.
    let roads = built_in_town::roads();
    let streets =
        ways.iter().filter(|(_, tags)| tags.get("highway").is_some_and(|class| class == "residential"));
    let mut links_at: BTreeMap<GeoPoint, u32> = BTreeMap::new();
    streets
        .flat_map(|(line, _)| [line[0], line[line.len() - 1]])
        .for_each(|end| *links_at.entry(end).or_default() += 1);
    for (junction, _) in links_at.into_iter().filter(|(_, links)| *links > 2) {
        assert!(roads.point(roads.snap(junction)).distance_m(junction) < 2.0, "{junction:?} is cut off");
    }
}

#[test]
fn the_command_line_and_a_test_get_the_same_town() {
    let place = Place::new("town");
    let report = place.json(0, &["sim", "run", "town", "--policy", "batched:5", "--seed", "1"]);
    let run = &report["runs"][0];
    let scenario = City::town().scenario().unwrap();
    assert_eq!(report["requests"], scenario.requests.len(), "{run}");
    assert!(run["served"].as_u64() > Some(scenario.requests.len() as u64 * 9 / 10), "{run}");
    assert!(scenario.vehicles.iter().all(|car| car.point.distance_m(hailmesh_town::centre()) < 2_000.0));

    // Releases read a scenario in a folder of this name.
    std::fs::create_dir(place.path("town")).unwrap();
    std::fs::write(place.path("town/vehicles.csv"), "").unwrap();
    assert!(place.refused(7, &["sim", "run", "town"]).contains("a scenario folder holds"));
}

#[tokio::test]
async fn cars_stay_on_the_streets_and_ctrl_c_ends_their_rides_quietly() {
    let place = Place::new("streets");
    let demo = Demo::start(&place, &["--drivers", "6", "--riders", "4"]);
    let ways = ways();
    let roads = ways.iter().filter(|(_, tags)| tags.contains_key("highway"));
    let segments: Vec<&[GeoPoint]> = roads.flat_map(|(line, _)| line.windows(2)).collect();
    for _ in 0..3 {
        demo.process.wait_stdout(|line| line.contains("agreed in"));
        for car in demo.read("/city.json").await["cars"].as_array().unwrap() {
            let at =
                GeoPoint::from_degrees(car["lat"].as_f64().unwrap(), car["lon"].as_f64().unwrap()).unwrap();
            let detour_m = |ends: &&[GeoPoint]| {
                at.distance_m(ends[0]) + at.distance_m(ends[1]) - ends[0].distance_m(ends[1])
            };
            assert!(segments.iter().any(|ends| detour_m(ends) < 0.5), "{car} is on no street");
        }
    }
    demo.ends_without_warnings();
    let _rider = place.node(&["rider"]);
    let refused = place.refused_by_any(&["quote", "--from", &demo.entrance, "--to", "Airport"]);
    assert!(refused.contains("hailmesh map import"), "a real node has the demo's map: {refused}");
}

#[test]
fn the_towns_fares_differ() {
    let place = Place::new("fares");
    let demo = Demo::start(&place, &["--drivers", "8", "--riders", "7"]);
    let fare = |_| {
        let line = demo.process.wait_stdout(|line| line.contains("agreed in"));
        line.split_once(" USD").unwrap().0.rsplit(' ').next().unwrap().to_owned()
    };
    let fares: Vec<String> = (0..6).map(fare).collect();
    assert!(BTreeSet::from_iter(&fares).len() >= 5, "{fares:?}");
}

#[test]
fn the_link_stays_among_the_last_lines_and_out_of_stdout() {
    const TERMINAL_ROWS: usize = 24;
    // Beside JSON the events are on stderr too, so their order with the links shows.
    let output =
        Place::new("link").run(&["demo", "--drivers", "6", "--riders", "3", "--rides", "13", "--json"]);
    let (out, err) = texts(&output);
    assert_eq!(serde_json::from_str::<Value>(&out).expect(&err)["rides_completed"], 13);
    let lines: Vec<&str> = err.lines().skip_while(|line| !line.starts_with("watch the city: ")).collect();
    assert!(lines.len() > TERMINAL_ROWS, "{err}");
    assert!(lines.windows(TERMINAL_ROWS).all(|screen| screen.contains(&lines[0])), "{err}");
}

#[test]
fn rides_that_ctrl_c_has_interrupted_do_not_bind_the_next_run() {
    let place = Place::new("again");
    let city = ["--home", "kept", "--drivers", "3", "--riders", "2"];
    let first = Demo::start(&place, &city);
    first.process.wait_stdout(|line| line.contains("agreed in"));
    first.ends_without_warnings();
    let second = Demo::start(&place, &[&city[..], &["--rides", "6"]].concat());
    assert_eq!(
        second
            .process
            .wait_stdout(|line| line.contains("no ride: another") || line.contains("double bookings"))
            .split(',')
            .nth(1),
        Some(" 6 completed")
    );
}

#[tokio::test]
async fn a_visitors_node_needs_its_token_and_finds_the_towns_places() {
    let place = Place::new("visit");
    let demo = Demo::start(&place, &["--drivers", "2", "--riders", "1"]);
    let visit = || client().get(format!("{}/visit/rider", demo.page));
    assert_eq!(
        visit().header("host", "example.org:80").send().await.unwrap().status(),
        StatusCode::FORBIDDEN
    );
    let answer = visit().send().await.unwrap();
    let (node, code) = answer.headers()["location"].to_str().unwrap().split_once("/#join=").unwrap();
    assert!(node.starts_with("http://127.0.0.1:"), "{node}");
    assert_eq!(
        client().get(format!("{node}/v1/rides")).send().await.unwrap().status(),
        StatusCode::UNAUTHORIZED
    );

    let sign_in =
        client().post(format!("{node}/v1/sessions")).json(&json!({ "code": code, "device": "test" }));
    let session: Value = sign_in.send().await.unwrap().json().await.unwrap();
    let mut names =
        BTreeSet::from([hailmesh_town::STATION_NAME.to_owned(), hailmesh_town::AIRPORT_NAME.to_owned()]);
    let read = hailmesh_osm::read(&hailmesh_town::extract()[..], &mut |element| {
        if let Element::Place { tags, .. } = element {
            names.extend(tag(tags, "name").map(str::to_owned));
        }
    });
    assert!(read.is_ok() && names.len() >= 30, "{names:?}");
    for name in names {
        let search = client()
            .get(format!("{node}/v1/places?q={name}"))
            .bearer_auth(session["token"].as_str().unwrap());
        let found: Value = search.send().await.unwrap().json().await.unwrap();
        assert_eq!(found["items"][0]["name"], name, "{found}");
    }
}

#[tokio::test]
async fn a_foreign_page_reaches_neither_the_town_nor_a_local_port() {
    let place = Place::new("demo");
    let demo = Demo::start(&place, &["--drivers", "2", "--riders", "1"]);
    bridges_to_no_other_server(&demo.join[1], demo.socket_port(), &demo.join[3]).await;
    takes_only_local_pages(demo.socket_port()).await;
    let rebound = client().get(format!("{}/city.json", demo.page)).header("host", "example.org");
    assert_eq!(rebound.send().await.unwrap().status(), StatusCode::FORBIDDEN);
}

#[tokio::test]
async fn the_relay_has_a_websocket_and_circuits_to_the_towns_cars() {
    let place = Place::new("demo");
    let demo = Demo::start(&place, &["--drivers", "2", "--riders", "1"]);
    speaks_libp2p_over_websocket(demo.socket_port()).await;

    let _rider = demo.joined_by(&place, "rider");
    place.wait_offer(&place.home("rider"));
    let car: PublicKey = place.json(0, &["offers"])["items"][0]["author"].as_str().unwrap().parse().unwrap();
    let car = hailmesh_node::peer_id(&car.to_peer_key());
    let circuit = format!("{}/p2p-circuit/p2p/{car}", demo.join[3]);
    let mut stranger = SwarmBuilder::with_new_identity()
        .with_tokio()
        .with_tcp(tcp::Config::default(), noise::Config::new, yamux::Config::default)
        .unwrap()
        .with_relay_client(noise::Config::new, yamux::Config::default)
        .unwrap()
        .with_behaviour(|_, client| client)
        .unwrap()
        .build();
    stranger.dial(circuit.parse::<Multiaddr>().unwrap()).unwrap();
    loop {
        match stranger.select_next_some().await {
            SwarmEvent::ConnectionEstablished { peer_id, .. } if peer_id == car => break,
            SwarmEvent::OutgoingConnectionError { error, .. } => panic!("no circuit: {error}"),
            _ => {}
        }
    }
}

#[test]
fn a_driver_of_another_program_gets_a_rider_and_its_code() {
    let place = Place::new("elsewhere");
    let demo = Demo::start(&place, &["--drivers", "4", "--riders", "2"]);
    let driver = demo.joined_by(&place, "driver");
    let agreed = demo.process.wait_stdout(|line| line.contains("a guest"));
    driver.wait_line("is en route");
    place.json(0, &["ride", "arrive"]);
    let message = place.wait_shown(&place.home("driver"), "My code is ");
    let code = &message.split_once("My code is ").unwrap().1[..6];
    place.json(0, &["ride", "board", "--code", code]);
    place.json(0, &["ride", "complete"]);
    let ride = agreed.split_once("  rider").unwrap().0;
    demo.process.wait_stdout(|line| line.starts_with(ride) && line.contains("receipt verified"));
    demo.ends_without_warnings();
}

#[test]
#[cfg_attr(lacks = "time", ignore = "slow; set HAILMESH_TEST_ALL=1")]
fn a_rider_of_another_program_is_driven_by_way_of_a_stop() {
    let place = Place::new("elsewhere");
    let demo = Demo::start(&place, &["--drivers", "12", "--riders", "1"]);
    let rider = demo.joined_by(&place, "rider");
    let home = place.home("rider");
    let trip = ["--from", &demo.entrance, "--via", "45.0000,-30.0052", "--to", "45.0020,-30.0040"];
    let ride = place.json(0, &[&["ride", "request"], &trip[..]].concat());
    let id = ride["ride_id"].as_str().unwrap();
    rider.wait_line("a new message");
    place.wait_shown(&home, "send me your boarding code");
    let code = place.json(0, &["ride", "show", id])["boarding_code"].as_str().unwrap().to_owned();
    place.json(0, &["ride", "say", &code]);
    place.wait_state(&home, id, "completed");
    place.wait_shown(&home, "cash");
    let receipt = text(&place.path("ride.receipt"));
    place.run(&["ride", "receipt", id, "--out", &receipt]);
    assert_eq!(place.json(0, &["verify", &receipt])["total"], ride["fare"]);
}

#[test]
#[cfg_attr(lacks = "example-rider", ignore = "needs Node 26 and the packages of the example rider")]
fn the_example_rider_on_js_libp2p_rides_by_tcp_and_by_websocket() {
    let place = Place::new("elsewhere");
    let demo = Demo::start(&place, &["--drivers", "12", "--riders", "1"]);
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/../crates/hailmesh-wire/examples/rider/rider.js");
    let riders = [("tcp", &demo.join[3]), ("websocket", &demo.socket_address)].map(|(name, relay)| {
        let receipt = text(&place.path(name));
        let mut command = Command::new("node");
        command.args([script, &demo.join[1], relay, &demo.entrance, "45.0020,-30.0040", &receipt]);
        (Node::spawn(command), receipt)
    });
    for (rider, receipt) in riders {
        // The ride may last longer than one wait, and has a STATUS every 10 s.
        while !rider.wait_stdout(|_| true).starts_with("check it with: ") {}
        assert_eq!(place.json(0, &["verify", &receipt])["facts"]["cosigned"], true);
    }
    demo.ends_without_warnings();
}
