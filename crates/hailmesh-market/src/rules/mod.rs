//! Rules of one's own, which run unchanged in a real node and in a simulated city (P32).
//!
//! A rule only refuses, orders and prices. It signs nothing and never sees an exact place, so no answer can bind a
//! person twice or reveal a place. Each method's default is what a node does without a rule.
//!
//! A rule must be a quick function of its arguments. One that reads a clock or keeps state makes a simulation
//! unrepeatable. If a rule panics, its node refuses that request or car and raises a problem, as it does for a slow
//! rule. A panic in a simulated node fails the test. [`SampleMarket`] tests a rule without any node.

mod heading;
mod samples;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use hailmesh_types::{Cell, GeoPoint, Money, PeerKey, PublicKey, Resolution, Role, Timestamp};

pub use heading::Heading;
pub use samples::SampleMarket;

/// Which requests a driver takes, what it charges, and where it waits.
pub trait DriverRule: Send + Sync + 'static {
    /// The name under which a simulation reports the cars with this rule: that of the type.
    fn name(&self) -> &str {
        type_name::<Self>()
    }

    /// Whether the driver takes a request that its node would accept, or show to its user. A refused rider gets
    /// the answer `policy`, asks other cars, and may ask again.
    /// A booking that the driver has promised is always taken.
    fn takes(&self, _request: &Request, _around: &Surroundings<'_>) -> bool {
        true
    }

    /// The factor on the tariff's base, distance and time for the next offer; none keeps the tariff's own. The node
    /// limits the factor to 1.0 to 5.0 and to its co-op's band, and asks again whenever it renews its offer.
    ///
    /// A rider without a fare limit passes over a car that is dear and asks over 1.5 times the going rate (P14.7).
    fn surge(&self, _around: &Surroundings<'_>) -> Option<f64> {
        None
    }

    /// Where the free car should wait; none to stay. `usual` is the node's own advice, which it gives only in a
    /// large shortage. A simulated car drives there, and a real node advises its user. A place beyond the longest
    /// drive to a pickup is ignored.
    fn waits_at(&self, usual: Option<GeoPoint>, _around: &Surroundings<'_>) -> Option<GeoPoint> {
        usual
    }
}

/// How a rider ranks cars.
pub trait RiderRule: Send + Sync + 'static {
    /// The name under which a simulation reports the riders with this rule: that of the type.
    fn name(&self) -> &str {
        type_name::<Self>()
    }

    /// What a car costs the rider, as a time. The rider asks the cheapest car first, and never one without a cost.
    /// `usual` is the drive to the pickup plus the fare in time. The rider's own limits apply before the rule.
    fn cost(&self, _car: &Car, usual: Duration) -> Option<Duration> {
        Some(usual)
    }
}

impl DriverRule for Box<dyn DriverRule> {
    fn name(&self) -> &str {
        self.as_ref().name()
    }

    fn takes(&self, request: &Request, around: &Surroundings<'_>) -> bool {
        self.as_ref().takes(request, around)
    }

    fn surge(&self, around: &Surroundings<'_>) -> Option<f64> {
        self.as_ref().surge(around)
    }

    fn waits_at(&self, usual: Option<GeoPoint>, around: &Surroundings<'_>) -> Option<GeoPoint> {
        self.as_ref().waits_at(usual, around)
    }
}

impl RiderRule for Box<dyn RiderRule> {
    fn name(&self) -> &str {
        self.as_ref().name()
    }

    fn cost(&self, car: &Car, usual: Duration) -> Option<Duration> {
        self.as_ref().cost(car, usual)
    }
}

/// The rules of a marketplace. Each side uses only its own.
#[derive(Clone, Default)]
#[non_exhaustive]
pub struct NodeRules {
    /// The rule of a driver.
    pub driver: Option<Arc<dyn DriverRule>>,
    /// The rule of a rider.
    pub rider: Option<Arc<dyn RiderRule>>,
    /// The transport keys of the riders whom a driver exempts from its limits by address (P32.5).
    pub customers: BTreeSet<PeerKey>,
}

