//! Two real nodes with their APIs, and rides that use every operation.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

use hailmesh_account::apply_profile;
use hailmesh_api::{ApiConfig, Scope, Server, Token};
use hailmesh_node::config::Settings;
use hailmesh_node::market::Role;
use hailmesh_node::{Node, NodeConfig, NodeHandle};
use hailmesh_osm::{Tags, sample};
use reqwest::Method;
use serde_json::{Value, json};
use tempfile::TempDir;
use tokio::time::timeout;

use crate::check::{Answer, Expected, check};
use crate::coop::Office;
use crate::document::{Document, Operation};
use crate::generate::{Bearer, Request};
use crate::server::serve;

/// Timeout of every step.
pub(crate) const STEP_TIMEOUT: Duration = Duration::from_secs(90);
/// How long riders search: a driver offers three times at once, then every ten seconds (P20).
const LONG_WAIT_MS: u32 = 90_000;
/// Timeout of a stream's first events; known events come at once.
const FIRST_EVENT_TIMEOUT: Duration = Duration::from_millis(50);
/// The position of both nodes, where rides begin and end. No error may contain it.
const HERE: &str = "40.7580312,-73.9855417";
const FROM: (f64, f64) = (40.759_014_3, -73.984_526_1);
const TO: (f64, f64) = (40.706_187_2, -74.008_714_9);

/// How often each operation succeeded, and how often it was refused.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Reached {
    pub(crate) done: u64,
    pub(crate) refused: u64,
}

/// A node with its API, and the data for checking its answers.
pub(crate) struct Party<'d> {
    pub(crate) node: NodeHandle,
    server: Server,
    token: Token,
    http: reqwest::Client,
    document: &'d Document,
    secrets: Vec<String>,
    pub(crate) reached: BTreeMap<String, Reached>,
    _folder: TempDir,
}

impl<'d> Party<'d> {
    pub(crate) async fn start(document: &'d Document, role: Role, bootstrap: &[String]) -> Self {
        Self::start_in(None, document, role, bootstrap).await
    }

    /// Starts a node that may have joined the co-op of an office.
    pub(crate) async fn start_in(
        office: Option<&Office>,
        document: &'d Document,
        role: Role,
        bootstrap: &[String],
    ) -> Self {
        let mut settings = Settings::default();
        settings.network.name = "api-fuzz".into();
        settings.network.listen = vec!["/ip4/127.0.0.1/tcp/0".into()];
        settings.network.bootstrap = bootstrap.to_vec();
        settings.network.mdns = false;
        settings.store.url = Some("memory".into());
        match role {
            Role::Driver => settings.driver.at = Some(HERE.to_owned()),
            Role::Rider => settings.rider.at = Some(HERE.to_owned()),
        }
        office.inspect(|office| apply_profile(&office.profile(), &mut settings, |_| false));
        let profile = settings.driver.profile().unwrap();
        let config = NodeConfig::ephemeral(Some(role), settings).unwrap();
        let folder = tempfile::tempdir().unwrap();
        let coop = office.map(|office| office.joined_by(&config.identity, folder.path()));
        let (node, _task) = Node::start(config).await.unwrap();
        let token = Token::random().unwrap();
        let map = town(folder.path()).await;
        let config = ApiConfig { maps: vec![map], ..ApiConfig::new(token.clone()) };
        let server = serve(&node, config, Some(profile), coop).await.unwrap();
        let http = reqwest::Client::builder().no_proxy().tls_certs_only([]).build().unwrap();
        let mut secrets: Vec<String> = HERE.split(',').map(str::to_owned).collect();
        secrets.extend([FROM.0, FROM.1, TO.0, TO.1].map(|degrees| degrees.to_string()));
        secrets.extend(Scope::ALL.map(|scope| token.derive(scope).expose().to_owned()));
        Self { node, server, token, http, document, secrets, reached: BTreeMap::new(), _folder: folder }
    }

