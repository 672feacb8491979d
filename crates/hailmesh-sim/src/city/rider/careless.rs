//! Riders of a town who do not read: one agrees to whatever the app asks, and one has looked at another trip's price.

use hailmesh_market::{Action, Boarding, RideId, RideOrder};
use hailmesh_types::{AgreementId, GeoPoint, Private};

use crate::city::host::{Host, Person};
use crate::city::shared::Shared;
use crate::draws::Draws;

const CARELESS_SHARE: f64 = 0.5;
/// The share of the riders who ask for the price of a trip around the corner, and its length in degrees of latitude.
const QUOTING_SHARE: f64 = 0.3;
const QUOTED_TRIP_DEGREES: f64 = 0.004;

impl Host {
    /// Whether the rider has got into a car, and from then on compares no plate. One at the kerb knows that it is in none.
    pub(super) fn agrees_to_anything(&self, shared: &Shared) -> bool {
        matches!(&self.person, Person::Rider(person) if person.boarded.is_some())
            && shared.options.everyday.is_some()
            && Draws::of(shared.seed, 0xca4e, self.id.into(), 0).chance(CARELESS_SHARE)
    }

    /// The agreement of the car in which such a rider has sat.
    pub(in crate::city) fn careless_ride(&self, shared: &Shared) -> Option<AgreementId> {
        let Person::Rider(person) = &self.person else { return None };
        person.boarded.filter(|_| self.agrees_to_anything(shared))
    }

    /// Says yes once to each question about a ride: whether the rider is in its car, and whether it agrees to its sum.
    pub(super) fn agree_blindly(&mut self, shared: &Shared, at_ms: u64, ride: RideId) -> Option<()> {
        let view = self.ride(at_ms, ride)?;
        let details = &view.details;
        let sum = view.claimed.or(view.total).filter(|_| !view.signed);
        let question = Some((view.agreement?, sum));
        let is_asked = details.boarding == Boarding::DriversWord || !details.objections.is_empty();
        if !is_asked || std::mem::replace(&mut self.rider().answered, question) == question {
            return None;
        }
        self.execute(shared, at_ms, Action::AnswerBoarding(ride, true));
        self.execute(shared, at_ms, Action::AcceptFare(ride, sum?)).map(drop)
    }

    /// Some riders ask for the price of a short trip before they order theirs.
    pub(super) fn quote_other_trip(&mut self, shared: &Shared, at_ms: u64) -> Option<()> {
        let is_curious = Draws::of(shared.seed, 0x9407, self.id.into(), 0).chance(QUOTING_SHARE);
        let own = self.trip_at(shared, at_ms).filter(|_| is_curious && shared.options.everyday.is_some())?;
        let corner = GeoPoint::from_degrees(own.from.0.lat() + QUOTED_TRIP_DEGREES, own.from.0.lon()).ok()?;
        let other = RideOrder { to: Some(Private(corner)), via: Vec::new(), allows_taximeter: false, ..own };
        self.market.as_mut()?.quote_order(self.clock.reads(at_ms), &other);
        Some(())
    }
}
