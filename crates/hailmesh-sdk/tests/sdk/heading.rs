//! A car that is going somewhere.

use std::assert_matches;

use hailmesh_sdk::prelude::*;
use hailmesh_sdk::{Error, OrderReason};

use crate::{Outcome, board, get_car, place};

#[tokio::test]
async fn a_restarted_car_takes_only_rides_toward_its_goal() -> Outcome {
    let network = Network::local().await?;
    let dir = tempfile::tempdir()?;
    let start = || Driver::at(place(0.0)).home(dir.path()).start(&network);
    let car = start().await?;
    car.end_shift_at(place(0.1)).await?;
    car.stop().await;
    let car = start().await?;
    assert!(
        car.heading().await?.is_some_and(|heading| heading.goes_offline && heading.is_reached_at(place(0.1)))
    );

    let rider = Rider::at(place(0.0)).start(&network).await?;
    let toward = |north| Trip::new(place(0.0), place(north));
    let refused = get_car(&rider, "away", toward(-0.05).deadline(Duration::from_secs(3))).await;
    assert_matches!(refused, Err(Error::OrderEnded(Some(OrderReason::NoCar))));
    let ride = get_car(&rider, "along", toward(0.1)).await?;
    let job = car.next_job().await?;
    board(&job, &ride).await?;
    car.move_to(place(0.1)).await?;
    assert!(car.heading().await?.is_some(), "a heading lasts while a passenger is on board");
    Ok(())
}

#[tokio::test]
async fn a_car_that_has_ended_its_heading_takes_any_ride() -> Outcome {
    let network = Network::local().await?;
    let car = Driver::at(place(0.0)).start(&network).await?;
    car.head_for(place(0.1)).await?;
    car.end_heading().await?;
    assert_eq!(car.heading().await?, None);
    let rider = Rider::at(place(0.0)).start(&network).await?;
    let ride = get_car(&rider, "away", Trip::new(place(0.0), place(-0.05))).await?;
    assert_eq!(car.next_job().await?.view().await?.agreement, ride.view().await?.agreement);
    Ok(())
}
