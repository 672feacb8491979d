//! What people say about themselves: it is saved, reaches the other side whole, and can be exported and erased.

use std::fs;
use std::time::Duration;

use hailmesh::client::Client;
use serde_json::{Value, json};

use crate::process::{Place, text, texts};

const NAME: &str = "Анастасия Александрова";
const PLATE: &str = "品川 300 あ 12-34";

async fn api(place: &Place, role: &str) -> Client {
    Client::open(&place.home(role)).await.expect("the node runs").0
}

/// A request as the app makes it, with the saved name and phone.
async fn request(rider: &Client, key: &str, more: Value, wait: Duration) -> Value {
    let me: Value = rider.get("/v1/me").await.expect("an answer");
    let mut body =
        json!({ "from": { "lat": 40.758, "lon": -73.9855 }, "name": me["name"], "phone": me["phone"] });
    body.as_object_mut().expect("an object").extend(more.as_object().expect("an object").clone());
    rider.post_once("/v1/rides", &body, key, wait).await.expect("a ride")
}

#[tokio::test]
async fn saved_texts_reach_the_other_side_whole_and_can_be_exported_and_erased() {
    let place = Place::new("people");
    let _nodes = (place.driver(&[]), place.rider(&[]));
    let (driver, rider) = (api(&place, "driver").await, api(&place, "rider").await);
    for vehicle in [json!({ "plate": PLATE, "model": "Wagon" }), json!({ "colour": "серебристый" })]
    {
        driver.put::<Value>("/v1/offer", &json!({ "vehicle": vehicle })).await.expect("accepted");
    }
    for me in [json!({ "name": NAME }), json!({ "phone": "\u{202a}+1 202 555 0142\u{202c}" })] {
        rider.put::<Value>("/v1/me", &me).await.expect("saved");
    }
    let refused =
        rider.put::<Value>("/v1/me", &json!({ "name": "я".repeat(33) })).await.expect_err("too long");
    assert!(refused.message.contains("33 characters: at most 32"), "{}", refused.message);

    place.wait_offer(&place.home("rider"));
    // Without a currency, the limit is in that of the cars.
    let more = json!({ "to": { "lat": 40.7484, "lon": -73.9857 }, "note": "=1+1", "max_fare": 2_000 });
    let ride = request(&rider, "one", more, Duration::from_mins(1)).await;
    assert_eq!(ride["vehicle"], json!({ "plate": PLATE, "model": "Wagon", "colour": "серебристый" }));
    let home = place.home("driver");
    let id = place.newest(&home)["ride_id"].as_str().expect("an id").to_owned();
    place.wait_state(&home, &id, "en_route");
    place.json(0, &["ride", "board", "--code", ride["boarding_code"].as_str().expect("a code")]);
    assert!(place.refused(1, &["erase", &id]).contains("in progress"));
    place.json(0, &["ride", "complete"]);
    if place.newest(&home)["state"] != "completed" {
        place.json(0, &["--home", &text(&place.home("rider")), "ride", "accept"]);
    }
    let done = place.wait_state(&home, &id, "completed");
    assert_eq!(done["contact"], json!({ "name": NAME, "phone": "+1 202 555 0142", "note": "=1+1" }));

    let export = |more: &[&str]| texts(&place.run(&[&["export"], more].concat())).0;
    let table = export(&[]);
    assert!(table.contains(&format!(",{NAME},\"'+1 202 555 0142\",\"'=1+1\",")), "{table}");
    assert_eq!(table.lines().count(), 3, "the headings, and the ride of each node");
    assert!(!export(&["--anonymous"]).contains(NAME) && export(&["--json"]).contains(NAME));
    export(&["--out", "rides.csv"]);
    assert_eq!(fs::read_to_string(place.path("rides.csv")).expect("a file"), format!("\u{feff}{table}"));
    assert!(place.refused(1, &["export", "--out", "rides.csv"]).contains("is not overwritten"));

    place.refused(2, &["erase"]);
    let erased = |rides| json!({ "rides": rides, "forget_contacts_after": "30d" });
    assert_eq!(place.json(0, &["erase", "--older-than", "1d"]), erased(0));
    assert_eq!(place.json(0, &["erase", &id]), erased(1));
    let after = place.json(0, &["ride", "show", &id]);
    assert_eq!((&after["contact"], &after["cost"]), (&Value::Null, &done["cost"]));
    assert_eq!(place.json(0, &["erase", "--all"]), erased(1), "the vehicle on the rider's node");
}

#[tokio::test]
async fn a_saved_name_that_is_too_long_blocks_nothing() {
    let place = Place::new("long-name");
    place.node(&["rider"]).terminate();
    let name = "María Fernanda Rodríguez Pérez de la Cruz";
    fs::write(place.home("rider").join("me.json"), json!({ "name": name }).to_string()).expect("written");
    let _node = place.node(&["rider"]);
    let rider = api(&place, "rider").await;
    let mut me: Value = rider.get("/v1/me").await.expect("an answer");
    assert_eq!(me["name"], name);
    me["phone"] = "555".into();
    rider.put::<Value>("/v1/me", &me).await.expect("saved");
    assert_eq!(request(&rider, "one", json!({}), Duration::ZERO).await["state"], "requested");
}

#[tokio::test]
async fn an_export_is_not_cut_at_a_page() {
    const RIDES: usize = hailmesh_node::RIDES_MAX + 10;
    let mut place = Place::new("many");
    place.go_through(&["env", "HAILMESH_STORE__FORGET_CONTACTS_AFTER=never"]);
    let _node = place.node(&["rider", "--store", "memory"]);
    let rider = api(&place, "rider").await;
    for number in 0..RIDES {
        let ride = request(&rider, &number.to_string(), json!({}), Duration::ZERO).await;
        let cancel = format!("/v1/rides/{}/cancel", ride["ride_id"].as_str().expect("an id"));
        rider.post::<Value>(&cancel, &json!({})).await.expect("cancelled");
    }
    assert_eq!(texts(&place.run(&["export"])).0.lines().count(), 1 + RIDES);
    assert_eq!(place.json(0, &["erase", "--all"])["forget_contacts_after"], "never");
}