    /// Sends a request and checks the answer.
    pub(crate) async fn send(&mut self, operation: &Operation, request: &Request) -> Result<Answer, String> {
        let method: Method = operation.method.parse().expect("a method");
        let url = format!("{}{}", self.server.url(), request.target);
        let mut builder = self.http.request(method, url).timeout(STEP_TIMEOUT);
        for (name, value) in &request.headers {
            builder = builder.header(name, value);
        }
        builder = match request.bearer {
            Bearer::None => builder,
            Bearer::Wrong => builder.bearer_auth("0".repeat(64)),
            Bearer::Admin => builder.bearer_auth(self.token.expose()),
            Bearer::Read => builder.bearer_auth(self.token.derive(Scope::Read).expose()),
            Bearer::Ride => builder.bearer_auth(self.token.derive(Scope::Ride).expose()),
            Bearer::Drive => builder.bearer_auth(self.token.derive(Scope::Drive).expose()),
        };
        if let Some(kind) = request.content_type {
            builder = builder.header("content-type", kind);
        }
        if let Some(body) = &request.body {
            builder = builder.body(body.clone());
        }
        let mut response = match builder.send().await {
            Ok(response) => response,
            // The HTTP client refuses to send some requests, so the node never sees them.
            Err(error) if error.is_builder() => return Err(String::new()),
            Err(error) => return Err(format!("no answer: {error}")),
        };
        let status = response.status().as_u16();
        let kind = response.headers().get("content-type").and_then(|kind| kind.to_str().ok()).unwrap_or("");
        let content_type = kind.split(';').next().unwrap_or("").trim().to_owned();
        let body = if content_type == "text/event-stream" {
            let first = timeout(FIRST_EVENT_TIMEOUT, response.chunk()).await;
            first.ok().and_then(Result::ok).flatten().map_or_default(|bytes| bytes.to_vec())
        } else {
            response.bytes().await.map_err(|error| format!("a broken answer: {error}"))?.to_vec()
        };
        let answer = Answer { status, content_type, body };
        let said = format!("{} {:?} {}", request.target, request.headers, text_of(&request.body));
        check(self.document, operation, &answer, request.expected.as_ref(), &said, &self.secrets)?;
        if answer.content_type == "text/event-stream" {
            self.check_events(&answer.body)?;
        }
        let reached = self.reached.entry(operation.name()).or_default();
        reached.done += u64::from((200..300).contains(&status));
        reached.refused += u64::from((400..500).contains(&status));
        Ok(answer)
    }

    /// Checks that every event of the stream matches the document.
    fn check_events(&self, chunk: &[u8]) -> Result<(), String> {
        let text = String::from_utf8_lossy(chunk);
        for event in text.split("\n\n").filter(|event| event.contains("data:")) {
            // A chunk may end in the middle of an event.
            let data = event.lines().find_map(|line| line.strip_prefix("data:")).unwrap_or("").trim();
            let Ok(json) = serde_json::from_str::<Value>(data) else { continue };
            let component = if event.contains("event: lagged") { "LaggedJson" } else { "EventJson" };
            if !self.document.component(component).is_valid(&json) {
                return Err(format!("no {component}: {json}"));
            }
        }
        Ok(())
    }

    /// Sends a request that must get this status.
    pub(crate) async fn call(
        &mut self,
        method: &str,
        path: &str,
        id: &str,
        body: Option<Value>,
        status: u16,
    ) -> Answer {
        self.call_with(method, path, id, "", &[], body, status).await
    }

    #[expect(clippy::too_many_arguments, reason = "all that a request may hold")]
    pub(crate) async fn call_with(
        &mut self,
        method: &str,
        path: &str,
        id: &str,
        query: &str,
        headers: &[(&str, &str)],
        body: Option<Value>,
        status: u16,
    ) -> Answer {
        let document = self.document;
        let operation = document.operation(method, path);
        let request = Request {
            target: format!(
                "{}{query}",
                path.replace("{id}/changes/{number}", id)
                    .replace("{id}", id)
                    .replace("{key}", id)
                    .replace("{order_key}", id)
                    .replace("{booking_id}", id)
                    .replace("{level}/{x}/{y}", id)
            ),
            headers: headers.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect(),
            content_type: body.as_ref().map(|_| "application/json"),
            body: body.map(|body| body.to_string().into_bytes()),
            bearer: Bearer::Admin,
            expected: Some(Expected { statuses: vec![status], names: None }),
        };
        match self.send(operation, &request).await {
            Ok(answer) => answer,
            Err(what) => panic!("{method} {}: {what}", request.target),
        }
    }

