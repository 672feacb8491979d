//! A car that takes its next ride with a passenger on board.

use std::time::Duration;

use hailmesh_sdk::prelude::*;
use hailmesh_sdk::{Error, OrderReason};

use crate::{Outcome, board, get_car, place};

fn first_trip() -> Trip {
    Trip::new(place(0.0), place(0.01))
}

fn next_trip() -> Trip {
    Trip::new(place(0.01), place(0.03))
}

#[tokio::test]
async fn the_next_job_is_agreed_on_board_and_comes_after_the_bill() -> Outcome {
    let network = Network::local().await?;
    let car = Driver::at(place(0.0)).next_ride().start(&network).await?;
    let first = get_car(&Rider::at(place(0.0)).start(&network).await?, "a", first_trip()).await?;
    let job = car.next_job().await?;
    board(&job, &first).await?;
    let next = get_car(&Rider::at(place(0.01)).start(&network).await?, "b", next_trip()).await?;

    car.move_to(place(0.01)).await?;
    job.complete().await?;
    let next_job = car.next_job().await?;
    assert_eq!(next_job.view().await?.agreement, next.view().await?.agreement);
    board(&next_job, &next).await?;
    next_job.complete().await?;
    assert!(first.pay().await?.facts.cosigned && next.pay().await?.facts.cosigned);
    Ok(())
}

#[tokio::test]
async fn a_passenger_who_refuses_keeps_the_car_off_the_market() -> Outcome {
    let network = Network::local().await?;
    let car = Driver::at(place(0.0)).next_ride().start(&network).await?;
    let waiting = Rider::at(place(0.01)).start(&network).await?;
    let passenger = Rider::at(place(0.0)).refuse_next_ride().start(&network).await?;
    let first = get_car(&passenger, "a", first_trip()).await?;
    board(&car.next_job().await?, &first).await?;
    let next = get_car(&waiting, "b", next_trip().deadline(Duration::from_secs(3))).await;
    assert!(matches!(next, Err(Error::OrderEnded(Some(OrderReason::NoCar)))), "{next:?}");
    Ok(())
}
