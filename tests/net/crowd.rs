//! Ten people who know only one relay.

use std::collections::BTreeSet;

use futures::future::join_all;
use hailmesh_sim::checker::Receipts;

use crate::city::{DEADLINE, Person, Ride, Spec};

const DRIVERS: usize = 6;
const RIDERS: usize = 4;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn ten_nodes_that_know_one_relay_are_all_matched_and_none_twice() {
    let relay = Spec::relay().start().await;
    let places = ["40.7580,-73.9855", "40.7561,-73.9872", "40.7602,-73.9840", "40.7577,-73.9801"];
    let mut riders = Vec::new();
    for _ in 0..RIDERS {
        riders.push(Spec::rider().knows(&relay).await.start().await);
    }
    join_all(riders.iter().map(Person::listens)).await;
    let mut drivers = Vec::new();
    for number in 0..DRIVERS {
        let spec = Spec::driver_at(places[number % places.len()]).knows(&relay).await;
        drivers.push(spec.start().await);
    }
    join_all(riders.iter().map(|rider| rider.sees_drivers(DRIVERS))).await;

    let rides = join_all(riders.iter().map(|rider| take_a_ride(rider, &drivers))).await;
    let taken: BTreeSet<usize> = rides.into_iter().collect();
    assert_eq!(taken.len(), RIDERS, "every rider has a driver of their own");

    let mut receipts = Receipts::default();
    for (host, person) in drivers.iter().chain(&riders).enumerate() {
        for view in person.node.rides().await.unwrap() {
            if let Some(file) = person.node.receipt(view.ride).await.unwrap() {
                receipts.add(host, view.role, &file).expect("every receipt verifies");
            }
        }
    }
    assert_eq!(receipts.double_bookings(|_| true), [""; 0]);
    assert_eq!(receipts.one_sided(), [""; 0], "both sides hold a receipt");
    assert_eq!(receipts.counts(), (RIDERS, RIDERS));
    for person in drivers.into_iter().chain(riders).chain([relay]) {
        person.stop().await;
    }
}

/// Asks, and rides with the first driver that agrees; says with whom.
async fn take_a_ride(rider: &Person, drivers: &[Person]) -> usize {
    let asked = rider.request().await;
    let view = rider.until_agreed(asked).await;
    let key = view.counterparty;
    let mut number = None;
    for (candidate, driver) in drivers.iter().enumerate() {
        if driver.status().await.key == key {
            number = Some(candidate);
        }
    }
    let number = number.expect("one of the drivers");
    let ride = Ride::agreed(&drivers[number], rider, asked).await;
    tokio::time::timeout(DEADLINE, ride.finish(&drivers[number], rider)).await.expect("the ride ends");
    number
}
