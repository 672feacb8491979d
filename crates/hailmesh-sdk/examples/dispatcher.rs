//! A central dispatcher of one's own, against the nodes on the same trips.

use hailmesh_sdk::prelude::*;

/// Gives the oldest request the car that has been idle for longest, as a taxi rank does.
struct LongestIdle;

impl Dispatcher for LongestIdle {
    fn assign(&mut self, batch: &Batch<'_>) -> Vec<Order> {
        let mut cars: Vec<_> = batch.cars().collect();
        cars.sort_by_key(|car| car.idle_time);
        let orders = batch.requests().filter_map(|request| {
            let able = cars.iter().rposition(|car| batch.drive(car.id, request.id).is_some())?;
            Some(Order::Serve { car: cars.remove(able).id, request: request.id })
        });
        orders.collect()
    }
}

pub(crate) fn main() {
    let city = City::grid().drivers(30).riders_per_hour(120.0).minutes(10);
    let (nodes, central) = (city.run(), city.dispatch(5, LongestIdle)); // a batch every 5 s
    println!("{nodes}\n{central}");
    central.assert_that("LongestIdle.served_share > 0.5", &[]);
    central.assert_that("p2p.wait_s.mean < LongestIdle.wait_s.mean", &[&nodes]);
}
