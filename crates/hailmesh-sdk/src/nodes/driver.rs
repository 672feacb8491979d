//! A driver's node, its shifts, and the requests that its user answers.

use std::sync::Arc;

use hailmesh_coop::{Application, Vehicle};
use hailmesh_node::config::VehicleSettings;
use hailmesh_types::{GeoPoint, PeerKey, Private, Role};
use tokio::time::timeout;

use super::running::Running;
use super::{Builder, Error, Job, Network};
use crate::node::RideState::{Arrived, EnRoute, Firm, InProgress};
use crate::node::{Action, DriverStep, NodeError, NodeHandle, RideId, RideView, UpdateStream, Wanted};
use crate::rules::{DriverRule, Heading};

/// A car's node. While it is online it offers rides, and agrees to requests by itself or [by hand](Builder::by_hand).
/// It runs until it is stopped or its clones and jobs are all dropped.
///
/// ```no_run
#[doc = include_str!("../../tests/sdk/rustdoc/driver.rs")]
/// ```
#[derive(Debug, Clone)]
pub struct Driver(pub(super) Arc<Running>);

impl Builder<Driver> {
    /// Follows this rule from the first offer on. The rule is not persisted, so set it at each start.
    pub fn rule(mut self, rule: impl DriverRule) -> Self {
        self.0.start.rules.driver = Some(Arc::new(rule));
        self
    }

    /// Leaves each request that the rule takes to the program: see [`Driver::next_ask`].
    pub fn by_hand(self) -> Self {
        self.set("driver.accept", "ask")
    }

    /// Takes a next ride during the last ten minutes of a ride, if its passenger allows that. [`Driver::next_job`]
    /// returns it once the earlier job is billed. With [`by_hand`](Self::by_hand), requests then come during a job, too.
    pub fn next_ride(self) -> Self {
        self.set("driver.next_ride", "true")
    }

    /// Charges by the car's taximeter, so that the tariff gives only an estimate. Only riders who allow that get the
    /// car. Bill with [`Job::complete_by_taximeter`].
    pub fn taximeter(self) -> Self {
        self.set("driver.taximeter", "true")
    }

    /// Starts off shift, until [`Driver::go_online`].
    pub fn offline(mut self) -> Self {
        self.0.start.is_offline = true;
        self
    }

    /// Exempts the rider with this [key](crate::Rider::customer_key) from the guard against riders who hold cars
    /// without riding (P20.2). Otherwise a hotel's guests count as one rider: after two have cancelled, the car refuses
    /// all of them for minutes. Customers are not persisted, so add them at each start.
    pub fn customer(mut self, key: PeerKey) -> Self {
        self.0.start.rules.customers.insert(key);
        self
    }

    /// Starts the node, and goes online unless it is [`offline`](Self::offline) or its home remembers a
    /// [`Driver::go_offline`].
    ///
    /// If the future is dropped, no node runs.
    pub async fn start(self, network: &Network) -> Result<Driver, Error> {
        self.0.start(network).await.map(Driver)
    }
}

fn is_under_way(view: &RideView) -> bool {
    matches!(view.state, EnRoute | Arrived | InProgress)
}

/// The job whose passenger is in the car or has just left it, or else the one whose rider waits.
fn open_job(plan: Vec<(DriverStep, RideView)>) -> Option<RideView> {
    plan.into_iter().map(|(_, view)| view).filter(is_under_way).min_by_key(|view| view.state != InProgress)
}

/// The first job without a bill. One with a bill comes only as the first after a restart.
fn due_job(mut plan: Vec<(DriverStep, RideView)>, last: Option<RideId>) -> Option<RideView> {
    plan.retain(|(_, view)| view.total.is_none() || last.is_none());
    open_job(plan)
}

fn due_ask(plan: Vec<(DriverStep, RideView)>, _last: Option<RideId>) -> Option<RideView> {
    plan.into_iter().find(|(step, _)| *step == DriverStep::Answer).map(|(_, view)| view)
}

impl Driver {
    /// Returns a builder for a driver at this position.
    pub fn at(place: GeoPoint) -> Builder<Self> {
        Builder::new(Role::Driver, place)
    }

    fn handle(&self, id: RideId) -> Job {
        Job { driver: Arc::clone(&self.0), id, is_sure: false }
    }

    /// Begins a shift, with the offer of the settings.
    ///
    /// If the future is dropped, the car may still be online. The call is idempotent.
    pub async fn go_online(&self) -> Result<(), Error> {
        let offer = self.0.account.chosen_offer().map_or_else(|| self.0.settings.driver.profile(), Ok);
        self.0.account.change_offer(offer.map_err(Error::invalid)?, true).await.map_err(Error::of_account)
    }

