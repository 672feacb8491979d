//! The feed, across restarts.

use hailmesh_sdk::{Error, prelude::*};
use tokio::time::sleep;

use crate::placed_orders::{minutes, order, start_desk};
use crate::{agreed, alone_in_a_city, board, place};

async fn whole_feed(desk: &Rider) -> Result<Vec<FeedEntry>, Error> {
    let mut entries = Vec::new();
    while let Ok(page) = tokio::time::timeout(Duration::from_secs(1), desk.feed(entries.len() as u64)).await {
        let page = page?;
        assert!(!page.has_gap);
        entries.extend(page.entries);
    }
    Ok(entries)
}

#[test]
fn entries_and_keys_outlast_restarts_at_any_length() {
    alone_in_a_city(async |city| {
        let mut desk = start_desk(&city).await?;
        for key in 0..150 {
            order(&desk, &key.to_string()).await?.cancel(Amount::ZERO).await?;
            let before = whole_feed(&desk).await?;
            city.crash(&desk).await;
            desk = start_desk(&city).await?;
            assert_eq!(whole_feed(&desk).await?, before);
        }
        let entries = whole_feed(&desk).await?;
        assert_eq!(
            entries.iter().filter(|entry| entry.order_state == Some(OrderState::Cancelled)).count(),
            150
        );
        assert!(desk.placed_order("0").await?.is_some() && desk.placed_order("150").await?.is_none());
        assert!(desk.feed(u64::MAX).await?.has_gap);
        Ok(())
    });
}

#[test]
fn a_driver_learns_of_a_signature_that_comes_after_the_end_and_a_restart() {
    alone_in_a_city(async |city| {
        let (job, ride) = agreed(&city.network()).await?;
        board(&job, &ride).await?;
        sleep(minutes(8)).await;
        city.cut(&ride);
        job.complete().await?;
        let claim = job.ended().await?.claimed.ok_or("no claim")?;
        sleep(minutes(1)).await;
        let page = city.drivers()[0].feed(0).await?;
        assert_eq!(page.entries.last().map(|last| (last.claimed, last.signed)), Some((Some(claim), None)));
        city.crash(&job).await;

        let car = Driver::at(place(0.0)).home("car").start(&city.network()).await?;
        city.heal(&ride);
        ride.accept_bill(ride.billed().await?.amount).await?;
        let next = car.feed(page.next).await?.entries.remove(0);
        assert_eq!((next.ride, next.claimed, next.signed), (job.id(), None, Some(claim)));
        Ok(())
    });
}
