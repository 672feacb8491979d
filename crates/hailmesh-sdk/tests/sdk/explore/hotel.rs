//! A hotel's desk with planted bugs. Six guests want a car, one every two minutes, and each room is charged its fare.

use std::collections::{BTreeMap, BTreeSet};

use hailmesh_sdk::{OrderReason, prelude::*};
use tokio::time::{Instant, sleep_until};

use super::database::Database;
use super::{assert_found, assert_passes};
use crate::{Outcome, place, trip};

const ROOMS: [u32; 6] = [1, 2, 3, 4, 5, 6];
const ORDER_INTERVAL: Duration = Duration::from_mins(2);

#[derive(Debug, Clone, Copy, PartialEq)]
enum Bug {
    CursorIsStoredFirst,
    KeyIsNewAfterRestart,
    WishIsTickedOffFirst,
    ChargeAndMarkAreTwoTransactions,
    LostCarIsTakenForEnd,
    NoShowIsTakenForEnd,
}

#[derive(Default)]
struct Tables {
    start_count: u32,
    ordered: BTreeSet<u32>,
    cursor: u64,
    given_up: BTreeSet<u32>,
    is_charged: BTreeSet<String>,
    /// The room and the sum of each line on the guests' invoices.
    charges: Vec<(u32, Money)>,
}

#[derive(Clone)]
struct Hotel {
    bug: Option<Bug>,
    db: Database<Tables>,
    guests: OpenCity,
    opened: Instant,
}

impl Hotel {
    fn has(&self, bug: Bug) -> bool {
        self.bug == Some(bug)
    }

    async fn run(self, network: Network) -> Outcome {
        self.db.commit(|db| db.start_count += 1).await;
        let node = Rider::at(place(0.0)).home("desk").start(&network).await?;
        futures::try_join!(self.order_cars(&node), self.follow(&node)).map(drop)
    }

    async fn order_cars(&self, node: &Rider) -> Outcome {
        for room in ROOMS.into_iter().filter(|room| !self.db.read().ordered.contains(room)) {
            sleep_until(self.opened + ORDER_INTERVAL * (room - 1)).await;
            let attempt = if self.has(Bug::KeyIsNewAfterRestart) { self.db.read().start_count } else { 0 };
            if self.has(Bug::WishIsTickedOffFirst) {
                self.db.commit(|db| db.ordered.insert(room)).await;
            }
            node.place_order(&format!("{room}-{attempt}"), &Passenger::default(), trip()).await?;
            self.db.commit(|db| db.ordered.insert(room)).await;
        }
        Ok(())
    }

    async fn follow(&self, node: &Rider) -> Outcome {
        loop {
            let cursor = self.db.read().cursor;
            let page = node.feed(cursor).await?;
            if self.has(Bug::CursorIsStoredFirst) {
                self.db.commit(|db| db.cursor = page.next).await;
            }
            for entry in &page.entries {
                let key = entry.order_key.as_deref().ok_or("a ride without an order")?;
                let room = key[..1].parse()?;
                if let Some(ride) = node.ride(entry.ride).await? {
                    self.send_code(room, entry, &ride).await;
                    // After an outage the node may have missed the boarding, and then it asks before it signs.
                    if let Some(sum) =
                        entry.bill.or(entry.claimed.filter(|_| entry.state == RideState::Completed))
                    {
                        ride.accept_bill(sum.amount).await.ok();
                    }
                }
                self.charge(room, key, entry).await;
            }
            self.db.commit(|db| db.cursor = page.next).await;
        }
    }

    async fn send_code(&self, room: u32, entry: &FeedEntry, ride: &Ride) {
        let is_over = match entry.order_reason {
            _ if entry.order_state == Some(OrderState::Failed) => true,
            Some(OrderReason::DriverCancelled | OrderReason::CarLost) => self.has(Bug::LostCarIsTakenForEnd),
            Some(OrderReason::NoShow) => self.has(Bug::NoShowIsTakenForEnd),
            _ => false,
        };
        if is_over {
            self.db.commit(|db| db.given_up.insert(room)).await;
        }
        if let Some(code) = entry.boarding_code.as_ref().filter(|_| !self.db.read().given_up.contains(&room))
        {
            // The entry may be out of date, and a later one then follows.
            self.guests.give_code(ride, code).await.ok();
        }
    }

    async fn charge(&self, room: u32, key: &str, entry: &FeedEntry) {
        let Some(sum) = entry.signed.filter(|_| !self.db.read().is_charged.contains(key)) else { return };
        let is_split = self.has(Bug::ChargeAndMarkAreTwoTransactions);
        if is_split {
            self.db.commit(|db| db.charges.push((room, sum))).await;
        }
        let finish = |db: &mut Tables| {
            db.charges.extend((!is_split).then_some((room, sum)));
            db.is_charged.insert(key.to_owned());
        };
        self.db.commit(finish).await;
    }
}

fn city() -> City {
    City::grid().drivers(16).riders_per_hour(20.0).minutes(30)
}

async fn a_morning(city: OpenCity, bug: Option<Bug>) -> Outcome {
    let hotel = Hotel { bug, db: Database::default(), guests: city.clone(), opened: Instant::now() };
    let db = hotel.db.clone();
    city.program(move |network| hotel.clone().run(network));
    city.until_end().await;
    let mut charge_counts = BTreeMap::from(ROOMS.map(|room| (room, 0)));
    db.read().charges.iter().for_each(|(room, _)| *charge_counts.entry(*room).or_default() += 1);
    assert!(charge_counts.values().all(|count| *count == 1), "charges by room: {charge_counts:?}");
    Ok(())
}

fn is_found(bug: Bug) {
    assert_found(&city(), "charges by room", async |city| a_morning(city, Some(bug)).await);
}

#[test]
fn the_right_hotel_passes() {
    assert_passes(&city(), async |city| a_morning(city, None).await);
}

#[test]
#[ignore = "slow; run it with --ignored"]
fn a_cursor_that_is_stored_too_early_is_found() {
    is_found(Bug::CursorIsStoredFirst);
}

#[test]
fn a_new_key_after_a_restart_is_found() {
    is_found(Bug::KeyIsNewAfterRestart);
}

#[test]
#[ignore = "slow; run it with --ignored"]
fn a_wish_that_is_ticked_off_before_its_order_is_found() {
    is_found(Bug::WishIsTickedOffFirst);
}

#[test]
#[ignore = "slow; run it with --ignored"]
fn a_charge_in_two_transactions_is_found() {
    is_found(Bug::ChargeAndMarkAreTwoTransactions);
}

#[test]
#[ignore = "slow; run it with --ignored"]
fn a_lost_car_that_is_taken_for_the_end_is_found() {
    is_found(Bug::LostCarIsTakenForEnd);
}

#[test]
#[ignore = "slow; run it with --ignored"]
fn a_no_show_during_an_outage_that_is_taken_for_the_end_is_found() {
    is_found(Bug::NoShowIsTakenForEnd);
}
