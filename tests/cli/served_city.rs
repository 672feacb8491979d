//! `hailmesh sim serve`, as a test in another language uses it.

use serde_json::{Value, json};

use crate::process::{Node, Place, texts};

/// The address and the token of the city, or of one of its nodes.
struct Api(Value);

impl Api {
    /// The request for a line such as `GET clock`.
    fn request(&self, line: &str) -> reqwest::RequestBuilder {
        let (method, path) = line.split_once(' ').unwrap();
        let http = reqwest::Client::builder()
            .no_proxy()
            .tls_certs_only([])
            .timeout(std::time::Duration::from_secs(90))
            .build()
            .unwrap();
        let request = http.request(method.parse().unwrap(), format!("{}/v1/{path}", word(&self.0["url"])));
        request.bearer_auth(word(&self.0["token"]))
    }

    /// The status and the body of the answer.
    async fn answer(&self, line: &str, body: Value) -> (u16, Value) {
        let answer = self.request(line).json(&body).send().await.unwrap();
        (answer.status().as_u16(), answer.json().await.unwrap())
    }

    async fn send(&self, line: &str, body: Value) -> Value {
        let (status, answer) = self.answer(line, body).await;
        assert_eq!(status, 200, "{line}: {answer}");
        answer
    }

    async fn call(&self, line: &str) -> Value {
        self.send(line, json!({})).await
    }

    async fn add(&self, role: &str) -> Self {
        Self(self.send("POST nodes", json!({ "name": role, "role": role, "at": door() })).await)
    }

    /// Advances the city until the latest entry of a node's feed is as wanted.
    async fn until(&self, node: &Self, is_wanted: impl Fn(&Value) -> bool) -> Value {
        for _ in 0..400 {
            let feed = node.call("GET feed").await;
            if let Some(entry) = feed["items"].as_array().unwrap().last().filter(|entry| is_wanted(entry)) {
                return entry.clone();
            }
            self.send("POST clock/advance", json!({ "ms": 10_000 })).await;
        }
        panic!("{}", word(&self.call("GET report").await["stories"]));
    }
}

fn word(value: &Value) -> &str {
    value.as_str().unwrap()
}

fn door() -> Value {
    json!({ "lat": 40.018, "lon": -73.965 })
}

fn order() -> Value {
    json!({ "trip": { "from": door(), "to": { "lat": 40.03, "lon": -73.95 } } })
}

fn serve(place: &Place, flags: &[&str]) -> (Node, Api) {
    let server = place.start(&[&["sim", "serve", "--json"], flags].concat());
    let api = Api(serde_json::from_str(&server.wait_stdout(|_| true)).unwrap());
    (server, api)
}

#[tokio::test]
async fn a_guest_rides_after_a_vanished_car_and_the_same_calls_give_the_same_result() {
    let place = Place::new("served");
    let mut results = Vec::new();
    for seed in ["1", "1", "2"] {
        let (_server, city) = serve(&place, &["--fleet=5", "--no-riders", "--seed", seed]);
        let desk = city.add("rider").await;
        desk.send("PUT orders/a", order()).await;
        let first = city.until(&desk, |entry| entry["order_state"] == "firm").await;
        city.call(&format!("POST nodes/rider/rides/{}/vanish-car", word(&first["ride_id"]))).await;
        city.call("POST nodes/rider/restart").await;
        let next = city.until(&desk, |entry| entry["order_state"] == "arrived").await;
        assert_ne!(next["vehicle"]["plate"], first["vehicle"]["plate"]);
        city.send(
            &format!("POST nodes/rider/rides/{}/give-code", word(&next["ride_id"])),
            json!({ "code": next["boarding_code"] }),
        )
        .await;
        city.until(&desk, |entry| entry["signed"].is_object()).await;
        let report = city.call("GET report").await;
        assert_eq!([&report["safety_faults"], &report["service_faults"]], [&json!([]); 2]);
        results.push((report, desk.call("GET feed").await));
    }
    assert_eq!(results[0], results[1]);
    assert_ne!(results[0], results[2]);
}

#[tokio::test]
async fn a_car_carries_a_simulated_rider_with_calls_that_wait() {
    let place = Place::new("served");
    let (_server, city) = serve(&place, &["--fleet=0", "--loss=0"]);
    let car = city.add("driver").await;
    let entry = city.until(&car, |entry| entry["state"] == "en_route").await;
    let ride = format!("rides/{}", word(&entry["ride_id"]));
    let pickup = car.call(&format!("GET {ride}")).await["pickup"].take();
    let drive = city.send("POST nodes/driver/drive", json!({ "to": pickup })).await;
    city.send("POST clock/advance", drive).await;
    car.call(&format!("POST {ride}/arrive")).await;
    let code = city.call(&format!("POST nodes/driver/{ride}/ask-code")).await["code"].take();
    assert_eq!(
        car.send(&format!("POST {ride}/board"), json!({ "code": code })).await["state"],
        "in_progress"
    );
}

#[tokio::test]
async fn time_stands_still_unless_the_city_has_a_speed() {
    let place = Place::new("served");
    let (_server, city) = serve(&place, &["--fleet=2", "--no-riders"]);
    let desk = city.add("rider").await;
    desk.send("PUT orders/a", order()).await;
    assert_eq!(desk.call("GET feed?after=1&wait=50ms").await["items"], json!([]));
    let next = desk.call("GET events/page").await["next"].take();
    assert_eq!(desk.call(&format!("GET events/page?after={next}")).await["items"], json!([]));
    assert_eq!(city.call("GET clock").await["elapsed_ms"], 0);
    let (page, _) = tokio::join!(
        desk.call("GET feed?after=1&wait=60s"),
        city.send("POST clock/advance", json!({ "ms": 50_000 }))
    );
    assert_eq!(page["items"][0]["order_state"], "firm");

    let (_server, city) = serve(&place, &["--fleet=2", "--no-riders", "--speed=50"]);
    let desk = city.add("rider").await;
    desk.send("PUT orders/a", order()).await;
    assert_eq!(desk.call("GET feed?after=1&wait=60s").await["items"][0]["order_state"], "firm");
}

