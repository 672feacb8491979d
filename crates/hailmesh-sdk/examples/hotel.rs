//! A hotel's desk: one node orders for all guests, and charges their rooms. One test runs it on loopback and in a
//! city, and another lets simulated cars fetch the guests while `explore` crashes it.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Arc, Mutex};

use futures::future::try_join_all;
use hailmesh_sdk::{Error, OrderReason, prelude::*};
use tokio::sync::mpsc::{UnboundedSender, unbounded_channel};

type Outcome = Result<(), Box<dyn std::error::Error>>;

/// The hotel's database.
#[derive(Default)]
struct Tables {
    /// The rooms whose guests want a car to the station.
    wishes: Vec<u32>,
    cursor: u64,
    charges: BTreeMap<u32, Money>,
    failures: BTreeMap<u32, OrderReason>,
}

type Register = Arc<Mutex<Tables>>;

/// A text message to a guest.
struct Text {
    room: u32,
    ride: Ride,
    code: String,
}

/// The application. It knows nothing of cities.
struct Desk {
    node: Rider,
    register: Register,
}

impl Desk {
    async fn start(
        network: &Network,
        home: &Path,
        register: Register,
    ) -> Result<Self, Box<dyn std::error::Error>> {
        Ok(Self { node: Rider::at(door()?).home(home).known_customer().start(network).await?, register })
    }

    /// Orders for each wish, and runs until each has ended. After a restart it repeats the orders, and no guest gets a
    /// second car from that.
    async fn run(&self, phones: &UnboundedSender<Text>) -> Outcome {
        let trip = Trip::new(door()?, "40.030,-73.950".parse()?);
        let wishes = self.tables().wishes.clone();
        for room in &wishes {
            let guest = Passenger::new(format!("Room {room}"), "+1 212 555 0100").note("at the main door");
            self.node.place_order(&format!("room-{room}"), &guest, trip).await?;
        }
        loop {
            let cursor = match &*self.tables() {
                Tables { charges, failures, .. } if charges.len() + failures.len() == wishes.len() => {
                    return Ok(());
                }
                Tables { cursor, .. } => *cursor,
            };
            for entry in self.node.feed(cursor).await?.entries {
                self.handle(entry, phones).await?;
            }
        }
    }

    /// Does what may be repeated first, and then stores the result together with the cursor.
    async fn handle(&self, entry: FeedEntry, phones: &UnboundedSender<Text>) -> Outcome {
        let room = entry.order_key.as_deref().unwrap_or_default().trim_start_matches("room-").parse()?;
        if let Some(ride) = self.node.ride(entry.ride).await? {
            if let Some(bill) = entry.bill.or(entry.claimed.filter(|_| entry.state == RideState::Completed)) {
                match ride.accept_bill(bill.amount).await {
                    // The entry is out of date, and a later one follows.
                    Ok(_) | Err(Error::Refused(_)) => {}
                    Err(error) => return Err(error.into()),
                }
            }
            if let Some(code) = entry.boarding_secret {
                phones.send(Text { room, ride, code })?;
            }
        }
        let failure = entry.order_reason.filter(|_| entry.order_state == Some(OrderState::Failed));
        let mut tables = self.tables();
        tables.charges.extend(entry.signed.map(|sum| (room, sum)));
        tables.failures.extend(failure.map(|reason| (room, reason)));
        tables.cursor = entry.number;
        Ok(())
    }

    fn tables(&self) -> std::sync::MutexGuard<'_, Tables> {
        self.register.lock().expect("no panic")
    }
}

fn door() -> Result<GeoPoint, Box<dyn std::error::Error>> {
    Ok("40.018,-73.965".parse()?)
}

fn register_of(rooms: impl IntoIterator<Item = u32>) -> Register {
    Arc::new(Mutex::new(Tables { wishes: rooms.into_iter().collect(), ..Tables::default() }))
}

/// Three guests order at once, and each driver finds its own. This passes on any network.
async fn three_guests_at_once(network: &Network, home: &Path) -> Outcome {
    let desk = Desk::start(network, home, register_of([11, 12, 13])).await?;
    let stand = door()?;
    let start_car = |_| Driver::at(stand).customer(desk.node.customer_key()).start(network);
    let cars = try_join_all((0..3).map(start_car)).await?;
    let (phones, mut texts) = unbounded_channel::<Text>();

    let driving = async {
        let mut codes = BTreeMap::new();
        let mut fares = BTreeMap::new();
        for car in &cars {
            let job = car.next_job().await?;
            job.arrive().await?;
            let guest = job.passenger().await?.ok_or("the driver knows no name")?;
            let room: u32 = guest.name.trim_start_matches("Room ").parse()?;
            while !codes.contains_key(&room) {
                codes.extend(texts.recv().await.map(|text| (text.room, text.code)));
            }
            job.board(&codes[&room]).await?;
            job.complete().await?;
            fares.insert(room, job.ended().await?.signed.ok_or("the fare is not signed")?);
            car.go_offline().await?;
        }
        Ok(fares)
    };
    let ((), fares) = tokio::try_join!(biased; desk.run(&phones), driving)?;
    assert_eq!(desk.tables().charges, fares);
    Ok(())
}

pub(crate) fn morning_city() -> City {
    City::grid().drivers(40).riders_per_hour(60.0).minutes(20)
}

/// Simulated cars fetch eight guests, and the last guest stays in bed.
pub(crate) async fn a_morning(city: OpenCity) -> Outcome {
    let register = register_of(1..=8);
    let (phones, mut texts) = unbounded_channel::<Text>();
    let kept = Arc::clone(&register);
    city.program(move |network| {
        let (register, phones) = (Arc::clone(&kept), phones.clone());
        async move { Desk::start(&network, Path::new("desk"), register).await?.run(&phones).await }
    });
    // The channel closes when the desk has finished.
    while let Some(Text { room, ride, code }) = texts.recv().await {
        if room != 8 {
            // The car may have cancelled since.
            city.give_code(&ride, code).await.ok();
        }
    }
    let Tables { charges, failures, .. } = &*register.lock().expect("no panic");
    assert!(charges.keys().copied().eq(1..=7), "{charges:?}");
    assert_eq!(*failures, [(8, OrderReason::NoShow)].into());
    city.check_report(|report| assert_eq!(report.by_rider_rule()["application"].rides, 7));
    Ok(())
}

pub(crate) fn main() -> Outcome {
    let home = tempfile::tempdir()?;
    let home = home.path().join("desk");
    tokio::runtime::Runtime::new()?
        .block_on(async { three_guests_at_once(&Network::local().await?, &home).await })?;

    let empty = City::grid().drivers(0).riders_per_hour(0.0).loss(0.0);
    OpenCity::run(&empty, async |city| three_guests_at_once(&city.network(), &home).await).assert_sound();

    println!("{}", OpenCity::explore(&morning_city(), a_morning));
    Ok(())
}
