//! What the faults of `explore` cost: a hotel's desk among 16 cars for half an hour, with 32 seeds, against the same
//! seeds under `OpenCity::run`. One run has one thread and never waits, so its time is processor time.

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

fn main() {
    let (mut plain, mut explored, mut fault_count) = (Duration::ZERO, Duration::ZERO, 0);
    // The two alternate, so that a busy machine slows both.
    for seed in 1..=SEED_COUNT {
        let city = City::grid().drivers(16).riders_per_hour(20.0).minutes(30).seed(seed);
        let began = Instant::now();
        OpenCity::run(&city, a_morning).assert_sound();
        plain += began.elapsed();
        let began = Instant::now();
        fault_count += Exploration::of(&city).runs(1).run(a_morning).faults();
        explored += began.elapsed();
    }
    let ratio = explored.div_duration_f64(plain);
    println!(
        "run: {plain:.2?}; explore, with {fault_count} faults: {explored:.2?}; ratio {ratio:.2} (aim: {RATIO_AIM})"
    );
}
