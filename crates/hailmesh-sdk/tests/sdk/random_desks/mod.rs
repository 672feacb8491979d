//! A desk's orders among random crashes of the desk and of cars. `HAILMESH_FAULT_SEED` names one seed.

mod comes;
mod true_ending;

use std::collections::BTreeMap;

use hailmesh_sdk::prelude::*;
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;
use tokio::time::{Instant, sleep, timeout_at};

use crate::Outcome;
use crate::placed_orders::{order, start_desk};

const GUESTS: [&str; 3] = ["a", "b", "c"];

/// What the desk's program keeps in its database.
#[derive(Default)]
struct Register {
    after: u64,
    latest: BTreeMap<String, FeedEntry>,
}

impl Register {
    /// Tells each guest each new code, for a while.
    async fn follow(&mut self, city: &OpenCity, desk: &Rider, time: Duration) -> Outcome {
        let until = Instant::now() + time;
        while let Ok(page) = timeout_at(until, desk.feed(self.after)).await {
            for entry in page?.entries {
                self.after += 1;
                assert_eq!(entry.number, self.after);
                assert!(entry.signed.is_none() || entry.state == RideState::Completed, "a fee: {entry:?}");
                if let Some((ride, secret)) = desk.ride(entry.ride).await?.zip(entry.boarding_secret.clone())
                {
                    city.give_code(&ride, secret).await?;
                }
                self.latest.extend(entry.order_state.and(entry.order_key.clone()).map(|key| (key, entry)));
            }
        }
        Ok(())
    }

    fn count(&self, is_counted: impl Fn(OrderState) -> bool) -> usize {
        self.latest.values().filter(|entry| entry.order_state.is_some_and(&is_counted)).count()
    }
}

/// From 0.1 s to 7 min, with each scale as likely as another.
fn any_time(rng: &mut ChaCha8Rng) -> Duration {
    Duration::from_millis(rng.random_range(100..200) << rng.random_range(0..12))
}

fn run(seed: u64) {
    let town =
        City::grid().drivers(14).riders_per_hour(10.0).churn_per_min(0.03).seed(seed).demand_seed(seed);
    let report = OpenCity::run(&town, async |city| {
        let mut rng = ChaCha8Rng::seed_from_u64(seed);
        let mut register = Register::default();
        let mut desk = start_desk(&city).await?;
        for round in 1..=6 {
            for key in GUESTS.into_iter().take(round) {
                order(&desk, key).await?;
            }
            register.follow(&city, &desk, any_time(&mut rng)).await?;
            let struck = register
                .latest
                .get(GUESTS[rng.random_range(0..3)])
                .filter(|entry| entry.boarding_code.is_some());
            if let Some(entry) = struck.filter(|_| rng.random_bool(0.6)) {
                city.vanish_car(&desk.ride(entry.ride).await?.ok_or("no ride")?).await?;
            } else {
                city.crash(&desk).await;
                sleep(any_time(&mut rng)).await;
                desk = start_desk(&city).await?;
            }
        }
        while register.count(|state| state.is_over() || state == OrderState::InProgress) < GUESTS.len() {
            register.follow(&city, &desk, Duration::from_secs(30)).await?;
        }
        let served = register.count(|state| matches!(state, OrderState::InProgress | OrderState::Completed));
        assert_eq!(served, GUESTS.len(), "{:?}", register.latest);
        assert!(
            desk.open_rides().await?.len() <= register.count(|state| state == OrderState::InProgress),
            "a second car"
        );
        Ok(())
    });
    report.assert_sound();
    report.assert_served();
}

#[test]
fn no_order_ends_without_a_ride() {
    for_each_seed(300, run);
}

/// `HAILMESH_FAULT_SEED` names one seed, or a range such as `0..300`.
fn for_each_seed(full_count: u64, run: fn(u64)) {
    let count = if std::env::var_os("HAILMESH_TEST_ALL").is_some() { full_count } else { 12 };
    let number = |text: &str| text.parse::<u64>().expect("a number");
    let seeds = std::env::var("HAILMESH_FAULT_SEED").map_or(0..count, |text| match text.split_once("..") {
        Some((from, to)) => number(from)..number(to),
        None => number(&text)..number(&text) + 1,
    });
    let failed: Vec<u64> = seeds.filter(|seed| std::panic::catch_unwind(|| run(*seed)).is_err()).collect();
    assert!(failed.is_empty(), "these seeds have failed: {failed:?}");
}
