//! Many drivers in one process. Each car has its own keys, marketplace and account, which a [`CarHost`] starts.
//!
//! * `car`: one of them; `handover`: a ride that goes to another.
//! * `record`: the list of cars; `journal`: their documents; `feed` and `events`: what happens to them.
//! * `plates`: what the books need besides; `migration`: the homes that cars had in version 1.
//!
//! A retired car keeps running, offline. Its riders may still pay or correct, and their details are still to be erased.

mod car;
mod events;
mod feed;
mod handover;
mod journal;
mod migration;
mod plates;
mod record;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use futures::StreamExt as _;
use futures::future::{BoxFuture, join_all};
use hailmesh_node::fleet::Entries;
use hailmesh_node::keys::IdentityKey;
use hailmesh_node::market::RideId;
use hailmesh_node::{NodeError, NodeUpdate, Store, Watcher};
use hailmesh_rt::time::{Duration, Instant, sleep, timeout};
use hailmesh_types::{Cell, Message, Private};
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;

pub use self::car::Car;
use self::car::{NOT_STARTED, Stored, stop_car};
use self::events::FleetEvents;
pub use self::events::{FleetEvent, FleetEventPage};
use self::feed::FleetFeed;
pub use self::feed::{FeedCursor, FleetEntry, FleetFeedPage};
pub use self::handover::HandoverOutcome;
use self::journal::{CarStorage, Journal};
pub use self::migration::{NODE_FOLDER, Unmigrated, car_homes, open_fleet_journal};
pub use self::plates::Plates;
use self::record::{CarRecord, Header, check_name};
use crate::account::{Account, FleetRules};
use crate::error::Error;
use crate::orders::add_vehicles;
use crate::storage::Storage;

/// For how long a fix keeps its car on offer, unless the taxi company sets another time. A tracker that reports once
/// a minute may lose one report.
pub const FIX_TTL_DEFAULT: Duration = Duration::from_secs(150);
/// Maximum number of cars, with those that are retired: at one port, and where each needs its own connections or proofs.
pub const CARS_MAX: usize = 20_000;
/// See [`CARS_MAX`].
pub const COSTLY_CARS_MAX: usize = 2_000;
/// Maximum number of cars that start at the same time. They share their commits.
const STARTS_MAX: usize = 64;
/// How soon the fleet repeats a write that has failed.
const RETRY_INTERVAL: Duration = Duration::from_secs(2);
/// How long a document may wait for others to share its commit, unless a caller waits for it.
const DOCUMENT_DELAY: Duration = Duration::from_secs(1);
/// How often the cars that have failed are started again.
const RESTART_INTERVAL: Duration = Duration::from_secs(30);

/// What a car starts from.
#[derive(Debug)]
pub struct CarData<'a> {
    /// The taxi company's name for the car.
    pub name: &'a str,
    /// The car's identity key.
    pub identity: IdentityKey,
    /// The car's documents.
    pub documents: Arc<dyn Storage>,
    /// The car's part of the journal, and whether its keys may have signed more than that holds.
    pub journal: (Store, bool),
}

/// Where the nodes of a fleet's cars run.
pub trait CarHost: Send + Sync {
    /// Starts a car's node, without a position.
    fn start<'a>(&'a self, car: CarData<'a>) -> BoxFuture<'a, Result<Account, String>>;

    /// The maximum number of cars, and what would allow more.
    fn cars_max(&self) -> (usize, &'static str) {
        (COSTLY_CARS_MAX, "use a retired car's name again")
    }

    /// A new car was refused, and its node has ended.
    fn forget(&self, _car: &str) {}
}

/// A running fleet; cloning shares it.
#[derive(Clone)]
pub struct Fleet(Arc<Shared>);

struct Shared {
    host: Arc<dyn CarHost>,
    journal: Arc<Journal>,
    news: Arc<News>,
    cars: Mutex<BTreeMap<Arc<str>, Arc<Car>>>,
    rules: Arc<FleetRules>,
    started: Instant,
    closing: CancellationToken,
}

struct News {
    events: FleetEvents,
    feed: FleetFeed,
    /// The node of a car has ended.
    stopped: Notify,
}

/// Passes what happens to one car on to its fleet.
struct CarWatcher(Arc<str>, Arc<News>);

impl Watcher for CarWatcher {
    fn on_event(&self, update: NodeUpdate, pickup: Option<Private<Cell>>) {
        self.1.events.push(&self.0, update, pickup);
    }

