//! An order gives no car up for nothing, and takes no dearer one without consent.

use hailmesh_sdk::{Error, OrderReason, WaitsFor, prelude::*};
use tokio::time::sleep;

use crate::placed_orders::{minutes, order, start_desk};
use crate::{alone_in_a_city, board, place, trip};

/// Where the first car begins its way to the pickup, in degrees north of that.
pub(crate) const START: f64 = 0.005;

/// A car that has left the place where its shift began, so that its rider sees it.
pub(crate) async fn start_seen_car(city: &OpenCity) -> Result<Driver, Error> {
    let car = Driver::at(place(0.025)).start(&city.network()).await?;
    city.drive(&car, place(START)).await;
    Ok(car)
}

pub(crate) async fn start_dearer_car(city: &OpenCity) -> Result<Driver, Error> {
    Driver::at(place(0.001)).set("driver.tariff.per_km", "1.80").start(&city.network()).await
}

/// The car moves evenly from one place to another, or stands, with a fix every 15 seconds.
pub(crate) async fn travel(car: &Driver, from: f64, to: f64, minutes: u32) -> Result<(), Error> {
    for step in 1..=minutes * 4 {
        car.move_to(place(from + (to - from) * f64::from(step) / f64::from(minutes * 4))).await?;
        sleep(Duration::from_secs(15)).await;
    }
    Ok(())
}

async fn fare_of(ride: &Ride) -> Result<Amount, Box<dyn std::error::Error>> {
    Ok(ride.view().await?.fare.ok_or("no fare")?.0)
}

pub(crate) fn dearer_fare(waits_for: Option<WaitsFor>) -> Money {
    let Some(WaitsFor::CarTooDear { sum, .. }) = waits_for else { panic!("no dearer car: {waits_for:?}") };
    sum
}

#[test]
fn the_only_car_is_kept_on_a_detour_and_at_a_ferry_and_the_order_says_how_late_it_is() {
    let detour = [(START, 0.03, 9), (0.03, 0.004, 9)];
    let ferry = [(START, START, 20), (START, 0.004, 1)];
    for legs in [detour, ferry] {
        alone_in_a_city(async |city| {
            let car = start_seen_car(&city).await?;
            let placed = order(&start_desk(&city).await?, "a").await?;
            let (ride, job) = (placed.agreed().await?, car.next_job().await?);
            assert_eq!(placed.status().await?.delay, None);
            for (from, to, minutes) in legs {
                travel(&car, from, to, minutes).await?;
            }
            let status = placed.status().await?;
            assert_eq!((status.state, status.ride, &status.waits_for), (OrderState::Firm, ride.id(), &None));
            let delay = Duration::from(status.delay.ok_or("no delay")?);
            assert!((minutes(15)..minutes(26)).contains(&delay), "{delay:?}");
            assert_eq!(ride.details().await?.delay, status.delay);
            travel(&car, 0.004, 0.0, 1).await?;
            Ok(board(&job, &ride).await?)
        });
    }
}

#[test]
fn a_standing_car_is_given_up_only_after_the_deadline_and_ten_overdue_minutes() {
    for (deadline, kept_for) in [(30, 29), (5, 13)] {
        alone_in_a_city(async |city| {
            let car = start_seen_car(&city).await?;
            let (desk, trip) = (start_desk(&city).await?, trip().deadline(minutes(deadline)));
            let placed = desk.place_order("a", &Passenger::default(), trip).await?;
            let job = car.next_job().await?;
            travel(&car, START, START, kept_for).await?;
            assert_eq!(placed.status().await?.state, OrderState::Firm);
            travel(&car, START, START, 4).await?;
            assert_eq!(placed.status().await?.state, OrderState::Failed);
            assert_eq!(job.ended().await?.claimed, None);
            Ok(())
        });
    }
}

#[test]
fn a_lost_car_that_comes_back_is_asked_again_by_the_same_order() {
    alone_in_a_city(async |city| {
        let car = start_seen_car(&city).await?;
        let placed = order(&start_desk(&city).await?, "a").await?;
        let (lost, _) = (placed.agreed().await?, car.next_job().await?);
        city.cut(&car);
        lost.ended().await?;
        sleep(minutes(1)).await;
        assert_eq!(placed.status().await?.reason, Some(OrderReason::CarLost));
        city.heal(&car);
        let healed = city.elapsed();
        let ride = placed.agreed().await?;
        assert!(city.elapsed() < healed + minutes(3), "{:?}", city.elapsed() - healed);
        assert_ne!(ride.id(), lost.id());
        let job = car.next_job().await?;
        city.drive(&job, place(0.0)).await;
        Ok(board(&job, &ride).await?)
    });
}

