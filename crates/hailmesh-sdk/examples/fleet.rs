//! Fifty cars in one process, each a node with its own keys. Three riders get one each.

use std::collections::BTreeMap;

use hailmesh_sdk::prelude::*;

#[tokio::main]
pub(crate) async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let network = Network::local().await?;
    // One town of 3 by 3 km.
    let stand =
        |n: u8| GeoPoint::from_degrees(40.0 + 0.006 * f64::from(n % 5), -90.0 + 0.004 * f64::from(n / 5));
    let mut fleet = BTreeMap::new();
    for number in 0..50 {
        let plate = format!("HM {number}");
        let car = Driver::at(stand(number)?).set("driver.vehicle.plate", &plate);
        fleet.insert(plate, car.start(&network).await?);
    }

    for first in [0, 20, 45] {
        let (from, to) = (stand(first)?, stand(first + 4)?);
        let rider = Rider::at(from).start(&network).await?;
        let ride =
            rider.place_order("order-1", &Passenger::default(), Trip::new(from, to)).await?.agreed().await?;
        let vehicle = ride.view().await?.vehicle.ok_or("an agreed ride has a vehicle")?;
        let plate = vehicle.expose().plate.as_str();
        let job = fleet[plate].next_job().await?;
        job.arrive().await?;
        job.board(ride.boarding_code().await?).await?;
        job.complete().await?;
        println!("{plate} earned {}", ride.pay().await?.total);
    }
    Ok(())
}
