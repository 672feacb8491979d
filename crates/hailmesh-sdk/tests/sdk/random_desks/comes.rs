//! The check *comes*: an order changes from a car that has stopped or has become far too late. Without another car, it
//! keeps that one until its deadline.

use hailmesh_sdk::node::Waypoint;
use hailmesh_sdk::node::{NewRoute, RouteCommand};
use hailmesh_sdk::types::Text;
use hailmesh_sdk::{Exploration, prelude::*};
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;
use tokio::time::{sleep, timeout};

use crate::placed_orders::{minutes, start_desk};
use crate::{Outcome, board, get_car, place, runs};

/// The time after which a car without progress is lost (P7.26), and a margin for a restart of the desk.
const LOST_AFTER: Duration = minutes(10 + 3);

fn point(lat: f64, lon: f64) -> GeoPoint {
    GeoPoint::from_degrees(lat, lon).unwrap()
}

/// From 0.1 s to 7 min, with each scale as likely as another.
fn any_time(rng: &mut ChaCha8Rng) -> Duration {
    Duration::from_millis(rng.random_range(100..200) << rng.random_range(0..12))
}

#[derive(Debug, Clone, Copy, PartialEq)]
enum Trouble {
    StopsEmpty,
    StopsWithPassenger,
    Detour,
}

#[derive(Debug)]
struct Case {
    trouble: Trouble,
    /// How long the car drives before its trouble.
    driven: Duration,
    /// Whether a standing car goes on telling its node where it is, as a phone does.
    repeats_position: bool,
    other_car: Option<GeoPoint>,
    deadline: Duration,
    desk_outage: Option<Duration>,
}

impl Case {
    fn draw(rng: &mut ChaCha8Rng) -> Self {
        let trouble =
            [Trouble::StopsEmpty, Trouble::StopsWithPassenger, Trouble::Detour][rng.random_range(0..3)];
        let other_car = point(rng.random_range(40.005..40.022), rng.random_range(-73.988..-73.96));
        Self {
            trouble,
            driven: Duration::from_secs(rng.random_range(0..90)),
            repeats_position: rng.random_bool(0.5),
            other_car: (trouble == Trouble::Detour || rng.random_bool(0.7)).then_some(other_car),
            deadline: minutes(if rng.random_bool(0.5) { 2 } else { 120 }),
            desk_outage: rng.random_bool(0.3).then(|| any_time(rng).min(minutes(1))),
        }
    }

    async fn play(&self, city: &OpenCity) -> Outcome {
        let [start, drop_off, far] = [point(40.009, -73.975), point(40.009, -73.96), point(40.035, -73.998)];
        let car = Driver::at(start).next_ride().start(&city.network()).await?;
        let passenger = Rider::at(start).allow_next_ride().start(&city.network()).await?;
        let mut on_board = None;
        if self.trouble != Trouble::StopsEmpty {
            let ride = get_car(&passenger, "first", Trip::new(start, drop_off)).await?;
            board(&car.next_job().await?, &ride).await?;
            on_board = Some(ride);
        }
        let mut desk = start_desk(city).await?;
        let trip = Trip::new(place(0.003), place(0.02)).deadline(self.deadline);
        let first = get_car(&desk, "a", trip).await?.view().await?;
        let promised = minutes(5) + 2 * Duration::from(first.eta.ok_or("no time")?);
        timeout(self.driven, city.drive(&car, drop_off)).await.ok();
        let job_count = car.jobs().await?.len();

        let mut other_car = match self.other_car {
            Some(at) => Some(Driver::at(at).start(&city.network()).await?),
            None => None,
        };
        if let Some(ride) = on_board.filter(|_| self.trouble == Trouble::Detour) {
            let route = NewRoute::new(Vec::new(), Some(Waypoint::new(far, Text::default())));
            let total = passenger.node().quote_change(ride.id(), route.clone()).await?.total.amount;
            passenger.node().execute(RouteCommand::Change(ride.id(), route, total)).await?;
            sleep(Duration::from_secs(5)).await;
            let job = car.jobs().await?.pop().ok_or("no job")?;
            job.answer_change(job.itinerary().await?.change.ok_or("no change")?.number, true).await?;
        }
        if let Some(outage) = self.desk_outage {
            city.crash(&desk).await;
            sleep(outage).await;
            desk = start_desk(city).await?;
        }
        if self.trouble == Trouble::Detour {
            timeout(minutes(4), city.drive(&car, far)).await.ok();
        } else {
            self.stand(city, &car, promised + LOST_AFTER).await?;
        }
        if other_car.is_none() && self.deadline > minutes(2) {
            let status = desk.placed_order("a").await?.ok_or("no order")?.status().await?;
            assert_eq!(
                (status.state, status.ride),
                (OrderState::Firm, first.ride),
                "comes: given up for nothing"
            );
            assert!(status.delay.map(Duration::from) > Some(LOST_AFTER), "comes: {:?} late", status.delay);
            other_car = Some(Driver::at(place(0.003)).start(&city.network()).await?);
            self.stand(city, &car, minutes(2)).await?;
        }

        let ending = timeout(Duration::from_secs(1), car.jobs().await?[0].ended()).await;
        let ending = ending.map_err(|_| "comes: the order keeps its car")??;
        assert_eq!([ending.signed, ending.claimed], [None, None], "comes: a fee");
        assert_eq!(car.jobs().await?.len(), job_count, "comes: the lost car is ordered again");
        let state = desk.placed_order("a").await?.ok_or("no order")?.status().await?.state;
        match other_car {
            Some(other_car) if self.trouble == Trouble::Detour || self.deadline > minutes(2) => {
                assert!(!other_car.jobs().await?.is_empty(), "comes: the free car has no job");
            }
            None if self.deadline == minutes(2) => assert_eq!(state, OrderState::Failed),
            _ => {}
        }
        Ok(())
    }

    async fn stand(&self, city: &OpenCity, car: &Driver, time: Duration) -> Outcome {
        let until = city.elapsed() + time;
        let at = point(40.009, -73.975 + 0.00003 * self.driven.as_secs_f64());
        car.move_to(at).await?;
        while city.elapsed() < until {
            sleep(Duration::from_secs(15)).await;
            if self.repeats_position {
                car.move_to(at).await?;
            }
        }
        Ok(())
    }
}

/// The case scripts its one outage, because the check's time limits allow for no other.
#[test]
fn no_order_keeps_a_car_that_does_not_come() {
    let town = City::grid().drivers(0).riders_per_hour(0.0).loss(0.0).minutes(120);
    Exploration::of(&town).only([]).runs(runs(4, 300)).run(async |city| {
        let case = Case::draw(&mut ChaCha8Rng::seed_from_u64(city.seed()));
        println!("seed {}: {case:?}", city.seed());
        case.play(&city).await
    });
}
