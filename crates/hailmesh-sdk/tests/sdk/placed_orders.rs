//! Orders that the node looks after until their passengers board.

use std::assert_matches;

use futures::future::try_join_all;
use hailmesh_sdk::node::Refusal;
use hailmesh_sdk::{Error, OrderReason, prelude::*};
use tokio::time::sleep;

use crate::{Outcome, alone_in_a_city, board, place, trip};

pub(crate) const fn minutes(count: u64) -> Duration {
    Duration::from_secs(count * 60)
}

pub(crate) async fn start_desk(city: &OpenCity) -> Result<Rider, Error> {
    Rider::at(place(0.0)).home("desk").start(&city.network()).await
}

pub(crate) async fn start_car(city: &OpenCity) -> Result<Driver, Error> {
    Driver::at(place(0.0)).start(&city.network()).await
}

pub(crate) async fn order(desk: &Rider, key: &str) -> Result<PlacedOrder, Error> {
    desk.place_order(key, &Passenger::new(key, ""), trip().deadline(minutes(60))).await
}

#[test]
fn a_vanished_car_is_replaced_for_nothing_also_after_a_restart() {
    for has_arrived in [false, true] {
        alone_in_a_city(async |city| {
            let desk = start_desk(&city).await?;
            let car = start_car(&city).await?;
            let first = order(&desk, "a").await?.agreed().await?.id();
            if has_arrived {
                car.next_job().await?.arrive().await?;
            }
            sleep(Duration::from_secs(20)).await;
            city.crash(&car).await;
            city.crash(&desk).await;

            let desk = start_desk(&city).await?;
            let job = start_car(&city).await?.next_job().await?;
            assert!((minutes(3)..minutes(13)).contains(&city.elapsed()), "{:?}", city.elapsed());
            board(&job, &order(&desk, "a").await?.agreed().await?).await?;
            assert_eq!(desk.ride(first).await?.ok_or("no ride")?.ended().await?.signed, None);
            assert!(
                desk.feed(0)
                    .await?
                    .entries
                    .iter()
                    .any(|entry| entry.order_reason == Some(OrderReason::CarLost))
            );
            Ok(())
        });
    }
}

#[test]
fn a_wrong_code_beside_a_vanished_car_is_a_question_for_the_desk_and_fetches_no_third_car() {
    alone_in_a_city(async |city| {
        let desk = start_desk(&city).await?;
        let first = start_car(&city).await?;
        order(&desk, "a").await?.agreed().await?;
        first.next_job().await?.arrive().await?;
        sleep(Duration::from_secs(20)).await;
        city.crash(&first).await;
        let job = start_car(&city).await?.next_job().await?;
        job.arrive().await?;
        let third = start_car(&city).await?;
        city.crash(&desk).await;

        let desk = start_desk(&city).await?;
        sleep(minutes(1)).await;
        assert!(job.board("000000").await.is_err());
        job.board_unconfirmed().await?;
        sleep(minutes(5)).await;
        let placed = order(&desk, "a").await?;
        let ride = desk.ride(placed.status().await?.ride).await?.ok_or("no ride")?;
        assert_eq!(ride.details().await?.boarding, Boarding::DriversWord);
        ride.answer_boarding(true).await?;
        job.complete().await?;
        ride.accept_bill(ride.billed().await?.amount).await?;
        assert!(job.receipt().await?.is_signed);
        assert_eq!(placed.ended().await?.state, OrderState::Completed);
        assert!(third.jobs().await?.is_empty());
        Ok(())
    });
}

#[test]
fn the_feed_repeats_a_claim_once_the_earlier_car_is_no_longer_in_doubt() {
    alone_in_a_city(async |city| {
        let desk = start_desk(&city).await?;
        let first = start_car(&city).await?;
        let earlier = order(&desk, "a").await?.agreed().await?;
        let first_job = first.next_job().await?;
        first_job.arrive().await?;
        earlier.arrived().await?;
        city.cut(&first);
        first_job.board_unconfirmed().await?;
        first_job.complete().await?;
        let job = start_car(&city).await?.next_job().await?;
        job.arrive().await?;
        job.board_unconfirmed().await?;
        job.complete().await?;
        let claim = job.ended().await?.claimed.ok_or("no claim")?;
        city.heal(&first);
        sleep(minutes(5)).await;
        let told = desk.feed(0).await?.entries;
        let asked = told.iter().rfind(|entry| entry.claimed.is_some() && entry.ride != earlier.id());
        let later = desk.ride(asked.ok_or("no entry")?.ride).await?.ok_or("no ride")?;
        assert!(later.accept_bill(claim.amount).await.is_err(), "the passenger may be in the first car");

        earlier.answer_boarding(false).await?;
        sleep(minutes(1)).await;
        let news = desk.feed(told.last().ok_or("no entry")?.number).await?.entries;
        assert!(
            news.iter().any(|entry| entry.ride == later.id() && entry.claimed == Some(claim)),
            "{news:?}"
        );
        assert!(later.accept_bill(claim.amount).await?.is_signed);
        Ok(())
    });
}

