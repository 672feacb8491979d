//! One car's trouble, one relay's, and one request's stay their own.

use serde_json::json;
use sqlx::{Connection as _, PgConnection};

use super::{Api, LONG_FIXES, start, start_hotel};
use crate::process::{FROM, Node, Place, TO, text};
use crate::routers::Internet;
use crate::server::Server;

#[tokio::test]
#[cfg_attr(any(lacks = "time", lacks = "initdb"), ignore = "slow; set HAILMESH_TEST_ALL=1; needs Postgres")]
async fn a_car_whose_record_is_refused_halts_alone_and_goes_on_once_the_cause_is_gone() {
    let (server, place) = (Server::private().await, Place::of_new_user("fleet-halt"));
    let (_fleet, api) = start(&place, &[&["--store", &server.url], &LONG_FIXES[..]].concat());
    let (_hotel, hotel) = start_hotel(&place, &api).await;
    for car in ["a", "b"] {
        api.add_car(car).await;
    }
    let mut admin = PgConnection::connect(&server.url).await.unwrap();
    let fault =
        "SELECT set_config('search_path', schemaname, false) FROM pg_tables WHERE tablename = 'slots';
        ALTER TABLE slots ADD CONSTRAINT fault CHECK (car <> 'b')";
    sqlx::raw_sql(fault).execute(&mut admin).await.unwrap();

    api.locate(&["b"]).await;
    hotel.order("1").await;
    api.wait_item("events/page", |event| event["type"] == "problem" && event["car"] == "b").await;
    api.locate(&["a"]).await;
    assert!(api.agreed(&hotel, "1").await.0.starts_with("cars/a/"));

    sqlx::raw_sql("ALTER TABLE slots DROP CONSTRAINT fault").execute(&mut admin).await.unwrap();
    hotel.order("2").await;
    assert!(api.agreed(&hotel, "2").await.0.starts_with("cars/b/"));
}

#[test]
#[cfg_attr(lacks = "routers", ignore = "needs user namespaces, ip and nft")]
fn a_new_car_rides_through_a_partner_while_the_relay_of_the_invitation_is_down() {
    add_car_after_the_first_relay_has_failed(true);
}

#[test]
#[cfg_attr(lacks = "routers", ignore = "needs user namespaces, ip and nft")]
fn a_new_car_rides_through_a_relay_that_was_added_while_the_fleet_ran() {
    add_car_after_the_first_relay_has_failed(false);
}

/// The fleet has the invitation of the first relay. It learns of the second one from that relay, or from its operator.
fn add_car_after_the_first_relay_has_failed(are_partners: bool) {
    let machines = "line first 1; line second 2; router firm 3; router hotel 4";
    let mut internet = Internet::new("fleet-partners", machines);
    let [first, second] = [1, 2].map(|number| format!("/ip4/50.{number}.0.2/tcp/4001"));
    let [of_first, of_second] = if are_partners { [&*second, &*first] } else { ["/ip4/50.1.0.2/tcp/9"; 2] };
    let relay = crate::partners::start(&mut internet, "first", &["relay"], of_first);
    let _second = crate::partners::start(&mut internet, "second", &["relay"], of_second);
    let line = internet.invite("first");
    internet.go_to("firm");
    let home = internet.place.path("firm");
    let flags =
        ["--home", &text(&home), "fleet", "--network", "fleet-partners", "--no-mdns", "--bootstrap", &line];
    let fleet = Node::spawn(internet.place.command(&[&flags[..], &LONG_FIXES].concat()));
    fleet.wait_ready();
    if !are_partners {
        internet.run("firm", &["peers", "add", &second]);
    }
    let deadline = std::time::Instant::now() + crate::process::DEADLINE;
    while internet.run("firm", &["peers", "list"])["items"].as_array().is_none_or(|peers| peers.len() < 2) {
        assert!(std::time::Instant::now() < deadline, "the fleet connects to both relays");
    }
    relay.kill();

    let trackers = json!({ "17": { "plate": "HM 17", "fix": { "lat": 40.759, "lon": -73.9845 } } });
    let (url, way) = (Api::of_home(&home).url, internet.way("firm"));
    let _backend = super::backend::spawn(&internet.place, &way, &url, &home.join("api-token"), &trackers);
    let _hotel = internet.node("hotel", "rider", &second);
    internet.place.wait_offer(&internet.place.path("hotel"));
    assert!(internet.run("hotel", &["ride", "request", "--from", FROM, "--to", TO])["settle_ms"].is_u64());
}

#[tokio::test]
#[cfg(target_os = "linux")]
async fn a_mebibyte_of_tiny_fixes_takes_only_a_few_of_memory() {
    let place = Place::of_new_user("fleet-body");
    let (fleet, api) = start(&place, &[]);
    let peak_kib = || -> u64 {
        let status = std::fs::read_to_string(format!("/proc/{}/status", fleet.id())).unwrap();
        status
            .lines()
            .find_map(|line| line.strip_prefix("VmHWM:")?.trim().strip_suffix(" kB")?.parse().ok())
            .unwrap()
    };
    let body = |count: usize| json!({ "items": vec![json!({ "a": 0 }); count] });
    api.refuses("PUT positions", body(5_001), 422, "at most 5000").await;
    let before = peak_kib();
    api.refuses("PUT positions", body(130_000), 422, "at most 5000").await;
    assert!(peak_kib() - before < 8 * 1024, "from {before} to {} KiB", peak_kib());
}
