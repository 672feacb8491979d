//! The route of a ride as its user sees it.

use hailmesh_types::{Duration, Money, Role, Text, Timestamp};
use hailmesh_wire::{ChangeProof, RideState};

use super::state::Proposal;
use crate::journal::RideId;
use crate::marketplace::{Marketplace, Side};
use crate::order::Waypoint;
use crate::ride::Agreement;
use crate::shared::Shared;

/// Where a ride goes, and for how much. The default is that of a ride without an agreement.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Itinerary {
    /// How many stops it has. A driver knows that before it knows where they are.
    pub stops: usize,
    /// The stops in force, with those that are passed.
    pub via: Vec<Waypoint>,
    /// How many of them are behind the car.
    pub passed: usize,
    /// Whether the car is at the next one.
    pub is_at_stop: bool,
    /// The destination in force.
    pub to: Option<Waypoint>,
    /// The fare in force, without waiting.
    pub total: Option<Money>,
    /// False if the driver's node knows neither stops nor changes.
    pub is_supported: bool,
    /// Whether this side can sign a change now.
    pub can_change: bool,
    /// Whether this rider has asked for the ride for someone else.
    pub is_for_passenger: bool,
    /// The last change.
    pub change: Option<ChangeView>,
    /// The proof of the change in force.
    pub proof: Option<ChangeProof>,
}

impl Itinerary {
    /// The stops that remain, and then the destination.
    pub fn ahead(&self) -> impl Iterator<Item = &Waypoint> {
        self.via.iter().skip(self.passed).chain(&self.to)
    }
}

/// A change that the rider has signed.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct ChangeView {
    /// Counts from 1.
    pub number: u8,
    /// What has become of it.
    pub state: ChangeState,
    /// Its stops.
    pub via: Vec<Waypoint>,
    /// Its destination, until that is erased.
    pub to: Option<Waypoint>,
    /// The fare of the whole ride, without waiting.
    pub total: Money,
    /// The fare without this change.
    pub before: Money,
    /// The length of the whole ride, metres.
    pub dist_m: u32,
    /// Its expected time.
    pub ride_time: Duration,
    /// The total by the estimate of a driver who decides, if that is clearly higher.
    pub own_total: Option<Money>,
    /// Whether that driver would be late for a booking that it has promised.
    pub runs_into_promise: bool,
}

/// What has become of a change.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum ChangeState {
    /// The driver has not answered.
    Pending,
    /// It is in force.
    Accepted,
    /// The driver has said no.
    Declined,
    /// The bill or the end of the ride came first.
    Lapsed,
}

impl ChangeState {
    /// Its stable name.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Pending => "pending",
            Self::Accepted => "accepted",
            Self::Declined => "declined",
            Self::Lapsed => "lapsed",
        }
    }
}

impl Marketplace {
    /// The route of a ride; none when this node does not remember it, or has forgotten its statements.
    #[must_use]
    pub fn itinerary(&self, ride: RideId, now: Timestamp) -> Option<Itinerary> {
        let shared = &self.shared;
        let entry = shared.rides.get(&ride)?;
        let Some(slot) = entry.slot.filter(|_| entry.state != RideState::Requested) else {
            return Some(self.requested_itinerary(ride));
        };
        let one = shared.agreements.get(&slot)?;
        let mut view = Itinerary { to: shared.destination_of(one), ..one.itinerary() };
        view.can_change = view.is_supported
            && shared.may_sign_notes(one, now)
            && shared.changeable(ride).and_then(Agreement::next_change_number).is_ok();
        let pending = one.pending_change().filter(|_| one.role() == Role::Driver);
        if let Some((change, review)) =
            view.change.as_mut().zip(pending.and_then(|it| shared.review(one, it)))
        {
            change.own_total = review.is_low.then(|| one.money(review.own_total));
            change.runs_into_promise = review.runs_into_promise;
        }
        Some(view)
    }

    fn requested_itinerary(&self, ride: RideId) -> Itinerary {
        let mut view = Itinerary { is_supported: true, ..Itinerary::default() };
        match &self.side {
            Side::Driver(driver) => {
                view.stops = driver.pending_request(ride).map_or(0, |it| it.ext.stop_count())
            }
            Side::Rider(rider) => {
                if let Some(order) = rider.order_of(ride) {
                    let label = self.shared.prepared.drop_label(ride).unwrap_or_default();
                    view.to = order.request.to.map(|to| Waypoint::new(to.0, label));
                    (view.stops, view.via) = (order.via.len(), order.via.clone());
                    view.is_for_passenger = order.is_for_passenger;
                }
            }
            Side::Relay => {}
        }
        view
    }
}

impl Shared {
    /// The destination in force, with its label even if that is not sent yet.
    pub(super) fn destination_of(&self, one: &Agreement) -> Option<Waypoint> {
        one.labelled_destination(self.prepared.drop_label(one.bound.ride))
    }
}

impl Agreement {
    fn labelled_destination(&self, unsent: Option<Text<200>>) -> Option<Waypoint> {
        let label = || self.notebook().drop_label().or(unsent).unwrap_or_default();
        self.changed_destination().cloned().or_else(|| Some(Waypoint::new(self.destination()?, label())))
    }

    /// What follows from its records.
    pub(crate) fn itinerary(&self) -> Itinerary {
        let (in_force, progress) = (self.change_in_force(), self.progress());
        Itinerary {
            stops: if in_force.is_some() { self.stops().len() } else { self.request.body().ext.stop_count() },
            via: self.stops().to_vec(),
            passed: progress.passed.into(),
            is_at_stop: self.is_firm() && self.route.reached == Some(progress),
            to: self.labelled_destination(None),
            total: Some(self.money(self.fare())),
            is_supported: self.supports_routes(),
            can_change: false,
            is_for_passenger: self.is_for_passenger(),
            change: self.route.changes.split_last().map(|(last, earlier)| self.change_view(last, earlier)),
            proof: in_force.and_then(|it| Some(ChangeProof::new(it.note.bytes(), &it.answer.as_ref()?.1))),
        }
    }

    fn change_view(&self, last: &Proposal, earlier: &[Proposal]) -> ChangeView {
        let state = match last.answer {
            _ if self.change_id() == Some(last.note.id()) => ChangeState::Accepted,
            Some(_) => ChangeState::Declined,
            None if self.pending_change().is_some() => ChangeState::Pending,
            None => ChangeState::Lapsed,
        };
        let before = earlier.iter().rfind(|change| matches!(change.answer, Some((true, _))));
        ChangeView {
            number: last.terms.number,
            state,
            via: last.places.as_ref().map(|places| places.via.clone()).unwrap_or_default(),
            to: last.places.as_ref().map(|places| places.to.clone()),
            total: self.money(last.terms.total),
            before: self.money(before.map_or(self.bound.fare, |change| change.terms.total)),
            dist_m: last.terms.dist,
            ride_time: last.terms.ride_time,
            own_total: None,
            runs_into_promise: false,
        }
    }
}
