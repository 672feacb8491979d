//! A test whose program keeps the city's clock from moving.

use std::sync::{Mutex, mpsc};
use std::time::Duration;

use hailmesh_sdk::Exploration;
use hailmesh_sim::City;

#[test]
#[cfg_attr(lacks = "time", ignore = "slow; set HAILMESH_TEST_ALL=1")]
#[should_panic(expected = "stood still for a real minute, as it does while a task of `spawn_blocking` runs")]
fn a_lasting_blocking_worker_fails_an_exploration() {
    let queues = Mutex::new(Vec::new());
    Exploration::of(&City::grid().drivers(1).riders_per_hour(0.0)).runs(2).run(async |_| {
        let (queue, jobs) = mpsc::channel::<()>();
        queues.lock().unwrap().push(queue);
        tokio::task::spawn_blocking(move || jobs.recv());
        tokio::time::sleep(Duration::from_secs(1)).await;
        Ok(())
    });
}
