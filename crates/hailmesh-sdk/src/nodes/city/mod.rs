//! A simulated city that the nodes of an application join.
//!
//! * `world`: the nodes' homes, links and clock; `execution`, `panics`: one run of a test; `stepped`: `sim serve`.
//! * `supervisor`, `program`: a user's program over its crashes; `calls`: what its calls tell the `faults`.
//! * `explore`: many runs with drawn faults, and the shrinking of a failure.

mod calls;
mod execution;
mod explore;
mod faults;
mod panics;
mod program;
mod stepped;
mod supervisor;
mod world;

use std::panic::resume_unwind;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use hailmesh_sim::city::ExternalId;
use hailmesh_sim::{City, Report};
use hailmesh_types::{AgreementId, GeoPoint, Role};
use tokio::time::{sleep, sleep_until};

pub(super) use self::calls::CallObserver;
use self::execution::{Abort, Execution};
pub use self::explore::{Coverage, Exploration};
pub use self::faults::FaultKind;
pub(super) use self::program::ProgramStart;
pub use self::stepped::{AnyNode, SteppedCity};
use self::world::State;
pub(super) use self::world::World;
use super::network::Kind;
use super::running::{Running, ended};
use super::{Driver, Error, Job, Network, Ride, Rider};
use crate::node::{RideState, RideView};

/// How much later an explored run may end because of its faults, and how often it looks whether it can.
const RECOVERY_MAX: Duration = Duration::from_mins(45);
const RECOVERY_POLL_INTERVAL: Duration = Duration::from_secs(10);
/// How often a driver calls a passenger who has not answered, and for how long.
const CALL_INTERVAL: Duration = Duration::from_millis(500);
const CALL_TIMEOUT: Duration = Duration::from_mins(10);
/// The shortest sleep. Simulated time moves only when every task has done all that it can.
const MOMENT: Duration = Duration::from_millis(1);

/// A [`City`] whose [`network`](Self::network) your own drivers and riders join, on simulated time.
///
/// ```no_run
#[doc = include_str!("../../../tests/sdk/rustdoc/open_city.rs")]
/// ```
///
/// # What is simulated
///
/// * **Time.** `tokio::time` is the city's clock, and jumps ahead whenever all tasks wait. `std::time` is not. Time also
///   passes while a task waits for a socket or for another thread, except in `spawn_blocking`, so give your program a
///   store in memory.
/// * **Homes.** A home is only a name, under which the city keeps the journal until the test ends. No file is written
///   and no socket opened. The options `store` and `network.*` are ignored. Without a `map`, a node knows the roads as
///   the simulated ones do.
/// * **Links** take 50 to 200 ms and lose one message in a hundred, unless the city says otherwise. Nodes repeat what
///   is lost, except a boarding code.
/// * **Signatures** are stand-ins that prove nothing outside the test, unless the city has
///   [`real_signatures`](City::real_signatures).
/// * **People.** Simulated riders call your cars, and wait ten minutes at most. Of eight, one names no destination, one
///   has a stop, and one orders for four others. Simulated drivers fetch your riders, and claim a no-show after five
///   minutes. Your own people are the test's to play: [`drive`](Self::drive), [`passenger`](Self::passenger) and
///   [`board`](Self::board).
///
/// A run is deterministic for its seed, unless your program adds randomness, for example with a `select!` that is not
/// `biased`, several tasks on one `watch` channel, or the order of a `HashMap`.
#[derive(Debug, Clone)]
pub struct OpenCity(Arc<World>);

/// What a simulated passenger tells the driver.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct SimulatedPassenger {
    /// The code for [`Job::board`].
    pub code: String,
    /// Where to go, if the ride has no destination. Its bill then needs the distance.
    pub direction: Option<GeoPoint>,
}

/// A handle that identifies one of your nodes in a city: a [`Driver`], [`Job`], [`Rider`] or [`Ride`]. It remains valid
/// when the node restarts from its home.
pub trait OnNode: sealed::Handle {}

mod sealed {
    use super::{Arc, Running};

    pub trait Handle {
        fn node_of(&self) -> NodeRef<'_>;
    }

    pub struct NodeRef<'a>(pub(super) &'a Arc<Running>);
}

macro_rules! on_node {
    ($($handle:ident.$field:tt),+) => {$(
        impl OnNode for $handle {}

        impl sealed::Handle for $handle {
            fn node_of(&self) -> sealed::NodeRef<'_> {
                sealed::NodeRef(&self.$field)
            }
        }
    )+};
}
on_node!(Driver.0, Job.driver, Rider.0, Ride.rider, AnyNode.0);

