//! What an order costs after 10,000 others: its placing, its repetition and its cancellation, with the journal in memory.

use std::time::Instant;

use hailmesh_sdk::prelude::*;

const ORDERS_PER_ROUND: u32 = 1_000;
const RATIO_MAX: f64 = 1.5;

fn main() {
    let mut times_ms = Vec::new();
    let report = OpenCity::run(&City::grid().drivers(0).riders_per_hour(0.0), async |city| {
        let door = "40.018,-73.965".parse()?;
        let trip = Trip::new(door, "40.030,-73.950".parse()?);
        let desk = Rider::at(door).home("desk").start(&city.network()).await?;
        let place = async |key: u32| desk.place_order(&key.to_string(), &Passenger::default(), trip).await;
        for round in 0..11 {
            let began = Instant::now();
            for key in round * ORDERS_PER_ROUND..(round + 1) * ORDERS_PER_ROUND {
                place(key).await?;
                place(key).await?.cancel(Amount::ZERO).await?;
                // Each search begins only at its turn.
                tokio::time::sleep(Duration::from_millis(500)).await;
            }
            times_ms.push(began.elapsed().as_secs_f64() * 1_000.0 / f64::from(ORDERS_PER_ROUND));
        }
        assert_eq!(place(0).await?.status().await?.state, OrderState::Cancelled);
        Ok(())
    });
    report.assert_sound();
    let ratio = times_ms[10] / times_ms[0];
    println!("ms for an order, by thousands: {times_ms:.2?}; last against first: {ratio:.2}");
    assert!(ratio <= RATIO_MAX, "the ratio is above {RATIO_MAX}");
}
