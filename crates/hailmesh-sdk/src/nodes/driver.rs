//! A driver's node, its shifts, and the requests that its user answers.

use std::sync::Arc;

use hailmesh_coop::{Application, Vehicle};
use hailmesh_node::config::VehicleSettings;
use hailmesh_types::{GeoPoint, PeerKey, Private, Role};
use tokio::time::timeout;

use super::running::Running;
use super::{Builder, Error, Job, Network};
use crate::node::RideState::{Arrived, EnRoute, Firm, InProgress, Requested};
use crate::node::{Action, NodeError, NodeHandle, RideId, RideView, UpdateStream, Wanted};
use crate::rules::DriverRule;

/// A car's node. While it is online it offers rides, and agrees to requests by itself or [by hand](Builder::by_hand).
/// It runs until it is stopped or its clones and jobs are all dropped.
///
/// ```no_run
#[doc = include_str!("../../tests/sdk/rustdoc/driver.rs")]
/// ```
#[derive(Debug, Clone)]
pub struct Driver(pub(super) Arc<Running>);

impl Builder<Driver> {
    /// Follows this rule from the first offer on. A home does not keep the rule, so give it at each start.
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

    /// Starts off shift, until [`Driver::go_online`].
    pub fn offline(mut self) -> Self {
        self.0.start.is_offline = true;
        self
    }

    /// Exempts the rider with this [key](crate::Rider::customer_key) from the guard against riders who hold cars
    /// without riding (P20.2). Otherwise a hotel's guests count as one rider: after two have cancelled, the car
    /// refuses all of them for minutes. A home does not keep customers, so name them at each start.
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

/// The oldest job without a bill. One with a bill comes only as the first after a restart.
fn due_job(rides: Vec<RideView>, last: Option<RideId>) -> Option<RideView> {
    rides.into_iter().rfind(|view| is_under_way(view) && (view.total.is_none() || last.is_none()))
}

impl Driver {
    /// The options of a car at this place.
    pub fn at(place: GeoPoint) -> Builder<Self> {
        Builder::new(Role::Driver, place)
    }

    fn handle(&self, id: RideId) -> Job {
        Job { driver: Arc::clone(&self.0), id }
    }

    /// Begins a shift, with the offer of the settings.
    ///
    /// If the future is dropped, the car may be online all the same. It is safe to repeat.
    pub async fn go_online(&self) -> Result<(), Error> {
        let offer = self.0.account.offer().map_or_else(|| self.0.settings.driver.profile(), Ok);
        self.0.account.change_offer(offer.map_err(Error::invalid)?, true).await.map_err(Error::of_account)
    }

    /// Ends the shift, with a home also for the next start. A ride under way goes on.
    ///
    /// If the future is dropped, the car may be offline all the same. It is safe to repeat.
    pub async fn go_offline(&self) -> Result<(), Error> {
        self.0.account.end_shift().await.map_err(Error::of_account)
    }

    /// Waits without a timeout until a rider asks a car that answers [by hand](Builder::by_hand). Each request comes
    /// once, and the next only after its answer or its end, within 15 s.
    ///
    /// Dropping the future loses no request.
    pub async fn next_ask(&self) -> Result<Ask, Error> {
        loop {
            let is_ask = |view: &RideView| view.state == Requested && view.wanted.is_some();
            let view = self.0.next_new(&self.0.last_ask, |rides, _| rides.into_iter().rfind(is_ask)).await?;
            if let Some(wanted) = view.wanted {
                return Ok(Ask { driver: Arc::clone(&self.0), id: view.ride, wanted });
            }
        }
    }

    /// Waits without a timeout until the car has an agreed ride. Each job comes once. After a restart from a home, an
    /// open one comes again, at the step that it had reached.
    ///
    /// Dropping the future loses no job.
    pub async fn next_job(&self) -> Result<Job, Error> {
        Ok(self.handle(self.0.next_new(&self.0.last_job, due_job).await?.ride))
    }

