//! The crate as a program uses it. The test of a co-op's link is in `tests/cli/coop`, which has an office.

mod corrections;
#[path = "../../examples/dispatcher.rs"]
mod dispatcher;
mod explore;
mod feed;
#[path = "../../examples/fleet.rs"]
mod fleet;
#[path = "../../examples/gateway.rs"]
mod gateway;
mod guide;
mod heading;
#[path = "../../examples/hotel.rs"]
mod hotel;
mod late_cars;
mod next_ride;
mod nodes;
mod open_city;
mod order_endings;
mod order_rules;
mod placed_orders;
mod random_desks;
mod readme;
mod released;
#[path = "../../examples/ride.rs"]
mod ride;
mod rules;
mod rustdoc;
#[path = "../../examples/surge.rs"]
mod surge;
mod taximeter;
mod working_day;

use std::panic::{AssertUnwindSafe, catch_unwind};

use hailmesh_sdk::prelude::*;

type Outcome = Result<(), Box<dyn std::error::Error>>;

/// A place in the middle of the grid, or so many degrees north of it.
fn place(north: f64) -> GeoPoint {
    GeoPoint::from_degrees(40.01 + north, -73.965).unwrap()
}

fn trip() -> Trip {
    Trip::new(place(0.0), place(0.02))
}

/// Runs a test in a city that has only the test's own nodes, and loses no message.
fn alone_in_a_city(test: impl AsyncFnOnce(OpenCity) -> Outcome) {
    OpenCity::run(&City::grid().drivers(0).riders_per_hour(0.0).loss(0.0), test).assert_sound();
}

/// The number of runs of an explored test: in the quick run, and in the full one.
fn runs(quick_count: u32, full_count: u32) -> u32 {
    if std::env::var_os("HAILMESH_TEST_ALL").is_some() { full_count } else { quick_count }
}

fn failure_of(run: impl FnOnce()) -> String {
    *catch_unwind(AssertUnwindSafe(run)).unwrap_err().downcast().unwrap()
}

/// Orders a trip, and waits until a driver has agreed.
async fn get_car(rider: &Rider, key: &str, trip: Trip) -> Result<Ride, hailmesh_sdk::Error> {
    rider.place_order(key, &Passenger::default(), trip).await?.agreed().await
}

/// A car and a rider at the pickup, with an agreed ride.
async fn agreed(network: &Network) -> Result<(Job, Ride), hailmesh_sdk::Error> {
    let car = Driver::at(place(0.0)).home("car").start(network).await?;
    let ride = get_car(&Rider::at(place(0.0)).home("rider").start(network).await?, "first", trip()).await?;
    Ok((car.next_job().await?, ride))
}

async fn board(job: &Job, ride: &Ride) -> Result<(), hailmesh_sdk::Error> {
    job.arrive().await?;
    ride.arrived().await?;
    job.board(ride.boarding_code().await?).await
}

fn read(file: &str) -> std::io::Result<String> {
    std::fs::read_to_string(format!("{}/../../{file}", env!("CARGO_MANIFEST_DIR")))
}

#[test]
fn the_ride_runs_in_twenty_lines() -> Outcome {
    assert!(include_str!("../../examples/ride.rs").lines().count() <= 20);
    ride::main()
}

#[test]
fn the_fleet_runs() -> Outcome {
    fleet::main()
}

#[test]
fn the_surge_runs() -> Outcome {
    surge::main()
}

#[test]
#[ignore = "slow; run it with --ignored"]
fn the_gateway_runs() -> Outcome {
    gateway::main()
}

#[test]
#[ignore = "slow; run it with --ignored"]
fn the_hotel_runs() -> Outcome {
    hotel::main()
}

#[test]
fn the_gateway_and_the_hotel_run_with_one_explored_city() -> Outcome {
    let run = std::process::Command::new(std::env::current_exe()?)
        .args(["--ignored", "--exact", "the_gateway_runs", "the_hotel_runs"])
        .env("HAILMESH_TEST_RUNS", "1")
        .output()?;
    let printed = String::from_utf8(run.stdout)?;
    assert!(printed.contains("ok. 2 passed"), "{printed}");
    Ok(())
}

#[test]
fn the_dispatcher_runs() {
    dispatcher::main();
}

#[test]
fn the_documents_show_the_code_that_runs() -> Outcome {
    assert!(read("README.md")?.contains(include_str!("readme.rs")));
    assert!(read("docs/building.md")?.contains(include_str!("../../examples/ride.rs")));

    let guide = read("docs/test-in-a-city.md")?;
    let shown: Vec<_> =
        guide.split("```rust\n").skip(1).filter_map(|rest| rest.split("```").next()).collect();
    let run = [
        include_str!("readme.rs"),
        include_str!("guide/ride.rs"),
        include_str!("guide/faults.rs"),
        include_str!("guide/cut.rs"),
        include_str!("rustdoc/open_city.rs"),
        include_str!("rustdoc/explore.rs"),
    ];
    assert_eq!(shown, run);
    Ok(())
}

#[test]
fn the_readmes_city_prints_its_seeds_and_the_result_that_the_readme_shows() -> Outcome {
    let run =
        std::process::Command::new(std::env::current_exe()?).args(["readme::", "--nocapture"]).output()?;
    let printed = String::from_utf8(run.stdout)?;
    assert!(printed.contains("city: seed 1, demand seed "), "{printed}");
    let result = printed.lines().find(|line| line.starts_with("served: ")).ok_or("no result")?;
    assert!(read("README.md")?.contains(&format!("`{result}`")), "the README must show `{result}`");
    Ok(())
}
