//! Shifts, bills, no-shows, quotes and customers, on simulated time.

use std::assert_matches;

use futures::future::try_join_all;
use hailmesh_sdk::node::Action;
use hailmesh_sdk::types::Role;
use hailmesh_sdk::{Error, OrderReason, prelude::*};
use tokio::time::{sleep, timeout};

use crate::{Outcome, agreed, alone_in_a_city, board, get_car, place, trip};

const MINUTE: Duration = Duration::from_mins(1);

fn toll(minor: u64) -> Completion {
    Completion { extra: Amount::from_minor(minor).ok(), ..Completion::default() }
}

#[test]
fn pay_signs_a_claim_without_the_toll_and_fails_for_one_above_the_agreed_fare() {
    for waiting in [Duration::ZERO, 20 * MINUTE] {
        alone_in_a_city(async |city| {
            let (job, ride) = agreed(&city.network()).await?;
            job.arrive().await?;
            sleep(waiting).await;
            job.board(ride.boarding_code().await?).await?;
            job.sure().complete_with(toll(5_000)).await?;
            let bill = ride.billed().await?;
            city.drivers()[0].node().execute(Action::EndAlone(job.id())).await?;
            let claim = ride.ended().await?.claimed.ok_or("no claim")?;
            assert!(claim.amount < bill.amount && !ride.receipt().await?.is_signed);
            let receipt = match ride.pay().await {
                Err(Error::Bill(total)) if !waiting.is_zero() => ride.accept_bill(total.amount).await?,
                Ok(receipt) if waiting.is_zero() => receipt,
                other => panic!("{other:?}"),
            };
            assert_eq!((receipt.is_signed, receipt.total), (true, claim));
            Ok(())
        });
    }
}

#[test]
fn pay_signs_an_honest_claim_late_and_can_be_repeated() {
    alone_in_a_city(async |city| {
        let (job, ride) = agreed(&city.network()).await?;
        board(&job, &ride).await?;
        job.complete().await?;
        assert!(!job.receipt().await?.is_signed, "it waits for its two minutes");
        sleep(MINUTE).await;
        let receipt = ride.pay().await?;
        assert!(receipt.is_signed && !receipt.facts.cosigned);
        assert_eq!(ride.pay().await?.total, receipt.total);
        sleep(MINUTE).await;
        assert_eq!(job.ended().await?.signed, Some(receipt.total));
        Ok(())
    });
}

#[test]
fn each_job_comes_once_although_its_bill_is_not_signed() {
    alone_in_a_city(async |city| {
        let (job, ride) = agreed(&city.network()).await?;
        let car = city.drivers().remove(0);
        let rider = city.riders().remove(0);
        board(&job, &ride).await?;
        job.complete().await?;
        assert!(timeout(MINUTE, car.next_job()).await.is_err());
        ride.pay().await?;
        get_car(&rider, "second", trip()).await?;
        assert_ne!(car.next_job().await?.id(), job.id());
        let found = car.job(job.id().to_string().parse()?).await?.ok_or("the job is lost")?;
        assert_eq!(found.ended().await?.state, RideState::Completed);
        Ok(())
    });
}

#[test]
fn a_car_stays_off_shift_over_a_restart_and_can_start_so() {
    alone_in_a_city(async |city| {
        let network = city.network();
        let car = || Driver::at(place(0.0)).home("car");
        let first = car().start(&network).await?;
        first.go_offline().await?;
        first.stop().await;
        let rider = Rider::at(place(0.0)).start(&network).await?;
        let order = rider.place_order("a", &Passenger::default(), trip()).await?;
        let _new = Driver::at(place(0.0)).offline().start(&network).await?;
        let again = car().start(&network).await?;
        assert!(timeout(3 * MINUTE, order.agreed()).await.is_err());

        again.go_online().await?;
        city.crash(&again).await;
        let job = car().start(&network).await?.next_job().await?;
        assert_eq!(job.view().await?.agreement, order.agreed().await?.view().await?.agreement);
        Ok(())
    });
}

#[test]
fn a_no_show_is_claimed_after_a_crash_and_a_late_cancellation_has_its_fee() {
    alone_in_a_city(async |city| {
        let network = city.network();
        let (job, ride) = agreed(&network).await?;
        job.arrive().await?;
        sleep(MINUTE).await;
        city.crash(&job).await;
        assert_matches!(job.no_show().await, Err(Error::Node(_)));
        let car = Driver::at(place(0.0)).home("car").start(&network).await?;
        let job = car.next_job().await?;
        job.no_show().await?;
        let (claimed, heard) = tokio::try_join!(job.ended(), ride.ended())?;
        assert!(claimed.claimed.is_some() && claimed.signed.is_none() && claimed.receipt.is_none());
        assert_eq!((heard.state, heard.claimed), (RideState::NoShow, claimed.claimed));

        let late = get_car(&Rider::at(place(0.0)).start(&network).await?, "a", trip()).await?;
        let job = car.next_job().await?;
        job.arrive().await?;
        sleep(5 * MINUTE).await;
        let fee = late.view().await?.cancel_fee;
        late.cancel().await?;
        let ending = job.ended().await?;
        assert_eq!((ending.cancelled_by, ending.signed.map(|fee| fee.amount)), (Some(Role::Rider), fee));
        Ok(())
    });
}

