//! Cars that charge by their taximeter.

use std::assert_matches;
use std::time::Duration;

use hailmesh_sdk::node::{Completion, TaximeterReading};
use hailmesh_sdk::prelude::*;
use hailmesh_sdk::{Error, OrderReason};

use crate::{Outcome, board, get_car, place};

fn trip(from: f64, to: f64) -> Trip {
    Trip::new(place(from), place(to))
}

#[tokio::test]
async fn an_order_without_consent_gets_no_taximeter() -> Outcome {
    let network = Network::local().await?;
    let _car = Driver::at(place(0.0)).taximeter().start(&network).await?;
    let rider = Rider::at(place(0.0)).start(&network).await?;
    let quotes = rider.quote(trip(0.0, 0.01).allow_taximeter(true)).await?;
    assert!(rider.is_estimate(&quotes[0]).await?);
    let ride = get_car(&rider, "a", trip(0.0, 0.01).deadline(Duration::from_secs(3))).await;
    assert_matches!(ride, Err(Error::OrderEnded(Some(OrderReason::NoCar))));
    Ok(())
}

#[tokio::test]
async fn a_ride_and_the_next_one_each_have_their_own_sum_which_the_program_must_accept() -> Outcome {
    let network = Network::local().await?;
    let car = Driver::at(place(0.0)).taximeter().next_ride().start(&network).await?;
    let passenger = Rider::at(place(0.0)).start(&network).await?;
    let first = get_car(&passenger, "a", trip(0.0, 0.01).allow_taximeter(true).allow_next_ride(true)).await?;
    let job = car.next_job().await?;
    board(&job, &first).await?;
    let waiting = Rider::at(place(0.01)).start(&network).await?;
    let next = get_car(&waiting, "b", trip(0.01, 0.03).allow_taximeter(true)).await?;

    let sums = [Amount::from_minor(790)?, Amount::from_minor(990)?];
    car.move_to(place(0.01)).await?;
    job.complete_by_taximeter(TaximeterReading::new(sums[0]), Completion::default()).await?;
    assert_matches!(first.pay().await, Err(Error::Bill(total)) if total.amount == sums[0]);
    let first_receipt = first.accept_bill(sums[0]).await?;

    let next_job = car.next_job().await?;
    board(&next_job, &next).await?;
    next_job.complete_by_taximeter(TaximeterReading::new(sums[1]), Completion::default()).await?;
    next.billed().await?;
    for (receipt, sum) in [first_receipt, next.accept_bill(sums[1]).await?].into_iter().zip(sums) {
        assert!(receipt.is_by_taximeter && receipt.is_signed && receipt.total.amount == sum, "{receipt:?}");
    }
    Ok(())
}