    pub(crate) async fn request_ride(&mut self, key: &str, patience_ms: u32, wait: &str) -> Value {
        let place = |(lat, lon): (f64, f64)| json!({ "lat": lat, "lon": lon });
        let body = json!({ "from": place(FROM), "to": place(TO), "patience_ms": patience_ms });
        let headers = [("idempotency-key", key)];
        self.call_with("POST", "/v1/rides", "", wait, &headers, Some(body), 201).await.json()
    }

    /// Waits for a ride of this node in one of these states.
    pub(crate) async fn ride_in(&mut self, states: &[&str]) -> String {
        let looking = async {
            let mut looks = tokio::time::interval(Duration::from_millis(20));
            loop {
                looks.tick().await;
                let rides = self.call("GET", "/v1/rides", "", None, 200).await.json();
                let found = rides["items"]
                    .as_array()
                    .into_iter()
                    .flatten()
                    .find(|ride| states.iter().any(|state| ride["state"] == *state));
                if let Some(ride) = found {
                    return ride["ride_id"].as_str().expect("an id").to_owned();
                }
            }
        };
        timeout(STEP_TIMEOUT, looking).await.unwrap_or_else(|_| panic!("no ride is {states:?}"))
    }

    /// Waits until a ride is as wanted.
    async fn ride_until(&mut self, id: &str, what: &str, wanted: impl Fn(&Value) -> bool) -> Value {
        self.until("/v1/rides/{id}", id, what, wanted).await
    }

    /// Reads a resource until it is as wanted.
    pub(crate) async fn until(
        &mut self,
        path: &str,
        id: &str,
        what: &str,
        wanted: impl Fn(&Value) -> bool,
    ) -> Value {
        let looking = async {
            let mut looks = tokio::time::interval(Duration::from_millis(20));
            loop {
                looks.tick().await;
                let found = self.call("GET", path, id, None, 200).await.json();
                if wanted(&found) {
                    return found;
                }
            }
        };
        timeout(STEP_TIMEOUT, looking).await.unwrap_or_else(|_| panic!("{what}"))
    }

    /// Waits for a notice with this code.
    pub(crate) async fn notice(&self, code: &str) -> Value {
        let stream = self.http.get(format!("{}/v1/events?after=0", self.server.url()));
        let mut stream = stream.bearer_auth(self.token.expose()).timeout(STEP_TIMEOUT).send().await.unwrap();
        let mut text = String::new();
        loop {
            text.push_str(&String::from_utf8_lossy(
                &stream.chunk().await.unwrap().expect("the stream goes on"),
            ));
            let mut events = text
                .lines()
                .filter_map(|line| serde_json::from_str::<Value>(line.strip_prefix("data:")?).ok());
            if let Some(notice) = events.find(|event| event["type"] == "notice" && event["code"] == code) {
                self.check_events(text.as_bytes()).unwrap();
                return notice;
            }
        }
    }

    pub(crate) async fn rides(&mut self) -> Vec<String> {
        let rides = self.call("GET", "/v1/rides", "", None, 200).await.json();
        let items = rides["items"].as_array().into_iter().flatten();
        items.filter_map(|ride| ride["ride_id"].as_str().map(str::to_owned)).collect()
    }

    pub(crate) async fn stop(self) {
        self.server.stop().await;
        timeout(STEP_TIMEOUT, self.node.shutdown()).await.expect("the node ends");
    }
}

fn text_of(body: &Option<Vec<u8>>) -> String {
    body.as_deref().map_or_default(String::from_utf8_lossy).into_owned()
}

/// Waits until the rider's book holds a driver.
async fn sees_a_driver(rider: &mut Party<'_>) {
    let looking = async {
        let mut looks = tokio::time::interval(Duration::from_millis(20));
        loop {
            looks.tick().await;
            let offers = rider.call("GET", "/v1/offers", "", None, 200).await.json();
            if offers["items"].as_array().is_some_and(|items| !items.is_empty()) {
                return;
            }
        }
    };
    timeout(STEP_TIMEOUT, looking).await.expect("the offer arrives");
}

