//! The examples of the rustdoc.

mod driver;
mod explore;
mod job;
mod network;
mod open_city;
mod ride;
mod rider;
mod trip;

use hailmesh_sdk::prelude::*;

use crate::{Outcome, place};

#[tokio::test]
async fn the_examples_take_one_ride_together() -> Outcome {
    let network = network::network(None).await?;
    let car = Driver::at(place(0.0)).by_hand().offline().start(&network).await?;
    let hotel = Rider::at(place(0.0)).start(&network).await?;
    let (tell, told) = tokio::sync::oneshot::channel();
    let driving = async {
        let job = driver::find_work(&car).await?;
        job::serve(&job, async { told.await.unwrap() }, Amount::from_minor(200).unwrap()).await
    };
    let riding = async {
        let trip = trip::family_trip(place(0.0), place(0.01), place(0.02));
        let order = rider::order(&hotel, 7, trip).await?;
        order.arrived().await?;
        let mut latest = String::new();
        rider::tell_codes(&hotel, 0, |_, code| latest = code).await?;
        tell.send(latest).unwrap();
        ride::pay(&order.boarded().await?).await
    };
    let (ending, receipt) = tokio::try_join!(driving, riding)?;
    assert!(receipt.is_signed && ending.signed == Some(receipt.total));
    Ok(())
}
