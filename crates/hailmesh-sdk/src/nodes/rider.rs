//! A rider, its request, and its side of a ride.

use std::sync::Arc;
use std::time::Duration;

use hailmesh_types::{Amount, Class, Features, GeoPoint, Money, Private, Role, Seats, Text};

use super::running::Running;
use super::{Builder, Error, Network, Receipt};
use crate::node::RideState::{Arrived, Completed, EnRoute, Firm, InProgress};
use crate::node::{Action, NodeHandle, Response, RideId, RideOrder, RideRequest, RideView, UpdateStream};
use crate::rules::RiderRule;

const DEFAULT_PATIENCE: Duration = Duration::from_secs(60);

/// What a rider asks for.
#[derive(Debug, Clone, Copy)]
#[must_use]
pub struct Trip {
    from: GeoPoint,
    to: GeoPoint,
    max_fare: Option<Money>,
    patience: Duration,
}

impl Trip {
    /// A trip for one person, in a standard car or the co-op's usual class. [`Rider::order`] takes any other.
    pub const fn new(from: GeoPoint, to: GeoPoint) -> Self {
        Self { from, to, max_fare: None, patience: DEFAULT_PATIENCE }
    }

    /// The most to pay, waiting included. Without a limit, the rider passes over unusually dear cars (P14.7).
    pub const fn max_fare(self, limit: Money) -> Self {
        Self { max_fare: Some(limit), ..self }
    }

    /// How long to search before [`Error::NoCar`]; 60 s by default.
    pub const fn patience(self, patience: Duration) -> Self {
        Self { patience, ..self }
    }
}

/// A rider's node, with one ride at a time. It runs until it is stopped or its clones and rides are all dropped.
#[derive(Debug, Clone)]
pub struct Rider(Arc<Running>);

impl Builder<Rider> {
    /// Ranks cars by this rule. A home does not keep the rule, so give it at each start.
    pub fn rule(mut self, rule: impl RiderRule) -> Self {
        self.0.rules.rider = Some(Arc::new(rule));
        self
    }

    /// Starts the node, which listens to the cars around it.
    pub async fn start(self, network: &Network) -> Result<Rider, Error> {
        self.0.start(network).await.map(Rider)
    }
}

impl Rider {
    /// The options of a rider at this place.
    pub fn at(place: GeoPoint) -> Builder<Self> {
        Builder::new(Role::Rider, place)
    }

    /// Returns when a driver has agreed, or [`Error::NoCar`] after the trip's patience. If the future is dropped,
    /// the search goes on, and [`open_ride`](Self::open_ride) finds it.
    pub async fn request(&self, trip: Trip) -> Result<Ride, Error> {
        let settings = &self.0.settings.rider;
        let patience_ms = trip.patience.as_millis().try_into().unwrap_or(u32::MAX);
        let request = RideRequest {
            from: Private(trip.from),
            to: Some(Private(trip.to)),
            max_fare: trip.max_fare,
            class: self.0.account.usual_class().unwrap_or(Class::STANDARD),
            party: Seats::ONE,
            features: Features::NONE,
            first: None,
            patience: hailmesh_types::Duration::from_millis(patience_ms),
            pickup_within: None,
            open: settings.open,
            change_car: settings.change_car,
            name: Text::typed(&settings.name).map_err(Error::invalid)?,
            phone: Text::phone(&settings.phone).map_err(Error::invalid)?,
            note: Text::default(),
        };
        self.order(request.into()).await
    }

    /// As [`request`](Self::request), with every field: seats, class, stops and more.
    pub async fn order(&self, order: RideOrder) -> Result<Ride, Error> {
        let timeout = self.0.timeout.saturating_add(order.request.patience.into());
        let Response::Ride(id) = self.node().execute(order).await? else {
            return Err(Error::invalid("the order began no ride"));
        };
        self.0.until(id, &[Firm, EnRoute, Arrived, InProgress, Completed], "an agreement", timeout).await?;
        Ok(Ride { rider: Arc::clone(&self.0), id })
    }

    /// The ride or search under way, also after a restart from a home.
    pub async fn open_ride(&self) -> Result<Option<Ride>, Error> {
        let open = self.node().rides().await?.into_iter().find(|view| view.state.is_open());
        Ok(open.map(|view| Ride { rider: Arc::clone(&self.0), id: view.ride }))
    }

    /// Tells the node its new position.
    pub async fn move_to(&self, place: GeoPoint) -> Result<(), Error> {
        self.0.execute(Action::Move(Private(place))).await
    }

    /// The node's events from now on, as a `Stream` that ends with the node.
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
    pub async fn stop(&self) {
        self.0.stop().await;
    }
}

/// A rider's side of a ride. Until the car arrives, the node may change to a nearer one (`rider.change_car`).
#[derive(Debug, Clone)]
pub struct Ride {
    rider: Arc<Running>,
    id: RideId,
}

impl Ride {
    /// The ride now: its id, state, fare and vehicle. Its `agreement` is the same on both sides.
    pub async fn view(&self) -> Result<RideView, Error> {
        self.rider.view(self.id).await
    }

    /// Waits until the car has arrived, and returns the code for [`Job::board`](crate::Job::board): six digits, or
    /// 26 characters after too many wrong tries.
    pub async fn code(&self) -> Result<String, Error> {
        self.rider.until(self.id, &[Arrived, InProgress], "the car", self.rider.timeout).await?;
        let view = self.view().await?;
        let code = view.boarding_code.or(view.boarding_secret);
        code.map(|code| code.0)
            .ok_or_else(|| Error::Invalid(format!("a ride that is {} has no code", view.state)))
    }

    /// Confirms that the trip is done: waits for the bill, signs it, and returns the receipt. No money moves.
    ///
    /// A bill above the agreed fare that the node cannot vouch for, as with a toll, is [`Error::Bill`].
    pub async fn pay(&self) -> Result<Receipt, Error> {
        let is_billed = |view: &RideView| view.doubt.is_some() || view.state.is_over();
        let view = self.rider.node().wait_ride(self.id, is_billed, self.rider.timeout).await?;
        let view = view.filter(is_billed).ok_or(Error::Timeout("the bill"))?;
        match view.total.zip(view.fare).filter(|_| view.state.is_open() && !view.signed) {
            Some((amount, (agreed, currency))) if amount > agreed => {
                Err(Error::Bill(Money { amount, currency }))
            }
            Some((amount, _)) => self.accept_bill(amount).await,
            None => self.receipt().await,
        }
    }

    /// Signs the bill if it has this total, as after [`Error::Bill`].
    pub async fn accept_bill(&self, total: Amount) -> Result<Receipt, Error> {
        self.rider.execute(Action::AcceptFare(self.id, total)).await?;
        self.receipt().await
    }

    /// Waits until the ride is completed, and consents to nothing. The node signs a plausible bill by itself (P9.4).
    /// A ride that ends long before its estimated time, as in a test, needs [`pay`](Self::pay).
    pub async fn receipt(&self) -> Result<Receipt, Error> {
        self.rider.receipt(self.id).await
    }

    /// Ends the search, or the ride before boarding. [`RideView::cancel_fee`] says what that costs.
    pub async fn cancel(&self) -> Result<(), Error> {
        self.rider.execute(Action::Cancel(self.id)).await
    }
}