#[tokio::test]
async fn bad_input_gets_a_problem_that_names_it() {
    let place = Place::new("served");
    let (_server, city) = serve(&place, &["--fleet=0", "--no-riders"]);
    let desk = city.add("rider").await;
    let node = |name: &str, settings: Value| json!({ "name": name, "role": "driver", "at": door(), "settings": settings });
    for (line, body, status, words) in [
        ("POST nodes", node("rider", json!({})), 422, "already"),
        ("POST nodes", node("a/b", json!({})), 422, "name"),
        ("POST nodes", node("car", json!({ "driver.seats": "99" })), 422, "seats"),
        ("POST nodes", json!({ "name": "car" }), 400, "role"),
        ("POST clock/advance", json!({ "ms": -1 }), 400, "ms"),
        ("POST clock/advance", json!({ "ms": 86_400_001 }), 422, "a day"),
        (
            "POST nodes",
            json!({ "name": "car", "role": "driver", "at": { "lat": 41, "lon": -74 } }),
            422,
            "outside the city",
        ),
        ("POST nodes/car/cut", json!({}), 404, "no node"),
        ("POST nodes/rider/drive", json!({ "to": door() }), 409, "no driver"),
        ("POST nodes/rider/rides/7/vanish-car", json!({}), 400, "ride id"),
        ("GET feed", json!({}), 404, "URL of its own"),
    ] {
        let answer = city.answer(line, body).await;
        assert!(answer.0 == status && word(&answer.1["detail"]).contains(words), "{line}: {answer:?}");
    }
    for (api, other) in [(&city, &desk), (&desk, &city)] {
        let stranger = Api(json!({ "url": api.0["url"], "token": other.0["token"] }));
        assert_eq!(stranger.answer("GET orders", json!({})).await.0, 401);
    }
    city.call("POST nodes/rider/crash").await;
    assert_eq!(desk.answer("GET orders", json!({})).await.0, 503);
}

#[test]
fn the_committed_document_is_the_programs() {
    let (printed, _) = texts(&Place::new("served").run(&["sim", "serve", "--openapi"]));
    let committed =
        std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/city-openapi.json")).unwrap();
    assert!(printed == committed, "run: hailmesh sim serve --openapi > docs/city-openapi.json");
}

#[tokio::test]
async fn the_key_of_a_request_ends_a_day_after_its_ride() {
    let place = Place::new("served");
    let (_server, city) = serve(&place, &["--fleet=1", "--no-riders"]);
    let desk = city.add("rider").await;
    let trip = json!({ "from": { "lat": 41.0, "lon": -73.965 }, "patience_ms": 1_000 });
    let mut rides = Vec::new();
    for hours in [23, 2, 0] {
        let request = desk.request("POST rides").header("idempotency-key", "1").json(&trip);
        rides.push(word(&request.send().await.unwrap().json::<Value>().await.unwrap()["ride_id"]).to_owned());
        for _ in 0..hours {
            city.send("POST clock/advance", json!({ "ms": 3_600_000 })).await;
        }
    }
    assert_eq!(rides[0], rides[1]);
    assert_ne!(rides[1], rides[2]);
}

#[tokio::test]
async fn a_place_outside_the_town_is_told_one_inside() {
    let place = Place::new("served");
    let (_server, city) = serve(&place, &["town", "--fleet=0", "--no-riders"]);
    let node = |at: Value| json!({ "name": "desk", "role": "rider", "at": at });
    let (_, refusal) = city.answer("POST nodes", node(door())).await;
    let (_, inside) = word(&refusal["detail"]).split_once("such as ").expect("a place");
    city.send("POST nodes", node(serde_json::from_str(inside).unwrap())).await;
}

#[tokio::test]
async fn a_statement_without_real_signatures_names_the_flag() {
    let place = Place::new("served");
    let (server, city) = serve(&place, &["--fleet=0", "--no-riders"]);
    city.add("driver").await.request("GET statement").send().await.unwrap();
    server.wait_line("--signatures real");
}

#[tokio::test]
async fn a_node_counts_its_hours_by_the_clock_of_the_city() {
    let place = Place::new("served");
    let (_server, city) = serve(&place, &["--fleet=0", "--no-riders"]);
    let car = city.add("driver").await;
    let rider = city.add("rider").await;
    let ms = |time: &Value| word(time).parse::<jiff::Timestamp>().unwrap().as_millisecond().unsigned_abs();
    let start_ms = ms(&city.call("GET clock").await["now"]);
    city.send("POST clock/advance", json!({ "ms": 630_000 })).await;
    let hours = car.call("GET hours").await;
    let [from_ms, to_ms] = ["from_ms", "to_ms"].map(|end| hours["items"][0][end].as_u64().unwrap());
    assert!(from_ms.abs_diff(start_ms) <= 60_000 && to_ms.abs_diff(start_ms + 600_000) <= 60_000, "{hours}");
    let state = rider.call("GET state").await;
    assert!((1..120_000).contains(&state["last_offer_ms"].as_u64().unwrap()), "{state}");
}
