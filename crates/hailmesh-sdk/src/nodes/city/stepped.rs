//! An open city whose clock stands still between its owner's calls, for `hailmesh sim serve`.

use std::sync::Arc;
use std::time::Duration;

use hailmesh_account::Account;
use hailmesh_sim::City;
use hailmesh_sim::city::Findings;
use hailmesh_types::{GeoPoint, Timestamp};
use tokio::runtime::{Builder, Runtime};
use tokio::sync::Notify;
use tokio::time::Instant;

use super::{OnNode, OpenCity, World};
use crate::node::RideId;
use crate::node::config::Settings;
use crate::nodes::running::Running;
use crate::nodes::{Driver, Error, Job, Network, Ride};

/// The longest simulated time that one call may take.
const CALL_TIME_MAX: Duration = Duration::from_hours(365 * 24);

/// A city and its runtime, which runs only within [`SteppedCity::run`].
#[derive(Debug)]
pub struct SteppedCity {
    runtime: Runtime,
    city: OpenCity,
    /// Notified when no task has anything to do, before the clock would jump.
    idle: Arc<Notify>,
}

impl SteppedCity {
    /// Opens a city on this thread, which must belong to no other runtime.
    pub fn open(city: &City) -> Result<Self, Error> {
        let run = city.open(false).map_err(Error::invalid)?;
        let idle = Arc::new(Notify::new());
        let parking = Arc::clone(&idle);
        let runtime = Builder::new_current_thread()
            .enable_time()
            .start_paused(true)
            .on_thread_park(move || parking.notify_waiters())
            .build()
            .map_err(Error::invalid)?;
        let city = OpenCity(runtime.block_on(async { World::new(run, None) }));
        Ok(Self { runtime, city, idle })
    }

    /// Runs a call, and then all that follows from it at the same moment. Time passes only while the call waits.
    pub fn run<T>(&self, call: impl AsyncFnOnce(&OpenCity) -> T) -> T {
        let settled = async {
            let result = call(&self.city).await;
            let idle = Arc::clone(&self.idle);
            // Only a task that is woken keeps the runtime from moving its clock.
            let _ = tokio::spawn(async move { idle.notified().await }).await;
            result
        };
        self.runtime.block_on(async {
            let city = self.city.0.run(Instant::now() + CALL_TIME_MAX);
            tokio::select! {
                biased;
                _ = city => unreachable!("every call has a timeout"),
                result = settled => result,
            }
        })
    }

    /// The time of day, and the time since the opening.
    #[must_use]
    pub fn clock(&self) -> (Timestamp, Duration) {
        self.run(async |city| (city.0.with(|state| state.run.now()), city.elapsed()))
    }

    /// What the checks have found so far.
    #[must_use]
    pub fn findings(&self) -> Findings {
        self.run(async |city| city.0.with(|state| state.run.findings()))
    }

    /// Whether a place is near the roads.
    #[must_use]
    pub fn contains(&self, place: GeoPoint) -> bool {
        self.run(async |city| city.0.with(|state| state.run.contains(place)))
    }

    /// Where a car is.
    #[must_use]
    pub fn place(&self, car: &AnyNode) -> GeoPoint {
        self.run(async |city| {
            let (_, id) = city.find(car);
            city.0.with(|state| state.run.place(id))
        })
    }

    /// How long [`OpenCity::drive`] would take, milliseconds.
    #[must_use]
    pub fn drive_ms(&self, car: &AnyNode, to: GeoPoint) -> u64 {
        self.run(async |city| {
            let (_, id) = city.find(car);
            city.0.with(|state| state.run.route(id, to)).iter().map(|(ms, _)| ms).sum()
        })
    }
}

/// A driver's or a rider's node.
#[derive(Debug, Clone)]
pub struct AnyNode(pub(super) Arc<Running>);

impl AnyNode {
    /// The node of a handle.
    #[must_use]
    pub fn of(handle: &impl OnNode) -> Self {
        Self(Arc::clone(handle.node_of().0))
    }

    /// Starts a fleet's car. Its node has no position until its first fix, and each fix puts the car where it says.
    pub async fn start_fleet_car(mut car: crate::Builder<Driver>, network: &Network) -> Result<Self, Error> {
        car.0.forget_position();
        car.0.start(network).await.map(Self)
    }

    /// The node's account, which an API can serve.
    #[must_use]
    pub fn account(&self) -> &Account {
        &self.0.account
    }

    /// The node's settings.
    #[must_use]
    pub fn settings(&self) -> &Settings {
        &self.0.settings
    }

    /// A ride of a rider's node.
    #[must_use]
    pub fn ride(&self, id: RideId) -> Ride {
        Ride { rider: Arc::clone(&self.0), id, is_sure: false }
    }

    /// A job of a driver's node.
    #[must_use]
    pub fn job(&self, id: RideId) -> Job {
        Job { driver: Arc::clone(&self.0), id, is_sure: false }
    }
}
