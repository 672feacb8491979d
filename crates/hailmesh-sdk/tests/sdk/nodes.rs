//! Errors, rules and homes of real nodes on loopback.

use std::assert_matches;
use std::time::Duration;

use hailmesh_sdk::node::{Action, Completion, NodeEvent};
use hailmesh_sdk::prelude::*;
use hailmesh_sdk::{Error, OrderReason};

use crate::{Outcome, get_car, place, trip};

#[tokio::test]
async fn a_ride_outlasts_a_restart_of_both_sides_a_wrong_code_and_a_toll() -> Outcome {
    let (network, dir) = (Network::local().await?, tempfile::tempdir()?);
    let start_driver = || Driver::at(place(0.0)).home(dir.path().join("driver")).start(&network);
    let store = format!("sqlite:{}", dir.path().join("rides.db").display());
    let start_rider = || Rider::at(place(0.0)).home(dir.path().join("rider")).store(&store).start(&network);
    let (driver, rider) = (start_driver().await?, start_rider().await?);
    let agreement = get_car(&rider, "a", trip()).await?.view().await?.agreement;
    driver.next_ride().await?;
    assert_matches!(start_driver().await, Err(Error::Start(_)), "the home is in use");
    tokio::join!(driver.stop(), rider.stop());
    assert!(dir.path().join("rides.db").exists());

    let driver = start_driver().await?;
    let job = driver.next_ride().await?;
    let ride = start_rider().await?.open_ride().await?.ok_or("no open ride")?;
    job.arrive().await?;
    let code = ride.code().await?;
    let wrong = job.board(if code == "000000" { "111111" } else { "000000" }).await;
    assert_matches!(wrong, Err(Error::Boarding(_)));
    assert_matches!(job.board("12").await, Err(Error::Refused(_)));
    job.board(code).await?;
    let toll = Completion { extra: Some(Amount::from_minor(300)?), ..Completion::default() };
    driver.node().execute(Action::Complete(job.view().await?.ride, toll)).await?;
    let Err(Error::Bill(total)) = ride.pay().await else { panic!("a toll needs consent") };
    let receipt = ride.accept_bill(total.amount).await?;
    assert!(receipt.facts.cosigned && Some(receipt.facts.agreement) == agreement);
    assert_eq!(total, job.receipt().await?.total);
    Ok(())
}

#[tokio::test]
async fn waiting_ends_with_a_timeout_or_a_cancellation() -> Outcome {
    let (network, short) = (Network::local().await?, Duration::from_millis(20));
    let driver = Driver::at(place(0.0)).timeout(Duration::MAX).start(&network).await?;
    let ride = get_car(&Rider::at(place(0.0)).timeout(short).start(&network).await?, "a", trip()).await?;
    let job = tokio::spawn(async move { driver.next_ride().await.map(|job| (job, driver.events())) });
    let (job, events) = job.await??;
    assert_matches!(ride.code().await, Err(Error::Timeout(_)));
    ride.cancel().await?;
    assert_matches!(ride.receipt().await, Err(Error::Ended(RideState::Cancelled)));
    let told = events.any(
        async |event| matches!(event.event, NodeEvent::Market(Update::Ride { state, .. }) if state.is_over()),
    );
    assert!(tokio::time::timeout(Duration::from_secs(30), told).await?);
    assert_matches!(job.arrive().await, Err(Error::Refused(_)));
    let idle = Driver::at(place(0.0)).timeout(short).start(&network).await?;
    assert_matches!(idle.next_ride().await, Err(Error::Timeout(_)));
    let events = idle.events();
    drop(idle);
    tokio::time::timeout(Duration::from_secs(30), events.count()).await.expect("a dropped node ends");
    Ok(())
}

struct Choosy;

impl DriverRule for Choosy {
    fn waits_at(&self, _: Option<GeoPoint>, _: &Surroundings<'_>) -> Option<GeoPoint> {
        Some(place(0.02))
    }
}

impl RiderRule for Choosy {
    fn cost(&self, car: &Car, usual: Duration) -> Option<Duration> {
        (car.seats > 4).then_some(usual)
    }
}

#[tokio::test]
async fn rules_say_where_to_wait_and_which_car_to_ask() -> Outcome {
    let network = Network::local().await?;
    let rider = Rider::at(place(0.0)).rule(Choosy).start(&network).await?;
    let small = Driver::at(place(0.0)).rule(Choosy).start(&network).await?;
    assert!(small.waits_at().await?.ok_or("no advice")?.distance_m(place(0.02)) < 250.0);
    let refused = get_car(&rider, "refused", trip().deadline(Duration::from_secs(2))).await;
    assert_matches!(refused, Err(Error::OrderEnded(Some(OrderReason::NoCar))));
    let van = Driver::at(place(0.003)).set("driver.seats", 7).start(&network).await?;
    let ride = get_car(&rider, "a", trip()).await?;
    assert_eq!(van.next_ride().await?.view().await?.agreement, ride.view().await?.agreement);
    let listen = van.node().status().await?.listen;
    assert!(listen.iter().all(|address| address.to_string().starts_with("/ip4/127.0.0.1/")), "{listen:?}");
    Ok(())
}

#[tokio::test]
async fn a_bad_option_is_named() -> Outcome {
    let (network, car) = (Network::local().await?, || Driver::at(place(0.0)));
    for (options, named) in [
        (car().set("driver.seets", 4), "driver.seats"),
        (car().set("driver.seats", 99), "99"),
        (car().set("network.name", "other"), "network.name"),
        (car().set("api.enabled", true), "api.enabled"),
        (car().store("sqlite:missing/rides.db"), "needs a home"),
        (car().map("missing.map"), "missing.map"),
    ] {
        let error = options.start(&network).await.unwrap_err().to_string();
        assert!(error.contains(named), "{error}");
    }
    assert!(Network::coop("no link").is_err());
    Ok(())
}

#[tokio::test]
async fn nodes_find_each_other_in_a_process_of_over_two_gibibytes() -> Outcome {
    let ballast = std::hint::black_box(vec![1_u8; 2_100 << 20]);
    let network = Network::local().await?;
    let _driver = Driver::at(place(0.0)).start(&network).await?;
    let rider = Rider::at(place(0.0)).start(&network).await?;
    get_car(&rider, "a", trip()).await?;
    drop(ballast);
    Ok(())
}
