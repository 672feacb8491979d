use std::{cell::RefCell, collections::BTreeMap, error::Error, rc::Rc};

use hailmesh_sdk::prelude::*;

/// The hotel's database, which outlives a crash of the program.
#[derive(Default)]
struct Database {
    cursor: u64,
    charges: BTreeMap<String, Money>,
}

/// The program under test. `guests` stands in for the service that texts each code to a guest.
async fn desk(network: Network, db: Rc<RefCell<Database>>, guests: OpenCity) -> Result<(), Box<dyn Error>> {
    let (door, station) = ("40.018,-73.965".parse()?, "40.030,-73.950".parse()?);
    let node = Rider::at(door).home("desk").start(&network).await?;
    for key in ["room-1", "room-2", "room-3"] {
        node.place_order(key, &Passenger::default(), Trip::new(door, station)).await?;
    }
    loop {
        let cursor = db.borrow().cursor;
        let page = node.feed(cursor).await?;
        for entry in page.entries {
            // An entry may be out of date, so these two calls may be refused.
            if let Some(ride) = node.ride(entry.ride).await? {
                if let Some(code) = entry.boarding_secret {
                    guests.give_code(&ride, code).await.ok();
                }
                // After an outage, the node may ask before it signs for a completed ride.
                if let Some(sum) =
                    entry.bill.or(entry.claimed.filter(|_| entry.state == RideState::Completed))
                {
                    ride.accept_bill(sum.amount).await.ok();
                }
            }
            db.borrow_mut().charges.extend(entry.order_key.zip(entry.signed));
        }
        db.borrow_mut().cursor = page.next;
    }
}

#[test]
fn each_room_is_charged_once() {
    let city = City::grid().drivers(16).riders_per_hour(20.0).minutes(30);
    let coverage = OpenCity::explore(&city, async |city| {
        let db = Rc::new(RefCell::new(Database::default()));
        let (kept, guests) = (Rc::clone(&db), city.clone());
        city.program(move |network| desk(network, Rc::clone(&kept), guests.clone()));
        city.until_end().await;
        assert_eq!(db.borrow().charges.len(), 3);
        Ok(())
    });
    println!("{coverage}");
}
