//! A whole ride between two nodes in one process.

use hailmesh_sdk::prelude::*;

#[tokio::main]
pub(crate) async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let (pickup, goal) = ("40.7580,-73.9855".parse()?, "40.7359,-73.9911".parse()?);
    let network = Network::local().await?;
    let driver = Driver::at(pickup).start(&network).await?;
    let rider = Rider::at(pickup).start(&network).await?;

    let order = rider.place_order("order-1", &Passenger::default(), Trip::new(pickup, goal)).await?;
    let job = driver.next_job().await?;
    job.arrive().await?;
    let ride = order.arrived().await?;
    job.board(ride.boarding_code().await?).await?;
    job.complete().await?;
    println!("the ride cost {}", ride.pay().await?.total);
    Ok(())
}
