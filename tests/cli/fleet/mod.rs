//! `hailmesh fleet`, as a taxi company's backend uses it.

mod backend;
mod books;
mod cars;
mod handover;
mod health;
pub(crate) mod histories;
mod hosts;
mod restarts;
mod shifts;
mod trackers;
mod troubles;
mod upgrade;

use std::path::Path;

use serde_json::{Value, json};

use crate::coop::people::until;
use crate::process::{AT, DEADLINE, Node, Place};

const TARIFF: &str = "base=2.50,km=1.20,min=0.30,minimum=5.00,currency=USD";
/// On a busy machine no fix may expire before a test has used it.
const LONG_FIXES: [&str; 2] = ["--pause-after", "10m"];

/// The API of a fleet, a node or a city.
struct Api {
    url: String,
    token: String,
}

impl Api {
    fn of_home(home: &Path) -> Self {
        let file: Value = serde_json::from_slice(&std::fs::read(home.join("api.json")).unwrap()).unwrap();
        let token = std::fs::read_to_string(home.join("api-token")).unwrap();
        Self { url: word(&file["url"]).to_owned(), token: token.trim().to_owned() }
    }

    fn of_json(access: &Value) -> Self {
        Self { url: word(&access["url"]).to_owned(), token: word(&access["token"]).to_owned() }
    }

    fn with_token(&self, token: &Value) -> Self {
        Self { url: self.url.clone(), token: word(token).to_owned() }
    }

    /// The request for a line such as `GET cars`.
    fn request(&self, line: &str) -> reqwest::RequestBuilder {
        let (method, path) = line.split_once(' ').unwrap();
        let http =
            reqwest::Client::builder().no_proxy().tls_certs_only([]).timeout(DEADLINE).build().unwrap();
        http.request(method.parse().unwrap(), format!("{}/v1/{path}", self.url)).bearer_auth(&self.token)
    }

    /// The status and the body of the answer.
    async fn answer(&self, line: &str, body: Value) -> (u16, Value) {
        let answer =
            self.request(line).header("accept", "application/json").json(&body).send().await.unwrap();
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

    async fn refuses(&self, line: &str, body: Value, status: u16, words: &str) {
        let answer = self.answer(line, body).await;
        assert!(answer.0 == status && word(&answer.1["detail"]).contains(words), "{line}: {answer:?}");
    }

    async fn until(&self, line: &str, wanted: impl Fn(&Value) -> bool) -> Value {
        until(async || self.call(line).await, wanted).await
    }

    /// Waits for an item of the feed or the events, by long polling from the start.
    async fn wait_item(&self, path: &str, wanted: impl Fn(&Value) -> bool) -> Value {
        let mut after = json!(0);
        let reading = async {
            loop {
                let mut page = self.call(&format!("GET {path}?after={after}&wait=30s")).await;
                if let Some(item) = items(&page).iter().find(|item| wanted(item)) {
                    return item.clone();
                }
                after = page["next"].take();
            }
        };
        tokio::time::timeout(DEADLINE, reading).await.expect("the item comes")
    }

    async fn add_car(&self, car: &str) -> Value {
        self.send(&format!("PUT cars/{car}"), json!({ "vehicle": { "plate": format!("HM {car}") } })).await
    }

    /// Puts cars at the hotel's door.
    async fn locate(&self, cars: &[&str]) {
        let fixes: Vec<_> =
            cars.iter().map(|car| json!({ "car": car, "lat": 40.759, "lon": -73.9845 })).collect();
        assert_eq!(self.send("PUT positions", json!({ "items": fixes })).await["refused"], json!([]));
    }

    /// Adds a car at the hotel's door, and waits until it is on offer.
    async fn add_offered(&self, car: &str) {
        self.add_car(car).await;
        self.locate(&[car]).await;
        self.until(&format!("GET cars/{car}"), |car| car["offered"] == true).await;
    }

    async fn takes_fix(&self, fix: Value) {
        assert_eq!(self.send("PUT positions", json!({ "items": [fix] })).await["refused"], json!([]));
    }

    async fn refuses_fix(&self, fix: Value, words: &str) {
        let taken = self.send("PUT positions", json!({ "items": [fix] })).await;
        assert!(taken["accepted"] == 0 && word(&taken["refused"][0]["detail"]).contains(words), "{taken}");
    }

    /// Orders a ride so short that it may end at once.
    async fn order(&self, key: &str) {
        self.order_with(key, json!({})).await;
    }

    /// As [`Api::order`], with further fields of the trip.
    async fn order_with(&self, key: &str, mut trip: Value) {
        trip["from"] = json!({ "lat": 40.759, "lon": -73.9845 });
        trip["to"] = json!({ "lat": 40.76, "lon": -73.984 });
        self.send(&format!("PUT orders/{key}"), json!({ "trip": trip })).await;
    }

    /// Waits until a car is on its way to an order. Returns the path of its ride, and the boarding secret.
    async fn agreed(&self, hotel: &Self, key: &str) -> (String, Value) {
        let mut order =
            hotel.wait_item("feed", |it| it["order_key"] == key && it["order_state"] == "firm").await;
        let is_ours = |it: &Value| it["agreement"] == order["agreement"] && it["state"] == "en_route";
        let entry = self.wait_item("feed", is_ours).await;
        (
            format!("cars/{}/rides/{}", word(&entry["car"]), word(&entry["ride_id"])),
            order["boarding_secret"].take(),
        )
    }

    /// Signs a hotel's first bill, unless its node has done so by itself.
    async fn sign_bill(&self) {
        let bill = self.wait_item("feed", |it| it["bill"].is_object() || it["signed"].is_object()).await;
        if let Some(total) = bill["bill"]["amount"].as_u64() {
            self.call(&format!("POST rides/{}/accept?total={total}", word(&bill["ride_id"]))).await;
        }
    }

    /// Drives a hotel's first ride to its end.
    async fn drive(&self, hotel: &Self, (ride, code): &(String, Value)) {
        self.send(&format!("POST {ride}/board"), json!({ "code": code })).await;
        self.call(&format!("POST {ride}/complete")).await;
        hotel.sign_bill().await;
        self.until(&format!("GET {ride}"), |ride| ride["state"] == "completed").await;
    }
}

fn word(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("{value} is no text"))
}

fn items(page: &Value) -> &[Value] {
    page["items"].as_array().unwrap_or_else(|| panic!("{page} has no items"))
}

fn start(place: &Place, flags: &[&str]) -> (Node, Api) {
    let tariff: &[&str] = if flags.contains(&"--tariff") { &[] } else { &["--tariff", TARIFF] };
    let fleet = place.node(&[&["fleet"], tariff, flags].concat());
    (fleet, Api::of_home(&place.home("fleet")))
}

/// A rider that knows only the fleet's own node.
async fn start_hotel(place: &Place, fleet: &Api) -> (Node, Api) {
    let invite = fleet.call("GET invite").await;
    let hotel = place.node(&["rider", "--at", AT, "--bootstrap", word(&invite["invite"])]);
    (hotel, Api::of_home(&place.home("rider")))
}