impl OpenCity {
    /// Runs a test in the city, on a runtime of its own, so call it from a plain `#[test]`. The test begins when the
    /// first riders may come, and the city ends with the test. All nodes have a real node's settings, and the city may
    /// have no cars or riders of its own. The report has your nodes under the name `"application"`.
    ///
    /// # Panics
    /// When the test fails or panics, or still waits an hour after the city's [end](Self::until_end): with the seed and
    /// the stories of the rides in question. Also for a setting outside its bounds. A panic in a task that the test has
    /// spawned fails the report's `assert_sound`.
    #[must_use = "call `assert_sound`"]
    #[track_caller]
    pub fn run(
        city: &City,
        test: impl AsyncFnOnce(Self) -> Result<(), Box<dyn std::error::Error>>,
    ) -> Report {
        let run = city.open(true).unwrap_or_else(|error| panic!("{error}"));
        let execution = Execution::of(run, None, test);
        execution.write_replay();
        let Execution { abort, report, report_checks, stories, .. } = execution;
        match abort {
            None => report_checks.into_iter().for_each(|check| check(&report)),
            Some(Abort::Error(error)) => panic!("{error}\n{stories}"),
            Some(Abort::Panic(panic)) => {
                eprintln!("{stories}");
                resume_unwind(panic)
            }
        }
        report
    }

    /// The seed of this run. Draw your test's own random choices from it, so that they can be replayed.
    #[must_use]
    pub fn seed(&self) -> u64 {
        self.0.with(|state| state.run.seed())
    }

    /// Calls `check` with the run's report once the test has returned `Ok`. A panic in it fails the run. This is how an
    /// [explored](Self::explore) test sees its reports, as in `city.check_report(Report::assert_served)`.
    pub fn check_report(&self, check: impl FnOnce(&Report) + Send + 'static) {
        self.0.with(|state| state.report_checks.push(Box::new(check)));
    }

    /// Returns the network on which to start your drivers and riders.
    #[must_use]
    pub fn network(&self) -> Network {
        Network(Kind::City(Arc::clone(&self.0), None))
    }

    /// The simulated time since the test began.
    #[must_use]
    pub fn elapsed(&self) -> Duration {
        self.0.opened.elapsed()
    }

    /// Waits until the city's [`minutes`](City::minutes) are over, and ten more for the last riders. In an
    /// [explored](Self::explore) run that has had a fault, it also waits until your nodes have had no order or ride for
    /// five minutes, but for 45 minutes at most.
    ///
    /// This method is cancel safe.
    pub async fn until_end(&self) {
        let end = Duration::from_millis(self.0.with(|state| state.run.end_ms()));
        sleep_until(self.0.opened + end).await;
        let has_recovered = |State { run, injector, .. }: &mut State| {
            injector.as_ref().is_none_or(|injector| injector.has_recovered(self.elapsed(), run))
        };
        while self.elapsed() < end + RECOVERY_MAX && !self.0.with(has_recovered) {
            sleep(RECOVERY_POLL_INTERVAL).await;
        }
    }

    /// Returns your running drivers, in the order of their first starts. A test therefore needs no access to your
    /// program's handles.
    #[must_use]
    pub fn drivers(&self) -> Vec<Driver> {
        self.running(Role::Driver).into_iter().map(Driver).collect()
    }

    /// Returns your running riders, in the order of their first starts.
    #[must_use]
    pub fn riders(&self) -> Vec<Rider> {
        self.running(Role::Rider).into_iter().map(Rider).collect()
    }

    fn running(&self, role: Role) -> Vec<Arc<Running>> {
        self.0.with(|state| {
            state.nodes.iter().filter(|node| node.role == role).filter_map(|node| node.running()).collect()
        })
    }

    /// The number of a node among the application's, and its id in the run.
    #[track_caller]
    fn find(&self, node: &impl OnNode) -> (usize, ExternalId) {
        let wanted = Arc::as_ptr(node.node_of().0);
        let found = self.0.with(|state| {
            let number = state
                .nodes
                .iter()
                .position(|node| node.starts.iter().any(|start| start.as_ptr() == wanted))?;
            Some((number, state.nodes[number].id))
        });
        found.expect("the node was started on this city's network")
    }

    /// Drives a car along the roads, and returns when it is there. Its node gets a position about every 15 s. The car
    /// drives on while the node is down. It has no odometer: for a bill by the meter, take [`GeoPoint::distance_m`].
    ///
    /// If the future is dropped, the car stops where it is.
    pub async fn drive(&self, car: &impl OnNode, to: GeoPoint) {
        let (number, id) = self.find(car);
        for (ms, place) in self.0.with(|state| state.run.route(id, to)) {
            sleep(Duration::from_millis(ms)).await;
            let running = self.0.with(|state| {
                state.run.move_car(id, place);
                state.nodes[number].running()
            });
            if let Some(running) = running {
                let reported = async {
                    running
                        .account
                        .report_fix(hailmesh_types::Place { point: place, sure: true }, None)
                        .await
                        .map_err(Error::of_account)
                };
                let _down = running.call(None, reported, |()| Vec::new()).await;
            }
        }
    }

