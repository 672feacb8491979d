//! A hotel's desk: one node orders for all guests, and charges their rooms. One test runs it on loopback and in a
//! city, and another lets simulated cars fetch the guests, with a crash.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Arc, Mutex};

use futures::future::try_join_all;
use hailmesh_sdk::{Error, OrderReason, prelude::*};
use tokio::task::JoinSet;

type Outcome = Result<(), Box<dyn std::error::Error>>;

/// A guest's wish, and what the room is charged for it.
struct Row {
    trip: Trip,
    charge: Option<Money>,
}

/// The hotel's database, by room.
type Register = Arc<Mutex<BTreeMap<u32, Row>>>;

/// The application. It knows nothing of cities.
struct Desk {
    node: Rider,
    register: Register,
    /// They end when the desk is dropped.
    tasks: JoinSet<Result<(), Error>>,
}

impl Desk {
    /// Starts the node, and repeats each order that is not settled. No guest gets a second car from that.
    async fn start(
        network: &Network,
        home: &Path,
        door: GeoPoint,
        register: &Register,
    ) -> Result<Self, Error> {
        let node = Rider::at(door).home(home).known_customer().start(network).await?;
        let mut desk = Self { node, register: Arc::clone(register), tasks: JoinSet::new() };
        let unsettled = |(room, row): (&u32, &Row)| row.charge.is_none().then_some((*room, row.trip));
        let open: Vec<_> = register.lock().expect("no panic").iter().filter_map(unsettled).collect();
        for (room, trip) in open {
            desk.order(room, trip).await?;
        }
        Ok(desk)
    }

    async fn order(&mut self, room: u32, trip: Trip) -> Result<(), Error> {
        self.register.lock().expect("no panic").insert(room, Row { trip, charge: None });
        let guest = Passenger::new(format!("Room {room}"), "+1 212 555 0100").note("at the main door");
        let order = self.node.place_order(&key(room), &guest, trip).await?;
        self.tasks.spawn(charge_room(order, room, Arc::clone(&self.register)));
        Ok(())
    }

    /// The code to tell a guest whose car has come.
    async fn code_of(&self, room: u32) -> Result<(Ride, String), Box<dyn std::error::Error>> {
        let ride = self.node.placed_order(&key(room)).await?.ok_or("no such order")?.arrived().await?;
        let code = ride.boarding_code().await?;
        Ok((ride, code))
    }

    /// Waits until all rides are over, and returns what each room is charged.
    async fn settle(self) -> Result<Vec<Option<Money>>, Error> {
        self.tasks.join_all().await.into_iter().collect::<Result<(), _>>()?;
        Ok(self.register.lock().expect("no panic").values().map(|row| row.charge).collect())
    }
}

fn key(room: u32) -> String {
    format!("room-{room}")
}

/// Pays a ride, and charges the room with what is signed.
async fn charge_room(order: PlacedOrder, room: u32, register: Register) -> Result<(), Error> {
    let ride = match order.boarded().await {
        Err(Error::OrderEnded(_)) => return Ok(()),
        boarded => boarded?,
    };
    if let Ok(bill) = ride.billed().await {
        ride.accept_bill(bill.amount).await?;
    }
    let charge = ride.ended().await?.signed;
    register.lock().expect("no panic").entry(room).and_modify(|row| row.charge = charge);
    Ok(())
}

fn places() -> Result<(GeoPoint, Trip), Box<dyn std::error::Error>> {
    let door = "40.018,-73.965".parse()?;
    Ok((door, Trip::new(door, "40.030,-73.950".parse()?)))
}

/// Three guests order at once, and each driver finds its own. This passes on any network.
async fn three_guests_at_once(network: &Network, home: &Path) -> Outcome {
    let (door, trip) = places()?;
    let mut desk = Desk::start(network, home, door, &Register::default()).await?;
    let start_car = |_| Driver::at(door).customer(desk.node.customer_key()).start(network);
    let cars = try_join_all((0..3).map(start_car)).await?;
    for room in [11, 12, 13] {
        desk.order(room, trip).await?;
    }

    let mut fares = Vec::new();
    for car in &cars {
        let job = car.next_job().await?;
        job.arrive().await?;
        let guest = job.passenger().await?.ok_or("the driver knows no name")?;
        let (_, code) = desk.code_of(guest.name.trim_start_matches("Room ").parse()?).await?;
        job.board(code).await?;
        job.complete().await?;
        fares.push(job.ended().await?.signed);
        car.go_offline().await?;
    }
    assert!(fares.iter().all(Option::is_some));
    assert_eq!(desk.settle().await?, fares);
    Ok(())
}

/// Simulated cars fetch eight guests. The desk crashes while it orders, and the last guest stays in bed.
pub(crate) fn a_morning_with_a_crash(seed: u64) -> Report {
    let city = City::grid().drivers(40).riders_per_hour(60.0).minutes(10).seed(seed);
    let report = OpenCity::run(&city, async |city| {
        let (door, trip) = places()?;
        let network = city.network();
        let register = Register::default();
        let mut desk = Desk::start(&network, Path::new("desk"), door, &register).await?;
        for room in 1..=8 {
            desk.order(room, trip).await?;
            tokio::time::sleep(Duration::from_millis(700)).await;
        }
        city.crash(&desk.node).await;
        drop(desk);

        let desk = Desk::start(&network, Path::new("desk"), door, &register).await?;
        let board = async |room| -> Outcome {
            let (ride, code) = desk.code_of(room).await?;
            Ok(city.board(&ride, code).await?)
        };
        try_join_all((1..=7).map(&board)).await?;
        let asleep = desk.node.placed_order(&key(8)).await?.ok_or("no such order")?;
        assert_eq!(asleep.ended().await?.reason, Some(OrderReason::NoShow));
        let charges = desk.settle().await?;
        assert!(charges[..7].iter().all(Option::is_some) && charges[7].is_none(), "{charges:?}");
        Ok(())
    });
    report.assert_sound();
    assert_eq!(report.by_rider_rule()["application"].rides, 7);
    report
}

pub(crate) fn main() -> Outcome {
    let home = tempfile::tempdir()?;
    let home = home.path().join("desk");
    tokio::runtime::Runtime::new()?
        .block_on(async { three_guests_at_once(&Network::local().await?, &home).await })?;

    let empty = City::grid().drivers(0).riders_per_hour(0.0).loss(0.0);
    OpenCity::run(&empty, async |city| three_guests_at_once(&city.network(), &home).await).assert_sound();

    println!("{}", a_morning_with_a_crash(1));
    Ok(())
}
