//! A member's node follows its co-op without its API.

use std::assert_matches;

use hailmesh_sdk::{Driver, Error, Network, Rider, Trip};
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

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn embedded_nodes_join_by_the_link_and_ride() -> Result<(), Box<dyn std::error::Error>> {
    let office = Office::init("embedded");
    super::maps::import(&office, "Elm Street");
    let serving = office.serve();
    office.run(&["sign", "--root-key", "root.key"]);
    super::maps::serves_the_signed_map(&office).await;
    let (network, homes) = (Network::coop(&office.link.to_string())?, tempfile::tempdir()?);
    let (pickup, goal) = ("40.7580,-73.9855".parse()?, "40.7590,-73.9855".parse()?);
    let (listen, home) = ("/ip4/127.0.0.1/tcp/0", |name| homes.path().join(name));
    let car = || Driver::at(pickup).set("network.listen", listen).set("network.mdns", false);
    assert_matches!(car().start(&network).await, Err(Error::Invalid(_)), "a member needs a home");
    let driver = car().home(home("driver")).start(&network).await?;
    office.approve(&driver.enrol(DRIVER, LICENCE, PLATE).await?.ok_or("no code")?);

    let rider = Rider::at(pickup).set("network.listen", listen).set("network.mdns", false);
    let rider = rider.home(home("rider")).map(home("driver/town.map")).start(&network).await?;
    let ride =
        rider.place_order("first", &Default::default(), Trip::new(pickup, goal)).await?.agreed().await?;
    let job = driver.next_ride().await?;
    job.arrive().await?;
    job.board(ride.code().await?).await?;
    job.complete().await?;
    assert!(ride.pay().await?.facts.driver_issuer.is_some());

    // While the office is down, only a home that has joined starts.
    driver.stop().await;
    serving.terminate();
    car().home(home("driver")).start(&network).await?;
    assert_matches!(car().home(home("new")).start(&network).await, Err(Error::Coop(_)));
    Ok(())
}