    fn on_change(&self, ride: RideId) {
        self.1.feed.note(&self.0, ride, true);
    }

    fn on_loaded(&self, ride: RideId) {
        self.1.feed.note(&self.0, ride, false);
    }

    fn lacks(&self, ride: RideId) -> bool {
        self.1.feed.lacks(ride)
    }
}

/// A node drops its watcher when it ends.
impl Drop for CarWatcher {
    fn drop(&mut self) {
        self.1.stopped.notify_one();
    }
}

impl Fleet {
    /// Reads the fleet's journal, and starts its cars. One that fails stops no other. `own` is the fleet's own node.
    ///
    /// # Errors
    /// When the journal cannot be used.
    pub async fn start(
        own: &Account,
        (store, unmigrated): (Store, Unmigrated),
        host: Arc<dyn CarHost>,
        rules: FleetRules,
    ) -> Result<Self, Error> {
        let header = match Header::read(&store).await? {
            Some(header) => header,
            None => {
                let header = Header::new(own.node().new_ride_id().await?.to_string());
                header.write(&store).await?;
                header
            }
        };
        let stored = CarRecord::read_all(&store).await?.into_iter();
        let stored = stored.map(|(name, record)| (name, record.map_err(|error| error.to_string())));
        let cars =
            unmigrated.into_iter().map(|(name, why)| (name, Err(why))).chain(stored).map(|(name, record)| {
                let is_unusable = record.as_ref().err().cloned();
                let car =
                    Car::new(&name, record.map_or(Stored::Unusable, Stored::Record), NOT_STARTED.to_owned());
                is_unusable.into_iter().for_each(|why| car.fail(why));
                (Arc::clone(&car.name), car)
            });
        let (cars, journal) = (Mutex::new(cars.collect()), Journal::new(store));
        let feed = FleetFeed::new(Arc::clone(&journal), header.feed_id);
        let news = Arc::new(News { events: FleetEvents::default(), feed, stopped: Notify::new() });
        let fleet = Self(Arc::new(Shared {
            host,
            journal,
            news,
            cars,
            rules: Arc::new(rules),
            started: Instant::now(),
            closing: CancellationToken::new(),
        }));
        fleet.start_failed_cars().await;
        fleet.spawn(|fleet| Arc::clone(&fleet.0.journal).watch());
        fleet.spawn(|fleet| fleet.pass_new_maps(own.clone()));
        fleet.spawn(Self::write_documents);
        fleet.spawn(Self::write_feed);
        fleet.spawn(Self::restart_cars);
        Ok(fleet)
    }

    async fn restart_cars(self) {
        loop {
            if self.cars().iter().all(|car| car.account().is_ok()) {
                self.0.news.stopped.notified().await;
            }
            sleep(RESTART_INTERVAL).await;
            self.start_failed_cars().await;
        }
    }

    async fn pass_new_maps(self, own: Account) {
        let mut watch = own.map().watch();
        loop {
            for account in self.cars().iter().filter_map(|car| car.account().ok()) {
                account.map().open().await;
            }
            watch.changed().await;
        }
    }

    async fn write_documents(self) {
        loop {
            self.0.journal.changed.notified().await;
            sleep(DOCUMENT_DELAY).await;
            while self.0.journal.flush().await.is_err() {
                sleep(RETRY_INTERVAL).await;
            }
        }
    }

    async fn write_feed(self) {
        let feed = &self.0.news.feed;
        loop {
            if feed.catch_up(|car| self.all().get(car)?.account().ok()).await {
                feed.has_work.notified().await;
            } else {
                let _or_earlier = timeout(RETRY_INTERVAL, feed.has_work.notified()).await;
            }
        }
    }

    /// The cars that are or have been in service, by name.
    #[must_use]
    pub fn cars(&self) -> Vec<Arc<Car>> {
        self.all().values().filter(|car| car.has_run.load(Ordering::SeqCst)).cloned().collect()
    }

    /// The account of a car in service.
    ///
    /// # Errors
    /// When there is no such car, or it does not run.
    pub fn account(&self, car: &str) -> Result<Account, Error> {
        self.car(car)?.running_account()
    }

    /// The account of a car that may be retired. Its rides can still be settled.
    ///
    /// # Errors
    /// When the fleet has never had the car, or it does not run.
    pub fn any_account(&self, car: &str) -> Result<Account, Error> {
        self.any_car(car)?.running_account()
    }

