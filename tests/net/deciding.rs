//! Drivers who decide by hand (P5.8, P5.15). The market's tests have the times.

use hailmesh_node::NodeEvent;
use hailmesh_node::market::{Action, Update};
use hailmesh_node::wire::RideState;

use crate::city::{Person, Ride, Spec};

/// A relay, a rider, and so many drivers, each farther away than the one before.
async fn street(cars: u8) -> (Person, Person, Vec<Person>) {
    let relay = Spec::relay().start().await;
    let rider = Spec::rider().knows(&relay).await.start().await;
    rider.listens().await;
    let mut drivers = Vec::new();
    for car in 0..cars {
        let spec = Spec::driver_at(&format!("{},-73.9845", 40.760 + 0.01 * f64::from(car)));
        let spec = spec.with(|settings| settings.driver.accept = "ask".to_owned());
        drivers.push(spec.knows(&relay).await.start().await);
    }
    rider.sees_drivers(cars.into()).await;
    (relay, rider, drivers)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_fourth_driver_gets_the_ride_that_three_ignore_and_their_screens_clear() {
    let (_relay, rider, drivers) = street(4).await;
    let ride = rider.request().await;
    let asked = drivers[3].any("that asks", |view| view.wanted.is_some()).await;
    drivers[3].execute(Action::Accept(asked.ride)).await;
    let ride = Ride::agreed(&drivers[3], &rider, ride).await;
    for driver in &drivers[..3] {
        let gone = driver.any("that is gone", |view| view.state == RideState::Expired).await;
        let why = gone.last_reason().map(ToString::to_string);
        assert_eq!(why.as_deref(), Some("the rider has another car, or has stopped asking"));
    }
    ride.finish(&drivers[3], &rider).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_rider_whom_all_decline_is_told_while_it_searches_on() {
    let (_relay, rider, drivers) = street(1).await;
    let ride = rider.request().await;
    let asked = drivers[0].any("that asks", |view| view.wanted.is_some()).await;
    drivers[0].execute(Action::Decline(asked.ride)).await;
    let is_told = |event: &NodeEvent| {
        matches!(event, NodeEvent::Market(Update::Notice(text)) if text.to_string().contains("has taken the ride"))
            .then_some(())
    };
    rider.event("the notice", 0, is_told).await;
    assert_eq!(rider.node.ride(ride).await.unwrap().unwrap().state, RideState::Requested);
}
