//! A single search, as `hailmesh ride request` makes it, beside a dearer car.

use hailmesh_sdk::prelude::*;
use tokio::time::sleep;

use crate::late_cars::{START, dearer_fare, start_dearer_car, start_seen_car, travel};
use crate::placed_orders::start_desk;
use crate::{alone_in_a_city, board, trip};

#[test]
fn a_single_search_without_a_limit_never_takes_a_dearer_car_by_itself() {
    alone_in_a_city(async |city| {
        let first = start_seen_car(&city).await?;
        let ride = start_desk(&city).await?.begin("a", trip()).await?;
        let first_job = first.next_job().await?;
        let dearer = start_dearer_car(&city).await?;
        travel(&first, START, START, 20).await?;
        dearer_fare(ride.details().await?.waits_for);
        first_job.cancel().await?;
        sleep(Duration::from_secs(15)).await;
        assert!(dearer.jobs().await?.is_empty());
        ride.allow_fare(dearer_fare(ride.details().await?.waits_for)).await?;
        Ok(board(&dearer.next_job().await?, &ride).await?)
    });
}
