//! Which cars an order asks and keeps, and what a repeated or early call does.

use std::cell::Cell;

use futures::future::try_join_all;
use hailmesh_sdk::types::Class;
use hailmesh_sdk::{Error, prelude::*};
use tokio::time::{sleep, timeout};

use crate::placed_orders::{minutes, order, start_car, start_desk};
use crate::{alone_in_a_city, board, get_car, place, trip};

#[test]
fn a_late_car_that_comes_nearer_is_kept_until_a_better_one_agrees() {
    alone_in_a_city(async |city| {
        let slow = Driver::at(place(0.02)).start(&city.network()).await?;
        let placed = order(&start_desk(&city).await?, "a").await?;
        let job = slow.next_job().await?;
        let crawl = async |minutes_since: std::ops::Range<u32>| {
            for minute in minutes_since {
                slow.move_to(place(0.02 - 0.0003 * f64::from(minute))).await?;
                sleep(minutes(1)).await;
            }
            job.view().await.map(|view| view.state)
        };
        assert_eq!(crawl(0..30).await?, RideState::EnRoute);
        let near = start_car(&city).await?;
        assert_eq!(crawl(30..33).await?, RideState::Cancelled);
        Ok(board(&near.next_job().await?, &placed.agreed().await?).await?)
    });
}

#[test]
fn twenty_orders_at_once_do_not_compete_for_drivers() {
    alone_in_a_city(async |city| {
        let mut cars = Vec::new();
        for number in 0..30 {
            cars.push(Driver::at(place(0.0003 * f64::from(number))).by_hand().start(&city.network()).await?);
        }
        let rings = Cell::new(0);
        let answer = async |car: &Driver| -> Result<(), Error> {
            loop {
                let ask = car.next_ask().await?;
                rings.set(rings.get() + 1);
                sleep(Duration::from_secs(4)).await;
                ask.accept().await?;
            }
        };
        let desk = start_desk(&city).await?;
        let fetch = async |room: u32| get_car(&desk, &room.to_string(), trip()).await;
        tokio::select! {
            biased;
            rides = try_join_all((0..20).map(&fetch)) => drop(rides?),
            failed = try_join_all(cars.iter().map(&answer)) => drop(failed?),
        }
        // Each order rings two equal cars together.
        assert!(rings.get() <= 2 * 20, "{} rings", rings.get());
        Ok(())
    });
}

#[test]
fn a_driver_who_has_cancelled_stays_free_of_the_order() {
    alone_in_a_city(async |city| {
        let car = start_car(&city).await?;
        let placed = order(&start_desk(&city).await?, "a").await?;
        placed.agreed().await?;
        car.next_job().await?.cancel().await?;
        assert!(timeout(minutes(61), car.next_job()).await.is_err());
        assert_eq!(placed.status().await?.state, OrderState::Failed);
        Ok(())
    });
}

#[test]
fn a_party_of_six_without_a_class_gets_the_van() {
    alone_in_a_city(async |city| {
        let van = Driver::at(place(0.0)).set("driver.class", "large").set("driver.seats", 7);
        let _van = van.start(&city.network()).await?;
        get_car(&start_desk(&city).await?, "a", trip().seats(6)).await?;
        assert!(city.elapsed() < minutes(1));
        Ok(())
    });
}

#[test]
fn a_car_with_unusual_prices_starts_only_once_they_are_confirmed() {
    alone_in_a_city(async |city| {
        let car = || Driver::at(place(0.0)).set("driver.tariff.per_km", "0.02");
        let refusal = car().start(&city.network()).await.unwrap_err().to_string();
        assert!(refusal.contains("per_km is 0.02 USD") && refusal.contains("sure=true"), "{refusal}");
        car().set("driver.tariff.sure", true).start(&city.network()).await?;
        Ok(())
    });
}

#[test]
fn a_ride_without_a_destination_is_billed_by_the_way_that_the_car_took() {
    alone_in_a_city(async |city| {
        let prices = [("base", "0.00"), ("per_km", "1.00"), ("per_min", "0.00"), ("minimum", "1.00")];
        let mut car = Driver::at(place(0.0));
        for (name, price) in prices {
            car = car.set(&format!("driver.tariff.{name}"), price);
        }
        let car = car.start(&city.network()).await?;
        let ride = get_car(&start_desk(&city).await?, "a", Trip::metered(place(0.0))).await?;
        let job = car.next_job().await?;
        board(&job, &ride).await?;
        city.drive(&job, place(0.02)).await;
        job.complete().await?;
        let bill = ride.billed().await?;
        assert!((Amount::from_minor(210)?..Amount::from_minor(280)?).contains(&bill.amount), "{bill}");
        Ok(())
    });
}

#[test]
fn an_impossible_position_passes_no_stop() {
    alone_in_a_city(async |city| {
        let car = start_car(&city).await?;
        let ride = get_car(&start_desk(&city).await?, "a", trip().stop_at(place(-0.01))).await?;
        let job = car.next_job().await?;
        board(&job, &ride).await?;
        for north in [0.0, -0.01, 0.0] {
            car.move_to(place(north)).await?;
            sleep(Duration::from_secs(1)).await;
        }
        sleep(minutes(1)).await;
        assert_eq!([job.itinerary().await?.passed, ride.itinerary().await?.passed], [0, 0]);
        Ok(())
    });
}

#[test]
fn a_cancellation_that_overtakes_its_order_holds() {
    alone_in_a_city(async |city| {
        let desk = start_desk(&city).await?;
        assert!(desk.cancel_order("a", Amount::ZERO).await?.is_none());
        city.crash(&desk).await;
        let desk = start_desk(&city).await?;
        assert_eq!(order(&desk, "a").await?.status().await?.state, OrderState::Cancelled);
        assert!(desk.open_rides().await?.is_empty());
        Ok(())
    });
}

#[test]
fn a_repeated_order_may_differ_in_its_deadline_but_not_in_its_terms() {
    alone_in_a_city(async |city| {
        let desk = start_desk(&city).await?;
        let guest = Passenger::default();
        for _ in 0..2 {
            assert!(desk.place_order("a", &guest, trip()).await?.ignored_fields().is_empty());
        }
        let refusal =
            desk.place_order("a", &guest, trip().class(Class::LARGE)).await.unwrap_err().to_string();
        assert!(refusal.contains("other terms (class)"), "{refusal}");
        let later = trip().deadline(std::time::Duration::from_secs(77));
        assert_eq!(desk.place_order("a", &guest, later).await?.ignored_fields(), ["deadline_ms"]);
        Ok(())
    });
}

#[test]
fn an_order_says_what_it_waits_for_until_it_has_a_car() {
    alone_in_a_city(async |city| {
        let car = Driver::at(place(0.0)).by_hand().start(&city.network()).await?;
        let placed = order(&start_desk(&city).await?, "a").await?;
        let ask = car.next_ask().await?;
        assert_eq!(placed.status().await?.waits_for, Some(hailmesh_sdk::WaitsFor::DriverDeciding));
        let _job = ask.accept().await?;
        placed.agreed().await?;
        assert_eq!(placed.status().await?.waits_for, None);
        Ok(())
    });
}
