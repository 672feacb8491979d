//! The check *true ending*: an order ends as its passenger's trip did. The test plays the drivers and the guests, so
//! it knows who sits in which car while the desk and the cars lose their links.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use futures::future::try_join_all;
use hailmesh_sdk::node::NoteCommand;
use hailmesh_sdk::node::PaymentMethod;
use hailmesh_sdk::types::AgreementId;
use hailmesh_sdk::{Exploration, FaultKind, prelude::*};
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;
use tokio::time::{Instant, sleep};

use super::GUESTS;
use crate::placed_orders::{minutes, order};
use crate::{Outcome, place, runs};

const CARS: u32 = 5;
/// News reaches a connected desk within this time: it reads its mail once a minute.
const NEWS_DELAY_MAX: Duration = Duration::from_secs(90);

/// A trip that a guest has really begun.
struct TrueTrip {
    job: Job,
    car: usize,
    agreement: AgreementId,
    /// Since when the desk could know of the trip, through the car or its mail.
    known_since: Option<Instant>,
}

#[derive(Default)]
struct Truth {
    /// The feed's latest entry of each agreement, and the guest, digits and long code that the desk has passed on.
    entries: BTreeMap<AgreementId, FeedEntry>,
    codes: BTreeMap<AgreementId, [String; 3]>,
    cursor: u64,
    trips: BTreeMap<String, TrueTrip>,
    wrong_passengers: BTreeMap<AgreementId, Job>,
    cut_until: BTreeMap<usize, Instant>,
    /// Since when the desk runs and has a peer.
    desk_connected_at: Option<Instant>,
}

struct Hotel {
    city: OpenCity,
    has_mail: bool,
    rng: RefCell<ChaCha8Rng>,
    truth: RefCell<Truth>,
}

impl Hotel {
    fn chance(&self, share: f64) -> bool {
        self.rng.borrow_mut().random_bool(share)
    }

    /// From 5 s to almost 3 h, with each scale as likely as another.
    fn outage(&self) -> Duration {
        let mut rng = self.rng.borrow_mut();
        Duration::from_secs(rng.random_range(5..10) << rng.random_range(0..11))
    }

    async fn work(&self, number: usize, car: &Driver) -> Outcome {
        loop {
            let job = car.next_job().await?;
            tokio::select! {
                biased;
                _ = job.ended() => continue,
                () = self.city.drive(car, place(0.0)) => {}
            }
            let outage = if self.chance(0.3) { self.outage() } else { Duration::ZERO };
            let lose_link = async {
                if !outage.is_zero() {
                    self.truth.borrow_mut().cut_until.insert(number, Instant::now() + outage);
                    sleep(Duration::from_secs(if self.chance(0.5) { 0 } else { 3 })).await;
                    self.city.cut(car);
                    sleep(outage).await;
                    self.city.heal(car);
                }
            };
            futures::join!(lose_link, self.serve(number, &job)).1?;
            car.go_online().await?;
        }
    }

    /// From the door to the payment.
    async fn serve(&self, car: usize, job: &Job) -> Outcome {
        sleep(Duration::from_secs(1)).await;
        let _cancelled = job.arrive().await;
        sleep(Duration::from_secs(10)).await;
        let view = job.view().await?;
        let Some(agreement) = view.agreement.filter(|_| view.state.is_open()) else { return Ok(()) };
        let node = self.city.drivers()[car].node().clone();
        let told = self.truth.borrow().codes.get(&agreement).cloned();
        let waiting = told.filter(|[guest, ..]| !self.truth.borrow().trips.contains_key(guest));
        let Some([guest, digits, long_code]) = waiting else { return Ok(job.cancel().await?) };
        let is_wrong = self.chance(0.2);
        let code = if is_wrong {
            self.truth.borrow_mut().wrong_passengers.insert(agreement, job.clone());
            None
        } else {
            let code = [Some(long_code), Some(digits), None][self.rng.borrow_mut().random_range(0..3)].take();
            let trip = TrueTrip { job: job.clone(), car, agreement, known_since: None };
            self.truth.borrow_mut().trips.insert(guest, trip);
            code
        };
        if job.board(code.unwrap_or_else(|| "000000".to_owned())).await.is_err() {
            job.board_unconfirmed().await?;
        }
        self.city.drive(job, place(0.02)).await;
        let is_running = job.view().await?.state == RideState::InProgress;
        assert!(is_running || is_wrong, "true ending: a ride has ended while its passenger was aboard");
        if is_running {
            job.complete().await?;
        }
        let Ending { signed, claimed, .. } = job.ended().await?;
        if let Some(sum) = signed.or(claimed).filter(|_| !is_wrong) {
            node.execute(NoteCommand::Paid(job.id(), sum.amount, PaymentMethod::Cash)).await?;
        }
        Ok(())
    }

    /// The desk's program.
    async fn run_desk(self: Rc<Self>, network: Network) -> Outcome {
        self.truth.borrow_mut().desk_connected_at = None;
        let desk = Rider::at(place(0.0)).home("desk").start(&network).await?;
        for guest in GUESTS {
            order(&desk, guest).await?;
        }
        loop {
            let cursor = self.truth.borrow().cursor;
            for entry in desk.feed(cursor).await?.entries {
                self.answer(&desk, &entry).await?;
                self.note(entry);
            }
        }
    }