    fn any_car(&self, name: &str) -> Result<Arc<Car>, Error> {
        let known = self.all().get(name).filter(|car| car.has_run.load(Ordering::SeqCst)).cloned();
        known.map_or_else(|| self.car(name), Ok)
    }

    /// Whether every tracker has had the time for a fix since the start.
    #[must_use]
    pub fn expects_fixes(&self) -> bool {
        self.0.started.elapsed() >= self.0.rules.fix_ttl
    }

    /// The last entry of each agreed ride that began before another, the newest ride first.
    ///
    /// # Errors
    /// When the journal cannot be read.
    pub async fn rides(&self, before: Option<RideId>, limit: usize) -> Result<Vec<FleetEntry>, Error> {
        self.0.news.feed.entries(Entries::Rides { before, limit }).await
    }

    /// The name of the car that has agreed on a ride.
    ///
    /// # Errors
    /// When the journal cannot be read.
    pub async fn car_of(&self, ride: RideId) -> Result<Option<String>, Error> {
        Ok(self.0.news.feed.entries(Entries::LastOf(ride)).await?.pop().map(|entry| entry.car))
    }

    /// The fleet's journal.
    #[must_use]
    pub fn store(&self) -> &Store {
        &self.0.journal.store
    }

    /// A car in service.
    ///
    /// # Errors
    /// [`Error::NotFound`], or [`Error::BadValue`] for a name that no car can have.
    pub fn car(&self, name: &str) -> Result<Arc<Car>, Error> {
        check_name(name)?;
        let car = self.all().get(name).filter(|car| car.is_in_service()).cloned();
        car.ok_or_else(|| Error::NotFound(Message::plain(format!("the fleet has no car {name} in service"))))
    }

    /// Starts a car unless it runs, and lets `change` set its offer. `change` is told whether the car is new or was
    /// retired. Such a car enters the service only if `change` succeeds, and nothing stays of a new one otherwise.
    ///
    /// # Errors
    /// When the name is not allowed, the fleet is full, the car does not start, or `change` fails.
    pub async fn put_car<E, F>(
        &self,
        name: &str,
        change: impl FnOnce(Account, bool) -> F + Send + 'static,
    ) -> Result<(), E>
    where
        E: From<Error> + Send + 'static,
        F: Future<Output = Result<(), E>> + Send,
    {
        let (fleet, name) = (self.clone(), name.to_owned());
        // In a task, so that a caller who leaves interrupts nothing.
        let changing = hailmesh_rt::spawn(async move {
            loop {
                let car = fleet.car_or_new(&name)?;
                let mut stored = car.stored.lock().await;
                // Another call may have been refused meanwhile.
                if !fleet.all().get(&car.name).is_some_and(|known| Arc::ptr_eq(known, &car)) {
                    continue;
                }
                if let Stored::Nothing = *stored {
                    let added = fleet.add_car(&car, &mut stored, change).await;
                    if added.is_err() {
                        car.free_plate();
                        car.stop().await;
                        fleet.0.host.forget(&car.name);
                        fleet.all().remove(&car.name);
                    }
                    return added;
                }
                let is_new = !car.is_in_service();
                fleet.start_car(&car, &mut stored).await;
                let changed = change(car.running_account()?, is_new).await;
                if changed.is_err() && is_new {
                    car.free_plate();
                }
                changed?;
                fleet.flush().await?;
                if is_new {
                    fleet.set_in_service(&car, &mut stored, true).await?;
                }
                return Ok(());
            }
        });
        changing.await.map_err(|_| Error::Node(NodeError::Stopped))?
    }

    /// Tries a new car out on a journal in memory, and then stores it in one transaction.
    async fn add_car<E, F>(
        &self,
        car: &Car,
        stored: &mut Stored,
        change: impl FnOnce(Account, bool) -> F,
    ) -> Result<(), E>
    where
        E: From<Error>,
        F: Future<Output = Result<(), E>>,
    {
        let identity = IdentityKey::ephemeral().map_err(|error| Error::Storage(error.to_string()))?;
        let mut record = CarRecord::new(&identity, &self.0.news.feed.id);
        let documents = CarStorage::on_trial(&self.0.journal, &car.name);
        let data = CarData {
            name: &car.name,
            identity,
            documents: documents.clone(),
            journal: (Store::memory(), false),
        };
        *car.running.lock() = self.run(car, data).await;
        change(car.running_account()?, true).await?;
        (record.in_service, record.has_run) = (true, true);
        // The car of a simulated fleet has its own journal, and simply goes on.
        if self.0.journal.store.part(&car.name).is_some() {
            car.stop().await;
        }
        self.0.journal.put_car(&car.name, &record, Some(&documents)).await?;
        *stored = Stored::Record(record);
        self.start_car(car, stored).await;
        car.has_run.store(true, Ordering::SeqCst);
        car.in_service.store(true, Ordering::SeqCst);
        Ok(())
    }

