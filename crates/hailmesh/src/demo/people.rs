//! The simulated drivers and riders of the demo.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use hailmesh_api::schemas::Money;
use hailmesh_market::{
    Action, BillObjection, Completion, Event, Preferences, Response, RideId, RideRequest, RideView,
};
use hailmesh_node::{EventItem, NodeEvent, NodeHandle};
use hailmesh_types::{AgreementId, Class, Features, GeoPoint, Private, Seats, Text};
use hailmesh_wire::{Receipt, RideState};
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;
use tokio::sync::{Notify, Semaphore, SemaphorePermit, mpsc};
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;

use super::city::City;
use super::watch::Watch;
use super::{DemoConfig, News, Scene};

/// How long a rider searches for a driver.
const SEARCH_TIMEOUT: Duration = Duration::from_secs(20);
/// Timeout of a step of a ride.
const STEP_TIMEOUT: Duration = Duration::from_secs(20);
/// Duration of the drive to the pickup, in the compressed time of the demo.
const PICKUP_MS: std::ops::Range<u64> = 200..700;
/// Duration of the ride, likewise.
const RIDE_MS: std::ops::Range<u64> = 300..1_200;
/// Where cars are scarce, a ride lasts until its car has the next one, or so long. Nodes publish offers in real time,
/// one in 11 s (P13.9).
const NEXT_RIDE_TIMEOUT: Duration = Duration::from_secs(12);
/// Pause between two rides of a rider, likewise.
const RIDE_PAUSE_MS: std::ops::Range<u64> = 100..600;
/// Pause between two moves of a driver without a ride.
const MOVE_PAUSE_MS: std::ops::Range<u64> = 3_000..6_000;

/// Where riders and drivers meet: the boarding codes that riders say, by agreement.
#[derive(Debug, Default)]
struct Meeting {
    codes: Mutex<BTreeMap<AgreementId, String>>,
    said: Notify,
}

impl Meeting {
    fn say(&self, agreement: AgreementId, code: String) {
        self.codes.lock().unwrap_or_else(PoisonError::into_inner).insert(agreement, code);
        self.said.notify_waiters();
    }

    async fn hear(&self, agreement: AgreementId) -> String {
        loop {
            let said = self.said.notified();
            tokio::pin!(said);
            said.as_mut().enable();
            let code = self.codes.lock().unwrap_or_else(PoisonError::into_inner).remove(&agreement);
            match code {
                Some(code) => return code,
                None => said.await,
            }
        }
    }
}

/// What all simulated people share.
#[derive(Debug)]
pub(super) struct SharedState {
    city: Arc<City>,
    seed: u64,
    /// Whether drivers take next rides. A city that is only measured has none.
    has_next_rides: bool,
    meeting: Meeting,
    scenes: mpsc::UnboundedSender<News>,
    watch: Arc<Watch>,
    /// Rides that may still begin; a failed ride returns its ticket.
    tickets: Arc<Semaphore>,
    /// Searches that may run at once. All nodes share one machine, so the number starts at one, and grows whenever
    /// the first driver asked has answered in time. Links with latency pace the searches by themselves.
    searches: Semaphore,
    numbers: AtomicU32,
    closing: CancellationToken,
}

impl SharedState {
    pub(super) fn new(
        city: Arc<City>,
        config: &DemoConfig,
        scenes: mpsc::UnboundedSender<News>,
        watch: Arc<Watch>,
        closing: CancellationToken,
    ) -> Self {
        let rides = config.rides.map_or(Semaphore::MAX_PERMITS, |rides| rides as usize);
        Self {
            seed: config.seed,
            has_next_rides: config.is_watched,
            meeting: Meeting::default(),
            scenes,
            watch,
            tickets: Arc::new(Semaphore::new(rides)),
            searches: Semaphore::new(if config.latency_ms.is_some() { city.riders.len() } else { 1 }),
            numbers: AtomicU32::new(0),
            city,
            closing,
        }
    }

