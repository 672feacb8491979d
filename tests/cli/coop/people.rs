//! Drivers and riders of a co-op, each on a machine of its own.

use std::time::Duration;

use hailmesh::client::Client;
use hailmesh_coop::Link;
use serde_json::{Value, json};
use tokio::time::{MissedTickBehavior, interval, timeout};

use super::office::{Office, TRACE};
use crate::process::{AT, DEADLINE, FROM, Node, Place, TO};

pub(crate) const DRIVER: &str = "Driver One";
pub(crate) const LICENCE: &str = "LIC-QX-4711";
pub(crate) const PLATE: &str = "HM 1";

/// A user with one node.
pub(crate) struct Person {
    pub(crate) place: Place,
    pub(crate) node: Node,
    role: &'static str,
    /// What its earlier runs have logged.
    earlier: String,
}

impl Person {
    /// Joins by the link, and starts a driver or a rider.
    pub(crate) fn joined(link: &Link, role: &'static str) -> Self {
        Self::joined_at(Place::new("unused"), link, role)
    }

    pub(crate) fn joined_at(place: Place, link: &Link, role: &'static str) -> Self {
        place.json(0, &["join", &link.to_string()]);
        Self { node: start(&place, role), place, role, earlier: String::new() }
    }

    /// Starts its node again after it has ended.
    pub(crate) fn resume(&mut self) {
        self.earlier = self.log();
        self.node = start(&self.place, self.role);
    }

    pub(crate) fn log(&self) -> String {
        format!("{}{}", self.earlier, self.node.stderr())
    }

    /// Runs a command, which must succeed.
    pub(crate) fn run(&self, args: &[&str]) -> Value {
        self.place.json(0, args)
    }

    /// Enrols this driver, and has it approved on the terminal.
    pub(crate) fn enrol(&self, office: &Office) {
        self.enrol_with(office, PLATE);
    }

    pub(crate) fn enrol_with(&self, office: &Office, plate: &str) {
        let asked = self.run(&["enrol", "--name", DRIVER, "--licence", LICENCE, "--plate", plate]);
        office.approve(asked["member"]["application"]["code"].as_str().unwrap_or_else(|| panic!("{asked}")));
        let member = &self.run(&["member", "--refresh"])["member"];
        assert_eq!((&member["state"], &member["flaw"]), (&json!("member"), &Value::Null), "{member}");
    }

    pub(crate) async fn api(&self) -> Client {
        Client::open(&self.place.home(self.role)).await.expect("the node runs").0
    }

    /// Waits until a resource of its API is as wanted, for states without an event.
    pub(crate) async fn until(&self, path: &str, wanted: impl Fn(&Value) -> bool) -> Value {
        let api = self.api().await;
        until(async || api.get(path).await.expect("an answer"), wanted).await
    }

    /// Waits until this rider has offers of exactly these keys.
    pub(crate) async fn sees(&self, keys: &[String]) {
        self.until("/v1/offers?limit=500", |offers| {
            let items = offers["items"].as_array().expect("a list");
            items.len() == keys.len()
                && keys.iter().all(|key| items.iter().any(|offer| offer["author"] == *key))
        })
        .await;
    }

    /// The key that signs this driver's offers.
    pub(crate) fn shift_key(&self) -> String {
        self.run(&["status"])["key"].as_str().expect("a key").to_owned()
    }

    /// Orders a ride, and returns it once a driver has agreed.
    pub(crate) fn order(&self) -> Value {
        self.run(&["ride", "request", "--from", FROM, "--to", TO])
    }

    /// Drives a rider's ride to its end, and returns it as this driver sees it.
    pub(crate) async fn drive(&self, rider: &Self, ride: &Value) -> Value {
        let (own, theirs) = (self.place.newest(&self.place.home(self.role)), path_of(ride));
        self.until(&path_of(&own), |ride| ride["state"] == "en_route").await;
        let code =
            rider.until(&theirs, |ride| ride["boarding_code"].is_string()).await["boarding_code"].take();
        self.run(&["ride", "board", "--code", code.as_str().expect("a code")]);
        self.run(&["ride", "complete"]);
        // A ride that ends long before its time makes the rider's node ask its user.
        let bill =
            rider.until(&theirs, |ride| ride["state"] == "completed" || !ride["doubt"].is_null()).await;
        if bill["state"] != "completed" {
            rider.run(&["ride", "accept"]);
        }
        self.until(&path_of(&own), |ride| !ride["cost"].is_null()).await
    }
}

/// The network and the relays are those of the profile.
fn start(place: &Place, role: &str) -> Node {
    let args = [role, "--at", AT, "--no-mdns", "--listen", "/ip4/127.0.0.1/tcp/0"];
    let node = Node::spawn(place.command(&[&args[..], &TRACE].concat()));
    node.wait_ready();
    node
}

pub(crate) fn path_of(ride: &Value) -> String {
    format!("/v1/rides/{}", ride["ride_id"].as_str().expect("an id"))
}

/// Waits for a state without an event.
pub(crate) async fn until(look: impl AsyncFn() -> Value, wanted: impl Fn(&Value) -> bool) -> Value {
    let (mut looks, mut seen) = (interval(Duration::from_millis(50)), Value::Null);
    looks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let looking = async {
        loop {
            looks.tick().await;
            seen = look().await;
            if wanted(&seen) {
                break;
            }
        }
    };
    let waited = timeout(DEADLINE, looking).await;
    assert!(waited.is_ok(), "the wanted state does not come; the last was {seen}");
    seen
}