    /// Takes a car out of service. Its rides stay in the books.
    ///
    /// # Errors
    /// When the fleet has never had the car, the car does not run, or it has an open ride.
    pub async fn retire_car(&self, name: &str) -> Result<(), Error> {
        let (fleet, car) = (self.clone(), self.any_car(name)?);
        let retiring = hailmesh_rt::spawn(async move {
            let mut stored = car.stored.lock().await;
            car.running_account()?.end_driver_shift().await?;
            fleet.flush().await?;
            fleet.set_in_service(&car, &mut stored, false).await?;
            car.free_plate();
            Ok(())
        });
        retiring.await.map_err(|_| NodeError::Stopped)?
    }

    /// Ends when all that the cars' accounts have stored so far is durable.
    ///
    /// # Errors
    /// Why the journal fails.
    pub async fn flush(&self) -> Result<(), Error> {
        self.0.journal.flush().await
    }

    /// Fails while the fleet's journal takes no writes. The taxi company would not hear of a new ride then.
    ///
    /// # Errors
    /// Why the journal fails.
    pub fn health(&self) -> Result<(), Error> {
        self.0.journal.health()
    }

    /// The entries after a cursor.
    ///
    /// # Errors
    /// When the journal cannot be read.
    pub async fn feed(&self, cursor: FeedCursor<'_>) -> Result<FleetFeedPage, Error> {
        let mut page = self.0.news.feed.page(cursor, &self.feed_id(cursor.car).await?).await?;
        if let Some(car) = cursor.car {
            let entries = page.entries.iter_mut().map(|it| &mut it.entry).collect();
            add_vehicles(self.any_account(car)?.node(), entries).await?;
        }
        Ok(page)
    }

    /// The id of the fleet's feed, or of a car's own.
    async fn feed_id(&self, car: Option<&str>) -> Result<String, Error> {
        if let Some(car) = car.map(|name| self.any_car(name)).transpose()?
            && let Stored::Record(CarRecord { own_feed_id: Some(id), .. }) = &*car.stored.lock().await
        {
            return Ok(id.clone());
        }
        Ok(self.0.news.feed.id.clone())
    }

    /// Waits until [`Fleet::feed`] has news, or the fleet stops.
    ///
    /// # Errors
    /// When the journal cannot be read.
    pub async fn wait_for_feed(&self, cursor: FeedCursor<'_>) -> Result<(), Error> {
        let id = self.feed_id(cursor.car).await?;
        self.0.closing.run_until_cancelled(self.0.news.feed.wait(cursor, &id)).await.unwrap_or(Ok(()))
    }

    /// The events after the one with this id, from 1.
    #[must_use]
    pub fn events(&self, after: u64) -> FleetEventPage {
        self.0.news.events.page(after)
    }

    /// Waits until [`Fleet::events`] has news, or the fleet stops.
    pub async fn wait_for_events(&self, after: u64) {
        self.0.closing.run_until_cancelled(self.0.news.events.wait(after)).await;
    }

    /// The token that ends the fleet's own tasks. Its cars run on.
    #[must_use]
    pub fn closing(&self) -> &CancellationToken {
        &self.0.closing
    }

    /// Stops all cars. The fleet's node still needs the journal, so its owner closes that.
    pub async fn stop(&self) {
        self.0.closing.cancel();
        let cars: Vec<_> = self.all().values().cloned().collect();
        join_all(cars.iter().map(|car| car.stop())).await;
        // The journal has said why it fails.
        let _ = self.flush().await;
    }

