//! What faults do to a program, to its tasks and to its nodes.

use std::assert_matches;
use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::rc::Rc;
use std::sync::Mutex;

use hailmesh_sdk::{Error, Exploration, FaultKind, prelude::*};
use tokio::task::{JoinSet, spawn_local};
use tokio::time::sleep;

use crate::placed_orders::{minutes, order};
use crate::{Outcome, failure_of, place};

pub(super) fn small_city() -> City {
    City::grid().drivers(12).riders_per_hour(0.0).minutes(30)
}

/// Orders a car for each guest, and tells each guest each code.
pub(super) async fn desk(network: Network, city: OpenCity, guests: &[&str]) -> Outcome {
    let node = Rider::at(place(0.0)).home("desk").start(&network).await?;
    for guest in guests {
        order(&node, guest).await?;
    }
    let mut cursor = 0;
    loop {
        for entry in node.feed(cursor).await?.entries {
            if let Some((ride, code)) = node.ride(entry.ride).await?.zip(entry.boarding_secret) {
                city.give_code(&ride, code).await.ok();
            }
            cursor = entry.number;
        }
    }
}

fn start_desk(city: &OpenCity) {
    let guests = city.clone();
    city.program(move |network| desk(network, guests.clone(), &["a", "b"]));
}

#[test]
#[ignore = "slow; run it with --ignored"]
fn by_default_each_kind_strikes_in_32_runs_with_their_own_seeds() {
    let seeds = Mutex::new(BTreeSet::new());
    let coverage = OpenCity::explore(&small_city().seed(100), async |city| {
        seeds.lock().unwrap().insert(city.seed());
        start_desk(&city);
        city.until_end().await;
        Ok(())
    });
    assert_eq!(seeds.into_inner().unwrap(), (100..132).collect());
    for kind in FaultKind::ALL {
        assert!(coverage.count(*kind, Some(RideState::EnRoute)) > 0, "{kind}: {coverage}");
    }
    let table = coverage.to_string();
    let row = table.lines().find(|line| line.starts_with("in_progress")).unwrap();
    let crashes = coverage.count(FaultKind::Crash, Some(RideState::InProgress)).to_string();
    let cells: Vec<_> = row.split_whitespace().collect();
    assert_eq!((cells[1], &cells[4..]), (crashes.as_str(), &["-"; 3][..]), "{table}");
}

#[test]
fn a_kind_that_is_switched_off_never_strikes() {
    let coverage = Exploration::of(&small_city()).runs(8).without(FaultKind::Crash).run(async |city| {
        let (guests, mut is_first) = (city.clone(), true);
        city.program(move |network| {
            assert!(std::mem::take(&mut is_first), "a restart");
            desk(network, guests.clone(), &["a", "b"])
        });
        city.until_end().await;
        Ok(())
    });
    assert!(coverage.faults() > 0);
}

#[test]
#[ignore = "slow; run it with --ignored"]
fn outages_last_from_milliseconds_to_minutes_and_end_with_the_citys_minutes() {
    for (outage_max, longest) in
        [(minutes(12), minutes(5)..minutes(12)), (minutes(1), minutes(1) / 2..minutes(1))]
    {
        let outages = Mutex::new(BTreeSet::new());
        Exploration::of(&small_city()).runs(16).only([FaultKind::Crash]).outage_max(outage_max).run(
            async |city| {
                /// Notes when the program starts, and when it is dropped.
                struct Witness(OpenCity, Rc<RefCell<Vec<Duration>>>);
                impl Drop for Witness {
                    fn drop(&mut self) {
                        self.1.borrow_mut().push(self.0.elapsed());
                    }
                }
                let times = Rc::new(RefCell::new(Vec::new()));
                let (noted, clock) = (Rc::clone(&times), city.clone());
                city.program(move |network| {
                    noted.borrow_mut().push(clock.elapsed());
                    let witness = Witness(clock.clone(), Rc::clone(&noted));
                    async move { desk(network, witness.0.clone(), &["a", "b"]).await.map(|()| drop(witness)) }
                });
                city.until_end().await;
                let times = times.borrow();
                assert!(times[times.len() - 1] <= minutes(30), "{times:?}");
                outages.lock().unwrap().extend(times[1..].chunks(2).map(|pair| pair[1] - pair[0]));
                Ok(())
            },
        );
        let outages = outages.into_inner().unwrap();
        assert!(outages.first() < Some(&Duration::from_millis(10)), "{outages:?}");
        assert!((longest.start..=longest.end).contains(outages.last().unwrap()), "{outages:?}");
    }
}