#[test]
fn the_feed_has_the_code_of_each_car_that_cancels_at_the_door() {
    alone_in_a_city(async |city| {
        let desk = start_desk(&city).await?;
        let placed = order(&desk, "a").await?;
        let mut codes = Vec::new();
        for _ in 0..5 {
            let car = start_car(&city).await?;
            let job = car.next_job().await?;
            job.arrive().await?;
            codes.push(placed.arrived().await?.boarding_code().await?);
            car.go_offline().await?;
            job.cancel().await?;
            sleep(Duration::from_secs(1)).await;
            assert_eq!(placed.status().await?.reason, Some(OrderReason::DriverCancelled));
        }
        let mut told: Vec<_> =
            desk.feed(0).await?.entries.into_iter().filter_map(|entry| entry.boarding_code).collect();
        told.dedup();
        assert_eq!(told, codes);
        Ok(())
    });
}

#[test]
fn an_order_looks_for_an_hour_and_then_says_why_it_gave_up() {
    alone_in_a_city(async |city| {
        let desk = start_desk(&city).await?;
        let orders = [order(&desk, "a").await?, order(&desk, "b").await?];
        sleep(minutes(58)).await;
        let _car = start_car(&city).await?;
        let outcomes = futures::future::join_all(orders.iter().map(PlacedOrder::agreed)).await;
        assert_eq!(city.elapsed().as_secs(), 3_600);
        assert!(outcomes.iter().any(Result::is_ok));
        assert!(outcomes.iter().any(|it| matches!(it, Err(Error::OrderEnded(Some(OrderReason::NoCar))))));
        Ok(())
    });
}

#[test]
fn a_cancellation_is_final_and_costs_only_what_the_caller_allows() {
    alone_in_a_city(async |city| {
        let desk = start_desk(&city).await?;
        order(&desk, "searching").await?.cancel(Amount::ZERO).await?;
        let placed = order(&desk, "at-the-door").await?;
        let job = start_car(&city).await?.next_job().await?;
        job.arrive().await?;
        sleep(minutes(6)).await;
        let Err(Error::Refused(Refusal::FeeDue { sum })) = placed.cancel(Amount::ZERO).await else {
            panic!("no fee")
        };
        assert_eq!(placed.status().await?.state, OrderState::Arrived);
        placed.cancel(sum.amount).await?;
        assert_eq!(job.ended().await?.signed, Some(sum));
        let ride = order(&desk, "past-the-order").await?.agreed().await?;
        desk.node().execute(hailmesh_sdk::node::Action::Cancel(ride.id())).await?;
        city.crash(&desk).await;

        let desk = start_desk(&city).await?;
        for key in ["searching", "at-the-door", "past-the-order"] {
            assert_eq!(order(&desk, key).await?.status().await?.state, OrderState::Cancelled, "{key}");
        }
        assert!(desk.open_rides().await?.is_empty());
        assert_matches!(
            desk.place_order("searching", &Passenger::default(), trip()).await,
            Err(Error::Invalid(_))
        );
        assert_matches!(order(&desk, "../x").await, Err(Error::Invalid(_)));
        Ok(())
    });
}

#[test]
fn a_no_show_ends_the_order_and_its_fee_is_signed_only_by_the_caller() {
    alone_in_a_city(async |city| {
        let placed = order(&start_desk(&city).await?, "a").await?;
        let job = start_car(&city).await?.next_job().await?;
        job.arrive().await?;
        let ride = placed.arrived().await?;
        job.no_show().await?;
        assert_eq!(placed.ended().await?.reason, Some(OrderReason::NoShow));
        let Ending { signed: None, claimed: Some(fee), .. } = ride.ended().await? else { panic!("no claim") };
        for _ in 0..2 {
            assert_eq!(ride.accept_bill(fee.amount).await?.total, fee);
        }
        Ok(())
    });
}

#[test]
fn a_ride_whose_driver_vanishes_ends_by_a_call_or_by_itself() {
    for is_called in [true, false] {
        alone_in_a_city(async |city| {
            let placed = order(&start_desk(&city).await?, "a").await?;
            let job = start_car(&city).await?.next_job().await?;
            board(&job, &placed.agreed().await?).await?;
            let ride = placed.boarded().await?;
            city.crash(&job).await;
            if is_called {
                ride.end_alone().await?;
            }
            assert_eq!(placed.ended().await?.state, OrderState::Completed);
            assert_eq!((ride.ended().await?.signed, city.elapsed() < minutes(60)), (None, is_called));
            Ok(())
        });
    }
}

#[test]
fn an_order_names_a_quoted_car() {
    alone_in_a_city(async |city| {
        let _cars = [start_car(&city).await?, Driver::at(place(0.02)).start(&city.network()).await?];
        let desk = start_desk(&city).await?;
        let farther = desk.quote(trip()).await?[1].driver;
        let placed = desk.place_order("a", &Passenger::default(), trip().first_driver(farther)).await?;
        assert_eq!(placed.agreed().await?.view().await?.counterparty, Some(farther));
        Ok(())
    });
}

#[test]
fn one_node_keeps_fifty_orders_at_once() {
    let report = OpenCity::run(&City::grid().drivers(70).riders_per_hour(0.0), async |city| {
        let desk = start_desk(&city).await?;
        for room in 0..50 {
            order(&desk, &room.to_string()).await?;
        }
        city.crash(&desk).await;
        let open = start_desk(&city).await?.open_orders().await?;
        let fetch = async |placed: &PlacedOrder| -> Outcome {
            let ride = placed.arrived().await?;
            Ok(city.board(&ride, ride.boarding_code().await?).await?)
        };
        try_join_all(open.iter().map(&fetch)).await.map(drop)
    });
    report.assert_sound();
    report.assert_served();
    assert_eq!(report.by_rider_rule()["application"].rides, 50);
}