    /// Ends the shift. A node with a home stays offline after a restart. A ride in progress continues.
    ///
    /// If the future is dropped, the car may still be offline. The call is idempotent.
    pub async fn go_offline(&self) -> Result<(), Error> {
        self.0.account.end_shift().await.map_err(Error::of_account)
    }

    /// Takes only rides that bring the car nearer to a place and that its rule takes, and promised bookings. That ends
    /// on arrival in the place's cell of 5 km², or after two hours. A node with a home goes on after a restart.
    ///
    /// If the future is dropped, the heading may still be set.
    pub async fn head_for(&self, place: GeoPoint) -> Result<(), Error> {
        self.0.account.head_for(place, "", false).await.map_err(Error::of_account)
    }

    /// As [`head_for`](Self::head_for), and the car then goes offline.
    ///
    /// If the future is dropped, the heading may still be set.
    pub async fn end_shift_at(&self, place: GeoPoint) -> Result<(), Error> {
        self.0.account.head_for(place, "", true).await.map_err(Error::of_account)
    }

    /// Takes rides in all directions again.
    ///
    /// If the future is dropped, the heading may still be ended. The call is idempotent.
    pub async fn end_heading(&self) -> Result<(), Error> {
        self.0.account.end_heading().await.map_err(Error::of_account)
    }

    /// Returns where the car is going, until that ends.
    ///
    /// This method is cancel safe.
    pub async fn heading(&self) -> Result<Option<Heading>, Error> {
        Ok(self.0.account.heading().await.map_err(Error::of_account)?.map(|(heading, _)| heading))
    }

    /// Waits without a timeout until a rider asks a car that answers [by hand](Builder::by_hand). Each request is
    /// delivered once. The next request follows when this one is answered or expires, which takes at most 15 s.
    ///
    /// This method is cancel safe, so it loses no request.
    pub async fn next_ask(&self) -> Result<Ask, Error> {
        loop {
            let view = self.0.next_new(&self.0.last_ask, due_ask).await?;
            if let Some(wanted) = view.wanted {
                return Ok(Ask { driver: Arc::clone(&self.0), id: view.ride, wanted });
            }
        }
    }

    /// Waits without a timeout until the car has an agreed ride. Each job is delivered once per run. After a restart
    /// from a home, an open job is delivered again in its current state.
    ///
    /// This method is cancel safe, so it loses no job.
    pub async fn next_job(&self) -> Result<Job, Error> {
        Ok(self.handle(self.0.next_new(&self.0.last_job, due_job).await?.ride))
    }

    /// Waits within the node's [timeout](Builder::timeout) until the car has an agreed ride. An open ride is returned
    /// at once, also after a restart from a home, and until its bill is signed. A loop needs
    /// [`next_job`](Self::next_job).
    ///
    /// This method is cancel safe.
    pub async fn next_ride(&self) -> Result<Job, Error> {
        let mut events = self.events();
        let agreed = async {
            loop {
                if let Some(view) = open_job(self.node().plan().await?) {
                    return Ok(self.handle(view.ride));
                }
                events.next().await.ok_or(NodeError::Stopped)?;
            }
        };
        timeout(self.0.timeout, agreed).await.unwrap_or(Err(Error::Timeout("a ride")))
    }

    /// Returns the car's rides in the order in which it serves them, each with its next step. A bill that awaits its
    /// signature comes last, also after the next job has begun.
    ///
    /// This method is cancel safe.
    pub async fn plan(&self) -> Result<Vec<(DriverStep, Job)>, Error> {
        Ok(self.node().plan().await?.into_iter().map(|(step, view)| (step, self.handle(view.ride))).collect())
    }

    /// Returns the open or finished job with this [id](Job::id).
    ///
    /// This method is cancel safe.
    pub async fn job(&self, id: RideId) -> Result<Option<Job>, Error> {
        Ok(self.node().ride(id).await?.map(|_| self.handle(id)))
    }

    /// Returns the latest open and finished jobs, newest first. After a restart the node has at least those among its
    /// last 256 agreements.
    ///
    /// This method is cancel safe.
    pub async fn jobs(&self) -> Result<Vec<Job>, Error> {
        let was_firm = |view: &&RideView| view.history.iter().any(|step| step.state == Firm);
        Ok(self.node().rides().await?.iter().filter(was_firm).map(|view| self.handle(view.ride)).collect())
    }

    /// Returns where [`DriverRule::waits_at`] sends the free car, to about 200 m, or `None` if the car should stay.
    ///
    /// This method is cancel safe.
    pub async fn waits_at(&self) -> Result<Option<GeoPoint>, Error> {
        Ok(self.node().status().await?.snapshot.advice.map(|advice| advice.cell.centre()))
    }

