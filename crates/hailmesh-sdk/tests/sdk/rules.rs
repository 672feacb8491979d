//! Rules with made-up inputs, and rules that panic or are slow.

use std::assert_matches;
use std::panic::{AssertUnwindSafe, catch_unwind};

use hailmesh_sdk::node::{NodeEvent, UpdateStream};
use hailmesh_sdk::{Error, prelude::*};

use crate::{Outcome, place, trip};

struct Careless;

impl DriverRule for Careless {
    fn takes(&self, request: &Request, _: &Surroundings<'_>) -> bool {
        request.destination.unwrap().lat() > 0.0
    }
}

/// Panics for every large party and every large car, and takes 300 ms for a pair.
struct Fragile;

impl DriverRule for Fragile {
    fn takes(&self, request: &Request, _: &Surroundings<'_>) -> bool {
        assert!(request.seats < 3);
        if request.seats == 2 {
            std::thread::sleep(Duration::from_millis(300));
        }
        true
    }

    fn surge(&self, _: &Surroundings<'_>) -> Option<f64> {
        panic!("no price")
    }
}

impl RiderRule for Fragile {
    fn cost(&self, car: &Car, usual: Duration) -> Option<Duration> {
        assert!(car.seats <= 4);
        Some(usual)
    }
}

async fn problem_about(events: &mut UpdateStream, words: &str) -> Outcome {
    loop {
        if let NodeEvent::Problem(problem) = events.next().await.ok_or("the node has ended")?.event
            && problem.what.contains(words)
        {
            return Ok(());
        }
    }
}

#[test]
fn a_rule_is_tested_with_made_up_inputs() -> Outcome {
    let fare = Money::read("12 USD", None)?;
    let mut market = SampleMarket::around(place(0.0));
    market.riders = vec![place(0.1), place(0.005)];
    market.free_cars = 3;
    market.idle_time = Duration::from_secs(90);
    let around = market.surroundings();
    assert_eq!((around.waiting_riders(), around.free_cars(), around.idle_time()), (1, 3, market.idle_time));
    assert!(around.riders().next().is_some_and(|nearest| nearest.distance_m(place(0.005)) < 600.0));
    assert!(around.drive_to(place(0.02)) > around.drive_to(place(0.01)));

    let request = Request::new(place(0.0), Some(place(0.02)), fare);
    assert!((2_200..3_500).contains(&request.dist_m) && request.ride_time > Duration::ZERO);
    let boxed: Box<dyn DriverRule> = Box::new(Careless);
    assert!(boxed.takes(&request, &around) && DriverRule::name(&boxed) == "Careless");
    assert_eq!(Fragile.cost(&Car::new(Duration::ZERO, fare), Duration::MAX), Some(Duration::MAX));
    Ok(())
}

#[tokio::test]
async fn a_rule_that_panics_refuses_and_a_slow_one_is_reported() -> Outcome {
    let network = Network::local().await?;
    let car = Driver::at(place(0.0)).rule(Fragile).start(&network).await?;
    let _van = Driver::at(place(0.0)).set("driver.seats", 7).start(&network).await?;
    let rider = Rider::at(place(0.0)).rule(Fragile).start(&network).await?;
    let mut of_car = car.events();
    let mut of_rider = rider.events();

    let party = rider.place_order("party", &Passenger::default(), trip().seats(3)).await?;
    problem_about(&mut of_car, "Fragile has panicked in `takes`").await?;
    problem_about(&mut of_rider, "Fragile has panicked in `cost`").await?;
    party.cancel(Amount::ZERO).await?;
    assert_matches!(party.agreed().await, Err(Error::OrderEnded(None)));

    let pair = crate::get_car(&rider, "pair", trip().seats(2)).await?;
    problem_about(&mut of_car, "Fragile has taken over").await?;
    assert_eq!(car.next_job().await?.view().await?.agreement, pair.agreed().await?.agreement);
    Ok(())
}

#[test]
fn an_open_city_finds_the_rule_that_needs_a_destination() {
    // One rider in eight names no destination, and the car is too far for some riders.
    let city = City::grid().drivers(0).riders_per_hour(120.0).minutes(15);
    let report = OpenCity::run(&city, async |city| {
        let car = Driver::at(place(0.01)).rule(Careless).by_hand().start(&city.network()).await?;
        tokio::select! {
            biased;
            () = city.until_end() => Ok(()),
            error = async { loop { car.next_ask().await?.decline().await? } } => error,
        }
    });
    let failure = catch_unwind(AssertUnwindSafe(|| report.assert_sound())).unwrap_err();
    let text = failure.downcast_ref::<String>().unwrap();
    assert!(
        text.starts_with("seed 1: ") && text.contains("driver 1: the rule Careless has panicked"),
        "{text}"
    );

    let simulated = city.drivers(10).driver_rule(1.0, Careless);
    let run = || {
        OpenCity::run(&simulated, async |city| {
            city.until_end().await;
            Ok(())
        })
    };
    assert!(catch_unwind(AssertUnwindSafe(run)).is_err());
}
