//! A price that follows demand: first tested in a city, then run in a real node.

use hailmesh_sdk::prelude::*;

/// Adds `step` to the factor for each rider per free car, counting the next rider and this car.
#[derive(Clone, Copy)]
struct ByDemand {
    step: f64,
}

impl DriverRule for ByDemand {
    fn surge(&self, around: &Surroundings<'_>) -> Option<f64> {
        let riders_per_car = (around.waiting_riders() + 1) as f64 / (around.free_cars() + 1) as f64;
        // Above 1.5, riders without a fare limit may pass over the car.
        Some((1.0 + self.step * riders_per_car).min(1.4))
    }
}

#[tokio::main]
pub(crate) async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let rule = ByDemand { step: 0.1 };

    let city = City::grid().drivers(20).riders_per_hour(240.0).minutes(10);
    let (usual, surging) = (city.run(), city.driver_rule(1.0, rule).run());
    surging.assert_sound();
    println!("{usual}\n{surging}");
    assert!(surging.by_rule()["ByDemand"].mean_fare > usual.by_rule()["default"].mean_fare);

    let (pickup, goal) = ("40.7580,-73.9855".parse()?, "40.7359,-73.9911".parse()?);
    let network = Network::local().await?;
    let rider = Rider::at(pickup).start(&network).await?;
    let _driver = Driver::at(pickup).rule(rule).start(&network).await?;
    let ride =
        rider.place_order("order-1", &Passenger::default(), Trip::new(pickup, goal)).await?.agreed().await?;
    let tariff = ride.view().await?.tariff.ok_or("an agreed ride has a tariff")?;
    println!("the real ride has a surge of {} thousandths", tariff.surge);
    assert!(tariff.surge >= 1_100);
    Ok(())
}