/// A town with one street, beside which both nodes are.
fn extract() -> Vec<u8> {
    let places = [(1, 407_580_000, -739_900_000), (2, 407_580_000, -739_800_000)];
    let street: [(&[i64], Tags<'_>); 1] = [(&[1, 2], &[("highway", "primary"), ("name", "Elm Street")])];
    sample::extract(&places, &street)
}

/// The town's map.
async fn town(folder: &Path) -> PathBuf {
    let (town, map) = (folder.join("town.osm.pbf"), folder.join("town.map"));
    std::fs::write(&town, extract()).unwrap();
    hailmesh_region::import(&town, &map).await.unwrap();
    map
}

/// A browser is signed in, finds a place, and is signed out.
async fn browser(node: &mut Party<'_>) {
    let link = node.call("POST", "/v1/links", "", Some(json!({ "scope": "ride" })), 200).await.json();
    let (_, code) = link["url"].as_str().and_then(|url| url.split_once("#join=")).expect("a link");
    let joined = node.call("POST", "/v1/sessions", "", Some(json!({ "code": code })), 201).await.json();
    node.call("GET", "/v1/sessions", "", None, 200).await;
    let id = joined["session"]["id"].as_str().expect("an id");
    node.call("DELETE", "/v1/sessions/{id}", id, None, 200).await;
    let upload = Request {
        target: "/v1/map".to_owned(),
        headers: Vec::new(),
        content_type: Some("application/octet-stream"),
        body: Some(extract()),
        bearer: Bearer::Admin,
        expected: Some(Expected { statuses: vec![200], names: None }),
    };
    let put = node.document.operation("PUT", "/v1/map");
    if let Err(what) = node.send(put, &upload).await {
        panic!("PUT /v1/map: {what}");
    }
    node.call("GET", "/v1/map", "", None, 200).await;
    node.call("GET", "/v1/map/squares/{level}/{x}/{y}", "14/4824/6157", None, 200).await;
    let found = node.call_with("GET", "/v1/places", "", "?q=elm", &[], None, 200).await.json();
    assert_eq!(found["items"][0]["name"], "Elm Street");
    node.call_with("GET", "/v1/places/street", "", "?point=40.7581,-73.9851", &[], None, 200).await;
    let district =
        node.call_with("GET", "/v1/places/district", "", "?point=40.7581,-73.9851", &[], None, 200);
    assert!(district.await.json()["district"].is_null(), "this map has only a street");
    let ends = "?from=40.7581,-73.989&to=40.7581,-73.981";
    let route = node.call_with("GET", "/v1/route", "", ends, &[], None, 200).await.json();
    assert!(route["dist_m"].as_u64().is_some_and(|metres| metres.abs_diff(675) < 5), "{route}");
    assert_eq!(route["estimate_ms"], route["time_ms"]);
    let query = format!("{ends}&steps=true&heading=270");
    let guided = node.call_with("GET", "/v1/route", "", &query, &[], None, 200).await.json();
    let kinds = [0, 1, 2].map(|step| guided["steps"][step]["maneuver"]["type"].clone());
    assert!(route.get("steps").is_none() && kinds == ["depart", "continue", "arrive"], "{guided}");
    let back = "?from=40.7581,-73.989&via=40.7581,-73.981&to=40.7581,-73.989&steps=true";
    let back = node.call_with("GET", "/v1/route", "", back, &[], None, 200).await.json();
    let kinds = [1, 2, 3, 4].map(|step| back["steps"][step]["maneuver"]["type"].clone());
    assert_eq!(kinds, ["arrive", "depart", "continue", "arrive"]);
    assert_eq!(back["steps"][1]["maneuver"]["modifier"], "left");
    let by_dead_end_m = 2 * (675 + 84);
    assert!(back["dist_m"].as_u64().is_some_and(|metres| metres.abs_diff(by_dead_end_m) < 10), "{back}");
    let far = node
        .call_with("GET", "/v1/route", "", "?from=40.8,-73.9&to=40.809,-73.9", &[], None, 200)
        .await
        .json();
    assert!(
        far["time_ms"].is_null()
            && far["estimate_ms"].as_u64().is_some_and(|ms| ms.abs_diff(234_000) < 1_000),
        "{far}"
    );
    node.call("PUT", "/v1/me", "", Some(json!({ "name": "Ada" })), 200).await;
    node.call("GET", "/v1/me", "", None, 200).await;
    node.call("GET", "/v1/hours", "", None, 200).await;
    node.call_with("GET", "/v1/money", "", "?typed=2.500&currency=IDR", &[], None, 200).await;
}

/// The rides: a complete one with all its operations, one that the driver counters and
/// declines, one that the rider cancels, and one that the rider ends alone.
pub(crate) async fn rides<'d>(driver: &mut Party<'d>, rider: &mut Party<'d>) {
    for path in ["/healthz", "/readyz", "/metrics", "/v1/node", "/v1/state", "/v1/diagnostics", "/v1/tokens"]
    {
        driver.call("GET", path, "", None, 200).await;
    }
    driver.call("GET", "/v1/offer", "", None, 200).await;
    browser(rider).await;
    let invite = driver.call("GET", "/v1/invite", "", None, 200).await.json();
    rider.call("POST", "/v1/peers", "", Some(json!({ "address": invite["invite"] })), 202).await;
    sees_a_driver(rider).await;
    rider.call("GET", "/v1/peers", "", None, 200).await;
    let place = |(lat, lon): (f64, f64)| json!({ "lat": lat, "lon": lon });
    for (from, is_heard) in [(FROM, true), ((40.9, -73.85), false)] {
        let trip = json!({ "from": place(from), "to": place(TO) });
        let quotes = rider.call("POST", "/v1/quotes", "", Some(trip), 200).await.json();
        let names_position = quotes["hint"].as_str().map(|hint| hint.contains("PUT /v1/position"));
        assert_eq!(names_position, (!is_heard).then_some(true), "{quotes}");
    }

    // A complete ride.
    driver.call("PUT", "/v1/payee", "", Some(json!({ "code": "ada@examplebank" })), 200).await;
    driver.call("GET", "/v1/payee", "", None, 200).await;
    let ride = rider.request_ride("story-1", LONG_WAIT_MS, "?wait=60s").await;
    let id = ride["ride_id"].as_str().expect("an id").to_owned();
    let code = ride["boarding_code"].clone();
    let theirs = driver.ride_in(&["firm", "en_route"]).await;
    driver.call("PUT", "/v1/position", "", Some(json!({ "lat": FROM.0, "lon": FROM.1 })), 200).await;
    let shared = json!({ "lat": FROM.0, "lon": FROM.1, "share": true });
    rider.call("PUT", "/v1/position", "", Some(shared), 200).await;
    rider.call("DELETE", "/v1/position", "", None, 200).await;
    driver.ride_in(&["en_route"]).await;
    driver.call("POST", "/v1/rides/{id}/en-route", &theirs, Some(json!({ "eta_ms": 60_000 })), 200).await;
    rider.call("PUT", "/v1/rides/{id}/places", &id, Some(json!({ "pickup": "Gate 4" })), 200).await;
    // These nodes know no site.
    rider.call("PUT", "/v1/rides/{id}/live-link", &id, Some(json!({})), 409).await;
    rider.call("GET", "/v1/rides/{id}/live-link", &id, None, 200).await;
    rider.call("DELETE", "/v1/rides/{id}/live-link", &id, None, 200).await;
    for (token, status) in [("short", 422), ("AAAAAAAAAAAAAAAAAAAAAA", 200)] {
        let body = json!({ "site": "https://ride.example.org", "token": token });
        rider.call("PUT", "/v1/rides/{id}/push-token", &id, Some(body), status).await;
    }
    rider.call("POST", "/v1/rides/{id}/messages", &id, Some(json!({ "text": "In a red coat" })), 200).await;
    driver.call("POST", "/v1/rides/{id}/arrive", &theirs, None, 200).await;
    driver
        .call("POST", "/v1/rides/{id}/messages", &theirs, Some(json!({ "phrase": "i-am-here" })), 200)
        .await;
    driver.call("POST", "/v1/rides/{id}/board", &theirs, Some(json!({ "code": code })), 200).await;
    driver.call("POST", "/v1/rides/{id}/board-unconfirmed", &theirs, None, 200).await;
    rider.call("POST", "/v1/rides/{id}/confirm-boarding", &id, None, 200).await;
    rider.call("POST", "/v1/rides/{id}/deny-boarding", &id, None, 409).await;
    rider.call("POST", "/v1/rides/{id}/leave", &id, None, 409).await;
    let plan = driver.call("GET", "/v1/plan", "", None, 200).await;
    assert_eq!(plan.json()["items"][0]["step"], "drive_to_destination");
    driver.call("POST", "/v1/rides/{id}/withdraw-bill", &theirs, None, 200).await;
    let preview = driver.call("GET", "/v1/rides/{id}/bill-preview", &theirs, None, 200).await.json();
    driver.call("POST", "/v1/rides/{id}/complete", &theirs, Some(json!({})), 200).await;
    // It ended long before its time, so the rider's node asks its user.
    let bill = rider.ride_until(&id, "the bill arrives", |ride| !ride["doubt"].is_null()).await;
    assert_eq!(bill["total"], preview["total"]);
    let objection = &bill["doubt_message"];
    assert_eq!((&objection["code"], &objection["text"]), (&json!("bill_early"), &bill["doubt"]));
    assert!(objection["args"]["planned_ms"].as_u64() > objection["args"]["on_board_ms"].as_u64(), "{bill}");
    let total = format!("?total={}", bill["total"]["amount"]);
    rider.call_with("POST", "/v1/rides/{id}/accept", &id, &total, &[], None, 200).await;
    driver.ride_in(&["completed"]).await;
    rider.ride_in(&["completed"]).await;
    rider.call("POST", "/v1/rides/{id}/end-as-agreed", &id, None, 409).await;
    rider.call("POST", "/v1/rides/{id}/tip", &id, Some(json!({ "amount": 100 })), 200).await;
    driver.call("POST", "/v1/rides/{id}/paid", &theirs, Some(json!({ "method": "cash" })), 200).await;
    let again = driver
        .call("POST", "/v1/rides/{id}/paid", &theirs, Some(json!({ "method": "cash" })), 409)
        .await
        .json();
    assert_eq!([&again["code"], &again["message"]["code"]], ["wrong_state", "already_paid"]);
    driver.call("GET", "/v1/rides/{id}/payment-proof", &theirs, None, 200).await;
    for (party, id) in [(&mut *driver, &theirs), (&mut *rider, &id)] {
        party.call("GET", "/v1/rides/{id}/messages", id, None, 200).await;
        party.call("GET", "/v1/rides/{id}/payment", id, None, 200).await;
        party.call("GET", "/v1/rides/{id}/details", id, None, 200).await;
        party.call("POST", "/v1/rides/{id}/dispute", id, Some(json!({ "text": "no seat belts" })), 200).await;
        party.call("POST", "/v1/rides/{id}/rate", id, Some(json!({ "stars": 5 })), 200).await;
        party.call("GET", "/v1/rides/{id}", id, None, 200).await;
        party.call("GET", "/v1/rides/{id}/receipt", id, None, 200).await;
        let accept = [("accept", "application/json")];
        party.call_with("GET", "/v1/rides/{id}/receipt", id, "", &accept, None, 200).await;
        party.call_with("GET", "/v1/export", "", "", &accept, None, 200).await;
        party.call("GET", "/v1/export", "", None, 200).await;
        party.call("DELETE", "/v1/contacts", "", None, 200).await;
    }
    // The rider's node agrees to a lower sum by itself.
    driver.call("GET", "/v1/rides/{id}/correction-proof", &theirs, None, 404).await;
    driver.call_with("POST", "/v1/rides/{id}/correct", &theirs, "?total=100", &[], None, 409).await;
    driver.call_with("POST", "/v1/rides/{id}/correct", &theirs, "?total=100&sure=true", &[], None, 200).await;
    let is_corrected = |details: &Value| details["correction"]["signed"].is_object();
    driver.until("/v1/rides/{id}/details", &theirs, "the correction is signed", is_corrected).await;
    driver.call("GET", "/v1/rides/{id}/correction-proof", &theirs, None, 200).await;
    let received = json!({ "method": "card" });
    let refund =
        driver.call("POST", "/v1/rides/{id}/refund", &theirs, Some(received.clone()), 200).await.json();
    assert_eq!(refund["account"]["balance"]["state"], "settled");
    rider
        .until("/v1/rides/{id}/payment", &id, "the refund arrives", |it| {
            it["account"]["refunded"].is_object()
        })
        .await;
    let total = format!("?total={}", refund["account"]["refunded"]["amount"]);
    rider.call_with("POST", "/v1/rides/{id}/confirm-refund", &id, &total, &[], None, 200).await;
    let by_card = driver.call("POST", "/v1/rides/{id}/correct-payment", &theirs, Some(received), 200).await;
    assert_eq!(by_card.json()["account"]["balance"]["state"], "settled");
    let refunded = refund["account"]["refunded"]["amount"].as_u64().expect("a sum");
    for amount in [1, 0] {
        let entry = json!({ "reference": "goodwill", "kind": "refund", "method": "cash", "amount": amount });
        let late = driver.call("POST", "/v1/rides/{id}/late-entries", &theirs, Some(entry), 200).await;
        assert_eq!(late.json()["account"]["refunded"]["amount"], refunded + amount);
    }
    let total = driver
        .call_with("GET", "/v1/money/total", "", "?currency=IDR&fare=1230000&extra=50", &[], None, 200)
        .await
        .json();
    assert_eq!([&total["total"]["amount"], &total["exact"]["amount"]], [1_200_000, 1_230_050]);
    let notice = driver.notice("disputed").await;
    assert_eq!(notice["args"], json!({ "ride": bill["name"], "by": "rider" }));
    driver.call_with("GET", "/v1/statement", "", "?from=2020-01-01T00:00:00Z", &[], None, 200).await;
    rider.call("GET", "/v1/statement", "", None, 409).await;
    driver.call_with("GET", "/v1/earnings", "", "?split=2020-01-01T00:00:00Z", &[], None, 200).await;
    rider.call("GET", "/v1/earnings", "", None, 409).await;
    driver.call("GET", "/v1/events", "", None, 200).await;
    let mut page =
        async |query: &str| rider.call_with("GET", "/v1/events/page", "", query, &[], None, 200).await.json();
    let (all, other_run) = (page("").await, page("?after=7").await);
    assert!(all["lagged"].is_null() && other_run["lagged"]["missed"] == 0);
    assert_eq!(all["next"], all["items"].as_array().unwrap().last().unwrap()["id"]);
    assert_eq!(page(&format!("?after={}&wait=2m", all["items"][0]["id"])).await["items"][0], all["items"][1]);
    assert!(page(&format!("?after={}&wait=1ms", all["next"])).await["next"].as_u64() >= all["next"].as_u64());
    let plain = rider.call_with("GET", "/metrics", "", "", &[("accept", "text/plain")], None, 200).await;
    assert_eq!(plain.content_type, "text/plain");
    rider.call_with("GET", "/v1/events", "", "?after=0", &[], None, 200).await;

    // A driver with the wrong passenger.
    rider.request_ride("denied", LONG_WAIT_MS, "?wait=60s").await;
    let theirs = driver.ride_in(&["en_route"]).await;
    driver.call("POST", "/v1/rides/{id}/arrive", &theirs, None, 200).await;
    let id = rider.ride_in(&["arrived"]).await;
    driver.call("POST", "/v1/rides/{id}/board-unconfirmed", &theirs, None, 200).await;
    rider.notice("boarding_unconfirmed").await;
    rider.call("POST", "/v1/rides/{id}/deny-boarding", &id, None, 200).await;
    driver.ride_until(&theirs, "the no arrives", |ride| ride["state"] == "cancelled").await;
    driver.call("PUT", "/v1/offer", "", Some(json!({})), 200).await;

    // Rides that the rider ends alone.
    for (key, route, is_agreed) in
        [("agreed", "/v1/rides/{id}/end-as-agreed", true), ("story-2", "/v1/rides/{id}/end", false)]
    {
        let ride = rider.request_ride(key, LONG_WAIT_MS, "?wait=60s").await;
        let id = ride["ride_id"].as_str().expect("an id").to_owned();
        let theirs = driver.ride_in(&["en_route"]).await;
        driver.call("POST", "/v1/rides/{id}/arrive", &theirs, None, 200).await;
        driver
            .call(
                "POST",
                "/v1/rides/{id}/board",
                &theirs,
                Some(json!({ "code": ride["boarding_code"] })),
                200,
            )
            .await;
        rider.ride_in(&["in_progress"]).await;
        let ended = rider.call("POST", route, &id, None, 200).await.json();
        assert_eq!(ended["cost"] == ended["fare"], is_agreed, "{ended}");
        // A driver that offers rides before it hears of the end waits until the car must be empty.
        driver.ride_until(&theirs, "the end arrives", |ride| ride["state"] != "in_progress").await;
    }

    // A request with a lower counter-offer, which the rider's node takes by itself.
    driver.call("PUT", "/v1/offer", "", Some(json!({ "accept": "ask" })), 200).await;
    rider.request_ride("story-3", LONG_WAIT_MS, "").await;
    let asked = driver.ride_in(&["requested"]).await;
    let countered = driver
        .call("POST", "/v1/rides/{id}/counter", &asked, Some(json!({ "fare": 1_500 })), 200)
        .await
        .json();
    let steps = countered["history"].as_array().expect("steps");
    assert!(steps.iter().all(|step| step["message"]["text"] == step["reason"]), "{countered}");
    assert!(steps.iter().any(|step| step["message"]["code"] == "countered"), "{countered}");
    let firm = rider.ride_in(&["firm", "en_route"]).await;
    let theirs = driver.ride_in(&["firm", "en_route"]).await;
    rider.call("POST", "/v1/rides/{id}/leave", &firm, None, 200).await;
    driver.ride_until(&theirs, "the end arrives", |ride| ride["state"] == "cancelled").await;

    // A request that is declined, then one that is accepted.
    rider.request_ride("story-4", LONG_WAIT_MS, "").await;
    let asked = driver.ride_in(&["requested"]).await;
    driver.call("POST", "/v1/rides/{id}/decline", &asked, None, 200).await;
    let open = rider.ride_in(&["requested"]).await;
    let fare = |currency| Some(json!({ "amount": 2_000, "currency": currency }));
    rider.call("POST", "/v1/rides/{id}/allow-fare", &open, fare("dollars"), 422).await;
    rider.call("POST", "/v1/rides/{id}/allow-fare", &open, fare("USD"), 200).await;
    rider.call("POST", "/v1/rides/{id}/cancel", &open, None, 200).await;
    rider.call("POST", "/v1/rides/{id}/allow-fare", &open, fare("USD"), 409).await;
    rider.request_ride("story-5", LONG_WAIT_MS, "").await;
    let asked = driver.ride_in(&["requested"]).await;
    driver.call("POST", "/v1/rides/{id}/accept", &asked, None, 200).await;
    driver.call("PUT", "/v1/offer/start", "", Some(json!({ "hidden": false })), 200).await;
    driver.call("GET", "/v1/offer/start", "", None, 200).await;
    driver.call("PUT", "/v1/preferences", "", Some(json!({ "far_pickups": true })), 200).await;
    driver.call("GET", "/v1/preferences", "", None, 200).await;
    let goal = json!({ "to": { "lat": 40.85, "lon": -73.93 }, "name": "Home", "go_offline": true });
    driver.call("PUT", "/v1/offer/heading", "", Some(goal), 200).await;
    driver.call("GET", "/v1/offer/heading", "", None, 200).await;
    driver.call("DELETE", "/v1/offer/heading", "", None, 200).await;
    driver.call("GET", "/v1/offer/periods", "", None, 200).await;
    driver.call("POST", "/v1/offer/attended", "", None, 200).await;
    driver.call("DELETE", "/v1/offer", "", None, 200).await;
}
