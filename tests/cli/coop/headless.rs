//! A member's node follows its co-op without its API.

use serde_json::Value;

use super::office::Office;
use super::people::{DRIVER, LICENCE, PLATE, Person, path_of, until};

const REASON: &str = "The insurance was cancelled";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_driver_without_its_api_gets_its_pass_takes_a_ride_and_learns_of_its_revocation() {
    let office = Office::init("headless");
    let _serving = office.serve();
    let mut driver = Person::joined(&office.link, "driver");
    let applied = driver.run(&["enrol", "--name", DRIVER, "--licence", LICENCE, "--plate", PLATE]);
    assert_eq!(driver.node.terminate(), Some(0));
    driver.place.go_through(&["env", "HAILMESH_API__ENABLED=false"]);
    driver.resume();
    let home = driver.place.home("driver");
    assert!(!home.join("api.json").exists());
    let stored = async |name: &str| {
        let bytes = std::fs::read(home.join(name)).unwrap_or_default();
        serde_json::from_slice::<Value>(&bytes).unwrap_or_default()
    };

    office.approve(applied["member"]["application"]["code"].as_str().expect("a code"));
    let rider = Person::joined(&office.link, "rider");
    rider.until("/v1/offers", |offers| offers["items"][0].is_object()).await;
    let path = format!("{}/driver", path_of(&rider.order()));
    rider.until(&path, |vouched| vouched["name"] == DRIVER && vouched["checked"] == true).await;

    office.run(&["revoke", PLATE, "--reason", REASON]);
    let member = until(async || stored("member.json").await, |it| it["status"]["state"] == "revoked").await;
    assert_eq!(member["status"]["reason"], REASON);
    until(async || stored("revocations.json").await, |all| all[0].is_string()).await;
    assert_eq!(driver.node.terminate(), Some(0));
}
