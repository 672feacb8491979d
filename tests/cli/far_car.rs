//! The only free car is 15 km away, on a fast road (P15.17). All nodes have the shipped settings.

use std::fs;

use hailmesh::client::Client;
use hailmesh_osm::sample;
use serde_json::{Value, json};

use crate::coop::people::until;
use crate::phones;
use crate::process::{FROM, Node, Place, TO, text};

/// The far end of the fast road.
pub(crate) const VILLAGE: &str = "40.8980,-73.9855";
/// About 40 minutes from the town without that road.
const BEYOND_THE_LIMIT: &str = "40.8500,-73.9855";

/// Imports the usual town with a trunk road to the village, with these further flags.
pub(crate) fn import_region(place: &Place, flags: &[&str]) {
    let town = fs::read(crate::app::town(&place.path(""))).expect("written");
    // The first point is the junction in the middle of the town.
    let points = [(25, 407_580_000), (9_001, 408_970_000), (9_002, 408_990_000)]
        .map(|(id, lat)| (id, lat, -739_855_000));
    let trunk = [("highway", "trunk"), ("maxspeed", "100")];
    let road =
        sample::extract(&points, &[(&[25, 9_001], &trunk), (&[9_001, 9_002], &[("highway", "residential")])]);
    fs::write(place.path("region.osm.pbf"), [town, road].concat()).expect("written");
    place.refused(0, &[&["map", "import", "region.osm.pbf"], flags].concat());
}

/// A node on a machine of its own.
pub(crate) struct User {
    _node: Node,
    place: Place,
}

impl User {
    pub(crate) fn start(place: Place, args: &[&str], entrance: Option<&Self>) -> Self {
        import_region(&place, &[]);
        let invite = entrance.map(|user| user.place.json(0, &["invite"]));
        let bootstrap =
            invite.iter().flat_map(|line| ["--bootstrap", line["invite"].as_str().expect("a line")]);
        Self { _node: place.node(&args.iter().copied().chain(bootstrap).collect::<Vec<_>>()), place }
    }

    /// This rider of two orders, and gets the far car.
    fn gets(&self, car: &Self) {
        let firm = self
            .place
            .json(0, &["ride", "request", "--from", FROM, "--to", TO, "--seats", "2", "--wait", "3m"]);
        let ride = firm["ride_id"].as_str().expect("an id");
        let shown = self.place.wait_state(&self.place.home("rider"), ride, "en_route");
        assert_eq!(car.place.newest(&car.place.home("driver"))["agreement"], shown["agreement"]);
    }

    pub(crate) fn is_quoted_and_gets(&self, car: &Self) {
        self.place.wait_offer(&self.place.home("rider"));
        let quotes = self.place.json(0, &["quote", "--from", FROM, "--to", TO]);
        let minutes = quotes["items"][0]["eta_ms"].as_u64().expect("a wait") / 60_000;
        assert!((9..30).contains(&minutes), "{quotes}");
        self.gets(car);
    }
}

fn user(args: &[&str], entrance: Option<&User>) -> User {
    User::start(Place::new("far-car"), args, entrance)
}

#[test]
fn it_comes_behind_a_relay() {
    let relay = user(&["relay"], None);
    let car = user(&["driver", "--at", VILLAGE], Some(&relay));
    user(&["rider", "--at", FROM], Some(&relay)).is_quoted_and_gets(&car);
}

#[test]
fn it_comes_from_another_relay_although_it_was_not_there_at_first() {
    let first = user(&["relay"], None);
    let second = user(&["relay"], Some(&first));
    let rider = user(&["rider", "--at", FROM], Some(&first));
    rider.gets(&user(&["driver", "--at", VILLAGE], Some(&second)));
}

#[test]
fn it_comes_in_a_mesh_past_eight_cells_whose_cars_are_too_small() {
    let small = |number: u32, entrance| {
        let at = format!(
            "{:.3},{:.3}",
            40.72 + 0.03 * f64::from(number / 3),
            -74.03 + 0.04 * f64::from(number % 3)
        );
        user(&["driver", "--at", &at, "--seats", "1"], entrance)
    };
    let first = small(0, None);
    let _others: Vec<User> = (1..8).map(|number| small(number, Some(&first))).collect();
    let car = user(&["driver", "--at", VILLAGE], Some(&first));
    user(&["rider", "--at", FROM], Some(&first)).gets(&car);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_car_beyond_the_limit_is_named_and_comes_if_its_driver_allows_that() {
    let place = Place::new("beyond");
    let start = || place.node(&["driver", "--at", BEYOND_THE_LIMIT]);
    let quote = ["quote", "--from", FROM, "--to", TO];
    let driver = start();
    let rider = place.rider(&[]);
    place.wait_offer(&place.home("rider"));
    assert!(place.refused_by_any(&quote).contains("min away, and its driver does not come that far"));

    let (api, _) = Client::open(&place.home("driver")).await.unwrap();
    api.put::<Value>("/v1/preferences", &json!({ "far_pickups": true })).await.unwrap();
    assert_eq!([driver.terminate(), rider.terminate()], [Some(0); 2]);
    let _nodes = [start(), place.rider(&[])];
    let hint = until(
        async || place.refused_by_any(&quote).into(),
        |hint: &Value| hint.to_string().contains("to ask it"),
    )
    .await;
    let hint = hint.as_str().unwrap();
    let (_, limit) = hint.trim().split_once("--pickup-within ").expect(hint);
    place.json(0, &["ride", "request", "--from", FROM, "--to", TO, "--pickup-within", limit]);
}

#[test]
#[cfg_attr(
    any(lacks = "time", lacks = "phone"),
    ignore = "slow; set HAILMESH_TEST_ALL=1; needs chromium, playwright, deploy/bundle"
)]
fn a_browser_asks_a_car_beyond_the_limit() {
    phones::play_from("phone.py", &phones::place(), &[], &["a_car_beyond_the_limit", BEYOND_THE_LIMIT]);
}

#[test]
#[cfg_attr(
    any(lacks = "time", lacks = "phone"),
    ignore = "slow; set HAILMESH_TEST_ALL=1; needs chromium, playwright, deploy/bundle"
)]
fn it_comes_to_a_browser() {
    let place = phones::place();
    import_region(&place, &["--out", &text(&place.path("town.map"))]);
    phones::play_from("phone.py", &place, &[], &["a_far_car", VILLAGE]);
}