#[test]
#[ignore = "slow; run it with --ignored"]
fn a_crash_ends_the_tasks_that_the_program_owns_and_spares_the_tests_nodes() {
    let coverage = Exploration::of(&small_city()).runs(6).only([FaultKind::Crash]).run(async |city| {
        let own = Rider::at(place(0.0)).start(&city.network()).await?;
        let (local_token, shared_token) = (Rc::new(()), std::sync::Arc::new(()));
        let (survivors, start_count) = (Rc::new(RefCell::new(Vec::new())), Rc::new(Cell::new(0)));
        let (spawned, starts) = (Rc::clone(&survivors), Rc::clone(&start_count));
        city.program(move |network| {
            assert_eq!([Rc::strong_count(&local_token), std::sync::Arc::strong_count(&shared_token)], [1, 1]);
            starts.set(starts.get() + 1);
            let (local, shared, spawned) = (local_token.clone(), shared_token.clone(), Rc::clone(&spawned));
            async move {
                let mut tasks = JoinSet::new();
                tasks.spawn(async move {
                    std::future::pending::<()>().await;
                    drop(shared)
                });
                spawn_local(async move {
                    std::future::pending::<()>().await;
                    drop(local)
                });
                let node = Rider::at(place(0.0)).home("desk").start(&network).await?;
                let kept = node.clone();
                spawned.borrow_mut().push(tokio::spawn(async move {
                    sleep(minutes(35)).await;
                    (kept.open_rides().await.map(drop), Rider::at(place(0.0)).start(&network).await.map(drop))
                }));
                order(&node, "a").await?.ended().await?;
                std::future::pending::<Result<(), Error>>().await
            }
        });
        city.until_end().await;
        own.open_rides().await?;
        let mut survivors = survivors.take();
        survivors.pop();
        for task in survivors {
            assert_matches!(task.await?, (Err(Error::Node(_)), Err(Error::Invalid(_))));
        }
        Ok(())
    });
    assert!(coverage.faults() > 0);
}

#[test]
fn a_program_that_has_returned_is_not_started_again() {
    Exploration::of(&small_city()).runs(6).run(async |city| {
        let has_returned = Rc::new(Cell::new(false));
        let noted = Rc::clone(&has_returned);
        city.program(move |network| {
            let noted = Rc::clone(&noted);
            async move {
                assert!(!noted.get());
                order(&Rider::at(place(0.0)).home("desk").start(&network).await?, "a")
                    .await?
                    .agreed()
                    .await?;
                noted.set(true);
                Ok::<_, Error>(())
            }
        });
        city.until_end().await;
        assert!(has_returned.get());
        Ok(())
    });
}

#[test]
fn a_programs_error_or_panic_fails_a_plain_run_too() {
    for (panics, expected) in
        [(false, "the program has returned an error: no disk"), (true, "the program has panicked")]
    {
        let message = failure_of(|| {
            let _ = OpenCity::run(&small_city(), async |city| {
                city.program(move |_| async move {
                    if panics { panic!("no disk") } else { Err::<(), _>("no disk") }
                });
                city.until_end().await;
                Ok(())
            });
        });
        assert!(message.contains(expected), "{message}");
    }
}
