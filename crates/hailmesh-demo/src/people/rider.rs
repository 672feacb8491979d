//! A simulated rider: takes one ride after the other. A *guest* is a driver who is not simulated: the visitor, or
//! another program. Thirty automatic cars would leave a guest no ride, so a rider calls each free one by its key.

use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant};

use hailmesh_api::schemas::Money;
use hailmesh_market::{Action, Response, RideId, RideOrder, RideView};
use hailmesh_node::{NodeHandle, SearchItem, SearchRequest};
use hailmesh_types::{Cell, GeoPoint, Resolution};
use hailmesh_wire::{Receipt, RideState};
use parking_lot::Mutex;
use rand::RngExt as _;
use rand::seq::IndexedRandom as _;
use rand_chacha::ChaCha8Rng;
use tokio::sync::Semaphore;
use tokio::time::sleep;

use super::SharedState;
use super::rides::{
    SEARCH_TIMEOUT, STEP_TIMEOUT, pay_within, reach_within, reasons, ride_request, said, write,
};
use crate::scene::GUEST_DRIVER;
use crate::{DemoConfig, Scene};

/// The pause before a rider's first ride, between two rides, and both in compressed time.
const FIRST_PAUSE_MS: Range<u64> = 0..4_000;
const PAUSE_MS: Range<u64> = 5_000..40_000;
const COMPRESSED_PAUSE_MS: Range<u64> = 100..600;
/// The straight length of a trip, that of a trip with a guest, and how far a guest's pickup is.
const TRIP_M: Range<f64> = 400.0..1_200.0;
const GUEST_TRIP_M: Range<f64> = 1_300.0..1_700.0;
const GUEST_PICKUP_M: Range<f64> = 200.0..400.0;
/// A node with the usual speed refuses the demo's time for a ride whose destination's cell is farther away (P6.20).
const GUEST_DROP_CELL_MAX_M: f64 = 1_100.0;
/// How often a rider without a ride looks for a guest's offer.
const GUEST_POLL_INTERVAL: Duration = Duration::from_secs(1);
/// The pause after a call for a guest. A car that has taken the ride withdraws its offer within it (P6.21).
const GUEST_CALL_PAUSE: Duration = Duration::from_secs(6);
/// Maximum number of offers that a rider reads, which is that of a search.
const OFFERS_MAX: usize = 500;
/// How long a rider waits for its car, and for the bill, where the driver may be a person.
const DRIVER_TIMEOUT: Duration = Duration::from_mins(15);

/// What the riders share.
#[derive(Debug)]
pub(super) struct Demand {
    /// Rides that may still begin; a failed ride returns its ticket.
    tickets: Semaphore,
    /// Searches that may run at once. All nodes share one machine, so the number starts at one, and grows whenever
    /// the first driver asked has answered in time. Links with latency pace the searches by themselves.
    searches: Semaphore,
    last_ride_number: AtomicU32,
    /// No rider calls a guest before this time.
    next_guest_call: Mutex<Instant>,
}

impl Demand {
    pub(super) fn new(config: &DemoConfig) -> Self {
        Self {
            tickets: Semaphore::new(config.rides.map_or(Semaphore::MAX_PERMITS, |rides| rides as usize)),
            searches: Semaphore::new(if config.latency_ms.is_some() { config.riders.into() } else { 1 }),
            last_ride_number: AtomicU32::new(0),
            next_guest_call: Mutex::new(Instant::now()),
        }
    }

    /// Whether a rider may call a guest now. The others then wait for the end of its search.
    fn claim_guest_call(&self) -> bool {
        let mut next_call = self.next_guest_call.lock();
        let is_due = *next_call <= Instant::now();
        if is_due {
            *next_call = Instant::now() + SEARCH_TIMEOUT + GUEST_CALL_PAUSE;
        }
        is_due
    }

    fn end_guest_call(&self) {
        *self.next_guest_call.lock() = Instant::now() + GUEST_CALL_PAUSE;
    }
}

pub(super) struct SimulatedRider {
    stage: Arc<SharedState>,
    demand: Arc<Demand>,
    number: usize,
    rng: ChaCha8Rng,
}

