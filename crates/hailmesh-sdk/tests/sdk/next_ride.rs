//! A car that takes its next ride with a passenger on board.

use std::assert_matches;
use std::time::Duration;

use hailmesh_node::wire::DecodeError;
use hailmesh_sdk::prelude::*;
use hailmesh_sdk::types::Role;
use hailmesh_sdk::{Error, OrderReason};
use hailmesh_sim::checker::Receipts;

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
    let passenger = Rider::at(place(0.0)).allow_next_ride().start(&network).await?;
    let first = get_car(&passenger, "a", first_trip()).await?;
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

    let files = [job.receipt().await?.bytes, next_job.receipt().await?.bytes];
    assert_eq!(double_bookings(Role::Driver, &files)?, 0, "an honest next ride");
    assert_eq!(double_bookings(Role::Rider, &files)?, 1, "a rider has one ride at a time");
    Ok(())
}

/// What an audit finds if one person holds these receipts.
fn double_bookings(role: Role, files: &[Vec<u8>]) -> Result<usize, DecodeError> {
    let mut receipts = Receipts::default();
    for file in files {
        receipts.add(0, role, file)?;
    }
    Ok(receipts.double_bookings(|_| true).len())
}

async fn ordinary_ride(network: &Network) -> Result<(Job, Ride), Error> {
    let car = Driver::at(place(0.0)).start(network).await?;
    let ride = get_car(&Rider::at(place(0.0)).start(network).await?, "a", first_trip()).await?;
    Ok((car.next_job().await?, ride))
}

#[tokio::test]
async fn an_audit_finds_a_driver_with_two_rides_of_which_none_is_a_next_ride() -> Outcome {
    let (here, there) = (Network::local().await?, Network::local().await?);
    let (job, ride) = ordinary_ride(&here).await?;
    board(&job, &ride).await?;
    let (other_job, other_ride) = ordinary_ride(&there).await?;
    job.complete().await?;
    let ended = ride.pay().await?.bytes;
    board(&other_job, &other_ride).await?;
    other_job.complete().await?;
    assert_eq!(double_bookings(Role::Driver, &[ended, other_ride.pay().await?.bytes])?, 1);
    Ok(())
}

#[tokio::test]
async fn a_passenger_who_refuses_or_says_nothing_keeps_the_car_off_the_market() -> Outcome {
    for passenger in [Rider::at(place(0.0)).refuse_next_ride(), Rider::at(place(0.0))] {
        let network = Network::local().await?;
        let car = Driver::at(place(0.0)).next_ride().start(&network).await?;
        let waiting = Rider::at(place(0.01)).start(&network).await?;
        let first = get_car(&passenger.start(&network).await?, "a", first_trip()).await?;
        board(&car.next_job().await?, &first).await?;
        let next = get_car(&waiting, "b", next_trip().deadline(Duration::from_secs(3))).await;
        assert_matches!(next, Err(Error::OrderEnded(Some(OrderReason::NoCar))));
    }
    Ok(())
}
