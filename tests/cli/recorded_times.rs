//! `hailmesh map import --trips`, seen through the quotes of real nodes.

use std::fmt::Write as _;
use std::fs;

use hailmesh::client::Client;
use hailmesh_osm::{Tags, sample};
use serde_json::{Value, json};

use crate::process::Place;

/// The made-up trips all go four blocks north, and take this long at eight and at twenty.
const MORNING_S: u64 = 2_400;
const EVENING_S: u64 = 800;
const IMPORT: [&str; 7] =
    ["map", "import", "town.osm.pbf", "--trips", "trips.csv", "--time-zone", "America/New_York"];

fn write_trips(place: &Place, days: u32, durations_s: [u64; 2]) {
    let mut rows = String::from("start,from_lat,from_lon,to_lat,to_lon,duration_s\n");
    for day in 1..=days {
        for (hour, duration_s) in [8, 20].into_iter().zip(durations_s) {
            writeln!(rows, "2013-07-{day:02} {hour:02}:10,40.7445,-73.9855,40.7985,-73.9855,{duration_s}")
                .unwrap();
        }
    }
    fs::write(place.path("trips.csv"), rows).unwrap();
}

/// Imports the usual town with a month of trips, and with these further flags.
pub(crate) fn import_fitted(place: &Place, flags: &[&str]) {
    crate::app::town(&place.path(""));
    write_trips(place, 31, [MORNING_S, EVENING_S]);
    let fit = place.json(0, &[&IMPORT, flags].concat());
    assert!(
        fit["fitted"] == true && fit["after"]["good_share"].as_f64() > fit["before"]["good_share"].as_f64(),
        "{fit}"
    );
}

/// The quoted seconds of that trip at eight and at twenty on a winter's day.
async fn quoted_s(place: &Place) -> [u64; 2] {
    let _nodes = [place.driver(&[]), place.rider(&[])];
    place.wait_offer(&place.home("rider"));
    let (api, _) = Client::open(&place.home("rider")).await.unwrap();
    let trip =
        json!({ "from": { "lat": 40.7445, "lon": -73.9855 }, "to": { "lat": 40.7985, "lon": -73.9855 } });
    let at = async |hour: &str| {
        let path = format!("/v1/quotes?pickup_at=2027-01-13T{hour}:30:00-05:00");
        let quotes: Value = api.post(&path, &trip).await.unwrap();
        quotes["items"][0]["ride_time_ms"].as_u64().unwrap_or_else(|| panic!("{quotes}")) / 1_000
    };
    [at("08").await, at("20").await]
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn quotes_follow_the_recorded_hours_with_a_map_and_with_its_pack() {
    let place = Place::new("fitted");
    import_fitted(&place, &[]);
    let quoted = quoted_s(&place).await;
    for (quoted, recorded) in quoted.into_iter().zip([MORNING_S, EVENING_S]) {
        assert!(quoted.abs_diff(recorded) < recorded / 10, "{quoted} for {recorded}");
    }
    let other = Place::new("packed");
    place.refused(0, &["map", "pack", "packed.map"]);
    fs::create_dir_all(other.path("data/hailmesh")).unwrap();
    fs::copy(place.path("packed.map"), other.path("data/hailmesh/town.map")).unwrap();
    assert_eq!(quoted_s(&other).await, quoted);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_map_stays_plain_unless_the_trips_improve_it() {
    let place = Place::new("plain");
    crate::app::town(&place.path(""));
    write_trips(&place, 4, [MORNING_S, EVENING_S]);
    assert!(place.refused(0, &IMPORT).contains("fewer than 10 trips"));
    let plain = quoted_s(&place).await;
    assert_eq!(plain[0], plain[1]);

    write_trips(&place, 31, plain);
    assert!(place.refused(0, &IMPORT).contains("the fit is no better"));
}

#[tokio::test]
async fn an_upload_keeps_the_fit_of_its_town_and_says_when_it_drops_one() {
    let place = Place::new("uploaded");
    import_fitted(&place, &[]);
    let _nodes = [place.driver(&[]), place.rider(&[])];
    let (api, _) = Client::open(&place.home("rider")).await.unwrap();
    let token = fs::read_to_string(place.home("rider").join("api-token")).unwrap();
    let http = reqwest::Client::builder().no_proxy().build().unwrap();
    let drops_fit = async |extract: Vec<u8>| {
        let upload = http.put(format!("{}/v1/map", api.file().url)).bearer_auth(token.trim());
        let upload = upload.header("content-type", "application/octet-stream").body(extract);
        let map: Value = upload.send().await.unwrap().error_for_status().unwrap().json().await.unwrap();
        map["is_fit_dropped"] == true
    };
    let corners = [(1, 411_500_000, -86_100_000), (2, 411_500_000, -86_000_000)];
    let street: [(&[i64], Tags<'_>); 1] = [(&[1, 2], &[("highway", "primary"), ("name", "Elm Street")])];
    let other_town = sample::extract(&corners, &street);

    assert!(!drops_fit(fs::read(place.path("town.osm.pbf")).unwrap()).await);
    assert!(drops_fit(other_town.clone()).await);
    assert!(!drops_fit(other_town).await, "a plain map has no fit to lose");
}

#[test]
fn trips_without_durations_leave_the_earlier_map_in_place() {
    let place = Place::new("no-durations");
    import_fitted(&place, &[]);
    let map = || fs::read(place.path("data/hailmesh/town.map")).unwrap();
    let earlier = map();
    let trips = fs::read_to_string(place.path("trips.csv")).unwrap();
    fs::write(place.path("trips.csv"), trips.replace("duration_s", "xyz")).unwrap();
    assert!(place.refused_by_any(&IMPORT).contains("--column duration=NAME"));
    assert!(map() == earlier);
    assert_eq!(place.json(0, &[&IMPORT[..], &["--column", "duration=xyz"]].concat())["fitted"], true);
}

#[test]
#[cfg_attr(
    any(lacks = "time", lacks = "phone"),
    ignore = "slow; set HAILMESH_TEST_ALL=1; needs chromium, playwright, deploy/bundle"
)]
fn a_phone_gets_the_times_with_the_map() {
    let place = crate::phones::place();
    import_fitted(&place, &["--out", "town.map"]);
    crate::phones::play_from("phone.py", &place, &[], &["recorded_times", &MORNING_S.to_string()]);
}