#[test]
fn a_ride_waits_for_a_far_car_and_drives_over_its_stops() {
    let city = City::grid().drivers(1).riders_per_hour(0.0).minutes(60);
    let report = OpenCity::run(&city, async |city| {
        let rider = Rider::at(place(0.0)).start(&city.network()).await?;
        let ride = get_car(&rider, "a", trip().stop_at(place(0.025)).stop_at(place(-0.005))).await?;
        assert!(ride.agreed().await?.vehicle.is_some());
        ride.arrived().await?;
        assert!(city.elapsed() > 2 * MINUTE, "{:?}", city.elapsed());
        city.board(&ride, ride.boarding_code().await?).await?;
        ride.billed().await?;
        assert_eq!(ride.itinerary().await?.passed, 2);
        assert!(ride.pay().await?.facts.cosigned);
        Ok(())
    });
    report.assert_sound();
    assert!(report.outcome().full_m > 8_000 && report.fare(0).is_some(), "{report}");
}

async fn quotes_come_at_once_and_for_a_far_pickup(network: &Network) -> Outcome {
    let (_near, _far) =
        (Driver::at(place(0.0)).start(network).await?, Driver::at(place(0.2)).start(network).await?);
    let rider = Rider::at(place(0.0)).start(network).await?;
    let near = rider.quote(trip()).await?;
    let far = rider.quote(Trip::new(place(0.2), place(0.21))).await?;
    assert!(near.len() == 1 && far.len() == 1 && near[0].driver != far[0].driver, "{near:?}\n{far:?}");
    Ok(())
}

#[tokio::test]
async fn quotes_come_at_once_and_for_a_far_pickup_on_loopback() -> Outcome {
    quotes_come_at_once_and_for_a_far_pickup(&Network::local().await?).await
}

#[test]
fn a_quote_without_a_car_is_empty() {
    alone_in_a_city(async |city| {
        assert!(Rider::at(place(0.0)).start(&city.network()).await?.quote(trip()).await?.is_empty());
        Ok(())
    });
}

#[test]
fn a_hotel_whose_guests_cancel_is_refused_unless_it_is_a_customer() {
    for is_customer in [false, true] {
        alone_in_a_city(async |city| {
            let network = city.network();
            let start_hotel = || Rider::at(place(0.0)).home("hotel").known_customer().start(&network);
            let before = start_hotel().await?;
            let car = Driver::at(place(0.01));
            let _car =
                if is_customer { car.customer(before.customer_key()) } else { car }.start(&network).await?;
            before.stop().await;
            let hotel = start_hotel().await?;
            for key in ["1", "2"] {
                let ride = get_car(&hotel, key, trip()).await?;
                sleep(MINUTE).await;
                ride.cancel().await?;
            }
            match get_car(&hotel, "3", trip().deadline(5 * MINUTE)).await {
                Ok(_) if is_customer => {}
                Err(Error::OrderEnded(Some(OrderReason::Refused))) if !is_customer => {}
                other => panic!("{other:?}"),
            }
            Ok(())
        });
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn fifty_cars_that_answer_by_hand_serve_eight_guests_at_once() -> Outcome {
    let network = Network::local().await?;
    let mut answering = tokio::task::JoinSet::<Result<(), Error>>::new();
    for number in 0..50 {
        let car = Driver::at(place(0.0005 * f64::from(number))).by_hand();
        let car = car.set("driver.vehicle.plate", format!("HM {number}")).start(&network).await?;
        answering.spawn(async move {
            loop {
                car.next_ask().await?.accept().await?;
            }
        });
    }
    let hotel = Rider::at(place(0.01)).start(&network).await?;
    let order = async |room: u32| {
        let trip = Trip::new(place(0.01), place(0.03)).deadline(3 * MINUTE);
        get_car(&hotel, &room.to_string(), trip).await?.view().await
    };
    let rides = try_join_all((0..8).map(&order)).await?;
    assert!(rides.iter().all(|view| view.vehicle.is_some()));
    assert_eq!(hotel.open_rides().await?.len(), 8);
    Ok(())
}
