//! Many drivers in one process. Each car is an ordinary node with an ordinary account, which a [`CarHost`] starts.
//!
//! * `journal`: the list of cars, and the feed of all; `events`: their events; `plates`: what the books need besides.
//!
//! A retired car keeps running, offline. Its riders may still pay or correct, and their details are still to be erased.

mod events;
mod journal;
mod plates;

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use futures::StreamExt as _;
use futures::future::{BoxFuture, join_all};
use hailmesh_node::{NodeError, NodeHandle, Store};
use hailmesh_rt::time::{Duration, sleep};
use hailmesh_types::Message;
use parking_lot::{Mutex, MutexGuard};
use tokio_util::sync::CancellationToken;

use self::events::FleetEvents;
pub use self::events::{FleetEvent, FleetEventPage};
use self::journal::FleetJournal;
pub use self::journal::{FleetEntry, FleetFeedPage};
pub use self::plates::Plates;
use crate::account::Account;
use crate::error::Error;

/// For how long a fix keeps its car on offer, unless the taxi company sets another time.
pub const FIX_TTL_DEFAULT: Duration = Duration::from_secs(30);
/// Maximum number of cars, with those that are retired.
const CARS_MAX: usize = 2_000;
const NAME_BYTES_MAX: usize = 64;
/// Maximum number of cars that start at the same time.
const STARTS_MAX: usize = 16;
/// How often the fleet checks its journal, and repeats a write that has failed.
const CHECK_INTERVAL: Duration = Duration::from_secs(2);
/// How often the cars that have failed are started again.
const RESTART_INTERVAL: Duration = Duration::from_secs(30);

/// Where the nodes of a fleet's cars run.
pub trait CarHost: Send + Sync {
    /// Starts a car's node, without a position. A car that `has_run` must not start without its data.
    fn start<'a>(&'a self, car: &'a str, has_run: bool) -> BoxFuture<'a, Result<Account, String>>;

    /// The names of the cars that have data here.
    fn stored_cars(&self) -> Result<Vec<String>, String>;
}

/// A running fleet; cloning shares it.
#[derive(Clone)]
pub struct Fleet(Arc<Shared>);

struct Shared {
    host: Arc<dyn CarHost>,
    journal: FleetJournal,
    events: FleetEvents,
    cars: Mutex<BTreeMap<String, Arc<Car>>>,
    fix_ttl: Duration,
    closing: CancellationToken,
}

/// A car of a fleet.
#[derive(Debug)]
pub struct Car {
    name: String,
    in_service: AtomicBool,
    /// Whether it has been in service, and so may have rides.
    has_run: AtomicBool,
    /// The car's account, or why the car does not run.
    running: Mutex<Result<Account, String>>,
    /// Held while the car is started, changed or retired.
    changing: tokio::sync::Mutex<()>,
}

impl Car {
    fn new(name: &str, in_service: bool, has_run: bool) -> Arc<Self> {
        Arc::new(Self {
            name: name.to_owned(),
            in_service: in_service.into(),
            has_run: has_run.into(),
            running: Mutex::new(Err("it has not started yet".to_owned())),
            changing: tokio::sync::Mutex::default(),
        })
    }

    /// The taxi company's name for the car.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Whether the car is not retired.
    #[must_use]
    pub fn is_in_service(&self) -> bool {
        self.in_service.load(Ordering::SeqCst)
    }

    /// The car's account.
    ///
    /// # Errors
    /// Why the car does not run.
    pub fn account(&self) -> Result<Account, String> {
        self.running().clone()
    }

    fn running(&self) -> MutexGuard<'_, Result<Account, String>> {
        self.running.lock()
    }

    fn running_account(&self) -> Result<Account, Error> {
        self.account()
            .map_err(|why| NodeError::Store(format!("car {} does not run: {why}", self.name)).into())
    }

    fn fail(&self, why: String) {
        if std::mem::replace(&mut *self.running(), Err(why.clone())).err().as_ref() != Some(&why) {
            tracing::warn!("car {} does not run: {why}", self.name);
        }
    }
}

/// Checks the name of a car, which stands as it is in URLs, in file names and in tables.
fn check_name(name: &str) -> Result<(), Error> {
    let is_plain = name.starts_with(|c: char| c.is_ascii_alphanumeric())
        && name.chars().all(|c| c.is_ascii_alphanumeric() || "-_".contains(c));
    if is_plain && name.len() <= NAME_BYTES_MAX {
        return Ok(());
    }
    let expected = format!("1 to {NAME_BYTES_MAX} letters or digits of ASCII, and - or _ after the first");
    Err(Error::BadValue(Message::plain(format!("the car's name: expected {expected}"))))
}

async fn stop_car(account: &Account) {
    account.node().shutdown().await;
    account.closing().cancel();
}

