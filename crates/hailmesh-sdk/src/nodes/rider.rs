//! A rider's node, its quotes and its orders.

use std::sync::Arc;
use std::time::Duration;

use hailmesh_types::{GeoPoint, PeerKey, Private, Role};
use tokio::time::{Instant, sleep};

use super::running::Running;
use super::{Builder, Error, Network, Passenger, Ride, Trip};
use crate::node::{Action, FareBasis, NodeHandle, Quote, RideId, UpdateStream};
use crate::rules::RiderRule;

/// How long a quote waits for the first car, and how often it looks.
const QUOTE_TIMEOUT: Duration = Duration::from_secs(10);
const QUOTE_POLL_INTERVAL: Duration = Duration::from_millis(100);
/// How long a quote waits for further cars, if the node has only just heard of the first.
const FURTHER_CARS_DELAY: Duration = Duration::from_secs(1);

/// A rider's node. It manages up to 200 [orders](Self::place_order) at once, and runs until it is stopped or its clones
/// and rides are all dropped.
///
/// ```no_run
#[doc = include_str!("../../tests/sdk/rustdoc/rider.rs")]
/// ```
#[derive(Debug, Clone)]
pub struct Rider(pub(super) Arc<Running>);

impl Builder<Rider> {
    /// Ranks cars by this rule. The rule is not persisted, so set it at each start.
    pub fn rule(mut self, rule: impl RiderRule) -> Self {
        self.0.start.rules.rider = Some(Arc::new(rule));
        self
    }

    /// Keeps one [`customer_key`](Rider::customer_key) for as long as the [home](Self::home) lasts, so that drivers
    /// can [exempt](Builder::customer) this rider. Every peer can then tell that its rides belong together.
    pub fn known_customer(self) -> Self {
        self.set("rider.known_customer", "true")
    }

    /// Lets drivers offer a next ride during this rider's rides. Such an offer publishes the area and the minute of the
    /// drop-off, so by default they may not.
    pub fn allow_next_ride(self) -> Self {
        self.set("rider.allow_next_ride", "true")
    }

    /// Keeps drivers from offering a next ride, even if the rider's [home](Self::home) has stored a consent.
    pub fn refuse_next_ride(self) -> Self {
        self.set("rider.allow_next_ride", "false")
    }

    /// Starts the node, which listens to the cars around it. If it has a home, it resumes the rides and searches of its
    /// last run.
    ///
    /// If the future is dropped, no node runs.
    pub async fn start(self, network: &Network) -> Result<Rider, Error> {
        self.0.start(network).await.map(Rider)
    }
}

impl Rider {
    /// Returns a builder for a rider at this position.
    pub fn at(place: GeoPoint) -> Builder<Self> {
        Builder::new(Role::Rider, place)
    }

    pub(super) fn handle(&self, id: RideId) -> Ride {
        Ride { rider: Arc::clone(&self.0), id, is_sure: false }
    }

    /// Returns whether a quote is only an estimate, because its car charges by its taximeter.
    ///
    /// This method is cancel safe.
    pub async fn is_estimate(&self, quote: &Quote) -> Result<bool, Error> {
        Ok(quote.price.basis == FareBasis::Estimate)
    }

    /// Returns a quote for each car that the node would ask, best first. The list is empty if the node hears of no car
    /// within 10 s. The node moves to the pickup if it does not listen there.
    ///
    /// This method is cancel safe, and orders nothing.
    pub async fn quote(&self, trip: Trip) -> Result<Vec<Quote>, Error> {
        let order = trip.order(&self.0, &Passenger::default())?;
        order.check()?;
        let quotes = || async { Ok::<_, Error>(self.node().quote_order(order.clone()).await?.items) };
        if self.node().hears_cars_at(order.from.0).await? {
            let known = quotes().await?;
            if !known.is_empty() {
                return Ok(known);
            }
        } else {
            self.move_to(order.from.0).await?;
        }
        let deadline = Instant::now() + QUOTE_TIMEOUT;
        while quotes().await?.is_empty() {
            if Instant::now() >= deadline {
                return Ok(Vec::new());
            }
            sleep(QUOTE_POLL_INTERVAL).await;
        }
        sleep(FURTHER_CARS_DELAY).await;
        quotes().await
    }

    /// Returns the open or finished ride with this [id](Ride::id). A search that has found no car is forgotten at a
    /// restart.
    ///
    /// This method is cancel safe.
    pub async fn ride(&self, id: RideId) -> Result<Option<Ride>, Error> {
        Ok(self.node().ride(id).await?.map(|_| self.handle(id)))
    }

    /// Returns the last ride of the [order](Self::place_order) with this key, as [`ride`](Self::ride) finds it.
    ///
    /// This method is cancel safe.
    pub async fn ride_of(&self, key: &str) -> Result<Option<Ride>, Error> {
        let Some(id) = self.0.orders.ride_of(key).await.map_err(Error::of_account)? else { return Ok(None) };
        self.ride(id).await
    }

    /// Returns the newest open ride or search, including one restored from the home.
    ///
    /// This method is cancel safe.
    pub async fn open_ride(&self) -> Result<Option<Ride>, Error> {
        Ok(self.open_rides().await?.pop())
    }

    /// Returns all open rides and searches, oldest first.
    ///
    /// This method is cancel safe.
    pub async fn open_rides(&self) -> Result<Vec<Ride>, Error> {
        let open = self.node().rides().await?.into_iter().rev().filter(|view| view.state.is_open());
        Ok(open.map(|view| self.handle(view.ride)).collect())
    }

    /// Returns the key that an operator needs to [exempt](Builder::customer) this rider. The key survives a restart
    /// only for a [known customer](Builder::known_customer).
    #[must_use]
    pub fn customer_key(&self) -> PeerKey {
        self.node().net().local_peer()
    }

    /// Waits until the node has a peer. A node starts without one, and keeps trying.
    ///
    /// This method is cancel safe.
    pub async fn connected(&self) -> Result<(), Error> {
        self.0.connected().await
    }

    /// Updates the node's position.
    ///
    /// If the future is dropped, the position may still be set.
    pub async fn move_to(&self, place: GeoPoint) -> Result<(), Error> {
        self.0.execute(Action::Move(Private(place))).await
    }

    /// Waits for feed entries after the cursor `after`, which starts at 0. The feed reports each car, code, ending and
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

    /// Shuts the node down, and returns when its home is unlocked. An agreed ride stays agreed, so
    /// [cancel](Ride::cancel) what nobody will take.
    ///
    /// If the future is dropped, the node may still stop.
    pub async fn stop(&self) {
        self.0.stop().await;
    }
}