#[test]
fn a_dearer_car_is_named_and_replaces_a_late_one_only_after_consent() {
    alone_in_a_city(async |city| {
        let late = start_seen_car(&city).await?;
        let placed = order(&start_desk(&city).await?, "a").await?;
        let (ride, late_job) = (placed.agreed().await?, late.next_job().await?);
        let dearer = start_dearer_car(&city).await?;
        travel(&late, START, START, 8).await?;
        let status = placed.status().await?;
        let fare = dearer_fare(status.waits_for);
        assert!(status.state == OrderState::Firm && fare.amount > fare_of(&ride).await?);

        // A consent that is taken back before the other car has heard of it changes nothing.
        dearer.go_offline().await?;
        travel(&late, START, START, 1).await?;
        ride.allow_fare(fare).await?;
        ride.allow_fare(Money { amount: Amount::ZERO, ..fare }).await?;
        dearer.go_online().await?;
        travel(&late, START, START, 2).await?;
        assert!(dearer.jobs().await?.is_empty());
        assert_eq!(dearer_fare(placed.status().await?.waits_for), fare);

        ride.allow_fare(fare).await?;
        let job = dearer.next_job().await?;
        assert_eq!(late_job.ended().await?.claimed, None);
        assert_eq!(fare_of(&ride).await?, fare.amount);
        Ok(board(&job, &placed.agreed().await?).await?)
    });
}

#[test]
fn a_consent_is_taken_back_while_the_other_driver_decides() {
    alone_in_a_city(async |city| {
        let late = start_seen_car(&city).await?;
        let placed = order(&start_desk(&city).await?, "a").await?;
        let (ride, late_job) = (placed.agreed().await?, late.next_job().await?);
        let dearer = Driver::at(place(0.001)).set("driver.tariff.per_km", "1.80").by_hand();
        let dearer = dearer.start(&city.network()).await?;
        travel(&late, START, START, 8).await?;
        let fare = dearer_fare(placed.status().await?.waits_for);
        ride.allow_fare(fare).await?;
        let ask = dearer.next_ask().await?;
        ride.allow_fare(Money { amount: Amount::ZERO, ..fare }).await?;
        assert!(!ask.accept().await?);
        travel(&late, START, 0.0, 2).await?;
        Ok(board(&late_job, &ride).await?)
    });
}

#[test]
fn a_restart_forgets_the_consent_and_the_order_asks_again() {
    alone_in_a_city(async |city| {
        let late = start_seen_car(&city).await?;
        let desk = start_desk(&city).await?;
        let ride = order(&desk, "a").await?.agreed().await?;
        travel(&late, START, START, 5).await?;
        ride.allow_fare(Money::read("99.00USD", None)?).await?;
        city.crash(&desk).await;
        let placed = order(&start_desk(&city).await?, "a").await?;
        let dearer = start_dearer_car(&city).await?;
        travel(&late, START, START, 6).await?;
        let fare = dearer_fare(placed.status().await?.waits_for);
        placed.agreed().await?.allow_fare(fare).await?;
        Ok(board(&dearer.next_job().await?, &placed.agreed().await?).await?)
    });
}

#[test]
fn an_order_takes_a_dearer_car_by_itself_once_its_car_has_cancelled_or_is_lost() {
    for cancels in [true, false] {
        alone_in_a_city(async |city| {
            let first = start_seen_car(&city).await?;
            let placed = order(&start_desk(&city).await?, "a").await?;
            let fare = fare_of(&placed.agreed().await?).await?;
            let first_job = first.next_job().await?;
            let dearer = start_dearer_car(&city).await?;
            if cancels {
                first_job.cancel().await?;
            } else {
                city.crash(&first).await;
            }
            let job = dearer.next_job().await?;
            let ride = placed.agreed().await?;
            assert!(fare_of(&ride).await? > fare);
            Ok(board(&job, &ride).await?)
        });
    }
}
