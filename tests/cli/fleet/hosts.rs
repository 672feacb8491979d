//! A fleet on Postgres, in a co-op, under systemd, and behind a router.

use std::os::unix::net::UnixDatagram;
use std::process::Command;

use serde_json::{Value, json};
use sqlx::{Connection as _, PgConnection};

use super::restarts::whole_feed;
use super::{Api, LONG_FIXES, TARIFF, items, start, start_hotel, word};
use crate::coop::office::Office;
use crate::coop::people::until;
use crate::process::{DEADLINE, FROM, Node, Place, TO, finish, text};
use crate::routers::Internet;
use crate::server::Server;

#[tokio::test]
#[cfg_attr(any(lacks = "time", lacks = "initdb"), ignore = "slow; set HAILMESH_TEST_ALL=1; needs Postgres")]
async fn twelve_cars_share_one_connection_through_a_crash_of_the_server_and_a_standby_takes_over() {
    let (mut server, place) = (Server::private().await, Place::of_new_user("fleet-postgres"));
    let url = server.url.clone();
    let flags = [&["--store", &url], &LONG_FIXES[..]].concat();
    let (fleet, api) = start(&place, &flags);
    let (_hotel, hotel) = start_hotel(&place, &api).await;
    for car in 1..=12 {
        api.add_car(&car.to_string()).await;
    }
    let connections = async || {
        let count = "SELECT count(*) FROM pg_stat_activity WHERE application_name = 'hailmesh'";
        let mut admin = PgConnection::connect(&url).await.unwrap();
        json!(sqlx::query_scalar::<_, i64>(count).fetch_one(&mut admin).await.unwrap())
    };
    until(connections, |count| count == 1).await;
    api.refuses("GET backup", json!({}), 409, "pg_dump").await;
    api.locate(&["7"]).await;
    hotel.order("1").await;
    let ride = api.agreed(&hotel, "1").await;

    server.crash();
    server.restart().await;
    let is_working = |cars: &Value| {
        items(cars).iter().all(|car| car["problem"].as_str().is_none_or(|problem| problem.contains("no fix")))
    };
    api.until("GET cars", is_working).await;
    api.call(&format!("POST {}/arrive", ride.0)).await;
    api.wait_item("feed", |entry| entry["state"] == "arrived").await;

    let (home, standby, stale) =
        (text(&place.home("fleet")), text(&place.path("standby")), text(&place.path("stale")));
    for copy in [&standby, &stale] {
        assert!(Command::new("cp").args(["-a", &home, copy]).status().unwrap().success());
    }
    let on_standby = [&["--home", &standby, "fleet", "--tariff", TARIFF], &flags[..]].concat();
    place.json(0, &["--home", &standby, "store", "adopt"]);
    let second = place.start(&on_standby);
    assert_eq!(second.ended(), Some(6), "{}", second.stderr());
    fleet.kill();
    let fleet = place.node(&on_standby);
    let api = Api::of_home(&place.path("standby"));
    api.drive(&hotel, &ride).await;
    assert_eq!(whole_feed(&api, &["7"]).await["has_gap"], false);
    assert_eq!(items(&api.call("GET statement").await).len(), 1);

    fleet.kill();
    place.json(0, &["--home", &stale, "store", "adopt"]);
    let refusal = place.refused(1, &["--home", &stale, "fleet", "--no-mdns", "--store", &url]);
    assert!(refusal.contains("this home is older than its journal"), "{refusal}");
}