    /// Plays your driver at the pickup: calls the simulated passenger, and waits for the code. It fails when the ride
    /// ends first, as when the rider has given up. A rider may also have left while your node was down, so the driver
    /// cancels after ten minutes without an answer. For a no-show, do not call it.
    ///
    /// This method is cancel safe: the passenger answers the next call too.
    pub async fn passenger(&self, job: &Job) -> Result<SimulatedPassenger, Error> {
        let (_, id) = self.find(job);
        loop {
            let view = job.view().await?;
            let Some(agreement) = view.agreement.filter(|_| view.state.is_open()) else {
                return Err(ended(view));
            };
            if let Some((code, direction)) = self.0.with(|state| state.run.call_passenger(id, agreement)) {
                return Ok(SimulatedPassenger { code, direction });
            }
            if Duration::from_millis(self.0.with(|state| state.run.calling_ms(agreement))) >= CALL_TIMEOUT {
                job.cancel().await?;
            }
            sleep(CALL_INTERVAL).await;
        }
    }

    /// Plays your passenger: gives this code to the simulated driver at the pickup, and waits until the passenger is on
    /// board. It fails when the ride ends first, as after a wrong code. For a no-show, do not call it.
    ///
    /// If the future is dropped, the passenger goes on giving the code to a car that has arrived.
    pub async fn board(&self, ride: &Ride, code: impl Into<String>) -> Result<(), Error> {
        ride.arrived().await?;
        if let Some(agreement) = ride.view().await?.agreement {
            self.0.with(|state| state.run.give_code(agreement, code.into()));
        }
        let is_on_board =
            |view: &RideView| matches!(view.state, RideState::InProgress | RideState::Completed);
        ride.rider.reach(ride.id, is_on_board).await.map(drop)
    }

    /// As [`board`](Self::board), but returns at once: the passenger gives the code when the ride's present car is there.
    ///
    /// This method is cancel safe.
    pub async fn give_code(&self, ride: &Ride, code: impl Into<String>) -> Result<(), Error> {
        let agreement = self.simulated_agreement(ride).await?;
        self.0.with(|state| state.run.give_code(agreement, code.into()));
        Ok(())
    }

    /// Stops the simulated car of a ride permanently, and silences its node. For a car of your own, use
    /// [`crash`](Self::crash).
    ///
    /// This method is cancel safe.
    pub async fn vanish_car(&self, ride: &Ride) -> Result<(), Error> {
        let agreement = self.simulated_agreement(ride).await?;
        self.0.with(|state| state.run.vanish_car(agreement));
        Ok(())
    }

    async fn simulated_agreement(&self, ride: &Ride) -> Result<AgreementId, Error> {
        let is_simulated =
            |agreement: &AgreementId| self.0.with(|state| state.run.simulated_car(*agreement)).is_some();
        ride.view()
            .await?
            .agreement
            .filter(is_simulated)
            .ok_or_else(|| Error::invalid("the ride has no simulated car"))
    }

    /// Partitions a node from all others until it is [healed](Self::heal), even across restarts.
    #[track_caller]
    pub fn cut(&self, node: &impl OnNode) {
        let (_, id) = self.find(node);
        self.0.with(|state| state.run.set_cut(id, true));
    }

    /// Connects a node that was [cut](Self::cut) off.
    #[track_caller]
    pub fn heal(&self, node: &impl OnNode) {
        let (_, id) = self.find(node);
        self.0.with(|state| state.run.set_cut(id, false));
    }

    /// Delays each message from and to a node by this time from now on, even across restarts. Zero removes the delay.
    #[track_caller]
    pub fn delay(&self, node: &impl OnNode, one_way: Duration) {
        let (_, id) = self.find(node);
        self.0.with(|state| state.run.set_delay(id, one_way.as_millis().try_into().unwrap_or(u32::MAX)));
    }

    /// Kills a node as a power cut would, and returns when its home is free. Calls on its handles fail with
    /// [`Error::Node`] from then on. To restart it with what was durable, start a node with the same home.
    ///
    /// Your own tasks go on. [`explore`](Self::explore) crashes a whole [`program`](Self::program).
    ///
    /// If the future is dropped after its first poll, the node has crashed.
    pub async fn crash(&self, node: &impl OnNode) {
        let (number, _) = self.find(node);
        self.0.with(|state| state.crash(number));
        sleep(MOMENT).await;
    }

    /// Returns the history of a ride, with one line for each step, for the message of an assertion. `id` is that of a
    /// job or a ride of this node.
    #[must_use]
    #[track_caller]
    pub fn story(&self, node: &impl OnNode, id: crate::node::RideId) -> String {
        let (_, node) = self.find(node);
        self.0.with(|state| state.run.story(node, id))
    }

    /// Writes `replay.json` into this folder when the test ends, whether it passes or fails. `hailmesh sim watch DIR`
    /// plays it.
    pub fn replay_to(&self, dir: impl Into<PathBuf>) {
        self.0.with(|state| state.replay_dir = Some(dir.into()));
    }
}