impl Fleet {
    /// Reads the fleet's journal, and starts its cars. One that fails stops no other. `own_node` is the fleet's own node.
    ///
    /// # Errors
    /// When the journal cannot be used, or the stored cars cannot be listed.
    pub async fn start(
        own_node: &NodeHandle,
        store: Store,
        host: Arc<dyn CarHost>,
        fix_ttl: Duration,
    ) -> Result<Self, Error> {
        let journal = FleetJournal::open(store, own_node.new_ride_id().await?.to_string()).await?;
        // A journal that is older than its cars must not leave their rides out of the books.
        let known = journal.cars().await?;
        for name in host.stored_cars().map_err(Error::Storage)? {
            if !known.contains_key(&name) && check_name(&name).is_ok() {
                journal.set_in_service(&name, true).await?;
            }
        }
        let cars = journal.cars().await?.into_iter().map(|(name, record)| {
            let car = Car::new(&name, record.in_service, record.in_service || record.cursor.number > 0);
            (name, car)
        });
        let (cars, events, closing) = (Mutex::new(cars.collect()), Default::default(), Default::default());
        let fleet = Self(Arc::new(Shared { host, journal, events, cars, fix_ttl, closing }));
        fleet.start_failed_cars().await;
        fleet.spawn(|fleet| async move {
            loop {
                sleep(CHECK_INTERVAL).await;
                fleet.0.journal.check().await;
            }
        });
        fleet.spawn(|fleet| async move {
            loop {
                sleep(RESTART_INTERVAL).await;
                fleet.start_failed_cars().await;
            }
        });
        Ok(fleet)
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
    /// retired. Such a car enters the service only if `change` succeeds.
    ///
    /// # Errors
    /// When the name is not allowed, the fleet is full, the car does not start, or `change` fails.
    pub async fn put_car<T, E, F>(
        &self,
        name: &str,
        change: impl FnOnce(Account, bool) -> F + Send + 'static,
    ) -> Result<T, E>
    where
        T: Send + 'static,
        E: From<Error> + Send + 'static,
        F: Future<Output = Result<T, E>> + Send,
    {
        let (fleet, car) = (self.clone(), self.car_or_new(name)?);
        // In a task, so that a caller who leaves interrupts nothing.
        let changing = hailmesh_rt::spawn(async move {
            let _one_at_a_time = car.changing.lock().await;
            let is_new = !car.is_in_service();
            if is_new {
                // Otherwise a kill would leave a folder that the next start takes for a car in service.
                fleet.0.journal.set_in_service(&car.name, false).await?;
            }
            fleet.start_car(&car).await;
            let changed = change(car.running_account()?, is_new).await?;
            if is_new {
                fleet.set_in_service(&car, true).await?;
            }
            Ok(changed)
        });
        changing.await.map_err(|_| Error::Node(NodeError::Stopped))?
    }

    /// Takes a car out of service. Its rides stay in the books.
    ///
    /// # Errors
    /// When the fleet has never had the car, the car does not run, or it has an open ride.
    pub async fn retire_car(&self, name: &str) -> Result<(), Error> {
        let known = self.all().get(name).filter(|car| car.has_run.load(Ordering::SeqCst)).cloned();
        let (fleet, car) = (self.clone(), known.map_or_else(|| self.car(name), Ok)?);
        let retiring = hailmesh_rt::spawn(async move {
            let _one_at_a_time = car.changing.lock().await;
            let account = car.running_account()?;
            let check_idle = async || {
                let rides = account.node().rides().await?;
                let Some(open) = rides.iter().find(|ride| ride.state.is_open()) else { return Ok(()) };
                let why =
                    format!("car {} has the open ride {}: end or decline it first", car.name, open.ride);
                Err(Error::WrongState(Message::plain(why)))
            };
            check_idle().await?;
            account.end_shift().await?;
            // A rider may have come just before the end of the shift. The car then stays in service, offline.
            check_idle().await?;
            fleet.set_in_service(&car, false).await
        });
        retiring.await.map_err(|_| NodeError::Stopped)?
    }

    /// Fails while the fleet's journal takes no writes. The taxi company would not hear of a new ride then.
    ///
    /// # Errors
    /// Why the journal fails.
    pub fn health(&self) -> Result<(), Error> {
        self.0.journal.health()
    }

    /// Where the fleet's journal is: `sqlite`, `postgres` or `memory`.
    #[must_use]
    pub fn store_kind(&self) -> &'static str {
        self.0.journal.kind()
    }

    /// The entries after one of the feed with this id. Another feed is read from its start, with a gap.
    ///
    /// # Errors
    /// When the journal cannot be read.
    pub async fn feed(&self, after: u64, feed_id: Option<&str>) -> Result<FleetFeedPage, Error> {
        self.0.journal.page(after, feed_id).await
    }

    /// Waits until [`Fleet::feed`] has news, or the fleet stops.
    ///
    /// # Errors
    /// When the journal cannot be read.
    pub async fn wait_for_feed(&self, after: u64, feed_id: Option<&str>) -> Result<(), Error> {
        self.0.closing.run_until_cancelled(self.0.journal.wait(after, feed_id)).await.unwrap_or(Ok(()))
    }

    /// The events after the one with this id, from 1.
    #[must_use]
    pub fn events(&self, after: u64) -> FleetEventPage {
        self.0.events.page(after)
    }

