//! A taxi company's gateway: a node for each car, and the taxi company's books. One test runs it on loopback and in a city, and
//! another gives it a shift among simulated riders while `explore` crashes it.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Arc, Mutex};

use hailmesh_sdk::{Error, node::BoardingRefusal, prelude::*};
use tokio::sync::mpsc;
use tokio::task::JoinSet;

type Outcome = Result<(), Box<dyn std::error::Error>>;

/// The taxi company's database: the latest entry of each job in the cars' feeds.
type Books = Arc<Mutex<BTreeMap<RideId, FeedEntry>>>;

/// The taxi company takes no ride whose pickup is farther.
const PICKUP_MAX: Duration = Duration::from_secs(480);

/// The application. It knows nothing of cities.
struct Gateway {
    cars: Vec<Driver>,
    /// They end when the gateway is dropped.
    tasks: JoinSet<Result<(), Error>>,
}

impl Gateway {
    /// Starts a node for each stand. Each job goes to the terminal in its car, after a restart again.
    async fn start(
        network: &Network,
        homes: &Path,
        stands: &[GeoPoint],
        books: &Books,
    ) -> Result<(Self, mpsc::UnboundedReceiver<Job>), Error> {
        let (terminals, jobs) = mpsc::unbounded_channel();
        let mut cars = Vec::new();
        let mut tasks = JoinSet::new();
        for (number, stand) in stands.iter().enumerate() {
            let options = Driver::at(*stand).home(homes.join(format!("car-{number}"))).by_hand();
            let car = options.set("driver.vehicle.plate", format!("HM {number}")).start(network).await?;
            tasks.spawn(answer_requests(car.clone()));
            tasks.spawn(send_jobs(car.clone(), terminals.clone()));
            tasks.spawn(keep_books(car.clone(), Arc::clone(books)));
            cars.push(car);
        }
        Ok((Self { cars, tasks }, jobs))
    }

    /// Returns only when a task has failed.
    async fn run(&mut self) -> Outcome {
        let ended = self.tasks.join_next().await.ok_or("the gateway has no car")?;
        Ok(ended??)
    }

    async fn end_shift(&self) -> Result<(), Error> {
        for car in &self.cars {
            car.go_offline().await?;
        }
        Ok(())
    }
}

async fn answer_requests(car: Driver) -> Result<(), Error> {
    loop {
        let ask = car.next_ask().await?;
        if Duration::from(ask.wanted().pickup) <= PICKUP_MAX {
            ask.accept().await?;
        } else {
            ask.decline().await?;
        }
    }
}

async fn send_jobs(car: Driver, terminals: mpsc::UnboundedSender<Job>) -> Result<(), Error> {
    loop {
        let _terminal_is_off = terminals.send(car.next_job().await?);
    }
}

/// The feed also has the jobs that have ended while the gateway was down. To read an entry again does no harm, so the
/// cursor need not be stored.
async fn keep_books(car: Driver, books: Books) -> Result<(), Error> {
    let mut cursor = 0;
    loop {
        let page = car.feed(cursor).await?;
        cursor = page.next;
        books.lock().expect("no panic").extend(page.entries.into_iter().map(|entry| (entry.ride, entry)));
    }
}

/// A customer rides over a toll bridge, and finds no car after the shift. This passes on any network.
async fn a_ride_with_a_toll(network: &Network, homes: &Path) -> Outcome {
    let stand = "40.018,-73.965".parse()?;
    let goal = "40.030,-73.950".parse()?;
    let (gateway, mut jobs) = Gateway::start(network, homes, &[stand], &Books::default()).await?;
    let customer = Rider::at(stand).start(network).await?;
    let trip = Trip::new(stand, goal).seats(2);
    let quote = customer.quote(trip).await?.first().ok_or("no car")?.fare;

    let ride = customer.place_order("airport", &Passenger::default(), trip).await?.agreed().await?;
    let job = jobs.recv().await.ok_or("the gateway has ended")?;
    job.send_message("I am the blue one").await?;
    assert_eq!(ride.received_message(0).await?.text.expose(), "I am the blue one");
    job.arrive().await?;
    ride.arrived().await?;
    job.board(ride.boarding_code().await?).await?;
    job.complete_with(Completion { extra: Some(Amount::from_minor(300)?), ..Completion::default() }).await?;
    let bill = ride.billed().await?;
    assert_eq!(bill.amount.minor(), quote.amount.minor() + 300);
    ride.accept_bill(bill.amount).await?;
    assert_eq!(job.ended().await?.signed, Some(bill));

    gateway.end_shift().await?;
    let too_late = customer
        .place_order("back", &Passenger::default(), Trip::new(goal, stand).deadline(Duration::from_secs(2)))
        .await?;
    assert!(matches!(too_late.agreed().await, Err(Error::OrderEnded(Some(_)))));
    Ok(())
}