impl SimulatedRider {
    pub(super) fn new(stage: Arc<SharedState>, demand: Arc<Demand>, number: usize) -> Self {
        Self { rng: stage.rng(stage.city.drivers.len() + number), stage, demand, number }
    }

    /// Takes rides until the demo ends.
    pub(super) async fn travel(mut self) {
        let demand = Arc::clone(&self.demand);
        let mut pause_ms = FIRST_PAUSE_MS;
        loop {
            let guest = self.rest(std::mem::replace(&mut pause_ms, PAUSE_MS)).await;
            let Ok(ticket) = demand.tickets.acquire().await else { return };
            let order = match &guest {
                Some(guest) => self.order_for_guest(guest).await,
                None => self.order(),
            };
            self.stage.watch.wait(self.number, Some(order.from.0));
            let outcome = self.ride(order).await;
            self.stage.watch.wait(self.number, None);
            match outcome {
                // The ride counts, so its ticket is used up.
                Ok(()) => ticket.forget(),
                Err(why) => self.stage.tell(Scene::Failed { rider: self.number, why }),
            }
        }
    }

    fn node(&self) -> &NodeHandle {
        &self.stage.city.riders[self.number]
    }

    /// Pauses before the next ride. Returns early with the offer of a guest whom this rider is to call.
    async fn rest(&mut self, pause_ms: Range<u64>) -> Option<SearchItem> {
        if self.stage.is_time_compressed() {
            sleep(Duration::from_millis(self.rng.random_range(COMPRESSED_PAUSE_MS))).await;
            return None;
        }
        let until = Instant::now() + Duration::from_millis(self.rng.random_range(pause_ms));
        // The first of several riders rides only with guests, so that a guest need not wait for another ride to end.
        let is_on_call = self.number == 0 && self.stage.city.riders.len() > 1;
        while !self.stage.is_time_compressed() && (is_on_call || Instant::now() < until) {
            sleep(GUEST_POLL_INTERVAL).await;
            if let Some(guest) = self.free_guest().await.filter(|_| self.demand.claim_guest_call()) {
                return Some(guest);
            }
        }
        None
    }

    async fn free_guest(&mut self) -> Option<SearchItem> {
        let search = SearchRequest { limit: OFFERS_MAX, ..SearchRequest::default() };
        let mut offers = self.node().search(search).await.ok()?.items;
        offers.retain(|offer| self.stage.city.driver_number(&offer.author).is_none());
        offers.choose(&mut self.rng).cloned()
    }

    fn order(&mut self) -> RideOrder {
        let streets = &self.stage.city.streets;
        let from = streets.place(&mut self.rng);
        let to = if self.stage.is_time_compressed() {
            streets.place(&mut self.rng)
        } else {
            streets.one_of(&mut self.rng, &streets.around(from, TRIP_M), from)
        };
        let mut order = ride_request(from, to);
        order.allows_next_ride = Some(true);
        order
    }

    /// An order near a guest's car, which no simulated driver may take.
    async fn order_for_guest(&mut self, guest: &SearchItem) -> RideOrder {
        let city = &self.stage.city;
        let car = guest.cell.centre();
        let from = city.streets.one_of(&mut self.rng, &city.streets.around(car, GUEST_PICKUP_M), car);
        let mut destinations = city.streets.around(from, GUEST_TRIP_M);
        let is_in_near_cell = |place: &GeoPoint| {
            Cell::at(*place, Resolution::TOPIC).centre().distance_m(from) <= GUEST_DROP_CELL_MAX_M
        };
        if destinations.iter().any(is_in_near_cell) {
            destinations.retain(is_in_near_cell);
        }
        let mut order = ride_request(from, city.streets.one_of(&mut self.rng, &destinations, from));
        order.first = Some(guest.author);
        order.class = guest.class;
        order.change_car = false;
        order.open = false;
        order.allows_next_ride = Some(true);
        order.excluded_drivers = city.driver_keys().await;
        order
    }