    /// Waits until [`Fleet::events`] has news, or the fleet stops.
    pub async fn wait_for_events(&self, after: u64) {
        self.0.closing.run_until_cancelled(self.0.events.wait(after)).await;
    }

    /// The token that ends the fleet's own tasks. Its cars run on.
    #[must_use]
    pub fn closing(&self) -> &CancellationToken {
        &self.0.closing
    }

    /// Stops all cars, and closes the journal.
    pub async fn stop(&self) {
        self.0.closing.cancel();
        let accounts: Vec<Account> = self.all().values().filter_map(|car| car.account().ok()).collect();
        join_all(accounts.iter().map(stop_car)).await;
        self.0.journal.close().await;
    }

    fn all(&self) -> MutexGuard<'_, BTreeMap<String, Arc<Car>>> {
        self.0.cars.lock()
    }

    fn spawn<F: Future<Output = ()> + Send + 'static>(&self, task: impl FnOnce(Self) -> F) {
        hailmesh_rt::spawn(self.0.closing.clone().run_until_cancelled_owned(task(self.clone())));
    }

    fn car_or_new(&self, name: &str) -> Result<Arc<Car>, Error> {
        check_name(name)?;
        let mut cars = self.all();
        let refusal = match cars.iter().find(|(known, _)| known.eq_ignore_ascii_case(name)) {
            Some((known, car)) if known == name => return Ok(Arc::clone(car)),
            // Some file systems would give both the same folder.
            Some((known, _)) => format!("the car's name: {name} differs from {known} only in its capitals"),
            None if cars.len() >= CARS_MAX => {
                format!(
                    "a fleet takes {CARS_MAX} cars, with the retired ones: use a retired car's name again"
                )
            }
            None => {
                return Ok(Arc::clone(cars.entry(name.to_owned()).or_insert(Car::new(name, false, false))));
            }
        };
        Err(Error::BadValue(Message::plain(refusal)))
    }

    async fn set_in_service(&self, car: &Car, in_service: bool) -> Result<(), Error> {
        self.0.journal.set_in_service(&car.name, in_service).await?;
        car.in_service.store(in_service, Ordering::SeqCst);
        car.has_run.store(true, Ordering::SeqCst);
        Ok(())
    }

    async fn start_failed_cars(&self) {
        let failed: Vec<_> = self.cars().into_iter().filter(|car| car.account().is_err()).collect();
        let start = |car: Arc<Car>| {
            let fleet = self.clone();
            let starting = hailmesh_rt::spawn(async move {
                let _one_at_a_time = car.changing.lock().await;
                fleet.start_car(&car).await;
            });
            async { drop(starting.await) }
        };
        futures::stream::iter(failed).for_each_concurrent(STARTS_MAX, start).await;
    }

    /// Starts a car unless it runs. The caller holds [`Car::changing`].
    async fn start_car(&self, car: &Arc<Car>) {
        if car.account().is_ok() || self.0.closing.is_cancelled() {
            return;
        }
        let account = match self.0.host.start(&car.name, car.has_run.load(Ordering::SeqCst)).await {
            Ok(account) => account,
            Err(why) => return car.fail(why),
        };
        // A car without its feed or its plates would take rides that the taxi company never hears of.
        let prepared = async {
            account.require_fresh_position(self.0.fix_ttl).await?;
            account.orders().await.feed_id().await?;
            Plates::of(&account)
        };
        if let Err(error) = prepared.await {
            stop_car(&account).await;
            return car.fail(error.to_string());
        }
        *car.running() = Ok(account.clone());
        let car = Arc::clone(car);
        self.spawn(|fleet| async move {
            let why = tokio::select! {
                biased;
                () = fleet.0.events.follow(&car.name, account.node()) => "its node has ended".to_owned(),
                why = fleet.follow_feed(&car.name, &account) => why,
            };
            stop_car(&account).await;
            car.fail(why);
        });
    }

    /// Copies a car's feed into the fleet's, through outages of either journal. Returns why the car's data is damaged.
    async fn follow_feed(&self, car: &str, account: &Account) -> String {
        loop {
            let Err(error) = self.copy_feed(car, account).await;
            if let Error::Storage(why) = error {
                return why;
            }
            sleep(CHECK_INTERVAL).await;
        }
    }

    async fn copy_feed(&self, car: &str, account: &Account) -> Result<Infallible, Error> {
        let (orders, copied) = (account.orders().await, self.0.journal.cursor(car).await?);
        let feed_id = orders.feed_id().await?;
        // A journal that was restored has another id, and gives the numbers of its lost entries to new ones.
        let is_restored = feed_id != copied.feed_id;
        let mut after = if is_restored { 0 } else { copied.number };
        loop {
            orders.wait_for_feed(after).await?;
            let mut page = orders.feed(after).await?;
            after = page.next;
            page.entries
                .retain(|it| !is_restored || it.number > copied.number || it.at.as_millis() > copied.at_ms);
            Plates::note(account, &page.entries)?;
            self.0.journal.append(car, &feed_id, page.entries).await?;
        }
    }
}

impl std::fmt::Debug for Fleet {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Fleet").finish_non_exhaustive()
    }
}
