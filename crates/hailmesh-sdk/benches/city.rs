//! What an application's own cars cost in a city: an hour with 10 of them among 40 simulated cars, against 50
//! simulated ones. Both runs have one thread and never wait, so their time is processor time.

use std::time::Instant;

use hailmesh_sdk::{Error, prelude::*};

const RATIO_MAX: f64 = 3.0;

async fn serve(city: &OpenCity, job: &Job) -> Result<(), Error> {
    city.drive(job, job.pickup().await?).await;
    job.arrive().await?;
    let passenger = city.passenger(job).await?;
    job.board(passenger.code).await?;
    for place in job.route().await?.into_iter().chain(passenger.direction) {
        city.drive(job, place).await;
    }
    job.complete_with(Completion { dist_m: passenger.direction.map(|_| 3_000), ..Completion::default() })
        .await
}

async fn work(city: OpenCity, car: Driver) -> Result<(), Error> {
    loop {
        let job = car.next_job().await?;
        tokio::select! {
            biased;
            _ = job.ended() => {}
            _ = serve(&city, &job) => {}
        }
    }
}

fn timed(run: impl FnOnce() -> Report) -> (Report, f64) {
    let began = Instant::now();
    (run(), began.elapsed().as_secs_f64())
}

fn main() {
    let city = City::grid().riders_per_hour(150.0).minutes(60);
    let (simulated, simulated_s) = timed(|| city.clone().drivers(50).run());
    let stands = city.scenario().expect("a grid").vehicles.clone();
    let (mixed, mixed_s) = timed(|| {
        OpenCity::run(&city.clone().drivers(40), async |city| {
            for stand in stands.iter().take(10) {
                tokio::spawn(work(city.clone(), Driver::at(stand.point).start(&city.network()).await?));
            }
            city.until_end().await;
            Ok(())
        })
    });
    mixed.assert_sound();
    let ratio = mixed_s / simulated_s;
    println!(
        "{simulated}\n{mixed}\n50 simulated cars: {simulated_s:.2} s; 40 and 10: {mixed_s:.2} s; ratio {ratio:.2}"
    );
    assert!(ratio <= RATIO_MAX, "the ratio is above {RATIO_MAX}");
}