    fn all(&self) -> MutexGuard<'_, BTreeMap<Arc<str>, Arc<Car>>> {
        self.0.cars.lock()
    }

    fn spawn<F: Future<Output = ()> + Send + 'static>(&self, task: impl FnOnce(Self) -> F) {
        hailmesh_rt::spawn(self.0.closing.clone().run_until_cancelled_owned(task(self.clone())));
    }

    fn car_or_new(&self, name: &str) -> Result<Arc<Car>, Error> {
        check_name(name)?;
        let (mut cars, (most, remedy)) = (self.all(), self.0.host.cars_max());
        if let Some(car) = cars.get(name) {
            return Ok(Arc::clone(car));
        }
        let refusal = match cars.keys().find(|known| known.eq_ignore_ascii_case(name)) {
            Some(known) => format!("the car's name: {name} differs from {known} only in its capitals"),
            None if cars.len() >= most => {
                format!("this fleet takes {most} cars, with the retired ones: {remedy}")
            }
            None => {
                let car = Car::new(name, Stored::Nothing, NOT_STARTED.to_owned());
                cars.insert(Arc::clone(&car.name), Arc::clone(&car));
                return Ok(car);
            }
        };
        Err(Error::BadValue(Message::plain(refusal)))
    }

    async fn set_in_service(&self, car: &Car, stored: &mut Stored, in_service: bool) -> Result<(), Error> {
        if let Stored::Record(record) = stored {
            let mut changed = record.clone();
            (changed.in_service, changed.has_run) = (in_service, true);
            self.0.journal.put_car(&car.name, &changed, None).await?;
            *record = changed;
        }
        car.in_service.store(in_service, Ordering::SeqCst);
        car.has_run.store(true, Ordering::SeqCst);
        Ok(())
    }

    async fn start_failed_cars(&self) {
        let failed: Vec<_> = self.cars().into_iter().filter(|car| car.account().is_err()).collect();
        let start = |car: Arc<Car>| {
            let fleet = self.clone();
            let starting = hailmesh_rt::spawn(async move {
                fleet.start_car(&car, &mut *car.stored.lock().await).await;
            });
            async { drop(starting.await) }
        };
        futures::stream::iter(failed).for_each_concurrent(STARTS_MAX, start).await;
    }

    /// Starts a stored car unless it runs.
    async fn start_car(&self, car: &Car, stored: &mut Stored) {
        let Stored::Record(record) = stored else { return };
        if car.account().is_ok() || self.0.closing.is_cancelled() {
            return;
        }
        if let Ok(ended) = &*car.running.lock() {
            ended.closing().cancel();
        }
        match self.resume(car, record).await {
            Ok(account) => {
                if let Some(offer) = account.chosen_offer().filter(|_| record.in_service) {
                    // The car's `problem` names another one that has its plate.
                    let _unless_taken = account.claim_plate(&offer);
                }
                *car.running.lock() = Ok(account);
                self.0.news.feed.has_work.notify_one();
            }
            Err(why) => car.fail(why),
        }
    }

    async fn resume(&self, car: &Car, record: &mut CarRecord) -> Result<Account, String> {
        let (journal, feed_id) = (&self.0.journal, &self.0.news.feed.id);
        let part = journal.store.part(&car.name).unwrap_or_else(Store::memory);
        let documents =
            CarStorage::read_from(journal, &car.name, &part).await.map_err(|error| error.to_string())?;
        let is_lost = record.feed_id != *feed_id;
        let data =
            CarData { name: &car.name, identity: record.identity(), documents, journal: (part, is_lost) };
        let account = self.run(car, data).await?;
        if is_lost {
            // The car has its new keys, and takes no ride before its record says so.
            let mut renewed = record.clone();
            (renewed.feed_id, renewed.own_feed_id) = (feed_id.clone(), None);
            if let Err(error) = journal.put_car(&car.name, &renewed, None).await {
                stop_car(&account).await;
                return Err(error.to_string());
            }
            *record = renewed;
        }
        Ok(account)
    }

    async fn run(&self, car: &Car, data: CarData<'_>) -> Result<Account, String> {
        let account = self.0.host.start(data).await?;
        // A car without its feed or its plates would take rides that the taxi company never hears of.
        let prepared = async {
            account.join_fleet(Arc::clone(&car.name), Arc::clone(&self.0.rules)).await?;
            account
                .node()
                .watch(Arc::new(CarWatcher(Arc::clone(&car.name), Arc::clone(&self.0.news))))
                .await?;
            Plates::of(&account)
        };
        if let Err(error) = prepared.await {
            stop_car(&account).await;
            return Err(error.to_string());
        }
        Ok(account)
    }
}

impl std::fmt::Debug for Fleet {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Fleet").finish_non_exhaustive()
    }
}
