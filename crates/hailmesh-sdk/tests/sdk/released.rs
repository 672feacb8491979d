//! The homes that the SDK of release a8a16c0 has written.

use std::process::Command;
use std::time::UNIX_EPOCH;

use hailmesh_sdk::prelude::*;
use hailmesh_sdk::types::Timestamp;
use serde_json::Value;

use crate::{Outcome, place, read};

#[tokio::test]
async fn its_keys_its_search_its_shift_and_its_customer_key_open() -> Outcome {
    let dir = tempfile::tempdir()?;
    let archive = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/released/a8a16c0/sdk.tar.gz");
    assert!(
        Command::new("tar").args(["--no-same-owner", "-xpzf", archive]).current_dir(&dir).status()?.success()
    );
    let expected: Value = serde_json::from_str(&read("tests/released/a8a16c0/sdk.json")?)?;
    // The id of a search holds its start, and the recorded one has run out long ago.
    let search = RideId::new(Timestamp::from_millis(UNIX_EPOCH.elapsed()?.as_millis().try_into()?)?, 1);
    let file = dir.path().join("desk/orders.json");
    let recorded = expected["searching"].as_str().ok_or("no id")?;
    std::fs::write(&file, std::fs::read_to_string(&file)?.replace(recorded, &search.to_string()))?;

    let network = Network::local().await?;
    let start_desk = || Rider::at(place(0.0)).home(dir.path().join("desk")).known_customer().start(&network);
    for _ in 0..2 {
        let desk = start_desk().await?;
        assert_eq!(desk.customer_key().to_string(), expected["customer_key"]);
        let ridden = desk.ride_of("ridden").await?.ok_or("the key has no ride")?;
        assert_eq!(ridden.id().to_string(), expected["ridden"]);
        assert_eq!(ridden.receipt().await?.total.to_string(), expected["total"]);
        assert_eq!(desk.ride_of("searching").await?.map(|ride| ride.id()), Some(search));
        desk.stop().await;
    }
    assert!(!file.exists());

    let _desk = start_desk().await?;
    let car = Driver::at(place(0.0)).home(dir.path().join("car")).start(&network).await?;
    assert_eq!(car.node().status().await?.snapshot.state.name(), "offline");
    car.go_online().await?;
    assert_eq!(car.next_job().await?.itinerary().await?.stops, 1);
    Ok(())
}