impl std::fmt::Debug for NodeRules {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let (driver, rider) =
            (self.driver.as_deref().map(DriverRule::name), self.rider.as_deref().map(RiderRule::name));
        f.debug_struct("NodeRules").field("driver", &driver).field("rider", &rider).finish()
    }
}

/// A rider's request, as a driver's rule sees it.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Request {
    /// The middle of the pickup's cell, within about 200 m of the pickup.
    pub pickup: GeoPoint,
    /// The middle of the destination's cell, within about 1.4 km of it; none for a ride without a destination.
    pub destination: Option<GeoPoint>,
    /// The drive from the car's published cell to the pickup.
    pub drive: Duration,
    /// The rider's estimate of the ride's length, metres; without a destination, its upper limit.
    pub dist_m: u32,
    /// The rider's estimate of the time on board.
    pub ride_time: Duration,
    /// The fare that the driver would agree to, without waiting.
    pub fare: Money,
    /// The seats that the rider needs.
    pub seats: u8,
}

/// A car that a rider could ask, as the rider's rule sees it.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Car {
    /// The key of the driver's shift.
    pub driver: PublicKey,
    /// The drive to the pickup, rounded up to 30 s. The exact drive still orders cars of equal cost.
    pub drive: Duration,
    /// The fare of this ride with this car, without waiting.
    pub fare: Money,
    /// The seats that the car has.
    pub seats: u8,
    /// Whether a person decides on each request, which takes seconds and may end in a no.
    pub decides: bool,
}

/// What a driver's node has heard of the market around its published cell.
pub struct Surroundings<'a> {
    pub(crate) market: &'a dyn PublicMarket,
    pub(crate) now: Timestamp,
    pub(crate) cell: Cell,
    pub(crate) free_since: Timestamp,
    pub(crate) free_cars_min: usize,
}

/// The part of a node's knowledge that any listener has too. A rule reaches nothing else.
pub(crate) trait PublicMarket {
    fn count(&self, side: Role, near: GeoPoint) -> usize;
    fn riders(&self, near: GeoPoint, now: Timestamp) -> Box<dyn Iterator<Item = Cell> + '_>;
    fn drive_between(&self, from: Cell, to: Cell) -> Duration;
}

impl Surroundings<'_> {
    /// The time of the node, real or simulated.
    #[must_use]
    pub const fn now(&self) -> Timestamp {
        self.now
    }

    /// The middle of the cell that the car publishes.
    #[must_use]
    pub fn here(&self) -> GeoPoint {
        self.cell.centre()
    }

    /// How long the car has been without a ride.
    #[must_use]
    pub fn idle_time(&self) -> Duration {
        Duration::from_millis(self.now.millis_since(self.free_since))
    }

    /// How many riders wait within 1.5 km. A rider counts once no car has taken it at first, and strangers can
    /// fake such riders.
    #[must_use]
    pub fn waiting_riders(&self) -> usize {
        self.market.count(Role::Rider, self.here())
    }

    /// About how many other cars are free within 1.5 km. Among very many, a node stops counting.
    #[must_use]
    pub fn free_cars(&self) -> usize {
        self.market.count(Role::Driver, self.here()).max(self.free_cars_min)
    }

    /// The rough places of all waiting riders that the node hears, the nearest first.
    pub fn riders(&self) -> impl Iterator<Item = GeoPoint> {
        self.market.riders(self.here(), self.now).map(Cell::centre)
    }

    /// The expected drive from the published cell to a place.
    #[must_use]
    pub fn drive_to(&self, place: GeoPoint) -> Duration {
        self.market.drive_between(self.cell, Cell::at(place, Resolution::PICKUP))
    }
}

impl std::fmt::Debug for Surroundings<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Surroundings").field("now", &self.now).finish_non_exhaustive()
    }
}

pub(crate) fn to_std(span: hailmesh_types::Duration) -> Duration {
    Duration::from_millis(span.as_millis().into())
}

/// The name of a type without its path and its parameters.
fn type_name<T: ?Sized>() -> &'static str {
    let path = std::any::type_name::<T>().split('<').next().unwrap_or_default();
    path.rsplit("::").next().unwrap_or(path)
}
