//! An order ends as its passenger's trip did, whoever was cut off meanwhile.

use hailmesh_sdk::node::Boarding;
use hailmesh_sdk::{OrderReason, prelude::*};
use tokio::time::sleep;

use crate::placed_orders::{minutes, order, start_car, start_desk};
use crate::{Outcome, alone_in_a_city, place};

/// The order "a" with its first car, which has the pickup.
struct Pickup {
    desk: Rider,
    placed: PlacedOrder,
    ride: Ride,
    job: Job,
    long_code: String,
}

fn at_the_pickup(test: impl AsyncFnOnce(OpenCity, Pickup) -> Outcome) {
    alone_in_a_city(async |city| {
        let desk = start_desk(&city).await?;
        let placed = order(&desk, "a").await?;
        let job = start_car(&city).await?.next_job().await?;
        let ride = placed.agreed().await?;
        sleep(Duration::from_secs(20)).await;
        let long_code = ride.view().await?.boarding_secret.ok_or("no secret")?.0;
        test(city, Pickup { desk, placed, ride, job, long_code }).await
    });
}

#[test]
fn a_desk_that_is_cut_off_during_boarding_keeps_its_car() {
    at_the_pickup(async |city, Pickup { desk, placed, job, long_code, .. }| {
        city.cut(&desk);
        job.board(long_code).await?;
        sleep(minutes(16)).await;
        assert_eq!(placed.status().await?.state, OrderState::Firm);
        city.heal(&desk);
        let ride = placed.boarded().await?;
        job.complete().await?;
        assert!(ride.pay().await?.facts.cosigned);
        Ok(())
    });
}

#[test]
fn a_silent_car_that_has_the_guest_drives_on_to_its_bill() {
    at_the_pickup(async |city, Pickup { desk, placed, ride, job, long_code }| {
        city.cut(&job);
        job.board(long_code).await?;
        sleep(minutes(8)).await;
        let search = placed.status().await?;
        assert_eq!(search.state, OrderState::Searching);
        city.heal(&job);
        assert_eq!(placed.boarded().await?.id(), ride.id());
        sleep(minutes(1)).await;
        job.complete().await?;
        assert!(ride.pay().await?.is_signed);
        assert_eq!(placed.ended().await?.state, OrderState::Completed);
        let feed = desk.feed(0).await?.entries;
        assert!(
            feed.iter().rfind(|entry| entry.ride == search.ride).is_some_and(|last| last.state.is_over())
        );
        Ok(())
    });
}

#[test]
fn a_failed_order_is_completed_once_its_first_car_proves_the_ride() {
    at_the_pickup(async |city, Pickup { placed, ride, job, long_code, .. }| {
        city.cut(&job);
        job.board(long_code).await?;
        let second = start_car(&city).await?.next_job().await?;
        job.complete().await?;
        second.arrive().await?;
        second.no_show().await?;
        assert_eq!(placed.ended().await?.reason, Some(OrderReason::NoShow));
        city.heal(&job);
        sleep(minutes(5)).await;
        let status = placed.status().await?;
        assert_eq!((status.state, status.ride), (OrderState::Completed, ride.id()));
        Ok(())
    });
}

#[test]
fn a_trip_on_a_mistyped_code_denies_the_word_of_the_orders_first_car() {
    at_the_pickup(async |city, Pickup { placed, job, .. }| {
        city.cut(&job);
        job.board_unconfirmed().await?;
        let second = start_car(&city).await?.next_job().await?;
        let ride = placed.agreed().await?;
        let code = ride.boarding_code().await?;
        let first_digit = if code.starts_with('0') { '1' } else { '0' };
        assert!(second.board(format!("{first_digit}{}", &code[1..])).await.is_err());
        second.board_unconfirmed().await?;
        sleep(minutes(1)).await;
        city.heal(&job);
        sleep(minutes(5)).await;
        assert_eq!(job.view().await?.state, RideState::Cancelled);
        assert_eq!(second.view().await?.state, RideState::InProgress);
        assert_eq!(placed.status().await?.ride, ride.id());
        Ok(())
    });
}

#[test]
fn a_no_show_while_the_desk_is_down_brings_another_car() {
    at_the_pickup(async |city, Pickup { desk, job, .. }| {
        job.arrive().await?;
        sleep(Duration::from_secs(3)).await;
        city.crash(&desk).await;
        job.no_show().await?;
        let desk = start_desk(&city).await?;
        let _other = start_car(&city).await?;
        sleep(minutes(2)).await;
        assert_eq!(order(&desk, "a").await?.status().await?.state, OrderState::Firm);
        Ok(())
    });
}

#[test]
fn a_bill_on_the_drivers_word_comes_with_an_objection_and_can_be_signed() {
    at_the_pickup(async |city, Pickup { desk, placed, ride, job, .. }| {
        job.arrive().await?;
        job.board_unconfirmed().await?;
        city.drive(&job, place(0.02)).await;
        job.complete().await?;
        sleep(Duration::from_secs(5)).await;
        let entry = desk.feed(0).await?.entries.pop().ok_or("no entry")?;
        assert_eq!((entry.boarding, entry.objections.len()), (Some(Boarding::DriversWord), 1));
        assert!(ride.accept_bill(entry.bill.ok_or("no bill")?.amount).await?.is_signed);
        assert_eq!(job.ended().await?.signed, entry.bill);
        assert_eq!(placed.ended().await?.state, OrderState::Completed);
        Ok(())
    });
}

#[test]
fn a_guest_who_is_not_in_the_car_owes_nothing_and_gets_another() {
    at_the_pickup(async |city, Pickup { placed, ride, job, .. }| {
        job.arrive().await?;
        job.board_unconfirmed().await?;
        city.drivers()[0].go_offline().await?;
        sleep(minutes(3)).await;
        ride.answer_boarding(false).await?;
        for ending in [job.ended().await?, ride.ended().await?] {
            assert_eq!((ending.state, ending.claimed, ending.signed), (RideState::Cancelled, None, None));
        }
        assert_eq!(placed.status().await?.reason, Some(OrderReason::WrongPassenger));
        let _other = start_car(&city).await?;
        assert_ne!(placed.agreed().await?.id(), ride.id());
        Ok(())
    });
}

#[test]
fn an_order_whose_car_was_confirmed_by_mistake_gets_another_when_the_driver_cancels() {
    at_the_pickup(async |city, Pickup { desk, placed, ride, job, .. }| {
        city.cut(&desk);
        sleep(minutes(2)).await;
        ride.answer_boarding(true).await?;
        city.heal(&desk);
        sleep(minutes(1)).await;
        assert_eq!(placed.status().await?.state, OrderState::InProgress);
        job.cancel().await?;
        start_car(&city).await?.next_job().await?;
        sleep(minutes(1)).await;
        assert_eq!(placed.status().await?.state, OrderState::Firm);
        Ok(())
    });
}