    /// Starts all people; they end when the stage is closed.
    pub(super) fn open(self: &Arc<Self>) -> JoinSet<()> {
        let mut people = JoinSet::new();
        let (drivers, riders) = (self.city.drivers.len(), self.city.riders.len());
        for number in 0..drivers {
            let stage = Arc::clone(self);
            people.spawn(async move {
                let closing = stage.closing.clone();
                closing.run_until_cancelled(stage.drive(number)).await;
            });
        }
        for number in 0..riders {
            let stage = Arc::clone(self);
            people.spawn(async move {
                let closing = stage.closing.clone();
                closing.run_until_cancelled(stage.travel(number)).await;
            });
        }
        people
    }

    fn rng(&self, stream: u64) -> ChaCha8Rng {
        let mut rng = ChaCha8Rng::seed_from_u64(self.seed);
        rng.set_stream(stream + 1);
        rng
    }

    fn tell(&self, scene: Scene) {
        // At the end of the demo the receiver is gone.
        let _ = self.scenes.send(News::Scene(scene));
    }

    /// A driver: moves around until a ride becomes firm, and then drives it.
    async fn drive(&self, number: usize) {
        let node = &self.city.drivers[number];
        let mut rng = self.rng(number as u64);
        let mut at = self.city.streets.place(&mut rng);
        let mut events = node.updates(None);
        let mut preferences = Preferences::default();
        preferences.next_ride = Some(self.has_next_rides);
        // This fails only when the node ends.
        let _ = node.execute(Action::Prefer(preferences)).await;
        self.watch.drive(number, at, Duration::ZERO, false);
        loop {
            let next = timeout(Duration::from_millis(rng.random_range(MOVE_PAUSE_MS)), events.next()).await;
            let next = next.map(|next| next.map(|next| next.item));
            let ride = match next {
                Err(_) => {
                    at = self.city.streets.near(&mut rng, at);
                    self.watch.drive(number, at, Duration::from_secs(2), false);
                    // This fails only when the node ends.
                    let _ = node.execute(Action::Move(Private(at))).await;
                    continue;
                }
                Ok(None) => return,
                Ok(Some(item)) => firm_ride(&item),
            };
            let Some(ride) = ride else { continue };
            // A rider may change to a nearer car (P7.24), which is no fault of this driver.
            if let Err(why) = self.drive_ride(number, ride, &mut rng).await
                && !known(node, ride).await.is_ok_and(|view| view.state == RideState::Cancelled)
            {
                tracing::warn!(driver = number, %ride, why, "a driver of the demo gave up");
                let _ = node.execute(Action::Cancel(ride)).await;
            }
            at = self.watch.goal(number).unwrap_or(at);
        }
    }

    async fn drive_ride(&self, driver: usize, ride: RideId, rng: &mut ChaCha8Rng) -> Result<(), String> {
        let node = &self.city.drivers[driver];
        let view = reach(node, ride, |view| view.pickup.is_some()).await?;
        let agreement = view.agreement.ok_or("firm without an agreement")?;
        let pickup = view.pickup.ok_or("the rider has not said where to come")?;
        let way = self.watch.pace(Duration::from_millis(rng.random_range(PICKUP_MS)));
        self.watch.drive(driver, *pickup.expose(), way, true);
        sleep(way).await;
        node.execute(Action::Move(pickup)).await.map_err(said)?;
        node.execute(Action::Arrive(ride)).await.map_err(said)?;
        let code = tokio::select! {
            code = self.meeting.hear(agreement) => code,
            _ = reach(node, ride, |view| view.state.is_over()) => return Err("the rider said no code".to_owned()),
        };
        let mut events = node.updates(None);
        node.execute(Action::Board(ride, code)).await.map_err(said)?;
        reach(node, ride, |view| view.state == RideState::InProgress).await?;
        let drop = known(node, ride).await?.drop;
        let way = self.watch.pace(Duration::from_millis(rng.random_range(RIDE_MS)));
        if let Some(drop) = &drop {
            self.watch.drive(driver, *drop.expose(), way, true);
            // The drive takes seconds, and only from there does the node expect so early a drop-off.
            node.execute(Action::Move(*drop)).await.map_err(said)?;
        }
        let drive = sleep(way);
        if self.has_next_rides && self.city.riders.len() > self.city.drivers.len() {
            let next_ride = async {
                while events.next().await.is_some_and(|next| firm_ride(&next.item).is_none()) {}
                sleep(Duration::from_millis(RIDE_MS.start)).await;
            };
            // Without a next ride, the car becomes free.
            let _ = timeout(NEXT_RIDE_TIMEOUT, next_ride).await;
        }
        drive.await;
        if let Some(drop) = drop {
            self.watch.drive(driver, *drop.expose(), Duration::ZERO, false);
        }
        node.execute(Action::Complete(ride, Completion::default())).await.map_err(said)?;
        reach(node, ride, |view| view.state == RideState::Completed).await?;
        Ok(())
    }