    /// Waits within the node's [timeout](Builder::timeout) until the car has an agreed ride. An open ride is returned
    /// at once, also after a restart from a home, and until its bill is signed. A loop needs
    /// [`next_job`](Self::next_job).
    ///
    /// Dropping the future changes nothing.
    pub async fn next_ride(&self) -> Result<Job, Error> {
        let mut events = self.events();
        let agreed = async {
            loop {
                if let Some(view) = self.node().rides().await?.into_iter().rfind(is_under_way) {
                    return Ok(self.handle(view.ride));
                }
                events.next().await.ok_or(NodeError::Stopped)?;
            }
        };
        timeout(self.0.timeout, agreed).await.unwrap_or(Err(Error::Timeout("a ride")))
    }

    /// The job with this [id](Job::id), open or not.
    ///
    /// Dropping the future changes nothing.
    pub async fn job(&self, id: RideId) -> Result<Option<Job>, Error> {
        Ok(self.node().ride(id).await?.map(|_| self.handle(id)))
    }

    /// The latest jobs, open or not, the newest first. After a restart the node has at least those among its last
    /// 256 agreements.
    ///
    /// Dropping the future changes nothing.
    pub async fn jobs(&self) -> Result<Vec<Job>, Error> {
        let was_firm = |view: &&RideView| view.history.iter().any(|step| step.state == Firm);
        Ok(self.node().rides().await?.iter().filter(was_firm).map(|view| self.handle(view.ride)).collect())
    }

    /// Where the free car should wait, by [`DriverRule::waits_at`] and to about 200 m; none to stay.
    ///
    /// Dropping the future changes nothing.
    pub async fn waits_at(&self) -> Result<Option<GeoPoint>, Error> {
        Ok(self.node().status().await?.snapshot.advice.map(|advice| advice.cell.centre()))
    }

    /// Applies to the [co-op](Network::coop), and returns the code to show its clerk; none if nothing is left to
    /// decide. The node fetches its credential by itself after the approval. Class, model and colour come from the
    /// settings `driver.class` and `driver.vehicle`.
    ///
    /// If the future is dropped, the application may be sent all the same. It is safe to repeat.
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
    /// Dropping the future changes nothing.
    pub async fn connected(&self) -> Result<(), Error> {
        self.0.connected().await
    }

    /// Tells the node its new position. A restart within an hour, at the same [place](Self::at) as before, goes on here.
    ///
    /// If the future is dropped, the position may be set all the same.
    pub async fn move_to(&self, place: GeoPoint) -> Result<(), Error> {
        self.0.execute(Action::Move(Private(place))).await.map(|()| self.0.account.note_place(place))
    }

    /// Waits for the entries of the feed after the one with this number, at first 0. The feed has each job, step,
    /// ending and sum, also one that comes days later. With a home it goes on after a restart.
    ///
    /// Dropping the future loses no entry.
    pub async fn feed(&self, after: u64) -> Result<crate::FeedPage, Error> {
        self.0.feed(after).await
    }

    /// The node's events from now on, its problems among them, as a `Stream` that ends with the node.
    #[must_use]
    pub fn events(&self) -> UpdateStream {
        self.node().updates(None)
    }

    /// The node's full interface.
    #[must_use]
    pub fn node(&self) -> &NodeHandle {
        self.0.node()
    }

    /// Stops the node, and returns when its home is free. An agreed ride stays agreed.
    ///
    /// If the future is dropped, the node may stop all the same.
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

    /// Says yes, and waits a few seconds for the rider's choice. Returns whether the ride is this car's, in which case
    /// [`Driver::next_job`] gives it. A rider may have taken another car, or stopped waiting.
    ///
    /// If the future is dropped, the yes may count all the same.
    pub async fn accept(&self) -> Result<bool, Error> {
        if !self.answer(Action::Accept(self.id)).await? {
            return Ok(false);
        }
        let view = self.driver.watch_ride(self.id, |view| view.state == Firm || is_under_way(view)).await?;
        Ok(!view.state.is_over())
    }

    /// Says no, unless the request has ended already. The rider does not ask this car again for the same ride.
    ///
    /// If the future is dropped, the no may count all the same.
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