#[tokio::test]
#[cfg_attr(
    any(lacks = "time", lacks = "faketime", lacks = "initdb"),
    ignore = "slow; set HAILMESH_TEST_ALL=1; needs faketime and Postgres"
)]
async fn a_ride_that_only_the_journal_holds_is_shown_and_can_be_corrected() {
    let (server, mut place) = (Server::private().await, Place::of_new_user("fleet-eviction"));
    let flags = [&["--store", &server.url], &LONG_FIXES[..]].concat();
    let (fleet, api) = start(&place, &flags);
    let (rider, hotel) = start_hotel(&place, &api).await;
    api.add_car("a").await;
    api.locate(&["a"]).await;
    hotel.order("1").await;
    let ride = api.agreed(&hotel, "1").await;
    api.drive(&hotel, &ride).await;
    api.send(&format!("POST {}/paid", ride.0), json!({ "method": "cash" })).await;
    let paid = hotel.wait_item("feed", |entry| entry["paid"].is_object()).await;
    // A car keeps its last ride in memory.
    api.locate(&["a"]).await;
    hotel.order("2").await;
    api.agreed(&hotel, "2").await;
    let (shown, statement) = (api.call(&format!("GET {}", ride.0)).await, api.call("GET statement").await);
    assert_eq!((rider.terminate(), fleet.terminate()), (Some(0), Some(0)));

    let preload = format!("LD_PRELOAD={}", crate::machine::faketime());
    place.go_through(&["env", &preload, "FAKETIME_DONT_FAKE_MONOTONIC=1", "FAKETIME=+20m"]);
    let (_fleet, api) = start(&place, &flags);
    let (_rider, hotel) = start_hotel(&place, &api).await;
    let evicted = async || {
        let mut admin = PgConnection::connect(&server.url).await.unwrap();
        let enter =
            "SELECT set_config('search_path', schemaname, false) FROM pg_tables WHERE tablename = 'slots'";
        sqlx::query(enter).execute(&mut admin).await.unwrap();
        let count = sqlx::query_scalar::<_, i64>("SELECT count(*) FROM slots WHERE is_evicted = 1");
        json!(count.fetch_one(&mut admin).await.unwrap())
    };
    until(evicted, |count| count == 1).await;
    assert_eq!(api.call("GET statement").await["items"][0], statement["items"][0]);
    assert_eq!(items(&api.call("GET cars/a/rides").await).len(), 2);

    hotel.call(&format!("POST rides/{}/correct?total=400", word(&paid["ride_id"]))).await;
    let details = format!("GET {}/details", ride.0);
    api.until(&details, |it| it["correction"]["asked"].is_object()).await;
    assert_eq!(api.call(&format!("GET {}", ride.0)).await["agreement"], shown["agreement"]);
    api.call(&format!("POST {}/accept?total=400", ride.0)).await;
    api.wait_item("feed", |entry| entry["signed"]["amount"] == 400).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_car_enrols_in_the_co_op_and_drives_a_booking_by_its_taximeter() {
    let office = Office::init("fleet-coop");
    office.prescribe_taximeters();
    let _serving = office.serve();
    let place = Place::of_new_user("unused");
    place.json(0, &["join", &office.link.to_string()]);
    let flags = ["fleet", "--no-mdns", "--listen", "/ip4/127.0.0.1/tcp/0", "--pause-after", "10m"];
    let fleet = Node::spawn(place.command(&flags));
    fleet.wait_ready();
    let api = Api::of_home(&place.home("fleet"));
    for car in ["1", "2"] {
        api.call(&format!("PUT cars/{car}")).await;
    }
    api.locate(&["1", "2"]).await;
    let application = json!({ "name": "Driver One", "licence": "L-1", "plate": "HM 1" });
    let applied = api.send("POST cars/1/coop/enrolment", application).await;
    office.approve(word(&applied["member"]["application"]["code"]));
    assert_eq!(api.call("POST cars/1/coop/refresh").await["member"]["state"], "member");
    api.until("GET cars/1", |car| car["offered"] == true).await;
    let stranger = api.call("GET cars/2").await;
    assert!(stranger["offered"] == false && word(&stranger["problem"]).contains("credential"), "{stranger}");

    let trip = ["--from", FROM, "--to", TO, "--allow-taximeter", "--pickup-at", "+2h"];
    let booked = office.run(&[&["desk", "book", "--no-wait"], &trip[..]].concat());
    let id = &word(&booked["id"])[..8];
    let open = api.until("GET cars/1/open-bookings", |open| items(open).len() == 1).await;
    api.call(&format!("PUT cars/1/promises/{}", word(&open["items"][0]["booking_id"]))).await;
    office.run(&["desk", "edit", id, "--pickup-at", "+6m"]);
    let entry = api.wait_item("feed", |entry| entry["state"] == "en_route").await;
    let ride = format!("cars/{}/rides/{}", word(&entry["car"]), word(&entry["ride_id"]));
    let shown = async || office.run(&["desk", "show", id]);
    let firm = until(shown, |booking| booking["boarding_code"].is_string()).await;
    api.send(&format!("POST {ride}/board"), json!({ "code": firm["boarding_code"] })).await;
    api.call(&format!("POST {ride}/complete?meter=830")).await;
    until(shown, |booking| booking["bill"]["total"] == 830).await;
    office.run(&["desk", "accept", id, "8.30"]);
    api.wait_item("feed", |entry| entry["signed"].is_object()).await;
    let row = api.call("GET statement").await["items"][0].take();
    assert_eq!((word(&row["car"]), word(&row["plate"])), ("1", "HM 1"));
    assert_eq!((&row["taximeter"], &row["total"]["amount"]), (&json!(true), &json!(830)), "{row}");
}

#[test]
#[cfg(target_os = "linux")]
fn a_fleet_answers_as_soon_as_it_has_told_systemd_that_it_is_ready() {
    let mut place = Place::new("fleet-notify");
    let systemd = UnixDatagram::bind(place.path("notify")).unwrap();
    systemd.set_read_timeout(Some(DEADLINE)).unwrap();
    place.go_through(&["env", &format!("NOTIFY_SOCKET={}", text(&place.path("notify")))]);
    let unit = include_str!("../../../deploy/hailmesh-fleet.service");
    let command = unit.lines().find_map(|line| line.strip_prefix("ExecStart=")).unwrap();
    let fleet = place.start(&command.split(' ').skip(1).collect::<Vec<_>>());
    let mut message = [0; 64];
    systemd.recv(&mut message).unwrap();
    assert!(message.starts_with(b"READY=1"));
    assert_eq!(place.json(0, &["status"])["cars"], json!([]));
    assert_eq!(fleet.terminate(), Some(0));
}

#[test]
#[cfg_attr(lacks = "routers", ignore = "needs user namespaces, ip and nft")]
fn behind_a_public_relay_no_car_opens_a_port() {
    let mut internet = Internet::new("fleet-router", "line relay 1; router firm 2; router hotel 3");
    let _relay = internet.node("relay", "relay", "");
    let line = internet.invite("relay");
    let _hotel = internet.node("hotel", "rider", &line);
    internet.go_to("firm");
    let home = internet.place.path("firm");
    let flags =
        ["--home", &text(&home), "fleet", "--network", "fleet-router", "--no-mdns", "--bootstrap", &line];
    let fleet = Node::spawn(internet.place.command(&[&flags[..], &LONG_FIXES].concat()));
    fleet.wait_ready();
    let trackers = json!({ "17": { "plate": "HM 17", "fix": { "lat": 40.759, "lon": -73.9845 } } });
    let url = Api::of_home(&home).url;
    let _backend = super::backend::spawn(
        &internet.place,
        &internet.way("firm"),
        &url,
        &home.join("api-token"),
        &trackers,
    );

    internet.go_to("hotel");
    internet.place.wait_offer(&internet.place.path("hotel"));
    assert!(internet.run("hotel", &["ride", "request", "--from", FROM, "--to", TO])["settle_ms"].is_u64());
    let way = internet.way("firm");
    let mut listening = Command::new(&way[0]);
    listening.args(&way[1..]).args(["ss", "-Hltn"]);
    let ports = String::from_utf8(finish(listening).stdout).unwrap();
    assert!(ports.lines().count() == 1 && ports.contains(url.trim_start_matches("http://")), "{ports}");
}

#[tokio::test]
#[cfg_attr(lacks = "example-rider", ignore = "needs Node 26 and the packages of the example rider")]
async fn the_example_rider_on_js_libp2p_rides_through_the_port() {
    let place = Place::of_new_user("fleet-js");
    let (_fleet, api) = start(&place, &LONG_FIXES);
    api.add_car("a").await;
    api.locate(&["a"]).await;
    let invite = api.call("GET invite").await;
    let (relay, receipt) =
        (word(&invite["invite"]).trim_start_matches("hailmesh:"), text(&place.path("receipt")));
    let mut command = Command::new("node");
    command.arg(concat!(env!("CARGO_MANIFEST_DIR"), "/../crates/hailmesh-wire/examples/rider/rider.js"));
    command.args(["fleet-js", relay, "40.759,-73.9845", "40.76,-73.984", &receipt]);
    let rider = Node::spawn(command);
    let firm = rider.wait_stdout(|line| line.starts_with("firm: "));
    let entry = api.wait_item("feed", |entry| entry["state"] == "en_route").await;
    let ride = format!("cars/a/rides/{}", word(&entry["ride_id"]));
    api.call(&format!("POST {ride}/arrive")).await;
    api.send(&format!("POST {ride}/board"), json!({ "code": firm.rsplit(' ').next() })).await;
    api.call(&format!("POST {ride}/complete")).await;
    rider.wait_stdout(|line| line.starts_with("check it with: "));
    assert_eq!(place.json(0, &["verify", &receipt])["facts"]["cosigned"], true);
}