    /// Applies to the [co-op](Network::coop), and returns the code to show its clerk, or `None` if no approval is
    /// pending. The node fetches its credential by itself after the approval. Class, model and colour come from the
    /// settings `driver.class` and `driver.vehicle`.
    ///
    /// If the future is dropped, the application may still be sent. The call is idempotent.
    pub async fn enrol(&self, name: &str, licence: &str, plate: &str) -> Result<Option<String>, Error> {
        let coop = self.0.account.restored_coop().await.map_err(Error::invalid)?;
        let class = self.0.settings.driver.profile().map_err(Error::invalid)?.class;
        let VehicleSettings { model, colour, .. } = self.0.settings.driver.vehicle.clone();
        let vehicle = Vehicle { class, plate: plate.into(), model, colour };
        coop.apply(&Application { name: name.into(), licence: licence.into(), vehicle })
            .map_err(Error::invalid)?;
        self.0.account.refresh_coop().await;
        let state = coop.membership_state().map_err(Error::invalid)?;
        if state.application.is_some() && state.status.code.is_none() {
            return Err(coop
                .problem()
                .map_or(Error::Timeout("the office"), |why| Error::coop(why.message())));
        }
        Ok(state.status.code)
    }

    /// Waits until the node has a peer. A node starts without one, and keeps trying.
    ///
    /// This method is cancel safe.
    pub async fn connected(&self) -> Result<(), Error> {
        self.0.connected().await
    }

    /// Updates the node's position. A node that restarts within an hour with the same [initial position](Self::at)
    /// resumes from the updated one.
    ///
    /// If the future is dropped, the position may still be set.
    pub async fn move_to(&self, place: GeoPoint) -> Result<(), Error> {
        self.0.execute(Action::Move(Private(place))).await?;
        self.0.account.note_place(place).await;
        Ok(())
    }

    /// Waits for feed entries after the cursor `after`, which starts at 0. The feed reports each job, step, ending and
    /// amount, even one that is signed days later. If the node has a home, the cursor remains valid after a restart.
    ///
    /// This method is cancel safe, so it loses no entry.
    pub async fn feed(&self, after: u64) -> Result<crate::FeedPage, Error> {
        self.0.feed(after).await
    }

    /// Subscribes to the node's events, including its problems. The `Stream` ends when the node stops.
    #[must_use]
    pub fn events(&self) -> UpdateStream {
        self.node().updates(None)
    }

    /// Returns the low-level handle of the node.
    #[must_use]
    pub fn node(&self) -> &NodeHandle {
        self.0.node()
    }

    /// Shuts the node down, and returns when its home is unlocked. An agreed ride stays agreed.
    ///
    /// If the future is dropped, the node may still stop.
    pub async fn stop(&self) {
        self.0.stop().await;
    }
}

/// A rider's request that waits for the program's answer. Dropping it lets it expire.
#[derive(Debug, Clone)]
pub struct Ask {
    driver: Arc<Running>,
    id: RideId,
    wanted: Wanted,
}

impl Ask {
    /// The id that the job will have.
    #[must_use]
    pub const fn id(&self) -> RideId {
        self.id
    }

    /// The fare, the seats, the drive to the pickup, and roughly where the ride goes.
    #[must_use]
    pub const fn wanted(&self) -> Wanted {
        self.wanted
    }

    /// Accepts the request, and waits a few seconds for the rider's choice. Returns whether the ride is this car's, in
    /// which case [`Driver::next_job`] gives it. A rider may have taken another car, or stopped waiting.
    ///
    /// If the future is dropped, the request may still be accepted.
    pub async fn accept(&self) -> Result<bool, Error> {
        if !self.answer(Action::Accept(self.id)).await? {
            return Ok(false);
        }
        let view = self.driver.watch_ride(self.id, |view| view.state == Firm || is_under_way(view)).await?;
        Ok(!view.state.is_over())
    }

    /// Declines the request, unless it has already ended. The rider does not ask this car again for the same ride.
    ///
    /// If the future is dropped, the request may still be declined.
    pub async fn decline(&self) -> Result<(), Error> {
        self.answer(Action::Decline(self.id)).await.map(drop)
    }

    /// Returns false if the request no longer waits for an answer.
    async fn answer(&self, answer: Action) -> Result<bool, Error> {
        match self.driver.execute(answer).await {
            Err(Error::Refused(_)) if self.driver.view(self.id).await?.state.is_over() => Ok(false),
            answered => answered.map(|()| true),
        }
    }
}
