//! Orders that are safe to repeat, and searches that outlast a restart.

use hailmesh_sdk::node::Refusal;
use hailmesh_sdk::{Error, prelude::*};
use tokio::time::{sleep, timeout};

use crate::{Outcome, alone_in_a_city, place, trip};

fn start_rider(network: &Network) -> impl Future<Output = Result<Rider, Error>> {
    Rider::at(place(0.0)).home("rider").start(network)
}

#[test]
fn an_order_that_is_repeated_after_a_crash_at_any_moment_gets_one_car() {
    for crash_ms in (0..3_000).step_by(40) {
        alone_in_a_city(async |city| {
            let network = city.network();
            let cars = [
                Driver::at(place(0.0)).start(&network).await?,
                Driver::at(place(0.0)).start(&network).await?,
            ];
            let guest = Passenger::new("Room 1", "");
            let rider = start_rider(&network).await?;
            rider.begin_for(&guest, "17", trip()).await?;
            sleep(Duration::from_millis(crash_ms)).await;
            city.crash(&rider).await;

            let rider = start_rider(&network).await?;
            let agreement = rider.begin_for(&guest, "17", trip()).await?.agreed().await?.agreement;
            sleep(Duration::from_secs(90)).await;
            let mut bound = Vec::new();
            for car in cars {
                bound.extend(car.node().rides().await?.into_iter().filter(|view| view.state.is_open()));
            }
            assert_eq!(
                bound.iter().map(|view| view.agreement).collect::<Vec<_>>(),
                [agreement],
                "at {crash_ms} ms"
            );
            Ok(())
        });
    }
}

#[test]
fn a_key_stands_for_one_trip_and_is_free_after_a_search_without_a_car() {
    alone_in_a_city(async |city| {
        let rider = start_rider(&city.network()).await?;
        let (first, again) = tokio::try_join!(rider.begin("a", trip()), rider.begin("a", trip()))?;
        assert_eq!(first.id(), again.id());
        assert!(matches!(rider.begin("a", trip().seats(2)).await, Err(Error::Invalid(_))));
        assert!(matches!(rider.begin("b", trip()).await, Err(Error::Refused(Refusal::Busy { .. }))));
        assert!(matches!(first.agreed().await, Err(Error::NoCar(_))));
        assert_eq!(first.ended().await?.state, RideState::Expired);

        let _car = Driver::at(place(0.0)).start(&city.network()).await?;
        let second = rider.begin("a", trip()).await?;
        second.agreed().await?;
        second.cancel().await?;
        assert_eq!(
            rider.begin("a", trip()).await?.id(),
            second.id(),
            "a ride that had a car stays the key's"
        );
        assert!(rider.ride(first.id()).await?.is_some() && rider.ride_of("c").await?.is_none());
        let stops = (0..4).fold(trip(), |trip, _| trip.stop_at(place(0.01)));
        assert!(matches!(rider.begin("c", stops).await, Err(Error::Refused(Refusal::BadStops { count: 4 }))));
        Ok(())
    });
}

#[test]
fn a_search_goes_on_after_a_restart_for_the_rest_of_its_patience() {
    alone_in_a_city(async |city| {
        let rider = start_rider(&city.network()).await?;
        assert!(timeout(Duration::from_secs(20), rider.request(trip())).await.is_err());
        rider.stop().await;
        let ride = start_rider(&city.network()).await?.open_ride().await?.ok_or("the search is gone")?;
        assert!(matches!(ride.agreed().await, Err(Error::NoCar(_))));
        assert_eq!(city.elapsed().as_secs(), 60);
        Ok(())
    });
}

#[test]
fn a_search_that_is_cancelled_or_too_old_sends_no_car_after_a_crash() {
    alone_in_a_city(async |city| {
        let rider = start_rider(&city.network()).await?;
        let guest = Passenger::new("Room 1", "");
        rider.begin_for(&guest, "old", trip()).await?;
        rider
            .begin_for(&guest, "cancelled", trip().patience(Duration::from_secs(600)))
            .await?
            .cancel()
            .await?;
        city.crash(&rider).await;
        sleep(Duration::from_secs(60)).await;
        assert!(start_rider(&city.network()).await?.open_rides().await?.is_empty());
        Ok(())
    });
}

#[tokio::test]
async fn an_order_keeps_names_only_during_a_search_and_a_damaged_file_stays() -> Outcome {
    let network = Network::local().await?;
    let dir = tempfile::tempdir()?;
    let home = dir.path().join("rider");
    let guest = Passenger::new("Room Quux", "");
    let saved = async |rider: &Rider| {
        rider.node().stored_orders().await.map(|it| [it.open, it.feed].concat().concat())
    };
    let rider = Rider::at(place(0.0)).home(&home).start(&network).await?;
    let id = rider.begin_for(&guest, "key-xyzzy", trip().stop_at(place(0.01)).seats(3)).await?.id();
    assert!(saved(&rider).await?.contains("Quux") && !saved(&rider).await?.contains("xyzzy"));
    rider.stop().await;

    let rider = Rider::at(place(0.0)).home(&home).start(&network).await?;
    let job = Driver::at(place(0.0)).start(&network).await?.next_job().await?;
    assert_eq!(job.itinerary().await?.stops, 1);
    rider.ride(id).await?.ok_or("the ride has another id")?.cancel().await?;
    assert!(!saved(&rider).await?.contains("Quux"));
    rider.stop().await;

    std::fs::create_dir(home.join("orders"))?;
    std::fs::write(home.join("orders/current.json"), "{")?;
    let rider = Rider::at(place(0.0)).home(&home).start(&network).await?;
    assert!(
        matches!(rider.begin("next", trip()).await, Err(Error::Home(text)) if text.contains("current.json"))
    );
    let _car = Driver::at(place(0.0)).start(&network).await?;
    rider.request(trip()).await?;
    assert_eq!(std::fs::read_to_string(home.join("orders/current.json"))?, "{");
    Ok(())
}

#[test]
fn each_guest_gets_another_car_after_a_cancellation() {
    alone_in_a_city(async |city| {
        let rider = start_rider(&city.network()).await?;
        for key in ["a", "b"] {
            let first = Driver::at(place(0.0)).start(&city.network()).await?;
            let ride = rider.begin_for(&Passenger::default(), key, trip()).await?;
            let job = first.next_job().await?;
            first.go_offline().await?;
            job.cancel().await?;
            let second = Driver::at(place(0.0)).start(&city.network()).await?.next_job().await?;
            assert_eq!(ride.agreed().await?.agreement, second.view().await?.agreement);
        }
        Ok(())
    });
}

#[test]
fn a_request_returns_with_a_car_or_fails_after_its_patience() {
    alone_in_a_city(async |city| {
        let rider = start_rider(&city.network()).await?;
        assert!(matches!(rider.request(trip()).await, Err(Error::NoCar(_))));
        let _car = Driver::at(place(0.0)).start(&city.network()).await?;
        assert!(rider.request(trip()).await?.view().await?.vehicle.is_some());
        Ok(())
    });
}
