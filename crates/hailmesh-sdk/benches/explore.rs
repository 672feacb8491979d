//! What the faults of `explore` cost: a hotel's desk among 16 cars for half an hour, with 32 seeds, against the same
//! seeds under `OpenCity::run`, and under `explore` without faults. One run has one thread and never waits, so its time
//! is processor time.

use std::cell::Cell;
use std::error::Error;
use std::rc::Rc;
use std::time::{Duration, Instant};

use hailmesh_sdk::{Exploration, prelude::*};

const SEED_COUNT: u64 = 32;
const RATIO_AIM: f64 = 1.2;

async fn desk(network: Network, cursor: Rc<Cell<u64>>, guests: OpenCity) -> Result<(), Box<dyn Error>> {
    let (door, station) = ("40.018,-73.965".parse()?, "40.030,-73.950".parse()?);
    let node = Rider::at(door).home("desk").start(&network).await?;
    for room in 1..=6 {
        node.place_order(&format!("room-{room}"), &Passenger::default(), Trip::new(door, station)).await?;
    }
    loop {
        let page = node.feed(cursor.get()).await?;
        for entry in page.entries {
            if let Some((ride, code)) = node.ride(entry.ride).await?.zip(entry.boarding_secret) {
                guests.give_code(&ride, code).await.ok();
            }
        }
        cursor.set(page.next);
    }
}

async fn a_morning(city: OpenCity) -> Result<(), Box<dyn Error>> {
    let (cursor, guests) = (Rc::new(Cell::new(0)), city.clone());
    city.program(move |network| desk(network, Rc::clone(&cursor), guests.clone()));
    city.until_end().await;
    Ok(())
}

fn timed<T>(total: &mut Duration, run: impl FnOnce() -> T) -> T {
    let began = Instant::now();
    let result = run();
    *total += began.elapsed();
    result
}

fn main() {
    let [mut plain, mut faultless, mut explored] = [Duration::ZERO; 3];
    let mut fault_count = 0;
    // The three alternate, so that a busy machine slows all.
    for seed in 1..=SEED_COUNT {
        let city = City::grid().drivers(16).riders_per_hour(20.0).minutes(30).seed(seed);
        timed(&mut plain, || OpenCity::run(&city, a_morning).assert_sound());
        timed(&mut faultless, || Exploration::of(&city).runs(1).only([]).run(a_morning));
        fault_count += timed(&mut explored, || Exploration::of(&city).runs(1).run(a_morning)).faults();
    }
    let [faultless, explored] = [faultless, explored].map(|time| time.div_duration_f64(plain));
    println!("run: {plain:.2?}; explore without faults: {faultless:.2} times that");
    println!("explore with {fault_count} faults: {explored:.2} times that (aim: {RATIO_AIM})");
}