    async fn ride(&self, order: RideOrder) -> Result<(), String> {
        let is_for_guest = order.first.is_some();
        // A guest may take long to decide, and is no load on this machine.
        let search =
            if is_for_guest { None } else { Some(self.demand.searches.acquire().await.map_err(said)?) };
        let answer = self.node().execute(order).await.map_err(said)?;
        let Response::Ride(ride) = answer else { return Err("a request without a ride".to_owned()) };
        let found = self.find_car(ride).await;
        drop(search);
        if is_for_guest {
            self.demand.end_guest_call();
        }
        let outcome = async { self.see_through(found?).await }.await;
        if outcome.is_err() {
            // The next request needs the slot; this fails if the ride has already ended.
            let _ = self.node().execute(Action::Cancel(ride)).await;
        }
        outcome
    }

    /// Waits for the end of a search, and returns the confirmed ride.
    async fn find_car(&self, ride: RideId) -> Result<RideView, String> {
        let has_ended = |view: &RideView| {
            !matches!(view.state, RideState::Requested | RideState::Held | RideState::Committed)
        };
        let view =
            self.node().wait_ride(ride, has_ended, SEARCH_TIMEOUT + STEP_TIMEOUT).await.map_err(said)?;
        let view = view.ok_or("the ride is unknown")?;
        self.demand.searches.add_permits((view.asked == 1).into());
        match view.state {
            RideState::Firm | RideState::EnRoute | RideState::Arrived | RideState::InProgress => Ok(view),
            state => Err(format!("{state}: {}", reasons(&view))),
        }
    }

    async fn see_through(&self, firm: RideView) -> Result<(), String> {
        let node = self.node();
        let number = self.demand.last_ride_number.fetch_add(1, Ordering::Relaxed) + 1;
        let (fare, currency) = firm.fare.ok_or("firm without a fare")?;
        let money = |minor: u64| Money { amount: minor, currency: currency.to_string() };
        self.stage.tell(Scene::Firm {
            ride: number,
            rider: self.number,
            driver: self.driver_of(&firm).unwrap_or(GUEST_DRIVER),
            fare: money(fare.minor()),
            settle: Duration::from_millis(firm.settle_ms.unwrap_or_default()),
            asked: firm.asked,
        });
        if self.is_behind_passenger(&firm).await == Some(true) {
            self.stage.tell(Scene::NextRide(number));
        }
        let wait = if self.stage.config.is_watched { DRIVER_TIMEOUT } else { STEP_TIMEOUT };
        // The car that comes may be a nearer one than the first, with an agreement and a code of its own.
        let has_come = |view: &RideView| matches!(view.state, RideState::Arrived | RideState::InProgress);
        let met = reach_within(node, firm.ride, has_come, wait).await?;
        self.say_code(&met).await;
        self.stage.watch.wait(self.number, None);
        let done = pay_within(node, firm.ride, wait).await?;
        let receipt = node.receipt(firm.ride).await.map_err(said)?.ok_or("completed without a receipt")?;
        let facts = Receipt::decode(&receipt).and_then(|receipt| receipt.verify(&[])).map_err(said)?;
        if !facts.cosigned || Some(facts.agreement) != met.agreement {
            return Err("the receipt does not prove the completed ride".to_owned());
        }
        let total = done.total.map(|total| money(total.minor()));
        self.stage.tell(Scene::Completed { ride: number, total });
        Ok(())
    }

    /// A guest cannot hear the rider, and gets the code in a message.
    async fn say_code(&self, view: &RideView) {
        match (self.driver_of(view), &view.boarding_code) {
            (None, Some(code)) => {
                write(self.node(), view.ride, &format!("My code is {}.", code.expose())).await
            }
            _ => self.stage.meeting.say(view),
        }
    }

    async fn is_behind_passenger(&self, view: &RideView) -> Option<bool> {
        let rides = self.stage.city.drivers[self.driver_of(view)?].rides().await.ok()?;
        Some(rides.iter().any(|other| other.state == RideState::InProgress))
    }

    /// The number of the driver of a ride; none for a guest.
    fn driver_of(&self, view: &RideView) -> Option<usize> {
        self.stage.city.driver_number(view.counterparty.as_ref()?)
    }
}