/// Plays the person at the wheel, from whichever step the job has reached.
async fn drive(city: OpenCity, job: Job) -> Result<(), Error> {
    if job.view().await?.state == RideState::EnRoute {
        let pickup = job.pickup().await?;
        tokio::select! {
            biased;
            () = city.drive(&job, pickup) => job.arrive().await?,
            ending = job.ended() => return ending.map(drop),
        }
    }
    let mut route = Vec::new();
    let mut dist_m = None;
    let view = job.view().await?;
    if view.total.is_some() {
        return Ok(());
    }
    if view.state == RideState::Arrived {
        let passenger = city.passenger(&job).await?;
        // The driver types the code again when a message is lost.
        while let Err(error) = job.board(&passenger.code).await {
            if !matches!(error, Error::Boarding(BoardingRefusal::RiderUnreachable) | Error::Timeout(_)) {
                return Err(error);
            }
        }
        route.extend(passenger.direction);
    }
    // The places come from the rider's node, which may be out of reach for a while.
    route.extend(loop {
        match job.route().await {
            Err(Error::Timeout(_)) => {}
            places => break places?,
        }
    });
    if job.view().await?.drop.is_none() {
        let pickup = job.pickup().await?;
        dist_m = Some(route.last().map_or(0.0, |end| end.distance_m(pickup)) as u32);
    }
    for place in route {
        city.drive(&job, place).await;
    }
    job.complete_with(Completion { dist_m, ..Completion::default() }).await
}

/// Lets the taxi company's people drive its jobs. A job fails when its rider cancels.
async fn work(city: OpenCity, mut jobs: mpsc::UnboundedReceiver<Job>) -> Outcome {
    let mut drivers = JoinSet::new();
    while let Some(job) = jobs.recv().await {
        drivers.spawn(drive(city.clone(), job));
    }
    Ok(())
}

pub(crate) fn shift_city() -> City {
    City::grid().drivers(10).riders_per_hour(120.0).minutes(20)
}

/// Three cars work among ten simulated ones.
pub(crate) async fn a_shift(city: OpenCity) -> Outcome {
    let books = Books::default();
    let stands = ["40.012,-73.980".parse()?, "40.018,-73.965".parse()?, "40.024,-73.950".parse()?];
    let (kept, people) = (Arc::clone(&books), city.clone());
    city.program(move |network| {
        let (books, people) = (Arc::clone(&kept), people.clone());
        async move {
            let (mut gateway, jobs) = Gateway::start(&network, Path::new("homes"), &stands, &books).await?;
            tokio::try_join!(biased; gateway.run(), work(people, jobs))
        }
    });
    city.until_end().await;
    // The last passengers are still on board.
    tokio::time::sleep(Duration::from_secs(1_200)).await;

    let books = books.lock().expect("no panic");
    assert!(books.values().any(|entry| entry.signed.is_some()), "the taxi company has earned nothing");
    let completed = books.values().filter(|entry| entry.state == RideState::Completed).count();
    city.check_report(move |report| {
        assert_eq!(completed, report.by_rule()["application"].rides, "the books have every ride");
    });
    Ok(())
}

pub(crate) fn main() -> Outcome {
    let homes = tempfile::tempdir()?;
    tokio::runtime::Runtime::new()?
        .block_on(async { a_ride_with_a_toll(&Network::local().await?, homes.path()).await })?;

    let empty = City::grid().drivers(0).riders_per_hour(0.0).loss(0.0);
    OpenCity::run(&empty, async |city| a_ride_with_a_toll(&city.network(), homes.path()).await)
        .assert_sound();

    println!("{}", OpenCity::explore(&shift_city(), a_shift));
    Ok(())
}