    /// A rider: takes one ride after the other.
    async fn travel(&self, number: usize) {
        let node = &self.city.riders[number];
        let mut rng = self.rng((self.city.drivers.len() + number) as u64);
        loop {
            sleep(Duration::from_millis(rng.random_range(RIDE_PAUSE_MS))).await;
            let Ok(ticket) = Arc::clone(&self.tickets).acquire_owned().await else { return };
            match self.ride(number, node, &mut rng).await {
                // The ride counts, so its ticket is used up.
                Ok(()) => ticket.forget(),
                Err(why) => self.tell(Scene::Failed { rider: number, why }),
            }
        }
    }

    async fn ride(&self, rider: usize, node: &NodeHandle, rng: &mut ChaCha8Rng) -> Result<(), String> {
        let from = self.city.streets.place(rng);
        self.watch.wait(rider, Some(from));
        let request = ride_request(from, self.city.streets.place(rng));
        let search = self.searches.acquire().await.map_err(said)?;
        let answer = node.execute(request).await.map_err(said)?;
        let Response::Ride(ride) = answer else { return Err("a request without a ride".to_owned()) };
        let outcome = self.see_through(rider, node, ride, search).await;
        self.watch.wait(rider, None);
        if outcome.is_err() {
            // The next request needs the slot; this fails if the ride has already ended.
            let _ = node.execute(Action::Cancel(ride)).await;
        }
        outcome
    }

    async fn see_through(
        &self,
        rider: usize,
        node: &NodeHandle,
        ride: RideId,
        search: SemaphorePermit<'_>,
    ) -> Result<(), String> {
        let searching = |view: &RideView| {
            !matches!(view.state, RideState::Requested | RideState::Held | RideState::Committed)
        };
        let view = node.wait_ride(ride, searching, SEARCH_TIMEOUT + STEP_TIMEOUT).await.map_err(said)?;
        let view = view.ok_or("the ride is unknown")?;
        drop(search);
        self.searches.add_permits((view.asked == 1).into());
        let is_on = matches!(
            view.state,
            RideState::Firm | RideState::EnRoute | RideState::Arrived | RideState::InProgress
        );
        if !is_on {
            return Err(format!("{}: {}", view.state, reasons(&view)));
        }
        let number = self.numbers.fetch_add(1, Ordering::Relaxed) + 1;
        let (fare, currency) = view.fare.ok_or("firm without a fare")?;
        let money = |minor: u64| Money { amount: minor, currency: currency.to_string() };
        self.tell(Scene::Firm {
            ride: number,
            rider,
            driver: self.driver_of(&view).await.unwrap_or(usize::MAX),
            fare: money(fare.minor()),
            settle: Duration::from_millis(view.settle_ms.unwrap_or_default()),
            asked: view.asked,
        });
        if self.is_behind_passenger(&view).await == Some(true) {
            let _ = self.scenes.send(News::NextRide(number));
        }
        // The car that comes may be a nearer one than the first, with an agreement and a code of its own.
        let view = reach(node, ride, |view| matches!(view.state, RideState::Arrived | RideState::InProgress))
            .await?;
        let agreement = view.agreement.ok_or("firm without an agreement")?;
        let code = view.boarding_code.ok_or("firm without a boarding code")?;
        self.meeting.say(agreement, code.expose().clone());
        self.watch.wait(rider, None);
        let done = pay(node, ride).await?;
        let receipt = node.receipt(ride).await.map_err(said)?.ok_or("completed without a receipt")?;
        let facts = Receipt::decode(&receipt).and_then(|receipt| receipt.verify(&[])).map_err(said)?;
        if !facts.cosigned || facts.agreement != agreement {
            return Err("the receipt does not prove the completed ride".to_owned());
        }
        self.tell(Scene::Completed { ride: number, total: done.total.map(|total| money(total.minor())) });
        Ok(())
    }