    /// Asks the guest whether it is in the car, and signs what it owes.
    async fn answer(&self, desk: &Rider, entry: &FeedEntry) -> Outcome {
        let Some((agreement, ride)) = entry.agreement.zip(desk.ride(entry.ride).await?) else {
            return Ok(());
        };
        let is_true = self.truth.borrow().trips.values().any(|trip| trip.agreement == agreement);
        if let Some(sum) = entry.bill.or(entry.claimed).filter(|_| is_true) {
            // The entry may be out of date, and a later one then follows.
            ride.accept_bill(sum.amount).await.ok();
        } else if entry.boarding == Some(Boarding::DriversWord) && (!is_true || self.chance(0.5)) {
            ride.answer_boarding(is_true).await.ok();
        }
        Ok(())
    }

    /// Passes a car's codes on to its guest.
    fn note(&self, entry: FeedEntry) {
        let truth = &mut *self.truth.borrow_mut();
        truth.cursor = entry.number;
        let Some((agreement, guest)) = entry.agreement.zip(entry.order_key.clone()) else { return };
        if let Some((digits, long_code)) = entry.boarding_code.clone().zip(entry.boarding_secret.clone())
            && truth.codes.insert(agreement, [guest.clone(), digits, long_code]).is_none()
            && let Some(known_since) = truth.trips.get(&guest).and_then(|trip| trip.known_since)
        {
            let connected_at = truth.desk_connected_at.unwrap_or_else(Instant::now);
            let knowable_at = if self.has_mail { known_since } else { known_since.max(connected_at) };
            assert!(knowable_at.elapsed() < NEWS_DELAY_MAX, "true ending: a second car for guest {guest}");
        }
        truth.entries.insert(agreement, entry);
    }

    /// Notes from when the desk is connected, and from when each trip's car can tell it of that trip. With mail, what it has told stays known.
    async fn watch_links(&self) -> Outcome {
        loop {
            sleep(Duration::from_secs(5)).await;
            let has_peer = match self.city.riders().pop() {
                Some(desk) => !desk.node().peers().await.is_empty(),
                None => false,
            };
            let Truth { trips, cut_until, desk_connected_at, .. } = &mut *self.truth.borrow_mut();
            *desk_connected_at = has_peer.then(|| desk_connected_at.unwrap_or_else(Instant::now));
            for trip in trips.values_mut() {
                let is_connected = cut_until.get(&trip.car).is_none_or(|until| *until < Instant::now());
                let is_posted = |since: &Instant| self.has_mail && since.elapsed() > NEWS_DELAY_MAX;
                let since = trip.known_since.unwrap_or_else(Instant::now);
                trip.known_since = Some(since).filter(|since| is_connected || is_posted(since));
            }
        }
    }

    /// Checks the endings once no order has been open and no link cut for twenty minutes.
    async fn check_when_calm(&self) -> Outcome {
        self.city.until_end().await;
        let desk = self.city.riders().pop().ok_or("the desk is down")?;
        let is_recent = |until: &Instant| until.elapsed() < minutes(20);
        loop {
            let is_calm = desk.open_orders().await?.is_empty();
            sleep(minutes(20)).await;
            if is_calm && !self.truth.borrow().cut_until.values().any(is_recent) {
                return self.check_endings(&desk).await;
            }
        }
    }

    async fn check_endings(&self, desk: &Rider) -> Outcome {
        let Truth { entries, trips, wrong_passengers, .. } = self.truth.take();
        for (agreement, job) in &wrong_passengers {
            let sums = [entries[agreement].claimed, entries[agreement].signed];
            assert_eq!(sums, [None, None], "true ending: a guest who never boarded is asked to pay");
            assert_eq!(job.ended().await?.claimed, None, "true ending: a claim for a wrong passenger");
        }
        for guest in GUESTS {
            let status = order(desk, guest).await?.status().await?;
            let Some(TrueTrip { job, agreement, .. }) = trips.get(guest) else {
                assert_eq!(status.state, OrderState::Failed, "true ending: guest {guest} has had no ride");
                continue;
            };
            let entry = &entries[agreement];
            assert_eq!(
                (status.state, status.ride),
                (OrderState::Completed, entry.ride),
                "true ending: {guest}"
            );
            let signed = job.ended().await?.signed;
            assert!(signed.is_some(), "true ending: the ride of guest {guest} is unsigned");
            assert_eq!([entry.signed, entry.paid], [signed; 2], "true ending: the sums of guest {guest}");
        }
        Ok(())
    }
}

/// The exploration strikes the desk. The cars lose their links by the test's own draws, because it must know when.
fn explore(has_mail: bool, run_count: u32) {
    let town = City::grid().drivers(0).riders_per_hour(0.0).minutes(20 * 60).mail(has_mail);
    let exploration =
        Exploration::of(&town).only([FaultKind::Crash, FaultKind::CutLink]).outage_max(minutes(170));
    exploration.runs(run_count).run(async |city| {
        let mut cars = Vec::new();
        for number in 1..=CARS {
            cars.push(Driver::at(place(0.003 * f64::from(number))).start(&city.network()).await?);
        }
        let rng = ChaCha8Rng::seed_from_u64(city.seed()).into();
        let hotel = Rc::new(Hotel { city: city.clone(), has_mail, rng, truth: RefCell::default() });
        let program = Rc::clone(&hotel);
        city.program(move |network| Rc::clone(&program).run_desk(network));
        let drivers = try_join_all(cars.iter().enumerate().map(|(number, car)| hotel.work(number, car)));
        tokio::select! {
            biased;
            checked = hotel.check_when_calm() => checked,
            failed = drivers => failed.map(drop),
            failed = hotel.watch_links() => failed,
        }
    });
}

#[test]
fn each_order_ends_as_its_passengers_trip_did() {
    explore(true, runs(1, 70));
}

#[test]
fn each_order_ends_as_its_passengers_trip_did_without_mail() {
    explore(false, runs(1, 30));
}