    async fn is_behind_passenger(&self, view: &RideView) -> Option<bool> {
        let rides = self.city.drivers[self.driver_of(view).await?].rides().await.ok()?;
        Some(rides.iter().any(|other| other.state == RideState::InProgress))
    }

    /// The number of the driver of a ride.
    async fn driver_of(&self, view: &RideView) -> Option<usize> {
        let key = view.counterparty?;
        self.city.drivers.iter().position(|node| node.peer_id() == hailmesh_node::peer_id(&key.to_peer_key()))
    }
}

pub(crate) fn ride_request(from: GeoPoint, to: GeoPoint) -> RideRequest {
    RideRequest {
        from: Private(from),
        to: Some(Private(to)),
        max_fare: None,
        class: Class::STANDARD,
        party: Seats::ONE,
        features: Features::NONE,
        first: None,
        patience: hailmesh_types::Duration::from_secs(20),
        pickup_within: None,
        open: true,
        change_car: true,
        name: Text::default(),
        phone: Text::default(),
        note: Text::default(),
    }
}

/// Waits for the bill, and returns the ride once the rider has signed it.
pub(crate) async fn pay(node: &NodeHandle, ride: RideId) -> Result<RideView, String> {
    // In compressed time every longer ride ends too early for the node, so it asks its user.
    let billed = |view: &RideView| view.state == RideState::Completed || view.doubt.is_some();
    let bill = reach(node, ride, billed).await?;
    if let (Some(BillObjection::Early { .. }), Some(total)) = (bill.doubt, bill.total) {
        node.execute(Action::AcceptFare(ride, total)).await.map_err(said)?;
    }
    reach(node, ride, |view| view.state == RideState::Completed).await
}

/// The ride of a driver that has just become firm.
fn firm_ride(item: &EventItem) -> Option<RideId> {
    match item {
        EventItem::Numbered(numbered) => match &numbered.event {
            NodeEvent::Market(Event::Ride { ride, state: RideState::Firm, .. }) => Some(*ride),
            _ => None,
        },
        EventItem::Lagged { .. } => None,
    }
}

pub(crate) async fn known(node: &NodeHandle, ride: RideId) -> Result<RideView, String> {
    node.ride(ride).await.map_err(said)?.ok_or_else(|| "the ride is unknown".to_owned())
}

/// Waits until a ride is in the wanted state.
pub(crate) async fn reach(
    node: &NodeHandle,
    ride: RideId,
    wanted: impl Fn(&RideView) -> bool,
) -> Result<RideView, String> {
    let view = node
        .wait_ride(ride, |view| wanted(view) || view.state.is_over(), STEP_TIMEOUT)
        .await
        .map_err(said)?;
    let view = view.ok_or_else(|| "the ride is unknown".to_owned())?;
    if wanted(&view) { Ok(view) } else { Err(format!("the ride got no further than {}", view.state)) }
}

pub(crate) fn reasons(view: &RideView) -> String {
    let Some(no_match) = &view.no_match else { return "no reason was given".to_owned() };
    let answers: Vec<String> = no_match.answers.iter().map(|(reason, n)| format!("{n} × {reason}")).collect();
    let found = &no_match.explain;
    format!(
        "{} offers heard, {} in range, {} asked, answers: {}",
        found.heard,
        found.in_range,
        no_match.asked,
        if answers.is_empty() { "none".to_owned() } else { answers.join(", ") }
    )
}

pub(crate) fn said(error: impl std::fmt::Display) -> String {
    error.to_string()
}
